//! nginx serves the published transparency log from the disk, with the nodes' media types and cache lifetimes.

use std::path::PathBuf;

use kit::country::{CONTEST, stations};
use tests::program::{rakit, require};
use tests::wait;

use super::{publish, report, serve, shown};
use crate::proxies::{ProxySetup, nginx, nodes};

#[tokio::test]
#[ignore = "needs nginx"]
async fn nginx_serves_the_log_from_disk_and_proxies_proofs() {
    require(&[nginx::PROGRAM]);
    let cluster = nodes().await;
    let index = report(&cluster, 0, 90).await;
    shown(&cluster, 0..3, index).await;
    cluster.signed_by_all(1).await;
    let place = ProxySetup::new();
    let dir = PathBuf::from(place.path("site"));
    publish(&dir, &cluster, &[]).await.expect_code(0);
    let (nginx, http) = (serve(&cluster, place, &dir).await, cluster.http());

    let files = ["checkpoint", "keys", "totals", "witnesses", "contests/ppwp"].map(|name| (name, 2));
    let tiles = ["tile/0/000.p/1", "tile/entries/000.p/1", "forms/000.p/1"].map(|name| (name, 300));
    for (name, lifetime_s) in files.into_iter().chain(tiles) {
        let path = format!("/log/{name}");
        let (file, own) = (nginx.get(http, &path).await.expect_status(200), cluster.public(0, &path).await);
        assert_eq!(
            (file.header("rakit-node"), file.header("access-control-allow-origin")),
            ("", "*"),
            "{path}"
        );
        assert_eq!(file.header("content-type"), own.header("content-type"), "{path}");
        assert!(
            file.header("cache-control").split(", ").any(|part| part == format!("max-age={lifetime_s}")),
            "{path}: {file:?}"
        );
    }
    let station = &stations()[0];
    for path in [format!("/log/receipts/{CONTEST}/{station}/1"), format!("/log/totals/{CONTEST}/{station}")] {
        let proof = wait::until(&path, async || {
            Some(nginx.get(http, &path).await).filter(|proof| proof.status == 200)
        });
        assert_ne!(proof.await.header("rakit-node"), "", "{path}");
    }
    let keys = cluster.write("keys", &cluster.public(0, "/log/keys").await.text);
    rakit(["verify", "results", &nginx.url(""), "--keys", &keys]).await.expect_code(0);
}
