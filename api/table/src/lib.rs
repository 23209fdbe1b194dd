//! Reads tables as people save them: CSV with any common separator and encoding, workbooks, JSON lists, gzip.
//!
//! This crate has no election logic. Invariant: each line is a title, a header, a row of data, a sum or empty. Any
//! other line stops the file, with its number and a cause. A cell's value is never guessed.
#![forbid(unsafe_code)]

mod audit;
pub mod cell;
mod fault;
mod header;
mod headings;
mod input;
mod json;
mod records;
mod role;
mod row;
mod rows;
mod shape;
mod sheets;
mod spool;
mod sums;
mod workbook;

pub use audit::SumLines;
pub use cell::normalised;
pub use fault::{Cause, Fault, Position};
pub use header::{ColumnKey, Header, REJECT_COLUMNS};
pub use headings::heading_key;
pub use input::Input;
pub use json::EntryLimit;
pub use row::Row;
pub use rows::Table;
pub use shape::{Column, Fit, Shape, SumCheck};
