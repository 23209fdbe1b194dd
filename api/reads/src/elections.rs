//! Queries that work on either a single contest or an election. An election is a group of contests, one per
//! constituency.
//!
//! Invariant: an election is represented by its summary, a synthetic contest whose options are the parties. Only
//! [`find`] looks up a summary by ID, and writes never use a summary.

use std::sync::Arc;

use api_contract::dto::results::Totals;
use tally::aggregate::{self, Aggregate};
use tally::contest::Contest;
use tally::election::{Constituency, Coverage, Election};
use tally::ids::ContestId;
use tally::region::{Region, RegionCode, StationCode};
use tally::shares::Shares;
use tally::station::Tally;

use crate::ports::{ReadError, StateView};

/// Looks up a contest by identifier. If `id` identifies an election, returns that election's summary.
pub fn find(view: &dyn StateView, id: &ContestId) -> Result<Option<Arc<Contest>>, ReadError> {
    match view.catalog().election(id) {
        Some(election) => Ok(Some(Arc::new(election.summary().clone()))),
        None => view.contest(id),
    }
}

/// Returns the election with this `id`. If `id` identifies a contest instead, returns the election that the contest
/// belongs to.
pub fn related<'v>(view: &'v dyn StateView, id: &ContestId) -> Option<&'v Election> {
    view.catalog().election(id).or_else(|| view.catalog().election_of(id))
}

/// Whether the contest is held in all or part of the region.
pub fn held_in(view: &dyn StateView, contest: &Contest, region: RegionCode) -> bool {
    match view.catalog().election(&contest.id) {
        Some(election) => !election.constituencies_in(region).is_empty(),
        None => contest.held_in(region),
    }
}

/// If `contest` is an election's summary and the region has only one of that election's constituencies, returns that
/// constituency's contest. Otherwise returns `contest`.
pub fn narrowed<'v>(view: &'v dyn StateView, contest: &'v Contest, region: RegionCode) -> &'v Contest {
    let only = view.catalog().election(&contest.id).and_then(|election| election.only_contest_in(region));
    only.map_or(contest, AsRef::as_ref)
}

/// Finds the election that `contest` belongs to. If the region has exactly one of that election's constituencies,
/// returns that constituency's contest. Otherwise returns the election's summary. A contest that belongs to no election
/// is returned unchanged.
pub fn covering<'v>(view: &'v dyn StateView, contest: &'v Contest, region: RegionCode) -> &'v Contest {
    narrowed(view, related(view, &contest.id).map_or(contest, Election::summary), region)
}

/// Counts the region's stations that take part in the contest.
pub(crate) fn coverage(
    view: &dyn StateView,
    contest: &Contest,
    region: &Region,
) -> Result<Coverage, ReadError> {
    let mut coverage = coverage_of_regions(view, contest, region)?;
    let parts = view.catalog().election(&contest.id).map(|election| election.constituencies_in(region.code));
    for part in parts.into_iter().flatten().map(|part| &*part.contest).chain([contest]) {
        let is_inside = |code: &&StationCode| {
            region.code.contains(code.village())
                && part.regions.iter().any(|area| area.contains(code.village()))
        };
        for code in part.status.left_out.iter().filter(is_inside) {
            if let Some(station) = view.station(*code)?.filter(|station| station.withdrawal.is_none()) {
                coverage = coverage.without(&station).ok_or_else(|| {
                    ReadError::Store(format!("the counts of region {} lack station {code}", region.code))
                })?;
            }
        }
    }
    Ok(coverage)
}

/// Counts the region's stations that lie in the contest's regions.
pub(crate) fn coverage_of_regions(
    view: &dyn StateView,
    contest: &Contest,
    region: &Region,
) -> Result<Coverage, ReadError> {
    if let Some(election) = view.catalog().election(&contest.id) {
        return Ok(election.coverage(region));
    }
    if contest.regions.iter().any(|area| area.contains(region.code)) {
        return Ok(Coverage::of(region));
    }
    let mut coverage = Coverage::default();
    for area in contest.areas().into_iter().filter(|area| region.code.contains(*area)) {
        if let Some(area) = view.region(area)? {
            coverage.add(&area);
        }
    }
    Ok(coverage)
}

/// The sums of a region; `None` until a form is reported in that region.
pub fn aggregate(
    view: &dyn StateView,
    id: &ContestId,
    region: RegionCode,
) -> Result<Option<Aggregate>, ReadError> {
    match view.catalog().election(id) {
        Some(election) => election.aggregate(region, |contest| view.aggregate(contest, region)),
        None => view.aggregate(id, region),
    }
}

/// The shares of a region in a contest or an election.
pub(crate) fn shares(view: &dyn StateView, id: &ContestId, region: RegionCode) -> Result<Shares, ReadError> {
    let Some(election) = view.catalog().election(id) else { return view.shares(id, region) };
    let mut shares = Shares::default();
    for part in election.constituencies_in(region) {
        shares.add(view.shares(&part.contest.id, region)?);
    }
    Ok(shares)
}

/// The current forms of a region, by station. If `id` identifies an election, each form's votes are summed by party, and the
/// region must lie in one constituency.
pub(crate) fn tallies_of(
    view: &dyn StateView,
    id: &ContestId,
    region: RegionCode,
) -> Result<Vec<(StationCode, Tally)>, ReadError> {
    let Some(election) = view.catalog().election(id) else { return view.tallies_of(id, region) };
    let Some(contest) = election.only_contest_in(region) else { return Ok(Vec::new()) };
    let mut tallies = view.tallies_of(&contest.id, region)?;
    for (_, tally) in &mut tallies {
        sum_by_party(election, &contest.id, tally);
    }
    Ok(tallies)
}

/// Sums the votes on a constituency's form by party, and replaces the form's votes with those sums.
fn sum_by_party(election: &Election, contest: &ContestId, tally: &mut Tally) {
    let Some(constituency) = election.constituency(contest) else { return };
    let sums = constituency.by_party(tally.form.votes.iter().copied().map(u64::from));
    tally.form.votes = sums.into_iter().map(|sum| u32::try_from(sum).unwrap_or(u32::MAX)).collect();
    tally.form.votes.resize(election.summary().options.len(), 0);
}

/// The totals of a region as a wire type. In an election, a disqualified option loses its votes only in the
/// constituency where it was disqualified.
pub(crate) fn totals(
    view: &dyn StateView,
    contest: &Contest,
    region: RegionCode,
    sums: Option<&Aggregate>,
) -> Result<Totals, ReadError> {
    let mut totals = Totals::of(sums.map_or(&aggregate::Totals::default(), |sums| &sums.totals), contest);
    for part in with_disqualified(view, contest, region) {
        let votes = view.aggregate(&part.contest.id, region)?.unwrap_or_default().totals.votes;
        subtract_void_votes(&mut totals, part, &votes)?;
    }
    Ok(totals)
}

/// Returns the region's constituencies in which a ballot option was disqualified. The result is empty unless `contest`
/// is an election between parties.
pub fn with_disqualified<'v>(
    view: &'v dyn StateView,
    contest: &Contest,
    region: RegionCode,
) -> Vec<&'v Constituency> {
    let election = view.catalog().election(&contest.id).filter(|_| !contest.options.is_empty());
    let parts = election.map(|election| election.constituencies_in(region)).unwrap_or_default();
    parts.iter().map(AsRef::as_ref).filter(|part| part.contest.has_disqualified()).collect()
}

/// Subtracts the votes for a constituency's disqualified options from the election's `counted_votes`.
pub(crate) fn subtract_void_votes(
    totals: &mut Totals,
    part: &Constituency,
    votes: &[u64],
) -> Result<(), ReadError> {
    let on_forms = part.by_party(votes.iter().copied());
    let counted = part.by_party(part.contest.counted_votes(votes.iter().copied()));
    let sums = totals.counted_votes.get_or_insert_with(|| totals.votes.clone());
    for ((_, sum), (on_forms, counted)) in sums.0.iter_mut().zip(on_forms.into_iter().zip(counted)) {
        let rest = on_forms.checked_sub(counted).and_then(|void| sum.checked_sub(void));
        *sum = rest.ok_or_else(|| ReadError::Store("void votes exceed the total of a party".to_owned()))?;
    }
    Ok(())
}
