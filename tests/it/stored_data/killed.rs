//! Three nodes of each release, killed under load: this build replays their unapplied entries under the old rules.

use std::fs::{self, File};
use std::path::Path;

use kit::node::Node;
use serde_json::Value;
use tests::cluster::serve;
use tests::files::text;
use tests::program::{rakit, require};
use tests::releases::{self, Release};
use tests::{client, wait};
use tokio::process::Command;

use super::{MOMENT, answers_as, node_on, nodes_on, unpack, unpack_part};

const STRACE: &str = "/usr/bin/strace";

async fn killed_nodes(release: &Release, folder: &Path) -> (Vec<Node>, Value) {
    let recorded = unpack_part(release, "killed", folder).await;
    let stored = recorded["nodes"].as_array().unwrap().iter();
    let stored: Vec<_> = stored.map(|node| (format!("data-{}", node["node"]), node)).collect();
    (nodes_on(folder, &stored).await, recorded)
}

/// Starts the nodes. Each must compute the hashes that the release computed, and the answers must be the recorded ones.
async fn replays(nodes: &[Node], recorded: &Value) {
    let _processes = serve(nodes).await;
    for node in nodes {
        for point in recorded["points"].as_array().into_iter().flatten() {
            let url = format!("{}/api/v1/state-hash?index={}", node.ops, point["index"]);
            let found = client::send(client::trusting(&[]).get(url)).await.unwrap().expect_status(200).json();
            assert_eq!(found["hash"], point["hash"], "{point}");
        }
    }
    answers_as(nodes, recorded, &MOMENT).await;
}

#[tokio::test]
async fn killed_nodes_of_every_release_replay_to_the_recorded_hash() {
    for release in releases::all() {
        let folder = tempfile::tempdir().unwrap();
        let (nodes, recorded) = killed_nodes(&release, folder.path()).await;
        assert!(
            recorded["nodes"][2]["index"].as_u64()
                < recorded["points"].as_array().unwrap().last().unwrap()["index"].as_u64()
        );
        for (node, stored) in nodes.iter().zip(recorded["nodes"].as_array().unwrap()) {
            let found = rakit(["fsck", text(&node.dir.join("data")), "--json"]).await.expect_code(0).json();
            assert_eq!(found["hash"], stored["hash"], "{}: {found}", release.version);
            assert!(found["index"] != found["last_index"], "{}: nothing to replay: {found}", release.version);
        }
        replays(&nodes, &recorded).await;
    }
}

#[tokio::test]
async fn one_killed_node_of_every_release_is_recovered_with_all_its_entries() {
    for release in releases::all() {
        let folder = tempfile::tempdir().unwrap();
        let (nodes, recorded) = killed_nodes(&release, folder.path()).await;
        let (old, settings) = (folder.path().join("old"), nodes[2].settings());
        fs::rename(nodes[2].dir.join("data"), &old).unwrap();
        let words =
            ["recover", "apply", "--from", text(&old), "--config", text(&settings), "--name", "rakit"];
        rakit([&words[..], &["--unreachable", "1", "--unreachable", "2"]].concat()).await.expect_code(0);
        let _process = serve(&nodes[2..]).await;
        answers_as(&nodes[2..], &recorded, &MOMENT).await;
    }
}

/// Starts a node, and kills it at the `step`-th `call` on the log's files. Returns `false` if it served before that.
async fn is_killed_at(node: &Node, call: &str, step: u32) -> bool {
    let mut strace = Command::new(STRACE);
    // With `-D`, the node itself is the child of this process.
    strace.args(["-D", "-o", "/dev/null", "-e", &format!("inject={call}:signal=KILL:when={step}")]);
    for path in ["segments", "segments/unfinished", "segments/log-0000000001", "SYNCED", "log"] {
        strace.arg("-P").arg(node.dir.join("data").join(path));
    }
    let log = node.dir.join("traced.log");
    strace.args(node.command()).envs(node.environment.clone()).stderr(File::create(&log).unwrap());
    let mut child = strace.kill_on_drop(true).spawn().unwrap();
    let ended = wait::until("a kill or a start", async || {
        let serves = fs::read_to_string(&log).unwrap().contains("serving");
        child.try_wait().unwrap().map(Some).or(serves.then_some(None))
    })
    .await;
    child.kill().await.unwrap();
    assert!(ended.is_none_or(|status| status.code().is_none()), "{}", fs::read_to_string(&log).unwrap());
    ended.is_some()
}

/// Kills the stopped node or the three killed ones at a step, and checks their next start. Returns `false` if no node has
/// that step.
async fn survives_kill(release: &Release, is_stopped: bool, call: &str, step: u32) -> bool {
    let folder = tempfile::tempdir().unwrap();
    let (nodes, recorded) = if is_stopped {
        let recorded = unpack(release, folder.path()).await;
        (vec![node_on(folder.path(), &recorded).await], recorded)
    } else {
        killed_nodes(release, folder.path()).await
    };
    let mut is_killed = false;
    for node in &nodes {
        is_killed |= is_killed_at(node, call, step).await;
    }
    if is_killed {
        replays(&nodes, &recorded).await;
    }
    is_killed
}

async fn kill_at_each_step(release: &Release) {
    for is_stopped in [true, false] {
        let mut kills = 0;
        for call in ["fsync", "fdatasync", "/^rename"] {
            let mut step = 1;
            while survives_kill(release, is_stopped, call, step).await {
                step += 1;
                kills += 1;
            }
        }
        assert!(kills >= 7, "{}: only {kills} steps were found", release.version);
    }
}

#[test]
#[ignore = "needs strace"]
fn fixtures_survive_a_kill_at_each_durable_step_of_the_move_to_segments() {
    require(&[STRACE]);
    // The clusters mostly wait for elections, so they run at once. Ports are reserved for a thread.
    std::thread::scope(|scope| {
        for release in releases::all() {
            let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
            scope.spawn(move || runtime.block_on(kill_at_each_step(&release)));
        }
    });
}
