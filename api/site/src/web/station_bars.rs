//! The votes of one form as bars, one for each party or candidate.

use api_contract::dto::results::Totals;
use api_contract::dto::text::grouped;
use api_contract::labels::OptionLabel;
use api_reads::number::Share;
use api_reads::standing::Contestant;
use tally::contest::Contest;
use tally::form::Form;

use super::options::{COLUMNS_MAX, disqualified};

pub(super) struct Bar {
    pub(super) number: String,
    pub(super) label: OptionLabel,
    pub(super) votes: String,
    pub(super) percent: String,
    pub(super) length: String,
    pub(super) disqualified: Option<String>,
}

/// The bars in ballot order. A party's bar includes its candidates. On a long ballot, the longest bar fills the width.
pub(super) fn bars(form: &Form, contest: &Contest, contestants: &[Contestant]) -> Vec<Bar> {
    let totals = Totals::of_form(form, contest);
    let most = contestants.iter().map(|one| one.score(&totals).votes).max().unwrap_or(0);
    let full = if contestants.len() > COLUMNS_MAX { most } else { totals.counted().sum() };
    let bar = |contestant: &Contestant| {
        let score = contestant.score(&totals);
        Bar {
            number: contestant.head.number.clone(),
            label: contestant.head.label.clone(),
            votes: grouped(score.votes),
            percent: score.percent(),
            length: Share::of(score.votes, full).map_or_else(|| "0%".to_owned(), Share::length),
            disqualified: disqualified(score.on_forms, score.votes),
        }
    };
    contestants.iter().map(bar).collect()
}
