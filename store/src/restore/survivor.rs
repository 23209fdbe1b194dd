//! Examines the data directory of a stopped node for recovery.
//!
//! Invariant: the directory is locked and only read. Every entry and row is checked, and recovery never uses a state
//! or a log with a fault.

use std::collections::BTreeSet;
use std::sync::Arc;

use bytes::Bytes;
use tally::command::{Command, FormStep, log_time};
use tally::ids::{AttachmentId, LogTime, NodeId};
use tally::row::{Ledger, RowKey};

use super::attachments::{is_lost, lost_attachments};
use crate::engine::{Disk, OpenMode, Reader as _};
use crate::entry::{LogEntry, LogId, Payload, Vote};
use crate::error::StoreError;
use crate::identity::Identity;
use crate::log::StoredLog;
use crate::machine::{fence, read_applied, read_ledger, sums};
use crate::{codec, directory, keys, log};

#[derive(Clone, Debug)]
pub struct SurvivorReport {
    pub identity: Identity,
    pub name: String,
    /// The cluster's time as of the last entry. It comes from the leader's timestamps in the log.
    pub log_time: LogTime,
    /// The next unused node number, as of the last entry.
    pub next_node: NodeId,
    pub vote: Option<Vote>,
    pub last: LogId,
    pub committed: LogId,
    pub applied: LogId,
    /// The state hash at `applied`, recomputed from the rows.
    pub hash: u128,
    /// The survivor's last membership, committed or not, as the cluster layer encoded it.
    pub membership: Bytes,
    /// The faults found. A survivor with faults cannot be used for recovery, unless `state_only` is set.
    pub faults: Vec<String>,
    /// Set if the log has faults but the state has none. The other fields then describe only the state, not the log.
    /// The state holds only committed data.
    pub state_only: bool,
    /// Set if the node refuses to start on this data.
    pub fence: Option<Fence>,
}

/// The content of a directory's file `FENCED`.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Fence {
    pub reason: String,
    pub kind: fence::FenceKind,
}

/// A stopped node's data directory, after `examine` has checked it. This value holds the directory's lock.
pub struct Survivor<D: Disk> {
    pub(super) disk: D,
    pub(super) state: String,
    /// The log, and the index of its first entry that is not in the state. `None` if the log has a fault.
    log: Option<(StoredLog<D::Engine>, u64)>,
    report: SurvivorReport,
    _lock: Arc<D::Lock>,
}

impl<D: Disk> Survivor<D> {
    /// Locks and examines the data directory of a stopped node.
    pub fn examine(disk: D) -> Result<Self, StoreError> {
        let lock = directory::lock_existing(&disk)?;
        let (identity, state) = directory::inspect_state(&disk)?;
        let rows = disk.open(&state, OpenMode::ReadOnly)?;
        let record = read_applied(&rows)?;
        // If the node died before its first flush, the state is empty and everything is in the log.
        let ledger = read_ledger(&rows)?.unwrap_or_default();
        let applied = record.id.unwrap_or_default();
        let hash = sums(&rows)?.state;
        let mut report = SurvivorReport {
            identity,
            name: ledger.name.clone(),
            log_time: ledger.log_time,
            next_node: ledger.next_node,
            vote: None,
            last: applied,
            committed: applied,
            applied,
            hash,
            membership: record.membership.unwrap_or_default(),
            faults: Vec::new(),
            state_only: false,
            fence: fence::read(&disk)?.map(|reason| Fence { kind: fence::FenceKind::of(&reason), reason }),
        };
        if hash != record.hash {
            report.faults.push("its rows do not match their stored hash".to_owned());
        }
        let is_sound = report.faults.is_empty() && ledger.epoch > 0;
        let log = match continue_with_log(&disk, record.id.is_some(), ledger, &mut report) {
            Ok(log) => Some(log),
            Err(LogFault { text, is_damage }) => {
                report.state_only = is_sound && is_damage;
                report.faults.push(text);
                None
            }
        };
        Ok(Self { disk, state, log, report, _lock: lock })
    }

    /// Visits the entries that the state lacks, up to index `through`.
    pub(super) fn replay(
        &self,
        through: u64,
        visit: impl FnMut(Vec<LogEntry>) -> Result<(), StoreError>,
    ) -> Result<(), StoreError> {
        self.log.as_ref().map_or(Ok(()), |(log, first)| log.walk(*first, through, visit))
    }

    /// The entry at `index`, if the log has it and the state does not.
    pub fn unapplied(&self, index: u64) -> Result<Option<LogEntry>, StoreError> {
        let mut found = None;
        if let Some((log, first)) = &self.log
            && (*first..=self.report.last.index).contains(&index)
        {
            log.walk(index, index, |mut round| {
                found = round.pop();
                Ok(())
            })?;
        }
        Ok(found)
    }

    pub fn report(&self) -> &SurvivorReport {
        &self.report
    }

    /// Counts lost attachments: the survivor's state or log references them, but none of `holders` has them. The count
    /// may include attachments of refused forms, because the log references those too. `None` if attachments may be in
    /// an object storage bucket.
    pub fn lost_attachments(&self, holders: &[D]) -> Result<Option<u64>, StoreError> {
        let rows = self.disk.open(&self.state, OpenMode::ReadOnly)?;
        let mut only_in_log = BTreeSet::new();
        let mut has_moved = false;
        self.replay(self.report.last.index, |round| {
            has_moved |= round.iter().any(moves_attachments);
            for id in round.iter().flat_map(attachments_of).filter(|id| is_lost(*id, holders)) {
                let has = |key| rows.get(&keys::row(&key)).map(|row| row.is_some());
                if !has(RowKey::Attachment(id))? && !has(RowKey::Withdrawn(id))? {
                    only_in_log.insert(id);
                }
            }
            Ok(())
        })?;
        let in_state = lost_attachments(&self.disk, holders)?.filter(|_| !has_moved);
        Ok(in_state.map(|lost| lost + tally::units::to_u64(only_in_log.len())))
    }
}

struct LogFault {
    text: String,
    /// Whether the log is damaged. False if another release, another OS user or a retry might still read the log.
    /// Recovery must not discard a log that might be readable.
    is_damage: bool,
}

impl From<StoreError> for LogFault {
    fn from(error: StoreError) -> Self {
        let text = error.to_string();
        let is_foreign = matches!(error, StoreError::IdentitiesDiffer { .. });
        // Match on the message, because RocksDB reports operating system errors only as text.
        let is_blocked = ["Permission denied", "Too many open files", "Cannot allocate memory"]
            .iter()
            .any(|cause| text.contains(cause));
        Self { is_damage: !is_foreign && !is_blocked, text }
    }
}

/// Checks the Raft log, and updates `report` with the entries that have not been applied yet. An error leaves `report`
/// unchanged.
fn continue_with_log<D: Disk>(
    disk: &D,
    has_state: bool,
    mut ledger: Ledger,
    report: &mut SurvivorReport,
) -> Result<(StoredLog<D::Engine>, u64), LogFault> {
    directory::inspect(disk)?;
    let database = disk.open(directory::LOG, OpenMode::ReadOnly).map_err(StoreError::from)?;
    let stored = StoredLog::open(database, disk, &report.identity)?;
    let found = log::inspect(&stored)?.0;
    let applied = report.applied;
    if let Some(detail) = found.broken {
        return Err(LogFault { text: format!("its log lost flushed data: {detail}"), is_damage: true });
    }
    if found.purged.is_some_and(|purged| purged.index > applied.index) {
        return Err(LogFault {
            text: "its log begins after the end of its state".to_owned(),
            is_damage: true,
        });
    }
    let last = found.last.unwrap_or_default().max(applied);
    let mut membership = report.membership.clone();
    // A log begins at index 0 or 1, depending on how the cluster was founded.
    let first = if has_state { applied.next_index() } else { stored.first_index()?.unwrap_or(0) };
    stored.walk(first, last.index, |round| {
        for entry in round {
            match entry.payload {
                Payload::Blank => {}
                Payload::Membership(frame) => membership = frame,
                Payload::Proposal(frame) => apply_to_ledger(&mut ledger, &frame),
            }
        }
        Ok(())
    })?;
    let committed = stored.committed()?.unwrap_or_default().max(applied).min(last);
    if ledger.epoch == 0 {
        report.faults.push("it belongs to no cluster: it was never founded".to_owned());
    }
    let Ledger { name, log_time, next_node, .. } = ledger;
    *report = SurvivorReport {
        name,
        log_time,
        next_node,
        vote: found.vote,
        last,
        committed,
        membership,
        ..report.clone()
    };
    Ok((stored, first))
}

fn attachments_of(entry: &LogEntry) -> Vec<AttachmentId> {
    let Payload::Proposal(frame) = &entry.payload else { return Vec::new() };
    let mut named = Vec::new();
    // Skip an entry that cannot be decoded. The replay names it.
    for item in codec::decode_proposal(frame).into_iter().flat_map(|proposal| proposal.items) {
        if let Command::OnForm { step: FormStep::Attach { attachments, .. }, .. } = item.command {
            named.extend(attachments);
        } else if let Command::OnForm { step, .. } = item.command {
            named.extend(step.submission().iter().flat_map(|submission| &submission.attachments));
        }
    }
    named
}

fn moves_attachments(entry: &LogEntry) -> bool {
    let Payload::Proposal(frame) = &entry.payload else { return false };
    let items = codec::decode_proposal(frame).map(|proposal| proposal.items).unwrap_or_default();
    items.iter().any(|item| matches!(item.command, Command::SetStorage { .. }))
}

/// Applies a log entry to `ledger`. Updates only the fields that `SurvivorReport` shows.
fn apply_to_ledger(ledger: &mut Ledger, frame: &[u8]) {
    // Skip an entry that cannot be decoded. The replay names it.
    let Ok(proposal) = codec::decode_proposal(frame) else { return };
    for item in proposal.items {
        ledger.log_time = log_time(ledger.log_time, proposal.header.proposed_at);
        if let Command::Found { name, epoch, next_node, .. } = item.command {
            if ledger.epoch == 0 {
                ledger.name = name;
                ledger.epoch = epoch;
                ledger.next_node = next_node;
            }
        } else if matches!(item.command, Command::AllocateNode) {
            ledger.next_node.0 = ledger.next_node.0.saturating_add(1);
        }
    }
}
