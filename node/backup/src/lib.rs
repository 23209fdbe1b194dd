//! The backup engine: takes, follows, checks and prunes backups, and finds the state that a restore gets.
//!
//! `catalog` describes what a place holds, and makes every decision without I/O. The other modules read and write.
//!
//! Invariant: one stored state continues another only if their hashes say so. Nothing is removed unless a kept backup
//! contains it, or the operator names its history.
#![forbid(unsafe_code)]

pub mod attachment_files;
mod catalog;
pub mod follow;
mod http;
mod injected;
mod inventory;
mod lease;
pub mod list;
mod lock;
mod log_files;
mod log_survey;
mod medium;
#[cfg(test)]
mod model;
pub mod photo_files;
mod photos;
mod place;
mod point;
pub mod prune;
mod revoked;
pub mod scratch;
pub mod single;
mod source;
mod take;
mod transfer;
pub mod verify;

pub use catalog::HistoryId;
pub use medium::Medium;
pub use place::Place;
pub use point::{CheckedState, Choice};
pub use revoked::Revocations;

/// Turns a store error into a message for the operator.
fn refused(error: &store::StoreError) -> node_setup::failure::Failure {
    node_setup::failure::Failure::precondition(error.to_string())
}
