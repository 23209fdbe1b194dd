//! Tracks the available releases and the progress of rollouts.
//!
//! Invariant: a node's release is the one that the node itself reports.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use chaos_checkers::{Violation, rounds};
use tokio::time::Instant;

use super::super::bugs::BugSet;
use crate::fleet::Fleet;
use crate::record::Record;
use crate::{RunError, harness, operator};

/// The release of each node, by ID.
pub(super) type NodeReleases = BTreeMap<u64, String>;

/// The binaries that nodes can run, and the history of rollouts.
pub(in crate::scenario) struct Releases<'r> {
    /// The reported version and the path of each binary. The binary under test comes first, followed by the other
    /// release's binary.
    programs: Vec<(String, PathBuf)>,
    pub(super) injected: BugSet<'r>,
    record: &'r Record,
    /// The steps that the command reported, with their start times.
    steps: RefCell<Vec<(Instant, String)>>,
    /// The releases that the whole cluster ran, in order.
    ran: RefCell<Vec<String>>,
}

impl<'r> Releases<'r> {
    /// Asks each binary for its version.
    pub(in crate::scenario) async fn new(
        rakit: &Path,
        other: Option<&Path>,
        injected: BugSet<'r>,
        record: &'r Record,
    ) -> Result<Self, RunError> {
        let mut programs = Vec::new();
        for program in std::iter::once(rakit).chain(other) {
            let output = operator::run(&mut kit::command::rakit(program, ["--version"])).await?;
            let release = output.stdout.split_whitespace().last().unwrap_or_default().to_owned();
            programs.push((release, program.to_owned()));
        }
        Ok(Self { programs, injected, ..Self::unchanged(record) })
    }

    /// Creates a `Releases` without any binary to switch to, for rollouts that keep the current binary.
    pub(super) fn unchanged(record: &'r Record) -> Self {
        Self {
            programs: Vec::new(),
            injected: BugSet(&[]),
            record,
            steps: RefCell::default(),
            ran: RefCell::default(),
        }
    }

    /// Asks each node for its release.
    pub(super) async fn running(&self, fleet: &Fleet) -> Result<NodeReleases, RunError> {
        let mut running = NodeReleases::new();
        for place in fleet.members() {
            let cluster = fleet.operator(place)?.cluster().await.map_err(harness)?.value;
            let release = cluster.own().and_then(|own| own.release.clone()).unwrap_or_default();
            running.insert(cluster.node, release);
        }
        let mut ran = self.ran.borrow_mut();
        if let Some(first) = running.values().next()
            && running.values().all(|release| release == first)
            && ran.last() != Some(first)
        {
            ran.push(first.clone());
        }
        drop(ran);
        Ok(running)
    }

    /// An available release that at least one node does not run.
    pub(super) fn other(&self, running: &NodeReleases) -> Option<&str> {
        let mut known = self.programs.iter().map(|(release, _)| release.as_str());
        known.find(|release| running.values().any(|runs| runs != release))
    }

    pub(super) fn program(&self, release: &str) -> Option<&Path> {
        self.programs.iter().find(|(known, _)| known == release).map(|(_, program)| program.as_path())
    }

    /// Checks that the nodes run `wanted` after a rollout.
    pub(super) async fn arrived(&self, fleet: &Fleet, wanted: &NodeReleases) -> Result<(), RunError> {
        self.checked(rounds::arrived(wanted, &self.running(fleet).await?));
        Ok(())
    }

    /// Records the result of one rollout check. The checker for rollouts is named `rounds`.
    pub(super) fn checked(&self, violation: Option<Violation>) {
        self.record.checked("rounds", violation);
    }

    /// Records a line of the command's output.
    pub(super) fn heard(&self, line: &str) {
        self.steps.borrow_mut().push((Instant::now(), line.to_owned()));
    }

    pub(in crate::scenario) fn take_steps(&self) -> Vec<(Instant, String)> {
        self.steps.take()
    }

    /// The releases that the whole cluster ran, in order.
    pub(in crate::scenario) fn ran(&self) -> Vec<String> {
        self.ran.borrow().clone()
    }
}
