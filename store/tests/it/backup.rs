//! Backup verification checks every row and reports each fault. Restore and recovery reproduce the vote count, under a
//! new epoch.

use bytes::Bytes;
use store::backup::{BackupDirectory, BackupSource, BatchEntry, LogBatch, LogLink, ObjectProgress};
use store::engine::{Disk, Engine};
use store::restore::{
    EpochPlan, INDEX_LEAP, Replay, RestorePoint, Survivor, TERM_LEAP, leap, recover, restore,
};
use store::{Identity, LogId, Machine, MemoryDisk, Options, RocksDisk, StoreError, create_on, open_on};
use tally::epoch::{EpochCause, EpochRecord, Omissions};
use tally::ids::{LogTime, NodeId, SessionId, hex};
use tally::query::StateQueries as _;

use crate::fixture::{
    IDENTITY, append, apply, entries, founded, founding, memory, ppwp, reports, rocks, station,
};
use crate::log_database::{change_database, key, without_segments};

const NEXT: Identity =
    Identity { cluster: [8; 16], epoch: 2, node: 1_004, incarnation: [3; 16], edge: false };

pub(crate) fn epoch_plan(cause: EpochCause, last: LogId) -> EpochPlan {
    let record = EpochRecord {
        cause,
        at: LogTime(5),
        cluster: IDENTITY.cluster,
        epoch: 1,
        node: NodeId(2),
        index: last.index,
        term: last.term,
        committed: last.index,
        hash: 0,
        given_up: vec![NodeId(1)],
        omitted: Omissions::default(),
    };
    let membership = Bytes::from_static(b"members");
    EpochPlan {
        identity: NEXT,
        name: "pulih".to_owned(),
        next_node: NodeId(1_005),
        membership,
        record,
        end_sessions: false,
        disabled: Vec::new(),
        withdrawals: Vec::new(),
    }
}

/// Fetches the missing bytes in small chunks. Returns the number of bytes fetched.
fn fetch<E: Engine, D: Disk>(from: &BackupSource<E>, to: &mut BackupDirectory<D>) -> u64 {
    let mut fetched_bytes = 0;
    for object in &from.manifest().objects {
        let ObjectProgress::Partly(mut offset) = to.placed(object).unwrap() else { continue };
        while offset < object.size {
            let chunk = from.read(&object.sha256, offset, 1_000).unwrap();
            to.write(object, offset, &chunk).unwrap();
            let length = u64::try_from(chunk.len()).unwrap();
            offset += length;
            fetched_bytes += length;
        }
        to.finish_object(object).unwrap();
    }
    assert_eq!(to.finish(from.manifest()).unwrap().sha256(), from.manifest().sha256());
    fetched_bytes
}

fn check_rows_and_epoch<E: Engine>(machine: &Machine<E>, last: LogId) {
    let view = machine.view();
    let ledger = view.ledger().unwrap();
    assert_eq!((ledger.cluster, ledger.epoch, ledger.name.as_str()), (NEXT.cluster, 2, "pulih"));
    assert_eq!(ledger.next_node, NodeId(1_005));
    assert!(view.tally(&ppwp(), station(3)).unwrap().is_some());
    assert!(view.account_named("admin").unwrap().is_some(), "accounts are kept");
    assert!(view.session(SessionId([1; 16])).unwrap().is_some(), "sessions are kept");
    let epochs = view.epochs().unwrap();
    assert_eq!(epochs.len(), 1);
    assert_eq!((epochs[0].0, epochs[0].1.index, epochs[0].1.cluster), (2, last.index, IDENTITY.cluster));
    assert_eq!(machine.recompute_hash().unwrap(), machine.state_hash());
    let position = LogId { term: last.term + TERM_LEAP, index: last.index + INDEX_LEAP };
    assert_eq!(machine.applied().id, Some(position));
    assert_eq!(machine.applied().membership.as_deref(), Some(b"members".as_slice()));
    assert!(machine.hash_points().is_empty());
}

fn round_trip<D: Disk>(source: &Machine<D::Engine>, [kept, scratch, target]: [D; 3]) {
    apply(source, 1, &founding());
    apply(source, 5, &reports(4));
    let mut directory = BackupDirectory::open_or_create(kept.clone()).unwrap();
    let whole = fetch(&source.build_backup().unwrap(), &mut directory);
    assert!(whole > 0);
    assert_eq!(fetch(&source.build_backup().unwrap(), &mut directory), 0, "nothing changed: nothing comes");
    drop(directory);

    let directory = BackupDirectory::open(kept).unwrap();
    let ids = directory.list().unwrap();
    assert_eq!(ids.len(), 1);
    let manifest = directory.manifest(&ids[0]).unwrap();
    assert_eq!((manifest.revisions, manifest.meta.hash), (4, source.state_hash().hash));
    assert_eq!(directory.faults(&manifest).unwrap(), []);
    let verified = directory.verify_rows(&manifest, &scratch).unwrap();
    assert_eq!((verified.sums.state, verified.sums.forms), (manifest.meta.hash, 4));

    let last = manifest.meta.applied.unwrap();
    let made = restore(&target, &directory, &verified, &epoch_plan(EpochCause::Restored, last)).unwrap();
    assert_eq!(made.sums.content, verified.sums.content, "the count is the same");
    assert_ne!(made.sums.state, verified.sums.state, "the ledger is not");
    let again = restore(&target, &directory, &verified, &epoch_plan(EpochCause::Restored, last));
    assert!(matches!(again, Err(StoreError::NotEmpty { .. })));

    let (log, machine) = open_on(&target, None, Options::default()).unwrap();
    assert_eq!((log.identity(), machine.identity()), (NEXT, NEXT));
    assert_eq!((log.state().purged, log.state().last), (Some(leap(last)), Some(leap(last))));
    assert_eq!(log.vote().unwrap().map(|vote| (vote.term, vote.committed)), Some((leap(last).term, false)));
    assert_eq!(log.committed().unwrap(), Some(leap(last)));
    check_rows_and_epoch(&machine, last);
}

#[test]
fn restore_can_revoke_sessions() {
    let (_disk, (_log, source)) = founded();
    let mut directory = BackupDirectory::open_or_create(MemoryDisk::new()).unwrap();
    let backup = source.build_backup().unwrap();
    fetch(&backup, &mut directory);
    let verified = directory.verify_rows(backup.manifest(), &MemoryDisk::new()).unwrap();
    let plan = epoch_plan(EpochCause::Restored, backup.manifest().meta.applied.unwrap());
    let target = MemoryDisk::new();
    let made = restore(&target, &directory, &verified, &EpochPlan { end_sessions: true, ..plan }).unwrap();
    assert_eq!(made.sums.content, verified.sums.content);

    let (_log, machine) = open_on(&target, None, Options::default()).unwrap();
    assert_eq!(machine.recompute_hash().unwrap(), machine.state_hash());
    assert!(machine.view().session(SessionId([1; 16])).unwrap().is_none());
    let [before, after] =
        [&source, &machine].map(|state| state.view().account_named("admin").unwrap().unwrap());
    assert!(after.sessions_after > before.sessions_after && after.password_hash == before.password_hash);
}

#[test]
fn backup_restores_as_new_cluster_in_memory() {
    let (_disk, (_log, source)) = memory();
    round_trip(&source, [MemoryDisk::new(), MemoryDisk::new(), MemoryDisk::new()]);
}

#[test]
fn backup_restores_as_new_cluster_on_disk() {
    let (_place, (_log, source)) = rocks();
    let place = tempfile::tempdir().unwrap();
    round_trip(&source, ["kept", "scratch", "target"].map(|name| RocksDisk::new(&place.path().join(name))));
}

#[test]
fn interrupted_backup_resumes_at_its_offset() {
    let (_disk, (_log, source)) = founded();
    let kept = MemoryDisk::new();
    let from = source.build_backup().unwrap();
    let object = from.manifest().objects[0].clone();
    let mut directory = BackupDirectory::open_or_create(kept.clone()).unwrap();
    assert!(matches!(BackupDirectory::open_or_create(kept.clone()), Err(StoreError::Locked { .. })));
    directory.write(&object, 0, &from.read(&object.sha256, 0, 100).unwrap()).unwrap();
    assert!(directory.write(&object, 200, b"a hole before it").is_err());
    assert!(directory.write(&object, object.size, b"beyond the end").is_err());
    assert!(directory.finish(from.manifest()).is_err(), "no manifest before its objects");
    drop(directory);
    assert_eq!(BackupDirectory::open(kept.clone()).unwrap().list().unwrap(), [""; 0]);
    let mut directory = BackupDirectory::open_or_create(kept).unwrap();
    assert_eq!(directory.placed(&object).unwrap(), ObjectProgress::Partly(100));
    assert_eq!(fetch(&from, &mut directory), from.manifest().size() - 100);
    assert_eq!(directory.list().unwrap(), [from.manifest().id.as_str()]);
}

/// Flips one byte in each file of a backup. Verification must detect the damage and name the file.
#[test]
fn backup_verification_identifies_the_damaged_file() {
    let (_place, (_log, source)) = rocks();
    apply(&source, 1, &founding());
    let place = tempfile::tempdir().unwrap();
    let kept = RocksDisk::new(place.path());
    let from = source.build_backup().unwrap();
    fetch(&from, &mut BackupDirectory::open_or_create(kept.clone()).unwrap());
    let id = &from.manifest().id;
    let mut files =
        vec!["FORMAT".to_owned(), format!("backups/{id}.manifest"), format!("backups/{id}.sha256")];
    for object in &from.manifest().objects {
        let name = hex(&object.sha256);
        files.push(format!("objects/{}/{name}", &name[..2]));
    }
    assert!(files.len() > 5);
    for file in files {
        let size = kept.size(&file).unwrap();
        if size == 0 {
            continue;
        }
        let good = kept.read_at(&file, size / 2, 1).unwrap();
        kept.write_at(&file, size / 2, &[good[0] ^ 4]).unwrap();
        let found = BackupDirectory::open(kept.clone())
            .and_then(|directory| Ok((directory.manifest(id)?, directory)))
            .and_then(|(manifest, directory)| directory.faults(&manifest));
        match found {
            Ok(faults) => assert_eq!(faults.iter().map(|fault| &fault.file).collect::<Vec<_>>(), [&file]),
            Err(error) => assert!(error.to_string().contains(&file), "{file}: {error}"),
        }
        kept.write_at(&file, size / 2, &good).unwrap();
    }
    // The next backup repairs the damage by fetching that object again.
    let object = &from.manifest().objects[0];
    let path = format!("objects/{}/{}", &hex(&object.sha256)[..2], hex(&object.sha256));
    kept.write_at(&path, 0, b"?").unwrap();
    assert_eq!(fetch(&from, &mut BackupDirectory::open_or_create(kept.clone()).unwrap()), object.size);
    let directory = BackupDirectory::open(kept).unwrap();
    assert_eq!(directory.faults(&directory.manifest(id).unwrap()).unwrap(), []);
}

#[test]
fn pruning_keeps_all_objects_while_a_kept_manifest_is_unreadable() {
    let (_disk, (_log, source)) = founded();
    let place = tempfile::tempdir().unwrap();
    let kept = RocksDisk::new(place.path());
    let mut directory = BackupDirectory::open_or_create(kept.clone()).unwrap();
    fetch(&source.build_backup().unwrap(), &mut directory);
    let old = directory.list().unwrap();
    let other = directory.manifest(&old[0]).unwrap().encode();
    apply(&source, 5, &reports(4));
    let new = source.build_backup().unwrap();
    fetch(&new, &mut directory);
    let [manifest, checksum] =
        ["manifest", "sha256"].map(|end| format!("backups/{}.{end}", new.manifest().id));

    // Reading a directory fails, also for root.
    kept.rename(&manifest, "backups/aside").unwrap();
    kept.make_directory(&manifest).unwrap();
    assert_eq!(directory.remove(&old).unwrap(), None);
    assert_eq!(directory.list().unwrap(), [new.manifest().id.as_str()]);
    kept.remove_tree(&manifest).unwrap();
    for wrong in [&b"rusak"[..], &other[..]] {
        kept.write_whole(&manifest, wrong).unwrap();
        assert_eq!(directory.remove(&[]).unwrap(), None);
    }

    kept.rename("backups/aside", &manifest).unwrap();
    kept.write_whole(&checksum, b"rusak").unwrap();
    assert!(directory.remove(&[]).unwrap() > Some(0), "a manifest that decodes lists the needed objects");
    assert_eq!(directory.faults(new.manifest()).unwrap(), []);
}

/// Tests recovery from a stopped node. Its flushed state includes the first `applied` entries; the rest are only in its
/// log.
fn check_recovery<D: Disk>(disk: &D, target: &D, identity: &Identity, applied: usize) {
    let (log, machine) = create_on(disk, identity, Options::default()).unwrap();
    let all: Vec<_> = founding().into_iter().chain(reports(6)).collect();
    let entries = entries(1, &all);
    append(&log, &entries);
    log.save_committed(Some(entries[5].id)).unwrap();
    machine.apply(entries[..applied].to_vec()).unwrap();
    machine.flush().unwrap();
    let served = Survivor::examine(disk.clone()).map(drop).unwrap_err();
    assert!(matches!(served, StoreError::Locked { .. }), "a node that runs is left alone");
    drop((log, machine));

    let survivor = Survivor::examine(disk.clone()).unwrap();
    let report = survivor.report().clone();
    let last = entries.last().unwrap().id;
    assert_eq!(report.faults, [""; 0]);
    let flushed = applied.checked_sub(1).map(|place| entries[place].id);
    assert_eq!((report.applied, report.last), (flushed.unwrap_or_default(), last));
    assert_eq!((report.committed, report.name.as_str()), (entries[5].id, "Pemilu 2024"));
    assert_eq!(report.next_node, NodeId(4));
    let made = recover(target, &survivor, &epoch_plan(EpochCause::Recovered, last), u64::MAX).unwrap();
    assert_eq!(made.sums.forms, 6, "what was only in the log is there");
    assert_eq!(Survivor::examine(target.clone()).unwrap().report().last, leap(last));
    drop(survivor);
    let (_log, machine) = open_on(target, None, Options::default()).unwrap();
    check_rows_and_epoch(&machine, last);
    drop(machine);
    let (_log, before) = open_on(disk, None, Options::default()).unwrap();
    assert_eq!(before.applied().id, flushed, "what it was made from is as it was");
}

/// Runs only on a real disk: an in-memory state has no files that recovery could copy.
#[test]
fn recovery_replays_the_whole_log_of_a_surviving_node() {
    let place = tempfile::tempdir().unwrap();
    let disk = |name: &str| RocksDisk::new(&place.path().join(name));
    check_recovery(&disk("old"), &disk("new"), &IDENTITY, 4);
    // Recover from a node that stopped before the first flush of its state.
    check_recovery(&disk("young"), &disk("of young"), &IDENTITY, 0);
    // Recovery from an edge node works like recovery from any other node.
    check_recovery(&disk("edge"), &disk("of edge"), &Identity { edge: true, ..IDENTITY }, 4);
}

#[test]
fn backups_with_same_id_are_both_kept() {
    let (_disk, (_log, machine)) = founded();
    let source = machine.build_backup().unwrap();
    let mut directory = BackupDirectory::open_or_create(MemoryDisk::new()).unwrap();
    fetch(&source, &mut directory);
    let id = &source.manifest().id;
    let mut other = source.manifest().clone();
    other.node += 1;
    for _ in 0..2 {
        assert_eq!(directory.finish(&other).unwrap().id, format!("{id}-002"));
    }
    assert_eq!(directory.list().unwrap(), [id.clone(), format!("{id}-002")]);
    assert_eq!(directory.manifest(id).unwrap().sha256(), source.manifest().sha256());
}

#[test]
fn recovery_uses_only_the_state_if_the_log_has_a_gap() {
    let place = tempfile::tempdir().unwrap();
    let disk = RocksDisk::new(&place.path().join("old"));
    let (log, machine) = create_on(&disk, &IDENTITY, Options::default()).unwrap();
    let all: Vec<_> = founding().into_iter().chain(reports(6)).collect();
    let entries = entries(1, &all);
    append(&log, &entries);
    machine.apply(entries[..4].to_vec()).unwrap();
    machine.flush().unwrap();
    drop((log, machine));
    without_segments(&disk, &entries);
    change_database(&disk, |batch| batch.delete(key(6)));
    let survivor = Survivor::examine(disk).unwrap();
    assert!(survivor.report().faults[0].contains("index 6"), "{:?}", survivor.report());
    let target = RocksDisk::new(&place.path().join("new"));
    assert_eq!((survivor.report().state_only, survivor.report().last), (true, entries[3].id));
    let made =
        recover(&target, &survivor, &epoch_plan(EpochCause::Recovered, entries[3].id), u64::MAX).unwrap();
    assert_eq!(made.position, leap(entries[3].id));
    open_on(&target, None, Options::default()).unwrap();
}

#[test]
fn log_detects_deleted_files_while_open() {
    for deleted in ["log", "segments", "IDENTITY"] {
        let place = tempfile::tempdir().unwrap();
        let disk = RocksDisk::new(place.path());
        let (log, _machine) = create_on(&disk, &IDENTITY, Options::default()).unwrap();
        append(&log, &entries(1, &founding()));
        assert_eq!(log.missing_file().unwrap(), None);
        // Retry, because the open database may create a file while its directory is being removed.
        assert!((0..10).any(|_| disk.remove_tree(deleted).is_ok()));
        assert!(log.missing_file().unwrap().unwrap().starts_with(deleted));
    }
}

#[test]
fn log_batch_matches_golden_bytes() {
    let batch = LogBatch {
        cluster: [0x11; 16],
        epoch: 2,
        previous: LogLink { id: LogId { term: 7, index: 1_000 }, fingerprint: Some(5), chain: None },
        log_time: LogTime(9),
        entries: vec![
            BatchEntry { term: 7, payload: store::Payload::Blank, state_hash: None },
            BatchEntry {
                term: 7,
                payload: store::Payload::Proposal(Bytes::from_static(b"ab")),
                state_hash: Some(6),
            },
            BatchEntry {
                term: 8,
                payload: store::Payload::Membership(Bytes::from_static(b"c")),
                state_hash: None,
            },
        ],
    };
    assert_eq!(hex(&batch.encode()), include_str!("../golden/log-batch-v1.hex").trim());
    assert_eq!(LogBatch::decode(&batch.encode()), Ok(batch));
}

#[test]
fn log_batch_has_only_applied_entries_and_shows_where_it_cannot_continue() {
    let (_disk, (log, machine)) = memory();
    let all = entries(1, &[founding(), reports(4)].concat());
    append(&log, &all);
    machine.apply(all[..6].to_vec()).unwrap();
    let read = |after| {
        let batch = LogBatch::read(&log, &machine, after).unwrap();
        (batch.previous.id.index, batch.entries.len())
    };
    assert_eq!([0, 2, 6, 7, u64::MAX].map(read), [(0, 6), (2, 4), (6, 0), (6, 0), (6, 0)]);
    log.purge(all[2].id).unwrap();
    assert_eq!([1, 3, 4].map(read), [(3, 0), (3, 3), (4, 2)]);

    // The state is ahead of a log that holds other entries, as after the installation of a snapshot.
    let later = store::LogEntry { id: LogId { term: 4, index: 7 }, payload: store::Payload::Blank };
    machine.apply(vec![later]).unwrap();
    assert_eq!(read(6), (7, 0));
}

#[test]
fn replay_refuses_a_log_of_another_history() {
    let (_disk, (log, machine)) = memory();
    let all = entries(1, &[founding(), reports(4)].concat());
    append(&log, &all);
    machine.apply(all[..5].to_vec()).unwrap();
    let mut directory = BackupDirectory::open_or_create(MemoryDisk::new()).unwrap();
    let backup = machine.build_backup().unwrap();
    fetch(&backup, &mut directory);
    let verified = directory.verify_rows(backup.manifest(), &MemoryDisk::new()).unwrap();
    machine.apply(all[5..].to_vec()).unwrap();
    let replay = |change: fn(&mut LogBatch)| {
        let mut batch = LogBatch::read(&log, &machine, 3).unwrap();
        change(&mut batch);
        let mut replay = Replay::begin(&directory, &verified, &MemoryDisk::new(), RestorePoint::Newest)?;
        replay.apply(&batch)?;
        replay.finish().map(|state| (state.last.index, state.sums.state))
    };
    assert_eq!(replay(|_| {}).unwrap(), (8, machine.state_hash().hash));
    let changes: [fn(&mut LogBatch); 4] = [
        |batch| batch.epoch = 2,
        |batch| batch.previous.id.index = 6,
        |batch| batch.entries[1].term = 2,
        |batch| batch.entries[3].payload = store::Payload::Blank,
    ];
    for change in changes {
        assert!(matches!(replay(change), Err(StoreError::BackupRefused(_))));
    }
}
