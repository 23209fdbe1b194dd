//! Membership changes check the photos of a node that runs an earlier release.

use kit::clamd::Clamd;
use kit::node::Node;
use tests::cluster::Cluster;
use tests::releases;

use super::{World, files_below, name};
use crate::joining::join;

#[tokio::test]
#[ignore = "needs an earlier release and clamd"]
async fn node_of_an_earlier_release_has_all_photos_after_its_promotion() {
    let release = releases::newest();
    let (program, clamd) = (release.program(), Clamd::start().await.unwrap());
    let cluster = Cluster::create(&std::env::temp_dir(), 1, vec![clamd.setting()], Some(release.level)).await;
    let world = World::of(cluster, clamd).await;
    let (cluster, photo) = (&world.cluster, world.named_photo(0).await);

    let invitation = cluster.folder().join("invitation.json");
    let host = cluster.invite(&invitation, &[]).await;
    let guest = Node { program, ..cluster.guest("guest", false) };
    join(&guest, &invitation, &[]).await.expect_code(0);
    let id = host.guest().await.unwrap();
    let _process = guest.start().unwrap();
    cluster.rakit(&["node", "promote", &id.to_string()]).await.expect_code(0);
    let files = files_below(&guest.dir.join("data/blobs"));
    assert!(files.iter().any(|file| file.ends_with(name(&photo))), "{files:?}");
}
