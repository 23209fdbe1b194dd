//! The search page: its pages, short names, constituencies and missing stations.

use std::collections::BTreeSet;
use std::sync::Arc;

use api_reads::fixture::{Country, PROVINCES, ppwp};
use api_reads::ports::Queries as _;
use tally::command::{Command, Principal, RegionDefinition};
use tally::contest::Contest;
use tally::ids::ContestId;
use tally::organiser::Profile;
use tally::sample;

use super::{get, text};
use crate::search::Search;

async fn search(country: &Arc<Country>, query: &str) -> String {
    get(country, &format!("/cari?q={query}"), "").await.2
}

/// The links of a page's matches.
fn matches(html: &str) -> Vec<&str> {
    html.split("<li><a href=\"").skip(1).filter_map(|rest| rest.split('"').next()).collect()
}

fn define_villages(country: &Country, villages: impl Iterator<Item = (String, &'static str)>) {
    let (mut regions, mut stations) = (Vec::new(), Vec::new());
    for (code, name) in villages {
        regions.push(RegionDefinition { code: sample::region(&code), name: name.to_owned() });
        stations.push(sample::station_definition(&format!("{code}007")));
    }
    country.accept(Principal::Operator, Command::DefineRegions(regions));
    country.accept(Principal::Operator, Command::DefineStations(stations));
}

#[tokio::test]
async fn next_links_reach_every_village_of_a_common_name_once() {
    let country = Country::new();
    let villages = PROVINCES.iter().flat_map(|(province, _)| {
        (2_000..2_021).map(move |number| (format!("{province}0101{number}"), "SUKAMAJU"))
    });
    define_villages(&country, villages);
    let (mut next, mut found) = (Some("/cari?q=sukamaju+%26".to_owned()), Vec::new());
    while let Some(path) = next {
        let html = get(&country, &path, "").await.2;
        found.extend(matches(&html).into_iter().map(str::to_owned));
        let link = html.split_once("\" rel=\"next\"").and_then(|(before, _)| before.rsplit('"').next());
        assert_eq!(link.is_some(), html.contains("Tambahkan nama kecamatan"), "{path}");
        next = link.map(|link| link.replace("&#38;", "&"));
    }
    assert_eq!([found.len(), BTreeSet::from_iter(&found).len()], [252, 252]);

    let first = search(&country, "sukamaju").await;
    for number in ["0", "-1", "x", "99999999999999999999999"] {
        assert_eq!(search(&country, &format!("sukamaju&halaman={number}")).await, first, "{number}");
    }
    assert!(search(&country, "sukamaju&halaman=4000000000").await.contains("Tidak ada lagi"));
}

#[tokio::test]
async fn missing_station_is_reported_although_a_similar_village_has_its_number() {
    let country = Country::new();
    let villages = [("1101012001", "CIRACAS"), ("1101012002", "CIRACAP"), ("1101012003", "RAMUNIA 2")];
    define_villages(&country, villages.into_iter().map(|(code, name)| (code.to_owned(), name)));
    let station = sample::station_definition("1101012002008");
    country.accept(Principal::Operator, Command::DefineStations(vec![station]));
    for number in [0, 8, 999, 1_007] {
        let html = search(&country, &format!("ciracas+tps+{number}")).await;
        assert!(html.contains(&format!("TPS {number} tidak terdaftar di CIRACAS.")), "{html}");
        assert!(matches(&html).contains(&"/ppwp/1101012001"), "{html}");
        assert_eq!(html.contains("/tps/"), number == 8, "{html}");
    }
    for query in ["ciracas", "ciracas+tps+7", "ciracap+8", "ramunia+2", "zzzz+tps+9"] {
        assert!(!search(&country, query).await.contains("tidak terdaftar"), "{query}");
    }
}

#[tokio::test]
async fn short_name_is_found_after_it_is_chosen() {
    let (country, index) = (Country::new(), Search::default());
    for level in 2..=tally::LEVEL_FLOOR {
        country.accept(Principal::System, Command::RaiseLevel { level });
    }
    index.read(&*country).unwrap();
    let option = country.local().unwrap().contest(&ppwp()).unwrap().unwrap().options[1].clone();
    let profile =
        Profile { option: option.id, name: option.name, short_name: Some("AMIN <1>".into()), portrait: None };
    country.accept(Principal::Operator, Command::DefineProfiles { contest: ppwp(), profiles: vec![profile] });
    index.read(&*country).unwrap();
    let found = index.find(country.local().unwrap(), "amin".to_owned(), 0..5, [127, 0, 0, 1].into()).await;
    assert_eq!(found.unwrap().found.unwrap().options.len(), 1, "an index that was built before");
    let html = search(&country, "amin").await;
    assert!(html.contains("/ppwp/0#nomor-1") && html.contains("AMIN &#60;1&#62;"), "{html}");
}

#[tokio::test]
async fn constituency_is_found_by_its_number_in_either_notation() {
    let country = Country::new();
    for (code, name) in [("32", "DPR JAWA BARAT I"), ("33", "DPR JAWA BARAT II"), ("51", "DPR BALI")] {
        let (id, regions) =
            (ContestId::parse(&format!("pdpr-{code}")).unwrap(), [sample::region(code)].into());
        let party = tally::contest::ContestOption { party: Some("A".into()), ..sample::option("1", "A", 1) };
        let (name, kind, options) = (name.to_owned(), "pdpr".to_owned(), [party].into());
        let contest = Contest { id, name, kind, regions, options, ..sample::contest() };
        country.accept(Principal::Operator, Command::DefineContest(contest));
    }
    for (query, expected) in [
        ("jawa+barat+I", &["/pdpr-32/32"][..]),
        ("jawa+barat+2", &["/pdpr-33/33"]),
        ("dapil+jawa+barat", &["/pdpr-32/32", "/pdpr-33/33"]),
        ("dpr+bali", &["/pdpr-51/51"]),
        ("jawa+barat", &[]),
        ("dapil+1", &[]),
    ] {
        let html = search(&country, query).await;
        let found: Vec<&str> = matches(&html).into_iter().filter(|link| link.starts_with("/pdpr")).collect();
        assert_eq!(found, expected, "{query}: {}", text(&html));
    }
}
