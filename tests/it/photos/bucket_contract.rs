//! Everything that Rakit asks of an object store, on two implementations of S3.

use kit::minio::Minio;
use serde_json::json;
use tests::files::text;
use tests::program::{command, run};

use super::{World, large_pdf, object_store};

const BACKUPS: &str = "s3://foto/cadangan";

async fn keeps_the_contract(settings: Vec<(String, String)>) {
    let world = World::with(1, settings.clone()).await;
    let node = &world.cluster.nodes()[0];
    let rakit = async |words: &[&str]| {
        run(command().args(words).arg("--json").envs(settings.clone())).await.expect_code(0)
    };
    let checked = rakit(&["config", "check", text(&node.settings())]).await.json();
    assert!(!checked["warnings"].to_string().contains("s3://"), "{checked}");

    // Large enough for a multipart upload with two parts.
    let large = world.named_document(1, large_pdf(9_000_000)).await;
    let data = world.data(0);
    let back_up = ["backup", BACKUPS, "--ops", &node.ops, "--photos", text(&data)];
    let first = rakit(&back_up).await;
    assert!(first.json()["photos"] == 1 && !first.stderr.contains("in no backup"), "{first:?}");

    world.attachments(&["move", "--to", "bucket"]).await.expect_code(0);
    let photos = [large, world.named_photo(0).await];
    assert_eq!(world.stored(0).len(), 0);
    world.assert_served(&photos).await;
    world.attachments(&["rescan"]).await.expect_code(0);
    world.attachments(&["lost"]).await.expect_code(0);

    let second = rakit(&back_up).await;
    assert!(second.stderr.contains("the photos in s3://foto/2029 are in no backup"), "{second:?}");
    let pruned = rakit(&["backup", "prune", BACKUPS, "--keep", "1"]).await.json();
    assert_eq!(pruned["removed"], json!([first.json()["backup"]]));
    let verified = rakit(&["backup", "verify", BACKUPS]).await.json();
    assert!(verified["forms"] == 2 && verified["photos"] == 1, "{verified}");

    let site = world.cluster.folder().join("situs");
    let publish = ["publish", "--upload", "s3://foto/situs", "--public", &node.public, "--dir", text(&site)];
    let published = rakit(&publish).await.json();
    assert_eq!(published["uploaded"], published["files"]);

    world.attachments(&["move", "--to", "nodes"]).await.expect_code(0);
    assert_eq!(world.stored(0).len(), 2);
}

#[tokio::test]
#[ignore = "needs clamd and SeaweedFS"]
async fn seaweedfs_serves_photos_backups_and_the_site() {
    let store = object_store().await;
    keeps_the_contract(store.settings()).await;
}

#[tokio::test]
#[ignore = "needs clamd and MinIO"]
async fn minio_serves_photos_backups_and_the_site() {
    let store = Minio::start(&std::env::temp_dir()).await.unwrap();
    keeps_the_contract(store.settings()).await;
}
