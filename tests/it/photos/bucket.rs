//! Photos in a bucket: settings, the scrub, a CDN, newly joined nodes, and restores.

use kit::country::{CONTEST, stations};
use kit::node::{self, Node};
use kit::seaweed::{KEY_ID, SECRET, URL};
use tests::client::send;
use tests::cluster::{Cluster, serve};
use tests::pictures::{photo, sha256};
use tests::program::{command, path_of, rakit, run, write_file};
use tests::wait;

use super::{World, key, large_pdf, name, object_store, report};

#[tokio::test]
#[ignore = "needs clamd and SeaweedFS"]
async fn config_check_tests_bucket_access_without_printing_credentials() {
    let (mut store, cluster) = (object_store().await, Cluster::single().await);
    let (settings, file) = (store.settings(), cluster.folder().join("kunci"));
    let check = async |more: &[(&str, &str)]| {
        let mut check = command();
        check.args(["config", "check"]).arg(cluster.nodes()[0].settings()).envs(settings.clone());
        let output = run(check.envs(more.iter().copied())).await;
        assert!(![KEY_ID, SECRET].iter().any(|secret| format!("{output:?}").contains(secret)), "{output:?}");
        output
    };
    check(&[]).await.expect_code(0);
    write_file(
        &file,
        &format!("[default]\naws_access_key_id = {KEY_ID}\naws_secret_access_key = {SECRET}\n"),
    );
    let from_file = [("AWS_ACCESS_KEY_ID", ""), ("RAKIT_BUCKET_CREDENTIALS_FILE", file.to_str().unwrap())];
    check(&from_file).await.expect_code(0);
    for (variable, cause) in [
        (("AWS_ACCESS_KEY_ID", ""), "has no access key"),
        (("AWS_SECRET_ACCESS_KEY", "salah"), "SignatureDoesNotMatch"),
        (("RAKIT_BUCKET_CREDENTIALS_FILE", "tidak-ada"), "No such file"),
    ] {
        let refused = check(&[variable]).await.expect_code(5);
        assert!(refused.stdout.contains(cause), "{refused:?}");
    }
    store.kill();
    assert!(check(&[]).await.expect_code(5).stdout.contains("Connection refused"));
}

#[tokio::test]
async fn move_to_a_bucket_needs_bucket_settings() {
    let cluster = Cluster::single().await;
    let refused = rakit(["attachments", "move", "--to", "bucket", "--ops", &cluster.nodes()[0].ops]).await;
    assert!(refused.code == 5 && refused.stderr.contains("bucket.url is not set"), "{refused:?}");
}

#[tokio::test]
#[ignore = "needs clamd and SeaweedFS"]
async fn scrub_removes_only_unreferenced_uploads() {
    let (store, world) = World::with_bucket(1, &[("RAKIT_BUCKET_KEEP_UNNAMED_S", "10")]).await;
    let foreign = sha256(b"asing");
    let foreign =
        [format!("2029-lain/photos/{}/{foreign}", &foreign[..2]), "2029/photos/ab/catatan".to_owned()];
    for key in &foreign {
        assert!(store.put(key, "image/jpeg", b"asing".to_vec()).await);
    }
    let (named, unnamed, late) =
        (world.named_photo(0).await, world.upload_photo(1).await, world.upload_photo(2).await);
    let is_in = async |folder, uploaded| store.has(&key(folder, name(uploaded))).await;
    wait::until_true("the late one in the trash", async || !is_in("photos", &late).await).await;
    report(&world.officer, &stations()[2], &late).await;
    wait::until_true("an empty trash", async || {
        let left =
            [is_in("photos", &unnamed).await, is_in("trash", &unnamed).await, is_in("trash", &late).await];
        left == [false; 3]
    })
    .await;
    assert!(is_in("photos", &named).await && is_in("photos", &late).await);
    assert!(store.has(&foreign[0]).await && store.has(&foreign[1]).await);
    world.assert_served(&[named, late]).await;
    let mut body = kit::form::body(&kit::form::of_votes([90, 60, 40], 5));
    body["attachments"] = serde_json::json!([name(&unnamed)]);
    world.officer.put(&stations()[1], 0, &body).await.expect_problem(422, "invalid-form");
}

#[tokio::test]
#[ignore = "needs clamd and SeaweedFS"]
async fn new_leader_resumes_the_scrub() {
    const PHOTOS: u32 = 24;
    let store = object_store().await;
    // With these settings, a scrub pass takes about half a second for each photo.
    let slow = [("RAKIT_BUCKET_KEEP_UNNAMED_S", "10"), ("RAKIT_ATTACHMENTS_SCRUB_BYTES_PER_SECOND", "10000")];
    let world = World::in_bucket(3, &store, &slow).await;
    let leader = world.cluster.leader().await;
    for number in 0..PHOTOS {
        world.named_photo(number).await;
    }
    let note = async || {
        Some(send(world.cluster.http().get(store.address_of("2029/scrub-v1.json"))).await.ok()?.json())
    };
    let is_midway =
        |note: &serde_json::Value| note["running"]["intact"].as_u64().is_some_and(|intact| intact > 2);
    wait::until("a pass in the middle", async || note().await.filter(is_midway)).await;
    world.cluster.kill(leader).await;
    let before = note().await.unwrap();
    wait::until("the end of that pass", async || {
        let now = note().await?;
        let is_same_pass = now["passes"] == before["passes"];
        assert!(!is_same_pass || now["after"].as_str() >= before["after"].as_str(), "{before} became {now}");
        (!is_same_pass).then_some(())
    })
    .await;
}

#[tokio::test]
#[ignore = "needs clamd and SeaweedFS"]
async fn scrub_of_some_seconds_does_not_rewrite_its_note_midway() {
    let store = object_store().await;
    let slow = ("RAKIT_ATTACHMENTS_SCRUB_BYTES_PER_SECOND".to_owned(), "10000".to_owned());
    let world = World::with(1, store.settings().into_iter().chain([slow]).collect()).await;
    for number in 0..24 {
        world.named_photo(number).await;
    }
    world.attachments(&["move", "--to", "bucket"]).await.expect_code(0);
    wait::until("the end of the pass", async || {
        let note: serde_json::Value =
            serde_json::from_slice(&store.get("2029/scrub-v1.json").await.ok()?).ok()?;
        assert!(note["after"].is_null(), "{note}");
        (note["last"]["intact"] == 24).then_some(())
    })
    .await;
}

#[tokio::test]
#[ignore = "needs clamd and SeaweedFS"]
async fn node_follows_its_credentials_file_but_keeps_a_working_key() {
    let (store, folder) = (object_store().await, tempfile::tempdir().unwrap());
    let file = folder.path().join("kunci");
    let write =
        |secret| write_file(&file, &format!("aws_access_key_id={KEY_ID}\naws_secret_access_key={secret}\n"));
    write(SECRET);
    let mut world =
        World::in_bucket(1, &store, &[("RAKIT_BUCKET_CREDENTIALS_FILE", file.to_str().unwrap())]).await;
    write("salah");
    wait::until("the alarm", async || {
        world.storage(0).await?["failure"].as_str()?.contains("the old one is in use").then_some(())
    })
    .await;
    world.upload_photo(0).await;

    world.cluster.terminate(0).await;
    world.cluster.restart(0).await;
    world.officer.upload("image/jpeg", photo(1, (64, 48))).await.expect_status(503);
    write(SECRET);
    world.upload_photo(1).await;
    wait::until_true("the end of the alarm", async || world.attachments(&["status"]).await.done()).await;
}

#[tokio::test]
#[ignore = "needs clamd and SeaweedFS"]
async fn only_requests_for_an_image_are_redirected_to_the_cdn() {
    let store = object_store().await;
    let cdn = store.address_of("2029");
    let world = World::in_bucket(1, &store, &[("RAKIT_BUCKET_CDN_URL", &cdn)]).await;
    let public = &world.cluster.nodes()[0].public;
    let (named, unnamed) = (world.named_photo(0).await, world.upload_photo(1).await);
    let as_picture = async |uploaded| {
        let request = world.cluster.http().get(format!("{public}/api/v1/attachments/{}", name(uploaded)));
        request.header("Accept", "image/*").send().await.unwrap()
    };
    let shown = as_picture(&named).await;
    assert_eq!(shown.url().as_str(), store.address_of(&key("photos", name(&named))));
    assert_eq!(sha256(&shown.bytes().await.unwrap()), name(&named));
    assert_eq!(as_picture(&unnamed).await.status(), 404);
    let direct = world.cluster.public(0, &format!("/api/v1/attachments/{}", name(&named))).await;
    assert!(
        direct.header("content-security-policy").contains("sandbox"),
        "from the node: {:?}",
        direct.headers
    );
    let page = world.cluster.public(0, &format!("/tps/{}/{CONTEST}", stations()[0])).await.expect_status(200);
    let origin = cdn.split("/buckets").next().unwrap();
    assert!(
        page.header("content-security-policy").contains(&format!("img-src 'self' {origin} ")),
        "{:?}",
        page.headers
    );
}

#[tokio::test]
#[ignore = "needs clamd and SeaweedFS"]
async fn new_nodes_serve_photos_from_the_bucket_without_local_copies() {
    let (_store, world) = World::with_bucket(3, &[]).await;
    let cluster = &world.cluster;
    // This PDF is too large for a node to hold in memory while a client downloads it.
    let large = world.named_document(1, large_pdf(600_000)).await;
    let photos = [world.named_photo(0).await, large];
    let guests = [cluster.add_node("voter", false).await, cluster.add_node("edge", true).await];
    cluster.kill(2).await;
    cluster.rakit(&["node", "replace", "3", "4"]).await.expect_code(0);
    for (guest, _) in &guests {
        for uploaded in &photos {
            wait::until_true("a photo", async || world.download(&guest.public, uploaded).await == 200).await;
        }
        assert!(!guest.dir.join("data/blobs").exists(), "{}", guest.dir.display());
    }
}

#[tokio::test]
#[ignore = "needs clamd and SeaweedFS"]
async fn restored_cluster_removes_nothing_from_the_bucket_before_takeover() {
    let (store, world) = World::with_bucket(1, &[]).await;
    let old = &world.cluster;
    let path = |name: &str| old.folder().join(name).to_str().unwrap().to_owned();
    let in_backup = world.named_photo(0).await;
    rakit(["backup", &path("backups"), "--no-photos", "--ops", &old.nodes()[0].ops]).await.expect_code(0);
    let newer = world.named_photo(1).await;
    let has_scrubbed = async || world.storage(0).await.filter(|status| status["scrub"]["passes"] == 1);
    wait::until("the old owner's pass", has_scrubbed).await;
    let port = kit::ports::free(1).unwrap().to_string();
    let (backups, target) = (path("backups"), path("new"));
    let words =
        ["restore", &backups, "--cluster-dir", &target, "--nodes", "1", "--base-port", &port, "--json"];
    let restored = rakit(words).await.expect_code(0);
    assert!(restored.json()["photos_lost"].is_null(), "{restored:?}");
    let mut environment = store.settings();
    environment.push(("RAKIT_BUCKET_KEEP_UNNAMED_S".to_owned(), "10".to_owned()));
    let new = Node { environment, ..node::parse(&path_of("rakit"), &restored.stdout).unwrap().remove(0) };
    let _process = serve(std::slice::from_ref(&new)).await;
    assert_eq!(world.download(&new.public, &in_backup).await, 200);
    let attachments =
        async |words: &[&str]| rakit([&["attachments"], words, &["--ops", &new.ops]].concat()).await;
    let alarm = wait::until("the alarm", async || {
        Some(attachments(&["status"]).await).filter(|shown| shown.code == 3)
    })
    .await;
    assert!(alarm.stdout.contains("so it is not scrubbed") && alarm.stdout.contains(URL), "{alarm:?}");
    assert!(attachments(&["move", "--to", "bucket"]).await.expect_code(5).stderr.contains("--take-over"));
    assert!(store.has(&key("photos", name(&newer))).await);
    let scrub = send(old.http().get(store.address_of("2029/scrub-v1.json"))).await.unwrap().json();
    assert!(scrub["passes"] == 1 && scrub["folder"].is_null(), "only the old owner's pass: {scrub}");

    old.kill(0).await;
    attachments(&["move", "--to", "bucket", "--take-over"]).await.expect_code(0);
    wait::until_true("the scrub of the new owner", async || store.has(&key("trash", name(&newer))).await)
        .await;
    wait::until_true("the end of the alarm", async || attachments(&["status"]).await.code == 0).await;
    // `--take-over` is refused if the bucket has no owner file, for example because the bucket is empty.
    store.delete("2029/owner-v1.json").await.unwrap();
    let refused = attachments(&["move", "--to", "bucket", "--take-over"]).await.expect_code(5);
    assert!(refused.stderr.contains("has no owner-v1.json"), "{refused:?}");
    // The manual's repair for the loss of that object alone.
    assert!(store.put("2029/owner-v1.json", "application/json", b"{}".to_vec()).await);
    attachments(&["move", "--to", "bucket"]).await.expect_code(5);
    attachments(&["move", "--to", "bucket", "--take-over"]).await.expect_code(0);
    attachments(&["lost"]).await.expect_code(0);
    assert_eq!(world.download(&new.public, &in_backup).await, 200);
}
