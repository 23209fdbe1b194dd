//! Follows `docs/operating/new-addresses.md`: all nodes return with their disks, at other peer addresses.

use std::fs;

use kit::country::stations;
use tests::cluster::Cluster;
use tests::files::text;
use tests::program::{rakit, write_file};

use super::{LEAP, report, shown};

#[tokio::test]
async fn cluster_returns_in_its_epoch_after_all_peer_addresses_change() {
    let mut cluster = Cluster::with_register().await;
    let mut receipts = vec![report(&cluster.admin(0).await, &stations()[0]).await];
    cluster.kill_all().await;
    let data: Vec<_> = cluster.nodes().iter().map(|node| node.dir.join("data")).collect();
    let plan =
        rakit(["recover", "plan", text(&data[0]), text(&data[1]), text(&data[2])]).await.expect_code(5);
    assert!(plan.stderr.contains("new-addresses.md"), "{plan:?}");

    // Each node gets the address of the next, so every stored address leads to a wrong node.
    let addresses: Vec<String> = (0..3).map(|node| cluster.peer_address((node + 1) % 3)).collect();
    let overrides = format!("overrides = '1={},2={},3={}'\n", addresses[0], addresses[1], addresses[2]);
    for (node, address) in addresses.iter().enumerate() {
        let file = cluster.nodes()[node].settings();
        let moved = fs::read_to_string(&file).unwrap().replace(&cluster.peer_address(node), address);
        write_file(&file, &moved.replace("advertised = ", &format!("{overrides}advertised = ")));
        cluster.start(node);
    }
    cluster.all_ready().await;
    for (id, address) in ["1", "2", "3"].into_iter().zip(&addresses) {
        cluster.rakit(&["node", "move", id, "--peer", address]).await.expect_code(0);
    }
    cluster.equal_state().await;

    cluster.kill_all().await;
    for node in 0..3 {
        let file = cluster.nodes()[node].settings();
        write_file(&file, &fs::read_to_string(&file).unwrap().replace(&overrides, ""));
        cluster.start(node);
    }
    cluster.all_ready().await;
    receipts.push(report(&cluster.admin(0).await, &stations()[1]).await);
    assert!(receipts[1].1 < LEAP, "{receipts:?}");
    cluster.equal_state().await;
    assert_eq!(shown(cluster.http(), &cluster.nodes()[2].public, &receipts).await.len(), 2);
}
