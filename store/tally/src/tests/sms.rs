//! Forms sent by SMS: the `Sms` principal, the gateway role and the SMS key.

use crate::account::{Role, SMS_KEY_LEVEL, SMS_LEVEL};
use crate::command::Command;
use crate::form::Form;
use crate::ids::LogTime;
use crate::outcome::Refusal;
use crate::principal::Principal;
use crate::row::{Row, RowKey};
use crate::sample::{account_definition, signed_in};
use crate::station::Submission;

use super::world::{ADMIN, FIRST, OFFICER, at_level, correction_of, hold_of, report_of, request, whole};

const BY_SMS: Principal = by_sms(OFFICER);

const fn by_sms(principal: Principal) -> Principal {
    Principal::Sms { account: principal.account(), sessions_after: LogTime(0) }
}

fn gateway() -> Command {
    Command::DefineAccounts([account_definition("gerbang", Role::SmsGateway, "0")].into())
}

#[test]
fn sms_requires_feature_level_8() {
    let mut world = at_level(SMS_LEVEL - 1);
    assert_eq!(world.refusal(BY_SMS, report_of(FIRST, whole())), Refusal::LevelTooLow { level: 7 });
    assert_eq!(world.refusal(ADMIN, gateway()), Refusal::LevelTooLow { level: 7 });
}

#[test]
fn officer_cannot_overwrite_an_existing_sms_key() {
    let set = |byte| Command::SetSmsKey([byte; 32]);
    assert_eq!(at_level(SMS_LEVEL).refusal(OFFICER, set(1)), Refusal::LevelTooLow { level: 8 });
    let mut world = at_level(SMS_KEY_LEVEL);
    for other in [ADMIN, BY_SMS, Principal::Operator] {
        assert_eq!(world.refusal(other, set(1)), Refusal::Forbidden);
    }
    world.accept(OFFICER, set(2));
    world.accept(OFFICER, set(3));
    let row = world.model.rows().get(&RowKey::Account(OFFICER.account()));
    assert!(matches!(row, Some(Row::Account(account)) if account.current_sms_key() == Some([2; 32])));
}

#[test]
fn report_sent_by_sms_and_online_is_stored_once() {
    let mut world = at_level(SMS_LEVEL);
    let first = world.submit(BY_SMS, Some(request(1, 1)), report_of(FIRST, whole()));
    let again = world.submit(OFFICER, Some(request(1, 1)), report_of(FIRST, whole()));
    assert_eq!((first.outcome, first.replay, again.replay), (again.outcome, false, true));
    assert_eq!((world.tally(FIRST).revision, world.tally(FIRST).author), (1, OFFICER.account()));
}

#[test]
fn officer_may_send_partial_form_only_by_sms() {
    let mut world = at_level(SMS_LEVEL);
    let Form { votes, valid, invalid, total, .. } = whole().form;
    let typed = Submission { form: Form { votes, valid, invalid, total, ..Form::default() }, ..whole() };
    assert!(matches!(world.refusal(OFFICER, report_of(FIRST, typed.clone())), Refusal::InvalidForm(_)));
    world.accept(BY_SMS, report_of(FIRST, typed));
    assert!(world.tally(FIRST).form.partial() && world.votes("0") > 0);
    world.accept(OFFICER, correction_of(FIRST, 1, whole()));
    assert!(!world.tally(FIRST).form.partial());
}

#[test]
fn sms_access_is_limited_to_form_submission_by_officers() {
    let mut world = at_level(SMS_LEVEL);
    assert_eq!(world.refusal(by_sms(ADMIN), report_of(FIRST, whole())), Refusal::Forbidden);
    for command in [hold_of(FIRST, 1), Command::SetSecondFactor(None), Command::CloseSession] {
        assert_eq!(world.refusal(BY_SMS, command), Refusal::Forbidden);
    }
    world.accept(ADMIN, gateway());
    let number = world.model.ledger().accounts;
    let session = u8::try_from(number).unwrap();
    world.accept(Principal::System, crate::sample::open_session(session, number, "gerbang"));
    assert_eq!(world.refusal(signed_in(session), report_of(FIRST, whole())), Refusal::Forbidden);
    world.accept(ADMIN, Command::EndSessions(OFFICER.account()));
    assert_eq!(world.refusal(BY_SMS, report_of(FIRST, whole())), Refusal::Unauthenticated);
}
