//! Builds all series at once. The feed would visit the forms' histories at random, which takes minutes in a general
//! election. This module scans them in the order of the stations, and sorts their steps by feed position.
//!
//! Invariant: the result equals that of reading the feed from its beginning.

use std::collections::BTreeMap;
use std::ops::ControlFlow;

use api_reads::ports::{ReadError, StateView};
use tally::contest::Contest;
use tally::form::Form;
use tally::ids::{ContestId, LogTime};
use tally::region::{Level, RegionCode, StationCode};
use tally::row::{Change, Row, RowKey};
use tally::station::{Event, EventKind};
use tally::units::to_u64;
use transparency::encoding::{put_varint, take_varint};

use super::check::Place;
use super::series::Series;
use super::step::{Step, StepBuilder, begins_count};
use super::subjects::{SERIES_MAX, contests};

/// The memory for the steps of one contest or election. The nation's party lists take a quarter of it.
const STEPS_BYTES_MAX: usize = 192 << 20;

/// The steps of one contest or election, in any order.
#[derive(Default)]
struct Steps {
    /// The feed position of each step, and where it begins in `bytes`.
    positions: Vec<(u64, u16, u32)>,
    bytes: Vec<u8>,
    is_full: bool,
}

impl Steps {
    fn push(&mut self, event: &Event, step: &Step) {
        self.is_full |= self.bytes.len() + size_of_val(self.positions.as_slice()) > STEPS_BYTES_MAX;
        let Some(start) = u32::try_from(self.bytes.len()).ok().filter(|_| !self.is_full) else { return };
        self.positions.push((event.index, event.item, start));
        put_varint(&mut self.bytes, step.village.number());
        put_varint(&mut self.bytes, step.at.0);
        for votes in [&step.before, &step.after] {
            put_varint(&mut self.bytes, votes.as_ref().map_or(0, |votes| to_u64(votes.len()) + 1));
            votes.iter().flatten().for_each(|count| put_varint(&mut self.bytes, *count));
        }
    }

    fn get(&self, start: u32) -> Option<Step> {
        let bytes = &mut self.bytes.get(usize::try_from(start).ok()?..)?;
        let village = RegionCode::new(Level::Village, take_varint(bytes)?)?;
        let at = LogTime(take_varint(bytes)?);
        let mut votes = || {
            let options = take_varint(bytes)?.checked_sub(1)?;
            Some((0..options).map(|_| take_varint(bytes).unwrap_or_default()).collect())
        };
        Some(Step { village, at, before: votes(), after: votes() })
    }

    fn add_to(mut self, all: &mut BTreeMap<Place, Series>, subject: &Contest) {
        self.positions.sort_unstable();
        let steps = self.positions.iter().filter_map(|(.., start)| self.get(*start));
        steps.for_each(|step| step.add_to(all, subject));
    }

    /// Adds the steps of a station's whole history.
    fn add_history(
        &mut self,
        view: &dyn StateView,
        builder: &StepBuilder<'_>,
        station: StationCode,
        history: &[Event],
    ) -> Result<(), ReadError> {
        // A moved form has copies of the events under its former code. The feed names only the originals.
        let has_copies = history.iter().any(|event| event.kind == EventKind::Move);
        let (mut form, mut counted): (Option<&Form>, Option<&Form>) = (None, None);
        for (sequence, event) in (1..).zip(history) {
            let before = counted.filter(|_| !begins_count(event.kind));
            form = event.form.as_ref().or(form);
            counted = form.filter(|_| event.state.counted());
            let own = Row::Change(Change { contest: builder.contest.id, station, event: sequence });
            if (!has_copies || view.row(&RowKey::Change(event.index, event.item))? == Some(own))
                && let Some(step) = builder.step(station.village(), event.at, [before, counted])
            {
                self.push(event, &step);
            }
        }
        Ok(())
    }

    fn add_contest(&mut self, view: &dyn StateView, builder: &StepBuilder<'_>) -> Result<(), ReadError> {
        let Some((first, last)) = RegionCode::NATION.station_range() else { return Ok(()) };
        let key = |station, sequence| RowKey::Event(builder.contest.id, station, sequence);
        let (mut current, mut history, mut result) = (first, Vec::new(), Ok(()));
        view.rows(&key(first, 0), &key(last, u32::MAX), &mut |key, row| {
            if let (RowKey::Event(_, station, _), Row::Event(event)) = (key, row) {
                if station != current {
                    result = self.add_history(view, builder, current, &history);
                    history.clear();
                    current = station;
                }
                history.push(event);
            }
            if result.is_ok() && !self.is_full { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
        })?;
        result.and_then(|()| self.add_history(view, builder, current, &history))
    }
}

/// All series at the index of `view`. `None` if only the feed can give them: while a rehearsal's forms are removed, or
/// beyond a limit of memory or of series.
pub(super) fn series(view: &dyn StateView) -> Result<Option<BTreeMap<Place, Series>>, ReadError> {
    if view.ledger()?.master_data.clearing() {
        return Ok(None);
    }
    let mut subjects: BTreeMap<ContestId, Vec<StepBuilder<'_>>> = BTreeMap::new();
    for contest in contests(view).chain(view.catalog().closed_in(RegionCode::NATION)) {
        if let Some(builder) = StepBuilder::of(view, contest) {
            subjects.entry(builder.subject.id).or_default().push(builder);
        }
    }
    let mut all = BTreeMap::new();
    for builders in subjects.values() {
        let mut steps = Steps::default();
        builders.iter().try_for_each(|builder| steps.add_contest(view, builder))?;
        let Some(builder) = builders.first().filter(|_| !steps.is_full) else { return Ok(None) };
        steps.add_to(&mut all, builder.subject);
    }
    Ok(Some(all).filter(|all| all.len() < SERIES_MAX))
}
