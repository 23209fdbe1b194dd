//! Bugs injected into the product, to test that the checkers detect them.
//!
//! Invariant: only the simulator can enable them. The product has no switch for any.

use clap::ValueEnum;
use cluster::Timers;
use store::engine::memory_faults::InjectedFault as StoreBug;

use super::violations::is_openraft_panic;

/// A bug that a checker must detect.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd, ValueEnum)]
pub enum InjectedBug {
    /// A restarted leader keeps leading without an election.
    LeaderRestore,
    /// A disk flush reports success but does nothing.
    UnsyncedAcknowledgement,
    /// A linearizable read is answered from the local state, which may be stale.
    StaleRead,
    /// Some retried requests are not recognised as duplicates.
    SkippedDeduplication,
    /// Rows survive a crash but the applied position does not, so entries are applied twice.
    DoubleApply,
    /// A node forgets its Raft vote at each restart.
    ForgottenVote,
    /// Snapshots lack the idempotency records.
    SnapshotLacksRequests,
    /// Snapshots lack some sums.
    SnapshotLacksSums,
    /// Some sums are not written.
    WrongAggregate,
    /// One node sometimes fails to find a stored row, as if applying log entries were not deterministic.
    UnevenApply,
    /// An officer retries with a new idempotency key.
    RetryWithNewKey,
    /// A node always reports its data as fresh once it has heard from a leader, however long ago that was.
    ForgottenAge,
    /// Elections start only after ten seconds without a leader.
    SlowElection,
    /// A node sometimes skips storing the feature level and the log's latest timestamp.
    ForgottenLevel,
}

impl InjectedBug {
    /// The fault of the state database that causes this bug on `node`, if any.
    pub(super) fn in_state(self, node: u64) -> Option<StoreBug> {
        const LEDGER: u8 = 0x10;
        const TALLY: u8 = 0x17;
        const AGGREGATE: u8 = 0x19;
        const REQUEST: u8 = 0x1b;
        match self {
            Self::SkippedDeduplication => Some(StoreBug::Hides(vec![REQUEST], 1)),
            Self::DoubleApply => Some(StoreBug::Tears(vec![0])),
            Self::SnapshotLacksRequests => Some(StoreBug::Omits(vec![REQUEST])),
            Self::SnapshotLacksSums => Some(StoreBug::Omits(vec![AGGREGATE])),
            Self::WrongAggregate => Some(StoreBug::Drops(vec![AGGREGATE], 211)),
            Self::ForgottenLevel => Some(StoreBug::Drops(vec![LEDGER], 5)),
            Self::UnevenApply if node == 2 => Some(StoreBug::Hides(vec![TALLY], 97)),
            Self::UnevenApply
            | Self::LeaderRestore
            | Self::StaleRead
            | Self::RetryWithNewKey
            | Self::ForgottenAge
            | Self::UnsyncedAcknowledgement
            | Self::ForgottenVote
            | Self::SlowElection => None,
        }
    }

    /// The checker that must detect this bug. Other checkers may detect it too.
    pub(super) const fn checker(self) -> &'static str {
        match self {
            Self::UnsyncedAcknowledgement => "acknowledged",
            Self::LeaderRestore | Self::StaleRead => "linearizability",
            Self::RetryWithNewKey => "exactly-once",
            // These bugs make the nodes' states diverge: for example, only some nodes recognise a retry.
            Self::SkippedDeduplication | Self::DoubleApply | Self::UnevenApply => "equality",
            Self::WrongAggregate => "sums",
            Self::ForgottenVote => "agreement",
            Self::ForgottenAge => "age",
            // The snapshot bugs omit rows. A node refuses such a snapshot, so it never catches up.
            Self::SlowElection | Self::SnapshotLacksRequests | Self::SnapshotLacksSums => "liveness",
            Self::ForgottenLevel => "level",
        }
    }

    /// Whether the violation `what`, reported by `checker`, counts as detecting this bug.
    ///
    /// With debug assertions, openraft stops at two of the bugs before a checker can see their effect. That panic counts.
    pub(super) fn is_detected_by(self, checker: &str, what: &str) -> bool {
        let trips_assertion =
            cfg!(debug_assertions) && matches!(self, Self::LeaderRestore | Self::ForgottenVote);
        checker == self.checker() || (trips_assertion && is_openraft_panic(checker, what))
    }

    pub(super) fn timers(self) -> Timers {
        if self == Self::SlowElection {
            return Timers { election_min_ms: 10_000, election_max_ms: 10_500, ..Timers::LAN };
        }
        Timers::LAN
    }

    /// The bug's name on the command line.
    pub fn name(self) -> String {
        self.to_possible_value().map_or_else(String::new, |value| value.get_name().to_owned())
    }
}

#[cfg(test)]
mod tests {
    use super::InjectedBug::{LeaderRestore, StaleRead};

    #[test]
    fn only_bugs_in_raft_itself_are_detected_by_an_openraft_assertion() {
        let in_openraft =
            "at 9 ms: a panic: log reversion (/src/openraft-0.10.2/src/progress/entry/update.rs:130)";
        let in_cluster = "at 9 ms: a panic: openraft has stopped (cluster/src/propose/mod.rs:1)";
        assert!(LeaderRestore.is_detected_by("linearizability", "no order"));
        assert_eq!(LeaderRestore.is_detected_by("words", in_openraft), cfg!(debug_assertions));
        assert!(!LeaderRestore.is_detected_by("words", in_cluster));
        assert!(!StaleRead.is_detected_by("words", in_openraft));
    }
}
