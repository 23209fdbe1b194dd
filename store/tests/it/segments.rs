//! The log's segments: a torn tail is discarded, lost data causes an error, and disk usage stays bounded.

use store::engine::Disk as _;
use store::engine::disk::Space;
use store::fsck::fsck_on;
use store::{
    Flusher, Log, LogEntry, LogId, MemoryDisk, MemoryEngine, Options, StoreError, create_on, open_on,
};

use crate::fixture::IDENTITY;
use crate::log::entry;
use crate::steps::StepDisk;

const SEGMENT_BYTES: u32 = 4_096;
/// Enough entries to fill three segments and part of a fourth.
const ENTRIES: u64 = 40;

fn options() -> Options {
    Options { flusher: Flusher::Driven, segment_bytes: SEGMENT_BYTES, ..Options::default() }
}

fn entries(indexes: std::ops::Range<u64>) -> Vec<LogEntry> {
    // The size is odd, so `entry` builds membership entries. The store does not decode their payload.
    indexes.map(|index| entry(index, 1, 281)).collect()
}

/// Appends the entries, with a separate flush for each one.
fn append(log: &Log<MemoryEngine>, indexes: std::ops::Range<u64>) {
    for entry in entries(indexes) {
        log.append(vec![entry], Box::new(drop)).unwrap();
        log.drive();
    }
}

fn filled() -> (MemoryDisk, Log<MemoryEngine>) {
    let disk = MemoryDisk::new();
    let (log, _machine) = create_on(&disk, &IDENTITY, options()).unwrap();
    append(&log, 0..ENTRIES);
    (disk, log)
}

fn files(disk: &MemoryDisk, prefix: &str) -> Vec<String> {
    let names = disk.list("segments").unwrap().into_iter().filter(|name| name.starts_with(prefix));
    names.map(|name| format!("segments/{name}")).collect()
}

fn read_all(disk: &MemoryDisk) -> Result<Vec<LogEntry>, StoreError> {
    open_on(disk, None, options())?.0.read(0, u64::MAX, usize::MAX)
}

#[test]
fn torn_final_write_is_always_discarded() {
    let (disk, log) = filled();
    let before = disk.copy();
    let last = files(&disk, "log-").pop().unwrap();
    append(&log, ENTRIES..ENTRIES + 1);
    let old = before.read(&last).unwrap().unwrap();
    let new = disk.read(&last).unwrap().unwrap();
    let changed: Vec<usize> = (0..old.len()).filter(|place| old[*place] != new[*place]).collect();
    assert!(changed.len() > 280);
    // The end of a write group (the data of one flush) may reach the disk before its start, so test a torn write in
    // both orders.
    for (place, front_first) in changed[1..].iter().flat_map(|place| [(*place, true), (*place, false)]) {
        let (front, back) = if front_first { (&new, &old) } else { (&old, &new) };
        let torn = before.copy();
        torn.write_whole(&last, &[&front[..place], &back[place..]].concat()).unwrap();
        assert_eq!(read_all(&torn).unwrap(), entries(0..ENTRIES), "at {place}");
        // Reopen the log and append a shorter entry, which overwrites only part of the torn write.
        let (log, machine) = open_on(&torn, None, options()).unwrap();
        log.append(vec![entry(ENTRIES, 2, 0)], Box::new(drop)).unwrap();
        drop((log, machine));
        assert_eq!(read_all(&torn).unwrap().pop(), Some(entry(ENTRIES, 2, 0)), "at {place}");
    }
}

#[test]
fn segment_corruption_is_either_detected_or_harmless() {
    let (disk, log) = filled();
    drop(log);
    let mut refused = 0;
    for file in files(&disk, "log-") {
        let bytes = disk.read(&file).unwrap().unwrap();
        for place in (0..bytes.len()).step_by(7) {
            let damaged = disk.copy();
            damaged.write_at(&file, u64::try_from(place).unwrap(), &[bytes[place] ^ 0x10]).unwrap();
            match read_all(&damaged) {
                Ok(found) => assert_eq!(found, entries(0..ENTRIES), "{file} at {place}"),
                Err(error) => {
                    assert!(error.to_string().contains("segments/log-"), "{file} at {place}: {error}");
                    refused += 1;
                }
            }
        }
    }
    assert!(refused > ENTRIES * 280 / 7, "{refused}");
}

#[test]
fn missing_segment_is_detected_on_read_and_by_fsck() {
    let (disk, log) = filled();
    drop(log);
    assert!(fsck_on(&disk).unwrap().checks.iter().all(|check| check.wrong == 0));
    let segments = files(&disk, "log-");
    assert_eq!(segments.len(), 4);
    for missing in segments.iter().map(String::as_str).chain(["segments"]) {
        let damaged = disk.copy();
        damaged.remove_tree(missing).unwrap();
        let error = read_all(&damaged).unwrap_err();
        assert!(error.to_string().contains("segments/"), "{missing}: {error}");
        let found = fsck_on(&damaged).map(|report| report.checks.iter().any(|check| check.wrong > 0));
        assert!(found.unwrap_or(true), "{missing}");
    }
}

#[test]
fn recycled_segments_never_return_old_entries() {
    let (disk, log) = filled();
    for end in (ENTRIES..1_000).step_by(20) {
        append(&log, end..end + 20);
        log.purge(LogId { term: 1, index: end }).unwrap();
        log.drive();
        assert!(files(&disk, "").len() <= 8, "{:?}", files(&disk, ""));
        assert_eq!(read_all(&disk.after_power_loss()).unwrap(), entries(end + 1..end + 20));
    }
}

#[test]
fn full_disk_keeps_at_most_one_spare_segment() {
    let (disk, log) = filled();
    disk.set_space(Space { free_bytes: 1 << 20, total_bytes: 1 << 40 });
    append(&log, ENTRIES..100);
    assert_eq!(files(&disk, "spare-"), Vec::<String>::new());
    log.purge(LogId { term: 1, index: 98 }).unwrap();
    log.drive();
    assert_eq!((files(&disk, "spare-").len(), files(&disk, "log-").len()), (1, 1));
    assert_eq!(read_all(&disk.after_power_loss()).unwrap(), entries(99..100));
}

#[test]
fn log_read_tolerates_concurrent_truncation() {
    let (disk, log) = filled();
    drop(log);
    let disk = StepDisk::new(disk);
    let (log, _machine) = open_on(&disk, None, options()).unwrap();
    let truncating = log.clone();
    disk.steps.before_scan(move || {
        truncating.truncate_after(None, Box::new(drop)).unwrap();
        truncating.drive();
    });
    assert_eq!(log.read(0, u64::MAX, usize::MAX).unwrap(), []);
}
