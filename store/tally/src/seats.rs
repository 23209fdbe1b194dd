//! Allocates seats according to UU 7/2017: a threshold (article 414), then Sainte-Lague in each constituency (articles
//! 415 and 420).
//!
//! Invariant: quotients are compared exactly. A seat that depends on a tie is given to no party.

use alloc::vec::Vec;
use core::cmp::Ordering;

use crate::ids::ContestId;

/// The feature level from which a [`SeatPlan`] can be stored.
pub const SEATS_LEVEL: u32 = 3;
/// Most seats that Rakit accepts for one constituency. This is well above the legal maximum of 12.
pub const SEATS_MAX: u32 = 100;
/// 100 %, in hundredths of a percent.
pub const WHOLE_BASIS_POINTS: u32 = 10_000;

/// The number of seats in each constituency of an election. Seat estimates are shown only while the plan lists at least
/// one constituency.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct SeatPlan {
    pub election: ContestId,
    /// The threshold: a party needs this share of all valid votes cast for a council. In hundredths of a percent.
    pub threshold_basis_points: u32,
    /// The seats of each constituency, sorted by contest identifier.
    pub constituencies: Vec<ConstituencySeats>,
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct ConstituencySeats {
    pub contest: ContestId,
    /// From 1 to [`SEATS_MAX`].
    pub seats: u32,
}

impl SeatPlan {
    /// The number of seats of a contest; `None` if the plan does not list the contest.
    pub fn seats_of(&self, contest: ContestId) -> Option<u32> {
        let position = self.constituencies.binary_search_by_key(&contest, |entry| entry.contest).ok()?;
        self.constituencies.get(position).map(|entry| entry.seats)
    }

    /// The fewest votes that reach the threshold.
    pub fn votes_needed(&self, all_votes: u64) -> u64 {
        let threshold = u64::from(self.threshold_basis_points);
        let whole = u64::from(WHOLE_BASIS_POINTS);
        // Divides first, so that no product overflows.
        all_votes / whole * threshold + (all_votes % whole * threshold).div_ceil(whole)
    }
}

/// A Sainte-Lague quotient: a party's votes divided by one of 1, 3, 5 and so on.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct Quotient {
    /// The party's index in the list of vote counts.
    pub party: usize,
    /// Its votes in the constituency.
    pub votes: u64,
    /// The Sainte-Lague divisor: 1, 3, 5 and so on.
    pub divisor: u32,
}

impl Quotient {
    fn compare(&self, other: &Self) -> Ordering {
        let scaled = |votes: u64, divisor: u32| u128::from(votes) * u128::from(divisor);
        scaled(self.votes, other.divisor).cmp(&scaled(other.votes, self.divisor))
    }
}

#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Allocation {
    /// The quotients that win a seat, largest first.
    pub winners: Vec<Quotient>,
    /// The largest quotients that win no seat. They are all equal. If `winners` does not fill every seat, these
    /// quotients are tied for the remaining seats.
    pub runners_up: Vec<Quotient>,
}

/// Allocates the seats of a constituency. Pass 0 votes for a party below the threshold.
pub fn allocate(votes: &[u64], seats: u32) -> Allocation {
    #[expect(clippy::as_conversions, reason = "at most `SEATS_MAX`")]
    let seats = seats.min(SEATS_MAX) as usize;
    let mut quotients = Vec::new();
    for (party, votes) in votes.iter().copied().enumerate().filter(|(_, votes)| *votes > 0) {
        let divisors = (1..).step_by(2).take(seats + 1);
        quotients.extend(divisors.map(|divisor| Quotient { party, votes, divisor }));
    }
    quotients.sort_by(|left, right| right.compare(left));
    let select = |order: Ordering| {
        let matches =
            |quotient: &&Quotient| quotients.get(seats).is_some_and(|next| quotient.compare(next) == order);
        quotients.iter().filter(matches).copied().collect()
    };
    Allocation { winners: select(Ordering::Greater), runners_up: select(Ordering::Equal) }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parties(quotients: &[Quotient]) -> Vec<(usize, u32)> {
        quotients.iter().map(|quotient| (quotient.party, quotient.divisor)).collect()
    }

    #[test]
    fn seats_go_to_the_largest_quotients() {
        let result = allocate(&[53_000, 24_000, 23_000, 0], 7);
        assert_eq!(parties(&result.winners), [(0, 1), (1, 1), (2, 1), (0, 3), (0, 5), (1, 3), (2, 3)]);
        assert_eq!(parties(&result.runners_up), [(0, 7)]);
    }

    #[test]
    fn seat_stays_unallocated_only_on_an_exact_tie() {
        assert_eq!(parties(&allocate(&[100, 301], 2).winners), [(1, 1), (1, 3)]);
        let tie = allocate(&[100, 300], 2);
        assert_eq!(parties(&tie.winners), [(1, 1)]);
        assert_eq!(parties(&tie.runners_up), [(0, 1), (1, 3)]);
        assert_eq!(allocate(&[100, 300], 3).winners.len(), 3);
        assert_eq!(allocate(&[0, 0], 3).winners, []);
    }

    #[test]
    fn exactly_four_percent_reaches_threshold() {
        let plan =
            SeatPlan { election: ContestId::FIRST, threshold_basis_points: 400, constituencies: Vec::new() };
        assert_eq!([1_000, 1_001, 151_793_293].map(|votes| plan.votes_needed(votes)), [40, 41, 6_071_732]);
    }
}
