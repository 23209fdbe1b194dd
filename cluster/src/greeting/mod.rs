//! Greetings are status requests: this node asks each peer for its release, feature levels, progress, disk space and
//! clock. A round of greetings runs every two seconds and on demand.
//!
//! Invariant: missing or stale data is never guessed. A reading of a peer's clock is less accurate the longer the round
//! trip takes. At most one round runs at a time, even if many callers request one.

mod presence;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::time::Duration;

use futures_util::future::select;
use parking_lot::Mutex;
use store::Engine;
use tally::Levels;
use tally::ids::NodeId;
use tally::units;
use tokio::sync::{Notify, watch};

use self::presence::Presence;
use crate::dial::Purpose;
use crate::local::LocalNode;
use crate::member::Member;
use crate::rpc::connection::PeerError;
use crate::rpc::hello;
use crate::rpc::transfers::Transfers;
use crate::rpc::wire::query::Hello;
use crate::runtime::{self, Instant};
use crate::space::DiskLevel;
use crate::types::matched;

pub(crate) const INTERVAL: Duration = Duration::from_secs(2);
/// Minimum delay between two rounds of greetings.
const PAUSE: Duration = Duration::from_millis(100);
/// The peers' status reports count as current for this long after a round of status requests ends.
const RECENT: Duration = Duration::from_millis(200);
/// Longest wait for a requested round of greetings. A round takes a second if a peer is unreachable.
const POLL_WAIT_MAX: Duration = Duration::from_millis(1_500);
/// A starting node learns of its peers only after a delay. Until then, up to this many rounds of greetings (status
/// requests to peers) run without the usual interval between them.
const EARLY_ROUNDS: u32 = 20;
const CLOCK_AGE_MAX: Duration = Duration::from_secs(10);
/// Timeout for a member to report its feature levels.
const ANSWER_MAX: Duration = Duration::from_secs(3);
/// Delay before retrying a request for a member's feature levels. A member that has just started might not answer yet.
const ANSWER_PAUSE: Duration = Duration::from_millis(100);

/// A peer's latest report about itself.
#[derive(Clone, Debug)]
pub(crate) struct PeerReport {
    pub(crate) release: String,
    pub(crate) levels: Levels,
    /// Whether the peer runs with an edge certificate.
    pub(crate) edge: bool,
    pub(crate) obstacles: u8,
    pub(crate) pressure: DiskLevel,
    pub(crate) applied: u64,
    /// The peer's clock minus this node's, in milliseconds.
    pub(crate) clock_offset_ms: i64,
    /// The maximum measurement error of `clock_offset_ms`: half the round trip time.
    clock_error_ms: i64,
    /// The peer's clock when the report arrived, in milliseconds since 1970.
    clock_ms: u64,
    at: Instant,
}

impl PeerReport {
    /// `began_ms` is this node's clock reading when it sent the request. `took` is the round-trip time.
    fn new(hello: Hello, began_ms: u64, took: Duration) -> Self {
        let half = i64::try_from((took / 2).as_millis()).unwrap_or(i64::MAX);
        let offset = i128::from(hello.clock_ms) - i128::from(began_ms) - i128::from(half);
        Self {
            release: hello.release,
            levels: hello.levels,
            edge: hello.edge,
            obstacles: hello.obstacles,
            pressure: hello.pressure,
            applied: hello.applied,
            clock_offset_ms: i64::try_from(offset).unwrap_or(if offset < 0 { i64::MIN } else { i64::MAX }),
            clock_error_ms: half,
            clock_ms: hello.clock_ms.saturating_add_signed(half),
            at: runtime::now(),
        }
    }

    /// Estimates the peer's current clock from its report. Jumps of this node's clock do not affect the result. `None`
    /// if the report is stale.
    pub(crate) fn clock_now_ms(&self) -> Option<u64> {
        let since = runtime::since(self.at);
        let passed_ms = units::millis(since);
        (since <= CLOCK_AGE_MAX).then(|| self.clock_ms.saturating_add(passed_ms))
    }

    /// The peer's clock offset, with the measurement error subtracted from its magnitude. `None` if the report is
    /// stale.
    pub(crate) fn clock_offset_at_least_ms(&self) -> Option<i64> {
        if runtime::since(self.at) > CLOCK_AGE_MAX {
            return None;
        }
        let least = (self.clock_offset_ms.saturating_abs() - self.clock_error_ms).max(0);
        Some(least * self.clock_offset_ms.signum())
    }
}

/// How many rounds of status requests to the peers have begun and ended, and when the last round ended.
#[derive(Clone, Copy, Debug, Default)]
struct Rounds {
    begun: u64,
    ended: u64,
    ended_at: Option<Instant>,
}

/// Runs the rounds of greetings (status requests to all peers), and keeps each peer's latest report.
pub(crate) struct Greetings<E: Engine> {
    node: Arc<LocalNode<E>>,
    transfers: Arc<Transfers>,
    reports: Mutex<BTreeMap<NodeId, PeerReport>>,
    /// Notified to request an extra round of greetings.
    requested: Notify,
    rounds: watch::Sender<Rounds>,
    /// How many more rounds of greetings may run without the usual interval. Starts at [`EARLY_ROUNDS`].
    early_rounds: AtomicU32,
    presence: Presence,
    refusal_logged: AtomicBool,
    /// The last time that a leader refused this node for not being a member.
    removed_at: Mutex<Option<Instant>>,
}

impl<E: Engine> Greetings<E> {
    pub(crate) fn new(node: Arc<LocalNode<E>>, transfers: Arc<Transfers>) -> Self {
        Self {
            node,
            transfers,
            reports: Mutex::default(),
            requested: Notify::new(),
            rounds: watch::Sender::default(),
            early_rounds: AtomicU32::new(EARLY_ROUNDS),
            presence: Presence::default(),
            refusal_logged: AtomicBool::new(false),
            removed_at: Mutex::default(),
        }
    }

    /// Sends one status request to each peer. Returns whether this node has any peers.
    pub(crate) async fn run_round(&self) -> bool {
        self.rounds.send_modify(|rounds| rounds.begun += 1);
        let mut peers = self.node.members();
        peers.retain(|member| member.id != self.node.id());
        let latency = self.node.peers().latency();
        let voters = self.node.configurations().into_iter().flatten().collect();
        let ids: Vec<NodeId> = peers.iter().map(|peer| peer.id).collect();
        latency.begin_round(&ids, voters);
        self.node.peers().reach().retain(&ids);
        // Greet the peers concurrently, so that an unreachable peer does not delay the others. Each call has its own
        // deadline.
        futures_util::future::join_all(peers.iter().map(|peer| self.visit(peer))).await;
        latency.log_change();
        self.rounds.send_modify(|rounds| {
            rounds.ended = rounds.begun;
            rounds.ended_at = Some(runtime::now());
        });
        !peers.is_empty()
    }

    /// Greets a peer, measures the round trip to it, and prepares for a failover.
    async fn visit(&self, peer: &Member) {
        let peers = self.node.peers();
        let Some(report) = self.greet(peer).await else {
            peers.reach().missed(peer.id);
            return peers.latency().record_silence(peer.id);
        };
        // The first greeting opens the connection, so its time is no round trip.
        if peers.latency().round_trip(peer.id).is_none() {
            self.greet(peer).await;
        }
        // A new leader and its followers would otherwise spend several round trips on connecting, while writes wait.
        if peers.latency().distance().is_some() && !report.edge && !self.node.settings().edge {
            let links = [Purpose::Append, Purpose::Forward].map(|purpose| peers.link(peer, purpose));
            for link in links.into_iter().filter(|link| !link.is_connected()) {
                runtime::spawn(async move { drop(hello::request(&link).await) });
            }
        }
    }

    /// Sleeps until the next round is due or requested.
    pub(crate) async fn wait_next_round(&self, had_peers: bool) {
        runtime::sleep(PAUSE).await;
        let one_less = |left: u32| left.checked_sub(1);
        if !had_peers
            && self.early_rounds.fetch_update(Ordering::Relaxed, Ordering::Relaxed, one_less).is_ok()
        {
            return;
        }
        let requested = std::pin::pin!(self.requested.notified());
        select(requested, std::pin::pin!(self.node.pause(INTERVAL.saturating_sub(PAUSE)))).await;
    }

    /// Whether the last round of greetings ended less than `RECENT` ago. If so, another round is unnecessary.
    pub(crate) fn polled_recently(&self) -> bool {
        let ended_at = self.rounds.borrow().ended_at;
        ended_at.is_some_and(|at| runtime::since(at) < RECENT)
    }

    /// Requests a new round of greetings, which begins after this call. Waits at most [`POLL_WAIT_MAX`] for that round
    /// to end.
    pub(crate) async fn poll_peers(&self) {
        let mut rounds = self.rounds.subscribe();
        let begun = rounds.borrow_and_update().begun;
        self.requested.notify_one();
        // This cannot fail while `self` holds the sender.
        let round = async { rounds.wait_for(|rounds| rounds.ended > begun).await.is_ok() };
        runtime::timeout(POLL_WAIT_MAX, round).await.ok();
    }

    /// Greets one peer now. Returns `None` if it does not answer.
    pub(crate) async fn greet(&self, member: &Member) -> Option<PeerReport> {
        self.node.peers().update_address(member);
        let began = runtime::now();
        let began_ms = self.node.now().0;
        let link = self.node.peers().link(member, Purpose::Control);
        let was_connected = link.is_connected();
        let answer = hello::request(&link).await;
        let presence = &self.presence;
        let name = self.node.peers().runs().name(member.id);
        match answer {
            Ok(hello) => {
                if was_connected {
                    self.node.peers().latency().record_round_trip(member.id, runtime::since(began));
                }
                presence.answered(member, name.as_deref());
                self.compare_lag(member.id);
                let report = PeerReport::new(hello, began_ms, runtime::since(began));
                self.reports.lock().insert(member.id, report.clone());
                return Some(report);
            }
            // A removed node polls its peers every two seconds and is refused each time. Log only the first refusal.
            Err(PeerError::Refused(why)) => {
                // The protocol has no error code for "not a member", so match the text. It starts with these words in
                // every release.
                if why.starts_with(&format!("node {} is not a member", self.node.id().0)) {
                    *self.removed_at.lock() = Some(runtime::now());
                }
                if !self.refusal_logged.swap(true, Ordering::Relaxed) {
                    tracing::error!(peer = member.id.0, why, "a peer refuses this node");
                }
            }
            Err(error) => {
                presence.forget_lag(member.id);
                if !self.node.is_stopping() {
                    presence.missed(member, name.as_deref(), &error.to_string());
                }
            }
        }
        None
    }

    /// The time since a leader last refused this node because it is not a member.
    pub(crate) fn since_removal(&self) -> Option<Duration> {
        // Fast path without a lock: every public request calls this.
        if !self.refusal_logged.load(Ordering::Relaxed) {
            return None;
        }
        self.removed_at.lock().map(runtime::since)
    }

    fn compare_lag(&self, peer: NodeId) {
        let metrics = self.node.metrics();
        match matched(&metrics, peer.0) {
            Some(matched) if !self.transfers.is_sending(peer) => {
                self.presence.compare_lag(peer, matched, metrics.last_log_index.unwrap_or_default());
            }
            Some(_) | None => self.presence.forget_lag(peer),
        }
    }

    pub(crate) fn reports(&self) -> BTreeMap<NodeId, PeerReport> {
        self.reports.lock().clone()
    }

    pub(crate) fn any_report(&self, test: impl FnMut(&PeerReport) -> bool) -> bool {
        self.reports.lock().values().any(test)
    }

    /// Asks a member which feature levels it supports. The cached report is not used, because the member may run
    /// another release by now.
    pub(crate) async fn levels_now(&self, member: &Member) -> Option<Levels> {
        if member.id == self.node.id() {
            return Some(self.node.machine().levels());
        }
        let deadline = runtime::now() + ANSWER_MAX;
        loop {
            if let Some(report) = self.greet(member).await {
                return Some(report.levels);
            }
            if runtime::remaining(deadline).is_zero() {
                return None;
            }
            runtime::sleep(ANSWER_PAUSE).await;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn clock_offset_lower_bound_subtracts_half_the_round_trip() {
        let hello = |clock_ms| Hello { clock_ms, ..Hello::default() };
        let report = PeerReport::new(hello(5_100), 1_000, Duration::from_millis(200));
        assert_eq!((report.clock_offset_ms, report.clock_offset_at_least_ms()), (4_000, Some(3_900)));
        let report = PeerReport::new(hello(1_000), 1_500, Duration::from_secs(1));
        assert_eq!((report.clock_offset_ms, report.clock_offset_at_least_ms()), (-1_000, Some(-500)));
        let report = PeerReport::new(hello(1_100), 1_000, Duration::from_millis(400));
        assert_eq!(report.clock_offset_at_least_ms(), Some(0));
        runtime::sleep(CLOCK_AGE_MAX + Duration::from_millis(1)).await;
        assert_eq!(report.clock_offset_at_least_ms(), None);
    }
}
