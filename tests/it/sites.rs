//! Nodes at several sites: what the commands say and refuse, where the leader is, and what a disaster keeps.

use std::path::Path;
use std::time::Duration;

use kit::command::CommandOutput;
use kit::node::{self, Node, PASSWORD};
use serde_json::{Value, json};
use tests::cluster::{Cluster, serve};
use tests::files::text;
use tests::program::{path_of, rakit, write_file};
use tests::wait;

use crate::joining::join;

/// Longer than the wait of a preferred site after several elections.
const RETURN_MAX: Duration = Duration::from_secs(90);

/// Runs a command against these nodes.
async fn operate(nodes: &[Node], words: &[&str]) -> CommandOutput {
    let ops = nodes.iter().flat_map(|node| ["--ops", node.ops.as_str()]);
    rakit(words.iter().copied().chain(ops).collect::<Vec<_>>()).await
}

fn parsed(output: &CommandOutput) -> Value {
    serde_json::from_str(&output.stdout).unwrap_or_default()
}

/// Waits until `rakit health` lists the members at these sites, and returns its answer.
async fn health_with(nodes: &[Node], sites: &[&str]) -> Value {
    wait::until(&format!("healthy nodes at {sites:?}"), async || {
        let health = parsed(&operate(nodes, &["health", "--json"]).await);
        let listed: Vec<&Value> = health["nodes"].as_array()?.iter().map(|node| &node["site"]).collect();
        (health["healthy"] == true && json!(listed) == json!(sites)).then(|| health.clone())
    })
    .await
}

async fn leads(nodes: &[Node], ids: &[u64]) {
    wait::until_within(RETURN_MAX, &format!("a leader among {ids:?}"), async || {
        let list = parsed(&operate(nodes, &["node", "list", "--json"]).await);
        list["leader"].as_u64().filter(|leader| ids.contains(leader))
    })
    .await;
}

/// Runs `rakit init` or `rakit restore` into `directory`.
async fn create(directory: &Path, words: &[&str]) -> Vec<Node> {
    let made = rakit([words, &["--json", "--cluster-dir", text(directory)]].concat()).await.expect_code(0);
    // Needless elections on a busy machine would lengthen the wait of a preferred site.
    let environment = vec![("RAKIT_TIMERS_PROFILE".to_owned(), "wan".to_owned())];
    let nodes = node::parse(&path_of("rakit"), &made.stdout).unwrap();
    nodes.into_iter().map(|node| Node { environment: environment.clone(), ..node }).collect()
}

#[tokio::test]
async fn five_voters_survive_a_site_lead_from_it_again_and_keep_sites_in_a_restore() {
    let folder = tempfile::tempdir().unwrap();
    let password = folder.path().join("password");
    write_file(&password, PASSWORD);
    let port = kit::ports::free(5).unwrap().to_string();
    let mut init =
        vec!["init", "--nodes", "5", "--base-port", &port, "--admin-password-file", text(&password)];
    init.extend(["c", "b", "b", "a", "a"].into_iter().flat_map(|site| ["--site", site]));
    let nodes = create(&folder.path().join("cluster"), &init).await;
    let mut processes = serve(&nodes).await;
    let health = health_with(&nodes, &["a", "a", "b", "b", "c"]).await;
    assert_eq!(health["sites"]["survives"], true, "{health}");
    wait::until_true("round trips between and within the sites", async || {
        let status = operate(&nodes, &["status"]).await.stdout;
        let parts = ["with every acknowledged form and photo", "a to a", "a to b", "a to c", "b to c"];
        parts.iter().all(|part| status.contains(part))
    })
    .await;

    let refused = operate(&nodes, &["node", "prefer", "d"]).await.expect_code(5);
    assert!(refused.stderr.contains("no voter is at site d"), "{refused:?}");
    operate(&nodes, &["node", "prefer", "a", "b"]).await.expect_code(0);
    leads(&nodes, &[4, 5]).await;
    processes.truncate(3);
    leads(&nodes, &[1, 2, 3]).await;
    let health = parsed(&operate(&nodes, &["health", "--json"]).await.expect_code(3));
    assert_eq!(health["sites"]["survives"], false, "{health}");
    assert!(health["sites"]["summary"].as_str().unwrap().contains("loss of site b"), "{health}");
    processes.extend(serve(&nodes[3..]).await);
    leads(&nodes, &[4, 5]).await;

    let backups = folder.path().join("backups");
    operate(&nodes, &["backup", text(&backups)]).await.expect_code(0);
    drop(processes);
    let restore = ["restore", text(&backups), "--base-port", &port, "--nodes"];
    let same_addresses = create(&folder.path().join("same"), &[&restore[..], &["3"]].concat()).await;
    let processes = serve(&same_addresses).await;
    let health = health_with(&same_addresses, &["b", "b", "c"]).await;
    assert_eq!(health["sites"]["preferred"], json!(["a", "b"]));
    assert!(health["sites"]["summary"].as_str().unwrap().contains("may be lost"), "{health}");
    drop(processes);
    let named = create(&folder.path().join("named"), &[&restore[..], &["1", "--site", "z"]].concat()).await;
    let _process = serve(&named).await;
    health_with(&named, &["z"]).await;
}

#[tokio::test]
async fn changes_that_end_the_survival_of_a_site_are_announced_first() {
    let mut cluster = Cluster::with_slow_elections().await;
    cluster.all_ready().await;
    let health = parsed(&cluster.rakit_json(&["health"]).await);
    assert_eq!(health["sites"]["survives"], Value::Null, "{health}");
    let first = cluster.rakit(&["node", "site", "1", "a"]).await.expect_code(0);
    assert!(first.stderr.contains("voter 2 has none"), "{first:?}");
    cluster.rakit(&["node", "site", "2", "b"]).await.expect_code(0);
    cluster.rakit(&["node", "site", "3", "c"]).await.expect_code(0);
    cluster.rakit(&["node", "site", "9", "c"]).await.expect_code(5);
    cluster.rakit(&["node", "site", "3", "Jakarta"]).await.expect_code(2);
    health_with(cluster.nodes(), &["a", "b", "c"]).await;
    cluster.equal_state().await;
    let state = cluster.folder().join("rollout.json");
    let plan = cluster.rakit(&["rollout", "--plan", "--for", "settings", "--state", text(&state)]).await;
    assert!(plan.stderr.contains("the count stops if another site is lost"), "{plan:?}");

    let invitation = cluster.folder().join("invitation.json");
    let host = cluster.invite(&invitation, &[]).await;
    let guest = cluster.guest("guest", false);
    join(&guest, &invitation, &["--site", "b"]).await.expect_code(0);
    assert_eq!(host.guest().await.unwrap(), 4);
    let process = guest.start().unwrap();
    for (words, finding) in [
        ("node promote 4", "site b: it has half"),
        ("node replace 3 4", "site b: it has 2 of 3"),
        ("node remove 3 --force --name rakit", "it has half"),
        ("node site 3 a", "site a: it has 2 of 3"),
        ("node site 3 --none", "voter 3 has none"),
    ] {
        let refused = cluster.rakit(&words.split(' ').collect::<Vec<_>>()).await.expect_code(5);
        assert!(refused.stderr.contains(finding), "{words}: {refused:?}");
    }
    let members = format!("{}/api/v1/cluster/members", cluster.nodes()[1].ops);
    for request in [
        cluster.http().post(format!("{members}/3/replace")).json(&json!({"by": 4})),
        cluster.http().delete(format!("{members}/3?force=rakit")),
        cluster.http().put(format!("{members}/3/site")).json(&json!({"site": "a"})),
    ] {
        let refused = tests::client::send(request).await.unwrap().expect_status(409);
        assert!(refused.json()["detail"].as_str().unwrap().contains("accept_site_risk"));
    }
    cluster.rakit(&["node", "promote", "4", "--accept-site-risk"]).await.expect_code(0);
    let repaired = cluster.rakit(&["node", "remove", "2"]).await.expect_code(0);
    assert!(!repaired.stderr.contains("site"), "{repaired:?}");
    cluster.rakit(&["node", "move", "4", "--public", "http://127.0.0.1:1"]).await.expect_code(0);
    let first = cluster.nodes()[..1].to_vec();
    assert_eq!(health_with(&first, &["a", "b", "c"]).await["sites"]["survives"], true);

    cluster.kill(2).await;
    wait::until("node 3 to be missed", async || {
        (cluster.ops(0, "/api/v1/cluster").await?.json()["nodes"][1]["reachable"] == false).then_some(())
    })
    .await;
    let repair = cluster.rakit(&["node", "remove", "3", "--force", "--name", "rakit"]).await.expect_code(0);
    assert!(repair.stderr.contains("it has half"), "{repair:?}");

    drop(process);
    cluster.kill_all().await;
    let (data, old) = (first[0].dir.join("data"), first[0].dir.join("data-old"));
    std::fs::rename(data, &old).unwrap();
    let settings = first[0].dir.join("rakit.toml");
    let mut recover = vec!["recover", "apply", "--from", text(&old), "--config", text(&settings)];
    recover.extend(["--name", "rakit", "--unreachable", "4"]);
    rakit(recover).await.expect_code(0);
    cluster.restart(0).await;
    health_with(&first, &["a"]).await;
}

#[tokio::test]
async fn init_refuses_more_sites_than_nodes() {
    let folder = tempfile::tempdir().unwrap();
    let (directory, password) = (folder.path().join("cluster"), folder.path().join("password"));
    write_file(&password, PASSWORD);
    let init = ["init", "--cluster-dir", text(&directory), "--admin-password-file", text(&password)];
    rakit([&init[..], &["--nodes", "1", "--site", "a", "--site", "b"]].concat()).await.expect_code(2);
    assert!(!directory.exists());
}
