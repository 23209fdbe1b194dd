//! Coordinates rendering on a cache miss. Concurrent requests for a page that will be cached share one rendering.
//!
//! A page is not cached if a publisher round started while the page was being rendered. That round may have consumed
//! the page's dirty mark, so the cached page would stay stale.
//!
//! The number of waiting requests is limited, in total and per address, and so is the number of concurrent renderings.
//! A flood of misses therefore does not slow cache hits, and barely slows the misses of other clients.

use std::collections::{HashMap, HashSet};
use std::net::IpAddr;
use std::sync::Arc;

use api_contract::error::Problem;
use api_reads::slots::SlotPool;
use parking_lot::Mutex;
use tokio::sync::{OnceCell, Semaphore};

use super::snapshot::{BYTES_MAX, CachedPage, Pages};

const RENDERERS_MAX: usize = 2;
/// Maximum requests waiting for a rendering.
const WAITING_MAX: usize = 512;
/// Maximum waiting requests per client address. Rendering takes milliseconds, so this suffices for a busy NAT.
const WAITING_PER_ADDRESS_MAX: u32 = 64;
/// Maximum number of paths in the cache of nonexistent pages. Each publisher round clears that cache.
const MISSING_MAX: usize = 1_024;

#[derive(Clone)]
pub(super) enum RenderOutcome {
    Page(Arc<CachedPage>),
    Missing,
    /// A limit was reached, or rendering failed.
    Refused(Problem),
}

pub(super) struct Demand {
    pending: Mutex<Pending>,
    flights: Mutex<HashMap<Box<str>, Cell>>,
    pub(super) renderers: Arc<Semaphore>,
    waiting: SlotPool,
}

/// The result shared by all requests that wait for one page.
type Cell = Arc<OnceCell<RenderOutcome>>;

/// Pages rendered on demand since the last publisher round.
#[derive(Default)]
struct Pending {
    round: u64,
    pages: Pages,
    bytes: usize,
    /// Paths known to have no page. With this negative cache, a popular dead link costs only one lookup per publisher
    /// round.
    missing: HashSet<Box<str>>,
}

impl Default for Demand {
    fn default() -> Self {
        Self {
            pending: Mutex::default(),
            flights: Mutex::default(),
            renderers: Arc::new(Semaphore::new(RENDERERS_MAX)),
            waiting: SlotPool::new(WAITING_MAX, WAITING_PER_ADDRESS_MAX),
        }
    }
}

impl Demand {
    /// Starts a publisher round. Returns the pages that were rendered since the previous round started.
    pub(super) fn begin_round(&self) -> Pages {
        let mut pending = self.pending.lock();
        pending.round += 1;
        pending.bytes = 0;
        pending.missing.clear();
        std::mem::take(&mut pending.pages)
    }

    pub(super) fn round(&self) -> u64 {
        self.pending.lock().round
    }

    /// Returns the page at `path`, and calls `render` if needed. A request that has to wait counts against the
    /// per-address limit for `address`. Other requests may wait for the same rendering only if it `is_shared`.
    pub(super) async fn get<F: Future<Output = RenderOutcome>>(
        &self,
        path: &str,
        address: IpAddr,
        is_shared: bool,
        render: impl FnOnce() -> F,
    ) -> RenderOutcome {
        if let Some(known) = self.known(path) {
            return known;
        }
        let _waiting = match self.waiting.take(address) {
            Ok(place) => place,
            Err(problem) => return RenderOutcome::Refused(problem),
        };
        if !is_shared {
            return render().await;
        }
        let flight = Flight::join(self, path);
        flight.cell.get_or_init(render).await.clone()
    }

    /// The result for `path` if it was rendered since the last round.
    fn known(&self, path: &str) -> Option<RenderOutcome> {
        let pending = self.pending.lock();
        let page = pending.pages.get(path).map(|cached| RenderOutcome::Page(Arc::clone(cached)));
        page.or_else(|| pending.missing.contains(path).then_some(RenderOutcome::Missing))
    }

    /// Number of pages that requests are waiting for.
    #[cfg(test)]
    pub(super) fn pending_renders(&self) -> usize {
        self.flights.lock().len()
    }

    /// Blocks all rendering until the permit is dropped.
    #[cfg(test)]
    pub(super) fn occupy(&self) -> tokio::sync::OwnedSemaphorePermit {
        let all = u32::try_from(RENDERERS_MAX).unwrap();
        Arc::clone(&self.renderers).try_acquire_many_owned(all).unwrap()
    }

    /// Takes all slots of the wait queue. Dropping the returned permit frees them.
    #[cfg(test)]
    pub(super) fn fill_queue(&self) -> tokio::sync::OwnedSemaphorePermit {
        self.waiting.take_all()
    }

    /// Caches a page, or the fact that it does not exist. Does nothing if another publisher round has started since
    /// `round`.
    pub(super) fn keep(&self, path: &str, rendered: Option<&Arc<CachedPage>>, round: u64) {
        let mut pending = self.pending.lock();
        let Some(cached) = rendered else {
            if pending.round == round && pending.missing.len() < MISSING_MAX {
                pending.missing.insert(path.into());
            }
            return;
        };
        let bytes = pending.bytes + cached.page.size();
        if pending.round == round && bytes <= BYTES_MAX / 4 {
            pending.bytes = bytes;
            pending.pages.insert(path.into(), Arc::clone(cached));
        }
    }
}

/// One request's handle on a rendering that several requests share. Dropping the handle removes the shared result cell
/// from `Demand::flights` in two cases:
/// - The cell has a result. Later requests would otherwise get a stale page.
/// - This request is the last waiter. Cancelled requests would otherwise leak the cell.
struct Flight<'a> {
    demand: &'a Demand,
    path: &'a str,
    cell: Cell,
}

impl<'a> Flight<'a> {
    fn join(demand: &'a Demand, path: &'a str) -> Self {
        let cell = Arc::clone(demand.flights.lock().entry(path.into()).or_default());
        Self { demand, path, cell }
    }
}

impl Drop for Flight<'_> {
    fn drop(&mut self) {
        let mut flights = self.demand.flights.lock();
        let own = std::mem::take(&mut self.cell);
        let Some(current) = flights.get(self.path) else { return };
        if !Arc::ptr_eq(current, &own) {
            return;
        }
        let rendered = own.initialized();
        // Drop our reference under the lock. If the reference count is then 1, only the map holds the cell.
        drop(own);
        if rendered || Arc::strong_count(current) == 1 {
            flights.remove(self.path);
        }
    }
}
