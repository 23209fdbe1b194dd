//! A photo is uploaded at one node, attached to a form at another, and read at all nodes. The same test runs with
//! photos on the nodes' disks and in a bucket.

use kit::country::{CONTEST, stations};
use kit::form;
use tests::pictures::{contains, photo, sha256, shown};

use super::{World, object_store, report};

async fn bytes_at(world: &World, node: usize, path: &str) -> Vec<u8> {
    world.cluster.download(&format!("{}{path}", world.cluster.nodes()[node].public)).await
}

#[tokio::test]
#[ignore = "needs clamd"]
async fn photo_stored_on_the_nodes_is_sanitized_and_served_by_every_node() {
    keeps_the_contract(&World::new().await, 1).await;
}

#[tokio::test]
#[ignore = "needs clamd and SeaweedFS"]
async fn photo_stored_in_a_bucket_is_sanitized_and_served_by_every_node() {
    let store = object_store().await;
    keeps_the_contract(&World::in_bucket(3, &store, &[]).await, 0).await;
}

/// Uploads, attaches and downloads one photo. Each node must then have `files_each` photo files on its own disk.
async fn keeps_the_contract(world: &World, files_each: usize) {
    let came = photo(1, (640, 480));
    let uploaded = world.officer.upload("image/jpeg", came.clone()).await.expect_status(201).json();
    assert_eq!(
        (uploaded["media_type"].as_str(), uploaded["scan"].as_str()),
        (Some("image/jpeg"), Some("clean"))
    );
    let path = format!("/api/v1/attachments/{}", uploaded["sha256"].as_str().unwrap());
    for node in 0..3 {
        world.cluster.public(node, &path).await.expect_problem(404, "not-found");
    }
    let other = world.officer.at(&world.cluster.nodes()[1].officer);
    let index = report(&other, &stations()[0], &uploaded).await;

    let page = format!("/api/v1/stations/{}/{CONTEST}", stations()[0]);
    for node in 0..3 {
        // Poll, because a node omits the photo's metadata if the lookup times out.
        let shown = world.cluster.shows(node, &format!("{page}?min_index={index}"), "image/jpeg").await;
        let shown: serde_json::Value = serde_json::from_str(&shown).unwrap();
        assert_eq!(shown["attachments"][0]["sha256"], uploaded["sha256"]);
        assert_eq!(shown["attachments"][0]["media_type"], "image/jpeg");
        assert_eq!(shown["attachments"][0]["size"], uploaded["size"]);
    }
    let first = bytes_at(world, 0, &path).await;
    assert_eq!(sha256(&first), uploaded["sha256"]);
    assert_cleaned(&came, &first);

    for node in 0..3 {
        assert_eq!(bytes_at(world, node, &path).await, first, "node {node}");
        let files = world.stored(node);
        assert_eq!(files.len(), files_each, "node {node}: {files:?}");
        for file in files {
            std::fs::remove_file(file).unwrap();
        }
        assert_eq!(bytes_at(world, node, &path).await, first, "node {node} fetched it again");
    }
    assert_download_headers(world, &path).await;

    // Uploading the same photo again yields the same hash. A form with an unknown photo hash is refused.
    let again = other.upload("image/jpeg", came).await.expect_status(201).json();
    assert_eq!(again["sha256"], uploaded["sha256"]);
    let mut body = form::body(&form::of_votes([90, 60, 40], 5));
    body["attachments"] = serde_json::json!(["ab".repeat(32)]);
    other.put(&stations()[1], 0, &body).await.expect_problem(422, "invalid-form");
}

fn assert_cleaned(came: &[u8], stored: &[u8]) {
    assert!(contains(came, b"Exif"), "the telephone wrote its note");
    assert!(!contains(stored, b"Exif") && !contains(stored, b"II*"), "the place is gone");
    let upright = shown(stored);
    assert_eq!(upright.dimensions(), (480, 640), "turned as the telephone was held");
    assert!(upright.get_pixel(240, 100)[0] > 200 && upright.get_pixel(240, 540)[2] > 200);
}

async fn assert_download_headers(world: &World, path: &str) {
    let answer = world.cluster.public(2, path).await;
    assert_eq!(answer.header("cache-control"), "public, max-age=3600");
    assert!(answer.header("content-disposition").starts_with("attachment"), "{:?}", answer.headers);
    assert_eq!(answer.header("x-content-type-options"), "nosniff");
    assert!(answer.header("content-security-policy").contains("sandbox"));
}
