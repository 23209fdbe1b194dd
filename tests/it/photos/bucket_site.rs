//! The static site in a bucket.

use kit::command::CommandOutput;
use kit::seaweed::Seaweed;
use serde_json::Value;
use tests::client::send;
use tests::cluster::serve;
use tests::files::text;
use tests::pictures::sha256;
use tests::program::{command, path_of, rakit, run};

use super::{World, name, named_photo, object_store};

async fn publish(world: &World, store: &Seaweed, url: &str, flags: &[&str]) -> CommandOutput {
    let mut publish = command();
    publish.args(["publish", "--json", "--upload", url, "--depth", "station"]);
    publish.args(["--public", &world.cluster.nodes()[0].public]);
    publish.arg("--dir").arg(world.cluster.folder().join("situs"));
    run(publish.args(flags).envs(store.settings())).await
}

/// Checks that the bucket has every file of the manifest, with the listed type and hash. Returns the manifest.
async fn assert_whole(world: &World, store: &Seaweed) -> Value {
    let get = |file: &str| world.cluster.http().get(store.address_of(&format!("situs/{file}")));
    let manifest = send(get("manifest.json")).await.unwrap().expect_status(200).json();
    for line in manifest["files"].as_array().unwrap() {
        let response =
            get(line["file"].as_str().unwrap().trim_end_matches("/index.jpg")).send().await.unwrap();
        assert_eq!(response.headers()["content-type"], line["media_type"].as_str().unwrap(), "{line}");
        assert_eq!(sha256(&response.bytes().await.unwrap()), line["sha256"], "{line}");
    }
    assert!(!store.has("situs/.pending").await);
    manifest
}

#[tokio::test]
#[ignore = "needs clamd and SeaweedFS"]
async fn publishing_to_a_bucket_is_incremental_and_keeps_unrelated_files() {
    const SITE: &str = "s3://foto/situs";
    let (mut store, world) = (object_store().await, World::with(1, Vec::new()).await);
    let officer = world.cluster.admin(0).await;
    let photo = format!("situs/api/v1/attachments/{}", name(&named_photo(&officer, 0).await));
    assert!(publish(&world, &store, "s3://foto", &[]).await.expect_code(5).stderr.contains("is not empty"));
    let first = publish(&world, &store, SITE, &["--photos"]).await.expect_code(0).json();
    assert!(first["uploaded"] == first["files"], "{first}");
    let manifest = assert_whole(&world, &store).await;
    assert!(store.has(&photo).await && store.put("situs/catatan.html", "text/html", b"asing".to_vec()).await);

    // Simulate a publisher that was killed after it had changed one page.
    let mut pending = manifest.clone();
    pending["files"].as_array_mut().unwrap().retain(|line| line["path"] == "/tentang");
    assert!(store.put("situs/.pending", "application/json", pending.to_string().into_bytes()).await);
    assert!(store.put("situs/tentang/index.html", "text/html", b"lain".to_vec()).await);
    named_photo(&officer, 1).await;
    world.cluster.shows(0, "/api/v1/results/ppwp/0", r#""reported":2"#).await;
    let second = publish(&world, &store, SITE, &[]).await.expect_code(0).json();
    assert!(
        second["published"] == true && second["uploaded"].as_u64() < second["files"].as_u64(),
        "{second}"
    );
    assert!(assert_whole(&world, &store).await["index"].as_u64() > manifest["index"].as_u64());
    assert!(!store.has(&photo).await && store.has("situs/catatan.html").await);

    let other = World::with(1, Vec::new()).await;
    assert!(publish(&other, &store, SITE, &[]).await.expect_code(5).stderr.contains("holds cluster"));
    store.kill();
    publish(&world, &store, SITE, &[]).await.expect_code(4);
}

#[tokio::test]
#[ignore = "needs clamd and SeaweedFS"]
async fn restored_cluster_replaces_the_prefix_only_with_take_over() {
    const SITE: &str = "s3://foto/situs";
    let (store, world) = (object_store().await, World::with(1, Vec::new()).await);
    let (old, officer) = (&world.cluster, world.cluster.admin(0).await);
    let [backups, target, dir] = ["backups", "new", "situs-baru"].map(|name| old.folder().join(name));
    old.rakit_json(&["backup", text(&backups)]).await.expect_code(0);
    let lost = format!("situs/api/v1/attachments/{}", name(&named_photo(&officer, 0).await));
    old.shows(0, "/api/v1/results/ppwp/0", r#""reported":1"#).await;
    publish(&world, &store, SITE, &["--photos"]).await.expect_code(0);
    let before = assert_whole(&world, &store).await;
    assert!(store.has(&lost).await);

    let port = kit::ports::free(1).unwrap().to_string();
    let words = [
        "restore",
        text(&backups),
        "--cluster-dir",
        text(&target),
        "--nodes",
        "1",
        "--base-port",
        &port,
        "--json",
    ];
    let nodes = kit::node::parse(&path_of("rakit"), &rakit(words).await.expect_code(0).stdout).unwrap();
    let _processes = serve(&nodes).await;
    let mut again = command();
    again.args(["publish", "--upload", SITE, "--depth", "station", "--photos", "--dir", text(&dir)]);
    let refused = run(again.args(["--public", &nodes[0].public]).envs(store.settings())).await.expect_code(5);
    let live = before["cluster"].as_str().unwrap();
    assert!(refused.stderr.contains(&format!("--take-over {live}")), "{refused:?}");
    assert!(assert_whole(&world, &store).await == before && store.has(&lost).await);
    run(again.args(["--take-over", live])).await.expect_code(0);
    assert_ne!(assert_whole(&world, &store).await["cluster"], before["cluster"]);
    assert!(!store.has(&lost).await);
    assert!(publish(&world, &store, SITE, &[]).await.expect_code(5).stderr.contains("holds cluster"));
}
