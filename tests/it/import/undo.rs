//! `rakit import undo` takes back what one import wrote, and nothing else.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use kit::command::CommandOutput;
use kit::country::stations;
use kit::form;
use serde_json::{Value, json};
use tests::client::{self, Officer};
use tests::cluster::Cluster;
use tests::files::text;
use tests::program::{command, rakit, run_within};
use tests::wait;
use uuid::Uuid;

use super::{load, read};

const VOTES: &str = "kode_tps,suara_p1,suara_p2,suara_p3";
const REASON: &str = "Berkas kabupaten lain";
/// The deadline of a command or a wait that handles thousands of forms on a busy machine.
const PATIENCE: Duration = Duration::from_mins(5);

fn table<'s>(stations: impl IntoIterator<Item = &'s String>, votes: impl Fn(usize) -> [usize; 3]) -> String {
    let row = |(number, station)| {
        let [first, second, third] = votes(number);
        format!("{station},{first},{second},{third}\n")
    };
    format!("{VOTES}\n{}", stations.into_iter().enumerate().map(row).collect::<String>())
}

/// Imports a table, and returns the identifier that the import printed before its first form and in its summary.
async fn import(cluster: &Cluster, table: &str, more: &[&str]) -> String {
    let output = load(cluster, "tallies", table, more).await.expect_code(0);
    let id = output.json()["import"].as_str().expect("an identifier").to_owned();
    assert!(output.stderr.contains(&format!("rakit import undo {id}")), "{output:?}");
    id
}

async fn undo(cluster: &Cluster, id: &str, more: &[&str]) -> CommandOutput {
    patiently(cluster, &[&["import", "undo", id, "--reason", REASON], more].concat()).await
}

async fn patiently(cluster: &Cluster, words: &[&str]) -> CommandOutput {
    run_within(PATIENCE, command().args(words).arg("--json").arg("--cluster").arg(cluster.file_path())).await
}

fn counts(summary: &Value) -> [u64; 4] {
    ["forms", "restored", "removed", "undone_before"].map(|name| summary[name].as_u64().expect(name))
}

/// The stations that an undo left alone, each with its status.
fn left(summary: &Value) -> Vec<(&str, &str)> {
    let forms = summary["left"].as_array().unwrap().iter();
    forms.map(|form| (form["station"].as_str().unwrap(), form["status"].as_str().unwrap())).collect()
}

/// A station's form without its revision and history.
async fn current(cluster: &Cluster, station: &str) -> Value {
    let mut page = read(cluster, &format!("stations/{station}/ppwp")).await;
    page.as_object_mut().unwrap().retain(|key, _| !["revision", "history"].contains(&key.as_str()));
    page
}

async fn sums(cluster: &Cluster) -> Value {
    let mut page = read(cluster, "results/ppwp/0").await;
    page["progress"]["updated_at"].take();
    json!({"totals": page["totals"], "progress": page["progress"]})
}

/// Waits for the signatures under the whole change feed, and recounts `site`.
async fn verify(cluster: &Cluster, site: &str) -> Value {
    let (mut after, mut entries) = (0, 0);
    loop {
        let path = format!("/api/v1/changes?after={after}&limit=1000&consistency=linearizable");
        let page = cluster.public(0, &path).await.json();
        let Some(events) = page["changes"].as_array().filter(|events| !events.is_empty()) else { break };
        entries += events.len();
        after = page["next_after"].as_u64().unwrap();
    }
    cluster.signed_by_all(entries).await;
    let is_directory = !site.starts_with("http");
    let source = if is_directory { format!("{site}/current") } else { site.to_owned() };
    let keys = cluster.write("keys", &cluster.public(0, "/log/keys").await.text);
    let words = ["verify", "results", &source, "--keys", &keys, "--strict", "--json"];
    // Pages follow the log after a moment. Until then the verifier exits with 4.
    let output = wait::until_within(PATIENCE, "pages with the whole log", async || {
        if is_directory {
            let publish = ["publish", "--sirekap", "--dir", site, "--depth", "station"];
            patiently(cluster, &publish).await.expect_code(0);
        }
        Some(run_within(PATIENCE, command().args(words)).await).filter(|output| output.code != 4)
    });
    let report = output.await.expect_code(0).json();
    assert_eq!((&report["verified"], &report["size"]), (&json!(true), &json!(entries)), "{report}");
    report
}

async fn fsck(cluster: &Cluster) {
    cluster.terminate(0).await;
    rakit(["fsck", text(&cluster.nodes()[0].dir.join("data"))]).await.expect_code(0);
}

async fn small_cluster() -> Cluster {
    let cluster = Cluster::single().await;
    cluster.load(&[("3101011001", 7), ("3101011002", 1)]).await;
    cluster
}

#[tokio::test]
async fn undo_restores_corrected_forms_and_lets_officers_report_again() {
    let (cluster, stations) = (small_cluster().await, stations());
    let admin = cluster.admin(0).await;
    let site = cluster.folder().join("site");
    let mut repeated = form::body(&form::of_votes([90, 60, 20], 2));
    repeated["count_kind"] = json!("revote");
    admin.put(&stations[0], 0, &repeated).await.expect_status(201);
    admin.report(&stations[1], [80, 70, 20], 3).await;
    admin.step(&stations[1], "holds", &json!({"reason": "foto buram"})).await.expect_status(200);
    admin.report(&stations[2], [70, 70, 30], 3).await;
    let mut before = Vec::new();
    for station in &stations[..6] {
        before.push(current(&cluster, station).await);
    }
    let sums_before = sums(&cluster).await;

    let rows =
        stations[..6].iter().zip(10..).map(|(station, votes)| format!("{station},{votes},100,50,HSU\n"));
    let wrong = format!("{VOTES},psu\n{}", rows.collect::<String>());
    let id = import(&cluster, &wrong, &["--corrections", "--repeated-count", "new"]).await;
    let sums_wrong = sums(&cluster).await;
    verify(&cluster, text(&site)).await;
    let dry = cluster.rakit_json(&["import", "undo", &id, "--dry-run"]).await.expect_code(0).json();
    assert_eq!((counts(&dry), sums(&cluster).await), ([6, 3, 3, 0], sums_wrong));
    assert_eq!(counts(&undo(&cluster, &id, &[]).await.expect_code(0).json()), counts(&dry));
    for (station, before) in stations.iter().zip(&before) {
        assert_eq!(&current(&cluster, station).await, before);
    }
    assert_eq!(sums(&cluster).await, sums_before);
    for station in [&stations[0], &stations[3]] {
        let page = cluster.shows(0, &format!("/tps/{station}/ppwp"), "Impor dibatalkan").await;
        assert!(page.contains(REASON), "{page}");
    }
    verify(&cluster, text(&site)).await;
    let published = std::fs::read_to_string(
        site.join("current/api/v1/stations").join(&stations[3]).join("ppwp/index.json"),
    );
    assert!(published.unwrap().contains(r#""state":"absent""#));

    let first =
        admin.put(&stations[3], 0, &form::body(&form::of_votes([60, 61, 62], 1))).await.expect_status(201);
    assert_eq!(first.json()["receipt"]["revision"], 2);
    assert_eq!(counts(&undo(&cluster, &id, &[]).await.expect_code(0).json()), [6, 0, 0, 6]);
    let words = ["stations", "move", &stations[4], "--to", "3101011002077", "--reason", "pemekaran"];
    cluster.rakit_json(&words).await.expect_code(0);
    admin.report("3101011002077", [50, 51, 52], 1).await;
    // A file that was undone annuls no earlier form, and can be loaded again.
    import(&cluster, &table(&stations[2..3], |_| [71, 69, 30]), &["--corrections"]).await;
    import(&cluster, &table(&stations[2..3], |_| [70, 70, 30]), &["--corrections"]).await;
    for _ in 0..2 {
        let id = import(&cluster, &table(&stations[5..6], |_| [15, 100, 50]), &[]).await;
        assert_eq!(counts(&undo(&cluster, &id, &[]).await.expect_code(0).json()), [1, 0, 1, 0]);
    }
    verify(&cluster, &cluster.nodes()[0].public).await;
    for revision in ["1", "2", "latest"] {
        let proof = cluster.public(0, &format!("/log/receipts/ppwp/{}/{revision}", stations[3])).await;
        let (proof, keys) = (cluster.write("proof", &proof.text), cluster.folder().join("keys"));
        rakit(["verify", "receipt", &proof, "--keys", text(&keys), "--strict"]).await.expect_code(0);
    }
    fsck(&cluster).await;
}

#[tokio::test]
async fn undo_leaves_the_rows_that_the_right_file_has_too() {
    let (cluster, stations) = (small_cluster().await, stations());
    let wrong = import(&cluster, &table(&stations[..3], |_| [70, 70, 30]), &[]).await;
    let right = import(&cluster, &table(&stations[..2], |_| [70, 70, 30]), &[]).await;
    let before = [current(&cluster, &stations[0]).await, current(&cluster, &stations[1]).await];
    let summary = undo(&cluster, &wrong, &[]).await.json();
    assert_eq!(counts(&summary), [3, 0, 1, 0]);
    assert_eq!([current(&cluster, &stations[0]).await, current(&cluster, &stations[1]).await], before);
    let words = cluster.rakit(&["import", "undo", &wrong, "--dry-run"]).await.expect_code(0).stdout;
    assert!(words.starts_with(&format!("2 of the forms: import {right} brought")), "{words}");
    assert_eq!(counts(&undo(&cluster, &right, &[]).await.expect_code(0).json()), [0; 4]);
    assert_eq!(counts(&undo(&cluster, &wrong, &[]).await.json()), [3, 0, 2, 1]);
    fsck(&cluster).await;
}

/// The first batch of 500 forms is sent whole. It shows that the file is mostly unchanged, so later batches send digests first.
#[tokio::test]
async fn undo_leaves_the_forms_that_a_long_file_confirmed_by_digest() {
    let (cluster, villages) = (Cluster::single().await, [("3101011001", 600), ("3101011002", 600)]);
    cluster.load(&villages).await;
    let codes = |(village, count): (&'static str, u32)| {
        (1..=count).map(move |number| format!("{village}{number:03}"))
    };
    let all: Vec<String> = villages.into_iter().flat_map(codes).collect();
    let votes = |number: usize| [60 + number % 50, 70 + number % 13, 30 + number % 7];
    let first = import(&cluster, &table(&all[..1_190], votes), &[]).await;
    let later = table(&all, |number| if number % 100 == 99 { [100, 61, 20] } else { votes(number) });
    let series = r#"rakit_http_request_duration_seconds_count{listener="officer",kind="write"}"#;
    let writes_before = cluster.metric(0, series).await.unwrap();
    let summary =
        load(&cluster, "tallies", &later, &["--corrections", "--in-flight", "1"]).await.expect_code(0).json();
    let figures = ["read", "accepted", "corrected", "unchanged"].map(|name| summary[name].as_u64().unwrap());
    assert_eq!(figures, [1_200, 10, 11, 1_179], "{summary}");
    // A sign-in, three batches with their corrections, and the digests of two.
    assert!(cluster.metric(0, series).await.unwrap() - writes_before >= 9.0);

    let undone = undo(&cluster, &first, &[]).await.json();
    assert_eq!(left(&undone).iter().filter(|(_, status)| *status == "confirmed").count(), 1_179);
    for id in [summary["import"].as_str().unwrap(), &first] {
        undo(&cluster, id, &[]).await.expect_code(0);
    }
    assert_eq!(sums(&cluster).await["progress"]["reported"], 0);
    fsck(&cluster).await;
}

#[tokio::test]
async fn confirmed_form_is_unchanged_in_a_run_without_confirm() {
    let cluster = small_cluster().await;
    let miscounted = format!("{VOTES},suara_sah\n{},70,70,30,171\n", stations()[0]);
    load(&cluster, "tallies", &miscounted, &[]).await.expect_code(1);
    import(&cluster, &miscounted, &["--confirm"]).await;
    assert_eq!(load(&cluster, "tallies", &miscounted, &[]).await.expect_code(0).json()["unchanged"], 1);
}

#[tokio::test]
async fn undo_lists_the_forms_that_it_leaves_alone() {
    let (cluster, stations) = (small_cluster().await, stations());
    let admin = cluster.admin(0).await;
    let id = import(&cluster, &table(&stations[..5], |number| [100 + number, 50, 20]), &[]).await;
    admin.put(&stations[0], 1, &form::body(&form::of_votes([99, 50, 20], 1))).await.expect_status(200);
    admin.step(&stations[1], "certifications", &json!({"reason": "sesuai"})).await.expect_status(200);
    let later = import(&cluster, &table(&stations[2..3], |_| [103, 49, 20]), &["--corrections"]).await;
    let amend = async |words: &[&str]| {
        cluster.rakit_json(&[words, &["--reason", "SK"]].concat()).await.expect_code(0)
    };
    amend(&["stations", "withdraw", &stations[3]]).await;
    amend(&["contests", "retire", "ppwp"]).await;
    let closed = undo(&cluster, &id, &[]).await.expect_code(1).json();
    assert_eq!(left(&closed)[4], (stations[4].as_str(), "closed"));
    amend(&["contests", "restore", "ppwp"]).await;

    let first = undo(&cluster, &id, &[]).await.expect_code(1).json();
    let expected = stations.iter().map(String::as_str).zip(["changed", "changed", "changed", "withdrawn"]);
    assert_eq!((counts(&first), left(&first)), ([5, 0, 1, 0], expected.collect()));
    amend(&["stations", "restore", &stations[3]]).await;
    undo(&cluster, &later, &[]).await.expect_code(0);
    let words =
        cluster.rakit(&["import", "undo", &id.to_uppercase(), "--reason", REASON]).await.expect_code(0);
    let line = format!("{} ppwp: changed since the import (certification by super_admin", stations[1]);
    assert!(words.stdout.contains(&line) && words.stdout.contains("left alone: 2"), "{words:?}");
    assert_eq!(sums(&cluster).await["progress"]["reported"], 2);

    let unknown = undo(&cluster, "0123456789abcdef", &[]).await.expect_code(1);
    assert!(unknown.stderr.contains("No form is from this import"), "{unknown:?}");
    undo(&cluster, "1234", &[]).await.expect_code(2);
    cluster.rakit(&["import", "undo", &id]).await.expect_code(2);
}

#[tokio::test]
async fn undo_covers_a_form_that_the_import_released() {
    let (cluster, stations) = (small_cluster().await, stations());
    let held = format!("{VOTES},state\n{},280,20,10,reported\n", stations[0]);
    let output = load(&cluster, "tallies", &held, &["--confirm"]).await.expect_code(0).json();
    let page = read(&cluster, &format!("stations/{}/ppwp", stations[0])).await;
    assert_eq!(
        (&page["history"][1]["kind"], &page["history"][1]["import"]),
        (&json!("release"), &output["import"])
    );
    let summary = undo(&cluster, output["import"].as_str().unwrap(), &[]).await.expect_code(0).json();
    assert_eq!(counts(&summary), [1, 0, 1, 0]);
}

/// Reports one station after another, through any node, until `stop` is set. Returns their number, and the
/// votes of the first option.
async fn report_until(officers: &[Officer], stations: &[String], stop: &AtomicBool) -> (u64, u64) {
    let (mut forms, mut votes) = (0, 0);
    for (station, first) in
        stations.iter().zip((40..140).cycle()).take_while(|_| !stop.load(Ordering::Relaxed))
    {
        let (key, body) = (Uuid::new_v4(), form::body(&form::of_votes([first, 60, 20], 2)));
        let mut nodes = officers.iter().cycle();
        let answer = wait::until_within(PATIENCE, "an officer's receipt", async || {
            let answer = client::send(nodes.next()?.put_request(station, 0, key, &body)).await.ok()?;
            (answer.status < 500).then_some(answer)
        });
        answer.await.expect_status(201);
        forms += 1;
        votes += u64::from(first);
    }
    (forms, votes)
}

/// Imports `forms` wrong forms, of which 40% are corrections, and undoes them. Officers report meanwhile, and the leader
/// is killed once the undo has begun. Returns whether the undo was still running then.
#[expect(clippy::print_stderr, reason = "the figures of a run")]
async fn undo_under_load(forms: usize) -> bool {
    let mut cluster = Cluster::empty().await;
    let villages: Vec<_> = (0..forms / 25)
        .map(|number| (format!("31{:02}011{:03}", 1 + number / 100, 1 + number % 100), 50))
        .collect();
    cluster.load(&villages).await;
    let codes = villages
        .iter()
        .flat_map(|(village, count)| (1..=*count).map(move |number| format!("{village}{number:03}")));
    let codes: Vec<String> = codes.collect();
    let (imported, free) = codes.split_at(forms);
    let corrected = imported.iter().enumerate().filter(|(number, _)| number % 5 < 2).map(|(_, code)| code);
    let right =
        cluster.write("right.csv", &table(corrected, |number| [60 + number % 50, 70, 30 + number % 7]));
    patiently(&cluster, &["import", "tallies", &right, "--contest", "ppwp"]).await.expect_code(0);
    let before = sums(&cluster).await;
    let wrong =
        cluster.write("wrong.csv", &table(imported, |number| [20 + number % 31, 120, 50 + number % 11]));
    let admin = cluster.admin(0).await;
    let officers: Vec<_> = cluster.nodes().iter().map(|node| admin.at(&node.officer)).collect();

    let stop = AtomicBool::new(false);
    let operator = async {
        let words = ["import", "tallies", &wrong, "--contest", "ppwp", "--corrections"];
        let import = patiently(&cluster, &words).await.expect_code(0).json();
        let id = import["import"].as_str().unwrap();
        let leader = cluster.leader().await;
        let killer = async {
            let path = format!("/api/v1/imports/{id}?limit=1");
            wait::until_within(PATIENCE, "the first undone form", async || {
                (officers[leader].get(&path).await.json()["forms"][0]["status"] == "undone").then_some(())
            })
            .await;
            cluster.kill(leader).await;
            Instant::now()
        };
        let undoer = async { (undo(&cluster, id, &[]).await.expect_code(0).json(), Instant::now()) };
        let (kill_time, (summary, end_time)) = tokio::join!(killer, undoer);
        stop.store(true, Ordering::Relaxed);
        (leader, import["seconds"].clone(), summary, end_time.checked_duration_since(kill_time))
    };
    let ((reports, votes), (leader, import_seconds, summary, after_kill)) =
        tokio::join!(report_until(&officers, free, &stop), operator);
    let total = u64::try_from(forms).unwrap();
    assert_eq!((counts(&summary), left(&summary)), ([total, total * 2 / 5, total * 3 / 5, 0], Vec::new()));
    cluster.restart(leader).await;

    let after = sums(&cluster).await;
    let votes_of = |sums: &Value| {
        serde_json::from_value::<BTreeMap<String, u64>>(sums["totals"]["votes"].clone()).unwrap()
    };
    let mut expected = votes_of(&before);
    for (option, added) in form::OPTIONS.into_iter().zip([votes, 60 * reports, 20 * reports]) {
        *expected.get_mut(option).unwrap() += added;
    }
    assert_eq!(votes_of(&after), expected);
    assert_eq!(after["progress"]["reported"], total * 2 / 5 + reports);
    cluster.equal_state().await;
    let report = verify(&cluster, &cluster.nodes()[leader].public).await;
    fsck(&cluster).await;
    eprintln!(
        "import: {import_seconds} s; undo: {} s, of which {after_kill:?} after the kill; officers' forms: {reports}; \
         log entries: {}; compared: {}",
        summary["seconds"], report["size"], report["compared"]
    );
    after_kill.is_some()
}

#[tokio::test]
async fn undo_of_1_500_forms_survives_a_killed_leader() {
    undo_under_load(1_500).await;
}

#[tokio::test]
async fn undo_of_10_000_forms_survives_a_killed_leader() {
    assert!(undo_under_load(10_000).await, "the undo ended before the leader was killed");
}
