//! The heading of each column, from a header of one line or of several.
//!
//! Invariant: a heading that spans several columns names none of them alone.

use std::collections::{BTreeMap, BTreeSet};

use csv::StringRecord;

use crate::cell;

/// Maximum number of lines in a header.
pub(crate) const TIERS_MAX: usize = 3;

/// A heading without letter case, spaces and punctuation, so that `namaDesa` equals `Nama Desa`. Two numbers stay apart.
pub fn heading_key(text: &str) -> String {
    let mut key = String::new();
    for word in text.split(|letter: char| !letter.is_alphanumeric()).filter(|word| !word.is_empty()) {
        if key.ends_with(char::is_numeric) && word.starts_with(char::is_numeric) {
            key.push('_');
        }
        key.push_str(word);
    }
    key.to_lowercase()
}

/// The keys of a line's cells, up to the last that is filled.
pub(crate) fn line_keys(cells: &StringRecord) -> Vec<String> {
    let mut keys: Vec<String> = cells.iter().map(heading_key).collect();
    keys.truncate(keys.iter().rposition(|key| !key.is_empty()).map_or(0, |last| last + 1));
    keys
}

pub(crate) struct Headings {
    /// Each column's heading, with its lines joined.
    pub(crate) names: Vec<String>,
    /// Whether a heading spans columns that have headings of their own below it.
    pub(crate) has_span: bool,
    /// The first column for the key of each whole heading.
    whole: BTreeMap<String, usize>,
    /// The columns for the key of each heading without its upper lines.
    partial: BTreeMap<String, Vec<usize>>,
}

impl Headings {
    pub(crate) fn of(lines: &[&StringRecord]) -> Self {
        let mut headings =
            Self { names: Vec::new(), has_span: false, whole: BTreeMap::new(), partial: BTreeMap::new() };
        let mut left: Vec<&str> = vec![""; lines.len()];
        for position in 0..lines.iter().map(|line| line.len()).max().unwrap_or(0) {
            let mut parts: Vec<&str> =
                lines.iter().map(|line| cell::trimmed(line.get(position).unwrap_or_default())).collect();
            let first = parts.iter().position(|part| !part.is_empty()).unwrap_or(0);
            for (part, spanning) in parts.iter_mut().zip(&left).take(first) {
                *part = spanning;
                headings.has_span |= !spanning.is_empty();
            }
            let last = parts.iter().rposition(|part| !part.is_empty()).unwrap_or(0);
            // A heading that reaches down to the last line spans nothing.
            for (tier, part) in parts.iter().enumerate() {
                left[tier] = if tier < last && *part != parts[last] { part } else { "" };
            }
            parts.retain(|part| !part.is_empty());
            parts.dedup();
            headings.add(position, &parts);
        }
        headings
    }

    fn add(&mut self, position: usize, parts: &[&str]) {
        let name = parts.iter().flat_map(|part| part.split_whitespace()).collect::<Vec<_>>().join(" ");
        let mut shorter: BTreeSet<String> =
            (1..parts.len()).map(|first| heading_key(&parts[first..].join(" "))).collect();
        if let [upper @ .., unit] = parts
            && unit.starts_with('(')
        {
            shorter.insert(heading_key(&upper.join(" ")));
        }
        for key in shorter.into_iter().filter(|key| !key.is_empty()) {
            self.partial.entry(key).or_default().push(position);
        }
        if !name.is_empty() {
            self.whole.entry(heading_key(&name)).or_insert(position);
        }
        self.names.push(name);
    }

    /// The columns that have the first of `keys` that any column has. A column whose whole heading is in `known` is not
    /// found by a part of it.
    pub(crate) fn find(&self, keys: &[String], known: &BTreeSet<String>) -> Vec<usize> {
        let is_free = |position: &usize| !known.contains(&heading_key(&self.names[*position]));
        let columns = |key: &String| match self.whole.get(key) {
            Some(position) => vec![*position],
            None => self.partial.get(key).into_iter().flatten().copied().filter(is_free).collect(),
        };
        let keys = keys.iter().filter(|key| !key.is_empty());
        keys.map(columns).find(|found| !found.is_empty()).unwrap_or_default()
    }
}

/// Whether `lines` may be one header. Its first line is no title, and its lower lines have no counts.
pub(crate) fn may_stack(lines: &[&StringRecord]) -> bool {
    let filled = |line: &StringRecord| line.iter().filter(|text| !cell::trimmed(text).is_empty()).count();
    let is_heading = |text: &str| cell::trimmed(text).is_empty() || text.contains(char::is_alphabetic);
    lines.split_first().is_some_and(|(first, lower)| {
        filled(first) > 1 && lower.iter().all(|line| filled(line) > 0 && line.iter().all(is_heading))
    })
}

/// Whether a line names a column twice, so that it needs the line above it.
pub(crate) fn has_repeats(line: &StringRecord) -> bool {
    let mut seen = BTreeSet::new();
    line_keys(line).into_iter().any(|key| !key.is_empty() && !seen.insert(key))
}
