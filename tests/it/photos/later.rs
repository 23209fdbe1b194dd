//! Tests that a rescan with new virus signatures finds malware in photos that are already stored.

use kit::country::{CONTEST, stations};

use super::{World, object_store, report, suspect_pdf};

#[tokio::test]
#[ignore = "needs clamd"]
async fn rescan_withdraws_an_infected_photo_and_keeps_its_form() {
    withdraws_infected_photos(&World::new().await, 3).await;
}

#[tokio::test]
#[ignore = "needs clamd and SeaweedFS"]
async fn one_rescan_of_the_bucket_withdraws_a_photo_at_every_node() {
    let store = object_store().await;
    withdraws_infected_photos(&World::in_bucket(3, &store, &[]).await, 1).await;
}

/// Checks that a rescan withdraws an infected file. `passes` is the expected number of nodes that run the rescan.
async fn withdraws_infected_photos(world: &World, passes: usize) {
    let uploaded = world.officer.upload("application/pdf", suspect_pdf()).await.expect_status(201).json();
    assert_eq!(uploaded["media_type"], "application/pdf");
    let path = format!("/api/v1/attachments/{}", uploaded["sha256"].as_str().unwrap());
    let index = report(&world.officer, &stations()[0], &uploaded).await;
    let page = format!("/api/v1/stations/{}/{CONTEST}", stations()[0]);
    world.cluster.everywhere(&page, index).await;
    for node in 0..3 {
        world.cluster.public(node, &path).await.expect_status(200);
    }
    let rescan = ["rescan", "--json"];
    let printed = world.attachments(&rescan).await.expect_code(0).json();
    assert_eq!(printed["nodes"].as_array().unwrap().len(), passes, "{printed}");
    assert_eq!(printed["nodes"][passes - 1]["rescan"]["state"], "done", "{printed}");

    world.detect_suspects().await;
    let printed = world.attachments(&rescan).await.expect_code(3).json();
    for node in 0..passes {
        let rescanned = &printed["nodes"][node]["rescan"];
        assert_eq!(rescanned["found"][0], uploaded["sha256"], "{printed}");
        assert!(rescanned["engine"].as_str().is_some_and(|engine| engine.starts_with("ClamAV")), "{printed}");
    }
    // A scanner without that signature accepts the file again. That must not clear the finding.
    world.clamd.set_signature("Uji.Lain", b"penanda-yang-lain").unwrap();
    world.clamd.reload();
    tests::wait::until_true("a repeated upload", async || {
        world.officer.upload("application/pdf", suspect_pdf()).await.status == 201
    })
    .await;
    for node in 0..3 {
        world.cluster.public(node, &path).await.expect_problem(410, "gone");
        let shown = world.cluster.public(node, &page).await.expect_status(200).json();
        assert_eq!(
            (&shown["revision"], &shown["attachments"][0]["sha256"]),
            (&1.into(), &uploaded["sha256"])
        );
    }
}
