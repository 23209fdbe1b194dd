//! Builds the master data of one regional election (Pilkada) from the two tables that an office has.
//!
//! Invariant: this module reads files only. Every fault of a file is found before the caller stores anything.

mod area;
mod ballot;
mod pairs;
mod staff;
mod station_columns;
mod station_rows;
mod stations;
#[cfg(test)]
mod tests;
mod voters;

pub use area::Area;
pub use ballot::{ballot_shape, read_ballot};
pub use staff::accounts;
pub use station_columns::stations_shape;
pub use stations::StationList;
