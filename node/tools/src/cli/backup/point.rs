//! Finds the state at a restore point: a full backup, and the log that follows it.
//!
//! Invariant: the result is the state that was asked for. If the log ends or breaks before it, the command fails and
//! names the last state that it can reach. A replay never crosses into another epoch.

use bytes::Bytes;
use clap::Args;
use node_client::operator::block_on;
use node_setup::failure::Failure;
use node_setup::text;
use store::restore::{EpochPlan, NewEpoch, Replay, ReplayedState, RestorePoint};
use store::{LogId, RocksDisk, StoreError, Sums};
use tally::ids::LogTime;
use tally::row::Ledger;
use tempfile::TempDir;

use super::catalog::{Catalog, Position};
use super::check::{BackupCheck, check};
use super::log_files::{Continuation, LogFolder};
use super::log_survey::gap_line;
use super::place::Place;
use super::typed_time;
use crate::scratch;

/// The options that choose a state.
#[derive(Debug, Args)]
pub struct PointArguments {
    /// Name of a full backup. Without --time or --index, its log is not applied
    /// | Nama cadangan penuh. Tanpa --time atau --index, lognya tidak diterapkan
    #[arg(long, value_name = "ID")]
    id: Option<String>,
    /// The state at this time, such as "2029-02-14 19:30 WIB"; default: the newest
    /// | Keadaan pada waktu ini, misalnya "2029-02-14 19:30 WIB"; tanpa ini yang terbaru
    #[arg(long, value_name = "TIME", value_parser = typed_time::parse, conflicts_with = "index")]
    time: Option<LogTime>,
    /// The state right after the log entry with this index
    /// | Keadaan tepat sesudah entri log dengan indeks ini
    #[arg(long, value_name = "N")]
    index: Option<u64>,
}

impl PointArguments {
    /// Whether the operator chose nothing.
    pub(super) const fn is_default(&self) -> bool {
        self.id.is_none() && self.time.is_none() && self.index.is_none()
    }

    fn point(&self) -> RestorePoint {
        self.index
            .map(RestorePoint::Index)
            .or(self.time.map(RestorePoint::Time))
            .unwrap_or(RestorePoint::Newest)
    }
}

/// A state whose every byte and row was checked.
pub struct CheckedState {
    /// The full backup that it is, or that it began from.
    pub base: BackupCheck,
    replayed: Option<(ReplayedState<RocksDisk>, TempDir)>,
    /// The highest epoch among the backups.
    pub newest_epoch: u64,
    /// The last index that the backups have of this epoch, if it is after this state.
    pub dropped_through: Option<u64>,
}

impl CheckedState {
    /// Checks the chosen state without changing the backups. Passes a warning to `warn` if the newest backup may be
    /// from a clone.
    pub fn find(
        place: &mut Place,
        arguments: &PointArguments,
        mut warn: impl FnMut(&str),
    ) -> Result<Self, Failure> {
        block_on(place.fetch_manifests())?;
        let directory = place.open()?;
        let catalog = Catalog::read(&directory)?;
        let point = arguments.point();
        let id = if let Some(id) = &arguments.id {
            Some(id.as_str())
        } else {
            for warning in catalog.other_histories() {
                warn(&warning);
            }
            block_on(base_of(place, &catalog, point))?
        };
        let base = check(place, directory, id)?;
        let position = Position::of(&base.verified.manifest);
        if !precedes(position, point) {
            return Err(too_early(position));
        }
        let (replayed, end) = block_on(async {
            let folder = LogFolder::open(place, position.epoch).await?;
            let is_exact = arguments.id.is_some() && point == RestorePoint::Newest;
            // Read the end first. A running follower moves it, and the newest state drops nothing.
            let end = folder.end().await?.map(|(_, batch)| batch.last().id.index);
            Ok((if is_exact { None } else { replay(&folder, &base, point).await? }, end))
        })?;
        let newest_epoch = catalog.positions().map(|(_, backup)| backup.epoch).fold(position.epoch, u64::max);
        let mut state = Self { base, replayed, newest_epoch, dropped_through: None };
        let end = end.max(catalog.indexes(position.epoch).into_iter().max());
        state.dropped_through = end.filter(|end| *end > state.last().index);
        Ok(state)
    }

    fn replayed(&self) -> Option<&ReplayedState<RocksDisk>> {
        self.replayed.as_ref().map(|(state, _)| state)
    }

    /// The last entry that the state includes.
    pub fn last(&self) -> LogId {
        self.replayed()
            .map_or(self.base.verified.manifest.meta.applied.unwrap_or_default(), |state| state.last)
    }

    pub fn sums(&self) -> Sums {
        self.replayed().map_or(self.base.verified.sums, |state| state.sums)
    }

    pub fn ledger(&self) -> &Ledger {
        self.replayed().map_or(&self.base.verified.ledger, |state| &state.ledger)
    }

    /// The members, as the cluster layer encoded them.
    pub fn membership(&self) -> Option<&Bytes> {
        self.replayed()
            .map_or(&self.base.verified.manifest.meta.membership, |state| &state.membership)
            .as_ref()
    }

    /// Number of log entries that were applied to the full backup.
    pub fn entries(&self) -> u64 {
        self.last().index - Position::of(&self.base.verified.manifest).index
    }

    /// Number of the cluster's state hashes that those entries reproduced.
    pub fn hashes_checked(&self) -> u64 {
        self.replayed().map_or(0, |state| state.hashes_checked)
    }

    /// Creates a node's data with this state.
    pub fn restore(&self, disk: &RocksDisk, plan: &EpochPlan) -> Result<NewEpoch, StoreError> {
        match self.replayed() {
            Some(state) => store::restore::restore_replayed(disk, state, plan),
            None => store::restore::restore(disk, &self.base.directory, &self.base.verified, plan),
        }
    }
}

fn precedes(backup: Position, point: RestorePoint) -> bool {
    match point {
        RestorePoint::Newest => true,
        RestorePoint::Index(index) => backup.index <= index,
        RestorePoint::Time(time) => backup.log_time <= time,
    }
}

fn too_early(Position { index, log_time, .. }: Position) -> Failure {
    let time = api_contract::dto::text::time(log_time);
    Failure::precondition(text!(
        "cadangan baru dimulai pada indeks {index}, {time}; pilih titik yang lebih baru",
        "the backups begin only at index {index}, {time}; choose a later point"
    ))
}

/// The last full backup before `point`. For the newest state, that of the epoch whose log reaches the latest time.
async fn base_of<'a>(
    place: &Place,
    catalog: &'a Catalog,
    point: RestorePoint,
) -> Result<Option<&'a str>, Failure> {
    let mut earlier = catalog.positions().filter(|(_, backup)| precedes(*backup, point));
    let found = match point {
        RestorePoint::Index(_) => earlier.max_by_key(|(_, backup)| backup.index),
        RestorePoint::Time(_) => earlier.next_back(),
        // An unreadable backup that may be the newest must not be passed over.
        RestorePoint::Newest if earlier.next_back().map(|(id, _)| id) != catalog.newest() => {
            return Ok(catalog.newest());
        }
        RestorePoint::Newest => {
            let mut ends = Vec::new();
            for (id, backup) in catalog.positions() {
                if catalog.newest_of(backup.epoch) == Some(id) {
                    let end = LogFolder::open(place, backup.epoch).await?.end().await?;
                    ends.push((
                        end.map_or(backup.log_time, |(_, end)| end.log_time.max(backup.log_time)),
                        id,
                    ));
                }
            }
            return Ok(ends.into_iter().max_by_key(|(time, _)| *time).map(|(_, id)| id));
        }
    };
    match (found, catalog.positions().next()) {
        (None, Some((_, oldest))) => Err(too_early(oldest)),
        _ => Ok(found.map(|(id, _)| id)),
    }
}

/// Applies the log to a copy of `base`. `None` if `base` is the state at `point`.
async fn replay(
    folder: &LogFolder,
    base: &BackupCheck,
    point: RestorePoint,
) -> Result<Option<(ReplayedState<RocksDisk>, TempDir)>, Failure> {
    let Position { index, log_time, .. } = Position::of(&base.verified.manifest);
    if point == RestorePoint::Index(index) {
        return Ok(None);
    }
    let mut next = folder.after(index).await?;
    if !matches!(next, Continuation::Batch(..)) {
        return require_reached(&next, point, index, log_time).map(|()| None);
    }
    let failed = |error: StoreError| Failure::failed(error.to_string());
    let scratch = scratch::create()?;
    let begun = Replay::begin(&base.directory, &base.verified, &RocksDisk::new(scratch.path()), point);
    let mut replay = begun.map_err(failed)?;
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
    Ok(Some((replay.finish().map_err(failed)?, scratch)))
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
