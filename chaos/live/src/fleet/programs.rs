//! Support for rollouts: changes a node's binary, and closes the ports that the harness keeps open for the nodes.
//!
//! Invariant: a change to a node takes effect at the node's next start.

use std::path::Path;

use chaos_checkers::maintenance::RequestFailure;
use kit::ports;
use kit::wait::{PATIENCE, poll};
use tokio::time::Instant;

use super::Fleet;
use crate::{RunError, harness};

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
