//! Determines which candidates would hold the seats of a party's list, or a province's seats in the DPD.
//!
//! Invariant: a candidate is named only if the votes alone decide it. The law breaks a tie by the spread of the votes,
//! which is left to KPU.

use std::cmp::Reverse;

use api_contract::dto::seats::{SeatCandidate, SeatHolders};
use tally::contest::Contest;
use tally::election::Constituency;
use tally::units;

/// The identifier of the DPD's election, and the kind of its contests.
pub const DPD: &str = "pdpd";
/// The seats of each province in the DPD (UU 7/2017, article 423).
pub const DPD_SEATS: u32 = 4;

/// The holders of a party's seats in a constituency. `party` is the party's position in the election and its key.
/// `votes` are the votes that count, by option.
pub(crate) fn of_party(
    constituency: &Constituency,
    votes: &[u64],
    (position, party): (usize, &str),
    seats: u32,
) -> SeatHolders {
    let is_listed = |option: usize| constituency.parties().get(option) == Some(&position);
    let holders = rank(candidates(&constituency.contest, votes, is_listed), seats);
    SeatHolders { party: Some(party.to_owned()), ..holders }
}

/// The holders of a province's seats in the DPD. `votes` are the votes that count, by option.
pub(crate) fn of_province(contest: &Contest, votes: &[u64]) -> SeatHolders {
    if votes.iter().all(|votes| *votes == 0) {
        let open = Some(SeatHolders::NO_VOTES.to_owned());
        return SeatHolders { party: None, seats: DPD_SEATS, elected: Vec::new(), tied: Vec::new(), open };
    }
    rank(candidates(contest, votes, |_| true), DPD_SEATS)
}

/// The candidates at the chosen positions, apart from the disqualified ones.
fn candidates(contest: &Contest, votes: &[u64], is_chosen: impl Fn(usize) -> bool) -> Vec<SeatCandidate> {
    let chosen = contest.options.iter().enumerate().filter(|(position, option)| {
        is_chosen(*position) && !option.is_party() && contest.disqualification(&option.id).is_none()
    });
    chosen
        .map(|(position, option)| SeatCandidate {
            option: option.id.clone(),
            order: option.order,
            name: option.name.clone(),
            votes: votes.get(position).copied().unwrap_or(0),
        })
        .collect()
}

fn rank(mut candidates: Vec<SeatCandidate>, seats: u32) -> SeatHolders {
    candidates.sort_by_key(|candidate| (Reverse(candidate.votes), candidate.order));
    let count = usize::try_from(seats).unwrap_or(usize::MAX);
    let first_without_seat = candidates.get(count).map(|candidate| candidate.votes);
    let (elected, mut tied): (Vec<_>, Vec<_>) =
        candidates.into_iter().partition(|candidate| Some(candidate.votes) > first_without_seat);
    let is_filled = units::to_u64(elected.len()) == u64::from(seats);
    tied.retain(|candidate| !is_filled && candidate.votes > 0 && Some(candidate.votes) == first_without_seat);
    let open = match first_without_seat {
        _ if is_filled => None,
        None => Some(SeatHolders::NO_CANDIDATES),
        Some(0) => Some(SeatHolders::NO_VOTES),
        Some(_) => Some(SeatHolders::TIE),
    };
    SeatHolders { party: None, seats, elected, tied, open: open.map(str::to_owned) }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The ballot numbers of the elected and of the tied candidates, and why seats are open.
    fn ranked(votes: &[u64], seats: u32) -> (Vec<u32>, Vec<u32>, String) {
        let candidate = |(order, votes): (u32, &u64)| SeatCandidate {
            option: order.to_string(),
            order,
            name: String::new(),
            votes: *votes,
        };
        let holders = rank((1..).zip(votes).map(candidate).collect(), seats);
        let numbers = |list: &[SeatCandidate]| list.iter().map(|candidate| candidate.order).collect();
        (numbers(&holders.elected), numbers(&holders.tied), holders.open.unwrap_or_default())
    }

    #[test]
    fn seats_go_to_the_most_votes_whatever_the_list_order() {
        assert_eq!(ranked(&[5, 9, 7, 5], 2), (vec![2, 3], vec![], String::new()));
        assert_eq!(ranked(&[7, 7, 5], 2), (vec![1, 2], vec![], String::new()));
    }

    #[test]
    fn tie_for_the_last_seats_names_all_tied_candidates_and_elects_none_of_them() {
        assert_eq!(ranked(&[5, 9, 5, 5, 4], 3), (vec![2], vec![1, 3, 4], "tie".to_owned()));
    }

    #[test]
    fn candidates_without_votes_get_a_seat_only_if_the_list_is_exhausted() {
        assert_eq!(ranked(&[0, 3, 0], 2), (vec![2], vec![], "no_votes".to_owned()));
        assert_eq!(ranked(&[0, 3], 2), (vec![2, 1], vec![], String::new()));
        assert_eq!(ranked(&[0, 3], 3), (vec![2, 1], vec![], "no_candidates".to_owned()));
        assert_eq!(ranked(&[], 1), (vec![], vec![], "no_candidates".to_owned()));
    }
}
