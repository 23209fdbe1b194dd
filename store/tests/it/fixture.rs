//! Stores for tests, and proposals about the sample country.

use std::io;
use std::sync::mpsc;
use std::time::Duration;

use proptest::prelude::*;
use store::engine::{Disk, Engine};
use store::{
    FlushCallback, Identity, IncomingSnapshot, Log, LogEntry, LogId, Machine, MemoryDisk, Options, Payload,
    RocksDisk, SnapshotHandle, StateMemory, StoreError, codec, create_on,
};
use tally::account::Role;
use tally::command::{AccountDefinition, Command, FormStep, Item, NewCredential, Principal, Proposal};
use tally::form::Form;
use tally::ids::AttachmentId;
use tally::region::StationCode;
use tally::rules::RuleSet;
use tally::sample::{self, ADMIN, CLUSTER, Country, item};
use tally::station::Submission;

pub(crate) use tally::sample::ppwp;

pub(crate) const IDENTITY: Identity =
    Identity { cluster: CLUSTER, epoch: 1, node: 2, incarnation: [9; 16], edge: false };

pub(crate) type OpenStore<D> = (Log<<D as Disk>::Engine>, Machine<<D as Disk>::Engine>);

pub(crate) fn memory() -> (MemoryDisk, OpenStore<MemoryDisk>) {
    let disk = MemoryDisk::new();
    let opened = create_on(&disk, &IDENTITY, Options::default()).unwrap();
    (disk, opened)
}

/// An in-memory store that has applied the proposals of [`founding`].
pub(crate) fn founded() -> (MemoryDisk, OpenStore<MemoryDisk>) {
    let (disk, (log, machine)) = memory();
    apply(&machine, 1, &founding());
    (disk, (log, machine))
}

/// An in-memory machine with the given limits for its caches and write buffer.
pub(crate) fn machine_with(memory: StateMemory) -> Machine<store::MemoryEngine> {
    let options = Options { memory, segment_bytes: 1, ..Options::default() };
    let machine = create_on(&MemoryDisk::new(), &IDENTITY, options).unwrap().1;
    machine.preload().unwrap();
    machine
}

/// Random memory limits, from no caching to caching everything.
pub(crate) fn state_memory() -> impl Strategy<Value = StateMemory> {
    [(); 4].map(|()| proptest::sample::select(&[0, 4, 20, 60, 10_000])).prop_map(
        |[buffer, rows, sums, words]| StateMemory {
            buffer_bytes_max: buffer * 400,
            cached_rows_max: rows,
            recent_sums_bytes_max: sums * 200,
            filter_bytes: words * 8,
            preload_rows: 3,
        },
    )
}

pub(crate) struct Rocks {
    pub(crate) disk: RocksDisk,
    _directory: tempfile::TempDir,
}

pub(crate) fn rocks() -> (Rocks, OpenStore<RocksDisk>) {
    let directory = tempfile::tempdir().unwrap();
    let disk = RocksDisk::new(directory.path());
    let opened = create_on(&disk, &IDENTITY, Options::default()).unwrap();
    (Rocks { disk, _directory: directory }, opened)
}

/// A flush callback, and the channel that receives its result.
pub(crate) fn flushed() -> (FlushCallback, mpsc::Receiver<io::Result<()>>) {
    let (sender, receiver) = mpsc::channel();
    (Box::new(move |result| drop(sender.send(result))), receiver)
}

/// Waits for a callback's `Ok`.
pub(crate) fn wait(receiver: &mpsc::Receiver<io::Result<()>>) {
    receiver.recv_timeout(Duration::from_secs(20)).unwrap().unwrap();
}

/// Appends entries and waits for their flush.
pub(crate) fn append<E: Engine>(log: &Log<E>, entries: &[LogEntry]) {
    let (callback, result) = flushed();
    log.append(entries.to_vec(), callback).unwrap();
    wait(&result);
}

/// Sends the missing bytes of every file in small chunks.
pub(crate) fn transfer<A: Engine, B: Engine>(
    from: &SnapshotHandle<A>,
    to: &mut IncomingSnapshot<B>,
) -> Result<(), StoreError> {
    for file in &from.manifest().files {
        let mut offset = to.offset(&file.name)?;
        while offset < file.size {
            let chunk = from.read(&file.name, offset, 1_000)?;
            to.write(&file.name, offset, &chunk)?;
            offset += u64::try_from(chunk.len()).unwrap();
        }
    }
    Ok(())
}

pub(crate) fn station(number: u64) -> StationCode {
    let villages = [1_101_012_001, 1_101_012_002, 1_201_012_001];
    let village = villages[usize::try_from(number).unwrap() % villages.len()];
    StationCode::new(village * 1000 + 1 + number).unwrap()
}

pub(crate) const STATIONS: u64 = 9;

/// A proposal by the super admin.
pub(crate) fn proposal(number: u64, items: Vec<Item>) -> Proposal {
    sample::proposal(ADMIN, number, items)
}

/// Four proposals that create the sample country. The first founds the cluster and defines the regions. The others add
/// the stations, the contest and the admin's session.
pub(crate) fn founding() -> Vec<Proposal> {
    let country = Country::with_stations((0..STATIONS).map(station));
    let [found, regions, stations, contest] = country.master_data().try_into().unwrap();
    let entries = [
        (Principal::Operator, vec![found, regions]),
        (Principal::Operator, vec![stations]),
        (Principal::Operator, vec![contest]),
        (Principal::System, country.sign_in()),
    ];
    let proposal = |(number, (principal, commands)): (u64, (Principal, Vec<Command>))| {
        sample::proposal(principal, number, commands.into_iter().map(item).collect())
    };
    (0..).zip(entries).map(proposal).collect()
}

pub(crate) fn form(votes: [u32; 3], invalid: u32) -> Form {
    sample::form(&votes, invalid, 0)
}

pub(crate) fn submission(form: Form) -> Submission {
    // Use only five attachment ids, so that forms reference the same ones repeatedly.
    let attachments = vec![AttachmentId([u8::try_from(form.votes[0] % 5).unwrap(); 32])];
    Submission {
        form,
        attachments,
        confirm: RuleSet(!1),
        reason: Some("sesuai formulir".to_owned()),
        ..Submission::default()
    }
}

fn command() -> impl Strategy<Value = Command> {
    let stations = 0..STATIONS + 1;
    let forms =
        ([0..90_u32, 0..90_u32, 0..90_u32], 0..9_u32).prop_map(|(votes, invalid)| form(votes, invalid));
    let revisions = 0..3_u32;
    let reason = || "foto terbalik".to_owned();
    prop_oneof![
        6 => (stations.clone(), forms.clone()).prop_map(|(number, form)| FormStep::Report { submission: submission(form) }.on(ppwp(), station(number))),
        6 => (stations.clone(), revisions.clone(), forms).prop_map(|(number, revision, form)| FormStep::Correct { revision, submission: submission(form) }.on(ppwp(), station(number))),
        2 => (stations.clone(), revisions.clone()).prop_map(move |(number, revision)| FormStep::Hold { revision, reason: reason() }.on(ppwp(), station(number))),
        2 => (stations, revisions).prop_map(move |(number, revision)| FormStep::Release { revision, reason: reason() }.on(ppwp(), station(number))),
        1 => Just(Command::Mark),
        1 => Just(Command::AllocateNode),
    ]
}

fn any_item() -> impl Strategy<Value = Item> {
    let request = (0..12_u8, 0..2_u8).prop_map(|(key, fingerprint)| sample::request(key, fingerprint));
    (proptest::option::weighted(0.8, request), command())
        .prop_map(|(request, command)| Item { request, command })
}

/// Arbitrary proposals to apply after those of `founding`.
pub(crate) fn proposals() -> impl Strategy<Value = Vec<Proposal>> {
    proptest::collection::vec(proptest::collection::vec(any_item(), 1..5), 1..25)
        .prop_map(|entries| (0..).zip(entries).map(|(number, items)| proposal(100 + number, items)).collect())
}

/// A feature level that this build does not support. It stands for the level that a later release would add.
pub(crate) const LEVEL_NEXT: u32 = tally::LEVEL_NEWEST + 1;

/// The feature levels of a release that knows `LEVEL_NEXT`.
pub(crate) const LEVELS_NEXT: tally::Levels = tally::Levels { newest: LEVEL_NEXT, ..tally::Levels::KNOWN };

/// A proposal that raises the feature level step by step to `LEVEL_NEXT`.
pub(crate) fn raise_level(number: u64) -> Proposal {
    let levels = tally::Levels::KNOWN.oldest + 1..=LEVEL_NEXT;
    sample::proposal(
        Principal::Operator,
        number,
        levels.map(|level| item(Command::RaiseLevel { level })).collect(),
    )
}

/// Wraps the proposals in log entries, starting at index `first`.
pub(crate) fn entries(first: u64, proposals: &[Proposal]) -> Vec<LogEntry> {
    let entry = |(index, proposal): (u64, &Proposal)| LogEntry {
        id: LogId { term: 3, index },
        payload: Payload::Proposal(codec::encode_proposal(proposal)),
    };
    (first..).zip(proposals).map(entry).collect()
}

/// One report for each of the first `count` stations.
pub(crate) fn reports(count: u64) -> Vec<Proposal> {
    let report = |number: u64| {
        let votes = [u32::try_from(number).unwrap() + 10, 40, 7];
        FormStep::Report { submission: submission(form(votes, 2)) }.on(ppwp(), station(number))
    };
    (0..count).map(|number| proposal(50 + number, vec![item(report(number))])).collect()
}

/// A proposal with `Command::Mark`. Applying it records the state hash at that index (a `HashPoint`).
pub(crate) fn mark(number: u64) -> Proposal {
    sample::proposal(Principal::System, 1_000 + number, vec![item(Command::Mark)])
}

pub(crate) fn accounts(count: usize) -> Proposal {
    let account = |number: usize| AccountDefinition {
        credential: NewCredential::Password("$argon2id$".to_owned()),
        ..sample::account_definition(&format!("petugas.{number}"), Role::Auditor, "0")
    };
    let commands = (0..count).map(|number| item(Command::DefineAccounts(vec![account(number)])));
    sample::proposal(Principal::System, 2_000, commands.collect())
}

/// Applies all proposals in one batch.
pub(crate) fn apply<E: Engine>(machine: &Machine<E>, first: u64, proposals: &[Proposal]) {
    let answers = machine.apply(entries(first, proposals)).unwrap();
    assert_eq!(answers.len(), proposals.len());
}
