//! A join can resume after it is killed. The killed attempt leaves no unused member in the cluster.

use std::fs;
use std::path::Path;

use kit::node::Node;
use rustix::process::Signal;
use tests::cluster::Cluster;
use tests::process;
use tokio::time::Instant;

use crate::joining::join;

async fn members(cluster: &Cluster) -> Vec<u64> {
    let status = cluster.ops(cluster.leader().await, "/api/v1/cluster").await.unwrap().json();
    status["nodes"].as_array().unwrap().iter().map(|node| node["id"].as_u64().unwrap()).collect()
}

/// Starts the join and kills it as soon as `file` exists.
async fn killed_at(guest: &Node, invitation: &Path, file: &str) {
    let (mut child, began) = (guest.join(invitation).spawn().unwrap(), Instant::now());
    while !guest.dir.join(file).exists() && child.try_wait().unwrap().is_none() {
        assert!(began.elapsed() < kit::wait::PATIENCE, "{file} does not appear");
        std::thread::yield_now();
    }
    if let Some(pid) = child.id() {
        process::signal(i32::try_from(pid).unwrap(), Signal::KILL);
    }
    child.wait().await.unwrap();
}

#[tokio::test]
async fn node_can_join_after_its_earlier_attempts_were_killed() {
    let cluster = Cluster::empty().await;
    let guest = cluster.guest("guest", false);
    let abandoned = cluster.folder().join("abandoned.json");
    let host = cluster.invite(&abandoned, &[]).await;
    killed_at(&guest, &abandoned, "tls").await;
    assert_eq!(host.guest().await.unwrap(), 4);
    for left in ["tls", "data"] {
        drop(fs::remove_dir_all(guest.dir.join(left)));
    }

    let invitation = cluster.folder().join("invitation.json");
    let host = cluster.invite(&invitation, &[]).await;
    for file in [
        "tls.joining",
        "tls/peer-key.pem",
        "tls/ca.pem",
        "data",
        "data/log",
        "data/IDENTITY",
        "data/joined.json",
    ] {
        killed_at(&guest, &invitation, file).await;
    }
    assert_eq!(join(&guest, &invitation, &["--json"]).await.expect_code(0).json()["id"], 5);
    assert_eq!((host.guest().await.unwrap(), members(&cluster).await), (5, vec![1, 2, 3, 5]));

    let silent = cluster.rakit(&["node", "promote", "5"]).await.expect_code(4);
    assert!(silent.stderr.contains("does not answer at 127.0.0.1:"), "{silent:?}");
    let _process = guest.start().unwrap();
    cluster.rakit(&["node", "promote", "5"]).await.expect_code(0);
    // A node takes entries a moment before it serves.
    tests::wait::until_true("the node to serve", async || !guest.dir.join("data/joined.json").exists()).await;
    assert!(join(&guest, &invitation, &[]).await.expect_code(5).stderr.contains("--again"));
}
