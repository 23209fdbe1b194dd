//! Helpers for simulated faults: one picks the node that a fault hits, one runs an operator's request on a node.

use std::time::Duration;

use super::nemesis::FaultTarget;
use super::node::Node;
use super::world::World;

/// How long an operator retries a membership change.
pub(super) const OPERATOR_MS: u64 = 8_000;

pub(super) fn target(world: &World, who: FaultTarget) -> Option<u64> {
    let leader = world.leader();
    match who {
        FaultTarget::Leader => leader,
        FaultTarget::Follower(place) => {
            let others: Vec<u64> =
                world.nodes().into_iter().map(|(id, _)| id).filter(|id| Some(*id) != leader).collect();
            others.get(usize::try_from(place).ok()?.checked_rem(others.len())?).copied()
        }
    }
}

/// Runs an operator's request on a node. `None` if the node dies or `OPERATOR_MS` passes first.
pub(super) async fn asked<T, F>(
    node: &Node,
    work: impl FnOnce(cluster::Cluster<store::MemoryEngine>) -> F,
) -> Option<T>
where
    T: Send + 'static,
    F: Future<Output = T> + Send + 'static,
{
    tokio::time::timeout(Duration::from_millis(OPERATOR_MS), node.call(work)).await.ok().flatten()
}
