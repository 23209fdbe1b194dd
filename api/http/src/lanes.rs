//! Separates signed-in clients from readers on a listener that serves both.
//!
//! Nothing identifies a client before its first request, so a connection changes its [`Lane`] while it is open. The
//! lane decides which threads run the connection, and whether a new connection may evict it.
//!
//! Invariant: readers never use the slots or threads of [`Lane::Priority`], and never make the listener refuse a new
//! connection.

use std::hash::{BuildHasher as _, RandomState};
use std::net::IpAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use futures_util::future::BoxFuture;
use parking_lot::Mutex;
use tokio::runtime::Handle;
use tokio::sync::{OwnedSemaphorePermit, Semaphore, watch};

use super::Counters;
use super::address::subscriber;
use super::eviction::{EvictionOrder, Key};
use super::per_address::{AddressCounters, Share, per_address_limit};
use super::tasks::run_on;

/// Limits for connections in [`Lane::Known`]: in all, and from one address. Further ones begin in [`Lane::New`].
const KNOWN_MAX: usize = 256;
const KNOWN_PER_ADDRESS_MAX: u32 = 8;
/// Size of the table of addresses with a recent session (1 MiB). A new address replaces the one in its cell.
const ADDRESS_CELLS: usize = 1 << 17;
/// One slot in this many stays free for new connections, because an evicted one needs a moment to close.
const SLOTS_PER_SPARE: usize = 8;

#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub enum Lane {
    /// The client has shown a valid session. The connection has a slot of its own, and is never evicted.
    Priority,
    /// Like [`Self::New`], but a valid session came from this address before. The connection has a thread apart from
    /// the readers', and waits for no handshake slot.
    Known,
    /// The client has shown no session, and has read no public page.
    New,
    /// The client has read a public page.
    Reader,
    /// The connection has ended, or was evicted.
    Closed,
}

/// The lanes of one listener, which all its threads share.
pub struct Lanes {
    priority: Slots,
    known: Slots,
    secret: RandomState,
    /// Keyed hashes of the addresses with a recent session.
    addresses: Box<[AtomicU64]>,
}

/// The threads and the capacity of one lane.
struct Slots {
    runtime: Handle,
    capacity: usize,
    free: Arc<Semaphore>,
    by_address: AddressCounters,
}

/// A slot in a lane. Dropping it frees the slot.
struct Slot {
    _permit: OwnedSemaphorePermit,
    _share: Option<Share>,
}

impl Slots {
    fn new(runtime: Handle, capacity: usize) -> Self {
        let free = Arc::new(Semaphore::new(capacity));
        Self { runtime, capacity, free, by_address: AddressCounters::default() }
    }

    fn take(&self, address: IpAddr, per_address_max: u32) -> Option<Slot> {
        let permit = Arc::clone(&self.free).try_acquire_owned().ok()?;
        Some(Slot { _permit: permit, _share: Some(self.by_address.enter(address, per_address_max)?) })
    }
}

impl Lanes {
    /// Up to `priority_max` connections with a session run on `priority`. Those in [`Lane::Known`] run on `known`.
    pub fn new(priority: Handle, priority_max: usize, known: Handle) -> Self {
        Self {
            priority: Slots::new(priority, priority_max),
            known: Slots::new(known, KNOWN_MAX),
            secret: RandomState::new(),
            addresses: std::iter::repeat_with(AtomicU64::default).take(ADDRESS_CELLS).collect(),
        }
    }

    /// The cell of an address, and the value that marks the address in it.
    fn cell(&self, address: IpAddr) -> Option<(&AtomicU64, u64)> {
        let hash = self.secret.hash_one(address);
        Some((self.addresses.get(usize::try_from(hash % ADDRESS_CELLS as u64).ok()?)?, hash))
    }

    fn is_known(&self, address: IpAddr) -> bool {
        self.cell(address).is_some_and(|(cell, mark)| cell.load(Ordering::Relaxed) == mark)
    }

    fn remember(&self, address: IpAddr) {
        if let Some((cell, mark)) = self.cell(address) {
            cell.store(mark, Ordering::Relaxed);
        }
    }
}

/// The connections of one server thread that have shown no session.
pub(super) struct Pool {
    lanes: Arc<Lanes>,
    capacity: usize,
    arrivals: AtomicU64,
    /// Every change of a connection's lane happens under this lock.
    order: Mutex<EvictionOrder<Lane, watch::Sender<Lane>>>,
    counters: Arc<Counters>,
}

impl Pool {
    pub(super) fn new(lanes: Arc<Lanes>, connections_max: usize, counters: Arc<Counters>) -> Self {
        let capacity = (connections_max - connections_max.div_ceil(SLOTS_PER_SPARE)).max(1);
        let order = Mutex::new(EvictionOrder::new());
        Self { lanes, capacity, arrivals: AtomicU64::new(0), order, counters }
    }

    /// Admits a connection that holds one of the server's permits. Evicts another if the pool is full.
    pub(super) fn admit(self: &Arc<Self>, remote: IpAddr, permit: OwnedSemaphorePermit) -> Admission {
        let address = subscriber(remote);
        let mut slots = vec![Slot { _permit: permit, _share: None }];
        let mut lane = Lane::New;
        if self.lanes.is_known(address)
            && let Some(slot) = self.lanes.known.take(address, KNOWN_PER_ADDRESS_MAX)
        {
            slots.push(slot);
            lane = Lane::Known;
        }
        let key = Key { address, number: self.arrivals.fetch_add(1, Ordering::Relaxed) };
        let sender = watch::Sender::new(lane);
        let mut order = self.order.lock();
        if order.len() >= self.capacity
            && let Some(victim) = order.pop()
        {
            victim.send_replace(Lane::Closed);
            self.counters.shed();
        }
        order.insert(lane, key, sender.clone());
        let state = ConnectionState { pool: Arc::clone(self), key, lane: sender, slots: Mutex::new(slots) };
        Admission(ConnectionLane(Arc::new(state)))
    }
}

/// The lane of a request's connection. It is in the extensions of each request on a listener with [`Lanes`].
#[derive(Clone)]
pub struct ConnectionLane(Arc<ConnectionState>);

struct ConnectionState {
    pool: Arc<Pool>,
    key: Key,
    lane: watch::Sender<Lane>,
    /// First the slot that counts the connection as open, then its slot in [`Lane::Known`], if any.
    slots: Mutex<Vec<Slot>>,
}

impl ConnectionLane {
    pub fn get(&self) -> Lane {
        *self.0.lane.borrow()
    }

    /// Records that the client reads public pages. A connection with a session keeps its lane.
    pub fn mark_reader(&self) {
        let is_undecided = || matches!(self.get(), Lane::Known | Lane::New);
        if !is_undecided() {
            return;
        }
        let mut order = self.0.pool.order.lock();
        if let Some(sender) = order.remove(self.get(), self.0.key) {
            sender.send_replace(Lane::Reader);
            order.insert(Lane::Reader, self.0.key, sender);
            self.0.slots.lock().truncate(1);
        }
    }

    /// Moves the connection to [`Lane::Priority`], unless that lane or the address's share of it is full.
    fn promote(&self) {
        if self.get() == Lane::Priority {
            return;
        }
        let ConnectionState { pool, key, lane, slots } = &*self.0;
        let priority = &pool.lanes.priority;
        pool.lanes.remember(key.address);
        let open = priority.capacity - priority.free.available_permits();
        let Some(slot) = priority.take(key.address, per_address_limit(priority.capacity, open)) else {
            return;
        };
        let mut order = pool.order.lock();
        if order.remove(self.get(), *key).is_some() {
            *slots.lock() = vec![slot];
            lane.send_replace(Lane::Priority);
        }
    }
}

/// Gives priority to the connection of a request that has shown a valid session. Does nothing on a listener without
/// [`Lanes`].
pub fn promote(request: &http::Extensions) {
    if let Some(lane) = request.get::<ConnectionLane>() {
        lane.promote();
    }
}

/// An admitted connection. Dropping it frees the connection's slots.
pub(super) struct Admission(ConnectionLane);

impl Admission {
    pub(super) fn lane(&self) -> ConnectionLane {
        self.0.clone()
    }

    /// Runs the connection on the threads of its current lane, until it ends or is evicted.
    pub(super) async fn run(self, mut serving: BoxFuture<'static, ()>) {
        let ConnectionState { pool, lane: sender, .. } = &*(self.0).0;
        loop {
            let lane = self.0.get();
            let running = run_in_lane(serving, sender.subscribe(), lane);
            let unfinished = match lane {
                Lane::Priority => run_on(&pool.lanes.priority.runtime, running).await.flatten(),
                Lane::Known => run_on(&pool.lanes.known.runtime, running).await.flatten(),
                Lane::New | Lane::Reader => running.await,
                Lane::Closed => None,
            };
            let Some(unfinished) = unfinished else { return };
            serving = unfinished;
        }
    }
}

impl Drop for Admission {
    fn drop(&mut self) {
        let ConnectionState { pool, key, lane, slots } = &*(self.0).0;
        let mut order = pool.order.lock();
        order.remove(lane.send_replace(Lane::Closed), *key);
        slots.lock().clear();
    }
}

/// Runs a connection while it is in `lane`. Returns the connection if it has not ended.
async fn run_in_lane(
    mut serving: BoxFuture<'static, ()>,
    mut current: watch::Receiver<Lane>,
    lane: Lane,
) -> Option<BoxFuture<'static, ()>> {
    let left = async { drop(current.wait_for(|current| *current != lane).await) };
    tokio::select! {
        biased;
        () = left => Some(serving),
        () = &mut serving => None,
    }
}
