//! What a reader meets on the pages: the map, a regional contest, a corrected form, and plain words.

use std::collections::BTreeSet;

use api_contract::shades::shade;
use api_reads::fixture::{Country, form, ppwp, station};
use api_reads::ports::Queries as _;
use http::StatusCode;
use tally::command::{Command, FormStep, Principal, RegionDefinition};
use tally::contest::Contest;
use tally::form::Form;
use tally::ids::{AttachmentId, ContestId};
use tally::organiser::OrganiserChange;
use tally::sample::{self, ADMIN};
use tally::station::Submission;

use super::{counted, get, page, text};
use crate::web::{Conditions, Target, render};

/// Words of the cluster's inner workings. The API's manual at `/docs` needs them; no other page does.
const JARGON: [&str; 10] =
    ["raft", "indeks", "simpul", "klaster", "epoch", "generasi", "fitur", "kuorum", "pemimpin", "periode"];

fn correct(country: &Country, code: &str, revision: u32, form: Form) {
    let submission = Submission { form, reason: Some("salah baca".to_owned()), ..Submission::default() };
    country.correct(station(code), revision, submission);
}

/// The markup of a region's tile.
fn tile<'p>(page: &'p str, address: &str) -> &'p str {
    let tiles = page.split_once("id=\"petak\"").unwrap().1;
    tiles.split_once(&format!("href=\"{address}\"")).unwrap().1.split_once("</a>").unwrap().0
}

#[test]
fn map_is_shaded_by_margin_and_marks_thin_data() {
    let country = Country::new();
    for (code, votes) in [("11", [101, 99, 0]), ("12", [150, 50, 0])] {
        country.report(station(&format!("{code}01011001001")), form(votes));
        country.report(station(&format!("{code}01011001002")), form(votes));
    }
    country.report(station("1301011001001"), form([150, 50, 0]));
    let shown = page(&country, "/");
    let [narrow, wide, thin, empty] =
        ["11", "12", "13", "14"].map(|code| tile(&shown, &format!("/ppwp/{code}")));
    assert_ne!(shade("#C7B7A3", 100), shade("#C7B7A3", 5_000));
    assert!(narrow.contains("unggul 1,00 poin") && narrow.contains(&shade("#C7B7A3", 100)), "{narrow}");
    assert!(wide.contains("unggul 50,00 poin") && wide.contains(&shade("#C7B7A3", 5_000)), "{wide}");
    assert_eq!(
        [narrow, wide, thin, empty].map(|tile| tile.contains("\"thin\"")),
        [false, false, true, false]
    );
    assert!(!empty.contains("fill="), "{empty}");
}

#[test]
fn regional_contest_begins_at_its_own_region() {
    let (country, id) = (Country::new(), ContestId::parse("pkwkk-1101").unwrap());
    let regions = [sample::region("1101")].into();
    let name = "Wali Kota".to_owned();
    let mayor =
        Contest { id, name, kind: "pkwkk".to_owned(), regions, partial_forms: true, ..sample::contest() };
    country.accept(Principal::Operator, Command::DefineContest(mayor));
    let votes_only = Form { votes: vec![90, 60, 30], ..Form::default() };
    let submission = Submission { form: votes_only, ..Submission::default() };
    country.accept(ADMIN, FormStep::Report { submission }.on(id, station("1101011001001")));

    let top = page(&country, "/pkwkk-1101/1101");
    assert!(top.contains("role=\"search\"") && !top.contains("class=\"trail\""), "{top}");
    assert!(top.contains("<h1><small>Wali Kota</small>"), "{top}");
    assert!(text(&top).contains("Pengguna hak pilih \u{2013} Pemilih dalam DPT \u{2013}"), "{top}");
    for path in ["/pkwkk-1101/110101", "/tps/1101011001001/pkwkk-1101", "/janggal/pkwkk-1101/110101"] {
        let shown = page(&country, path);
        let trail = text(shown.split_once("aria-label=\"Wilayah\">").unwrap().1);
        assert!(trail.starts_with("Kota Aceh Kecamatan Satu"), "{path}: {trail}");
    }
    let district = page(&country, "/pkwkk-1101/110101");
    assert!(tile(&district, "/pkwkk-1101/1101011001").contains("unggul 16,67 poin"), "{district}");
    assert!(text(&district).contains("1 kelurahan/desa"), "{district}");
    assert!(
        page(&country, "/ppwp/110101").contains("href=\"/ppwp/0\""),
        "a national contest keeps the nation"
    );
}

#[test]
fn election_of_several_mayors_begins_at_their_province() {
    let country = Country::unfounded();
    let region =
        |code: &str| RegionDefinition { code: sample::region(code), name: format!("Wilayah {code}") };
    let regions = ["11", "1101", "110101", "1102", "12", "1201"].map(region);
    country.accept(Principal::System, sample::found("Pilkada"));
    country.accept(Principal::Operator, Command::DefineRegions(regions.into()));
    let define = |code: &str| {
        let (id, regions) =
            (ContestId::parse(&format!("pkwkk-{code}")).unwrap(), [sample::region(code)].into());
        let mayor = Contest { id, kind: "pkwkk".to_owned(), regions, ..sample::contest() };
        country.accept(Principal::Operator, Command::DefineContest(mayor));
    };
    ["1101", "1102"].into_iter().for_each(define);
    let top = page(&country, "/pkwkk/11");
    assert_eq!(page(&country, "/"), top);
    assert!(top.contains("role=\"search\"") && !top.contains("class=\"trail\""), "{top}");
    assert!(tile(&top, "/pkwkk/1102").contains("TPS masuk"), "{top}");
    let district = page(&country, "/pkwkk-1101/110101");
    assert!(district.contains("href=\"/pkwkk/11\"") && !district.contains("/pkwkk/0"), "{district}");

    define("1201");
    assert_eq!(page(&country, "/"), page(&country, "/pkwkk/0"));
    assert!(!page(&country, "/").contains("/layar/") && district.contains("/layar/"));
    for path in ["/layar/pkwkk/0", "/sisip/pkwkk/0"] {
        assert!(page(&country, path).contains("Calon berbeda di tiap daerah pemilihan."), "{path}");
    }
}

#[test]
fn station_page_has_bars_and_states_its_correction_in_words() {
    let country = Country::new();
    country.report(station("1101011001001"), form([81, 72, 90]));
    assert!(!page(&country, "/tps/1101011001001").contains("Dikoreksi."));
    correct(&country, "1101011001001", 1, form([81, 72, 40]));
    let html = page(&country, "/tps/1101011001001");
    let (card, rest) = html.split_once("id=\"perolehan\"").unwrap().1.split_once("</section>").unwrap();
    assert!(card.contains("width=\"41.97%\""), "{card}");
    for words in [
        "2 Prabowo\u{2013}Gibran 81 41,97%",
        "Dikoreksi. Suara Ganjar\u{2013}Mahfud diubah dari 90 menjadi 40.",
    ] {
        assert!(text(card).contains(words), "{words} is not in {}", text(card));
    }
    assert!(text(rest).contains("Ganjar\u{2013}Mahfud 90 suara."), "the first revision: {}", text(rest));

    correct(&country, "1101011001001", 2, Form { disabled: None, ..form([81, 72, 40]) });
    let shown = text(&page(&country, "/tps/1101011001001"));
    assert!(shown.contains("hak pilih, jumlah dikosongkan, semula 2."), "{shown}");
}

#[test]
fn station_page_claims_a_virus_scan_only_outside_a_demo() {
    let (country, code) = (Country::new(), station("1101011001001"));
    let attachments = [AttachmentId([1; 32])].into();
    let submission = Submission { form: form([81, 72, 90]), attachments, ..Submission::default() };
    country.accept(ADMIN, FormStep::Report { submission }.on(ppwp(), code));
    for demo in [false, true] {
        let conditions = Conditions { demo, ..Conditions::quiet(0) };
        let page = render(&*country.local().unwrap(), Target::Station(code), conditions).unwrap().unwrap();
        assert_eq!(str::from_utf8(&page.body).unwrap().contains("virus"), !demo);
    }
}

#[tokio::test]
async fn public_pages_have_no_rule_numbers_or_terms_of_raft() {
    let country = counted();
    correct(&country, "1101011001001", 1, form([20, 150, 3]));
    country.hold(station("1101011002001"), 1);
    let flags = country.local().unwrap().tally(&ppwp(), station("1101011001001")).unwrap().unwrap().flags;
    assert!(!flags.is_empty(), "the walk must meet a flag");

    let mut waiting = vec!["/".to_owned(), "/b".to_owned(), "/periksa".to_owned(), "/ppwp/98".to_owned()];
    let mut seen = BTreeSet::from(["/docs".to_owned()]);
    while let Some(path) = waiting.pop() {
        let is_page = !["/api/", "/gambar/", "/lapor/"].iter().any(|start| path.starts_with(start));
        // The other provinces look like the first.
        let is_other =
            path.starts_with("/ppwp/") && !["/ppwp/11", "/ppwp/98"].iter().any(|own| path.starts_with(own));
        if !is_page || is_other || !seen.insert(path.clone()) {
            continue;
        }
        let (status, _, html) = get(&country, &path, "").await;
        assert_eq!(status == StatusCode::NOT_FOUND, path == "/ppwp/98", "{path}");
        for word in text(&html).to_lowercase().split(|letter: char| !letter.is_alphanumeric()) {
            let is_rule =
                word.len() == 3 && word.strip_prefix('r').is_some_and(|rest| rest.parse::<u8>().is_ok());
            assert!(!is_rule && !JARGON.contains(&word), "{path} says {word:?}");
        }
        let links =
            html.split("<a ").skip(1).filter_map(|tag| tag.split_once("href=\"")?.1.split(['"', '#']).next());
        waiting.extend(links.filter(|link| link.starts_with('/')).map(str::to_owned));
    }
    for path in
        ["/status", "/tentang", "/janggal/ppwp/0", "/tren/ppwp/0", "/sisip/ppwp/0", "/tps/1101011001001/ppwp"]
    {
        assert!(seen.contains(path), "{path} is not reached: {seen:?}");
    }
}

#[tokio::test]
async fn error_pages_and_api_overview_name_the_organiser() {
    let country = counted();
    for level in 2..=tally::LEVEL_FLOOR {
        country.accept(Principal::System, Command::RaiseLevel { level });
    }
    let change = OrganiserChange { name: Some("KPU <Kota>".to_owned()), ..OrganiserChange::default() };
    country.accept(Principal::Operator, Command::DefineOrganiser(change));
    for path in ["/docs", "/ppwp/98", "/tren/lain/0", "/tps/1/ppwp/periksa"] {
        let (.., html) = get(&country, path, "").await;
        assert!(html.contains("KPU &#60;Kota&#62;</title>"), "{path}: {html}");
    }
}
