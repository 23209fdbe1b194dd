//! One step of a fuzzed history: principal, command and request key.
//!
//! Invariant: most steps are valid, so that histories make progress. Every command can occur.

use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;

use crate::account::{Role, Scope, SecondFactor};
use crate::audit::{Observation, ObservedRequest, RejectionKind};
use crate::command::{
    AccountDefinition, Command, FormStep, NewCredential, Proof, RegionDefinition, RequestIdentity,
};
use crate::complaint::{ComplaintKind, ComplaintVerdict, NewComplaint};
use crate::contact::ContactChange;
use crate::flag::RuleSet;
use crate::form::Field;
use crate::ids::{AccountId, AttachmentId, Fingerprint, LogTime, NodeId, RequestKey, SessionId};
use crate::principal::Principal;
use crate::region::{Level, RegionCode, StationCode};
use crate::row::RowKey;
use crate::sample::{self, World, password_hash, ppwp, signed_in, station_definition};
use crate::station::{CountKind, StationKind, Submission};

use super::script::Script;
use super::world::{ACCOUNTS, stations};

pub(super) struct Step {
    pub(super) principal: Principal,
    pub(super) request: Option<RequestIdentity>,
    pub(super) command: Command,
    /// Whether the command is put into the same log entry twice.
    pub(super) twice: bool,
    /// Whether the request is retried afterwards.
    pub(super) retried: bool,
    /// Time since the previous step.
    pub(super) wait_ms: u64,
}

/// The next step; `None` when the script is over.
pub(super) fn next(script: &mut Script<'_>, world: &World) -> Option<Step> {
    let who = script.byte()?;
    let principal = match who % 16 {
        10 => Principal::System,
        11 => Principal::Operator,
        // A session that does not exist.
        12 => signed_in(200),
        // Favour the administrator, who has the most rights, so that histories make progress.
        0 | 13..=15 => signed_in(1),
        number => signed_in(number),
    };
    let kind = script.byte()?;
    let command = command(script, world, kind)?;
    // Only the public may file a complaint, so send complaints as `Principal::Public`.
    let principal = if matches!(command, Command::OnForm { step: FormStep::Complain { .. }, .. }) {
        Principal::Public
    } else {
        principal
    };
    let key = script.byte()?;
    // The request fingerprint varies with the kind of command, because real API fingerprints depend on the command.
    let request = (key < 0xc0).then(|| RequestIdentity {
        key: RequestKey([key % 48; 16]),
        fingerprint: Fingerprint([kind.wrapping_add(key / 48); 16]),
    });
    // Before a `Mark` command, sometimes wait long enough for sessions to expire.
    let wait_ms = if matches!(command, Command::Mark) { u64::from(key) * 600_000 } else { 0 };
    Some(Step { principal, request, command, twice: who >= 0xf0, retried: key % 4 == 1, wait_ms })
}

fn command(script: &mut Script<'_>, world: &World, kind: u8) -> Option<Command> {
    if kind % 32 < 18 {
        return on_form(script, world, kind % 32);
    }
    Some(match kind % 32 {
        18 => Command::Mark,
        19 => Command::RaiseLevel { level: u32::from(script.byte()? % 4) },
        20 if script.rare_flag()? => {
            Command::NoteStart { node: NodeId(u64::from(script.byte()?)), release: String::from("0.2.0") }
        }
        20 => Command::AllocateNode,
        21 => Command::DefineRegions(regions(script)?),
        22 => Command::DefineStations(Vec::from([station(script)?, station(script)?])),
        23 => Command::DefineContest(crate::contest::Contest {
            partial_forms: script.rare_flag()?,
            ..sample::contest()
        }),
        24 => Command::DefineAccounts(Vec::from([account(script)?])),
        25 => open_session(script)?,
        26 => Command::CloseSession,
        27 => touch_or_complaint(script, world)?,
        28 => {
            let number = script.byte()? % 12;
            Command::ExpireSessions(Vec::from([SessionId([number; 16])]))
        }
        29 => Command::EndSessions(AccountId(u64::from(script.byte()? % 12))),
        30 => own_credential(script)?,
        _ => Command::Observe(Vec::from([Observation {
            sighting: script.choose(&[RejectionKind::SignInFailed, RejectionKind::TooMany])?,
            username: String::from("siapa"),
            address: [script.byte()?; 16],
            count: u32::from(script.byte()?),
        }])),
    })
}

/// A command on a form. It usually carries the current revision, and sometimes a revision from 0 to 3.
fn on_form(script: &mut Script<'_>, world: &World, kind: u8) -> Option<Command> {
    let contest = ppwp();
    let station = sample::station(script.choose(&stations())?);
    let variant = script.byte()?;
    let current = world.revision(station);
    let revision = if variant < 0xe0 { current } else { u32::from(variant & 3) };
    let reason = || String::from(if variant & 8 == 0 { "sesuai formulir" } else { "" });
    Some(match kind {
        0..8 if current == 0 || kind == 0 => {
            FormStep::Report { submission: submission(script)? }.on(contest, station)
        }
        0..8 => FormStep::Correct { revision, submission: submission(script)? }.on(contest, station),
        8 | 9 => FormStep::Hold { revision, reason: reason() }.on(contest, station),
        10 | 11 => FormStep::Release { revision, reason: reason() }.on(contest, station),
        12..15 => {
            let form = reading(script, world, station)?;
            FormStep::Review { revision, form }.on(contest, station)
        }
        15 | 16 => {
            let level = script.byte()?;
            let level = Level::ALL.get(usize::from(level)).copied();
            FormStep::Certify { revision, level, reason: reason() }.on(contest, station)
        }
        _ => FormStep::Approve { revision, reason: reason() }.on(contest, station),
    })
}

/// A `TouchSession` command, a complaint, or an answer to a complaint.
fn touch_or_complaint(script: &mut Script<'_>, world: &World) -> Option<Command> {
    let contest = ppwp();
    let choice = script.byte()?;
    if choice < 0x40 {
        return Some(Command::TouchSession);
    }
    let station = sample::station(script.choose(&stations())?);
    let text = String::from(if choice & 1 == 0 { "salah baca" } else { "" });
    if choice < 0xa0 {
        let revision = world.revision(station);
        let box_named = script.byte()?;
        let complaint = NewComplaint {
            kind: script.choose(&ComplaintKind::ALL)?,
            field: (box_named < 0xc0).then(|| Field(u16::from(box_named) * 3)),
            read: script.byte().filter(|read| *read < 0xc0).map(u32::from),
            text,
        };
        return Some(FormStep::Complain { revision, complaint }.on(contest, station));
    }
    let number = u32::from(script.byte()? % 16);
    let verdict = script.choose(&ComplaintVerdict::ALL)?;
    Some(FormStep::AnswerComplaint { number, verdict, text }.on(contest, station))
}

/// A complaint about a stored form, or a release or withdrawal of something that is stored; `None` if there is nothing.
pub(super) fn takedown(script: &mut Script<'_>, world: &World) -> Option<(Principal, Command)> {
    let choice = script.byte()?;
    let reason = || String::from("data pribadi");
    let mut commands = Vec::new();
    for key in world.model.rows().keys() {
        if let RowKey::Tally(contest, station) = *key {
            let kind = script.choose(&ComplaintKind::ALL)?;
            let complaint = NewComplaint { kind, field: None, read: None, text: reason() };
            let step = FormStep::Complain { revision: world.revision(station), complaint };
            commands.push((Principal::Public, step.on(contest, station)));
        } else if let RowKey::Complaint(contest, station, number) = *key {
            let steps =
                [FormStep::ReleaseText { number }, FormStep::WithdrawText { number, reason: reason() }];
            commands.extend(steps.map(|step| (sample::ADMIN, step.on(contest, station))));
        } else if let RowKey::Attachment(attachment) | RowKey::Withdrawn(attachment) = *key {
            commands.push((sample::ADMIN, Command::WithdrawAttachment { attachment, reason: reason() }));
        }
    }
    commands.into_iter().cycle().nth(choice.into())
}

/// The definition of an account with its holder.
pub(super) fn contact(script: &mut Script<'_>) -> Option<Command> {
    let holder = script.choose(&[None, Some(""), Some("Siti")])?.map(String::from);
    let phone = script.choose(&[None, Some(""), Some("081234567890"), Some("0812")])?.map(String::from);
    Some(Command::define_accounts([(account(script)?, ContactChange { holder, phone })]))
}

/// Generates a second reading of a form. It is often a copy of the stored form, because random numbers would almost
/// never match that form.
fn reading(script: &mut Script<'_>, world: &World, station: StationCode) -> Option<crate::form::Form> {
    let same = script.byte()? < 0xa0;
    match world.model.tally(ppwp(), station).filter(|_| same) {
        Some(tally) => Some(tally.form.clone()),
        None => script.plausible_form(),
    }
}

fn submission(script: &mut Script<'_>) -> Option<Submission> {
    let how = script.byte()?;
    let form = if how >= 0xf8 { script.wild_form() } else { script.plausible_form()? };
    let confirmed = how & 1 == 0;
    Some(Submission {
        form,
        confirm: if confirmed { RuleSet(!1) } else { RuleSet::default() },
        reason: confirmed.then(|| String::from("sesuai formulir")),
        attachments: if how & 2 == 0 { Vec::new() } else { Vec::from([AttachmentId([how / 16; 32])]) },
        holders: if how & 2 == 0 { Vec::new() } else { Vec::from([NodeId(1), NodeId(2)]) },
        observed_at: (how & 4 != 0).then_some(LogTime(1_707_890_000_000)),
        count_kind: CountKind::ALL[usize::from(how / 64)],
    })
}

fn regions(script: &mut Script<'_>) -> Option<Vec<RegionDefinition>> {
    let codes = ["0", "11", "1101", "13", "1301", "130101", "1301012001"];
    let count = script.byte()? % 4;
    let mut definitions = Vec::new();
    for _ in 0..count {
        let code = RegionCode::parse(script.choose(&codes)?)?;
        definitions.push(RegionDefinition { code, name: format!("WILAYAH {}", script.byte()? % 3) });
    }
    Some(definitions)
}

fn station(script: &mut Script<'_>) -> Option<crate::command::StationDefinition> {
    let definition = station_definition(script.choose(&stations())?);
    let kind = script.byte()?;
    let registered = script.byte()?;
    Some(crate::command::StationDefinition {
        kind: StationKind::ALL.get(usize::from(kind)).copied().unwrap_or(definition.kind),
        registered: (registered < 0xc0).then(|| u32::from(registered) * 2),
        ..definition
    })
}

fn account(script: &mut Script<'_>) -> Option<AccountDefinition> {
    let (name, ..) = script.choose(&ACCOUNTS)?;
    let other = script.byte()?;
    Some(AccountDefinition {
        username: if other < 0x80 { String::from(name) } else { format!("baru-{}", other % 4) },
        role: script.choose(&Role::ALL)?,
        scope: Scope::parse(script.choose(&["0", "11", "1101012001", "1101012001003", "12"])?)?,
        credential: match script.byte()? % 3 {
            0 => NewCredential::Kept,
            1 => NewCredential::Password(password_hash("lain")),
            _ => NewCredential::Code([9; 32]),
        },
        active: !script.rare_flag()?,
    })
}

fn open_session(script: &mut Script<'_>) -> Option<Command> {
    let number = script.byte()? % 12;
    let name = ACCOUNTS.get(usize::from(number).wrapping_sub(1)).map_or("", |(name, ..)| name);
    let attempt = script.byte()?;
    let proof = match attempt % 3 {
        0 => Proof::Password(password_hash(name)),
        1 => Proof::Password(password_hash("lain")),
        _ => Proof::Code { digest: [9; 32], attempt: RequestKey([attempt / 64; 16]) },
    };
    Some(Command::OpenSession {
        session: SessionId([script.byte()? % 24; 16]),
        account: AccountId(u64::from(number)),
        proof,
        second_factor_step: script.byte().filter(|step| *step < 8).map(u64::from),
        lifetime_ms: 3_600_000,
        idle_ms: 60_000,
        address: None,
    })
}

fn own_credential(script: &mut Script<'_>) -> Option<Command> {
    Some(match script.byte()? % 5 {
        4 => Command::SetSmsKey([script.byte()?; 32]),
        0 => Command::SetPassword { before: None, after: password_hash("lain") },
        1 => Command::SetPassword {
            before: Some(password_hash("lain")),
            after: String::from("$argon2id$baru"),
        },
        2 => Command::SetSecondFactor(None),
        _ => Command::SetSecondFactor(Some(SecondFactor {
            secret: Vec::from([script.byte()?; 20]),
            last_step: u64::from(script.byte()?),
        })),
    })
}

pub(super) fn denial(script: &mut Script<'_>) -> Option<Command> {
    let (sighting, username) = (RejectionKind::Denied, String::from("siapa"));
    let observation = Observation { sighting, username, address: [script.byte()?; 16], count: 1 };
    let request = String::from(script.choose(&["", "GET /api/v1/audit"])?);
    Some(Command::ObserveRequests(Vec::from([ObservedRequest { observation, request }])))
}
