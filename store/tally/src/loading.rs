//! Loads the rows that one decision reads.
//!
//! Invariant: the loaded set depends only on the rows and the item. Most commands list their rows in a footprint. An
//! amendment also follows stations to their contests and forms, and scans the change feed.

use alloc::collections::BTreeMap;
use alloc::sync::Arc;
use alloc::vec::Vec;

use indexmap::map::Entry;

use crate::amendment::{AMENDMENTS_LEVEL, Amendment};
use crate::command::{Command, Header, Item, StationDefinition};
use crate::contest::Contest;
use crate::footprint::{footprint, footprint_more};
use crate::ids::ContestId;
use crate::log::{BACKFILL_EVENTS_MAX, FeedPosition, LOG_LEVEL, LogCommand};
use crate::region::{RegionCode, StationCode};
use crate::row::{Change, FORM_ROWS, Ledger, MissingRow, Row, RowKey, WorkingSet, row_map};

/// Change feed entries that one step of ending a rehearsal processes.
const CLEARED_CHANGES_MAX: usize = 500;

/// The state, with the effects of all earlier items.
pub trait RowSource {
    /// Why a row cannot be read.
    type Error;
    /// The error for a row that is missing from a footprint.
    fn missing(&self, row: MissingRow) -> Self::Error;
    /// One row.
    fn row(&mut self, key: &RowKey) -> Result<Option<Arc<Row>>, Self::Error>;
    /// All contests, retired ones too, by identifier.
    fn contests(&self) -> Vec<Arc<Contest>>;
    /// The first `limit` entries of the change feed from a position on.
    fn feed(&self, first: FeedPosition, limit: usize) -> Result<Vec<(FeedPosition, Change)>, Self::Error>;
}

/// The rows for [`crate::decide()`].
pub fn load<S: RowSource>(source: &mut S, header: &Header, item: &Item) -> Result<WorkingSet, S::Error> {
    let rows = WorkingSet { rows: row_map(FORM_ROWS), ..WorkingSet::default() };
    let mut loader = Loader { source, rows, contests: None };
    loader.rows([RowKey::Ledger])?;
    let ledger = loader.with_rows(WorkingSet::ledger)?;
    let mut keys = footprint(&ledger, header, item);
    while !keys.is_empty() {
        loader.rows(keys)?;
        keys = loader.with_rows(|rows| footprint_more(rows, header, item))?;
    }
    if ledger.level >= AMENDMENTS_LEVEL {
        if let Command::Amend { amendment, .. } = &item.command {
            let rehearsal = ledger.master_data.rehearsal;
            loader.amendment(amendment, rehearsal.map(|rehearsal| rehearsal.cleared_index.unwrap_or(0)))?;
        }
        if let Command::DefineStations(stations) = &item.command
            && ledger.leaves > 0
        {
            loader.registers(stations)?;
        }
    }
    if ledger.level >= LOG_LEVEL && matches!(item.command, Command::Log(LogCommand::Extend)) {
        loader.unlogged_events(&ledger)?;
    }
    Ok(loader.rows)
}

struct Loader<'s, S> {
    source: &'s mut S,
    rows: WorkingSet,
    contests: Option<Vec<Arc<Contest>>>,
}

impl<S: RowSource> Loader<'_, S> {
    fn rows(&mut self, keys: impl IntoIterator<Item = RowKey>) -> Result<(), S::Error> {
        for key in keys {
            if let Entry::Vacant(place) = self.rows.rows.entry(key) {
                let row = self.source.row(place.key())?;
                place.insert(row);
            }
        }
        Ok(())
    }

    fn with_rows<T>(&self, read: impl FnOnce(&WorkingSet) -> Result<T, MissingRow>) -> Result<T, S::Error> {
        read(&self.rows).map_err(|row| self.source.missing(row))
    }

    fn regions(&mut self, region: RegionCode) -> Result<(), S::Error> {
        self.rows(region.ancestry().map(RowKey::Region))
    }

    fn amendment(&mut self, amendment: &Amendment, cleared_index: Option<u64>) -> Result<(), S::Error> {
        match amendment {
            Amendment::CorrectContest(contest) => {
                self.contest(contest)?;
                let stored = self.with_rows(|rows| Ok(rows.contest(contest.id)?.map(Contest::areas)))?;
                let areas = stored.into_iter().flatten().chain(contest.areas()).chain([RegionCode::NATION]);
                self.rows(areas.map(|area| RowKey::Aggregate(contest.id, area)))
            }
            Amendment::RetireContest { contest, successor } => {
                self.rows([RowKey::Contest(*contest)])?;
                successor.iter().try_for_each(|successor| self.contest(successor))
            }
            Amendment::RestoreContest(contest) | Amendment::SetDisqualified { contest, .. } => {
                self.rows([RowKey::Contest(*contest)])
            }
            Amendment::WithdrawStation { station, merged_into } => {
                self.rows(merged_into.map(RowKey::Station))?;
                self.station(*station).map(drop)
            }
            Amendment::RestoreStation(station) => self.station(*station).map(drop),
            Amendment::MoveStation { station, to } => {
                self.station(*to)?;
                self.station(*station)?.into_iter().try_for_each(|contest| self.history(contest, *station))
            }
            Amendment::DissolveRegion { region, successor } => {
                self.regions(*region)?;
                self.regions(*successor)
            }
            Amendment::RestoreRegion(region) => self.regions(*region),
            Amendment::BeginRehearsal => Ok(()),
            Amendment::EndRehearsal => cleared_index.map_or(Ok(()), |index| self.oldest_forms(index)),
        }
    }

    fn contest(&mut self, contest: &Contest) -> Result<(), S::Error> {
        self.rows([RowKey::Contest(contest.id)])?;
        self.rows(contest.regions.iter().copied().map(RowKey::Region))
    }

    /// The forms of those stations whose register may change.
    fn registers(&mut self, definitions: &[StationDefinition]) -> Result<(), S::Error> {
        for StationDefinition { code, registered, .. } in definitions {
            if self.with_rows(|rows| {
                Ok(rows.station(*code)?.is_some_and(|stored| stored.registered != *registered))
            })? {
                self.station(*code)?;
            }
        }
        Ok(())
    }

    /// Loads a station with its regions and forms. Returns its contests.
    fn station(&mut self, station: StationCode) -> Result<Vec<ContestId>, S::Error> {
        let village = station.village();
        self.rows([RowKey::Station(station)])?;
        self.regions(village)?;
        if !self.rows.contests_at.contains_key(&village) {
            let above: Vec<RegionCode> = village.ancestry().collect();
            let all = self.contests.get_or_insert_with(|| self.source.contests());
            let held =
                all.iter().filter(|contest| contest.regions.iter().any(|region| above.contains(region)));
            self.rows.contests_at.insert(village, held.cloned().collect());
        }
        let contests: Vec<ContestId> =
            self.with_rows(|rows| Ok(rows.contests_at(station)?.iter().map(|contest| contest.id).collect()))?;
        for contest in &contests {
            self.form(*contest, station)?;
        }
        Ok(contests)
    }

    /// Loads a form, counted or set aside, with its last event and the sums above it. Returns its number of events.
    fn form(&mut self, contest: ContestId, station: StationCode) -> Result<u32, S::Error> {
        self.rows([RowKey::Tally(contest, station), RowKey::SetAside(contest, station)])?;
        self.rows([RowKey::Neighbourhood(contest, station.village())])?;
        self.rows(station.village().ancestry().map(|region| RowKey::Aggregate(contest, region)))?;
        let events = self.with_rows(|rows| {
            Ok(rows.tally(contest, station)?.or(rows.set_aside(contest, station)?).map(|tally| tally.events))
        })?;
        self.rows(events.map(|last| RowKey::Event(contest, station, last)))?;
        Ok(events.unwrap_or(0))
    }

    /// A form with all its events and the rows that point to them.
    fn history(&mut self, contest: ContestId, station: StationCode) -> Result<(), S::Error> {
        for sequence in 1..=self.form(contest, station)? {
            self.rows([RowKey::Event(contest, station, sequence)])?;
            let mut keys = Vec::new();
            if let Some(event) =
                self.rows.event(contest, station, sequence).map_err(|row| self.source.missing(row))?
            {
                keys.push(RowKey::Change(event.index, event.item));
                keys.extend(event.attachments.iter().copied().map(RowKey::Attachment));
            }
            self.rows(keys)?;
        }
        Ok(())
    }

    fn unlogged_events(&mut self, ledger: &Ledger) -> Result<(), S::Error> {
        let next = self.with_rows(|rows| {
            Ok(rows.log()?.filter(|log| log.has_feed_of(ledger) && log.size > 0).map(|log| log.last.next()))
        })?;
        let feed = self.source.feed(next.unwrap_or_default(), BACKFILL_EVENTS_MAX)?;
        self.rows(
            feed.iter().map(|(_, change)| RowKey::Event(change.contest, change.station, change.event)),
        )?;
        self.rows.feed = feed;
        Ok(())
    }

    fn oldest_forms(&mut self, index: u64) -> Result<(), S::Error> {
        let feed = self.source.feed(FeedPosition { index, item: 0 }, CLEARED_CHANGES_MAX)?;
        for (_, Change { contest, station, .. }) in &feed {
            self.history(*contest, *station)?;
            self.rows([RowKey::Complaints(*station, *contest)])?;
        }
        self.rows.feed = feed;
        Ok(())
    }
}

impl RowSource for &BTreeMap<RowKey, Row> {
    type Error = MissingRow;

    fn missing(&self, row: MissingRow) -> MissingRow {
        row
    }

    fn row(&mut self, key: &RowKey) -> Result<Option<Arc<Row>>, MissingRow> {
        Ok(self.get(key).cloned().map(Arc::new))
    }

    fn contests(&self) -> Vec<Arc<Contest>> {
        let rows = self.range(RowKey::Contest(ContestId::FIRST)..=RowKey::Contest(ContestId::LAST));
        rows.filter_map(
            |(_, row)| if let Row::Contest(contest) = row { Some(Arc::clone(contest)) } else { None },
        )
        .collect()
    }

    fn feed(&self, first: FeedPosition, limit: usize) -> Result<Vec<(FeedPosition, Change)>, MissingRow> {
        let rows = self.range(RowKey::Change(first.index, first.item)..=RowKey::Change(u64::MAX, u16::MAX));
        Ok(rows.filter_map(|(key, row)| Change::in_feed(key, row)).take(limit).collect())
    }
}
