//! Compares one published page with the recount.
//!
//! Invariant: the caller passes a recount of all log entries up to the page's log index, and of no later entry. This
//! requirement applies only to the stations in the page's region.
#![warn(clippy::arithmetic_side_effects)]

use std::collections::BTreeSet;

use api_contract::dto::results::{FigureForms, ResultShare, ResultShares};
use node_setup::text;
use tally::contest::Contest;
use tally::election::{Catalog, Kind};
use tally::ids::ContestId;
use tally::region::RegionCode;

use super::ballots::Ballots;
use super::finding::{Difference, FindingKind, Findings, Mismatch};
use super::html;
use super::pages::{Content, FORMS, Numbers, Page, RowPlace, Rows, form_counts};
use super::replay::{RegionLog, Replay};

const COUNTED: &str = "counted_votes.";

/// Returns the log's data for a region's page: one item for each contest whose votes the page includes.
pub fn region_logs(
    replay: &Replay,
    catalog: &Catalog,
    (contest, region): (ContestId, RegionCode),
) -> Vec<RegionLog> {
    let Some(election) = catalog.election(&contest) else { return vec![replay.region(contest, region)] };
    election.constituencies_in(region).iter().map(|part| replay.region(part.contest.id, region)).collect()
}

/// Whether a station in the page's region has a log entry that is newer than the page's index.
pub fn is_outdated(page: &Page, catalog: &Catalog, replay: &Replay) -> bool {
    region_logs(replay, catalog, (page.contest, page.region)).iter().any(|log| log.index > page.index)
}

fn overflow() -> Mismatch {
    (
        FindingKind::Total,
        text!("jumlah suara dalam log terlalu besar", "the sum of the log's votes is too large"),
    )
}

/// Fails if the sum of the votes overflows `u64`, so that later code can add them without checks.
fn summable(numbers: Numbers) -> Result<Numbers, Mismatch> {
    let fits = |votes: &[u64]| votes.iter().copied().try_fold(0, u64::checked_add).is_some();
    if fits(&numbers.votes) && fits(numbers.counted()) { Ok(numbers) } else { Err(overflow()) }
}

/// The recounted numbers for one row of a page. For an election, the votes of its constituencies are summed by party.
fn recounted(
    replay: &mut Replay,
    ballots: &Ballots,
    contest: ContestId,
    place: RowPlace,
) -> Result<Numbers, Mismatch> {
    let counted = |contest: &Contest, votes: &[u64]| contest.counted_votes(votes.iter().copied());
    let Some(election) = ballots.catalog.election(&contest) else {
        let numbers = summable(replay.numbers(contest, place))?;
        let marked = ballots.contest(contest).filter(|contest| contest.has_disqualified());
        return summable(Numbers {
            counted: marked.map(|contest| counted(contest, &numbers.votes)),
            ..numbers
        });
    };
    let region = match place {
        RowPlace::Region(region) => region,
        RowPlace::Station(station) => station.village(),
    };
    let (parts, zeros) = (election.constituencies_in(region), vec![0; election.summary().options.len()]);
    let is_marked = parts.iter().any(|part| part.contest.has_disqualified());
    let mut sums = Numbers { counted: is_marked.then(|| zeros.clone()), votes: zeros, ..Numbers::default() };
    for part in parts {
        let Numbers { fields, votes, shares, .. } = summable(replay.numbers(part.contest.id, place))?;
        let counted = sums.counted.iter_mut().flatten().zip(part.by_party(counted(&part.contest, &votes)));
        let parties = sums.votes.iter_mut().zip(part.by_party(votes));
        for (sum, number) in sums.fields.iter_mut().zip(fields).chain(parties).chain(counted) {
            *sum = sum.checked_add(number).ok_or_else(overflow)?;
        }
        sums.shares.add(shares);
    }
    summable(sums)
}

/// Pairs each option's label with its votes. Parties are labelled and sorted by ballot number, not by identifier. A
/// party's identifier has a suffix that depends on the order in which the contests were defined. That order is not
/// public.
fn label_votes<'p>(options: &[&'p str], votes: &[u64], by_party: bool) -> Vec<(&'p str, u64)> {
    let name = |id: &'p str| id.split_once('_').filter(|_| by_party).map_or(id, |(number, _)| number);
    let votes = votes.iter().copied().chain(std::iter::repeat(0));
    let mut labelled: Vec<_> = options.iter().copied().map(name).zip(votes).collect();
    if by_party {
        labelled.sort_unstable();
    }
    labelled
}

/// Pairs the bases and the percentages that a row states with the recounted ones. Each pair has its field's prefix and
/// name.
fn bases(
    published: &Numbers,
    shares: Option<&ResultShares>,
    recounted: &Numbers,
) -> Vec<(&'static str, &'static str, (u64, u64))> {
    let counted = recounted.counted_forms();
    let forms = form_counts(FigureForms::of(&recounted.shares, counted), counted);
    let forms = published.stated_forms.into_iter().flatten().zip(forms);
    let mut pairs: Vec<_> = FORMS.into_iter().zip(forms).map(|(name, pair)| ("forms.", name, pair)).collect();
    if let Some(shown) = shares {
        let own = ResultShares::of(&recounted.shares);
        let numbers = |share: ResultShare| [share.part, share.whole, share.forms];
        for (prefix, shown, own) in
            [("shares.turnout.", shown.turnout, own.turnout), ("shares.invalid.", shown.invalid, own.invalid)]
        {
            let named =
                ["part", "whole", "forms"].into_iter().zip(numbers(shown).into_iter().zip(numbers(own)));
            pairs.extend(named.map(|(name, pair)| (prefix, name, pair)));
        }
    }
    pairs
}

fn compare_json(page: &Page, rows: &Rows, ballots: &Ballots, replay: &mut Replay, findings: &mut Findings) {
    let catalog = &ballots.catalog;
    let is_election_id = Kind::of(page.contest.as_str()).is_some();
    let shown: Vec<&str> = rows.options.iter().map(String::as_str).collect();
    let summary = catalog.election(&page.contest).map(|election| &election.summary().options);
    let parties: Option<Vec<&str>> = summary.map(|parties| parties.iter().map(|of| of.id.as_str()).collect());
    let has_same_options = match &parties {
        Some(parties) => {
            shown.len() == parties.len() && shown.iter().collect::<BTreeSet<_>>() == parties.iter().collect()
        }
        // A contest's options can change until its first form arrives, so compare them only if it has a form.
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
        let recounted = match recounted(replay, ballots, page.contest, place) {
            Ok(numbers) => numbers,
            Err(mismatch) => return findings.fault(&page.path(), mismatch),
        };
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
            // An election's sums and the votes left after disqualifications depend on the list of contests. That list
            // may have changed since the page was rendered. So a difference in these numbers does not prove a fault.
            findings.is_certain |= !is_election_id && prefix != COUNTED;
        };
        for (field, numbers) in
            place.fields().into_iter().zip(published.fields.into_iter().zip(recounted.fields))
        {
            record("", field, numbers);
        }
        let shares = rows.shares.as_deref().filter(|_| place == RowPlace::Region(page.region));
        for (prefix, name, numbers) in bases(&published, shares, &recounted) {
            record(prefix, name, numbers);
        }
        let is_marked = published.counted.is_some() || recounted.counted.is_some();
        let counted = is_marked.then(|| (COUNTED, published.counted(), recounted.counted()));
        let lists =
            [("votes.", published.votes.as_slice(), recounted.votes.as_slice())].into_iter().chain(counted);
        for (prefix, published, recounted) in lists.filter(|_| has_same_options) {
            let recounted = label_votes(parties.as_ref().unwrap_or(&shown), recounted, parties.is_some());
            for ((name, published), (_, recounted)) in
                label_votes(&shown, published, parties.is_some()).into_iter().zip(recounted)
            {
                record(prefix, name, (published, recounted));
            }
        }
    }
}

/// Compares a page with the recount, and records what differs. `is_rehearsal` is true if the log belongs to a
/// rehearsal.
pub(crate) fn compare(
    page: &Page,
    ballots: &Ballots,
    replay: &mut Replay,
    is_rehearsal: bool,
    findings: &mut Findings,
) {
    // The log of a rehearsal begins with the real forms of closed contests.
    let is_closed = ballots.contest(page.contest).is_some_and(|contest| contest.status.retired);
    if page.is_rehearsal != is_rehearsal && page.index > 0 && (page.is_rehearsal || !is_closed) {
        let path = page.path();
        if page.is_rehearsal {
            // Not a fault: a cache may still serve a page from a rehearsal after that rehearsal's log was removed.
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
        Content::Json(rows) => compare_json(page, rows, ballots, replay, findings),
        Content::Html { path, text } => {
            let numbers = |contest, region| recounted(replay, ballots, contest, RowPlace::Region(region));
            let result = match ballots.contest(page.contest) {
                Some(contest) => html::compare(
                    text,
                    contest,
                    ballots.labels(contest),
                    catalog.election(&page.contest),
                    page.region,
                    numbers,
                ),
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
