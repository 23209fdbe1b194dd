//! Photos that arrive after their form (rule R31).

use alloc::vec::Vec;

use crate::amendment::Amendment;
use crate::command::{Command, FormStep};
use crate::contest::Contest;
use crate::flag::{PHOTOS_FOLLOW, RuleId, RuleSet};
use crate::ids::AttachmentId;
use crate::outcome::Refusal;
use crate::station::{EventKind, Submission, TallyState};

use super::fixtures;
use super::world::{
    ADMIN, CERTIFIER, FIRST, OFFICER, READERS, STATIONS, at_level, certification_of, correction_of, ppwp,
    report_of, review_of, station, whole,
};

const OTHER: &str = STATIONS[2];

fn ahead() -> Submission {
    Submission { confirm: RuleSet::default().with(PHOTOS_FOLLOW), ..whole() }
}

fn attach_to(code: &str, revision: u32, photo: u8) -> Command {
    let attachments = [AttachmentId([photo; 32])].into();
    FormStep::Attach { revision, attachments, holders: Vec::new() }.on(ppwp(), station(code))
}

#[test]
fn late_attachments_require_feature_level_5() {
    let mut world = at_level(4);
    world.accept(OFFICER, report_of(FIRST, ahead()));
    assert_eq!(world.tally(FIRST).flags, []);
    assert_eq!(world.refusal(OFFICER, attach_to(FIRST, 1, 7)), Refusal::LevelTooLow { level: 4 });
}

#[test]
fn late_attachments_can_be_added_only_once() {
    let mut world = at_level(5);
    world.accept(OFFICER, report_of(FIRST, ahead()));
    assert!(world.tally(FIRST).awaits_photos() && !world.tally(FIRST).flagged() && world.votes("0") > 0);
    world.accept(OFFICER, correction_of(FIRST, 1, whole()));
    world.accept(READERS[0], review_of(FIRST, 2, whole().form));
    assert!(matches!(world.refusal(OFFICER, attach_to(FIRST, 1, 7)), Refusal::StaleRevision { .. }));
    assert_eq!(world.refusal(CERTIFIER, attach_to(FIRST, 2, 7)), Refusal::Forbidden);
    world.accept(OFFICER, attach_to(FIRST, 2, 7));
    let tally = world.tally(FIRST);
    let event = world.event(FIRST, 4);
    assert_eq!((tally.state, tally.revision, tally.flags.len()), (TallyState::Reviewed, 2, 0));
    assert_eq!((event.kind, event.attachments.len()), (EventKind::Photos, 1));
    assert!(matches!(world.refusal(OFFICER, attach_to(FIRST, 2, 8)), Refusal::InvalidState { .. }));
}

#[test]
fn late_photo_reused_from_another_station_puts_form_on_hold() {
    let mut world = at_level(5);
    for code in [FIRST, OTHER] {
        world.accept(ADMIN, report_of(code, ahead()));
        world.accept(ADMIN, attach_to(code, 1, 7));
    }
    assert_eq!([FIRST, OTHER].map(|code| world.tally(code).state), [TallyState::Reported, TallyState::Held]);
    world.accept(ADMIN, correction_of(OTHER, 1, ahead()));
    assert_eq!(world.tally(OTHER).state, TallyState::Held, "a promise is no photo");
    world.accept(ADMIN, attach_to(OTHER, 2, 8));
    assert_eq!(
        (world.tally(OTHER).state, world.votes("0")),
        (TallyState::Reported, 2 * world.votes("1101012002"))
    );
}

#[test]
fn certification_waits_for_required_attachment() {
    let mut world = at_level(5);
    let amendment = Amendment::CorrectContest(Contest { photo_required: true, ..fixtures::contest() });
    world.accept(ADMIN, Command::Amend { amendment, reason: "SK 1".into() });
    let confirm = RuleSet::default().with(RuleId::new(13).unwrap());
    let mut odd = Submission { confirm, reason: Some("begitu di kertas".into()), ..whole() };
    odd.form.ballots.as_mut().unwrap().unused += 1;
    let refusal = world.refusal(OFFICER, report_of(FIRST, odd.clone()));
    assert!(matches!(refusal, Refusal::ConfirmationRequired { photo_missing: true, .. }), "{refusal:?}");
    world.accept(OFFICER, report_of(FIRST, Submission { confirm: confirm.with(PHOTOS_FOLLOW), ..odd }));
    assert!(matches!(
        world.refusal(CERTIFIER, certification_of(FIRST, 1, None)),
        Refusal::InvalidState { .. }
    ));
    world.accept(OFFICER, attach_to(FIRST, 1, 7));
    world.accept(CERTIFIER, certification_of(FIRST, 1, None));
}
