//! The publisher's state, and the methods through which the rest of the node reads it.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU32, AtomicU64, Ordering};

use api_contract::limits::NEXT_POLL_MS;
use api_reads::elections;
use api_reads::ports::{ConfirmationTime, Queries, ReadError, StateView};
use arc_swap::ArcSwap;
use parking_lot::Mutex;
use tally::ids::ContestId;
use tally::region::RegionCode;
use tokio::sync::watch;

use super::demand::Demand;
use super::failures::Failures;
use super::feeds::{Event, Feeds, Follower};
use super::live::RequestIds;
use super::marks::RoundState;
use super::snapshot::Snapshot;
use crate::web::Conditions;

/// The page cache of one node.
pub struct Publisher {
    pub(super) queries: Arc<dyn Queries>,
    pub(super) snapshot: ArcSwap<Snapshot>,
    pub(super) demand: Demand,
    pub(super) request_ids: RequestIds,
    pub(super) state: Mutex<RoundState>,
    pub(super) feeds: Feeds,
    pub(super) failures: Failures,
    /// Incremented whenever master data may have changed.
    pub(super) master_data: watch::Sender<u64>,
    pub(super) ready: AtomicBool,
    pub(super) hits: AtomicU64,
    pub(super) next_poll_ms: AtomicU32,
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
            state: Mutex::default(),
            feeds: Feeds::default(),
            failures: Failures::default(),
            master_data: watch::channel(0).0,
            ready: AtomicBool::new(false),
            hits: AtomicU64::new(0),
            next_poll_ms: AtomicU32::new(NEXT_POLL_MS),
        })
    }

    /// Whether the top pages (nation and provinces) are rendered, apart from failing ones. `/readyz/public`
    /// depends on this.
    pub fn ready(&self) -> bool {
        self.ready.load(Ordering::Acquire)
    }

    /// The number of cached pages and their size in bytes.
    pub fn kept(&self) -> (usize, usize) {
        let snapshot = self.snapshot.load();
        (snapshot.pages.len(), snapshot.bytes)
    }

    /// How often the rendering of a page or an event has failed since the start.
    pub fn page_failures(&self) -> u64 {
        self.failures.total()
    }

    /// The number of pages that failed within about the last ten seconds. A broken top page stays among them.
    pub fn failing_pages(&self) -> usize {
        self.failures.failing()
    }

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

    /// Subscribes to a region. Returns three values: the log index of the initial state, the time at which that state
    /// was last confirmed to be current, and the subscription. `None` if the region does not exist or is outside the
    /// contest.
    pub async fn follow(
        self: &Arc<Self>,
        contest: ContestId,
        region: RegionCode,
    ) -> Result<Option<(u64, ConfirmationTime, Follower)>, ReadError> {
        let own = Arc::clone(self);
        let followed = tokio::task::spawn_blocking(move || {
            let view = own.public_view()?;
            let Some(known) = elections::find(&*view, &contest)? else { return Ok(None) };
            let Some(event) = Event::of(&*view, &known, region)? else { return Ok(None) };
            let follower = own.feeds.follow((contest, region), event).ok_or(ReadError::Overloaded)?;
            Ok(Some((view.index(), view.confirmed(), follower)))
        });
        followed.await.map_err(|error| ReadError::Store(error.to_string()))?
    }

    /// A view for a page or an event that all clients share. Fails while the count is private, also before a round has
    /// noticed that.
    pub(super) fn public_view(&self) -> Result<Arc<dyn StateView>, ReadError> {
        let view = self.queries.local()?;
        if view.ledger()?.master_data.is_private() { Err(ReadError::Stale) } else { Ok(view) }
    }

    /// The current status values that pages carry with the results: data freshness and the poll interval.
    pub fn conditions(&self) -> Conditions {
        let next_poll_ms = self.next_poll_ms();
        Conditions { next_poll_ms, voters: self.queries.voters(), ..Conditions::of(self.queries.freshness()) }
    }
}
