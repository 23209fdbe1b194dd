//! The machine's caches change no result. With them, applying a station's first form needs no database read.

use std::ops::ControlFlow;

use store::scrub::ScrubResult;
use store::{MemoryDisk, Options, StateMemory, create_on, open_on};
use tally::command::{Command, Proposal, StationDefinition};
use tally::outcome::{Outcome, Refusal};
use tally::query::StateQueries as _;
use tally::sample::{self, item};
use tally::station::StationKind;

use crate::fixture::{
    IDENTITY, STATIONS, apply, entries, founded, founding, machine_with, proposal, reports, rocks, station,
};
use crate::steps::StepDisk;

/// One report for each station. Each report has no photo and has its own idempotency key.
fn keyed_reports() -> Vec<Proposal> {
    let mut all = reports(STATIONS);
    for (proposal, key) in all.iter_mut().zip(0..) {
        let item = &mut proposal.items[0];
        item.request = Some(sample::request(key, 0));
        if let Command::OnForm { step: tally::command::FormStep::Report { submission }, .. } =
            &mut item.command
        {
            submission.attachments.clear();
        }
    }
    all
}

#[test]
fn new_forms_need_no_database_reads_after_preloading() {
    let disk = StepDisk::new(MemoryDisk::new());
    let (_log, machine) = create_on(&disk, &IDENTITY, Options::default()).unwrap();
    apply(&machine, 1, &founding());
    machine.preload().unwrap();
    let before = disk.steps.gets();
    for entry in entries(5, &keyed_reports()) {
        assert!(matches!(machine.apply(vec![entry]).unwrap()[0][0].outcome, Outcome::Tallied { .. }));
    }
    assert_eq!(disk.steps.gets(), before);
}

#[test]
fn duplicate_reports_are_detected_during_preloading() {
    let (disk, (log, machine)) = founded();
    apply(&machine, 5, &keyed_reports());
    machine.flush().unwrap();
    drop((log, machine));
    let memory = StateMemory { preload_rows: 2, ..StateMemory::default() };
    let (_log, machine) = open_on(&disk, None, Options { memory, ..Options::default() }).unwrap();
    let again = |proposals: &[Proposal]| {
        machine.apply(entries(machine.view().index() + 1, proposals)).unwrap().concat()
    };
    let mut steps = 0;
    while !machine.is_preloaded() {
        machine.preload().unwrap();
        steps += 1;
        assert!(again(&keyed_reports()).iter().all(|answer| answer.replay), "step {steps}");
        let is_stale = |outcome: &Outcome| matches!(outcome, Outcome::Refused(Refusal::StaleRevision { .. }));
        assert!(again(&reports(STATIONS)).iter().all(|answer| is_stale(&answer.outcome)), "step {steps}");
    }
    assert!(steps > 3 * STATIONS / 2);
    assert_eq!(machine.recompute_hash().unwrap(), machine.state_hash());
}

#[test]
fn each_view_keeps_its_version_of_a_station() {
    let (_disk, (_log, machine)) = founded();
    let versions = [(None, Some(7)), (Some("Balai".to_owned()), Some(8)), (None, None), (None, Some(0))];
    let mut views = vec![(machine.view(), (None, Some(250)))];
    for ((name, registered), index) in versions.into_iter().zip(5..) {
        let definition =
            StationDefinition { code: station(0), kind: StationKind::Home, name: name.clone(), registered };
        apply(&machine, index, &[proposal(index, vec![item(Command::DefineStations(vec![definition]))])]);
        machine.preload().unwrap();
        views.push((machine.view(), (name, registered)));
        for (view, expected) in &views {
            let found = view.station(station(0)).unwrap().unwrap();
            assert_eq!(&(found.name, found.registered), expected, "at {} of {index}", view.index());
        }
    }
}

#[test]
fn full_write_buffer_triggers_a_flush() {
    let machine = machine_with(StateMemory { buffer_bytes_max: 4_000, ..StateMemory::default() });
    apply(&machine, 1, &founding());
    for entry in entries(5, &keyed_reports()) {
        machine.apply(vec![entry]).unwrap();
        assert!(machine.bytes_since_flush() < 6_000);
    }
    assert!(machine.persisted_applied().unwrap().index > 5);
    assert_eq!(machine.recompute_hash().unwrap(), machine.state_hash());
}

#[test]
fn failed_flush_stops_the_machine_without_a_retry() {
    let (disk, (_log, machine)) = founded();
    disk.database("state-000001").unwrap().fail_next_sync();
    assert!(machine.flush().is_err() && machine.flush().is_err());
    assert_eq!(machine.persisted_applied(), None);
    assert!(machine.apply(entries(5, &keyed_reports())).is_err());
}

#[test]
fn concurrent_flush_stores_a_consistent_state() {
    let (_disk, (_log, machine)) = rocks();
    apply(&machine, 1, &founding());
    std::thread::scope(|scope| {
        let applying = scope.spawn(|| {
            let forms = [keyed_reports(), reports(STATIONS)].concat();
            for entry in entries(5, &forms) {
                machine.apply(vec![entry]).unwrap();
            }
        });
        let mut is_last = false;
        while !is_last {
            is_last = applying.is_finished();
            let flushed = machine.flush().unwrap().unwrap().index;
            let scrubbed = machine.scrub(&mut || ControlFlow::Continue(()));
            assert!(matches!(scrubbed, ScrubResult::Sound { index, .. } if index == flushed), "{scrubbed:?}");
        }
    });
    assert_eq!(machine.persisted_applied(), machine.applied().id);
    assert_eq!(machine.recompute_hash().unwrap(), machine.state_hash());
}
