//! Nodes join by invitation, become voters, rejoin under a new id, and leave.

use std::path::Path;

use kit::command::CommandOutput;
use kit::country::{CONTEST, stations};
use kit::node::Node;
use tests::client::get_until_ok;
use tests::cluster::Cluster;
use tests::program::run;
use tests::wait;

pub(crate) async fn join(guest: &Node, invitation: &Path, flags: &[&str]) -> CommandOutput {
    run(guest.join(invitation).args(flags)).await
}

async fn node(cluster: &Cluster, verb: &str, id: u64) -> CommandOutput {
    cluster.rakit(&["node", verb, &id.to_string()]).await
}

async fn role(cluster: &Cluster, id: u64) -> Option<String> {
    let status = cluster.ops(0, "/api/v1/cluster").await?.json();
    let member = status["nodes"].as_array()?.iter().find(|member| member["id"] == id)?;
    Some(member["role"].as_str()?.to_owned())
}

#[tokio::test]
async fn node_can_join_become_a_voter_rejoin_and_leave() {
    let (cluster, officer) = Cluster::with_admin().await;
    let invitation = cluster.folder().join("invitation.json");
    let host = cluster.invite(&invitation, &[]).await;
    let guest = cluster.guest("guest", false);
    join(&guest, &invitation, &[]).await.expect_code(0);
    assert_eq!(host.guest().await.unwrap(), 4);
    // An invitation admits only one node.
    let second = cluster.guest("second", false);
    let refused = join(&second, &invitation, &[]).await.expect_code(5);
    assert!(refused.stderr.contains("invalid-state"), "{refused:?}");
    assert!(!second.dir.join("data").exists());

    let process = guest.start().unwrap();
    node(&cluster, "promote", 4).await.expect_code(0);
    wait::until("node 4 as a voter", async || role(&cluster, 4).await.filter(|role| role == "voter")).await;
    officer.report(&stations()[0], [30, 20, 10], 1).await;
    let url = format!("{}/api/v1/results/{CONTEST}/0?consistency=linearizable", guest.public);
    let read = get_until_ok(cluster.http(), &url).await;
    assert_eq!(read.json()["totals"]["votes"]["100025"], 30);

    // `join --again` is refused while the node's process is still running.
    let refused = join(&guest, &invitation, &["--again"]).await.expect_code(5);
    assert!(refused.stderr.contains("another process"), "{refused:?}");

    // After losing its data, the node is refused under its old id and accepted under a new one.
    drop(process);
    let refused = join(&guest, &invitation, &[]).await.expect_code(5);
    assert!(refused.stderr.contains("--again"), "{refused:?}");
    std::fs::remove_dir_all(guest.dir.join("data")).unwrap();
    let mut process = guest.start().unwrap();
    assert_eq!(wait::until("the end of the node", async || process.ended()).await.code(), Some(5));
    let invitation = cluster.folder().join("invitation-2.json");
    let host = cluster.invite(&invitation, &[]).await;
    join(&guest, &invitation, &["--again"]).await.expect_code(0);
    assert_eq!(host.guest().await.unwrap(), 5);
    assert!(guest.dir.join("tls.disisihkan-1").exists());
    let _process = guest.start().unwrap();
    node(&cluster, "promote", 5).await.expect_code(0);
    node(&cluster, "remove", 4).await.expect_code(0);
    wait::until("node 5 in place of node 4", async || {
        (role(&cluster, 4).await.is_none() && role(&cluster, 5).await? == "voter").then_some(())
    })
    .await;
    let refused = node(&cluster, "promote", 4).await.expect_code(5);
    assert!(refused.stderr.contains("not a member"), "{refused:?}");
    officer.report(&stations()[1], [30, 20, 10], 1).await;
}
