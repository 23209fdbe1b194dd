//! Forms stored under an older release enter the transparency log in order once the feature level is raised.

use kit::country::stations;
use tests::cluster::Cluster;
use tests::program::rakit;
use tests::{releases, wait};

use super::go_client::{GoClient, checkpoint_of, write};

/// The feature level that enables the transparency log.
const LOG_LEVEL: u32 = 7;

/// Parses a bundle of log entries, in the format of `docs/reference/log.md`. Returns each entry's station, revision and
/// `leaf_index`.
fn entries(mut bundle: &[u8]) -> Vec<(String, u64, u64)> {
    let number = |bytes: &[u8]| bytes.iter().fold(0, |number, byte| number << 8 | u64::from(*byte));
    let mut entries = Vec::new();
    while let Some((length, rest)) = bundle.split_first_chunk() {
        let (entry, rest) = rest.split_at(u16::from_be_bytes(*length).into());
        entries.push((number(&entry[3..11]).to_string(), number(&entry[15..19]), number(&entry[19..27])));
        bundle = rest;
    }
    entries
}

#[tokio::test]
#[ignore = "needs an earlier release and Go"]
async fn feature_level_raise_adds_existing_forms_to_the_log_in_order() {
    let release = releases::with_programs().into_iter().rfind(|release| release.level < LOG_LEVEL);
    let release = release.unwrap_or_else(|| releases::with_programs().remove(0));
    let mut cluster = Cluster::with_register_at(1).await;
    for node in [1, 2] {
        cluster.terminate(node).await;
        cluster.start_as(node, &release.program());
        cluster.ready(node).await;
    }
    let (admin, stations) = (cluster.admin(0).await, stations());
    let officers: Vec<_> = cluster.nodes().iter().map(|node| admin.at(&node.officer)).collect();
    let mut written = Vec::new();
    // Write in reverse station order, through nodes of both releases.
    for revision in [0, 1] {
        for (station, officer) in stations[..15].iter().rev().zip(officers.iter().cycle()) {
            write(officer, std::slice::from_ref(station), revision).await;
            written.push((station.clone(), u64::from(revision) + 1));
        }
    }
    if release.level < LOG_LEVEL {
        cluster.rakit(&["level", "raise", "--all", "--yes"]).await;
    } else {
        cluster.raise_level(u64::from(LOG_LEVEL) - 1).await;
    }
    cluster.equal_state().await;
    cluster.public(0, "/log/checkpoint").await.expect_status(404);

    for node in [1, 2] {
        cluster.terminate(node).await;
        cluster.restart(node).await;
    }
    cluster.raise_level(LOG_LEVEL.into()).await;
    write(&admin, &stations[20..21], 0).await;
    written.push((stations[20].clone(), 1));
    for (place, node) in cluster.nodes().iter().enumerate() {
        checkpoint_of(&cluster, place, written.len()).await;
        let url = format!("{}/log/tile/entries/000.p/{}", node.public, written.len());
        let logged = entries(&cluster.http().get(url).send().await.unwrap().bytes().await.unwrap());
        assert!(logged.windows(2).all(|pair| pair[0].2 + 1 == pair[1].2), "{logged:?}");
        let logged: Vec<_> = logged.into_iter().map(|(station, revision, _)| (station, revision)).collect();
        assert_eq!(logged, written, "node {place}");
    }
    wait::until("a recount of the old forms", async || {
        let totals = cluster.public(1, "/log/totals").await;
        (totals.text.lines().nth(1)? == written.len().to_string()).then_some(())
    })
    .await;
    rakit(["verify", "results", &cluster.nodes()[1].public]).await.expect_code(0);
    let go = GoClient::build(cluster.folder()).await;
    go.run(&[&cluster.nodes()[2].public]).await.expect_code(0);
    cluster.equal_state().await;
}
