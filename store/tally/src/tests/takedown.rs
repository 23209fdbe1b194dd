//! Tests the release of complaints' texts, and the withdrawal of personal data.

use alloc::format;

use sha2::{Digest as _, Sha256};

use crate::attachment::WITHDRAWAL_LEVEL;
use crate::audit::AuditEvent;
use crate::command::{Command, FormStep};
use crate::complaint::{Complaint, TEXTS_LEVEL};
use crate::ids::AttachmentId;
use crate::outcome::Refusal;
use crate::principal::Principal;
use crate::row::{Row, RowKey};
use crate::station::Submission;

use super::world::{
    ADMIN, ADMIN_OF_PROVINCE, AUDITOR, CERTIFIER, HERE, OFFICER, World, answer_of, at_level, complaint_of,
    correction_of, ppwp, report_of, station, whole,
};

const TEXT: &str = "foto dan angka tidak sama";
const REASON: &str = "memuat NIK";

fn complained(level: u32) -> World {
    let mut world = at_level(level);
    world.accept(OFFICER, report_of(HERE, whole()));
    world.accept(Principal::Public, complaint_of(HERE, 1));
    world
}

fn complaint(world: &World) -> &Complaint {
    match world.model.rows().get(&RowKey::Complaint(ppwp(), station(HERE), 1)) {
        Some(Row::Complaint(complaint)) => complaint,
        row => panic!("no complaint: {row:?}"),
    }
}

fn release(number: u32) -> Command {
    FormStep::ReleaseText { number }.on(ppwp(), station(HERE))
}

fn withdraw_text(reason: &str) -> Command {
    FormStep::WithdrawText { number: 1, reason: reason.into() }.on(ppwp(), station(HERE))
}

fn audit_count(world: &World, event: &AuditEvent) -> usize {
    world
        .model
        .rows()
        .values()
        .filter(|row| matches!(row, Row::Audit(record) if record.event == *event))
        .count()
}

#[test]
fn text_of_an_earlier_level_is_public_only_after_its_release() {
    let mut world = complained(TEXTS_LEVEL - 1);
    world.accept(CERTIFIER, answer_of(HERE, 1));
    assert_eq!(world.refusal(CERTIFIER, release(1)), Refusal::LevelTooLow { level: TEXTS_LEVEL - 1 });
    world.accept(Principal::Operator, Command::RaiseLevel { level: TEXTS_LEVEL });
    assert_eq!(complaint(&world).public_text(), "");
    for principal in [OFFICER, AUDITOR, Principal::Public] {
        assert_eq!(world.refusal(principal, release(1)), Refusal::Forbidden);
        assert_eq!(world.refusal(principal, withdraw_text(REASON)), Refusal::Forbidden);
    }
    assert_eq!(world.refusal(CERTIFIER, release(2)), Refusal::ComplaintUnknown);
    world.accept(CERTIFIER, release(1));
    assert_eq!(complaint(&world).public_text(), TEXT);
}

#[test]
fn withdrawn_text_is_in_no_row_and_cannot_be_released() {
    let mut world = complained(TEXTS_LEVEL);
    world.accept(CERTIFIER, release(1));
    let without_reason = world.refusal(CERTIFIER, withdraw_text(" "));
    assert!(matches!(without_reason, Refusal::ConfirmationRequired { reason_missing: true, .. }));
    world.accept(CERTIFIER, withdraw_text(REASON));
    assert_eq!(world.model.ledger().master_data.index, world.index, "publishers check every page");
    assert!(!format!("{:?}", world.model.rows()).contains(TEXT));
    assert_eq!(world.refusal(CERTIFIER, release(1)), Refusal::ComplaintWithoutText);
    world.accept(CERTIFIER, withdraw_text(REASON));
    let (contest, station, sha256) = (ppwp(), station(HERE), Sha256::digest(TEXT).into());
    let event = AuditEvent::TextWithdrawn { contest, station, number: 1, sha256, reason: REASON.into() };
    assert_eq!(audit_count(&world, &event), 1);
    world.accept(CERTIFIER, answer_of(HERE, 1));
}

const PHOTO: AttachmentId = AttachmentId([7; 32]);

fn with_photo() -> Submission {
    Submission { attachments: [PHOTO].into(), ..whole() }
}

fn withdraw_photo() -> Command {
    Command::WithdrawAttachment { attachment: PHOTO, reason: REASON.into() }
}

#[test]
fn withdrawn_photo_keeps_its_event_and_does_not_return_with_a_form() {
    let mut world = at_level(WITHDRAWAL_LEVEL);
    assert_eq!(world.refusal(ADMIN, withdraw_photo()), Refusal::AttachmentUnknown);
    world.accept(OFFICER, report_of(HERE, with_photo()));
    let (tally, event) = (world.tally(HERE).clone(), world.event(HERE, 1).clone());
    for principal in [OFFICER, CERTIFIER, AUDITOR, Principal::Public] {
        assert_eq!(world.refusal(principal, withdraw_photo()), Refusal::Forbidden);
    }
    world.accept(ADMIN_OF_PROVINCE, withdraw_photo());
    assert_eq!(world.model.ledger().master_data.index, world.index, "publishers check every page");
    assert_eq!((world.tally(HERE), world.event(HERE, 1)), (&tally, &event));
    world.accept(OFFICER, correction_of(HERE, 1, with_photo()));
    assert!(!world.model.rows().contains_key(&RowKey::Attachment(PHOTO)));
    world.accept(ADMIN, withdraw_photo());
    let (contest, station) = (ppwp(), station(HERE));
    let event =
        AuditEvent::AttachmentWithdrawn { contest, station, attachment: PHOTO, reason: REASON.into() };
    assert_eq!(audit_count(&world, &event), 1);
}

#[test]
fn admin_cannot_withdraw_the_photo_of_another_region_through_an_own_form() {
    let mut world = at_level(WITHDRAWAL_LEVEL);
    world.accept(ADMIN, report_of("1201012001001", with_photo()));
    world.accept(OFFICER, report_of(HERE, with_photo()));
    assert_eq!(world.refusal(ADMIN_OF_PROVINCE, withdraw_photo()), Refusal::Forbidden);
}
