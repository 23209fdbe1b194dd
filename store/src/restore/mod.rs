//! Creates the data of a new epoch, from a backup or from a surviving node of a cluster that lost its majority.
//!
//! Invariant: the source is only read. The election data is copied unchanged. The ledger gets the new cluster ID, name,
//! epoch and next node number, and an epoch record identifies the source. Sessions are kept, unless the `EpochPlan`
//! ends them. The log index, the term and the node numbers jump ahead, so that the new epoch reuses none of the old
//! values. The format marker is written last, so no node serves a directory that a crash left incomplete.

mod attachments;
mod point;
mod replay;
mod sites;
mod survivor;
mod withdrawals;

use std::collections::BTreeSet;

use bytes::Bytes;
use sha2::{Digest as _, Sha256};
use tally::account::Role;
use tally::audit::AuditRecord;
use tally::epoch::EpochRecord;
use tally::ids::{AccountId, NodeId};
use tally::row::{Ledger, Row, RowKey};
use tally::units;

use crate::backup::{BackupDirectory, ObjectKind, VerifiedBackup, founded_ledger};
use crate::codec::{self, AppliedRecord};
use crate::engine::{Batch, Disk, Engine, OpenMode};
use crate::entry::{LogId, Vote};
use crate::error::StoreError;
use crate::identity::Identity;
use crate::machine::{Sums, chain, read_row, recompute, sums};
use crate::snapshot::CHUNK_BYTES_MAX;
use crate::{directory, keys, log};

pub use crate::machine::fence::{FenceKind, LEADER_LACKS_ENTRY, LOST_ENTRY};
pub use crate::records::INDEX_LEAP;
pub use attachments::lost_attachments;
pub use point::{Replay, ReplayedState, RestorePoint};
pub use replay::{BAD_ENTRIES_MAX, BadEntry};
pub use sites::stored_sites;
pub use survivor::{Fence, Survivor, SurvivorReport};

pub const TERM_LEAP: u64 = 1_000;
pub const NODE_LEAP: u64 = 1_000;

#[derive(Clone, Debug)]
pub struct EpochPlan {
    pub identity: Identity,
    pub name: String,
    pub next_node: NodeId,
    /// The members, as the cluster layer encoded them.
    pub membership: Bytes,
    /// Records which cluster and node the restored data came from.
    pub record: EpochRecord,
    /// Whether to end every session. This also invalidates the SMS secrets of the data entry app.
    pub end_sessions: bool,
    /// Accounts that were disabled after the restored state. They are disabled again.
    pub disabled: Vec<AccountId>,
    /// The records of the photos and texts that were withdrawn after the restored state. They are withdrawn again.
    pub withdrawals: Vec<AuditRecord>,
}

/// The result of a restore or recovery.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct NewEpoch {
    /// Where the new log begins. The state includes everything up to this position.
    pub position: LogId,
    /// Hashes and counts of the resulting rows. The content hash is from before anything was revoked.
    pub sums: Sums,
}

/// The log position at which a new epoch begins, if the old log ended at `last`.
pub const fn leap(last: LogId) -> LogId {
    LogId { term: last.term.saturating_add(TERM_LEAP), index: last.index.saturating_add(INDEX_LEAP) }
}

/// Restores a verified backup onto an empty disk.
pub fn restore<D: Disk>(
    disk: &D,
    backup: &BackupDirectory<D>,
    verified: &VerifiedBackup,
    plan: &EpochPlan,
) -> Result<NewEpoch, StoreError> {
    establish(disk, plan, |state, _| {
        for object in &verified.manifest.objects {
            match object.kind {
                ObjectKind::State => {
                    let path = format!("{state}/{}", object.name);
                    let from = crate::backup::object_path(&object.sha256);
                    if copy(backup.disk(), &from, disk, &path)? != object.sha256 {
                        let why = format!("{from} ({}) changed since it was verified", object.name);
                        return Err(StoreError::BackupRefused(why));
                    }
                }
            }
        }
        Ok(verified.sums)
    })
}

/// Restores the state at a restore point onto an empty disk.
pub fn restore_replayed<D: Disk>(
    disk: &D,
    replayed: &ReplayedState<D>,
    plan: &EpochPlan,
) -> Result<NewEpoch, StoreError> {
    establish(disk, plan, |state, _| replayed.copy_to(disk, state).map(|()| replayed.sums))
}

/// Creates a data directory on an empty disk, from the state and the log of a surviving node. The plan's record names
/// the last entry to keep and the entries to skip. An entry with more [work](tally::work) than `entry_work_max` is an
/// error.
pub fn recover<D: Disk>(
    disk: &D,
    survivor: &Survivor<D>,
    plan: &EpochPlan,
    entry_work_max: u64,
) -> Result<NewEpoch, StoreError> {
    establish(disk, plan, |state, lock| {
        survivor.copy_and_replay(disk, state, lock, &plan.record, entry_work_max).or_else(|error| {
            // Leave the directory empty, so that the operator can repeat the command with other flags.
            for name in directory::contents(disk)? {
                disk.remove_tree(&name).map_err(StoreError::file(format!("removing {name}")))?;
            }
            Err(error)
        })
    })
}

/// Creates the data directory of a new epoch. `fill` creates the state database and returns the sums of its rows.
fn establish<D: Disk>(
    disk: &D,
    plan: &EpochPlan,
    fill: impl FnOnce(&str, &std::sync::Arc<D::Lock>) -> Result<Sums, StoreError>,
) -> Result<NewEpoch, StoreError> {
    directory::refuse_occupied(disk)?;
    let held = directory::lock(disk)?;
    let state = directory::state_directory(1);
    disk.make_directory(&state).map_err(StoreError::file(format!("making {state}")))?;
    let before = fill(&state, &held)?;
    let record = EpochRecord { hash: before.state, ..plan.record.clone() };
    // A restore to an earlier epoch also leaps over the indexes of the epochs since.
    let skipped = plan.identity.epoch.saturating_sub(record.epoch).saturating_sub(1);
    let position = leap(LogId {
        term: record.term.saturating_add(TERM_LEAP.saturating_mul(skipped)),
        index: record.index.saturating_add(INDEX_LEAP.saturating_mul(skipped)),
    });
    let engine = disk.open(&state, OpenMode::Open)?;
    let copied = rewrite(&engine, plan, record)?;
    if copied.content != before.content || copied.forms != before.forms {
        let why = "the rows of the count changed while they were copied".to_owned();
        return Err(StoreError::BackupRefused(why));
    }
    if !plan.withdrawals.is_empty() {
        withdrawals::repeat(&engine, &plan.withdrawals, position.index)?;
    }
    let is_revoking = plan.end_sessions || !plan.disabled.is_empty() || !plan.withdrawals.is_empty();
    let sums = Sums { state: if is_revoking { revoke(&engine, plan)? } else { copied.state }, ..copied };
    set_applied(&engine, plan, position, sums.state)?;
    let vote = Vote { term: position.term, node: plan.identity.node, committed: false };
    log::create(disk, &plan.identity, Some((vote, position)), crate::options::SEGMENT_BYTES_DEFAULT)?;
    directory::complete(disk, &state, &plan.identity)?;
    Ok(NewEpoch { position, sums })
}

/// Replaces the rows that a new epoch does not inherit.
fn rewrite<E: Engine>(engine: &E, plan: &EpochPlan, record: EpochRecord) -> Result<Sums, StoreError> {
    let EpochPlan { identity, name, next_node, .. } = plan;
    let ledger = Ledger {
        cluster: identity.cluster,
        epoch: identity.epoch,
        name: name.clone(),
        next_node: *next_node,
        ..founded_ledger(engine)?
    };
    let mut batch = Batch::new();
    let mut put = |key: &RowKey, row: &Row| batch.put(keys::row(key), codec::encode_row(row));
    put(&RowKey::Ledger, &Row::Ledger(ledger));
    put(&RowKey::Epoch(identity.epoch), &Row::Epoch(record));
    batch.delete_range(keys::HASH_POINT, keys::HASH_POINT_END);
    batch.put(keys::IDENTITY, codec::encode_identity(identity));
    engine.write(&batch)?;
    sums(engine)
}

/// Disables accounts and ends sessions, as the plan says. Returns the new state hash.
fn revoke<E: Engine>(engine: &E, plan: &EpochPlan) -> Result<u128, StoreError> {
    let mut ledger = founded_ledger(engine)?;
    let mut batch = Batch::new();
    if plan.end_sessions {
        batch.delete_range(keys::SESSIONS_FIRST, keys::SESSIONS_END);
    }
    let disabled: BTreeSet<AccountId> = plan.disabled.iter().copied().collect();
    for id in (1..=ledger.accounts).map(AccountId).filter(|id| plan.end_sessions || disabled.contains(id)) {
        let key = RowKey::Account(id);
        let Some(Row::Account(mut account)) = read_row(engine, &key)? else { continue };
        account.sessions_after = account.ending_sessions_only(ledger.level, ledger.log_time);
        if account.active && disabled.contains(&id) {
            account.active = false;
            ledger.super_admins -= u64::from(account.role == Role::SuperAdmin && ledger.super_admins > 0);
        }
        let mut batch = Batch::new();
        batch.put(keys::row(&key), codec::encode_row(&Row::Account(account)));
        engine.write(&batch)?;
    }
    batch.put(keys::row(&RowKey::Ledger), codec::encode_row(&Row::Ledger(ledger)));
    engine.write(&batch)?;
    Ok(sums(engine)?.state)
}

/// Records where the new log begins, and flushes the state.
fn set_applied<E: Engine>(
    engine: &E,
    plan: &EpochPlan,
    position: LogId,
    hash: u128,
) -> Result<(), StoreError> {
    let membership = Some(plan.membership.clone());
    let applied = AppliedRecord { id: Some(position), membership_id: Some(position), membership, hash };
    let mut batch = Batch::new();
    batch.put(keys::APPLIED, codec::encode_applied(&applied));
    if founded_ledger(engine)?.has_chain() {
        // The members have random incarnations, so no other epoch begins with this hash.
        let (key, block) = chain::seed(engine, position.index, &plan.membership)?;
        batch.put(key, block);
    }
    batch.put(keys::SUMS, codec::encode_sums(&recompute(engine)?));
    engine.write(&batch)?;
    Ok(engine.flush()?)
}

/// Copies a file from one disk to another, durably, and returns its SHA-256.
fn copy<D: Disk>(from: &D, source: &str, to: &D, path: &str) -> Result<[u8; 32], StoreError> {
    let reading = || StoreError::file(format!("reading {source}"));
    let writing = || StoreError::file(format!("writing {path}"));
    let size = from.size(source).map_err(reading())?;
    let mut hasher = Sha256::new();
    let mut offset = 0;
    to.write_at(path, 0, &[]).map_err(writing())?;
    while offset < size {
        let chunk = from.read_at(source, offset, CHUNK_BYTES_MAX).map_err(reading())?;
        if chunk.is_empty() {
            break;
        }
        hasher.update(&chunk);
        to.write_at(path, offset, &chunk).map_err(writing())?;
        offset += units::to_u64(chunk.len());
    }
    to.sync_file(path).map_err(writing())?;
    Ok(hasher.finalize().into())
}
