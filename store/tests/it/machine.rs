//! Tests that the state machine gives the same answers and rows as the reference model, on both storage engines.

use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::sync::Arc;

use proptest::prelude::*;
use store::codec::encode_row;
use store::engine::Engine;
use store::scrub::ScrubResult;
use store::{Dirty, LogEntry, LogId, Machine, MemoryDisk, Options, Payload, StoreError, create_on, open_on};
use tally::command::Proposal;
use tally::model::Model;
use tally::outcome::{Answer, Outcome};
use tally::query::AuditPosition;
use tally::query::StateQueries as _;
use tally::region::RegionCode;
use tally::row::{Row, RowKey};

use crate::fixture::{
    IDENTITY, STATIONS, apply, entries, founded, founding, machine_with, mark, memory, ppwp, proposals,
    reports, rocks, state_memory, station,
};
use crate::steps::StepDisk;

fn model_of(proposals: &[Proposal]) -> (Model, Vec<Vec<Answer>>) {
    let mut model = Model::default();
    let answers =
        (1..).zip(proposals).map(|(index, proposal)| model.apply(proposal, index, 3).unwrap()).collect();
    (model, answers)
}

/// Checks that the machine's view returns every row of the model unchanged.
fn check_rows<E: Engine>(machine: &Machine<E>, model: &Model) {
    let view = machine.view();
    for (key, expected) in model.rows() {
        let found = match key {
            RowKey::Ledger => Some(Row::Ledger(view.ledger().unwrap())),
            RowKey::Region(code) => view.region(*code).unwrap().map(Row::Region),
            RowKey::Station(code) => view.station(*code).unwrap().map(Row::Station),
            RowKey::Contest(id) => view.contest(id).unwrap().map(Row::Contest),
            RowKey::SeatPlan(id) => view.seat_plan(id).unwrap().map(Row::SeatPlan),
            RowKey::Account(id) => view.account(*id).unwrap().map(Row::Account),
            RowKey::Username(name) => {
                view.account_named(name).unwrap().map(|account| Row::Username(account.id))
            }
            RowKey::Session(id) => view.session(*id).unwrap().map(Row::Session),
            RowKey::Tally(contest, station) => view.tally(contest, *station).unwrap().map(Row::Tally),
            RowKey::Event(contest, station, event) => {
                view.event(contest, *station, *event).unwrap().map(Row::Event)
            }
            RowKey::Aggregate(contest, region) => {
                view.aggregate(contest, *region).unwrap().map(Row::Aggregate)
            }
            RowKey::Request(account, key) => view.request(*account, *key).unwrap().map(Row::Request),
            RowKey::Attachment(id) => view.attachment(*id).unwrap().map(Row::Attachment),
            RowKey::Audit(index, item, number) => {
                let from = view.audit(None, usize::MAX).unwrap();
                let at = AuditPosition { index: *index, item: *item, number: *number };
                from.into_iter().find(|(place, _)| *place == at).map(|(_, record)| Row::Audit(record))
            }
            RowKey::Complaint(contest, station, number) => {
                let all = view.complaints(contest, *station).unwrap();
                all.into_iter().find(|(known, _)| known == number).map(|(_, row)| Row::Complaint(row))
            }
            RowKey::Complaints(station, contest) => {
                Some(Row::Complaints(view.complaint_counts(contest, *station).unwrap()))
            }
            RowKey::Node(node) => view.node_release(*node).unwrap().map(Row::Node),
            RowKey::Change(..)
            | RowKey::RequestQueue(_)
            | RowKey::Neighbourhood(..)
            | RowKey::Epoch(_)
            | RowKey::Resent(_)
            | RowKey::Amendment(..)
            | RowKey::EarlierResult(..)
            | RowKey::Log
            | RowKey::LogNode(..)
            | RowKey::Signatures
            | RowKey::Storage
            | RowKey::Sites
            | RowKey::Followers
            | RowKey::Contact(..)
            | RowKey::Withdrawn(_)
            | RowKey::Organiser
            | RowKey::Profiles(_)
            | RowKey::PastRegion(..)
            | RowKey::PastStation(..)
            | RowKey::Removed(_)
            | RowKey::Confirmers(..)
            | RowKey::Confirmation(..)
            | RowKey::Import(..)
            | RowKey::SetAside(..) => view.range(key, key, 1).unwrap().pop().map(|(_, row)| row),
        };
        assert_eq!(found.as_ref(), Some(expected), "{key:?}");
        assert!(encode_row(expected).len() > 5);
    }
}

/// Applies the entries in batches. The batch sizes cycle through `rounds`.
fn apply_in_rounds<E: Engine>(machine: &Machine<E>, all: &[LogEntry], rounds: &[usize]) -> Vec<Vec<Answer>> {
    let mut answers = Vec::new();
    let mut rest = all;
    for size in rounds.iter().copied().cycle() {
        if rest.is_empty() {
            break;
        }
        let (now, later) = rest.split_at(size.clamp(1, rest.len()));
        answers.extend(machine.apply(now.to_vec()).unwrap());
        rest = later;
    }
    answers
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 64, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn state_machine_matches_reference_model(
        more in proposals(),
        rounds in proptest::collection::vec(1..6_usize, 1..4),
        memory in state_memory(),
    ) {
        let all: Vec<Proposal> = founding().into_iter().chain(more).collect();
        let (model, expected) = model_of(&all);
        prop_assert!(model.violations().is_empty());
        let log = entries(1, &all);
        let in_memory = machine_with(memory);
        let (_rocks, (_rocks_log, on_disk)) = rocks();
        prop_assert_eq!(&apply_in_rounds(&in_memory, &log, &rounds), &expected);
        prop_assert_eq!(&on_disk.apply(log).unwrap(), &expected);
        check_rows(&in_memory, &model);
        check_rows(&on_disk, &model);
        // The state hash does not depend on the batch sizes or the engine, and equals the hash recomputed from all
        // rows.
        prop_assert_eq!(in_memory.state_hash(), on_disk.state_hash());
        prop_assert_eq!(in_memory.recompute_hash().unwrap(), in_memory.state_hash());
        prop_assert_eq!(on_disk.recompute_hash().unwrap(), on_disk.state_hash());
    }
}

#[test]
fn failed_write_stops_the_machine_without_corrupting_stored_state() {
    let disk = StepDisk::new(MemoryDisk::new());
    let options = Options { fatal: Arc::new(|_| ()), ..Options::default() };
    let (_log, machine) = create_on(&disk, &IDENTITY, options).unwrap();
    machine.apply(entries(1, &founding())).unwrap();
    disk.steps.arm(0);
    let error = machine.flush().unwrap_err();
    assert_eq!(machine.persisted_applied(), None);
    assert!(matches!(machine.scrub(&mut || ControlFlow::Continue(())), ScrubResult::Sound { index: 0, .. }));
    assert!(machine.apply(entries(5, &reports(1))).unwrap_err().to_string().ends_with(&error.to_string()));
    assert_eq!(machine.flush().unwrap_err().to_string(), error.to_string());
}

#[test]
fn restart_resumes_from_last_flush() {
    let (place, (log, machine)) = rocks();
    apply(&machine, 1, &founding());
    assert_eq!(machine.flush().unwrap(), Some(LogId { term: 3, index: 4 }));
    assert_eq!(machine.entries_since_flush(), 0);
    let tail = entries(5, &reports(3));
    machine.apply(tail.clone()).unwrap();
    assert_eq!(machine.persisted_applied(), Some(LogId { term: 3, index: 4 }));
    assert_eq!(machine.entries_since_flush(), 3);
    let before = machine.state_hash();
    drop((log, machine));
    let (_log, machine) = open_on(&place.disk, None, Options::default()).unwrap();
    let found = machine.applied().id.unwrap().index;
    assert_eq!(machine.persisted_applied(), machine.applied().id);
    assert!((4..=7).contains(&found));
    let skip = usize::try_from(found - 4).unwrap();
    machine.apply(tail.into_iter().skip(skip).collect()).unwrap();
    assert_eq!(machine.state_hash(), before);
    assert_eq!(machine.recompute_hash().unwrap(), before);
}

#[test]
fn memory_engine_reverts_to_last_flush_after_crash() {
    let (disk, (log, machine)) = founded();
    machine.flush().unwrap();
    let flushed = machine.state_hash();
    apply(&machine, 5, &reports(3));
    drop((log, machine));
    disk.crash();
    let (_log, machine) = open_on(&disk, None, Options::default()).unwrap();
    assert_eq!(machine.state_hash(), flushed);
    assert_eq!(machine.recompute_hash().unwrap(), flushed);
}

#[test]
fn view_ignores_later_entries() {
    let (_disk, (_log, machine)) = founded();
    let before = machine.view();
    apply(&machine, 5, &reports(2));
    let after = machine.view();
    assert_eq!((before.index(), after.index()), (4, 6));
    assert_eq!(before.tally(&ppwp(), station(0)).unwrap(), None);
    assert_eq!(before.aggregate(&ppwp(), RegionCode::NATION).unwrap(), None);
    assert_eq!(after.aggregate(&ppwp(), RegionCode::NATION).unwrap().unwrap().reported, 2);
}

#[test]
fn view_lists_are_complete_and_sorted() {
    let (_disk, (_log, machine)) = founded();
    apply(&machine, 5, &reports(STATIONS));
    let view = machine.view();
    let codes: Vec<String> = view
        .regions_below(RegionCode::NATION)
        .unwrap()
        .iter()
        .map(|region| region.code.to_string())
        .collect();
    assert_eq!(codes, ["11", "12"]);
    let village = RegionCode::parse("1101012001").unwrap();
    assert_eq!(view.stations_of(village).unwrap().len(), 3);
    assert_eq!(view.tallies_of(&ppwp(), village).unwrap().len(), 3);
    assert!(view.regions_below(village).unwrap().is_empty());
    assert_eq!(view.contests().unwrap().len(), 1);
    let below = view.aggregates_below(&ppwp(), RegionCode::NATION).unwrap();
    let sums: BTreeMap<String, u64> =
        below.iter().map(|(code, sum)| (code.to_string(), sum.reported)).collect();
    assert_eq!(sums, BTreeMap::from([("11".to_owned(), 6), ("12".to_owned(), 3)]));
    assert_eq!(view.events(&ppwp(), station(0)).unwrap().len(), 1);
}

#[test]
fn change_feed_keeps_changes_of_one_log_entry_on_one_page() {
    let (_disk, (_log, machine)) = founded();
    let items = reports(5).into_iter().flat_map(|proposal| proposal.items).collect();
    apply(&machine, 5, &[crate::fixture::proposal(60, items)]);
    apply(&machine, 6, &reports(7)[5..]);
    let view = machine.view();
    let page = |after, limit| {
        let page = view.changes(after, limit).unwrap();
        (page.changes.iter().map(|change| change.event.index).collect::<Vec<_>>(), page.next_after)
    };
    assert_eq!(page(0, 3), (vec![5; 5], 5), "one index that is larger than the limit comes whole");
    assert_eq!(page(0, 6), (vec![5, 5, 5, 5, 5, 6], 6));
    assert_eq!(page(5, 1), (vec![6], 6));
    assert_eq!(page(6, 100), (vec![7], 7));
    assert_eq!(page(7, 100), (vec![], 7));
    assert_eq!(page(u64::MAX, 100).0, Vec::<u64>::new());
}

#[test]
fn machine_reports_each_changed_region_once() {
    let (_disk, (_log, machine)) = memory();
    assert_eq!(machine.take_dirty(), Dirty::All, "all of it after opening");
    apply(&machine, 1, &founding());
    assert_eq!(machine.take_dirty(), Dirty::All, "master data");
    apply(&machine, 5, &reports(1));
    let Dirty::Regions(regions) = machine.take_dirty() else { panic!("too much") };
    assert_eq!(regions.len(), 5, "the village and the four levels above");
    assert_eq!(machine.take_dirty(), Dirty::Regions(std::collections::BTreeSet::new()));
}

#[test]
fn undecodable_entry_stops_machine_without_changes() {
    let (_disk, (_log, machine)) = founded();
    let before = machine.state_hash();
    let mut broken = entries(5, &reports(2));
    broken[1].payload = Payload::Proposal(vec![0xfe, 1, 2, 3, 4, 5].into());
    let error = machine.apply(broken).unwrap_err();
    assert!(matches!(error, StoreError::Undecodable { index: 6, .. }), "{error}");
    assert_eq!(machine.state_hash(), before);
    assert_eq!(machine.recompute_hash().unwrap(), before);
    let later = machine.apply(entries(5, &reports(1))).unwrap_err();
    assert!(later.to_string().ends_with(&error.to_string()), "stopped for good, with the cause: {later}");
}

#[test]
fn membership_and_recorded_state_hashes_survive_restart() {
    const LAST: u64 = 243;
    let (place, (log, machine)) = rocks();
    apply(&machine, 1, &founding());
    let frame = bytes::Bytes::from_static(b"members");
    let membership =
        LogEntry { id: LogId { term: 3, index: 5 }, payload: Payload::Membership(frame.clone()) };
    let blank = |index| LogEntry { id: LogId { term: 3, index }, payload: Payload::Blank };
    let mut round = vec![membership];
    // Every third entry is a `Command::Mark`. Each mark must record one `HashPoint`, however the entries are batched.
    round.extend((6..=LAST).map(|index| match index % 3 {
        0 => entries(index, &[mark(index)]).remove(0),
        _ => blank(index),
    }));
    for part in round.chunks(7) {
        machine.apply(part.to_vec()).unwrap();
    }
    let points = machine.hash_points();
    let indexes: Vec<u64> = points.iter().map(|point| point.index).collect();
    assert_eq!(indexes, (6..=LAST).step_by(3).skip(16).collect::<Vec<_>>());
    assert!(points.iter().all(|point| point.sums.is_consistent()));
    assert_eq!(points.last().unwrap().hash_point(), machine.state_hash());
    machine.flush().unwrap();
    drop((log, machine));
    let (_log, machine) = open_on(&place.disk, None, Options::default()).unwrap();
    assert_eq!(machine.hash_points(), points);
    assert_eq!(machine.applied().membership, Some(frame));
    assert_eq!(machine.applied().membership_id, Some(LogId { term: 3, index: 5 }));
}

#[test]
fn retry_in_a_later_batch_gets_the_original_outcome() {
    let (_disk, (_log, machine)) = founded();
    let mut asked = reports(1);
    asked[0].items[0].request = Some(tally::sample::request(1, 2));
    let first = machine.apply(entries(5, &asked)).unwrap();
    let second = machine.apply(entries(6, &asked)).unwrap();
    assert!(matches!(first[0][0], Answer { outcome: Outcome::Tallied { .. }, replay: false }));
    assert_eq!(second[0][0].outcome, first[0][0].outcome);
    assert!(second[0][0].replay);
}
