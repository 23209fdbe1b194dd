//! A withdrawn photo leaves every node, the bucket and the static site. No check reports it as missing.

use kit::country::{CONTEST, stations};
use kit::form;
use serde_json::{Value, json};
use tests::files::text;
use tests::program::rakit;
use tests::wait;

use super::{World, files_below, key, name};

/// Withdraws the photo of the first station. Checks that no node serves it, although a correction names it again.
async fn withdraw(world: &World, photo: &Value) {
    let (path, page) =
        (format!("/api/v1/attachments/{}", name(photo)), format!("/tps/{}/{CONTEST}", stations()[0]));
    for node in 0..3 {
        world.cluster.shows(node, &page, &path).await;
    }
    world
        .officer
        .post(&format!("{path}/withdrawal"), &json!({"reason": "foto KTP"}))
        .await
        .expect_status(204);
    for node in 0..3 {
        assert!(!world.cluster.shows(node, &page, "ditarik oleh penyelenggara").await.contains(&path));
        world.cluster.public(node, &path).await.expect_problem(410, "gone");
        let is_deleted = async || !world.stored(node).iter().any(|file| file.ends_with(name(photo)));
        wait::until_true("the file's deletion", is_deleted).await;
    }
    let mut body = form::body(&form::of_votes([101, 59, 40], 5));
    (body["attachments"], body["reason"]) = (json!([name(photo)]), json!("salah ketik"));
    world.officer.put(&stations()[0], 1, &body).await.expect_status(200);
    assert_eq!(world.download(&world.cluster.nodes()[0].public, photo).await, 410);
    world.attachments(&["lost"]).await.expect_code(0);
}

#[tokio::test]
#[ignore = "needs clamd"]
async fn withdrawn_photo_leaves_nodes_and_static_site_and_is_not_missed_in_a_backup() {
    let world = World::new().await;
    let (wrong, other) = (world.named_photo(0).await, world.named_photo(1).await);
    world.assert_served(&[wrong.clone(), other.clone()]).await;
    let (site, backups) = (world.cluster.folder().join("situs"), world.cluster.folder().join("cadangan"));
    let is_published = async |photo: &Value| {
        let words = ["publish", "--dir", text(&site), "--depth", "station", "--photos"];
        world.cluster.rakit(&words).await.expect_code(0);
        files_below(&site.join("current")).iter().any(|file| text(file).contains(name(photo)))
    };
    wait::until_true("the published photo", async || is_published(&wrong).await).await;

    withdraw(&world, &wrong).await;
    assert!(!is_published(&wrong).await && is_published(&other).await);
    world.rakit(&["backup", text(&backups), "--ops", &world.cluster.nodes()[0].ops]).await.expect_code(0);
    assert_eq!(world.rakit(&["backup", "verify", text(&backups)]).await.expect_code(0).json()["photos"], 1);
    world.cluster.equal_state().await;
    world.cluster.kill_all().await;
    rakit(["fsck", text(&world.data(0))]).await.expect_code(0);
}

#[tokio::test]
#[ignore = "needs clamd and SeaweedFS"]
async fn withdrawn_photo_leaves_the_bucket() {
    let (store, world) = World::with_bucket(3, &[]).await;
    let photo = world.named_photo(0).await;
    let is_stored = async || store.has(&key("photos", name(&photo))).await;
    assert!(is_stored().await);
    withdraw(&world, &photo).await;
    wait::until_true("the object's deletion", async || !is_stored().await).await;
}
