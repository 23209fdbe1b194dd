//! Every format round-trips, refuses invalid bytes, and never changes. The golden files hold released bytes. If an
//! encoding differs from its golden file, give the encoding a new format byte; never replace the file.

use bytes::Bytes;
use proptest::prelude::*;
use store::backup::{BackupManifest, BackupObject, ObjectKind};
use store::codec::{decode_answers, decode_proposal, decode_row, encode_proposal};
use store::{LogId, Manifest, ManifestFile, SnapshotMeta};
use tally::account::{Account, ActivationCode, CodeUse, Role, Scope, SecondFactor, Session};
use tally::audit::{AccountChange, Actor, AuditEvent, AuditRecord, Observation, RejectionKind};
use tally::command::{AccountDefinition, Command, FormStep, Item, NewCredential, Proof, Proposal};
use tally::epoch::{EpochCause, EpochRecord, Omissions};
use tally::form::Field;
use tally::ids::{AccountId, AttachmentId, FormDigest, LogTime, NodeId, RequestKey, SessionId};
use tally::model::Model;
use tally::outcome::{Answer, DefinitionProblem, FormProblem, Outcome, Refusal};
use tally::region::{Level, RegionCode};
use tally::row::{Row, RowKey};
use tally::rules::{Flag, RuleId, Severity};
use tally::sample;
use tally::station::TallyState;

use crate::fixture::{form, founding, ppwp, proposal, proposals, reports, station, submission};
use crate::golden::{golden, golden_values};

/// Proposals that cover every command: those that create the sample country, one report, and one proposal with the
/// remaining commands.
fn every_command() -> Vec<Proposal> {
    let account = AccountDefinition {
        credential: NewCredential::Password("$argon2id$".to_owned()),
        ..sample::account_definition("petugas", Role::Officer, &station(0).to_string())
    };
    let mut detailed = submission(form([1, 2, 3], 4));
    detailed.attachments = vec![AttachmentId([5; 32])];
    detailed.holders = vec![NodeId(1), NodeId(3)];
    detailed.observed_at = Some(LogTime(6));
    let contest = ppwp();
    let station = station(0);
    let reason = "foto terbalik".to_owned();
    let commands = vec![
        Command::Mark,
        Command::RaiseLevel { level: 2 },
        Command::AllocateNode,
        Command::DefineAccounts(vec![account.clone()]),
        sample::session_with(1, 1, "$argon2id$".to_owned(), 1),
        Command::CloseSession,
        FormStep::Correct { revision: 1, submission: detailed }.on(contest, station),
        FormStep::Hold { revision: 1, reason: reason.clone() }.on(contest, station),
        FormStep::Release { revision: 1, reason: reason.clone() }.on(contest, station),
        FormStep::Review { revision: 1, form: form([1, 2, 3], 4) }.on(contest, station),
        FormStep::Certify { revision: 1, level: Some(Level::Regency), reason: reason.clone() }
            .on(contest, station),
        FormStep::Approve { revision: 1, reason }.on(contest, station),
        Command::OpenSession {
            session: SessionId([1; 16]),
            account: AccountId(1),
            proof: Proof::Code { digest: [2; 32], attempt: RequestKey([3; 16]) },
            second_factor_step: Some(4),
            lifetime_ms: 5,
            idle_ms: 6,
            address: Some([7; 16]),
        },
        Command::TouchSession,
        Command::ExpireSessions(vec![SessionId([1; 16])]),
        Command::EndSessions(AccountId(2)),
        Command::SetPassword { before: None, after: "$argon2id$".to_owned() },
        Command::SetSecondFactor(Some(SecondFactor { secret: vec![1, 2, 3], last_step: 4 })),
        Command::Observe(vec![observation()]),
        Command::DefineAccounts(vec![
            AccountDefinition { credential: NewCredential::Kept, ..account.clone() },
            AccountDefinition { credential: NewCredential::Code([9; 32]), ..account },
        ]),
    ];
    let request = Some(sample::request(1, 2));
    let items = commands.into_iter().map(|command| Item { request, command }).collect();
    founding().into_iter().chain(reports(1)).chain([proposal(9, items)]).collect()
}

fn every_answer() -> Vec<Answer> {
    let flags =
        vec![Flag { rule: RuleId::new(7).unwrap(), severity: Severity::Hold, fields: vec![Field(22)] }];
    let refusals = vec![
        Refusal::Unauthenticated,
        Refusal::Forbidden,
        Refusal::SamePerson,
        Refusal::StationUnknown,
        Refusal::ContestUnknown,
        Refusal::ContestNotHeld,
        Refusal::IdempotencyMismatch,
        Refusal::StaleRevision { current_revision: 3, digest: Some(FormDigest([3; 32])) },
        Refusal::InvalidState { state: TallyState::Held, current_revision: 2 },
        Refusal::InvalidForm(vec![
            FormProblem::CountTooLarge { field: Field(2), count_max: 999 },
            FormProblem::PartMissing(Field(0)),
            FormProblem::OptionsDiffer,
            FormProblem::ReasonTooLong,
            FormProblem::TooManyAttachments,
        ]),
        Refusal::ConfirmationRequired { flags: flags.clone(), reason_missing: true, photo_missing: false },
        Refusal::DefinitionConflict(DefinitionProblem::ParentUnknown { position: 1 }),
        Refusal::DefinitionConflict(DefinitionProblem::Malformed { position: 2 }),
        Refusal::DefinitionConflict(DefinitionProblem::ContestDiffers),
        Refusal::DefinitionConflict(DefinitionProblem::RegionUnknown),
        Refusal::DefinitionConflict(DefinitionProblem::LastSuperAdmin),
        Refusal::DefinitionConflict(DefinitionProblem::Length),
        Refusal::LevelTooLow { level: 0 },
        Refusal::LevelOutOfOrder { level: 1 },
        Refusal::AlreadyFounded,
    ];
    let outcomes = [
        Outcome::Defined { created: 1, changed: 2, unchanged: 3 },
        Outcome::SessionOpened { account: AccountId(4), expires_at: LogTime(5) },
        Outcome::Done,
        Outcome::NodeAllocated(NodeId(6)),
        Outcome::LevelRaised(2),
    ];
    let outcomes = outcomes.into_iter().chain(refusals.into_iter().map(Outcome::Refused));
    outcomes.map(|outcome| Answer { outcome, replay: true }).collect()
}

fn observation() -> Observation {
    Observation {
        sighting: RejectionKind::SignInFailed,
        username: "siapa".to_owned(),
        address: [8; 16],
        count: 300,
    }
}

fn every_audit_event() -> Vec<AuditEvent> {
    let change = AccountChange {
        username: "petugas".to_owned(),
        role: Role::Officer,
        scope: Scope::Station(station(0)),
        active: true,
        created: true,
        credential: false,
    };
    vec![
        AuditEvent::Founded,
        AuditEvent::LevelRaised(2),
        AuditEvent::NodeAllocated(NodeId(4)),
        AuditEvent::RegionsDefined { created: 1, changed: 2 },
        AuditEvent::StationsDefined { created: 3, changed: 4 },
        AuditEvent::ContestDefined(ppwp()),
        AuditEvent::AccountDefined(change),
        AuditEvent::SignedIn { account: AccountId(1), address: Some([7; 16]), by_code: true },
        AuditEvent::SignedOut,
        AuditEvent::PasswordChanged,
        AuditEvent::SecondFactor { enabled: true },
        AuditEvent::SessionsEnded { account: AccountId(1) },
        AuditEvent::Observed(observation()),
    ]
}

fn epoch() -> EpochRecord {
    EpochRecord {
        cause: EpochCause::Recovered,
        at: LogTime(4),
        cluster: [7; 16],
        epoch: 1,
        node: NodeId(3),
        index: 70_000,
        term: 300,
        committed: 69_000,
        hash: 5,
        given_up: vec![NodeId(1), NodeId(2)],
        omitted: Omissions::default(),
    }
}

/// Builds one row of each kind. Most rows come from applying a few commands. The account, its session, the audit
/// records and the epoch record are added directly.
fn every_row() -> Vec<(RowKey, Row)> {
    let mut model = Model::default();
    let mut asked = reports(1);
    asked[0].items[0].request = Some(sample::request(1, 2));
    if let Command::OnForm { step: FormStep::Report { submission, .. }, .. } = &mut asked[0].items[0].command
    {
        submission.attachments = vec![AttachmentId([5; 32])];
    }
    for (index, proposal) in (1..).zip(founding().into_iter().chain(asked)) {
        model.apply(&proposal, index, 3).unwrap();
    }
    let used = CodeUse { attempt: RequestKey([4; 16]), session: SessionId([1; 16]), at: LogTime(2) };
    let account = Account {
        id: AccountId(1),
        username: "petugas".to_owned(),
        role: Role::Officer,
        scope: Scope::Region(RegionCode::NATION),
        password_hash: Some("$argon2id$".to_owned()),
        code: Some(ActivationCode { digest: [6; 32], used: Some(used) }),
        second_factor: Some(SecondFactor { secret: vec![1, 2], last_step: 9 }),
        active: true,
        sessions_after: LogTime(1),
        sms_key: None,
    };
    let id = SessionId([1; 16]);
    let opened_at = LogTime(2);
    let session = Session {
        id,
        account: AccountId(1),
        opened_at,
        expires_at: LogTime(3),
        idle_ms: 4,
        seen_at: opened_at,
        address: Some([7; 16]),
    };
    model.put(RowKey::Account(AccountId(1)), Row::Account(account));
    model.put(RowKey::Username("petugas".to_owned()), Row::Username(AccountId(1)));
    model.put(RowKey::Session(id), Row::Session(session));
    for (number, event) in (0..).zip(every_audit_event()) {
        let actor = if number == 0 { Actor::Operator } else { Actor::Account(AccountId(1)) };
        let record = AuditRecord { at: LogTime(5), actor, event };
        model.put(RowKey::Audit(90, 1, number), Row::Audit(record));
    }
    model.put(RowKey::Epoch(2), Row::Epoch(epoch()));
    model.rows().clone().into_iter().collect()
}

fn manifest() -> Manifest {
    let meta = SnapshotMeta {
        cluster: [1; 16],
        epoch: 2,
        applied: Some(LogId { term: 3, index: 4 }),
        membership_id: Some(LogId { term: 1, index: 1 }),
        membership: Some(Bytes::from_static(b"members")),
        hash: 5,
        level: 1,
    };
    let files = vec![ManifestFile { name: "000012.sst".to_owned(), size: 6, sha256: [7; 32] }];
    Manifest { id: "00000000000000000004-0000000003-1".to_owned(), meta, files }
}

#[test]
fn proposals_match_golden_bytes() {
    golden_values("proposal-v1", &every_command(), &[], &[]);
}

#[test]
fn answers_match_golden_bytes() {
    golden_values("answers-v1", &[], &every_answer(), &[]);
}

#[test]
fn rows_match_golden_bytes() {
    let rows = every_row();
    let kinds: std::collections::BTreeSet<_> =
        rows.iter().map(|(_, row)| std::mem::discriminant(row)).map(|kind| format!("{kind:?}")).collect();
    assert_eq!(kinds.len(), 17, "one of each kind");
    golden_values("rows-v1", &[], &[], &rows);
}

#[test]
fn snapshot_manifest_matches_golden_bytes() {
    let frame = manifest().encode();
    golden("manifest-v1", std::slice::from_ref(&frame));
    assert_eq!(Manifest::decode(&frame).unwrap(), manifest());
}

#[test]
fn backup_manifest_matches_golden_bytes() {
    let Manifest { id, meta, files } = manifest();
    let object = |file: ManifestFile| BackupObject {
        kind: ObjectKind::State,
        name: file.name,
        size: file.size,
        sha256: file.sha256,
    };
    let backup = BackupManifest {
        id,
        name: "Pemilu".to_owned(),
        node: 3,
        log_time: LogTime(8),
        revisions: 9,
        meta,
        objects: files.into_iter().map(object).collect(),
    };
    let frame = backup.encode();
    golden("backup-v1", std::slice::from_ref(&frame));
    assert_eq!(BackupManifest::decode(&frame).unwrap(), backup);
    let upwards = BackupManifest { id: "../1".to_owned(), ..backup };
    assert!(BackupManifest::decode(&upwards.encode()).is_err());
}

fn decode_as_every_kind(bytes: &[u8]) {
    for (key, _) in every_row() {
        drop(decode_row(&key, bytes));
    }
}

/// Wraps any body in a frame with a valid checksum.
fn framed(format: u8, body: &[u8]) -> Vec<u8> {
    let checksum = crc32c::crc32c_append(crc32c::crc32c(&[format]), body);
    [&[format][..], &checksum.to_be_bytes(), body].concat()
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 64, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn random_proposals_round_trip(all in proposals()) {
        for proposal in all {
            prop_assert_eq!(decode_proposal(&encode_proposal(&proposal)).unwrap(), proposal);
        }
    }

    #[test]
    fn decoders_never_panic_on_random_bytes(body in proptest::collection::vec(any::<u8>(), 0..300)) {
        for format in [0x01, 0x11, 0x21, 0x51, 0x61, 0x77] {
            let frame = framed(format, &body);
            drop(decode_proposal(&frame));
            drop(decode_answers(&frame));
            drop(Manifest::decode(&frame));
            drop(BackupManifest::decode(&frame));
            decode_as_every_kind(&frame);
        }
        prop_assert!(decode_proposal(&body).is_err() || body.len() > 5);
    }

    #[test]
    fn proposal_with_flipped_bit_fails_to_decode(place in any::<prop::sample::Index>(), bit in 0..8_u32, all in proposals()) {
        let mut frame = encode_proposal(&all[0]).to_vec();
        let place = place.index(frame.len());
        frame[place] ^= 1 << bit;
        prop_assert!(decode_proposal(&frame).is_err());
    }

    #[test]
    fn proposal_with_trailing_bytes_is_refused(all in proposals(), more in 1..5_usize) {
        let frame = encode_proposal(&all[0]);
        let mut body = frame[5..].to_vec();
        body.resize(body.len() + more, 0);
        prop_assert!(decode_proposal(&framed(0x11, &body)).is_err());
    }
}

#[test]
fn oversized_length_is_refused_before_allocation() {
    // The encoded list claims to have 2^60 elements.
    let mut body = vec![253];
    body.extend_from_slice(&(1_u64 << 60).to_le_bytes());
    assert!(decode_answers(&framed(0x21, &body)).is_err());
}
