//! Simulated staff who review and certify forms, at stations that no other client uses. Two workers run concurrently,
//! each sending one staff action (a step) at a time.
//!
//! Invariant: each person has a separate account and session, and a retried step keeps its idempotency key. At the end,
//! the outcomes are checked against every node's stored forms.

use std::collections::BTreeMap;
use std::sync::Arc;

use chaos_checkers::Violation;
use chaos_checkers::readings::life::{FormAction, FormStepRequest, Level, Role, may_take};
use chaos_checkers::readings::{Entry, NodeForm, Step, StepOutcome, check};
use chaos_checkers::rng::Rng;
use store::{MemoryEngine, View};
use tally::command::{Command, FormStep, Item, Principal};
use tally::outcome::Outcome;
use tally::query::StateQueries as _;
use tally::region::Level as StoredLevel;

use super::country;
use super::history::ClientOutcome;
use super::moment::{now_ms, now_us, sleep_ms};
use super::trace::Kind;
use super::workload::{next_value, propose};
use super::world::World;

/// Number of workers that send review and certification requests concurrently.
const WORKERS: u64 = 2;
/// Shortest and longest time that a worker pauses between two staff actions.
const PAUSE_MS: (u64, u64) = (20, 250);
/// How long a worker retries one review or certification request.
const PATIENCE_MS: u64 = 8_000;
/// Percentage of actions for which a random staff member is chosen, even one whose role does not allow the action.
const ANY_ROLE_PERCENT: u64 = 15;
/// Base of the staff's idempotency keys. It is high enough to avoid the keys of the other clients.
const KEYS_FIRST: u64 = 1 << 40;
const REASON: &str = "rapat pleno";

/// Starts the worker tasks. They stop when the simulation ends.
pub(super) fn start(world: &Arc<World>) -> Vec<tokio::task::JoinHandle<()>> {
    let worker = |number: u64| {
        let (world, rng) = (Arc::clone(world), Rng::of(world.seed, number + 5_500));
        tokio::spawn(work(world, number, rng))
    };
    (0..WORKERS).map(worker).collect()
}

async fn work(world: Arc<World>, number: u64, mut rng: Rng) {
    while !world.is_over() {
        sleep_ms(rng.between(PAUSE_MS.0, PAUSE_MS.1)).await;
        let station = country::READ_FIRST + rng.below(country::READ);
        let snapshot = world.history.lock().snapshots.get(&station).cloned().unwrap_or_default();
        let serial = next_value();
        let action = snapshot.next(country::unflagged_number(serial), &mut rng);
        let any_role = rng.percent(ANY_ROLE_PERCENT);
        let people: Vec<(u64, Role)> = (1..)
            .zip(country::STAFF.iter().map(|(_, _, role)| *role))
            .filter(|(_, role)| any_role || may_take(*role, action))
            .collect();
        let Some((by, role)) = rng.pick(&people).copied() else { return };
        let asked = FormStepRequest { by, role, seen: snapshot.revision, action };
        take(&world, number, serial, station, asked, &mut rng).await;
    }
}

async fn take(
    world: &Arc<World>,
    worker: u64,
    serial: u64,
    station: u64,
    asked: FormStepRequest,
    rng: &mut Rng,
) {
    let Some(command) = command(station, &asked) else { return };
    let item = country::keyed(KEYS_FIRST + serial, command);
    let called_us = now_us();
    let Some(outcome) = retry(world, country::person(asked.by), &item, rng).await else { return };
    let ended_us = now_us();
    let index = if let StepOutcome::Done { index, .. } = &outcome { *index } else { 0 };
    world.trace.add(Kind::Answered, &[worker, serial, index]);
    let mut history = world.history.lock();
    let snapshot = history.snapshots.entry(station).or_default();
    match &outcome {
        StepOutcome::Done { state, revision, .. } => snapshot.learn(&asked, state, *revision),
        StepOutcome::Refused(_) | StepOutcome::Unknown => {
            // Another worker may have changed the form first. Re-read the form from any node.
            let (_, node) = world.nodes().into_iter().next().unzip();
            let held = node.and_then(|node| held(&node.cluster.view(), station).ok());
            if let Some(held) = held.filter(|held| held.revision >= snapshot.revision) {
                (snapshot.state, snapshot.revision, snapshot.value) = (held.state, held.revision, held.value);
            }
        }
    }
    history.counts.steps += 1;
    history.steps.entry(station).or_default().push(Step { asked, called_us, ended_us, outcome });
}

/// Sends `item` to one node after another until one answers. Returns `None` if the request certainly had no effect.
async fn retry(world: &World, principal: Principal, item: &Item, rng: &mut Rng) -> Option<StepOutcome> {
    let give_up_ms = now_ms() + rng.between(2_000, PATIENCE_MS);
    let mut perhaps = false;
    while now_ms() < give_up_ms && !world.is_over() {
        sleep_ms(rng.between(1, 3)).await;
        let nodes = world.nodes();
        let Some((_, node)) = rng.pick(&nodes) else { continue };
        let patience_ms = rng.between(200, 2_500);
        match propose(node, principal, item.clone(), patience_ms).await {
            Ok(answer) => return Some(outcome_of(&answer.outcome)),
            Err(ClientOutcome::Unknown) => perhaps = true,
            Err(ClientOutcome::Nothing | ClientOutcome::Accepted { .. } | ClientOutcome::Stale { .. }) => {}
        }
    }
    perhaps.then_some(StepOutcome::Unknown)
}

fn outcome_of(outcome: &Outcome) -> StepOutcome {
    match outcome {
        Outcome::Tallied { receipt, state, .. } => StepOutcome::Done {
            state: state.name().to_owned(),
            revision: receipt.revision,
            index: receipt.index,
        },
        Outcome::Refused(refusal) => StepOutcome::Refused(refusal.code().to_owned()),
        Outcome::Defined { .. }
        | Outcome::SessionOpened { .. }
        | Outcome::Done
        | Outcome::NodeAllocated(_)
        | Outcome::LevelRaised(_)
        | Outcome::Complained(_) => StepOutcome::Refused(format!("{outcome:?}")),
    }
}

fn command(at: u64, asked: &FormStepRequest) -> Option<Command> {
    let (contest, station, revision) = (country::contest()?, country::station(at)?, asked.seen);
    let reason = REASON.to_owned();
    Some(match asked.action {
        FormAction::Write { value, reason } => country::unflagged_submission(at, revision, value, reason)?,
        FormAction::Read { value } => {
            FormStep::Review { revision, form: country::unflagged_form(value) }.on(contest, station)
        }
        FormAction::Hold => FormStep::Hold { revision, reason }.on(contest, station),
        FormAction::Release => FormStep::Release { revision, reason }.on(contest, station),
        FormAction::Approve => FormStep::Approve { revision, reason }.on(contest, station),
        FormAction::Certify(level) => {
            let level = Some(match level {
                Level::Nation => StoredLevel::Nation,
                Level::Province => StoredLevel::Province,
                Level::Regency => StoredLevel::Regency,
                Level::District => StoredLevel::District,
            });
            FormStep::Certify { revision, level, reason }.on(contest, station)
        }
    })
}

/// Reads a station's form and its history from a node's state.
fn held(view: &View<MemoryEngine>, at: u64) -> Result<NodeForm, String> {
    let contest = country::contest().ok_or("no contest")?;
    let station = country::station(at).ok_or("no station")?;
    let tally = view.tally(&contest, station).map_err(|error| error.to_string())?;
    let mut held = NodeForm { state: "absent".to_owned(), ..NodeForm::default() };
    if let Some(tally) = tally {
        (held.state, held.revision) = (tally.state.name().to_owned(), tally.revision);
        held.value = country::number_of(&tally.form);
    }
    let mut value = 0;
    for event in view.events(&contest, station).map_err(|error| error.to_string())? {
        value = event.form.as_ref().map_or(value, country::number_of);
        held.history.push(Entry {
            kind: event.kind.name().to_owned(),
            revision: event.revision,
            value,
            reading: event.reading.as_deref().map(country::number_of),
            level: event.level.map(|level| level.name().to_owned()),
            index: event.index,
        });
    }
    Ok(held)
}

/// Checks all recorded review and certification actions against the forms that a node stores.
pub(super) fn check_node(
    node: u64,
    view: &View<MemoryEngine>,
    steps: &BTreeMap<u64, Vec<Step>>,
) -> Option<Violation> {
    let check_station = |(station, steps): (&u64, &Vec<Step>)| {
        let violation = match held(view, *station) {
            Ok(held) => check(steps, &held, country::is_large_change),
            Err(error) => Some(error),
        };
        violation.map(|detail| format!("node {node}, station {station}: {detail}"))
    };
    steps.iter().find_map(check_station)
}
