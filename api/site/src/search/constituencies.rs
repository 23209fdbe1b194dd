//! Finding constituencies by name.
//!
//! Most are named after a region. So they match only a query with a number or with a word such as "dapil", and do not
//! displace the region itself.

use api_contract::dto::search::ConstituencyResult;
use tally::election::Catalog;
use tally::region::RegionCode;

use super::query::{WORDS_MAX, words};

/// Words for "constituency". A contest's name need not contain them.
const GENERIC_WORDS: [&str; 3] = ["dapil", "daerah", "pemilihan"];
/// Words that ask for a constituency without its number.
const KIND_WORDS: [&str; 7] = ["dapil", "pemilihan", "dpr", "dpd", "dprd", "gubernur", "bupati"];
/// The DPR numbers its constituencies in this way, and regional councils use digits. No region has more than 20.
const ROMAN: &str = "i ii iii iv v vi vii viii ix x xi xii xiii xiv xv xvi xvii xviii xix xx";

/// Each constituency with the words of its name, in the order of the ballots.
#[derive(Default)]
pub(super) struct Constituencies(Vec<(Vec<String>, ConstituencyResult)>);

impl Constituencies {
    pub(super) fn read(catalog: &Catalog) -> Self {
        let elections = tally::election::KINDS
            .iter()
            .filter_map(|kind| catalog.elections().find(|election| election.kind() == kind));
        let parts = elections.flat_map(|election| election.constituencies_in(RegionCode::NATION));
        let entries = parts.map(|part| &part.contest).map(|contest| {
            let (name, region) = (contest.name.clone(), contest.region().to_string());
            (terms(&name), ConstituencyResult { contest: contest.id.to_string(), name, region })
        });
        Self(entries.collect())
    }

    /// The constituencies whose names have all words of the query.
    pub(super) fn find(&self, text: &str) -> impl Iterator<Item = &ConstituencyResult> {
        let mut query = terms(text);
        query.truncate(WORDS_MAX);
        let is_number = |word: &String| word.bytes().all(|byte| byte.is_ascii_digit());
        let is_wanted = query.iter().any(|word| is_number(word) || KIND_WORDS.contains(&word.as_str()));
        query.retain(|word| !GENERIC_WORDS.contains(&word.as_str()));
        let entries = if is_wanted && !query.iter().all(is_number) { self.0.as_slice() } else { &[] };
        let matches = entries.iter().filter(move |(name, _)| query.iter().all(|word| name.contains(word)));
        matches.map(|(_, result)| result)
    }
}

/// The words of a text, with Roman numerals as digits.
fn terms(text: &str) -> Vec<String> {
    let term = |word: String| {
        ROMAN.split(' ').position(|roman| roman == word).map_or(word, |position| (position + 1).to_string())
    };
    words(text).into_iter().map(term).collect()
}
