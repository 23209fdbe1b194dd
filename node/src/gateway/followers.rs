//! What this node has heard from each continuous backup.
//!
//! Invariant: silence is measured by the monotonic clock, so no wrong log time hides a dead follower.

use std::collections::BTreeMap;
use std::time::Duration;

use api_contract::dto::cluster::Follower;
use api_reads::ports::FollowerReport;
use parking_lot::Mutex;
use tally::followers::FOLLOWERS_MAX;
use tally::ids::LogTime;
use tally::units;
use tokio::time::Instant;

/// A follower reports every two seconds. A shorter silence says nothing about its backup.
const SILENCE_MIN: Duration = Duration::from_secs(10);

struct Heard {
    report: FollowerReport,
    at: Instant,
    /// Whether the state has named it. If the state no longer does, an operator has ended it.
    was_expected: bool,
}

pub(super) struct FollowerReports {
    started: Instant,
    heard: Mutex<BTreeMap<String, Heard>>,
}

impl FollowerReports {
    pub(super) fn new() -> Self {
        Self { started: Instant::now(), heard: Mutex::default() }
    }

    pub(super) fn note(&self, name: String, report: FollowerReport, was_expected: bool) {
        let mut heard = self.heard.lock();
        if heard.len() < FOLLOWERS_MAX || heard.contains_key(&name) {
            heard.insert(name, Heard { report, at: Instant::now(), was_expected });
        }
    }

    /// Forgets one follower, or all.
    pub(super) fn forget(&self, name: Option<&str>) {
        self.heard.lock().retain(|known, _| name.is_some_and(|name| name != known));
    }

    /// The followers that the state names, and those that it does not name yet. `now` is the log time.
    pub(super) fn describe(&self, expected: &[String], now: LogTime) -> Vec<Follower> {
        let mut heard = self.heard.lock();
        heard.retain(|name, one| !one.was_expected || expected.contains(name));
        let unheard = expected.iter().filter(|name| !heard.contains_key(*name)).map(|name| Follower {
            name: name.clone(),
            lag_ms: units::millis(self.started.elapsed()),
            ..Follower::default()
        });
        let described = heard.iter().map(|(name, Heard { report, at, .. })| {
            let silence = at.elapsed().saturating_add(Duration::from_millis(report.behind_ms));
            let silence_ms = if silence < SILENCE_MIN { 0 } else { units::millis(silence) };
            Follower {
                name: name.clone(),
                reported: true,
                lag_ms: now.0.saturating_sub(report.log_time.0).max(silence_ms),
                photos_lag_ms: report.photos_ms,
                failure: report.failure.clone(),
                device: report.device.clone(),
            }
        });
        described.chain(unheard).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn each_follower_lags_by_its_own_silence_while_log_time_stands_still() {
        let now = LogTime(9_000);
        let report = |behind_ms| FollowerReport {
            cluster: [0; 16],
            epoch: 1,
            log_time: now,
            name: None,
            behind_ms,
            photos_ms: 0,
            failure: None,
            device: None,
        };
        let reports = FollowerReports::new();
        let expected = ["dead", "live", "stuck", "unheard"].map(str::to_owned);
        reports.note("dead".into(), report(0), true);
        tokio::time::advance(Duration::from_secs(70)).await;
        reports.note("live".into(), report(900), true);
        reports.note("stuck".into(), report(65_000), true);
        let lags =
            |expected| reports.describe(expected, now).iter().map(|one| one.lag_ms).collect::<Vec<_>>();
        assert_eq!(lags(&expected), [70_000, 0, 65_000, 70_000]);
        assert_eq!(lags(&expected[1..2]), [0]);
    }
}
