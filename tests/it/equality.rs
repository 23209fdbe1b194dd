//! A state corrupted on disk is detected, reported by every tool and never served (P6 in `docs/start/promises.md`).

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use kit::command::CommandOutput;
use kit::country::stations;
use kit::form;
use serde_json::{Value, json};
use tests::client::batch_item;
use tests::cluster::Cluster;
use tests::files::{files_below, flip_bits};
use tests::program::rakit;
use tests::wait;

/// Number of forms stored before the test corrupts a file. They fill several blocks of that file.
const FORMS: usize = 120;

/// The size and modification time of every file below a directory.
fn files(directory: &Path) -> BTreeMap<PathBuf, (u64, std::time::SystemTime)> {
    let entry = |path: PathBuf| {
        let meta = fs::metadata(&path).unwrap();
        (path, (meta.len(), meta.modified().unwrap()))
    };
    files_below(directory).into_iter().map(entry).collect()
}

/// Flips a bit in a block of stored forms. A node reads the chosen block neither at startup nor when other stations
/// submit forms. Returns the damaged file and the report of `rakit fsck`.
async fn damage(data: &Path) -> (PathBuf, Value) {
    let state = fs::read_to_string(data.join("CURRENT")).unwrap();
    let tables = files(&data.join(state.split(' ').next().unwrap()));
    let tables = tables.into_iter().filter(|(path, _)| path.extension().is_some_and(|kind| kind == "sst"));
    let tables: Vec<_> = tables.map(|(path, (size, _))| (path, size)).collect();
    // Try many offsets, because identical forms compress to a few small blocks.
    let places = |(path, size): &(PathBuf, u64)| {
        let path = path.clone();
        (size / 10..size * 3 / 4).step_by(512).map(move |place| (path.clone(), place))
    };
    for (path, place) in tables.iter().rev().flat_map(places) {
        flip_bits(&path, place, 4);
        let found = fsck(data).await.expect_code(3).json();
        if rows(&found).contains("after row Some(Tally(") {
            return (path, found);
        }
        flip_bits(&path, place, 4);
    }
    panic!("no block of forms in {tables:?}");
}

/// The findings of the `rows` check in a report of `rakit fsck`.
fn rows(report: &Value) -> String {
    let checks = report["checks"].as_array().unwrap();
    checks.iter().find(|check| check["name"] == "rows").unwrap()["findings"].to_string()
}

async fn fsck(data: &Path) -> CommandOutput {
    rakit(["fsck", data.to_str().unwrap(), "--json"]).await
}

async fn state_hash(cluster: &Cluster) -> CommandOutput {
    cluster.rakit_json(&["state-hash", "--all"]).await
}

#[tokio::test]
async fn corrupted_state_is_detected_and_never_served() {
    let mut cluster = Cluster::with_register().await;
    let leader = cluster.leader().await;
    let wrong = (leader + 1) % 3;
    let officer = cluster.admin(leader).await;
    // One entry, so that no flush spreads the forms over several files.
    let form = form::of_votes([30, 20, 10], 1);
    let items: Vec<Value> = stations()[..FORMS].iter().map(|station| batch_item(station, &form)).collect();
    officer.post("/api/v1/batches", &json!({"items": items})).await.expect_status(200);
    let equal = state_hash(&cluster).await.expect_code(0).json();
    assert_eq!((equal["equal"].as_bool(), equal["nodes"].as_array().unwrap().len()), (Some(true), 3));

    let data = cluster.nodes()[wrong].dir.join("data");
    let open = fsck(&data).await.expect_code(5);
    assert!(open.stderr.contains("stop it first"), "{open:?}");
    cluster.terminate(wrong).await;

    let before = files(&data);
    let sound = fsck(&data).await.expect_code(0).json();
    assert_eq!(sound["sound"], true, "{sound}");
    assert_eq!(files(&data), before, "nothing was written");
    let (damaged, found) = damage(&data).await;
    let name = damaged.file_name().unwrap().to_str().unwrap();
    assert!(rows(&found).contains(name), "the file is named: {found}");

    // A node scrubs its data soon after startup. On a bad byte it exits and names the file.
    cluster.start(wrong);
    let log = &cluster.nodes()[wrong].log;
    let line = wait::until("the node to end", async || {
        let text = fs::read_to_string(log).ok()?;
        text.lines().find(|line| line.starts_with("rakit: ")).map(str::to_owned)
    })
    .await;
    assert!(line.contains("damaged") && line.contains(name), "{line}");
    assert!(line.contains("join again under a new number"), "{line}");

    // The other nodes continue, and every tool names the damaged one.
    officer.report(&stations()[FORMS], [1, 2, 3], 0).await;
    let unequal = state_hash(&cluster).await.expect_code(3);
    assert!(unequal.json()["nodes"][wrong]["error"].is_string(), "{unequal:?}");
}
