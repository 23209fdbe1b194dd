//! Corrupts, truncates or removes a file at one of three nodes. The node must name the file and the remedy, no node may
//! answer wrongly, and no data may be lost.

use std::fs;
use std::path::{Path, PathBuf};

use kit::country::{CONTEST, stations};
use tests::cluster::Cluster;
use tests::files::{copy_node, write_bytes};
use tests::program::{rakit, write_file};
use tests::wait;

#[derive(Clone, Copy, Debug)]
enum Damage {
    Flip,
    Cut,
    Remove,
}

/// Damage that must stop a node's start: the file, the kind of damage, and text that the error must contain.
const REFUSED: &[(&str, Damage, &str)] = &[
    ("data/FORMAT", Damage::Flip, "FORMAT"),
    ("data/FORMAT", Damage::Remove, "FORMAT"),
    ("data/IDENTITY", Damage::Flip, "IDENTITY"),
    ("data/IDENTITY", Damage::Cut, "IDENTITY"),
    ("data/CURRENT", Damage::Flip, "CURRENT"),
    ("data/CURRENT", Damage::Cut, "CURRENT"),
    ("data/SYNCED", Damage::Remove, "SYNCED"),
    ("data/log/CURRENT", Damage::Flip, "log/CURRENT"),
    ("data/log/CURRENT", Damage::Remove, "log/CURRENT"),
    ("data/log/MANIFEST-", Damage::Flip, "log/MANIFEST-"),
    ("data/log/*.sst", Damage::Flip, ".sst"),
    ("data/log/*.sst", Damage::Cut, ".sst"),
    ("data/segments/log-", Damage::Remove, "segments/"),
    ("data/state-000001/CURRENT", Damage::Flip, "state-000001"),
    ("data/state-000001/MANIFEST-", Damage::Flip, "state-000001/MANIFEST-"),
    ("data/state-000001/*.sst", Damage::Flip, ".sst"),
    ("data/state-000001/*.sst", Damage::Remove, ".sst"),
    ("tls/ca.pem", Damage::Cut, "ca.pem"),
    ("tls/peer.pem", Damage::Flip, "peer.pem"),
    ("tls/peer.pem", Damage::Cut, "peer.pem"),
    ("tls/peer-key.pem", Damage::Cut, "peer-key.pem"),
    ("tls/server.pem", Damage::Flip, "server.pem"),
    ("tls/server.pem", Damage::Cut, "server.pem"),
    ("tls/server-key.pem", Damage::Remove, "server-key.pem"),
];

/// The largest file that matches a pattern: a name, a prefix, or `*.` and an extension.
fn largest_match(directory: &Path, pattern: &str) -> PathBuf {
    let (folder, name) = pattern.rsplit_once('/').unwrap();
    let fits = |found: &str| match name.strip_prefix('*') {
        Some(ending) => found.ends_with(ending),
        None if name.ends_with('-') => found.starts_with(name),
        None => found == name,
    };
    fs::read_dir(directory.join(folder))
        .unwrap()
        .map(|entry| entry.unwrap())
        .filter(|entry| fits(entry.file_name().to_str().unwrap()))
        .max_by_key(|entry| entry.metadata().unwrap().len())
        .unwrap_or_else(|| panic!("no {pattern}"))
        .path()
}

fn damage_file(path: &Path, damage: Damage) {
    let mut bytes = fs::read(path).unwrap();
    let middle = bytes.len() / 2;
    match damage {
        Damage::Flip => bytes[middle] ^= 4,
        Damage::Cut => bytes.truncate(middle),
        Damage::Remove => return fs::remove_file(path).unwrap(),
    }
    write_bytes(path, &bytes);
}

/// Restores the damaged parts of a node from a copy.
fn restore(saved: &Path, node: &Path) {
    for part in ["data", "tls"] {
        fs::remove_dir_all(node.join(part)).unwrap();
    }
    copy_node(saved, node);
}

/// Reports ten votes for the third option at each of these stations. Returns the last log index.
async fn report(cluster: &Cluster, node: usize, places: std::ops::Range<usize>) -> u64 {
    cluster.admin(node).await.report_each(&stations()[places]).await.pop().unwrap().1
}

#[tokio::test]
async fn node_refuses_to_start_and_identifies_the_damaged_file() {
    let mut cluster = Cluster::with_register().await;
    let leader = cluster.leader().await;
    let damaged = (leader + 1) % 3;
    let directory = cluster.nodes()[damaged].dir.clone();
    report(&cluster, leader, 0..10).await;
    // A clean restart flushes the state into SST files.
    cluster.terminate(damaged).await;
    cluster.restart(damaged).await;
    let index = report(&cluster, leader, 10..19).await;
    cluster.everywhere(&format!("/api/v1/results/{CONTEST}/0"), index).await;
    // Without the leader's help, the node can detect a truncated log only through the `SYNCED` file. Wait until that
    // file is updated, which happens at most 20 ms after a flush.
    let mark = || fs::read(directory.join("data/SYNCED")).unwrap();
    let earlier = mark();
    report(&cluster, leader, 19..20).await;
    wait::until_true("a newer mark", async || mark() != earlier).await;
    cluster.kill(damaged).await;
    let saved = cluster.folder().join("saved");
    copy_node(&directory, &saved);

    let command = cluster.nodes()[damaged].command();
    for (pattern, damage, named) in REFUSED {
        let path = largest_match(&directory, pattern);
        damage_file(&path, *damage);
        let ended = rakit(&command[1..]).await;
        let line = ended.stderr.lines().last().unwrap_or_default();
        assert_eq!(ended.code, 5, "{damage:?} of {}: {ended:?}", path.display());
        assert!(line.contains(named), "{damage:?} of {}: {line}", path.display());
        assert!(
            !pattern.starts_with("data/") || line.contains("join again under a new number"),
            "{damage:?} of {}: {line}",
            path.display()
        );
        restore(&saved, &directory);
    }
    // Damage to an unused file is harmless: the node starts with all its data.
    damage_file(&largest_match(&directory, "data/log/OPTIONS-"), Damage::Flip);
    damage_file(&largest_match(&directory, "data/state-000001/OPTIONS-"), Damage::Cut);
    write_file(&directory.join("data/log/IDENTITY"), "another");

    let index = report(&cluster, leader, 20..25).await;
    cluster.restart(damaged).await;
    for answer in cluster.everywhere(&format!("/api/v1/results/{CONTEST}/0"), index).await {
        assert_eq!(answer["totals"]["votes"]["100027"], 25 * 10, "{answer}");
    }
    cluster.equal_state().await;
}

#[tokio::test]
async fn node_restarts_only_if_all_log_segments_are_present() {
    let mut cluster = Cluster::with_register().await;
    let index = report(&cluster, (cluster.leader().await + 1) % 3, 0..20).await;
    cluster.kill_all().await;
    for node in 0..3 {
        cluster.start(node);
    }
    for answer in cluster.everywhere(&format!("/api/v1/results/{CONTEST}/0"), index).await {
        assert_eq!(answer["totals"]["votes"]["100027"], 20 * 10, "{answer}");
    }
    cluster.terminate(0).await;
    let node = &cluster.nodes()[0];
    rakit(["fsck", node.dir.join("data").to_str().unwrap()]).await.expect_code(0);
    damage_file(&largest_match(&node.dir, "data/segments/log-"), Damage::Remove);
    let ended = rakit(&node.command()[1..]).await.expect_code(5);
    assert!(ended.stderr.contains("segments/") && ended.stderr.contains("join again"), "{ended:?}");
}
