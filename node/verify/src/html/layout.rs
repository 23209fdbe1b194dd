//! Combines an HTML page with the ballot that the page must show. Also formats numbers the way the site does.

use api_contract::ballot::Choice;
use api_contract::dto::text::grouped;
use api_contract::labels::OptionLabel;
use node_setup::text;
use tally::contest::{Contest, ContestOption, same_name};
use tally::election::Election;

use crate::finding::{FindingKind, Mismatch, excerpt};
use crate::markup::{CELL, PageText, ROW};
use crate::pages::Numbers;

/// With up to this many options, each option gets its own table column.
pub(super) const COLUMNS_MAX: usize = 6;
/// The region code for abroad, which is not a province.
pub(super) const ABROAD: u64 = 99;
/// 100%, in hundredths of a percent.
pub(super) const WHOLE: u128 = 10_000;

pub(super) type Line<'c> = Choice<'c, ContestOption>;

macro_rules! strings {
    ($($text:expr),* $(,)?) => { Vec::from([$(String::from($text)),*]) };
}
pub(super) use strings;

/// `part / whole` in hundredths of a percent, rounded half up.
pub(super) fn share(part: u64, whole: u64) -> Option<u128> {
    (u128::from(part) * WHOLE * 2 + u128::from(whole)).checked_div(u128::from(whole) * 2)
}

/// The percentage of stations that are counted. It is never rounded to 0% once a station is counted, nor to 100%
/// while a station is missing.
pub(super) fn progress(reported: u64, stations: u64) -> Option<u128> {
    let most = if reported < stations { WHOLE - 1 } else { u128::MAX };
    share(reported, stations).map(|share| share.min(most).max((reported > 0).into()))
}

/// The words after an amount of stations.
pub(super) fn progress_words(numbers: &Numbers) -> String {
    let [_, held, ..] = numbers.fields;
    if held > 0 { format!("TPS masuk ({} ditahan)", grouped(held)) } else { "TPS masuk".to_owned() }
}

pub(super) fn percent(share: Option<u128>) -> String {
    share.map_or_else(|| "\u{2013}".to_owned(), |share| format!("{},{:02}%", share / 100, share % 100))
}

pub(super) fn width(share: Option<u128>) -> String {
    let share = share.map(|share| share.min(WHOLE));
    share.map_or_else(|| "0%".to_owned(), |share| format!("{}.{:02}%", share / 100, share % 100))
}

pub(super) fn marks<const N: usize>(counts: [(u64, &str); N]) -> impl Iterator<Item = String> {
    counts
        .into_iter()
        .filter(|(count, _)| *count > 0)
        .map(|(count, words)| format!("{} {words}", grouped(count)))
}

/// Reads two numbers from a page's texts: the number of stations and the number of flagged forms. The log contains
/// neither.
pub(super) fn unlogged_counts(texts: &[String]) -> (u64, u64) {
    let count = |text: &str| text.split(' ').next()?.replace('.', "").parse::<u64>().ok();
    let stations = texts.iter().rev().find_map(|text| count(text.split_once(" dari ")?.1));
    let flagged = texts.iter().rev().find_map(|text| count(text.split_once(" ditandai")?.0));
    (stations.unwrap_or(0), flagged.unwrap_or(0))
}

pub(super) fn text_at(texts: &[String], position: usize) -> &str {
    texts.get(position).map_or("", String::as_str)
}

/// Compares two texts. Names match loosely, because constituencies may spell a party's name differently. In numbers,
/// punctuation must match.
pub(super) fn same_text(shown: &str, expected: &str) -> bool {
    shown.eq_ignore_ascii_case(expected)
        || (!expected.contains(|letter: char| letter.is_numeric() || letter == '\n')
            && same_name(shown, expected))
}

pub(super) fn same(block: &str, shown: &[String], expected: &[String]) -> Result<(), Mismatch> {
    let trimmed = expected
        .iter()
        .map(|text| if text == ROW || text == CELL { text.as_str() } else { text.trim_ascii() });
    let expected: Vec<&str> = trimmed.filter(|text| !text.is_empty()).collect();
    let equal =
        shown.iter().zip(&expected).take_while(|(shown, expected)| same_text(shown, expected)).count();
    if equal == shown.len() && equal == expected.len() {
        return Ok(());
    }
    let (shown, expected) = (excerpt(text_at(shown, equal)), excerpt(expected.get(equal).unwrap_or(&"")));
    let text = text!(
        "bagian {block} menampilkan {shown}, seharusnya {expected}",
        "part {block} shows {shown} in place of {expected}"
    );
    Err((FindingKind::Total, text))
}

/// One list on the ballot: a party's line followed by its candidates, or a single standalone option.
#[derive(Clone, Copy)]
pub(super) struct List<'l> {
    pub(super) head: &'l Line<'l>,
    pub(super) candidates: &'l [Line<'l>],
}

impl List<'_> {
    pub(super) fn votes(self, numbers: &Numbers) -> u64 {
        let lines = self.candidates.iter().chain([self.head]);
        lines.map(|line| numbers.counted_at(line.position)).sum()
    }

    pub(super) fn votes_on_forms(self, numbers: &Numbers) -> u64 {
        self.candidates.iter().chain([self.head]).map(|line| numbers.votes_at(line.position)).sum()
    }
}

/// The note that a page shows for a disqualified ballot line. Empty if all votes for that line are counted.
pub(super) fn disqualified(on_forms: u64, counted: u64) -> String {
    let word = if counted == 0 { "Dibatalkan" } else { "Sebagian dibatalkan" };
    if counted < on_forms {
        format!("{word}; di formulir {} suara", grouped(on_forms))
    } else {
        String::new()
    }
}

pub(super) fn lists<'l>(mut lines: &'l [Line<'l>]) -> Vec<List<'l>> {
    let mut lists = Vec::new();
    while let Some((head, rest)) = lines.split_first() {
        let is_candidate = |line: &&Line<'_>| {
            head.option.is_party() && !line.option.is_party() && line.option.party == head.option.party
        };
        let (candidates, rest) = rest.split_at(rest.iter().take_while(is_candidate).count());
        lists.push(List { head, candidates });
        lines = rest;
    }
    lists
}

/// A page, and the ballot that it must show.
pub(super) struct Layout<'l> {
    pub(super) page: &'l PageText,
    pub(super) contest: &'l Contest,
    pub(super) election: Option<&'l Election>,
    /// The ballot's lines, in ballot order.
    pub(super) lines: &'l [Line<'l>],
    pub(super) lists: Vec<List<'l>>,
    pub(super) labels: Vec<OptionLabel>,
}

impl<'l> Layout<'l> {
    pub(super) fn block(&self, name: &str, expected: &[String]) -> Result<(), Mismatch> {
        same(name, self.page.block(name), expected)
    }

    /// The short name of a ballot line.
    pub(super) fn name(&self, line: &Line<'_>) -> String {
        let label = self.labels.get(line.position);
        label.map_or(&line.option.name, |label| &label.short_name).clone()
    }

    /// The ballot lists (parties or standalone options) that have exactly `votes` votes.
    pub(super) fn with_votes(&self, numbers: &Numbers, votes: u64) -> Vec<List<'l>> {
        self.lists.iter().copied().filter(|list| list.votes(numbers) == votes).collect()
    }

    /// The highest vote count, and the lists that have it. Returns no lists if there are no votes yet.
    pub(super) fn leaders(&self, numbers: &Numbers) -> (u64, Vec<List<'l>>) {
        let most = self.lists.iter().map(|list| list.votes(numbers)).max().unwrap_or(0);
        (most, if most == 0 { Vec::new() } else { self.with_votes(numbers, most) })
    }
}

pub(super) struct Child {
    pub(super) code: u64,
    pub(super) link: String,
    /// As the table shows it. The log has no names.
    pub(super) name: String,
    pub(super) stations: u64,
    pub(super) numbers: Numbers,
}
