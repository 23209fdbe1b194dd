//! Reads tables as people save them: CSV with any common separator and encoding, workbooks, JSON lists, gzip.
//!
//! This crate has no election logic. Invariant: each line is a title, a header, a row of data, a sum or empty. Any
//! other line stops the file, with its number and a cause. A cell's value is never guessed.
#![forbid(unsafe_code)]

pub mod cell;
mod fault;
mod header;
mod input;
mod json;
mod records;
mod role;
mod row;
mod rows;
mod spool;
mod sums;
mod workbook;

pub use fault::{Cause, Fault};
pub use header::{Column, ColumnKey, Fit, Header, REJECT_COLUMNS, Shape, normalised};
pub use input::Input;
pub use json::EntryLimit;
pub use row::Row;
pub use rows::Table;
