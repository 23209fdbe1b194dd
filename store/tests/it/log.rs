//! Compares the log with a plain list: on both engines, across restarts and power losses.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use parking_lot::Mutex;
use proptest::prelude::*;
use store::engine::{Disk, Engine};
use store::{
    Flusher, Log, LogEntry, LogId, MemoryDisk, Options, Payload, RocksDisk, StoreError, Vote, create_on,
    open_on,
};

use crate::fixture::{IDENTITY, append, flushed, memory, wait};
use crate::steps::StepDisk;

pub(crate) fn entry(index: u64, term: u64, size: usize) -> LogEntry {
    let payload = match size {
        0 => Payload::Blank,
        size if size % 2 == 0 => Payload::Proposal(vec![1; size].into()),
        size => Payload::Membership(vec![2; size].into()),
    };
    LogEntry { id: LogId { term, index }, payload }
}

#[derive(Clone, Debug)]
enum Step {
    Append(Vec<usize>),
    TruncateBy(u64),
    PurgeBy(u64),
    Vote(u64),
    Committed,
    Restart,
    Read(u64, u64, usize),
}

fn step() -> impl Strategy<Value = Step> {
    prop_oneof![
        5 => proptest::collection::vec(0..60_usize, 1..6).prop_map(Step::Append),
        1 => (0..6_u64).prop_map(Step::TruncateBy),
        1 => (0..6_u64).prop_map(Step::PurgeBy),
        1 => (0..9_u64).prop_map(Step::Vote),
        1 => Just(Step::Committed),
        1 => Just(Step::Restart),
        4 => (0..40_u64, 0..40_u64, 0..200_usize).prop_map(|(first, count, bytes)| Step::Read(first, count, bytes)),
    ]
}

#[derive(Default)]
struct Model {
    entries: BTreeMap<u64, LogEntry>,
    purged: Option<LogId>,
    last: Option<LogId>,
    vote: Option<Vote>,
    committed: Option<LogId>,
    term: u64,
}

impl Model {
    fn next(&self) -> u64 {
        self.last.map_or(0, |last| last.index + 1)
    }

    fn read(&self, first: u64, end: u64, bytes_max: usize) -> Vec<LogEntry> {
        let mut bytes = 0;
        let mut found = Vec::new();
        for entry in self.entries.range(first..end.max(first)).map(|(_, entry)| entry) {
            bytes += entry.payload.size();
            if bytes > bytes_max && !found.is_empty() {
                break;
            }
            found.push(entry.clone());
        }
        found
    }

    fn check<E: Engine>(&self, log: &Log<E>) {
        assert_eq!((log.state().purged, log.state().last), (self.purged, self.last));
        assert_eq!(log.vote().unwrap(), self.vote);
        assert_eq!(log.committed().unwrap(), self.committed);
        let all: Vec<LogEntry> = self.entries.values().cloned().collect();
        assert_eq!(log.read(0, u64::MAX, usize::MAX).unwrap(), all);
    }

    fn take<E: Engine>(&mut self, log: &Log<E>, step: &Step) {
        match step {
            Step::Append(sizes) => {
                let entries: Vec<LogEntry> =
                    (self.next()..).zip(sizes).map(|(index, size)| entry(index, self.term, *size)).collect();
                append(log, &entries);
                self.last = entries.last().map(|entry| entry.id);
                self.entries.extend(entries.into_iter().map(|entry| (entry.id.index, entry)));
            }
            Step::TruncateBy(count) => {
                let kept = self.next().saturating_sub(*count).checked_sub(1);
                let kept = kept.and_then(|index| self.entries.get(&index)).map(|entry| entry.id);
                let kept = kept.or(self.purged);
                let (callback, result) = flushed();
                let truncated = log.truncate_after(kept, callback);
                if kept != self.last && self.committed.map(|id| id.index) > kept.map(|id| id.index) {
                    assert!(matches!(truncated, Err(StoreError::HistoryDiffers { .. })), "{truncated:?}");
                    return;
                }
                truncated.unwrap();
                wait(&result);
                self.entries.retain(|index, _| kept.is_some_and(|kept| *index <= kept.index));
                self.last = kept;
                self.term += 1;
            }
            Step::PurgeBy(count) => {
                let first = self.purged.map_or(0, |purged| purged.index + 1);
                let index = first + count;
                let through =
                    self.entries.get(&index).map_or(LogId { term: self.term, index }, |entry| entry.id);
                log.purge(through).unwrap();
                self.purged = Some(through);
                self.entries.retain(|index, _| *index > through.index);
                if self.last.is_none_or(|last| last.index <= through.index) {
                    self.last = Some(through);
                }
            }
            Step::Vote(node) => {
                self.term += 1;
                let vote = Vote { term: self.term, node: *node, committed: false };
                let (callback, result) = flushed();
                log.save_vote(vote, callback).unwrap();
                wait(&result);
                self.vote = Some(vote);
            }
            Step::Committed => {
                log.save_committed(self.last).unwrap();
                self.committed = self.last;
            }
            Step::Restart => {}
            Step::Read(first, count, bytes) => {
                let found = log.read(*first, first + count, *bytes).unwrap();
                assert_eq!(found, self.read(*first, first + count, *bytes));
            }
        }
    }
}

fn history<D: Disk>(disk: &D, tail: usize, steps: &[Step]) {
    // `tail` selects how much the in-memory tail holds: almost nothing, a few entries, or all entries. Segments are
    // small: each holds the data of a few flushes.
    let tail_bytes_max = [1, 300, 1_000_000][tail];
    let options = Options { tail_bytes_max, segment_bytes: 500, ..Options::default() };
    let mut log = create_on(disk, &IDENTITY, options.clone()).unwrap().0;
    let mut model = Model::default();
    for step in steps.iter().chain([&Step::Restart]) {
        if let Step::Restart = step {
            drop(log);
            log = open_on(disk, None, options.clone()).unwrap().0;
        }
        model.take(&log, step);
        model.check(&log);
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 400, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn log_in_memory_matches_list_model(steps in proptest::collection::vec(step(), 1..60), tail in 0..3_usize) {
        history(&MemoryDisk::new(), tail, &steps);
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 16, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn log_on_disk_matches_list_model(steps in proptest::collection::vec(step(), 1..40), tail in 0..3_usize) {
        let directory = tempfile::tempdir().unwrap();
        history(&RocksDisk::new(directory.path()), tail, &steps);
    }
}

fn driven() -> Options {
    Options { flusher: Flusher::Driven, ..Options::default() }
}

#[test]
fn callbacks_wait_for_a_flush_and_keep_their_order() {
    let disk = MemoryDisk::new();
    let (log, _machine) = create_on(&disk, &IDENTITY, driven()).unwrap();
    let called = Arc::new(Mutex::new(Vec::new()));
    for number in 0..4_u64 {
        let called = Arc::clone(&called);
        let flushed: store::FlushCallback =
            Box::new(move |result| called.lock().push((number, result.is_ok())));
        if number == 2 {
            log.save_vote(Vote { term: 9, node: 1, committed: true }, flushed).unwrap();
        } else {
            log.append(vec![entry(number - number / 3, 1, 10)], flushed).unwrap();
        }
    }
    assert_eq!(log.read(0, 9, usize::MAX).unwrap().len(), 3, "readable before they are durable");
    assert!(called.lock().is_empty());
    let before = log.statistics().fsyncs;
    log.drive();
    assert_eq!(*called.lock(), [(0, true), (1, true), (2, true), (3, true)]);
    assert_eq!(log.statistics().fsyncs, before + 1, "one flush for all");
    assert_eq!(log.oldest_unsynced_ms(), 0);
}

#[test]
fn power_loss_drops_only_unacknowledged_writes() {
    let disk = MemoryDisk::new();
    let (log, machine) = create_on(&disk, &IDENTITY, driven()).unwrap();
    let quiet = || -> store::FlushCallback { Box::new(|_| ()) };
    log.append((0..5).map(|index| entry(index, 1, 10)).collect(), quiet()).unwrap();
    log.save_vote(Vote { term: 1, node: 2, committed: true }, quiet()).unwrap();
    log.drive();
    log.append(vec![entry(5, 1, 10)], quiet()).unwrap();
    log.save_committed(Some(LogId { term: 1, index: 5 })).unwrap();
    disk.crash();
    // A power loss skips the clean shutdown, so skip `drop`.
    std::mem::forget((log, machine));
    let (reopened, _machine) = open_on(&disk.after_power_loss(), None, driven()).unwrap();
    assert_eq!(reopened.state().last, Some(LogId { term: 1, index: 4 }));
    assert_eq!(reopened.vote().unwrap(), Some(Vote { term: 1, node: 2, committed: true }));
    assert_eq!(reopened.committed().unwrap(), None);
}

#[test]
fn log_reopens_after_two_raft_votes_in_one_term() {
    let disk = MemoryDisk::new();
    let (log, machine) = create_on(&disk, &IDENTITY, driven()).unwrap();
    // Two Raft votes for different nodes in one term. The `SYNCED` file is flushed at once for the first vote, but not
    // for the second.
    let votes = [Vote { term: 5, node: 2, committed: false }, Vote { term: 5, node: 1, committed: true }];
    for vote in votes {
        log.save_vote(vote, Box::new(drop)).unwrap();
        log.drive();
    }
    disk.crash();
    std::mem::forget((log, machine));
    let (reopened, _machine) = open_on(&disk.after_power_loss(), None, driven()).unwrap();
    assert_eq!(reopened.vote().unwrap(), Some(votes[1]));
}

#[test]
fn open_fails_if_acknowledged_entries_are_missing() {
    let (disk, (log, machine)) = memory();
    append(&log, &[0, 1, 2, 3, 4].map(|index| entry(index, 1, 10)));
    drop((log, machine));
    let mark = disk.read("SYNCED").unwrap().unwrap();
    let disk = MemoryDisk::new();
    drop(create_on(&disk, &IDENTITY, Options::default()).unwrap());
    disk.write_whole("SYNCED", &mark).unwrap();
    let error = open_on(&disk, None, Options::default()).map(|_| ()).unwrap_err();
    assert!(matches!(error, StoreError::AcknowledgedLost { node: 2, .. }), "{error}");
    assert!(error.to_string().contains("join again"), "{error}");
}

fn fail_next_flush(disk: &MemoryDisk, log: &Log<store::MemoryEngine>) {
    // The first flush opens the segment, which syncs it once more.
    log.save_vote(Vote { term: 1, node: 2, committed: true }, Box::new(drop)).unwrap();
    log.drive();
    disk.fail_next_file_sync("segments/log-");
}

#[test]
fn failed_flush_is_fatal_and_stops_acknowledgements() {
    let disk = MemoryDisk::new();
    let calls = Arc::new(AtomicUsize::new(0));
    let counted = Arc::clone(&calls);
    let fatal: store::Fatal = Arc::new(move |_| {
        counted.fetch_add(1, Ordering::SeqCst);
    });
    let (log, _machine) = create_on(&disk, &IDENTITY, Options { fatal, ..driven() }).unwrap();
    fail_next_flush(&disk, &log);
    for index in 0..2 {
        let (callback, result) = flushed();
        log.append(vec![entry(index, 1, 10)], callback).unwrap();
        log.drive();
        assert!(result.recv().unwrap().is_err(), "entry {index}");
    }
    assert_eq!(calls.load(Ordering::SeqCst), 1);
}

#[test]
fn restart_after_a_failed_flush_makes_readable_entries_durable() {
    let disk = MemoryDisk::new();
    let options = || Options { fatal: Arc::new(|_| ()), ..driven() };
    let (log, machine) = create_on(&disk, &IDENTITY, options()).unwrap();
    fail_next_flush(&disk, &log);
    log.append(vec![entry(0, 1, 10_000)], flushed().0).unwrap();
    log.drive();
    drop((log, machine));

    let (log, _machine) = open_on(&disk, None, options()).unwrap();
    assert_eq!(log.state().last.map(|last| last.index), Some(0), "the page cache holds it");
    let (after_power_loss, _machine) = open_on(&disk.copy(), None, options()).unwrap();
    assert_eq!(after_power_loss.state().last, log.state().last);
}

#[test]
fn log_refuses_gap() {
    let (_disk, (log, _machine)) = memory();
    append(&log, &[entry(0, 1, 10), entry(1, 1, 10)]);
    let (callback, _result) = flushed();
    let error = log.append(vec![entry(3, 1, 10)], callback).unwrap_err();
    assert!(matches!(error, StoreError::LogBroken { index: 3, .. }), "{error}");
}

#[test]
fn read_during_appends_misses_no_entry() {
    const ENTRIES: u64 = 20_000;
    let options = Options { tail_bytes_max: 2_000, ..Options::default() };
    let disk = MemoryDisk::new();
    let (log, _machine) = create_on(&disk, &IDENTITY, options).unwrap();
    let writer = log.clone();
    let appending = std::thread::spawn(move || {
        for index in 0..ENTRIES {
            writer.append(vec![entry(index, 1, 8)], Box::new(drop)).unwrap();
        }
    });
    let mut seen = 0;
    while seen < ENTRIES {
        let end = log.state().last.map_or(0, |last| last.index + 1);
        // Read across the start of the in-memory tail, which moves while entries are appended.
        let first = end.saturating_sub(60);
        let found = log.read(first, end, usize::MAX).unwrap();
        assert!(found.iter().map(|entry| entry.id.index).eq(first..end), "{first}..{end}: {}", found.len());
        seen = end;
    }
    appending.join().unwrap();
}

#[test]
fn entries_purged_during_a_read_are_left_out() {
    let disk = StepDisk::new(MemoryDisk::new());
    // Keep almost no entries in memory, so that reads go to the disk. Each flush fills a segment.
    let options = Options { tail_bytes_max: 1, segment_bytes: 1, ..driven() };
    let (log, _machine) = create_on(&disk, &IDENTITY, options).unwrap();
    for index in 0..10 {
        log.append(vec![entry(index, 1, 10)], Box::new(drop)).unwrap();
        log.drive();
    }
    log.purge(LogId { term: 1, index: 1 }).unwrap();
    log.drive();
    let purging = log.clone();
    disk.steps.before_scan(move || {
        purging.purge(LogId { term: 1, index: 4 }).unwrap();
        purging.drive();
    });
    let found = log.read(0, 10, usize::MAX).unwrap();
    assert!(found.iter().map(|entry| entry.id.index).eq(5..10), "{found:?}");
}
