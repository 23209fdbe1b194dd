//! Tests of search with realistic input and typos.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use api_reads::fixture::Country;
use api_reads::ports::Queries as _;
use api_reads::search::SearchMatch;
use tally::command::{Command, Principal, RegionDefinition};
use tally::region::{Level, RegionCode};
use tally::sample::station_definition;

use super::{Gazetteer, RETRY_INTERVAL, Search};

fn found(text: &str) -> Vec<String> {
    found_in(&Country::new(), text)
}

fn found_in(country: &Country, text: &str) -> Vec<String> {
    let view = country.local().unwrap();
    let gazetteer = Gazetteer::read(&*view).unwrap();
    let code = |found| match found {
        SearchMatch::Region(code) => code.to_string(),
        SearchMatch::Station(code) => code.to_string(),
    };
    gazetteer.find(&*view, text, 5).unwrap().matches.into_iter().map(code).collect()
}

fn first(text: &str) -> Option<String> {
    found(text).into_iter().next()
}

#[tokio::test(start_paused = true)]
async fn index_is_built_as_soon_as_the_node_has_joined() {
    let (country, search) = (Country::new(), Arc::new(Search::default()));
    country.joining.store(true, Ordering::Relaxed);
    let (_master_data, changed) = tokio::sync::watch::channel(0);
    tokio::spawn(Arc::clone(&search).run(Arc::<Country>::clone(&country), changed));
    tokio::time::sleep(RETRY_INTERVAL * 3).await;
    assert!(search.gazetteer.load().is_none());
    country.joining.store(false, Ordering::Relaxed);
    tokio::time::sleep(RETRY_INTERVAL * 2).await;
    assert!(search.gazetteer.load().is_some());
}

#[test]
fn search_tolerates_typos_and_any_word_order() {
    for (text, code) in [
        ("jawa barat", "32"),
        ("Jawabarat", "32"),
        ("jwa barat", "32"),
        ("barat jawa", "32"),
        ("prov. jawa tengah", "33"),
        ("sulawesi selatn", "73"),
        ("jakarta", "31"),
        ("kota aceh", "1101"),
        ("kelurahan satu bali", "5101011001"),
        ("desa dua jawa tengah", "3301011002"),
        ("dua tengah jawa", "3301011002"),
    ] {
        assert_eq!(first(text).as_deref(), Some(code), "{text}: {:?}", found(text));
    }
}

#[test]
fn search_matches_an_incomplete_last_word() {
    assert_eq!(first("sumat").map(|code| code.len()), Some(2));
    assert_eq!(first("jakar").as_deref(), Some("31"));
    assert_eq!(found("j"), [""; 0]);
}

#[test]
fn station_is_found_by_code_or_by_village_and_number() {
    assert_eq!(first("kelurahan satu bali tps 2").as_deref(), Some("5101011001002"));
    assert_eq!(first("desa dua bali 003").as_deref(), Some("5101011002003"));
    assert_eq!(first("5101011001002").as_deref(), Some("5101011001002"));
    assert_eq!(found("5101"), ["5101"]);
    assert_eq!(found("5101011001009"), [""; 0], "no such station");
    let none = found("kelurahan satu bali tps 900");
    assert_eq!(none.first().map(String::as_str), Some("5101011001"), "its village, at least: {none:?}");
}

#[test]
fn search_interleaves_equally_good_matches() {
    let digits: Vec<usize> = found("satx").iter().map(String::len).collect();
    assert_eq!(digits, [6, 10, 6, 10, 6], "a district and a village of every province fit equally well");
}

#[test]
fn search_understands_aliases_and_numbered_village_names() {
    let country = Country::new();
    let regions = [
        ("34", "DAERAH ISTIMEWA YOGYAKARTA"),
        ("3174", "KOTA ADM. JAKARTA SELATAN"),
        ("3175", "KOTA ADMINISTRASI JAKARTA TIMUR"),
        ("3372", "KOTA SURAKARTA"),
        ("3211", "BOGOR"),
        ("3271", "KOTA BOGOR"),
        ("1101012101", "RAMUNIA 1"),
        ("1101012102", "RAMUNIA 2"),
        ("1101012103", "SOLO"),
    ];
    let region = |(code, name): (&str, &str)| RegionDefinition {
        code: RegionCode::parse(code).unwrap(),
        name: name.into(),
    };
    country.accept(Principal::Operator, Command::DefineRegions(regions.map(region).into()));
    let stations =
        ["1101012101002", "1101012101003", "1101012102002", "1101012102003"].map(station_definition);
    country.accept(Principal::Operator, Command::DefineStations(stations.into()));
    for (text, code) in [
        ("DIY", "34"),
        ("jogja", "34"),
        ("jaksel", "3174"),
        ("jaktim", "3175"),
        ("solo", "3372"),
        ("kab bogor", "3211"),
        ("kota bogor", "3271"),
        ("ramunia 2", "1101012102"),
        ("ramunia 2 tps 3", "1101012102003"),
        ("ramunia 1 3", "1101012101003"),
    ] {
        let found = found_in(&country, text);
        assert_eq!(found.first().map(String::as_str), Some(code), "{text}: {found:?}");
    }
}

#[test]
fn garbage_queries_stay_within_the_result_limit() {
    let (long, digits) = ("x ".repeat(4_000), "9".repeat(500));
    for text in ["", "   ", "\u{1f5f3}", "zzzzqqqq", "<script>alert(1)</script>", &long, &digits] {
        let found = found(text);
        assert!(found.len() <= 5, "{text}: {found:?}");
    }
}

#[test]
fn index_has_every_region_except_the_nation() {
    let country = Country::new();
    let view = country.local().unwrap();
    let gazetteer = Gazetteer::read(&*view).unwrap();
    let mut levels: BTreeMap<Level, usize> = BTreeMap::new();
    for place in &gazetteer.places {
        *levels.entry(place.code.level()).or_default() += 1;
    }
    assert_eq!(levels.get(&Level::Village), Some(&24));
    assert_eq!(levels.get(&Level::Nation), None);
    assert_eq!(gazetteer.len(), levels.values().sum::<usize>());
    assert!(gazetteer.size() < 64 * 1024);
}
