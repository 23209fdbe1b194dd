//! Support for rollouts: changes a node's binary, closes the ports that the harness keeps open for the nodes, and
//! raises the cluster's feature level.
//!
//! Invariant: a change to a node takes effect at the node's next start.

use std::path::Path;

use chaos_checkers::maintenance::RequestFailure;
use kit::ports;
use kit::wait::{PATIENCE, poll};
use tokio::time::Instant;

use super::Fleet;
use crate::{RunError, harness, violation};

impl Fleet {
    /// Sets the program for a node's next start.
    pub(crate) fn install(&mut self, place: usize, rakit: &Path) -> Result<(), RunError> {
        let node = self.nodes.get_mut(place).ok_or_else(|| harness("no such node"))?;
        rakit.clone_into(&mut node.spec.program);
        Ok(())
    }

    /// Waits until the first node deletes `founding.json`. By then it has created the first account from that file.
    pub(super) async fn wait_founded(&self) -> Result<(), RunError> {
        let plan = self.data_of(0)?.join("founding.json");
        let founded = poll(PATIENCE, async || (!plan.exists()).then_some(())).await;
        founded.ok_or_else(|| harness("the cluster is not founded"))
    }

    /// Raises the cluster's feature level to `level`, unless it is already that high. All nodes must be running.
    pub(crate) async fn raise_level(&self, level: u32) -> Result<(), RunError> {
        let operator = self.operator(0)?;
        // A node that has just restarted may report feature level 0. Treat that as level 1.
        let active = operator.cluster().await.map_err(harness)?.value.level.max(1);
        for step in active + 1..=level {
            operator.raise_level(step).await.map_err(harness)?;
        }
        Ok(())
    }

    /// Restarts all members with the program under test, and raises the feature level to the newest one.
    pub(crate) async fn finish_upgrade(&mut self) -> Result<(), RunError> {
        let (members, rakit) = (self.members(), self.rakit.clone());
        let active = self.operator(0)?.cluster().await.map_err(harness)?.value.level.max(1);
        for place in &members {
            self.kill(*place);
            self.install(*place, &rakit)?;
        }
        self.start(&members).await?;
        let operator = self.operator(0)?;
        for step in active + 1..=tally::LEVEL_NEWEST {
            // Retry: the cluster refuses to raise the feature level until every member has reported its release.
            let raised = poll(PATIENCE, async || operator.raise_level(step).await.ok()).await;
            raised.ok_or_else(|| violation(format!("the level does not rise to {step}")))?;
        }
        Ok(())
    }

    /// Drops the harness's listening sockets for all nodes, so that a node's ports are closed while it restarts.
    pub(crate) fn release_ports(&mut self) {
        self.nodes.iter_mut().for_each(|node| node.spec.sockets.clear());
    }

    /// Removes and returns the recorded failures of requests to the public and officer listeners. Each failure has a
    /// timestamp.
    pub(crate) fn take_failures(&self) -> Vec<(Instant, RequestFailure)> {
        let places = 0..self.nodes.len();
        let ports = places.flat_map(|place| {
            let [public, officer, ..] = ports::of(self.base_port, place);
            [public, officer]
        });
        self.transport.take_failures(&ports.collect::<Vec<_>>())
    }
}
