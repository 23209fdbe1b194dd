//! The short form, and the rules for a form that lacks the voter list.

use alloc::vec::Vec;

use crate::amendment::Amendment;
use crate::command::{Command, StationDefinition};
use crate::contest::Contest;
use crate::flag::Severity::{self, Hold, Note};
use crate::form::{Ballots, Field, Form};
use crate::ids::ContestId;
use crate::outcome::{FormProblem, Refusal};
use crate::phases::PHASES_LEVEL;
use crate::row::{Row, RowKey};
use crate::rules::{Circumstances, check_in};
use crate::station::{Station, Submission, TallyState};

use super::fixtures;
use super::world::{
    ADMIN, CERTIFIER, FIRST, HERE, OFFICER, READERS, World, amend, at_level, correction_of, ppwp, report_of,
    review_of, station_definition, whole,
};

fn short(votes: [u32; 3], invalid: Option<u32>) -> Form {
    Form { votes: votes.into(), invalid, ..Form::default() }
}

fn submission(form: Form) -> Submission {
    Submission { form, reason: Some("sesuai foto".into()), ..Submission::default() }
}

fn short_world() -> World {
    let mut world = at_level(PHASES_LEVEL);
    world.accept(ADMIN, amend(Amendment::SetShortForm { contest: ppwp(), short_form: true }));
    world
}

/// The flags of a mayor's form at a station of 131 voters.
fn flags(form: &Form, short_form: bool, level: u32) -> Vec<(u8, Severity)> {
    let mut contest = Contest { kind: "pkwkk".into(), ..fixtures::contest() };
    contest.status.short_form = short_form;
    let station = Station { registered: Some(131), ..fixtures::station() };
    let flags = check_in(form, &contest, &station, Circumstances { level, ..Circumstances::default() });
    flags.iter().map(|flag| (flag.rule.number(), flag.severity)).collect()
}

#[test]
fn votes_far_above_the_voters_are_held_whichever_boxes_the_form_has() {
    let votes = short([600, 500, 92], None);
    let ballots = Some(Ballots { received: 1_200, used: 1_192, returned: 0, unused: 8 });
    let cases = [
        (votes.clone(), 29),
        (Form { valid: Some(1_192), invalid: Some(0), total: Some(1_192), ..votes.clone() }, 29),
        (Form { total: Some(119), ..votes.clone() }, 29),
        (Form { registered_total: Some(131), ballots, ..votes.clone() }, 29),
        (Form { registered_total: Some(131), ..votes.clone() }, 15),
        (Form { registered_total: Some(131), total: Some(119), ..votes }, 15),
    ];
    for (form, rule) in cases {
        assert_eq!(flags(&form, false, PHASES_LEVEL), [(rule, Hold)], "{form:?}");
        assert_eq!(flags(&form, false, PHASES_LEVEL - 1), [], "{form:?}");
    }
}

#[test]
fn r29_severity_depends_on_the_distance_from_the_register() {
    let found = |votes: u32, short_form| flags(&short([votes - 12, 5, 5], Some(2)), short_form, PHASES_LEVEL);
    // 131 voters get 3 spare ballot papers; 150 % is 196.5, and 30 % is 39.3.
    assert_eq!([found(134, true), found(40, true), found(39, false)], [[]; 3]);
    assert_eq!([found(135, false), found(196, false), found(39, true)], [[(29, Note)]; 3]);
    assert_eq!(found(197, false), [(29, Hold)]);
}

#[test]
fn short_form_needs_votes_and_invalid_votes_and_only_where_it_is_chosen() {
    let report = |invalid| report_of(HERE, submission(short([90, 70, 40], invalid)));
    assert!(matches!(at_level(PHASES_LEVEL).refusal(OFFICER, report(Some(3))), Refusal::InvalidForm(_)));
    let mut world = short_world();
    let missing = Refusal::InvalidForm([FormProblem::PartMissing(Field::INVALID)].into());
    assert_eq!(world.refusal(OFFICER, report(None)), missing);
    world.accept(OFFICER, report(Some(3)));
    assert_eq!(world.votes("0"), 90);
}

#[test]
fn certifier_enters_a_short_form_but_drops_no_part_of_a_whole_one() {
    let mut world = short_world();
    let form = submission(short([90, 70, 40], Some(3)));
    world.accept(CERTIFIER, report_of(FIRST, form.clone()));
    world.accept(OFFICER, report_of(HERE, whole()));
    assert!(matches!(world.refusal(CERTIFIER, correction_of(HERE, 1, form)), Refusal::InvalidForm(_)));
}

#[test]
fn short_reading_fits_only_a_short_form() {
    let (mut world, form) = (short_world(), short([90, 70, 40], Some(3)));
    world.accept(OFFICER, report_of(FIRST, submission(form.clone())));
    world.accept(READERS[0], review_of(FIRST, 1, form.clone()));
    assert_eq!(world.tally(FIRST).state, TallyState::Reviewed);
    world.accept(OFFICER, report_of(HERE, whole()));
    assert!(matches!(world.refusal(READERS[0], review_of(HERE, 1, form)), Refusal::InvalidForm(_)));
}

#[test]
fn corrected_register_holds_and_releases_a_short_form() {
    let mut world = short_world();
    world.accept(OFFICER, report_of(HERE, submission(short([90, 70, 40], Some(3)))));
    for (voters, state, votes) in [(26, TallyState::Held, 0), (260, TallyState::Reported, 90)] {
        let station = StationDefinition { registered: Some(voters), ..station_definition(HERE) };
        world.accept(ADMIN, Command::DefineStations([station].into()));
        assert_eq!((world.tally(HERE).state, world.votes("0")), (state, votes));
    }
}

#[test]
fn new_vote_keeps_the_short_form() {
    let mut world = short_world();
    let id = ContestId::parse("ulang").unwrap();
    let successor = Some(Contest { id, ..crate::sample::contest() });
    world.accept(ADMIN, amend(Amendment::RetireContest { contest: ppwp(), successor }));
    let stored = world.model.rows().get(&RowKey::Contest(id));
    assert!(matches!(stored, Some(Row::Contest(contest)) if contest.status.short_form));
}
