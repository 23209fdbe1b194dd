//! The public site: pages in real browsers, links, Sirekap's files, downloads, and search with typos.
//!
//! Invariant: pages are compared with other pages, with the reported forms or with constants here. The tests share no
//! code with the program, only its documented contract.

mod crawl;
mod downloads;
mod election_report;
mod names;
mod pages;
mod proof;
mod scraper;
mod sheet;
mod visitors;
mod webkit;

use kit::country::{CONTEST, VILLAGES};
use kit::form;
use serde_json::{Value, json};
use tests::client::{Officer, batch_item};
use tests::cluster::Cluster;
use tests::{pictures, wait};

/// Maximum number of forms that these tests send in one batch.
const BATCH: usize = 250;
/// How many stations of each village report a form in [`counted`].
const REPORTED: u32 = 10;
/// The pages that nodes render in advance for the sample country.
const KEPT_READY: [&str; 7] = [
    "/",
    "/ppwp/0",
    "/ppwp/31",
    "/ppwp/32",
    "/api/v1/results/ppwp/0",
    "/api/v1/results/ppwp/31",
    "/api/v1/results/ppwp/32",
];

/// A valid form that differs for each `place`.
fn form_of(place: u32) -> Value {
    let votes = [20 + place * 7 % 60, 40 + place * 5 % 60, 10 + place * 3 % 30];
    form::of_votes(votes, place % 6)
}

/// A form that gets put on hold: the sum of its options' votes exceeds its `valid` total by 50.
fn held_form() -> Value {
    form::with(&form::of_votes([41, 99, 60], 5), "/votes/100025", 91)
}

/// Submits each form as its station's first report, and returns the last log index.
async fn report(officer: &Officer, forms: &[(String, Value)]) -> u64 {
    let mut index = 0;
    for part in forms.chunks(BATCH) {
        let items: Vec<Value> = part.iter().map(|(station, form)| batch_item(station, form)).collect();
        let answer = officer.post("/api/v1/batches", &json!({"items": items})).await.expect_status(200);
        for result in answer.json()["results"].as_array().unwrap() {
            assert_eq!(result["status"], 201, "{result}");
            index = index.max(result["receipt"]["index"].as_u64().unwrap());
        }
    }
    index
}

/// Uploads a photo and returns its SHA-256, which identifies it.
async fn photo(officer: &Officer, sides: (u32, u32)) -> Value {
    officer.upload("image/jpeg", pictures::photo(1, sides)).await.expect_status(201).json()["sha256"].take()
}

/// Starts three nodes with the sample country, and reports forms for some of its stations.
async fn counted() -> (Cluster, Officer) {
    let cluster = Cluster::with_register().await;
    let officer = count(&cluster).await;
    (cluster, officer)
}

/// Reports forms for a quarter of the sample country's stations, and waits until every node shows them. One of the
/// forms is put on hold.
async fn count(cluster: &Cluster) -> Officer {
    let officer = cluster.admin(0).await;
    let stations =
        VILLAGES.iter().flat_map(|(village, _)| (1..=REPORTED).map(move |number| (village, number)));
    let forms: Vec<(String, Value)> = (0..)
        .zip(stations)
        .map(|(place, (village, number))| {
            let form = if place == 3 { held_form() } else { form_of(place) };
            (format!("{village}{number:03}"), form)
        })
        .collect();
    let index = report(&officer, &forms).await;
    shown(cluster, index).await;
    officer
}

/// Waits until every node has caught up to `index` in its national results and in its pre-rendered national and
/// provincial pages. The results and the pages refresh independently of each other.
async fn shown(cluster: &Cluster, index: u64) {
    let results = cluster.everywhere(&format!("/api/v1/results/{CONTEST}/0"), index).await;
    for (node, result) in results.iter().enumerate() {
        for path in KEPT_READY {
            wait::until(&format!("{path} with all forms"), async || {
                let shown: u64 = cluster.public(node, path).await.header("rakit-index").parse().ok()?;
                (shown >= index).then_some(())
            })
            .await;
        }
        let version = result["as_of"]["version"].as_u64().unwrap();
        wait::until("the nation's page with all forms", async || {
            let page = cluster.public(node, "/").await;
            sheet::Sheet::of_page(&page.text).filter(|sheet| sheet.version == version)
        })
        .await;
    }
}
