//! Builds openraft's configuration from [`Settings`]. Comments explain each deviation from openraft's defaults.

use openraft::{Config, SnapshotPolicy};

use crate::error::StartError;
use crate::settings::Settings;
use crate::timers::Timers;

/// Pass `false` for `may_lead` if the node's state is quarantined. The node then starts no elections.
pub(crate) fn config(settings: &Settings, may_lead: bool) -> Result<Config, StartError> {
    let Timers { heartbeat_ms, election_min_ms, election_max_ms } = settings.timers;
    if let Some(problem) = settings.timers.check() {
        return Err(StartError::Settings(problem.into()));
    }
    let config = Config {
        cluster_name: tally::ids::hex(&settings.cluster),
        heartbeat_interval: heartbeat_ms,
        election_timeout_min: election_min_ms,
        election_timeout_max: election_max_ms,
        // With this option on, a restarted leader would skip the pre-vote and stand for election at once. Even a node
        // that is not allowed to lead would do so.
        enable_leader_restore: Some(false),
        // A rejoining node must not depose a leader that the others still follow.
        enable_pre_vote: Some(true),
        // Without this probe, a leader behind a one-way partition prevents the other nodes from electing a new one.
        quorum_loss_probe_interval: Some(3 * election_max_ms),
        // Turn off openraft's automatic snapshots and log purges. This crate triggers both itself, based on byte counts
        // and on how much of the state is durable.
        snapshot_policy: SnapshotPolicy::Never,
        max_in_snapshot_log_to_keep: u64::MAX,
        // An edge never stands for election, nor does a node whose state is quarantined.
        enable_elect: !settings.edge && may_lead,
        allow_log_reversion: Some(false),
        // Limits the number of entries in one append. A byte limit applies too.
        max_payload_entries: 1_024,
        ..Config::default()
    };
    config.validate().map_err(|error| StartError::Settings(error.to_string()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use tally::ids::NodeId;

    #[test]
    fn config_disables_leader_restore_for_every_timer_profile() {
        for timers in [Timers::FAST, Timers::LAN, Timers::WAN] {
            let settings = Settings { timers, ..Settings::new(NodeId(1), [1; 16], [2; 16]) };
            let config = config(&settings, true).unwrap();
            assert_eq!(config.enable_leader_restore, Some(false));
            assert_eq!(config.enable_pre_vote, Some(true));
            assert!(config.quorum_loss_probe_interval.is_some());
        }
    }

    #[test]
    fn config_rejects_election_timeout_below_three_heartbeats() {
        let timers = Timers { heartbeat_ms: 100, election_min_ms: 150, election_max_ms: 200 };
        let settings = Settings { timers, ..Settings::new(NodeId(1), [1; 16], [2; 16]) };
        assert!(matches!(config(&settings, true), Err(StartError::Settings(_))));
    }
}
