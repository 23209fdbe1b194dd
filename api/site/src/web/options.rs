//! The votes on a region's page: a bar for each party or candidate, and the candidates of each party.

use api_contract::ballot::{self, Choice};
use api_contract::dto::results::Totals;
use api_contract::dto::text::grouped;
use tally::contest::{Contest, ContestOption};

use super::number::{Share, percent};
use super::region::{votes_at, votes_sum};

/// KPU's neutral colours, for options that name none.
const COLORS: [&str; 6] = ["#8CB9BD", "#C7B7A3", "#B67352", "#A3B18A", "#B8A1C9", "#D4B483"];
/// Patterns in `options.html`, numbered from 1.
const PATTERNS: usize = 6;

/// One bar.
pub(super) struct OptionLine {
    pub(super) number: String,
    pub(super) name: String,
    pub(super) party: Option<String>,
    /// Says that votes on the forms do not count.
    pub(super) disqualified: Option<String>,
    pub(super) count: u64,
    pub(super) votes: String,
    pub(super) percent: String,
    pub(super) length: String,
    pub(super) color: String,
    pub(super) pattern: usize,
    /// The votes of a party that name no candidate.
    pub(super) own_votes: String,
    pub(super) candidates: Vec<CandidateLine>,
}

pub(super) struct CandidateLine {
    pub(super) number: String,
    pub(super) name: String,
    pub(super) votes: String,
    pub(super) disqualified: Option<String>,
}

/// A party with its candidates, or an option that stands alone.
pub(super) struct List<'c> {
    pub(super) head: Choice<'c, ContestOption>,
    candidates: Vec<Choice<'c, ContestOption>>,
}

impl List<'_> {
    pub(super) fn positions(&self) -> impl Iterator<Item = usize> {
        self.candidates.iter().chain([&self.head]).map(|choice| choice.position)
    }

    pub(super) fn votes(&self, totals: &Totals) -> u64 {
        self.positions().map(|position| votes_at(totals, position)).fold(0, u64::saturating_add)
    }
}

/// The `count_max` entries with the most votes, in their given order.
pub(super) fn strongest<T>(entries: Vec<T>, count_max: usize, votes: impl Fn(&T) -> u64) -> Vec<T> {
    let mut ranked: Vec<(usize, T)> = entries.into_iter().enumerate().collect();
    ranked.sort_by_key(|(_, entry)| std::cmp::Reverse(votes(entry)));
    ranked.truncate(count_max);
    ranked.sort_by_key(|(position, _)| *position);
    ranked.into_iter().map(|(_, entry)| entry).collect()
}

/// The lists of a contest, in the order of the ballot.
pub(super) fn lists(contest: &Contest) -> Vec<List<'_>> {
    let mut lists: Vec<List<'_>> = Vec::new();
    for choice in ballot::ballot(&contest.options) {
        let party = lists
            .last_mut()
            .filter(|list| list.head.option.is_party() && list.head.option.party == choice.option.party);
        match party {
            Some(party) if !choice.option.is_party() => party.candidates.push(choice),
            _ => lists.push(List { head: choice, candidates: Vec::new() }),
        }
    }
    lists
}

pub(super) fn lines(lists: &[List<'_>], totals: &Totals) -> Vec<OptionLine> {
    let whole = votes_sum(totals);
    let candidate = |choice: &Choice<'_, ContestOption>| CandidateLine {
        number: choice.number(),
        name: choice.option.name.clone(),
        votes: grouped(votes_at(totals, choice.position)),
        disqualified: disqualified(totals.votes.at(choice.position), votes_at(totals, choice.position)),
    };
    let line = |(place, list): (usize, &List<'_>)| {
        let (option, votes) = (list.head.option, list.votes(totals));
        OptionLine {
            number: list.head.number(),
            name: option.name.clone(),
            party: option.party.clone().filter(|_| !option.is_party()),
            disqualified: disqualified(
                list.positions().map(|position| totals.votes.at(position)).sum(),
                votes,
            ),
            count: votes,
            votes: grouped(votes),
            percent: percent(votes, whole),
            length: Share::of(votes, whole).map_or_else(|| "0%".to_owned(), Share::length),
            color: color(option, place),
            pattern: (place % PATTERNS).saturating_add(1),
            own_votes: grouped(votes_at(totals, list.head.position)),
            candidates: list.candidates.iter().map(candidate).collect(),
        }
    };
    lists.iter().enumerate().map(line).collect()
}

/// The note on a line that has fewer votes than the forms give it.
pub(super) fn disqualified(on_forms: u64, counted: u64) -> Option<String> {
    let word = if counted == 0 { "Dibatalkan" } else { "Sebagian dibatalkan" };
    (counted < on_forms).then(|| format!("{word}; di formulir {} suara", grouped(on_forms)))
}

fn color(option: &ContestOption, place: usize) -> String {
    let given = option.color.as_deref().filter(|color| {
        color
            .strip_prefix('#')
            .is_some_and(|digits| digits.len() == 6 && digits.bytes().all(|digit| digit.is_ascii_hexdigit()))
    });
    let own = || COLORS.get(place.checked_rem(COLORS.len())?).copied();
    given.or_else(own).unwrap_or("#8CB9BD").to_owned()
}
