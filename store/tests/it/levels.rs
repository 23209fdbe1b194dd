//! A release never changes data at a feature level that it does not support. The encodings of each level never change.

use store::engine::Disk as _;
use store::{MemoryDisk, Options, StoreError, create_on, open_on};
use tally::audit::{Actor, AuditEvent, AuditRecord};
use tally::command::{Command, Item};
use tally::earlier::{Contestant, EarlierResult};
use tally::ids::{ContestId, LogTime, NodeId};
use tally::log::{
    CheckpointKind, Checkpoints, Cosigned, FeedPosition, LogCommand, LogName, LogNode, LogState,
    NodeSignature, PreviousLog, Signatures, SignedText, Signer, Witness,
};
use tally::query::StateQueries as _;
use tally::region::RegionCode;
use tally::row::{NodeRelease, Row, RowKey};
use tally::seats::{ConstituencySeats, SeatPlan};

use crate::fixture::{
    IDENTITY, LEVEL_NEXT, LEVELS_NEXT, OpenStore, entries, founding, proposal, raise_level,
};
use crate::golden::golden_values;

fn newer() -> Options {
    Options { levels: LEVELS_NEXT, ..Options::default() }
}

fn refused<T>(result: Result<T, StoreError>) {
    let error = result.map(drop).unwrap_err();
    assert!(
        matches!(error, StoreError::LevelNewer { found: LEVEL_NEXT, known: tally::LEVEL_NEWEST, .. }),
        "{error}"
    );
}

/// Creates a store, founds the cluster in it, and raises its feature level to `LEVEL_NEXT`.
fn raised() -> (MemoryDisk, OpenStore<MemoryDisk>) {
    let disk = MemoryDisk::new();
    let opened = create_on(&disk, &IDENTITY, newer()).unwrap();
    let proposals: Vec<_> = founding().into_iter().chain([raise_level(90)]).collect();
    opened.1.apply(entries(1, &proposals)).unwrap();
    assert_eq!(opened.1.view().ledger().unwrap().level, LEVEL_NEXT);
    (disk, opened)
}

#[test]
fn raising_to_an_unsupported_feature_level_fails() {
    let disk = MemoryDisk::new();
    let (log, machine) = create_on(&disk, &IDENTITY, Options::default()).unwrap();
    let proposals: Vec<_> = founding().into_iter().chain([raise_level(90)]).collect();
    let mut all = entries(1, &proposals);
    let raise = all.split_off(proposals.len() - 1);
    machine.apply(all).unwrap();
    let before = machine.state_hash();
    refused(machine.apply(raise.clone()));
    assert_eq!(machine.state_hash(), before);
    machine.flush().unwrap();
    drop((log, machine));
    // A release that supports the level continues from the same state.
    let (_log, machine) = open_on(&disk, None, newer()).unwrap();
    assert_eq!(machine.state_hash(), before);
    machine.apply(raise).unwrap();
    assert_eq!(machine.view().ledger().unwrap().level, LEVEL_NEXT);
}

#[test]
fn open_fails_if_the_feature_level_is_too_new() {
    let (disk, (log, machine)) = raised();
    let before = machine.state_hash();
    machine.flush().unwrap();
    drop((log, machine));
    let synced = || disk.read("SYNCED").unwrap().unwrap();
    let written = synced();
    refused(open_on(&disk, None, Options::default()));
    assert_eq!(synced(), written, "the log was opened to be written");
    let (_log, machine) = open_on(&disk, None, newer()).unwrap();
    assert_eq!(machine.state_hash(), before);
}

#[test]
fn snapshot_is_refused_if_the_feature_level_is_too_new() {
    let (_disk, (_log, newest)) = raised();
    newest.build_snapshot().unwrap();
    let manifest = newest.current_snapshot().unwrap().manifest().clone();
    let (_log, machine) = create_on(&MemoryDisk::new(), &IDENTITY, Options::default()).unwrap();
    refused(machine.receive_snapshot(manifest));
}

/// Level 2 adds a command, an audit record and a row. They have their own golden file, so that the golden files of
/// level 1 stay unchanged.
#[test]
fn level_2_frames_match_golden_bytes() {
    let node = NodeId(3);
    let release = "0.2.0".to_owned();
    let command = Command::NoteStart { node, release: release.clone() };
    let proposed = proposal(1, vec![Item { request: None, command }]);
    let record = AuditRecord {
        at: LogTime(5),
        actor: Actor::System,
        event: AuditEvent::NodeStarted { node, release: release.clone() },
    };
    let rows = [
        (RowKey::Audit(90, 1, 0), Row::Audit(record)),
        (RowKey::Node(node), Row::Node(NodeRelease { release, since: LogTime(5) })),
    ];
    golden_values("level-2-v1", &[proposed], &[], &rows);
}

#[test]
fn level_3_frames_match_golden_bytes() {
    let [election, contest] = ["pdpr", "pdpr-3101"].map(|id| ContestId::parse(id).unwrap());
    let plan = SeatPlan {
        election,
        threshold_basis_points: 400,
        constituencies: vec![ConstituencySeats { contest, seats: 6 }],
    };
    let proposed = proposal(1, vec![Item { request: None, command: Command::DefineSeats(plan.clone()) }]);
    let event = AuditEvent::SeatsDefined { election, seats: 6, threshold_basis_points: 400 };
    let audit = Row::Audit(AuditRecord { at: LogTime(5), actor: Actor::System, event });
    let rows = [(RowKey::Audit(90, 1, 0), audit), (RowKey::SeatPlan(election), Row::SeatPlan(plan))];
    golden_values("level-3-v1", &[proposed], &[], &rows);
}

#[test]
fn past_election_results_match_golden_bytes() {
    let contest = ContestId::parse("ppwp").unwrap();
    let region = RegionCode::parse("31").unwrap();
    let contestants = vec![Contestant { name: "A".to_owned(), votes: 3_066_137, number_now: Some(2) }];
    let result = EarlierResult { region, name: "2019".to_owned(), contestants };
    let command = Command::DefineEarlier { contest, results: vec![result.clone()] };
    let proposed = proposal(1, vec![Item { request: None, command }]);
    let event = AuditEvent::EarlierDefined { contest, created: 1, changed: 2 };
    let audit = Row::Audit(AuditRecord { at: LogTime(5), actor: Actor::System, event });
    let rows = [
        (RowKey::Audit(90, 1, 0), audit),
        (RowKey::EarlierResult(contest, region), Row::EarlierResult(result)),
    ];
    golden_values("earlier-results-v1", &[proposed], &[], &rows);
}

#[test]
fn sms_principal_and_gateway_role_match_golden_bytes() {
    let gateway = tally::sample::account_definition("gerbang", tally::account::Role::SmsGateway, "0");
    let mut proposed =
        proposal(1, vec![Item { request: None, command: Command::DefineAccounts(vec![gateway]) }]);
    proposed.header.principal =
        tally::command::Principal::Sms { account: tally::ids::AccountId(42), sessions_after: LogTime(5) };
    golden_values("level-8-v1", &[proposed], &[], &[]);
}

#[test]
fn sms_keys_match_golden_bytes() {
    let proposed = proposal(1, vec![Item { request: None, command: Command::SetSmsKey([7; 32]) }]);
    let row = Row::Account(tally::account::Account {
        id: tally::ids::AccountId(42),
        username: "kpps".to_owned(),
        role: tally::account::Role::Officer,
        scope: tally::account::Scope::Region(RegionCode::NATION),
        password_hash: None,
        code: None,
        second_factor: None,
        active: true,
        sessions_after: LogTime(5),
        sms_key: Some(tally::account::SmsKey { bytes: [7; 32], sessions_after: LogTime(4) }),
    });
    golden_values("sms-key-v1", &[proposed], &[], &[(RowKey::Account(tally::ids::AccountId(42)), row)]);
}

#[test]
fn storage_choice_matches_golden_bytes() {
    use tally::storage::{Storage, StorageChoice};
    let url = || "s3://pemilu/2029".to_owned();
    let all = [Storage::Nodes, Storage::MovingToBucket, Storage::Bucket, Storage::MovingToNodes];
    let item = |storage| Item { request: None, command: Command::SetStorage { storage, url: url() } };
    let proposed = proposal(1, all.map(item).into());
    let event = AuditEvent::StorageChanged { storage: Storage::Bucket, url: url() };
    let record = AuditRecord { at: LogTime(5), actor: Actor::Operator, event };
    let rows = [
        (
            RowKey::Storage,
            Row::Storage(StorageChoice { storage: Storage::Bucket, url: url(), index: 9, identity: None }),
        ),
        (RowKey::Audit(9, 0, 0), Row::Audit(record)),
    ];
    golden_values("storage-v1", &[proposed], &[], &rows);
}

#[test]
fn sites_match_golden_bytes() {
    use tally::sites::{Sites, SitesChange};
    let nodes = vec![(NodeId(1), Some("jakarta".to_owned())), (NodeId(1_004), None)];
    let changes = [
        SitesChange { nodes, preferred: None },
        SitesChange { nodes: Vec::new(), preferred: Some(vec!["batam".to_owned()]) },
    ];
    let item = |change| Item { request: None, command: Command::SetSites(change) };
    let sites = Sites { nodes: vec![(NodeId(1), "jakarta".to_owned())], preferred: vec!["batam".to_owned()] };
    golden_values(
        "sites-v1",
        &[proposal(1, changes.map(item).into())],
        &[],
        &[(RowKey::Sites, Row::Sites(sites))],
    );
}

#[test]
fn organiser_profiles_and_spares_match_golden_bytes() {
    use tally::organiser::{Image, LogoChange, Organiser, OrganiserChange, Profile};
    let image = Image { id: [5; 16], bytes: vec![0xff, 0xd8, 0xff] };
    let change = |logo| OrganiserChange {
        name: Some("KPU".to_owned()),
        contact: Some("0752".to_owned()),
        officer_term: None,
        helpdesk: Some("posko".to_owned()),
        logo,
    };
    let changes = [LogoChange::Keep, LogoChange::Remove, LogoChange::Set(image.clone())].map(change);
    let organiser = Organiser::default().changed(&changes[2]);
    let (option, name, short_name) = ("1".to_owned(), "Ani".to_owned(), Some("A".to_owned()));
    let profiles = vec![Profile { option, name, short_name, portrait: Some(image) }];
    let mut contest = tally::sample::contest();
    contest.status.spare_per_mille = Some(25);
    let define = Command::DefineProfiles { contest: contest.id, profiles: profiles.clone() };
    let commands = changes.map(Command::DefineOrganiser).into_iter().chain([define]);
    let audit = |event| Row::Audit(AuditRecord { at: LogTime(3), actor: Actor::Operator, event });
    let rows = [
        (RowKey::Organiser, Row::Organiser(organiser.into())),
        (RowKey::Profiles(contest.id), Row::Profiles(profiles.into())),
        (RowKey::Audit(9, 0, 0), audit(AuditEvent::OrganiserDefined { name: "KPU".to_owned() })),
        (RowKey::Audit(9, 1, 0), audit(AuditEvent::ProfilesDefined(contest.id))),
        (RowKey::Contest(contest.id), Row::Contest(contest.into())),
    ];
    golden_values("organiser-v1", &[proposal(1, commands.map(tally::sample::item).collect())], &[], &rows);
}

#[test]
fn phases_and_coverage_match_golden_bytes() {
    use tally::amendment::{Amendment, Obstacle};
    use tally::outcome::{Answer, Outcome, Refusal};
    use tally::sample::{self, ADMIN, Country, World, amend, item, ppwp};
    let [first, second, third] = [0, 1, 2].map(|position| sample::station(sample::STATIONS[position]));
    let coverage = Some(tally::contest::PartialCoverage { villages: 4, villages_all: 300 });
    let new = [
        amend(Amendment::SetCoverage { contest: ppwp(), coverage }),
        amend(Amendment::SetLeftOut { contest: ppwp(), station: third, left_out: true }),
        amend(Amendment::SetShortForm { contest: ppwp(), short_form: true }),
        amend(Amendment::KeepPrivate([7; 32])),
    ];
    let submission =
        tally::station::Submission { form: sample::form(&[90, 70, 40], 3, 50), ..Default::default() };
    let report = tally::command::FormStep::Report { submission }.on(ppwp(), first);
    let mut world = World::founded(&Country::default());
    let raises = (2..=11).map(|level| (tally::command::Principal::Operator, Command::RaiseLevel { level }));
    let rehearsal = [
        amend(Amendment::BeginRehearsal),
        report.clone(),
        amend(Amendment::EndRehearsal),
        amend(Amendment::EndRehearsal),
    ];
    let close = [
        amend(Amendment::RetireContest { contest: ppwp(), successor: None }),
        amend(Amendment::WithdrawStation { station: second, merged_into: None }),
    ];
    let commands = raises
        .chain(new.iter().cloned().chain(rehearsal).map(|command| (ADMIN, command)))
        .chain([1, 2].map(|import| (sample::importer(import), report.clone())))
        .chain(close.map(|command| (ADMIN, command)));
    for (principal, command) in commands {
        world.entry(principal, vec![item(command)]);
    }
    let is_new = |key: &RowKey| {
        matches!(key, RowKey::Ledger | RowKey::Contest(_) | RowKey::Event(..))
            || *key >= RowKey::PastRegion(RegionCode::NATION, 0)
    };
    let mut rows: Vec<_> = world.model.rows().clone().into_iter().collect();
    rows.retain(|(key, _)| is_new(key));
    assert_eq!(rows.len(), 3 + 5 + 4, "five past regions, and one row of each other kind");
    let obstacles = [
        Obstacle::BeforePoll,
        Obstacle::CountOpening,
        Obstacle::PollBegun,
        Obstacle::NewVote,
        Obstacle::ClosedForGood,
        Obstacle::StationHasForm,
        Obstacle::CountPublic,
    ];
    let answers = obstacles
        .map(|obstacle| Answer { outcome: Outcome::Refused(Refusal::Obstructed(obstacle)), replay: false });
    let proposed = new.into_iter().chain([amend(Amendment::OpenCount)]).map(item).collect();
    golden_values("phases-v1", &[proposal(1, proposed)], &answers, &rows);
}

#[test]
fn largest_profiles_fit_a_log_entry() {
    use tally::organiser::{Image, PORTRAITS_BYTES_MAX, PROFILES_MAX, Profile, SHORT_NAME_BYTES_MAX};
    let profile = Profile {
        option: "a".repeat(64),
        name: "a".repeat(tally::command::NAME_BYTES_MAX),
        short_name: Some("a".repeat(SHORT_NAME_BYTES_MAX)),
        portrait: Some(Image::new(vec![0xff; PORTRAITS_BYTES_MAX / PROFILES_MAX])),
    };
    let command = Command::DefineProfiles { contest: ContestId::LAST, profiles: vec![profile; PROFILES_MAX] };
    let bytes = store::codec::encode_proposal(&proposal(1, vec![tally::sample::item(command)])).len();
    assert!(bytes < tally::command::PROPOSAL_BYTES_MAX, "{bytes}");
}

#[test]
fn bucket_identity_matches_golden_bytes() {
    use tally::storage::{Storage, StorageChoice};
    let item =
        |before| Item { request: None, command: Command::SetBucketIdentity { before, after: [7; 16] } };
    let proposed = proposal(1, [None, Some([6; 16])].map(item).into());
    let url = "s3://pemilu/2029".to_owned();
    let choice = StorageChoice { storage: Storage::Bucket, url, index: 9, identity: Some([7; 16]) };
    golden_values("bucket-identity-v1", &[proposed], &[], &[(RowKey::Storage, Row::Storage(choice))]);
}

#[test]
fn lone_totals_match_golden_bytes() {
    let item = |(registered_total, turnout_total)| {
        let form =
            tally::form::Form { registered_total, turnout_total, votes: vec![7], ..Default::default() };
        let step = tally::command::FormStep::Review { revision: 1, form };
        Item {
            request: None,
            command: step.on(tally::sample::ppwp(), tally::sample::station("1101012001001")),
        }
    };
    let totals = [(Some(280), None), (None, Some(0)), (Some(5), Some(4))];
    golden_values("lone-totals-v1", &[proposal(1, totals.map(item).into())], &[], &[]);
}

#[test]
fn ledger_after_rehearsal_matches_golden_bytes() {
    let mut ledger = tally::row::Ledger { level: 9, ..Default::default() };
    ledger.master_data.rehearsal_ended_at = Some(LogTime(300));
    golden_values("rehearsal-end-v1", &[], &[], &[(RowKey::Ledger, Row::Ledger(ledger))]);
}

#[test]
fn transparency_log_frames_match_golden_bytes() {
    let name = LogName { id: [1; 16], rehearsal: Some(2) };
    let last = FeedPosition { index: 300, item: 4 };
    let signatures = vec![NodeSignature { node: NodeId(3), line: "line".to_owned() }];
    let checkpoint =
        SignedText { index: 300, text: "text\n".to_owned(), keys: "keys\n".to_owned(), signatures };
    let cosigned = Cosigned { index: 300, at: LogTime(5), size: 6, note: "note\n".to_owned() };
    let witness = Witness { name: "A".to_owned(), key: "key".to_owned(), cosigned: Some(cosigned.clone()) };
    let sign = |kind, opens| LogCommand::Sign { generation: 7, kind, opens, checkpoint: checkpoint.clone() };
    let commands = [
        LogCommand::Extend,
        LogCommand::SetSigners(vec![NodeId(1), NodeId(3)]),
        LogCommand::SetKey { node: NodeId(3), key: [8; 32] },
        sign(CheckpointKind::Tree, true),
        sign(CheckpointKind::Totals, false),
        LogCommand::SetWitness { name: "A".to_owned(), key: Some("key".to_owned()) },
        LogCommand::Cosign { log: name.id, key: "key".to_owned(), cosigned },
    ];
    let proposed =
        proposal(1, commands.map(|command| Item { request: None, command: Command::Log(command) }).into());
    let previous = Some(PreviousLog { name: LogName::default(), size: 1, root: [9; 32] });
    let log = LogState {
        name,
        cluster: [7; 16],
        epoch: 2,
        previous,
        size: 2,
        subtrees: vec![[10; 32]],
        last,
        complete: true,
    };
    let signatures = Signatures {
        generation: 7,
        signers: vec![Signer { node: NodeId(3), key: Some([8; 32]) }],
        tree: Checkpoints { signed: Some(checkpoint.clone()), draft: None },
        totals: Checkpoints { signed: None, draft: Some(checkpoint) },
        witnesses: vec![witness],
    };
    let rows = [
        (RowKey::Log, Row::Log(log)),
        (RowKey::LogNode(1, 0), Row::LogNode(LogNode { hash: [11; 32], last })),
        (RowKey::Signatures, Row::Signatures(signatures.into())),
    ];
    golden_values("level-7-v1", &[proposed], &[], &rows);
}

#[test]
fn witness_and_key_audit_events_match_golden_bytes() {
    let rows = [
        AuditEvent::WitnessChanged { name: "A".to_owned(), key: Some("key".to_owned()) },
        AuditEvent::WitnessChanged { name: "A".to_owned(), key: None },
        AuditEvent::LogKeyChanged { node: NodeId(3), key: [8; 32] },
    ]
    .map(|event| {
        (RowKey::Audit(90, 1, 0), Row::Audit(AuditRecord { at: LogTime(5), actor: Actor::Operator, event }))
    });
    golden_values("audited-keys-v1", &[], &[], &rows);
}

#[test]
fn import_and_its_undo_match_golden_bytes() {
    use tally::command::FormStep;
    use tally::sample::{ADMIN, Country, STATIONS, World, importer, item, ppwp, station};
    let on_form = |step: FormStep| vec![item(step.on(ppwp(), station(STATIONS[0])))];
    let submission = |votes: u32| tally::station::Submission {
        form: tally::form::Form { votes: vec![votes, 60, 30], ..Default::default() },
        reason: Some("dari berkas".to_owned()),
        ..Default::default()
    };
    let undo =
        |number| FormStep::Undo { import: tally::ids::ImportId([number; 8]), reason: "keliru".to_owned() };
    let steps = [
        (importer(1), FormStep::Report { submission: submission(100) }),
        (importer(2), FormStep::Correct { revision: 1, submission: submission(101) }),
        (ADMIN, undo(2)),
        (ADMIN, undo(1)),
    ];
    let mut world = World::founded(&Country::default());
    for level in 2..=tally::station::IMPORT_LEVEL {
        world.entry(tally::command::Principal::Operator, vec![item(Command::RaiseLevel { level })]);
    }
    let proposals = steps.map(|(principal, step)| {
        world.entry(principal, on_form(step.clone()));
        tally::sample::proposal(principal, 1, on_form(step))
    });
    let rows =
        world.model.rows().iter().filter(|(key, _)| matches!(key, RowKey::Event(..) | RowKey::Import(..)));
    let rows: Vec<_> = rows.map(|(key, row)| (key.clone(), row.clone())).collect();
    assert_eq!(rows.len(), 6);
    golden_values("import-undo-v1", &proposals, &[], &rows);
}

#[test]
fn confirmation_by_digest_matches_golden_bytes() {
    use tally::sample::{STATIONS, importer, item, ppwp, proposal, station};
    let step = tally::command::FormStep::Confirm { digest: tally::ids::FormDigest([7; 32]) };
    let proposed = proposal(importer(2), 1, vec![item(step.on(ppwp(), station(STATIONS[0])))]);
    golden_values("import-confirmation-v1", &[proposed], &[], &[]);
}

#[test]
fn resend_and_its_counts_match_golden_bytes() {
    use tally::ids::{AccountId, SessionId};
    let phone = tally::command::Principal::Resend { account: AccountId(2), session: SessionId([3; 16]) };
    let proposed = tally::sample::proposal(phone, 1, vec![tally::sample::item(Command::TouchSession)]);
    let counts = tally::epoch::ResentCounts { forms: 70_000, corrections: 2, photos: 300 };
    golden_values("resend-v1", &[proposed], &[], &[(RowKey::Resent(2), Row::Resent(counts))]);
}
