//! Contract tests that every engine must pass.

use std::collections::BTreeMap;
use std::ops::ControlFlow;

use bytes::Bytes;
use proptest::prelude::*;

use super::{Batch, Direction, Disk, Engine, KeyRange, OpenMode, Reader, SortedRow};

type Rows = Vec<(Vec<u8>, Vec<u8>)>;

fn rows<R: Reader>(reader: &R, lower: &[u8], upper: &[u8], direction: Direction, limit: usize) -> Rows {
    let mut found = Vec::new();
    let mut visit = |key: &[u8], value: &[u8]| {
        found.push((key.to_vec(), value.to_vec()));
        if found.len() < limit { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
    };
    reader.scan(lower, upper, direction, &mut visit).unwrap();
    found
}

fn all<R: Reader>(reader: &R) -> Rows {
    rows(reader, &[], &[0xff; 8], Direction::Forward, usize::MAX)
}

fn batch(puts: &[(&[u8], &[u8])]) -> Batch {
    let mut batch = Batch::new();
    for (key, value) in puts {
        batch.put(*key, Bytes::copy_from_slice(value));
    }
    batch
}

/// Covers gets, scans in both directions, the order of changes within a batch, and range deletes.
fn gets_and_scans_return_written_rows<D: Disk>(disk: &D) {
    let engine = disk.open("database", OpenMode::Create).unwrap();
    assert_eq!(engine.get(b"a").unwrap(), None);
    engine.write(&batch(&[(b"a", b"1"), (b"b", b"2"), (b"c", b"3"), (b"d", b"4")])).unwrap();
    assert_eq!(engine.get(b"b").unwrap().as_deref(), Some(b"2".as_slice()));
    let found = |lower: &[u8], upper: &[u8], direction, limit| -> Vec<u8> {
        rows(&engine, lower, upper, direction, limit).into_iter().map(|(key, _)| key[0]).collect()
    };
    assert_eq!(found(b"b", b"d", Direction::Forward, 9), b"bc");
    assert_eq!(found(b"b", b"d", Direction::Reverse, 9), b"cb");
    assert_eq!(found(b"a", b"z", Direction::Reverse, 1), b"d");
    assert_eq!(found(b"d", b"b", Direction::Forward, 9), b"");
    let mut mixed = batch(&[(b"a", b"x")]);
    mixed.delete(b"a".as_slice());
    mixed.delete_range(b"b".as_slice(), b"d".as_slice());
    mixed.put(b"c".as_slice(), Bytes::from_static(b"new"));
    mixed.delete_range(b"z".as_slice(), b"a".as_slice());
    let before = engine.sequence();
    engine.write(&mixed).unwrap();
    assert!(engine.sequence() > before);
    assert_eq!(all(&engine), [(b"c".to_vec(), b"new".to_vec()), (b"d".to_vec(), b"4".to_vec())]);
}

/// A snapshot is unchanged by later overwrites and deletes, and stays readable after the engine is dropped.
fn snapshots_ignore_later_writes<D: Disk>(disk: &D) {
    let engine = disk.open("database", OpenMode::Create).unwrap();
    engine.write(&batch(&[(b"a", b"1"), (b"b", b"2")])).unwrap();
    let first = engine.snapshot();
    let mut change = batch(&[(b"a", b"9"), (b"c", b"3")]);
    change.delete(b"b".as_slice());
    engine.write(&change).unwrap();
    let second = engine.snapshot();
    engine.write(&batch(&[(b"a", b"10")])).unwrap();
    let expected = vec![(b"a".to_vec(), b"1".to_vec()), (b"b".to_vec(), b"2".to_vec())];
    assert_eq!(all(&first), expected);
    assert_eq!(second.get(b"a").unwrap().as_deref(), Some(b"9".as_slice()));
    assert_eq!(second.get(b"b").unwrap(), None);
    drop(second);
    engine.write(&batch(&[(b"a", b"11")])).unwrap();
    drop(engine);
    assert_eq!(all(&first), expected);
}

/// Durable writes survive a reopen, and the sequence number does not go back.
fn durable_rows_survive_reopen<D: Disk>(disk: &D) {
    let engine = disk.open("database", OpenMode::Create).unwrap();
    engine.write(&batch(&[(b"a", b"1")])).unwrap();
    engine.flush().unwrap();
    let sequence = engine.sequence();
    drop(engine);
    assert!(disk.open("database", OpenMode::Create).is_err(), "made once");
    let engine = disk.open("database", OpenMode::Open).unwrap();
    assert_eq!(engine.get(b"a").unwrap().as_deref(), Some(b"1".as_slice()));
    assert!(engine.sequence() >= sequence);
    assert!(disk.open("elsewhere", OpenMode::Open).is_err(), "never made by opening");
}

/// Ingested rows replace and delete stored ones, stay out of earlier snapshots, and survive a reopen.
fn ingested_rows_are_durable<D: Disk>(disk: &D) {
    let engine = disk.open("database", OpenMode::Create).unwrap();
    engine.write(&batch(&[(b"a", b"1"), (b"b", b"2")])).unwrap();
    engine.flush().unwrap();
    let before = engine.snapshot();
    let rows: [SortedRow<'_>; 3] = [(b"a", None), (b"b", Some(b"3")), (b"c", Some(b"4"))];
    engine.ingest(&mut rows.into_iter()).unwrap();
    engine.ingest(&mut std::iter::empty()).unwrap();
    assert_eq!(all(&before), [(b"a".to_vec(), b"1".to_vec()), (b"b".to_vec(), b"2".to_vec())]);
    drop((before, engine));
    let engine = disk.open("database", OpenMode::Open).unwrap();
    assert_eq!(all(&engine), [(b"b".to_vec(), b"3".to_vec()), (b"c".to_vec(), b"4".to_vec())]);
}

/// `scan_ranges` returns the same rows as a separate scan of each range. The test puts short and long runs of deleted
/// rows before, inside and after the ranges.
fn ranges_equal_single_scans<D: Disk>(disk: &D) {
    let engine = disk.open("database", OpenMode::Create).unwrap();
    let keys: Vec<[u8; 2]> = (0..2_000_u16).map(u16::to_be_bytes).collect();
    engine.ingest(&mut keys.iter().map(|key| (&key[..], Some(&key[..])))).unwrap();
    let deleted = [0..90, 100..400, 401..700, 750..760, 1_200..2_000].into_iter().flatten();
    engine.ingest(&mut deleted.map(|number| (&keys[number][..], None))).unwrap();
    let snapshot = engine.snapshot();
    for (width, gap) in [(0, 7), (1, 0), (3, 50), (10, 0), (150, 20), (333, 1), (1_999, 0)] {
        let firsts = (0..keys.len() - width).step_by(width + gap);
        let ranges: Vec<_> =
            firsts.map(|first| (keys[first].to_vec(), keys[first + width].to_vec())).collect();
        let mut found = Rows::new();
        snapshot.scan_ranges(&ranges, &mut |key, value| found.push((key.to_vec(), value.to_vec()))).unwrap();
        let single =
            |(lower, upper): &KeyRange| rows(&snapshot, lower, upper, Direction::Forward, usize::MAX);
        assert_eq!(found, ranges.iter().flat_map(single).collect::<Rows>(), "{width} keys, then {gap}");
    }
}

/// A checkpoint holds all earlier writes, flushed or not, and no later ones.
fn checkpoint_holds_exactly_the_earlier_writes<D: Disk>(disk: &D) {
    let engine = disk.open("database", OpenMode::Create).unwrap();
    engine.write(&batch(&[(b"a", b"1")])).unwrap();
    disk.make_directory("copies").unwrap();
    disk.checkpoint(&engine, "copies/one").unwrap();
    engine.write(&batch(&[(b"a", b"2"), (b"b", b"3")])).unwrap();
    let copy = disk.open("copies/one", OpenMode::ReadOnly).unwrap();
    assert_eq!(all(&copy), [(b"a".to_vec(), b"1".to_vec())]);
}

/// Covers replacing a file, partial reads and writes, renaming, copying, removal and the lock.
fn file_operations_follow_disk_contract<D: Disk>(disk: &D) {
    disk.write_whole("one", b"first").unwrap();
    disk.write_whole("one", b"second").unwrap();
    assert_eq!(disk.read("one").unwrap().as_deref(), Some(b"second".as_slice()));
    disk.make_directory("folder").unwrap();
    disk.write_at("folder/part", 0, b"abcdef").unwrap();
    disk.write_at("folder/part", 4, b"XYZ").unwrap();
    disk.sync_file("folder/part").unwrap();
    assert_eq!(disk.size("folder/part").unwrap(), 7);
    assert_eq!(disk.read_at("folder/part", 3, 100).unwrap(), b"dXYZ".as_slice());
    disk.duplicate("folder", "copy").unwrap();
    disk.rename("folder", "moved").unwrap();
    assert!(!disk.exists("folder").unwrap());
    assert_eq!(disk.list("moved").unwrap(), ["part"]);
    disk.remove_tree("moved").unwrap();
    disk.remove_tree("moved").unwrap();
    assert_eq!(disk.read("moved/part").unwrap(), None);
    assert_eq!(disk.read("copy/part").unwrap().as_deref(), Some(b"abcdXYZ".as_slice()));
    let held = disk.lock().unwrap();
    assert!(held.is_some());
    assert!(disk.lock().unwrap().is_none(), "one owner at a time");
    drop(held);
    assert!(disk.lock().unwrap().is_some());
}

#[derive(Clone, Debug)]
enum Step {
    Put(u8, u8),
    Delete(u8),
    DeleteRange(u8, u8),
    Snapshot,
}

fn step() -> impl Strategy<Value = Step> {
    prop_oneof![
        6 => (0..20_u8, any::<u8>()).prop_map(|(key, value)| Step::Put(key, value)),
        2 => (0..20_u8).prop_map(Step::Delete),
        1 => (0..20_u8, 0..20_u8).prop_map(|(first, end)| Step::DeleteRange(first, end)),
        2 => Just(Step::Snapshot),
    ]
}

/// After any sequence of changes, the database and each snapshot read like an ordered map.
fn random_history_matches_ordered_map<D: Disk>(disk: &D, steps: &[Step]) {
    let engine = disk.open("database", OpenMode::Create).unwrap();
    let mut model: BTreeMap<Vec<u8>, Vec<u8>> = BTreeMap::new();
    let mut snapshots = Vec::new();
    for step in steps {
        let mut batch = Batch::new();
        match *step {
            Step::Put(key, value) => {
                batch.put([key], vec![value]);
                model.insert(vec![key], vec![value]);
            }
            Step::Delete(key) => {
                batch.delete([key]);
                model.remove(&vec![key]);
            }
            Step::DeleteRange(first, end) => {
                batch.delete_range([first], [end]);
                model.retain(|key, _| key[0] < first || key[0] >= end);
            }
            Step::Snapshot => snapshots.push((engine.snapshot(), model.clone())),
        }
        engine.write(&batch).unwrap();
    }
    assert_eq!(all(&engine), model.into_iter().collect::<Rows>());
    for (snapshot, expected) in snapshots {
        assert_eq!(all(&snapshot), expected.into_iter().collect::<Rows>());
    }
}

/// Runs each check as a test on a fresh disk of each engine.
macro_rules! contract {
    ($($check:ident),* $(,)?) => {
        mod memory {
            $(#[test]
            fn $check() {
                super::$check(&crate::MemoryDisk::new());
            })*
        }

        #[cfg(feature = "rocks")]
        mod rocks {
            $(#[test]
            fn $check() {
                let directory = tempfile::tempdir().unwrap();
                super::$check(&crate::RocksDisk::new(directory.path()));
            })*
        }
    };
}

contract!(
    gets_and_scans_return_written_rows,
    snapshots_ignore_later_writes,
    durable_rows_survive_reopen,
    ingested_rows_are_durable,
    ranges_equal_single_scans,
    checkpoint_holds_exactly_the_earlier_writes,
    file_operations_follow_disk_contract,
);

proptest! {
    #![proptest_config(ProptestConfig { cases: 24, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn random_history_matches_ordered_map_on_both_engines(steps in proptest::collection::vec(step(), 0..60)) {
        random_history_matches_ordered_map(&crate::MemoryDisk::new(), &steps);
        #[cfg(feature = "rocks")]
        {
            let directory = tempfile::tempdir().unwrap();
            random_history_matches_ordered_map(&crate::RocksDisk::new(directory.path()), &steps);
        }
    }
}

#[test]
fn memory_disk_crash_loses_unsynced_writes() {
    let disk = super::memory_disk::MemoryDisk::new();
    let engine = disk.open("database", OpenMode::Create).unwrap();
    engine.write(&batch(&[(b"a", b"1")])).unwrap();
    engine.flush().unwrap();
    let mut lost = batch(&[(b"b", b"2")]);
    lost.delete(b"a".as_slice());
    engine.write(&lost).unwrap();
    disk.write_at("file", 0, b"lost").unwrap();
    disk.crash();
    assert_eq!(all(&engine), [(b"a".to_vec(), b"1".to_vec())]);
    assert_eq!(disk.read("file").unwrap(), None);
}

#[cfg(feature = "rocks")]
#[test]
fn ingest_preserves_live_table_despite_leftover_hard_link() {
    let directory = tempfile::tempdir().unwrap();
    let disk = super::rocks::RocksDisk::new(directory.path());
    let folder = directory.path().join("state");
    let ingest = |mode, key: &[u8]| {
        let engine = disk.open("state", mode).unwrap();
        engine.ingest(&mut std::iter::once((key, Some(key)))).unwrap();
    };
    ingest(OpenMode::Create, b"a");
    let table = disk.list("state").unwrap().into_iter().find(|name| name.contains(".sst")).unwrap();
    std::fs::hard_link(folder.join(table), folder.join(super::rocks::INCOMING)).unwrap();
    ingest(OpenMode::Open, b"b");
    let engine = disk.open("state", OpenMode::Open).unwrap();
    assert_eq!(all(&engine), [(b"a".to_vec(), b"a".to_vec()), (b"b".to_vec(), b"b".to_vec())]);
}

#[cfg(feature = "rocks")]
#[test]
fn flush_waits_while_compaction_is_behind() {
    // All databases of a process share the compaction threads, and `cargo test` runs other tests in this process.
    const ALONE: &str = "RAKIT_TEST_OWN_PROCESS";
    if std::env::var_os(ALONE).is_none() {
        let mut child = std::process::Command::new(std::env::current_exe().unwrap());
        child.args(["--exact", "engine::contract::flush_waits_while_compaction_is_behind"]).env(ALONE, "1");
        let printed = String::from_utf8(child.output().unwrap().stdout).unwrap();
        assert!(printed.contains(" 1 passed;"), "{printed}");
        return;
    }
    let directory = tempfile::tempdir().unwrap();
    let disk = super::rocks::RocksDisk::new(directory.path());
    let engine = disk.open("state", OpenMode::Create).unwrap();
    let flush = |value: u8| engine.ingest(&mut [(&b"key"[..], Some(&[value][..]))].into_iter()).unwrap();
    // Stop compaction.
    let mut threads = rocksdb::Env::new().unwrap();
    threads.set_background_threads(0);
    let runs_max = super::rocks_options::RUNS_MAX;
    let flushes = (0..runs_max * 2).take_while(|_| engine.wait_for_compaction(1).is_ok()).map(flush).count();
    // A few more than `runs_max` flushes succeed, because the first tables move from level 0 to empty deeper levels.
    assert!((0..7).contains(&(flushes - usize::from(runs_max))), "{flushes}");

    threads.set_background_threads(1);
    flush(u8::MAX);
    assert_eq!(engine.get(b"key").unwrap().unwrap(), [u8::MAX][..]);
    engine.wait_for_compaction(1).unwrap();
}
