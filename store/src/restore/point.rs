//! Applies the log of a continuous backup to a copy of a full backup, up to a restore point.
//!
//! Invariant: the backups are only read. Wherever the log names the cluster's state hash, the copy must have that hash.

use bytes::Bytes;
use tally::command::log_time;
use tally::ids::LogTime;
use tally::query::StateQueries as _;
use tally::row::Ledger;

use super::copy;
use crate::backup::{
    BackupDirectory, LogBatch, LogLink, StoredRows, VerifiedBackup, founded_ledger, object_path,
};
use crate::engine::{Disk, OpenMode, Reader as _};
use crate::entry::{LogEntry, LogId, Payload};
use crate::error::StoreError;
use crate::machine::{self, Machine, Sums, sums};
use crate::options::Options;
use crate::snapshot::is_info_log_or_lock;
use crate::{codec, directory, keys};

/// Where a replay ends.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum RestorePoint {
    /// At the end of the log.
    Newest,
    /// After the entry with this index.
    Index(u64),
    /// After the last entry whose log time is not later.
    Time(LogTime),
}

/// A replay in progress.
pub struct Replay<D: Disk> {
    scratch: D,
    machine: Machine<D::Engine>,
    point: RestorePoint,
    last: LogLink,
    log_time: LogTime,
    is_complete: bool,
    hashes_checked: u64,
}

/// The state at a restore point, on a scratch disk.
pub struct ReplayedState<D: Disk> {
    scratch: D,
    pub last: LogId,
    /// Hashes and counts computed from the rows.
    pub sums: Sums,
    pub ledger: Ledger,
    /// The members, as the cluster layer encoded them.
    pub membership: Option<Bytes>,
    /// Number of the cluster's state hashes that the replay reproduced.
    pub hashes_checked: u64,
}

impl<D: Disk> Replay<D> {
    /// Opens a copy of a backup on the empty disk `scratch`. The backup must not be later than `point`.
    pub fn begin(
        backups: &BackupDirectory<D>,
        verified: &VerifiedBackup,
        scratch: &D,
        point: RestorePoint,
    ) -> Result<Self, StoreError> {
        let lock = directory::lock(scratch)?;
        let state = directory::state_directory(1);
        scratch.make_directory(&state).map_err(StoreError::file(format!("making {state}")))?;
        for object in &verified.manifest.objects {
            let from = object_path(&object.sha256);
            let to = format!("{state}/{}", object.name);
            // Table files never change, so links save copying gigabytes.
            if object.name.rsplit('.').next() == Some("sst") {
                scratch
                    .refer(&to, backups.disk(), &from)
                    .map_err(StoreError::file(format!("linking {from}")))?;
            } else {
                copy(backups.disk(), &from, scratch, &to)?;
            }
        }
        let engine = scratch.open(&state, OpenMode::Open)?;
        let identity = codec::decode_identity(&engine.get(&keys::IDENTITY)?.unwrap_or_default());
        let identity = identity.map_err(StoreError::damaged("the identity"))?;
        let machine = machine::open(engine, state, scratch, identity, &Options::default(), lock)?;
        let applied = machine.applied().id.unwrap_or_default();
        let last = LogLink { chain: machine.view().chain(applied.index)?, ..LogLink::at(applied) };
        Ok(Self {
            scratch: scratch.clone(),
            machine,
            point,
            last,
            log_time: verified.ledger.log_time,
            is_complete: point == RestorePoint::Index(last.id.index),
            hashes_checked: 0,
        })
    }

    /// Index of the last entry that is applied.
    pub fn index(&self) -> u64 {
        self.machine.view().index()
    }

    pub const fn log_time(&self) -> LogTime {
        self.log_time
    }

    /// Whether the restore point is reached, so that no later entry belongs to it.
    pub const fn is_complete(&self) -> bool {
        self.is_complete
    }

    /// Applies the entries of `batch` that follow [`Self::index`], up to the restore point. Fails if the batch belongs
    /// to another history. The replay cannot continue after an error.
    pub fn apply(&mut self, batch: &LogBatch) -> Result<(), StoreError> {
        let identity = self.machine.identity();
        let after = self.last.id.index;
        let continues = batch.link(after).is_some_and(|link| link.matches(self.last));
        if !continues || batch.cluster != identity.cluster || batch.epoch != identity.epoch {
            return Err(StoreError::BackupRefused(format!("its log does not continue entry {after}")));
        }
        let mut round = Vec::new();
        let entries = (batch.previous.id.next_index()..).zip(&batch.entries);
        for (index, entry) in entries.skip_while(|(index, _)| *index <= after) {
            self.is_complete = self.is_complete || self.passes_time(&entry.payload);
            if self.is_complete {
                break;
            }
            round.push(LogEntry { id: LogId { term: entry.term, index }, payload: entry.payload.clone() });
            self.is_complete = self.point == RestorePoint::Index(index);
            if let Some(hash) = entry.state_hash {
                self.machine.apply(std::mem::take(&mut round))?;
                if self.machine.state_hash().hash != hash {
                    let why = format!("its log does not lead to the cluster's state hash at index {index}");
                    return Err(StoreError::BackupRefused(why));
                }
                self.hashes_checked += 1;
            }
        }
        if !round.is_empty() {
            self.machine.apply(round)?;
        }
        self.last = batch.link(self.index()).unwrap_or(self.last);
        self.log_time = self.machine.view().ledger()?.log_time;
        Ok(())
    }

    /// Whether the next entry is later than a restore point in time. Advances `log_time` as the rules will.
    fn passes_time(&mut self, payload: &Payload) -> bool {
        let (RestorePoint::Time(until), Payload::Proposal(frame)) = (self.point, payload) else {
            return false;
        };
        // Applying an entry that cannot be decoded names it.
        let Ok(proposal) = codec::decode_proposal(frame) else { return false };
        for _ in &proposal.items {
            self.log_time = log_time(self.log_time, proposal.header.proposed_at);
        }
        self.log_time > until
    }

    /// Closes the state, and checks all its rows against the running hash.
    pub fn finish(self) -> Result<ReplayedState<D>, StoreError> {
        self.machine.flush()?;
        let engine = self.machine.engine();
        let sums = sums(&engine)?;
        if sums.state != self.machine.state_hash().hash {
            return Err(StoreError::BackupRefused("the replayed rows do not match their hash".to_owned()));
        }
        Ok(ReplayedState {
            scratch: self.scratch,
            last: self.last.id,
            sums,
            ledger: founded_ledger(&engine)?,
            membership: self.machine.applied().membership,
            hashes_checked: self.hashes_checked,
        })
    }
}

impl<D: Disk> ReplayedState<D> {
    pub fn rows(&self) -> Result<StoredRows<D>, StoreError> {
        StoredRows::open(&self.scratch, &directory::state_directory(1))
    }

    /// Copies the state database to the directory `state` on `disk`.
    pub(super) fn copy_to(&self, disk: &D, state: &str) -> Result<(), StoreError> {
        let own = directory::state_directory(1);
        let names = self.scratch.list(&own).map_err(StoreError::file(format!("reading {own}")))?;
        for name in names.iter().filter(|name| !is_info_log_or_lock(name)) {
            copy(&self.scratch, &format!("{own}/{name}"), disk, &format!("{state}/{name}"))?;
        }
        Ok(())
    }
}
