//! The results of a `snapshot` run, and the limits that they must meet.
//!
//! Invariant: whether a run passes depends only on figures that are printed.

use std::fmt;
use std::time::Duration;

use tally::units::millis;

use crate::window::WriteFigures;
use crate::{RunError, violation};

/// During a transfer, the p99 write latency may rise to this multiple of the p99 before the transfer. The limit is
/// never lower than `SLOW_MAX`.
const SLOWER_MAX: u32 = 5;
/// A p99 write latency up to this value is always acceptable during a snapshot transfer.
const SLOW_MAX: Duration = Duration::from_millis(500);
/// A transfer may send more bytes than the size of the snapshot and log entries. The allowed excess includes
/// `OVERHEAD_BYTES` once, plus `LOST_BYTES` for each interruption.
const OVERHEAD_BYTES: u64 = 8 * 1024 * 1024;
const LOST_BYTES: u64 = 2 * 1024 * 1024;

#[derive(Clone, Debug, Default)]
pub(super) struct Report {
    /// Size of the snapshot. The next two fields give the number of forms written to reach that size, and the time
    /// taken.
    pub(super) snapshot_bytes: u64,
    pub(super) forms: u64,
    pub(super) filled_in: Duration,
    /// Statistics of the writes before and during the transfer.
    pub(super) before: WriteFigures,
    pub(super) during: WriteFigures,
    /// The longest time that any voter went without hearing from a leader: before the transfer, and during it.
    pub(super) age_before_ms: u64,
    pub(super) age_during_ms: u64,
    pub(super) cuts: u32,
    /// Number of times the leader was killed, and number of observed leader changes.
    pub(super) leader_kills: u64,
    pub(super) leader_changes: u64,
    /// Both times count from the start of the empty node: `transferred_in` until the snapshot's last byte arrived, and
    /// `ready_in` until the node was ready.
    pub(super) transferred_in: Duration,
    pub(super) ready_in: Duration,
    /// Bytes that passed through the proxy. The next two fields come from the nodes' metrics: the bytes that they sent,
    /// and the bytes that the receiver already had when the snapshot was last offered.
    pub(super) passed_bytes: u64,
    pub(super) sent_bytes: u64,
    pub(super) resumed_bytes: u64,
    /// Total number of acknowledged writes. Each one is checked on every node.
    pub(super) acknowledged: u64,
}

impl Report {
    pub(super) fn check(&self, enforce_limits: bool) -> Result<(), RunError> {
        // Each leader kill may restart the transfer, because the new leader's snapshot has different files.
        let times = self.leader_kills + 1;
        let lost = u64::from(self.cuts) * LOST_BYTES;
        let most = self.snapshot_bytes * times + lost;
        let most_passed = most + most / 10 + OVERHEAD_BYTES;
        if self.passed_bytes > most_passed || self.sent_bytes > most {
            return Err(violation(format!(
                "a snapshot of {} bytes, cut {} times: {} were sent and {} passed, so some were sent twice",
                self.snapshot_bytes, self.cuts, self.sent_bytes, self.passed_bytes
            )));
        }
        if self.leader_kills == 0 && self.cuts > 0 && self.resumed_bytes == 0 {
            return Err(violation("the receiver says that nothing was resumed"));
        }
        // Leader changes are checked only in runs without a leader kill, since one kill may cause several elections.
        if enforce_limits && self.leader_changes > 0 && self.leader_kills == 0 {
            let age_ms = self.age_during_ms;
            return Err(violation(format!(
                "leadership changed {} times during the transfer; heartbeats were late by {age_ms} ms",
                self.leader_changes
            )));
        }
        let (before, during) = (self.before.percentile_99, self.during.percentile_99);
        if enforce_limits && during > SLOW_MAX && during > before * SLOWER_MAX {
            return Err(violation(format!(
                "99 % of the writes took {} ms before and {} ms during the transfer",
                before.as_millis(),
                during.as_millis()
            )));
        }
        Ok(())
    }
}

impl fmt::Display for Report {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(
            formatter,
            "snapshot of {} MiB ({} forms, written in {} s)",
            mebibytes(self.snapshot_bytes),
            self.forms,
            self.filled_in.as_secs()
        )?;
        writeln!(
            formatter,
            "transfer: {} ms with {} cuts ({} MiB/s), ready after {} ms",
            self.transferred_in.as_millis(),
            self.cuts,
            mebibytes_a_second(self.snapshot_bytes, self.transferred_in),
            self.ready_in.as_millis()
        )?;
        writeln!(
            formatter,
            "bytes: {} of the snapshot, {} sent, {} through the proxy, {} present at the last offer",
            self.snapshot_bytes, self.sent_bytes, self.passed_bytes, self.resumed_bytes
        )?;
        for (what, WriteFigures { writes, retries, percentile_99, .. }, age_ms) in
            [("before", self.before, self.age_before_ms), ("during", self.during, self.age_during_ms)]
        {
            writeln!(
                formatter,
                "{what}: {writes} writes, 99 % within {} ms, {retries} first attempts went elsewhere; leader heard {age_ms} ms ago at most",
                percentile_99.as_millis()
            )?;
        }
        writeln!(
            formatter,
            "changes of leader: {} (leader kills: {}); longest gap between writes {} ms; {} writes acknowledged",
            self.leader_changes,
            self.leader_kills,
            self.during.gap.as_millis(),
            self.acknowledged
        )
    }
}

pub(super) fn mebibytes(bytes: u64) -> u64 {
    bytes / (1024 * 1024)
}

pub(super) fn mebibytes_a_second(bytes: u64, took: Duration) -> u64 {
    mebibytes(bytes * 1_000 / millis(took).max(1))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn check_fails_when_snapshot_transfer_exceeds_any_limit() {
        let mebibyte = 1024 * 1024;
        let within =
            |millis| WriteFigures { percentile_99: Duration::from_millis(millis), ..WriteFigures::default() };
        let good = Report {
            snapshot_bytes: 100 * mebibyte,
            sent_bytes: 101 * mebibyte,
            passed_bytes: 105 * mebibyte,
            resumed_bytes: 66 * mebibyte,
            cuts: 2,
            before: within(10),
            during: within(40),
            ..Report::default()
        };
        assert_eq!(good.check(true), Ok(()));
        let broken = [
            Report { sent_bytes: 133 * mebibyte, ..good.clone() },
            Report { passed_bytes: 200 * mebibyte, ..good.clone() },
            Report { leader_changes: 1, ..good.clone() },
            Report { resumed_bytes: 0, ..good.clone() },
            Report { during: within(600), ..good.clone() },
        ];
        for report in broken {
            assert!(matches!(report.check(true), Err(RunError::Violation(_))), "{report}");
        }
        let leader_kills = Report { sent_bytes: 180 * mebibyte, leader_kills: 1, leader_changes: 1, ..good };
        assert_eq!(leader_kills.check(true), Ok(()));
    }
}
