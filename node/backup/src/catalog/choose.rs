//! Decides where a restore begins, and what `prune` may remove.
//!
//! Invariant: neither chooses among histories that do not continue each other.

use node_setup::failure::Failure;
use node_setup::text;
use store::restore::RestorePoint;

use super::{Catalog, History, HistoryId, StoredBackup, rivalry};
use crate::injected::Bug;

impl StoredBackup {
    /// An unreadable backup has no known time. The log leads past it.
    fn precedes(&self, point: RestorePoint) -> bool {
        match point {
            RestorePoint::Newest => true,
            RestorePoint::Index(index) => self.link.id.index <= index,
            RestorePoint::Time(time) => self.summary.is_some_and(|summary| summary.log_time <= time),
        }
    }

    pub(crate) fn too_late(&self) -> Failure {
        let index = self.link.id.index;
        let time =
            api_contract::dto::text::time(self.summary.map(|summary| summary.log_time).unwrap_or_default());
        Failure::precondition(text!(
            "cadangan baru dimulai pada indeks {index}, {time}; pilih titik yang lebih baru",
            "the backups begin only at index {index}, {time}; choose a later point"
        ))
    }
}

fn no_such_backup() -> Failure {
    Failure::precondition(text!("tidak ada cadangan seperti itu", "there is no such backup"))
}

impl History {
    /// The full backups from which a replay can reach `point`, the best first.
    pub(crate) fn bases(&self, point: RestorePoint) -> impl Iterator<Item = &StoredBackup> {
        self.backups.iter().rev().filter(move |backup| backup.precedes(point))
    }

    /// The full backups that `keep` readable ones follow.
    pub(crate) fn surplus(&self, keep: usize) -> &[StoredBackup] {
        let mut readable =
            (0..self.backups.len()).rev().filter(|place| self.backups[*place].summary.is_some());
        let oldest_kept = readable.nth(keep.saturating_sub(1)).filter(|_| self.is_proved());
        &self.backups[..oldest_kept.unwrap_or(0)]
    }
}

impl Catalog {
    pub(crate) fn history(&self, id: HistoryId) -> Result<&History, Failure> {
        self.histories.get(&id).ok_or_else(|| {
            Failure::precondition(text!(
                "riwayat {id} tidak ada di sini; lihat `rakit backup list`",
                "there is no history {id} here; see `rakit backup list`"
            ))
        })
    }

    /// The full backup with this name, which must not be later than `point`.
    pub(crate) fn backup(&self, id: &str, point: RestorePoint) -> Result<(&History, &StoredBackup), Failure> {
        let found = self
            .all()
            .find_map(|history| Some((history, history.backups.iter().find(|backup| backup.id == id)?)));
        let (history, backup) = found.ok_or_else(no_such_backup)?;
        if backup.summary.is_some() && !backup.precedes(point) {
            Err(backup.too_late())
        } else {
            Ok((history, backup))
        }
    }

    /// The history that has `point`: `named`, or the only head, or one that they succeed.
    pub(crate) fn history_at(
        &self,
        point: RestorePoint,
        named: Option<HistoryId>,
    ) -> Result<&History, Failure> {
        let heads =
            named.map_or_else(|| Ok(self.heads()), |id| self.history(id).map(|history| vec![history]))?;
        let mut found: Vec<&History> = heads.iter().filter_map(|head| self.in_line(head, point)).collect();
        found.sort_by_key(|history| history.id);
        found.dedup_by_key(|history| history.id);
        if Bug::NewestWins.is_injected() {
            found = Vec::from_iter(found.into_iter().max_by_key(|history| history.last_time()));
        }
        match found[..] {
            [history] if !history.backups.is_empty() => Ok(history),
            [_] => Err(no_such_backup()),
            [] => {
                let backups = self.all().filter_map(|history| history.backups.first());
                Err(backups
                    .min_by_key(|backup| backup.link.id.index)
                    .map_or_else(no_such_backup, StoredBackup::too_late))
            }
            _ => Err(Failure::precondition(rivalry(&found))),
        }
    }

    /// Of `head` and the histories before it, the one with the last full backup before `point`.
    fn in_line<'a>(&'a self, head: &'a History, point: RestorePoint) -> Option<&'a History> {
        if point == RestorePoint::Newest || head.bases(point).next().is_some() {
            return Some(head);
        }
        let bases =
            self.earlier(head).filter_map(|(history, _)| Some((history, history.bases(point).next()?)));
        bases.max_by_key(|(_, base)| base.link.id.index).map(|(history, _)| history)
    }

    /// The only history that `prune` thins: the head that was written last. It loses no entry.
    pub(crate) fn thinned(&self) -> Option<&History> {
        self.heads().into_iter().max_by_key(|history| history.last_time())
    }
}
