//! The encoding of peer frames, described in `docs/developing/peer-protocol.md`.
//!
//! Invariant: decoding never panics, allocates only in proportion to its input, and refuses trailing bytes.

pub(crate) mod append;
pub(crate) mod attachments;
pub(crate) mod change;
pub(super) mod fields;
pub(crate) mod forward;
mod frame;
pub(crate) mod membership;
pub(crate) mod points;
pub(crate) mod query;
pub(super) mod record;
pub(crate) mod snapshot;
pub(crate) mod vote;

pub(crate) use fields::{Reader, WireError, Writer};
#[cfg(any(test, fuzzing))]
pub(crate) use frame::encode;
pub(crate) use frame::{Codec, HEADER_BYTES, Kind, take_frame};
pub(crate) use record::Field;

#[cfg(test)]
mod golden;
#[cfg(test)]
mod tests;
