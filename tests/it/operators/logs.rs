//! Tests the log lines and command output when a peer is lost or a machine is cloned. Also tests a node whose log pipe
//! is full.

use std::fs;
use std::path::PathBuf;
use std::process::Stdio;
use std::time::Duration;

use kit::country::{VILLAGES, stations};
use rustix::fs::statvfs;
use rustix::process::Signal;
use serde_json::json;
use tests::client::{send, trusting};
use tests::cluster::Cluster;
use tests::process::signal;
use tests::program::{rakit, run};
use tests::wait::until;
use tokio::io::{AsyncBufReadExt as _, BufReader};
use tokio::process::Command;

use super::{Workplace, logged};

/// Returns `/dev/shm`. Falls back to the temporary folder if `/dev/shm` is too small for three nodes, as in a
/// container.
fn memory_folder() -> PathBuf {
    let shared = PathBuf::from("/dev/shm");
    let fits = statvfs(&shared).is_ok_and(|space| space.f_bavail * space.f_frsize >= 1 << 30);
    if fits { shared } else { std::env::temp_dir() }
}

#[tokio::test]
#[ignore = "needs the whole machine"]
async fn peer_down_for_a_minute_logs_at_most_ten_lines() {
    // Keep the data in memory, so that the lost peer is the only fault. A shared disk could stall for 400 ms during
    // this one-minute test. The leader would then log warnings, refuse writes and transfer leadership.
    let mut cluster = Cluster::with_settings(&memory_folder(), 3, Vec::new()).await;
    cluster.load(&VILLAGES).await;
    let leader = cluster.leader().await;
    let (lost, other) = ((leader + 1) % 3, (leader + 2) % 3);
    let logs = [leader, other].map(|node| cluster.nodes()[node].log.clone());
    let officer = cluster.admin(other).await;
    let before = logs.each_ref().map(|log| fs::read_to_string(log).unwrap().len());
    cluster.kill(lost).await;

    // 240 forms at four a second.
    let mut pace = tokio::time::interval(Duration::from_millis(250));
    for station in stations() {
        pace.tick().await;
        officer.report(&station, [30, 20, 10], 1).await;
    }
    let (id, address) = (cluster.nodes()[lost].id, cluster.peer_address(lost));
    for (words, code) in [("health", 3), ("status", 3), ("members", 0)] {
        let shown = cluster.rakit(&[words]).await.expect_code(code).stdout;
        assert!(
            shown.contains(&address) && shown.contains(&format!("rakit node replace {id} NEW")),
            "{shown}"
        );
    }
    cluster.restart(lost).await;
    for (log, before) in logs.iter().zip(before) {
        let written = until("the peer's return", async || {
            Some(fs::read_to_string(log).unwrap().split_off(before))
                .filter(|lines| lines.contains("a peer is back"))
        })
        .await;
        assert!(written.lines().count() <= 10 && !written.contains("openraft"), "{written}");
        let named = format!("peer={id} name=\"node-{id}\" address=\"{address}\"");
        assert_eq!(written.matches(&named).count(), 2, "{written}");
    }
}

#[tokio::test]
async fn cloned_node_exits_and_the_original_keeps_running() {
    let mut cluster = Cluster::empty().await;
    let leader = cluster.leader().await;
    let original = (leader + 1) % 3;
    cluster.equal_state().await;
    cluster.kill(original).await;
    let copy = cluster.folder().join("copy");
    run(Command::new("cp").arg("-a").args([&cluster.nodes()[original].dir, &copy])).await.expect_code(0);
    cluster.restart(original).await;

    let mut words = vec!["serve".to_owned(), format!("--config={}/rakit.toml", copy.display())];
    for (port, listener) in (kit::ports::free(1).unwrap()..).zip(["public", "officer", "peer", "ops"]) {
        words.push(format!("--set=listeners.{listener}.address=127.0.0.1:{port}"));
    }
    let clone = rakit(words).await.expect_code(5);
    assert!(clone.stderr.contains("this machine is a clone"), "{clone:?}");
    let logs = [leader, (leader + 2) % 3].map(|node| cluster.nodes()[node].log.clone());
    tokio::select! {
        _ = logged(&logs[0], "two machines run as node") => {}
        _ = logged(&logs[1], "two machines run as node") => {}
    }
    cluster.ready(original).await;
}

#[tokio::test]
async fn full_log_pipe_blocks_neither_writes_nor_shutdown() {
    let place = Workplace::init(1).await;
    let mut node = place.serving("--set telemetry.filter=debug").stderr(Stdio::piped()).spawn().unwrap();
    let http = trusting(&fs::read(place.path("c/ca/ca.pem")).unwrap());
    let ops = format!("http://127.0.0.1:{}", place.port + 3);
    let get = async |path: &str| send(http.get(format!("{ops}{path}"))).await.ok();
    until("the node", async || get("/readyz").await.filter(|answer| answer.status == 200)).await;

    // Each change of the log filter writes a log line of about a kilobyte.
    let fill = async || {
        let dropped = async || {
            let metrics = get("/metrics").await.unwrap().text;
            metrics
                .lines()
                .find_map(|line| line.strip_prefix("rakit_stderr_dropped_lines_total ")?.parse().ok())
        };
        let before: Option<u64> = dropped().await;
        until("a dropped line", async || {
            for number in 0..500 {
                let filter = json!({"filter": format!("debug,{}{number}=off", "x".repeat(1_000))});
                send(http.put(format!("{ops}/api/v1/log")).json(&filter)).await.unwrap().expect_status(200);
            }
            (dropped().await > before).then_some(())
        })
        .await;
    };
    fill().await;
    let write = http.post(format!("{ops}/api/v1/cluster/node-numbers"));
    send(write).await.unwrap().expect_status(201);
    get("/livez").await.unwrap().expect_status(200);

    let mut lines = BufReader::new(node.stderr.take().unwrap()).lines();
    while !lines.next_line().await.unwrap().unwrap().contains("log lines were dropped") {}
    fill().await;
    signal(node.id().unwrap().try_into().unwrap(), Signal::TERM);
    assert_eq!(until("the node's end", async || node.try_wait().unwrap()).await.code(), Some(0));
}
