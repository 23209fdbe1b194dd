//! Maintains the regions' sums and the village summaries. Subtracting a form from the sums of its station's regions
//! exactly undoes adding it.
#![warn(clippy::arithmetic_side_effects)]

use alloc::sync::Arc;

use crate::aggregate::{Aggregate, Totals};
use crate::ids::{ContestId, LogTime};
use crate::neighbourhood::{NeighbourForm, Neighbourhood};
use crate::region::StationCode;
use crate::row::{Row, RowKey};
use crate::state::{RowError, State};
use crate::station::{Tally, TallyState};
use crate::work::{self, ROW_WORK};

use super::error::{Contradiction, DecideError};

/// The station and contest that a command is about.
#[derive(Clone, Copy)]
pub(super) struct Target {
    pub(super) contest: ContestId,
    pub(super) station: StationCode,
}

/// A change that one station causes. It affects either the sums of the station's regions, or the summary of the forms
/// in its village (`Neighbourhood`).
pub(super) enum SumsChange {
    /// Subtracts `before` from the sums and adds `after`. `events` counts the new events in the station's history.
    Replace { target: Target, before: Option<Aggregate>, after: Option<Aggregate>, events: u32 },
    /// Subtracts a rehearsal form from the sums, and lowers their event count by `events`. A region's row is deleted
    /// when its event count reaches zero.
    Forget { target: Target, counted: Option<Aggregate>, events: u32 },
    /// Sets or removes the station's entry in its village's summary.
    Neighbour(Target, Option<NeighbourForm>),
}

impl SumsChange {
    pub(super) fn replace(
        target: Target,
        before: Option<&Tally>,
        after: Option<&Tally>,
        events: u32,
    ) -> Self {
        Self::Replace { target, before: before.map(sums_of_form), after: after.map(sums_of_form), events }
    }

    pub(super) fn forget(target: Target, counted: Option<&Tally>, events: u32) -> Self {
        Self::Forget { target, counted: counted.map(sums_of_form), events }
    }

    pub(super) fn work(&self) -> u64 {
        let form = match self {
            Self::Replace { before, after, .. } => before.as_ref().or(after.as_ref()),
            Self::Forget { counted, .. } => counted.as_ref(),
            Self::Neighbour(..) => return ROW_WORK,
        };
        work::of_sums(form.map_or(0, |one| one.totals.votes.len()))
    }

    pub(super) fn apply(self, state: &mut dyn State, index: u64, now: LogTime) -> Result<(), DecideError> {
        match self {
            Self::Replace { target, before, after, events } => {
                let options = before.as_ref().or(after.as_ref()).map_or(0, |one| one.totals.votes.len());
                change_above(state, target, options, |sums| {
                    before.iter().try_for_each(|one| shift(sums, one, Direction::Out))?;
                    after.iter().try_for_each(|one| shift(sums, one, Direction::In))?;
                    sums.index = index;
                    sums.updated_at = now;
                    Direction::In.step(&mut sums.version, events.into())
                })
            }
            Self::Forget { target, counted, events } => change_above(state, target, 0, |sums| {
                Direction::Out.step(&mut sums.version, events.into())?;
                counted.iter().try_for_each(|one| shift(sums, one, Direction::Out))
            }),
            Self::Neighbour(target, form) => Ok(set_neighbour(state, target, form)?),
        }
    }
}

fn change_above(
    state: &mut dyn State,
    target: Target,
    options: usize,
    change: impl Fn(&mut Aggregate) -> Result<(), Contradiction>,
) -> Result<(), DecideError> {
    for region in target.station.village().ancestry() {
        let key = || RowKey::Aggregate(target.contest, region);
        let place = state.row_mut(key())?;
        let row = place.get_or_insert_with(|| Arc::new(Row::Aggregate(empty_sums(options))));
        let Row::Aggregate(sums) = Arc::make_mut(row) else { return Err(RowError(key()).into()) };
        change(sums)?;
        if sums.version == 0 {
            *place = None;
        }
    }
    Ok(())
}

fn set_neighbour(state: &mut dyn State, target: Target, form: Option<NeighbourForm>) -> Result<(), RowError> {
    let key = || RowKey::Neighbourhood(target.contest, target.station.village());
    let place = state.row_mut(key())?;
    let row = place.get_or_insert_with(|| Arc::new(Row::Neighbourhood(Neighbourhood::default())));
    let Row::Neighbourhood(village) = Arc::make_mut(row) else { return Err(RowError(key())) };
    village.set(target.station, form);
    if village.forms.is_empty() {
        *place = None;
    }
    Ok(())
}

fn empty_sums(options: usize) -> Aggregate {
    Aggregate { totals: Totals::zero(options), ..Aggregate::default() }
}

/// One form's contribution to the sums. A form in state `Held` counts as reported, but its votes are not added.
fn sums_of_form(tally: &Tally) -> Aggregate {
    let options = tally.form.votes.len();
    Aggregate {
        totals: if tally.state.counted() { Totals::of(&tally.form) } else { Totals::zero(options) },
        reported: 1,
        held: u64::from(tally.state == TallyState::Held),
        flagged: u64::from(tally.flagged()),
        partial: u64::from(tally.form.partial()),
        certified: u64::from(tally.state == TallyState::Certified),
        ..Aggregate::default()
    }
}

#[derive(Clone, Copy)]
enum Direction {
    In,
    Out,
}

impl Direction {
    fn step(self, sum: &mut u64, amount: u64) -> Result<(), Contradiction> {
        *sum = match self {
            Self::In => sum.checked_add(amount).ok_or(Contradiction::Overflow)?,
            Self::Out => sum.checked_sub(amount).ok_or(Contradiction::Underflow)?,
        };
        Ok(())
    }
}

/// Adds one form to the sums, or subtracts it.
fn shift(sums: &mut Aggregate, one: &Aggregate, direction: Direction) -> Result<(), Contradiction> {
    direction.step(&mut sums.reported, one.reported)?;
    direction.step(&mut sums.held, one.held)?;
    direction.step(&mut sums.flagged, one.flagged)?;
    direction.step(&mut sums.partial, one.partial)?;
    direction.step(&mut sums.certified, one.certified)?;
    let totals = &mut sums.totals;
    let one = &one.totals;
    if totals.votes.len() != one.votes.len() {
        return Err(Contradiction::Options);
    }
    for (sum, votes) in totals.votes.iter_mut().zip(&one.votes) {
        direction.step(sum, *votes)?;
    }
    direction.step(&mut totals.valid, one.valid)?;
    direction.step(&mut totals.invalid, one.invalid)?;
    direction.step(&mut totals.total, one.total)?;
    direction.step(&mut totals.registered, one.registered)?;
    direction.step(&mut totals.turnout, one.turnout)
}
