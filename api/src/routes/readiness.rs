//! `GET /readiness`: the facts from which `rakit ready` and the back office judge an installation.
//!
//! Invariant: a node runs one count of stations and accounts at a time. A large register is counted in the background,
//! and again only after a pause ([`PAUSE_FACTOR`]), new master data or new accounts.

use std::sync::Arc;
use std::time::Duration;

use api_contract::dto::readiness::{Coverage, NodesReadiness, Readiness};
use api_contract::error::{Code, Problem};
use api_reads::ports::ReadError;
use axum::Extension;
use axum::extract::State;
use axum::http::StatusCode;
use axum::response::Response;
use bytes::Bytes;
use parking_lot::Mutex;
use tally::account::{Role, Scope};
use tally::region::RegionCode;
use tally::units;
use tokio::time::{Instant, timeout};

use super::responses::no_store;
use super::{HandlerState, json};
use crate::auth::Caller;

/// Up to this many stations and accounts, each request counts them. That covers any regency, and takes milliseconds.
const FRESH_ROWS_MAX: u64 = 40_000;
/// A large count serves for this many times its duration. So requests keep at most a twentieth of a core busy, and a
/// province's count is only seconds old.
const PAUSE_FACTOR: u32 = 20;
/// Older counts are not reported.
const COUNT_AGE_MAX: Duration = Duration::from_mins(10);
/// Longest wait for a count, which is then reported as running, and for the trial scan, which has then failed.
const WAIT_MAX: Duration = Duration::from_secs(3);

/// A count is void once this changes.
#[derive(Clone, Copy, Eq, PartialEq)]
struct Register {
    /// Stations and accounts.
    rows: u64,
    /// At early feature levels, `master_data_index` does not move.
    contests: u64,
    master_data_index: u64,
}

#[derive(Clone)]
struct Count {
    register: Register,
    began: Instant,
    took: Duration,
    coverage: Coverage,
}

/// Reads all stations and accounts.
trait Scan: FnOnce() -> Result<Coverage, ReadError> + Send + 'static {}

impl<F: FnOnce() -> Result<Coverage, ReadError> + Send + 'static> Scan for F {}

#[derive(Default)]
pub(super) struct CoverageCache {
    turn: Arc<tokio::sync::Mutex<()>>,
    last: Arc<Mutex<Option<Count>>>,
}

impl CoverageCache {
    /// `None` while there is no recent count. `scan` blocks, and is called only if a count is due.
    async fn read(&self, register: Register, scan: impl Scan) -> Option<Coverage> {
        if register.rows <= FRESH_ROWS_MAX {
            let fresh = async { self.count(register, scan, Arc::clone(&self.turn).lock_owned().await).await };
            return timeout(WAIT_MAX, fresh).await.ok()?.ok()?;
        }
        let last = self.last.lock().clone().filter(|last| last.register == register);
        let is_due = |last: &Count| last.began.elapsed() >= (last.took * PAUSE_FACTOR).min(COUNT_AGE_MAX);
        if last.as_ref().is_none_or(is_due)
            && let Ok(turn) = Arc::clone(&self.turn).try_lock_owned()
            && let Ok(counted) = timeout(WAIT_MAX, self.count(register, scan, turn)).await
        {
            return counted.ok()?;
        }
        let last = last.filter(|last| last.began.elapsed() < COUNT_AGE_MAX)?;
        Some(Coverage { age_s: last.began.elapsed().as_secs(), ..last.coverage })
    }

    /// Starts a count, which keeps `turn` until it ends.
    fn count(
        &self,
        register: Register,
        scan: impl Scan,
        turn: tokio::sync::OwnedMutexGuard<()>,
    ) -> tokio::task::JoinHandle<Option<Coverage>> {
        let (last, began) = (Arc::clone(&self.last), Instant::now());
        tokio::task::spawn_blocking(move || {
            let _turn = turn;
            let coverage = scan()
                .inspect_err(|error| tracing::warn!(%error, "cannot count stations and accounts"))
                .ok()?;
            *last.lock() = Some(Count { register, began, took: began.elapsed(), coverage: coverage.clone() });
            Some(coverage)
        })
    }
}

/// The facts describe the whole cluster, so only a national super admin reads them.
fn may_read(Caller { account, .. }: &Caller) -> Result<(), Problem> {
    let may = account.role == Role::SuperAdmin && account.scope == Scope::Region(RegionCode::NATION);
    if may { Ok(()) } else { Err(Problem::new(Code::Forbidden)) }
}

pub(super) async fn by_account(
    state: State<HandlerState>,
    Extension(caller): Extension<Caller>,
) -> Result<Response, Problem> {
    may_read(&caller)?;
    by_operator(state).await
}

pub(super) async fn by_operator(State(state): State<HandlerState>) -> Result<Response, Problem> {
    json(StatusCode::OK, &of_node(&state, true).await?).map(no_store)
}

pub(super) async fn of_all_nodes(
    State(state): State<HandlerState>,
    Extension(caller): Extension<Caller>,
) -> Result<Response, Problem> {
    may_read(&caller)?;
    let (own, mut nodes) = tokio::join!(of_node(&state, true), state.ports().operations.readiness_of_peers());
    nodes.insert(0, own?);
    json(StatusCode::OK, &NodesReadiness { nodes }).map(no_store)
}

pub(super) async fn of_node(state: &HandlerState, has_coverage: bool) -> Result<Readiness, Problem> {
    let (ports, shared) = (state.ports(), &state.api.0);
    let view = ports.queries.local()?;
    let ledger = view.ledger()?;
    let contests = view.contests()?;
    let poll_day = contests.iter().filter_map(|contest| contest.poll_day).min();
    let ends_by_itself = ledger.master_data.rehearsal.and(ledger.master_data.phases.poll_begins_at);
    let contests = units::to_u64(contests.len());
    let stations = view.region(RegionCode::NATION)?.map_or(0, |nation| nation.stations);
    drop(view);
    let register =
        Register { rows: stations + ledger.accounts, contests, master_data_index: ledger.master_data.index };
    let queries = Arc::clone(&ports.queries);
    let counting = shared.coverage.read(register, move || api_reads::coverage::count(queries.as_ref()));
    let counting = async { if has_coverage { counting.await } else { None } };
    let (scan, coverage) = tokio::join!(trial_scan(state), counting);
    Ok(Readiness {
        cluster: ports.operations.status(),
        common_url: shared.common_url.clone(),
        scanned: scan == Some(Ok(())),
        scan_failure: scan.and_then(Result::err),
        contests,
        untried: ledger.leaves == 0 && ledger.master_data.rehearsal_ended_at.is_none(),
        rehearsal_until: ends_by_itself.and(poll_day).map(|day| day.to_string()),
        coverage,
    })
}

/// `None` if this node takes no photos, or has no scanner to try.
async fn trial_scan(state: &HandlerState) -> Option<Result<(), String>> {
    let ports = state.ports();
    ports.operations.status().signals.filter(|signals| signals.takes_photos && !signals.scanner_missing)?;
    let harmless = Bytes::from_static(b"rakit ready");
    Some(match timeout(WAIT_MAX, ports.scanner.trial(&harmless)).await {
        Ok(verdict) => verdict.map(drop).map_err(|error| error.0),
        Err(_) => Err(format!("no verdict within {} s", WAIT_MAX.as_secs())),
    })
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc;

    use tokio::time::advance;

    use super::*;

    const LARGE: Register = Register { rows: FRESH_ROWS_MAX + 1, contests: 1, master_data_index: 1 };
    const SLOW: Duration = Duration::from_secs(4);

    /// The stations and the age that a request gets, if its own count would find `stations` at once.
    async fn read(cache: &CoverageCache, register: Register, stations: u64) -> Option<(u64, u64)> {
        let coverage = cache.read(register, move || Ok(Coverage { stations, ..Coverage::default() })).await;
        coverage.map(|coverage| (coverage.stations, coverage.age_s))
    }

    /// Runs a count that finds `stations` after [`SLOW`]. Returns the stations that requests got meanwhile.
    async fn count_slowly(cache: &CoverageCache, stations: u64) -> Option<u64> {
        let (finish, finished) = mpsc::channel();
        let scan = move || Ok(Coverage { stations: finished.recv().unwrap(), ..Coverage::default() });
        let (first, ()) = tokio::join!(biased; cache.read(LARGE, scan), advance(SLOW));
        let first = first.map(|coverage| coverage.stations);
        assert_eq!(read(cache, LARGE, 0).await.map(|(stations, _)| stations), first, "a second count ran");
        finish.send(stations).unwrap();
        drop(cache.turn.lock().await);
        first
    }

    #[tokio::test(start_paused = true)]
    async fn slow_count_runs_in_the_background_and_is_reported_with_its_age() {
        let cache = CoverageCache::default();
        assert_eq!(count_slowly(&cache, 1).await, None);
        assert_eq!(read(&cache, LARGE, 0).await, Some((1, SLOW.as_secs())));
        advance(SLOW * PAUSE_FACTOR).await;
        assert_eq!(count_slowly(&cache, 2).await, Some(1));
        advance(COUNT_AGE_MAX).await;
        assert_eq!(count_slowly(&cache, 3).await, None, "an old count was reported");
    }

    #[tokio::test(start_paused = true)]
    async fn changed_register_or_failed_count_voids_the_last_one() {
        let cache = CoverageCache::default();
        count_slowly(&cache, 1).await;
        let grown = Register { contests: 2, ..LARGE };
        assert_eq!(read(&cache, grown, 2).await, Some((2, 0)));
        assert_eq!(cache.read(grown, || Err(ReadError::Stale)).await, None);
        assert_eq!(read(&cache, grown, 3).await, Some((3, 0)));
    }
}
