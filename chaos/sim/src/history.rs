//! Records the clients' operations and their outcomes.
//!
//! Invariant: an operation's interval starts before it is sent and ends after it is answered. An abandoned operation
//! has no end.

use std::collections::BTreeMap;

use chaos_checkers::acknowledged::{WriteRecord, Writes};
use chaos_checkers::age;
use chaos_checkers::exactly_once::WriteOutcomes;
use chaos_checkers::linearizability::{Action, Operation, WriteResult};
use chaos_checkers::readings::Step;
use chaos_checkers::steps::FormSnapshot;

#[derive(Debug, Default)]
pub(super) struct History {
    /// Each station's operations, keyed by station.
    pub(super) operations: BTreeMap<u64, Vec<Operation>>,
    pub(super) sent: WriteOutcomes,
    pub(super) acknowledged: Writes,
    pub(super) by_time: age::AckTimeline,
    pub(super) counts: Counts,
    /// The review and certification actions of the simulated staff, by station. `snapshots` is what the staff last saw
    /// of each station's form.
    pub(super) steps: BTreeMap<u64, Vec<Step>>,
    pub(super) snapshots: BTreeMap<u64, FormSnapshot>,
}

#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Counts {
    pub(super) acknowledged: u64,
    pub(super) stale: u64,
    pub(super) unknown: u64,
    pub(super) retried: u64,
    pub(super) reads: u64,
    pub(super) session_reads: u64,
    pub(super) failed_reads: u64,
    pub(super) steps: u64,
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) enum ClientOutcome {
    Accepted {
        revision: u32,
        index: u64,
    },
    Stale {
        revision: u32,
    },
    /// The write definitely had no effect.
    Nothing,
    Unknown,
}

/// A write and the time at which it was sent.
#[derive(Clone, Copy, Debug)]
pub(super) struct Write {
    pub(super) station: u64,
    pub(super) seen: u32,
    pub(super) value: u64,
    pub(super) called_us: u64,
}

impl History {
    pub(super) fn wrote(&mut self, write: Write, outcome: ClientOutcome, returned_us: u64) {
        let Write { station, seen, value, called_us } = write;
        let ended = match outcome {
            ClientOutcome::Accepted { revision, index } => {
                self.counts.acknowledged += 1;
                self.sent.accepted.insert(value, (station, revision));
                self.by_time.wrote(returned_us, index);
                self.acknowledged.insert((station, revision), WriteRecord { value, index });
                WriteResult::Accepted(revision)
            }
            ClientOutcome::Stale { revision } => {
                self.counts.stale += 1;
                self.sent.refused.insert(value);
                WriteResult::Stale(revision)
            }
            ClientOutcome::Nothing => {
                self.sent.refused.insert(value);
                return;
            }
            ClientOutcome::Unknown => {
                self.counts.unknown += 1;
                self.sent.unknown.insert(value);
                WriteResult::Unknown
            }
        };
        let returned = (ended != WriteResult::Unknown).then_some(returned_us);
        let operation =
            Operation { called: called_us, returned, action: Action::Write { seen, value, ended } };
        self.operations.entry(station).or_default().push(operation);
    }

    /// Records a finished linearizable read.
    pub(super) fn read(&mut self, station: u64, called_us: u64, returned_us: u64, revision: u32, value: u64) {
        self.counts.reads += 1;
        let action = Action::Read { revision, value };
        let operation = Operation { called: called_us, returned: Some(returned_us), action };
        self.operations.entry(station).or_default().push(operation);
    }
}
