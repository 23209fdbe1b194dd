//! Compares one published page with the recount.
//!
//! Invariant: the caller's recount holds exactly the entries below the page's region up to the page's log index.

use std::collections::BTreeSet;

use node_setup::text;
use tally::election::{Catalog, Kind};
use tally::ids::ContestId;
use tally::region::RegionCode;

use super::ballots::Ballots;
use super::finding::{Difference, FindingKind, Findings};
use super::html;
use super::pages::{Content, Numbers, Page, RowPlace, Rows};
use super::replay::{RegionLog, Replay};

/// What the log says about a region, for each contest whose forms a page adds up there.
pub(crate) fn region_logs(
    replay: &Replay,
    catalog: &Catalog,
    (contest, region): (ContestId, RegionCode),
) -> Vec<RegionLog> {
    let Some(election) = catalog.election(&contest) else { return vec![replay.region(contest, region)] };
    election.constituencies_in(region).iter().map(|part| replay.region(part.contest.id, region)).collect()
}

/// Whether the recount has an entry below the page's region after the page's index.
pub(crate) fn is_outdated(page: &Page, catalog: &Catalog, replay: &Replay) -> bool {
    region_logs(replay, catalog, (page.contest, page.region)).iter().any(|log| log.index > page.index)
}

/// The numbers of a row. An election has the votes of its parties.
fn recounted(replay: &mut Replay, catalog: &Catalog, contest: ContestId, place: RowPlace) -> Numbers {
    let Some(election) = catalog.election(&contest) else { return replay.numbers(contest, place) };
    let region = match place {
        RowPlace::Region(region) => region,
        RowPlace::Station(station) => station.village(),
    };
    let mut sums = Numbers { votes: vec![0; election.summary().options.len()], ..Numbers::default() };
    for part in election.constituencies_in(region) {
        let Numbers { fields, votes } = replay.numbers(part.contest.id, place);
        let parties = sums.votes.iter_mut().zip(part.by_party(votes));
        for (sum, number) in sums.fields.iter_mut().zip(fields).chain(parties) {
            *sum += number;
        }
    }
    sums
}

/// Votes by ballot number, in order. The suffix of a party's identifier depends on the order in which contests were
/// defined, which is not public.
fn by_ballot_number<'p>(parties: &[&'p str], numbers: &Numbers) -> Vec<(&'p str, u64)> {
    let number = |party: &'p str| party.split_once('_').map_or(party, |(number, _)| number);
    let mut votes: Vec<_> = parties
        .iter()
        .enumerate()
        .map(|(position, party)| (number(party), numbers.votes_at(position)))
        .collect();
    votes.sort_unstable();
    votes
}

fn compare_json(page: &Page, rows: &Rows, catalog: &Catalog, replay: &mut Replay, findings: &mut Findings) {
    let is_election_id = Kind::of(page.contest.as_str()).is_some();
    let shown: Vec<&str> = rows.options.iter().map(String::as_str).collect();
    let summary = catalog.election(&page.contest).map(|election| &election.summary().options);
    let parties: Option<Vec<&str>> = summary.map(|parties| parties.iter().map(|of| of.id.as_str()).collect());
    let has_same_options = match &parties {
        Some(parties) => {
            shown.len() == parties.len() && shown.iter().collect::<BTreeSet<_>>() == parties.iter().collect()
        }
        // Options can change until a contest has a form.
        None => {
            replay.region(page.contest, RegionCode::NATION).index == 0
                || replay.options(page.contest) == &*rows.options
        }
    };
    if !has_same_options {
        let text =
            text!("pilihannya bukan pilihan pemilihan ini", "its options are not those of its contest");
        findings.fault(&page.path(), (FindingKind::Ambiguous, text));
    }
    for (place, published) in rows.decode(page.region) {
        let recounted = recounted(replay, catalog, page.contest, place);
        let mut record = |prefix: &str, name: &str, (published, recounted): (u64, u64)| {
            if published == recounted {
                return;
            }
            let region = match place {
                RowPlace::Region(region) => region.to_string(),
                RowPlace::Station(station) => station.to_string(),
            };
            let field = format!("{prefix}{name}").replace(char::is_control, " ");
            let (contest, index, page) = (page.contest.to_string(), page.index, page.region.to_string());
            findings.differ(Difference { contest, region, page, index, field, published, recounted });
            // The sums of an election depend on the list of contests.
            findings.is_certain |= !is_election_id;
        };
        for (field, numbers) in
            place.fields().into_iter().zip(published.fields.into_iter().zip(recounted.fields))
        {
            record("", field, numbers);
        }
        match &parties {
            _ if !has_same_options => {}
            Some(parties) => {
                let pairs = by_ballot_number(&shown, &published)
                    .into_iter()
                    .zip(by_ballot_number(parties, &recounted));
                for ((party, published), (_, recounted)) in pairs {
                    record("votes.", party, (published, recounted));
                }
            }
            None => {
                for (position, option) in shown.iter().enumerate() {
                    record("votes.", option, (published.votes_at(position), recounted.votes_at(position)));
                }
            }
        }
    }
}

/// Compares a page, and records what differs. `is_rehearsal` describes the log.
pub(crate) fn compare(
    page: &Page,
    ballots: &Ballots,
    (replay, is_rehearsal): (&mut Replay, bool),
    findings: &mut Findings,
) {
    if page.is_rehearsal != is_rehearsal && page.index > 0 {
        let path = page.path();
        if page.is_rehearsal {
            // A cache keeps it for a while, and the rehearsal's log is gone.
            findings.unsettled =
                Some(text!("{path} masih menampilkan gladi", "{path} still shows a rehearsal"));
        } else {
            let text = text!("angka gladi tidak ditandai", "the numbers of a rehearsal are not marked");
            findings.fault(&path, (FindingKind::Total, text));
        }
        return;
    }
    let catalog = &ballots.catalog;
    match &page.content {
        Content::Json(rows) => compare_json(page, rows, catalog, replay, findings),
        Content::Html { path, text } => {
            let numbers = |region| recounted(replay, catalog, page.contest, RowPlace::Region(region));
            let result = match ballots.contest(page.contest) {
                Some(contest) => {
                    html::compare(text, (contest, catalog.election(&page.contest)), page.region, numbers)
                }
                None => Err((
                    FindingKind::Missing,
                    text!("situs tidak menjelaskan pemilihan ini", "the site does not describe this contest"),
                )),
            };
            if let Err(mismatch) = result {
                findings.fault(path, mismatch);
            }
        }
    }
}
