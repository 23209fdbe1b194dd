//! Checks every form of the synthetic count, the sums, and the order of arrival.

use std::collections::{BTreeMap, BTreeSet};

use tally::contest::Contest;
use tally::form::{Form, People};
use tally::region::StationCode;
use tally::rules;
use tally::station::{Station, StationKind};

use super::count::{ProvinceCount, SEED, StationForm};
use super::official::{self, Votes};
use super::play::Play;
use super::register::Register;
use super::remote;

fn whole(people: People) -> bool {
    people.male + people.female == people.total
}

/// Checks a form's sums and limits. The checks follow the paper form, independently of the code in `rules`.
fn check(station: &StationForm) {
    let StationForm { place, form } = station;
    let Form { registered, turnout, ballots, disabled, votes, valid, invalid, total, .. } = form;
    let (registered, turnout, ballots, disabled) =
        (registered.unwrap(), turnout.unwrap(), ballots.unwrap(), disabled.unwrap());
    let (valid, invalid, total) = (valid.unwrap(), invalid.unwrap(), total.unwrap());
    let rows = [registered, turnout.dpt, turnout.dptb, turnout.dpk, turnout.total, disabled];
    assert!(rows.into_iter().all(whole), "{station:?}");
    for column in [|row: People| row.male, |row: People| row.female, |row: People| row.total] {
        let parts = column(turnout.dpt) + column(turnout.dptb) + column(turnout.dpk);
        assert_eq!(parts, column(turnout.total), "{station:?}");
        assert!(column(turnout.dpt) <= column(registered), "{station:?}");
        assert!(column(disabled) <= column(turnout.total), "{station:?}");
    }
    assert_eq!(ballots.received, ballots.used + ballots.returned + ballots.unused, "{station:?}");
    assert_eq!(ballots.received, registered.total + (registered.total * 2).div_ceil(100), "{station:?}");
    assert_eq!(votes.iter().sum::<u32>(), valid, "{station:?}");
    assert_eq!(valid + invalid, total, "{station:?}");
    assert_eq!(total, ballots.used, "{station:?}");
    assert_eq!(total, turnout.total.total, "{station:?}");
    assert!(total > 0 && total < registered.total && registered.total <= 300, "{station:?}");
    assert!(votes.iter().all(|figure| *figure < valid), "{station:?}");
    assert!(place.kind != StationKind::Home || place.code.station_number() <= 900);
}

/// Checks the form against the cluster's rules, with the station registered as the demo loads it.
fn check_rules(station: &StationForm, contest: &Contest) {
    let StationForm { place, form } = station;
    let registered = form.registered.map(|people| people.total);
    let row =
        Station { code: place.code, kind: place.kind, name: None, registered, index: 1, withdrawal: None };
    assert_eq!(rules::check(form, contest, &row), [], "{station:?}");
}

/// The first `stations` forms of a `Play`, keyed by station code.
fn sample(register: &Register, stations: usize) -> BTreeMap<StationCode, Form> {
    by_code(Play::new(register, SEED).unwrap().take(stations))
}

fn by_code(stations: impl IntoIterator<Item = StationForm>) -> BTreeMap<StationCode, Form> {
    stations.into_iter().map(|station| (station.place.code, station.form)).collect()
}

#[test]
fn generated_forms_add_up_to_official_result_of_every_province() {
    let register = Register::shipped().unwrap();
    let (_, contest) = remote::contest(false).unwrap();
    let mut nation: Votes = [0; 3];
    let mut stations = 0_u64;
    for (province, totals) in register.provinces.iter().zip(official::per_province(&register).unwrap()) {
        let mut sum: Votes = [0; 3];
        let mut seen = BTreeSet::new();
        for form in ProvinceCount::new(province, totals, SEED) {
            check(&form);
            check_rules(&form, &contest);
            official::add(&mut sum, &form.form.votes);
            assert!(seen.insert(form.place.code), "{} twice", form.place.code);
        }
        assert_eq!(sum, totals, "province {}", province.code);
        assert_eq!(u64::try_from(seen.len()).unwrap(), province.stations);
        stations += province.stations;
        for (total, part) in nation.iter_mut().zip(sum) {
            *total += part;
        }
    }
    assert_eq!(nation, [40_971_906, 96_214_691, 27_040_878]);
    assert_eq!(stations, 820_161 + 3_205);
}

#[test]
fn generated_forms_add_up_to_official_result_for_any_seed() {
    let register = Register::shipped().unwrap();
    let official = official::per_province(&register).unwrap();
    for seed in [0, 1, 77, u64::MAX] {
        // Test three provinces: Jakarta (31) has the closest race, Central Papua (94) has the fullest stations, and 99
        // holds the stations abroad.
        for (province, totals) in register.provinces.iter().zip(&official) {
            if ![31, 94, 99].contains(&province.code) {
                continue;
            }
            let mut sum: Votes = [0; 3];
            for form in ProvinceCount::new(province, *totals, seed) {
                check(&form);
                official::add(&mut sum, &form.form.votes);
            }
            assert_eq!(sum, *totals, "seed {seed}, province {}", province.code);
        }
    }
}

#[test]
fn larger_station_sample_includes_smaller_sample() {
    let register = Register::shipped().unwrap();
    let small = sample(&register, 2_000);
    assert_eq!(small.len(), 2_000);
    let provinces: BTreeSet<u64> = small.keys().map(|code| code.number() / 100_000_000_000).collect();
    assert_eq!(provinces.len(), 39);
    let java = small.keys().filter(|code| (31..=36).contains(&(code.number() / 100_000_000_000))).count();
    assert!((1_100..=1_108).contains(&java), "{java}");
    let larger = sample(&register, 5_000);
    assert!(small.iter().all(|(code, form)| larger.get(code) == Some(form)));
}

#[test]
fn early_forms_are_spread_in_proportion_to_province_size() {
    let register = Register::shipped().unwrap();
    let early = sample(&register, 4_000);
    let jabar = early.keys().filter(|code| code.number() / 100_000_000_000 == 32).count();
    assert!((650..720).contains(&jabar), "{jabar}");
}

#[test]
fn staggered_arrival_changes_leading_candidate_during_count() {
    let register = Register::shipped().unwrap();
    let arriving: Vec<StationForm> = Play::new(&register, SEED).unwrap().staggered(2_000, SEED).collect();
    let leader = |forms: &[StationForm]| {
        let mut sum = [0; 3];
        for station in forms {
            official::add(&mut sum, &station.form.votes);
        }
        (0..3).max_by_key(|option| sum[*option])
    };
    assert_eq!((leader(&arriving[..20]), leader(&arriving)), (Some(0), Some(1)));
    assert_eq!((arriving.len(), by_code(arriving)), (2_000, sample(&register, 2_000)));
}

#[test]
fn full_replay_has_every_station_once() {
    let register = Register::shipped().unwrap();
    let codes: BTreeSet<StationCode> =
        Play::new(&register, SEED).unwrap().map(|station| station.place.code).collect();
    assert_eq!(codes.len(), 823_366);
}
