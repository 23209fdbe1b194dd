//! The formats of a transparency log: the Merkle tree of RFC 6962, and C2SP's tiles, signed notes, checkpoints and
//! cosignatures.
//!
//! Invariant: this crate knows no election, clock, disk or network, and no input makes it panic.
#![no_std]
#![forbid(unsafe_code)]
#![warn(clippy::as_conversions)]

extern crate alloc;
#[cfg(test)]
extern crate std;

pub mod checkpoint;
#[cfg(feature = "keys")]
pub mod key;
pub mod note;
pub mod proof;
#[cfg(test)]
mod tests;
pub mod tile;
pub mod tree;
