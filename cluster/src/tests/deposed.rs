//! Tests how a follower handles a deposed leader's messages before it learns of the new leader.

use std::time::Duration;

use openraft::EntryPayload;
use openraft::raft::AppendEntriesRequest;
use store::{MemoryDisk, MemoryEngine};
use tally::ids::NodeId;

use super::harness::{CLUSTER, World, local_identity, member, settings};
use crate::freshness::Pulse;
use crate::rpc::route::Route;
use crate::rpc::wire;
use crate::types::{RaftEntry, raft_log_id, raft_vote, store_log_id};
use crate::{Cluster, PeerIdentity, Purpose};

const DEADLINE: Duration = Duration::from_secs(5);

async fn committed(node: &Cluster<MemoryEngine>) -> Option<store::LogId> {
    node.features()
        .raft
        .with_raft_state(|state| state.local_committed().copied().map(store_log_id))
        .await
        .unwrap()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn follower_ignores_commit_index_of_later_term() {
    let disks = [(1, MemoryDisk::new())].into();
    let world = World::empty(disks);
    let follower = world.start(settings(1)).await;
    let from = PeerIdentity { cluster: CLUSTER, node: NodeId(2), edge: false };
    let link = world.peers_of(local_identity(2), from).link(&member(1), Purpose::Control);
    let entry = |index| RaftEntry {
        log_id: raft_log_id(store::LogId { term: 1, index }),
        payload: EntryPayload::Blank,
    };
    let append = |committed: store::LogId| wire::append::Append {
        request: AppendEntriesRequest {
            vote: raft_vote(store::Vote { term: 1, node: 2, committed: true }),
            prev_log_id: None,
            entries: (0..3).map(entry).collect(),
            leader_commit: Some(raft_log_id(committed)),
        },
        pulse: Pulse::default(),
    };
    for (commit, expected) in [
        (store::LogId { term: 2, index: 2 }, None),
        (store::LogId { term: 1, index: 1 }, Some(store::LogId { term: 1, index: 1 })),
    ] {
        let frame = wire::append::encode_request(&append(commit));
        let answer = link.call(Route::Heartbeat, frame, DEADLINE).await.unwrap();
        assert!(wire::append::decode_response(answer).unwrap().0.is_ok());
        assert_eq!(committed(&follower).await, expected, "commit index {commit:?}");
    }
}
