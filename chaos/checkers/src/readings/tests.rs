//! Tests that the checker of second readings accepts valid form histories and rejects corrupted ones.

use super::life::{Level, Person, Role};
use super::*;

const fn never(_: u64, _: u64) -> bool {
    false
}

/// A step that starts at `10 * number` microseconds and takes 5.
fn step(number: u64, by: Person, seen: u32, action: FormAction, outcome: StepOutcome) -> Step {
    let role = match by {
        1 => Role::Officer,
        2 | 3 => Role::Reviewer,
        4 => Role::Certifier,
        _ => Role::Chief,
    };
    let called_us = number * 10;
    Step { asked: FormStepRequest { by, role, seen, action }, called_us, ended_us: called_us + 5, outcome }
}

fn done(state: &str, revision: u32, index: u64) -> StepOutcome {
    StepOutcome::Done { state: state.to_owned(), revision, index }
}

fn refused(code: &str) -> StepOutcome {
    StepOutcome::Refused(code.to_owned())
}

fn entry(kind: &str, revision: u32, value: u64, index: u64) -> Entry {
    let reading = (kind == "review").then_some(value);
    let level = (kind == "certification").then(|| "district".to_owned());
    Entry { kind: kind.to_owned(), revision, value, reading, level, index }
}

fn held(state: &str, revision: u32, value: u64, history: &[Entry]) -> NodeForm {
    NodeForm { state: state.to_owned(), revision, value, history: history.to_vec() }
}

const WRITE: FormAction = FormAction::Write { value: 10, reason: false };
const READ: FormAction = FormAction::Read { value: 10 };
const CERTIFY: FormAction = FormAction::Certify(Level::District);

/// A form that was reported, read and certified.
fn certified() -> (Vec<Step>, NodeForm) {
    let steps = vec![
        step(1, 1, 0, WRITE, done("reported", 1, 5)),
        step(2, 2, 1, READ, done("reviewed", 1, 6)),
        step(3, 4, 1, CERTIFY, done("certified", 1, 7)),
        step(4, 1, 1, FormAction::Write { value: 11, reason: true }, refused("invalid-state")),
    ];
    let history = [entry("report", 1, 10, 5), entry("review", 1, 10, 6), entry("certification", 1, 10, 7)];
    (steps, held("certified", 1, 10, &history))
}

#[test]
fn valid_form_history_passes() {
    let (steps, shown) = certified();
    assert_eq!(check(&steps, &shown, never), None);
    assert_eq!(check(&[], &held("absent", 0, 0, &[]), never), None);
}

#[test]
fn lost_acknowledged_step_is_detected() {
    let (steps, mut shown) = certified();
    shown.history.pop();
    shown.state = "reviewed".to_owned();
    assert!(check(&steps, &shown, never).unwrap().contains("lost"));
}

#[test]
fn review_by_author_is_detected() {
    let (mut steps, shown) = certified();
    steps[0].asked.by = 5;
    steps[0].asked.role = Role::Chief;
    assert_eq!(check(&steps, &shown, never), None);
    steps[1].asked = FormStepRequest { by: 5, role: Role::Chief, ..steps[1].asked };
    assert!(check(&steps, &shown, never).unwrap().contains("person 5 read a form a second time"));
}

#[test]
fn altered_form_or_history_is_detected() {
    let (steps, shown) = certified();
    let wrong = |change: fn(&mut NodeForm)| {
        let mut other = shown.clone();
        change(&mut other);
        check(&steps, &other, never)
    };
    // The certified form differs from the one that both readings agreed on.
    assert!(wrong(|held| held.history[2].value = 11).is_some());
    assert!(wrong(|held| held.value = 11).is_some());
    assert!(wrong(|held| held.state = "reviewed".to_owned()).is_some());
    assert!(wrong(|held| held.history[1].reading = Some(12)).is_some());
    assert!(wrong(|held| held.history[2].level = Some("nation".to_owned())).is_some());
    // The checker must detect a duplicate history entry, and an entry that no client requested.
    assert!(wrong(|held| held.history.push(entry("certification", 1, 10, 8))).is_some());
    assert!(wrong(|held| held.history.insert(1, entry("hold", 1, 10, 6))).is_some());
    assert!(wrong(|held| held.history.swap(0, 1)).is_some());
}

#[test]
fn response_contradicting_model_is_detected() {
    let (mut steps, shown) = certified();
    steps[1].outcome = done("reported", 1, 6);
    assert!(check(&steps, &shown, never).is_some());
    let (mut steps, shown) = certified();
    // The model does not allow a disputed form to be certified.
    steps[1].asked.action = FormAction::Read { value: 12 };
    steps[1].outcome = done("disputed", 1, 6);
    let mut disputed = shown.clone();
    disputed.history[1].reading = Some(12);
    assert!(check(&steps, &disputed, never).unwrap().contains("not allowed"));
}

#[test]
fn unanswered_step_appears_at_most_once() {
    let (mut steps, shown) = certified();
    steps[2].outcome = StepOutcome::Unknown;
    assert_eq!(check(&steps, &shown, never), None);
    steps.truncate(3);
    let without = held("reviewed", 1, 10, &shown.history[..2]);
    assert_eq!(check(&steps, &without, never), None);
    // An unanswered step may take effect long after its request, but never twice.
    let mut late = shown.clone();
    late.history[2].index = 90;
    assert_eq!(check(&steps, &late, never), None);
    late.history.push(entry("certification", 1, 10, 91));
    assert!(check(&steps, &late, never).is_some());
}

#[test]
fn refusal_must_be_justified_by_the_form_state_during_the_request() {
    let (mut steps, shown) = certified();
    steps.push(step(5, 4, 1, FormAction::Certify(Level::Nation), refused("invalid-state")));
    assert!(check(&steps, &shown, never).unwrap().contains("was refused"));
    // A refusal to certify is correct if the form had not been reported yet.
    steps[4] = step(0, 4, 1, CERTIFY, refused("stale-revision"));
    assert_eq!(check(&steps, &shown, never), None);
    // A request that runs concurrently with another step may see the form as it was before or after that step.
    steps[4] = Step { called_us: 12, ended_us: 22, ..step(0, 2, 1, CERTIFY, refused("forbidden")) };
    assert_eq!(check(&steps, &shown, never), None);
    steps[4] =
        Step { called_us: 12, ended_us: 22, ..step(0, 4, 1, FormAction::Hold, refused("stale-revision")) };
    assert_eq!(check(&steps, &shown, never), None);
    steps[4] = Step { called_us: 26, ..steps[4].clone() };
    steps[4].ended_us = 29;
    assert!(check(&steps, &shown, never).is_some());
}

#[test]
fn log_order_must_respect_real_time() {
    let (mut steps, shown) = certified();
    // The history lists the second reading after the submission. Change the reading's times so that it ends first.
    steps[1].called_us = 1;
    steps[1].ended_us = 2;
    assert!(check(&steps, &shown, never).unwrap().contains("stands before"));
}
