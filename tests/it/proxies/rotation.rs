//! Behind `haproxy`, an officer's write succeeds with at most one retry while a node is drained, partitioned or
//! removed.

use std::cell::{Cell, RefCell};
use std::time::Duration;

use futures_util::future::join_all;
use kit::country::stations;
use kit::form;
use serde_json::json;
use tests::client::{self, Officer, send};
use tests::cluster::Cluster;
use tests::wait;
use tokio::net::{TcpListener, TcpStream};
use tokio::task::{JoinHandle, JoinSet};
use tokio::time::{MissedTickBehavior, interval};
use uuid::Uuid;

use super::haproxy::start;
use super::{nodes, page};

const OFFICERS: usize = 6;
const STATIONS_EACH: usize = 40;
/// Position in the cluster's list of the node that is taken out of service. `NUMBER` is that node's ID.
const NODE: usize = 2;
const NUMBER: &str = "3";

/// For each officer, the node that answered their last form. The entry is empty until their first form is answered.
type Served = RefCell<[String; OFFICERS]>;

/// Relays peers' connections to a node. Aborting the returned task cuts the node off from its leader.
async fn relay(from: String, to: String) -> JoinHandle<()> {
    let listener = TcpListener::bind(from).await.unwrap();
    tokio::spawn(async move {
        let mut connections = JoinSet::new();
        while let Ok((mut peer, _)) = listener.accept().await {
            let Ok(mut node) = TcpStream::connect(&to).await else { continue };
            peer.set_nodelay(true).and(node.set_nodelay(true)).unwrap();
            connections.spawn(async move { tokio::io::copy_bidirectional(&mut peer, &mut node).await });
        }
    })
}

/// Writes forms on one connection until `done`. While `roaming` is set, reconnects until it reaches node `NUMBER`.
async fn write(
    place: usize,
    officer: impl Fn() -> Officer,
    served: &Served,
    [roaming, done]: [&Cell<bool>; 2],
) {
    let (stations, mut phone, mut ticks) = (stations(), officer(), interval(Duration::from_millis(200)));
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    for turn in (0..).take_while(|_| !done.get()) {
        if roaming.get() && served.borrow()[place] != NUMBER {
            phone = officer();
        }
        let (station, revision) =
            (&stations[turn % STATIONS_EACH * OFFICERS + place], (turn / STATIONS_EACH) as u64);
        let body =
            json!({"form": form::of_votes([30, 20, 10], u32::try_from(revision).unwrap()), "reason": "uji"});
        let (key, mut failures) = (Uuid::new_v4(), Vec::new());
        let answer = loop {
            ticks.tick().await;
            match send(phone.put_request(station, revision, key, &body)).await {
                Ok(answer) if answer.status < 300 => break answer,
                failure => {
                    // Honour `Retry-After`, as the entry app does.
                    let asked =
                        failure.as_ref().ok().and_then(|answer| answer.header("retry-after").parse().ok());
                    ticks.reset_after(Duration::from_secs(asked.unwrap_or(0)));
                    failures.push(failure);
                }
            }
            assert!(failures.len() < 2, "{failures:?}");
        };
        answer.header("rakit-node").clone_into(&mut served.borrow_mut()[place]);
    }
}

async fn node_command(cluster: &Cluster, words: &[&str]) {
    cluster.rakit(&[&["node"], words].concat()).await.expect_code(0);
}

#[tokio::test]
#[ignore = "needs HAProxy and the whole machine"]
async fn writes_need_at_most_one_retry_when_a_node_leaves_the_proxy_pool() {
    let cluster = nodes().await;
    cluster.terminate(NODE).await;
    let hidden = format!("127.0.0.1:{}", kit::ports::free(1).unwrap());
    let mut node = cluster.nodes()[NODE].clone();
    node.environment.push(("RAKIT_LISTENERS_PEER_ADDRESS".to_owned(), hidden.clone()));
    let (_process, link) = (node.start().unwrap(), relay(cluster.peer_address(NODE), hidden.clone()).await);
    let (proxy, admin) = (start(&cluster).await, cluster.admin(0).await);
    let authority = std::fs::read(cluster.authority_path()).unwrap();
    let officer = || admin.over(client::trusting(&authority)).at(&proxy.officers());
    let (served, roaming, done) = (Served::default(), Cell::new(false), Cell::new(false));
    let until_used = async |is_used: bool| {
        roaming.set(is_used);
        let used = || served.borrow().iter().any(|node| node == NUMBER);
        wait::until_true(&format!("node {NUMBER} in use: {is_used}"), async || used() == is_used).await;
        roaming.set(false);
    };
    let operator = async {
        until_used(true).await;
        node_command(&cluster, &["drain", NUMBER]).await;
        until_used(false).await;
        node_command(&cluster, &["resume", NUMBER]).await;

        until_used(true).await;
        // Make node 1 the leader before cutting off node 3. Aborting the TCP relay cuts only node 3's inbound
        // connections, which would not isolate it if it were the leader.
        node_command(&cluster, &["transfer", "1"]).await;
        link.abort();
        drop(link.await);
        until_used(false).await;
        assert_eq!(cluster.public(NODE, "/readyz").await.status, 200, "old pages stay");
        let _link = relay(cluster.peer_address(NODE), hidden).await;

        until_used(true).await;
        node_command(&cluster, &["remove", NUMBER, "--force", "--name", "rakit"]).await;
        until_used(false).await;
        for path in ["/readyz", &page()] {
            wait::until_true(path, async || cluster.public(NODE, path).await.status == 503).await;
        }
        done.set(true);
    };
    tokio::join!(
        operator,
        join_all((0..OFFICERS).map(|place| write(place, officer, &served, [&roaming, &done])))
    );
}
