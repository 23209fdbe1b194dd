//! Request deduplication: a retried request has one effect and one answer. An idempotency key expires only when it is
//! too old and the number of stored keys is also over the limit.

use crate::command::{Command, Item};
use crate::decide::request::{REQUEST_AGE_MS_MIN, REQUESTS_KEPT_MIN};
use crate::ids::{AccountId, LogTime, RequestKey};
use crate::model::Model;
use crate::outcome::{Answer, Outcome, Refusal};
use crate::principal::Principal;
use crate::row::{Ledger, Row, RowKey};
use crate::station::Submission;

use super::world::{
    ADMIN, CERTIFIER, HERE, OFFICER, STATION_OFFICER, World, correction_of, hold_of, item, region_definition,
    release_of, report_of, request, whole,
};

/// Copies the state and zeroes its `log_time`, the only field that a repeated request may change.
pub(super) fn without_log_time(model: &Model) -> Model {
    let mut model = model.clone();
    let ledger = Ledger { log_time: LogTime(0), ..model.ledger() };
    model.put(RowKey::Ledger, Row::Ledger(ledger));
    model
}

/// Sends a request twice. The second time it must replay the first answer and change nothing.
fn twice(world: &mut World, principal: Principal, key: u8, command: &Command) -> Outcome {
    let first = world.submit(principal, Some(request(key, key)), command.clone());
    assert!(!first.replay);
    let before = without_log_time(&world.model);
    let second = world.submit(principal, Some(request(key, key)), command.clone());
    assert_eq!(second, Answer { replay: true, ..first.clone() });
    assert_eq!(without_log_time(&world.model), before);
    first.outcome
}

#[test]
fn retried_commands_replay_without_effect() {
    let mut world = World::new();
    let mut flagged = whole();
    flagged.form.votes[0] -= 60;
    let steps = [
        (OFFICER, report_of(HERE, whole())),
        (OFFICER, correction_of(HERE, 1, flagged)),
        (CERTIFIER, release_of(HERE, 2)),
        (CERTIFIER, hold_of(HERE, 2)),
        (OFFICER, report_of(HERE, whole())),
        (OFFICER, hold_of(HERE, 2)),
        (ADMIN, Command::DefineRegions([region_definition("13")].into())),
        (Principal::Operator, Command::AllocateNode),
        (Principal::Operator, Command::Mark),
    ];
    for (key, (principal, command)) in (1_u8..).zip(steps) {
        twice(&mut world, principal, key, &command);
    }
}

#[test]
fn replay_returns_first_answer_after_later_changes() {
    let mut world = World::new();
    let first = world.submit(OFFICER, Some(request(1, 1)), report_of(HERE, whole()));
    world.accept(OFFICER, correction_of(HERE, 1, whole()));
    world.accept(CERTIFIER, hold_of(HERE, 2));
    let again = world.submit(OFFICER, Some(request(1, 1)), report_of(HERE, whole()));
    assert_eq!(again, Answer { replay: true, ..first });
    assert!(matches!(again.outcome, Outcome::Tallied { first: true, .. }));
}

#[test]
fn retry_returns_the_original_outcome_even_after_sign_out() {
    let mut world = World::new();
    let first = world.submit(OFFICER, Some(request(1, 1)), report_of(HERE, whole()));
    world.accept(OFFICER, Command::CloseSession);
    let again = world.submit(OFFICER, Some(request(1, 1)), report_of(HERE, whole()));
    assert_eq!(again, Answer { replay: true, ..first });
}

#[test]
fn key_reused_for_a_different_request_is_refused() {
    let mut world = World::new();
    world.submit(OFFICER, Some(request(1, 1)), report_of(HERE, whole()));
    let before = without_log_time(&world.model);
    let other = world.submit(OFFICER, Some(request(1, 2)), correction_of(HERE, 1, whole()));
    assert_eq!(other, Answer { outcome: Outcome::Refused(Refusal::IdempotencyMismatch), replay: false });
    assert_eq!(without_log_time(&world.model), before);
}

#[test]
fn idempotency_keys_are_scoped_per_account() {
    let mut world = World::new();
    world.submit(OFFICER, Some(request(1, 1)), report_of(HERE, whole()));
    let other = world.submit(STATION_OFFICER, Some(request(1, 2)), correction_of(HERE, 1, whole()));
    assert!(!other.replay && matches!(other.outcome, Outcome::Tallied { first: false, .. }));
}

#[test]
fn unauthenticated_request_does_not_consume_the_idempotency_key() {
    let mut world = World::new();
    world.accept(OFFICER, Command::CloseSession);
    let refused = world.submit(OFFICER, Some(request(1, 1)), report_of(HERE, whole()));
    assert_eq!(refused.outcome, Outcome::Refused(Refusal::Unauthenticated));
    world.accept(Principal::System, super::world::open_session(2, 2, "petugas"));
    let again = world.submit(OFFICER, Some(request(1, 1)), report_of(HERE, whole()));
    assert!(!again.replay && matches!(again.outcome, Outcome::Tallied { .. }));
}

#[test]
fn duplicate_request_in_one_log_entry_is_applied_once() {
    let mut world = World::new();
    let item = Item { request: Some(request(1, 1)), command: report_of(HERE, whole()) };
    let answers = world.entry(OFFICER, [item.clone(), item].into());
    assert!(!answers[0].replay && answers[1].replay);
    assert_eq!(answers[0].outcome, answers[1].outcome);
    assert_eq!(world.model.violations(), []);
}

/// Builds a `World` with ten idempotency records, then advances its request counter by `requests_since`. No rows are
/// written for those extra requests, so callers must not check the state's invariants.
pub(super) fn aged(requests_since: u64, age_ms: u64) -> World {
    let mut world = World::new();
    for key in 1..=10 {
        world.submit(Principal::Operator, Some(request(key, key)), Command::AllocateNode);
    }
    let mut ledger = world.model.ledger();
    ledger.requests_next += requests_since;
    ledger.log_time.0 += age_ms;
    world.now += age_ms;
    world.model.put(RowKey::Ledger, Row::Ledger(ledger));
    world
}

pub(super) fn mark(world: &mut World) {
    world.entry(Principal::System, [item(Command::Mark)].into());
}

fn remembered(world: &World) -> usize {
    let of_operator = |key: u8| RowKey::Request(AccountId::SYSTEM, RequestKey([key; 16]));
    (1..=10).filter(|key| world.model.rows().contains_key(&of_operator(*key))).count()
}

#[test]
fn old_idempotency_keys_expire_in_small_batches() {
    let mut world = aged(REQUESTS_KEPT_MIN, REQUEST_AGE_MS_MIN);
    for left in [6, 2, 0] {
        mark(&mut world);
        assert_eq!(remembered(&world), left);
    }
    let ledger = world.model.ledger();
    assert_eq!(ledger.requests_first, 10);
    // An expired key is treated as a new key.
    let again = world.entry(
        Principal::Operator,
        [Item { request: Some(request(1, 99)), command: Command::AllocateNode }].into(),
    );
    assert!(matches!(again[0], Answer { outcome: Outcome::NodeAllocated(_), replay: false }));
}

#[test]
fn recent_idempotency_keys_are_kept_despite_count_limit() {
    // The records start 10 ms short of the 48-hour age limit. `mark` adds only 1 ms, so none of them expires.
    let mut world = aged(REQUESTS_KEPT_MIN * 2, REQUEST_AGE_MS_MIN - 10);
    mark(&mut world);
    assert_eq!(remembered(&world), 10);
}

#[test]
fn newest_million_idempotency_keys_never_expire() {
    let mut world = aged(REQUESTS_KEPT_MIN - 10, REQUEST_AGE_MS_MIN * 10);
    mark(&mut world);
    assert_eq!(remembered(&world), 10);
    let mut world = aged(REQUESTS_KEPT_MIN - 9, REQUEST_AGE_MS_MIN * 10);
    mark(&mut world);
    mark(&mut world);
    assert_eq!(remembered(&world), 9);
}

#[test]
fn replay_does_not_purge_expired_idempotency_keys() {
    let mut world = aged(REQUESTS_KEPT_MIN, REQUEST_AGE_MS_MIN);
    let item = Item { request: Some(request(1, 1)), command: Command::AllocateNode };
    assert!(world.entry(Principal::Operator, [item].into())[0].replay);
    assert_eq!(remembered(&world), 10);
}

#[test]
fn retry_of_refused_form_returns_the_same_flags() {
    let mut world = World::new();
    let mut form = whole().form;
    form.votes[0] -= 3;
    let submission = Submission { form, ..Submission::default() };
    let outcome = twice(&mut world, OFFICER, 1, &report_of(HERE, submission));
    let Outcome::Refused(Refusal::ConfirmationRequired { flags, .. }) = outcome else { panic!("not asked") };
    assert_eq!(flags.len(), 1);
}
