//! Time series of the count, computed from the change feed.
//!
//! Invariant: a series depends only on the feed up to the index that was read, so all nodes draw the same lines. The
//! feed is read only after a reader asks, and never on the path of a write.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use api_contract::dto::text::time;
use api_contract::dto::trend::{Trend, TrendPoint};
use api_reads::elections;
use api_reads::ports::{ChangeEntry, Queries, ReadError, StateView};
use tally::contest::Contest;
use tally::election::Election;
use tally::form::Form;
use tally::ids::{ContestId, LogTime};
use tally::region::{Level, RegionCode};
use tally::station::EventKind;
use tokio::sync::{Semaphore, watch};

/// A series that reaches this many points drops every second one.
const POINTS_MAX: usize = 64;
/// Longer ballots have no series.
const OPTIONS_MAX: usize = 64;
/// A general election needs about 3,000.
const SERIES_MAX: usize = 8_192;
/// Events read under one hold of the lock.
const BATCH_EVENTS: usize = 2_000;
/// How long a request waits for the feed to be read. The reading goes on afterwards.
const WAIT: Duration = Duration::from_secs(3);

/// The sums of a region at one moment.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub(crate) struct Point {
    pub(crate) at: LogTime,
    /// Stations whose forms are in the sums.
    pub(crate) stations: u64,
    /// In the order of the options.
    pub(crate) votes: Vec<u64>,
}

/// One point after every `step` changes: dense while forms arrive, whatever the length of the count.
#[derive(Default)]
struct Series {
    points: Vec<Point>,
    newest: Point,
    changes: u64,
    /// The step is two to this power.
    halvings: u32,
}

impl Series {
    fn change(&mut self, at: LogTime, before: Option<&[u64]>, after: Option<&[u64]>) {
        let newest = &mut self.newest;
        let options = newest.votes.len().max(after.map_or(0, <[u64]>::len));
        newest.votes.resize(options, 0);
        for (position, sum) in newest.votes.iter_mut().enumerate() {
            let of =
                |votes: Option<&[u64]>| votes.and_then(|votes| votes.get(position)).copied().unwrap_or(0);
            *sum = sum.saturating_add(of(after)).saturating_sub(of(before));
        }
        newest.stations =
            newest.stations.saturating_add(after.is_some().into()).saturating_sub(before.is_some().into());
        newest.at = at;
        self.changes = self.changes.saturating_add(1);
        if self.changes.trailing_zeros() >= self.halvings {
            self.points.push(newest.clone());
        }
        if self.points.len() >= POINTS_MAX {
            self.points = std::mem::take(&mut self.points).into_iter().skip(1).step_by(2).collect();
            self.halvings = self.halvings.saturating_add(1);
        }
    }

    fn points(&self) -> Vec<Point> {
        let mut points = self.points.clone();
        points.extend(Some(self.newest.clone()).filter(|newest| self.points.last() != Some(newest)));
        points
    }
}

/// The inputs that the series depend on. When they change, the feed is read again from its start.
#[derive(Default, Eq, PartialEq)]
struct Basis {
    epoch: u64,
    rehearsal: Option<u64>,
    constituencies: Vec<ContestId>,
    parties: Vec<String>,
    disqualified: Vec<(ContestId, String)>,
}

impl Basis {
    fn of(view: &dyn StateView) -> Result<Self, ReadError> {
        let ledger = view.ledger()?;
        let elections = || view.catalog().elections();
        let constituencies =
            || elections().flat_map(|election| election.constituencies_in(RegionCode::NATION));
        let parties = elections().flat_map(|election| &election.summary().options);
        let contests = constituencies().map(|part| &part.contest).chain(view.catalog().singles());
        let disqualified = contests.flat_map(|contest| {
            contest.status.disqualified.iter().map(|mark| (contest.id, mark.option.clone()))
        });
        Ok(Self {
            disqualified: disqualified.collect(),
            epoch: ledger.epoch,
            rehearsal: ledger.master_data.rehearsal.map(|rehearsal| rehearsal.index),
            constituencies: constituencies().map(|part| part.contest.id).collect(),
            parties: parties.map(|party| party.id.clone()).collect(),
        })
    }
}

fn party_election<'v>(view: &'v dyn StateView, contest: &ContestId) -> Option<&'v Election> {
    view.catalog().election_of(contest).filter(|election| !election.summary().options.is_empty())
}

/// The contest whose series a contest's forms count towards: its election, if that sums by party.
pub(crate) fn subject<'v>(view: &'v dyn StateView, contest: &'v Contest) -> &'v Contest {
    party_election(view, &contest.id).map_or(contest, Election::summary)
}

/// Whether a subject has a series for a region. Series exist from the subject's own region down to regencies.
pub(crate) fn is_kept(subject: &Contest, region: RegionCode) -> bool {
    let whole = subject.region();
    (1..=OPTIONS_MAX).contains(&subject.options.len())
        && (region == whole || (whole.contains(region) && region.level() <= Level::Regency))
}

/// The contest of that name, if it has a series in the region.
pub fn find(
    view: &dyn StateView,
    (id, region): (ContestId, RegionCode),
) -> Result<Option<Arc<Contest>>, ReadError> {
    let contest = elections::find(view, &id)?;
    Ok(contest.filter(|contest| subject(view, contest).id == id && is_kept(contest, region)))
}

/// The form that counted before an event.
fn counted_before(view: &dyn StateView, entry: &ChangeEntry) -> Result<Option<Form>, ReadError> {
    if matches!(entry.event.kind, EventKind::Report | EventKind::Restoration | EventKind::Move) {
        return Ok(None);
    }
    let mut earlier = view.events(&entry.contest, entry.station)?;
    earlier.retain(|event| (event.index, event.item) < (entry.event.index, entry.event.item));
    let counted = earlier.last().is_some_and(|event| event.state.counted());
    Ok(earlier.into_iter().rev().find_map(|event| event.form).filter(|_| counted))
}

#[derive(Default)]
struct History {
    basis: Basis,
    /// The feed is read up to this log index.
    index: u64,
    series: BTreeMap<(ContestId, RegionCode), Series>,
}

impl History {
    /// Reads one batch.
    fn advance(&mut self, view: &dyn StateView) -> Result<(), ReadError> {
        let basis = Basis::of(view)?;
        if basis != self.basis {
            *self = Self { basis, ..Self::default() };
        }
        let page = view.changes(self.index, BATCH_EVENTS)?;
        for entry in &page.changes {
            self.enter(view, entry)?;
        }
        self.index = self.index.max(page.next_after);
        Ok(())
    }

    fn enter(&mut self, view: &dyn StateView, entry: &ChangeEntry) -> Result<(), ReadError> {
        let before = counted_before(view, entry)?;
        let after = Some(&entry.form).filter(|_| entry.event.state.counted());
        if before.as_ref().map(|form| &form.votes) == after.map(|form| &form.votes) {
            return Ok(());
        }
        let Some(contest) = view.contest(&entry.contest)? else { return Ok(()) };
        let part = party_election(view, &contest.id).and_then(|election| election.constituency(&contest.id));
        let votes = |form: &Form| {
            let votes = contest.counted_votes(form.votes.iter().copied().map(u64::from));
            part.map(|part| part.by_party(votes.iter().copied())).unwrap_or(votes)
        };
        let (before, after) = (before.as_ref().map(votes), after.map(votes));
        let subject = subject(view, &contest);
        for region in entry.station.village().ancestry().filter(|region| is_kept(subject, *region)) {
            let key = (subject.id, region);
            if self.series.len() < SERIES_MAX || self.series.contains_key(&key) {
                self.series.entry(key).or_default().change(
                    entry.event.at,
                    before.as_deref(),
                    after.as_deref(),
                );
            }
        }
        Ok(())
    }
}

/// The series of one node.
pub struct Trends {
    history: Mutex<History>,
    index: watch::Sender<u64>,
    reader: Arc<Semaphore>,
}

impl Default for Trends {
    fn default() -> Self {
        Self { history: Mutex::default(), index: watch::channel(0).0, reader: Arc::new(Semaphore::new(1)) }
    }
}

impl Trends {
    /// Reads the feed up to a log index. Returns whether it finished in time.
    pub async fn reach(self: &Arc<Self>, queries: &Arc<dyn Queries>, index: u64) -> bool {
        let mut read = self.index.subscribe();
        let reading = async {
            let permit = Arc::clone(&self.reader).acquire_owned().await;
            let (trends, queries) = (Arc::clone(self), Arc::clone(queries));
            // A task of its own, so that it outlasts the request.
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
            let batch = tokio::task::spawn_blocking(move || trends.advance(&*queries.local()?));
            if !matches!(batch.await, Ok(Ok(()))) {
                return false;
            }
        }
        true
    }

    fn advance(&self, view: &dyn StateView) -> Result<(), ReadError> {
        let mut history = self.history.lock().unwrap_or_else(PoisonError::into_inner);
        // Start over after an error, so that a partial batch is not counted twice.
        let advanced = history.advance(view).inspect_err(|_| *history = History::default());
        self.index.send_replace(history.index);
        advanced
    }

    /// A region's series for the API; `None` if there is no such region.
    pub fn read(
        &self,
        view: &dyn StateView,
        contest: &Contest,
        code: RegionCode,
    ) -> Result<Option<Trend>, ReadError> {
        let Some(page) = api_reads::results::read_sums(view, contest, code)? else { return Ok(None) };
        let point = |point: Point| TrendPoint {
            at: time(point.at),
            counted: point.stations,
            votes: contest.options.iter().map(|option| option.id.clone()).zip(point.votes).collect(),
        };
        let points = self.points(contest.id, code).into_iter().map(point).collect();
        let stations = page.progress.stations;
        Ok(Some(Trend { contest: page.contest, region: page.region, as_of: page.as_of, stations, points }))
    }

    /// The points of a region, oldest first. May wait for one batch.
    pub(crate) fn points(&self, subject: ContestId, region: RegionCode) -> Vec<Point> {
        let history = self.history.lock().unwrap_or_else(PoisonError::into_inner);
        history.series.get(&(subject, region)).map(Series::points).unwrap_or_default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_long_count_keeps_few_evenly_spaced_points_and_its_end() {
        let mut series = Series::default();
        for time in 1..=100_001 {
            series.change(LogTime(time), None, Some(&[2, 1]));
        }
        let stations: Vec<u64> = series.points().iter().map(|point| point.stations).collect();
        let expected: Vec<u64> = (1..=48).map(|step| step * 2_048).chain([100_001]).collect();
        assert_eq!(stations, expected);
        series.change(LogTime(200_000), Some(&[2, 1]), None);
        assert_eq!(
            series.newest,
            Point { at: LogTime(200_000), stations: 100_000, votes: vec![200_000, 100_000] }
        );
    }
}
