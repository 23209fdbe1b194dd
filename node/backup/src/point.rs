//! Finds the state at a restore point: a full backup, and the log that follows it.
//!
//! Invariant: the result is the state that was asked for. If the log ends or breaks before it, the command fails and
//! names the last state that it can reach. A replay never crosses into another history.

use bytes::Bytes;
use node_setup::failure::{Exit, Failure};
use node_setup::text;
use store::backup::{BackupDirectory, BackupManifest, StoredRows, VerifiedBackup};
use store::restore::{EpochPlan, NewEpoch, Replay, ReplayedState, RestorePoint};
use store::{LogId, RocksDisk, StoreError, Sums};
use tally::ids::LogTime;
use tally::row::Ledger;

use crate::catalog::{Catalog, History, HistoryId, StoredBackup};
use crate::injected::Bug;
use crate::lock::Lock;
use crate::log_files::{Continuation, LogFolder};
use crate::log_survey::gap_line;
use crate::medium::Medium;
use crate::place::Place;
use crate::transfer::Archived;

/// The state that an operator has asked for.
#[derive(Clone, Debug)]
pub struct Choice {
    /// The full backup to begin from. With [`RestorePoint::Newest`], its log is not applied.
    pub id: Option<String>,
    pub history: Option<HistoryId>,
    pub point: RestorePoint,
}

impl Choice {
    pub const fn newest(history: Option<HistoryId>) -> Self {
        Self { id: None, history, point: RestorePoint::Newest }
    }

    pub(crate) fn is_newest(&self) -> bool {
        self.id.is_none() && self.point == RestorePoint::Newest
    }
}

/// A state whose every byte and row was checked.
pub struct CheckedState<D: Medium = RocksDisk> {
    pub(crate) directory: BackupDirectory<D>,
    pub(crate) catalog: Catalog,
    /// The full backup that it is, or that it began from.
    base: VerifiedBackup,
    pub(crate) replayed: Option<(ReplayedState<D>, D::Guard)>,
    pub history: HistoryId,
    /// What is wrong with the later full backups that were passed over.
    pub damage: Vec<String>,
}

pub(crate) fn failed(error: impl std::fmt::Display) -> Failure {
    Failure::failed(error.to_string())
}

impl<D: Medium> CheckedState<D> {
    /// Checks the chosen state without changing the backups.
    pub async fn find(place: &mut Place<D>, choice: &Choice) -> Result<Self, Failure> {
        let directory = place.open().await?;
        let catalog = place.catalog(&directory).await?;
        let point = choice.point;
        let (history, bases): (&History, Vec<&StoredBackup>) = if let Some(id) = &choice.id {
            catalog.backup(id, point).map(|(history, backup)| (history, vec![backup]))?
        } else {
            catalog
                .history_at(point, choice.history)
                .map(|history| (history, history.bases(point).collect()))?
        };
        let folder = LogFolder::open(place, history.id).await?;
        let best = bases.first().map_or(0, |backup| backup.link.id.index);
        let mut damage = Vec::new();
        for backup in bases {
            let index = backup.link.id.index;
            let is_led_on = index == best
                || Bug::SilentFallback.is_injected()
                || matches!(folder.after(index).await?, Continuation::Batch(..));
            if !is_led_on {
                let id = &backup.id;
                damage.push(text!(
                    "`--id {id}` memberi keadaan yang lebih lama, pada indeks {index}",
                    "`--id {id}` gives an earlier state, at index {index}"
                ));
                break;
            }
            let base = match check(place, &directory, &backup.id).await {
                Err(failure) if failure.exit == Exit::Failed && !Bug::NoFallback.is_injected() => {
                    damage.push(failure.text);
                    continue;
                }
                base => base?,
            };
            let is_exact = choice.id.is_some() && point == RestorePoint::Newest;
            let replayed = if is_exact {
                None
            } else {
                replay(&folder, &directory, &base, point).await.map_err(|failure| after(&damage, failure))?
            };
            let state =
                Self { directory, catalog: catalog.clone(), base, replayed, history: history.id, damage };
            if state.last().index < best && !Bug::SilentFallback.is_injected() {
                let advice = how_to_stop_at(state.last().index, state.ledger().log_time);
                return Err(after(&state.damage, Failure::failed(advice)));
            }
            if choice.id.is_none() {
                state.refuse_strangers(history)?;
            }
            return Ok(state);
        }
        Err(Failure::failed(damage.join("; ")))
    }

    /// The newest state of each history of one epoch.
    pub async fn of_epoch(place: &mut Place<D>, cluster: [u8; 16], epoch: u64) -> Result<Vec<Self>, Failure> {
        let directory = place.open().await?;
        let catalog = place.catalog(&directory).await?;
        let own = || {
            catalog.all().filter(|history| history.id.epoch == epoch && history.cluster() == Some(cluster))
        };
        let mut states = Vec::new();
        for history in own().filter(|history| own().all(|later| later.succession(history).is_none())) {
            states.push(Self::find(place, &Choice::newest(Some(history.id))).await?);
        }
        Ok(states)
    }

    /// Fails if the history has an earlier state that this one does not contain. Two writers can race to that.
    fn refuse_strangers(&self, history: &History) -> Result<(), Failure> {
        let backups = history.backups.iter().map(|backup| backup.link);
        let links = backups.chain(history.log_end.map(|(link, _)| link));
        self.with_rows(|rows| {
            for link in links.filter(|link| link.id.index <= self.last().index && link.chain.is_some()) {
                if rows.chain(link.id.index).map_err(failed)? != link.chain && !Bug::GuessedAncestry.is_injected() {
                    let (id, index) = (&self.manifest().id, link.id.index);
                    return Err(Failure::precondition(text!(
                        "cadangan {id} bukan lanjutan dari yang tersimpan sampai indeks {index}, jadi salah satunya berasal dari klon; pilih dengan --id, dan --index untuk lognya",
                        "backup {id} does not continue what is stored up to index {index}, so one of them is from a clone; choose with --id, and --index for its log"
                    )));
                }
            }
            Ok(())
        })
    }

    /// Opens the state's rows.
    pub(crate) fn rows(&self) -> Result<(StoredRows<D>, Option<D::Guard>), Failure> {
        if let Some(state) = self.replayed() {
            return Ok((state.rows().map_err(failed)?, None));
        }
        let (scratch, guard) = D::scratch()?;
        Ok((self.directory.rows(self.manifest(), &scratch).map_err(failed)?, Some(guard)))
    }

    pub(crate) fn with_rows<T>(
        &self,
        read: impl FnOnce(&StoredRows<D>) -> Result<T, Failure>,
    ) -> Result<T, Failure> {
        read(&self.rows()?.0)
    }

    fn replayed(&self) -> Option<&ReplayedState<D>> {
        self.replayed.as_ref().map(|(state, _)| state)
    }

    pub const fn manifest(&self) -> &BackupManifest {
        &self.base.manifest
    }

    /// The last entry that the state includes.
    pub fn last(&self) -> LogId {
        self.replayed().map_or(self.manifest().meta.applied.unwrap_or_default(), |state| state.last)
    }

    pub fn sums(&self) -> Sums {
        self.replayed().map_or(self.base.sums, |state| state.sums)
    }

    pub fn ledger(&self) -> &Ledger {
        self.replayed().map_or(&self.base.ledger, |state| &state.ledger)
    }

    /// The members, as the cluster layer encoded them.
    pub fn membership(&self) -> Option<&Bytes> {
        self.replayed().map_or(&self.manifest().meta.membership, |state| &state.membership).as_ref()
    }

    /// Number of log entries that were applied to the full backup.
    pub fn entries(&self) -> u64 {
        self.last().index - self.manifest().meta.applied.unwrap_or_default().index
    }

    /// Number of the cluster's state hashes that those entries reproduced.
    pub fn hashes_checked(&self) -> u64 {
        self.replayed().map_or(0, |state| state.hashes_checked)
    }

    /// The highest epoch among the backups.
    pub fn newest_epoch(&self) -> u64 {
        self.catalog.all().map(|history| history.id.epoch).fold(self.history.epoch, u64::max)
    }

    /// The last index that the backups have of this history, if it is after this state.
    pub fn dropped_through(&self) -> Option<u64> {
        self.catalog
            .histories
            .get(&self.history)
            .map(History::last_index)
            .filter(|end| *end > self.last().index)
    }

    /// Warnings about the entries of earlier histories that this one lacks.
    pub fn left_behind(&self) -> Vec<String> {
        self.catalog
            .histories
            .get(&self.history)
            .map(|history| self.catalog.left_behind(history))
            .unwrap_or_default()
    }

    /// Creates a node's data with this state.
    pub fn restore(&self, disk: &D, plan: &EpochPlan) -> Result<NewEpoch, StoreError> {
        match self.replayed() {
            Some(state) => store::restore::restore_replayed(disk, state, plan),
            None => store::restore::restore(disk, &self.directory, &self.base, plan),
        }
    }
}

/// Names the damage that has led to `failure`.
fn after(damage: &[String], failure: Failure) -> Failure {
    if damage.is_empty() {
        failure
    } else {
        Failure::failed(format!("{}; {}", damage.join("; "), failure.text))
    }
}

/// Returns the manifest of a full backup, after checking every byte of its objects.
pub(crate) async fn intact<D: Medium>(
    place: &mut Place<D>,
    directory: &BackupDirectory<D>,
    id: &str,
    lock: Option<&mut Lock<'_>>,
) -> Result<BackupManifest, Failure> {
    let manifest = directory.manifest(id).map_err(failed)?;
    place.fetch_objects(&manifest, Archived::Fail, lock).await?;
    let faults = directory.faults(&manifest).map_err(failed)?;
    if faults.is_empty() {
        return Ok(manifest);
    }
    let faults =
        faults.iter().map(|fault| format!("{}: {}", fault.file, fault.detail)).collect::<Vec<_>>().join("; ");
    Err(Failure::failed(text!("cadangan {id} rusak: {faults}", "backup {id} is damaged: {faults}")))
}

/// Checks every byte and row of a full backup.
async fn check<D: Medium>(
    place: &mut Place<D>,
    directory: &BackupDirectory<D>,
    id: &str,
) -> Result<VerifiedBackup, Failure> {
    let manifest = intact(place, directory, id, None).await?;
    let (scratch, _guard) = D::scratch()?;
    directory.verify_rows(&manifest, &scratch).map_err(failed)
}

/// Applies the log to a copy of `base`. `None` if `base` is the state at `point`.
async fn replay<D: Medium>(
    folder: &LogFolder<D>,
    directory: &BackupDirectory<D>,
    base: &VerifiedBackup,
    point: RestorePoint,
) -> Result<Option<(ReplayedState<D>, D::Guard)>, Failure> {
    let (index, log_time) = (base.manifest.meta.applied.unwrap_or_default().index, base.manifest.log_time);
    if point == RestorePoint::Index(index) {
        return Ok(None);
    }
    let mut next = folder.after(index).await?;
    if !matches!(next, Continuation::Batch(..)) {
        return require_reached(&next, point, index, log_time).map(|()| None);
    }
    let (scratch, guard) = D::scratch()?;
    let mut replay = Replay::begin(directory, base, &scratch, point).map_err(failed)?;
    while let Continuation::Batch(file, batch) = &next {
        let (index, log_time) = (replay.index(), replay.log_time());
        if let Err(error) = replay.apply(batch) {
            let advice = how_to_stop_at(index, log_time);
            return Err(Failure::failed(format!("{}: {error}; {advice}", folder.key(*file))));
        }
        if replay.is_complete() {
            break;
        }
        next = folder.after(replay.index()).await?;
    }
    if !replay.is_complete() {
        require_reached(&next, point, replay.index(), replay.log_time())?;
    }
    Ok(Some((replay.finish().map_err(failed)?, guard)))
}

/// Fails unless the state at `index`, where the log stops, is the one at `point`.
fn require_reached(
    next: &Continuation,
    point: RestorePoint,
    index: u64,
    log_time: LogTime,
) -> Result<(), Failure> {
    let advice = how_to_stop_at(index, log_time);
    match next {
        Continuation::Fault(fault) => Err(Failure::failed(format!("{fault}; {advice}"))),
        Continuation::Gap(last) => {
            Err(Failure::precondition(format!("{}; {advice}", gap_line(index + 1, *last))))
        }
        Continuation::End if point != RestorePoint::Newest && point != RestorePoint::Time(log_time) => {
            Err(Failure::precondition(text!(
                "log yang tersimpan tidak mencapai titik itu; {advice}",
                "the stored log does not reach that point; {advice}"
            )))
        }
        Continuation::End | Continuation::Batch(..) => Ok(()),
    }
}

fn how_to_stop_at(index: u64, log_time: LogTime) -> String {
    let time = api_contract::dto::text::time(log_time);
    text!(
        "keadaan terakhir sebelumnya adalah dari {time}: --index {index}",
        "the last state before that is from {time}: --index {index}"
    )
}
