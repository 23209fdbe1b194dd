//! Backups in a bucket: taking, checking, pruning and restoring them.

use kit::node::{self, Node};
use kit::seaweed::Seaweed;
use serde_json::Value;
use sha2::{Digest as _, Sha256};
use tests::cluster::serve;
use tests::files::text;
use tests::pictures::{contains, sha256};
use tests::program::{path_of, rakit, run};

use super::{BACKUPS, World, files_below, large_pdf, name};

/// Destroys the cluster and restores a new one from the bucket. The new cluster must serve these photos.
async fn assert_restores(world: &World, photos: &[Value]) {
    world.cluster.kill(0).await;
    std::fs::remove_dir_all(world.data(0)).unwrap();
    let (dir, port) = (world.cluster.folder().join("new"), kit::ports::free(1).unwrap().to_string());
    let words =
        ["restore", BACKUPS, "--cluster-dir", dir.to_str().unwrap(), "--nodes", "1", "--base-port", &port];
    let restored = world.rakit(&words).await.expect_code(0);
    assert_eq!(restored.json()["forms"], photos.len());
    let new = node::parse(&path_of("rakit"), &restored.stdout).unwrap().remove(0);
    let new = Node { environment: world.store_settings.clone(), ..new };
    let _process = serve(std::slice::from_ref(&new)).await;
    for uploaded in photos {
        assert_eq!(world.download(&new.public, uploaded).await, 200);
    }
}

/// Returns the key of a large object in a bucket backup. To find one, takes a second backup into a directory and picks
/// the largest file that both backups share.
async fn largest_object(world: &World, store: &Seaweed, backup: &Value) -> String {
    let address =
        store.address_of(&format!("cadangan/backups/{}.manifest", backup["backup"].as_str().unwrap()));
    let frame = world.cluster.download(&address).await;
    assert_eq!(sha256(&frame), backup["sha256"]);
    let dir = world.cluster.folder().join("lokal");
    run(&mut world.backup_command(dir.to_str().unwrap())).await.expect_code(0);
    let files = files_below(&dir.join("objects")).into_iter().map(|file| std::fs::read(file).unwrap());
    let shared = files.filter(|bytes| contains(&frame, &Sha256::digest(bytes)));
    let hash = sha256(&shared.max_by_key(Vec::len).unwrap());
    format!("cadangan/objects/{}/{hash}", &hash[..2])
}

#[tokio::test]
#[ignore = "needs clamd and SeaweedFS"]
async fn cluster_with_photos_is_restored_from_the_bucket_alone() {
    let (_store, world) = World::with_bucket(1, &[]).await;
    let photo = world.named_photo(0).await;
    let refused = run(&mut world.backup_command(kit::seaweed::URL)).await.expect_code(5);
    assert!(refused.stderr.contains("is not empty"), "{refused:?}");
    assert_eq!(world.back_up().await.expect_code(0).json()["dir"], BACKUPS);
    assert_restores(&world, &[photo]).await;
}

#[tokio::test]
#[ignore = "needs clamd and SeaweedFS"]
async fn plain_backup_has_the_photos_of_a_bucket_that_is_then_lost() {
    let (mut store, world) = World::with_bucket(1, &[]).await;
    let photo = world.named_photo(0).await;
    let [dir, target] = ["lokal", "new"].map(|name| world.cluster.folder().join(name));
    let take = ["backup", text(&dir), "--ops", &world.cluster.nodes()[0].ops];
    rakit([&take[..], &["--no-photos"]].concat()).await.expect_code(0);
    let refused = rakit(["backup", "verify", text(&dir)]).await.expect_code(1);
    assert!(refused.stderr.contains("1 of 1 photos are missing"), "{refused:?}");
    rakit(["backup", "verify", text(&dir), "--no-photos"]).await.expect_code(0);
    rakit(take).await.expect_code(0);
    rakit(["backup", "verify", text(&dir)]).await.expect_code(0);
    store.kill();
    let new = [tests::cluster::restore(&dir, &target).await];
    let _process = serve(&new).await;
    assert_eq!(world.download(&new[0].public, &photo).await, 200);
}

#[tokio::test]
#[ignore = "needs clamd and SeaweedFS"]
async fn incremental_bucket_backup_restores_photos_stored_on_nodes() {
    let (store, world) = World::beside_store().await;
    // Large enough for a multipart upload with two parts.
    let large = world.named_document(1, large_pdf(9_000_000)).await;
    let first = world.back_up().await.expect_code(0).json();
    let photos = [large, world.named_photo(0).await];
    let second = world.back_up().await.expect_code(0).json();
    assert_eq!([&first["photos"], &second["photos"]], [1, 1]);
    assert!(second["fetched_bytes"].as_u64() < second["bytes"].as_u64(), "{second}");
    let list =
        async || world.rakit(&["backup", "list", BACKUPS]).await.json()["backups"].as_array().unwrap().len();
    world.rakit(&["backup", "prune", BACKUPS, "--keep", "1", "--dry-run"]).await.expect_code(0);
    assert_eq!(list().await, 2);
    let strays = ["objects/ab/catatan", "backups/x.manifest~", "blobs/abc/x~", "locks/lain"]
        .map(|key| format!("cadangan/{key}"));
    for key in &strays {
        assert!(store.put(key, "text/plain", b"asing".to_vec()).await);
    }
    let pruned = world.prune().await.expect_code(0).json();
    assert!(pruned["removed"][0] == first["backup"] && pruned["freed_bytes"].as_u64() > Some(0), "{pruned}");
    assert!(list().await == 1 && store.has(&strays[0]).await && store.has(&strays[3]).await);
    let verified = world.verify().await.expect_code(0).json();
    assert!(verified["sha256"] == second["sha256"] && verified["photos"] == 2, "{verified}");
    assert_restores(&world, &photos).await;
}

#[tokio::test]
#[ignore = "needs clamd and SeaweedFS"]
async fn next_backup_repairs_a_damaged_bucket_backup() {
    let (store, world) = World::beside_store().await;
    world.back_up().await.expect_code(0);
    let photo = world.named_photo(0).await;
    let backup = world.back_up().await.expect_code(0).json();
    let object = largest_object(&world, &store, &backup).await;
    assert!(store.put(&object, "text/plain", b"rusak".to_vec()).await);
    for refused in [world.verify().await, world.prune().await] {
        assert!(refused.code == 1 && refused.stderr.contains(&object["cadangan/".len()..]), "{refused:?}");
    }
    world.back_up().await.expect_code(0);
    world.verify().await.expect_code(0);
    let key = format!("blobs/{}/{}", &name(&photo)[..3], name(&photo));
    assert!(store.put(&format!("cadangan/{key}"), "text/plain", vec![7; 2_000]).await);
    let refused = world.verify().await.expect_code(1);
    assert!(refused.stderr.contains(&format!("{BACKUPS}/{key}")), "{refused:?}");
}

#[tokio::test]
#[ignore = "needs clamd and SeaweedFS"]
async fn prune_keeps_the_objects_of_a_backup_whose_manifest_arrives_damaged() {
    let (store, world) = World::beside_store().await;
    world.back_up().await.expect_code(0);
    world.named_photo(0).await;
    let backup = world.back_up().await.expect_code(0).json();
    let key = format!("cadangan/backups/{}.manifest", backup["backup"].as_str().unwrap());
    let manifest = store.get(&key).await.unwrap();
    assert!(store.put(&key, "text/plain", b"rusak".to_vec()).await);
    assert_eq!(world.prune().await.expect_code(0).json()["freed_bytes"], 0);
    assert!(store.put(&key, "text/plain", manifest).await);
    assert_eq!(world.verify().await.expect_code(0).json()["sha256"], backup["sha256"]);
}

#[tokio::test]
#[ignore = "needs clamd and SeaweedFS"]
async fn failed_bucket_backup_leaves_the_earlier_backup_intact() {
    let (mut store, world) = World::beside_store().await;
    assert!(world.verify().await.expect_code(5).stderr.contains(BACKUPS));
    let first = world.back_up().await.expect_code(0).json();
    world.named_photo(0).await;
    let lock = format!("locks/{}", "a".repeat(32));
    assert!(store.put(&format!("cadangan/{lock}"), "text/plain", b"1".to_vec()).await);
    for refused in [world.back_up().await, world.prune().await] {
        assert!(refused.code == 5 && refused.stderr.contains(&lock), "{refused:?}");
    }
    store.delete(&format!("cadangan/{lock}")).await.unwrap();
    store.kill();
    assert!(world.back_up().await.expect_code(4).stderr.contains("Connection refused"));
    store.restart(false).await.unwrap();
    assert_eq!(world.verify().await.expect_code(0).json()["sha256"], first["sha256"]);
    for (url, cause) in [("s3://foto/../lain", "must look like"), (BACKUPS, "RAKIT_BUCKET_ENDPOINT")] {
        let refused = rakit(["backup", "list", url]).await.expect_code(2);
        assert!(refused.stderr.contains(cause), "{refused:?}");
    }
}
