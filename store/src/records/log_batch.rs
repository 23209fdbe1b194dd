//! Committed log entries, as a node sends them to a continuous backup and as that backup stores them.

use tally::ids::LogTime;

use crate::entry::{LogId, Payload};

/// Identifies a log entry across histories. Two copies of a cluster can give one term and index to different entries.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct LogLink {
    pub id: LogId,
    /// XXH3-64 of the payload. `None` if only the entry's position is known.
    pub fingerprint: Option<u64>,
    /// The hash of the log up to the entry. `None` before feature level 11.
    pub chain: Option<u64>,
}

#[derive(Clone, Debug, Eq, PartialEq)]
pub struct BatchEntry {
    pub term: u64,
    pub payload: Payload,
    /// The node's state hash right after this entry, if the node knew it.
    pub state_hash: Option<u128>,
}

/// Consecutive entries of one epoch, all of which a node has applied.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct LogBatch {
    pub cluster: [u8; 16],
    pub epoch: u64,
    /// The entry before the first one.
    pub previous: LogLink,
    /// Log time at the last entry.
    pub log_time: LogTime,
    pub entries: Vec<BatchEntry>,
}
