//! Proofs of the vote count. A node builds them from its state, and anyone can verify them without a node.
//!
//! Invariant: this crate knows no clock, disk or network, and no input makes it panic. `docs/reference/log.md` has the
//! formats.
#![forbid(unsafe_code)]
#![warn(clippy::as_conversions)]

pub mod checkpoint;
pub mod encoding;
pub mod error;
pub mod forms;
#[cfg(any(test, fuzzing))]
pub mod fuzzing;
pub mod keys;
pub mod reader;
pub mod receipt;
pub mod recount;
#[cfg(test)]
mod tests;
pub mod totals;
pub mod unknown;
pub mod witnesses;
