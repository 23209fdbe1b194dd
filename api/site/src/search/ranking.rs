//! Ranks regions against a query.
//!
//! The order depends only on the names and the query. Ties are broken by level (larger region first), name length, then
//! code. Among equal scores, each name appears once before any name repeats, so a mistyped query shows several possible
//! names instead of many regions with the same name.
//!
//! A region is ranked if its own name matches one query word, or several words joined ("kali deres"). Each query word
//! adds the score of its best match, in the region's own name or in an ancestor's name. The ancestors' names help to
//! tell apart the many villages with the same name.

use std::cmp::Reverse;
use std::collections::HashMap;

use tally::region::{Level, RegionCode};

use super::gazetteer::{Gazetteer, IndexedRegion};
use super::lexicon::{FuzzyMatch, Lexicon};
use super::query::{Query, WORDS_MAX};

/// Score of a query word that matches a whole name. Adjacent query words may also match the name together.
const WHOLE: u32 = 100;
/// Score of a word that matches one word of a longer name.
const PART: u32 = 70;
const PREFIX: u32 = 55;
const TYPO_PENALTY: u32 = 22;
/// Score of a query word that matches no name but denotes a kind of region, such as "desa" (village).
const KIND: u32 = 20;
/// Weight of a match in an ancestor's name, in percent.
const ANCESTOR_PERCENT: u32 = 80;
/// Maximum number of scores recorded per query. This bounds the cost of a query.
const RECORDS_MAX: usize = 60_000;
/// Maximum number of consecutive query words that are joined and looked up as one name.
const JOINED_MAX: usize = 4;

/// The score of each query word against one region's own name.
type WordScores = [u32; WORDS_MAX];

/// The matching regions with their scores, best first.
pub(super) fn regions(gazetteer: &Gazetteer, query: &Query, limit: usize) -> Vec<(u32, RegionCode)> {
    let scores = Scores::of(gazetteer, query);
    let mut ranked = scores.ranked(gazetteer, query);
    let order = |(points, place): &(u32, &IndexedRegion)| {
        (Reverse(*points), place.code.level(), place.letters, place.code)
    };
    if ranked.len() > limit {
        ranked.select_nth_unstable_by_key(limit, order);
        ranked.truncate(limit);
    }
    ranked.sort_unstable_by_key(order);
    let mut seen: HashMap<(u32, u32), usize> = HashMap::new();
    let time = |(points, place): (u32, &IndexedRegion)| {
        let times = seen.entry((points, place.name)).or_default();
        *times += 1;
        (Reverse(points), *times, place.code)
    };
    let mut turns: Vec<_> = ranked.into_iter().map(time).collect();
    turns.sort_by_key(|(points, times, _)| (*points, *times));
    turns.into_iter().map(|(Reverse(points), _, code)| (points, code)).collect()
}

/// Handles a query that ends in a number, such as "ramunia 2". Returns the regions whose full name equals the last
/// words of the query, best match first.
pub(super) fn numbered(gazetteer: &Gazetteer, query: &Query, limit: usize) -> Vec<RegionCode> {
    let ends =
        (2..=JOINED_MAX).filter_map(|length| query.words.get(query.words.len().checked_sub(length)?..));
    let exact = ends.flat_map(|end| gazetteer.names.similar(&end.concat())).filter(|name| name.errors == 0);
    let places = exact.flat_map(|name| gazetteer.names.places(name.word));
    let named: Vec<RegionCode> = places.filter_map(|place| Some(at(gazetteer, *place)?.code)).collect();
    if named.is_empty() {
        return named;
    }
    regions(gazetteer, query, limit)
        .into_iter()
        .map(|(_, code)| code)
        .filter(|region| named.contains(region))
        .collect()
}

#[derive(Default)]
struct Scores {
    by_place: HashMap<u32, WordScores>,
    records: usize,
}

impl Scores {
    fn of(gazetteer: &Gazetteer, query: &Query) -> Self {
        let mut scores = Self::default();
        let words = &query.words;
        // Score whole names first. If the query reaches `RECORDS_MAX` scores, only the weakest matches are dropped.
        for length in (1..=JOINED_MAX.min(words.len())).rev() {
            for (first, run) in words.windows(length).enumerate() {
                scores.record_similar(&gazetteer.names, &run.concat(), first, length, WHOLE);
                for alias in gazetteer.aliases.similar(&run.concat()).iter().filter(|alias| alias.errors == 0)
                {
                    scores.record(gazetteer.aliases.places(alias.word), first, length, WHOLE);
                }
            }
        }
        for (position, word) in words.iter().enumerate() {
            scores.record_similar(&gazetteer.words, word, position, 1, PART);
        }
        if let Some(last) = words.last().filter(|word| query.open && word.len() > 1) {
            let position = words.len() - 1;
            for lexicon in [&gazetteer.names, &gazetteer.words] {
                for word in lexicon.with_prefix(last) {
                    scores.record(lexicon.places(word), position, 1, PREFIX);
                }
            }
        }
        scores
    }

    fn record_similar(&mut self, lexicon: &Lexicon, word: &str, first: usize, length: usize, whole: u32) {
        for FuzzyMatch { word, errors } in lexicon.similar(word) {
            let points = whole - TYPO_PENALTY * u32::from(errors);
            self.record(lexicon.places(word), first, length, points);
        }
    }

    /// Gives each of `places` the score `points` for the query words `first..first + length`.
    fn record(&mut self, places: &[u32], first: usize, length: usize, points: u32) {
        for place in places {
            if self.records >= RECORDS_MAX {
                return;
            }
            self.records += 1;
            let fit = self.by_place.entry(*place).or_default();
            for word in fit.iter_mut().skip(first).take(length) {
                *word = (*word).max(points);
            }
        }
    }

    fn ranked<'g>(&self, gazetteer: &'g Gazetteer, query: &Query) -> Vec<(u32, &'g IndexedRegion)> {
        let ranked = self.by_place.iter().filter_map(|(number, own)| {
            let place = at(gazetteer, *number)?;
            Some((self.points(gazetteer, query, place, own), place))
        });
        ranked.collect()
    }

    fn points(&self, gazetteer: &Gazetteer, query: &Query, place: &IndexedRegion, own: &WordScores) -> u32 {
        let mut best = *own;
        let mut above = place.parent;
        while let Some(number) = above {
            if let Some(fit) = self.by_place.get(&number) {
                for (best, fit) in best.iter_mut().zip(fit) {
                    *best = (*best).max(fit * ANCESTOR_PERCENT / 100);
                }
            }
            above = at(gazetteer, number).and_then(|place| place.parent);
        }
        let words = query
            .words
            .iter()
            .zip(best)
            .map(|(word, points)| if points == 0 && Query::is_kind(word) { KIND } else { points });
        // Add a bonus for matches in the region's own name, so that they beat equal matches in an ancestor's name.
        let own: u32 = own.iter().sum();
        let points = words.sum::<u32>() * 4 + own;
        // If the query has a station number, the user wants a village, so other regions score half as much.
        let meant = query.station.is_none() || place.code.level() == Level::Village;
        if meant { points * 2 } else { points }
    }
}

fn at(gazetteer: &Gazetteer, number: u32) -> Option<&IndexedRegion> {
    gazetteer.places.get(number as usize)
}
