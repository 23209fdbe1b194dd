//! Tracks when each voter last acknowledged this node as leader.
//!
//! Invariant: the time recorded for an acknowledgement is the time when the heartbeat was sent, never later. openraft's
//! own time of the last quorum acknowledgement is not used, because it is too late (see `rpc::heartbeats`).

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use parking_lot::Mutex;
use tokio::sync::Notify;

use crate::runtime::{self, Instant};
use crate::types::RaftLogId;

/// A peer's answer to this node's request for its vote.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Ballot {
    pub(crate) term: u64,
    /// When the request was sent, if the peer granted it.
    pub(crate) granted_at: Option<Instant>,
    /// The peer's last entry. It is taken by the first response to an append.
    pub(crate) last: Option<RaftLogId>,
}

/// The latest acknowledged heartbeat of each peer.
#[derive(Debug, Default)]
pub(crate) struct Followers {
    /// Maps each peer's id to the term and send time of its latest acknowledged heartbeat.
    acknowledged: Mutex<BTreeMap<u64, (u64, Instant)>>,
    /// Each peer's latest ballot.
    ballots: Mutex<BTreeMap<u64, Ballot>>,
    /// The voters of each active configuration, as of the last heartbeat interval.
    configurations: Mutex<Vec<BTreeSet<u64>>>,
    change: Notify,
}

impl Followers {
    /// Records that `peer` acknowledged a heartbeat of `term` that was sent at `sent`.
    pub(crate) fn record(&self, peer: u64, term: u64, sent: Instant) {
        let mut acknowledged = self.acknowledged.lock();
        let known = acknowledged.entry(peer).or_insert((term, sent));
        *known = (*known).max((term, sent));
        drop(acknowledged);
        self.change.notify_one();
    }

    pub(crate) fn record_ballot(&self, peer: u64, ballot: Ballot) {
        self.ballots.lock().insert(peer, ballot);
    }

    /// Whether `peer` acknowledged a heartbeat of `term`, or granted its vote, that was asked for within `timeout`.
    pub(crate) fn follows(&self, peer: u64, term: u64, timeout: Duration) -> bool {
        let heartbeat = self.acknowledged.lock().get(&peer).copied();
        let vote = self.ballots.lock().get(&peer).and_then(|ballot| Some((ballot.term, ballot.granted_at?)));
        heartbeat.into_iter().chain(vote).any(|(then, at)| then == term && runtime::since(at) < timeout)
    }

    /// The last entry that `peer` had in the election of `term`. Only the first call returns it.
    pub(crate) fn take_last_entry(&self, peer: u64, term: u64) -> Option<RaftLogId> {
        self.ballots.lock().get_mut(&peer).filter(|ballot| ballot.term == term)?.last.take()
    }

    /// Waits for a peer's acknowledgement. Returns at once if one has arrived since the last call.
    pub(crate) async fn changed(&self) {
        self.change.notified().await;
    }

    /// The peers that acknowledged a heartbeat of `term` within the last `timeout`.
    pub(crate) fn within(&self, term: u64, timeout: Duration) -> BTreeSet<u64> {
        let acknowledged = self.acknowledged.lock();
        let recent =
            acknowledged.iter().filter(|(_, (then, at))| *then == term && runtime::since(*at) <= timeout);
        recent.map(|(voter, _)| *voter).collect()
    }

    pub(crate) fn set_configurations(&self, configurations: &[BTreeSet<u64>]) {
        configurations.clone_into(&mut self.configurations.lock());
    }

    /// Like [`Self::majority_at`], for the configurations that were set last.
    pub(crate) fn current_majority_at(&self, myself: u64, term: u64) -> Option<Instant> {
        self.majority_at(myself, term, &self.configurations.lock())
    }

    /// The latest time at which a majority of each configuration acknowledged this node as the leader of `term`.
    pub(crate) fn majority_at(
        &self,
        myself: u64,
        term: u64,
        configurations: &[BTreeSet<u64>],
    ) -> Option<Instant> {
        let acknowledged = self.acknowledged.lock();
        let now = runtime::now();
        let at = |voter: &u64| match acknowledged.get(voter) {
            _ if *voter == myself => Some(now),
            Some((then, at)) if *then == term => Some(*at),
            Some(_) | None => None,
        };
        let majority = |voters: &BTreeSet<u64>| {
            let mut times: Vec<Instant> = voters.iter().filter_map(at).collect();
            times.sort_unstable_by(|one, other| other.cmp(one));
            times.get(voters.len() / 2).copied()
        };
        configurations.iter().map(majority).min().flatten()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn quorum_needs_majority_of_each_configuration_in_one_term() {
        let followers = Followers::default();
        let began = runtime::now();
        let at = |ms| began + Duration::from_millis(ms);
        let three = [BTreeSet::from([1, 2, 3])];
        let joint = [BTreeSet::from([1, 2, 3]), BTreeSet::from([3, 4, 5])];
        runtime::sleep(Duration::from_millis(100)).await;
        assert_eq!(followers.majority_at(1, 5, &three), None);
        followers.record(2, 5, at(10));
        assert_eq!(followers.majority_at(1, 5, &three), Some(at(10)));
        assert_eq!(followers.majority_at(1, 6, &three), None, "that was another term");
        followers.record(3, 5, at(30));
        followers.record(2, 5, at(5));
        assert_eq!(followers.majority_at(1, 5, &three), Some(at(30)), "an older answer takes nothing back");
        assert_eq!(followers.majority_at(1, 5, &joint), None);
        followers.record(4, 5, at(20));
        assert_eq!(followers.majority_at(1, 5, &joint), Some(at(20)));
        assert_eq!(
            followers.majority_at(1, 5, &[BTreeSet::from([1])]),
            Some(at(100)),
            "it is its own majority"
        );
    }

    #[tokio::test(start_paused = true)]
    async fn follower_with_old_acknowledgement_is_not_recent() {
        let followers = Followers::default();
        let began = runtime::now();
        let millis = Duration::from_millis;
        followers.record(2, 5, began);
        followers.record(3, 5, began + millis(60));
        followers.record(4, 4, began + millis(90));
        runtime::sleep(millis(100)).await;
        assert_eq!(followers.within(5, millis(100)), BTreeSet::from([2, 3]));
        assert_eq!(followers.within(5, millis(50)), BTreeSet::from([3]));
        assert_eq!(followers.within(6, millis(50)), BTreeSet::new(), "that was another term");
    }
}
