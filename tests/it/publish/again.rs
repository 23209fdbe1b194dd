//! A new run of `rakit publish` in a directory that an earlier run has filled.

use std::fs::{self, File};
use std::time::Duration;

use kit::country::{VILLAGES, stations};
use tests::cluster::Cluster;

use super::{publish, report, shown, whole};

#[tokio::test]
async fn new_run_finds_a_late_form_and_repairs_a_lost_file() {
    let cluster = Cluster::single().await;
    cluster.load(&VILLAGES).await;
    shown(&cluster, 0..1, report(&cluster, 0, 90).await).await;
    cluster.signed_by_all(1).await;
    let dir = cluster.folder().join("site");
    let run = async || {
        publish(&dir, &cluster, &["--depth", "district", "--links", "all"]).await.expect_code(0).json()
    };
    let is_current = async |path: &str| {
        let file = fs::read_to_string(dir.join(format!("current{path}/index.html"))).unwrap();
        assert_eq!(file, cluster.public(0, path).await.text, "{path}");
    };
    let checked = || File::open(dir.join(".checked")).unwrap();
    let checked_at = || checked().metadata().unwrap().modified().unwrap();
    cluster.shows(0, "/", "Presiden dan Wakil Presiden").await;
    run().await;
    let recent = checked_at() - Duration::from_mins(1);
    checked().set_modified(recent).unwrap();
    assert_eq!((run().await["published"].take(), checked_at()), (false.into(), recent), "no full check");
    checked().set_modified(recent - Duration::from_hours(1)).unwrap();
    run().await;
    assert!(checked_at() > recent, "a full check after --recheck");

    fs::remove_file(dir.join("current/ppwp/3201/index.html")).unwrap();
    assert_eq!(run().await["published"], true);
    whole(&dir);
    is_current("/ppwp/3201").await;

    // The run starts before the node's pages are known to show the form.
    let last = stations().len() - 1;
    report(&cluster, last, 77).await;
    assert_eq!(run().await["published"], true);
    is_current(&format!("/ppwp/{}", &stations()[last][..6])).await;

    // A complaint changes only its station's page, so such a site is always checked whole.
    fs::remove_file(dir.join(".checked")).unwrap();
    publish(&dir, &cluster, &["--depth", "station"]).await.expect_code(0);
    assert!(!dir.join(".checked").exists());
}
