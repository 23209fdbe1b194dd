//! Order and progress of a rollout.
//!
//! Invariant: no I/O. The current leader always comes last. The saved state is enough to resume after any interruption.

use std::collections::{BTreeMap, BTreeSet};

use api_contract::conditions::Kind;
use api_contract::dto::roles::NodeRole;
use serde::{Deserialize, Serialize};
use tally::Levels;
use tally::ids::NodeId;

use crate::poller::{NodeReport, Survey};

/// The target state of every node. Part of the format of a rollout's state file.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Goal {
    Release(String),
    /// The previous release (rollback). Applies only to nodes that the rollout has touched.
    Back,
    /// Every node runs with new settings. A node reads its settings at startup.
    Settings,
    /// New certificates, which a node loads without a restart.
    Certificates,
}

/// The state of a node just before the rollout began to work on it.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct NodeBaseline {
    /// Identifies the node process that the restart must replace. This id is updated when the rollout is retried or
    /// rolled back.
    pub run: String,
    pub release: String,
    /// Feature levels that the release supports.
    pub levels: Levels,
    /// Fingerprints of its certificates.
    pub certificates: Vec<String>,
}

impl NodeBaseline {
    fn of(report: &NodeReport) -> Self {
        Self {
            run: report.run.clone(),
            release: report.release.clone(),
            levels: report.levels,
            certificates: report.certificates.clone(),
        }
    }
}

/// The saved state of a rollout.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Rollout {
    pub cluster: String,
    pub goal: Goal,
    /// The state that each node had when the rollout first reached it. Nodes not reached yet have no entry.
    pub before: BTreeMap<NodeId, NodeBaseline>,
    pub done: BTreeSet<NodeId>,
    pub current: Option<NodeId>,
    /// Whether the restart hook for the current node has started and has not failed.
    pub restarting: bool,
}

impl Rollout {
    pub const fn new(cluster: String, goal: Goal) -> Self {
        Self {
            cluster,
            goal,
            before: BTreeMap::new(),
            done: BTreeSet::new(),
            current: None,
            restarting: false,
        }
    }

    /// Plans a rollback, which returns every touched node to its previous release. If `self` is already a rollback,
    /// returns it unchanged so that it can resume.
    ///
    /// # Errors
    /// Fails if a previous release does not support the active feature level. The error holds that level and release.
    pub fn back(&self, level: u32) -> Result<Self, (u32, String)> {
        let barred = self.before.values().find(|before| !before.levels.has(level));
        if let Some(before) = barred {
            return Err((level, before.release.clone()));
        }
        if self.goal == Goal::Back {
            return Ok(self.clone());
        }
        Ok(Self {
            cluster: self.cluster.clone(),
            goal: Goal::Back,
            before: self.before.clone(),
            done: BTreeSet::new(),
            // If a node did not come back after its restart, roll that node back first.
            current: self.current,
            restarting: false,
        })
    }

    /// The release that a node must run, or `None` if any release is acceptable.
    pub fn release_for(&self, node: NodeId) -> Option<&str> {
        match &self.goal {
            Goal::Release(release) => Some(release),
            Goal::Back => self.before.get(&node).map(|before| before.release.as_str()),
            Goal::Settings | Goal::Certificates => None,
        }
    }

    pub const fn restarts(&self) -> bool {
        match self.goal {
            Goal::Release(_) | Goal::Back | Goal::Settings => true,
            Goal::Certificates => false,
        }
    }

    /// Whether this rollout replaces an expired certificate. If so, health problems do not block the rollout, because
    /// the expiry may keep members from reaching each other. Such a rollout drains no node.
    pub fn replaces_expired(&self, survey: &Survey) -> bool {
        self.goal == Goal::Certificates && survey.reports().any(|report| report.has(Kind::CertificateExpired))
    }

    /// The feature levels that `release` supports. They are known only if a node ran that release before the rollout
    /// reached that node. Otherwise returns `None`.
    pub fn levels_of(&self, release: &str) -> Option<Levels> {
        self.before.values().find(|before| before.release == release).map(|before| before.levels)
    }

    /// Whether the node still runs the old process, which the restart must replace.
    pub(super) fn runs_as_before(&self, report: &NodeReport) -> bool {
        self.before.get(&report.node).is_some_and(|before| before.run == report.run)
    }

    pub fn has_reached_goal(&self, report: &NodeReport) -> bool {
        let before = self.before.get(&report.node);
        match &self.goal {
            Goal::Release(_) | Goal::Back => {
                self.release_for(report.node).is_some_and(|wanted| wanted == report.release)
            }
            // The hook must have done the restart. After a crash or a manual restart, the old settings may remain.
            Goal::Settings => {
                let asked = self.restarting && self.current == Some(report.node);
                asked && before.is_some_and(|before| before.run != report.run)
            }
            Goal::Certificates => before.is_some_and(|before| before.certificates != report.certificates),
        }
    }

    /// The remaining nodes in rollout order: the node in progress, non-voters, followers that vote, then the leader. In
    /// a rollback, nodes that are down or not ready come first.
    pub fn waiting(&self, survey: &Survey) -> Vec<NodeId> {
        let leader = survey.leader();
        let place = |node: NodeId, role: NodeRole| match role {
            _ if self.goal == Goal::Back && survey.is_down(node) => 0_u8,
            _ if self.goal == Goal::Back
                && survey.report_of(node).is_some_and(|report| report.has(Kind::NotReady)) =>
            {
                1
            }
            _ if self.current == Some(node) => 2,
            NodeRole::Edge => 3,
            NodeRole::Learner => 4,
            NodeRole::Voter if leader != Some(node) => 5,
            NodeRole::Voter => 6,
        };
        let mut waiting: Vec<(u8, NodeId)> = survey
            .members()
            .filter(|(node, _)| self.is_waiting(survey, *node))
            .map(|(node, role)| (place(node, role), node))
            .collect();
        waiting.sort_unstable();
        waiting.into_iter().map(|(_, node)| node).collect()
    }

    fn is_waiting(&self, survey: &Survey, node: NodeId) -> bool {
        if self.current == Some(node) {
            return true;
        }
        if self.done.contains(&node) {
            // A finished node needs to be processed again if it runs the wrong release.
            let running = survey
                .report_of(node)
                .map(|report| report.release.as_str())
                .filter(|release| !release.is_empty());
            return running.zip(self.release_for(node)).is_some_and(|(running, wanted)| running != wanted);
        }
        if self.goal == Goal::Back && !self.before.contains_key(&node) {
            return false;
        }
        // Skip a node that reached the goal outside this rollout. Do not skip it if it is still drained.
        !matches!(survey.node(node), Some(Ok(report)) if self.has_reached_goal(report) && !report.draining)
    }

    /// Begins or resumes work on a node. The first call for a node records its previous release, which a rollback
    /// needs. Until the node reaches the goal, each call also records its current run id, which identifies the process
    /// to replace.
    pub(super) fn begin(&mut self, node: NodeId, report: Option<&NodeReport>) {
        if self.current.replace(node) != Some(node) {
            self.restarting = false;
        }
        let Some(report) = report else { return };
        let has_reached_goal = self.has_reached_goal(report);
        let before = self.before.entry(node).or_insert_with(|| NodeBaseline::of(report));
        if !has_reached_goal {
            before.run.clone_from(&report.run);
        }
    }

    pub(super) fn finish(&mut self, node: NodeId) {
        self.done.insert(node);
        self.current = None;
        self.restarting = false;
    }
}
