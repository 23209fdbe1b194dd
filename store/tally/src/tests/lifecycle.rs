//! The life of a form after its report: second readings, certifications, approvals.

use alloc::vec::Vec;

use crate::command::{Command, FormStep};
use crate::contest::Contest;
use crate::flag::{LARGE_CHANGE, READINGS_DIFFER};
use crate::form::{Field, Form};
use crate::ids::AccountId;
use crate::outcome::{Outcome, Refusal};
use crate::principal::Principal;
use crate::region::Level;
use crate::row::{Row, RowKey};
use crate::station::{EventKind, Submission, TallyState};

use super::fixtures;
use super::world::{
    ADMIN, AUDITOR, CERTIFIER, HERE, OFFICER, READERS, World, approval_of, certification_of, correction_of,
    hold_of, ppwp, release_of, report_of, reported, review_of,
};

/// The sample form with `votes` for the first option. Its sums add up only if `votes` is 202.
fn read(votes: u32) -> Form {
    Form { votes: [votes, 38, 7].into(), ..fixtures::whole_form() }
}

fn submission_of(votes: u32) -> Submission {
    super::strategies::confirmed(read(votes))
}

fn state(world: &World) -> TallyState {
    world.tally(HERE).state
}

fn review(world: &mut World, reader: usize, votes: u32) -> (TallyState, Vec<Field>) {
    let revision = world.tally(HERE).revision;
    match world.accept(READERS[reader], review_of(HERE, revision, read(votes))) {
        Outcome::Tallied { state, differences, .. } => (state, differences),
        outcome => panic!("no receipt: {outcome:?}"),
    }
}

#[test]
fn matching_second_reading_marks_form_reviewed() {
    let mut world = reported();
    assert_eq!(review(&mut world, 0, 202), (TallyState::Reviewed, Vec::new()));
    let event = world.event(HERE, 2);
    assert_eq!((event.kind, event.revision, event.leaf_index), (EventKind::Review, 1, 0));
    assert_eq!(event.reading.as_deref(), Some(&read(202)));
    assert!(event.form.is_none() && world.tally(HERE).flags.is_empty());
    // A correction discards the earlier review, so the form is `Reported` again.
    world.accept(OFFICER, correction_of(HERE, 1, submission_of(201)));
    assert_eq!(state(&world), TallyState::Reported);
}

#[test]
fn differing_second_reading_marks_form_disputed() {
    let mut world = reported();
    assert_eq!(review(&mut world, 0, 207), (TallyState::Disputed, [Field(256)].into()));
    assert_eq!(world.votes("0"), 202);
    let flags: Vec<_> = world.tally(HERE).flags.iter().map(|flag| flag.rule).collect();
    assert_eq!(flags, [READINGS_DIFFER]);
    assert_eq!(world.model.aggregate(ppwp(), crate::region::RegionCode::NATION).unwrap().flagged, 1);
    let forbidden = world.refusal(CERTIFIER, certification_of(HERE, 1, None));
    assert!(matches!(forbidden, Refusal::InvalidState { state: TallyState::Disputed, .. }));
}

#[test]
fn matching_third_reading_settles_dispute() {
    let mut world = reported();
    review(&mut world, 0, 207);
    assert_eq!(review(&mut world, 1, 202).0, TallyState::Reviewed);
    assert!(world.tally(HERE).flags.is_empty());
    assert_eq!(world.tally(HERE).revision, 1);

    let mut world = reported();
    review(&mut world, 0, 207);
    assert_eq!(review(&mut world, 1, 207), (TallyState::Reviewed, [Field(256)].into()));
    let tally = world.tally(HERE);
    assert_eq!((tally.revision, tally.author, tally.approval_pending), (2, AccountId(7), false));
    assert_eq!(world.votes("0"), 207);
    let event = world.event(HERE, 3);
    assert_eq!((event.kind, event.leaf_index, event.account), (EventKind::Correction, 1, AccountId(8)));
    assert_eq!(event.form.as_ref(), Some(&read(207)));
}

#[test]
fn dispute_stays_open_if_third_reading_matches_neither() {
    let mut world = reported();
    review(&mut world, 0, 207);
    assert_eq!(review(&mut world, 1, 203).0, TallyState::Disputed);
    // The second reading (207) still counts after the third (203). So a fourth reading of 207 settles the dispute.
    assert_eq!(review(&mut world, 2, 207).0, TallyState::Reviewed);
    assert_eq!(world.votes("0"), 207);
}

#[test]
fn review_requires_an_independent_reviewer_in_scope() {
    let mut world = World::new();
    world.accept(ADMIN, report_of(HERE, submission_of(202)));
    assert_eq!(world.refusal(ADMIN, review_of(HERE, 1, read(202))), Refusal::SamePerson);
    review(&mut world, 0, 207);
    assert_eq!(world.refusal(READERS[0], review_of(HERE, 1, read(207))), Refusal::SamePerson);
    for other in [OFFICER, CERTIFIER, AUDITOR, Principal::Operator] {
        assert_eq!(world.refusal(other, review_of(HERE, 1, read(207))), Refusal::Forbidden);
    }
    // This station is outside the reviewer's province.
    world.accept(ADMIN, report_of("1201012001001", submission_of(203)));
    assert_eq!(world.refusal(READERS[0], review_of("1201012001001", 1, read(203))), Refusal::Forbidden);
}

#[test]
fn feature_level_2_bars_earlier_reviewers_from_settling_disputes() {
    for level in [1, 2] {
        let mut world = reported();
        if level == 2 {
            world.accept(Principal::Operator, Command::RaiseLevel { level });
        }
        assert_eq!(review(&mut world, 0, 202).0, TallyState::Reviewed);
        assert_eq!(review(&mut world, 1, 207).0, TallyState::Disputed);
        if level == 1 {
            assert_eq!(review(&mut world, 0, 207).0, TallyState::Reviewed, "as it was decided before");
            continue;
        }
        assert_eq!(world.refusal(READERS[0], review_of(HERE, 1, read(202))), Refusal::SamePerson);
        assert_eq!(review(&mut world, 2, 207).0, TallyState::Reviewed);
        assert_eq!(world.refusal(READERS[2], review_of(HERE, 2, read(207))), Refusal::SamePerson);
        // A reviewer of the previous revision may also review the new revision.
        assert_eq!(review(&mut world, 0, 207).0, TallyState::Reviewed);
    }
}

#[test]
fn invalid_or_stale_review_is_refused() {
    let mut world = reported();
    let missing = Form { disabled: None, ..read(202) };
    let refused = world.refusal(READERS[0], review_of(HERE, 1, missing));
    assert!(matches!(refused, Refusal::InvalidForm(_)), "{refused:?}");
    assert!(matches!(world.refusal(READERS[0], review_of(HERE, 1, read(1_000))), Refusal::InvalidForm(_)));
    let stale = world.refusal(READERS[0], review_of(HERE, 2, read(202)));
    assert!(matches!(stale, Refusal::StaleRevision { current_revision: 1, .. }));
}

#[test]
fn review_does_not_release_a_held_form() {
    let mut world = reported();
    world.accept(CERTIFIER, hold_of(HERE, 1));
    assert_eq!(review(&mut world, 0, 207).0, TallyState::Held);
    world.accept(CERTIFIER, release_of(HERE, 1));
    assert_eq!(state(&world), TallyState::Disputed);
}

#[test]
fn recertification_requires_a_higher_administrative_level() {
    let mut world = reported();
    // The certifier's scope is a province, so certifying at the national level is forbidden.
    let above = world.refusal(CERTIFIER, certification_of(HERE, 1, Some(Level::Nation)));
    assert_eq!(above, Refusal::Forbidden);
    world.accept(CERTIFIER, certification_of(HERE, 1, Some(Level::District)));
    assert_eq!((state(&world), world.tally(HERE).certified), (TallyState::Certified, Some(Level::District)));
    let again = world.refusal(CERTIFIER, certification_of(HERE, 1, Some(Level::District)));
    assert!(matches!(again, Refusal::InvalidState { state: TallyState::Certified, .. }));
    world.accept(CERTIFIER, certification_of(HERE, 1, None));
    assert_eq!(world.tally(HERE).certified, Some(Level::Province));
    let lower = world.refusal(ADMIN, certification_of(HERE, 1, Some(Level::Regency)));
    assert!(matches!(lower, Refusal::InvalidState { .. }));
    let corrected = world.refusal(OFFICER, correction_of(HERE, 1, submission_of(203)));
    assert!(matches!(corrected, Refusal::InvalidState { state: TallyState::Certified, .. }));
    assert_eq!(world.event(HERE, 3).level, Some(Level::Province));
    let nation = world.model.aggregate(ppwp(), crate::region::RegionCode::NATION).unwrap();
    assert_eq!((nation.certified, nation.reported), (1, 1));
}

#[test]
fn certification_survives_hold_and_release() {
    let mut world = reported();
    world.accept(CERTIFIER, certification_of(HERE, 1, None));
    world.accept(CERTIFIER, hold_of(HERE, 1));
    assert_eq!((state(&world), world.votes("0")), (TallyState::Held, 0));
    world.accept(CERTIFIER, release_of(HERE, 1));
    assert_eq!((state(&world), world.votes("0")), (TallyState::Certified, 202));
}

#[test]
fn correction_after_certification_needs_reason_and_approval() {
    let mut world = World::new();
    world.accept(ADMIN, report_of(HERE, submission_of(202)));
    world.accept(CERTIFIER, certification_of(HERE, 1, None));
    world.accept(CERTIFIER, hold_of(HERE, 1));
    let silent = Submission { reason: None, ..submission_of(203) };
    let refused = world.refusal(ADMIN, correction_of(HERE, 1, silent));
    assert!(matches!(refused, Refusal::ConfirmationRequired { reason_missing: true, .. }), "{refused:?}");
    world.accept(ADMIN, correction_of(HERE, 1, submission_of(203)));
    let tally = world.tally(HERE);
    assert!(tally.approval_pending && tally.flags.iter().any(|flag| flag.rule == LARGE_CHANGE));
    assert_eq!((tally.state, tally.certified), (TallyState::Held, None));
    world.accept(CERTIFIER, release_of(HERE, 2));
    let early = world.refusal(CERTIFIER, certification_of(HERE, 2, None));
    assert!(matches!(early, Refusal::InvalidState { state: TallyState::Reported, .. }));
    assert_eq!(world.refusal(ADMIN, approval_of(HERE, 2)), Refusal::SamePerson);
    world.accept(CERTIFIER, approval_of(HERE, 2));
    assert_eq!(world.event(HERE, world.tally(HERE).events).kind, EventKind::Approval);
    world.accept(CERTIFIER, certification_of(HERE, 2, None));
    assert_eq!(state(&world), TallyState::Certified);
}

#[test]
fn only_large_correction_needs_approval() {
    let mut world = reported();
    world.accept(OFFICER, correction_of(HERE, 1, submission_of(203)));
    let refused = world.refusal(CERTIFIER, approval_of(HERE, 2));
    assert!(matches!(refused, Refusal::InvalidState { .. }));
    world.accept(OFFICER, correction_of(HERE, 2, submission_of(142)));
    assert!(world.tally(HERE).approval_pending);
    // Rule R07 has put the form on hold. After the release, the form counts even though its approval is still pending.
    world.accept(CERTIFIER, release_of(HERE, 3));
    assert_eq!((state(&world), world.votes("0")), (TallyState::Reported, 142));
    // A further small correction does not clear the pending approval.
    world.accept(OFFICER, correction_of(HERE, 3, submission_of(143)));
    assert!(world.tally(HERE).approval_pending);
}

#[test]
fn contest_can_require_reason_for_corrections() {
    let mut world = reported();
    let contest = Contest { reason_required: true, ..fixtures::contest() };
    world.model.put(RowKey::Contest(ppwp()), Row::Contest(contest.into()));
    let silent = |votes| Submission { reason: None, form: votes, ..Submission::default() };
    let sound = fixtures::whole_form();
    let refused = world.refusal(OFFICER, correction_of(HERE, 1, silent(sound.clone())));
    assert!(matches!(refused, Refusal::ConfirmationRequired { reason_missing: true, .. }));
    world.accept(OFFICER, report_of("1101012001001", silent(sound.clone())));
    let why = Submission { reason: Some("salah salin".into()), ..silent(sound) };
    world.accept(OFFICER, correction_of(HERE, 1, why));
}

#[test]
fn photo_reused_from_another_station_puts_form_on_hold() {
    let mut world = World::new();
    let photo = Vec::from([crate::ids::AttachmentId([5; 32])]);
    let with_photo = |votes| Submission { attachments: photo.clone(), ..submission_of(votes) };
    world.accept(OFFICER, report_of(HERE, with_photo(202)));
    assert_eq!(state(&world), TallyState::Reported);
    world.accept(OFFICER, correction_of(HERE, 1, with_photo(203)));
    assert_eq!(state(&world), TallyState::Reported);
    world.accept(OFFICER, report_of("1101012001001", with_photo(204)));
    let other = world.tally("1101012001001");
    assert_eq!(other.state, TallyState::Held);
    assert!(other.flags.iter().any(|flag| flag.rule.number() == 26));

    // A correction that drops the reused photo lifts the hold at feature level 1, but not from level 2 on.
    let station = "1101012001001";
    world.accept(OFFICER, correction_of(station, 1, submission_of(204)));
    assert_eq!(world.tally(station).state, TallyState::Reported);
    world.accept(OFFICER, correction_of(station, 2, with_photo(204)));
    world.accept(Principal::Operator, Command::RaiseLevel { level: 2 });
    world.accept(OFFICER, correction_of(station, 3, submission_of(204)));
    assert_eq!(world.tally(station).state, TallyState::Held);
    let own = Vec::from([crate::ids::AttachmentId([6; 32])]);
    world.accept(OFFICER, correction_of(station, 4, Submission { attachments: own, ..submission_of(204) }));
    assert_eq!(world.tally(station).state, TallyState::Reported);
}

#[test]
fn blank_reason_is_refused_for_certification_and_hold() {
    let mut world = reported();
    let contest = ppwp();
    let station = super::world::station(HERE);
    let reason = alloc::string::String::from("  ");
    let steps = [
        FormStep::Certify { revision: 1, level: None, reason: reason.clone() }.on(contest, station),
        FormStep::Hold { revision: 1, reason }.on(contest, station),
    ];
    for step in steps {
        let refused = world.refusal(CERTIFIER, step);
        assert!(matches!(refused, Refusal::ConfirmationRequired { reason_missing: true, .. }));
    }
}
