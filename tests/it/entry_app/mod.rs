//! Tests the entry app in a real browser against a real cluster. A script in `tests/browser` acts as the officer; this
//! module owns the nodes.
//!
//! Invariant: the script uses only the officer listener, like a phone. `tests::browser` kills and starts nodes on the
//! script's behalf.

mod model;
mod restore;

use std::net::TcpListener;
use std::path::PathBuf;

use kit::clamd::Clamd;
use kit::country::{contests_json, regions_csv};
use serde_json::{Value, json};
use tests::browser;
use tests::cluster::Cluster;
use tests::files::project;
use tests::program::path_of;
use tokio::process::Command;

/// The officer's village and its station count.
const VILLAGE: (&str, u32) = ("3101011001", 12);
/// A village outside the officer's scope.
const NEIGHBOUR_VILLAGE: (&str, u32) = ("3101011002", 3);
const PARTIES: [&str; 4] = ["Partai Melati", "Partai Beringin", "Partai Pinisi", "Partai Rajawali"];
const CANDIDATES: u32 = 48;

fn candidate(number: u32) -> String {
    format!("c{number:03}")
}

/// The presidential contest, and a legislative contest with 48 candidates of four parties.
fn contests() -> Value {
    let mut contests = contests_json();
    contests["contests"][0]["partial_forms"] = json!(false);
    let option = |number: u32| {
        let party =
            PARTIES[usize::try_from(number).unwrap() * PARTIES.len() / usize::try_from(CANDIDATES).unwrap()];
        json!({"id": candidate(number), "name": format!("CALEG {number}"), "order": number + 1, "color": null, "party": party})
    };
    let options: Vec<Value> = (0..CANDIDATES).map(option).collect();
    contests["contests"].as_array_mut().unwrap().push(json!({
        "id": "pdpr", "name": "DPR RI", "kind": "pdpr", "region": "0", "regions": ["0"], "partial_forms": false,
        "photo_required": false, "options": options,
    }));
    contests
}

const ACCOUNTS: [[&str; 4]; 6] = [
    ["kpps-panggang", "sandi-panggang-24", "officer", VILLAGE.0],
    ["kpps-kelapa", "sandi-kelapa-24", "officer", NEIGHBOUR_VILLAGE.0],
    ["pembaca-utara", "sandi-utara-24", "reviewer", "310101"],
    ["pengawas-utara", "sandi-awas-24", "auditor", "310101"],
    ["pengesah-utara", "sandi-sahkan-24", "certifier", "310101"],
    ["admin-pusat", "sandi-pusat-24", "super_admin", "0"],
];

async fn cluster(environment: Vec<(String, String)>) -> Cluster {
    let cluster = Cluster::create(&std::env::temp_dir(), 3, environment, None).await;
    cluster.load_tables(&regions_csv(&[VILLAGE, NEIGHBOUR_VILLAGE]), &contests()).await;
    load_accounts(&cluster).await;
    cluster
}

async fn load_accounts(cluster: &Cluster) {
    let rows = ACCOUNTS.map(|row| row.join(",")).join("\n");
    let accounts = cluster.write("accounts.csv", &format!("username,password,role,scope\n{rows}\n"));
    cluster.rakit_json(&["import", "accounts", &accounts]).await.expect_code(0);
}

fn settings(cluster: &Cluster) -> Value {
    let account = |place: usize| json!({"username": ACCOUNTS[place][0], "password": ACCOUNTS[place][1]});
    let stations: Vec<String> = (1..=VILLAGE.1).map(|number| format!("{}{number:03}", VILLAGE.0)).collect();
    json!({
        "officers": cluster.nodes().iter().map(|node| node.officer.as_str()).collect::<Vec<_>>(),
        "authority": cluster.authority_path(), "stations": stations,
        "officer": account(0), "neighbour": account(1), "reviewer": account(2), "auditor": account(3),
        "certifier": account(4), "admin": account(5),
        "candidates": (0..CANDIDATES).map(candidate).collect::<Vec<_>>(),
    })
}

async fn play(file: &str) {
    play_on(cluster(Vec::new()).await, file).await;
}

/// Runs cases that upload photos, which needs a scanner.
async fn play_with_scanner(file: &str) {
    let scanner = Clamd::start().await.unwrap();
    let environment = vec![scanner.setting()];
    play_on(cluster(environment).await, file).await;
}

async fn play_on(cluster: Cluster, file: &str) {
    let settings = settings(&cluster);
    browser::play(cluster, file, &settings).await;
}

#[tokio::test]
#[ignore = "needs a browser and clamd"]
async fn officer_enters_confirms_and_corrects_forms() {
    play("forms").await;
}

#[tokio::test]
#[ignore = "needs a browser and clamd"]
async fn every_role_gets_in_from_its_card() {
    play("cards").await;
}

#[tokio::test]
#[ignore = "needs a browser and clamd"]
async fn form_is_stored_exactly_once_despite_phone_outages() {
    play("faults").await;
}

#[tokio::test]
#[ignore = "needs a browser and clamd"]
async fn station_screen_matches_the_stored_form() {
    play_with_scanner("truth").await;
}

#[tokio::test]
#[ignore = "needs a browser and clamd"]
async fn app_answers_every_tap_on_a_weak_signal() {
    play_with_scanner("weak-signal").await;
}

#[tokio::test]
#[ignore = "needs a browser and clamd"]
async fn phone_sends_a_first_report_after_an_undone_import() {
    play("undo").await;
}

#[tokio::test]
#[ignore = "needs a browser and clamd"]
async fn phone_keeps_rehearsal_forms_out_of_the_real_count() {
    play("rehearsal").await;
}

#[tokio::test]
#[ignore = "needs a browser and clamd"]
async fn receipts_and_pages_are_verified_in_the_browser() {
    let scanner = Clamd::start().await.unwrap();
    let cluster = cluster(vec![scanner.setting()]).await;
    let mut settings = settings(&cluster);
    settings["public"] = cluster.nodes().iter().map(|node| node.public.as_str()).collect();
    settings["ops"] = cluster.nodes().iter().map(|node| node.ops.as_str()).collect();
    settings["program"] = json!(path_of("rakit"));
    settings["cluster"] = json!(cluster.file_path());
    settings["folder"] = json!(cluster.folder());
    settings["certificates"] = json!(cluster.authority_path());
    browser::play(cluster, "proofs", &settings).await;
}

#[tokio::test]
#[ignore = "needs a browser and clamd"]
async fn volunteers_count_in_private_and_an_outsider_verifies_it_later() {
    let scanner = Clamd::start().await.unwrap();
    let cluster = cluster(vec![scanner.setting()]).await;
    let mut settings = settings(&cluster);
    settings["public"] = cluster.nodes().iter().map(|node| node.public.as_str()).collect();
    settings["program"] = json!(path_of("rakit"));
    settings["folder"] = json!(cluster.folder());
    browser::play(cluster, "volunteers", &settings).await;
}

#[tokio::test]
#[ignore = "needs a browser and clamd"]
async fn every_app_screen_is_accessible() {
    play("looks").await;
}

#[tokio::test]
#[ignore = "needs a browser and clamd"]
async fn app_handles_misconfigured_phones() {
    play("odd-phones").await;
}

#[tokio::test]
#[ignore = "needs a browser and clamd"]
async fn photos_are_scaled_and_kept_on_the_phone() {
    play("photos").await;
}

#[tokio::test]
#[ignore = "needs a browser and clamd"]
async fn form_is_sent_first_and_its_photos_follow() {
    play_with_outage("numbers-first", VILLAGE.1).await;
}

#[tokio::test]
#[ignore = "needs a browser and clamd"]
async fn photos_go_to_the_upload_node_unless_it_fails() {
    // The script opens a load balancer on this port. Until then, the listener keeps the nodes from choosing it.
    let port = kit::ports::free(1).unwrap();
    let (reserved, scanner) =
        (TcpListener::bind(("127.0.0.1", port)).unwrap(), Clamd::start().await.unwrap());
    let url = ("RAKIT_ATTACHMENTS_UPLOAD_URL".to_owned(), format!("https://127.0.0.1:{port}"));
    let cluster = cluster(vec![scanner.setting(), url]).await;
    let (learner, _process) = cluster.add_node("unggah", false).await;
    drop(reserved);
    let mut settings = settings(&cluster);
    settings["officers"].as_array_mut().unwrap().push(json!(learner.officer));
    settings["uploadPort"] = json!(port);
    browser::play(cluster, "upload-nodes", &settings).await;
}

#[tokio::test]
#[ignore = "needs a browser and clamd, and a quarter of an hour"]
async fn fifty_phones_survive_a_ten_minute_virus_scanner_outage() {
    play_with_outage("outage", 50).await;
}

/// Runs cases with scanner outages. The nodes reach the scanner through a symlink that the script creates and removes.
async fn play_with_outage(file: &str, stations: u32) {
    let (scanner, folder) = (Clamd::start().await.unwrap(), tempfile::tempdir().unwrap());
    let link = folder.path().join("clamd.sock");
    let cluster =
        cluster(vec![("RAKIT_SCANNER_ADDRESS".to_owned(), format!("unix:{}", link.display()))]).await;
    let table = regions_csv(&[(VILLAGE.0, stations), NEIGHBOUR_VILLAGE]);
    cluster.load_tables(&table, &contests()).await;
    let mut settings = settings(&cluster);
    settings["stations"] = (1..=stations).map(|number| format!("{}{number:03}", VILLAGE.0)).collect();
    settings["scanner"] = json!({"socket": scanner.address().strip_prefix("unix:"), "link": link});
    settings["patience_s"] = json!(if file == "outage" { Some(1_500) } else { None });
    settings["ops"] = json!(cluster.nodes()[0].ops);
    browser::play(cluster, file, &settings).await;
}

#[tokio::test]
#[ignore = "needs a browser and clamd"]
async fn back_office_works_for_every_role() {
    play_with_scanner("desk").await;
}

#[tokio::test]
#[ignore = "needs a browser and clamd"]
async fn clerk_runs_an_election_without_a_terminal() {
    let scanner = Clamd::start().await.unwrap();
    let cluster = Cluster::create(&std::env::temp_dir(), 3, vec![scanner.setting()], None).await;
    let mut settings = settings(&cluster);
    settings["admin"] = json!({"username": kit::node::ADMIN, "password": kit::node::PASSWORD});
    browser::play(cluster, "clerk", &settings).await;
}

#[tokio::test]
#[ignore = "needs a browser and clamd"]
async fn blind_review_is_compared_with_the_reported_form() {
    play("second-reading").await;
}

/// With `RAKIT_PHONE_RECORDS=FILE`, this writes the fixture of a release.
#[tokio::test]
#[ignore = "needs a browser and clamd"]
async fn phone_stores_every_kind_of_record() {
    let scanner = Clamd::start().await.unwrap();
    let sms = ("RAKIT_SMS_NUMBERS".to_owned(), tests::sms::NUMBER.to_owned());
    play_on(cluster(vec![scanner.setting(), sms]).await, "record-phone").await;
}

#[tokio::test]
#[ignore = "needs a browser and clamd"]
async fn app_opens_the_records_of_every_release() {
    let scanner = Clamd::start().await.unwrap();
    let files = std::fs::read_dir(project("tests/fixtures")).unwrap().map(|entry| entry.unwrap().path());
    let fixtures: Vec<PathBuf> =
        files.filter(|file| file.to_string_lossy().ends_with("-phone.json.gz")).collect();
    assert!(!fixtures.is_empty());
    for fixture in fixtures {
        let cluster = cluster(vec![scanner.setting()]).await;
        let mut settings = settings(&cluster);
        settings["fixture"] = json!(fixture);
        browser::play(cluster, "stored-records", &settings).await;
    }
}

#[tokio::test]
#[ignore = "needs Node.js"]
async fn served_scripts_parse_to_the_same_program_as_their_sources() {
    let cluster = Cluster::create(&std::env::temp_dir(), 1, Vec::new(), None).await;
    let mut settings = settings(&cluster);
    settings["public"] = json!(cluster.nodes()[0].public);
    browser::play(cluster, "served-scripts", &settings).await;
}

#[tokio::test]
#[ignore = "needs Node.js"]
async fn javascript_unit_tests_pass() {
    let tests = browser::scripts().join("unit");
    let mut names: Vec<PathBuf> =
        std::fs::read_dir(tests).unwrap().map(|entry| entry.unwrap().path()).collect();
    names.sort();
    names.retain(|name| name.to_string_lossy().ends_with(".test.mjs"));
    assert!(names.len() > 4, "{names:?}");
    let mut node = Command::new("node");
    node.arg("--test").args(names);
    tests::program::run(&mut node).await.expect_code(0);
}
