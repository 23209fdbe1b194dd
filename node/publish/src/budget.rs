//! Limits the time that a publishing round spends on fetching attachments and downloadable files.

use std::cell::Cell;
use std::time::Duration;

use tokio::time::Instant;

/// Time that a run without `--interval` may spend on failed fetches.
pub(super) const FAILURE_BUDGET: Duration = Duration::from_mins(5);

/// A round's time budget for attachments and downloads. The round's pages are published only after these fetches.
pub(super) struct FetchBudget {
    /// The deadline after which no new fetch starts.
    ends: Option<Instant>,
    failure_budget: Cell<Duration>,
}

impl FetchBudget {
    /// New fetches may start until `limit` has elapsed. `None` means no deadline. Use it in the last round, because no
    /// later round can fetch the remaining files.
    pub(super) fn new(limit: Option<Duration>) -> Self {
        let ends = limit.map(|limit| Instant::now() + limit);
        // Make the failure budget large enough for two attempts. If the first attempt times out, the node keeps
        // generating the file, so the second attempt can get it.
        Self { ends, failure_budget: Cell::new(limit.map_or(FAILURE_BUDGET, |limit| limit * 2)) }
    }

    /// The timeout for the next file, or `None` if no further fetch may start. With a timeout of 0, the fetch still
    /// tries each node once.
    pub(super) fn next(&self, limit: Duration) -> Option<Duration> {
        let over = self.ends.is_some_and(|ends| ends <= Instant::now());
        (!over).then(|| limit.min(self.failure_budget.get()))
    }

    /// Charges the duration of a failed fetch to the budget.
    pub(super) fn spend(&self, took: Duration) {
        self.failure_budget.set(self.failure_budget.get().saturating_sub(took));
    }
}
