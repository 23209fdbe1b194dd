//! Generates histories with holds, partial forms, repeated votes, disqualifications and amendments.

use api_contract::demo;
use proptest::prelude::*;
use tally::amendment::Amendment;
use tally::command::{Command, FormStep, Principal};
use tally::contest::{Contest, ContestOption};
use tally::form::{Ballots, Form, People, Turnout};
use tally::ids::ContestId;
use tally::model::Model;
use tally::outcome::Outcome;
use tally::rules::RuleSet;
use tally::sample::{self, ADMIN, Country, World, item, region, station};
use tally::seats::{ConstituencySeats, SeatPlan};
use tally::station::{CountKind, Submission};

const STATIONS: [&str; 6] =
    ["1101012001001", "1101012001002", "1101012001003", "1101012002001", "1201012001001", "1201012001002"];
/// The outlets are checked after this many steps.
const STEPS_UNCHECKED: usize = 8;

/// A step's kind, its station, its contest, its votes, and the parts that its form lacks.
type Step = (u8, usize, usize, [u32; 3], u8);
/// Whether the cluster is a demo, whether it is in a rehearsal, and the steps.
type History = (bool, bool, Vec<Step>);

pub(super) fn steps() -> impl Strategy<Value = History> {
    let step = (0..40_u8, 0..STATIONS.len(), 0..4_usize, [0..60_u32, 0..60, 0..60], any::<u8>());
    (prop::bool::weighted(0.25), prop::bool::weighted(0.25), prop::collection::vec(step, 64))
}

fn id(text: &str) -> ContestId {
    ContestId::parse(text).unwrap()
}

/// The president, two constituencies with party lists, and a governor.
fn contests() -> [Contest; 4] {
    let option = |id: String, name: &str, order, party: Option<&str>| ContestOption {
        id,
        name: name.to_owned(),
        order,
        color: None,
        party: party.map(str::to_owned),
    };
    let people =
        (1..).zip(["Ani", "Budi", "Cici"]).map(|(order, name)| option(order.to_string(), name, order, None));
    let lists = (1..).zip(["Satu", "Dua", "Tiga"]).flat_map(|(order, party)| {
        let candidate = |own: u32| option(format!("{order}-{own}"), "Calon", own, Some(party));
        [option(order.to_string(), party, order, Some(party)), candidate(1), candidate(2)]
    });
    let (people, lists): (Vec<_>, Vec<_>) = (people.collect(), lists.collect());
    let contest = |name: &str, area: &str, options: &[ContestOption]| Contest {
        id: id(name),
        name: name.to_owned(),
        kind: name.split('-').next().unwrap().to_owned(),
        regions: [region(area)].into(),
        partial_forms: true,
        options: options.iter().cloned().collect(),
        ..sample::contest()
    };
    [
        contest("ppwp", "0", &people),
        contest("pdpr-1101", "11", &lists),
        contest("pkwkp-11", "11", &people),
        contest("pdpr-1201", "12", &lists),
    ]
}

/// A form that lacks the parts that the bits of `parts` choose. A quarter of the forms are whole, and some have a voter
/// list of 0.
fn form(contest: &Contest, votes: [u32; 3], parts: u8) -> Form {
    // The boxes of a party differ, so that none can pass for another or for the total.
    let boxes = |votes: u32| {
        if contest.options.len() > 3 { vec![votes / 6, votes / 2, votes / 3] } else { vec![votes] }
    };
    let votes: Vec<u32> = votes.into_iter().flat_map(boxes).collect();
    let valid: u32 = votes.iter().sum();
    let people = |total: u32| People { male: total / 2, female: total - total / 2, total };
    let (total, none) = (valid + 5, people(0));
    let has = |bit: u8| parts < 64 || parts & (1 << bit) == 0;
    Form {
        registered: has(0).then(|| people(if parts.is_multiple_of(5) { 0 } else { 280 })),
        turnout: has(1).then(|| Turnout { dpt: none, dptb: people(total), dpk: none, total: people(total) }),
        ballots: has(2).then_some(Ballots { received: 286, used: total, returned: 0, unused: 286 - total }),
        disabled: Some(none),
        votes,
        valid: has(3).then_some(valid),
        invalid: has(4).then_some(5),
        total: has(5).then_some(total),
        ..Form::default()
    }
}

fn amend(amendment: Amendment) -> Command {
    Command::Amend { amendment, reason: "SK 1".to_owned() }
}

/// The commands of a step. The state machine may refuse them.
fn commands(model: &Model, (kind, place, ballot, votes, parts): Step) -> Vec<Command> {
    let is_second = STATIONS[place].starts_with("12");
    let contest = &contests()[[0, 0, if is_second { 3 } else { 1 }, 2][ballot]];
    let (code, reason) = (station(STATIONS[place]), "uji".to_owned());
    let revision = model.tally(contest.id, code).map_or(0, |tally| tally.revision);
    let submission = Submission {
        // A form of zeros is held by a rule.
        form: if kind == 0 {
            Form { votes: vec![0; contest.options.len()], ..Form::default() }
        } else {
            form(contest, votes, parts)
        },
        count_kind: if kind == 1 { CountKind::Revote } else { CountKind::Regular },
        confirm: RuleSet(!1),
        reason: Some(reason.clone()),
        ..Submission::default()
    };
    let option = contest.options[usize::from(parts) % contest.options.len()].id.clone();
    let command = match kind {
        0..26 if revision == 0 => FormStep::Report { submission }.on(contest.id, code),
        0..26 => FormStep::Correct { revision, submission }.on(contest.id, code),
        26..30 => FormStep::Hold { revision, reason }.on(contest.id, code),
        30 | 31 => FormStep::Release { revision, reason }.on(contest.id, code),
        32..35 => amend(Amendment::SetDisqualified { contest: contest.id, option, disqualified: kind < 34 }),
        35 => amend(Amendment::WithdrawStation { station: code, merged_into: None }),
        36 if parts < 96 => {
            amend(Amendment::SetLeftOut { contest: contest.id, station: code, left_out: true })
        }
        38 if parts < 96 => {
            let coverage = Some(tally::contest::PartialCoverage { villages: 2, villages_all: 9 });
            amend(Amendment::SetCoverage { contest: contest.id, coverage })
        }
        36 => amend(Amendment::RestoreStation(code)),
        37 if parts < 128 => amend(Amendment::RetireContest { contest: contest.id, successor: None }),
        37 | 38 => amend(Amendment::RestoreContest(contest.id)),
        _ => {
            let (from, to) = (station(STATIONS[3]), station("1101012001004"));
            let dissolve = Amendment::DissolveRegion { region: from.village(), successor: to.village() };
            return vec![amend(Amendment::MoveStation { station: from, to }), amend(dissolve)];
        }
    };
    vec![command]
}

fn founded(is_demo: bool, is_rehearsal: bool) -> World {
    let [contest, others @ ..] = contests();
    let country =
        Country { stations: STATIONS.map(sample::station_definition).into(), contest, ..Country::default() };
    let mut master_data = country.master_data();
    if is_demo {
        master_data[0] = sample::found(demo::CLUSTER_NAME);
    }
    master_data.extend((2..=tally::LEVEL_NEWEST).map(|level| Command::RaiseLevel { level }));
    master_data.extend(others.map(Command::DefineContest));
    let constituencies =
        ["pdpr-1101", "pdpr-1201"].map(|name| ConstituencySeats { contest: id(name), seats: 3 }).into();
    master_data.push(Command::DefineSeats(SeatPlan {
        election: id("pdpr"),
        threshold_basis_points: 400,
        constituencies,
    }));
    master_data.extend(is_rehearsal.then(|| amend(Amendment::BeginRehearsal)));
    let mut world = World::empty();
    for (principal, commands) in [(Principal::Operator, master_data), (Principal::System, country.sign_in())]
    {
        for command in commands {
            let answer = world.entry(principal, vec![item(command)]).remove(0);
            assert!(!matches!(answer.outcome, Outcome::Refused(_)), "{answer:?}");
        }
    }
    world
}

/// The state and its log index, at several moments of a history.
pub(super) fn play((is_demo, is_rehearsal, steps): &History) -> Vec<(Model, u64)> {
    let mut world = founded(*is_demo, *is_rehearsal);
    let play = |steps: &[Step]| {
        for step in steps {
            for command in commands(&world.model, *step) {
                world.entry(ADMIN, vec![item(command)]);
            }
        }
        (world.model.clone(), world.index)
    };
    steps.chunks(STEPS_UNCHECKED).map(play).collect()
}

/// Like [`play`], for a history of the fuzzer. It has every kind of command.
pub(super) fn play_fuzzed(bytes: &[u8]) -> Vec<(Model, u64)> {
    let (mut model, mut states) = (Model::default(), Vec::new());
    for (index, proposal) in (1..).zip(tally::fuzzing::history(tally::LEVEL_NEWEST, bytes)) {
        model.apply(&proposal, index, 1).unwrap();
        states.extend((index % 16 == 0).then(|| (model.clone(), index)));
    }
    states
}
