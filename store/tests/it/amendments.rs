//! Any sequence of amendments preserves every invariant, however it is split into apply batches. The encoding of
//! amendments matches the golden bytes.

use std::collections::BTreeMap;

use proptest::prelude::*;
use store::codec::encode_row;
use tally::amendment::{
    Amendment, AmendmentRecord, ContestStatus, MasterData, Obstacle, Rehearsal, Subject, ValueChange,
    Withdrawal,
};
use tally::audit::{Actor, AuditEvent, AuditRecord};
use tally::command::{Command, FormStep, Header, Item, Principal, Proposal, StationDefinition};
use tally::contest::Contest;
use tally::ids::{AttachmentId, LogTime, NodeId};
use tally::model::{Model, catalog};
use tally::outcome::{Answer, Outcome, Refusal};
use tally::query::StateQueries as _;
use tally::region::{RegionCode, StationCode};
use tally::row::{Row, RowKey};
use tally::sample::{self, amend};
use tally::station::CountKind;

use crate::elections::contest;
use crate::fixture::{
    entries, form, founding, machine_with, memory, ppwp, proposal, state_memory, station, submission,
};
use crate::golden::golden_values;

/// Numbers 0 to 2 are existing stations of the sample country. Higher numbers give codes that are unused at first.
fn code(number: u64) -> StationCode {
    station(if number < 3 { number } else { number + 9 })
}

fn unkeyed(commands: impl IntoIterator<Item = Command>) -> Vec<Item> {
    commands.into_iter().map(|command| Item { request: None, command }).collect()
}

/// Proposals that set up the sample country at feature level 4, with an election of three constituencies.
fn country() -> Vec<Proposal> {
    let raises = (2..=4).map(|level| Command::RaiseLevel { level });
    let entry =
        proposal(5, unkeyed(raises.chain((0..3).map(|number| Command::DefineContest(contest(number))))));
    let header = Header { principal: Principal::Operator, ..entry.header };
    founding().into_iter().chain([Proposal { header, ..entry }]).collect()
}

fn item() -> impl Strategy<Value = Item> {
    let numbers = (0..26, 0..6_u64, 0..6_u64, any::<bool>(), [0..80_u32, 0..80, 0..80], 0..60_u8);
    numbers.prop_map(|(kind, one, other, flag, votes, key)| {
        let station = code(one);
        let to = code(other);
        let definition = contest(usize::try_from(one % 3).unwrap());
        let contest = if other < 4 { ppwp() } else { definition.id };
        let submission = submission(form(votes, 1));
        let registered = flag.then_some(votes[0] * 3);
        let command = match kind {
            0..3 => amend(Amendment::WithdrawStation { station, merged_into: flag.then_some(to) }),
            3..6 => amend(Amendment::RestoreStation(station)),
            6..10 => amend(Amendment::MoveStation { station, to }),
            10 | 11 => Command::DefineStations(vec![StationDefinition {
                registered,
                ..sample::station_definition(&code(one % 3).to_string())
            }]),
            12 if flag => amend(Amendment::RetireContest { contest: definition.id, successor: None }),
            12 => amend(Amendment::RestoreContest(definition.id)),
            13 => {
                let regions = if flag { vec![to.village()] } else { vec![to.village(), station.village()] };
                amend(Amendment::CorrectContest(Contest { regions, ..definition }))
            }
            14 if flag => amend(Amendment::EndRehearsal),
            14 => FormStep::Hold { revision: 1, reason: "uji".to_owned() }.on(contest, station),
            15 | 16 => FormStep::Correct { revision: 1, submission }.on(contest, station),
            _ => FormStep::Report { submission }.on(contest, station),
        };
        let request = sample::request(key, 0);
        Item { request: (key < 20).then_some(request), command }
    })
}

fn is_of_a_form(key: &RowKey) -> bool {
    matches!(
        key,
        RowKey::Tally(..)
            | RowKey::SetAside(..)
            | RowKey::Event(..)
            | RowKey::Aggregate(..)
            | RowKey::Change(..)
            | RowKey::Attachment(_)
            | RowKey::Neighbourhood(..)
    )
}

/// The sum of valid votes, computed from the change feed alone.
fn valid_by_feed(view: &store::View<store::MemoryEngine>) -> u64 {
    let changes =
        view.changes(0, usize::MAX).unwrap().changes.into_iter().filter(|change| change.contest == ppwp());
    let last: BTreeMap<_, _> = changes.map(|change| (change.station, change)).collect();
    last.values()
        .filter(|change| change.event.state.counted())
        .map(|change| u64::from(change.form.valid.unwrap()))
        .sum()
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 96, rng_seed: proptest::test_runner::RngSeed::Fixed(24), failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn random_amendments_keep_state_invariants(
        rehearsed in any::<bool>(),
        steps in prop::collection::vec(prop::collection::vec(item(), 1..5), 10..40),
        round in 1..9_usize,
        kept in state_memory(),
    ) {
        let begin = rehearsed.then(|| unkeyed([amend(Amendment::BeginRehearsal)]));
        let steps = begin.into_iter().chain(steps).zip(6..).map(|(items, number)| proposal(number, items));
        let all: Vec<Proposal> = country().into_iter().chain(steps).collect();
        let mut model = Model::default();
        let mut expected = Vec::new();
        let machine = machine_with(kept);
        for (chunk, log) in all.chunks(round).zip(entries(1, &all).chunks(round)) {
            for (proposal, entry) in chunk.iter().zip(log) {
                expected.push(model.apply(proposal, entry.id.index, 3).unwrap());
                prop_assert_eq!(model.violations(), []);
            }
            prop_assert_eq!(machine.apply(log.to_vec()).unwrap(), std::mem::take(&mut expected));
            let view = machine.view();
            let rows = view.range(&RowKey::Ledger, &RowKey::SetAside(ppwp(), code(5)), usize::MAX).unwrap();
            prop_assert!(rows.iter().all(|(key, row)| model.rows().get(key) == Some(row)));
            let valid = model.aggregate(ppwp(), RegionCode::NATION).map_or(0, |sums| sums.totals.valid);
            prop_assert_eq!(valid_by_feed(&view), valid);
            if !model.ledger().master_data.clearing() {
                prop_assert_eq!(view.catalog(), &catalog(model.rows()));
            }
            machine.check_party_totals().unwrap();
            prop_assert_eq!(machine.party_totals_checks().rebuilds, 0);
        }
        let (_, (_log, at_once)) = memory();
        at_once.apply(entries(1, &all)).unwrap();
        prop_assert_eq!(at_once.state_hash(), machine.state_hash());
        prop_assert_eq!(machine.recompute_hash().unwrap(), machine.state_hash());
        if model.ledger().master_data.rehearsal.is_some() {
            let end = proposal(99, unkeyed([amend(Amendment::EndRehearsal), amend(Amendment::EndRehearsal)]));
            model.apply(&end, 99, 3).unwrap();
            prop_assert_eq!(model.rows().keys().find(|key| is_of_a_form(key)), None);
            prop_assert_eq!((model.violations(), model.ledger().leaves), (Vec::new(), 0));
        }
    }
}

fn every_amendment() -> Vec<Command> {
    let station = code(0);
    let to = code(4);
    let mut rehearsed = submission(form([1, 2, 3], 0));
    rehearsed.count_kind = CountKind::Rehearsal;
    let amendments = [
        Amendment::CorrectContest(contest(0)),
        Amendment::RetireContest { contest: ppwp(), successor: Some(contest(1)) },
        Amendment::RestoreContest(ppwp()),
        Amendment::WithdrawStation { station, merged_into: Some(to) },
        Amendment::RestoreStation(station),
        Amendment::MoveStation { station, to },
        Amendment::DissolveRegion { region: station.village(), successor: to.village() },
        Amendment::RestoreRegion(station.village()),
        Amendment::BeginRehearsal,
        Amendment::EndRehearsal,
    ];
    amendments
        .into_iter()
        .map(amend)
        .chain([FormStep::Report { submission: rehearsed }.on(ppwp(), station)])
        .collect()
}

fn every_obstacle() -> Vec<Answer> {
    let obstacles = [
        Obstacle::Withdrawn(Withdrawal::NotHeld),
        Obstacle::Withdrawn(Withdrawal::MergedInto(code(1))),
        Obstacle::Retired,
        Obstacle::RegionMissing(code(1).village()),
        Obstacle::RegionHasStations,
        Obstacle::RegionHasForms(code(1).village()),
        Obstacle::OptionsHaveForms,
        Obstacle::TargetUnfit,
        Obstacle::CodeTaken,
        Obstacle::ContestNotAtTarget(ppwp()),
        Obstacle::FormsExist,
        Obstacle::RehearsalEnding,
        Obstacle::RehearsalOver,
    ];
    obstacles
        .map(|obstacle| Answer { outcome: Outcome::Refused(Refusal::Obstructed(obstacle)), replay: false })
        .into()
}

/// Sample rows for feature level 4: the four row kinds that it extends, then the kinds that it adds.
fn every_row() -> Vec<(RowKey, Row)> {
    let mut model = Model::default();
    for (index, entry) in (1..).zip(country()) {
        model.apply(&entry, index, 3).unwrap();
    }
    let station = code(0);
    let village = code(0).village();
    let keys = [RowKey::Ledger, RowKey::Region(village), RowKey::Station(station), RowKey::Contest(ppwp())];
    let mut rows: Vec<(RowKey, Row)> = keys.map(|key| (key.clone(), model.rows()[&key].clone())).into();
    for (_, row) in &mut rows {
        if let Row::Ledger(ledger) = row {
            let rehearsal = Some(Rehearsal { index: 6, cleared_index: Some(7) });
            ledger.master_data =
                MasterData { index: 8, rehearsal, first_valid_request: 9, ..MasterData::default() };
        } else if let Row::Region(region) = row {
            region.successor = Some(code(1).village());
        } else if let Row::Station(station) = row {
            station.withdrawal = Some(Withdrawal::MovedTo(code(4)));
        } else if let Row::Contest(stored) = row {
            std::sync::Arc::make_mut(stored).status = ContestStatus {
                index: 8,
                retired: true,
                successor: Some(contest(0).id),
                ..ContestStatus::default()
            };
        }
    }
    let changes = vec![ValueChange { field: "name".to_owned(), before: None, after: Some("Ani".to_owned()) }];
    let at = LogTime(5);
    let reason = || "SK 1".to_owned();
    let amended = |subject| AuditEvent::Amended { subject, reason: reason(), changes: changes.clone() };
    let events = [Subject::Contest(ppwp()), Subject::Region(village), Subject::Station(station)].map(amended);
    let events = events.into_iter().chain([AuditEvent::Rehearsal { running: true, reason: reason() }]);
    rows.extend(events.map(|event| {
        (RowKey::Audit(8, 0, 0), Row::Audit(AuditRecord { at, actor: Actor::Operator, event }))
    }));
    let record = AmendmentRecord { at, reason: Some(reason()), changes };
    rows.push((RowKey::Amendment(Subject::Station(station), 8, 0), Row::Amendment(record)));
    rows
}

#[test]
fn feature_level_4_frames_match_golden_bytes() {
    let proposed = proposal(1, unkeyed(every_amendment()));
    let answers = every_obstacle();
    let rows = every_row();
    golden_values("level-4-v1", &[proposed], &answers, &rows);
    assert_eq!(
        rows.iter().map(|(_, row)| encode_row(row)[0]).collect::<Vec<_>>(),
        [2, 2, 2, 2, 1, 1, 1, 1, 1]
    );
}

#[test]
fn disqualification_and_unmarked_count_match_golden_bytes() {
    let option = contest(0).options[0].id.clone();
    let mut unmarked = submission(form([1, 2, 3], 0));
    unmarked.count_kind = CountKind::Unmarked;
    let amendment =
        Amendment::SetDisqualified { contest: ppwp(), option: option.clone(), disqualified: true };
    let correction = FormStep::Correct { revision: 1, submission: unmarked }.on(ppwp(), code(0));
    let proposed = proposal(1, unkeyed(vec![amend(amendment), correction]));
    let outcome = Outcome::Refused(Refusal::Obstructed(Obstacle::OptionUnknown));
    let answers = [Answer { outcome, replay: false }];
    let disqualified = vec![tally::disqualification::Disqualification { option, reason: "SK 1".to_owned() }];
    let status = ContestStatus { index: 8, disqualified, ..ContestStatus::default() };
    let row = Row::Contest(Contest { status, ..contest(0) }.into());
    golden_values("disqualification-v1", &[proposed], &answers, &[(RowKey::Contest(contest(0).id), row)]);
}

#[test]
fn attach_command_matches_golden_bytes() {
    let attachments = vec![AttachmentId([7; 32])];
    let holders = vec![NodeId(1), NodeId(3)];
    let command = FormStep::Attach { revision: 2, attachments, holders }.on(ppwp(), station(1));
    let proposed = proposal(1, unkeyed(vec![command]));
    golden_values("photos-follow-v1", &[proposed], &[], &[]);
}
