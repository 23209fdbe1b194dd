//! The votes on a region's page: a bar for each party or candidate, and the candidates of each party.

use api_contract::dto::text::grouped;
use api_reads::standing::{BallotLine, Contestant, Score, Standing};

use super::number::Share;

/// Maximum number of options that get their own table column. More columns would not fit on a screen.
pub(super) const COLUMNS_MAX: usize = 6;

/// Replaces the bars of an election without parties, in a region with several constituencies.
pub(super) const NO_COMMON_BALLOT: &str = "Calon berbeda di tiap daerah pemilihan.";

pub(super) struct OptionLine {
    pub(super) number: String,
    pub(super) name: String,
    pub(super) short_name: String,
    pub(super) portrait: Option<String>,
    pub(super) party: Option<String>,
    /// A note, if a disqualification removes some or all of the option's votes.
    pub(super) disqualified: Option<String>,
    pub(super) count: u64,
    pub(super) share: Option<Share>,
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

/// Keeps the `count_max` entries with the most votes, in their original order.
pub(super) fn most_voted<T>(entries: Vec<T>, count_max: usize, votes: impl Fn(&T) -> u64) -> Vec<T> {
    let mut ranked: Vec<(usize, T)> = entries.into_iter().enumerate().collect();
    ranked.sort_by_key(|(_, entry)| std::cmp::Reverse(votes(entry)));
    ranked.truncate(count_max);
    ranked.sort_by_key(|(position, _)| *position);
    ranked.into_iter().map(|(_, entry)| entry).collect()
}

/// The note for a list that shows at most `shown_max` of `count` contestants. `None` if it shows all.
pub(super) fn omission(count: usize, shown_max: usize) -> Option<String> {
    (count > shown_max).then(|| format!("{} peserta lain tidak ditampilkan", count - shown_max))
}

/// Formats each contestant for display. `scale` is the percentage that a whole bar stands for.
pub(super) fn lines(standing: &Standing, scale: u32) -> Vec<OptionLine> {
    let count = standing.count();
    let scores: Vec<Score> = standing.contestants().iter().map(|one| count.score(one)).collect();
    let candidate = |line: &BallotLine| {
        let score = count.option(line.position);
        CandidateLine {
            number: line.number.clone(),
            name: line.option.name.clone(),
            votes: grouped(score.votes),
            disqualified: disqualified(score.on_forms, score.votes),
        }
    };
    let line = |(Contestant { head, candidates }, score): (&Contestant, &Score)| {
        let rank = scores.iter().filter(|other| other.votes > score.votes).count().min(99);
        OptionLine {
            number: head.number.clone(),
            name: head.option.name.clone(),
            short_name: head.label.short_name.clone(),
            portrait: head.label.portrait.clone(),
            party: head.option.party.clone().filter(|_| !head.option.is_party()),
            disqualified: disqualified(score.on_forms, score.votes),
            count: score.votes,
            share: score.share(),
            votes: grouped(score.votes),
            percent: score.percent(),
            length: score.share().map_or_else(|| "0%".to_owned(), |share| share.on_scale(scale).length()),
            color: head.label.color.clone(),
            rank: format!("t{} u{}", rank / 10, rank % 10),
            own_votes: grouped(count.option(head.position).votes),
            candidates: candidates.iter().map(candidate).collect(),
        }
    };
    standing.contestants().iter().zip(&scores).map(line).collect()
}

/// The disqualification note for a party or candidate. `None` if all its votes on the forms are counted.
pub(super) fn disqualified(on_forms: u64, counted: u64) -> Option<String> {
    let word = if counted == 0 { "Dibatalkan" } else { "Sebagian dibatalkan" };
    (counted < on_forms).then(|| format!("{word}; di formulir {} suara", grouped(on_forms)))
}
