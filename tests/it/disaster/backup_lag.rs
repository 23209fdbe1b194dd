//! Tests the fault that a late continuous backup raises.

use std::fs;

use tests::cluster::Cluster;
use tests::files::text;
use tests::follower::Follower;
use tests::program::write_file;
use tests::{client, wait};

use super::continuous::follow;

#[tokio::test]
async fn follower_without_a_first_full_backup_raises_the_fault() {
    let cluster = Cluster::single().await;
    let dir = cluster.folder().join("backups");
    fs::create_dir(&dir).unwrap();
    write_file(&dir.join("FORMAT"), "rakit backup format 1\n");
    let lock = fs::File::create(dir.join("LOCK")).unwrap();
    lock.lock().unwrap();
    let follower = Follower::start(&cluster, text(&dir), &[]);
    follower.prints("a full backup failed").await;
    wait::until("a report", async || cluster.metric(0, "rakit_backup_lag_seconds").await).await;
    assert!(is_behind(&cluster).await);
    lock.unlock().unwrap();
    follower.follows().await;
}

async fn is_behind(cluster: &Cluster) -> bool {
    let health = cluster.rakit_json(&["health"]).await;
    let is_listed = health.stdout.contains("\"backup-behind\"");
    assert!(!is_listed || health.code == 3, "{health:?}");
    is_listed
}

#[tokio::test]
async fn backup_that_is_a_minute_behind_is_a_fault_until_it_catches_up_or_is_ended() {
    let mut cluster = Cluster::empty().await;
    cluster.all_ready().await;
    assert!(!is_behind(&cluster).await && cluster.metric(0, "rakit_backup_lag_seconds").await.is_none());
    // The last report of a follower that died two minutes ago.
    let status = cluster.ops(0, "/api/v1/cluster").await.unwrap().json();
    let time_ms = std::time::UNIX_EPOCH.elapsed().unwrap().as_millis() - 120_000;
    let report = async |cluster: &Cluster, node: usize, epoch: u64, time_ms: u128| {
        let query =
            format!("cluster={}&epoch={epoch}&time_ms={time_ms}", status["cluster"].as_str().unwrap());
        let url = format!("{}/api/v1/backup/log?{query}", cluster.nodes()[node].ops);
        client::send(cluster.http().put(url)).await.unwrap().status
    };
    assert_eq!(report(&cluster, 0, 2, time_ms).await, 409);
    assert_eq!(report(&cluster, 0, 1, time_ms).await, 204);
    cluster.kill(0).await;
    cluster.restart(0).await;
    assert!(is_behind(&cluster).await);
    assert_eq!(report(&cluster, 1, 1, time_ms + 120_000).await, 204);
    assert!(!is_behind(&cluster).await, "the first node has only missed a report");
    cluster.rakit(&["backup", "unfollow"]).await.expect_code(0);
    assert!(!is_behind(&cluster).await && cluster.metric(0, "rakit_backup_lag_seconds").await.is_none());

    assert_eq!(report(&cluster, 0, 1, time_ms).await, 204);
    assert!(is_behind(&cluster).await);
    let _follower = follow(&cluster).await;
    wait::until("no lag on an idle cluster", async || {
        (cluster.metric(0, "rakit_backup_lag_seconds").await? < 0.001).then_some(())
    })
    .await;
    assert!(!is_behind(&cluster).await);
}

#[tokio::test]
async fn every_node_expects_each_named_follower_until_it_is_ended() {
    let mut cluster = Cluster::empty().await;
    cluster.all_ready().await;
    let (_, _near) = follow(&cluster).await;
    let status = cluster.ops(0, "/api/v1/cluster").await.unwrap().json();
    let query = format!("cluster={}&epoch=1&time_ms=1&name=far", status["cluster"].as_str().unwrap());
    let url = format!("{}/api/v1/backup/log?{query}", cluster.nodes()[0].ops);
    client::send(cluster.http().put(url)).await.unwrap().expect_status(204);
    let health = cluster.rakit(&["health"]).await.expect_code(3);
    assert!(health.stdout.contains("rakit backup unfollow far"), "{health:?}");

    // No node has a report of it now, but the state has its name.
    cluster.kill(0).await;
    cluster.restart(0).await;
    let knows_far = async |node| {
        cluster.ops(node, "/api/v1/cluster").await.unwrap().json()["signals"]["followers"]
            .to_string()
            .contains("\"far\"")
    };
    cluster.equal_state().await;
    assert!(knows_far(0).await && knows_far(1).await && knows_far(2).await);
    cluster.rakit(&["backup", "unfollow", "other"]).await.expect_code(5);
    cluster.rakit(&["backup", "unfollow", "far"]).await.expect_code(0);
    cluster.equal_state().await;
    assert!(!knows_far(1).await);
}
