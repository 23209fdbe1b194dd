//! Runs a scenario: builds the cluster, keeps officers writing during a script of faults, and checks the result.
//!
//! Invariant: the nodes' logs are kept if and only if the scenario fails.

use std::cell::Cell;
use std::pin::pin;
use std::time::Duration;

use chaos_checkers::rng::Rng;
use futures_util::future::{Either, select, try_join_all};

use super::fleet::{Blueprint, Fleet};
use super::officers::{self, OFFICERS, OWN};
use super::record::Record;
use super::transport::{HttpClient, PATIENCE};
use super::{RunError, checks, harness, log_checks, log_files, say};

/// Each officer's pause after a form under `Load::Paced`. Together, the officers send about 75 forms a second.
const PAUSE: Duration = Duration::from_millis(100);

/// How the officers write during a script.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) enum Load {
    /// Officers send single forms and batches. Some writes race or use a stale revision, so a refusal is not an error.
    /// Only the checkers report violations.
    Contended,
    /// Each officer sends one form at a time, only for the officer's own stations. Every write must be accepted.
    Steady,
    /// Like `Steady`, but each officer writes to only one station. This keeps the checks fast in a run with many
    /// rounds.
    Narrow,
    /// Like `Steady`, with a pause after each form. This keeps the recorded history small in a long scenario.
    Paced,
    /// Like `Steady`, but each write gets only one try, limited by the client's deadline.
    Strict,
    /// Like `Steady`, for a script that destroys a majority of the nodes. Writes still in flight when the script ends
    /// are abandoned.
    Abandoned,
}

/// A running cluster and the recorded history of its clients' operations.
pub(super) struct Stage<'r> {
    pub(super) fleet: Fleet,
    /// A signed-in officer client that can use any node.
    pub(super) officers: HttpClient,
    pub(super) record: &'r Record,
    /// Why this machine cannot simulate power loss. Set only if the blueprint asked for disks that can lose power.
    pub(super) skipped: Option<String>,
    guests: usize,
}

/// Builds a cluster, runs the scenario on it, and stops it.
pub(super) async fn run(
    blueprint: &Blueprint,
    scenario: impl AsyncFnOnce(&mut Stage<'_>) -> Result<(), RunError>,
) -> Result<(), RunError> {
    let (fleet, officers, skipped) = Fleet::build(blueprint).await?;
    if let Some(why) = &skipped {
        say(&format!("SKIPPED power losses and full disks: {why}"));
    }
    let record = Record::new();
    let mut stage = Stage { fleet, officers, record: &record, skipped, guests: blueprint.guests };
    let result = Box::pin(scenario(&mut stage)).await;
    if result.is_err() {
        say(&format!("the nodes' logs are kept in {}", stage.fleet.keep().display()));
    }
    result?;
    stage.skipped.map_or(Ok(()), |why| Err(RunError::Skipped(format!("power losses and full disks: {why}"))))
}

impl Stage<'_> {
    /// Runs `script` while the officers write. Each officer starts at a different node. `seed` determines the officers'
    /// random choices.
    pub(super) async fn under_load<T>(
        &mut self,
        load: Load,
        seed: u64,
        script: impl AsyncFnOnce(&mut Self) -> Result<T, RunError>,
    ) -> Result<T, RunError> {
        let clients = self.fleet.officer_clients(&self.officers, OFFICERS, self.guests);
        let (record, stop) = (self.record, &Cell::new(false));
        let writers = (0_u64..).zip(&clients).map(|(officer, client)| async move {
            let rng = Rng::of(seed, officer + 1);
            let tries = match load {
                Load::Contended => return officers::contend(client, record, officer, rng, stop).await,
                Load::Steady | Load::Paced | Load::Narrow | Load::Abandoned => PATIENCE,
                Load::Strict => 1,
            };
            let stations = if load == Load::Narrow { 1 } else { OWN };
            let pause = (load == Load::Paced).then_some(PAUSE);
            officers::write_steadily(client, record, (officer, stations, tries), (rng, pause), stop).await
        });
        let watching = Box::pin(log_files::watch(self.fleet.visitors(), record));
        let script = async {
            match select(pin!(script(self)), watching).await {
                Either::Left((result, _)) => result,
                Either::Right((never, _)) => match never {},
            }
        };
        match select(pin!(try_join_all(writers)), Box::pin(script)).await {
            Either::Left((written, _)) => written.and(Err(harness("the officers stopped early"))),
            Either::Right((result, writing)) => {
                stop.set(true);
                if result.is_ok() && load != Load::Abandoned {
                    writing.await?;
                }
                result
            }
        }
    }

    /// Checks that acknowledged writes survive (P1), requests take effect once (P2), the history is linearizable (P3)
    /// and the nodes' states are equal (P6). Also checks the transparency log. Call after writes have stopped.
    pub(super) async fn check(&self) -> Result<(), RunError> {
        checks::equal_states(&self.fleet).await?;
        checks::all_writes(&self.fleet, self.record).await;
        log_checks::finish(&self.fleet, self.record).await?;
        checks::order(self.record);
        checks::outcome(self.record)
    }
}
