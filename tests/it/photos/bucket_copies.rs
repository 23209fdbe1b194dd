//! Copies of a bucket, and buckets that only have the same address.

use kit::country::stations;
use kit::node::Node;
use kit::seaweed::Seaweed;
use serde_json::{Value, json};
use tests::client::{Officer, send};
use tests::cluster::{Cluster, serve};
use tests::pictures::{photo, sha256};
use tests::wait;

use super::{World, key, name, object_store, suspect_pdf};
use crate::stored_data::{node_on, unpack_part};

const TAKE_OVER: [&str; 4] = ["move", "--to", "bucket", "--take-over"];

/// Copies an object's bytes without its headers.
async fn copy_bytes(from: &Seaweed, to: &Seaweed, key: &str) {
    let bytes = from.get(key).await.unwrap();
    to.delete(key).await.unwrap();
    assert!(to.put(key, "text/plain", bytes).await);
}

async fn expect_refused_upload(officer: &Officer) {
    officer.upload("image/jpeg", photo(9, (64, 48))).await.expect_problem(503, "overloaded");
}

async fn unscanned(world: &World, count: u64) -> Value {
    wait::until("the scrub's count of lost verdicts", async || {
        world.storage(0).await.filter(|status| status["scrub"]["unscanned"] == count)
    })
    .await
}

#[tokio::test]
#[ignore = "needs clamd and SeaweedFS"]
async fn photo_without_headers_is_served_and_repaired_and_a_withdrawn_one_stays_withdrawn() {
    let (store, world) = World::with_bucket(1, &[("RAKIT_BUCKET_KEEP_UNNAMED_S", "10")]).await;
    let public = &world.cluster.nodes()[0].public;
    let photos = [world.named_photo(0).await, world.named_document(1, suspect_pdf()).await];
    world.detect_suspects().await;
    world.attachments(&["rescan"]).await.expect_code(3);
    for uploaded in &photos {
        copy_bytes(&store, &store, &key("photos", name(uploaded))).await;
    }
    let served = world.cluster.public(0, &format!("/api/v1/attachments/{}", name(&photos[0]))).await;
    assert_eq!((served.status, served.header("content-type")), (200, "image/jpeg"));
    assert_eq!(world.download(public, &photos[1]).await, 410);
    wait::until("repaired headers", async || {
        let object = world.cluster.http().head(store.address_of(&key("photos", name(&photos[0]))));
        (send(object).await.ok()?.header("content-type") == "image/jpeg").then_some(())
    })
    .await;
    assert_eq!(unscanned(&world, 1).await["scrub"]["damaged"], 0);
    assert!(world.attachments(&["status"]).await.expect_code(0).stdout.contains("attachments rescan"));
    let is_warned =
        async || world.cluster.rakit(&["health", "--json"]).await.stdout.contains("\"unscanned\"");
    assert!(is_warned().await);
    world.attachments(&["lost"]).await.expect_code(0);
    world.attachments(&["rescan"]).await.expect_code(3);
    unscanned(&world, 0).await;
    assert!(!is_warned().await);
}

#[tokio::test]
#[ignore = "needs clamd and SeaweedFS"]
async fn bucket_at_another_endpoint_is_refused_until_it_is_a_whole_copy() {
    let store = object_store().await;
    let second = object_store().await;
    let world = World::in_bucket(1, &store, &[]).await;
    let photos = [world.named_photo(0).await];
    let stranger = Cluster::alone(&std::env::temp_dir(), second.settings()).await;
    stranger.rakit(&["attachments", "move", "--to", "bucket"]).await.expect_code(0);
    drop(stranger);

    world.cluster.terminate(0).await;
    let mut node: Node = world.cluster.nodes()[0].clone();
    node.environment.push(("RAKIT_BUCKET_ENDPOINT".to_owned(), second.endpoint()));
    let _process = serve(&[node]).await;
    world.cluster.ready(0).await;
    expect_refused_upload(&world.officer).await;
    // Even a photo that this bucket has does not count.
    assert!(second.put(&key("photos", &sha256(b"asing")), "image/jpeg", b"asing".to_vec()).await);
    let mut body = kit::form::body(&kit::form::of_votes([90, 60, 40], 5));
    body["attachments"] = json!([sha256(b"asing")]);
    world.officer.put(&stations()[1], 0, &body).await.expect_status(503);
    for (words, code) in [(&["status"][..], 3), (&TAKE_OVER[..3], 5)] {
        let refused = world.attachments(words).await.expect_code(code);
        assert!(format!("{refused:?}").contains("correct bucket.endpoint"), "{refused:?}");
    }

    for note in ["2029/owner-v1.json", "2029/identity-v1.json"] {
        copy_bytes(&store, &second, note).await;
    }
    let refused = world.attachments(&TAKE_OVER).await.expect_code(5);
    assert!(refused.stderr.contains("1 of 1 sampled photos"), "{refused:?}");
    copy_bytes(&store, &second, &key("photos", name(&photos[0]))).await;
    world.attachments(&TAKE_OVER).await.expect_code(0);
    world.assert_served(&photos).await;
    assert!(second.has(&key("photos", name(&world.upload_photo(1).await))).await);

    // The former bucket differs only in its identity. The upload that finds this out is not acknowledged.
    copy_bytes(&store, &second, "2029/identity-v1.json").await;
    expect_refused_upload(&world.officer).await;
    second.delete(&key("photos", name(&photos[0]))).await.unwrap();
    world.attachments(&[&TAKE_OVER[..], &["--accept-missing"]].concat()).await.expect_code(0);
    world.upload_photo(2).await;
}

#[tokio::test]
#[ignore = "needs SeaweedFS"]
async fn bucket_chosen_at_level_9_gets_an_identity_only_from_its_owner() {
    let (store, folder) = (object_store().await, tempfile::tempdir().unwrap());
    let recorded = unpack_part(&tests::releases::newest_below(10), "bucket", folder.path()).await;
    let node = Node { environment: store.settings(), ..node_on(folder.path(), &recorded).await };
    let write = async |note: &str, content: Value| {
        assert!(
            store.put(&format!("2029/{note}-v1.json"), "application/json", content.to_string().into()).await
        );
    };
    let is_refused = async |expected: bool| {
        wait::until("the bucket's check", async || {
            let status = tests::client::trusting(&[]).get(format!("{}/api/v1/attachments/storage", node.ops));
            let status = send(status).await.ok()?.json();
            (status["storage"] == "bucket" && status["failure"].is_string() == expected).then_some(())
        })
        .await;
    };
    // Without an identity, the owner shows a wrong bucket.
    write("owner", json!({"cluster": "0a".repeat(16), "epoch": 1})).await;
    let _process = serve(std::slice::from_ref(&node)).await;
    is_refused(true).await;
    assert!(!store.has("2029/identity-v1.json").await);

    write("owner", json!({"cluster": recorded["backup"]["cluster"], "epoch": 1})).await;
    wait::until_true("an identity", async || store.has("2029/identity-v1.json").await).await;
    is_refused(false).await;
    write("identity", json!({"id": "0b".repeat(16)})).await;
    is_refused(true).await;
}
