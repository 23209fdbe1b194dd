//! Accounts: one-time codes, second factors, the right to manage accounts, and their audit records.

use alloc::string::ToString as _;
use alloc::vec::Vec;

use crate::account::{Account, Role, SecondFactor};
use crate::audit::{Actor, AuditEvent, AuditRecord, Observation, RejectionKind};
use crate::command::{AccountDefinition, Command, NewCredential, Proof};
use crate::ids::{AccountId, LogTime, RequestKey, SessionId};
use crate::outcome::{Outcome, Refusal};
use crate::principal::Principal;
use crate::row::{Row, RowKey};

use super::world::{
    ADMIN, ADMIN_OF_PROVINCE, CERTIFIER, HERE, OFFICER, World, account_definition, open_session, refused,
    report_of, whole,
};

const CODE: [u8; 32] = [4; 32];
/// The ID assigned to the first account that a test creates.
const NEW: AccountId = AccountId(10);

fn define(account: AccountDefinition) -> Command {
    Command::DefineAccounts([account].into())
}

fn with_code(username: &str, scope: &str) -> AccountDefinition {
    AccountDefinition {
        credential: NewCredential::Code(CODE),
        ..account_definition(username, Role::Officer, scope)
    }
}

fn activate(session: u8, attempt: u8) -> Command {
    Command::OpenSession {
        session: SessionId([session; 16]),
        account: NEW,
        proof: Proof::Code { digest: CODE, attempt: RequestKey([attempt; 16]) },
        second_factor_step: None,
        lifetime_ms: 1_000_000_000,
        idle_ms: 800_000,
        address: Some([1; 16]),
    }
}

fn in_session(session: u8) -> Principal {
    Principal::Session { account: NEW, session: SessionId([session; 16]) }
}

fn account(world: &World, id: AccountId) -> Account {
    match world.model.rows().get(&RowKey::Account(id)) {
        Some(Row::Account(account)) => account.clone(),
        row => panic!("no account: {row:?}"),
    }
}

fn audit(world: &World) -> Vec<AuditRecord> {
    let records = world.model.rows().values().filter_map(|row| match row {
        Row::Audit(record) => Some(record.clone()),
        _ => None,
    });
    records.collect()
}

fn last_event(world: &World) -> AuditEvent {
    audit(world).last().unwrap().event.clone()
}

#[test]
fn activation_code_gives_one_session_even_if_retried() {
    let mut world = World::new();
    world.accept(ADMIN, define(with_code("kpps-1", HERE)));
    world.accept(Principal::System, activate(50, 1));
    assert!(matches!(last_event(&world), AuditEvent::SignedIn { by_code: true, account: NEW, .. }));
    // A second activation attempt with the same code is refused, because it may come from another person.
    assert_eq!(world.refusal(Principal::System, activate(51, 2)), Refusal::Unauthenticated);
    // The first attempt may be retried, because its token may have been lost. The new session replaces the old one.
    world.accept(Principal::System, activate(52, 1));
    assert_eq!(world.refusal(in_session(50), report_of(HERE, whole())), Refusal::Unauthenticated);
    world.accept(in_session(52), report_of(HERE, whole()));
    for _ in 0..11 {
        world.now += 60_000;
        world.accept(Principal::System, Command::Mark);
    }
    assert_eq!(world.refusal(Principal::System, activate(53, 1)), Refusal::Unauthenticated);
    // A new one-time code makes the account usable again. It also ends the account's sessions.
    let reset = AccountDefinition { credential: NewCredential::Code([5; 32]), ..with_code("kpps-1", HERE) };
    world.accept(ADMIN, define(reset));
    assert_eq!(world.refusal(in_session(52), Command::TouchSession), Refusal::Unauthenticated);
}

#[test]
fn unused_code_expires_only_for_the_back_office() {
    for (role, days, is_valid) in
        [(Role::Certifier, 29, true), (Role::Certifier, 31, false), (Role::Officer, 31, true)]
    {
        let mut world = super::world::at_level(crate::account::CODE_EXPIRY_LEVEL);
        world.accept(ADMIN, define(AccountDefinition { role, ..with_code("kpps-1", "1101012001") }));
        for _ in 0..days * 24 {
            world.now += 3_600_000;
            world.entry(Principal::System, (0..60).map(|_| super::world::item(Command::Mark)).collect());
        }
        world.ask(ADMIN, Command::EndSessions(NEW));
        assert_eq!(
            !refused(&world.ask(Principal::System, activate(50, 1))),
            is_valid,
            "{role:?}, {days} days"
        );
    }
}

#[test]
fn idle_session_expires() {
    let mut world = World::new();
    world.accept(ADMIN, define(with_code("kpps-1", HERE)));
    world.accept(Principal::System, activate(50, 1));
    // Regular use keeps the session valid for 20 minutes, although its idle timeout is 800 s.
    for _ in 0..40 {
        world.now += 30_000;
        world.accept(in_session(50), Command::TouchSession);
    }
    for _ in 0..14 {
        world.now += 60_000;
        world.accept(Principal::System, Command::Mark);
    }
    assert_eq!(world.refusal(in_session(50), Command::TouchSession), Refusal::Unauthenticated);
    let sessions = Vec::from([SessionId([50; 16]), SessionId([1; 16]), SessionId([77; 16])]);
    world.accept(Principal::System, Command::ExpireSessions(sessions));
    let rows = world.model.rows();
    assert!(!rows.contains_key(&RowKey::Session(SessionId([50; 16]))));
    assert!(rows.contains_key(&RowKey::Session(SessionId([1; 16]))), "a living one stays");
}

#[test]
fn second_factor_accepts_each_time_step_once() {
    let mut world = World::new();
    let factor = SecondFactor { secret: [9; 20].into(), last_step: 100 };
    let short = SecondFactor { secret: [9; 8].into(), last_step: 100 };
    assert_eq!(world.refusal(ADMIN, Command::SetSecondFactor(Some(short))), Refusal::Forbidden);
    world.accept(ADMIN, Command::SetSecondFactor(Some(factor)));
    let open = |session, step| {
        let mut command = open_session(session, 1, "admin");
        if let Command::OpenSession { second_factor_step, .. } = &mut command {
            *second_factor_step = step;
        }
        command
    };
    for step in [None, Some(99), Some(100)] {
        assert_eq!(world.refusal(Principal::System, open(60, step)), Refusal::Unauthenticated);
    }
    world.accept(Principal::System, open(60, Some(101)));
    assert_eq!(world.refusal(Principal::System, open(61, Some(101))), Refusal::Unauthenticated);
    world.accept(ADMIN, Command::SetSecondFactor(None));
    world.accept(Principal::System, open(62, None));
}

#[test]
fn password_change_replaces_hash_and_ends_sessions() {
    let mut world = World::new();
    let change = |before: &str| Command::SetPassword {
        before: Some(before.into()),
        after: "$argon2id$pilihan".into(),
    };
    assert_eq!(world.refusal(OFFICER, change("$argon2id$lain")), Refusal::Forbidden);
    world.accept(OFFICER, change("$argon2id$petugas"));
    assert_eq!(world.refusal(OFFICER, Command::TouchSession), Refusal::Unauthenticated);
    assert!(refused(&world.ask(Principal::System, open_session(70, 2, "petugas"))));
    world.accept(Principal::System, open_session(71, 2, "pilihan"));
    assert_eq!(world.refusal(Principal::Operator, change("x")), Refusal::Forbidden);
}

#[test]
fn admin_manages_only_subordinate_accounts_in_scope() {
    let mut world = World::new();
    let admin = account_definition("admin-wilayah", Role::Admin, "11");
    world.accept(ADMIN, define(admin));
    world.accept(Principal::System, open_session(80, NEW.0, "admin-wilayah"));
    let admin = in_session(80);
    for role in [Role::Officer, Role::Reviewer, Role::Certifier] {
        world.accept(admin, define(account_definition("bawahan", role, "1101")));
    }
    for (username, role, scope) in [
        ("lain", Role::Officer, "12"),
        ("lain", Role::Officer, "0"),
        ("lain", Role::Admin, "11"),
        ("lain", Role::SuperAdmin, "11"),
        ("lain", Role::Auditor, "11"),
        // Here the role and scope are allowed. But each name belongs to an account that the admin may not manage.
        ("auditor", Role::Officer, "11"),
        ("admin-aceh", Role::Officer, "11"),
        ("pembaca-kedua", Role::Reviewer, "11"),
    ] {
        let definition = account_definition(username, role, scope);
        let refusal = world.refusal(admin, define(definition));
        assert_eq!(refusal, Refusal::Forbidden, "{username} {role:?} {scope}");
    }
    assert_eq!(world.refusal(admin, Command::EndSessions(AccountId(1))), Refusal::Forbidden);
    world.accept(admin, Command::EndSessions(AccountId(2)));
    assert_eq!(world.refusal(OFFICER, Command::TouchSession), Refusal::Unauthenticated);
    for other in [OFFICER, CERTIFIER] {
        let refusal = world.refusal(other, define(account_definition("x", Role::Officer, "11")));
        assert!(matches!(refusal, Refusal::Forbidden | Refusal::Unauthenticated));
    }
}

#[test]
fn provincial_super_admin_cannot_take_over_out_of_scope_account() {
    let mut world = World::new();
    world.accept(ADMIN, define(account_definition("petugas-12", Role::Officer, "12")));
    let stolen = define(account_definition("petugas-12", Role::Officer, "11"));
    assert_eq!(world.refusal(ADMIN_OF_PROVINCE, stolen), Refusal::Forbidden);
    assert_eq!(account(&world, NEW).scope.to_string(), "12");
}

#[test]
fn only_new_accounts_require_a_credential() {
    let mut world = World::new();
    let kept = |scope| AccountDefinition {
        credential: NewCredential::Kept,
        ..account_definition("petugas", Role::Officer, scope)
    };
    world.accept(ADMIN, define(kept("11")));
    world.accept(OFFICER, Command::TouchSession);
    let unknown = AccountDefinition { username: "tidak-ada".into(), ..kept("11") };
    assert!(refused(&world.ask(ADMIN, define(unknown))));
}

#[test]
fn audit_log_records_actor_and_change() {
    let mut world = World::new();
    let before = audit(&world).len();
    world.accept(ADMIN, define(account_definition("baru", Role::Officer, "12")));
    world.accept(ADMIN, define(account_definition("baru", Role::Officer, "12")));
    assert!(refused(&world.ask(OFFICER, Command::EndSessions(AccountId(1)))));
    world.accept(OFFICER, report_of(HERE, whole()));
    world.accept(OFFICER, Command::CloseSession);
    let records = audit(&world);
    let [made, closed] = &records[before..] else { panic!("{:?}", &records[before..]) };
    assert_eq!(made.actor, Actor::Account(AccountId(1)));
    let AuditEvent::AccountDefined(change) = &made.event else { panic!("{made:?}") };
    assert!(change.created && change.credential && change.username == "baru");
    assert_eq!((closed.actor, &closed.event), (Actor::Account(AccountId(2)), &AuditEvent::SignedOut));
    assert_eq!(closed.at, LogTime(world.now));
}

#[test]
fn only_the_system_adds_rejected_requests_to_the_audit_log() {
    let mut world = World::new();
    let seen = Observation {
        sighting: RejectionKind::SignInFailed,
        username: "siapa".into(),
        address: [2; 16],
        count: 3,
    };
    let command = Command::Observe([seen.clone()].into());
    assert_eq!(world.refusal(ADMIN, command.clone()), Refusal::Forbidden);
    assert_eq!(world.accept(Principal::System, command), Outcome::Done);
    assert_eq!(last_event(&world), AuditEvent::Observed(seen.clone()));
    let long = Observation { username: "x".repeat(65), ..seen };
    assert!(refused(&world.ask(Principal::System, Command::Observe([long].into()))));
}
