//! Obstacles: conditions under which a node follows and votes but must not lead.
//!
//! Invariant: a node with any obstacle does not stand for election. A leader transfers leadership when an obstacle
//! appears. Each obstacle is set and cleared independently.

use std::sync::Arc;
use std::sync::atomic::{AtomicU8, Ordering};

use store::Engine;

use crate::adapter::RaftHandle;
use crate::local::LocalNode;

/// Why a node must not lead. Each obstacle is one bit on the wire.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum Obstacle {
    /// The node's clock is wrong.
    Clock,
    /// An operator is about to stop the node.
    Draining,
    /// The node's state is quarantined.
    State,
}

impl Obstacle {
    /// Whether this obstacle's bit is set in `bits`, the mask that a peer reported.
    pub(crate) const fn is_in(self, bits: u8) -> bool {
        bits & self.bit() != 0
    }

    const fn bit(self) -> u8 {
        match self {
            Self::Clock => 1,
            Self::Draining => 2,
            Self::State => 4,
        }
    }
}

#[derive(Debug, Default)]
struct Obstacles(AtomicU8);

impl Obstacles {
    fn has(&self, obstacle: Obstacle) -> bool {
        obstacle.is_in(self.bits())
    }

    fn bits(&self) -> u8 {
        self.0.load(Ordering::Relaxed)
    }

    /// Sets or clears an obstacle to leadership. Returns two flags: whether this call changed anything, and whether the
    /// node is free of all obstacles.
    fn set(&self, obstacle: Obstacle, present: bool) -> (bool, bool) {
        let before = if present {
            self.0.fetch_or(obstacle.bit(), Ordering::Relaxed)
        } else {
            self.0.fetch_and(!obstacle.bit(), Ordering::Relaxed)
        };
        let changed = obstacle.is_in(before) != present;
        (changed, self.0.load(Ordering::Relaxed) == 0)
    }
}

/// Tracks the reasons why this node must not lead. While any applies, the node does not stand for election.
pub(crate) struct Fitness<E: Engine> {
    raft: RaftHandle<E>,
    node: Arc<LocalNode<E>>,
    obstacles: Obstacles,
}

impl<E: Engine> Fitness<E> {
    pub(crate) fn new(raft: RaftHandle<E>, node: Arc<LocalNode<E>>) -> Self {
        Self { raft, node, obstacles: Obstacles::default() }
    }

    pub(crate) fn has(&self, obstacle: Obstacle) -> bool {
        self.obstacles.has(obstacle)
    }

    /// The conditions that keep this node from leading, as the bit set that is sent to peers.
    pub(crate) fn bits(&self) -> u8 {
        self.obstacles.bits()
    }

    /// Sets or clears an obstacle to leadership. Returns false if the obstacle was already in that state.
    pub(crate) fn set(&self, obstacle: Obstacle, present: bool) -> bool {
        let (changed, fit) = self.obstacles.set(obstacle, present);
        if changed {
            self.raft.runtime_config().elect(fit && !self.node.settings().edge);
        }
        changed
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn setting_leadership_obstacle_is_idempotent() {
        let obstacles = Obstacles::default();
        assert!(!obstacles.has(Obstacle::Clock));
        assert_eq!(obstacles.set(Obstacle::Clock, true), (true, false));
        assert_eq!(obstacles.set(Obstacle::Clock, true), (false, false));
        assert!(obstacles.has(Obstacle::Clock));
        assert_eq!(obstacles.set(Obstacle::Clock, false), (true, true));
        assert_eq!(obstacles.set(Obstacle::Clock, false), (false, true));
    }
}
