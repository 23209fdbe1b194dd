//! Search for regions, stations, constituencies, parties and candidates by name.
//!
//! A search runs on an in-memory index and reads only its results from the store. Its cost is bounded for any input,
//! and all nodes with the same master data return the same results.
//!
//! The order of the matches does not depend on how many the caller wants, so its pages fit together. A station is found by its village and number.

mod aliases;
mod candidates;
mod constituencies;
mod gazetteer;
mod lexicon;
mod query;
mod ranking;

#[cfg(test)]
mod tests;

use std::net::IpAddr;
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use api_contract::dto::search::SearchPage;
use api_contract::error::Problem;
use api_contract::limits::{LIST_MAX, SEARCHERS_MAX, SEARCHES_MAX, SEARCHES_PER_ADDRESS_MAX};
use api_reads::blocking::BlockingPool;
use api_reads::ports::{Queries, ReadError, StateView};
use api_reads::search::SearchMatch;
use api_reads::slots::SlotPool;
use arc_swap::{ArcSwap, ArcSwapOption};
use candidates::Candidates;
use constituencies::Constituencies;
use gazetteer::Gazetteer;
use query::{Query, STATION_NUMBERS};
use tally::region::{Level, RegionCode, StationCode};
use tokio::sync::watch;
use tokio::time::Instant;

/// The pause between index rebuilds, as a multiple of the last build's duration. The pause is clamped between
/// `REST_MIN` and `REST_MAX`. Master data arrives in many batches, and a rebuild after each batch would starve the
/// node's other work.
const REST_FACTOR: u32 = 10;
const REST_MIN: Duration = Duration::from_millis(100);
const REST_MAX: Duration = Duration::from_secs(5);
/// The pause between attempts to build the index while the node refuses to serve its state.
const RETRY_INTERVAL: Duration = Duration::from_millis(100);
/// Maximum number of villages that are searched for the station number in a query.
const VILLAGES_MAX: usize = 200;

/// The number of search terms in a query. For the fuzz targets.
pub fn words_of(text: &str) -> usize {
    Query::read(text).words.len()
}

/// The regions and stations that match a query.
struct Places {
    matches: Vec<SearchMatch>,
    /// Says that the best matching villages lack the query's station.
    notice: Option<String>,
}

impl Gazetteer {
    /// Returns up to `limit` best matches. Stations are looked up in the view.
    fn find(&self, view: &dyn StateView, text: &str, limit: usize) -> Result<Places, ReadError> {
        let query = Query::read(text);
        if let Some(code) = &query.code {
            return Ok(Places { matches: find_by_code(view, code)?, notice: None });
        }
        let regions = ranking::regions(self, &query, LIST_MAX);
        let numbered = query.with_number_in_name(text).map(|query| ranking::numbered(self, &query, LIST_MAX));
        let numbered = numbered.unwrap_or_default();
        let stations =
            query.station.map(|number| find_stations(view, &regions, number, limit)).transpose()?;
        let (stations, notice) = stations.map(|found| (found.matches, found.notice)).unwrap_or_default();
        let others = regions.iter().map(|(_, region)| region).filter(|region| !numbered.contains(region));
        let first = numbered.iter().copied().map(SearchMatch::Region);
        let matches = first.chain(stations).chain(others.copied().map(SearchMatch::Region));
        Ok(Places { matches: matches.take(limit).collect(), notice: notice.filter(|_| numbered.is_empty()) })
    }
}

/// Finds up to `limit` stations with this number in the villages among the ranked `regions`.
fn find_stations(
    view: &dyn StateView,
    regions: &[(u32, RegionCode)],
    number: u32,
    limit: usize,
) -> Result<Places, ReadError> {
    let villages = regions.iter().filter(|(_, region)| region.level() == Level::Village);
    let (mut matches, mut best_score) = (Vec::new(), 0);
    for (score, village) in villages.clone().take(VILLAGES_MAX) {
        if matches.len() >= limit || !STATION_NUMBERS.contains(&number) {
            break;
        }
        let code = StationCode::new(village.number() * 1_000 + u64::from(number));
        let station = code.map(|code| view.station(code)).transpose()?.flatten();
        if let Some(station) = station.filter(|station| station.withdrawal.is_none()) {
            matches.push(SearchMatch::Station(station.code));
            best_score = best_score.max(*score);
        }
    }
    let lacking = villages.take(1).find(|(score, _)| *score > best_score);
    let village = lacking.map(|(_, village)| view.region(*village)).transpose()?.flatten();
    let notice = village.map(|village| format!("TPS {number} tidak terdaftar di {}.", village.name));
    Ok(Places { matches, notice })
}

fn find_by_code(view: &dyn StateView, code: &str) -> Result<Vec<SearchMatch>, ReadError> {
    let mut found = Vec::new();
    if let Some(code) = RegionCode::parse(code)
        && view.region(code)?.is_some()
    {
        found.push(SearchMatch::Region(code));
    }
    if let Some(code) = StationCode::parse(code)
        && view.station(code)?.is_some()
    {
        found.push(SearchMatch::Station(code));
    }
    Ok(found)
}

/// A node's search index, rebuilt when master data changes.
pub struct Search {
    gazetteer: ArcSwapOption<Gazetteer>,
    candidates: ArcSwap<Candidates>,
    constituencies: ArcSwap<Constituencies>,
    pool: BlockingPool,
}

pub struct Outcome {
    pub view: Arc<dyn StateView>,
    /// The matches; `None` until the index is built.
    pub found: Option<SearchPage>,
}

impl Default for Search {
    fn default() -> Self {
        let places = SlotPool::new(SEARCHES_MAX, SEARCHES_PER_ADDRESS_MAX);
        Self {
            gazetteer: ArcSwapOption::empty(),
            candidates: ArcSwap::default(),
            constituencies: ArcSwap::default(),
            pool: BlockingPool::new(places, SEARCHERS_MAX),
        }
    }
}

impl Search {
    /// Searches on a blocking thread, since a search can take milliseconds. Concurrent searches are limited, in total
    /// and per client `address`. Each list of the result has the matches at the positions `wanted`.
    pub async fn find(
        &self,
        view: Arc<dyn StateView>,
        text: String,
        wanted: Range<usize>,
        address: IpAddr,
    ) -> Result<Outcome, Problem> {
        let Some(names) = self.gazetteer.load_full() else { return Ok(Outcome { view, found: None }) };
        let (candidates, constituencies) = (self.candidates.load_full(), self.constituencies.load_full());
        let found = self.pool.run(address, move || {
            let Places { matches, notice } = names.find(&*view, &text, wanted.end)?;
            let matches: Vec<SearchMatch> = matches.into_iter().skip(wanted.start).collect();
            let mut constituencies = constituencies.find(&text).peekable();
            // The number in "jawa barat 1" names a constituency, not a station.
            let notice = notice.filter(|_| constituencies.peek().is_none());
            let found = Some(SearchPage {
                options: candidates.find(&text, wanted.end).into_iter().skip(wanted.start).collect(),
                constituencies: constituencies.take(wanted.end).skip(wanted.start).cloned().collect(),
                notice,
                ..api_reads::search::page(&*view, &matches)?
            });
            Ok::<_, ReadError>(Outcome { view, found })
        });
        Ok(found.await??)
    }

    /// Builds the index and rebuilds it whenever `changed` fires, until the sender is dropped.
    pub async fn run(self: Arc<Self>, queries: Arc<dyn Queries>, mut changed: watch::Receiver<u64>) {
        loop {
            changed.mark_unchanged();
            let began = Instant::now();
            let (own, source) = (Arc::clone(&self), Arc::clone(&queries));
            // This reads a hundred thousand rows, so it runs on a blocking thread.
            let failure = match tokio::task::spawn_blocking(move || own.read(&*source)).await {
                Ok(Ok(())) => None,
                // The node is not a member yet, or is quarantined. Retry soon: without an index, searches get 503.
                Ok(Err(ReadError::Stale | ReadError::Quarantined)) => {
                    tokio::time::sleep(RETRY_INTERVAL).await;
                    if changed.has_changed().is_err() {
                        return;
                    }
                    continue;
                }
                Ok(Err(error)) => Some(error.to_string()),
                Err(error) => Some(error.to_string()),
            };
            let whole = failure.is_none();
            if let Some(error) = failure {
                tracing::warn!(error, "cannot build the search index");
            }
            let rest = (began.elapsed() * REST_FACTOR).clamp(REST_MIN, REST_MAX);
            tokio::time::sleep(if whole { rest } else { REST_MAX }).await;
            if whole && changed.changed().await.is_err() {
                return;
            }
        }
    }

    /// Builds the index from the current state.
    pub(crate) fn read(&self, queries: &dyn Queries) -> Result<(), ReadError> {
        let view = queries.local()?;
        let (known, short_names) = (self.candidates.load_full(), candidates::short_names(&*view)?);
        if known.version != view.catalog().version() || known.short_names != short_names {
            self.candidates.store(Arc::new(Candidates::read(view.catalog(), short_names)));
            self.constituencies.store(Arc::new(Constituencies::read(view.catalog())));
        }
        let gazetteer = Gazetteer::read(&*view)?;
        tracing::debug!(regions = gazetteer.len(), bytes = gazetteer.size(), "search index built");
        // A node that has just started may have no state until it has replayed its log. So an empty search index counts
        // as not built yet.
        if gazetteer.len() == 0 {
            return Ok(());
        }
        self.gazetteer.store(Some(Arc::new(gazetteer)));
        Ok(())
    }
}
