//! Tests the ways back when the backups have more than the cluster: after a rollback, beside a survivor, and at an
//! earlier point.

use std::fs;
use std::process::Command;

use kit::country::stations;
use reqwest::Method;
use rustix::process::Signal;
use serde_json::json;
use tests::client;
use tests::cluster::{Cluster, serve};
use tests::files::text;
use tests::program::{path_of, rakit};
use tests::wait;

use super::backups::take;
use super::continuous::{follow, restore};
use super::{report, verify};

#[tokio::test]
async fn rolled_back_node_begins_a_new_history_and_prune_keeps_the_old_one() {
    let mut cluster = Cluster::single_with_register().await;
    let (dir, follower) = follow(&cluster).await;
    let officer = cluster.admin(0).await;
    let [data, copy] = ["data", "copy"].map(|name| cluster.nodes()[0].dir.join(name));
    cluster.kill(0).await;
    assert!(Command::new("cp").arg("-a").args([&data, &copy]).status().unwrap().success());
    cluster.restart(0).await;
    let lost = officer.report_each(&stations()[..4]).await;
    let old = follower.stores(lost[3].1).await["histories"][0]["history"].take();
    let old = old.as_str().unwrap();
    cluster.kill(0).await;
    fs::remove_dir_all(&data).unwrap();
    fs::rename(&copy, &data).unwrap();
    cluster.restart(0).await;
    officer.report_each(&stations()[4..10]).await;

    wait::until_true("the alarm", async || {
        let health = cluster.rakit_json(&["health"]).await;
        health.code == 3 && health.stdout.contains("backup-failing") && health.stdout.contains(old)
    })
    .await;
    follower.stop(Signal::TERM).await;
    assert!(take(&dir, &cluster, &[0], &[]).await.expect_code(0).stderr.contains(old));
    rakit(["backup", "prune", text(&dir), "--keep", "1"]).await.expect_code(0);
    verify(&dir).await.expect_code(5);
    assert_eq!(restore(&dir, &["--history", old]).await.expect_code(0).json()["forms"], 4);
    take(&dir, &cluster, &[0], &["--take-over", old]).await.expect_code(0);
    assert_eq!(verify(&dir).await.expect_code(0).json()["forms"], 6);
}

#[tokio::test]
async fn recovery_gives_up_no_form_that_a_backup_has_or_that_is_healthy() {
    let cluster = Cluster::with_register().await;
    let (dir, follower) = follow(&cluster).await;
    let survivor = (cluster.leader().await + 1) % 3;
    let officer = cluster.admin(cluster.leader().await).await;
    let (_, healthy) = report(&officer, &stations()[0]).await;
    cluster.equal_state().await;
    cluster.kill(survivor).await;
    follower.stores(officer.report_each(&stations()[1..5]).await[3].1).await;
    cluster.kill_all().await;

    let node = &cluster.nodes()[survivor];
    let (old, config) = (node.dir.join("data-old"), node.settings());
    fs::rename(node.dir.join("data"), &old).unwrap();
    assert!(rakit(["recover", "plan", text(&old)]).await.expect_code(0).stdout.contains("--backups DIR"));
    let plan =
        rakit(["recover", "plan", text(&old), "--backups", text(&dir), "--json"]).await.expect_code(0).json();
    assert!(plan["backup"]["forms"] == 5 && plan["backup"]["entries_ahead"].as_u64() >= Some(4), "{plan}");
    let lost = plan["unreachable"]
        .as_array()
        .unwrap()
        .iter()
        .map(|id| format!("--unreachable={id}"))
        .collect::<Vec<_>>();
    let apply = [
        "recover",
        "apply",
        "--from",
        text(&old),
        "--config",
        text(&config),
        "--name",
        "rakit",
        &lost[0],
        &lost[1],
    ];
    let refused = rakit([&apply[..], &["--backups", text(&dir)]].concat()).await.expect_code(5);
    assert!(refused.stderr.contains("rakit restore"), "{refused:?}");
    // A state that has the entry already refuses it as a usage error.
    let code = if plan["survivors"][0]["applied"].as_u64() < Some(healthy) { 5 } else { 2 };
    rakit([&apply[..], &["--skip", &healthy.to_string()]].concat()).await.expect_code(code);
    assert!(!node.dir.join("data").exists());
}

#[tokio::test]
async fn restored_node_has_the_old_settings_and_keeps_a_later_disabled_account_out() {
    let settings = vec![("RAKIT_SMS_NUMBERS".into(), "+628110000001".into())];
    let cluster = Cluster::alone(&std::env::temp_dir(), settings).await;
    let (dir, follower) = follow(&cluster).await;
    let admin = cluster.admin(0).await;
    let account = json!({"username": "kpps", "role": "officer", "scope": "0"});
    admin.post("/api/v1/accounts", &account).await.expect_status(201);
    let point = cluster.equal_state().await.0.to_string();
    let disable = admin
        .request(Method::PATCH, "/api/v1/accounts/kpps")
        .header("idempotency-key", uuid::Uuid::new_v4().to_string());
    client::send(disable.json(&json!({"active": false}))).await.unwrap().expect_status(200);
    follower.stores(cluster.equal_state().await.0).await;

    let revived = restore(&dir, &["--index", &point, "--revive-accounts"]).await.expect_code(0).json();
    let made = restore(&dir, &["--index", &point]).await.expect_code(0).json();
    assert_eq!([&revived["accounts_disabled"], &made["accounts_disabled"]], [0, 1]);
    let nodes = kit::node::parse(&path_of("rakit"), &made.to_string()).unwrap();
    assert!(fs::read_to_string(nodes[0].settings()).unwrap().contains("+628110000001"));
    let _process = serve(&nodes).await;
    let http = client::trusting(&fs::read(nodes[0].dir.with_file_name("ca/ca.pem")).unwrap());
    let listed =
        admin.over(http).at(&nodes[0].officer).get("/api/v1/accounts").await.expect_status(200).json();
    let account = listed["accounts"].as_array().unwrap().iter().find(|account| account["username"] == "kpps");
    assert_eq!(account.unwrap()["active"], false, "{listed}");
}
