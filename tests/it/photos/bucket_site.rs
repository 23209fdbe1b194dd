//! The static site in a bucket.

use kit::command::CommandOutput;
use kit::node::Node;
use kit::seaweed::Seaweed;
use serde_json::Value;
use tests::client::send;
use tests::cluster::{restore, serve};
use tests::files::text;
use tests::pictures::sha256;
use tests::program::{command, rakit, run};

use super::{World, name, object_store};

const SITE: &str = "s3://foto/situs";

async fn publish(world: &World, url: &str, flags: &[&str]) -> CommandOutput {
    let mut publish = world.command(&["publish", "--upload", url, "--depth", "station"]);
    publish.args(["--public", &world.cluster.nodes()[0].public]);
    run(publish.arg("--dir").arg(world.cluster.folder().join("situs")).args(flags)).await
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
    let (mut store, world) = World::beside_store().await;
    let photo = format!("situs/api/v1/attachments/{}", name(&world.named_photo(0).await));
    assert!(publish(&world, "s3://foto", &[]).await.expect_code(5).stderr.contains("is not empty"));
    let first = publish(&world, SITE, &["--photos"]).await.expect_code(0).json();
    assert!(first["uploaded"] == first["files"], "{first}");
    let manifest = assert_whole(&world, &store).await;
    assert!(store.has(&photo).await && store.put("situs/catatan.html", "text/html", b"asing".to_vec()).await);

    // Simulate a publisher that was killed after it had changed one page.
    let mut pending = manifest.clone();
    pending["files"].as_array_mut().unwrap().retain(|line| line["path"] == "/tentang");
    assert!(store.put("situs/.pending", "application/json", pending.to_string().into_bytes()).await);
    assert!(store.put("situs/tentang/index.html", "text/html", b"lain".to_vec()).await);
    world.named_photo(1).await;
    world.cluster.shows(0, "/api/v1/results/ppwp/0", r#""reported":2"#).await;
    let second = publish(&world, SITE, &[]).await.expect_code(0).json();
    assert!(
        second["published"] == true && second["uploaded"].as_u64() < second["files"].as_u64(),
        "{second}"
    );
    assert!(assert_whole(&world, &store).await["index"].as_u64() > manifest["index"].as_u64());
    assert!(!store.has(&photo).await && store.has("situs/catatan.html").await);

    let other = World::beside(store.settings()).await;
    assert!(publish(&other, SITE, &[]).await.expect_code(5).stderr.contains("holds cluster"));
    store.kill();
    publish(&world, SITE, &[]).await.expect_code(4);
}

#[tokio::test]
#[ignore = "needs clamd and SeaweedFS"]
async fn restored_cluster_replaces_the_prefix_only_with_take_over() {
    let (store, world) = World::beside_store().await;
    let old = &world.cluster;
    let [backups, target, dir] = ["backups", "new", "situs-baru"].map(|name| old.folder().join(name));
    old.rakit_json(&["backup", text(&backups)]).await.expect_code(0);
    let lost = format!("situs/api/v1/attachments/{}", name(&world.named_photo(0).await));
    old.shows(0, "/api/v1/results/ppwp/0", r#""reported":1"#).await;
    publish(&world, SITE, &["--photos"]).await.expect_code(0);
    let before = assert_whole(&world, &store).await;
    assert!(store.has(&lost).await);

    let nodes = [restore(&backups, &target).await];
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
    assert!(publish(&world, SITE, &[]).await.expect_code(5).stderr.contains("holds cluster"));
}

#[tokio::test]
#[ignore = "needs clamd and SeaweedFS"]
async fn live_cluster_takes_its_site_back_from_a_recovered_copy() {
    let (store, world) = (object_store().await, World::with(3, Vec::new()).await);
    let (live, copy) = (&world.cluster.nodes()[0], &mut world.cluster.nodes()[2].clone());
    // The live nodes would stop if they reached the later epoch.
    let elsewhere = format!("127.0.0.1:{}", kit::ports::free(1).unwrap());
    copy.environment.push(("RAKIT_LISTENERS_PEER_ADDRESS".to_owned(), elsewhere));
    world.cluster.equal_state().await;
    world.cluster.kill(2).await;
    let (old, settings) = (copy.dir.join("data-old"), copy.settings());
    std::fs::rename(copy.dir.join("data"), &old).unwrap();
    let plan = rakit(["recover", "plan", text(&old), "--json"]).await.expect_code(0).json();
    let mut words = vec!["recover", "apply", "--from", text(&old), "--config", text(&settings)];
    words.extend(["--name", plan["name"].as_str().unwrap(), "--unreachable", "1", "--unreachable", "2"]);
    rakit(words).await.expect_code(0);
    let _process = serve(std::slice::from_ref(copy)).await;
    world.cluster.ready(0).await;

    let upload = async |node: &Node, dir: &str, flags: &[&str]| {
        let mut publish = command();
        publish.args(["publish", "--upload", "s3://foto/situs", "--public", &node.public, "--dir"]);
        run(publish.arg(world.cluster.folder().join(dir)).args(flags).envs(store.settings())).await
    };
    upload(live, "live", &[]).await.expect_code(0);
    upload(copy, "drill", &[]).await.expect_code(5);
    let id = plan["cluster"].as_str().unwrap();
    upload(copy, "drill", &["--take-over", id]).await.expect_code(0);
    // The prefix has the later epoch in the first case, and the directory in the second.
    for dir in ["live", "drill"] {
        let refused = upload(live, dir, &[]).await.expect_code(4);
        let (_, history) = refused.stderr.trim().rsplit_once("--take-over ").unwrap();
        assert_ne!(history, id);
        upload(live, dir, &["--take-over", history]).await.expect_code(0);
        upload(live, dir, &[]).await.expect_code(0);
    }
}
