//! An apply round ends by its work. A recovery finds the entries that cannot be applied, and can leave them out.

use bytes::Bytes;
use store::restore::{Survivor, recover};
use store::{LogEntry, Options, Payload, RocksDisk, StateMemory, create_on, open_on};
use tally::amendment::Obstacle;
use tally::command::Command;
use tally::epoch::{EpochCause, EpochRecord, Omissions};
use tally::outcome::{Answer, Outcome, Refusal};
use tally::query::StateQueries as _;
use tally::row::{Row, RowKey};
use tally::sample::item;

use crate::backup::epoch_plan;
use crate::fixture::{IDENTITY, accounts, append, entries, founding, machine_with, proposal, reports};
use crate::golden::golden_values;

const WORK_MAX: u64 = 1 << 20;

#[test]
fn one_call_of_apply_flushes_between_rounds() {
    let all: Vec<_> = founding().into_iter().chain(reports(9)).collect();
    let small = machine_with(StateMemory { buffer_bytes_max: 2_000, ..StateMemory::default() });
    let large = machine_with(StateMemory::default());
    assert_eq!(small.apply(entries(1, &all)).unwrap(), large.apply(entries(1, &all)).unwrap());
    assert_eq!(small.state_hash(), large.state_hash());
    assert!(small.entries_since_flush() < 5, "{}", small.entries_since_flush());
    assert_eq!(large.entries_since_flush(), 13);
}

/// A stopped node with five forms in its log. The rules fail on entry 7, entry 9 needs more than [`WORK_MAX`], and entry
/// 11 cannot be decoded.
fn survivor(disk: &RocksDisk) -> (Survivor<RocksDisk>, Vec<LogEntry>) {
    let mut all: Vec<_> = founding().into_iter().chain(reports(6)).collect();
    all.insert(6, proposal(70, vec![item(Command::TouchSession); 70_000]));
    all.insert(8, accounts(1_000));
    let mut entries = entries(1, &all);
    entries[10].payload = Payload::Proposal(Bytes::from_static(b"no proposal"));
    let (log, machine) = create_on(disk, &IDENTITY, Options::default()).unwrap();
    append(&log, &entries);
    machine.apply(entries[..4].to_vec()).unwrap();
    machine.flush().unwrap();
    let stopped = machine.apply(entries[4..].to_vec()).unwrap_err().to_string();
    assert!(stopped.contains("entry 7 ") && stopped.contains("bad-entry.md"), "{stopped}");
    drop((log, machine));
    (Survivor::examine(disk.clone()).unwrap(), entries)
}

#[test]
fn trial_names_each_bad_entry_and_leaves_the_survivor_unchanged() {
    let place = tempfile::tempdir().unwrap();
    let disk = |name: &str| RocksDisk::new(&place.path().join(name));
    let (survivor, _) = survivor(&disk("old"));
    let found = survivor.bad_entries(&disk("trial"), WORK_MAX).unwrap();
    let places: Vec<_> = found.iter().map(|entry| (entry.index, entry.items)).collect();
    assert_eq!(places, [(7, 70_000), (9, 1_000), (11, 0)], "{found:?}");
    assert_eq!(found[1].cause, "it needs more than 1 MiB of memory");
    assert_eq!(survivor.bad_entries(&disk("more memory"), u64::MAX).unwrap().len(), 2);
    let hash = survivor.report().hash;
    drop(survivor);
    assert_eq!(Survivor::examine(disk("old")).unwrap().report().hash, hash);
}

#[test]
fn recovery_skips_bad_entries_or_stops_before_them() {
    let place = tempfile::tempdir().unwrap();
    let disk = |name: &str| RocksDisk::new(&place.path().join(name));
    let (survivor, entries) = survivor(&disk("old"));
    let skipping = Omissions { skipped: vec![7, 9, 11], dropped_through: None };
    let stopping = Omissions { skipped: Vec::new(), dropped_through: Some(12) };
    for (name, last, omitted, forms) in [("skipped", 11, skipping, 5), ("stopped", 5, stopping, 2)] {
        let whole = epoch_plan(EpochCause::Recovered, entries[11].id);
        let refused = recover(&disk(name), &survivor, &whole, WORK_MAX).unwrap_err();
        assert!(refused.to_string().contains("entry 7 "), "{refused}");
        let mut plan = epoch_plan(EpochCause::Recovered, entries[last].id);
        plan.record.omitted = omitted;
        assert_eq!(recover(&disk(name), &survivor, &plan, WORK_MAX).unwrap().sums.forms, forms);
        let (_log, machine) = open_on(&disk(name), None, Options::default()).unwrap();
        let (_, record) = machine.view().epochs().unwrap().remove(0);
        assert_eq!(EpochRecord { hash: 0, ..record }, plan.record);
    }
}

#[test]
fn budget_refusals_and_omitted_entries_match_golden_bytes() {
    let answer =
        |obstacle| Answer { outcome: Outcome::Refused(Refusal::Obstructed(obstacle)), replay: false };
    let mut record = epoch_plan(EpochCause::Recovered, store::LogId { term: 3, index: 90 }).record;
    record.omitted = Omissions { skipped: vec![7, 9], dropped_through: Some(95) };
    let answers = [Obstacle::EntryFull, Obstacle::TooMuchWork].map(answer);
    golden_values("bad-entries-v1", &[], &answers, &[(RowKey::Epoch(2), Row::Epoch(record))]);
}
