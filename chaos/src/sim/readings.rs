//! Staff who review and certify forms at separate stations, two steps at a time.
//!
//! Invariant: each has a separate account and session, and a retried step keeps its key. The outcomes are checked
//! against every node's rows at the end.

use std::collections::BTreeMap;
use std::sync::Arc;

use store::{MemoryEngine, View};
use tally::command::{Command, FormStep, Item, Principal};
use tally::outcome::Outcome;
use tally::query::StateQueries as _;
use tally::region::Level as StoredLevel;

use super::country;
use super::history::ClientOutcome as Fate;
use super::moment::{now_ms, now_us, sleep_ms};
use super::trace::Kind;
use super::workload::{next_value, propose};
use super::world::World;
use crate::chance::Chance;
use crate::judges::Complaint;
use crate::judges::readings::life::{FormAction, FormStepRequest, Level, Role, may_take};
use crate::judges::readings::{Entry, NodeForm, Step, StepOutcome, judge};

/// Concurrent steps.
const WORKERS: u64 = 2;
/// Between two steps of a worker.
const PAUSE_MS: (u64, u64) = (20, 250);
/// How long a step is retried.
const PATIENCE_MS: u64 = 8_000;
/// Percentage of steps taken by a random person, whatever their role.
const ANYBODY_PERCENT: u64 = 15;
/// First key number, above the values of all other clients.
const KEYS_FIRST: u64 = 1 << 40;
const REASON: &str = "rapat pleno";

/// Starts the workers. They end with the run.
pub(super) fn start(world: &Arc<World>) -> Vec<tokio::task::JoinHandle<()>> {
    let worker = |number: u64| {
        let (world, chance) = (Arc::clone(world), Chance::of(world.seed, number + 5_500));
        tokio::spawn(work(world, number, chance))
    };
    (0..WORKERS).map(worker).collect()
}

async fn work(world: Arc<World>, number: u64, mut chance: Chance) {
    while !world.is_over() {
        sleep_ms(chance.between(PAUSE_MS.0, PAUSE_MS.1)).await;
        let station = country::READ_FIRST + chance.below(country::READ);
        let sheet = world.history.lock().sheets.get(&station).cloned().unwrap_or_default();
        let serial = next_value();
        let deed = sheet.next(country::calm_number(serial), &mut chance);
        let anybody = chance.percent(ANYBODY_PERCENT);
        let people: Vec<(u64, Role)> = (1..)
            .zip(country::STAFF.iter().map(|(_, _, role)| *role))
            .filter(|(_, role)| anybody || may_take(*role, deed))
            .collect();
        let Some((by, role)) = people.get(chance.place(people.len())).copied() else { return };
        let asked = FormStepRequest { by, role, seen: sheet.revision, deed };
        take(&world, number, serial, station, asked, &mut chance).await;
    }
}

async fn take(
    world: &Arc<World>,
    worker: u64,
    serial: u64,
    station: u64,
    asked: FormStepRequest,
    chance: &mut Chance,
) {
    let Some(command) = command(station, &asked) else { return };
    let item = country::keyed(KEYS_FIRST + serial, command);
    let called_us = now_us();
    let Some(told) = insist(world, country::person(asked.by), &item, chance).await else { return };
    let ended_us = now_us();
    let index = if let StepOutcome::Done { index, .. } = &told { *index } else { 0 };
    world.trace.add(Kind::Answered, &[worker, serial, index]);
    let mut history = world.history.lock();
    let sheet = history.sheets.entry(station).or_default();
    match &told {
        StepOutcome::Done { state, revision, .. } => sheet.learn(&asked, state, *revision),
        StepOutcome::Refused(_) | StepOutcome::Unknown => {
            // Another worker may have been faster. Re-read the form from any node.
            let (_, node) = world.nodes().into_iter().next().unzip();
            let held = node.and_then(|node| held(&node.cluster.view(), station).ok());
            if let Some(held) = held.filter(|held| held.revision >= sheet.revision) {
                (sheet.state, sheet.revision, sheet.value) = (held.state, held.revision, held.value);
            }
        }
    }
    history.counts.steps += 1;
    history.steps.entry(station).or_default().push(Step { asked, called_us, ended_us, told });
}

/// Tries one node after another until one answers. `None` if the step certainly had no effect.
async fn insist(
    world: &World,
    principal: Principal,
    item: &Item,
    chance: &mut Chance,
) -> Option<StepOutcome> {
    let give_up_ms = now_ms() + chance.between(2_000, PATIENCE_MS);
    let mut perhaps = false;
    while now_ms() < give_up_ms && !world.is_over() {
        sleep_ms(chance.between(1, 3)).await;
        let nodes = world.nodes();
        let Some((_, node)) = nodes.get(chance.place(nodes.len())) else { continue };
        let patience_ms = chance.between(200, 2_500);
        match propose(node, principal, item.clone(), patience_ms).await {
            Ok(answer) => return Some(told(&answer.outcome)),
            Err(Fate::Unknown) => perhaps = true,
            Err(Fate::Nothing | Fate::Accepted { .. } | Fate::Stale { .. }) => {}
        }
    }
    perhaps.then_some(StepOutcome::Unknown)
}

fn told(outcome: &Outcome) -> StepOutcome {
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
    Some(match asked.deed {
        FormAction::Write { value, reason } => country::calm_submission(at, revision, value, reason)?,
        FormAction::Read { value } => {
            FormStep::Review { revision, form: country::calm_form(value) }.on(contest, station)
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

/// The form of a station with its history, as a node has it.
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
            reading: event.reading.as_ref().map(country::number_of),
            level: event.level.map(|level| level.name().to_owned()),
            index: event.index,
        });
    }
    Ok(held)
}

/// Judges all steps against the rows of a node.
pub(super) fn judge_node(
    node: u64,
    view: &View<MemoryEngine>,
    steps: &BTreeMap<u64, Vec<Step>>,
) -> Option<Complaint> {
    let judged = |(station, steps): (&u64, &Vec<Step>)| {
        let complaint = match held(view, *station) {
            Ok(held) => judge(steps, &held, country::is_large_change),
            Err(error) => Some(error),
        };
        complaint.map(|said| format!("node {node}, station {station}: {said}"))
    };
    steps.iter().find_map(judged)
}
