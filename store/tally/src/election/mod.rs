//! Elections: the contests of one kind, summed by party.
//!
//! Invariant: an election is an index over stored rows and is never stored itself. Its constituencies do not overlap,
//! so no station counts twice. The same rows give the same elections, whether loaded at once or entry by entry.

mod catalog;
mod kind;
mod layout;
mod sums;

pub use catalog::{Catalog, SumUnderflow};
pub use kind::{KINDS, Kind};
pub use layout::Constituency;
pub use sums::{Coverage, Election};
