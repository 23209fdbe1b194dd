//! Reads the Raft log as any release has stored it: the entries in the database `log/`, then those in the segments. Used
//! by startup, `fsck` and recovery.
//!
//! Invariant: this module changes nothing on disk.

use std::ops::ControlFlow;

use bytes::Bytes;

use super::segments::{DiskRead, RecoveredSegments, recover};
use crate::codec::{self, CodecError, LogPositions, Mark};
use crate::directory::{LOG, unopenable};
use crate::engine::{Engine, Visit};
use crate::entry::{LogEntry, LogId, Vote};
use crate::error::StoreError;
use crate::identity::Identity;
use crate::keys;

const ROUND_ENTRIES_MAX: usize = 1_024;
/// A batch of entries ends once it reaches this size, in bytes.
const ROUND_BYTES_MAX: usize = 4 * 1024 * 1024;

pub(crate) struct StoredLog<E: Engine> {
    pub(super) database: E,
    pub(super) disk: E::Disk,
    pub(super) segments: Option<RecoveredSegments>,
}

impl<E: Engine> StoredLog<E> {
    /// Opens the stored log and reads its segment files, if there are any.
    pub(crate) fn open(database: E, disk: &E::Disk, identity: &Identity) -> Result<Self, StoreError> {
        Ok(Self { database, disk: disk.clone(), segments: recover(disk, &identity.incarnation)? })
    }

    /// Reads the Raft vote or a log position. If the log has segments, the value comes from their last flushed group of
    /// entries. Otherwise it comes from the database.
    fn position<T>(
        &self,
        key: &[u8],
        name: &str,
        decode: fn(&[u8]) -> Result<T, CodecError>,
        of_group: fn(&LogPositions) -> Option<T>,
    ) -> Result<Option<T>, StoreError> {
        if let Some(segments) = &self.segments {
            return Ok(of_group(&segments.positions));
        }
        let value = self.database.get(key).map_err(|source| unopenable(&self.disk, "log", LOG, source))?;
        value.map(|value| decode(&value)).transpose().map_err(StoreError::damaged(name))
    }

    pub(crate) fn vote(&self) -> Result<Option<Vote>, StoreError> {
        self.position(&keys::VOTE, "vote", codec::decode_vote, |positions| positions.vote)
    }

    pub(crate) fn committed(&self) -> Result<Option<LogId>, StoreError> {
        self.position(&keys::COMMITTED, "committed mark", codec::decode_log_id, |positions| {
            positions.committed
        })
    }

    pub(crate) fn purged(&self) -> Result<Option<LogId>, StoreError> {
        self.position(&keys::PURGED, "purged mark", codec::decode_log_id, |positions| positions.purged)
    }

    /// Exclusive upper bound of the valid entries in the database. Any later entries there were replaced or truncated
    /// by writes to the segments.
    pub(super) fn database_end(&self) -> Vec<u8> {
        let Some(segments) = &self.segments else { return keys::ENTRIES_END.to_vec() };
        let end = segments.positions.last.map_or(0, LogId::next_index);
        keys::entry(segments.index.first().unwrap_or(end))
    }

    /// Visits the key and value of each entry from an index on.
    pub(crate) fn entries(&self, first: u64, visit: Visit<'_>) -> Result<(), StoreError> {
        let mut flow = ControlFlow::Continue(());
        self.database.survey(&keys::entry(first), &self.database_end(), &mut |key, value| {
            flow = visit(key, value);
            flow
        })?;
        let Some(index) = self.segments.as_ref().map(|segments| &segments.index) else { return Ok(()) };
        let mut next = index.first().map_or(u64::MAX, |held| held.max(first));
        while flow.is_continue() && next < index.end() {
            let disk_read = DiskRead::of(index, next..index.end());
            disk_read.visit(&self.disk, &mut |key, value| {
                flow = visit(key, value);
                flow
            })?;
            next = disk_read.entries.end;
        }
        Ok(())
    }

    /// The index of the first unpurged entry; `None` if there is none.
    pub(crate) fn first_index(&self) -> Result<Option<u64>, StoreError> {
        let mut found = None;
        self.entries(self.purged()?.map_or(0, LogId::next_index), &mut |key, _| {
            found = keys::entry_index(key);
            ControlFlow::Break(())
        })?;
        Ok(found)
    }

    /// Whether the segments lack the log's positions or its first entries.
    pub(super) fn needs_database(&self) -> Result<bool, StoreError> {
        let first = self.first_index()?;
        Ok(self.segments.as_ref().is_none_or(|segments| segments.index.first() != first))
    }

    /// Visits the entries from `first` to `last`, both included, in batches. A gap or a damaged entry is an error.
    pub(crate) fn walk(
        &self,
        first: u64,
        last: u64,
        mut visit: impl FnMut(Vec<LogEntry>) -> Result<(), StoreError>,
    ) -> Result<(), StoreError> {
        let mut next = first;
        while next <= last {
            let mut round = Vec::new();
            let mut bytes: usize = 0;
            let mut broken = None;
            self.entries(next, &mut |key, value| match keys::entry_index(key) {
                Some(index) if index == next && index <= last => {
                    match codec::decode_entry(index, &Bytes::copy_from_slice(value)) {
                        Ok(entry) => {
                            bytes += entry.payload.size();
                            round.push(entry);
                            next = next.saturating_add(1);
                        }
                        Err(source) => {
                            broken = Some(StoreError::Damaged { what: format!("log entry {index}"), source });
                        }
                    }
                    if broken.is_some() || round.len() >= ROUND_ENTRIES_MAX || bytes >= ROUND_BYTES_MAX {
                        return ControlFlow::Break(());
                    }
                    ControlFlow::Continue(())
                }
                _ => ControlFlow::Break(()),
            })?;
            if let Some(broken) = broken {
                return Err(broken);
            }
            if round.is_empty() {
                return Err(StoreError::LogBroken { index: next, detail: "an entry is missing" });
            }
            visit(round)?;
        }
        Ok(())
    }

    /// Checks that the log still has everything that `mark` records as flushed. If not, returns a description of the
    /// loss. A truncation after `mark` is not a loss: like an append, it raises the log's sequence number.
    pub(crate) fn missing(&self, mark: Mark, vote: Option<Vote>, last: Option<LogId>) -> Option<String> {
        let sequence =
            self.segments.as_ref().map_or_else(|| self.database.sequence(), |found| found.sequence);
        if sequence < mark.sequence {
            return Some(format!(
                "its last sequence number is {sequence}, but {} was flushed",
                mark.sequence
            ));
        }
        if is_older(vote, mark.vote) {
            return Some(format!("vote {vote:?} is older than {:?}", mark.vote));
        }
        let shorter = sequence == mark.sequence && last < mark.last;
        shorter.then(|| format!("its last entry is {last:?}, but {:?} was flushed", mark.last))
    }
}

/// Whether `vote` was certainly saved before the vote `than`. The node ID in a vote is ignored, because within one term
/// a node may vote for itself and then follow the elected leader.
fn is_older(vote: Option<Vote>, than: Option<Vote>) -> bool {
    let order = |vote: Option<Vote>| vote.map(|vote| (vote.term, vote.committed));
    order(vote) < order(than)
}
