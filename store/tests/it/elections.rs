//! An election's sums match its forms after every batch of applied entries, and after a restart.

use proptest::prelude::*;
use store::codec::encode_row;
use store::engine::{Batch, Engine as _};
use store::{Dirty, Machine, MemoryDisk, MemoryEngine, Options, PartyTotalsChecks, View, open_on};
use tally::aggregate::Aggregate;
use tally::command::{Command, FormStep, Item, StationDefinition};
use tally::contest::{Contest, ContestOption};
use tally::election::SumUnderflow;
use tally::ids::ContestId;
use tally::query::StateQueries as _;
use tally::region::RegionCode;
use tally::row::{Row, RowKey};
use tally::station::Submission;

use crate::fixture::{STATIONS, apply, form, founded, founding, memory, proposal, station, submission};

/// For each contest: its identifier, its region, and the party of each option. The last contest's region overlaps the
/// regions of the first two.
const CONTESTS: [(&str, &str, [u32; 3]); 4] = [
    ("pdpr-1", "1101012001", [1, 1, 2]),
    ("pdpr-2", "1101012002", [2, 2, 3]),
    ("pdpr-3", "12", [3, 3, 1]),
    ("pdpr-4", "1101", [1, 1, 4]),
];

fn id(text: &str) -> ContestId {
    ContestId::parse(text).unwrap()
}

pub(crate) fn contest(number: usize) -> Contest {
    let (name, region, parties) = CONTESTS[number];
    let option = |(position, order): (usize, u32)| {
        let party = format!("Partai {order}");
        let name = if position == 1 { "Calon".to_owned() } else { party.clone() };
        ContestOption { id: position.to_string(), name, order, color: None, party: Some(party) }
    };
    Contest {
        id: id(name),
        name: name.to_owned(),
        kind: "pdpr".to_owned(),
        regions: vec![RegionCode::parse(region).unwrap()],
        options: parties.into_iter().enumerate().map(option).collect(),
        ..tally::sample::contest()
    }
}

fn command() -> impl Strategy<Value = Command> {
    (0..9, 0..STATIONS + 3, any::<bool>(), [0..80_u32, 0..80, 0..80]).prop_map(
        |(kind, number, overlapping, votes)| {
            let chosen =
                if overlapping && number % 3 == 0 { 3 } else { usize::try_from(number % 3).unwrap() };
            let definition = contest(chosen);
            let station = station(number);
            let reason = "uji".to_owned();
            let contest = definition.id;
            let mut submission = submission(form(votes, 1));
            submission.attachments.clear();
            match kind {
                0 | 1 => Command::DefineContest(definition),
                2 => Command::DefineStations(vec![StationDefinition {
                    registered: Some(250 + votes[0]),
                    ..tally::sample::station_definition(&station.to_string())
                }]),
                3 => FormStep::Correct { revision: 1, submission }.on(contest, station),
                4 => FormStep::Hold { revision: 1, reason }.on(contest, station),
                5 => FormStep::Release { revision: 1, reason }.on(contest, station),
                _ => FormStep::Report { submission }.on(contest, station),
            }
        },
    )
}

/// Applies one command as the entry at `index`.
fn run(machine: &Machine<MemoryEngine>, index: u64, command: Command) {
    apply(machine, index, &[proposal(index, vec![Item { request: None, command }])]);
}

fn recount(view: &View<MemoryEngine>, region: RegionCode) {
    let Some(election) = view.catalog().election(&id("pdpr")) else { return };
    let mut votes = [0_u64; 5];
    let mut stations = 0;
    let mut reported = 0;
    for code in (0..STATIONS + 3).map(station).filter(|code| region.contains(code.village())) {
        let mut members = CONTESTS.iter().filter(|(name, area, _)| {
            code.to_string().starts_with(area) && election.constituency(&id(name)).is_some()
        });
        let Some((name, _, parties)) = members.next() else { continue };
        assert_eq!(members.next(), None, "{code} counts twice");
        stations += u64::from(view.station(code).unwrap().is_some());
        let Some(tally) = view.tally(&id(name), code).unwrap() else { continue };
        reported += 1;
        for (party, count) in parties.iter().zip(&tally.form.votes).filter(|_| tally.state.counted()) {
            votes[usize::try_from(*party).unwrap()] += u64::from(*count);
        }
    }
    let sums =
        election.aggregate(region, |contest| view.aggregate(contest, region)).unwrap().unwrap_or_default();
    let mut kept = [0; 5];
    for (party, count) in election.summary().options.iter().zip(sums.totals.votes) {
        kept[party.id.parse::<usize>().unwrap()] = count;
    }
    let coverage = election.coverage(&view.region(region).unwrap().unwrap());
    assert_eq!((kept, sums.reported, coverage.stations), (votes, reported, stations), "{region}");
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 48, rng_seed: proptest::test_runner::RngSeed::Fixed(23), ..ProptestConfig::default() })]

    #[test]
    fn election_totals_equal_recount_of_forms(rounds in prop::collection::vec(prop::collection::vec(command(), 1..8), 5..20)) {
        let (disk, (log, machine)) = memory();
        let mut proposals = founding();
        apply(&machine, 1, &proposals);
        for (index, commands) in (5..).zip(rounds) {
            let entry = proposal(index, commands.into_iter().map(|command| Item { request: None, command }).collect());
            apply(&machine, index, std::slice::from_ref(&entry));
            proposals.push(entry);
            for region in (0..3).flat_map(|number| station(number).village().ancestry()) {
                recount(&machine.view(), region);
            }
            machine.check_party_totals().unwrap();
            assert_eq!(machine.party_totals_checks().rebuilds, 0);
        }
        let maintained = machine.view().catalog().clone();
        let (_, (_log, at_once)) = memory();
        apply(&at_once, 1, &proposals);
        assert_eq!(at_once.view().catalog(), &maintained);
        machine.flush().unwrap();
        drop((log, machine));
        let (_log, machine) = open_on(&disk, None, Options::default()).unwrap();
        assert_eq!(machine.view().catalog(), &maintained);
    }
}

#[test]
fn catalog_resolves_id_collisions_of_parties_and_elections() {
    let (_, (_log, machine)) = founded();
    let define = |index, contest| run(&machine, index, Command::DefineContest(contest));
    let mut renumbered = contest(1);
    renumbered.options[2].order = 1;
    define(5, contest(0));
    define(6, renumbered);
    let view = machine.view();
    let parties = &view.catalog().election(&id("pdpr")).unwrap().summary().options;
    assert_eq!(parties.iter().map(|party| party.id.as_str()).collect::<Vec<_>>(), ["1", "2", "1_1"]);
    define(7, Contest { id: id("pdpr"), ..contest(2) });
    assert_eq!(machine.view().catalog().elections().count(), 0);
    assert_eq!(machine.view().catalog().contests_in(RegionCode::NATION).len(), 4);
}

#[test]
fn catalog_update_fails_on_sum_underflow() {
    let (_, (_log, machine)) = founded();
    run(&machine, 5, Command::DefineContest(contest(0)));
    let mut catalog = machine.view().catalog().clone();
    let key = RowKey::Aggregate(id("pdpr-1"), RegionCode::NATION);
    let row = Row::Aggregate(Aggregate { reported: 1, ..Aggregate::default() });
    assert_eq!(catalog.update(&key, None, Some(&row)), Ok(()));
    assert_eq!(catalog.update(&key, Some(&row), None), Ok(()));
    assert_eq!(catalog.update(&key, Some(&row), None), Err(SumUnderflow));
}

/// A form that no rule holds: its voters are close to the register's, and it shares no photo with another.
pub(crate) fn counted(votes: [u32; 3]) -> Submission {
    Submission { attachments: Vec::new(), ..submission(form(votes, 180)) }
}

fn report(contest: &str, number: u64) -> Command {
    FormStep::Report { submission: counted([10, 40, 7]) }.on(id(contest), station(number))
}

/// A machine at index 8, with one form in each of two constituencies. After its party totals were loaded, `change` has
/// altered the stored national sums of the first constituency.
fn with_changed_sums(change: fn(&mut Aggregate)) -> (MemoryDisk, Machine<MemoryEngine>) {
    let (disk, (log, machine)) = founded();
    run(&machine, 5, Command::DefineContest(contest(0)));
    run(&machine, 6, Command::DefineContest(contest(1)));
    run(&machine, 7, report("pdpr-1", 0));
    run(&machine, 8, report("pdpr-2", 1));
    machine.flush().unwrap();
    drop((log, machine));

    // Restart, so that the contest's sums are not cached.
    let (_log, machine) = open_on(&disk, None, Options::default()).unwrap();
    let contest = id("pdpr-1");
    let nation = RegionCode::NATION;
    let mut sums = machine.view().aggregate(&contest, nation).unwrap().unwrap();
    change(&mut sums);
    let key = [&[0x19][..], &contest.bytes()[..], &[nation.level().number()], &nation.number().to_be_bytes()]
        .concat();
    let mut batch = Batch::new();
    batch.put(key, encode_row(&Row::Aggregate(sums)));
    disk.database("state-000001").unwrap().write(&batch).unwrap();
    (disk, machine)
}

fn national_sums(machine: &Machine<MemoryEngine>) -> Aggregate {
    let (view, nation) = (machine.view(), RegionCode::NATION);
    let election = view.catalog().election(&id("pdpr")).unwrap();
    election.aggregate(nation, |contest| view.aggregate(contest, nation)).unwrap().unwrap()
}

#[test]
fn catalog_is_rebuilt_after_a_sum_underflow() {
    // Five forms contradict the `Catalog`, which counts only two forms in the whole election.
    let (_disk, machine) = with_changed_sums(|sums| sums.reported = 5);
    run(&machine, 9, report("pdpr-1", 3));
    // Six forms in `pdpr-1` and one in `pdpr-2`. Clamping the sum at zero instead of rebuilding it would give 6.
    assert_eq!(national_sums(&machine).reported, 6 + 1);
    assert_eq!(machine.party_totals_checks().rebuilds, 1);
}

#[test]
fn check_rebuilds_and_counts_party_totals_that_differ_from_the_stored_sums() {
    let (_disk, machine) = with_changed_sums(|sums| sums.totals.votes[2] += 1);
    run(&machine, 9, report("pdpr-1", 3));
    assert_eq!(national_sums(&machine).totals.votes, [100, 64, 7]);
    machine.take_dirty();
    machine.check_party_totals().unwrap();
    assert_eq!(national_sums(&machine).totals.votes, [100, 65, 7]);
    assert_eq!(machine.take_dirty(), Dirty::All);

    run(&machine, 10, report("pdpr-2", 4));
    machine.check_party_totals().unwrap();
    assert_eq!(national_sums(&machine).totals.votes, [100, 115, 14]);
    assert_eq!(machine.party_totals_checks(), PartyTotalsChecks { checks: 2, rebuilds: 1 });
}

#[test]
fn checks_beside_writes_and_flushes_rebuild_nothing() {
    let (_, (_log, machine)) = founded();
    run(&machine, 5, Command::DefineContest(contest(0)));
    run(&machine, 6, report("pdpr-1", 0));
    std::thread::scope(|scope| {
        let writer = scope.spawn(|| {
            for revision in 1..200 {
                let submission = counted([10, revision % 50, 7]);
                let correction = FormStep::Correct { revision, submission }.on(id("pdpr-1"), station(0));
                run(&machine, u64::from(revision) + 6, correction);
                if revision % 16 == 0 {
                    machine.flush().unwrap();
                }
            }
        });
        while !writer.is_finished() {
            machine.check_party_totals().unwrap();
        }
    });
    assert_eq!(national_sums(&machine).totals.votes, [10 + 49, 7]);
    assert_eq!(machine.party_totals_checks().rebuilds, 0);
}
