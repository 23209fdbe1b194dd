//! Records of disaster recovery: one permanent record per epoch, and counts of the lost writes that came back.
//!
//! Invariant: no command creates or changes an epoch's record. It is one of the initial rows of a new epoch, so
//! every node of that epoch has it. The state hash covers it like any other row.

use alloc::string::String;
use alloc::vec::Vec;

use sha2::{Digest as _, Sha256};

use crate::ids::{LogTime, NodeId, hex};

/// From this feature level on, resent writes are counted.
pub const RESEND_LEVEL: u32 = 10;

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum EpochCause {
    /// A new cluster was made from a backup.
    Restored,
    /// A majority of the voters was lost, and a new cluster was made from one node's data.
    Recovered,
}

impl EpochCause {
    pub const ALL: [Self; 2] = [Self::Restored, Self::Recovered];

    /// The number that represents this cause on disk. It must never change.
    pub const fn number(self) -> u8 {
        match self {
            Self::Restored => 1,
            Self::Recovered => 2,
        }
    }

    pub fn from_number(number: u8) -> Option<Self> {
        Self::ALL.into_iter().find(|cause| cause.number() == number)
    }

    /// The name on the wire.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Restored => "restored",
            Self::Recovered => "recovered",
        }
    }
}

/// Records the disaster recovery that started an epoch, and where the epoch's data came from.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct EpochRecord {
    pub cause: EpochCause,
    /// Wall-clock time on the machine that ran the recovery.
    pub at: LogTime,
    /// The cluster whose history this epoch continues.
    pub cluster: [u8; 16],
    /// The epoch that ended.
    pub epoch: u64,
    /// The node whose data the new epoch started from.
    pub node: NodeId,
    /// Index of the last entry kept.
    pub index: u64,
    pub term: u64,
    /// Last log index that `node` knew to be committed. The recovery also kept the entries after it, up to `index`.
    pub committed: u64,
    /// State hash at `index`, before the recovery changed the state.
    pub hash: u128,
    /// The missing Raft voters that the recovery gave up on. Empty if the cluster was restored from a backup.
    pub given_up: Vec<NodeId>,
    pub omitted: Omissions,
}

impl EpochRecord {
    /// Twelve hexadecimal digits that tell this restore or recovery from any other of the same data.
    pub fn name(&self) -> String {
        let numbers = [self.at.0, self.epoch, self.node.0, self.index, self.term].map(u64::to_be_bytes);
        let hash = Sha256::new().chain_update(self.cluster).chain_update(self.hash.to_be_bytes());
        hex(&hash.chain_update(numbers.as_flattened()).finalize()[..6])
    }
}

/// The log entries that the operator left out of a recovery.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct Omissions {
    /// Indexes of the entries that were treated as empty.
    pub skipped: Vec<u64>,
    /// The last index of the old log, if the recovery stopped before it.
    pub dropped_through: Option<u64>,
}

/// The lost writes that clients sent again during one epoch. Those of a rehearsal are not counted.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub struct ResentCounts {
    /// Forms of stations that had none.
    pub forms: u64,
    pub corrections: u64,
    pub photos: u64,
}
