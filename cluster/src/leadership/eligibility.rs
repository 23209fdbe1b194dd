//! Decides whether a peer may become the leader, based on the peer's report and on this node's observations.

use std::sync::Arc;

use store::Engine;
use tally::ids::NodeId;

use crate::disk::DiskMonitor;
use crate::equality::Equality;
use crate::fitness::Obstacle;
use crate::greeting::Greetings;
use crate::local::LocalNode;
use crate::skew::ClockSkew;
use crate::space::DiskLevel;

/// Collects every known reason why a peer must not become the leader.
pub(crate) struct Eligibility<E: Engine> {
    node: Arc<LocalNode<E>>,
    greetings: Arc<Greetings<E>>,
    skew: Arc<ClockSkew<E>>,
    disk: Arc<DiskMonitor<E>>,
    equality: Arc<Equality<E>>,
}

impl<E: Engine> Eligibility<E> {
    pub(crate) const fn new(
        node: Arc<LocalNode<E>>,
        greetings: Arc<Greetings<E>>,
        skew: Arc<ClockSkew<E>>,
        disk: Arc<DiskMonitor<E>>,
        equality: Arc<Equality<E>>,
    ) -> Self {
        Self { node, greetings, skew, disk, equality }
    }

    /// The reason why peer `id` must not become leader. `None` if this node knows of no such reason.
    pub(crate) fn unfit(&self, id: NodeId) -> Option<texts::Message> {
        if id == self.node.id() {
            return None;
        }
        let obstacles = self.greetings.reports().get(&id).map_or(0, |report| report.obstacles);
        if self.skew.clock_is_wrong(id) || Obstacle::Clock.is_in(obstacles) {
            return Some(texts::successor_clock_wrong(id.0));
        }
        if self.equality.differs(id) || Obstacle::State.is_in(obstacles) {
            return Some(texts::successor_state_wrong(id.0));
        }
        if Obstacle::Draining.is_in(obstacles) {
            return Some(texts::successor_draining(id.0));
        }
        if self.disk.pressure_of(id) > DiskLevel::Plenty {
            return Some(texts::successor_disk_full(id.0));
        }
        (obstacles != 0).then(|| texts::successor_unwilling(id.0))
    }
}
