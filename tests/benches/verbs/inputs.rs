//! Writes the tables that the verbs load. They have the shape of the count of 2024, and seeded numbers.

use std::collections::BTreeMap;
use std::fmt::Write as _;

use serde_json::{Value, json};
use tests::random::Random;

const VILLAGE_STATIONS_MAX: usize = 19;
const DISTRICT_VILLAGES: usize = 11;
const REGENCY_DISTRICTS: usize = 14;
const PROVINCE_REGENCIES: usize = 14;
/// One form in this many has a wrong sum, and needs a confirmation.
const MISCOUNTED: usize = 12;
const PARTIES: usize = 18;
const PARTY_CANDIDATES: usize = 10;
const LEADING_COLUMNS: &str = "kode_tps,dpt_l,dpt_p,dpt_j,pengguna_dpt_l,pengguna_dpt_p,pengguna_dpt_j,\
    pengguna_dptb_l,pengguna_dptb_p,pengguna_dptb_j,pengguna_dpk_l,pengguna_dpk_p,pengguna_dpk_j,\
    pengguna_total_l,pengguna_total_p,pengguna_total_j,suara_sah,suara_tidak_sah,suara_total";

/// The codes of `count` stations, in order.
pub(super) fn stations(count: u32) -> Vec<String> {
    let mut random = Random(1);
    let of_village = |village: usize| {
        let district = village / DISTRICT_VILLAGES;
        let regency = district / REGENCY_DISTRICTS;
        let code = format!(
            "{}{:02}{:02}{}",
            11 + regency / PROVINCE_REGENCIES,
            1 + regency % PROVINCE_REGENCIES,
            1 + district % REGENCY_DISTRICTS,
            2_001 + village % DISTRICT_VILLAGES,
        );
        (1..=1 + random.below(VILLAGE_STATIONS_MAX)).map(move |number| format!("{code}{number:03}"))
    };
    (0..usize::MAX).flat_map(of_village).take(count.try_into().expect("a count")).collect()
}

pub(super) fn regions(stations: &[String]) -> String {
    let mut inside: BTreeMap<(usize, &str, &str), u32> = BTreeMap::new();
    for station in stations {
        for (level, (above, digits)) in (1..).zip([(0, 2), (2, 4), (4, 6), (6, 10)]) {
            *inside.entry((level, &station[..digits], &station[..above])).or_default() += 1;
        }
    }
    let mut table = "kode,tingkat,induk,nama,jumlah_tps,tps_maks,tps_ext_awal,tps_ext_akhir\n".to_owned();
    for ((level, code, parent), count) in inside {
        let highest = if level == 4 { count.to_string() } else { String::new() };
        writeln!(table, "{code},{level},{parent},SUKAMAJU {code},{count},{highest},,").expect("text");
    }
    table
}

pub(super) fn accounts(stations: &[String]) -> String {
    let rows = stations.iter().map(|station| format!("kpps-{station},officer,{station}\n"));
    std::iter::once("username,role,scope\n".to_owned()).chain(rows).collect()
}

/// A national contest with the options of [`kit::form`].
pub(super) fn pairs(id: &str) -> Value {
    let mut contest = kit::country::contests_json()["contests"][0].take();
    contest["id"] = id.into();
    if id != kit::country::CONTEST {
        contest["kind"] = id.into();
    }
    contest
}

/// A national contest in which each party has its own box and a list of candidates.
pub(super) fn party_lists(id: &str) -> Value {
    let option = |position: usize| {
        let (party, candidate) = (1 + position / (1 + PARTY_CANDIDATES), position % (1 + PARTY_CANDIDATES));
        let party = format!("PARTAI {party}");
        let name = if candidate == 0 { party.clone() } else { format!("CALON {position}") };
        json!({"id": format!("{}", 1_000 + position), "name": name, "order": position + 1, "color": null, "party": party})
    };
    let mut contest = pairs(id);
    contest["options"] = (0..PARTIES * (1 + PARTY_CANDIDATES)).map(option).collect();
    contest
}

/// A form for each station. Without `is_sorted`, the rows are in random order, as in a feed of arrivals.
pub(super) fn forms(stations: &[String], contest: &Value, is_sorted: bool) -> String {
    let options = contest["options"].as_array().map_or(0, Vec::len);
    let (mut random, mut stations) = (Random(2), Vec::from_iter(stations));
    for last in (1..stations.len()).rev().filter(|_| !is_sorted) {
        stations.swap(last, random.below(last + 1));
    }
    let headings = (1..=options).map(|number| format!(",suara_p{number}"));
    let mut table: String = std::iter::once(LEADING_COLUMNS.to_owned()).chain(headings).collect();
    for station in stations {
        let registered = 200 + random.below(100);
        let turnout = registered - 10 - random.below(60);
        let (invalid, mut votes) = (random.below(8), vec![0; options]);
        for _ in invalid..turnout {
            votes[random.below(options).min(random.below(options))] += 1;
        }
        let valid = turnout - invalid + usize::from(random.below(MISCOUNTED) == 0);
        let people = [registered, turnout, 0, 0, turnout].map(|all| [all / 2, all - all / 2, all]);
        table.extend(["\n", station]);
        for count in people.into_iter().flatten().chain([valid, invalid, turnout]).chain(votes) {
            write!(table, ",{count}").expect("text");
        }
    }
    table + "\n"
}
