//! Everything that Rakit asks of an object store, on two implementations of S3.

use kit::minio::Minio;
use serde_json::json;
use tests::files::text;

use super::{World, large_pdf, object_store};

async fn keeps_the_contract(settings: Vec<(String, String)>) {
    let world = World { store_settings: settings.clone(), ..World::with(1, settings).await };
    let node = &world.cluster.nodes()[0];
    let rakit = async |words: &[&str]| world.rakit(words).await.expect_code(0);
    let checked = rakit(&["config", "check", text(&node.settings())]).await.json();
    assert!(!checked["warnings"].to_string().contains("s3://"), "{checked}");

    // Large enough for a multipart upload with two parts.
    let large = world.named_document(1, large_pdf(9_000_000)).await;
    let first = world.back_up().await.expect_code(0);
    assert_eq!(first.json()["photos"], 1, "{first:?}");

    world.attachments(&["move", "--to", "bucket"]).await.expect_code(0);
    let photos = [large, world.named_photo(0).await];
    assert_eq!(world.stored(0).len(), 0);
    world.assert_served(&photos).await;
    world.attachments(&["rescan"]).await.expect_code(0);
    world.attachments(&["lost"]).await.expect_code(0);

    let second = world.back_up().await.expect_code(0);
    assert_eq!(second.json()["photos"], 1, "the new photo, which only the bucket has: {second:?}");
    let pruned = world.prune().await.expect_code(0).json();
    assert_eq!(pruned["removed"], json!([first.json()["backup"]]));
    let verified = world.verify().await.expect_code(0).json();
    assert!(verified["forms"] == 2 && verified["photos"] == 2, "{verified}");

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
