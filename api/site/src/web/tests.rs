//! Tests of the pages on the sample country.

mod entry_checks;
mod outlets;
mod pictures;
mod readers;
mod script;
mod searching;

use std::sync::Arc;

use api_reads::blocking::BlockingPool;
use api_reads::fixture::{Country, PROVINCES, cluster_status, form, ppwp, station, station_codes};
use api_reads::ports::Queries;
use api_reads::slots::SlotPool;
use axum::body::Body;
use http::{Request, StatusCode};
use http_body_util::BodyExt as _;
use tally::command::FormStep;
use tally::form::{Form, People};
use tally::ids::ContestId;
use tally::region::{RegionCode, StationCode};
use tally::rules::RuleSet;
use tally::sample::ADMIN;
use tally::station::Submission;
use tower::ServiceExt as _;

use super::{Conditions, Subject, Target, lapor, render};
use crate::publisher::Publisher;
use crate::search::Search;

fn page(country: &Country, path: &str) -> String {
    page_with(country, path, false).unwrap()
}

fn page_with(country: &Country, path: &str, stale: bool) -> Option<String> {
    let conditions = Conditions { stale, ..Conditions::quiet(0) };
    let view = country.local().unwrap();
    let rendered = render(&*view, Target::parse(path)?, conditions).unwrap()?;
    Some(String::from_utf8(rendered.body.to_vec()).unwrap())
}

/// Renders the complaint page for `station/contest`. In production the officer listener serves it.
fn complaint_page(country: &Country, form: &str) -> Option<String> {
    let (station, contest) = form.split_once('/')?;
    let view = country.local().unwrap();
    let contest = view.contest(&ContestId::parse(contest)?).unwrap()?;
    let said = lapor::ComplaintPageState::default();
    lapor::page(&*view, &contest, StationCode::parse(station)?, said, Conditions::quiet(0)).unwrap()
}

/// The visible text of a page, with each tag replaced by one space.
fn text(html: &str) -> String {
    let parts = html.split('<').map(|part| part.split_once('>').map_or(part, |(_, text)| text));
    parts.flat_map(str::split_whitespace).collect::<Vec<_>>().join(" ")
}

fn counted() -> Arc<Country> {
    let country = Country::new();
    country.report_some();
    country
}

#[test]
fn empty_cluster_shows_the_no_election_notice() {
    let shown = text(&page(&Country::unfounded(), "/"));
    assert!(shown.contains("Belum ada pemilihan"), "{shown}");
}

#[test]
fn national_page_shows_the_sum_of_its_provinces() {
    let country = counted();
    let view = country.local().unwrap();
    let whole = view.aggregate(&ppwp(), RegionCode::NATION).unwrap().unwrap().totals;
    let shown = text(&page(&country, "/"));
    assert_eq!(page(&country, "/"), page(&country, "/ppwp/0"));
    for votes in &whole.votes {
        assert!(shown.contains(&format!("{} suara", api_contract::dto::text::grouped(*votes))), "{shown}");
    }
    assert!(shown.contains("24 dari 72 TPS masuk"), "{shown}");
    assert!(shown.contains("33,33"), "{shown}");
    assert!(shown.contains("Hasil sementara, bukan hasil resmi."), "{shown}");
    for (_, name) in PROVINCES.iter().filter(|(code, _)| *code != "94") {
        assert!(shown.contains(name), "{name}");
    }
    let mut sums = [0; 3];
    for (_, below) in view.aggregates_below(&ppwp(), RegionCode::NATION).unwrap() {
        for (sum, votes) in sums.iter_mut().zip(&below.totals.votes) {
            *sum += votes;
        }
    }
    assert_eq!(sums.to_vec(), whole.votes);
}

#[test]
fn region_page_keeps_ballot_order_and_escapes_names() {
    let shown = page(&counted(), "/ppwp/0");
    let place = |name: &str| shown.find(name).unwrap();
    assert!(place("Anies") < place("Prabowo") && place("Prabowo") < place("Ganjar"));
    assert!(!shown.contains("<script>alert"), "a name must not become a tag");
    assert!(shown.contains("Papua &#60;script&#62;alert(1)&#60;/script&#62; &#38; Pegunungan"));
}

#[test]
fn pages_comply_with_the_content_security_policy() {
    let country = counted();
    let code = station_codes()[0];
    for path in ["/", "/ppwp/11", "/ppwp/1101011001", &format!("/tps/{code}")] {
        let shown = page(&country, path);
        let own_picture = "<meta property=\"og:image\" content=\"https://hitung.example/gambar/";
        let own_snippet = "&#34;https://hitung.example/sisip/";
        assert!(!shown.replace(own_picture, "").replace(own_snippet, "").contains("://"), "{path}");
        assert!(!shown.contains(" style="), "{path}");
        assert!(!shown.contains("<style"), "{path}");
        assert!(!shown.contains(" on"), "{path} has an event handler or the word");
        assert!(shown.contains("<html lang=\"id\">"), "{path}");
        assert!(shown.len() < 30_000, "{path}: {} bytes", shown.len());
    }
}

#[test]
fn internal_links_lead_to_existing_pages() {
    let country = counted();
    let code = station_codes()[0];
    for path in
        ["/", "/ppwp/11", "/ppwp/1101", "/ppwp/110101", "/ppwp/1101011001", &format!("/tps/{code}/ppwp")]
    {
        let shown = page(&country, path);
        let links = shown.split("<a href=\"").skip(1).map(|rest| rest.split('"').next().unwrap());
        let elsewhere = ["/", "/cari", "/docs", "/kios", "/status"];
        let links = links.filter(|link| !elsewhere.contains(link));
        let links =
            links.filter(|link| !["/api/", "/tren/", "/gambar/"].iter().any(|start| link.starts_with(start)));
        // Skip links to the proof page. It is not one of the cached pages, and a separate test covers it.
        let links = links.filter(|link| !link.ends_with("/periksa"));
        let links: Vec<&str> = links.collect();
        assert!(!links.is_empty(), "{path}");
        for link in links {
            let shown = match link.strip_prefix("/lapor/") {
                Some(form) => complaint_page(&country, form),
                None => page_with(&country, link, false),
            };
            assert!(shown.is_some(), "{path} leads to {link}");
        }
    }
}

#[test]
fn unknown_region_contest_or_station_has_no_page() {
    let country = counted();
    for path in ["/ppwp/98", "/pdpr/0", "/tps/1101011001999", "/tps/1101011001001/pdpr", "/ppwp/1101011003"] {
        assert_eq!(page_with(&country, path, false), None, "{path}");
    }
}

#[test]
fn stale_page_shows_a_warning() {
    let country = counted();
    assert!(!page(&country, "/").contains("Data tertunda"));
    assert!(page_with(&country, "/", true).unwrap().contains("Data tertunda"));
}

#[test]
fn village_page_shows_the_state_of_each_station() {
    let country = counted();
    country.hold(station("1101011001001"), 1);
    let shown = text(&page(&country, "/ppwp/1101011001"));
    assert!(shown.contains("TPS 001"), "{shown}");
    assert!(shown.contains("Ditahan"), "{shown}");
    assert!(shown.contains("Belum masuk"), "{shown}");
    assert!(shown.contains("1 ditahan, tidak dijumlahkan"), "{shown}");
    assert!(shown.contains("0 dari 3 TPS masuk") && shown.contains("2 belum masuk"), "{shown}");
}

#[test]
fn turnout_ignores_forms_whose_voter_list_is_missing_or_zero() {
    let whole = form([90, 70, 45]);
    for registered in [None, Some(People::default())] {
        let (country, stations) = (Country::new(), station_codes());
        country.report(stations[0], form([100, 60, 45]));
        let (form, reason) = (Form { registered, ..whole.clone() }, Some("sesuai formulir".to_owned()));
        let submission = Submission { form, confirm: RuleSet(!1), reason, ..Submission::default() };
        country.accept(ADMIN, FormStep::Report { submission }.on(ppwp(), stations[1]));
        // The rule that compares the voter list with the register may hold the form.
        country.attempt(
            ADMIN,
            FormStep::Release { revision: 1, reason: "benar".to_owned() }.on(ppwp(), stations[1]),
        );
        let shown = text(&page(&country, "/ppwp/11"));
        let figures = "hak pilih 420 75,00% dari 1 formulir yang memuat kedua angkanya Pemilih dalam DPT 280 dari 1 formulir";
        assert!(shown.contains(figures), "{shown}");
    }
}

#[test]
fn form_page_shows_every_section_and_the_revision_history() {
    let country = counted();
    let code: StationCode = station("1101011001001");
    let mut wrong = form([103, 41, 29]);
    wrong.disabled = None;
    let submission = Submission { form: wrong, reason: Some("salah salin".into()), ..Submission::default() };
    country.correct(code, 1, submission);
    country.hold(code, 2);
    let html = page(&country, "/tps/1101011001001/ppwp");
    assert_eq!(html, page(&country, "/tps/1101011001001"), "the only contest of the station");
    let shown = text(&html);
    for part in [
        "I. Data pemilih dan pengguna hak pilih",
        "II. Data penggunaan surat suara",
        "III. Data pemilih disabilitas",
        "IV. Data perolehan suara",
        "V. Data suara sah dan tidak sah",
        "A. Jumlah seluruh suara sah 173",
        "C. Jumlah suara sah dan tidak sah 178",
        "Pemilih disabilitas yang menggunakan hak pilih \u{2013} \u{2013} \u{2013}",
        "Kode TPS 1101011001001 revisi 2",
        "Formulir ditahan",
        "Formulir dikoreksi revisi 2",
        "Formulir dikirim revisi 1",
        "Suara Prabowo\u{2013}Gibran diubah dari 100 menjadi 103.",
        "Alasan: salah salin",
        "oleh super admin",
        "14 Februari 2024",
    ] {
        assert!(shown.contains(part), "{part} is not in {shown}");
    }
    assert!(html.contains("foto formulir &#60;b&#62;terbalik&#60;/b&#62;"));
    let view = country.local().unwrap();
    let subject = render(&*view, Target::Station(code), Conditions::quiet(0)).unwrap().unwrap().subject;
    assert_eq!(subject, Subject::Form(ppwp(), code));
}

#[test]
fn station_without_a_form_shows_not_reported() {
    let shown = text(&page(&counted(), "/tps/1101011001002"));
    assert!(shown.contains("Belum masuk Formulir TPS ini belum diterima."), "{shown}");
    assert!(shown.contains("revisi 0"), "{shown}");
}

/// Sends a request and returns the status, `ETag` and body.
async fn get(country: &Arc<Country>, path: &str, tag: &str) -> (StatusCode, String, String) {
    let (publisher, walks) = (Publisher::new(country.clone()), BlockingPool::new(SlotPool::new(1, 1), 1));
    let search = Arc::new(Search::default());
    if path.starts_with("/cari?") {
        search.read(&**country).unwrap();
    }
    let routes = super::public_pages(
        country.clone(),
        cluster_status,
        move || publisher.conditions(),
        search,
        Arc::default(),
        walks,
    );
    let request = Request::get(path).header("if-none-match", tag).body(Body::empty()).unwrap();
    let response = routes.oneshot(request).await.unwrap();
    let status = response.status();
    let tag = response.headers().get("etag").map_or("", |tag| tag.to_str().unwrap()).to_owned();
    let body = response.into_body().collect().await.unwrap().to_bytes();
    (status, tag, String::from_utf8(body.to_vec()).unwrap())
}

#[tokio::test]
async fn pages_are_rendered_on_request_without_a_publisher() {
    let country = counted();
    let (status, tag, shown) = get(&country, "/ppwp/11", "").await;
    assert_eq!((status, shown), (StatusCode::OK, page(&country, "/ppwp/11")));
    assert_eq!(get(&country, "/ppwp/11", &tag).await.0, StatusCode::NOT_MODIFIED);
    for path in ["/ppwp/98", "/ppwp/x", "/tps/1", "/tps/1101011001001/x"] {
        let (status, _, shown) = get(&country, path, "").await;
        assert_eq!(status, StatusCode::NOT_FOUND, "{path}");
        assert!(shown.contains("Halaman tidak ditemukan"), "{path}");
    }
}

#[test]
fn about_page_quotes_the_complaint_link_label() {
    const WAY: &str = "Laporkan kesalahan pada formulir ini";
    let country = counted();
    assert!(page(&country, "/tentang").contains(WAY));
    assert!(page(&country, "/tps/1101011001001").contains(&format!(">{WAY}</a>")));
}

#[tokio::test]
async fn assets_of_the_home_page_are_served() {
    let country = counted();
    let shown = page(&country, "/");
    let files = shown.split('"').filter(|text| text.starts_with("/aset/"));
    let files: Vec<&str> = files.collect();
    assert_eq!(files.len(), 3);
    for file in files {
        let (status, _, text) = get(&country, file, "").await;
        assert!(status == StatusCode::OK && !text.is_empty(), "{file}");
        assert!(!text.replace("http://www.w3.org/2000/svg", "").contains("://"), "{file} names another host");
    }
}

#[tokio::test]
async fn proof_pages_explain_a_missing_transparency_log() {
    let (country, proof) = (counted(), "/tps/1101011001001/ppwp/periksa");
    assert!(page(&country, "/tps/1101011001001").contains(&format!("href=\"{proof}\"")));
    for path in [proof, "/periksa"] {
        let (status, _, shown) = get(&country, path, "").await;
        assert!(status == StatusCode::OK && shown.contains("belum menerbitkan catatan publik"), "{shown}");
        assert!(!shown.contains("<script") && !shown.contains("/log/"), "{shown}");
    }
    for path in ["/tps/1101011001999/ppwp/periksa", "/tps/1101011001001/lain/periksa", "/tps/1/ppwp/periksa"]
    {
        assert_eq!(get(&country, path, "").await.0, StatusCode::NOT_FOUND, "{path}");
    }
}

#[tokio::test]
async fn verification_page_has_a_ten_sentence_explanation() {
    let (_, _, shown) = get(&counted(), "/periksa", "").await;
    let (before, after) = shown.split_once("id=\"sepuluh\"").unwrap();
    assert!(before.contains("belum punya catatan publik"), "without a log, the warning comes first: {shown}");
    let section = after.split_once("</section>").unwrap().0;
    assert_eq!((section.matches("<li>").count(), section.matches('.').count()), (10, 10));
}

#[tokio::test]
async fn status_page_shows_members_leader_and_lag() {
    let (status, _, shown) = get(&counted(), "/status", "").await;
    let shown = text(&shown);
    assert_eq!(status, StatusCode::OK);
    for part in [
        "Menurut server 2",
        "2 dari 3 server",
        "1 Server utama Terjangkau Terkini",
        "Tidak terjangkau",
        "1 detik lalu",
    ] {
        assert!(shown.contains(part), "{part} is not in {shown}");
    }
}

#[tokio::test]
async fn receipt_page_confirms_only_matching_receipt_codes() {
    let (country, code) = (Country::new(), station_codes()[0]);
    country.report(code, form([100, 40, 27]));
    let digest = country.local().unwrap().tally(&ppwp(), code).unwrap().unwrap().digest;
    let digest = &tally::ids::hex(&digest.0)[..12];
    let shown = async |path: String, status: u16, words: &str| {
        let (found, _, page) = get(&country, &path, "").await;
        assert!(found == status && text(&page).contains(words), "{path}: {found} {page}");
        assert!(!page.contains("<script") && page.len() < 5_000, "{page}");
    };
    shown(format!("/b/{code}-1-{digest}"), 200, "Tanda terima cocok. Revisi 1").await;
    shown(format!("/b/{code}%201%20{digest}"), 200, "TPS 001, Kelurahan Satu, Kecamatan Satu").await;
    shown(format!("/b/{code}-2-{digest}"), 404, "belum punya revisi itu").await;
    shown(format!("/b/{code}-1-000000000000"), 404, "tidak cocok").await;
    shown(format!("/b/1101011001999-1-{digest}"), 404, "TPS tidak ditemukan").await;
    for path in ["/b/%ff", "/b?q=%22%3E%3Cscript%3E", "/b/1101011001001"] {
        shown(path.to_owned(), 404, "Kode tidak terbaca").await;
    }
    shown("/b".to_owned(), 200, "Kode bukti").await;
    let reason = Some("salah ketik".to_owned());
    country.correct(code, 1, Submission { form: form([101, 40, 27]), reason, ..Submission::default() });
    shown(format!("/b?q={code}+1+{digest}"), 200, "Yang berlaku sekarang revisi 2").await;
    shown(format!("/b/{code}-1-{digest}"), 200, " 100 ").await;
}
