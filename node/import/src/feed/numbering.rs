//! Decides what N means in a column name `suara_pN`: the option's position in its contest, or its number on the ballot.
//!
//! Invariant: the import never guesses which option a vote belongs to. If both meanings are possible, the operator must
//! choose.

use api_contract::ballot::{Choice, ballot};
use clap::ValueEnum;
use node_setup::text;
use table::{Cause, normalised};
use tally::contest::ContestOption;

/// Maximum number of options listed in one message.
const LISTED_MAX: usize = 5;

#[derive(Clone, Copy, Debug, Eq, PartialEq, ValueEnum)]
pub enum Numbering {
    Position,
    Number,
}

/// Whether a column is named `suara_pN`.
pub(super) fn is_numbered(name: &str) -> bool {
    normalised(name).strip_prefix("suara_p").is_some_and(|number| number.parse::<u32>().is_ok())
}

pub(super) fn is_in_ballot_order(options: &[ContestOption]) -> bool {
    ballot(options).is_sorted_by_key(|choice| choice.position)
}

/// The column name `suara_pN` of each option, where N is its ballot number. `None` if two options share a number, as on
/// party lists.
pub(super) fn by_number(options: &[ContestOption]) -> Option<Vec<String>> {
    let numbers: std::collections::BTreeSet<u32> = options.iter().map(|option| option.order).collect();
    let names = options.iter().map(|option| format!("suara_p{}", option.order));
    (numbers.len() == options.len()).then(|| names.collect())
}

/// If the `suara_pN` columns in `names` are ambiguous, returns a message that explains why and what to do. Otherwise
/// returns `None`.
pub(super) fn ambiguity<'n>(
    options: &[ContestOption],
    names: impl Iterator<Item = &'n str>,
) -> Option<Cause> {
    let numbered: Vec<String> = names.filter(|name| is_numbered(name)).map(normalised).collect();
    let has_positions = (1..=options.len()).all(|position| numbered.contains(&format!("suara_p{position}")));
    let has_numbers =
        by_number(options).is_some_and(|names| names.iter().all(|name| numbered.contains(name)));
    if numbered.is_empty() || is_in_ballot_order(options) && (has_positions || !has_numbers) {
        return None;
    }
    let mut choices = ballot(options);
    choices.sort_by_key(|choice| choice.position);
    #[expect(clippy::arithmetic_side_effects, reason = "a position in a list")]
    let column = |choice: &Choice<'_, _>| format!("suara_p{} = {}", choice.position + 1, choice.line());
    let more = (options.len() > LISTED_MAX).then(|| "...".to_owned());
    let columns = choices.iter().take(LISTED_MAX).map(column).chain(more).collect::<Vec<_>>().join("; ");
    let ids: Vec<String> = options.iter().take(2).map(|option| format!("votes.{}", option.id)).collect();
    let (ids, by_number) =
        (ids.join(", "), if by_number(options).is_some() { "--vote-columns number, " } else { "" });
    Some(text!(both:
        "kolom suara_pN dapat berarti nomor urut atau posisi dalam pemilihan ini, dan keduanya berbeda; pakai {by_number}--vote-columns position ({columns}), atau nama kolom seperti {ids}",
        "the columns suara_pN may mean ballot numbers or positions in this contest, and these differ; use {by_number}--vote-columns position ({columns}), or column names such as {ids}"
    ))
}
