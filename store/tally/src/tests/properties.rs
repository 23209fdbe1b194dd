//! Properties that hold for every sequence of commands.

use alloc::collections::BTreeMap;
use alloc::vec::Vec;

use proptest::collection::vec;
use proptest::prelude::{Just, Strategy, prop_assert, prop_assert_eq, proptest};

use crate::aggregate::Aggregate;
use crate::command::{Command, Item, RequestIdentity};
use crate::contest::Contest;
use crate::decide::request::{REQUEST_AGE_MS_MIN, REQUESTS_KEPT_MIN};
use crate::digest::{canonical_json, form_digest};
use crate::form::Form;
use crate::ids::{AccountId, Fingerprint, LogTime, RequestKey};
use crate::outcome::{Answer, Outcome, Refusal};
use crate::principal::Principal;
use crate::row::{Row, RowKey};
use crate::rules;
use crate::station::{Station, StationKind};

use super::fixtures;
use super::requests::{aged, mark, without_log_time};
use super::strategies::{Step, confirmed, form, step, wild_form};
use super::world::{
    ADMIN, STATIONS, World, correction_of, hold_of, ppwp, refused, release_of, report_of, request,
};

/// The sums of all regions, without their change times and versions.
fn sums(world: &World) -> BTreeMap<RowKey, Aggregate> {
    let mut sums = BTreeMap::new();
    for (key, row) in world.model.rows() {
        if let Row::Aggregate(aggregate) = row {
            let kept = Aggregate { index: 0, version: 0, updated_at: LogTime(0), ..aggregate.clone() };
            sums.insert(key.clone(), kept);
        }
    }
    sums
}

fn unflagged(mut sums: BTreeMap<RowKey, Aggregate>) -> BTreeMap<RowKey, Aggregate> {
    for aggregate in sums.values_mut() {
        aggregate.flagged = 0;
    }
    sums
}

/// A request and its answer.
#[derive(Clone, Debug, Eq, PartialEq)]
struct PlayedStep {
    principal: Principal,
    request: Option<RequestIdentity>,
    command: Command,
    answer: Answer,
}

/// Runs each step in its own log entry. Uses the step's position in the list as its request fingerprint.
fn play(steps: &[Step]) -> (World, Vec<PlayedStep>) {
    let mut world = World::new();
    let asked = (1_u8..).zip(steps).map(|(place, (principal, key, command))| {
        let request = key.map(|key| request(key, place));
        let command = world.with_revision(command);
        // `submit` checks all invariants after the step.
        let answer = world.submit(*principal, request, command.clone());
        PlayedStep { principal: *principal, request, command, answer }
    });
    let asked = asked.collect();
    (world, asked)
}

/// Reports the forms in order. Each pair holds an index into `STATIONS` and that station's form.
fn reported(forms: &[(usize, Form)]) -> World {
    let mut world = World::new();
    for (place, form) in forms {
        world.accept(ADMIN, report_of(STATIONS[*place], confirmed(form.clone())));
    }
    world
}

/// Forms for some of the stations, at most one for each.
fn forms() -> impl Strategy<Value = Vec<(usize, Form)>> {
    vec(form(), 1..=STATIONS.len()).prop_map(|forms| forms.into_iter().enumerate().collect())
}

proptest! {
    #[test]
    fn same_commands_produce_the_same_state(steps in vec(step(), 1..30)) {
        let (world, asked) = play(&steps);
        let (again, same) = play(&steps);
        prop_assert_eq!(asked, same);
        prop_assert_eq!(world.model, again.model);
    }

    #[test]
    fn duplicate_commands_in_one_log_entry_preserve_invariants(steps in vec(step(), 1..20)) {
        let mut world = World::new();
        for (place, (principal, key, command)) in (1_u8..).zip(&steps) {
            let command = world.with_revision(command);
            let item = Item { request: key.map(|key| request(key, place)), command };
            let answers = world.entry(*principal, [item.clone(), item].into());
            // With a request key, both items have the same outcome. The second is a replay unless both were refused.
            if key.is_some() {
                prop_assert_eq!(&answers[0].outcome, &answers[1].outcome);
                prop_assert!(answers[1].replay || refused(&answers[1].outcome));
            }
        }
        prop_assert_eq!(world.model.violations(), []);
    }

    #[test]
    fn retry_returns_the_original_outcome_after_random_commands(steps in vec(step(), 1..25)) {
        let (mut world, asked) = play(&steps);
        for PlayedStep { principal, request: first_request, command, answer: first } in asked {
            let Some(first_request) = first_request else { continue };
            if first.outcome == Outcome::Refused(Refusal::Unauthenticated) {
                continue;
            }
            let mismatch = Outcome::Refused(Refusal::IdempotencyMismatch);
            let before = without_log_time(&world.model);
            let again = world.submit(principal, Some(first_request), command.clone());
            prop_assert_eq!(&again.outcome, &first.outcome);
            // `LevelTooLow` gets no idempotency record, so that a retry can succeed after the feature level is raised.
            let is_too_early = matches!(first.outcome, Outcome::Refused(Refusal::LevelTooLow { .. }));
            prop_assert_eq!(again.replay, first.outcome != mismatch && !is_too_early);
            let other = RequestIdentity { fingerprint: Fingerprint([200; 16]), ..first_request };
            let other = world.submit(principal, Some(other), command);
            prop_assert_eq!(&other.outcome, if is_too_early { &first.outcome } else { &mismatch });
            prop_assert_eq!(without_log_time(&world.model), before);
        }
    }

    #[test]
    fn sums_do_not_depend_on_report_order(
        (forms, shuffled) in forms().prop_flat_map(|forms| (Just(forms.clone()), Just(forms).prop_shuffle()))
    ) {
        prop_assert_eq!(sums(&reported(&forms)), sums(&reported(&shuffled)));
    }

    #[test]
    fn sums_depend_only_on_the_latest_revision_of_each_form(old in forms(), new in forms()) {
        let mut world = reported(&old);
        for (place, form) in new.iter().take(old.len()) {
            world.accept(ADMIN, correction_of(STATIONS[*place], 1, confirmed(form.clone())));
        }
        let mut last: BTreeMap<usize, Form> = old.into_iter().collect();
        let corrected = last.len();
        last.extend(new.into_iter().take(corrected));
        let directly = reported(&last.into_iter().collect::<Vec<_>>());
        // Ignore the flags. Rule R27 compares a correction with the previous revision, so the flags may differ.
        prop_assert_eq!(unflagged(sums(&world)), unflagged(sums(&directly)));
    }

    #[test]
    fn hold_then_release_restores_sums(forms in forms()) {
        let mut world = reported(&forms);
        let before = sums(&world);
        let counted: Vec<&str> = forms.iter().map(|(place, _)| STATIONS[*place])
            .filter(|code| world.tally(code).state.counted()).collect();
        for code in &counted {
            world.accept(ADMIN, hold_of(code, 1));
        }
        prop_assert_eq!(world.votes("0"), 0);
        for code in &counted {
            world.accept(ADMIN, release_of(code, 1));
        }
        prop_assert_eq!(sums(&world), before);
    }

    #[test]
    fn rules_give_well_formed_flags_for_any_form(form in wild_form(), kind in 0_u8..5, registered: Option<u32>) {
        let kind = StationKind::from_number(kind).unwrap();
        let station = Station { kind, registered, ..fixtures::station() };
        let flags = rules::check(&form, &fixtures::contest(), &station);
        prop_assert!(flags.is_sorted_by(|left, right| left.rule < right.rule));
        for flag in &flags {
            prop_assert!(!flag.fields.is_empty());
            prop_assert!(flag.fields.is_sorted_by(|left, right| left < right));
            let known = form.boxes().map(|(field, _)| field);
            let known: Vec<_> = known.collect();
            prop_assert!(flag.fields.iter().all(|field| known.contains(field)), "{:?}", flag);
        }
    }

    #[test]
    fn confirmed_form_is_refused_only_if_out_of_bounds(form in wild_form()) {
        let mut world = World::new();
        let in_bounds = form.boxes().all(|(_, count)| count <= 999) && form.votes.len() == 3;
        let outcome = world.ask(ADMIN, report_of(STATIONS[0], confirmed(form)));
        prop_assert_eq!(refused(&outcome), !in_bounds);
    }

    #[test]
    fn digests_are_equal_only_for_equal_forms(left in form(), right in form()) {
        let contest = fixtures::contest();
        prop_assert_eq!(form_digest(&left, &contest) == form_digest(&right, &contest), left == right);
        // The canonical JSON does not depend on the order of options on the ballot.
        let turned = Contest { options: contest.options.iter().rev().cloned().collect(), ..contest.clone() };
        let same = Form { votes: left.votes.iter().rev().copied().collect(), ..left.clone() };
        prop_assert_eq!(canonical_json(&left, &contest), canonical_json(&same, &turned));
    }

    #[test]
    fn idempotency_key_expires_only_past_both_age_and_count_limits(
        // `since` is the number of simulated later requests. If it exceeded `REQUESTS_KEPT_MIN`, expiry would read rows
        // of the request queue that this test never wrote.
        since in REQUESTS_KEPT_MIN - 20..=REQUESTS_KEPT_MIN,
        age in REQUEST_AGE_MS_MIN - 20..REQUEST_AGE_MS_MIN + 20,
        marks in 0_usize..6,
    ) {
        let mut world = aged(since, age);
        let ats: Vec<u64> = (1..=10_u8).map(|key| queued_at(&world, key)).collect();
        let next = world.model.ledger().requests_next;
        for _ in 0..marks {
            mark(&mut world);
        }
        let now = world.model.ledger().log_time.0;
        for (place, at) in (0_u8..).zip(ats) {
            let newer = next - u64::from(place) - 1;
            let may_go = newer >= REQUESTS_KEPT_MIN && now - at > REQUEST_AGE_MS_MIN;
            let key = RowKey::Request(AccountId::SYSTEM, RequestKey([place + 1; 16]));
            let kept = world.model.rows().contains_key(&key);
            prop_assert!(kept || may_go);
            // Each `Command::Mark` removes up to four expired idempotency records. After four such commands, none of
            // this test's ten records may be both expired and still stored.
            prop_assert!(marks < 4 || !kept || !may_go);
        }
    }
}

/// The log time at which the operator's idempotency record for `key` was stored.
fn queued_at(world: &World, key: u8) -> u64 {
    let Some(Row::Request(record)) =
        world.model.rows().get(&RowKey::Request(AccountId::SYSTEM, RequestKey([key; 16])))
    else {
        panic!("not remembered")
    };
    assert_eq!(record.fingerprint, Fingerprint([key; 16]));
    match world.model.rows().get(&RowKey::RequestQueue(record.sequence)) {
        Some(Row::RequestQueue(queued)) => queued.at.0,
        row => panic!("not queued: {row:?}"),
    }
}

#[test]
fn regions_without_forms_have_no_sums() {
    let world = reported(&[(5, fixtures::whole_form())]);
    let regions: Vec<_> = sums(&world).into_keys().collect();
    let abroad = ["0", "99", "9949", "994901", "9949010001"];
    let expected = abroad.map(|code| RowKey::Aggregate(ppwp(), super::world::region(code)));
    assert_eq!(regions, expected);
}
