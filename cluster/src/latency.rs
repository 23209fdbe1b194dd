//! Measures round trips and flushes, and derives from them how long this node waits.
//!
//! Invariant: only liveness depends on these figures, never safety. Nodes at one site with fast disks use exactly the
//! configured timers.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use tally::ids::NodeId;
use tally::units::{self, micros};

use crate::runtime::{self, Instant};
use crate::settings::{GROUP_WAIT_MS_MAX, Settings};
use crate::timers::Timers;

/// Number of round trips that are kept for each peer. A greeting adds one every two seconds.
const SAMPLES: usize = 8;
/// From this round trip on, a voter is distant: the network costs more than the work, and packets get lost.
const DISTANT: Duration = Duration::from_millis(5);
/// A slower response does not lengthen the timers further, so that one slow node cannot delay a failover for long.
const RESPONSE_MAX: Duration = Duration::from_millis(500);
/// TCP repeats a lost packet after a round trip and 200 ms. The shortest default timeout covers only half of that.
const RETRANSMISSION: Duration = Duration::from_millis(100);
/// Between distant voters, a group of writes waits a millisecond for each this many items in flight.
const ITEMS_PER_WAIT_MS: usize = 64;

/// What this node has measured of its disk, its peers and the leader's messages.
#[derive(Debug)]
pub(crate) struct Latency {
    node: NodeId,
    configured: Timers,
    peers: Mutex<Samples>,
    /// The shortest recent round trip to the farthest voter.
    distance_us: AtomicU64,
    /// The same for the farthest voter of the nearest majority that answers.
    quorum_us: AtomicU64,
    /// The upper quartile of the recent round trips to the slowest voter.
    slow_trip_us: AtomicU64,
    /// The moving average of the log's flushes. It fades on an idle node.
    flush_us: AtomicU64,
    leader_heard_at: Mutex<Option<Instant>>,
    /// The extension that was logged last.
    logged_us: AtomicU64,
}

#[derive(Debug, Default)]
struct Samples {
    /// Oldest first, and never empty.
    round_trips: BTreeMap<NodeId, VecDeque<Duration>>,
    voters: BTreeSet<u64>,
    /// The peers that missed the last request.
    silent: BTreeSet<NodeId>,
}

impl Latency {
    pub(crate) fn new(settings: &Settings) -> Self {
        Self {
            node: settings.node,
            configured: settings.timers,
            peers: Mutex::default(),
            distance_us: AtomicU64::new(0),
            quorum_us: AtomicU64::new(0),
            slow_trip_us: AtomicU64::new(0),
            flush_us: AtomicU64::new(micros(settings.slowest_flush.unwrap_or_default())),
            leader_heard_at: Mutex::default(),
            logged_us: AtomicU64::new(0),
        }
    }

    /// Records a request to `peer` over an open connection.
    pub(crate) fn record_round_trip(&self, peer: NodeId, took: Duration) {
        let mut peers = self.peers.lock();
        let samples = peers.round_trips.entry(peer).or_default();
        if samples.len() >= SAMPLES {
            samples.pop_front();
        }
        samples.push_back(took);
        peers.silent.remove(&peer);
        self.estimate(&peers);
    }

    /// Records that `peer` did not answer. Its distance still counts for the timers, because it may be the lost leader.
    pub(crate) fn record_silence(&self, peer: NodeId) {
        let mut peers = self.peers.lock();
        peers.silent.insert(peer);
        self.estimate(&peers);
    }

    /// Begins a round of measurements, and forgets all peers but `members`. Only `voters` count for the timers.
    pub(crate) fn begin_round(&self, members: &[NodeId], voters: BTreeSet<u64>) {
        self.flush_us.store(self.flush_us.load(Ordering::Relaxed) / 4 * 3, Ordering::Relaxed);
        let mut peers = self.peers.lock();
        peers.round_trips.retain(|peer, _| members.contains(peer));
        peers.silent.retain(|peer| members.contains(peer));
        peers.voters = voters;
        self.estimate(&peers);
    }

    fn estimate(&self, peers: &Samples) {
        let (mut distance, mut slow, mut answering) = (Duration::ZERO, Duration::ZERO, Vec::new());
        for (peer, samples) in peers.round_trips.iter().filter(|(peer, _)| peers.voters.contains(&peer.0)) {
            let mut sorted: Vec<Duration> = samples.iter().copied().collect();
            sorted.sort_unstable();
            let shortest = sorted.first().copied().unwrap_or_default();
            let quartile = sorted.len().saturating_sub(1) * 3 / 4;
            distance = distance.max(shortest);
            slow = slow.max(sorted.get(quartile).copied().unwrap_or_default());
            answering.extend((!peers.silent.contains(peer)).then_some(shortest));
        }
        answering.sort_unstable();
        let quorum = answering.into_iter().take(peers.voters.len() / 2).max().unwrap_or_default();
        self.distance_us.store(micros(distance), Ordering::Relaxed);
        self.quorum_us.store(micros(quorum), Ordering::Relaxed);
        self.slow_trip_us.store(micros(slow), Ordering::Relaxed);
    }

    /// Records a flush of the log. An update that races with another may be lost, which changes little.
    pub(crate) fn record_flush(&self, took: Duration) {
        let average = (self.flush_us.load(Ordering::Relaxed) * 7 + micros(took.min(RESPONSE_MAX))) / 8;
        self.flush_us.store(average, Ordering::Relaxed);
    }

    /// Records that Raft accepted a message from the leader.
    pub(crate) fn record_leader(&self) {
        *self.leader_heard_at.lock() = Some(runtime::now());
    }

    /// The time since Raft last accepted a message from a leader. `None` if it has accepted none.
    pub(crate) fn leader_silence(&self) -> Option<Duration> {
        self.leader_heard_at.lock().map(runtime::since)
    }

    /// The shortest recent round trip to `peer`. It leaves out the time that busy nodes add.
    pub(crate) fn round_trip(&self, peer: NodeId) -> Option<Duration> {
        self.peers.lock().round_trips.get(&peer)?.iter().min().copied()
    }

    /// The round trip to the farthest voter. `None` if all voters are near.
    pub(crate) fn distance(&self) -> Option<Duration> {
        Some(load(&self.distance_us)).filter(|distance| *distance >= DISTANT)
    }

    /// The longest round trip that a write or a read waits for: to `leader`, or to the nearest majority. `None` if both
    /// are near.
    pub(crate) fn commit_distance(&self, leader: Option<NodeId>) -> Option<Duration> {
        self.distance()?;
        let to_leader = leader.and_then(|leader| self.round_trip(leader)).unwrap_or_default();
        Some(load(&self.quorum_us).max(to_leader)).filter(|distance| *distance >= DISTANT)
    }

    /// The time of a round trip and a flush. `None` if the configured timers need no help.
    fn response(&self) -> Option<Duration> {
        let response = (load(&self.slow_trip_us) + load(&self.flush_us)).min(RESPONSE_MAX);
        (self.distance().is_some() || !self.configured.tolerates(response)).then_some(response)
    }

    /// How much longer than configured a leader's lease lasts: long enough for a lost packet and its answer.
    pub(crate) fn extension(&self) -> Duration {
        self.response().map_or(Duration::ZERO, |response| response * 2 + RETRANSMISSION)
    }

    /// The extension for requests to `peer`. A learner or an edge may be farther away than every voter.
    pub(crate) fn extension_for(&self, peer: NodeId) -> Duration {
        let distant = self.round_trip(peer).filter(|round_trip| *round_trip >= DISTANT);
        self.extension()
            .max(distant.map_or(Duration::ZERO, |trip| trip.min(RESPONSE_MAX) * 2 + RETRANSMISSION))
    }

    /// The configured timers, with the election timeouts extended.
    pub(crate) fn timers(&self) -> Timers {
        let Timers { heartbeat_ms, election_min_ms, election_max_ms } = self.configured;
        let more = units::millis(self.extension());
        Timers {
            heartbeat_ms,
            election_min_ms: election_min_ms + more,
            election_max_ms: election_max_ms + more,
        }
    }

    /// Timeout for a peer's response. It outlasts two losses of a packet, because a new connection takes longer still.
    pub(crate) fn deadline(&self, peer: NodeId) -> Duration {
        Duration::from_millis(self.configured.election_min_ms) + self.extension_for(peer) * 2
    }

    /// How long this node waits after its election timeout before it asks for pre-votes.
    ///
    /// The timeout's random part is shorter than a long round trip, so it cannot prevent split votes. Instead the voters
    /// take turns by their numbers, without the node that this one followed.
    pub(crate) fn election_delay(&self, followed: Option<u64>) -> Duration {
        let Some(response) = self.response() else { return Duration::ZERO };
        let turn = self.peers.lock().voters.range(..self.node.0).filter(|id| Some(**id) != followed).count();
        let random = self.configured.election_max_ms.saturating_sub(self.configured.election_min_ms);
        response + (response + Duration::from_millis(random)) * u32::try_from(turn).unwrap_or_default()
    }

    /// How long this node waits before it answers a pre-vote: until the leader's extended lease is over. Raft itself
    /// refuses during the configured lease.
    pub(crate) fn pre_vote_delay(&self) -> Duration {
        let lease = Duration::from_millis(self.configured.election_max_ms);
        let beyond = self.leader_silence().and_then(|silence| silence.checked_sub(lease));
        beyond.map_or(Duration::ZERO, |beyond| self.extension().saturating_sub(beyond))
    }

    /// The longest time for which a group of writes waits for the previous one. If the majority is distant, that wait
    /// would only add to the round trip, so it is as short as the load allows.
    pub(crate) fn group_wait(&self, leader: NodeId, items_in_flight: usize) -> Duration {
        let wait_ms =
            self.commit_distance(Some(leader)).map(|_| units::to_u64(items_in_flight / ITEMS_PER_WAIT_MS));
        Duration::from_millis(wait_ms.unwrap_or(u64::MAX).min(GROUP_WAIT_MS_MAX))
    }

    /// Logs the timers if their extension has doubled or halved. A busy machine's small extensions are left out.
    pub(crate) fn log_change(&self) {
        let (extension, logged) = (self.extension(), load(&self.logged_us));
        let is_notable = self.distance().is_some() || extension.max(logged) > RETRANSMISSION * 3;
        if is_notable && (extension > logged * 2 || logged > extension * 2) {
            self.logged_us.store(micros(extension), Ordering::Relaxed);
            tracing::info!(
                flush_us = self.flush_us.load(Ordering::Relaxed),
                round_trip_us = self.slow_trip_us.load(Ordering::Relaxed),
                wanted_election_ms = self.configured.election_min_ms,
                taken_election_ms = self.timers().election_min_ms,
                "the election timeout follows the measured round trip and flush"
            );
        }
    }
}

fn load(micros: &AtomicU64) -> Duration {
    Duration::from_micros(micros.load(Ordering::Relaxed))
}

#[cfg(test)]
mod tests {
    use super::*;

    const fn ms(count: u64) -> Duration {
        Duration::from_millis(count)
    }

    /// Node 3 of the voters 1 to 4 and the edge 9, after these round trips.
    fn measured(trips: &[(u64, u64)]) -> Latency {
        let latency = Latency::new(&Settings::new(NodeId(3), [1; 16], [2; 16]));
        latency.begin_round(&[1, 2, 4, 9].map(NodeId), [1, 2, 3, 4].into());
        for (peer, took) in trips {
            latency.record_round_trip(NodeId(*peer), ms(*took));
        }
        latency
    }

    #[test]
    fn near_voters_keep_the_configured_timers_despite_an_outlier_and_a_far_edge() {
        let latency = measured(&[(1, 1), (1, 900), (1, 1), (2, 2), (9, 200)]);
        assert_eq!(latency.timers(), Timers::LAN);
        assert_eq!(latency.election_delay(Some(1)), Duration::ZERO);
        assert_eq!(latency.group_wait(NodeId(3), 1), ms(GROUP_WAIT_MS_MAX));
        assert_eq!(latency.round_trip(NodeId(9)), Some(ms(200)));
    }

    #[test]
    fn timers_follow_the_farthest_voter_until_it_is_removed() {
        let latency = measured(&[(1, 15), (2, 60)]);
        assert_eq!(latency.timers(), Timers { heartbeat_ms: 50, election_min_ms: 370, election_max_ms: 420 });
        assert_eq!([16, 128, 4_096].map(|items| latency.group_wait(NodeId(3), items)), [0, 2, 10].map(ms));
        latency.begin_round(&[NodeId(1)], [1, 3].into());
        assert_eq!((latency.extension(), latency.round_trip(NodeId(2))), (ms(130), None));
    }

    #[test]
    fn groups_wait_as_in_one_room_while_the_leader_and_a_majority_are_near() {
        let latency = measured(&[(1, 1), (2, 1), (4, 60)]);
        assert_eq!([3, 1, 4].map(|leader| latency.group_wait(NodeId(leader), 1)), [10, 10, 0].map(ms));
        latency.record_silence(NodeId(2));
        assert_eq!(latency.commit_distance(None), Some(ms(60)));
    }

    #[test]
    fn slow_flushes_extend_the_timers_within_a_bound_until_they_have_faded() {
        let latency = measured(&[(1, 5_000), (1, 1)]);
        latency.record_flush(ms(50));
        assert_eq!(latency.timers(), Timers::LAN, "one slow flush changes nothing");
        for _ in 0..200 {
            latency.record_flush(ms(9_000));
        }
        assert_eq!(latency.extension(), RESPONSE_MAX * 2 + RETRANSMISSION);
        for _ in 0..15 {
            latency.begin_round(&[NodeId(1)], [1, 3].into());
        }
        assert_eq!(latency.timers(), Timers::LAN);
    }

    #[test]
    fn distant_voters_take_turns_without_the_lost_leader() {
        let latency = measured(&[(1, 60)]);
        assert_eq!([Some(1), Some(4)].map(|leader| latency.election_delay(leader)), [170, 280].map(ms));
    }

    #[tokio::test(start_paused = true)]
    async fn pre_vote_waits_only_between_the_configured_and_the_extended_lease() {
        let latency = measured(&[(1, 60)]);
        assert_eq!(latency.pre_vote_delay(), Duration::ZERO);
        latency.record_leader();
        for (passed, delay) in [(100, 0), (150, 170), (200, 0)] {
            runtime::sleep(ms(passed)).await;
            assert_eq!(latency.pre_vote_delay(), ms(delay));
        }
    }
}
