//! Tests second readings and certification. Staff send workflow steps for a few forms, two steps at a time. Most steps
//! are valid; some come from the wrong role or do not fit the form's state.
//!
//! Invariant: an unanswered step is retried with the same idempotency key. If the retries run out, the step's outcome
//! is unknown. At the end, the recorded steps are compared with each form's history on every node.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::time::Duration;

use api_contract::client::{Call, ClientError};
use api_contract::dto::outcome::Moved;
use api_contract::dto::stations::{HistoryEntry, TallyPage};
use api_contract::dto::steps::{ReviewBody, StepBody};
use chaos_checkers::readings::life::{FormAction, FormStepRequest, Role, may_take};
use chaos_checkers::readings::{Entry, NodeForm, Step, StepOutcome, check};
use chaos_checkers::rng::Rng;
use chaos_checkers::steps::FormSnapshot;
use futures_util::future::join;
use http::Method;
use tokio::time::sleep;
use uuid::Uuid;

use super::bugs::{BugSet, ScenarioBug};
use super::people::Person;
use crate::country;
use crate::officers::STATIONS;
use crate::record::Record;
use crate::report::OperationOutcome;
use crate::transport::{HttpClient, PATIENCE};

/// Second readings use a range of `READ` stations, which begins at this station.
pub(super) const READ_FIRST: u64 = STATIONS;
/// Number of stations whose forms are read a second time.
pub(super) const READ: u64 = 24;
const _: () = assert!(READ_FIRST + READ <= country::STATIONS);
/// Pause between a worker's steps.
const PACE: Duration = Duration::from_millis(150);
/// Percentage of steps taken by a random person, whatever their role.
const ANY_ROLE_PERCENT: u64 = 15;
/// Percentage of steps that use a stale revision.
const BEHIND_PERCENT: u64 = 3;
const REASON: &str = "rapat pleno";

#[derive(Default)]
pub(super) struct StepLog {
    snapshots: RefCell<BTreeMap<u64, FormSnapshot>>,
    steps: RefCell<BTreeMap<u64, Vec<Step>>>,
}

#[derive(Clone, Copy)]
pub(super) struct ReadingsContext<'r> {
    pub(super) people: &'r [Person<'r>],
    pub(super) record: &'r Record,
    pub(super) injected: BugSet<'r>,
}

/// Runs two concurrent workers until `stop` is set. Each sends workflow steps, such as readings, for random forms.
pub(super) async fn work(context: ReadingsContext<'_>, mut seed: Rng, stop: &Cell<bool>) -> StepLog {
    let step_log = StepLog::default();
    let (one, other) = (Rng::new(seed.next_u64()), Rng::new(seed.next_u64()));
    join(context.take_steps(&step_log, one, stop), context.take_steps(&step_log, other, stop)).await;
    step_log
}

impl ReadingsContext<'_> {
    async fn take_steps(&self, step_log: &StepLog, mut rng: Rng, stop: &Cell<bool>) {
        while !stop.get() {
            sleep(PACE).await;
            let station = READ_FIRST + rng.below(READ);
            let snapshot = step_log.snapshots.borrow().get(&station).cloned().unwrap_or_default();
            let action = snapshot.next(self.record.next_form(), &mut rng);
            let Some(person) = self.pick_person(action, &mut rng) else { return };
            let behind = rng.percent(BEHIND_PERCENT) && snapshot.revision > 1;
            let seen = snapshot.revision - u32::from(behind);
            let mut asked = FormStepRequest { by: person.number, role: person.role, seen, action };
            if self.injected.has(ScenarioBug::BorrowedName) && matches!(action, FormAction::Read { .. }) {
                (asked.by, asked.role) = (snapshot.author, Role::Chief);
            }
            self.take(step_log, station, person.client, asked).await;
        }
    }

    /// Picks the person for a step, usually one with the right role.
    fn pick_person(&self, action: FormAction, rng: &mut Rng) -> Option<Person<'_>> {
        let any_role = rng.percent(ANY_ROLE_PERCENT);
        let people: Vec<Person<'_>> =
            self.people.iter().copied().filter(|person| any_role || may_take(person.role, action)).collect();
        rng.pick(&people).copied()
    }

    async fn take(&self, step_log: &StepLog, station: u64, client: &HttpClient, asked: FormStepRequest) {
        let (key, called_us) = (Uuid::new_v4(), self.record.now_us());
        let mut outcome = StepOutcome::Unknown;
        for _ in 0..PATIENCE {
            outcome = match send(client, &country::station(station), &asked, key).await {
                Ok((state, revision, index)) => StepOutcome::Done { state, revision, index },
                Err(ClientError::Refused(problem)) if problem.code != "disk-full" => {
                    StepOutcome::Refused(problem.code)
                }
                Err(ClientError::Unavailable { .. } | ClientError::Refused(_)) => continue,
                Err(ClientError::Malformed(message)) => StepOutcome::Refused(message),
            };
            break;
        }
        let ended_us = self.record.now_us();
        let (ended, index) = match &outcome {
            StepOutcome::Done { index, .. } => (OperationOutcome::Done, *index),
            StepOutcome::Refused(_) => (OperationOutcome::Refused, 0),
            StepOutcome::Unknown => (OperationOutcome::Unknown, 0),
        };
        let called = (format!("person {}", asked.by), country::station(station), called_us);
        self.record.did(called, kind_of(asked.action), ended, u64::from(asked.seen), index);
        self.record.checked("readings", None);
        let newest = match &outcome {
            StepOutcome::Done { .. } => step_log.learn(station, &asked, &outcome),
            StepOutcome::Refused(code) => code != "stale-revision",
            StepOutcome::Unknown => false,
        };
        let step = Step { asked, called_us, ended_us, outcome };
        step_log.steps.borrow_mut().entry(station).or_default().push(step);
        if !newest {
            step_log.reread(client, station).await;
        }
    }
}

impl StepLog {
    /// If the cluster accepted the request, updates the local copy of the form and returns true.
    fn learn(&self, station: u64, asked: &FormStepRequest, outcome: &StepOutcome) -> bool {
        let StepOutcome::Done { state, revision, .. } = outcome else { return false };
        self.snapshots.borrow_mut().entry(station).or_default().learn(asked, state, *revision);
        true
    }

    /// Re-reads a form to choose the next step. This read is not checked.
    async fn reread(&self, client: &HttpClient, station: u64) {
        let path = format!("/api/v1/stations/{}/{}", country::station(station), country::CONTEST);
        let Ok(page) = client.read::<TallyPage>(path).await else { return };
        let page = page.value;
        let mut snapshots = self.snapshots.borrow_mut();
        let snapshot = snapshots.entry(station).or_default();
        snapshot.state = page.state;
        snapshot.revision = page.revision;
        snapshot.value = page.form.as_ref().map_or(0, country::number_of);
        snapshot.corrected = page.approval_pending;
    }

    /// Station and log index of each acknowledged step.
    pub(super) fn acknowledged(&self) -> Vec<(u64, u64)> {
        let steps = self.steps.borrow();
        let done = steps.iter().flat_map(|(station, steps)| {
            steps.iter().filter_map(|step| match step.outcome {
                StepOutcome::Done { index, .. } => Some((*station, index)),
                StepOutcome::Refused(_) | StepOutcome::Unknown => None,
            })
        });
        done.collect()
    }
}

const fn kind_of(action: FormAction) -> &'static str {
    match action {
        FormAction::Write { .. } => "step-write",
        FormAction::Read { .. } => "step-review",
        FormAction::Hold => "step-hold",
        FormAction::Release => "step-release",
        FormAction::Approve => "step-approve",
        FormAction::Certify(_) => "step-certify",
    }
}

/// Sends a workflow step. Returns the form's new state and revision, and the step's log index.
async fn send(
    client: &HttpClient,
    station: &str,
    asked: &FormStepRequest,
    key: Uuid,
) -> Result<(String, u32, u64), ClientError> {
    let (named, seen) = ((country::CONTEST, station), asked.seen);
    let form = |value: u64| country::body(value).map_err(|error| ClientError::Malformed(error.to_string()));
    let (state, receipt) = match asked.action {
        FormAction::Write { value, reason } => {
            let mut body = form(value)?;
            body.reason = reason.then(|| REASON.to_owned());
            let answer = client.put_tally(named, seen, key, &body).await?.value;
            (answer.state, answer.receipt)
        }
        FormAction::Read { value } => {
            let answer =
                client.review(named, seen, key, &ReviewBody { form: form(value)?.form }).await?.value;
            (answer.state, answer.receipt)
        }
        FormAction::Hold => moved(client.hold(named, seen, key, REASON).await?.value),
        FormAction::Release => moved(client.release(named, seen, key, REASON).await?.value),
        FormAction::Approve => moved(client.approve(named, seen, key, REASON).await?.value),
        FormAction::Certify(level) => {
            let path = format!("/api/v1/tallies/{}/{station}/certifications", country::CONTEST);
            let body = StepBody { reason: REASON.to_owned(), level: Some(level.name().to_owned()) };
            let call = Call::new(Method::POST, path).with_json(&body)?.with_key(key)?;
            let call = call.with_header("if-match", &format!("\"{seen}\""))?;
            moved(client.call::<Moved>(&call).await?.value)
        }
    };
    Ok((state, receipt.revision, receipt.index))
}

fn moved(answer: Moved) -> (String, api_contract::dto::receipt::Receipt) {
    (answer.state, answer.receipt)
}

/// Reads and checks every form on each node. Call after all clients have stopped.
pub(super) async fn finish(
    nodes: &[(u64, &HttpClient)],
    record: &Record,
    injected: BugSet<'_>,
    step_log: &StepLog,
) {
    let steps = step_log.steps.borrow().clone();
    // The latest write may be a workflow step, so include the steps' log indexes when choosing `min_index`.
    let index = step_log.acknowledged().into_iter().map(|(_, index)| index).max().unwrap_or(0);
    let index = index.max(record.index());
    for (place, (id, node)) in nodes.iter().enumerate() {
        for (station, steps) in &steps {
            let code = country::station(*station);
            let path = format!("/api/v1/stations/{code}/{}?min_index={index}", country::CONTEST);
            let violation = match node.read::<TallyPage>(path).await {
                Ok(page) => {
                    let mut held = held(&page.value);
                    if place == 0 && injected.has(ScenarioBug::LostStep) {
                        held.history.pop();
                    }
                    check(steps, &held, country::is_large_change)
                }
                Err(error) => Some(format!("it does not answer: {error}")),
            };
            let message = violation.map(|violation| format!("node {id}, station {code}: {violation}"));
            record.checked("readings", message);
        }
    }
}

fn held(page: &TallyPage) -> NodeForm {
    let entry = |entry: &HistoryEntry| Entry {
        kind: entry.kind.clone(),
        revision: entry.revision,
        value: entry.form.as_ref().map_or(0, country::number_of),
        reading: entry.reading.as_ref().map(country::number_of),
        level: entry.level.clone(),
        index: entry.index,
    };
    NodeForm {
        state: page.state.clone(),
        revision: page.revision,
        value: page.form.as_ref().map_or(0, country::number_of),
        history: page.history.iter().map(entry).collect(),
    }
}
