//! The feature level of a new cluster, and what the commands and pages say about it.

use kit::country::{CONTEST, stations};
use kit::node::{self, Node};
use serde_json::{Value, json};
use tempfile::TempDir;
use tests::client::{send, trusting};
use tests::cluster::{Cluster, ready, serve};
use tests::program::{path_of, rakit, write_file};
use tests::wait;

/// The lowest level that this build serves.
fn floor() -> u32 {
    tests::releases::newest().level
}

/// Standard output of a command that must succeed on the cluster.
async fn output(cluster: &Cluster, line: &str) -> String {
    cluster.rakit(&line.split(' ').collect::<Vec<_>>()).await.expect_code(0).stdout
}

async fn answer(cluster: &Cluster, line: &str) -> Value {
    serde_json::from_str(&output(cluster, &format!("{line} --json")).await).unwrap()
}

/// Creates nodes without starting them.
async fn init(count: u16) -> (TempDir, Vec<Node>) {
    let (folder, port) = (tempfile::tempdir().unwrap(), kit::ports::free(count).unwrap());
    let dir = folder.path().join("cluster");
    let nodes = node::init(&path_of("rakit"), (&dir, "rakit"), (count.into(), port), &[]).await.unwrap();
    (folder, nodes)
}

/// The level in force at a node, and the newest one that it supports. `None` while it does not answer.
async fn levels(node: &Node) -> Option<(u64, u64)> {
    let status = send(trusting(&[]).get(format!("{}/api/v1/cluster", node.ops))).await.ok()?.json();
    let own = status["nodes"].as_array()?.iter().find(|member| member["id"] == node.id);
    Some((status["level"].as_u64()?, own.and_then(|own| own["levels"]["newest"].as_u64()).unwrap_or(0)))
}

#[tokio::test]
async fn new_cluster_signs_its_log_by_default() {
    let cluster = Cluster::with_register().await;
    let (table, stations) = (cluster.folder().join("forms.csv"), stations());
    let rows = format!("{};10;5;1\n{};20;6;2\n", stations[0], stations[1]);
    write_file(&table, &format!("kode_tps;suara_p1;suara_p2;suara_p3\n{rows}"));
    output(&cluster, &format!("import tallies {} --contest {CONTEST}", table.display())).await;
    cluster.signed_by_all(2).await;
    let results = cluster.public(0, &format!("/api/v1/results/{CONTEST}/0?consistency=linearizable")).await;
    assert_eq!(results.json()["totals"]["votes"], json!({"100025": 30, "100026": 11, "100027": 3}));
    let keys = cluster.write("keys", &cluster.public(0, "/log/keys").await.text);
    let words = ["verify", "results", &cluster.nodes()[0].public, "--json", "--keys", &keys];
    let report = rakit(words).await.expect_code(0).json();
    assert_eq!((&report["verified"], &report["forms"]), (&json!(true), &json!(2)), "{report}");
    assert!(cluster.nodes()[0].dir.join("data/segments/log-0000000001").exists());

    let (_, newest) = levels(&cluster.nodes()[0]).await.unwrap();
    for line in ["level raise", "level raise --yes", "level raise --all --yes"] {
        assert_eq!(answer(&cluster, line).await, json!({"level": newest}), "{line}");
    }
    for verb in ["status", "health"] {
        assert_eq!(answer(&cluster, verb).await.get("level_available"), Some(&Value::Null), "{verb}");
    }
}

#[tokio::test]
async fn restart_does_not_raise_the_feature_level() {
    let mut cluster = Cluster::create(&std::env::temp_dir(), 1, Vec::new(), Some(floor())).await;
    cluster.kill(0).await;
    cluster.start(0);
    cluster.healthy(0, "/readyz").await;
    let (level, newest) = levels(&cluster.nodes()[0]).await.unwrap();
    assert_eq!(level, u64::from(floor()));
    for verb in ["status", "health"] {
        assert_eq!(answer(&cluster, verb).await["level_available"], newest, "{verb}");
        let text = output(&cluster, verb).await;
        assert!(text.contains(&format!("feature level {newest} is available")), "{text}");
    }
}

#[tokio::test]
async fn cluster_is_founded_once_the_first_node_has_a_majority() {
    let (_folder, nodes) = init(3).await;
    let _second = nodes[1].start().unwrap();
    let url = format!("{}/readyz/officer?verbose", nodes[1].ops);
    let waiting = wait::until("an answer", async || {
        send(trusting(&[]).get(&url)).await.ok().filter(|answer| answer.text.contains("[-]founded"))
    })
    .await;
    assert_eq!(waiting.status, 503);

    // The first node founds the cluster. Kill it as soon as it answers, then restart it. The third node never runs.
    let first = nodes[0].start().unwrap();
    wait::until("the first node", async || levels(&nodes[0]).await).await;
    drop(first);
    let _first = nodes[0].start().unwrap();
    for node in &nodes[..2] {
        let founded = async || levels(node).await.filter(|(level, _)| *level > 0);
        let (level, newest) = wait::until("the founding", founded).await;
        assert_eq!(level, newest);
        ready(node).await;
    }
}

#[tokio::test]
async fn cluster_initialised_by_an_older_release_raises_itself_to_the_floor() {
    let (_folder, nodes) = init(1).await;
    // Imitate `init` of releases up to 0.3.0: they write the same plan for founding the cluster, but no
    // `founding-level.json`.
    std::fs::remove_file(nodes[0].dir.join("data/founding-level.json")).unwrap();
    let _processes = serve(&nodes).await;
    assert_eq!(levels(&nodes[0]).await.unwrap().0, u64::from(floor()));
}

#[tokio::test]
async fn init_accepts_only_known_feature_levels() {
    let (folder, nodes) = init(1).await;
    let (data, settings, password) =
        (nodes[0].dir.join("data"), nodes[0].settings(), folder.path().join("password"));
    std::fs::remove_dir_all(&data).unwrap();
    write_file(&password, node::PASSWORD);
    let [settings, password] = [&settings, &password].map(|path| path.to_str().unwrap());
    for (level, code) in [(0, 2), (999, 2), (floor() - 1, 2), (floor(), 0)] {
        let level = &level.to_string();
        let words = ["init", "--config", settings, "--admin-password-file", password, "--level", level];
        rakit(words).await.expect_code(code);
        assert_eq!(data.exists(), code == 0, "level {level}");
    }
    let _processes = serve(&nodes).await;
    assert_eq!(levels(&nodes[0]).await.unwrap().0, u64::from(floor()));
}
