//! Finding parties and candidates by name.
//!
//! Invariant: a search is one pass over the names, and gives the same answer on every node.

use std::collections::BTreeMap;
use std::sync::Arc;

use api_contract::ballot::ballot;
use api_contract::dto::search::OptionResult;
use api_reads::ports::{ReadError, StateView};
use memchr::memmem::Finder;
use tally::contest::{Contest, ContestOption};
use tally::election::Catalog;
use tally::ids::ContestId;
use tally::region::RegionCode;

use super::query::{WORDS_MAX, words};
use api_contract::labels::party_name;

/// Minimum length of a query's longest word. Shorter words match too many names to be useful.
const LETTERS_MIN: usize = 3;

/// The short names that the organiser chose, by contest and by the option's position.
pub(super) type ShortNames = BTreeMap<(ContestId, usize), String>;

/// The names on all ballots.
#[derive(Default)]
pub(super) struct Candidates {
    pub(super) version: u64,
    pub(super) short_names: ShortNames,
    /// Each contest with its search text: one line per option, with a space around each word.
    ballots: Vec<(Arc<Contest>, Box<str>)>,
}

impl Candidates {
    pub(super) fn read(catalog: &Catalog, short_names: ShortNames) -> Self {
        let summaries = catalog.elections().map(|election| Arc::new(election.summary().clone()));
        let mut contests: Vec<Arc<Contest>> =
            summaries.chain(catalog.contests_in(RegionCode::NATION).into_iter().cloned()).collect();
        contests.sort_by_cached_key(|contest| {
            api_contract::dto::catalog::default_rank(contest.region(), &contest.kind)
        });
        let ballots = contests.into_iter().map(|contest| {
            // Index a party only under the election as a whole. Otherwise a search would return the party once per
            // constituency.
            let constituency = catalog.election_of(&contest.id).is_some();
            let mut names = String::new();
            for (position, option) in contest.options.iter().enumerate() {
                if !(constituency && option.is_party()) {
                    push_name(&mut names, option);
                }
                if let Some(short_name) = short_names.get(&(contest.id, position)) {
                    names.extend([" ", &words(short_name).join(" "), " "]);
                }
                names.push('\n');
            }
            (contest, names.into_boxed_str())
        });
        let ballots = ballots.collect();
        Self { version: catalog.version(), short_names, ballots }
    }

    /// Finds options by name. Each query word must be a prefix of a word in the name. Names in which all query words
    /// match as whole words come first.
    pub(super) fn find(&self, text: &str, limit: usize) -> Vec<OptionResult> {
        let mut query = words(text);
        query.truncate(WORDS_MAX);
        query.sort_by_key(|word| std::cmp::Reverse(word.len()));
        if query.first().is_none_or(|longest| longest.len() < LETTERS_MIN) {
            return Vec::new();
        }
        let whole: Vec<String> = query.iter().map(|word| format!(" {word} ")).collect();
        let prefixes: Vec<String> = query.iter().map(|word| format!(" {word}")).collect();
        let finder = Finder::new(prefixes.first().map_or("", String::as_str));
        let (mut exact, mut partial) = (Vec::new(), Vec::new());
        let hits = self.ballots.iter().flat_map(|(contest, names)| {
            finder.find_iter(names.as_bytes()).filter_map(move |offset| {
                let start = names.get(..offset)?.rfind('\n').map_or(0, |end| end + 1);
                let (before, rest) = names.split_at_checked(start)?;
                Some((contest, before, rest.lines().next()?))
            })
        });
        for (contest, before, line) in hits.filter(|(_, _, line)| has_all(line, &prefixes)) {
            let list = if has_all(line, &whole) { &mut exact } else { &mut partial };
            if list.len() < limit {
                // A name that contains the word twice matches twice, so skip the duplicate.
                let found =
                    self.result(contest, before.lines().count()).filter(|found| list.last() != Some(found));
                list.extend(found);
            }
            if exact.len() >= limit {
                break;
            }
        }
        exact.into_iter().chain(partial).take(limit).collect()
    }

    fn result(&self, contest: &Contest, position: usize) -> Option<OptionResult> {
        let choice = ballot(&contest.options).into_iter().find(|choice| choice.position == position)?;
        let option = choice.option;
        Some(OptionResult {
            kind: if option.is_party() { "party" } else { "candidate" }.to_owned(),
            id: option.id.clone(),
            number: choice.number(),
            name: option.name.clone(),
            short_name: self.short_names.get(&(contest.id, position)).cloned(),
            party: option.party.clone().filter(|_| !option.is_party()),
            contest: contest.id.to_string(),
            contest_name: contest.name.clone(),
            region: contest.region().to_string(),
        })
    }
}

/// Reads the chosen short names. A derived one needs no entry: its words are in the full name.
pub(super) fn short_names(view: &dyn StateView) -> Result<ShortNames, ReadError> {
    let mut names = ShortNames::new();
    for contest in view.catalog().contests_in(RegionCode::NATION) {
        for profile in view.profiles(&contest.id)?.iter() {
            let position = contest.options.iter().position(|option| profile.describes(option));
            names.extend(position.map(|position| (contest.id, position)).zip(profile.short_name.clone()));
        }
    }
    Ok(names)
}

fn push_name(names: &mut String, option: &ContestOption) {
    let words = words(&option.name);
    names.extend([" ", &words.join(" "), " "]);
    if option.is_party() {
        // Many parties are known by their initials.
        names.extend(words.iter().filter_map(|word| word.get(..1)).chain([" "]));
        names.extend([&self::words(party_name(&option.name)).join(" "), " "]);
    }
}

fn has_all(text: &str, parts: &[String]) -> bool {
    parts.iter().all(|part| text.contains(part.as_str()))
}
