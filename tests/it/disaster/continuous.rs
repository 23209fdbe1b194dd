//! Tests `rakit backup follow`, and restores to a point in its log.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use kit::command::CommandOutput;
use kit::country::{VILLAGES, stations};
use kit::form;
use rustix::process::Signal;
use serde_json::{Value, json};
use tests::client::{self, Officer, batch_item};
use tests::cluster::{Cluster, serve};
use tests::files::{files_below, text};
use tests::follower::Follower;
use tests::program::{path_of, rakit, write_file};
use tests::random::Random;
use tests::wait;

use super::backups::recover_last_node;
use super::{LEAP, flip, report, shown, up_to, verify};

const SEED: u64 = 0x5eed_2029;

/// Restores one node into a new directory beside the backups.
pub(super) async fn restore(dir: &Path, flags: &[&str]) -> CommandOutput {
    let target = dir.with_file_name(format!("restored-{}", uuid::Uuid::new_v4()));
    let port = kit::ports::free(1).unwrap().to_string();
    let words = ["restore", text(dir), "--cluster-dir", text(&target), "--nodes", "1", "--base-port", &port];
    let restored = rakit([&words[..], &["--json"], flags].concat()).await;
    assert_eq!(target.exists(), restored.done(), "{restored:?}");
    restored
}

async fn restore_at(dir: &Path, index: u64) -> CommandOutput {
    restore(dir, &["--index", &index.to_string()]).await
}

/// A node's index and state hash, once it has applied `index`.
async fn state(cluster: &Cluster, node: usize, index: u64) -> (u64, Value) {
    wait::until("the node to apply the form", async || {
        let mut state = cluster.ops(node, "/api/v1/state-hash").await?.json();
        Some((state["index"].as_u64().filter(|applied| *applied >= index)?, state["hash"].take()))
    })
    .await
}

/// Reports a form, and repeats it with the same key while the cluster has no leader. Returns its index.
async fn report_until_accepted(officer: &Officer, station: &str) -> u64 {
    let key = uuid::Uuid::new_v4();
    let body = form::body(&form::of_votes([30, 20, 10], 1));
    wait::until("an accepted form", async || {
        let answer = client::send(officer.put_request(station, 0, key, &body)).await.ok()?;
        answer.json()["receipt"]["index"].as_u64()
    })
    .await
}

pub(super) async fn follow(cluster: &Cluster) -> (PathBuf, Follower) {
    let dir = cluster.folder().join("backups");
    let follower = Follower::start(cluster, text(&dir), &[]);
    follower.follows().await;
    (dir, follower)
}

async fn prune_to_one(dir: &Path) -> Value {
    // The follower may still hold the directory for its own full backup.
    wait::until("a prune", async || {
        Some(rakit(["backup", "prune", text(dir), "--keep", "1", "--json"]).await).filter(CommandOutput::done)
    })
    .await
    .json()
}

#[tokio::test]
async fn restore_has_the_clusters_hash_at_random_indexes_across_failover_and_kill() {
    let mut cluster = Cluster::with_register().await;
    let (dir, mut follower) = follow(&cluster).await;
    let second = Follower::start(&cluster, text(&dir), &[]);
    second.prints("another `rakit backup follow`").await;
    assert_eq!(second.ends().await, Some(4));

    let mut node = 0;
    let mut officer = cluster.admin(node).await;
    let mut receipts = Vec::new();
    let mut hashes = BTreeMap::new();
    for (number, station) in stations().iter().take(60).enumerate() {
        match number {
            // Whichever node serves the log and whichever leads, it is killed once.
            10 | 20 | 30 => {
                cluster.all_ready().await;
                cluster.kill(node).await;
                node = (node + 1) % 3;
                officer = officer.at(&cluster.nodes()[node].officer);
            }
            15 | 25 | 35 => {
                follower.stores(hashes.last_key_value().map_or(0, |(index, _)| *index)).await;
                cluster.restart((node + 2) % 3).await;
            }
            40 => {
                follower.stop(Signal::KILL).await;
                report_until_accepted(&officer, &stations()[100]).await;
                cluster.rakit(&["backup", text(&dir)]).await.expect_code(0);
                follower = Follower::start(&cluster, text(&dir), &[]);
            }
            _ => {}
        }
        let receipt = (station.clone(), report_until_accepted(&officer, station).await);
        hashes.extend([state(&cluster, node, receipt.1).await]);
        receipts.push(receipt);
    }
    let hashes = Vec::from_iter(hashes);
    let listed = follower.stores(hashes[hashes.len() - 1].0).await;
    assert_eq!([&listed["log"][0]["gaps"], &listed["log"][0]["faults"]], [&json!([]); 2], "{listed}");
    cluster.kill_all().await;
    assert_eq!(follower.stop(Signal::TERM).await, Some(0));

    let verified = verify(&dir).await.expect_code(0).json();
    assert!(verified["forms"] == 61 && verified["hashes_checked"].as_u64() > Some(0), "{verified}");
    let newest = restore(&dir, &[]).await.expect_code(0).json();
    for key in ["index", "forms", "state_hash", "content_hash"] {
        assert_eq!(newest[key], verified[key], "{key}");
    }
    let (mut random, mut left) = (Random(SEED), hashes.clone());
    for _ in 0..20 {
        let (index, hash) = left.swap_remove(random.below(left.len()));
        let made = restore_at(&dir, index).await.expect_code(0).json();
        assert_eq!([&made["index"], &made["state_hash"]], [&json!(index), &hash], "seed {SEED}");
    }
    for flags in [["--index", "1"], ["--index", "999999"], ["--time", "2999-01-01 07:00 WIB"]] {
        restore(&dir, &flags).await.expect_code(5);
    }
    restore(&dir, &["--time", "2029-02-14 19:30"]).await.expect_code(2);
    let full = restore(&dir, &["--id", listed["backups"][0]["backup"].as_str().unwrap()]).await;
    assert_eq!(full.expect_code(0).json()["forms"], 0);

    // Entry 29 is the last before a node is killed, so the next form has a later time.
    let (index, hash) = &hashes[29];
    let at_index = restore_at(&dir, *index).await.expect_code(0).json();
    let by_time =
        restore(&dir, &["--time", at_index["log_time"].as_str().unwrap()]).await.expect_code(0).json();
    assert_eq!([&by_time["log_time"], &by_time["forms"]], [&at_index["log_time"], &json!(30)]);
    let nodes = kit::node::parse(&path_of("rakit"), &at_index.to_string()).unwrap();
    let _process = serve(&nodes).await;
    let http = client::trusting(&fs::read(nodes[0].dir.with_file_name("ca/ca.pem")).unwrap());
    assert_eq!(shown(&http, &nodes[0].public, &receipts).await, up_to(&receipts, *index));
    let epochs =
        client::send(http.get(format!("{}/api/v1/cluster/epochs", nodes[0].ops))).await.unwrap().json();
    let epoch = &epochs["epochs"][0];
    assert_eq!([&epoch["from_index"], &epoch["from_hash"]], [&json!(index), hash]);
    assert_eq!(epoch["dropped_through"], newest["index"]);
    // The session was opened after the full backup, so only the log has it.
    let (_, index) = report(&officer.over(http.clone()).at(&nodes[0].officer), &receipts[30].0).await;
    assert!(index > LEAP);
    wait::signed_note(&http, &format!("{}/log/checkpoint", nodes[0].public), 1, None).await;

    // The restored cluster goes on in the same directory. Any other cluster is refused.
    let taken = rakit(["backup", text(&dir), "--ops", &nodes[0].ops]).await.expect_code(0);
    assert!(taken.stderr.contains(&format!("entries after index {}", at_index["index"])), "{taken:?}");
    assert_eq!(verify(&dir).await.expect_code(0).json()["forms"], 31);
    let other = Cluster::single().await;
    let refused =
        rakit(["backup", "follow", text(&dir), "--ops", &other.nodes()[0].ops]).await.expect_code(5);
    assert!(refused.stderr.contains("holds backups of cluster"), "{refused:?}");
}

#[tokio::test]
async fn purged_log_leads_to_a_new_full_backup_and_a_stated_gap() {
    let cluster =
        Cluster::alone(&std::env::temp_dir(), vec![("RAKIT_LOG_ENTRIES_KEPT".into(), "1".into())]).await;
    cluster.load(&VILLAGES).await;
    let (dir, follower) = follow(&cluster).await;
    let officer = cluster.admin(0).await;
    let (_, before) = report(&officer, &stations()[0]).await;
    follower.stores(before).await;
    follower.stop(Signal::KILL).await;
    let (_, lost) = report(&officer, &stations()[1]).await;
    officer.report_each(&stations()[2..6]).await;
    let snapshot = cluster.http().post(format!("{}/api/v1/cluster/snapshot", cluster.nodes()[0].ops));
    client::send(snapshot).await.unwrap().expect_status(200);
    wait::until("the purge", async || {
        (cluster.metric(0, "rakit_raft_purged_index").await? > f64::from(u32::try_from(lost).unwrap()))
            .then_some(())
    })
    .await;

    let (_, follower) = follow(&cluster).await;
    follower.prints("\"gap\"").await;
    let (_, after) = report(&officer, &stations()[6]).await;
    let listed = follower.stores(after).await;
    let gap = &listed["log"][0]["gaps"][0];
    assert!(gap["first"].as_u64() > Some(before) && gap["last"] == listed["backups"][1]["index"], "{listed}");
    let verified = verify(&dir).await.expect_code(0).json();
    assert!(verified["forms"] == 7 && verified["log"][0]["gaps"][0] == *gap, "{verified}");
    assert_eq!(restore_at(&dir, before).await.expect_code(0).json()["forms"], 1);
    let refused = restore_at(&dir, lost).await.expect_code(5);
    assert!(refused.stderr.contains("the cluster purged entries"), "{refused:?}");

    assert_eq!(prune_to_one(&dir).await["log_files"], 2, "the entries before the gap, and the gap");
    let verified = verify(&dir).await.expect_code(0).json();
    assert!(verified["forms"] == 7 && verified["log"][0]["gaps"] == json!([]), "{verified}");
    restore_at(&dir, before).await.expect_code(5);
}

/// Writes corrections with long reasons until the follower has sealed two more files. Returns the last index.
async fn fill_log(officer: &Officer, revisions: std::ops::Range<u32>) -> u64 {
    for revision in revisions {
        let item = |station: &String| {
            let mut item = batch_item(station, &form::of_votes([100, 40 + revision % 2, 10], 1));
            item["if_revision"] = revision.into();
            item["reason"] = "x".repeat(1_900).into();
            item
        };
        let items: Vec<Value> = stations().iter().take(100).map(item).collect();
        let answer = officer.post("/api/v1/batches", &json!({"items": items})).await.json();
        assert!(answer["results"][99]["status"].as_u64().is_some_and(|status| status < 300), "{answer}");
    }
    officer.get("/api/v1/status").await.json()["index"].as_u64().unwrap()
}

#[tokio::test]
async fn damaged_or_missing_log_file_is_named_and_fetched_again() {
    let cluster = Cluster::single_with_register().await;
    let (dir, mut follower) = follow(&cluster).await;
    let officer = cluster.admin(0).await;
    // Each call writes more than one file takes.
    for revisions in [0..7, 7..14, 14..21] {
        follower.stores(fill_log(&officer, revisions).await).await;
    }
    let sealed = || {
        let mut files = files_below(&dir.join("log"));
        files.retain(|file| file.extension().is_some_and(|end| end == "log"));
        files
    };
    for (station, is_missing) in [(110, false), (111, true)] {
        let (_, last) = report(&officer, &stations()[station]).await;
        follower.stores(last).await;
        follower.stop(Signal::KILL).await;
        let file = sealed().remove(0);
        let name = file.file_name().unwrap().to_str().unwrap();
        let before = name[..20].parse::<u64>().unwrap() - 1;
        if is_missing {
            fs::remove_file(&file).unwrap();
            // A file that was fetched again begins at the same entry.
            sealed()
                .iter()
                .filter(|other| text(other).contains(&name[..21]))
                .for_each(|other| fs::remove_file(other).unwrap());
        } else {
            flip(&file);
        }
        for refused in [verify(&dir).await, restore(&dir, &[]).await] {
            let named = if is_missing { "are missing" } else { name };
            assert!(refused.code == 1 && refused.stderr.contains(named), "{refused:?}");
            assert!(refused.stderr.contains(&format!("--index {before}")), "{refused:?}");
        }
        restore_at(&dir, before).await.expect_code(0);
        follower = Follower::start(&cluster, text(&dir), &[]);
        follower.prints("fetching the entries again").await;
        follower.stores(report(&officer, &stations()[station + 10]).await.1).await;
        assert!(verify(&dir).await.expect_code(0).json()["index"].as_u64() > Some(last));
    }

    // After a later full backup, the damage costs only the points before it.
    cluster.rakit(&["backup", text(&dir)]).await.expect_code(0);
    for file in sealed() {
        flip(&file);
    }
    follower.stop(Signal::KILL).await;
    let refused = verify(&dir).await.expect_code(1);
    assert!(refused.stderr.contains("the newest state is whole"), "{refused:?}");
    assert_eq!(restore(&dir, &[]).await.expect_code(0).json()["forms"], 104);
    prune_to_one(&dir).await;
    verify(&dir).await.expect_code(0);
}

#[tokio::test]
async fn follower_continues_after_a_recovery_and_old_epoch_stays_restorable() {
    let cluster = Cluster::with_register().await;
    let (dir, follower) = follow(&cluster).await;
    let officer = cluster.admin(0).await;
    cluster.equal_state().await;
    follower.stop(Signal::KILL).await;
    cluster.kill(2).await;
    report_until_accepted(&officer, &stations()[0]).await;
    let (_, lost) = report(&officer, &stations()[1]).await;
    let (lost, hash) = state(&cluster, 0, lost).await;
    // A follower that starts after the loss of the majority still gets these forms.
    cluster.kill(1).await;
    wait::until("a node without a leader", async || {
        (cluster.metric(0, "rakit_leader_age_seconds").await? > 2.0).then_some(())
    })
    .await;
    let follower = Follower::start(&cluster, text(&dir), &[]);
    follower.stores(lost).await;
    cluster.kill_all().await;
    let _recovered = recover_last_node(&cluster).await;
    follower.prints("\"epoch\":2").await;
    let (_, index) = report(&officer.at(&cluster.nodes()[2].officer), &stations()[2]).await;
    follower.stores(index).await;
    let newest = restore(&dir, &[]).await.expect_code(0).json();
    assert_eq!([&newest["epoch"], &newest["forms"]], [3, 1], "{newest}");

    prune_to_one(&dir).await;
    let old = restore_at(&dir, lost).await.expect_code(0).json();
    assert_eq!([&old["epoch"], &old["state_hash"]], [&json!(3), &hash], "{old}");
    let nodes = kit::node::parse(&path_of("rakit"), &old.to_string()).unwrap();
    let _process = serve(&nodes).await;
    let http = client::trusting(&fs::read(nodes[0].dir.with_file_name("ca/ca.pem")).unwrap());
    let (_, index) = report(&officer.over(http.clone()).at(&nodes[0].officer), &stations()[2]).await;
    assert!(index > 2 * LEAP, "a receipt of epoch 2 may have index {index}");
    wait::signed_note(&http, &format!("{}/log/checkpoint", nodes[0].public), 1, None).await;
}

#[tokio::test]
async fn follower_leaves_an_old_majority_that_is_still_running() {
    let cluster = Cluster::with_register().await;
    let (dir, follower) = follow(&cluster).await;
    let officer = cluster.admin(0).await;
    cluster.equal_state().await;
    cluster.kill(2).await;
    // The old nodes would stop if they reached the recovered one.
    let settings = cluster.nodes()[2].settings();
    let address = format!("127.0.0.1:{}", kit::ports::free(1).unwrap());
    write_file(
        &settings,
        &fs::read_to_string(&settings).unwrap().replace(&cluster.peer_address(2), &address),
    );
    let _recovered = recover_last_node(&cluster).await;
    follower.prints("\"epoch\":2").await;
    report_until_accepted(&officer, &stations()[0]).await;
    let index = report_until_accepted(&officer.at(&cluster.nodes()[2].officer), &stations()[1]).await;
    follower.stores(index).await;
    assert_eq!(verify(&dir).await.expect_code(0).json()["epoch"], 2);
}

#[tokio::test]
async fn restore_inside_a_rehearsal_says_so_and_a_later_one_lacks_its_forms() {
    let cluster = Cluster::single_with_register().await;
    let (dir, follower) = follow(&cluster).await;
    cluster.rakit(&["rehearsal", "begin", "--reason", "gladi"]).await.expect_code(0);
    let (_, index) = report(&cluster.admin(0).await, &stations()[0]).await;
    cluster.rakit(&["rehearsal", "end", "--yes", "--reason", "selesai"]).await.expect_code(0);
    follower.stores(cluster.equal_state().await.0).await;
    let inside = restore_at(&dir, index).await.expect_code(0).json();
    assert!(inside["rehearsal"] == true && inside["forms"] == 1, "{inside}");
    let after = restore(&dir, &[]).await.expect_code(0).json();
    assert!(after["rehearsal"] == false && after["forms"] == 0, "{after}");
}
