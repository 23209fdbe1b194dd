//! The cache of rendered public pages, and the task that keeps it current.
//!
//! A cache hit touches only an atomic pointer, a map and reference counts: no lock, store, Raft or formatting. A cached
//! page matches the state at the log index in its response headers. Several times a second, a round checks the pages
//! whose rows were marked dirty in this round or the previous one and renders them again, most popular first.
//!
//! The top pages (nation and provinces) are always rendered. Any other page is rendered on demand and kept current
//! while it has readers. Without readers it is evicted at its next change, so an idle node does almost no rendering.

mod demand;
mod feeds;
mod front;
mod live;
mod poll_interval;
mod round;
mod snapshot;
mod source;
mod wire;

#[cfg(test)]
mod tests;

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU32, AtomicU64, Ordering};
use std::time::Duration;

use api_contract::limits::NEXT_POLL_MS;
use api_reads::elections;
use api_reads::ports::{ConfirmationTime, Queries, ReadError};
use arc_swap::ArcSwap;
use demand::Demand;
use feeds::Feeds;
use live::RequestIds;
use round::RoundState;
use snapshot::Snapshot;
use tally::ids::ContestId;
use tally::region::RegionCode;
use tokio::sync::watch;
use tokio::time::Instant;

use crate::web::Conditions;

pub use feeds::{Event, Follower};
pub use front::{Front, FrontBody};
pub use source::has_parameter;

/// Shortest time between two rounds.
const ROUND_INTERVAL: Duration = Duration::from_millis(250);
/// Time budget of a round; remaining pages wait for the next one. A change that just misses a round is visible after
/// two rounds and one pause, which is half a second.
const ROUND_MAX: Duration = Duration::from_millis(100);
/// The pause after a slow round, as a multiple of its duration. Keeps rendering below a quarter of one core.
const REST_FACTOR: u32 = 3;
/// Size limit of the cache.
const BYTES_MAX: usize = 64 * 1024 * 1024;

/// Parses a path and query as a request would. For the fuzz targets.
pub fn look_up(path: &str, query: Option<&str>) -> bool {
    source::Source::parse(path).is_some_and(|source| source.bypasses_cache(query))
}

/// The page cache of one node.
pub struct Publisher {
    queries: Arc<dyn Queries>,
    snapshot: ArcSwap<Snapshot>,
    demand: Demand,
    request_ids: RequestIds,
    state: std::sync::Mutex<RoundState>,
    feeds: Feeds,
    /// Incremented whenever master data may have changed.
    master_data: watch::Sender<u64>,
    ready: AtomicBool,
    hits: AtomicU64,
    next_poll_ms: AtomicU32,
}

impl Publisher {
    /// Creates an empty publisher. [`Self::run`] fills it.
    pub fn new(queries: Arc<dyn Queries>) -> Arc<Self> {
        let node = queries.freshness().node;
        Arc::new(Self {
            queries,
            snapshot: ArcSwap::from_pointee(Snapshot::empty(node)),
            demand: Demand::default(),
            request_ids: RequestIds::new(),
            state: std::sync::Mutex::default(),
            feeds: Feeds::default(),
            master_data: watch::channel(0).0,
            ready: AtomicBool::new(false),
            hits: AtomicU64::new(0),
            next_poll_ms: AtomicU32::new(NEXT_POLL_MS),
        })
    }

    /// Whether the top pages are rendered. `/readyz/public` depends on this.
    pub fn ready(&self) -> bool {
        self.ready.load(Ordering::Acquire)
    }

    /// The number of cached pages and their size in bytes.
    pub fn kept(&self) -> (usize, usize) {
        let snapshot = self.snapshot.load();
        (snapshot.pages.len(), snapshot.bytes)
    }

    /// Cache hits so far.
    pub fn hits(&self) -> u64 {
        self.hits.load(Ordering::Relaxed)
    }

    /// The poll interval suggested to clients, in milliseconds.
    pub fn next_poll_ms(&self) -> u32 {
        self.next_poll_ms.load(Ordering::Relaxed)
    }

    /// Notifies the receiver whenever master data may have changed.
    pub fn master_data(&self) -> watch::Receiver<u64> {
        self.master_data.subscribe()
    }

    /// Number of regions with event stream subscribers.
    pub fn followed(&self) -> usize {
        self.feeds.len()
    }

    /// Subscribes to a region. Returns the log index of the initial state, when that state was last confirmed current,
    /// and the subscription. `None` if the region does not exist or is outside the contest.
    pub async fn follow(
        self: &Arc<Self>,
        contest: ContestId,
        region: RegionCode,
    ) -> Result<Option<(u64, ConfirmationTime, Follower)>, ReadError> {
        let own = Arc::clone(self);
        let followed = tokio::task::spawn_blocking(move || {
            let view = own.queries.local()?;
            let Some(known) = elections::find(&*view, &contest)? else { return Ok(None) };
            let Some(event) = Event::of(&*view, &known, region)? else { return Ok(None) };
            let follower = own.feeds.follow((contest, region), event).ok_or(ReadError::Overloaded)?;
            Ok(Some((view.index(), view.confirmed(), follower)))
        });
        followed.await.map_err(|error| ReadError::Store(error.to_string()))?
    }

    /// Runs rounds until `stop` resolves. Call it from one task per node.
    pub async fn run(self: Arc<Self>, stop: impl Future<Output = ()>) {
        let mut stop = std::pin::pin!(stop);
        loop {
            let began = Instant::now();
            let publisher = Arc::clone(&self);
            // The first round has no time budget: the node is not ready until it ends.
            let whole = !self.ready();
            // Rendering reads the disk and compresses, so it runs on a blocking thread.
            let round = tokio::task::spawn_blocking(move || {
                publisher.round_while(&mut || whole || began.elapsed() < ROUND_MAX)
            });
            let failed = match round.await {
                Ok(Ok(())) => None,
                Ok(Err(error)) => Some(error.to_string()),
                Err(error) => Some(error.to_string()),
            };
            // Readiness reports a withheld state.
            if let Some(error) = failed.filter(|_| !self.queries.withheld()) {
                tracing::warn!(error, "cannot refresh cached pages");
            }
            // A long first round must not freeze the pages of a node that has just become ready.
            let worked = if whole { Duration::ZERO } else { began.elapsed() };
            let rest = worked.saturating_mul(REST_FACTOR).max(ROUND_INTERVAL);
            tokio::select! {
                biased;
                () = stop.as_mut() => {
                    self.feeds.close();
                    return;
                }
                () = tokio::time::sleep(rest) => {}
            }
        }
    }

    /// The current conditions, such as the poll interval, that pages show with the results.
    pub fn conditions(&self) -> Conditions {
        let next_poll_ms = self.next_poll_ms();
        Conditions { next_poll_ms, ..Conditions::of(self.queries.freshness()) }
    }

    /// Runs one round: renders changed pages that have readers, evicts the other changed ones, and publishes the result
    /// atomically.
    ///
    /// # Errors
    /// Fails if the state cannot be read. The cached pages stay, and the next round retries.
    pub fn round(&self) -> Result<(), ReadError> {
        self.round_while(&mut || true)
    }

    /// Like [`Self::round`], but stops rendering once `more` returns false.
    fn round_while(&self, more: &mut dyn FnMut() -> bool) -> Result<(), ReadError> {
        // Ignore poisoning: the dirty marks of a round that panicked still need processing.
        let mut state = self.state.lock().unwrap_or_else(std::sync::PoisonError::into_inner);
        let result = round::run(self, &mut state, more);
        if result.is_ok() {
            self.ready.store(true, Ordering::Release);
        } else if result == Err(ReadError::Quarantined) {
            // A quarantined node serves no data. Close the streams so that subscribers fail over to another node.
            self.feeds.close();
        }
        result
    }
}
