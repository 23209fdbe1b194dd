//! The operator's view of a cluster: each member's report about itself and its peers.
//!
//! Invariant: a survey lists exactly the members. A member that did not answer is listed with the reason.

use std::collections::BTreeMap;

use api_contract::conditions::{self, Condition, Kind};
use api_contract::dto::cluster::{Cluster, Member};
use api_contract::dto::roles::NodeRole;
use tally::Levels;
use tally::ids::NodeId;

#[derive(Clone, Debug, Eq, PartialEq)]
pub struct NodeReport {
    pub node: NodeId,
    pub cluster: String,
    /// Run id of the node's process. It changes with every restart.
    pub run: String,
    pub release: String,
    /// Feature levels that the release supports.
    pub levels: Levels,
    /// The active feature level, according to the node's applied state.
    pub level: u32,
    pub term: u64,
    pub leader: Option<NodeId>,
    pub applied: u64,
    pub committed: u64,
    pub draining: bool,
    /// All conditions that the node knows of, also those of its peers.
    pub conditions: Vec<Condition>,
    /// Fingerprints of its certificates.
    pub certificates: Vec<String>,
    /// Its view of the membership, including itself.
    pub members: Vec<Peer>,
}

impl NodeReport {
    pub fn of(status: &Cluster) -> Self {
        let own = status.own();
        let levels = own.and_then(|own| own.levels);
        let peer = |one: &Member| Peer { node: NodeId(one.id), role: one.role, reachable: one.reachable };
        Self {
            node: NodeId(status.node),
            cluster: status.cluster.clone(),
            run: status.run.clone(),
            release: own.and_then(|own| own.release.clone()).unwrap_or_default(),
            levels: levels
                .map_or(Levels::KNOWN, |levels| Levels { oldest: levels.oldest, newest: levels.newest }),
            level: status.level,
            term: status.term,
            leader: status.leader.map(NodeId),
            applied: status.index,
            committed: status.committed,
            draining: own.is_some_and(|own| own.draining),
            conditions: conditions::of(status),
            certificates: status.certificates.iter().map(|life| life.sha256.clone()).collect(),
            members: status.nodes.iter().map(peer).collect(),
        }
    }

    /// Whether the node itself has a condition of this kind.
    pub fn has(&self, kind: Kind) -> bool {
        self.conditions.iter().any(|one| one.kind == kind && one.node == Some(self.node.0))
    }
}

/// `status`, corrected by all `answers`: a node may lag, and hears about its peers only every two seconds.
fn updated(status: &Cluster, answers: &[Cluster]) -> Cluster {
    let mut status = status.clone();
    for other in answers {
        status.committed = status.committed.max(other.committed);
        status.level = status.level.max(other.level);
        let known = status.nodes.iter_mut().find(|member| member.id == other.node);
        if let Some((known, own)) = known.zip(other.own()) {
            known.release.clone_from(&own.release);
            known.disk = own.disk;
        }
    }
    status
}

/// A member as listed by another member.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct Peer {
    pub node: NodeId,
    pub role: NodeRole,
    /// Whether the reporting member reaches this peer.
    pub reachable: bool,
}

/// The status of all members at about the same time.
#[derive(Clone, Debug, Default)]
pub struct Survey {
    nodes: BTreeMap<NodeId, (NodeRole, Result<NodeReport, String>)>,
}

impl Survey {
    /// Builds a survey from the nodes' answers. The member list comes from the answer with the highest applied index. A
    /// member that did not answer gets its error from `silent`. If `silent` has no entry for that member, the error is
    /// `unknown_address_error`.
    pub fn new(answers: &[Cluster], silent: &BTreeMap<NodeId, String>, unknown_address_error: &str) -> Self {
        let answers: Vec<_> =
            answers.iter().map(|status| NodeReport::of(&updated(status, answers))).collect();
        let newest = answers.iter().max_by_key(|report| (report.applied, report.node));
        let members = newest.map(|report| report.members.clone()).unwrap_or_default();
        let mut answered: BTreeMap<NodeId, NodeReport> =
            answers.into_iter().map(|report| (report.node, report)).collect();
        let nodes = members.into_iter().map(|peer| {
            let why = || silent.get(&peer.node).cloned().unwrap_or_else(|| unknown_address_error.to_owned());
            (peer.node, (peer.role, answered.remove(&peer.node).ok_or_else(why)))
        });
        Self { nodes: nodes.collect() }
    }

    /// Drops the conditions that have one of these codes.
    #[must_use]
    pub fn ignoring(mut self, codes: &[String]) -> Self {
        for report in self.nodes.values_mut().filter_map(|(_, answer)| answer.as_mut().ok()) {
            report.conditions.retain(|one| codes.iter().all(|code| code != one.code()));
        }
        self
    }

    /// Whether no member answered.
    pub fn is_empty(&self) -> bool {
        self.nodes.is_empty()
    }

    /// All members and their roles, ordered by id.
    pub fn members(&self) -> impl Iterator<Item = (NodeId, NodeRole)> + '_ {
        self.nodes.iter().map(|(node, (role, _))| (*node, *role))
    }

    pub fn reports(&self) -> impl Iterator<Item = &NodeReport> {
        self.nodes.values().filter_map(|(_, answer)| answer.as_ref().ok())
    }

    /// A member's report, or the reason why it is missing. `None` if `node` is not a member.
    pub fn node(&self, node: NodeId) -> Option<&Result<NodeReport, String>> {
        self.nodes.get(&node).map(|(_, answer)| answer)
    }

    pub fn report_of(&self, node: NodeId) -> Option<&NodeReport> {
        self.node(node)?.as_ref().ok()
    }

    /// Whether the node is down: this command cannot reach it, and no responding member can. So a broken SSH tunnel on
    /// the operator's side does not make a node count as down.
    pub fn is_down(&self, node: NodeId) -> bool {
        let mut listed = self.reports().flat_map(|report| &report.members).filter(|peer| peer.node == node);
        matches!(self.node(node), Some(Err(_))) && listed.all(|peer| !peer.reachable)
    }

    /// The leader of the highest reported term, if a majority of the voters agrees on it.
    pub fn leader(&self) -> Option<NodeId> {
        let voters = || self.nodes.values().filter(|(role, _)| *role == NodeRole::Voter);
        let term = self.reports().map(|report| report.term).max()?;
        let known =
            || voters().filter_map(|(_, answer)| answer.as_ref().ok()).filter(|report| report.term == term);
        let leader = known().find_map(|report| report.leader)?;
        let agreeing = known().filter(|report| report.leader == Some(leader)).count();
        (agreeing * 2 > voters().count()).then_some(leader)
    }

    /// The last index that any member knows to be committed.
    pub fn committed(&self) -> u64 {
        self.reports().map(|report| report.committed).max().unwrap_or_default()
    }

    /// The highest feature level that any responding member has applied.
    pub fn level(&self) -> u32 {
        self.reports().map(|report| report.level).max().unwrap_or_default()
    }
}
