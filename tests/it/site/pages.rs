//! The public site in real browsers. `tests/browser/cases/site-*.mjs` acts as the visitors; this module prepares the
//! data.
//!
//! Invariant: the test data has every province and regency under its real name. Only some stations have reported. One
//! form has a photo and earlier revisions, one is flagged, and one is on hold.

use std::path::Path;

use kit::clamd::Clamd;
use kit::form;
use kit::node::{ADMIN, PASSWORD};
use serde_json::{Value, json};
use tests::client::Officer;
use tests::cluster::Cluster;
use tests::program::{require, run};
use tests::regions::{self, ShippedRegion};
use tests::{browser, pictures};
use tokio::process::Command;

use super::webkit::WebKit;
use super::{form_of, held_form, photo, report, shown};

/// The province that the browser tests inspect in detail, and the number of stations in each of its villages.
const CLOSE: (&str, u32) = ("31", 12);
/// A province without any reports.
const WAITING: &str = "51";
/// Width and height of the photo.
const SIDES: (u32, u32) = (1_020, 720);

/// A miniature nation and its villages.
struct Nation {
    cluster: Cluster,
    villages: Vec<ShippedRegion>,
    /// Scans photos. Stops on drop.
    scanner: Option<Clamd>,
}

impl Nation {
    async fn with(scanner: Option<Clamd>) -> Self {
        let address = scanner.as_ref().map(Clamd::setting);
        let cluster = Cluster::with_settings(&std::env::temp_dir(), 3, address.into_iter().collect()).await;
        let regions = regions::in_little();
        let stations = |village: &str| if village.starts_with(CLOSE.0) { CLOSE.1 } else { 2 };
        let defined = json!({"contests": regions::contest()["contests"]});
        let table = regions::table(&regions, stations);
        cluster.load_tables(&table, &defined).await;
        let villages = regions.into_iter().filter(|region| region.code.len() == 10).collect();
        Self { cluster, villages, scanner }
    }

    /// The first village of a region.
    fn village(&self, region: &str) -> &ShippedRegion {
        self.villages.iter().find(|village| village.code.starts_with(region)).expect("a village")
    }

    fn close(&self) -> &ShippedRegion {
        self.village(CLOSE.0)
    }

    /// Builds forms that are spread unevenly over the provinces. One province gets no forms.
    fn forms(&self) -> Vec<(String, Value)> {
        let village = self.close();
        let mut forms = vec![
            (format!("{}002", village.code), form::of_votes([90, 50, 30], 40)),
            (format!("{}003", village.code), held_form()),
        ];
        for (place, village) in (0_u32..).zip(&self.villages) {
            let province: u32 = village.code[..2].parse().expect("digits");
            let known = village.code == self.close().code || village.code.starts_with(WAITING);
            if !known && !(place + province).is_multiple_of(province % 5 + 2) {
                forms.push((format!("{}001", village.code), form_of(place)));
            }
        }
        forms
    }

    /// Submits all forms and waits until the site shows them. If the test has a virus scanner, it also submits a form
    /// with a photo and then corrects that form.
    async fn counted(&self) {
        let officer = self.cluster.admin(0).await;
        let index = report(&officer, &self.forms()).await;
        let index = if self.scanner.is_some() { self.photographed(&officer).await } else { index };
        shown(&self.cluster, index).await;
    }

    async fn photographed(&self, officer: &Officer) -> u64 {
        let photo = photo(officer, SIDES).await;
        let station = format!("{}001", self.close().code);
        let mut body = form::body(&form::of_votes([41, 99, 60], 5));
        body["attachments"] = json!([photo]);
        officer.put(&station, 0, &body).await.expect_status(201);
        body["form"] = form::of_votes([41, 98, 61], 5);
        body["reason"] = "Angka 1 terbaca 7 pada formulir; saksi hadir dan setuju.".into();
        officer.put(&station, 1, &body).await.expect_status(200).index()
    }

    fn settings(&self) -> Value {
        let nodes = self.cluster.nodes();
        let close = &self.close().code;
        let walked = self.village("1101");
        let waiting = [("5101", "001"), ("5101", "002"), ("5102", "001")]
            .map(|(regency, number)| format!("{}{number}", self.village(regency).code));
        json!({
            "officers": nodes.iter().map(|node| node.officer.as_str()).collect::<Vec<_>>(),
            "public": nodes.iter().map(|node| node.public.as_str()).collect::<Vec<_>>(),
            "ops": nodes.iter().map(|node| node.ops.as_str()).collect::<Vec<_>>(),
            "authority": self.cluster.authority_path(), "officer": {"username": ADMIN, "password": PASSWORD},
            "places": {
                "province": CLOSE.0, "regency": &close[..4], "village": close,
                "photographed": format!("{close}001"), "absent": format!("{close}012"),
                "station": format!("{}001", walked.code), "name": walked.name,
                "waiting": waiting,
            },
        })
    }

    /// Submits all forms, and runs a file of browser cases.
    async fn play(self, file: &str) {
        self.counted().await;
        let settings = self.settings();
        browser::play(self.cluster, file, &settings).await;
    }
}

#[tokio::test]
#[ignore = "needs a browser and clamd"]
async fn every_public_page_is_accessible() {
    let nation = Nation::with(Some(Clamd::start().await.unwrap())).await;
    let table = "kode_wilayah;peserta;suara;nomor_sekarang\n31;<b>A</b>;1.500;\n31;B;400;2\n32;B;100;2\n";
    let earlier = nation.cluster.write("2019.csv", table);
    let import = ["import", "earlier", &earlier, "--contest", "ppwp", "--name", "Pilpres 2019"];
    nation.cluster.rakit(&import).await.expect_code(0);
    nation.cluster.shows(0, "/ppwp/0", "Pilpres 2019 (hanya sebagian wilayah)").await;
    // The sum of two provinces is not compared, but the nation's own rows are.
    nation.cluster.write("2019.csv", &format!("{table}0;<b>A</b>;3.000;\n0;B;1.000;2\n"));
    nation.cluster.rakit(&import).await.expect_code(0);
    nation.play("site-looks").await;
}

#[tokio::test]
#[ignore = "needs a browser"]
async fn result_page_is_small_and_refreshes_itself() {
    Nation::with(None).await.play("site-live").await;
}

#[tokio::test]
#[ignore = "needs a browser"]
async fn kiosk_mode_works_in_a_browser() {
    Nation::with(None).await.play("site-kiosk").await;
}

#[tokio::test]
#[ignore = "needs a browser"]
async fn screens_hold_any_ballot_and_follow_master_data() {
    let cluster = Cluster::single_with_register().await;
    let node = &cluster.nodes()[0];
    let settings = json!({
        "officers": [node.officer], "public": [node.public], "authority": cluster.authority_path(),
        "officer": {"username": ADMIN, "password": PASSWORD},
    });
    browser::play(cluster, "site-ballots", &settings).await;
}

/// Whether a screenshot shows a rendered page: a coloured header with content below it.
fn drawn(path: &Path) -> bool {
    let picture = pictures::shown(&std::fs::read(path).expect("a picture"));
    let colors: std::collections::BTreeSet<[u8; 3]> = picture.pixels().map(|pixel| pixel.0).collect();
    colors.len() > 50 && picture.get_pixel(2, 2).0 == [0x12, 0x46, 0x4f]
}

#[tokio::test]
#[ignore = "needs a browser"]
async fn public_pages_render_in_firefox() {
    require(&["/usr/bin/firefox-esr"]);
    let nation = Nation::with(None).await;
    nation.counted().await;
    let home = tempfile::Builder::new().prefix("rakit-firefox-").tempdir().expect("a folder");
    for path in ["/", "/ppwp/31", "/cari?q=kebon", "/tentang", "/status"] {
        let picture = home.path().join("page.png");
        let address = format!("{}{path}", nation.cluster.nodes()[0].public);
        let mut firefox = Command::new("firefox-esr");
        firefox.args(["--headless", "--no-remote", "--window-size=1280,900", "--profile"]).arg(home.path());
        firefox.arg("--screenshot").arg(&picture).arg(&address).env("HOME", home.path());
        run(&mut firefox).await.expect_code(0);
        assert!(drawn(&picture), "{path} in Firefox");
        std::fs::remove_file(picture).expect("a picture of the last page");
    }
}

#[tokio::test]
#[ignore = "needs a browser"]
async fn public_pages_render_in_webkit() {
    const SIZE: (u32, u32) = (1_280, 1_400);
    let nation = Nation::with(None).await;
    nation.counted().await;
    let webkit = WebKit::start(nation.cluster.http().clone(), SIZE).await;
    let base = &nation.cluster.nodes()[0].public;
    for (path, heading) in [
        ("/", "INDONESIA"),
        ("/ppwp/31", "DKI JAKARTA"),
        ("/cari?q=kebon", "Cari TPS"),
        ("/janggal/ppwp/31", "janggal"),
        ("/tentang", "Tentang"),
        ("/status", "Status"),
        ("/tidak-ada", "tidak ditemukan"),
    ] {
        webkit.open(&format!("{base}{path}")).await;
        let shown = webkit.value("return document.querySelector('h1').textContent").await;
        assert!(shown.as_str().is_some_and(|text| text.contains(heading)), "{path}: {shown}");
        let wide = webkit.value("return document.documentElement.scrollWidth - innerWidth").await;
        assert_eq!(wide, 0, "{path} is wider than its window");
        let color =
            webkit.value("return getComputedStyle(document.querySelector('header')).backgroundColor").await;
        assert_eq!(color, "rgb(18, 70, 79)", "{path}");
    }
    webkit.open(&format!("{base}/ppwp/31")).await;
    let pressed = webkit
        .value("document.querySelectorAll('thead button')[1].click(); return document.querySelectorAll('thead th')[1].ariaSort")
        .await;
    assert_eq!(pressed, "descending", "the table is sorted by what was pressed");
    webkit.open(&format!("{base}/kios")).await;
    // The CSS for bar patterns must not match SVG symbols. WebKit would apply it to every `use` of the symbol.
    let stroke =
        webkit.value("return getComputedStyle(document.querySelector('.defs symbol path')).stroke").await;
    assert_eq!(stroke, "none", "icons take their colour from where they are used");
}
