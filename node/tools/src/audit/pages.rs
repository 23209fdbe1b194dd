//! Collects the published totals, so that each can be compared when the recount reaches its log index.
//!
//! Invariant: the walk only descends to a region's own children, so it ends. Numbers are kept as varints, because the
//! pages of a general election have millions of rows.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use api_contract::dto::results::{ResultChild, ResultsPage, Totals};
use futures_util::{StreamExt as _, stream};
use node_setup::text;
use tally::ids::ContestId;
use tally::region::{Level, RegionCode, StationCode};

use super::ballots::Ballots;
use super::finding::{AuditError, Finding, FindingKind};
use super::site::{IN_FLIGHT_MAX, Site};

/// The numbers of a row before its votes.
pub(crate) const FIELDS: [&str; 7] =
    ["reported", "held", "valid", "invalid", "total", "registered", "turnout"];
/// Most pages of one walk. A general election has less than a million.
const PAGES_MAX: usize = 4_000_000;
/// Pages of a sample at each level.
const SAMPLE_PAGES: usize = 48;

/// The subject of a row.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub(crate) enum RowPlace {
    Region(RegionCode),
    Station(StationCode),
}

/// One page of results.
#[derive(Clone, Debug, Eq, PartialEq)]
pub(crate) struct Page {
    /// The position of its site in the caller's list.
    pub(crate) site: usize,
    /// A contest or an election.
    pub(crate) contest: ContestId,
    pub(crate) region: RegionCode,
    /// The log index that the page names.
    pub(crate) index: u64,
    pub(crate) options: Arc<[String]>,
    /// For the region and then each child: its code, [`FIELDS`], and the votes of each option.
    rows: Box<[u8]>,
}

fn push_varint(bytes: &mut Vec<u8>, mut number: u64) {
    while number >= 0x80 {
        let [low, ..] = number.to_le_bytes();
        bytes.push(low | 0x80);
        number >>= 7;
    }
    let [low, ..] = number.to_le_bytes();
    bytes.push(low);
}

fn push_row(rows: &mut Vec<u8>, start: [u64; 3], totals: Option<&Totals>, options: &[String]) -> Option<()> {
    let numbers = totals.map_or([0; 5], |of| [of.valid, of.invalid, of.total, of.registered, of.turnout]);
    let votes = totals.map(|totals| totals.votes.0.as_slice());
    votes.is_none_or(|votes| votes.iter().map(|(option, _)| option).eq(options)).then_some(())?;
    let votes = (0..options.len()).map(|place| votes.and_then(|votes| votes.get(place)).map_or(0, |of| of.1));
    for number in start.into_iter().chain(numbers).chain(votes) {
        push_varint(rows, number);
    }
    Some(())
}

/// The rows of a page and its child regions; `None` if a row is not of a child, or has other options.
fn rows_of(page: &ResultsPage, region: RegionCode, options: &[String]) -> Option<(Vec<u8>, Vec<RegionCode>)> {
    let (mut rows, mut children) = (Vec::new(), Vec::new());
    let own = [region.number(), page.progress.reported, page.progress.held];
    push_row(&mut rows, own, Some(&page.totals), options)?;
    for child in &page.children {
        match child {
            ResultChild::Region(line) => {
                let code = RegionCode::parse(&line.code).filter(|code| code.parent() == Some(region))?;
                let start = [code.number(), line.progress.reported, line.progress.held];
                push_row(&mut rows, start, Some(&line.totals), options)?;
                children.push(code);
            }
            ResultChild::Station(line) => {
                let code = StationCode::parse(&line.code).filter(|code| code.village() == region)?;
                let start = [code.number(), (line.state != "absent").into(), (line.state == "held").into()];
                push_row(&mut rows, start, line.totals.as_ref(), options)?;
            }
        }
    }
    Some((rows, children))
}

impl Page {
    /// Each row: its place, then [`FIELDS`] and the votes.
    pub(crate) fn rows(&self) -> Vec<(RowPlace, Vec<u64>)> {
        let varint = |bytes: &[u8]| bytes.iter().rev().fold(0, |sum, byte| sum << 7 | u64::from(byte & 0x7f));
        let numbers: Vec<u64> = self.rows.split_inclusive(|byte| *byte < 0x80).map(varint).collect();
        let width = self.options.len().saturating_add(FIELDS.len()).saturating_add(1);
        let row = |(position, row): (usize, &[u64])| {
            let (code, numbers) = row.split_first()?;
            let place = match self.region.child_level() {
                _ if position == 0 => RowPlace::Region(self.region),
                Some(level) => RowPlace::Region(RegionCode::new(level, *code)?),
                None => RowPlace::Station(StationCode::new(*code)?),
            };
            Some((place, numbers.to_vec()))
        };
        numbers.chunks(width).enumerate().filter_map(row).collect()
    }
}

/// Which pages to collect.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Selection {
    /// All down to this level.
    DownTo(Level),
    /// The top page of each election and single contest, and a random sample of the others.
    Sample,
}

/// Keeps a random sample.
fn sample<T>(items: &mut Vec<T>) {
    items.sort_by_cached_key(|_| getrandom::u64().unwrap_or_default());
    items.truncate(SAMPLE_PAGES);
}

/// Fetches a site's pages of results, level by level. A page that the site does not have is skipped with all below it.
pub(crate) async fn collect(
    (position, site): (usize, &Site),
    ballots: &Ballots,
    selection: Selection,
    progress: impl Fn(),
) -> Result<Vec<Page>, AuditError> {
    let mut wave = ballots.constituencies();
    if matches!(selection, Selection::Sample) {
        sample(&mut wave);
    }
    wave.extend(ballots.headlines());
    let mut pages = Vec::new();
    let mut option_lists: BTreeMap<ContestId, Arc<[String]>> = BTreeMap::new();
    while !wave.is_empty() {
        let mut next = BTreeSet::new();
        let fetch = async |(contest, region): (ContestId, RegionCode)| {
            let path = format!("/api/v1/results/{contest}/{region}");
            (contest, region, site.get(&path).await, path)
        };
        let mut responses = stream::iter(wave).map(fetch).buffered(IN_FLIGHT_MAX);
        while let Some((contest, region, body, path)) = responses.next().await {
            let Some(body) = body? else { continue };
            let malformed = || {
                let text =
                    text!("{path} bukan halaman hasil wilayah ini", "{path} is not this region's results");
                Finding::new(FindingKind::Total, site.name(), text)
            };
            let page: ResultsPage = serde_json::from_slice(&body).map_err(|_| malformed())?;
            let names = || page.totals.votes.0.iter().map(|(option, _)| option);
            let known = option_lists.get(&contest).filter(|known| known.iter().eq(names())).cloned();
            let options = known.unwrap_or_else(|| names().cloned().collect());
            option_lists.insert(contest, Arc::clone(&options));
            let (rows, children) = rows_of(&page, region, &options).ok_or_else(malformed)?;
            next.extend(children.into_iter().map(|child| (contest, child)));
            if pages.len().saturating_add(next.len()) > PAGES_MAX {
                return Err(malformed().into());
            }
            let (index, rows) = (page.as_of.index, rows.into());
            pages.push(Page { site: position, contest, region, index, options, rows });
            progress();
        }
        wave = next.into_iter().collect();
        match selection {
            Selection::DownTo(level) => wave.retain(|(_, region)| region.level() <= level),
            Selection::Sample => sample(&mut wave),
        }
    }
    Ok(pages)
}
