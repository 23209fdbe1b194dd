//! The object store hangs, dies, fills up or sends wrong bytes. Forms are still accepted, and no acknowledged photo is
//! lost.

use kit::country::stations;
use kit::form;
use kit::seaweed::{KEY_ID, SECRET};
use rustix::process::Signal;
use serde_json::json;
use tests::pictures::photo;
use tests::wait;

use super::{World, key, name, report};

async fn metric(world: &World, node: usize, line: &str) {
    let has = async || {
        world.cluster.ops(node, "/metrics").await?.text.contains(&format!("\n{line}\n")).then_some(())
    };
    wait::until(line, has).await;
}

/// Checks that uploads are refused, that the status names `cause`, and that a form without a photo is accepted.
async fn accepts_only_forms(world: &World, station: usize, cause: &str) {
    wait::until(cause, async || {
        let refused = world.officer.upload("image/jpeg", photo(9, (64, 48))).await;
        refused.expect_problem(503, "overloaded");
        assert_eq!(refused.header("retry-after"), "10");
        let status = world.attachments(&["status"]).await.expect_code(3);
        status.stdout.lines().next()?.contains(cause).then_some(())
    })
    .await;
    world.officer.report(&stations()[station], [90, 60, 40], 5).await;
    metric(world, 0, "rakit_bucket_failing 1").await;
    assert!(world.cluster.ops(0, "/").await.unwrap().text.contains("docs/operating/bucket.md"));
}

#[tokio::test]
#[ignore = "needs clamd and SeaweedFS"]
async fn forms_are_accepted_during_an_object_store_outage() {
    let (mut store, world) = World::with_bucket(3, &[]).await;
    let public = &world.cluster.nodes()[1].public;
    let mut photos = vec![world.named_photo(0).await, world.upload_photo(1).await];

    store.signal(Signal::STOP).unwrap();
    // While the object store hangs, only the node that uploaded a photo accepts a form with that photo. The other nodes
    // cannot check the photo.
    let mut body = form::body(&form::of_votes([100, 60, 40], 5));
    body["attachments"] = json!([name(&photos[1])]);
    let other = world.officer.at(&world.cluster.nodes()[1].officer);
    other.put(&stations()[1], 0, &body).await.expect_problem(503, "no-leader");
    report(&world.officer, &stations()[1], &photos[1]).await;
    accepts_only_forms(&world, 10, "no answer within").await;
    store.signal(Signal::CONT).unwrap();
    photos.push(world.named_photo(2).await);

    store.kill();
    accepts_only_forms(&world, 11, "Connection refused").await;
    assert_eq!(world.download(public, &photos[0]).await, 503, "an outage is no loss");
    world.attachments(&["lost", "--json"]).await.expect_code(4);

    store.restart(true).await.unwrap();
    wait::until_true("a download", async || world.download(public, &photos[0]).await == 200).await;
    // A full SeaweedFS leaves writes unanswered instead of refusing them, so the expected error is a timeout.
    accepts_only_forms(&world, 12, "no answer within").await;

    store.restart(false).await.unwrap();
    photos.push(world.named_photo(3).await);
    world.assert_served(&photos).await;
    metric(&world, 0, "rakit_bucket_failing 0").await;
    for node in world.cluster.nodes() {
        let log = std::fs::read_to_string(&node.log).unwrap();
        assert!(
            (node.id != 1 || log.contains("the bucket fails"))
                && !log.contains(SECRET)
                && !log.contains(KEY_ID),
            "{log}"
        );
    }
}

#[tokio::test]
#[ignore = "needs clamd and SeaweedFS"]
async fn corrupt_or_missing_objects_are_reported_and_never_served() {
    let (store, world) = World::with_bucket(3, &[("RAKIT_BUCKET_KEEP_UNNAMED_S", "10")]).await;
    let photos = [world.named_photo(0).await, world.named_photo(1).await, world.named_photo(2).await];
    assert!(store.put(&key("photos", name(&photos[0])), "image/jpeg", photo(7, (64, 48))).await);
    store.delete(&key("photos", name(&photos[1]))).await.unwrap();
    for (position, node) in world.cluster.nodes().iter().enumerate() {
        for (uploaded, status) in photos.iter().zip([503, 404, 200]) {
            assert_eq!(world.download(&node.public, uploaded).await, status);
        }
        metric(&world, position, "rakit_attachments_lost 2").await;
    }
    let lost = world.attachments(&["lost"]).await.expect_code(3).stdout;
    assert_eq!(
        photos.each_ref().map(|uploaded| lost.contains(name(uploaded))),
        [true, true, false],
        "{lost}"
    );
    for number in 0..2 {
        world.upload_photo(number).await;
    }
    world.assert_served(&photos).await;
    world.attachments(&["lost"]).await.expect_code(0);
    metric(&world, 0, "rakit_attachments_lost 0").await;
    metric(&world, 0, "rakit_bucket_attachments 3").await;
}

#[tokio::test]
#[ignore = "needs clamd and SeaweedFS"]
async fn cluster_can_abandon_a_dead_bucket() {
    let (mut store, world) = World::with_bucket(1, &[]).await;
    let gone = world.named_photo(0).await;
    store.kill();
    world.attachments(&["move", "--to", "nodes", "--abandon"]).await.expect_code(0);
    world.assert_served(&[world.named_photo(1).await]).await;
    assert!(world.attachments(&["lost"]).await.expect_code(3).stdout.starts_with(name(&gone)));
}
