//! Identity checks on peer requests.

use std::collections::BTreeMap;
use std::time::Duration;

use tally::ids::NodeId;

use super::harness::{CLUSTER, World, local_identity, member, until};
use crate::Member;
use crate::dial::{PeerIdentity, Purpose};
use crate::rpc::connection::PeerError;
use crate::rpc::identity::LocalIdentity;
use crate::rpc::route::Route;
use crate::rpc::wire;

const DEADLINE: Duration = Duration::from_secs(5);

/// Calls a node under the given identity and returns the refusal, if any.
async fn call_as(
    world: &World<store::MemoryDisk>,
    myself: LocalIdentity,
    certificate: PeerIdentity,
    to: Member,
    route: Route,
) -> Result<(), String> {
    let link = world.peers_of(myself, certificate).link(&to, Purpose::Control);
    let frame = if route == Route::Hello {
        wire::query::HELLO_REQUEST.encode(&())
    } else {
        let vote = crate::types::raft_vote(store::Vote { term: 1, node: 3, committed: false });
        wire::vote::REQUEST.encode(&wire::vote::VoteFrame { vote, last_log_id: None, transfer: false })
    };
    match link.call(route, frame, DEADLINE).await {
        Ok(_) => Ok(()),
        Err(PeerError::Refused(why)) => Err(why),
        Err(other) => panic!("{other}"),
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn peer_request_with_wrong_identity_is_refused() {
    let world = World::of(3).await;
    let honest = local_identity(3);
    let certificate = PeerIdentity { cluster: CLUSTER, node: NodeId(3), edge: false };
    assert_eq!(call_as(&world, honest, certificate, member(1), Route::Hello).await, Ok(()));

    let refused = |myself, certificate, to: Member, path| {
        let world = &world;
        async move { call_as(world, myself, certificate, to, path).await.unwrap_err() }
    };
    let wiped = LocalIdentity { incarnation: [0xee; 16], ..honest };
    let why = refused(wiped, certificate, member(1), Route::PreVote).await;
    assert!(why.contains("incarnation"), "{why}");
    let other_receiver = Member { incarnation: [0xee; 16], ..member(1) };
    let why = refused(honest, certificate, other_receiver, Route::Hello).await;
    assert!(why.contains("incarnation"), "{why}");
    let why = refused(LocalIdentity { epoch: 0, ..honest }, certificate, member(1), Route::Hello).await;
    assert!(why.contains("epoch 0"), "{why}");
    assert_eq!(world.node(1).failure(), None);
    let why =
        refused(LocalIdentity { cluster: [1; 16], ..honest }, certificate, member(1), Route::Hello).await;
    assert!(why.contains("another cluster"), "{why}");
    let stolen = PeerIdentity { node: NodeId(2), ..certificate };
    let why = refused(honest, stolen, member(1), Route::Hello).await;
    assert!(why.contains("certificate is of node 2"), "{why}");
    let edge = LocalIdentity { edge: true, ..honest };
    let edge_certificate = PeerIdentity { edge: true, ..certificate };
    assert_eq!(call_as(&world, edge, edge_certificate, member(1), Route::Hello).await, Ok(()));
    let why = refused(edge, edge_certificate, member(1), Route::PreVote).await;
    assert!(why.contains("edge"), "{why}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn wiped_node_cannot_rejoin_with_same_id() {
    let mut world = World::of(3).await;
    let wiped = world.follower().await;
    world.kill(wiped).await;
    let settings = crate::Settings { incarnation: [0xee; 16], ..super::harness::settings(wiped) };
    let node = world.start_empty(settings).await;
    // The others continue, and the wiped node receives nothing.
    let leader = world.node(world.leader_of_others(wiped).await);
    world.write_items(&leader, 5).await;
    assert_eq!((node.leader(), node.applied_index()), (None, 0));
    let membership: BTreeMap<_, _> =
        node.status().members.into_iter().map(|status| (status.member.id, status.role)).collect();
    assert!(membership.is_empty());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn node_learns_of_newer_epoch_only_from_voters() {
    let world = World::of(3).await;
    let later = LocalIdentity { epoch: 2, ..local_identity(3) };
    let certificate = PeerIdentity { cluster: CLUSTER, node: NodeId(3), edge: false };
    // A request from a newer epoch does not stop the node if it comes from an edge, or if the sender's id does not
    // match its certificate.
    let reader = PeerIdentity { edge: true, ..certificate };
    let other = PeerIdentity { node: NodeId(2), ..certificate };
    for (myself, certificate) in [(LocalIdentity { edge: true, ..later }, reader), (later, other)] {
        let why = call_as(&world, myself, certificate, member(1), Route::Hello).await.unwrap_err();
        assert!(why.contains("epoch 2"), "{why}");
    }
    assert_eq!(world.node(1).features().node.newer_epoch(), None);
    let link = world.peers_of(later, certificate).link(&member(1), Purpose::Control);
    let error = crate::rpc::hello::request(&link).await.unwrap_err().to_string();
    // The node stops at once, so its refusal may be lost with the connection.
    assert!(error.contains("epoch 2") || error.contains("connection was lost"), "{error}");
    let abandoned = world.node(1);
    until("it ends", || abandoned.failure().is_some_and(|why| why.contains("epoch 2"))).await;

    let earlier = world.peers_of(LocalIdentity { epoch: 0, ..later }, certificate);
    let asked = crate::rpc::hello::request(&earlier.link(&member(2), Purpose::Control)).await;
    assert!(matches!(asked, Err(PeerError::Refused(_))), "{asked:?}");
    assert_eq!(earlier.newest_epoch().after(0), Some(1));
    assert_eq!(world.node(2).failure(), None);
}
