//! Tests `rakit verify` and the log files that `rakit publish` writes, both intact and tampered with.

use std::fs;
use std::os::unix::fs::MetadataExt as _;
use std::path::Path;

use kit::command::CommandOutput;
use kit::country::{CONTEST, stations};
use serde_json::{Value, json};
use tests::cluster::Cluster;
use tests::files::text;
use tests::program::{rakit, write_file};

use super::go_client::{checkpoint_of, write};
use super::verify_fixture::{Tampered, publish, totals_of};
use crate::elections;

const FAILED_CHECK: i32 = 3;
/// No fault was found, but nothing is proven without `--keys`.
const INCONCLUSIVE: i32 = 5;

async fn results(source: &str, more: &[&str]) -> CommandOutput {
    rakit(["verify", "results", source, "--json"].iter().chain(more)).await
}

/// Expects the verification of a directory to fail, and returns the first reported fault.
async fn fault(dir: &Path) -> Value {
    let mut report = results(text(dir), &[]).await.expect_code(FAILED_CHECK).json();
    assert_eq!(report["verified"], false);
    report["faults"][0].take()
}

fn flip_last(bytes: &mut [u8]) {
    *bytes.last_mut().unwrap() ^= 1;
}

#[tokio::test]
async fn verifier_accepts_a_published_site_and_detects_tampering() {
    let cluster = Cluster::single_with_register().await;
    let (officer, stations, dir) = (cluster.admin(0).await, stations(), cluster.folder().join("site"));
    write(&officer, &stations, 0).await;
    write(&officer, &stations[..30], 1).await;
    // Wait for a checkpoint: a site that is published before the first checkpoint contains no log.
    checkpoint_of(&cluster, 0, 270).await;
    let first = publish(&cluster, &dir).await;
    assert_eq!(results(text(&dir), &[]).await.expect_code(INCONCLUSIVE).json()["size"], 270);

    // The live site is verified while forms arrive.
    let live = results(&cluster.nodes()[0].public, &[]);
    let (live, ()) = tokio::join!(live, write(&officer, &stations[30..60], 1));
    assert_eq!(live.expect_code(INCONCLUSIVE).json()["forms"], 240);
    cluster.rakit_json(&["stations", "withdraw", &stations[239], "--reason", "SK 1"]).await.expect_code(0);
    totals_of(&cluster, 301).await;
    let second = publish(&cluster, &dir).await;
    let inode = |version: &Path, file: &str| fs::metadata(version.join(file)).unwrap().ino();
    for file in ["log/tile/0/000", "log/tile/entries/000", "log/forms/000", "log/contests/ppwp"] {
        assert_eq!(inode(&first, file), inode(&second, file), "{file} is written once");
    }
    for file in ["log/tile/0/001.p/14", "log/tile/entries/001.p/14", "log/forms/001.p/14"] {
        assert_eq!(inode(&first, file), inode(&second, file), "{file} stays until its tile is full");
    }
    let keys = second.join("log/keys");
    let report = results(text(&dir), &["--keys", text(&keys)]).await.expect_code(0).json();
    let figures = ["verified", "trusted_keys", "size", "forms", "unpublished"].map(|field| &report[field]);
    assert_eq!(json!(figures), json!([true, true, 301, 239, []]));

    changed_log_files_are_faults(&second).await;
    changed_totals_are_listed(&second).await;
    proofs_verify_as_people_save_them(&cluster, &keys, &stations[0]).await;
}

async fn changed_log_files_are_faults(version: &Path) {
    let cut: fn(&mut Vec<u8>) = |bytes| bytes.truncate(bytes.len() - 32);
    let flip: fn(&mut Vec<u8>) = |bytes| flip_last(bytes);
    let later: fn(&mut Vec<u8>) = |bytes| {
        *bytes = String::from_utf8_lossy(bytes).replace("\ntime ", "\ntime 1").into_bytes();
    };
    for (file, change, kind, named) in [
        ("log/forms/000", flip, "form", "entry 255"),
        ("log/forms/001.p/45", cut, "form", "/log/forms/001.p/45"),
        ("log/tile/0/000", cut, "tile", "/log/tile/0/000"),
        ("log/tile/entries/000", flip, "tile", "/log/tile/0/000"),
        ("log/tile/1/000.p/1", flip, "tile", "/log/tile/1/000.p/1"),
        ("log/contests/ppwp", |bytes| bytes[0] = b'9', "form", "entry 0"),
        ("log/keys", cut, "keys", "/log/keys"),
        ("log/checkpoint", later, "signature", "301 entries"),
    ] {
        let _changed = Tampered::bytes(version.join(file), change);
        let fault = fault(version).await;
        assert!(fault["kind"] == kind && fault["text"].as_str().unwrap().contains(named), "{file}: {fault}");
    }
}

async fn changed_totals_are_listed(version: &Path) {
    let page = |region: &str| version.join(format!("api/v1/results/{CONTEST}/{region}/index.json"));
    let mut votes = 0;
    let _nation = Tampered::json(page("0"), |page| {
        votes = page["totals"]["votes"]["100026"].as_u64().unwrap();
        page["totals"]["votes"]["100026"] = json!(votes + 1_000);
        // The page must agree with itself, so that only the recount shows the change.
        let totals = page["totals"]["votes"].clone();
        let whole: u64 = totals.as_object().unwrap().values().filter_map(Value::as_u64).sum();
        for contestant in page["contestants"].as_array_mut().unwrap() {
            let votes = totals[contestant["id"].as_str().unwrap()].as_u64().unwrap();
            contestant["votes"] = json!(votes);
            contestant["share_basis_points"] = json!((votes * 10_000 + whole / 2) / whole);
        }
    });
    let village =
        Tampered::json(page("3101011001"), |page| page["children"][0]["totals"]["invalid"] = json!(5));
    let report = results(text(version), &[]).await.expect_code(FAILED_CHECK).json();
    let fields = |one: &Value| {
        json!(["contest", "region", "field", "published", "recounted"].map(|field| &one[field]))
    };
    let differences: Vec<_> = report["differences"].as_array().unwrap().iter().map(fields).collect();
    let expected = [
        json!([CONTEST, "3101011001001", "invalid", 5, 4]),
        json!([CONTEST, "0", "votes.100026", votes + 1_000, votes]),
    ];
    assert_eq!(differences, expected);
    drop(village);

    // Verification also fails if a page claims an earlier or later log index.
    let earlier = Tampered::json(page("0"), |page| page["as_of"]["index"] = json!(0));
    results(text(version), &[]).await.expect_code(FAILED_CHECK);
    drop(earlier);
    let _later = Tampered::json(page("0"), |page| page["as_of"]["index"] = json!(u64::MAX));
    assert_eq!(results(text(version), &[]).await.expect_code(4).json()["uncovered"], 1);
}

async fn proofs_verify_as_people_save_them(cluster: &Cluster, keys: &Path, station: &str) {
    let file = cluster.folder().join("bukti.txt");
    let check = async |more: &[&str]| rakit(["verify", "receipt", text(&file)].iter().chain(more)).await;
    let trusted = ["--json", "--keys", text(keys)];
    for (path, pointer, value) in [
        (format!("/log/receipts/{CONTEST}/{station}/2"), "/entry/revision", json!(2)),
        (format!("/log/totals/{CONTEST}/{station}"), "/station/votes", json!([91, 50, 30])),
    ] {
        let proof = cluster.public(0, &path).await.expect_status(200).text;
        write_file(&file, &proof);
        let proven = check(&trusted).await.expect_code(0).json();
        assert_eq!((&proven["proven"], proven.pointer(pointer)), (&json!(true), Some(&value)), "{proven}");
        let unchecked = check(&[]).await.expect_code(INCONCLUSIVE).stdout;
        assert!(unchecked.contains("SIGNATURES NOT CHECKED") && !unchecked.contains("PROVEN"), "{unchecked}");

        let notepad = format!("\u{feff}{}\r\n", proof.replace('\n', "\r\n"));
        let utf16: Vec<u8> = notepad.encode_utf16().flat_map(u16::to_le_bytes).collect();
        for saved in [notepad.into_bytes(), utf16, proof.trim_end().into()] {
            let _saved = Tampered::bytes(file.clone(), |bytes| *bytes = saved);
            assert_eq!(check(&trusted).await.expect_code(0).json(), proven);
        }
        let line =
            proof.lines().rfind(|line| line.starts_with("extra ") || line.starts_with("table ")).unwrap();
        let other = if &line[60..61] == "A" { "B" } else { "A" };
        let forged = proof.replace(line, &[&line[..60], other, &line[61..]].concat());
        for changed in [forged, proof.replace("\ntime ", "\ntime 1"), proof[..100].to_owned()] {
            write_file(&file, &changed);
            assert!(check(&trusted).await.expect_code(FAILED_CHECK).stderr.contains("NOT proven"));
        }
    }
    write_file(&file, "<html>\n");
    check(&[]).await.expect_code(2);
}

#[tokio::test]
async fn verifier_recounts_national_party_totals_from_constituencies() {
    let cluster = elections::counted().await;
    cluster.signed_by_all(3).await;
    let live = results(&cluster.nodes()[1].public, &[]).await.expect_code(INCONCLUSIVE).json();
    assert_eq!((&live["forms"], &live["unpublished"]), (&json!(3), &json!([])));
    let version = publish(&cluster, &cluster.folder().join("site")).await;
    results(text(&version), &[]).await.expect_code(INCONCLUSIVE);
    let nation = version.join("api/v1/results/pdpr/0/index.json");
    let _changed = Tampered::json(nation, |page| page["totals"]["votes"]["3"] = json!(16));
    let words = rakit(["verify", "results", text(&version)]).await.expect_code(FAILED_CHECK).stdout;
    assert!(words.contains("pdpr, region 0, votes.3: published 16, recounted 15"), "{words}");
}

#[tokio::test]
async fn ending_a_rehearsal_replaces_the_published_log() {
    let cluster = Cluster::single_with_register().await;
    let (stations, dir) = (stations(), cluster.folder().join("site"));
    cluster.rakit_json(&["rehearsal", "begin", "--reason", "gladi"]).await.expect_code(0);
    write(&cluster.admin(0).await, &stations[..3], 0).await;
    totals_of(&cluster, 3).await;
    publish(&cluster, &dir).await;
    let rehearsed = results(text(&dir), &[]).await.expect_code(INCONCLUSIVE).json();
    assert_eq!(rehearsed["rehearsal"], true);

    cluster.rakit_json(&["rehearsal", "end", "--yes", "--reason", "selesai"]).await.expect_code(0);
    // Write three forms, as during the rehearsal above. Each new log tile then reuses the path of a tile from the
    // rehearsal.
    write(&cluster.admin(0).await, &stations[10..13], 0).await;
    tests::wait::until("totals of the real count", async || {
        let note = cluster.public(0, "/log/totals").await.text;
        (!note.contains("rehearsal") && note.lines().nth(1)? == "3").then_some(())
    })
    .await;
    publish(&cluster, &dir).await;
    let real = results(text(&dir), &[]).await.expect_code(INCONCLUSIVE).json();
    assert_eq!((&real["rehearsal"], &real["size"]), (&json!(false), &json!(3)));
}
