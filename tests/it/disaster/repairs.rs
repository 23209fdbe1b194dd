//! Tests that a follower and a restore get past lost and damaged files.

use std::fs;

use kit::country::stations;
use rustix::process::Signal;
use tests::cluster::Cluster;
use tests::files::files_below;
use tests::wait;

use super::backups::take;
use super::continuous::{follow, restore};
use super::{flip, report, verify};

#[tokio::test]
async fn follower_fills_a_directory_that_was_emptied_under_it() {
    let cluster = Cluster::single_with_register().await;
    let (dir, follower) = follow(&cluster).await;
    let officer = cluster.admin(0).await;
    follower.stores(report(&officer, &stations()[0]).await.1).await;
    fs::rename(&dir, dir.with_file_name("gone")).unwrap();
    fs::create_dir_all(&dir).unwrap();
    let (_, index) = report(&officer, &stations()[1]).await;
    follower.prints("cannot be restored").await;
    follower.stores(report(&officer, &stations()[2]).await.1.max(index)).await;
    assert_eq!(verify(&dir).await.expect_code(0).json()["forms"], 3);
    wait::until_true("a healthy cluster", async || cluster.rakit(&["health"]).await.done()).await;
}

#[tokio::test]
async fn restore_passes_a_damaged_full_backup_with_an_earlier_one_and_the_log() {
    let cluster = Cluster::single_with_register().await;
    let (dir, follower) = follow(&cluster).await;
    let officer = cluster.admin(0).await;
    let shared = files_below(&dir.join("objects"));
    officer.report_each(&stations()[..3]).await;
    take(&dir, &cluster, &[0], &[]).await.expect_code(0);
    follower.stores(report(&officer, &stations()[3]).await.1).await;
    follower.stop(Signal::TERM).await;
    let own = files_below(&dir.join("objects")).into_iter().filter(|file| !shared.contains(file));
    flip(&own.max_by_key(|file| file.metadata().unwrap().len()).unwrap());

    assert!(verify(&dir).await.expect_code(1).stderr.contains("still reaches that state"));
    let made = restore(&dir, &[]).await.expect_code(0);
    assert!(made.json()["forms"] == 4 && made.stderr.contains("is damaged"), "{made:?}");
    fs::remove_dir_all(dir.join("log")).unwrap();
    assert!(restore(&dir, &[]).await.expect_code(1).stderr.contains("gives an earlier state"));
}
