//! A node closes its port when browsers are better served by another.

use kit::country::{CONTEST, stations};
use kit::node::{ADMIN, PASSWORD};
use tests::client::{Officer, get_until_ok};
use tests::program::run;
use tokio::process::Command;

use super::machines::Machines;
use super::setting;

const LIFE_S: u64 = 90 * 24 * 60 * 60;

/// The state and text of the check `address` of `rakit ready`.
async fn address_check(machines: &Machines) -> String {
    let mut ready = Command::new(machines.program());
    ready
        .args(["--json", "ready", "--cluster"])
        .arg(machines.cluster.file_path())
        .env("SSL_CERT_FILE", machines.root());
    run(&mut ready).await.json()["checks"][0].to_string()
}

#[tokio::test]
#[ignore = "needs root and pebble"]
async fn drained_or_dead_node_refuses_connections_and_ready_names_its_address() {
    let Some(machines) = Machines::start(LIFE_S).await else { return };
    let stations = stations();
    let check = address_check(&machines).await;
    assert!(check.contains(r#""state":"ok""#), "{check}");
    let officer = Officer::login(&machines.client(&[0, 1, 2]), &machines.url, ADMIN, PASSWORD).await;
    let node = async || officer.get("/api/v1/me").await.expect_status(200).header("rakit-node").to_owned();
    assert_eq!(node().await, "1");

    machines.cluster.rakit(&["node", "drain", "1"]).await.expect_code(0);
    machines.refuses(0).await;
    officer.report(&stations[0], [41, 20, 10], 1).await;
    assert_eq!(node().await, "2", "the open connection was closed");
    machines.cluster.rakit(&["node", "resume", "1"]).await.expect_code(0);
    machines.serves(0).await;

    machines.cluster.kill(1).await;
    machines.cluster.leader().await;
    officer.over(machines.client(&[1, 2, 0])).report(&stations[1], [41, 20, 10], 1).await;
    let check = address_check(&machines).await;
    assert!(
        check.contains(r#""state":"warning""#) && check.contains(&machines.address(1).ip().to_string()),
        "{check}"
    );
}

#[tokio::test]
#[ignore = "needs root and pebble"]
async fn node_without_peers_serves_old_results_only_while_no_other_address_is_ready() {
    let Some(mut machines) = Machines::start(LIFE_S).await else { return };
    machines.cluster.equal_state().await;
    machines.cluster.terminate(0).await;
    machines.cluster.kill_all().await;
    // The node listens at another address, and looks for its peers at a closed port.
    let nowhere = format!("127.0.0.9:{}", machines.address(0).port());
    let overrides = setting("LISTENERS_PEER_OVERRIDES", format!("2={nowhere},3={nowhere}"));
    let elsewhere = machines.cluster.peer_address(0).replace("127.0.0.1", "127.0.0.8");
    machines.cluster.set(0, [overrides, setting("LISTENERS_PEER_ADDRESS", elsewhere)]);
    machines.start_node(0);
    let page = format!("{}/{CONTEST}/0", machines.url);
    get_until_ok(&machines.client(&[0]), &page).await;

    machines.start_node(1);
    machines.start_node(2);
    machines.refuses(0).await;
    let officer = Officer::login(&machines.client(&[0, 1, 2]), &machines.url, ADMIN, PASSWORD).await;
    officer.report(&stations()[0], [41, 20, 10], 1).await;

    machines.cluster.kill(1).await;
    machines.cluster.kill(2).await;
    get_until_ok(&machines.client(&[0]), &page).await;
}
