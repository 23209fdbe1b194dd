//! Logs when a peer is lost, returns or falls behind.
//!
//! Invariant: a lost peer causes one log line, one reminder every ten minutes, and one line when it returns.

use std::collections::BTreeMap;
use std::time::Duration;

use parking_lot::Mutex;
use tally::ids::NodeId;

use crate::member::Member;
use crate::reminders::{self, Reminders};
use crate::runtime::{self, Instant};

/// Interval between two samples of a peer's lag.
const LAG_INTERVAL: Duration = Duration::from_mins(1);

#[derive(Clone, Copy, Debug)]
struct Absence {
    since: Instant,
    logged_at: Option<Instant>,
}

#[derive(Clone, Copy, Debug)]
struct LagSample {
    at: Instant,
    last_index: u64,
    lag: u64,
}

/// Tracks which peers do not answer and how far each peer lags.
#[derive(Debug, Default)]
pub(super) struct Presence {
    absences: Mutex<BTreeMap<NodeId, Absence>>,
    lags: Mutex<BTreeMap<NodeId, LagSample>>,
    behind: Reminders<NodeId>,
}

impl Presence {
    /// Records that a peer did not answer a greeting (a status request). Returns whether this call logged a warning.
    /// The first miss in a row never logs one.
    pub(super) fn missed(&self, member: &Member, name: Option<&str>, reason: &str) -> bool {
        let mut absences = self.absences.lock();
        let Some(absence) = absences.get_mut(&member.id) else {
            absences.insert(member.id, Absence { since: runtime::now(), logged_at: None });
            return false;
        };
        if absence.logged_at.is_some_and(|at| runtime::since(at) < reminders::INTERVAL) {
            return false;
        }
        let peer = member.id.0;
        let address = member.peer_address.as_str();
        if absence.logged_at.replace(runtime::now()).is_none() {
            tracing::warn!(peer, name, address, reason, "a peer is lost; check its machine and the network");
        } else {
            let away_s = runtime::since(absence.since).as_secs();
            tracing::warn!(
                peer,
                name,
                address,
                reason,
                away_s,
                "a peer is still lost; `rakit health` shows the commands that replace it"
            );
        }
        true
    }

    /// Records that a peer answered a greeting. If the peer's absence was logged, logs its return and returns `true`.
    pub(super) fn answered(&self, member: &Member, name: Option<&str>) -> bool {
        let absence = self.absences.lock().remove(&member.id);
        let Some(absence) = absence.filter(|absence| absence.logged_at.is_some()) else { return false };
        let away_s = runtime::since(absence.since).as_secs();
        tracing::info!(peer = member.id.0, name, address = member.peer_address, away_s, "a peer is back");
        true
    }

    /// On the leader: warns when a peer is more than a minute behind, and its lag has grown during that minute.
    pub(super) fn compare_lag(&self, peer: NodeId, matched: u64, last_index: u64) -> bool {
        let now = LagSample { at: runtime::now(), last_index, lag: last_index.saturating_sub(matched) };
        let mut lags = self.lags.lock();
        let sample = lags.entry(peer).or_insert(now);
        if runtime::since(sample.at) < LAG_INTERVAL {
            return false;
        }
        let before = std::mem::replace(sample, now);
        let losing = matched < before.last_index && now.lag > before.lag && self.behind.due(peer);
        if losing {
            tracing::warn!(
                peer = peer.0,
                lag_entries = now.lag,
                "a peer falls further behind; its link or disk is too slow for this rate of writes"
            );
        }
        losing
    }

    /// Forgets the lag of a peer whose progress is not known.
    pub(super) fn forget_lag(&self, peer: NodeId) {
        self.lags.lock().remove(&peer);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn peer_down_for_an_hour_logs_seven_lines() {
        let presence = Presence::default();
        let member = Member::default();
        assert!(!presence.missed(&member, None, "late") && !presence.answered(&member, None));
        let mut lines = 0;
        for _ in 0..1_800 {
            lines += u32::from(presence.missed(&member, None, "refused"));
            runtime::sleep(Duration::from_secs(2)).await;
        }
        assert_eq!(lines + u32::from(presence.answered(&member, None)), 7);
    }

    #[tokio::test(start_paused = true)]
    async fn follower_lag_is_logged_when_growing_and_over_one_minute() {
        let presence = Presence::default();
        let minutes = [(0, 1_000), (900, 1_500), (1_600, 2_500), (1_700, 3_500)];
        let mut reported = Vec::new();
        for (matched, last_index) in minutes {
            reported.push(presence.compare_lag(NodeId(4), matched, last_index));
            runtime::sleep(LAG_INTERVAL).await;
        }
        assert_eq!(reported, [false, false, false, true]);
    }
}
