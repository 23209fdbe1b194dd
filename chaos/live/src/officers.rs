//! Simulated officers who submit and correct forms. They generate the write load of every live scenario.
//!
//! Invariant: a write without a definite answer is retried on any node, with the same idempotency key. Its outcome is
//! recorded as unknown only when the retries run out. Every node receives requests.

use std::cell::Cell;
use std::time::Duration;

use api_contract::client::{CallResponse, ClientError};
use api_contract::dto::outcome::Accepted;
use api_contract::dto::submission::TallyBody;
use chaos_checkers::rng::Rng;
use uuid::Uuid;

use super::batches;
use super::record::{Call, Record, WriteOutcome};
use super::transport::PATIENCE;
use crate::transport::HttpClient;
use crate::{RunError, country, violation};

pub(super) const OFFICERS: u64 = 8;
/// Number of stations that all officers write to, so that their writes race.
pub(super) const RACED: u64 = 6;
/// Number of stations that each officer has for exclusive use.
pub(super) const OWN: u64 = 24;
/// The first station of the photo workload. The officers and the session workload use the stations before it.
pub(super) const PHOTOGRAPHED_FIRST: u64 = RACED + (OFFICERS + 1) * OWN;
/// Number of stations of the photo workload.
pub(super) const PHOTOGRAPHED: u64 = 18;
/// Total number of stations that the workloads write to.
pub(super) const STATIONS: u64 = PHOTOGRAPHED_FIRST + PHOTOGRAPHED;
const _: () = assert!(STATIONS <= country::STATIONS);
const BATCH_PERCENT: u64 = 6;
/// Chance, in percent, that an officer returns to their original node before a write. A client stays on the new node
/// after a failover, so without this all clients would end up on one node and fail together.
const HOME_PERCENT: u64 = 20;

/// Writes single forms and batches until `stop` is set. Some writes race with other officers for the same station, and
/// some use a stale revision.
pub(super) async fn contend(
    client: &HttpClient,
    record: &Record,
    officer: u64,
    mut rng: Rng,
    stop: &Cell<bool>,
) -> Result<(), RunError> {
    let (first, name) = (first_own(officer), format!("officer {officer}"));
    while !stop.get() {
        if rng.percent(HOME_PERCENT) {
            client.begin_at(0);
        }
        if rng.percent(BATCH_PERCENT) {
            batches::write(client, record, &name, first, OWN, &mut rng).await?;
            continue;
        }
        let own = first + rng.below(OWN);
        let station = if rng.percent(25) { rng.below(RACED) } else { own };
        let seen = record.revision(station);
        // Sometimes use a stale revision.
        let seen = if rng.percent(3) { seen.saturating_sub(1) } else { seen };
        write(client, record, name.clone(), station, seen, PATIENCE).await?;
    }
    Ok(())
}

/// Writes single forms at some of the officer's own stations until `stop` is set. Each form must be accepted within
/// `tries` attempts.
pub(super) async fn write_steadily(
    client: &HttpClient,
    record: &Record,
    (officer, stations, tries): (u64, u64, u32),
    (mut rng, pause): (Rng, Option<Duration>),
    stop: &Cell<bool>,
) -> Result<(), RunError> {
    let offset = rng.below(OWN);
    while !stop.get() {
        let station = first_own(officer) + (offset + rng.below(stations)) % OWN;
        let seen = record.revision(station);
        if let Some(error) = write(client, record, format!("officer {officer}"), station, seen, tries).await?
        {
            return Err(violation(format!(
                "station {}: revision {seen} was acknowledged, and the next write failed: {error}",
                country::station(station)
            )));
        }
        if let Some(pause) = pause {
            tokio::time::sleep(pause).await;
        }
    }
    Ok(())
}

/// The first of an officer's own stations.
pub(super) const fn first_own(officer: u64) -> u64 {
    RACED + officer * OWN
}

/// Sends one form and records its outcome. Returns the last error if the form was not accepted.
pub(super) async fn write(
    client: &HttpClient,
    record: &Record,
    name: String,
    station: u64,
    seen: u32,
    tries: u32,
) -> Result<Option<ClientError>, RunError> {
    let value = record.next_form();
    let body = country::body(value)?;
    let call = Call { client: name, station, called_us: record.now_us() };
    let result = put(client, station, seen, &body, tries).await;
    let outcome = outcome_of(&result);
    match (&result, outcome) {
        (Ok(answer), _) => record.retried(answer.attempts - 1),
        (Err(_), Some(_)) => {}
        (Err(error), None) => {
            let code = country::station(station);
            let violation = format!("station {code}: a write that keeps every rule was refused: {error}");
            record.checked("exactly_once", Some(violation));
        }
    }
    record.wrote(&call, seen, value, outcome.unwrap_or(WriteOutcome::Unknown));
    Ok(result.err())
}

type PutResult = Result<CallResponse<Accepted>, ClientError>;

/// Sends a form with the same idempotency key until a node answers, at most `tries` times.
pub(super) async fn put(
    client: &HttpClient,
    station: u64,
    seen: u32,
    body: &TallyBody,
    tries: u32,
) -> PutResult {
    let (key, code) = (Uuid::new_v4(), country::station(station));
    let send = async || client.put_tally((country::CONTEST, &code), seen, key, body).await;
    let mut result = send().await;
    for _ in 1..tries {
        if !matches!(result, Err(ClientError::Unavailable { .. })) {
            break;
        }
        result = send().await;
    }
    result
}

/// Converts the result of a [`put`] to a `WriteOutcome`. Returns `None` for an error that a valid form should never
/// cause.
pub(super) fn outcome_of(result: &PutResult) -> Option<WriteOutcome> {
    match result {
        Ok(answer) => Some(WriteOutcome::Accepted(answer.value.receipt.revision, answer.value.receipt.index)),
        Err(ClientError::Refused(problem)) if problem.code == "stale-revision" => {
            Some(WriteOutcome::Stale(problem.extra.current_revision.unwrap_or_default()))
        }
        Err(ClientError::Unavailable { .. }) => Some(WriteOutcome::Unknown),
        Err(ClientError::Refused(_) | ClientError::Malformed(_)) => None,
    }
}
