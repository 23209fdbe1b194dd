//! A withdrawn photo leaves every node, the bucket and the static site. No check reports it as missing.

use kit::country::{CONTEST, stations};
use kit::form;
use serde_json::{Value, json};
use tests::client::{self, send_write};
use tests::cluster::serve;
use tests::files::text;
use tests::follower::Follower;
use tests::pictures::photo;
use tests::program::{path_of, rakit};
use tests::wait;

use super::{World, files_below, key, name};

/// Withdraws the photo of the first station. Checks that no node serves it, although a correction names it again.
async fn withdraw(world: &World, photo: &Value) {
    let (path, page) =
        (format!("/api/v1/attachments/{}", name(photo)), format!("/tps/{}/{CONTEST}", stations()[0]));
    for node in 0..3 {
        world.cluster.shows(node, &page, &path).await;
    }
    let unknown = world.attachments(&["withdraw", &"0".repeat(64), "--reason", "foto KTP"]).await;
    assert!(!unknown.done() && unknown.stdout.is_empty(), "{unknown:?}");
    world
        .attachments(&["withdraw", &name(photo).to_uppercase(), "--reason", "foto KTP"])
        .await
        .expect_code(0);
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
#[ignore = "needs clamd"]
async fn restore_to_an_earlier_point_publishes_nothing_that_was_withdrawn_since() {
    let world = World::with(1, Vec::new()).await;
    let (cluster, backups) = (&world.cluster, world.cluster.folder().join("cadangan"));
    let follower = Follower::start(cluster, text(&backups), &[]);
    follower.follows().await;
    let (wrong, other) = (world.named_photo(0).await, world.named_photo(1).await);
    let complaints = format!("/api/v1/stations/{}/complaints", stations()[0]);
    let complaint = json!({"contest": CONTEST, "revision": 1, "kind": "other", "text": "NIK 3101"});
    let request = cluster.http().post(format!("{}{complaints}", cluster.nodes()[0].officer)).json(&complaint);
    send_write(request.header("idempotency-key", uuid::Uuid::new_v4().to_string())).await.expect_status(201);
    let step = async |path: String| {
        world.officer.post(&path, &json!({"reason": "data pribadi"})).await.expect_status(204)
    };
    step(format!("{complaints}/{CONTEST}/1/release")).await;
    let point = cluster.equal_state().await.0.to_string();
    let late = world.officer.upload("image/jpeg", photo(9, (640, 480))).await.expect_status(201).json();
    super::report(&world.officer, &stations()[2], &late).await;
    wait::until_true("the photos' backup", async || {
        [&wrong, &other]
            .iter()
            .all(|one| files_below(&backups).iter().any(|file| text(file).contains(name(one))))
    })
    .await;
    for path in [&wrong, &late].map(|one| format!("/api/v1/attachments/{}", name(one))) {
        step(format!("{path}/withdrawal")).await;
    }
    step(format!("{complaints}/{CONTEST}/1/withdrawal")).await;
    follower.stores(cluster.equal_state().await.0).await;

    for (flags, withdrawn, status) in [(&[][..], 3, 410), (&["--revive-withdrawn"], 0, 200)] {
        let (target, port) =
            (cluster.folder().join(format!("baru-{status}")), kit::ports::free(1).unwrap().to_string());
        let words =
            ["restore", text(&backups), "--cluster-dir", text(&target), "--nodes", "1", "--base-port", &port];
        let made =
            world.rakit(&[&words[..], &["--index", &point], flags].concat()).await.expect_code(0).json();
        assert_eq!([&made["withdrawn"], &made["photos_lost"]], [withdrawn, 0], "{made}");
        let nodes = kit::node::parse(&path_of("rakit"), &made.to_string()).unwrap();
        rakit(["fsck", text(&nodes[0].dir.join("data"))]).await.expect_code(0);
        let _process = serve(&nodes).await;
        let public = &nodes[0].public;
        assert_eq!(
            [world.download(public, &wrong).await, world.download(public, &other).await],
            [status, 200]
        );
        assert_eq!(world.download(public, &late).await, if withdrawn > 0 { 410 } else { 404 });
        let listed = client::get_until_ok(cluster.http(), &format!("{public}{complaints}")).await;
        assert_eq!(listed.text.contains("NIK 3101"), withdrawn == 0, "{listed:?}");
    }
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
