//! `rakit attachments move`, to the bucket and back.

use std::fs;

use kit::country::stations;
use kit::node::Node;
use tests::cluster::serve;
use tests::pictures::sha256;
use tests::program::{command, run};
use tests::{client, releases, wait};

use super::{World, files_below, key, name, object_store, report};
use crate::stored_data::{node_on, unpack};

/// Starts moving the photos, then kills the command and one follower before the move ends. Returns that follower.
async fn interrupt_move(world: &World, to: &str) -> usize {
    let victim = if world.cluster.leader().await == 2 { 1 } else { 2 };
    let moved = async || world.storage(victim).await?["moved"].as_u64();
    let before = moved().await.unwrap();
    let running = world.start_move(to);
    wait::until("the first moved photo", async || moved().await.filter(|moved| *moved > before)).await;
    assert_eq!(world.storage(victim).await.unwrap()["done"], false);
    drop(running);
    if to == "bucket" {
        let id = (victim + 1).to_string();
        let refused =
            world.cluster.rakit(&["node", "remove", &id, "--force", "--name", "rakit"]).await.expect_code(5);
        assert!(refused.stderr.contains("photos that have not moved"), "{refused:?}");
    }
    world.cluster.kill(victim).await;
    victim
}

#[tokio::test]
#[ignore = "needs clamd and SeaweedFS"]
async fn photo_migration_to_and_from_the_bucket_survives_a_killed_node() {
    let mut store = object_store().await;
    let mut settings = store.settings();
    // At this rate, each node moves about four photos a second.
    settings.push(("RAKIT_ATTACHMENTS_PULL_BYTES_PER_SECOND".to_owned(), "20000".to_owned()));
    let mut world = World::with(3, settings).await;
    let mut photos = Vec::new();
    for number in 0..24 {
        photos.push(world.named_photo(number).await);
    }
    for (number, to) in [(24, "bucket"), (27, "nodes")] {
        // Upload two photos before the move. The first is attached to a form during the move, and the second is
        // attached after the move.
        let early = [world.upload_photo(number).await, world.upload_photo(number + 1).await];
        let victim = interrupt_move(&world, to).await;
        let station = |offset: usize| stations()[usize::try_from(number).unwrap() + offset].clone();
        photos.push(world.named_photo(number + 2).await);
        world.cluster.restart(victim).await;
        report(&world.officer.at(&world.cluster.nodes()[victim].officer), &station(0), &early[0]).await;
        world.assert_served(&photos).await;
        world.attachments(&["move", "--to", to]).await.expect_code(0);
        if to == "nodes" {
            store.kill();
        }
        report(&world.officer, &station(1), &early[1]).await;
        photos.extend(early);
        world.assert_served(&photos).await;
        world.attachments(&["lost"]).await.expect_code(0);
        let files = (0..3).map(|node| world.stored(node).len());
        assert!(files.eq([if to == "nodes" { photos.len() } else { 0 }; 3]), "{to}");
    }
    world.cluster.equal_state().await;
    let audit = world.officer.get("/api/v1/audit?limit=1000").await.expect_status(200).text;
    assert_eq!(audit.matches("storage_changed").count(), 4, "{audit}");
}

#[tokio::test]
#[ignore = "needs clamd and SeaweedFS"]
async fn photo_migration_to_nodes_reads_every_page_of_the_bucket_listing() {
    let (store, world) = World::with_bucket(1, &[]).await;
    let contents =
        (0_u32..).map(|number| number.to_string()).filter(|text| sha256(text.as_bytes()).starts_with("ab"));
    for content in contents.take(1_100) {
        assert!(
            store.put(&key("photos", &sha256(content.as_bytes())), "application/pdf", content.into()).await
        );
    }
    world.attachments(&["move", "--to", "nodes"]).await.expect_code(0);
    assert_eq!(world.stored(0).len(), 1_100);
}

#[tokio::test]
#[ignore = "needs clamd and SeaweedFS"]
async fn photo_migration_to_nodes_waits_for_the_repair_of_a_damaged_photo() {
    let (store, world) = World::with_bucket(1, &[]).await;
    let photos = [world.named_photo(0).await, world.named_photo(1).await];
    let damaged = key("photos", name(&photos[0]));
    let intact = store.get(&damaged).await.unwrap();
    assert!(store.put(&damaged, "image/jpeg", b"rusak".to_vec()).await);
    let running = world.start_move("nodes");
    let log = || fs::read_to_string(&world.cluster.nodes()[0].log).unwrap();
    wait::until_true("a failed pass", async || log().contains("attachments cannot be moved now")).await;
    let status = world.storage(0).await.unwrap();
    assert!(status["done"] == false && status["moved"] == 1, "{status}");
    assert!(status["failure"].as_str().unwrap().contains(name(&photos[0])), "{status}");
    drop(running);

    assert!(store.put(&damaged, "image/jpeg", intact).await);
    world.attachments(&["move", "--to", "nodes"]).await.expect_code(0);
    assert_eq!(world.stored(0).len(), 2);
}

#[tokio::test]
#[ignore = "needs clamd and SeaweedFS"]
async fn photos_stored_by_a_release_without_buckets_migrate_to_the_bucket() {
    let (store, folder) = (object_store().await, tempfile::tempdir().unwrap());
    let recorded = unpack(&releases::newest_below(9), folder.path()).await;
    let node = Node { environment: store.settings(), ..node_on(folder.path(), &recorded).await };
    let names = || {
        let files = files_below(&node.dir.join("data/blobs")).into_iter();
        let names = files.filter_map(|path| path.file_name()?.to_str().map(str::to_owned));
        names.filter(|name| name.len() == 64).collect::<Vec<_>>()
    };
    let (before, _process) = (names(), serve(std::slice::from_ref(&node)).await);
    run(command().args(["attachments", "move", "--to", "bucket", "--ops", &node.ops])).await.expect_code(0);
    assert!(!before.is_empty() && names().is_empty(), "{before:?}");
    let http = client::trusting(&fs::read(folder.path().join("authority/ca.pem")).unwrap());
    for name in before {
        let response = http.get(format!("{}/api/v1/attachments/{name}", node.public)).send().await.unwrap();
        assert_eq!(sha256(&response.bytes().await.unwrap()), name);
    }
}
