//! Applies a survivor's log to a copy of its state: for a recovery, or as a trial that finds bad entries.
//!
//! Invariant: the survivor's directory is only read.

use std::sync::Arc;

use tally::command::Header;
use tally::epoch::EpochRecord;

use super::{Survivor, copy};
use crate::engine::{Disk, OpenMode};
use crate::entry::Payload;
use crate::error::StoreError;
use crate::machine::{self, Machine, Sums, sums};
use crate::options::Options;
use crate::snapshot::is_info_log_or_lock;
use crate::{codec, directory};

/// A trial ends after this many bad entries, because each one costs a replay from the start.
pub const BAD_ENTRIES_MAX: usize = 16;

/// A log entry that cannot be applied.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct BadEntry {
    pub index: u64,
    pub cause: String,
    /// Its sender and time. `None` if it cannot be decoded.
    pub header: Option<Header>,
    /// The number of its commands.
    pub items: usize,
}

impl<D: Disk> Survivor<D> {
    /// Applies the log in the empty directory `scratch`, and returns the entries that must be skipped. An entry with
    /// more [work](tally::work) than `entry_work_max` is among them.
    pub fn bad_entries(&self, scratch: &D, entry_work_max: u64) -> Result<Vec<BadEntry>, StoreError> {
        let last = self.report().last;
        let lock = directory::lock(scratch)?;
        let state = directory::state_directory(1);
        let mut found: Vec<BadEntry> = Vec::new();
        while last != self.report().applied && found.len() < BAD_ENTRIES_MAX {
            scratch.remove_tree(&state).map_err(StoreError::file(format!("removing {state}")))?;
            scratch.make_directory(&state).map_err(StoreError::file(format!("making {state}")))?;
            // Table files never change, so links do for a trial. They save copying gigabytes.
            let machine = self.open_copy(scratch, &state, &lock, true)?;
            let skipped: Vec<u64> = found.iter().map(|entry| entry.index).collect();
            let Err(error) = self.apply_log(&machine, last.index, &skipped, entry_work_max) else { break };
            found.push(self.bad_entry(error)?);
        }
        Ok(found)
    }

    /// Describes the entry that caused `error`. Fails with `error` if it has another cause, such as the disk.
    fn bad_entry(&self, error: StoreError) -> Result<BadEntry, StoreError> {
        let (index, cause) = if let StoreError::Rules { index, source } = &error {
            (*index, source.to_string())
        } else if let StoreError::EntryAborted { index, cause } = &error {
            (*index, cause.clone())
        } else if let StoreError::Undecodable { index, source } = &error {
            (*index, format!("this release cannot read it ({source}); first try the cluster's own release"))
        } else {
            return Err(error);
        };
        let Some(Payload::Proposal(frame)) = self.unapplied(index)?.map(|entry| entry.payload) else {
            return Err(error);
        };
        let proposal = codec::decode_proposal(&frame).ok();
        let items = proposal.as_ref().map_or(0, |proposal| proposal.items.len());
        Ok(BadEntry { index, cause, header: proposal.map(|proposal| proposal.header), items })
    }

    /// Copies the state to the directory `state` on `disk`. Then replays the entries that `record` keeps.
    pub(super) fn copy_and_replay(
        &self,
        disk: &D,
        state: &str,
        lock: &Arc<D::Lock>,
        record: &EpochRecord,
        entry_work_max: u64,
    ) -> Result<Sums, StoreError> {
        let machine = self.open_copy(disk, state, lock, false)?;
        self.apply_log(&machine, record.index, &record.omitted.skipped, entry_work_max)?;
        machine.flush()?;
        let sums = sums(&machine.engine())?;
        let reached = machine.applied().id.map(|id| (id.term, id.index));
        if sums.state != machine.state_hash().hash || reached != Some((record.term, record.index)) {
            let why = "replaying the log did not produce the expected state".to_owned();
            return Err(StoreError::BackupRefused(why));
        }
        Ok(sums)
    }

    fn open_copy(
        &self,
        disk: &D,
        state: &str,
        lock: &Arc<D::Lock>,
        link_tables: bool,
    ) -> Result<Machine<D::Engine>, StoreError> {
        let report = self.report();
        if !report.faults.is_empty() && !report.state_only {
            return Err(StoreError::BackupRefused(report.faults.join("; ")));
        }
        let names =
            self.disk.list(&self.state).map_err(StoreError::file(format!("reading {}", self.state)))?;
        for name in names.iter().filter(|name| !is_info_log_or_lock(name)) {
            let from = format!("{}/{name}", self.state);
            let to = format!("{state}/{name}");
            if link_tables && name.rsplit('.').next() == Some("sst") {
                disk.refer(&to, &self.disk, &from).map_err(StoreError::file(format!("linking {from}")))?;
            } else {
                copy(&self.disk, &from, disk, &to)?;
            }
        }
        let engine = disk.open(state, OpenMode::Open)?;
        machine::open(engine, state.to_owned(), disk, report.identity, &Options::default(), Arc::clone(lock))
    }

    fn apply_log(
        &self,
        machine: &Machine<D::Engine>,
        through: u64,
        skipped: &[u64],
        entry_work_max: u64,
    ) -> Result<(), StoreError> {
        self.replay(through, |mut entries| {
            for entry in entries.iter_mut().filter(|entry| skipped.contains(&entry.id.index)) {
                entry.payload = Payload::Blank;
            }
            machine.apply_within(entries, entry_work_max).map(drop)
        })
    }
}
