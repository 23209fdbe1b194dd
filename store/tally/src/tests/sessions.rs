//! Sessions: opened after a password check, and ended by expiry, sign-out, a password reset or deactivation.

use crate::account::Role;
use crate::command::{AccountDefinition, Command, LOG_TIME_STEP_MS_MAX, NewCredential};
use crate::ids::{AccountId, LogTime, SessionId};
use crate::outcome::{Outcome, Refusal};
use crate::principal::Principal;
use crate::sample::session_with;

use super::world::{
    ADMIN, FOUNDED_AT, HERE, OFFICER, World, account_definition, item, open_session, refused, report_of,
    whole,
};

fn officer(change: impl FnOnce(&mut AccountDefinition)) -> Command {
    let mut definition = account_definition("petugas", Role::Officer, "1101012001");
    change(&mut definition);
    Command::DefineAccounts([definition].into())
}

#[test]
fn session_of_another_account_is_unauthenticated() {
    let mut world = World::new();
    let pairs = [(2, 9), (2, 1), (1, 2), (77, 2), (0, 2)];
    for (account, session) in pairs {
        let account = AccountId(account);
        let principal = Principal::Session { account, session: SessionId([session; 16]) };
        assert_eq!(world.refusal(principal, report_of(HERE, whole())), Refusal::Unauthenticated);
    }
}

#[test]
fn session_lifetime_is_measured_in_log_time() {
    let mut world = World::new();
    let command = open_session(20, 2, "petugas");
    let Outcome::SessionOpened { expires_at, .. } = world.accept(Principal::System, command) else {
        panic!("not opened")
    };
    let principal = Principal::Session { account: AccountId(2), session: SessionId([20; 16]) };
    while world.model.ledger().log_time.0 + LOG_TIME_STEP_MS_MAX < expires_at.0 {
        world.now += LOG_TIME_STEP_MS_MAX - 1;
        world.entry(Principal::System, [item(Command::Mark)].into());
    }
    world.now = expires_at.0 - 2;
    world.accept(principal, report_of(HERE, whole()));
    assert_eq!(world.model.ledger().log_time.0, expires_at.0 - 1);
    assert_eq!(world.refusal(principal, report_of(HERE, whole())), Refusal::Unauthenticated);
}

#[test]
fn password_reset_ends_only_earlier_sessions() {
    let mut world = World::new();
    world.accept(
        ADMIN,
        officer(|account| account.credential = NewCredential::Password("$argon2id$baru".into())),
    );
    assert_eq!(world.refusal(OFFICER, report_of(HERE, whole())), Refusal::Unauthenticated);
    // Turn the clock back, so that the new session opens in the same millisecond as the password change.
    world.now -= 1;
    let open = session_with(21, 2, "$argon2id$baru".into(), 1_000);
    world.accept(Principal::System, open);
    assert_eq!(world.model.ledger().log_time, LogTime(world.now));
    let principal = Principal::Session { account: AccountId(2), session: SessionId([21; 16]) };
    world.accept(principal, report_of(HERE, whole()));
}

#[test]
fn deactivation_ends_sessions_permanently() {
    let mut world = World::new();
    world.accept(ADMIN, officer(|account| account.active = false));
    assert_eq!(world.refusal(OFFICER, report_of(HERE, whole())), Refusal::Unauthenticated);
    let again = open_session(22, 2, "petugas");
    assert_eq!(world.refusal(Principal::System, again.clone()), Refusal::Unauthenticated);
    world.accept(ADMIN, officer(|_| {}));
    assert_eq!(world.refusal(OFFICER, report_of(HERE, whole())), Refusal::Unauthenticated);
    world.accept(Principal::System, again);
}

#[test]
fn role_change_applies_to_open_session() {
    let mut world = World::new();
    world.accept(ADMIN, officer(|account| account.role = Role::Auditor));
    assert_eq!(world.refusal(OFFICER, report_of(HERE, whole())), Refusal::Forbidden);
    world.accept(ADMIN, officer(|_| {}));
    world.accept(OFFICER, report_of(HERE, whole()));
}

#[test]
fn sign_in_is_refused_unless_password_hash_matches() {
    let mut world = World::new();
    let open = |account, username| open_session(30, account, username);
    for command in [open(2, "lain"), open(77, "petugas")] {
        assert_eq!(world.refusal(Principal::System, command), Refusal::Unauthenticated);
    }
    assert_eq!(world.refusal(ADMIN, open(2, "petugas")), Refusal::Forbidden);
    let first = world.accept(Principal::System, open(2, "petugas"));
    // Opening the session again returns the same expiry. Opening it for another account is refused.
    assert_eq!(world.accept(Principal::System, open(2, "petugas")), first);
    assert_eq!(world.refusal(Principal::System, open(1, "admin")), Refusal::Unauthenticated);
}

#[test]
fn closed_session_is_unauthenticated() {
    let mut world = World::new();
    world.accept(OFFICER, Command::CloseSession);
    assert_eq!(world.refusal(OFFICER, Command::CloseSession), Refusal::Unauthenticated);
    assert_eq!(world.refusal(OFFICER, report_of(HERE, whole())), Refusal::Unauthenticated);
    assert_eq!(world.refusal(Principal::Operator, Command::CloseSession), Refusal::Forbidden);
}

#[test]
fn log_time_is_monotonic_with_bounded_steps() {
    let mut world = World::new();
    let before = world.model.ledger().log_time;
    world.now = FOUNDED_AT - 5_000;
    assert!(!refused(&world.ask(Principal::System, Command::Mark)));
    assert_eq!(world.model.ledger().log_time, before);
    world.now = FOUNDED_AT + 10_000_000;
    assert!(!refused(&world.ask(Principal::System, Command::Mark)));
    assert_eq!(world.model.ledger().log_time, LogTime(before.0 + LOG_TIME_STEP_MS_MAX));
}
