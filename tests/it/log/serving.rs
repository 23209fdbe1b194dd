//! Nodes keep signing the transparency log when one node fails. The log's HTTP routes refuse invalid requests.

use kit::country::{CONTEST, stations};
use tests::cluster::Cluster;
use tests::files::write_bytes;
use tests::program::{rakit, write_file};
use tests::{client, wait};

use super::go_client::{checkpoint_of, write};
use super::verify_fixture::totals_of;

fn signatures(note: &str) -> usize {
    note.lines().filter(|line| line.starts_with('\u{2014}')).count()
}

#[tokio::test]
async fn majority_signs_while_a_node_is_down_or_has_lost_its_key() {
    let mut cluster = Cluster::with_register().await;
    let (stations, first) = (stations(), cluster.leader().await);
    let other = (first + 1) % 3;
    let officer = cluster.admin(other).await;
    write(&officer, &stations[..3], 0).await;
    let keys = wait::until("three keys", async || {
        Some(cluster.public(other, "/log/keys").await.text)
            .filter(|keys| keys.matches("\nnode ").count() == 3)
    })
    .await;

    cluster.kill(first).await;
    cluster.leader().await;
    write(&officer, &stations[3..5], 0).await;
    assert_eq!(signatures(&checkpoint_of(&cluster, other, 5).await), 2);

    let data = cluster.nodes()[first].dir.join("data");
    write_file(&data.join("log.key"), &"07".repeat(32));
    let checked = rakit(["fsck", data.to_str().unwrap()]).await.expect_code(3);
    assert!(checked.stderr.contains("only the log key is damaged"), "{checked:?}");
    cluster.restart(first).await;
    let number = cluster.nodes()[first].id.to_string();
    wait::until("the node without a key leads", async || {
        (cluster.rakit_json(&["node", "transfer", &number]).await.code == 0).then_some(())
    })
    .await;
    write(&officer, &stations[5..6], 0).await;
    assert_eq!(signatures(&totals_of(&cluster, 6).await), 2);
    assert_eq!(cluster.public(other, "/log/keys").await.text, keys);

    for verb in ["health", "status"] {
        let report = cluster.rakit_json(&[verb]).await.expect_code(3);
        assert!(report.stdout.contains(&format!("rakit node replace-key {number}")), "{report:?}");
    }
    cluster.rakit_json(&["node", "replace-key", &number]).await.expect_code(0);
    wait::until("three signatures", async || {
        (signatures(&cluster.public(first, "/log/checkpoint").await.text) == 3).then_some(())
    })
    .await;
    let replaced = cluster.public(first, "/log/keys").await.text;
    assert_eq!(replaced.lines().filter(|line| !keys.contains(line)).count(), 1, "{replaced}");
    refusals(&cluster, &stations).await;
}

#[tokio::test]
async fn restarted_node_reuses_saved_totals_and_replaces_wrong_ones() {
    /// The bytes of the file `totals.tree` that hold the log index.
    const INDEX: std::ops::Range<usize> = 37..45;
    let mut cluster = Cluster::single_with_register().await;
    let (stations, node) = (stations(), cluster.nodes()[0].clone());
    let file = node.dir.join("data/totals.tree");
    write(&cluster.admin(0).await, &stations[..1], 0).await;
    let first = wait::until("the saved totals", async || std::fs::read(&file).ok()).await;
    // Report a form in a second village. The saved totals tree has no entry for that village.
    write(&cluster.admin(0).await, &stations[200..201], 0).await;
    let signed = totals_of(&cluster, 2).await;
    let index: u64 = signed.lines().find_map(|line| line.strip_prefix("index ")?.parse().ok()).unwrap();
    let mut mislabelled = first.clone();
    mislabelled[INDEX].copy_from_slice(&index.to_be_bytes());
    let mut cut = first.clone();
    cut.pop();
    // `read` is how often the node's log must report reading a saved tree, and `rejected` how often it must report
    // rejecting one. Both counts are cumulative over the restarts.
    for (bytes, read, rejected) in [(first, 1, 0), (cut, 1, 0), (mislabelled, 2, 1)] {
        // `mislabelled` is an old tree with a newer log index. Stop the node cleanly before writing that tree. A killed
        // node would replay the Raft log and might reach an older checkpoint that matches the tree. It would then
        // accept the tree.
        if rejected == 0 {
            cluster.kill(0).await;
        } else {
            cluster.terminate(0).await;
        }
        write_bytes(&file, &bytes);
        cluster.restart(0).await;
        assert_eq!(totals_of(&cluster, 2).await, signed);
        let proof = format!("/log/totals/{CONTEST}/{}", stations[200]);
        wait::until("a proof", async || (cluster.public(0, &proof).await.status == 200).then_some(())).await;
        let log = std::fs::read_to_string(&node.log).unwrap();
        let lines = ["read the saved totals", "do not give the signed", "contradicts"]
            .map(|text| log.matches(text).count());
        assert_eq!(lines, [read, rejected, 0], "{log}");
    }
}

#[tokio::test]
async fn restarted_node_continues_its_saved_trends() {
    let mut cluster = Cluster::single_with_register().await;
    let (stations, node, path) =
        (stations(), cluster.nodes()[0].clone(), format!("/api/v1/trend/{CONTEST}/0"));
    write(&cluster.admin(0).await, &stations[..2], 0).await;
    wait::until("the saved trends", async || node.dir.join("data/trends").exists().then_some(())).await;
    write(&cluster.admin(0).await, &stations[2..5], 0).await;
    let before = cluster.public(0, &path).await.expect_status(200).json();
    assert_eq!(before["points"].as_array().unwrap().len(), 5);
    cluster.kill(0).await;
    cluster.restart(0).await;
    let after = wait::until("the trend", async || {
        Some(cluster.public(0, &path).await).filter(|page| page.status == 200)
    });
    assert_eq!(after.await.json()["points"], before["points"]);
    let log = std::fs::read_to_string(&node.log).unwrap();
    assert!(log.contains("read the saved trends") && !log.contains("reading all histories"), "{log}");
}

/// Checks that the log's routes refuse invalid requests. The log must hold the forms of the first six stations.
async fn refusals(cluster: &Cluster, stations: &[String]) {
    let (reported, silent) = (&stations[0], &stations[6]);
    let tile = cluster.public(0, "/log/tile/0/000.p/6").await.expect_status(200);
    assert_eq!(tile.headers["content-length"], "192");
    for path in [
        "tile/0/000.p/7".to_owned(),
        "tile/0/000".to_owned(),
        "tile/0/0.p/6".to_owned(),
        "tile/1/000.p/1".to_owned(),
        "tile/63/x999/x999/x999/x999/x999/999".to_owned(),
        "forms/001.p/1".to_owned(),
        "contests/none".to_owned(),
        format!("receipts/{CONTEST}/{reported}/2"),
        format!("receipts/{CONTEST}/{reported}/-1"),
        format!("receipts/{CONTEST}/{silent}/latest"),
        format!("totals/{CONTEST}/{silent}"),
        format!("totals/{CONTEST}/1"),
    ] {
        assert_eq!(cluster.public(0, &format!("/log/{path}")).await.status, 404, "{path}");
    }
    let (totals, node) = (totals_of(cluster, 6).await, &cluster.nodes()[0]);
    for (listener, body, status) in [
        (&node.officer, totals.clone(), 403),
        (&node.officer, totals.replacen("rakit/", "other/", 1), 404),
        (&node.officer, checkpoint_of(cluster, 0, 6).await, 400),
        (&node.officer, String::new(), 400),
        (&node.public, totals, 405),
    ] {
        let request = cluster.http().post(format!("{listener}/log/cosignatures")).body(body);
        client::send(request).await.unwrap().expect_status(status);
    }
}
