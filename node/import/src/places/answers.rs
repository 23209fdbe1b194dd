//! The operator's answers to doubtful names: the table `[villages]` of a mapping.

use std::collections::BTreeMap;

use table::normalised;
use tally::region::RegionCode;

use super::name::spelling;

/// Codes by the names of a place, from the top down. An empty code is no answer.
#[derive(Debug, Default)]
pub struct Answers {
    by_spelling: BTreeMap<String, String>,
    /// `None` if several answers differ only in punctuation.
    by_words: BTreeMap<String, Option<String>>,
}

impl Answers {
    pub fn new(codes: &BTreeMap<String, String>) -> Self {
        let mut answers = Self::default();
        for (key, code) in codes {
            let code = code.trim().replace('.', "");
            let known = answers.by_words.entry(normalised(key)).or_insert_with(|| Some(code.clone()));
            known.take_if(|known| *known != code);
            answers.by_spelling.insert(spelling(key), code);
        }
        answers
    }

    /// The answer for a key, which need not be a valid code.
    pub fn get(&self, key: &str) -> Option<&str> {
        if self.by_spelling.is_empty() {
            return None;
        }
        let code =
            self.by_spelling.get(&spelling(key)).or_else(|| self.by_words.get(&normalised(key))?.as_ref());
        code.map(String::as_str).filter(|code| !code.is_empty())
    }

    pub(super) fn code(&self, key: &str) -> Option<RegionCode> {
        RegionCode::parse(self.get(key)?)
    }

    /// Whether the key of an answer begins with these words.
    pub fn has_start(&self, text: &str) -> bool {
        let start = normalised(text);
        let next = self.by_words.range(start.clone()..).next();
        !start.is_empty() && next.is_some_and(|(key, _)| key.starts_with(&start))
    }
}
