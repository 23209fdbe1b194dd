//! The votes on a region's page: a bar for each party or candidate, and the candidates of each party.

use api_contract::ballot::{self, Choice};
use api_contract::dto::results::Totals;
use api_contract::dto::text::grouped;
use tally::contest::{Contest, ContestOption};

use super::number::{Share, percent};
use api_contract::labels::{OptionLabel, labels};

/// Maximum number of options that get their own table column. More columns would not fit on a screen.
pub(super) const COLUMNS_MAX: usize = 6;

pub(super) struct OptionLine {
    pub(super) number: String,
    pub(super) name: String,
    pub(super) short_name: String,
    pub(super) party: Option<String>,
    /// A note, if a disqualification removes some or all of the option's votes.
    pub(super) disqualified: Option<String>,
    pub(super) count: u64,
    pub(super) votes: String,
    pub(super) percent: String,
    pub(super) length: String,
    pub(super) color: String,
    /// CSS classes that encode this option's rank by votes. The style sheet uses them to order the bars.
    pub(super) rank: String,
    /// Votes cast for the party itself, not for one of its candidates.
    pub(super) own_votes: String,
    pub(super) candidates: Vec<CandidateLine>,
}

pub(super) struct CandidateLine {
    pub(super) number: String,
    pub(super) name: String,
    pub(super) votes: String,
    pub(super) disqualified: Option<String>,
}

/// A party with its candidates, or a single option that is not on a party's list.
pub(super) struct List<'c> {
    pub(super) head: Choice<'c, ContestOption>,
    pub(super) label: OptionLabel,
    candidates: Vec<Choice<'c, ContestOption>>,
}

impl List<'_> {
    pub(super) fn positions(&self) -> impl Iterator<Item = usize> {
        self.candidates.iter().chain([&self.head]).map(|choice| choice.position)
    }

    pub(super) fn votes(&self, totals: &Totals) -> u64 {
        self.positions().map(|position| votes_at(totals, position)).sum()
    }
}

/// An option's votes after disqualifications; zero if none are reported yet.
pub(super) fn votes_at(totals: &Totals, position: usize) -> u64 {
    totals.counted().at(position)
}

/// The denominator of vote shares: all votes except disqualified ones. The `valid` total is not used, because older
/// feeds lack it.
pub(super) fn votes_sum(totals: &Totals) -> u64 {
    totals.counted().sum()
}

/// Keeps the `count_max` entries with the most votes, in their original order.
pub(super) fn most_voted<T>(entries: Vec<T>, count_max: usize, votes: impl Fn(&T) -> u64) -> Vec<T> {
    let mut ranked: Vec<(usize, T)> = entries.into_iter().enumerate().collect();
    ranked.sort_by_key(|(_, entry)| std::cmp::Reverse(votes(entry)));
    ranked.truncate(count_max);
    ranked.sort_by_key(|(position, _)| *position);
    ranked.into_iter().map(|(_, entry)| entry).collect()
}

/// Groups a contest's options into `List`s, in ballot order. Each is a party with its candidates, or a single option.
pub(super) fn lists(contest: &Contest) -> Vec<List<'_>> {
    let mut lists: Vec<List<'_>> = Vec::new();
    let labels = labels(&contest.options);
    for choice in ballot::ballot(&contest.options) {
        let party = lists
            .last_mut()
            .filter(|list| list.head.option.is_party() && list.head.option.party == choice.option.party);
        match party {
            Some(party) if !choice.option.is_party() => party.candidates.push(choice),
            _ => {
                let label = labels.get(choice.position).cloned();
                lists.extend(label.map(|label| List { head: choice, label, candidates: Vec::new() }));
            }
        }
    }
    lists
}

/// The lists with the most votes: one, several in a tie, or none before the first vote.
pub(super) fn leaders<'l, 'c>(lists: &'l [List<'c>], totals: &Totals) -> Vec<&'l List<'c>> {
    let most = lists.iter().map(|list| list.votes(totals)).max().filter(|most| *most > 0);
    lists.iter().filter(|list| Some(list.votes(totals)) == most).collect()
}

/// Formats each list for display. `scale` is the percentage that a whole bar stands for.
pub(super) fn lines(lists: &[List<'_>], totals: &Totals, scale: u32) -> Vec<OptionLine> {
    let whole = votes_sum(totals);
    let all: Vec<u64> = lists.iter().map(|list| list.votes(totals)).collect();
    let candidate = |choice: &Choice<'_, ContestOption>| CandidateLine {
        number: choice.number(),
        name: choice.option.name.clone(),
        votes: grouped(votes_at(totals, choice.position)),
        disqualified: disqualified(totals.votes.at(choice.position), votes_at(totals, choice.position)),
    };
    let line = |(list, votes): (&List<'_>, u64)| {
        let (option, rank) = (list.head.option, all.iter().filter(|other| **other > votes).count().min(99));
        OptionLine {
            number: list.head.number(),
            name: option.name.clone(),
            short_name: list.label.short_name.clone(),
            party: option.party.clone().filter(|_| !option.is_party()),
            disqualified: disqualified(
                list.positions().map(|position| totals.votes.at(position)).sum(),
                votes,
            ),
            count: votes,
            votes: grouped(votes),
            percent: percent(votes, whole),
            length: Share::of(votes, whole)
                .map_or_else(|| "0%".to_owned(), |share| share.on_scale(scale).length()),
            color: list.label.color.clone(),
            rank: format!("t{} u{}", rank / 10, rank % 10),
            own_votes: grouped(votes_at(totals, list.head.position)),
            candidates: list.candidates.iter().map(candidate).collect(),
        }
    };
    lists.iter().zip(all.iter().copied()).map(line).collect()
}

/// The disqualification note for a party or candidate. `None` if all its votes on the forms are counted.
pub(super) fn disqualified(on_forms: u64, counted: u64) -> Option<String> {
    let word = if counted == 0 { "Dibatalkan" } else { "Sebagian dibatalkan" };
    (counted < on_forms).then(|| format!("{word}; di formulir {} suara", grouped(on_forms)))
}
