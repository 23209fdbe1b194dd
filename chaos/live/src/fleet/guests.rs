//! Adds nodes (guests) to a running cluster.
//!
//! Invariant: a guest joins as `docs/operating` describes: invitation, `rakit join`, `rakit serve`.

use std::path::{Path, PathBuf};

use kit::command::CommandOutput;
use kit::invitation::Invitation;
use kit::node::{Guest, Node};
use kit::ports;

use super::Fleet;
use super::blueprint::NODES;
use crate::{RunError, harness, operator, require, violation};

impl Fleet {
    /// Creates a directory with settings for a node that has not joined yet. Returns its position.
    pub(crate) fn add_empty(&mut self, guest: &Guest) -> Result<usize, RunError> {
        let place = self.nodes.len();
        let directory = self.folder().join(format!("guest-{place}"));
        let spec =
            Node::empty(&self.rakit, &directory, ports::of(self.base_port, place), guest).map_err(harness)?;
        self.add("guest", spec).member = false;
        Ok(place)
    }

    /// The peer address (`host:port`) of the next node that is added to the cluster.
    pub(crate) fn next_peer_address(&self) -> String {
        let [_, _, peer, _] = ports::of(self.base_port, self.nodes.len());
        format!("127.0.0.1:{peer}")
    }

    /// Returns a port for the harness's own use. It is higher than every node's ports.
    pub(crate) fn spare_port(&self) -> u16 {
        let places = NODES + super::setup::GUESTS_MAX;
        let [first, ..] = ports::of(self.base_port, places);
        first
    }

    /// Runs `rakit node invite`, which writes the invitation file `NAME.json`.
    pub(crate) async fn host(&self, name: &str, edge: bool) -> Result<Invitation, RunError> {
        let mut invite = self.command(&["--json", "node", "invite"]);
        invite.args(edge.then_some("--edge"));
        let file = self.folder().join(format!("{name}.json"));
        Invitation::open(invite, &self.folder().join("made/ca"), &file).await.map_err(violation)
    }

    /// Runs `rakit join` for the node at index `place` in the fleet.
    pub(crate) async fn joined(
        &self,
        place: usize,
        invitation: &Path,
        again: bool,
    ) -> Result<CommandOutput, RunError> {
        operator::run(self.node(place)?.spec.join(invitation).args(again.then_some("--again"))).await
    }

    /// Invites a node and runs `rakit join` for it, but does not start it. Returns its ID. Set `again` if the node was
    /// a member before.
    pub(crate) async fn admit(&mut self, place: usize, guest: &Guest, again: bool) -> Result<u64, RunError> {
        let count = std::fs::read_dir(self.folder()).map_err(harness)?.count();
        let host = self.host(&format!("invitation-{place}-{count}"), guest.edge).await?;
        let joined = self.joined(place, &host.file, again).await?;
        require(joined.done(), || format!("an invited node cannot join: {}", joined.reason()))?;
        let id = host.guest().await.map_err(violation)?;
        self.set_id(place, id);
        Ok(id)
    }

    /// Invites a new node, runs `rakit join` for it, starts it and waits until it is ready. Returns its position and
    /// ID.
    pub(crate) async fn join_and_start(&mut self, guest: &Guest) -> Result<(usize, u64), RunError> {
        // Configure an edge node like a full node, with an officer listener, so that it can be promoted later.
        let place = self.add_empty(&Guest { edge: false, ..guest.clone() })?;
        let id = self.admit(place, guest, false).await?;
        self.start(&[place]).await?;
        Ok((place, id))
    }

    /// Initializes a second cluster with its own CA and data, but never starts it. Returns its directory.
    pub(crate) async fn foreign(&self, name: &str) -> Result<PathBuf, RunError> {
        let folder = self.folder().join(name);
        std::fs::create_dir_all(&folder).map_err(harness)?;
        kit::node::init(self.rakit(), (&folder.join("made"), name), (NODES, self.base_port), &[])
            .await
            .map_err(harness)?;
        Ok(folder)
    }

    pub(crate) fn data_of(&self, place: usize) -> Result<PathBuf, RunError> {
        Ok(self.directory(place)?.join("data"))
    }
}
