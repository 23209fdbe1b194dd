//! The codes, definitions and commands that the sample country is built from.

use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;

use crate::account::{Role, Scope};
use crate::amendment::Amendment;
use crate::command::{
    AccountDefinition, Command, Header, Item, NewCredential, Proof, Proposal, RegionDefinition,
    RequestIdentity, StationDefinition,
};
use crate::contest::{Contest, ContestOption, ContestStatus};
use crate::form::{Ballots, Form, People, Turnout};
use crate::ids::{AccountId, ContestId, Fingerprint, ImportId, LogTime, NodeId, RequestKey, SessionId};
use crate::principal::Principal;
use crate::region::{RegionCode, StationCode};
use crate::station::StationKind;

/// The time at which the sample cluster is founded, in Unix milliseconds: 14 February 2024, 13.00 WIB.
pub const FOUNDED_AT: u64 = 1_707_890_400_000;
pub const CLUSTER: [u8; 16] = [7; 16];
/// The super admin of every sample country.
pub const ADMIN: Principal = signed_in(1);

pub(super) const HOUR_MS: u64 = 60 * 60 * 1000;
/// Default lifetime and idle timeout of a session. `Country::session_ms` can override it.
pub(super) const SESSION_MS: u64 = 12 * HOUR_MS;

fn literal<T>(parse: fn(&str) -> Option<T>, text: &str) -> T {
    parse(text).unwrap_or_else(|| unreachable!("{text:?} is malformed"))
}

pub fn ppwp() -> ContestId {
    literal(ContestId::parse, "ppwp")
}

pub fn region(code: &str) -> RegionCode {
    literal(RegionCode::parse, code)
}

pub fn station(code: &str) -> StationCode {
    literal(StationCode::parse, code)
}

/// The principal for account `number`, signed in with its first session.
pub const fn signed_in(number: u8) -> Principal {
    let account = AccountId(u64::from_le_bytes([number, 0, 0, 0, 0, 0, 0, 0]));
    Principal::Session { account, session: SessionId([number; 16]) }
}

/// An option without a colour or a party.
pub fn option(id: &str, name: &str, order: u32) -> ContestOption {
    ContestOption { id: id.into(), name: name.into(), order, color: None, party: None }
}

/// The presidential contest of 2024.
pub fn contest() -> Contest {
    let pair = |(id, order): (&str, u32)| ContestOption {
        color: Some("#8CB9BD".into()),
        ..option(id, &format!("PASANGAN CALON {order}"), order)
    };
    Contest {
        id: ppwp(),
        name: "Presiden dan Wakil Presiden".into(),
        kind: "ppwp".into(),
        regions: [RegionCode::NATION].into(),
        partial_forms: false,
        photo_required: false,
        reason_required: false,
        poll_day: None,
        options: [("100025", 1), ("100026", 2), ("100027", 3)].map(pair).into(),
        exemptions: Vec::new(),
        index: 0,
        status: ContestStatus::default(),
    }
}

pub fn found(name: &str) -> Command {
    Command::Found { cluster: CLUSTER, name: name.into(), epoch: 1, next_node: NodeId(4) }
}

/// A region named after its code.
pub fn region_definition(code: &str) -> RegionDefinition {
    RegionDefinition { code: region(code), name: format!("WILAYAH {code}") }
}

/// A station of the kind that its code implies. Its number of registered voters is unknown.
pub fn station_definition(code: &str) -> StationDefinition {
    let code = station(code);
    StationDefinition { code, kind: StationKind::usual_for(code), name: None, registered: None }
}

/// The stand-in for an account's password hash.
pub fn password_hash(username: &str) -> String {
    format!("$argon2id${username}")
}

/// An active account with its [`password_hash`].
pub fn account_definition(username: &str, role: Role, scope: &str) -> AccountDefinition {
    AccountDefinition {
        username: username.into(),
        role,
        scope: literal(Scope::parse, scope),
        credential: NewCredential::Password(password_hash(username)),
        active: true,
    }
}

/// The command that opens session `number` for 12 hours. The account must have been made by [`account_definition`].
pub fn open_session(number: u8, account: u64, username: &str) -> Command {
    session_with(number, account, password_hash(username), SESSION_MS)
}

/// Like [`open_session`], with this password hash, and this lifetime and idle timeout.
pub fn session_with(number: u8, account: u64, password_hash: String, lifetime_ms: u64) -> Command {
    Command::OpenSession {
        session: SessionId([number; 16]),
        account: AccountId(account),
        proof: Proof::Password(password_hash),
        second_factor_step: None,
        lifetime_ms,
        idle_ms: lifetime_ms,
        address: None,
    }
}

/// A command without a request key.
pub const fn item(command: Command) -> Item {
    Item { request: None, command }
}

/// A request whose key and fingerprint each repeat one byte.
pub const fn request(key: u8, fingerprint: u8) -> RequestIdentity {
    RequestIdentity { key: RequestKey([key; 16]), fingerprint: Fingerprint([fingerprint; 16]) }
}

/// The command that makes an amendment, with a decree as its reason.
pub fn amend(amendment: Amendment) -> Command {
    Command::Amend { amendment, reason: "SK 1".into() }
}

/// A form whose numbers add up. Of its listed voters, `absent` did not vote.
pub fn form(votes: &[u32], invalid: u32, absent: u32) -> Form {
    let valid: u32 = votes.iter().sum();
    let total = valid + invalid;
    let people = |total: u32| People { male: total / 2, female: total - total / 2, total };
    Form {
        registered: Some(people(total + absent)),
        turnout: Some(Turnout { dpt: people(total), total: people(total), ..Turnout::default() }),
        ballots: Some(Ballots { received: total + absent, used: total, returned: 0, unused: absent }),
        disabled: Some(people(0)),
        votes: votes.into(),
        valid: Some(valid),
        invalid: Some(invalid),
        total: Some(total),
        ..Form::default()
    }
}

/// A proposal from node 1, made `after_ms` milliseconds after the cluster was founded.
pub const fn proposal(principal: Principal, after_ms: u64, items: Vec<Item>) -> Proposal {
    let proposed_at = LogTime(FOUNDED_AT + after_ms);
    Proposal { header: Header { principal, node: NodeId(1), proposed_at }, items }
}

/// Reduces parts of a form to their totals: the voter list if bit 0 of `parts` is set, the turnout if bit 1 is.
pub fn to_lone_totals(form: &mut Form, parts: u64) {
    if parts & 1 != 0 {
        form.registered_total = form.voter_list();
        form.registered = None;
    }
    if parts & 2 != 0 {
        form.turnout_total = form.voted();
        form.turnout = None;
    }
}

/// [`ADMIN`], writing for the import whose identifier repeats the byte `number`.
pub const fn importer(number: u8) -> Principal {
    Principal::Import { account: AccountId(1), session: SessionId([1; 16]), import: ImportId([number; 8]) }
}
