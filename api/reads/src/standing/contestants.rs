//! The lines and contestants of a ballot.

use api_contract::ballot::ballot;
use api_contract::dto::results::Totals;
use api_contract::labels::{OptionLabel, with_profiles};
use tally::contest::{Contest, ContestOption};
use tally::organiser::Profile;

use super::score::Score;

/// One line of the ballot.
#[derive(Clone, Debug)]
pub struct BallotLine {
    /// The index in the contest's options.
    pub position: usize,
    /// The ballot number: `2`, or `2.1` for the first candidate of party 2.
    pub number: String,
    pub option: ContestOption,
    pub label: OptionLabel,
    /// Whether the line has only the votes for a party itself, without those for its candidates.
    pub is_own_box: bool,
}

/// A party with its candidates, or a single option that is not on a party's list.
#[derive(Clone, Debug)]
pub struct Contestant {
    pub head: BallotLine,
    pub candidates: Vec<BallotLine>,
}

impl Contestant {
    /// All contestants of a contest, in ballot order.
    pub fn all(contest: &Contest, profiles: &[Profile]) -> Vec<Self> {
        group(&lines(contest, profiles))
    }

    /// Its votes in `totals`, such as those of one form. A party's votes include its candidates'.
    pub fn score(&self, totals: &Totals) -> Score {
        Score::of(Some(totals), self.positions())
    }

    /// The positions of its lines in the contest's options.
    pub fn positions(&self) -> impl Iterator<Item = usize> {
        self.candidates.iter().chain([&self.head]).map(|line| line.position)
    }
}

/// All lines, in ballot order.
pub(super) fn lines(contest: &Contest, profiles: &[Profile]) -> Vec<BallotLine> {
    let labels = with_profiles(contest, profiles);
    let lines = ballot(&contest.options).into_iter().map(|choice| BallotLine {
        position: choice.position,
        number: choice.number(),
        option: choice.option.clone(),
        label: labels[choice.position].clone(),
        is_own_box: choice.is_own_box,
    });
    lines.collect()
}

/// Groups lines that are in ballot order.
pub(super) fn group(lines: &[BallotLine]) -> Vec<Contestant> {
    let mut contestants: Vec<Contestant> = Vec::new();
    for line in lines.iter().cloned() {
        let is_own = |party: &&mut Contestant| {
            party.head.option.is_party() && party.head.option.party == line.option.party
        };
        match contestants.last_mut().filter(is_own) {
            Some(party) if !line.option.is_party() => party.candidates.push(line),
            Some(_) | None => contestants.push(Contestant { head: line, candidates: Vec::new() }),
        }
    }
    contestants
}
