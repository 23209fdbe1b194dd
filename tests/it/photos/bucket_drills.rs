//! A drill or a clone runs beside the live cluster, with the same bucket.

use kit::command::CommandOutput;
use kit::node::Node;
use tests::cluster::{restore, serve};
use tests::files::{copy_node, text};
use tests::pictures::photo;
use tests::program::rakit;
use tests::wait;

use super::{World, key, name, report, suspect_pdf};

const TAKE_OVER: [&str; 4] = ["move", "--to", "bucket", "--take-over"];

async fn attachments(node: &Node, words: &[&str]) -> CommandOutput {
    rakit([&["attachments"], words, &["--ops", &node.ops]].concat()).await
}

/// Copies the only node while it is stopped. The copy has other ports.
async fn copy_of(world: &mut World) -> Node {
    let live = world.cluster.nodes()[0].clone();
    let clone = Node { environment: live.environment, ..world.cluster.guest("clone", false) };
    world.cluster.terminate(0).await;
    copy_node(&live.dir, &clone.dir);
    world.cluster.restart(0).await;
    clone
}

/// Waits for an alarm that contains `cause`, and checks that it proposes no take-over.
async fn expect_alarm(node: &Node, cause: &str) {
    let shown =
        async || Some(attachments(node, &["status"]).await).filter(|shown| shown.stdout.contains(cause));
    let alarm = wait::until(cause, shown).await.expect_code(3);
    assert!(!alarm.stdout.contains("--take-over"), "{alarm:?}");
}

/// Checks that `copy` can neither withdraw a photo nor take the bucket over.
async fn expect_powerless(copy: &Node) {
    let rescan = attachments(copy, &["rescan"]).await.expect_code(4);
    assert!(rescan.stdout.contains("only the bucket's owner stores verdicts"), "{rescan:?}");
    let refused = attachments(copy, &TAKE_OVER).await.expect_code(5);
    assert!(refused.stderr.contains("owner is running"), "{refused:?}");
}

#[tokio::test]
#[ignore = "needs clamd and SeaweedFS"]
async fn drill_stores_no_verdict_and_takes_over_from_a_living_owner_only_with_the_flag() {
    let (_store, world) = World::with_bucket(1, &[]).await;
    let live = &world.cluster.nodes()[0];
    let document = world.named_document(0, suspect_pdf()).await;
    let [backups, target] = ["backups", "drill"].map(|name| world.cluster.folder().join(name));
    rakit(["backup", text(&backups), "--no-photos", "--ops", &live.ops]).await.expect_code(0);
    let environment = live.environment.clone();
    let drill = Node { environment, ..restore(&backups, &target).await };
    let _process = serve(std::slice::from_ref(&drill)).await;

    expect_alarm(&drill, "In a drill").await;
    world.detect_suspects().await;
    expect_powerless(&drill).await;
    assert_eq!(world.download(&live.public, &document).await, 200);
    attachments(live, &["status"]).await.expect_code(0);

    attachments(&drill, &[&TAKE_OVER[..], &["--from-living-owner"]].concat()).await.expect_code(0);
    // The new owner would delete the photo, so the former one must not acknowledge it.
    world.officer.upload("image/jpeg", photo(1, (64, 48))).await.expect_problem(503, "overloaded");
    expect_alarm(live, "was taken over").await;
}

#[tokio::test]
#[ignore = "needs clamd and SeaweedFS"]
async fn clone_with_the_same_epoch_removes_nothing_and_stores_no_verdict() {
    let (store, mut world) = World::with_bucket(1, &[("RAKIT_BUCKET_KEEP_UNNAMED_S", "10")]).await;
    let live = world.cluster.nodes()[0].clone();
    let document = world.named_document(0, suspect_pdf()).await;
    let clone = copy_of(&mut world).await;
    let newer = world.named_photo(1).await;
    let process = serve(std::slice::from_ref(&clone)).await;

    expect_alarm(&clone, "a clone of it").await;
    expect_alarm(&live, "a clone of it").await;
    world.detect_suspects().await;
    expect_powerless(&clone).await;
    assert_eq!(world.download(&live.public, &document).await, 200);
    expect_alarm(&live, "a clone of it").await;

    drop(process);
    // No scrub has run since the alarm, so a photo that the clone had moved would still be in the trash.
    assert!(!store.has(&key("trash", name(&newer))).await);
    attachments(&live, &TAKE_OVER).await.expect_code(0);
    attachments(&live, &["rescan"]).await.expect_code(3);
    attachments(&live, &["status"]).await.expect_code(0);
    assert_eq!(world.download(&live.public, &document).await, 410);
}

#[tokio::test]
#[ignore = "needs clamd and SeaweedFS"]
async fn older_clone_is_detected_while_the_live_cluster_is_down() {
    let (store, mut world) = World::with_bucket(1, &[("RAKIT_BUCKET_KEEP_UNNAMED_S", "10")]).await;
    let clone = copy_of(&mut world).await;
    let mut index = 0;
    for (number, station) in (0..16).zip(kit::country::stations()) {
        index = report(&world.officer, &station, &world.upload_photo(number).await).await;
    }
    wait::until("an announcement with the last form", async || {
        let presence = store.get("2029/presence-v1/1.json").await.ok()?;
        let presence: serde_json::Value = serde_json::from_slice(&presence).ok()?;
        (presence["index"].as_u64()? >= index).then_some(())
    })
    .await;
    world.cluster.kill(0).await;
    let _process = serve(std::slice::from_ref(&clone)).await;
    expect_alarm(&clone, "a clone of it").await;
}

#[tokio::test]
#[ignore = "needs clamd and SeaweedFS"]
async fn clone_of_a_running_machine_is_detected_by_its_higher_index() {
    const PRESENCE: &str = "2029/presence-v1/1.json";
    let (store, world) = World::with_bucket(1, &[]).await;
    let mut presence: serde_json::Value = wait::until("an announcement", async || {
        serde_json::from_slice(&store.get(PRESENCE).await.ok()?).ok()
    })
    .await;
    // The clone has the same process and generation. Like a node, it repeats an announcement that was overwritten.
    presence["index"] = 1_000_000.into();
    wait::until_true("a report of the clone", async || {
        assert!(store.put(PRESENCE, "application/json", presence.to_string().into_bytes()).await);
        store.has("2029/clone-v1.json").await
    })
    .await;
    expect_alarm(&world.cluster.nodes()[0], "a clone of it").await;
}
