//! Generated histories of registers, poll days, replacements and closings, against a model of which forms are real.

use std::collections::{BTreeMap, BTreeSet};

use proptest::prelude::*;
use serde_json::{Value, json};
use tally::account::Role;
use tally::amendment::{Amendment, Obstacle, Subject};
use tally::calendar::Day;
use tally::command::{Command, FormStep, Principal, RegionDefinition, StationDefinition};
use tally::contest::{Contest, PartialCoverage};
use tally::ids::{ContestId, LogTime};
use tally::log::LogCommand;
use tally::outcome::{Outcome, Refusal};
use tally::query::StateQueries as _;
use tally::region::{RegionCode, StationCode};
use tally::rules::RuleSet;
use tally::sample::{self, ADMIN, Country, World, amend, region, station};
use tally::station::{Submission, TallyState};

use crate::closed::ContestView;
use crate::fixture::ModelView;
use crate::standing::{Outlet, Standing};
use crate::{amendments, anomalies, results, stations, walk};

const DAY_MS: u64 = 24 * 60 * 60 * 1_000;
/// The first four exist from the start.
const CODES: [&str; 6] =
    ["1101012001001", "1101012001002", "1101012002001", "1102012001001", "1101012001003", "1101012002002"];

#[derive(Clone, Copy, Debug)]
enum Step {
    Send {
        contest: usize,
        station: usize,
    },
    Hold {
        contest: usize,
        station: usize,
    },
    Register {
        station: usize,
        voters: u32,
    },
    Rename,
    Withdraw(usize),
    Restore(usize),
    Move(usize, usize),
    LeaveOut {
        contest: usize,
        station: usize,
        left_out: bool,
    },
    Wait {
        hours: u64,
    },
    /// Sets the poll day to today plus this number of days.
    SetDay {
        contest: usize,
        days: i32,
    },
    Close(usize),
    Reopen(usize),
    Replace {
        contest: usize,
        days: i32,
    },
    Define {
        days: i32,
    },
    Begin,
    End,
    ExtendLog,
}

fn step() -> impl Strategy<Value = Step> {
    let (contest, code, days) = (|| 0..3_usize, || 0..CODES.len(), || -2..3_i32);
    prop_oneof![
        14 => (contest(), code()).prop_map(|(contest, station)| Step::Send { contest, station }),
        1 => (contest(), code()).prop_map(|(contest, station)| Step::Hold { contest, station }),
        3 => (code(), 100..400_u32).prop_map(|(station, voters)| Step::Register { station, voters }),
        1 => Just(Step::Rename),
        1 => code().prop_map(Step::Withdraw),
        1 => code().prop_map(Step::Restore),
        1 => (code(), code()).prop_map(|(from, to)| Step::Move(from, to)),
        1 => (contest(), code(), any::<bool>())
            .prop_map(|(contest, station, left_out)| Step::LeaveOut { contest, station, left_out }),
        3 => (1..40_u64).prop_map(|hours| Step::Wait { hours }),
        3 => (contest(), days()).prop_map(|(contest, days)| Step::SetDay { contest, days }),
        1 => contest().prop_map(Step::Close),
        1 => contest().prop_map(Step::Reopen),
        3 => (contest(), days()).prop_map(|(contest, days)| Step::Replace { contest, days }),
        1 => days().prop_map(|days| Step::Define { days }),
        1 => Just(Step::Begin),
        1 => Just(Step::End),
        1 => Just(Step::ExtendLog),
    ]
}

struct Run {
    world: World,
    contests: Vec<ContestId>,
    /// When each acknowledged form arrived, and whether a rehearsal ran. A form's first vote is its position here.
    sent: Vec<(LogTime, bool)>,
    /// The real forms that must be stored, by contest.
    real: BTreeMap<ContestId, BTreeSet<u32>>,
    closed: BTreeMap<ContestId, Value>,
}

impl Run {
    fn new() -> Self {
        Self::at_level(tally::LEVEL_NEWEST)
    }

    fn at_level(newest: u32) -> Self {
        let mut country = Country::with_stations(CODES[..4].iter().map(|code| station(code)));
        country.session_ms = 1_000 * DAY_MS;
        country.contest = contest("c0", None);
        let contests = vec![country.contest.id];
        let world = World::founded(&country);
        let mut run =
            Self { world, contests, sent: Vec::new(), real: BTreeMap::new(), closed: BTreeMap::new() };
        for level in 2..=newest {
            run.ask(Principal::Operator, Command::RaiseLevel { level });
        }
        run
    }

    fn view(&self) -> ModelView {
        ModelView::new(self.world.model.rows().clone(), self.world.index, 0, "")
    }

    fn ask(&mut self, principal: Principal, command: Command) -> Outcome {
        let outcome = self.world.entry(principal, vec![sample::item(command)]).remove(0).outcome;
        assert_eq!(self.world.model.violations(), []);
        outcome
    }

    fn amend(&mut self, amendment: Amendment) -> Outcome {
        self.ask(ADMIN, amend(amendment))
    }

    /// A contest by its position, counted from the newest.
    fn contest(&self, back: usize) -> Contest {
        let id = self.contests[self.contests.len() - 1 - back % self.contests.len()];
        (*self.view().contest(&id).unwrap().unwrap()).clone()
    }

    fn day(&self, days: i32) -> Option<Day> {
        u32::try_from(self.world.now / DAY_MS).unwrap().checked_add_signed(days).map(Day)
    }

    fn next_contest(&mut self, days: i32) -> Contest {
        let next = contest(&format!("c{}", self.contests.len()), self.day(days));
        self.contests.push(next.id);
        next
    }

    /// Does what the leader does on the poll day.
    fn open_count(&mut self) {
        while self.world.model.ledger().log_time < LogTime(self.world.now) {
            self.world.entry(Principal::System, vec![sample::item(Command::Mark)]);
        }
        while self.world.model.ledger().master_data.is_count_opening(LogTime(self.world.now)) {
            let outcome = self.ask(Principal::System, amend(Amendment::EndRehearsal));
            assert!(matches!(outcome, Outcome::Defined { .. }), "{outcome:?}");
        }
    }

    fn send(&mut self, contest: &Contest, code: StationCode) -> Outcome {
        let number = u32::try_from(self.sent.len()).unwrap();
        let reason = Some("sesuai".to_owned());
        let form = sample::form(&[number, 40, 30], 2, 178 - number);
        let submission = Submission { form, confirm: RuleSet(!1), reason, ..Submission::default() };
        let before = self.world.model.tally(contest.id, code).cloned();
        let step = match &before {
            None => FormStep::Report { submission },
            Some(tally) => FormStep::Correct { revision: tally.revision, submission },
        };
        let outcome = self.ask(ADMIN, step.on(contest.id, code));
        if matches!(outcome, Outcome::Tallied { .. }) {
            let is_practice = self.world.model.ledger().master_data.rehearsal.is_some();
            let now = LogTime(self.world.now);
            let is_early = contest.poll_begins_at().map(|begin| now < begin);
            assert!(is_early.is_none_or(|is_early| is_early == is_practice), "the phase must follow the day");
            self.sent.push((now, is_practice));
            if !is_practice {
                let real = self.real.entry(contest.id).or_default();
                real.retain(|old| before.as_ref().is_none_or(|tally| tally.form.votes[0] != *old));
                real.insert(number);
            }
        }
        outcome
    }

    fn apply(&mut self, step: Step) {
        let code = |position: usize| station(CODES[position]);
        match step {
            Step::Send { contest, station } => drop(self.send(&self.contest(contest), code(station))),
            Step::Hold { contest, station } => {
                let id = self.contest(contest).id;
                let revision = self.world.model.tally(id, code(station)).map_or(0, |tally| tally.revision);
                self.ask(ADMIN, FormStep::Hold { revision, reason: "ragu".into() }.on(id, code(station)));
            }
            Step::Register { station, voters } => {
                let one = StationDefinition {
                    registered: Some(voters),
                    ..sample::station_definition(CODES[station])
                };
                self.ask(ADMIN, Command::DefineStations(vec![one]));
            }
            Step::Rename => {
                let renamed =
                    RegionDefinition { code: region("110101"), name: format!("Nama {}", self.world.index) };
                let new = sample::region_definition(&format!("1101013{:03}", self.world.index % 1_000));
                self.ask(ADMIN, Command::DefineRegions(vec![renamed, new]));
            }
            Step::Withdraw(one) => {
                drop(self.amend(Amendment::WithdrawStation { station: code(one), merged_into: None }));
            }
            Step::Restore(one) => drop(self.amend(Amendment::RestoreStation(code(one)))),
            Step::Move(from, to) => {
                drop(self.amend(Amendment::MoveStation { station: code(from), to: code(to) }));
            }
            Step::LeaveOut { contest, station, left_out } => {
                self.amend(Amendment::SetLeftOut {
                    contest: self.contest(contest).id,
                    station: code(station),
                    left_out,
                });
            }
            Step::Wait { hours } => self.world.now += hours * DAY_MS / 24,
            Step::SetDay { contest, days } => {
                self.amend(Amendment::CorrectContest(Contest {
                    poll_day: self.day(days),
                    ..self.contest(contest)
                }));
            }
            Step::Close(one) => {
                drop(self.amend(Amendment::RetireContest { contest: self.contest(one).id, successor: None }));
            }
            Step::Reopen(one) => drop(self.amend(Amendment::RestoreContest(self.contest(one).id))),
            Step::Replace { contest, days } => {
                let old = self.contest(contest);
                // A closed contest's page links to its successor, which is the one change that it takes.
                self.closed.remove(&old.id);
                let successor = Some(self.next_contest(days));
                self.amend(Amendment::RetireContest { contest: old.id, successor });
            }
            Step::Define { days } => {
                let next = self.next_contest(days);
                self.ask(ADMIN, Command::DefineContest(next));
            }
            Step::Begin => drop(self.amend(Amendment::BeginRehearsal)),
            Step::End => {
                while matches!(self.amend(Amendment::EndRehearsal), Outcome::Defined { changed: 1.., .. }) {}
            }
            Step::ExtendLog => drop(self.ask(Principal::System, Command::Log(LogCommand::Extend))),
        }
        self.open_count();
        self.check();
    }

    fn check(&mut self) {
        let view = self.view();
        for id in &self.contests {
            let contest = view.contest(id).unwrap().unwrap();
            let standing =
                Standing::read(&view, Outlet::Results, &contest, RegionCode::NATION).unwrap().unwrap();
            let is_marked = standing.as_of().rehearsal;
            let mut stored = BTreeSet::new();
            for code in CODES.map(station) {
                let last = view.events(id, code).unwrap().into_iter().rfind(|event| event.form.is_some());
                stored.extend(last.and_then(|event| event.form).map(|form| form.votes[0]));
                let Some(tally) = view.tally(id, code).unwrap() else { continue };
                let number = tally.form.votes[0];
                let (at, was_practice) = self.sent[usize::try_from(number).unwrap()];
                if was_practice && !is_marked && self.real.entry(*id).or_default().insert(number) {
                    assert!(
                        contest.poll_begins_at().is_some_and(|begin| begin <= at),
                        "practice counts in {id}"
                    );
                }
            }
            assert!(
                self.real.get(id).is_none_or(|real| real.is_subset(&stored)),
                "{id} has lost a real form"
            );
            if contest.status.retired && !is_marked {
                let now = answers(&view, &contest);
                assert_eq!(*self.closed.entry(*id).or_insert_with(|| now.clone()), now, "{id} has changed");
            } else if contest.status.retired {
                assert!(!self.closed.contains_key(id), "{id} shows a later rehearsal");
            } else {
                self.closed.remove(id);
            }
        }
    }
}

fn contest(id: &str, poll_day: Option<Day>) -> Contest {
    let id = ContestId::parse(id).unwrap();
    Contest {
        id,
        kind: "pkwkp".into(),
        regions: vec![region("11")],
        partial_forms: true,
        poll_day,
        ..sample::contest()
    }
}

/// All that the API says about a contest.
fn answers(view: &ModelView, contest: &Contest) -> Value {
    let mut all = vec![json!(anomalies::read(view, contest, RegionCode::NATION, None, 100).unwrap())];
    for code in CODES.map(station) {
        let known = ContestView::of(view, contest).station(code).unwrap();
        all.push(json!(known.map(|known| stations::read_tally(view, contest, &known).unwrap())));
        let closed = ContestView::of(view, contest);
        for subject in [Subject::Station(code), Subject::Region(region("110101"))] {
            all.push(json!(amendments::history(&*closed, subject).unwrap()));
        }
        all.push(json!(format!("{:?}", walk::with_forms(view, contest, code.village()).unwrap())));
        for above in code.village().ancestry() {
            all.push(json!(results::read(view, Outlet::Results, contest, above).unwrap()));
        }
    }
    all.into()
}

proptest! {
    #![proptest_config(ProptestConfig {
        cases: 40,
        rng_seed: proptest::test_runner::RngSeed::Fixed(95),
        failure_persistence: None,
        ..ProptestConfig::default()
    })]

    #[test]
    fn closed_contests_never_change_practice_never_counts_and_real_forms_stay(
        steps in proptest::collection::vec(step(), 20..70),
    ) {
        let mut run = Run::new();
        for step in steps {
            run.apply(step);
        }
    }
}

fn first_votes(run: &Run) -> Vec<u32> {
    let id = run.contest(0).id;
    CODES.iter().filter_map(|code| Some(run.world.model.tally(id, station(code))?.form.votes[0])).collect()
}

#[test]
fn corrected_poll_day_brings_back_the_real_forms_also_after_their_removal() {
    for is_noticed_late in [false, true] {
        let mut run = Run::new();
        run.apply(Step::SetDay { contest: 0, days: 3 });
        run.apply(Step::Send { contest: 0, station: 0 });
        run.apply(Step::Send { contest: 0, station: 1 });
        run.apply(Step::Wait { hours: 24 });
        run.apply(Step::Send { contest: 0, station: 1 });
        run.apply(Step::Send { contest: 0, station: 2 });
        run.apply(Step::Hold { contest: 0, station: 2 });
        if is_noticed_late {
            run.apply(Step::Wait { hours: 48 });
            assert!(first_votes(&run).is_empty());
        }
        run.apply(Step::SetDay { contest: 0, days: if is_noticed_late { -2 } else { 0 } });
        assert_eq!(first_votes(&run), [2, 3]);
        assert!(run.world.model.tally(run.contest(0).id, station(CODES[2])).unwrap().held_by_hand);
        assert_eq!(run.world.model.ledger().master_data.rehearsal, None);
    }
}

#[test]
fn corrected_poll_day_brings_back_reviews_releases_and_certifications() {
    let mut run = Run::new();
    let reader = sample::account_definition("pembaca", Role::Reviewer, "0");
    run.ask(ADMIN, Command::DefineAccounts(vec![reader]));
    run.apply(Step::SetDay { contest: 0, days: 3 });
    run.apply(Step::Wait { hours: 24 });
    run.ask(Principal::System, sample::open_session(2, 2, "pembaca"));
    let (id, reason) = (run.contest(0).id, || "sesuai".to_owned());
    let review =
        |first| FormStep::Review { revision: 1, form: sample::form(&[first, 40, 30], 2, 178 - first) };
    let certify = FormStep::Certify { revision: 1, level: None, reason: reason() };
    let [hold, release] = [
        FormStep::Hold { revision: 1, reason: reason() },
        FormStep::Release { revision: 1, reason: reason() },
    ];
    let steps = [vec![review(0), certify], vec![review(9)], vec![hold, release, review(2)]];
    for (position, steps) in steps.into_iter().enumerate() {
        run.apply(Step::Send { contest: 0, station: position });
        for step in steps {
            let by = if matches!(step, FormStep::Review { .. }) { sample::signed_in(2) } else { ADMIN };
            let outcome = run.ask(by, step.on(id, station(CODES[position])));
            assert!(matches!(outcome, Outcome::Tallied { .. }), "{outcome:?}");
        }
    }
    let judged = |run: &Run| {
        [0, 1, 2].map(|position| {
            let tally = run.world.model.tally(id, station(CODES[position])).unwrap().clone();
            (tally.state, tally.readings, tally.certified, tally.events)
        })
    };
    let before = judged(&run);
    let states = [TallyState::Certified, TallyState::Disputed, TallyState::Reviewed];
    assert_eq!(before.clone().map(|(state, ..)| state), states);
    run.apply(Step::SetDay { contest: 0, days: 0 });
    assert_eq!((run.world.model.ledger().master_data.rehearsal, judged(&run)), (None, before));
}

#[test]
fn forms_stay_practice_after_an_early_end_and_wait_while_the_count_opens() {
    let mut run = Run::new();
    run.apply(Step::SetDay { contest: 0, days: 2 });
    run.apply(Step::Send { contest: 0, station: 0 });
    run.apply(Step::End);
    run.apply(Step::Send { contest: 0, station: 1 });
    assert_eq!((first_votes(&run), run.sent[1].1), (vec![1], true));
    run.world.now += 2 * DAY_MS;
    let refused = |obstacle| Outcome::Refused(Refusal::Obstructed(obstacle));
    assert_eq!(run.send(&run.contest(0), station(CODES[2])), refused(Obstacle::CountOpening));
    run.open_count();
    assert_eq!(run.amend(Amendment::BeginRehearsal), refused(Obstacle::PollBegun));
    run.apply(Step::Send { contest: 0, station: 2 });
    run.apply(Step::End);
    assert_eq!(first_votes(&run), [2]);
    let postponed = Contest { poll_day: run.day(30), ..run.contest(0) };
    assert_eq!(run.amend(Amendment::CorrectContest(postponed)), refused(Obstacle::NewVote));
    run.apply(Step::Define { days: 30 });
    assert_eq!(run.send(&run.contest(0), station(CODES[2])), refused(Obstacle::BeforePoll));
}

#[test]
fn rehearsal_that_the_previous_release_began_after_the_poll_day_stays_practice() {
    let mut run = Run::at_level(tally::LEVEL_FLOOR);
    run.apply(Step::SetDay { contest: 0, days: -1 });
    run.apply(Step::Begin);
    let submission = Submission { form: sample::form(&[9, 40, 30], 2, 169), ..Submission::default() };
    run.ask(ADMIN, FormStep::Report { submission }.on(run.contest(0).id, station(CODES[0])));
    run.sent.resize(10, (LogTime(0), true));
    run.ask(Principal::Operator, Command::RaiseLevel { level: tally::phases::PHASES_LEVEL });
    run.apply(Step::SetDay { contest: 0, days: -2 });
    assert_eq!(first_votes(&run), [9]);
    run.apply(Step::End);
    run.apply(Step::SetDay { contest: 0, days: -1 });
    assert!(first_votes(&run).is_empty());
}

#[test]
fn partial_count_says_so_beside_its_leader_and_names_no_rule() {
    let mut run = Run::new();
    run.apply(Step::Send { contest: 0, station: 0 });
    let read = |run: &Run| {
        Standing::read(&run.view(), Outlet::Page, &run.contest(0), region("11")).unwrap().unwrap()
    };
    assert!(read(&run).decision().is_some());
    let city = Contest { regions: vec![region("1101")], ..run.contest(0) };
    run.amend(Amendment::CorrectContest(city));
    let coverage = Some(PartialCoverage { villages: 2, villages_all: 6_500 });
    run.amend(Amendment::SetCoverage { contest: run.contest(0).id, coverage });
    let standing = read(&run);
    assert!(standing.decision().is_none());
    assert!(standing.headline().unwrap().end.ends_with("TPS masuk, hanya di sebagian wilayah pemilihan."));
    let notice = "Hanya sebagian WILAYAH 11 yang dihitung, di WILAYAH 1101 (2 dari 6.500 desa/kelurahan).";
    assert!(standing.notices().brief().contains(notice), "{}", standing.notices().brief());
}

#[test]
fn station_that_is_left_out_takes_no_form_and_is_in_no_progress() {
    let mut run = Run::new();
    run.apply(Step::LeaveOut { contest: 0, station: 1, left_out: true });
    run.apply(Step::Move(1, 4));
    assert_eq!(run.send(&run.contest(0), station(CODES[4])), Outcome::Refused(Refusal::ContestNotHeld));
    for (code, stations, children) in [("11", 3, 2), ("1101012001", 1, 1)] {
        let standing =
            Standing::read(&run.view(), Outlet::Page, &run.contest(0), region(code)).unwrap().unwrap();
        assert_eq!((standing.progress().stations(), standing.children().len()), (stations, children));
        assert!(standing.decision().is_some());
    }
}
