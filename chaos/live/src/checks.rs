//! Checks the nodes' data against the recorded history. The properties are: no acknowledged write is lost (P1), each
//! request has one effect (P2), linearizability (P3), and equal states (P6).
//!
//! Invariant: nodes are read over HTTP while no officer writes. A node that does not answer is a violation.

use std::collections::BTreeSet;
use std::time::Duration;

use api_contract::dto::stations::TallyPage;
use chaos_checkers::acknowledged::{self, WriteId, WriteRecord, Writes};
use chaos_checkers::equality::States;
use chaos_checkers::exactly_once;
use chaos_checkers::linearizability::{self, Linearizability};
use futures_util::future::join_all;
use tokio::time::{Instant, interval};

use super::fleet::Fleet;
use super::officers::STATIONS;
use super::record::{Call, Record};
use super::transport::HttpClient;
use super::{RunError, country, harness, violation};
use crate::report::OperationOutcome;

/// A recorded finding that starts with this text means that the check was inconclusive. It is not a violation.
pub(super) const OPEN: &str = "not decided:";
/// Step budget of the linearizability search, per station.
const STEPS_MAX: u64 = 20_000_000;
const CATCH_UP_MAX: Duration = Duration::from_mins(1);
const PACE: Duration = Duration::from_millis(20);

/// Reads every revision of every station from every member, and records losses and duplicates.
pub(super) async fn all_writes(fleet: &Fleet, record: &Record) {
    let (expected, sent) = (record.acknowledged(), record.sent());
    for (id, stored) in stored_by_node(fleet, &(0..STATIONS).collect(), record.index()).await {
        match stored {
            Ok(stored) => {
                record.checked("acknowledged", acknowledged::check(id, &expected, &stored));
                let effects: Vec<(WriteId, u64)> =
                    stored.into_iter().map(|(write, written)| (write, written.value)).collect();
                let detail = exactly_once::check(&sent, &effects);
                record.checked("exactly_once", detail.map(|detail| format!("node {id}: {detail}")));
            }
            Err(detail) => record.checked("acknowledged", Some(detail)),
        }
    }
}

/// Checks that every member has the writes acknowledged up to log index `through`, and no others. Reads only stations
/// with a write above index `after`. Returns the number of writes expected at those stations.
pub(super) async fn exact_writes(
    fleet: &Fleet,
    record: &Record,
    after: u64,
    through: u64,
) -> Result<u64, RunError> {
    let mut expected = record.acknowledged();
    let changed = expected.iter().filter(|(_, write)| write.index > after);
    let stations: BTreeSet<u64> = changed.map(|((station, _), _)| *station).collect();
    expected.retain(|(station, _), write| write.index <= through && stations.contains(station));
    for (id, stored) in stored_by_node(fleet, &stations, through).await {
        let stored = stored.map_err(RunError::Violation)?;
        if let Some(detail) = acknowledged::check_exactly(id, &expected, &stored) {
            return Err(RunError::Violation(detail));
        }
    }
    u64::try_from(expected.len()).map_err(harness)
}

/// Reads the revisions of `stations` from each member, with `index` as the `min_index`.
async fn stored_by_node(
    fleet: &Fleet,
    stations: &BTreeSet<u64>,
    index: u64,
) -> Vec<(u64, Result<Writes, String>)> {
    let reads = fleet.numbered().into_iter().map(|(id, node)| async move {
        (id, stored(node, stations, index).await.map_err(|why| format!("node {id}: {why}")))
    });
    join_all(reads).await
}

async fn stored(node: &HttpClient, stations: &BTreeSet<u64>, index: u64) -> Result<Writes, String> {
    let mut writes = Writes::new();
    for station in stations {
        let code = country::station(*station);
        let path = format!("/api/v1/stations/{code}/{}?min_index={index}", country::CONTEST);
        let page = node.read::<TallyPage>(path).await;
        let page = page.map_err(|error| format!("no answer for station {code}: {error}"))?.value;
        let mut newest = (0, 0);
        for entry in page.history {
            let value = entry.form.as_ref().map_or(0, country::number_of);
            newest = newest.max((entry.revision, value));
            let written = WriteRecord { value, index: entry.index };
            if let Some(before) = writes.insert((*station, entry.revision), written) {
                return Err(format!("station {code} has revision {} twice: {before:?}", entry.revision));
            }
        }
        let current = (page.revision, page.form.as_ref().map_or(0, country::number_of));
        if current != newest {
            return Err(format!("station {code} has revision and form {current:?}, its history {newest:?}"));
        }
    }
    Ok(writes)
}

/// Sends a linearizable read of a station and records it for [`order`]. Returns whether the node answered.
pub(super) async fn read_linearizably(
    place: usize,
    node: &HttpClient,
    record: &Record,
    station: u64,
) -> bool {
    let call = Call { client: format!("reader at node {place}"), station, called_us: record.now_us() };
    let code = country::station(station);
    let path = format!("/api/v1/stations/{code}/{}?consistency=linearizable", country::CONTEST);
    let Ok(page) = node.read::<TallyPage>(path).await else {
        record.other_read(&call, "read-linearizable", (OperationOutcome::Refused, 0, 0));
        return false;
    };
    let value = page.value.form.as_ref().map_or(0, country::number_of);
    record.read(&call, page.value.revision, value, page.index.unwrap_or_default());
    true
}

/// Checks each station's operations for linearizability.
pub(super) fn order(record: &Record) {
    for (station, operations) in record.stations() {
        let code = country::station(station);
        let detail = match linearizability::check(&operations, STEPS_MAX) {
            Linearizability::Linearizable => None,
            Linearizability::Violated(position) => {
                Some(format!("station {code}: no order fits {:?}", operations.get(position)))
            }
            Linearizability::Open => Some(format!("{OPEN} station {code}")),
        };
        record.checked("linearizability", detail);
    }
}

/// Waits until all members are at the same index, and compares their state hashes.
pub(super) async fn equal_states(fleet: &Fleet) -> Result<(), RunError> {
    let (began, mut pace, mut states) = (Instant::now(), interval(PACE), States::default());
    loop {
        pace.tick().await;
        let mut indexes = BTreeSet::new();
        for place in fleet.members() {
            let state = fleet.operator(place)?.state_hash(None).await;
            let state = state.map_err(|error| violation(format!("no state hash: {error}")))?.value;
            let hash = u128::from_str_radix(&state.hash, 16).map_err(harness)?;
            if let Some(detail) = states.saw(fleet.id(place), state.index, hash) {
                return Err(RunError::Violation(detail));
            }
            indexes.insert(state.index);
        }
        if indexes.len() <= 1 {
            return Ok(());
        }
        if began.elapsed() > CATCH_UP_MAX {
            return Err(violation(format!("the nodes do not come to one index: {indexes:?}")));
        }
    }
}

/// Fails if any checker has found a violation. A violation outranks an undecided check.
pub(super) fn outcome(record: &Record) -> Result<(), RunError> {
    match record.violations().into_iter().min_by_key(|detail| detail.starts_with(OPEN)) {
        None => Ok(()),
        Some(detail) if detail.starts_with(OPEN) => Err(RunError::TooLittle(detail)),
        Some(detail) => Err(RunError::Violation(detail)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::record::WriteOutcome;

    #[test]
    fn stale_linearizable_read_fails_run() {
        let record = Record::new();
        let call = |called_us| Call { client: String::new(), station: 7, called_us };
        record.wrote(&call(0), 0, 1, WriteOutcome::Accepted(1, 10));
        order(&record);
        assert_eq!(outcome(&record), Ok(()));
        record.checked("acknowledged", Some(format!("{OPEN} station 1")));
        assert!(matches!(outcome(&record), Err(RunError::TooLittle(_))));
        let written_us = record.now_us();
        while record.now_us() == written_us {}
        record.read(&call(record.now_us()), 0, 0, 9);
        order(&record);
        assert!(matches!(outcome(&record), Err(RunError::Violation(_))));
    }
}
