//! Exports a region's results as files: a row per station, a printable sheet, or the NIST format.
//!
//! Each file is read from a single view. Files are generated one at a time into unnamed temporary files and cached for
//! later requests, within a total size limit.

mod cdf;
mod chunks;
mod columns;
mod file;
mod generate;
mod order;
mod service;
mod sheet;
mod stations;
mod totals;
mod writer;

#[cfg(test)]
pub(crate) mod tests;

pub use file::{ExportFile, Moment};
pub use generate::{ExportSlot, Failure, make};
pub use order::{Format, Order};
pub use service::{ExportFreshness, Exports};
