//! Time series of the vote count, computed from the events of the forms.
//!
//! Invariant: a series depends only on the feed up to the index that was read, so all nodes draw the same charts. The
//! write path never reads the feed. The series are compared with the stored sums regularly, and rebuilt if they differ.

mod basis;
mod check;
mod history;
mod rebuild;
mod series;
mod step;
mod subjects;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use api_contract::dto::text::time;
use api_contract::dto::trend::{Trend, TrendPoint};
use api_reads::exposition::Exposition;
use api_reads::ports::{DerivedFiles, Queries, ReadError, StateView};
use parking_lot::{Mutex, MutexGuard};
use tally::contest::Contest;
use tally::ids::ContestId;
use tally::region::RegionCode;
use tokio::sync::{Semaphore, watch};
use tokio::task::spawn_blocking;
use tokio::time::Instant;

use self::check::Place;
use self::history::History;
pub(crate) use self::series::Point;
use self::series::Series;
pub use self::subjects::find;
pub(crate) use self::subjects::{has_series, subject};

/// Maximum time that a request waits for the series to catch up with the change feed. After the timeout, catching up
/// continues in the background.
const WAIT: Duration = Duration::from_secs(3);
/// The pause between background reads of the feed. Under load, an event leaves the write buffer within about four
/// seconds. It then costs a database read.
const READ_INTERVAL: Duration = Duration::from_secs(1);
/// Minimum time between two saves. After a restart, the events since the last save are read again.
const SAVE_INTERVAL: Duration = Duration::from_secs(10);
/// The pause between two comparisons with the stored sums. In a general election, one reads about 10,000 rows.
const CHECK_INTERVAL: Duration = Duration::from_secs(30);
/// The pause doubles after each failed check, up to this limit. A fault that a rebuild does not repair would otherwise
/// keep the node reading all histories.
const CHECK_INTERVAL_MAX: Duration = Duration::from_hours(1);
/// A check reads at most this many batches to reach its view, which keeps a write buffer in memory.
const CHECK_BATCHES_MAX: usize = 32;
const FILE: &str = "trends";

/// The outcome of a comparison with the stored sums.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
enum Verdict {
    Equal,
    Rebuilt,
    /// The series cannot be compared at the moment.
    Postponed,
    Unreadable,
}

/// All time series of the vote count that this node keeps.
pub struct Trends {
    history: Mutex<History>,
    index: watch::Sender<u64>,
    reader: Arc<Semaphore>,
    checks: AtomicU64,
    rebuilds: AtomicU64,
}

impl Default for Trends {
    fn default() -> Self {
        Self {
            history: Mutex::default(),
            index: watch::channel(0).0,
            reader: Arc::new(Semaphore::new(1)),
            checks: AtomicU64::new(0),
            rebuilds: AtomicU64::new(0),
        }
    }
}

impl Trends {
    /// Loads the saved series, then follows the feed and saves the series periodically. Call it once, before the first
    /// request.
    pub fn keep(
        self: Arc<Self>,
        queries: Arc<dyn Queries>,
        files: Arc<dyn DerivedFiles>,
    ) -> impl Future<Output = ()> {
        // Hold the `reader` permit until the saved series are loaded. Otherwise a request would rebuild them.
        let loading = Arc::clone(&self.reader).try_acquire_owned();
        async move {
            let (trends, disk) = (Arc::clone(&self), Arc::clone(&files));
            drop(spawn_blocking(move || trends.load(&*disk)).await);
            drop(loading);
            let follow = |trends: Arc<Self>| trends.follow(Arc::clone(&queries), Arc::clone(&files));
            api_http::supervise("trends", self, follow).await;
        }
    }

    async fn follow(self: Arc<Self>, queries: Arc<dyn Queries>, files: Arc<dyn DerivedFiles>) {
        let mut saved_at: Option<Instant> = None;
        let mut check_at = Instant::now();
        let mut check_pause = CHECK_INTERVAL;
        loop {
            let reading = self.reader.acquire().await;
            // The state of a quarantined or removed node may be wrong, so discard the series computed from it.
            if queries.withheld() && *self.index.borrow() > 0 {
                self.reset();
            }
            let is_read = Arc::clone(&self).read_until(Arc::clone(&queries), queries.freshness().index).await;
            let is_due = saved_at.is_none_or(|at| at.elapsed() >= SAVE_INTERVAL);
            // `take_unsaved` locks `history`. The lock does not block here: this task holds the `reader` permit, so no
            // other task is reading the feed.
            let bytes = (is_read && is_due).then(|| self.take_unsaved()).flatten();
            drop(reading);
            if let Some(bytes) = bytes {
                saved_at = Some(Instant::now());
                let disk = Arc::clone(&files);
                if let Ok(Err(error)) = spawn_blocking(move || disk.write(FILE, &bytes)).await {
                    tracing::warn!(%error, "the trends were not saved; the next start will take longer");
                }
            }
            if is_read && Instant::now() >= check_at {
                let verdict = self.check(&queries).await;
                check_pause = match verdict {
                    Verdict::Equal => CHECK_INTERVAL,
                    Verdict::Rebuilt => (check_pause * 2).min(CHECK_INTERVAL_MAX),
                    Verdict::Postponed | Verdict::Unreadable => check_pause,
                };
                if verdict != Verdict::Postponed {
                    check_at = Instant::now() + check_pause;
                }
            }
            tokio::time::sleep(READ_INTERVAL).await;
        }
    }

    /// Compares the series with the stored sums at one log index, and discards them if they differ. Requests are
    /// served during the comparison.
    async fn check(self: &Arc<Self>, queries: &Arc<dyn Queries>) -> Verdict {
        let permit = Arc::clone(&self.reader).acquire_owned().await;
        let (trends, queries) = (Arc::clone(self), Arc::clone(queries));
        let comparison = spawn_blocking(move || {
            let Ok(view) = queries.local() else { return Ok(None) };
            let ends = trends.ends_at(&*view)?;
            drop(permit);
            ends.map(|ends| check::difference(&*view, ends)).transpose()
        });
        match comparison.await {
            Ok(Ok(None)) => return Verdict::Postponed,
            Ok(Ok(Some(None))) => {
                self.checks.fetch_add(1, Ordering::Relaxed);
                return Verdict::Equal;
            }
            Ok(Err(error)) => {
                tracing::warn!(%error, "the trends cannot be checked; will retry");
                return Verdict::Unreadable;
            }
            Ok(Ok(Some(Some(place)))) => self.count_difference(place),
            // After a panic, the series may hold half a batch.
            Err(_) => {}
        }
        let _reading = self.reader.acquire().await;
        self.reset();
        Verdict::Rebuilt
    }

    /// Reads the feed up to the view's index, and returns the newest points. `None` if the view is too far ahead, or
    /// while a rehearsal's forms are removed: that lowers the sums without events.
    fn ends_at(&self, view: &dyn StateView) -> Result<Option<BTreeMap<Place, Point>>, ReadError> {
        if view.ledger()?.master_data.clearing() {
            return Ok(None);
        }
        for _ in 0..CHECK_BATCHES_MAX {
            if !self.advance(view)? {
                break;
            }
            let history = self.history.lock();
            if history.index == view.index() && !history.is_unconfirmed {
                return Ok(Some(history.ends()));
            }
        }
        Ok(None)
    }

    fn count_difference(&self, (contest, region): Place) {
        tracing::error!(%contest, %region, "a trend differs from the stored sums; reading all histories");
        self.checks.fetch_add(1, Ordering::Relaxed);
        self.rebuilds.fetch_add(1, Ordering::Relaxed);
    }

    /// Writes the counters of the checks.
    pub fn expose(&self, figures: &mut Exposition) {
        figures
            .counter("rakit_trend_checks_total", "Comparisons of the trends with the stored sums")
            .value(self.checks.load(Ordering::Relaxed));
        figures
            .counter("rakit_trend_rebuilds_total", "Rebuilds of trends that were wrong")
            .value(self.rebuilds.load(Ordering::Relaxed));
    }

    fn reset(&self) {
        *self.history.lock() = History::default();
        self.index.send_replace(0);
    }

    fn load(&self, files: &dyn DerivedFiles) {
        match files.read(FILE).map(|bytes| bytes.map(|bytes| History::decode(&bytes))) {
            Ok(None) => {}
            Ok(Some(Some(saved))) => {
                tracing::info!(index = saved.index, "read the saved trends");
                *self.history.lock() = saved;
            }
            Ok(Some(None)) => tracing::warn!("the saved trends are damaged; reading all histories"),
            Err(error) => tracing::warn!(%error, "the saved trends cannot be read; reading all histories"),
        }
    }

    fn take_unsaved(&self) -> Option<Vec<u8>> {
        let mut history = self.history.lock();
        std::mem::take(&mut history.is_unsaved).then(|| history.encode())
    }

    /// Reads the feed up to a log index. Returns whether that index was reached within `WAIT`.
    pub async fn reach(self: &Arc<Self>, queries: &Arc<dyn Queries>, index: u64) -> bool {
        let mut read = self.index.subscribe();
        let reading = async {
            let permit = Arc::clone(&self.reader).acquire_owned().await;
            let (trends, queries) = (Arc::clone(self), Arc::clone(queries));
            // Spawn a task, so that reading continues if the request times out.
            let task = tokio::spawn(async move {
                let _permit = permit;
                trends.read_until(queries, index).await
            });
            task.await.unwrap_or(false)
        };
        tokio::select! {
            biased;
            reached = async { read.wait_for(|read| *read >= index).await.is_ok() } => reached,
            reached = reading => reached,
            () = tokio::time::sleep(WAIT) => false,
        }
    }

    async fn read_until(self: Arc<Self>, queries: Arc<dyn Queries>, index: u64) -> bool {
        while *self.index.borrow() < index {
            let (trends, queries) = (Arc::clone(&self), Arc::clone(&queries));
            let batch = spawn_blocking(move || trends.advance(&*queries.local()?));
            // After a panic, the series may hold half a batch. Reading it again would count those forms twice.
            if !matches!(batch.await.inspect_err(|_| self.reset()), Ok(Ok(true))) {
                return false;
            }
        }
        true
    }

    /// Builds the series if there are none, and reads one batch of the change feed. Returns `false` if the trend history
    /// has a higher log index than `view`. That can happen after the history was loaded from disk.
    pub(crate) fn advance(&self, view: &dyn StateView) -> Result<bool, ReadError> {
        let mut history = self.history.lock();
        if history.prepare(view)? && history.index == 0 {
            self.index.send_replace(0);
            // Pages must not wait for the lock. The caller has the `reader` permit, so the history stays as it is.
            if let Some(series) = MutexGuard::unlocked(&mut history, || rebuild::series(view))? {
                (history.index, history.is_unsaved) = (view.index(), !series.is_empty());
                history.series = series;
            }
        }
        let advanced = history.advance(view);
        self.index.send_replace(if history.is_unconfirmed { 0 } else { history.index });
        if let Some(place) = advanced?
            && !view.ledger()?.master_data.clearing()
        {
            self.count_difference(place);
        }
        Ok(history.index <= view.index())
    }

    /// A region's series for the API; `None` if there is no such region.
    pub fn read(
        &self,
        view: &dyn StateView,
        contest: &Contest,
        code: RegionCode,
    ) -> Result<Option<Trend>, ReadError> {
        let Some(page) = api_reads::results::read(view, api_reads::standing::Outlet::Trend, contest, code)?
        else {
            return Ok(None);
        };
        let point = |point: Point| TrendPoint {
            at: time(point.at),
            counted: point.stations,
            votes: contest.options.iter().map(|option| option.id.clone()).zip(point.votes).collect(),
        };
        let points = self.points(view, contest.id, code)?.into_iter().map(point).collect();
        let stations = page.progress.stations;
        Ok(Some(Trend { contest: page.contest, region: page.region, as_of: page.as_of, stations, points }))
    }

    /// The points of a region's time series, oldest first. Fails if the series are older than `view`, as during a
    /// rebuild. May block while another task reads a batch of the change feed.
    pub(crate) fn points(
        &self,
        view: &dyn StateView,
        subject: ContestId,
        region: RegionCode,
    ) -> Result<Vec<Point>, ReadError> {
        let history = self.history.lock();
        if history.index < view.index() {
            return Err(ReadError::Stale);
        }
        Ok(history.series.get(&(subject, region)).map(Series::points).unwrap_or_default())
    }
}
