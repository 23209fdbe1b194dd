//! Raft's persistent types, defined here so that this crate does not depend on the consensus library.
//!
//! Invariant: an entry is encoded once, by its proposer; the bytes are kept, sent and applied as they are.

use bytes::Bytes;

/// Position of an entry in the log. Ordered by term, then by index.
#[derive(Clone, Copy, Debug, Default, Eq, Hash, Ord, PartialEq, PartialOrd)]
pub struct LogId {
    pub term: u64,
    /// Index, from 0.
    pub index: u64,
}

impl LogId {
    /// The index of the entry after this one. Saturates, because a log id may come from a peer or the disk.
    pub const fn next_index(self) -> u64 {
        self.index.saturating_add(1)
    }

    /// Whether no log can hold both entries. Within one log, terms never decrease.
    pub const fn contradicts(self, other: Self) -> bool {
        (self.index <= other.index && self.term > other.term)
            || (self.index >= other.index && self.term < other.term)
    }
}

#[derive(Clone, Copy, Debug, Default, Eq, Hash, Ord, PartialEq, PartialOrd)]
pub struct Vote {
    pub term: u64,
    pub node: u64,
    /// Whether a majority is known to have granted this vote.
    pub committed: bool,
}

#[derive(Clone, Debug, Eq, PartialEq)]
pub enum Payload {
    /// No payload. Used for a leader's first entry.
    Blank,
    /// A frame produced by [`crate::codec::encode_proposal`].
    Proposal(Bytes),
    /// The cluster's membership from this entry on. The cluster layer encodes the frame; it is opaque to this crate.
    Membership(Bytes),
}

impl Payload {
    /// Size of the frame, in bytes.
    pub fn size(&self) -> usize {
        match self {
            Self::Blank => 0,
            Self::Proposal(frame) | Self::Membership(frame) => frame.len(),
        }
    }
}

#[derive(Clone, Debug, Eq, PartialEq)]
pub struct LogEntry {
    pub id: LogId,
    pub payload: Payload,
}

/// The callback of a write. Called once, when the write is durable or has failed.
pub type FlushCallback = Box<dyn FnOnce(std::io::Result<()>) + Send>;
