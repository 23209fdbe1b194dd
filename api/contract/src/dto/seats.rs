//! Wire types for seat estimates and seat plans. An estimate requires a plan, which gives the vote threshold and each
//! constituency's number of seats.
//!
//! Invariant: an estimate is computed from the sums in one view of the state, and lists every quotient that wins a
//! seat.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use tally::election::{Catalog, Election};
use tally::ids::ContestId;
use tally::seats::{ConstituencySeats, SEATS_MAX, SeatPlan, WHOLE_BASIS_POINTS};
use utoipa::ToSchema;

use super::description::{BodyField, body};
use super::results::{AsOf, Progress, ResultRegion};
use super::sets;

body! {
    /// Body of `POST /master/seats`.
    #[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
    pub struct SeatsBody {
        /// `pdpr`, `pdprdp` or `pdprdk`.
        #[schema(value_type = sets::CouncilElectionId)]
        pub election: String =>
            parsed(|id| council(catalog, id), texts::council_unknown()),
        /// The vote share that a party needs to win seats, in hundredths of a percent.
        pub threshold_basis_points: u32 => count(WHOLE_BASIS_POINTS),
        /// Number of seats by contest. An empty map turns the estimate off.
        pub seats: BTreeMap<String, u32> => with(|seats| constituencies(seats, election?)),
    }

    fn build(body, catalog: &Catalog) -> Option<SeatPlan> {
        let (election, threshold_basis_points) = (election?.summary().id, threshold_basis_points?);
        Some(SeatPlan { election, threshold_basis_points, constituencies: seats? })
    }
}

/// Response of `/seats/{contest}/{region}`: one council, or the DPD. The DPD has no parties and no threshold.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
pub struct SeatsPage {
    /// The election.
    #[schema(value_type = sets::SeatElectionId)]
    pub election: String,
    /// Always true: the result is unofficial.
    pub estimate: bool,
    /// The region of the council. For the DPD, the nation or a province.
    pub region: ResultRegion,
    /// Version of the results.
    pub as_of: AsOf,
    /// Counting progress.
    pub progress: Progress,
    /// The threshold, in hundredths of a percent.
    pub threshold_basis_points: u32,
    /// The threshold in votes.
    pub votes_needed: u64,
    /// Sorted by ballot number.
    pub parties: Vec<PartySeats>,
    /// The seat allocation of each constituency, sorted by constituency identifier.
    pub constituencies: Vec<SeatAllocation>,
    /// Constituencies whose seats are not in the estimate; omitted if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub missing: Vec<MissingSeats>,
}

/// A constituency whose seats are not included in the seat estimate.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
pub struct MissingSeats {
    /// Its contest.
    pub contest: String,
    /// Its name.
    pub name: String,
    /// The number of seats, if the constituency has been removed from the election. Null for a new constituency whose
    /// seats have not been loaded.
    #[schema(required)]
    pub seats: Option<u32>,
}

/// A party's votes and estimated seats in a legislative council.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
pub struct PartySeats {
    /// The party's key in the election's `votes`.
    pub id: String,
    /// Ballot number.
    pub order: u32,
    /// The party's name.
    pub name: String,
    /// Counted votes for the party and its candidates.
    pub votes: u64,
    /// Its votes as written on the forms. Present only if a disqualification excludes some of them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub votes_on_forms: Option<u64>,
    /// Estimated seats.
    pub seats: usize,
}

/// The calculation in one constituency.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
pub struct SeatAllocation {
    /// ID of the constituency's contest.
    pub contest: String,
    /// Name of the constituency.
    pub name: String,
    /// Seats to fill.
    pub seats: u32,
    /// The quotients that win a seat, largest first. The list is shorter than `seats` if there is a tie or no votes are
    /// counted yet.
    pub winners: Vec<SeatQuotient>,
    /// The largest quotients without a seat.
    pub runners_up: Vec<SeatQuotient>,
    /// Counting progress in this constituency.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub progress: Option<Progress>,
    /// The candidates who would hold the seats: one entry for each party in `winners`, or a single entry for the DPD.
    #[serde(default)]
    pub holders: Vec<SeatHolders>,
}

/// The candidates who would hold a party's seats in one constituency, or a province's seats in the DPD. Provisional.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct SeatHolders {
    /// Identifier of the party; null for the DPD.
    #[schema(required)]
    pub party: Option<String>,
    /// Seats to fill.
    pub seats: u32,
    /// The candidates with a seat, most votes first. Disqualified candidates get none.
    pub elected: Vec<SeatCandidate>,
    /// The candidates who have equal votes for the remaining seats.
    pub tied: Vec<SeatCandidate>,
    /// Why `elected` is shorter than `seats`; null if it is not.
    #[schema(required, value_type = Option<sets::OpenSeatCause>)]
    pub open: Option<String>,
}

impl SeatHolders {
    /// More candidates have equal votes than seats remain.
    pub const TIE: &str = sets::OPEN_SEAT_CAUSES[0];
    /// The remaining candidates have no votes.
    pub const NO_VOTES: &str = sets::OPEN_SEAT_CAUSES[1];
    /// The list has fewer candidates than seats.
    pub const NO_CANDIDATES: &str = sets::OPEN_SEAT_CAUSES[2];

    /// The seats without a holder.
    pub fn open_seats(&self) -> u64 {
        u64::from(self.seats).saturating_sub(tally::units::to_u64(self.elected.len()))
    }
}

/// A candidate for a seat.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct SeatCandidate {
    /// The candidate's key in the contest's `votes`.
    pub option: String,
    /// Ballot number; on a party's list, the number within that list.
    pub order: u32,
    /// Name as on the ballot.
    pub name: String,
    /// The candidate's own votes.
    pub votes: u64,
}

/// A party's votes divided by an odd number.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
pub struct SeatQuotient {
    /// Identifier of the party.
    pub party: String,
    /// The party's votes in the constituency.
    pub votes: u64,
    /// The odd number that `votes` is divided by: 1, 3, 5 and so on.
    pub divisor: u32,
}

/// The election with this identifier, if it elects councils.
fn council<'c>(catalog: &'c Catalog, id: &str) -> Option<&'c Election> {
    catalog.election(&ContestId::parse(id)?).filter(|election| election.kind().council.is_some())
}

/// The seats of each constituency, sorted by contest.
fn constituencies(seats: &BodyField<'_>, election: &Election) -> Option<Vec<ConstituencySeats>> {
    let mut constituencies = Vec::new();
    for id in seats.map()?.keys() {
        let entry = seats.get(id);
        let contest = ContestId::parse(id).filter(|id| election.constituency(id).is_some());
        match (contest, entry.count(SEATS_MAX)) {
            (None, _) => entry.refuse(texts::constituency_foreign()),
            (_, Some(0)) => entry.refuse(texts::seats_zero()),
            (Some(contest), seats) => {
                constituencies.extend(seats.map(|seats| ConstituencySeats { contest, seats }));
            }
        }
    }
    constituencies.sort_by_key(|entry| entry.contest);
    Some(constituencies)
}
