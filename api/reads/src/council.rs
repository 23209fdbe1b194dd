//! Finds the council that a region elects, and the seats of its constituencies.

use api_contract::dto::seats::MissingSeats;
use tally::contest::Contest;
use tally::election::Election;
use tally::ids::ContestId;
use tally::region::RegionCode;
use tally::seats::{ConstituencySeats, SeatPlan};

use crate::ports::{ReadError, StateView};

/// Maximum number of successor links to follow when searching for the contest that replaced an older one.
const SUCCESSORS_MAX: usize = 16;

/// The seats of one council.
pub struct Council {
    /// The stored seat plan. If one contest replaced another, the new contest inherits the seats of the old one.
    pub plan: SeatPlan,
    pub(crate) missing: Vec<MissingSeats>,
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
pub fn read(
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
