//! Sirekap's `hhcd` files, which hold sums by constituency, and Sirekap's JSON keys for constituencies and candidates.
//!
//! Invariant: a candidate has the same key in all files. The key is a number that is unique within the election.

use std::borrow::Cow;
use std::collections::BTreeMap;

use api_contract::dto::form::Votes;
use serde_json::{Map, Value};
use tally::contest::{Contest, ContestOption};
use tally::election::{Constituency, Election};
use tally::ids::ContestId;
use tally::region::RegionCode;

use super::fields::{entry, sums_file, with_percent};
use crate::elections;
use crate::ports::{ReadError, StateView};
use crate::standing::{Outlet, Standing};

/// The number in a constituency code. Both `3201` and its replacement `3201-psu` give 3201. `None` if the number has a
/// leading zero.
pub(super) fn code_number(code: &str) -> Option<u64> {
    let digits = code.split('-').next()?;
    digits.parse().ok().filter(|number: &u64| number.to_string() == digits)
}

/// A constituency's code, as text and as a number: 3201 for `pdpr-3201`. `None` if the contest's ID has another format.
pub(super) fn code_of(contest: &Contest) -> Option<(&str, u64)> {
    let code = contest.id.as_str().strip_prefix(&contest.kind)?.strip_prefix('-')?;
    Some((code, code_number(code)?))
}

/// A candidate's key: the constituency's number, then the candidate's position in four digits. If the contest's ID
/// contains no constituency code, the key is the option's ID.
pub(super) fn candidate_key(contest: &Contest, position: usize) -> String {
    match code_of(contest) {
        Some((_, number)) => format!("{number}{position:04}"),
        None => contest.options.get(position).map(|option| option.id.clone()).unwrap_or_default(),
    }
}

/// Finds the candidates for an election without parties, such as the DPD. If `contest` has options of its own, it is
/// returned unchanged. Otherwise the result is the election's only constituency in the region, with Sirekap's candidate
/// keys as option IDs. If the region does not have exactly one constituency, the result has no options.
pub(super) fn with_candidates<'c>(
    view: &dyn StateView,
    contest: &'c Contest,
    region: RegionCode,
) -> Cow<'c, Contest> {
    if !contest.options.is_empty() {
        return Cow::Borrowed(contest);
    }
    let only = elections::narrowed(view, contest, region);
    let keyed = |(position, option): (usize, &ContestOption)| ContestOption {
        id: candidate_key(only, position),
        ..option.clone()
    };
    Cow::Owned(Contest { options: only.options.iter().enumerate().map(keyed).collect(), ..only.clone() })
}

/// Groups a constituency's options by the ID of their party. Each option comes with its position in the contest.
pub(super) fn party_lists<'e>(
    election: &'e Election,
    constituency: &'e Constituency,
) -> BTreeMap<&'e str, Vec<(usize, &'e ContestOption)>> {
    let mut lists: BTreeMap<&str, Vec<_>> = BTreeMap::new();
    for (entry, party) in constituency.contest.options.iter().enumerate().zip(constituency.parties()) {
        if let Some(party) = election.summary().options.get(*party) {
            lists.entry(&party.id).or_default().push(entry);
        }
    }
    lists
}

/// The votes of one party in a constituency or at a station.
pub(super) struct PartyVotes {
    total: u64,
    /// Votes for the party itself, not for one of its candidates.
    own: u64,
    pub(super) candidates: Map<String, Value>,
}

impl PartyVotes {
    pub(super) fn sums(&self) -> Map<String, Value> {
        let sums = [("jml_suara_total", self.total), ("jml_suara_partai", self.own)];
        sums.into_iter().map(|(name, votes)| (name.to_owned(), Value::from(votes))).collect()
    }
}

pub(super) fn by_party(
    election: &Election,
    constituency: &Constituency,
    all: &Votes,
) -> Vec<(String, PartyVotes)> {
    let lists = party_lists(election, constituency).into_iter().map(|(party, options)| {
        let (mut total, mut own, mut candidates) = (0_u64, 0_u64, Map::new());
        for (position, option) in options {
            let votes = all.at(position);
            total += votes;
            if option.is_party() {
                own += votes;
            } else {
                candidates.insert(candidate_key(&constituency.contest, position), Value::from(votes));
            }
        }
        (party.to_owned(), PartyVotes { total, own, candidates })
    });
    lists.collect()
}

/// The votes by party, omitting parties that are on no ballot in the region.
pub(super) fn party_votes(election: &Election, region: RegionCode, all: &Votes) -> Map<String, Value> {
    let parts = election.constituencies_in(region);
    let running =
        all.0.iter().enumerate().filter(|(position, _)| parts.iter().any(|part| part.has_party(*position)));
    running.map(|(_, (party, votes))| (party.clone(), Value::from(*votes))).collect()
}

fn chart(parties: &[(String, PartyVotes)]) -> Map<String, Value> {
    parties.iter().map(|(party, votes)| (party.clone(), Value::from(votes.total))).collect()
}

/// Builds the Sirekap file for a council. Its table has an entry for each constituency.
pub(super) fn council(
    view: &dyn StateView,
    id: ContestId,
    region: RegionCode,
) -> Result<Option<Value>, ReadError> {
    let Some(election) = view.catalog().election(&id) else { return Ok(None) };
    let read = |contest: &Contest| Standing::read(view, Outlet::SirekapConstituency, contest, region);
    let Some(standing) = read(election.summary())? else { return Ok(None) };
    let mut table = Map::new();
    for part in election.constituencies_in(region) {
        let Some(own) = read(&part.contest)? else { continue };
        let key = code_of(&part.contest).map_or(part.contest.id.as_str(), |(code, _)| code).to_owned();
        let votes = own.count().on_forms().map(|votes| chart(&by_party(election, part, votes)));
        let line = with_percent(votes.unwrap_or_default(), own.progress());
        table.insert(key, entry(line, own.progress(), None));
    }
    let chart = standing.count().on_forms().map(|votes| party_votes(election, region, votes));
    Ok(Some(Value::Object(sums_file(&standing, chart.unwrap_or_default(), table))))
}

/// Builds the Sirekap file for a constituency. Its table has an entry for each party.
pub(super) fn sums(
    view: &dyn StateView,
    id: ContestId,
    council: RegionCode,
) -> Result<Option<Value>, ReadError> {
    let Some(election) = view.catalog().election_of(&id) else { return Ok(None) };
    let Some(part) = election.constituency(&id) else { return Ok(None) };
    let Some(standing) = Standing::read(view, Outlet::SirekapConstituency, &part.contest, council)? else {
        return Ok(None);
    };
    let parties =
        standing.count().on_forms().map(|votes| by_party(election, part, votes)).unwrap_or_default();
    let chart = with_percent(chart(&parties), standing.progress());
    let table = parties
        .into_iter()
        .map(|(party, votes)| (party, votes.sums().into_iter().chain(votes.candidates).collect()));
    Ok(Some(Value::Object(sums_file(&standing, chart, table.collect()))))
}
