//! A list of regions, searched by name.

use std::collections::BTreeMap;

use tally::region::{Level, RegionCode};

use super::name::Name;
use crate::contest_names::{CITY_FIRST, in_title_case};

/// A message suggests at most this many regions.
const NEAREST_MAX: usize = 3;
/// A region is suggested if at most this many of a hundred letters differ.
const SUGGESTED_DIFFERENCE_MAX: usize = 50;
/// Other names of regions, by code.
const ALIASES: [(&str, &[&str]); 28] = [
    ("11", &["Nanggroe Aceh Darussalam", "NAD"]),
    ("12", &["Sumut", "Sumatra Utara"]),
    ("1277", &["Kota Padangsidimpuan", "Kota Padangsidempuan"]),
    ("13", &["Sumbar", "Sumatra Barat"]),
    ("16", &["Sumsel", "Sumatra Selatan"]),
    ("19", &["Babel", "Bangka Belitung"]),
    ("21", &["Kepri"]),
    (
        "31",
        &["Jakarta", "DKI", "DKJ", "DK Jakarta", "Daerah Khusus Jakarta", "Daerah Khusus Ibukota Jakarta"],
    ),
    ("32", &["Jabar"]),
    ("33", &["Jateng"]),
    ("34", &["DIY", "DI Yogyakarta"]),
    ("35", &["Jatim"]),
    ("52", &["NTB"]),
    ("53", &["NTT"]),
    ("61", &["Kalbar"]),
    ("62", &["Kalteng"]),
    ("63", &["Kalsel"]),
    ("64", &["Kaltim"]),
    ("65", &["Kaltara"]),
    ("71", &["Sulut"]),
    ("7109", &["Kabupaten Sitaro", "Kabupaten Kepulauan Sitaro"]),
    ("72", &["Sulteng"]),
    ("73", &["Sulsel"]),
    ("7310", &["Kabupaten Pangkep"]),
    ("74", &["Sultra"]),
    ("76", &["Sulbar"]),
    ("82", &["Malut"]),
    ("96", &["PBD"]),
];

#[derive(Debug, Default)]
pub struct Gazetteer {
    names: BTreeMap<RegionCode, String>,
    /// The regions by the keys of their names. `true` marks a key that lacks the name's prefix, or another part.
    by_key: BTreeMap<String, Vec<(RegionCode, bool)>>,
}

impl Gazetteer {
    /// Adds a region, unless the list has it.
    pub fn add(&mut self, code: RegionCode, name: &str) {
        if self.names.contains_key(&code) {
            return;
        }
        self.names.insert(code, in_title_case(name));
        let digits = code.to_string();
        let aliases = ALIASES.iter().filter(|(own, _)| *own == digits).flat_map(|(_, names)| names.iter());
        let whole = std::iter::once(name).chain(aliases.copied()).map(|name| (name, false));
        // The list writes a former name after a slash.
        let parts = name.split('/').filter(|part| *part != name).map(|part| (part, true));
        for (text, is_part) in whole.chain(parts) {
            let name = Name::new(code.level(), text);
            let keys = name.keys().into_iter().map(|key| (key, is_part));
            for (key, is_part) in keys.chain(name.bare_keys().into_iter().map(|key| (key, true))) {
                self.by_key.entry(key).or_default().push((code, is_part));
            }
        }
    }

    /// Adds a region and those above it. `names` go from the highest region down to it.
    pub fn add_path(&mut self, code: RegionCode, names: &[&str]) {
        for (region, name) in code.ancestry().zip(names.iter().rev()) {
            self.add(region, name);
        }
    }

    pub fn name(&self, code: RegionCode) -> Option<&str> {
        self.names.get(&code).map(String::as_str)
    }

    /// The regions of `level` that lie in `parent`, in the order of their codes.
    pub fn inside(&self, level: Level, parent: RegionCode) -> impl Iterator<Item = RegionCode> {
        let widen =
            |(first, last): &(RegionCode, RegionCode)| Some((first.children()?.0, last.children()?.1));
        let ranges = std::iter::successors(Some((parent, parent)), widen);
        let range = ranges.filter(move |(first, _)| first.level() == level);
        range.flat_map(|(first, last)| self.names.range(first..=last).map(|(code, _)| *code))
    }

    /// The regions of `level` that have this name and lie in one of `parents`. Only the closest spellings count: a region
    /// with the name as written hides one that has it with other spaces or another prefix.
    pub fn named(&self, level: Level, text: &str, parents: &[RegionCode]) -> Vec<RegionCode> {
        let name = Name::new(level, text);
        let fits = |code: RegionCode| {
            code.level() == level
                && parents.iter().any(|parent| parent.contains(code) || code.contains(*parent))
        };
        let with = |keys: &[String], is_part: bool| {
            let entries = keys.iter().filter_map(|key| self.by_key.get(key)).flatten();
            let mut codes = Vec::new();
            for (code, _) in entries.filter(|entry| entry.1 == is_part && fits(entry.0)) {
                if !codes.contains(code) {
                    codes.push(*code);
                }
            }
            codes
        };
        let (keys, bare) = (name.keys(), name.bare_keys());
        let mut found = with(&keys, false);
        if found.is_empty() {
            found = with(&keys, true);
        }
        if !found.is_empty() {
            return self.spelled_like(found, &name.words);
        }
        let is_of_kind = |code: &RegionCode| level != Level::Regency || has_kind(*code, &name);
        found = with(&bare, false).into_iter().filter(is_of_kind).collect();
        if found.is_empty() && name.has_plain_prefix() {
            found = with(&bare, true).into_iter().filter(is_of_kind).collect();
        }
        let found = self.spelled_like(found, name.words.get(1..).unwrap_or_default());
        // A district may have a `kelurahan` and a `desa` with one name.
        let are_neighbours = found.windows(2).all(|pair| pair[0].parent() == pair[1].parent());
        let of_kind: Vec<RegionCode> = found.iter().copied().filter(|code| has_kind(*code, &name)).collect();
        if are_neighbours && !of_kind.is_empty() { of_kind } else { found }
    }

    /// Those of `found` that have exactly these words, or else all.
    fn spelled_like(&self, mut found: Vec<RegionCode>, words: &[String]) -> Vec<RegionCode> {
        let is_exact = |code: &RegionCode| self.parsed(*code).words == words;
        if found.len() > 1 && found.iter().any(is_exact) {
            found.retain(is_exact);
        }
        found
    }

    pub(super) fn parsed(&self, code: RegionCode) -> Name {
        Name::new(code.level(), self.name(code).unwrap_or_default())
    }

    /// The candidates whose names are most like `text`, the nearest first.
    pub fn nearest(&self, text: &str, candidates: impl Iterator<Item = RegionCode>) -> Vec<RegionCode> {
        let scored =
            candidates.map(|code| (Name::new(code.level(), text).difference(&self.parsed(code)), code));
        let mut near: Vec<_> =
            scored.filter(|(difference, _)| *difference <= SUGGESTED_DIFFERENCE_MAX).collect();
        near.sort_unstable();
        near.into_iter().take(NEAREST_MAX).map(|(_, code)| code).collect()
    }

    /// Such as `Ganting (1374011001), Sigando (1374011002)`.
    pub fn listed(&self, codes: &[RegionCode]) -> String {
        let shown = codes.iter().map(|code| format!("{} ({code})", self.name(*code).unwrap_or_default()));
        shown.collect::<Vec<_>>().join(", ")
    }
}

/// Whether a code is of the kind that the name's prefix says: city or regency, `kelurahan` or `desa`.
pub(super) fn has_kind(code: RegionCode, name: &Name) -> bool {
    let prefix = name.prefix().unwrap_or_default();
    match code.level() {
        Level::Regency => (code.number() % 100 >= CITY_FIRST) == prefix.starts_with("ko"),
        Level::Village => (code.number() % 10_000 < 2_000) == prefix.starts_with("kel"),
        Level::Nation | Level::Province | Level::District => true,
    }
}
