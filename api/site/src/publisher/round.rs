//! One publisher round: renders the pages that are marked dirty and builds the next cache snapshot.
//!
//! A round opens a state view before it collects the dirty marks. So every change in the view has a mark. The reverse
//! does not hold: a mark is set just before its change becomes visible, so the view may lack that change. The next
//! round therefore checks each mark again.
//!
//! Pages whose results changed are rendered before pages that only have an outdated poll interval. If time runs out,
//! the remaining pages keep reporting their old log index and wait for the next round. A page that fails leaves
//! the cache, and the round continues.

use std::cmp::Reverse;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use api_contract::dto::catalog::ballots;
use api_reads::ports::{DirtyPages, ReadError, StateView};
use http::HeaderValue;
use tally::region::{Level, RegionCode};
use tally::units::to_u64;
use tokio::time::Instant;

use super::cache::Publisher;
use super::failures::Failures;
use super::marks::{Marks, RoundState, Top};
use super::snapshot::{BYTES_MAX, CachedPage, Moment, Pages, Snapshot, shrink};
use super::source::{self, RESULTS, Source};
use crate::web::{Conditions, Subject, Target};

/// Shortest time between two rounds.
const ROUND_INTERVAL: Duration = Duration::from_millis(250);
/// Time budget of one publisher round. Pages not rendered in time wait for the next round. A change that just misses a
/// round waits 500 ms: 100 ms for that round, 300 ms for the pause and 100 ms for the next round.
const ROUND_MAX: Duration = Duration::from_millis(100);
/// The pause after a slow round, as a multiple of the round's duration. It limits rendering to a quarter of one core.
const REST_FACTOR: u32 = 3;
/// Longest pause. The thread has a low priority, so on a saturated machine a round can wait many seconds for a core.
/// A multiple of that wait would keep old results on the site long after the load has ended.
const REST_MAX: Duration = Duration::from_secs(1);
/// A page is kept current for this many rounds after its last request. That is about a minute.
const WARM_ROUNDS: u64 = 240;
/// A changed top page without readers is due after this many rounds. That is five seconds or more.
pub(super) const FALLBACK_ROUNDS: u64 = 20;
/// Maximum number of contests whose top-level pages are rendered in advance, without a client request.
const EAGER_CONTESTS_MAX: usize = 8;

impl Publisher {
    /// Runs rounds until `stop` resolves. Call it from one task per node.
    pub async fn run(self: Arc<Self>, stop: impl Future<Output = ()>) {
        let mut stop = std::pin::pin!(stop);
        loop {
            let began = Instant::now();
            let publisher = Arc::clone(&self);
            // The first round has no time limit, because the node becomes ready only after one complete round.
            let whole = !self.ready();
            let was_withheld = self.queries.withheld();
            // Rendering reads the disk and compresses, so it runs on a blocking thread.
            let round = tokio::task::spawn_blocking(move || {
                publisher.round_while(&mut || whole || began.elapsed() < ROUND_MAX)
            });
            let failed = match round.await {
                Ok(Ok(())) => None,
                Ok(Err(error)) => Some(error.to_string()),
                Err(error) => Some(error.to_string()),
            };
            // Do not warn while the node refuses to serve its state: the readiness check already reports that
            // condition.
            if let Some(error) = failed.filter(|_| !was_withheld && !self.queries.withheld()) {
                tracing::warn!(error, "cannot refresh cached pages");
            }
            // The pause grows with the round's duration, except after the first round. That round is long, and a long
            // pause would let the pages go stale just after the node became ready.
            let worked = if whole { Duration::ZERO } else { began.elapsed() };
            tokio::select! {
                biased;
                () = stop.as_mut() => {
                    self.feeds.close();
                    return;
                }
                () = tokio::time::sleep(rest_after(worked)) => {}
            }
        }
    }

    /// Runs one round and publishes the result atomically. A changed page is rendered again if it was read
    /// recently. Otherwise a top page is kept as a fallback, and any other page is evicted.
    ///
    /// # Errors
    /// Fails if the node has no view of the state. The cached pages stay, and the next round retries.
    pub fn round(&self) -> Result<(), ReadError> {
        self.round_while(&mut || true)
    }

    /// Like [`Self::round`], but stops rendering once `more` returns false.
    pub(super) fn round_while(&self, more: &mut dyn FnMut() -> bool) -> Result<(), ReadError> {
        let mut state = self.state.lock();
        let result = run_round(self, &mut state, more);
        if result.is_ok() {
            // A node on which every page fails is not ready.
            self.ready.store(self.kept().0 > 0 || self.failing_pages() == 0, Ordering::Release);
        } else if result == Err(ReadError::Quarantined) {
            // A quarantined node serves no data. Close the streams so that subscribers fail over to another node.
            self.feeds.close();
        }
        result
    }
}

/// The pause after a round that took `worked`.
pub(super) fn rest_after(worked: Duration) -> Duration {
    worked.saturating_mul(REST_FACTOR).clamp(ROUND_INTERVAL, REST_MAX)
}

impl RoundState {
    /// Adjusts the poll interval to the number of cache hits since the last round.
    fn adjust_to_load(&mut self, publisher: &Publisher) {
        let now = Instant::now();
        let since = self.load_checked_at.replace(now).map_or(Duration::MAX, |at| now.duration_since(at));
        // Cache the core count, because `available_parallelism` reads several cgroup files.
        let cores = *self
            .cores
            .get_or_insert_with(|| std::thread::available_parallelism().map_or(1, std::num::NonZero::get));
        self.poll_interval.adjust(publisher.hits(), since, to_u64(cores));
        publisher.next_poll_ms.store(self.poll_interval.next_poll_ms(), Ordering::Relaxed);
    }
}

/// Runs a publisher round, rendering while `more` returns true. If the round fails, its dirty marks carry over to the
/// next round.
fn run_round(
    publisher: &Publisher,
    state: &mut RoundState,
    more: &mut dyn FnMut() -> bool,
) -> Result<(), ReadError> {
    state.adjust_to_load(publisher);
    let demanded = publisher.demand.begin_round();
    let view = publisher.queries.local()?;
    let dirty = publisher.queries.take_dirty();
    // Notify the watchers of master data twice: in the round that collects the dirty mark, and in the next round. A
    // change is marked dirty before it becomes visible, so the first notification may come too early.
    if dirty == DirtyPages::All || state.before.all {
        publisher.master_data.send_modify(|count| *count = count.wrapping_add(1));
    }
    state.pending.add(dirty, view.catalog());
    let current = publisher.snapshot.load_full();
    let is_private = view.ledger().map_or(current.is_private, |ledger| ledger.master_data.is_private());
    let (failures, number) = (&publisher.failures, current.round + 1);
    failures.expire(number);
    if current.round == 0 || state.pending.all || state.before.all {
        // Without the list, the other top pages are rendered on demand.
        state.top = failures.contain(&"the list of top pages", number, || top(&*view)).unwrap_or_else(home);
    }
    let round = Round {
        view: &*view,
        marks: &state.pending,
        before: &state.before,
        top: &state.top,
        conditions: publisher.conditions(),
        failures,
        number,
    };
    let (pages, bytes) = if is_private { Default::default() } else { round.pages(&current, demanded, more) };
    publisher.snapshot.store(Arc::new(Snapshot {
        pages,
        bytes,
        round: round.number,
        node: HeaderValue::from(publisher.queries.freshness().node.0),
        moment: Moment::of(&*view),
        index: HeaderValue::from(view.index()),
        organiser: view.organiser().unwrap_or_else(|_| Arc::clone(&current.organiser)),
        is_private,
    }));
    if is_private {
        publisher.feeds.close();
    }
    publisher.feeds.renew(&*view, failures, number, |contest, region| {
        let subject = Subject::Region(contest, region);
        let everything = state.pending.all || state.before.all;
        everything || state.pending.cover(subject) || state.before.cover(subject)
    });
    state.before = std::mem::take(&mut state.pending);
    Ok(())
}

fn home() -> Top {
    Top::from([("/".into(), Source::Html(Target::Home))])
}

/// Lists the pages that are cached without a request: the home page and the overall results of each ballot. A
/// national contest that is not split into constituencies also gets its province pages.
fn top(view: &dyn StateView) -> Result<Top, ReadError> {
    let mut top = home();
    for ballot in ballots(view.catalog(), RegionCode::NATION).iter().take(EAGER_CONTESTS_MAX) {
        let contest = ballot.contest;
        let mut regions: Vec<_> = view.region(contest.region())?.into_iter().collect();
        if contest.region().level() == Level::Nation && ballot.election.is_none() {
            regions.extend(view.regions_below(RegionCode::NATION)?);
        }
        for code in regions.iter().map(|region| region.code).filter(|code| contest.held_in(*code)) {
            let (html, json) = (Target::Region(contest.id, code), Source::Json(contest.id, code));
            top.insert(format!("/{}/{code}", contest.id).into(), Source::Html(html));
            top.insert(format!("{RESULTS}{}/{code}", contest.id).into(), json);
        }
    }
    Ok(top)
}

/// Why a page needs rendering, most urgent first.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
enum Urgency {
    /// The stored data behind the page has changed.
    Changed,
    /// A national or provincial page is not cached.
    Missing,
    /// The page's data is current, but the poll interval or staleness notice on the page is outdated.
    ConditionsChanged,
}

struct RenderJob {
    path: Box<str>,
    source: Source,
    urgency: Urgency,
    /// Whether this page is one of the most popular pages.
    first: bool,
    /// The publisher round in which a client last requested the page; 0 if no client has.
    read: u64,
    /// Log index of the cached version.
    index: u64,
    /// The last state view in which the cached version was valid.
    valid_at: Moment,
}

struct Round<'a> {
    view: &'a dyn StateView,
    marks: &'a Marks,
    before: &'a Marks,
    top: &'a Top,
    conditions: Conditions,
    failures: &'a Failures,
    number: u64,
}

impl Round<'_> {
    /// Builds the next snapshot's pages and returns them with their size in bytes.
    fn pages(
        &self,
        current: &Snapshot,
        demanded: Pages,
        more: &mut dyn FnMut() -> bool,
    ) -> (Arc<Pages>, usize) {
        let (mut due, mut evicted) = (self.missing(current, &demanded), Vec::new());
        // A repair or the end of a rehearsal marks all pages. No fallback may keep the results from before.
        let is_all = self.marks.all || self.before.all;
        // A changed page that is not rendered keeps the last state view in which it was valid:
        // - the previous round's view, if that round checked the page;
        // - the view that the page was rendered from, if it was rendered on demand after that round.
        let checked = current.pages.iter().filter(|(path, _)| !demanded.contains_key(*path));
        let checked = checked.map(|(path, cached)| (path, cached, current.moment));
        let unchecked = demanded.iter().map(|(path, cached)| (path, cached, cached.moment));
        for (path, cached, valid_at) in checked.chain(unchecked) {
            let Some(urgency) = self.failures.contain(path, self.number, || self.urgency(cached)) else {
                evicted.push(path.clone());
                continue;
            };
            let Some(urgency) = urgency else { continue };
            let (source, read, index) = (cached.source, cached.last_read(), cached.moment.index);
            let is_unread = !self.is_warm(read);
            if is_unread && !self.top.contains_key(path) {
                evicted.push(path.clone());
                continue;
            }
            // A page that missed its round may hold results from before a repair, so it stays due.
            let missed_round = cached.is_behind() && !cached.is_fallback();
            if is_all {
                evicted.extend(cached.is_fallback().then(|| path.clone()));
            } else if is_unread && urgency == Urgency::Changed && !missed_round {
                cached.fall_behind(valid_at);
                if self.number < cached.keep_as_fallback(self.number) + FALLBACK_ROUNDS {
                    continue;
                }
            }
            let (path, first) = (path.clone(), source.is_most_popular());
            due.push(RenderJob { path, source, urgency, first, read, index, valid_at });
        }
        if due.is_empty() && evicted.is_empty() && demanded.is_empty() {
            return (Arc::clone(&current.pages), current.bytes);
        }
        let mut pages = (*current.pages).clone();
        pages.extend(demanded);
        for path in &evicted {
            pages.remove(path);
        }
        // Sort by urgency. Break ties by putting the most popular pages first, then the most recently read, then the
        // most outdated.
        let read = |due: &RenderJob| Reverse(self.is_warm(due.read).then_some(due.read));
        due.sort_unstable_by_key(|due| (due.urgency, Reverse(due.first), read(due), due.index));
        let mut time = true;
        for (place, due) in due.into_iter().enumerate() {
            // Always render at least one page, so that a slow machine makes progress. Continue while the cache is
            // empty, so that one failing page cannot make the node unready.
            time = time && (place == 0 || pages.is_empty() || more());
            if time {
                self.render(&mut pages, due);
            } else if let Some(cached) = pages.get(&due.path).filter(|_| due.urgency == Urgency::Changed) {
                cached.fall_behind(due.valid_at);
            }
        }
        let bytes = shrink(&mut pages, |path| self.top.contains_key(path), BYTES_MAX);
        (Arc::new(pages), bytes)
    }

    /// Whether a page was requested recently enough to be kept current. `read` is the round of its last request.
    const fn is_warm(&self, read: u64) -> bool {
        read > 0 && read + WARM_ROUNDS >= self.number
    }

    /// Render jobs for the top pages (nation and provinces) that are not cached.
    fn missing(&self, current: &Snapshot, demanded: &Pages) -> Vec<RenderJob> {
        let absent = |path: &str| !current.pages.contains_key(path) && !demanded.contains_key(path);
        let missing =
            self.top.iter().filter(|(path, _)| absent(path) && !self.failures.is_paused(path, self.number));
        let (urgency, read, index, valid_at) = (Urgency::Missing, 0, 0, Moment::default());
        missing
            .map(|(path, source)| {
                let first = source.is_most_popular();
                RenderJob { path: path.clone(), source: *source, urgency, first, read, index, valid_at }
            })
            .collect()
    }

    fn urgency(&self, cached: &CachedPage) -> Result<Option<Urgency>, ReadError> {
        if cached.is_behind() || self.changed(cached)? {
            return Ok(Some(Urgency::Changed));
        }
        let aged = cached.conditions != cached.source.relevant_conditions(self.conditions);
        Ok(aged.then_some(Urgency::ConditionsChanged))
    }

    fn changed(&self, cached: &CachedPage) -> Result<bool, ReadError> {
        // If all pages are marked dirty, a name in the master data may have changed. A page's version does not reflect
        // renames, so compare log indexes instead of versions.
        if self.marks.all || self.before.all {
            // Party totals are rebuilt without a log entry.
            let catalog = self.view.catalog();
            let is_election =
                matches!(cached.subject, Subject::Region(id, _) if catalog.election(&id).is_some());
            return Ok(is_election || cached.moment.index != self.view.index());
        }
        let marked = self.marks.cover(cached.subject) || self.before.cover(cached.subject);
        Ok(marked && source::version(self.view, cached.subject)? != cached.version)
    }

    fn render(&self, pages: &mut Pages, due: RenderJob) {
        let RenderJob { path, source, read, .. } = due;
        // Compress in advance only if the page is in use. Otherwise its first request compresses it.
        let compresses =
            self.is_warm(read) && pages.get(&path).is_some_and(|before| before.page.is_compressed());
        let output = self.failures.contain(&path, self.number, || {
            // The round may have failed to read the ledger.
            if self.view.ledger()?.master_data.is_private() {
                return Ok(None);
            }
            let output = source.render(self.view, self.conditions)?;
            if let Some(output) = output.as_ref().filter(|_| compresses) {
                output.page.compress();
            }
            Ok(output)
        });
        match output.flatten() {
            Some(output) => {
                let cached = CachedPage::new(source, output, self.conditions, Moment::of(self.view), read);
                pages.insert(path, Arc::new(cached))
            }
            None => pages.remove(&path),
        };
    }
}
