//! The cluster gets, shares and renews its certificate.

use std::os::unix::fs::PermissionsExt as _;

use tests::wait;

use super::machines::Machines;
use crate::joining::join;

#[tokio::test]
#[ignore = "needs root and pebble"]
async fn new_restarted_and_damaged_nodes_have_the_certificate_without_the_authority() {
    let Some(mut machines) = Machines::start(90 * 24 * 60 * 60).await else { return };
    let certificate = machines.serves(0).await;
    assert_eq!(machines.issued(), 1);
    machines.stop_authority();
    let foreign = format!(
        "http://{}:{}/.well-known/acme-challenge/abc",
        machines.address(0).ip(),
        machines.address(0).port() + 1
    );
    tests::client::send(machines.cluster.http().get(foreign)).await.unwrap().expect_status(404);

    let files: Vec<_> = machines.cluster.nodes().iter().map(|node| node.dir.join("data/acme.json")).collect();
    let is_saved =
        async || std::fs::read_to_string(&files[0]).is_ok_and(|text| text.contains("BEGIN CERTIFICATE"));
    wait::until_true("the saved certificate", is_saved).await;
    assert_eq!(std::fs::metadata(&files[0]).unwrap().permissions().mode() & 0o777, 0o600);
    machines.cluster.kill_all().await;
    std::fs::remove_file(&files[1]).unwrap();
    tests::program::write_file(&files[2], "{\"name\":");
    for node in 0..3 {
        machines.start_node(node);
    }
    for node in 0..3 {
        assert_eq!(machines.serves(node).await, certificate);
    }

    let (invitation, mut guest) =
        (machines.cluster.folder().join("invitation.json"), machines.cluster.guest("guest", false));
    let host = machines.cluster.invite(&invitation, &[]).await;
    join(&guest, &invitation, &[]).await.expect_code(0);
    host.guest().await.unwrap();
    guest.program = machines.program();
    guest.environment.extend(machines.settings(3));
    let _guest = guest.start().unwrap();
    assert_eq!(machines.serves(3).await, certificate);
}

#[tokio::test]
#[ignore = "needs root and pebble"]
async fn certificate_is_renewed_while_the_leader_is_down_and_after_the_authority_has_failed() {
    let Some(mut machines) = Machines::start(20).await else { return };
    let (first, old_leader) = (machines.serves(0).await, machines.cluster.leader().await);
    machines.cluster.kill(old_leader).await;
    let leader = machines.cluster.leader().await;
    let follower = 3 - leader - old_leader;
    machines.validate_at(follower);
    for node in [leader, follower] {
        wait::until_true("the renewal", async || machines.serves(node).await != first).await;
    }

    machines.stop_authority();
    machines.start_node(old_leader);
    let has_condition = async |machines: &Machines, node, code: &str| {
        let metrics = machines.cluster.ops(node, "/metrics").await;
        metrics.is_none_or(|metrics| metrics.text.contains(&format!("rakit_condition{{code=\"{code}\"")))
    };
    for code in ["renewal", "no-certificate"] {
        wait::until_true(code, async || has_condition(&machines, follower, code).await).await;
    }
    let health = machines.cluster.rakit(&["health"]).await.expect_code(3);
    assert!((health.stdout + &health.stderr).contains("next attempt at"));

    machines.start_authority().await;
    for node in 0..3 {
        machines.serves(node).await;
        wait::until_true("no condition", async || !has_condition(&machines, node, "renewal").await).await;
    }
}
