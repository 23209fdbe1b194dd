//! Counts of the writes that clients send again after a restore.

use alloc::vec::Vec;

use crate::amendment::Amendment;
use crate::command::{Command, FormStep, Principal};
use crate::epoch::{RESEND_LEVEL, ResentCounts};
use crate::flag::{PHOTOS_FOLLOW, RuleSet};
use crate::ids::{AccountId, AttachmentId, SessionId};
use crate::outcome::Refusal;
use crate::row::{Ledger, Row, RowKey};
use crate::station::Submission;

use super::world::{
    ADMIN, FIRST, HERE, OFFICER, World, at_level, correction_of, ppwp, report_of, request, station, whole,
};

/// [`OFFICER`], resending.
const PHONE: Principal = Principal::Resend { account: AccountId(2), session: SessionId([2; 16]) };

fn counts(world: &World, epoch: u64) -> Option<ResentCounts> {
    world.model.rows().get(&RowKey::Resent(epoch)).map(|row| match row {
        Row::Resent(counts) => *counts,
        row => panic!("{row:?}"),
    })
}

#[test]
fn resent_forms_corrections_and_photos_count_once() {
    let mut world = at_level(RESEND_LEVEL);
    world.accept(OFFICER, report_of(HERE, whole()));
    assert!(matches!(world.refusal(PHONE, report_of(HERE, whole())), Refusal::StaleRevision { .. }));
    assert_eq!(counts(&world, 1), None);
    let ahead = Submission { confirm: RuleSet::default().with(PHOTOS_FOLLOW), ..whole() };
    for replay in [false, true] {
        assert_eq!(world.submit(PHONE, Some(request(1, 1)), report_of(FIRST, ahead.clone())).replay, replay);
    }
    let attachments = [AttachmentId([1; 32]), AttachmentId([2; 32]), AttachmentId([3; 32])].into();
    let attach = FormStep::Attach { revision: 1, attachments, holders: Vec::new() };
    world.accept(PHONE, attach.on(ppwp(), station(FIRST)));
    for revision in [1, 2] {
        let submission = Submission { reason: Some("salah salin".into()), ..whole() };
        world.accept(PHONE, correction_of(FIRST, revision, submission));
    }
    assert_eq!(counts(&world, 1), Some(ResentCounts { forms: 1, corrections: 2, photos: 3 }));
}

#[test]
fn each_epoch_counts_its_own_resent_forms() {
    let mut world = at_level(RESEND_LEVEL);
    world.accept(PHONE, report_of(FIRST, whole()));
    let ledger = Ledger { epoch: 2, ..world.model.ledger() };
    world.model.put(RowKey::Ledger, Row::Ledger(ledger));
    world.accept(PHONE, report_of(HERE, whole()));
    let one = Some(ResentCounts { forms: 1, ..ResentCounts::default() });
    assert_eq!([counts(&world, 1), counts(&world, 2)], [one, one]);
}

#[test]
fn resent_form_of_a_rehearsal_is_not_counted() {
    let mut world = at_level(RESEND_LEVEL);
    world.accept(ADMIN, Command::Amend { amendment: Amendment::BeginRehearsal, reason: "uji".into() });
    world.accept(PHONE, report_of(FIRST, whole()));
    assert_eq!(counts(&world, 1), None);
}

#[test]
fn resend_needs_its_level_and_a_session() {
    let level = RESEND_LEVEL - 1;
    assert_eq!(at_level(level).refusal(PHONE, report_of(FIRST, whole())), Refusal::LevelTooLow { level });
    let lost = Principal::Resend { account: AccountId(2), session: SessionId([99; 16]) };
    assert_eq!(at_level(RESEND_LEVEL).refusal(lost, report_of(FIRST, whole())), Refusal::Unauthenticated);
}
