//! The sentence that says who leads.
//!
//! Invariant: the wording is the same for every contestant. It states a lead, and never declares a winner.

use std::fmt;

use api_contract::dto::text::grouped;

use super::contestants::Contestant;
use super::count::Count;
use crate::number::{Share, points_between};

/// The contestants with the most votes: one, several in a tie, or none before the first vote.
pub(super) fn leaders<'c>(contestants: &'c [Contestant], count: &Count) -> Vec<&'c Contestant> {
    let votes: Vec<u64> = contestants.iter().map(|one| count.score(one).votes).collect();
    let most = votes.iter().copied().max().filter(|most| *most > 0);
    contestants.iter().zip(votes).filter(|(_, votes)| Some(*votes) == most).map(|(one, _)| one).collect()
}

/// One sentence: `{leaders} {middle} {runner_up}{end}`. Its end states the progress that the lead rests on.
#[derive(Clone, Debug)]
pub struct Headline {
    pub leaders: String,
    pub middle: String,
    /// Empty if there is none.
    pub runner_up: String,
    pub end: String,
}

impl Headline {
    pub(super) fn of(contestants: &[Contestant], count: &Count, is_partial: bool) -> Option<Self> {
        let first = leaders(contestants, count);
        let most = count.score(first.first()?);
        let scores = contestants.iter().map(|one| count.score(one));
        let second =
            scores.filter(|score| (1..most.votes).contains(&score.votes)).max_by_key(|score| score.votes);
        let share = most.percent();
        let (middle, runner_up) = match second {
            _ if first.len() > 1 => (format!("sama kuat, masing-masing {share}"), ""),
            None => (format!("meraih {share}"), ""),
            Some(second) => {
                let [one, two] = [most, second].map(|score| score.share().map_or(0, Share::basis_points));
                let (margin, points) = (grouped(most.votes - second.votes), points_between(one - two));
                let points = points.trim_start_matches('+');
                let next: Vec<_> =
                    contestants.iter().filter(|one| count.score(one).votes == second.votes).collect();
                let name =
                    if let [only] = next[..] { &only.head.label.short_name } else { "peringkat kedua" };
                (format!("unggul dengan {share}, selisih {margin} suara ({points} poin) dari"), name)
            }
        };
        let names: Vec<&str> = first.iter().map(|one| one.head.label.short_name.as_str()).collect();
        let part = if is_partial { ", hanya di sebagian wilayah pemilihan" } else { "" };
        Some(Self {
            leaders: names.join(" dan "),
            middle,
            runner_up: runner_up.to_owned(),
            end: format!(", setelah {}{part}.", count.progress().sentence()),
        })
    }
}

impl fmt::Display for Headline {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { leaders, middle, runner_up, end } = self;
        let space = if runner_up.is_empty() { "" } else { " " };
        write!(out, "{leaders} {middle}{space}{runner_up}{end}")
    }
}
