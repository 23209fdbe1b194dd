//! After a restart of all nodes, data and idempotency keys are intact.

use std::time::Duration;

use kit::country::{CONTEST, stations};
use kit::form;
use serde_json::json;
use tests::client::send_write;
use tests::cluster::Cluster;
use tokio::io::AsyncReadExt as _;
use uuid::Uuid;

#[tokio::test]
async fn data_and_idempotency_keys_survive_killing_all_nodes() {
    let (mut cluster, officer) = Cluster::with_admin().await;
    let mut keys = Vec::new();
    let mut index = 0;
    for station in stations().iter().take(20) {
        let key = Uuid::new_v4();
        let body = form::body(&form::of_votes([30, 20, 10], 1));
        let stored = send_write(officer.put_request(station, 0, key, &body)).await.expect_status(201);
        index = stored.index();
        keys.push((station.clone(), key, stored.json()));
    }
    let before = cluster.everywhere(&format!("/api/v1/results/{CONTEST}/0"), index).await;
    let (hash_index, _) = cluster.equal_state().await;

    cluster.kill_all().await;
    for node in 0..3 {
        cluster.start(node);
    }
    cluster.all_ready().await;

    let after = cluster.everywhere(&format!("/api/v1/results/{CONTEST}/0"), index).await;
    for (before, after) in before.iter().zip(&after) {
        for part in ["totals", "progress", "as_of", "children"] {
            assert_eq!(before[part], after[part]);
        }
        assert_eq!(after["totals"]["votes"]["100025"], json!(600), "{after}");
    }
    // A restart changes the state hash, because the new term's entries can advance log time. So compare the nodes'
    // hashes with each other, not with the hash from before the restart.
    let (index_now, _) = cluster.equal_state().await;
    assert!(index_now >= hash_index);

    // The session token and the idempotency keys survive the restart.
    for (station, key, stored) in keys {
        let body = form::body(&form::of_votes([30, 20, 10], 1));
        let again =
            send_write(officer.at(&cluster.nodes()[2].officer).put_request(&station, 0, key, &body)).await;
        let again = again.expect_status(201);
        assert_eq!(again.header("idempotent-replay"), "true", "{again:?}");
        assert_eq!(again.json()["receipt"]["index"], stored["receipt"]["index"]);
    }
}

/// Keeps an idle connection open. Reconnects whenever the node closes it, up to ten times a second.
async fn stranger(address: String) {
    let mut pace = tokio::time::interval(Duration::from_millis(100));
    pace.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
    loop {
        pace.tick().await;
        if let Ok(mut stream) = tokio::net::TcpStream::connect(&address).await {
            drop(stream.read_u8().await);
        }
    }
}

#[tokio::test]
async fn idle_connections_at_the_peer_listener_do_not_block_a_node() {
    let mut cluster = Cluster::with_register().await;
    let follower = (cluster.leader().await + 1) % 3;
    cluster.kill(follower).await;
    let mut strangers = tokio::task::JoinSet::new();
    for address in (0..3).flat_map(|node| vec![cluster.peer_address(node); 160]) {
        strangers.spawn(stranger(address));
    }
    cluster.restart(follower).await;
    cluster.admin(follower).await.report(&stations()[0], [30, 20, 10], 1).await;
}
