//! The transparency log as stored in the state. It consists of a Merkle tree over the change feed, and signed
//! checkpoints.
//!
//! Invariant: the tree has one leaf for each event of the feed, in order. Leaves are computed from the stored events.
//! Only the tree's right edge and one hash for every 256 leaves are stored. `docs/reference/log.md` has the formats.

mod entry;
mod signatures;

use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;

use tlog::tree::{Hash, TreeHead};

pub use self::entry::Entry;
pub use self::signatures::{
    CheckpointKind, Checkpoints, Cosigned, LogCommand, NodeSignature, Signatures, SignedText, Signer, Witness,
};
use crate::ids::hex;

/// The transparency log exists from this feature level on.
pub const LOG_LEVEL: u32 = 7;
/// From this feature level on, the audit log records changes to witnesses and keys.
pub const AUDITED_LEVEL: u32 = 9;
/// Maximum number of old events that one command backfills into the log. A larger batch would delay other writes.
pub const BACKFILL_EVENTS_MAX: usize = 1_000;
pub const WITNESSES_MAX: usize = 32;
pub const WITNESS_NAME_BYTES_MAX: usize = 100;
/// Maximum size in bytes of each checkpoint, key list or key in a command.
pub const TEXT_BYTES_MAX: usize = 4_096;

#[derive(Clone, Copy, Debug, Default, Eq, Ord, PartialEq, PartialOrd)]
pub struct FeedPosition {
    /// The Raft log index.
    pub index: u64,
    /// The position of the item within the log entry at `index`.
    pub item: u16,
}

impl FeedPosition {
    #[must_use]
    pub const fn next(self) -> Self {
        match self.item.checked_add(1) {
            Some(item) => Self { item, ..self },
            None => Self { index: self.index.saturating_add(1), item: 0 },
        }
    }
}

/// Identifies one transparency log. Each epoch and each rehearsal has its own log.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub struct LogName {
    /// Unique among all logs.
    pub id: [u8; 16],
    /// For the log of a rehearsal, the Raft log index at which the rehearsal began.
    pub rehearsal: Option<u64>,
}

impl LogName {
    /// The first line of every checkpoint of this log.
    pub fn origin(&self) -> String {
        let kind = if self.rehearsal.is_some() { "rehearsal/" } else { "" };
        format!("rakit/{kind}{}", hex(&self.id))
    }
}

/// The transparency log from before a restore or recovery. The new log continues it.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct PreviousLog {
    pub name: LogName,
    /// How many entries of the previous log the new log keeps.
    pub size: u64,
    pub root: Hash,
}

#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct LogState {
    pub name: LogName,
    pub cluster: [u8; 16],
    pub epoch: u64,
    pub previous: Option<PreviousLog>,
    /// The number of leaves.
    pub size: u64,
    /// The roots of the complete subtrees: one for each set bit of `size`, the largest first.
    pub subtrees: Vec<Hash>,
    /// The position of the last leaf's event in the change feed.
    pub last: FeedPosition,
    /// Whether the log has caught up with the change feed. If so, a decision that writes an event also appends that
    /// event to the log.
    pub complete: bool,
}

impl LogState {
    pub fn head(&self) -> TreeHead {
        TreeHead { size: self.size, root: tlog::tree::root_of(&self.subtrees) }
    }
}

/// The root of a complete subtree with 256, 256^2, 256^3, ... leaves. The log's tiles above level 0 consist of these
/// hashes.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct LogNode {
    /// Its root.
    pub hash: Hash,
    /// The change feed position of the last event in this subtree.
    pub last: FeedPosition,
}
