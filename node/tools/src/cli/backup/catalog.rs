//! The order of the backups in one place, and which of them belong to one history.
//!
//! A recovery keeps the cluster's identifier, and so does a drill on a clone of a node. Their indexes jump, so the
//! name of a backup does not tell its age.
//!
//! Invariant: backups are ordered by log time, and a backup counts against only those that it continues.

use node_setup::failure::Failure;
use node_setup::text;
use store::RocksDisk;
use store::backup::{BackupDirectory, BackupManifest};
use store::restore::INDEX_LEAP;
use tally::ids::LogTime;

use crate::data;

/// Where a backup's state lies in the history of its cluster.
#[derive(Clone, Copy, Debug)]
pub(super) struct Position {
    pub(super) epoch: u64,
    pub(super) index: u64,
    pub(super) log_time: LogTime,
    pub(super) revisions: u64,
}

impl Position {
    pub(super) fn of(manifest: &BackupManifest) -> Self {
        Self {
            epoch: manifest.meta.epoch,
            index: manifest.meta.applied.unwrap_or_default().index,
            log_time: manifest.log_time,
            revisions: manifest.revisions,
        }
    }
}

#[derive(Debug)]
pub(super) struct Entry {
    pub(super) id: String,
    /// `None` if the manifest is unreadable.
    pub(super) position: Option<Position>,
}

impl Entry {
    /// Whether this backup is readable, and can be a later state of the cluster that `earlier` was taken from.
    fn continues(&self, earlier: &Self) -> bool {
        let Some(own) = self.position.filter(|_| self.id > earlier.id) else { return false };
        let Some(other) = earlier.position else {
            // A name begins with the index. Each new epoch adds the leap to the last index, so the quotient tells
            // epochs apart until a cluster has written that many entries in all.
            let index = earlier.id.split('-').next().and_then(|index| index.parse::<u64>().ok());
            return index.is_none_or(|index| index / INDEX_LEAP == own.index / INDEX_LEAP);
        };
        own.epoch == other.epoch && own.log_time >= other.log_time && own.revisions >= other.revisions
    }
}

/// The backups of a directory, oldest first.
pub(super) struct Catalog(Vec<Entry>);

impl Catalog {
    pub(super) fn read(directory: &BackupDirectory<RocksDisk>) -> Result<Self, Failure> {
        let ids = directory.list().map_err(|error| data::refused(&error))?;
        let entry =
            |id: String| Entry { position: directory.manifest(&id).ok().as_ref().map(Position::of), id };
        Ok(Self::new(ids.into_iter().map(entry).collect()))
    }

    /// `entries` are in the order of their names. An unreadable backup goes before the first readable one with a
    /// greater name. Without one it goes last, because it may be the newest.
    fn new(entries: Vec<Entry>) -> Self {
        let time = |entry: &Entry| {
            let next = || entries.iter().filter(|later| later.id > entry.id).find_map(|later| later.position);
            entry.position.or_else(next).map_or(u64::MAX, |position| position.log_time.0)
        };
        let times: Vec<u64> = entries.iter().map(time).collect();
        let mut sorted: Vec<(u64, Entry)> = times.into_iter().zip(entries).collect();
        sorted.sort_by_key(|(time, _)| *time);
        Self(sorted.into_iter().map(|(_, entry)| entry).collect())
    }

    pub(super) fn entries(&self) -> &[Entry] {
        &self.0
    }

    pub(super) fn newest(&self) -> Option<&str> {
        self.0.last().map(|entry| entry.id.as_str())
    }

    /// The readable backups, oldest first.
    pub(super) fn positions(&self) -> impl DoubleEndedIterator<Item = (&str, Position)> {
        self.0.iter().filter_map(|entry| Some((entry.id.as_str(), entry.position?)))
    }

    /// The newest readable backup of an epoch.
    pub(super) fn newest_of(&self, epoch: u64) -> Option<&str> {
        self.positions().rfind(|(_, backup)| backup.epoch == epoch).map(|(id, _)| id)
    }

    /// The indexes of the readable backups of an epoch.
    pub(super) fn indexes(&self, epoch: u64) -> Vec<u64> {
        self.positions().filter(|(_, backup)| backup.epoch == epoch).map(|(_, backup)| backup.index).collect()
    }

    /// Whether at least `count` backups continue `entry`. `count` is at least 1.
    pub(super) fn is_continued(&self, entry: &Entry, count: usize) -> bool {
        self.0.iter().rev().filter(|later| later.continues(entry)).take(count).count() == count
    }

    /// The last readable backup of each history.
    fn heads(&self) -> impl Iterator<Item = &Entry> {
        self.0.iter().filter(|entry| entry.position.is_some() && !self.is_continued(entry, 1))
    }

    /// The last backup of each history that one of `removed` belongs to.
    pub(super) fn heads_of(&self, removed: &[&Entry]) -> Vec<&str> {
        let heads = self.heads().filter(|head| removed.iter().any(|entry| head.continues(entry)));
        heads.map(|head| head.id.as_str()).collect()
    }

    /// A warning for each unreadable backup that may be the last of its history, but is not taken for the newest.
    pub(super) fn unreadable_heads(&self) -> impl Iterator<Item = String> {
        let older = self.0.iter().rev().skip(1).rev();
        older.filter(|entry| entry.position.is_none() && !self.is_continued(entry, 1)).map(|Entry { id, .. }| {
            let remedy = how_to_give_up(id);
            text!(
                "peringatan: cadangan {id} tidak terbaca, dan mungkin yang terakhir dari epoch-nya; {remedy}",
                "warning: backup {id} is unreadable, and may be the last one of its epoch; {remedy}"
            )
        })
    }

    /// A warning for each history but that of the newest backup.
    pub(super) fn other_histories(&self) -> Vec<String> {
        let warning = |Entry { id, position }: &Entry| {
            let newest = self.newest().filter(|newest| newest != id)?;
            let Position { epoch, log_time, revisions, .. } = (*position)?;
            let time = api_contract::dto::text::time(log_time);
            Some(text!(
                "peringatan: cadangan terbaru, {newest}, bukan lanjutan dari {id} (epoch {epoch}, {time}, {revisions} revisi); bila yang terbaru berasal dari klon, pilih yang lain dengan --id",
                "warning: the newest backup, {newest}, does not continue {id} (epoch {epoch}, {time}, {revisions} revisions); if the newest is from a clone, choose the other with --id"
            ))
        };
        self.heads().filter_map(warning).chain(self.unreadable_heads()).collect()
    }

    /// A stored backup which suggests that it or `offered` is from a clone. `began` is the start of the offered epoch,
    /// if known. This is no proof: `began` is wall time, and an old majority can still write after a real recovery.
    pub(super) fn conflicting(&self, offered: Position, began: Option<LogTime>) -> Option<&str> {
        let conflicts = |stored: Position| {
            let has_outlived_recovery = stored.epoch < offered.epoch && began.is_some();
            let was_further_earlier = stored.epoch == offered.epoch
                && stored.log_time < offered.log_time
                && stored.index > offered.index
                && stored.revisions > offered.revisions;
            Some(stored.log_time) > began && (has_outlived_recovery || was_further_earlier)
        };
        self.0.iter().rev().find(|entry| entry.position.is_some_and(conflicts)).map(|entry| entry.id.as_str())
    }
}

/// Tells the operator how to remove a backup whose manifest is unreadable.
pub(super) fn how_to_give_up(id: &str) -> String {
    text!(
        "untuk melepaskannya, hapus backups/{id}.manifest dan backups/{id}.sha256",
        "to give it up, delete backups/{id}.manifest and backups/{id}.sha256"
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    const fn at(epoch: u64, index: u64, time: u64, revisions: u64) -> Position {
        Position { epoch, index: (epoch - 1) * INDEX_LEAP + index, log_time: LogTime(time), revisions }
    }

    fn name(position: Position) -> String {
        format!("{:020}-1", position.index)
    }

    fn catalog(readable: &[Position], unreadable: &[Position]) -> Catalog {
        let entry = |position: Position, is_read: bool| Entry {
            id: name(position),
            position: is_read.then_some(position),
        };
        let mut entries: Vec<Entry> = readable.iter().map(|position| entry(*position, true)).collect();
        entries.extend(unreadable.iter().map(|position| entry(*position, false)));
        entries.sort_by(|left, right| left.id.cmp(&right.id));
        Catalog::new(entries)
    }

    fn removed(catalog: &Catalog, keep: usize) -> Vec<String> {
        let removed = catalog.entries().iter().filter(|entry| catalog.is_continued(entry, keep));
        removed.map(|entry| entry.id.clone()).collect()
    }

    #[test]
    fn backups_of_a_clone_never_count_against_the_real_ones() {
        let real = [at(1, 10, 100, 3), at(1, 20, 200, 8)];
        let recovered_clone = [at(2, 11, 300, 3), at(2, 12, 400, 9)];
        let full_clone = [at(1, 31, 300, 2), at(1, 32, 400, 2)];
        for clone in [recovered_clone, full_clone] {
            let both = catalog(&[real, clone].concat(), &[]);
            assert_eq!(removed(&both, 2), [""; 0]);
            assert_eq!(removed(&both, 1), [name(real[0]), name(clone[0])]);
            assert_eq!(both.heads_of(&[&both.entries()[0]]), [name(real[1])]);
        }
    }

    #[test]
    fn unreadable_backup_is_the_newest_only_with_the_greatest_name() {
        let damaged = at(1, 20, 300, 8);
        let before = [at(1, 10, 100, 3), at(2, 11, 200, 3)];
        let stored = catalog(&before[..1], &[damaged]);
        assert_eq!(stored.newest(), Some(name(damaged).as_str()));
        assert_eq!(stored.unreadable_heads().count(), 0);
        let stored = catalog(&before, &[damaged]);
        assert_eq!(stored.newest(), Some(name(before[1]).as_str()));
        assert_eq!(stored.unreadable_heads().count(), 1);
        assert_eq!(removed(&stored, 1), [""; 0]);
        let next = at(1, 30, 400, 8);
        let stored = catalog(&[before[0], before[1], next], &[damaged]);
        assert_eq!(stored.newest(), Some(name(next).as_str()));
        assert_eq!(removed(&stored, 1), [name(before[0]), name(damaged)]);
        assert_eq!(stored.unreadable_heads().count(), 0);
    }

    #[test]
    fn backups_conflict_if_two_histories_overlap_in_time() {
        let stored = catalog(&[at(1, 20, 200, 8), at(2, 90, 150, 50)], &[]);
        for (case, offered, began, conflicts) in [
            ("the next backup", at(1, 30, 300, 8), None, false),
            ("a stale node", at(1, 15, 150, 5), None, false),
            ("the end of a rehearsal", at(1, 30, 300, 0), None, false),
            ("a recovery from a lagging node, after a drill", at(2, 15, 300, 5), Some(250), false),
            ("a recovery while the cluster runs", at(2, 15, 300, 5), Some(190), true),
            ("a clone of the whole cluster", at(1, 15, 300, 5), None, true),
        ] {
            assert_eq!(stored.conflicting(offered, began.map(LogTime)).is_some(), conflicts, "{case}");
        }
    }
}
