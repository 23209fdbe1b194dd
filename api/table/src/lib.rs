//! Reads tables as people save them: CSV with any common separator and encoding, workbooks, JSON lists, gzip.
//!
//! This crate has no election logic. Invariant: each line is read as one row, skipped because it holds no data, or
//! refused with its number and a cause. A cell's value is never guessed.
#![forbid(unsafe_code)]

pub mod cell;
mod fault;
mod header;
mod input;
mod json;
mod records;
mod row;
mod spool;
mod workbook;

pub use fault::{Cause, Fault};
pub use header::{Column, ColumnKey, Fit, Header, REJECT_COLUMNS, Shape, normalised};
pub use input::Input;
pub use json::EntryLimit;
pub use row::{Row, Table};
