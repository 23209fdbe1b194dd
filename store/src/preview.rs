//! Reads who the members of a stopped node's cluster are, before the node opens its data.
//!
//! Invariant: the directory is locked and only read.

use bytes::Bytes;
use tally::LEVEL_FLOOR;
use tally::command::Command;

use crate::engine::{Disk, OpenMode};
use crate::entry::{LogId, Payload};
use crate::error::StoreError;
use crate::identity::Identity;
use crate::log::{self, StoredLog};
use crate::machine::{read_applied, read_ledger};
use crate::{codec, directory};

/// The node's identity and its newest membership, as the cluster layer encoded it. `None` if the node knows no members,
/// or if its state or log has reached [`LEVEL_FLOOR`].
pub fn members_below_floor<D: Disk>(disk: &D) -> Result<Option<(Identity, Bytes)>, StoreError> {
    let _lock = directory::lock_existing(disk)?;
    let (identity, state) = directory::inspect(disk)?;
    let rows = disk.open(&state, OpenMode::ReadOnly)?;
    if read_ledger(&rows)?.is_some_and(|ledger| ledger.level >= LEVEL_FLOOR) {
        return Ok(None);
    }
    let applied = read_applied(&rows)?;
    let stored = StoredLog::open(disk.open(directory::LOG, OpenMode::ReadOnly)?, disk, &identity)?;
    let mut membership = applied.membership;
    let mut is_raised = false;
    if let (Some(first), Some(last)) = (stored.first_index()?, log::inspect(&stored)?.0.last) {
        stored.walk(applied.id.map_or(first, LogId::next_index), last.index, |entries| {
            for entry in entries {
                match entry.payload {
                    Payload::Blank => {}
                    Payload::Membership(frame) => membership = Some(frame),
                    Payload::Proposal(frame) => is_raised |= raises_to_floor(&frame),
                }
            }
            Ok(())
        })?;
    }
    Ok(if is_raised { None } else { membership.map(|frame| (identity, frame)) })
}

fn raises_to_floor(frame: &[u8]) -> bool {
    let items = codec::decode_proposal(frame).map(|proposal| proposal.items).unwrap_or_default();
    items.iter().any(|item| matches!(item.command, Command::RaiseLevel { level: LEVEL_FLOOR }))
}
