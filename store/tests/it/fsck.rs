//! `fsck` accepts an intact directory and names each fault in a damaged one.

use std::ops::ControlFlow;

use store::codec::{decode_row, encode_row};
use store::engine::{Batch, Direction, Disk, Engine, OpenMode};
use store::fsck::{Report, fsck_on};
use store::scrub::ScrubResult;
use store::{Log, Machine, Options, StoreError, open_on};
use tally::region::RegionCode;
use tally::row::{Row, RowKey};
use tally::sample;
use tally::station::Tally;

use crate::fixture::{STATIONS, append, apply, entries, founding, mark, memory, ppwp, reports, rocks};
use crate::log_database::{change_database, key, without_segments};

/// Appends and applies the entries of a small election, then builds a snapshot.
fn fill<E: Engine>(log: &Log<E>, machine: &Machine<E>) {
    let mut all = founding();
    all.extend(reports(STATIONS));
    all.push(mark(1));
    for (number, proposal) in (0_u8..).zip(all.iter_mut().skip(4)) {
        proposal.items[0].request = Some(sample::request(number, 9));
    }
    append(log, &entries(1, &all));
    apply(machine, 1, &all);
    machine.flush().unwrap();
    machine.build_snapshot().unwrap();
}

/// Fills and closes a new store, and returns its disk.
fn filled<D, E: Engine>((disk, (log, machine)): (D, (Log<E>, Machine<E>))) -> D {
    fill(&log, &machine);
    disk
}

/// Opens the state database of a closed directory.
pub(crate) fn state<D: Disk>(disk: &D) -> D::Engine {
    let current = disk.read("CURRENT").unwrap().unwrap();
    let directory = String::from_utf8(current.to_vec()).unwrap();
    disk.open(directory.split(' ').next().unwrap(), OpenMode::Open).unwrap()
}

/// Names of the checks that found something.
fn wrong(report: &Report) -> Vec<&'static str> {
    report.checks.iter().filter(|check| check.wrong > 0).map(|check| check.name).collect()
}

fn findings(report: &Report, name: &str) -> String {
    report.checks.iter().find(|check| check.name == name).unwrap().findings.join("\n")
}

/// The first key-value pair whose key starts with the byte `family`.
pub(crate) fn first<E: Engine>(engine: &E, family: u8) -> (Vec<u8>, Vec<u8>) {
    let mut found = None;
    let lower = [family];
    let upper = [family + 1];
    let visit = &mut |key: &[u8], value: &[u8]| {
        found = Some((key.to_vec(), value.to_vec()));
        ControlFlow::Break(())
    };
    engine.scan(&lower, &upper, Direction::Forward, visit).unwrap();
    found.unwrap()
}

/// The `fsck` report after a change to the state database.
fn after<D: Disk>(disk: &D, change: impl FnOnce(&D::Engine) -> Batch) -> Report {
    {
        let engine = state(disk);
        engine.write(&change(&engine)).unwrap();
        engine.flush().unwrap();
    }
    fsck_on(disk).unwrap()
}

pub(crate) fn put(key: Vec<u8>, value: Vec<u8>) -> Batch {
    let mut batch = Batch::new();
    batch.put(key, value);
    batch
}

#[test]
fn fsck_accepts_intact_directory_on_both_engines() {
    let place = filled(rocks());
    let reports = [fsck_on(&filled(memory())).unwrap(), fsck_on(&place.disk).unwrap()];
    for report in &reports {
        assert_eq!(wrong(report), [""; 0], "{report:#?}");
        assert!(report.sound());
        let count = |name: &str| report.checks.iter().find(|check| check.name == name).unwrap().count;
        assert_eq!((count("log entries"), count("requests"), count("hash points")), (14, 20, 1));
        assert!(count("rows") > 40 && count("sums") > 9 && count("history") == 3 * STATIONS);
        assert!(count("snapshot files") > 0);
        assert_eq!((report.applied, report.last, report.node), (Some(14), Some(14), Some(2)));
    }
    assert_eq!(reports[0].hash, reports[1].hash);
    // `fsck` changed nothing, so the directory still opens.
    assert!(open_on(&place.disk, None, Options::default()).is_ok());
}

#[test]
fn fsck_refuses_a_directory_in_use() {
    let (disk, opened) = memory();
    assert!(matches!(fsck_on(&disk), Err(StoreError::Locked { .. })));
    drop(opened);
    assert!(fsck_on(&disk).is_ok());
}

#[test]
fn fsck_identifies_the_region_with_a_wrong_sum() {
    let report = after(&filled(memory()), |engine| {
        // The first row of this family holds the national sums.
        let (key, value) = first(engine, 0x19);
        let row = decode_row(&RowKey::Aggregate(ppwp(), RegionCode::NATION), &value).unwrap();
        let Row::Aggregate(mut sums) = row else { panic!("sums") };
        sums.totals.votes[0] += 1;
        put(key, encode_row(&Row::Aggregate(sums)))
    });
    assert_eq!(wrong(&report), ["sums", "state hash"]);
    assert!(findings(&report, "sums").contains("sums of ppwp in 0"), "{report:#?}");
    assert!(findings(&report, "state hash").contains("nation"), "{report:#?}");
}

#[test]
fn fsck_detects_mismatch_between_form_and_history() {
    let report = after(&filled(memory()), |engine| {
        let (key, value) = first(engine, 0x17);
        let station = tally::region::StationCode::new(1_101_012_001_001).unwrap();
        let Row::Tally(tally) = decode_row(&RowKey::Tally(ppwp(), station), &value).unwrap() else {
            panic!("a form")
        };
        put(key, encode_row(&Row::Tally(Tally { revision: 9, ..tally })))
    });
    assert_eq!(wrong(&report), ["history", "state hash"]);
    assert!(findings(&report, "history").contains("1101012001001"), "{report:#?}");
}

#[test]
fn fsck_detects_missing_rows() {
    let lose = |family: u8| {
        after(&filled(memory()), |engine| {
            let mut batch = Batch::new();
            batch.delete(first(engine, family).0);
            batch
        })
    };
    assert_eq!(wrong(&lose(0x1c)), ["requests", "state hash"]);
    assert_eq!(wrong(&lose(0x14)), ["accounts", "state hash"]);
    let event = lose(0x18);
    assert!(wrong(&event).contains(&"history") && wrong(&event).contains(&"requests"), "{event:#?}");
}

#[test]
fn fsck_and_scrub_find_flipped_bit_in_row() {
    let place = filled(rocks());
    let disk = &place.disk;
    let report = after(disk, |engine| {
        let (key, mut value) = first(engine, 0x12);
        *value.last_mut().unwrap() ^= 1;
        put(key, value)
    });
    assert!(wrong(&report).contains(&"rows"), "{report:#?}");
    assert!(findings(&report, "rows").contains("Station"), "{report:#?}");
    let (log, machine) = open_on(disk, None, Options::default()).unwrap();
    let mut rest = || ControlFlow::Continue(());
    assert!(matches!(log.scrub(&mut rest), ScrubResult::Sound { index: 14, rows: 14 }));
    let ScrubResult::Wrong(what) = machine.scrub(&mut rest) else { panic!("not found") };
    assert!(what.contains("Station"), "{what}");
    // The quarantine survives a restart, and fsck reports it.
    machine.set_quarantine(&what).unwrap();
    drop((log, machine));
    assert!(findings(&fsck_on(disk).unwrap(), "quarantine").contains("Station"));
    let (_log, machine) = open_on(disk, None, Options::default()).unwrap();
    assert_eq!(machine.quarantine().as_deref(), Some(&what));
}

#[test]
fn scrub_can_be_interrupted() {
    let (_disk, (log, machine)) = memory();
    fill(&log, &machine);
    machine.flush().unwrap();
    let mut rest = || ControlFlow::Continue(());
    assert!(matches!(machine.scrub(&mut rest), ScrubResult::Sound { index: 14, rows } if rows > 40));
    let accounts = usize::try_from(store::scrub::ROWS_BETWEEN_RESTS).unwrap();
    apply(&machine, 15, &[crate::fixture::accounts(accounts)]);
    machine.flush().unwrap();
    let mut stop = || ControlFlow::Break(());
    assert_eq!(machine.scrub(&mut stop), ScrubResult::Interrupted);
}

#[test]
fn fsck_identifies_missing_and_misplaced_log_entries() {
    let disk = &filled(memory());
    let all = open_on(disk, None, Options::default()).unwrap().0.read(0, u64::MAX, usize::MAX).unwrap();
    without_segments(disk, &all);
    change_database(disk, |batch| {
        batch.delete(key(5));
        // Store an entry under the key of another index.
        batch.put(key(9), store::codec::encode_entry(&all[0]));
    });
    let report = fsck_on(disk).unwrap();
    assert_eq!(wrong(&report), ["log entries"]);
    let found = findings(&report, "log entries");
    assert!(found.contains("between 4 and 6") && found.contains("entry 9"), "{found}");
}

#[test]
fn fsck_identifies_the_damaged_snapshot_file() {
    let place = filled(rocks());
    let disk = &place.disk;
    let snapshot = disk.list("snapshots").unwrap().remove(0);
    let directory = format!("snapshots/{snapshot}/state");
    let name = disk.list(&directory).unwrap().into_iter().find(|name| name.starts_with("OPTIONS")).unwrap();
    disk.write_at(&format!("{directory}/{name}"), 3, b"?").unwrap();
    let report = fsck_on(disk).unwrap();
    assert_eq!(wrong(&report), ["snapshot files"]);
    assert!(findings(&report, "snapshot files").contains(&name), "{report:#?}");
}
