//! The object store runs, but fails for single objects, as after the loss of a volume. An nginx in front of SeaweedFS
//! injects these faults.

use std::fs;

use kit::seaweed::Seaweed;
use serde_json::{Value, json};
use tests::client::send;
use tests::program::write_file;
use tests::wait;
use tokio::net::TcpListener;
use tokio::time::timeout;

use super::{World, name, object_store};
use crate::proxies::{Proxy, ProxySetup, nginx};

/// In place of a status: the proxy gives no answer.
const HANG: u16 = 0;

/// One node that reaches its bucket through the proxy.
struct FaultyStore {
    world: World,
    /// The proxy's folder. A file `STATUS-NAME` there makes it answer requests for the object `NAME` with that status.
    folder: String,
    /// Gets the requests that hang.
    silent: TcpListener,
    _servers: (Proxy, Seaweed),
}

impl FaultyStore {
    async fn start(settings: &[(&str, &str)]) -> Self {
        let (store, place) = (object_store().await, ProxySetup::new());
        let (folder, file, port, upstream) =
            (place.path(""), place.path("nginx.conf"), place.public, store.endpoint());
        let temporary = nginx::temporary_paths(&folder);
        let faults = [404, 500]
            .map(|status| format!("if (-f {folder}{status}-$name) {{ return {status}; }}"))
            .concat();
        let silent = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let hang =
            format!("if (-f {folder}{HANG}-$name) {{ proxy_pass http://{}; }}", silent.local_addr().unwrap());
        let text = format!(
            "daemon off; pid {folder}pid; error_log stderr; events {{}}
            http {{ access_log off; {temporary} server {{
                listen 127.0.0.1:{port};
                location = / {{ return 200; }}
                location ~ (?<name>[^/]*)$ {{ {faults} {hang} proxy_set_header Host $http_host; proxy_pass {upstream}; }}
            }} }}"
        );
        write_file(file.as_ref(), &text);
        let http = kit::tls::trusting(&[]).unwrap().build().unwrap();
        let proxy = place.run(&http, nginx::PROGRAM, &["-c", &file]).await;
        let world =
            World::in_bucket(1, &store, &[settings, &[("RAKIT_BUCKET_ENDPOINT", &proxy.url(""))]].concat())
                .await;
        Self { world, folder, silent, _servers: (proxy, store) }
    }

    fn fail(&self, status: u16, name: &str) {
        write_file(format!("{}{status}-{name}", self.folder).as_ref(), "");
    }

    fn repair(&self, status: u16, name: &str) {
        fs::remove_file(format!("{}{status}-{name}", self.folder)).unwrap();
    }

    /// Stores photos with their forms, and returns them in the order of the bucket's listing.
    async fn photos(&self, count: u32) -> Vec<Value> {
        let mut photos = Vec::new();
        for number in 0..count {
            photos.push(self.world.named_photo(number).await);
        }
        photos.sort_by(|left, right| name(left).cmp(name(right)));
        photos
    }

    /// Waits until a pass of a move has failed because of `cause`, and checks that the move is not done.
    async fn expect_failed_pass(&self, cause: &str) {
        let log = || fs::read_to_string(&self.world.cluster.nodes()[0].log).unwrap();
        let is_failure =
            |line: &str| line.contains("attachments cannot be moved now") && line.contains(cause);
        wait::until_true("a failed pass", async || log().lines().any(is_failure)).await;
        assert_eq!(self.failure(cause).await["done"], false);
    }

    /// Waits until the node's status gives `cause` as its failure.
    async fn failure(&self, cause: &str) -> Value {
        let has_cause = |status: &Value| status["failure"].as_str().is_some_and(|text| text.contains(cause));
        wait::until(cause, async || self.world.storage(0).await.filter(has_cause)).await
    }
}

#[tokio::test]
#[ignore = "needs clamd and SeaweedFS"]
async fn listed_but_unreadable_objects_are_reported_as_lost() {
    let store = FaultyStore::start(&[("RAKIT_BUCKET_KEEP_UNNAMED_S", "10")]).await;
    let (world, photos) = (&store.world, store.photos(3).await);
    store.fail(500, name(&photos[0]));
    store.fail(404, name(&photos[1]));
    wait::until("the scrub's findings", async || {
        world.storage(0).await.filter(|status| status["scrub"]["damaged"] == 2)
    })
    .await;
    let lost = world.attachments(&["lost"]).await.expect_code(3).stdout;
    assert!(photos.iter().map(|photo| lost.contains(name(photo))).eq([true, true, false]), "{lost}");
    store.repair(500, name(&photos[0]));
    store.repair(404, name(&photos[1]));
    world.attachments(&["lost"]).await.expect_code(0);
}

#[tokio::test]
#[ignore = "needs clamd and SeaweedFS"]
async fn rescan_continues_past_an_unreadable_object_but_not_past_many() {
    let store = FaultyStore::start(&[]).await;
    let photos = store.photos(17).await;
    // The scrub may delete an upload that no form names at any time, so its absence is no fault.
    store.fail(404, name(&store.world.upload_photo(17).await));
    store.world.attachments(&["rescan"]).await.expect_code(0);
    let rescan = async || {
        store.world.attachments(&["rescan", "--json"]).await.expect_code(4).json()["nodes"][0]["rescan"]
            .take()
    };
    for status in [404, 500] {
        store.fail(status, name(&photos[0]));
        let pass = rescan().await;
        assert_eq!(pass["scanned"], 16, "{pass}");
        assert!(pass["failure"].as_str().unwrap().contains(name(&photos[0])), "{pass}");
        store.repair(status, name(&photos[0]));
    }
    for photo in &photos[..16] {
        store.fail(500, name(photo));
    }
    assert_eq!(rescan().await["scanned"], 0);
}

#[tokio::test]
#[ignore = "needs clamd and SeaweedFS"]
async fn move_to_nodes_copies_the_other_photos_and_waits_for_an_unreadable_one() {
    let store = FaultyStore::start(&[]).await;
    let (world, photos) = (&store.world, store.photos(10).await);
    let unnamed = world.upload_photo(10).await;
    for (status, name) in [(404, name(&photos[1])), (500, name(&photos[0])), (500, name(&unnamed))] {
        store.fail(status, name);
        let running = world.start_move("nodes");
        store.expect_failed_pass(name).await;
        assert_eq!(world.stored(0).len(), 10);
        drop(running);

        store.repair(status, name);
        world.attachments(&["move", "--to", "nodes"]).await.expect_code(0);
        assert_eq!(world.stored(0).len(), 11);
        world.attachments(&["move", "--to", "bucket"]).await.expect_code(0);
    }
}

#[tokio::test]
#[ignore = "needs clamd and SeaweedFS"]
async fn move_to_nodes_blames_no_photo_for_one_timeout() {
    let store = FaultyStore::start(&[]).await;
    let world = &store.world;
    // No form names the photo, so the scrub does not read it.
    let photo = world.upload_photo(0).await;
    store.fail(HANG, name(&photo));
    let hang_once = async {
        let connection = timeout(kit::wait::PATIENCE, store.silent.accept()).await;
        store.repair(HANG, name(&photo));
        connection
    };
    let (moved, connection) = tokio::join!(world.attachments(&["move", "--to", "nodes"]), hang_once);
    moved.expect_code(0);
    assert!(matches!(connection, Ok(Ok(_))), "no request hung");
    assert_eq!(world.stored(0).len(), 1);
    let log = fs::read_to_string(&world.cluster.nodes()[0].log).unwrap();
    assert!(!log.contains("does not return"), "{log}");
}

#[tokio::test]
#[ignore = "needs clamd and SeaweedFS"]
async fn rescan_and_move_do_not_end_on_an_earlier_read_of_the_owner_note() {
    let store = FaultyStore::start(&[]).await;
    let world = &store.world;
    // The bucket is empty, like a wrong one. A failed read leaves the node's copy of the note in place.
    store.fail(500, "owner-v1.json");
    world.attachments(&["rescan"]).await.expect_code(4);
    let repair_after_a_failed_pass = async {
        store.expect_failed_pass("owner-v1.json").await;
        store.repair(500, "owner-v1.json");
    };
    let (moved, ()) = tokio::join!(world.attachments(&["move", "--to", "nodes"]), repair_after_a_failed_pass);
    moved.expect_code(0);
}

#[tokio::test]
#[ignore = "needs clamd and SeaweedFS"]
async fn move_to_bucket_keeps_a_file_while_the_owner_note_or_its_object_is_unreadable() {
    let store = FaultyStore::start(&[]).await;
    let (world, cluster) = (&store.world, &store.world.cluster);
    world.attachments(&["move", "--to", "nodes"]).await.expect_code(0);
    let photos = store.photos(1).await;
    let (file, copy) = (world.stored(0).remove(0), cluster.folder().join("copy"));
    fs::copy(&file, &copy).unwrap();
    // Unlike the command, this request does not end the move. So the node keeps scanning its files.
    let begin = cluster.http().put(format!("{}/api/v1/attachments/storage", cluster.nodes()[0].ops));
    send(begin.json(&json!({"storage": "moving-to-bucket"}))).await.unwrap().expect_status(200);
    let is_moved = async || (!file.exists()).then_some(());
    wait::until("the first pass", is_moved).await;
    for object in ["owner-v1.json", name(&photos[0])] {
        store.fail(500, object);
        fs::hard_link(&copy, &file).unwrap();
        store.expect_failed_pass(object).await;
        assert!(file.exists());
        store.repair(500, object);
        wait::until("a pass after the repair", is_moved).await;
    }
    world.attachments(&["move", "--to", "bucket"]).await.expect_code(0);
    world.assert_served(&photos).await;
}

#[tokio::test]
#[ignore = "needs clamd and SeaweedFS"]
async fn photo_is_not_called_lost_by_a_store_without_the_owner_note() {
    let store = FaultyStore::start(&[]).await;
    let (photos, public) = (store.photos(1).await, &store.world.cluster.nodes()[0].public);
    store.fail(404, "owner-v1.json");
    store.failure("has no owner-v1.json").await;
    store.world.assert_served(&photos).await;
    store.fail(404, name(&photos[0]));
    assert_eq!(store.world.download(public, &photos[0]).await, 503);
    store.repair(404, "owner-v1.json");
    assert_eq!(store.world.download(public, &photos[0]).await, 404);
}
