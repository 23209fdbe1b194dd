//! Snapshots: building, transfer to another node, installation, retention, and refusal of damaged or foreign ones.

use store::engine::Disk;
use store::{Identity, Machine, Manifest, MemoryDisk, Options, RocksDisk, StoreError, create_on, open_on};

use tally::command::{Command, Principal, Proposal};
use tally::log::{LOG_LEVEL, LogCommand};
use tally::query::StateQueries as _;
use tally::sample::{item, proposal};

use crate::fixture::{IDENTITY, apply, founded, founding, memory, ppwp, reports, rocks, station, transfer};

const OTHER: Identity = Identity { cluster: [7; 16], epoch: 1, node: 3, incarnation: [8; 16], edge: false };

fn wire(manifest: &Manifest) -> Manifest {
    Manifest::decode(&manifest.encode()).unwrap()
}

/// `closes` must be true if this kind of disk detects when a replaced database has no readers left. Only such a disk
/// removes the replaced database without a restart.
fn round_trip<D: Disk>(source: &Machine<D::Engine>, disk: &D, closes: bool) {
    apply(source, 1, &founding());
    apply(source, 5, &reports(4));
    let built = source.build_snapshot().unwrap();
    assert_eq!(built.manifest().meta.applied, source.applied().id);
    assert_eq!(built.manifest().meta.hash, source.state_hash().hash);
    assert_eq!(built.manifest().meta.level, 1);
    assert_eq!(
        source.build_snapshot().unwrap().manifest(),
        built.manifest(),
        "nothing changed: the same one"
    );
    apply(source, 9, &reports(6)[4..]);

    let (log, machine) = create_on(disk, &OTHER, Options::default()).unwrap();
    let old_view = machine.view();
    let mut receiving = machine.receive_snapshot(wire(built.manifest())).unwrap();
    transfer(&built, &mut receiving).unwrap();
    let received = receiving.finish().unwrap();
    assert_eq!(machine.applied().id, None, "nothing is installed yet");
    let concurrent = machine.receive_snapshot(wire(built.manifest())).map(|_| ());
    assert!(
        matches!(concurrent, Err(StoreError::SnapshotRefused(_))),
        "it would take the files away: {concurrent:?}"
    );
    let applied = machine.install_snapshot(received).unwrap();
    assert_eq!(applied.id, built.manifest().meta.applied);
    assert_eq!(old_view.index(), 0, "views from before stay");
    assert_eq!(machine.state_hash().hash, built.manifest().meta.hash);
    assert_eq!(machine.recompute_hash().unwrap(), machine.state_hash());
    assert_eq!(machine.persisted_applied(), applied.id);
    assert_eq!(machine.current_snapshot().unwrap().manifest(), built.manifest(), "it can be sent on");
    apply(&machine, 9, &reports(6)[4..]);
    assert_eq!(machine.state_hash(), source.state_hash());
    let states = || disk.list("").unwrap().iter().filter(|name| name.starts_with("state-")).count();
    machine.flush().unwrap();
    assert_eq!(states(), 2, "a view of the old one lives");
    drop(old_view);
    machine.flush().unwrap();
    assert_eq!(states(), if closes { 1 } else { 2 });
    drop((log, machine));

    let (_log, machine) = open_on(disk, None, Options::default()).unwrap();
    assert_eq!(machine.identity(), OTHER, "the sender's identity does not come with its state");
    assert_eq!(machine.state_hash(), source.state_hash());
    assert!(machine.view().tally(&ppwp(), station(5)).unwrap().is_some());
    assert_eq!(states(), 1);
}

#[test]
fn snapshot_installs_on_another_node_in_memory() {
    let (_disk, (_log, source)) = memory();
    round_trip(&source, &MemoryDisk::new(), false);
}

#[test]
fn snapshot_installs_on_another_node_on_disk() {
    let (_place, (_log, source)) = rocks();
    let directory = tempfile::tempdir().unwrap();
    round_trip(&source, &RocksDisk::new(directory.path()), true);
}

#[test]
fn interrupted_snapshot_transfer_resumes_at_its_offset() {
    let (_disk, (_log, source)) = founded();
    let built = source.build_snapshot().unwrap();
    let target = MemoryDisk::new();
    let (_target_log, machine) = create_on(&target, &OTHER, Options::default()).unwrap();
    let file = built.manifest().files[0].clone();
    let mut receiving = machine.receive_snapshot(wire(built.manifest())).unwrap();
    receiving.write(&file.name, 0, &built.read(&file.name, 0, 100).unwrap()).unwrap();
    assert!(receiving.write(&file.name, 200, b"a hole before it").is_err());
    assert!(receiving.write(&file.name, file.size, b"beyond the end").is_err());
    assert!(receiving.write("../../CURRENT", 0, b"x").is_err());
    drop(receiving);
    let mut receiving = machine.receive_snapshot(wire(built.manifest())).unwrap();
    assert_eq!(receiving.offset(&file.name).unwrap(), 100);
    transfer(&built, &mut receiving).unwrap();
    machine.install_snapshot(receiving.finish().unwrap()).unwrap();
    assert_eq!(machine.state_hash(), source.state_hash());
}

#[test]
fn received_file_is_fetched_again_after_a_failed_flush() {
    const MIB: u64 = 1024 * 1024;
    let (_disk, (_log, source)) = founded();
    let mut manifest = source.build_snapshot().unwrap().manifest().clone();
    manifest.files[0].size = 10 * MIB;
    let name = manifest.files[0].name.clone();
    let chunk = vec![7; 1024 * 1024];
    let path = format!("staging/{}/state/{name}", manifest.id);
    let target = MemoryDisk::new();
    let (_target_log, machine) = create_on(&target, &OTHER, Options::default()).unwrap();
    let mut receiving = machine.receive_snapshot(manifest).unwrap();
    let durable_mib = (0..10).map(|number| {
        receiving.write(&name, number * MIB, &chunk).unwrap();
        target.copy().size(&path).unwrap_or(0) / MIB
    });
    assert_eq!(durable_mib.collect::<Vec<_>>(), [0, 0, 0, 4, 4, 4, 4, 8, 8, 10]);

    target.fail_next_file_sync("staging/");
    let written = receiving.write(&name, 9 * MIB, &chunk);
    assert!(matches!(written, Err(StoreError::FlushFailed { .. })), "{written:?}");
    assert_eq!(receiving.offset(&name).unwrap(), 0);
}

#[test]
fn snapshot_file_with_flipped_byte_is_fetched_again() {
    let (_place, (_log, source)) = rocks();
    apply(&source, 1, &founding());
    let built = source.build_snapshot().unwrap();
    let directory = tempfile::tempdir().unwrap();
    let disk = RocksDisk::new(directory.path());
    let (_target_log, machine) = create_on(&disk, &OTHER, Options::default()).unwrap();
    let mut receiving = machine.receive_snapshot(wire(built.manifest())).unwrap();
    transfer(&built, &mut receiving).unwrap();
    let largest = built.manifest().files.iter().max_by_key(|file| file.size).unwrap();
    let byte = built.read(&largest.name, 10, 1).unwrap()[0] ^ 1;
    receiving.write(&largest.name, 10, &[byte]).unwrap();
    let refused = receiving.finish().map(|_| ()).unwrap_err();
    assert!(matches!(refused, StoreError::SnapshotRefused(_)), "{refused}");
    let mut receiving = machine.receive_snapshot(wire(built.manifest())).unwrap();
    assert_eq!(receiving.offset(&largest.name).unwrap(), 0, "the broken file is gone");
    transfer(&built, &mut receiving).unwrap();
    machine.install_snapshot(receiving.finish().unwrap()).unwrap();
    assert_eq!(machine.state_hash(), source.state_hash());
}

#[test]
fn foreign_or_forged_snapshot_is_refused() {
    let (_disk, (_log, machine)) = founded();
    let good = machine.build_snapshot().unwrap().manifest().clone();
    let refused = |change: fn(&mut Manifest)| {
        let mut manifest = good.clone();
        change(&mut manifest);
        let refused = machine.receive_snapshot(manifest).map(|_| ());
        matches!(refused, Err(StoreError::SnapshotRefused(_) | StoreError::LevelNewer { found: 99, .. }))
    };
    assert!(refused(|manifest| manifest.meta.cluster = [1; 16]));
    assert!(refused(|manifest| manifest.meta.epoch = 2));
    assert!(refused(|manifest| manifest.meta.level = 99));
    assert!(refused(|manifest| manifest.files[0].name = "../CURRENT".to_owned()));
    assert!(refused(|manifest| manifest.id = "..".to_owned()));
    // The files are intact, but the manifest's state hash does not match their rows.
    let mut manifest = good.clone();
    manifest.meta.hash ^= 1;
    manifest.id.push_str("-forged");
    let handle = machine.current_snapshot().unwrap();
    let mut receiving = machine.receive_snapshot(manifest).unwrap();
    transfer(&handle, &mut receiving).unwrap();
    assert!(matches!(receiving.finish().map(|_| ()), Err(StoreError::SnapshotRefused(_))));
}

#[test]
fn snapshots_older_than_the_newest_two_are_deleted_unless_in_use() {
    let (disk, (log, machine)) = founded();
    let first = machine.build_snapshot().unwrap();
    for number in 0..3 {
        apply(&machine, 5 + number, &reports(4)[usize::try_from(number).unwrap()..][..1]);
        machine.build_snapshot().unwrap();
    }
    assert_eq!(disk.list("snapshots").unwrap().len(), 3, "the first is still held");
    assert!(first.read(&first.manifest().files[0].name, 0, 10).is_ok());
    drop(first);
    apply(&machine, 8, &reports(4)[3..]);
    machine.build_snapshot().unwrap();
    assert_eq!(disk.list("snapshots").unwrap().len(), 2);
    drop((log, machine));
    disk.write_whole("snapshots/unfinished/state/rows.sst", b"half").unwrap();
    let (_log, machine) = open_on(
        &disk,
        Some(&store::ExpectedIdentity { cluster: IDENTITY.cluster, node: 2 }),
        Options::default(),
    )
    .unwrap();
    assert_eq!(disk.list("snapshots").unwrap().len(), 2, "what was not whole is gone");
    assert_eq!(machine.current_snapshot().unwrap().manifest().meta.applied.unwrap().index, 8);
}

#[test]
fn newest_snapshot_is_reused_if_it_includes_the_requested_entry() {
    let (_disk, (_log, machine)) = founded();
    let first = machine.build_snapshot().unwrap();
    apply(&machine, 5, &reports(4));
    let held = machine.snapshot_through(first.manifest().meta.applied.unwrap()).unwrap();
    assert_eq!(held.manifest(), first.manifest(), "the one that is there has it");
    let last = machine.applied().id.unwrap();
    assert_eq!(machine.snapshot_through(last).unwrap().manifest().meta.applied, Some(last));
    assert_eq!(machine.current_snapshot().unwrap().manifest().meta.applied, Some(last));
}

#[test]
fn snapshot_without_a_form_of_this_node_is_refused() {
    let keeping_a_log = |reports: &[Proposal]| {
        let machine = create_on(&MemoryDisk::new(), &OTHER, Options::default()).unwrap().1;
        let raises = (2..=LOG_LEVEL).map(|level| item(Command::RaiseLevel { level })).collect();
        let extend = vec![item(Command::Log(LogCommand::Extend))];
        apply(&machine, 1, &founding());
        apply(
            &machine,
            5,
            &[proposal(Principal::Operator, 5, raises), proposal(Principal::System, 6, extend)],
        );
        apply(&machine, 7, reports);
        machine
    };
    let receive = |own: &[Proposal], leaders: &[Proposal]| {
        let built = keeping_a_log(leaders).build_snapshot().unwrap();
        let mut receiving = keeping_a_log(own).receive_snapshot(wire(built.manifest())).unwrap();
        transfer(&built, &mut receiving).unwrap();
        receiving.finish().map(drop)
    };
    let all = reports(6);
    receive(&all[..2], &all).unwrap();
    receive(&all, &all[..2]).unwrap();
    let without_second = [&all[..1], &all[2..]].concat();
    let refused = receive(&all[..2], &without_second);
    assert!(matches!(refused, Err(StoreError::HistoryDiffers { index: 8, .. })), "{refused:?}");
}
