//! Reads the Raft log from disk: the log database, then the segments that follow it. Used by startup, `fsck` and
//! recovery.
//!
//! Invariant: this module changes nothing on disk.

use std::ops::ControlFlow;

use super::segments::{DiskRead, RecoveredSegments, recover};
use crate::codec::{self, CodecError, LogPositions, Mark};
use crate::directory::{LOG, unopenable};
use crate::engine::{Engine, Visit};
use crate::entry::{LogId, Vote};
use crate::error::StoreError;
use crate::identity::Identity;
use crate::keys;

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
            let disk_read = DiskRead::of(Some(index), next..index.end());
            disk_read.visit(&self.database, &self.disk, &mut |key, value| {
                flow = visit(key, value);
                flow
            })?;
            next = disk_read.entries.end;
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
