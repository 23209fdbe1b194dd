//! Determines how the votes of a disqualified option are counted. `docs/running/amendments.md` cites the law.
//!
//! Invariant: forms and stored sums keep the numbers on the paper. The votes that count are derived from these numbers
//! at read time.

use alloc::vec::Vec;

pub use crate::contest::Disqualification;
use crate::contest::{Contest, ContestOption};

/// Maximum number of disqualified options in one contest. The reason for each is stored in the contest's row.
pub const DISQUALIFIED_MAX: usize = 100;

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Recipient {
    /// The option keeps its own votes.
    Option,
    /// The candidate's party. The value is the position of the party's own option on the ballot.
    Party(usize),
    /// The votes go to no option, so they are not counted.
    Void,
}

impl Contest {
    pub const fn has_disqualified(&self) -> bool {
        !self.status.disqualified.is_empty()
    }

    pub fn disqualification(&self, option: &str) -> Option<&Disqualification> {
        self.status.disqualified.iter().find(|mark| mark.option == option)
    }

    /// The recipient of each option's votes.
    pub fn recipients(&self) -> Vec<Recipient> {
        let is_out = |option: &ContestOption| self.disqualification(&option.id).is_some();
        let parties: Vec<_> = self.options.iter().enumerate().filter(|(_, line)| line.is_party()).collect();
        let recipient =
            |option: &ContestOption| match parties.iter().find(|(_, line)| line.party == option.party) {
                Some((_, party)) if is_out(party) => Recipient::Void,
                Some((position, _)) if is_out(option) => Recipient::Party(*position),
                None if is_out(option) => Recipient::Void,
                Some(_) | None => Recipient::Option,
            };
        self.options.iter().map(recipient).collect()
    }

    /// Converts the votes on the forms into the votes that count. Both lists are indexed by option position.
    pub fn counted_votes(&self, votes: impl IntoIterator<Item = u64>) -> Vec<u64> {
        if !self.has_disqualified() {
            return votes.into_iter().collect();
        }
        let mut counted = alloc::vec![0_u64; self.options.len()];
        for (own, (recipient, votes)) in self.recipients().into_iter().zip(votes).enumerate() {
            match recipient {
                Recipient::Option => counted[own] += votes,
                Recipient::Party(position) => counted[position] += votes,
                Recipient::Void => {}
            }
        }
        counted
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tests::fixtures;

    fn counted(out: &[&str]) -> Vec<u64> {
        let lines =
            [("Ani", "Satu"), ("Satu", "Satu"), ("Dua", "Dua"), ("Budi", "Dua"), ("Cici", "Tiga, Empat")];
        let option = |(name, party): (&str, &str)| ContestOption {
            id: name.into(),
            name: name.into(),
            order: 1,
            color: None,
            party: Some(party.into()),
        };
        let mut contest = Contest { options: lines.map(option).into(), ..fixtures::contest() };
        let mark = |option: &&str| Disqualification { option: (*option).into(), reason: "SK 1".into() };
        contest.status.disqualified = out.iter().map(mark).collect();
        contest.counted_votes([1, 20, 300, 4_000, 50_000])
    }

    #[test]
    fn votes_of_disqualified_candidate_go_to_the_party() {
        assert_eq!(counted(&["Ani"]), [0, 21, 300, 4_000, 50_000]);
    }

    #[test]
    fn disqualifying_a_party_voids_candidate_votes_too() {
        assert_eq!(counted(&["Dua"]), [1, 20, 0, 0, 50_000]);
        assert_eq!(counted(&["Ani", "Satu"]), [0, 0, 300, 4_000, 50_000]);
    }

    #[test]
    fn votes_of_disqualified_candidate_without_party_are_void() {
        assert_eq!(counted(&["Cici"]), [1, 20, 300, 4_000, 0]);
    }
}
