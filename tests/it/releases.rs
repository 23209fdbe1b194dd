//! Runs the previous release together with this build: mixed clusters work, and that release refuses data of a higher
//! feature level without changing anything.

use std::path::Path;

use kit::country;
use serde_json::{Value, json};
use tests::client::{send, trusting};
use tests::cluster::{Cluster, ready, serve};
use tests::files::text;
use tests::program::{chaos, path_of, rakit, run};
use tests::releases;
use tests::wait;
use tokio::process::Command;

const PRECONDITION: i32 = 5;

#[tokio::test]
#[ignore = "needs an earlier release"]
async fn rollout_to_another_release_and_back_fails_no_request() {
    let said = rakit(["--version"]).await.expect_code(0).stdout;
    let here = said.split_whitespace().last().unwrap();
    let release = releases::newest();
    // Run the cluster at the newest feature level that the earlier release supports.
    let (level, other) = (release.level.to_string(), release.program());
    let scenario = ["live", "upgrades", "--seconds", "20", "--no-latency-limits", "--json"];
    let arguments = [&scenario[..], &["--level", &level, "--other", text(&other)]].concat();
    let recorded = chaos(&arguments).await.expect_well().json();
    // A successful exit means that the run found no broken guarantee. Also check that the run did enough work.
    let numbers = recorded["numbers"].as_array().unwrap();
    let ran = numbers.iter().find(|number| number[0] == "releases that all nodes ran").unwrap();
    let before = &release.version;
    let (ran, expected) = (ran[1].as_str().unwrap(), format!("{before}, {here}, {before}, {here}"));
    assert!(ran.starts_with(&expected), "{ran}: {recorded}");
    for checker in ["maintenance", "rounds", "linearizability", "acknowledged"] {
        let verdicts = recorded["verdicts"].as_array().unwrap();
        assert!(verdicts.iter().any(|verdict| verdict["judge"] == checker), "{checker}: {recorded}");
    }
}

/// The state hash, the applied index and the last log index of a stopped node.
async fn held(data: &Path) -> Value {
    let checked = rakit(["fsck", text(data), "--json"]).await.expect_code(0).json();
    json!([checked["hash"], checked["index"], checked["last_index"]])
}

#[tokio::test]
#[ignore = "needs an earlier release"]
async fn older_release_refuses_to_open_data_of_a_higher_feature_level() {
    let release = releases::newest();
    let mut cluster = Cluster::with_register_at(release.level).await;
    cluster.rakit_json(&["level", "raise"]).await.expect_code(2);
    let raised = cluster.rakit_json(&["level", "raise", "--yes"]).await.expect_code(0).json();
    assert_eq!(raised["level"], release.level + 1, "{raised}");
    cluster.equal_state().await;
    // The audit log records each node's new release once.
    let admin = cluster.admin(0).await;
    let starts = async || {
        let log = admin.get("/api/v1/audit?limit=1000").await.expect_status(200).json();
        let lines = log["records"].as_array().expect("lines").clone();
        lines.into_iter().filter(|line| line["event"] == "node_started").collect::<Vec<_>>()
    };
    wait::until("a line for each node", async || (starts().await.len() == 3).then_some(())).await;

    let gone = (cluster.leader().await + 1) % 3;
    // The level must be in the flushed state, or the release meets it only when it applies the log.
    let snapshot = cluster.http().post(format!("{}/api/v1/cluster/snapshot", cluster.nodes()[gone].ops));
    send(snapshot.json(&json!({}))).await.unwrap().expect_status(200);
    cluster.kill(gone).await;
    let node = cluster.nodes()[gone].clone();
    let settings = node.settings().display().to_string();
    let before = held(&node.dir.join("data")).await;
    let mut old = Command::new(release.program());
    old.args(["serve", "--config", &settings]).env("LANG", "en_US.UTF-8");
    let ended = run(&mut old).await.expect_code(PRECONDITION);
    assert!(ended.stderr.contains("level") && ended.stderr.contains("nothing was changed"), "{ended:?}");
    assert_eq!(held(&node.dir.join("data")).await, before, "{} changed the data", release.version);
    cluster.restart(gone).await;
    cluster.admin(gone).await.report(&country::stations()[0], [30, 20, 10], 1).await;
    cluster.equal_state().await;
    assert_eq!(starts().await.len(), 3, "a restart with the same release is no news");
}

/// Each release must be able to open the SST files that the other one wrote.
#[tokio::test]
#[ignore = "needs an earlier release"]
async fn each_release_opens_data_compacted_by_the_other() {
    /// This number of flushes creates enough SST files to trigger a compaction in both releases.
    const FLUSHES: usize = 14;
    let release = releases::newest();
    let mut cluster = Cluster::with_register_at(release.level).await;
    let (mut stations, data) = (country::stations().into_iter(), cluster.nodes()[2].dir.join("data"));
    let entries = |dir: &Path| std::fs::read_dir(dir).unwrap().filter_map(|entry| Some(entry.ok()?.path()));
    let tables = || {
        let states = entries(&data).filter(|path| text(path).contains("/state-"));
        states
            .flat_map(|state| entries(&state))
            .filter(|path| path.extension() == Some("sst".as_ref()))
            .count()
    };
    for program in [release.program(), path_of("rakit")] {
        for (votes, station) in (30..).zip(stations.by_ref().take(FLUSHES)) {
            cluster.admin(2).await.report(&station, [votes, 20, 10], 1).await;
            cluster.equal_state().await;
            let snapshot = cluster.http().post(format!("{}/api/v1/cluster/snapshot", cluster.nodes()[2].ops));
            send(snapshot.json(&json!({}))).await.unwrap().expect_status(200);
        }
        wait::until("a compaction", async || (tables() < FLUSHES).then_some(())).await;
        cluster.terminate(2).await;
        let mut fsck = Command::new(&program);
        run(fsck.arg("fsck").arg(&data)).await.expect_code(0);
        cluster.start_as(2, &program);
        cluster.ready(2).await;
        cluster.equal_state().await;
    }
}

#[tokio::test]
#[ignore = "needs an earlier release"]
async fn cluster_below_the_floor_serves_once_no_node_runs_the_previous_release() {
    let (folder, port) = (tempfile::tempdir().unwrap(), kit::ports::free(3).unwrap());
    let (previous, dir) = (releases::newest().program(), folder.path().join("cluster"));
    let mut nodes = kit::node::init_at(&previous, (&dir, "rakit"), (3, port), &[], Some(2)).await.unwrap();
    let mut processes = serve(&nodes).await;
    let get = async |url: String| send(trusting(&[]).get(url)).await.ok();
    for (place, node) in nodes.iter_mut().enumerate() {
        node.program = path_of("rakit");
        drop(processes.remove(place));
        processes.insert(place, node.start().unwrap());
        if place == 0 {
            wait::until("the reason", async || {
                get(format!("{}/readyz", node.ops)).await.filter(|answer| answer.text.contains("[-]level"))
            })
            .await
            .expect_status(503);
            for path in ["/api/v1/contests", "/api/v1/contests?consistency=linearizable", "/"] {
                get(format!("{}{path}", node.public)).await.unwrap().expect_status(503);
            }
        }
    }
    for node in &nodes {
        ready(node).await;
        let status = get(format!("{}/api/v1/status", node.public)).await.unwrap().json();
        assert_eq!(status["level"], releases::newest().level, "{status}");
    }
}
