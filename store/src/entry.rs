//! Raft's persistent types, defined here so that this crate does not depend on the consensus library.
//!
//! Invariant: an entry is encoded once, by its proposer; the bytes are kept, sent and applied as they are.

use bytes::Bytes;

/// Position of an entry in the log. Ordered by term, then by index.
#[derive(Clone, Copy, Debug, Default, Eq, Hash, Ord, PartialEq, PartialOrd)]
pub struct LogId {
    /// Term of the leader that made the entry.
    pub term: u64,
    /// Index, from 0.
    pub index: u64,
}

impl LogId {
    /// The index of the entry after this one. Saturates, because a log id may come from a peer or the disk.
    pub const fn next_index(self) -> u64 {
        self.index.saturating_add(1)
    }
}

/// A node's Raft vote.
#[derive(Clone, Copy, Debug, Default, Eq, Hash, Ord, PartialEq, PartialOrd)]
pub struct Vote {
    /// Term voted in.
    pub term: u64,
    /// Node voted for.
    pub node: u64,
    /// Whether a majority is known to have granted it.
    pub committed: bool,
}

#[derive(Clone, Debug, Eq, PartialEq)]
pub enum Payload {
    /// Nothing: the first entry of a leader.
    Blank,
    /// A frame of [`crate::codec::encode_proposal`].
    Proposal(Bytes),
    /// The members from here on: a frame of the cluster layer, opaque here.
    Membership(Bytes),
}

impl Payload {
    /// Bytes of the frame.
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

/// Called once, when its write is durable or has failed.
pub type FlushCallback = Box<dyn FnOnce(std::io::Result<()>) + Send>;
