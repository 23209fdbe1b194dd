//! Local, bounded-staleness and linearizable reads. Linearizable reads are batched into rounds, and each round requests
//! the read index once.
//!
//! Invariant: a linearizable read joins only a round that has not started, because a started round may have asked the
//! leader before the read arrived. If no leader confirms in time, the read fails. It never falls back to local data.

mod confirmation;

use std::sync::Arc;
use std::time::Duration;

use futures_util::FutureExt as _;
use futures_util::future::{BoxFuture, Shared};
use openraft::ReadPolicy;
use parking_lot::Mutex;
use store::{Engine, View};
use tokio::sync::Semaphore;

use crate::adapter::RaftHandle;
use crate::dial::Purpose;
use crate::error::ReadError;
use crate::freshness::Freshness;
use crate::local::LocalNode;
use crate::rpc::fence::Fence;
use crate::rpc::route::Route;
use crate::rpc::wire;
use crate::runtime::{self, Instant};
use crate::settings::{LINEARIZABLE_DEADLINE_MS, MIN_INDEX_DEADLINE_MS};
use crate::types::store_log_id;

/// How fresh a view must be.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum ReadMode {
    /// The local state, with no limit on its age.
    Local,
    /// The local state, if a leader confirmed it in the last `max_age_ms`. That leader must have had a majority.
    Bounded { max_age_ms: u64 },
    /// A state that includes every write acknowledged before the call.
    Linearizable,
}

/// Maximum number of concurrent read index requests if the majority is distant. A read that waited for an earlier round
/// would lose up to a round trip.
const ROUNDS_MAX: u16 = 64;
/// If it is near, fewer rounds serve more reads each. With two, one stuck request does not block all reads.
const NEAR_ROUNDS_MAX: u16 = 2;
/// Half of the streams that a peer accepts on one connection, so that heartbeats never wait for a stream.
const LEFTOVERS_MAX: usize = 512;
const ROUND_DEADLINE: Duration = Duration::from_secs(1);
/// Wait between two attempts when there is no leader.
const RETRY: Duration = Duration::from_millis(10);

type Round = Shared<BoxFuture<'static, Option<u64>>>;

/// Serves reads. Linearizable reads are batched into rounds, and each round requests the read index once.
pub(crate) struct Reads<E: Engine> {
    raft: RaftHandle<E>,
    node: Arc<LocalNode<E>>,
    freshness: Arc<Freshness>,
    fence: Arc<Fence>,
    /// The next round, which has not started yet. New linearizable reads join it.
    pending: Mutex<Option<Round>>,
    /// Limits how many read index requests (rounds) run at the same time.
    slots: Arc<Semaphore>,
    /// Limits the confirmations that still wait for a distant voter after a majority has answered.
    leftovers: Arc<Semaphore>,
}

impl<E: Engine> Reads<E> {
    pub(crate) fn new(
        raft: RaftHandle<E>,
        node: Arc<LocalNode<E>>,
        freshness: Arc<Freshness>,
        fence: Arc<Fence>,
    ) -> Self {
        Self {
            raft,
            node,
            freshness,
            fence,
            pending: Mutex::new(None),
            slots: Arc::new(Semaphore::new(ROUNDS_MAX.into())),
            leftovers: Arc::new(Semaphore::new(LEFTOVERS_MAX)),
        }
    }

    /// Returns a view that satisfies `mode` and has applied `min_index`.
    pub(crate) async fn read(
        self: &Arc<Self>,
        mode: ReadMode,
        min_index: Option<u64>,
    ) -> Result<View<E>, ReadError> {
        if let Some(reason) = self.node.machine().quarantine() {
            return Err(ReadError::Quarantined(reason.to_string()));
        }
        match mode {
            ReadMode::Local => {}
            ReadMode::Bounded { max_age_ms } => self.check_age(max_age_ms)?,
            ReadMode::Linearizable => {
                let deadline = runtime::now() + Duration::from_millis(LINEARIZABLE_DEADLINE_MS);
                let index = self.read_index(deadline).await.ok_or(ReadError::NoLeader)?;
                if !self.wait_applied(index, deadline).await {
                    return Err(ReadError::NoLeader);
                }
            }
        }
        if let Some(wanted) = min_index {
            let deadline = runtime::now() + Duration::from_millis(MIN_INDEX_DEADLINE_MS);
            if !self.wait_applied(wanted, deadline).await {
                return Err(ReadError::BehindIndex { wanted, applied: self.node.applied_index() });
            }
            // The state may have become too old during the wait for `min_index`.
            if let ReadMode::Bounded { max_age_ms } = mode {
                self.check_age(max_age_ms)?;
            }
        }
        Ok(self.node.machine().view())
    }

    /// Fails if the local state may be older than `max_age_ms`.
    fn check_age(&self, max_age_ms: u64) -> Result<(), ReadError> {
        let age_ms = self.freshness.age_ms();
        let recent = u64::try_from(age_ms).is_ok_and(|age| age <= max_age_ms);
        if recent { Ok(()) } else { Err(ReadError::TooOld { age_ms }) }
    }

    /// Returns an index that covers every write acknowledged before the call.
    async fn read_index(self: &Arc<Self>, deadline: Instant) -> Option<u64> {
        loop {
            let timeout = runtime::remaining(deadline);
            if timeout.is_zero() || self.node.is_stopping() {
                return None;
            }
            match runtime::timeout(timeout, self.join_round()).await {
                Ok(Some(index)) => return Some(index),
                Ok(None) => runtime::sleep(RETRY.min(runtime::remaining(deadline))).await,
                Err(_) => return None,
            }
        }
    }

    fn join_round(self: &Arc<Self>) -> Round {
        let mut pending = self.pending.lock();
        if let Some(round) = &*pending {
            return round.clone();
        }
        let reads = Arc::clone(self);
        let slots = Arc::clone(&self.slots);
        let round = async move {
            let share = if reads.is_distant() { 1 } else { ROUNDS_MAX / NEAR_ROUNDS_MAX };
            let _slot = slots.acquire_many_owned(share.into()).await.ok()?;
            reads.close_round();
            runtime::timeout(ROUND_DEADLINE, reads.ask_index()).await.ok().flatten()
        };
        let round = round.boxed().shared();
        *pending = Some(round.clone());
        round
    }

    fn is_distant(&self) -> bool {
        self.node.peers().latency().commit_distance(self.node.leader()).is_some()
    }

    /// Stops reads from joining the pending round, which is about to start. Later reads join a new round.
    fn close_round(&self) {
        *self.pending.lock() = None;
    }

    async fn ask_index(&self) -> Option<u64> {
        let leader = self.node.leader()?;
        if leader == self.node.id() {
            return self.own_read_index().await;
        }
        let member = self.node.member(leader)?;
        let link = self.node.peers().link(&member, Purpose::Control);
        let frame = wire::query::READ_INDEX_REQUEST.encode(&());
        let answer = link.call(Route::ReadIndex, frame, ROUND_DEADLINE).await.ok()?;
        wire::query::decode_read_index_response(answer).ok().flatten()
    }

    /// On the leader: returns the read index once a majority has confirmed that this node still leads.
    async fn own_read_index(&self) -> Option<u64> {
        // This policy gives the index without a message. The lease proves nothing here: `is_followed` does.
        let linearizer = self.raft.get_read_linearizer(ReadPolicy::LeaseRead).await.ok()?;
        let read = store_log_id(*linearizer.read_log_id().log_id());
        self.is_followed(read.term).await.then_some(read.index)
    }

    /// Returns a read index for a follower. The request is batched with the leader's own reads, so that they all share
    /// one round of leadership confirmation.
    pub(crate) async fn read_index_for_peer(self: &Arc<Self>) -> Option<u64> {
        if !self.node.is_leader() {
            return None;
        }
        let index = self.join_round().await?;
        // The follower needs the commit index, which `rpc::pacing` may hold back for longer than a short round trip.
        if !self.is_distant() {
            self.raft.trigger().heartbeat().await.ok()?;
        }
        Some(index)
    }

    async fn wait_applied(&self, index: u64, deadline: Instant) -> bool {
        let mut applied = self.node.applied();
        let reached = async { applied.wait_for(|applied| *applied >= index).await.is_ok() };
        runtime::timeout(runtime::remaining(deadline), reached).await.unwrap_or(false)
    }
}
