//! Undoing an import: what returns, what is left alone, and who may do it.

use alloc::collections::BTreeMap;
use alloc::vec::Vec;

use sha2::{Digest as _, Sha256};

use crate::amendment::{Amendment, Obstacle};
use crate::command::{Command, FormStep, Proposal, StationDefinition};
use crate::digest::form_digest;
use crate::fuzzing::history;
use crate::ids::{AttachmentId, ImportId, LogTime};
use crate::model::Model;
use crate::outcome::{Outcome, Refusal};
use crate::principal::Principal;
use crate::row::{Row, RowKey};
use crate::sample::importer;
use crate::station::{
    CountKind, Event, EventKind, IMPORT_LEVEL, Submission, Tally, TallyState, count_kind_of, photos_of,
};

use super::world::{
    ADMIN, ADMIN_OF_PROVINCE, AUDITOR, CERTIFIER, FIRST, FREE, HERE, OFFICER, READERS, STATIONS, World,
    amend, at_level, certification_of, correction_of, hold_of, ppwp, release_of, report_of, request,
    review_of, station, station_definition, whole,
};

fn undo_of(code: &str, import: u8) -> Command {
    FormStep::Undo { import: ImportId([import; 8]), reason: "berkas keliru".into() }.on(ppwp(), station(code))
}

/// A form that breaks no rule, with `votes` moved from the first option to the second.
fn shifted(votes: u32) -> Submission {
    let mut submission = whole();
    submission.form.votes[0] -= votes;
    submission.form.votes[1] += votes;
    Submission { reason: Some("dari berkas".into()), ..submission }
}

/// A form without the fields that every event advances.
fn content(tally: &Tally) -> Tally {
    Tally { revision: 0, events: 0, index: 0, at: LogTime(0), ..tally.clone() }
}

fn events<'a>(world: &'a World, code: &str) -> Vec<&'a Event> {
    (1..=world.tally(code).events).map(|number| world.event(code, number)).collect()
}

fn is_missing(world: &World, code: &str) -> bool {
    world.model.tally(ppwp(), station(code)).is_none()
}

#[test]
fn undo_leaves_a_form_that_a_later_import_confirmed_until_that_is_undone() {
    let mut world = at_level(crate::LEVEL_NEWEST);
    for code in [FIRST, HERE] {
        world.accept(importer(1), report_of(code, whole()));
    }
    world.refusal(importer(2), report_of(HERE, whole()));
    world.refusal(importer(2), report_of(FIRST, shifted(1)));
    let mut other_invalid = whole();
    other_invalid.form.invalid = Some(99);
    world.refusal(importer(2), report_of(FIRST, other_invalid));
    for code in [FIRST, HERE] {
        world.accept(ADMIN, undo_of(code, 1));
    }
    assert!(is_missing(&world, FIRST) && !is_missing(&world, HERE));
    world.accept(ADMIN, undo_of(HERE, 2));
    world.accept(ADMIN, undo_of(HERE, 1));
    assert!(is_missing(&world, HERE));
}

#[test]
fn undo_leaves_a_form_that_a_later_import_repeated_with_the_same_key() {
    let mut world = at_level(crate::LEVEL_NEWEST);
    for (key, code) in [(1, FIRST), (2, HERE)] {
        world.submit(importer(1), Some(request(key, key)), report_of(code, whole()));
    }
    assert!(world.submit(importer(1), Some(request(1, 1)), report_of(FIRST, whole())).replay);
    assert!(world.submit(importer(2), Some(request(2, 2)), report_of(HERE, whole())).replay);
    for code in [FIRST, HERE] {
        world.accept(ADMIN, undo_of(code, 1));
    }
    assert!(is_missing(&world, FIRST) && !is_missing(&world, HERE));
}

fn confirmation_of(code: &str, submission: &Submission) -> Command {
    let digest = form_digest(&submission.form, &crate::sample::contest());
    FormStep::Confirm { digest }.on(ppwp(), station(code))
}

#[test]
fn digest_confirms_a_form_as_the_whole_form_does() {
    let rows_after = |again: fn(&mut World)| {
        let mut world = at_level(crate::LEVEL_NEWEST);
        world.accept(importer(1), report_of(HERE, whole()));
        again(&mut world);
        let is_import = |key: &RowKey| {
            matches!(key, RowKey::Import(..) | RowKey::Confirmers(..) | RowKey::Confirmation(..))
        };
        let mut rows = world.model.rows().clone();
        rows.retain(|key, _| is_import(key));
        world.accept(ADMIN, undo_of(HERE, 1));
        assert!(!is_missing(&world, HERE));
        rows
    };
    assert_eq!(
        rows_after(|world| {
            for _ in 0..2 {
                assert_eq!(world.ask(importer(2), confirmation_of(HERE, &whole())), Outcome::Done);
            }
        }),
        rows_after(|world| drop(world.refusal(importer(2), report_of(HERE, whole())))),
    );
}

#[test]
fn digest_confirms_only_an_equal_counted_form_of_an_open_contest() {
    let confirmation = || confirmation_of(HERE, &whole());
    let level = crate::phases::PHASES_LEVEL - 1;
    assert_eq!(at_level(level).refusal(ADMIN, confirmation()), Refusal::LevelTooLow { level });

    let mut world = at_level(crate::LEVEL_NEWEST);
    let missing = Refusal::StaleRevision { current_revision: 0, digest: None };
    assert_eq!(world.refusal(importer(2), confirmation()), missing);
    world.accept(importer(1), report_of(HERE, whole()));
    let other = world.refusal(importer(2), confirmation_of(HERE, &shifted(1)));
    assert!(matches!(other, Refusal::StaleRevision { current_revision: 1, .. }));
    for principal in [OFFICER, CERTIFIER, AUDITOR, Principal::Operator, Principal::Public] {
        assert_eq!(world.refusal(principal, confirmation()), Refusal::Forbidden);
    }
    world.accept(CERTIFIER, hold_of(HERE, 1));
    assert!(matches!(world.refusal(importer(2), confirmation()), Refusal::InvalidState { .. }));
    world.accept(CERTIFIER, release_of(HERE, 1));
    world.accept(ADMIN, amend(Amendment::RetireContest { contest: ppwp(), successor: None }));
    assert_eq!(world.refusal(importer(2), confirmation()), Refusal::Obstructed(Obstacle::Retired));
    assert!(!world.model.rows().keys().any(|key| matches!(key, RowKey::Confirmers(..))));
}

#[test]
fn other_account_cannot_write_in_the_name_of_an_import() {
    let mut world = at_level(crate::LEVEL_NEWEST);
    world.accept(importer(1), report_of(FIRST, whole()));
    let Principal::Session { account, session } = OFFICER else { unreachable!() };
    let officer = Principal::Import { account, session, import: ImportId([1; 8]) };
    assert_eq!(world.refusal(officer, report_of(HERE, whole())), Refusal::Forbidden);
}

#[test]
fn undone_report_leaves_the_station_missing_until_its_officer_reports() {
    let mut world = at_level(IMPORT_LEVEL);
    let attachments = [AttachmentId([1; 32])].into();
    world.accept(
        importer(1),
        report_of(HERE, Submission { count_kind: CountKind::Revote, attachments, ..whole() }),
    );
    world.accept(ADMIN, undo_of(HERE, 1));
    assert!(is_missing(&world, HERE) && world.votes("0") == 0);
    let stale = Refusal::StaleRevision { current_revision: 0, digest: None };
    assert_eq!(world.refusal(OFFICER, correction_of(HERE, 1, whole())), stale);

    let outcome = world.accept(OFFICER, report_of(HERE, shifted(2)));
    assert!(matches!(outcome, Outcome::Tallied { first: true, receipt, .. } if receipt.revision == 2));
    assert_eq!((world.tally(HERE).state, world.votes("0")), (TallyState::Reported, 200));
    assert_eq!((count_kind_of(&events(&world, HERE)), photos_of(&events(&world, HERE)).len()), (None, 0));
    assert_eq!(world.ask(ADMIN, undo_of(HERE, 1)), Outcome::Done);
    assert_eq!(world.tally(HERE).events, 3);
}

#[test]
fn undone_correction_restores_state_label_and_photos() {
    let mut world = at_level(IMPORT_LEVEL);
    let photo = AttachmentId([1; 32]);
    let first = Submission { count_kind: CountKind::Revote, attachments: [photo].into(), ..whole() };
    world.accept(OFFICER, report_of(HERE, first));
    world.accept(READERS[0], review_of(HERE, 1, whole().form));
    world.accept(CERTIFIER, certification_of(HERE, 1, None));
    world.accept(CERTIFIER, hold_of(HERE, 1));
    let before = content(world.tally(HERE));
    world.accept(
        importer(1),
        correction_of(HERE, 1, Submission { count_kind: CountKind::Recount, ..shifted(3) }),
    );
    world.accept(importer(1), release_of(HERE, 2));
    assert_eq!(world.votes("0"), 199);

    world.accept(ADMIN, undo_of(HERE, 1));
    assert_eq!((content(world.tally(HERE)), world.tally(HERE).revision, world.votes("0")), (before, 3, 0));
    let history = events(&world, HERE);
    assert_eq!((count_kind_of(&history), photos_of(&history)), (Some(CountKind::Revote), &[photo][..]));
    world.accept(CERTIFIER, release_of(HERE, 3));
    assert_eq!(world.tally(HERE).state, TallyState::Certified);
}

#[test]
fn reviewer_cannot_read_a_restored_form_again() {
    let mut world = at_level(IMPORT_LEVEL);
    world.accept(OFFICER, report_of(HERE, whole()));
    world.accept(READERS[0], review_of(HERE, 1, shifted(1).form));
    world.accept(READERS[1], review_of(HERE, 1, shifted(2).form));
    world.accept(importer(1), correction_of(HERE, 1, shifted(3)));
    world.accept(ADMIN, undo_of(HERE, 1));
    assert_eq!(world.refusal(READERS[1], review_of(HERE, 3, shifted(1).form)), Refusal::SamePerson);
    world.accept(READERS[2], review_of(HERE, 3, whole().form));
    assert_eq!(world.tally(HERE).state, TallyState::Reviewed);
}

#[test]
fn form_with_a_later_step_is_left_alone() {
    for (principal, command) in [
        (OFFICER, correction_of(HERE, 1, shifted(1))),
        (importer(2), correction_of(HERE, 1, shifted(1))),
        (READERS[0], review_of(HERE, 1, whole().form)),
        (CERTIFIER, certification_of(HERE, 1, None)),
        (ADMIN, hold_of(HERE, 1)),
    ] {
        let mut world = at_level(IMPORT_LEVEL);
        world.accept(importer(1), report_of(HERE, whole()));
        world.accept(principal, command);
        assert!(matches!(world.refusal(ADMIN, undo_of(HERE, 1)), Refusal::StaleRevision { .. }));
        assert_eq!(world.ask(ADMIN, undo_of(HERE, 3)), Outcome::Done);
        assert_eq!(world.tally(HERE).events, 2);
    }
}

#[test]
fn imports_are_undone_from_newest_to_oldest() {
    let mut world = at_level(IMPORT_LEVEL);
    world.accept(importer(1), report_of(HERE, whole()));
    world.accept(importer(2), correction_of(HERE, 1, shifted(1)));
    world.accept(importer(3), correction_of(HERE, 2, shifted(2)));
    for (import, votes) in [(3, 201), (2, 202), (2, 202), (1, 0)] {
        world.accept(ADMIN, undo_of(HERE, import));
        assert_eq!(world.votes("0"), votes);
    }
    assert!(is_missing(&world, HERE));
}

#[test]
fn undo_needs_level_role_scope_reason_and_an_open_contest() {
    let mut old = at_level(IMPORT_LEVEL - 1);
    let too_low = Refusal::LevelTooLow { level: IMPORT_LEVEL - 1 };
    assert_eq!(old.refusal(importer(1), report_of(HERE, whole())), too_low);
    assert_eq!(old.refusal(ADMIN, undo_of(HERE, 1)), too_low);

    let mut world = at_level(IMPORT_LEVEL);
    let far = STATIONS[3];
    world.accept(importer(1), report_of(HERE, whole()));
    world.accept(importer(1), report_of(far, whole()));
    for principal in [OFFICER, CERTIFIER, AUDITOR, READERS[0], Principal::Operator, Principal::Public] {
        assert_eq!(world.refusal(principal, undo_of(HERE, 1)), Refusal::Forbidden);
    }
    assert_eq!(world.refusal(ADMIN_OF_PROVINCE, undo_of(far, 1)), Refusal::Forbidden);
    let silent = FormStep::Undo { import: ImportId([1; 8]), reason: " ".into() }.on(ppwp(), station(HERE));
    assert!(matches!(world.refusal(ADMIN, silent), Refusal::ConfirmationRequired { .. }));
    world.accept(ADMIN, amend(Amendment::RetireContest { contest: ppwp(), successor: None }));
    assert_eq!(world.refusal(ADMIN, undo_of(HERE, 1)), Refusal::Obstructed(Obstacle::Retired));
    world.accept(ADMIN, amend(Amendment::RestoreContest(ppwp())));
    world.accept(ADMIN_OF_PROVINCE, undo_of(HERE, 1));
    assert!(is_missing(&world, HERE) && !is_missing(&world, far));
}

#[test]
fn amendments_neither_block_an_undo_nor_bring_its_form_back() {
    let mut world = at_level(IMPORT_LEVEL);
    let withdraw = |code| amend(Amendment::WithdrawStation { station: station(code), merged_into: None });
    let restore = |code| amend(Amendment::RestoreStation(station(code)));
    let moved = |from, to| amend(Amendment::MoveStation { station: station(from), to: station(to) });
    world.accept(importer(1), report_of(FIRST, whole()));
    let register = StationDefinition { registered: Some(290), ..station_definition(FIRST) };
    world.accept(ADMIN, Command::DefineStations([register].into()));
    for command in [withdraw(FIRST), restore(FIRST), moved(FIRST, FREE), undo_of(FREE, 1)] {
        world.accept(ADMIN, command);
    }
    for command in [withdraw(FREE), restore(FREE), moved(FREE, FIRST), withdraw(FIRST), restore(FIRST)] {
        world.accept(ADMIN, command);
        assert!(is_missing(&world, FIRST) && is_missing(&world, FREE));
    }
    world.accept(ADMIN, report_of(FIRST, Submission { confirm: crate::flag::RuleSet(!1), ..shifted(1) }));
    assert_eq!((world.tally(FIRST).revision, world.event(FIRST, 2).kind), (2, EventKind::Reevaluation));
}

#[test]
fn end_of_rehearsal_removes_every_row_of_an_import() {
    let mut world = at_level(IMPORT_LEVEL);
    world.accept(ADMIN, amend(Amendment::BeginRehearsal));
    world.accept(importer(1), report_of(HERE, whole()));
    world.accept(importer(1), report_of(FIRST, shifted(1)));
    world.accept(ADMIN, undo_of(HERE, 1));
    world.accept(ADMIN, amend(Amendment::EndRehearsal));
    world.accept(ADMIN, amend(Amendment::EndRehearsal));
    assert!(!world.model.rows().keys().any(|key| matches!(key, RowKey::Import(..) | RowKey::SetAside(..))));
    world.accept(OFFICER, report_of(FIRST, whole()));
    assert_eq!((world.ask(ADMIN, undo_of(FIRST, 1)), world.tally(FIRST).revision), (Outcome::Done, 1));
}

/// The expected forms are copies from before each write, so they do not depend on what events store.
#[test]
fn undo_in_generated_histories_restores_the_form_from_before_the_import() {
    let mut undone = [0; 2];
    for seed in 0_u32..48 {
        let block = |number: u32| Sha256::digest([seed, number].map(u32::to_be_bytes).concat());
        let mut model = Model::default();
        let mut copies = BTreeMap::new();
        let script: Vec<u8> = (0..48).flat_map(block).collect();
        for (index, proposal) in (1..).zip(history(IMPORT_LEVEL, &script)) {
            let Proposal { header, items } = &proposal;
            let Command::OnForm { contest, station, step } = &items[0].command else {
                model.apply(&proposal, index, 1).unwrap();
                assert_eq!(model.violations(), [], "seed {seed}, entry {index}");
                continue;
            };
            let numbers = |model: &Model| {
                let tally = model.tally(*contest, *station)?;
                Some((tally.form.clone(), tally.held_by_hand, tally.readings.clone(), tally.certified))
            };
            let before = numbers(&model);
            let answers = model.apply(&proposal, index, 1).unwrap();
            if !matches!(answers[0].outcome, Outcome::Tallied { .. }) {
                continue;
            }
            if header.principal.import().is_some() {
                copies.insert(index, before);
            } else if let FormStep::Undo { import, .. } = step {
                let history = model.rows().range(
                    RowKey::Event(*contest, *station, 0)..=RowKey::Event(*contest, *station, u32::MAX),
                );
                let written = |(_, row): (_, &Row)| match row {
                    Row::Event(event) if event.is_written_by(*import) => copies.get(&event.index),
                    _ => None,
                };
                let after = numbers(&model);
                assert!(history.filter_map(written).any(|copy| *copy == after), "seed {seed}, entry {index}");
                assert_eq!(model.violations(), [], "seed {seed}, entry {index}");
                undone[usize::from(after.is_some())] += 1;
            }
        }
    }
    assert!(undone.iter().all(|count| *count >= 10), "reports and corrections undone: {undone:?}");
}
