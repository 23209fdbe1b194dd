//! Fences a data directory whose history differs from that of the other nodes.
//!
//! Invariant: a fence is permanent. The node's peers may not be able to prove the difference a second time, and a
//! service manager may restart the node at once.

use super::quarantine::read_reason;
use crate::engine::{Disk, Engine};
use crate::error::StoreError;
use crate::machine::Machine;

const FILE: &str = "FENCED";
/// The first line of the file. The reason follows it.
const PREFIX: &str = "rakit fenced 1\n";

/// Part of the reason of [`FenceKind::LostEntries`].
pub const LOST_ENTRY: &str = "was acknowledged here and is lost";
/// Part of the reason of [`FenceKind::FollowedOldCopy`].
pub const LEADER_LACKS_ENTRY: &str = "was committed, and the new leader lacks it";

/// What a fenced node found.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum FenceKind {
    /// This node lost entries or a vote.
    LostEntries,
    /// Its leader lost entries, and its log already continues with that leader's.
    FollowedOldCopy,
    /// Other nodes lost entries that this node has.
    Intact,
}

impl FenceKind {
    pub(crate) fn of(reason: &str) -> Self {
        if reason.contains(LOST_ENTRY) {
            Self::LostEntries
        } else if reason.contains(LEADER_LACKS_ENTRY) {
            Self::FollowedOldCopy
        } else {
            Self::Intact
        }
    }
}

pub(crate) fn read<D: Disk>(disk: &D) -> Result<Option<String>, StoreError> {
    read_reason(disk, FILE, PREFIX)
}

impl<E: Engine> Machine<E> {
    /// The reason why this data must not take part in its cluster, if any. Recovery can still read it.
    pub fn fence(&self) -> Option<&str> {
        self.shared.fence.get().map(String::as_str)
    }

    /// Fences the data, durably. The first reason is kept.
    pub fn set_fence(&self, reason: &str) {
        // The file comes first, because the process ends as soon as the reason is visible.
        self.shared.fence.get_or_init(|| {
            if let Err(error) = self.disk().write_whole(FILE, format!("{PREFIX}{reason}\n").as_bytes()) {
                tracing::error!(%error, "the file {FILE} could not be written; do not start this node again");
            }
            reason.to_owned()
        });
    }
}
