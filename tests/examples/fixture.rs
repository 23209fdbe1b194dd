//! Generates a release fixture: a node's data and a backup, with forms in every state and every kind of stored row.
//! `tests/fixtures/make` packs it. Later releases must be able to open all of it.
//!
//! Invariant: the recorded answers come from the release itself. This program knows nothing of the storage format.
#![allow(clippy::expect_used, clippy::panic, reason = "what a release does not do is no fixture of it")]

use std::path::PathBuf;

use kit::clamd::Clamd;
use kit::country::{CONTEST, VILLAGES, contests_json, stations};
use kit::form;
use kit::seaweed::Seaweed;
use serde_json::{Map, Value, json};
use tests::client::{Officer, send};
use tests::cluster::Cluster;
use tests::files::text;
use tests::program::{rakit, run, write_file};
use tests::{pictures, sms, wait};
use uuid::Uuid;

/// The new code of the station that moves.
const MOVED: &str = "3101011001099";

#[tokio::main]
async fn main() {
    let target = std::env::args().nth(1).map(PathBuf::from).expect("the folder to leave it in");
    let clamd = Clamd::start().await.expect("clamd starts");
    let store = Seaweed::start(&std::env::temp_dir()).await.expect("the object store starts");
    let settings = [vec![clamd.setting()], store.settings(), sms::environment()].concat();
    let cluster = Cluster::alone(&std::env::temp_dir(), settings).await;
    cluster.load(&VILLAGES).await;
    let (public, ops) = (cluster.nodes()[0].public.clone(), cluster.nodes()[0].ops.clone());
    // Releases up to 0.3.0 start a new cluster at feature level 1, so raise it.
    cluster.raise_level_fully().await;
    rehearse(&cluster).await;
    fill(&cluster).await;
    amend(&cluster).await;
    // The photo ends up on the node, so that the fixture needs no bucket. The row that says so remains.
    for place in ["bucket", "nodes"] {
        cluster.rakit(&["attachments", "move", "--to", place]).await.expect_code(0);
    }
    let log = signed_tree(&cluster).await;
    let backup = target.join("backup");
    rakit(["backup", text(&backup), "--ops", &ops, "--json"]).await.expect_code(0);
    let verified = rakit(["backup", "verify", text(&backup), "--json"]).await.expect_code(0).json();
    let (index, hash) = cluster.equal_state().await;
    let answers = answers(&cluster, &public, index).await;
    cluster.terminate(0).await;
    let data = cluster.nodes()[0].dir.join("data");
    let copied = run(tokio::process::Command::new("cp").arg("-a").args([&data, &target.join("data")])).await;
    copied.expect_code(0);
    let expected = json!({"state_hash": hash, "backup": verified, "log": log, "answers": answers});
    let expected_json = serde_json::to_string_pretty(&expected).expect("values are JSON");
    write_file(&target.join("expected.json"), &(expected_json + "\n"));
}

/// Records the public API's responses once they reflect all writes up to `index`.
async fn answers(cluster: &Cluster, public: &str, index: u64) -> Map<String, Value> {
    let mut answers = Map::new();
    let stations = stations();
    let mut paths = vec![format!("/api/v1/anomalies/{CONTEST}/0"), "/api/v1/contests".to_owned()];
    for region in ["0", "31", "3101", "310101", "3101011001", "3201011001"] {
        paths.push(format!("/api/v1/results/{CONTEST}/{region}"));
    }
    paths.push(format!("/api/v1/amendments/contests/{CONTEST}"));
    paths.push(format!("/api/v1/stations/{MOVED}/{CONTEST}"));
    paths.extend([&stations[5], &stations[8]].map(|station| format!("/api/v1/amendments/places/{station}")));
    for station in &stations[..8] {
        paths.push(format!("/api/v1/stations/{station}/{CONTEST}"));
        paths.push(format!("/api/v1/stations/{station}/complaints"));
    }
    for path in paths {
        let answer =
            send(cluster.http().get(format!("{public}{path}?min_index={index}"))).await.expect("an answer");
        answers.insert(path, answer.expect_status(200).json());
    }
    answers
}

/// Writes forms in every state, accounts of several roles, sessions, an SMS key, an answered complaint and a photo.
async fn fill(cluster: &Cluster) {
    let admin = cluster.admin(0).await;
    let base = &cluster.nodes()[0].officer;
    let stations = stations();
    let accounts = json!({"accounts": [
        {"username": "petugas-uji", "password": "kata sandi petugas", "role": "officer", "scope": stations[0]},
        {"username": "pembaca-uji", "password": "kata sandi pembaca", "role": "reviewer", "scope": "31"},
        {"username": "pengesah-uji", "password": "kata sandi pengesah", "role": "certifier", "scope": "31"},
    ]});
    admin.post("/api/v1/master/accounts", &accounts).await.expect_status(200);
    let login = async |name: &str, password: &str| Officer::login(cluster.http(), base, name, password).await;
    let officer = login("petugas-uji", "kata sandi petugas").await;
    let reviewer = login("pembaca-uji", "kata sandi pembaca").await;
    let certifier = login("pengesah-uji", "kata sandi pengesah").await;
    // This stores the officer's SMS key.
    officer.get("/api/v1/me/sms").await.expect_status(200);
    let read = form::of_votes([100, 60, 40], 5);
    // The first station's form is reported with a photo, then reviewed and certified.
    let photo = officer.upload("image/jpeg", pictures::photo(1, (640, 480))).await;
    assert!(photo.status < 300, "{photo:?}");
    let mut body = form::body(&read);
    body["attachments"] = json!([photo.json()["sha256"]]);
    officer.put(&stations[0], 0, &body).await.expect_status(201);
    let review = json!({"form": read});
    reviewer.step(&stations[0], "reviews", &review).await.expect_status(200);
    let reason = json!({"reason": "rapat pleno"});
    certifier.step(&stations[0], "certifications", &reason).await.expect_status(200);
    // The other forms stay uncertified. Two are corrected from 91 to 41 votes, one breaks validation rules, and one is
    // incomplete.
    let mut corrected = form::body(&form::of_votes([41, 60, 40], 5));
    for station in &stations[1..3] {
        admin.put(station, 0, &form::body(&form::of_votes([91, 60, 40], 5))).await.expect_status(201);
        corrected["reason"] = json!("41 terbaca 91");
        admin.put(station, 1, &corrected).await.expect_status(200);
    }
    odd(&admin, &stations[3]).await;
    let mut part = form::of_votes([30, 20, 10], 1);
    part["disabled"] = Value::Null;
    admin.put(&stations[4], 0, &form::body(&part)).await.expect_status(201);
    for (votes, station) in (1..).zip(stations.iter().skip(5).step_by(3)) {
        admin.report(station, [votes, 60, 40], 5).await;
    }
    complain(cluster, &admin, &stations[1]).await;
    sms::add_gateway_account(cluster).await;
}

/// Runs a command that changes master data.
async fn change(cluster: &Cluster, words: &[&str]) {
    cluster.rakit(&[words, &["--reason", "keputusan KPU"]].concat()).await.expect_code(0);
}

/// Begins a rehearsal, reports one form, and ends the rehearsal.
async fn rehearse(cluster: &Cluster) {
    change(cluster, &["rehearsal", "begin"]).await;
    cluster.admin(0).await.report(&stations()[0], [10, 20, 30], 1).await;
    change(cluster, &["rehearsal", "end", "--yes"]).await;
}

/// Withdraws one station and moves another, each with a form, corrects the contest's name, and disqualifies an option.
async fn amend(cluster: &Cluster) {
    let stations = stations();
    change(cluster, &["stations", "withdraw", &stations[5]]).await;
    change(cluster, &["stations", "move", &stations[8], "--to", MOVED]).await;
    let mut contests = contests_json();
    contests["contests"][0]["name"] = json!("Presiden dan Wakil Presiden (diralat)");
    let file = cluster.write("corrected.json", &contests.to_string());
    change(cluster, &["import", "contests", &file, "--corrections"]).await;
    change(cluster, &["contests", "disqualify", CONTEST, "--number", "3"]).await;
}

/// Waits until the signed totals cover every event, then returns the size and root hash of the transparency log.
async fn signed_tree(cluster: &Cluster) -> Value {
    let (index, _) = cluster.equal_state().await;
    let feed = cluster.public(0, &format!("/api/v1/changes?limit=1000&min_index={index}")).await.json();
    let size = feed["changes"].as_array().expect("a list of changes").len().to_string();
    wait::until("signed totals", async || {
        let note = cluster.public(0, "/log/totals").await.text;
        let lines: Vec<&str> = note.lines().collect();
        (*lines.get(1)? == size).then(|| json!({"size": size, "root": lines[2]}))
    })
    .await
}

/// Submits a form that breaks validation rules R07 and R08. It is accepted because `confirm` lists both rules.
async fn odd(admin: &Officer, station: &str) {
    let odd = form::with(&form::of_votes([100, 60, 40], 5), "/valid", 203);
    let mut body = form::body(&odd);
    (body["confirm"], body["reason"]) = (json!(["R07", "R08"]), json!("tertulis demikian"));
    admin.put(station, 0, &body).await.expect_status(201);
}

async fn complain(cluster: &Cluster, admin: &Officer, station: &str) {
    let path = format!("/api/v1/stations/{station}/complaints");
    let complaint = json!({"contest": CONTEST, "revision": 2, "kind": "wrong_number",
        "field": "/votes/100025", "read": 41, "text": "41 terbaca 91"});
    let url = format!("{}{path}", cluster.nodes()[0].officer);
    let request = cluster.http().post(url).header("Idempotency-Key", Uuid::new_v4().to_string());
    send(request.json(&complaint)).await.expect("an answer").expect_status(201);
    let answer = json!({"verdict": "accepted", "text": "dikoreksi dari foto"});
    admin.post(&format!("{path}/{CONTEST}/1/answer"), &answer).await.expect_status(200);
}
