//! Confines an error or a panic to the page that caused it, and counts such failures.

use std::collections::BTreeMap;
use std::fmt::Display;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::atomic::{AtomicU64, Ordering};

use api_reads::ports::ReadError;
use parking_lot::Mutex;

/// A top page that failed is rendered again after this many rounds. That is five seconds or more.
pub(super) const RETRY_ROUNDS: u64 = 20;
/// Maximum number of failing pages that are remembered. Further failures are only counted.
const FAILING_MAX: usize = 1_024;

#[derive(Default)]
pub(super) struct Failures {
    total: AtomicU64,
    /// The round of each failing page's last failure.
    failing: Mutex<BTreeMap<String, u64>>,
}

impl Failures {
    /// Runs `work` for one page. Returns `None` after an error or a panic.
    pub(super) fn contain<T>(
        &self,
        page: &dyn Display,
        round: u64,
        work: impl FnOnce() -> Result<T, ReadError>,
    ) -> Option<T> {
        let error = match catch_unwind(AssertUnwindSafe(work)) {
            Ok(Ok(value)) => return Some(value),
            Ok(Err(error)) => error.to_string(),
            Err(_) => "panic".to_owned(),
        };
        if self.record(page.to_string(), round) {
            tracing::error!(%page, error, "cannot render a page; the other pages stay current");
        }
        None
    }

    /// Counts a failure. Returns whether the page was added to the failing pages.
    pub(super) fn record(&self, page: String, round: u64) -> bool {
        self.total.fetch_add(1, Ordering::Relaxed);
        let mut failing = self.failing.lock();
        (failing.len() < FAILING_MAX || failing.contains_key(&page)) && failing.insert(page, round).is_none()
    }

    /// Whether the page failed too recently for another attempt.
    pub(super) fn is_paused(&self, page: &str, round: u64) -> bool {
        self.failing.lock().get(page).is_some_and(|failed| round < failed + RETRY_ROUNDS)
    }

    /// Forgets the pages that have had time for another attempt and did not fail again.
    pub(super) fn expire(&self, round: u64) {
        self.failing.lock().retain(|_, failed| round < *failed + 2 * RETRY_ROUNDS);
    }

    pub(super) fn total(&self) -> u64 {
        self.total.load(Ordering::Relaxed)
    }

    pub(super) fn failing(&self) -> usize {
        self.failing.lock().len()
    }
}
