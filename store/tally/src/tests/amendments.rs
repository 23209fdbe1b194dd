//! Amendments: permissions, refusals and effects on forms.

use alloc::vec::Vec;

use crate::amendment::{Amendment, Obstacle, Withdrawal};
use crate::calendar::Day;
use crate::command::{Command, StationDefinition};
use crate::contest::Contest;
use crate::contest_changes::contest_changes;
use crate::ids::{AttachmentId, ContestId};
use crate::outcome::{Outcome, Refusal};
use crate::principal::Principal;
use crate::row::{Row, RowKey};
use crate::station::{CountKind, EventKind, Submission, TallyState};

use super::fixtures;
use super::world::{
    ADMIN, ADMIN_OF_PROVINCE, CERTIFIER, FIRST, FREE, OFFICER, STATIONS, World, amend, answer_of, at_level,
    certification_of, complaint_of, correction_of, hold_of, ppwp, region, release_of, report_of, request,
    station, station_definition, whole,
};

fn obstructed(world: &mut World, command: Command, obstacle: Obstacle) {
    assert_eq!(world.refusal(ADMIN, command), Refusal::Obstructed(obstacle));
}

fn register(world: &mut World, voters: u32) -> TallyState {
    let definition = StationDefinition { registered: Some(voters), ..station_definition(FIRST) };
    world.accept(ADMIN, Command::DefineStations([definition].into()));
    world.model.tally(ppwp(), station(FIRST)).map_or(TallyState::Reported, |tally| tally.state)
}

#[test]
fn amendment_is_refused_unless_authorized_and_justified() {
    let withdraw = |code| Amendment::WithdrawStation { station: station(code), merged_into: None };
    assert_eq!(World::new().refusal(ADMIN, amend(withdraw(FIRST))), Refusal::LevelTooLow { level: 1 });
    let mut world = at_level(4);
    let silent = Command::Amend { amendment: withdraw(FIRST), reason: " ".into() };
    assert_eq!(world.refusal(ADMIN, silent).code(), "confirmation-required");
    assert_eq!(world.refusal(CERTIFIER, amend(withdraw(FIRST))), Refusal::Forbidden);
    let away = Amendment::MoveStation { station: station(FIRST), to: station("1201012001007") };
    for amendment in [
        withdraw(STATIONS[3]),
        away,
        Amendment::BeginRehearsal,
        Amendment::CorrectContest(fixtures::contest()),
    ] {
        assert_eq!(world.refusal(ADMIN_OF_PROVINCE, amend(amendment)), Refusal::Forbidden);
    }
    world.accept(ADMIN_OF_PROVINCE, amend(withdraw(FIRST)));
}

#[test]
fn contest_correction_preserves_the_votes_of_each_option() {
    let mut world = at_level(4);
    let mut shorter = fixtures::contest();
    shorter.options.pop();
    world.accept(ADMIN, amend(Amendment::CorrectContest(shorter.clone())));
    world.accept(ADMIN, amend(Amendment::CorrectContest(fixtures::contest())));
    world.accept(OFFICER, report_of(FIRST, whole()));
    let mut corrected = Contest { poll_day: Some(Day(19_782)), ..fixtures::contest() };
    corrected.options.reverse();
    corrected.options[0].name = "Ani".into();
    let changes: Vec<_> = contest_changes(&fixtures::contest(), &corrected)
        .into_iter()
        .map(|change| (change.field, change.after.unwrap()))
        .collect();
    assert_eq!(
        changes,
        [("poll_day".into(), "2024-02-29".into()), ("options.100027.name".into(), "Ani".into())]
    );
    world.accept(ADMIN, amend(Amendment::CorrectContest(corrected.clone())));
    let Row::Contest(stored) = &world.model.rows()[&RowKey::Contest(ppwp())] else { panic!() };
    assert_eq!((stored.options[2].id.as_str(), stored.options[2].name.as_str()), ("100027", "Ani"));
    let again = world.accept(ADMIN, Command::DefineContest(corrected));
    assert_eq!(again, Outcome::Defined { created: 0, changed: 0, unchanged: 1 });

    obstructed(&mut world, amend(Amendment::CorrectContest(shorter.clone())), Obstacle::OptionsHaveForms);
    let only = |code| {
        amend(Amendment::CorrectContest(Contest { regions: [region(code)].into(), ..fixtures::contest() }))
    };
    obstructed(&mut world, only("12"), Obstacle::RegionHasForms(region("0")));
    world.accept(ADMIN, only("1101"));
    let replace = |successor| amend(Amendment::RetireContest { contest: ppwp(), successor: Some(successor) });
    obstructed(&mut world, replace(shorter.clone()), Obstacle::CodeTaken);
    world.accept(ADMIN, replace(Contest { id: ContestId::parse("ppwp-2").unwrap(), ..shorter }));
    obstructed(&mut world, correction_of(FIRST, 1, whole()), Obstacle::Retired);
    assert_eq!(world.tally(FIRST).form, whole().form);
}

#[test]
fn restoring_a_withdrawn_station_counts_the_form_again() {
    let mut world = at_level(4);
    world.accept(OFFICER, report_of(FIRST, whole()));
    world.accept(Principal::Public, complaint_of(FIRST, 1));
    world.accept(CERTIFIER, certification_of(FIRST, 1, None));
    let votes = world.votes("0");
    let merge = |other| {
        amend(Amendment::WithdrawStation { station: station(FIRST), merged_into: Some(station(other)) })
    };
    obstructed(&mut world, merge(FIRST), Obstacle::TargetUnfit);
    world.accept(ADMIN, merge(STATIONS[1]));
    assert_eq!((world.votes("0"), world.model.aggregate(ppwp(), region("0")).unwrap().reported), (0, 0));
    obstructed(
        &mut world,
        report_of(FIRST, whole()),
        Obstacle::Withdrawn(Withdrawal::MergedInto(station(STATIONS[1]))),
    );
    world.accept(CERTIFIER, answer_of(FIRST, 1));
    world.accept(ADMIN, amend(Amendment::RestoreStation(station(FIRST))));
    assert_eq!((world.votes("0"), world.tally(FIRST).state), (votes, TallyState::Certified));
}

#[test]
fn moved_station_counts_once_and_keeps_history() {
    let mut world = at_level(4);
    let photographed = Submission { attachments: [AttachmentId([1; 32])].into(), ..whole() };
    world.accept(OFFICER, report_of(FIRST, photographed.clone()));
    let votes = world.votes("0");
    let report = world.event(FIRST, 1).clone();
    let moved = |from, to| amend(Amendment::MoveStation { station: station(from), to: station(to) });
    obstructed(&mut world, moved(FIRST, STATIONS[2]), Obstacle::CodeTaken);
    obstructed(&mut world, moved(FIRST, "9949010001007"), Obstacle::TargetUnfit);
    world.accept(ADMIN, moved(FIRST, FREE));
    assert_eq!(["0", "1101012001", "1101012002"].map(|code| world.votes(code)), [votes, 0, votes]);
    assert_eq!((world.event(FREE, 1), world.event(FREE, 3).kind), (&report, EventKind::Move));
    let left = Obstacle::Withdrawn(Withdrawal::MovedTo(station(FREE)));
    obstructed(&mut world, amend(Amendment::RestoreStation(station(FIRST))), left);
    world.accept(ADMIN, correction_of(FREE, 1, photographed));
    assert_eq!(world.tally(FREE).state, TallyState::Reported);

    let dissolve =
        amend(Amendment::DissolveRegion { region: region("1101012001"), successor: region("1101012002") });
    obstructed(&mut world, dissolve.clone(), Obstacle::RegionHasStations);
    world.accept(ADMIN, moved(STATIONS[1], "1101012002008"));
    world.accept(ADMIN, dissolve);
    obstructed(&mut world, moved(FREE, FIRST), Obstacle::RegionMissing(region("1101012001")));
    world.accept(ADMIN, amend(Amendment::RestoreRegion(region("1101012001"))));
    world.accept(ADMIN, moved(FREE, FIRST));
    assert_eq!((world.votes("1101012001"), world.tally(FIRST).revision), (votes, 2));
}

#[test]
fn r16_is_evaluated_again_when_the_register_changes() {
    let voter_list = whole().form.registered.unwrap().total;
    let mut world = World::new();
    register(&mut world, 0);
    world.accept(OFFICER, report_of(FIRST, whole()));
    assert_eq!(
        register(&mut world, voter_list * 2),
        TallyState::Held,
        "below level 4 nothing is evaluated again"
    );
    assert_eq!(world.tally(FIRST).events, 1);
    for level in 2..=4 {
        world.accept(Principal::Operator, Command::RaiseLevel { level });
    }
    assert_eq!(register(&mut world, 0), TallyState::Reported);
    assert_eq!(register(&mut world, voter_list * 2), TallyState::Held);
    world.accept(CERTIFIER, release_of(FIRST, 1));
    assert_eq!(register(&mut world, voter_list * 3), TallyState::Reported);
    world.accept(CERTIFIER, hold_of(FIRST, 1));
    assert_eq!((register(&mut world, voter_list), world.tally(FIRST).flags.len()), (TallyState::Held, 0));
    world.accept(CERTIFIER, release_of(FIRST, 1));
    world.accept(CERTIFIER, certification_of(FIRST, 1, None));
    assert_eq!(
        (register(&mut world, voter_list * 2), world.tally(FIRST).flags.len()),
        (TallyState::Certified, 1)
    );
}

#[test]
fn rehearsal_forms_never_enter_real_count() {
    let mut world = at_level(4);
    let marked = || report_of(FIRST, Submission { count_kind: CountKind::Rehearsal, ..whole() });
    obstructed(&mut world, marked(), Obstacle::RehearsalOver);
    world.accept(ADMIN, amend(Amendment::BeginRehearsal));
    world.accept(ADMIN, marked());
    world.accept(Principal::Public, complaint_of(FIRST, 1));
    let unmarked = report_of(STATIONS[1], whole());
    world.submit(ADMIN, Some(request(1, 1)), unmarked.clone());
    world.accept(ADMIN, amend(Amendment::EndRehearsal));
    obstructed(&mut world, report_of(FIRST, whole()), Obstacle::RehearsalEnding);
    world.accept(ADMIN, amend(Amendment::EndRehearsal));
    assert_eq!(world.model.aggregate(ppwp(), region("0")), None);
    obstructed(&mut world, marked(), Obstacle::RehearsalOver);
    let Outcome::Tallied { receipt, .. } = world.accept(ADMIN, unmarked.clone()) else { panic!() };
    assert_eq!((receipt.revision, receipt.leaf_index), (1, 0));
    let retried = world.submit(ADMIN, Some(request(1, 1)), unmarked).outcome;
    assert_eq!(retried, Outcome::Refused(Refusal::Obstructed(Obstacle::RehearsalOver)));
    obstructed(&mut world, amend(Amendment::BeginRehearsal), Obstacle::FormsExist);
    world.accept(ADMIN, amend(Amendment::EndRehearsal));
    assert_eq!(world.tally(STATIONS[1]).revision, 1);
}
