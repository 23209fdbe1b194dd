//! A log that an earlier release stored in the database `log/` moves to the segments, and loses nothing in a crash.

use store::engine::{Batch, Disk, Engine as _, OpenMode, Reader as _};
use store::fsck::fsck_on;
use store::{LogEntry, MemoryDisk, StoreError, Vote, create_on, open_on};
use tally::ids::unhex;

use crate::crashes::{at_every_step, driven};
use crate::fixture::IDENTITY;
use crate::log::entry;

const VOTE: Vote = Vote { term: 300, node: 2, committed: true };
/// [`VOTE`] as the database has it.
const VOTE_FRAME: &[u8] = b"41dc1ffb66fb2c010201";
/// The file `SYNCED` of a log without segments.
const MARK: &[u8] = b"0009414a32733700000000";

pub(crate) fn key(index: u64) -> Vec<u8> {
    [&[1_u8][..], &index.to_be_bytes()].concat()
}

pub(crate) fn change_database(disk: &impl Disk, change: impl FnOnce(&mut Batch)) {
    let database = disk.open("log", OpenMode::Open).unwrap();
    let mut batch = Batch::new();
    change(&mut batch);
    database.write(&batch).unwrap();
    database.flush().unwrap();
}

/// Puts entries into the database of a closed store.
fn put(disk: &impl Disk, entries: &[LogEntry]) {
    change_database(disk, |batch| {
        for entry in entries {
            batch.put(key(entry.id.index), store::codec::encode_entry(entry));
        }
    });
}

/// Turns a closed store into one that has its whole log in the database.
pub(crate) fn without_segments(disk: &impl Disk, entries: &[LogEntry]) {
    disk.remove_tree("segments").unwrap();
    disk.write_whole("SYNCED", &unhex(MARK).unwrap()).unwrap();
    change_database(disk, |batch| batch.put([0, 3], unhex(VOTE_FRAME).unwrap()));
    put(disk, entries);
}

/// Enough entries for two groups of the copy.
fn entries() -> Vec<LogEntry> {
    (0..1_100).map(|index| entry(index, 1, 11)).collect()
}

/// A closed store with its first `in_database` entries in the database, and the others in segments.
fn stored(in_database: usize) -> MemoryDisk {
    let disk = MemoryDisk::new();
    let (log, machine) = create_on(&disk, &IDENTITY, driven()).unwrap();
    let all = entries();
    log.save_vote(VOTE, Box::new(drop)).unwrap();
    log.append(all[in_database..].to_vec(), Box::new(drop)).unwrap();
    drop((log, machine));
    if in_database == all.len() {
        without_segments(&disk, &all);
    } else {
        put(&disk, &all[..in_database]);
        // The segments have replaced this entry of an earlier term.
        put(&disk, &[entry(all[in_database].id.index, 0, 0)]);
    }
    disk
}

#[test]
fn log_moves_out_of_the_database_despite_a_power_loss_at_any_step() {
    let check = |disk: &MemoryDisk, step: u64| {
        assert!(fsck_on(disk).unwrap().sound(), "step {step}");
        let (log, _machine) = open_on(disk, None, driven()).unwrap();
        assert_eq!(log.read(0, u64::MAX, usize::MAX).unwrap(), entries(), "step {step}");
        assert_eq!(log.vote().unwrap(), Some(VOTE), "step {step}");
        let database = disk.database("log").unwrap();
        assert_eq!([&key(0)[..], &[0, 3]].map(|key| database.get(key).unwrap()), [None, None], "step {step}");
        // The emptied database must never pass for the log.
        let copy = disk.copy();
        copy.remove_tree("segments").unwrap();
        assert!(matches!(open_on(&copy, None, driven()), Err(StoreError::AcknowledgedLost { .. })));
    };
    for in_database in [3, entries().len()] {
        let steps =
            at_every_step(|| stored(in_database), |disk| open_on(disk, None, driven()).map(drop), check);
        assert!(steps >= 7, "only {steps} steps were found");
    }
}

#[test]
fn damaged_or_missing_entry_in_the_database_is_refused_before_the_move() {
    for in_database in [3, entries().len()] {
        let disk = stored(in_database);
        let segments = disk.list("segments").unwrap();
        let mut value = store::codec::encode_entry(&entries()[2]);
        *value.last_mut().unwrap() ^= 1;
        change_database(&disk, |batch| batch.put(key(2), value));
        assert!(matches!(open_on(&disk, None, driven()), Err(StoreError::Damaged { .. })));
        change_database(&disk, |batch| batch.delete(key(2)));
        assert!(matches!(open_on(&disk, None, driven()), Err(StoreError::LogBroken { index: 2, .. })));
        assert_eq!(disk.list("segments").unwrap(), segments);
    }
}
