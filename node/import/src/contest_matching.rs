//! Matches the options of a contest in a file with the stored options: by identifier, by ballot number or by name.
//!
//! Invariant: a stored option is matched at most once.

use std::collections::{BTreeMap, BTreeSet};

use api_contract::ballot::ballot;
use api_contract::labels::SEPARATORS;
use tally::contest::{ContestOption, same_name};

/// Two names may be the same person's if the shorter one has this many thousandths of its letter pairs in the other.
const RELATED_MIN: usize = 500;
/// Two names differ only by a typing error if the longer one has this many thousandths of its pairs in the other.
const ALIKE_MIN: usize = 800;
const TITLES: [&str; 9] = ["dr.", "dra.", "drg.", "drs.", "h.", "hj.", "ir.", "kh.", "prof."];
const PLACEHOLDER_WORDS: &str =
    "caleg calon candidate kandidat no nomor option partai party pasangan paslon pilihan urut";

/// For each option of the file, the position of its stored option.
pub(super) type Matches = Vec<Option<usize>>;

fn by_key<K: Ord>(stored: impl Iterator<Item = K>, listed: impl Iterator<Item = K>) -> Matches {
    let mut positions = BTreeMap::new();
    for (position, key) in stored.enumerate() {
        positions.entry(key).or_insert(position);
    }
    listed.map(|key| positions.remove(&key)).collect()
}

pub(super) fn by_id(stored: &[ContestOption], listed: &[ContestOption]) -> Matches {
    by_key(stored.iter().map(|option| &option.id), listed.iter().map(|option| &option.id))
}

/// The ballot number of each option, such as `2.1`.
pub(super) fn numbers(options: &[ContestOption]) -> Vec<String> {
    let mut choices = ballot(options);
    choices.sort_by_key(|choice| choice.position);
    choices.iter().map(api_contract::ballot::Choice::number).collect()
}

pub(super) fn by_number(stored: &[ContestOption], listed: &[ContestOption]) -> Matches {
    by_key(numbers(stored).into_iter(), numbers(listed).into_iter())
}

/// Matches each person or party with the stored one of the most similar name. `expected` breaks ties, and matches the
/// names that resemble no other.
pub(super) fn by_name(stored: &[ContestOption], listed: &[ContestOption], expected: &Matches) -> Matches {
    let is_unchanged =
        |new: &ContestOption, old: &ContestOption| new.name == old.name && new.party == old.party;
    let kept =
        listed.iter().zip(expected).map(|(new, old)| old.filter(|old| is_unchanged(new, &stored[*old])));
    let mut matches: Matches = kept.collect();
    let mut taken: BTreeSet<usize> = matches.iter().flatten().copied().collect();
    let free = stored.iter().enumerate().filter(|(position, _)| !taken.contains(position));
    let free: Vec<_> = free.map(|(position, old)| (position, old, LetterPairs::of(&old.name))).collect();
    let mut ranked = Vec::new();
    for (position, new) in listed.iter().enumerate().filter(|(position, _)| matches[*position].is_none()) {
        let pairs = LetterPairs::of(&new.name);
        for (old_position, old, old_pairs) in &free {
            let (contained, shared) = pairs.likeness(old_pairs);
            let is_same = same_name(&new.name, &old.name);
            let is_expected = expected[position] == Some(*old_position);
            let same_party =
                new.party.as_ref().zip(old.party.as_ref()).is_some_and(|(new, old)| same_name(new, old));
            let likeness = if contained >= RELATED_MIN { contained + shared } else { 0 };
            if is_same || likeness > 0 || is_expected {
                let rank = (is_same, likeness, same_party && likeness > 0, is_expected);
                ranked.push((std::cmp::Reverse(rank), position, *old_position));
            }
        }
    }
    ranked.sort_unstable();
    for (_, position, old_position) in ranked {
        if matches[position].is_none() && taken.insert(old_position) {
            matches[position] = Some(old_position);
        }
    }
    matches
}

/// How much two names resemble each other, from least to most.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub(super) enum Resemblance {
    Unrelated,
    /// They may be one person's, such as `Siti` and `Siti Aminah`.
    Related,
    /// They differ by a typing error.
    Alike,
    /// They differ at most by titles, letter case and punctuation.
    Same,
}

/// A pair resembles another as much as the less similar of its two persons does.
pub(super) fn resemblance(one: &str, other: &str) -> Resemblance {
    match persons(one).zip(persons(other)) {
        Some((one, other)) if !same_name(&one.concat(), &other.concat()) => {
            of_person(one[0], other[0]).min(of_person(one[1], other[1]))
        }
        Some(_) | None => of_names(one, other),
    }
}

/// The candidate and the running mate, if the name is a pair's.
pub(super) fn persons(name: &str) -> Option<[&str; 2]> {
    SEPARATORS.iter().find_map(|separator| name.split_once(separator)).map(<[&str; 2]>::from)
}

/// Relatives share most of a name, so only one wrong letter counts as a typing error.
fn of_person(one: &str, other: &str) -> Resemblance {
    let [bare_one, bare_other] = [one, other].map(|name| without_titles(name).to_lowercase());
    match of_names(one, other) {
        Resemblance::Same => Resemblance::Same,
        _ if strsim::osa_distance(&bare_one, &bare_other) <= 1 => Resemblance::Alike,
        Resemblance::Alike | Resemblance::Related => Resemblance::Related,
        Resemblance::Unrelated => Resemblance::Unrelated,
    }
}

fn of_names(one: &str, other: &str) -> Resemblance {
    let (bare_one, bare_other) = (without_titles(one), without_titles(other));
    if same_name(one, other) || (!bare_one.is_empty() && same_name(&bare_one, &bare_other)) {
        return Resemblance::Same;
    }
    match LetterPairs::of(one).likeness(&LetterPairs::of(other)) {
        (_, ALIKE_MIN..) => Resemblance::Alike,
        (RELATED_MIN.., _) => Resemblance::Related,
        _ => Resemblance::Unrelated,
    }
}

/// The name without titles such as `Hj.`, and without degrees after a comma. Initials stay: they tell persons apart.
fn without_titles(name: &str) -> String {
    let (name, rest) = name.split_once(',').unwrap_or((name, ""));
    let words = name.split(' ').flat_map(|word| word.split_inclusive('.'));
    let is_title = |word: &&str| TITLES.iter().any(|title| title.eq_ignore_ascii_case(word));
    let rest = rest.split([' ', ',']).filter(|word| !word.contains('.'));
    words.filter(|word| !is_title(word)).chain(rest).collect()
}

/// Whether a name only numbers its option, as `Paslon 1` does.
pub(super) fn is_placeholder(name: &str) -> bool {
    let is_generic = |word: &str| {
        word.chars().all(char::is_numeric) || PLACEHOLDER_WORDS.split(' ').any(|known| known == word)
    };
    name.contains(char::is_numeric) && table::normalised(name).split('_').all(is_generic)
}

/// The pairs of neighbouring letters in a name's words. A word begins and ends with a space.
struct LetterPairs(BTreeSet<[char; 2]>);

impl LetterPairs {
    fn of(name: &str) -> Self {
        let name = name.to_lowercase();
        let mut pairs = BTreeSet::new();
        for word in name.split(|letter: char| !letter.is_alphanumeric()).filter(|word| !word.is_empty()) {
            let before = std::iter::once(' ').chain(word.chars());
            pairs.extend(before.zip(word.chars().chain([' '])).map(<[char; 2]>::from));
        }
        Self(pairs)
    }

    /// The common pairs, in thousandths of the shorter name and of the longer one.
    fn likeness(&self, other: &Self) -> (usize, usize) {
        let common = 1_000 * self.0.intersection(&other.0).count();
        let (own, others) = (self.0.len(), other.0.len());
        (common / own.min(others).max(1), common / own.max(others).max(1))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn titles_keep_a_person_and_initials_do_not() {
        assert_eq!(resemblance("Budi", "Dr.H. Budi, S.H., M.Si."), Resemblance::Same);
        for (one, other) in [("A. Rahman", "M. Rahman"), ("Dr.Budi Santoso", "H.Agus Santoso")] {
            assert_ne!(resemblance(one, other), Resemblance::Same, "{one} and {other}");
        }
    }

    #[test]
    fn pair_with_one_other_person_is_another_pair() {
        let stored = "H. Ahmad Fauzi - Siti Aminah";
        for (listed, expected) in [
            ("Ahmad Fauzi, S.H. & Hj. Siti Aminah", Resemblance::Same),
            ("H. Ahmad Fauzi - Siti Amnah", Resemblance::Alike),
            ("H. Ahmad Fauzan - Siti Aminah", Resemblance::Related),
            ("H. Ahmad Fauzi - Dewi Lestari", Resemblance::Unrelated),
            ("Siti Aminah - H. Ahmad Fauzi", Resemblance::Unrelated),
        ] {
            assert_eq!(resemblance(stored, listed), expected, "{listed}");
        }
    }

    #[test]
    fn numbered_name_of_a_person_is_no_placeholder() {
        assert!(is_placeholder("Paslon 1") && is_placeholder("Pasangan calon nomor urut 02"));
        assert!(!is_placeholder("02 Budi") && !is_placeholder("Calon"));
    }
}
