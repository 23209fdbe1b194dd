//! Collects all clients' observations during a run, as input for the checkers.
//!
//! Invariant: all futures that share a `Record` run on one thread. A write is recorded when it ends, and a violation is
//! recorded when it is found. Neither changes afterwards.

use std::cell::RefCell;
use std::collections::BTreeMap;

use chaos_checkers::acknowledged::{WriteRecord, Writes};
use chaos_checkers::age;
use chaos_checkers::audit::{Act, LineContent};
use chaos_checkers::equality::States;
use chaos_checkers::exactly_once::WriteOutcomes;
use chaos_checkers::linearizability::{self, Action};
use chaos_checkers::log::Checkpoints;
use chaos_checkers::memory;
use tally::units::micros;
use tokio::time::Instant;

use crate::country;
use crate::report::{Operation, OperationOutcome, WRITE_ONCE};

/// Maximum number of violations kept per checker.
const VIOLATIONS_MAX: usize = 5;

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) enum WriteOutcome {
    /// Accepted with this revision and log index.
    Accepted(u32, u64),
    /// The write was refused because it used a stale revision. The value is the current revision.
    Stale(u32),
    Unknown,
}

/// The operations, observations and violations of one run.
pub(super) struct Record {
    began: Instant,
    inner: RefCell<Inner>,
    /// The signed checkpoints that the nodes have served.
    pub(super) checkpoints: RefCell<Checkpoints>,
}

#[derive(Default)]
struct Inner {
    operations: Vec<Operation>,
    stations: BTreeMap<u64, Vec<linearizability::Operation>>,
    acknowledged: Writes,
    sent: WriteOutcomes,
    revisions: BTreeMap<u64, u32>,
    forms: u64,
    writes: u64,
    last_write_us: u64,
    retries: u64,
    index: u64,
    by_time: age::AckTimeline,
    states: States,
    violations: BTreeMap<&'static str, Vec<String>>,
    checks: BTreeMap<&'static str, u64>,
    memory: BTreeMap<u64, u64>,
    excused: Vec<&'static str>,
    acts: Vec<Act>,
    /// For each user, a lower and an upper bound on the number of failed sign-ins. Attempts with an unknown outcome are
    /// added only to the upper bound.
    refused: BTreeMap<String, (u64, u64)>,
    /// The time at which the last injected clock skew ended. `u64::MAX` while a skew is active.
    clocks_wrong_us: u64,
}

/// A request in flight: client, station and start time.
#[derive(Clone, Debug)]
pub(super) struct Call {
    pub(super) client: String,
    pub(super) station: u64,
    pub(super) called_us: u64,
}

impl Record {
    pub(super) fn new() -> Self {
        Self { began: Instant::now(), inner: RefCell::default(), checkpoints: RefCell::default() }
    }

    /// Clears the recorded history after a restore or recovery, except for acknowledged writes up to log index `index`.
    pub(super) fn keep_through(&self, index: u64) {
        let (kept, forms) = (self.acknowledged(), self.inner.borrow().forms);
        drop((self.inner.take(), self.checkpoints.take()));
        self.inner.borrow_mut().forms = forms;
        let mut kept: Vec<_> = kept.into_iter().filter(|(_, write)| write.index <= index).collect();
        kept.sort_by_key(|((_, revision), write)| (write.index, *revision));
        for ((station, revision), write) in kept {
            let call = Call { client: "the epoch before".to_owned(), station, called_us: self.now_us() };
            self.wrote(&call, revision - 1, write.value, WriteOutcome::Accepted(revision, write.index));
        }
    }

    /// Microseconds since the start of the run.
    pub(super) fn now_us(&self) -> u64 {
        micros(self.began.elapsed())
    }

    /// Returns an unused form number. The checkers treat this number as the value that was written.
    pub(super) fn next_form(&self) -> u64 {
        let mut inner = self.inner.borrow_mut();
        inner.forms += 1;
        inner.forms
    }

    /// The highest revision of a station that any client saw.
    pub(super) fn revision(&self, station: u64) -> u32 {
        self.inner.borrow().revisions.get(&station).copied().unwrap_or_default()
    }

    /// Number of writes acknowledged so far.
    pub(super) fn writes(&self) -> u64 {
        self.inner.borrow().writes
    }

    pub(super) fn last_write_us(&self) -> u64 {
        self.inner.borrow().last_write_us
    }

    /// Returns the start and end times of the writes that were acknowledged after `after_us`, sorted by end time.
    pub(super) fn writes_after(&self, after_us: u64) -> Vec<(u64, u64)> {
        let operations = &self.inner.borrow().operations;
        let later = operations.iter().skip(operations.partition_point(|one| one.ended_us <= after_us));
        let accepted = later.filter(|one| one.is_write() && one.ended == OperationOutcome::Done);
        accepted.map(|write| (write.called_us, write.ended_us)).collect()
    }

    /// Records how many attempts failed before a write succeeded.
    pub(super) fn retried(&self, attempts: u32) {
        let mut inner = self.inner.borrow_mut();
        inner.retries += u64::from(attempts);
    }

    /// Total number of failed attempts, over all writes that eventually succeeded.
    pub(super) fn retries(&self) -> u64 {
        self.inner.borrow().retries
    }

    /// The highest log index in any answer.
    pub(super) fn index(&self) -> u64 {
        self.inner.borrow().index
    }

    /// Records a write once it has been answered or the client has given up.
    pub(super) fn wrote(&self, call: &Call, seen: u32, value: u64, outcome: WriteOutcome) {
        self.wrote_as("write", call, seen, value, outcome);
    }

    /// Like `wrote`, with an explicit operation kind.
    pub(super) fn wrote_as(
        &self,
        kind: &'static str,
        call: &Call,
        seen: u32,
        value: u64,
        outcome: WriteOutcome,
    ) {
        let now = self.now_us();
        let mut inner = self.inner.borrow_mut();
        let (result, ended, revision, index) = match outcome {
            WriteOutcome::Accepted(revision, index) => {
                let place = (call.station, revision);
                inner.acknowledged.insert(place, WriteRecord { value, index });
                inner.by_time.wrote(now, index);
                inner.sent.accepted.insert(value, place);
                inner.writes += 1;
                inner.last_write_us = now;
                (linearizability::WriteResult::Accepted(revision), OperationOutcome::Done, revision, index)
            }
            WriteOutcome::Stale(revision) => {
                inner.sent.refused.insert(value);
                (linearizability::WriteResult::Stale(revision), OperationOutcome::Refused, revision, 0)
            }
            WriteOutcome::Unknown => {
                inner.sent.unknown.insert(value);
                (linearizability::WriteResult::Unknown, OperationOutcome::Unknown, seen, 0)
            }
        };
        let returned = (outcome != WriteOutcome::Unknown).then_some(now);
        let action = Action::Write { seen, value, ended: result };
        inner.add_to_history(call, returned, action);
        inner.note(call, kind, now, (ended, revision, index));
    }

    /// Records a write that must have no effect, because it was refused or its session had ended.
    pub(super) fn barred(&self, value: u64) {
        self.inner.borrow_mut().sent.refused.insert(value);
    }

    /// Records an answered linearizable read.
    pub(super) fn read(&self, call: &Call, revision: u32, value: u64, index: u64) {
        let now = self.now_us();
        let mut inner = self.inner.borrow_mut();
        inner.add_to_history(call, Some(now), Action::Read { revision, value });
        inner.note(call, "read-linearizable", now, (OperationOutcome::Done, revision, index));
    }

    /// Records a read that is either unanswered or not linearizable.
    pub(super) fn other_read(&self, call: &Call, kind: &'static str, result: (OperationOutcome, u32, u64)) {
        let now = self.now_us();
        self.inner.borrow_mut().note(call, kind, now, result);
    }

    /// Records a finished operation that is not tied to a station.
    pub(super) fn did(
        &self,
        (client, object, called_us): (String, String, u64),
        kind: &'static str,
        ended: OperationOutcome,
        revision: u64,
        index: u64,
    ) {
        let ended_us = self.now_us();
        let operation = Operation { client, kind, object, called_us, ended_us, ended, revision, index };
        self.inner.borrow_mut().operations.push(operation);
    }

    /// Records an action on an account or session. `known` is false if its outcome is unknown.
    pub(super) fn acted(&self, line: LineContent, called_us: u64, known: bool) {
        let ended_us = known.then(|| self.now_us());
        self.inner.borrow_mut().acts.push(Act { content: line, called_us, ended_us });
    }

    pub(super) fn acts(&self) -> Vec<Act> {
        self.inner.borrow().acts.clone()
    }

    /// Records a failed sign-in. `known` is false if its outcome is unknown.
    pub(super) fn refused(&self, name: &str, known: bool) {
        let mut inner = self.inner.borrow_mut();
        let (least, most) = inner.refused.entry(name.to_owned()).or_default();
        *least += u64::from(known);
        *most += 1;
    }

    /// For each user, returns a lower and an upper bound on the number of failed sign-ins. Attempts with an unknown
    /// outcome are added only to the upper bound.
    pub(super) fn refusals(&self) -> BTreeMap<String, (u64, u64)> {
        self.inner.borrow().refused.clone()
    }

    /// Records the start or end of clock skew.
    pub(super) fn clocks(&self, wrong: bool) {
        self.inner.borrow_mut().clocks_wrong_us = if wrong { u64::MAX } else { self.now_us() };
    }

    /// Whether all clocks have been correct since `since_us`.
    pub(super) fn clocks_right_since(&self, since_us: u64) -> bool {
        self.inner.borrow().clocks_wrong_us <= since_us
    }

    /// Counts the writes since `since_us` whose outcome was still unknown after retries on every node. Writes that get
    /// only one try are excluded.
    pub(super) fn unknown_since(&self, since_us: u64) -> usize {
        let inner = self.inner.borrow();
        let late = inner.operations.iter().rev().take_while(|operation| operation.ended_us >= since_us);
        let lost = |operation: &&Operation| {
            operation.is_write()
                && operation.kind != WRITE_ONCE
                && operation.ended == OperationOutcome::Unknown
        };
        late.filter(lost).count()
    }

    /// Counts one check by `checker` and keeps its violation, if any.
    pub(super) fn checked(&self, checker: &'static str, violation: Option<String>) {
        let mut inner = self.inner.borrow_mut();
        *inner.checks.entry(checker).or_default() += 1;
        let violations = inner.violations.entry(checker).or_default();
        violations.extend(violation);
        violations.truncate(VIOLATIONS_MAX);
    }

    /// Marks a checker as unable to run on this machine.
    pub(super) fn excuse(&self, checker: &'static str) {
        self.inner.borrow_mut().excused.push(checker);
    }

    pub(super) fn excused(&self, checker: &str) -> bool {
        self.inner.borrow().excused.contains(&checker)
    }

    /// Checks the state hashes that a node reported, given as (log index, hash).
    pub(super) fn states(&self, node: u64, hashes: &[(u64, u128)]) {
        let mut inner = self.inner.borrow_mut();
        let violations = hashes.iter().filter_map(|(index, hash)| inner.states.saw(node, *index, *hash));
        let first = violations.reduce(|first, _| first);
        drop(inner);
        self.checked("equality", first);
    }

    /// Checks the log index and data age in a node's response. The request was sent at `asked_us`.
    pub(super) fn age(&self, node: u64, index: u64, age_ms: i64, asked_us: u64) {
        let violation = self.inner.borrow().by_time.check(node, index, age_ms, asked_us);
        self.checked("age", violation);
    }

    /// Checks one measurement of a node's resident memory, and updates the node's peak.
    pub(super) fn memory(&self, node: u64, resident_kib: u64) {
        let mut inner = self.inner.borrow_mut();
        let most = inner.memory.entry(node).or_default();
        *most = (*most).max(resident_kib);
        drop(inner);
        self.checked("memory", memory::check(node, resident_kib));
    }

    /// Each node's peak observed memory, in KiB.
    pub(super) fn most_memory(&self) -> BTreeMap<u64, u64> {
        self.inner.borrow().memory.clone()
    }

    /// Returns how many checks `checker` has made, and the violations that it found.
    pub(super) fn checks(&self, checker: &str) -> (u64, Vec<String>) {
        let inner = self.inner.borrow();
        let checks = inner.checks.get(checker).copied().unwrap_or_default();
        (checks, inner.violations.get(checker).cloned().unwrap_or_default())
    }

    pub(super) fn violations(&self) -> Vec<String> {
        self.inner.borrow().violations.values().flatten().cloned().collect()
    }

    /// The acknowledged writes, by station and revision.
    pub(super) fn acknowledged(&self) -> Writes {
        self.inner.borrow().acknowledged.clone()
    }

    /// The outcome of every write, by form number.
    pub(super) fn sent(&self) -> WriteOutcomes {
        self.inner.borrow().sent.clone()
    }

    /// Operations by station, for the linearizability checker.
    pub(super) fn stations(&self) -> BTreeMap<u64, Vec<linearizability::Operation>> {
        self.inner.borrow().stations.clone()
    }

    pub(super) fn take_operations(&self) -> Vec<Operation> {
        std::mem::take(&mut self.inner.borrow_mut().operations)
    }
}

impl Inner {
    fn add_to_history(&mut self, call: &Call, returned: Option<u64>, action: Action) {
        let operation = linearizability::Operation { called: call.called_us, returned, action };
        self.stations.entry(call.station).or_default().push(operation);
    }

    fn note(
        &mut self,
        call: &Call,
        kind: &'static str,
        ended_us: u64,
        (ended, revision, index): (OperationOutcome, u32, u64),
    ) {
        let seen = self.revisions.entry(call.station).or_default();
        if ended != OperationOutcome::Unknown {
            *seen = (*seen).max(revision);
        }
        self.index = self.index.max(index);
        let Call { client, station, called_us } = call.clone();
        let (object, revision) = (country::station(station), u64::from(revision));
        self.operations.push(Operation { client, kind, object, called_us, ended_us, ended, revision, index });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unanswered_write_counts_as_abandoned_only_if_it_had_retries() {
        let unknown = |kind: &'static str| {
            let record = Record::new();
            let call = Call { client: "officer 1".to_owned(), station: 7, called_us: 0 };
            record.wrote_as(kind, &call, 0, 1, WriteOutcome::Unknown);
            let given_up = record.unknown_since(0);
            // With or without retries, the write is passed to both the linearizability checker and the exactly-once
            // checker.
            assert_eq!((record.stations().len(), record.sent().unknown.len()), (1, 1), "{kind}");
            assert!(record.take_operations().iter().all(Operation::is_write), "{kind}");
            given_up
        };
        assert_eq!((unknown("write"), unknown("batch"), unknown(WRITE_ONCE)), (1, 1, 0));
    }
}
