//! Seat plans, and seat estimates from the current votes.

use api_contract::dto::seats::{MissingSeats, PartySeats, SeatAllocation, SeatQuotient, SeatsPage};
use tally::contest::{Contest, ContestOption};
use tally::election::{Constituency, Election};
use tally::ids::ContestId;
use tally::region::RegionCode;
use tally::seats::{ConstituencySeats, Quotient, SeatPlan, allocate};

use crate::ports::{ReadError, StateView};

/// Maximum number of successor links to follow when searching for the contest that replaced an older one.
const SUCCESSORS_MAX: usize = 16;

/// The seats of one council.
pub struct Council {
    /// The stored seat plan. If one contest replaced another, the new contest inherits the seats of the old one.
    pub plan: SeatPlan,
    missing: Vec<MissingSeats>,
}

/// The constituency that replaced `contest`, directly or through a chain of successors. `None` unless that constituency
/// covers the same regions as `contest`.
fn successor_constituency(
    view: &dyn StateView,
    election: &Election,
    contest: &Contest,
) -> Result<Option<ContestId>, ReadError> {
    let mut next = contest.status.successor;
    for _ in 0..SUCCESSORS_MAX {
        let Some(id) = next else { break };
        if let Some(part) = election.constituency(&id) {
            return Ok((part.contest.areas() == contest.areas()).then_some(id));
        }
        next = view.contest(&id)?.and_then(|contest| contest.status.successor);
    }
    Ok(None)
}

/// The council of this region. `None` if there is no such council, or its seat estimate is disabled.
///
/// Also `None` if the seat plan omits a constituency, with one exception: the plan still lists a closed constituency.
/// In that case the council is returned, and its `missing` field lists the closed and the omitted constituencies.
pub fn council(
    view: &dyn StateView,
    election: &Election,
    region: RegionCode,
) -> Result<Option<Council>, ReadError> {
    let parts = election.constituencies_in(region);
    let inside = parts.iter().all(|part| region.contains(part.contest.region()));
    if election.kind().council != Some(region.level()) || parts.is_empty() || !inside {
        return Ok(None);
    }
    let Some(mut plan) = view.seat_plan(&election.summary().id)? else { return Ok(None) };
    let lacking = |contest: &Contest, seats| MissingSeats {
        contest: contest.id.to_string(),
        name: contest.name.clone(),
        seats,
    };
    let (mut inherited, mut missing) = (Vec::new(), Vec::new());
    for entry in plan.constituencies.iter().filter(|entry| election.constituency(&entry.contest).is_none()) {
        let Some(closed) = view.contest(&entry.contest)? else { continue };
        match successor_constituency(view, election, &closed)? {
            Some(contest) => inherited.push(ConstituencySeats { contest, seats: entry.seats }),
            None if region.contains(closed.region()) => missing.push(lacking(&closed, Some(entry.seats))),
            None => {}
        }
    }
    // A contest may have its own seat count and also inherit one from a closed constituency. Its own count wins,
    // because the stable sort keeps it first.
    plan.constituencies.append(&mut inherited);
    plan.constituencies.sort_by_key(|entry| entry.contest);
    plan.constituencies.dedup_by_key(|entry| entry.contest);
    let has_closed = !missing.is_empty();
    let without_seats = parts.iter().filter(|part| plan.seats_of(part.contest.id).is_none());
    missing.extend(without_seats.map(|part| lacking(&part.contest, None)));
    Ok((has_closed || missing.is_empty()).then_some(Council { plan, missing }))
}

/// The seat estimate for a council; `None` if there is no such council or the estimate is disabled.
pub fn read(view: &dyn StateView, id: ContestId, region: RegionCode) -> Result<Option<SeatsPage>, ReadError> {
    let Some(election) = view.catalog().election(&id) else { return Ok(None) };
    let Some(Council { plan, missing }) = council(view, election, region)? else { return Ok(None) };
    let Some(page) = crate::results::read_sums(view, election.summary(), region)? else { return Ok(None) };
    let votes: Vec<u64> = page.totals.counted().counts().collect();
    let votes_needed = plan.votes_needed(votes.iter().sum());
    let qualified: Vec<bool> = votes.iter().map(|votes| *votes >= votes_needed).collect();
    let (parts, options) = (election.constituencies_in(region), &election.summary().options);
    let with_seats = parts.iter().filter(|part| plan.seats_of(part.contest.id).is_some());
    let constituencies = with_seats.map(|part| allocation(view, part, &plan, options, &qualified));
    let constituencies: Vec<SeatAllocation> = constituencies.collect::<Result<_, _>>()?;
    let mut parties = Vec::new();
    for (position, (party, votes)) in options.iter().zip(votes).enumerate() {
        if parts.iter().any(|part| part.has_party(position)) {
            let winners = constituencies.iter().flat_map(|part| &part.winners);
            let seats = winners.filter(|winner| winner.party == party.id).count();
            parties.push(PartySeats {
                id: party.id.clone(),
                order: party.order,
                name: party.name.clone(),
                votes,
                votes_on_forms: Some(page.totals.votes.at(position)).filter(|all| *all > votes),
                seats,
            });
        }
    }
    parties.sort_by_key(|party| party.order);
    Ok(Some(SeatsPage {
        election: page.contest,
        estimate: true,
        region: page.region,
        as_of: page.as_of,
        progress: page.progress,
        threshold_basis_points: plan.threshold_basis_points,
        votes_needed,
        parties,
        constituencies,
        missing,
    }))
}

fn allocation(
    view: &dyn StateView,
    constituency: &Constituency,
    plan: &SeatPlan,
    parties: &[ContestOption],
    qualified: &[bool],
) -> Result<SeatAllocation, ReadError> {
    let contest = &constituency.contest;
    let sums = view.aggregate(&contest.id, RegionCode::NATION)?.unwrap_or_default();
    let votes = constituency.by_party(contest.counted_votes(sums.totals.votes)).into_iter().zip(qualified);
    let votes: Vec<u64> = votes.map(|(votes, qualified)| if *qualified { votes } else { 0 }).collect();
    let seats = plan.seats_of(contest.id).unwrap_or_default();
    let result = allocate(&votes, seats);
    let named = |Quotient { party, votes, divisor }: Quotient| {
        Some(SeatQuotient { party: parties.get(party)?.id.clone(), votes, divisor })
    };
    Ok(SeatAllocation {
        contest: contest.id.to_string(),
        name: contest.name.clone(),
        seats,
        winners: result.winners.into_iter().filter_map(named).collect(),
        runners_up: result.runners_up.into_iter().filter_map(named).collect(),
    })
}
