//! Safety checks that find a cluster's existing problems, and predict what would break if one node stopped.
//!
//! Invariant: a node may stop only if all other voters are healthy and form a majority.

use api_contract::dto::roles::{DiskState, NodeRole};
use cluster::LAG_ENTRIES_MAX;
use tally::Levels;
use tally::ids::NodeId;

use super::plan::Rollout;
use super::survey::{NodeReport, Survey};

/// A problem found in a [`Survey`].
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum Concern {
    Silent {
        node: NodeId,
        why: String,
        votes: bool,
    },
    /// No leader is recognized by a majority of the voters.
    NoLeader,
    /// The remaining healthy voters would not be a majority.
    NoMajority {
        /// Number of healthy voters, excluding the node that would stop.
        sound: usize,
        needed: usize,
    },
    /// No remaining voter could take over leadership.
    NoSuccessor,
    NotReady {
        node: NodeId,
        why: String,
        votes: bool,
    },
    Behind {
        node: NodeId,
        entries: u64,
        votes: bool,
    },
    /// A member is low on disk space.
    Disk {
        node: NodeId,
        disk: DiskState,
    },
    /// A certificate expires soon or has expired.
    Certificate {
        node: NodeId,
        name: String,
        /// Whole days until the certificate expires; negative if it has expired.
        days: i64,
    },
    /// A member's release does not support the active feature level.
    Level {
        node: NodeId,
        /// The active feature level.
        level: u32,
        levels: Levels,
    },
    /// A voter's key for the transparency log is damaged.
    LogKey {
        node: NodeId,
    },
    /// Members run different releases.
    Releases(Vec<String>),
}

impl Concern {
    /// Whether this concern blocks a rollout. Other concerns are only warnings.
    pub const fn stops(&self) -> bool {
        match self {
            Self::Silent { votes, .. } | Self::NotReady { votes, .. } | Self::Behind { votes, .. } => *votes,
            Self::NoLeader
            | Self::NoMajority { .. }
            | Self::NoSuccessor
            | Self::Level { .. }
            | Self::LogKey { .. } => true,
            Self::Disk { disk, .. } => matches!(disk, DiskState::Scarce | DiskState::Critical),
            Self::Certificate { days, .. } => *days < 0,
            Self::Releases(_) => false,
        }
    }
}

pub fn current_concerns(survey: &Survey) -> Vec<Concern> {
    let mut concerns = Vec::new();
    if survey.leader().is_none() {
        concerns.push(Concern::NoLeader);
    }
    for (node, role) in survey.members() {
        concerns.extend(of_member(survey, node, role));
    }
    let mut releases: Vec<String> = survey.reports().map(|report| report.release.clone()).collect();
    // A node reports an empty release until its first contact with the cluster.
    releases.retain(|release| !release.is_empty());
    releases.sort();
    releases.dedup();
    if releases.len() > 1 {
        concerns.push(Concern::Releases(releases));
    }
    concerns
}

/// Lists what would break if the node `gone` stopped now. Also lists the problems that the other members already have.
pub fn concerns_without(survey: &Survey, gone: NodeId) -> Vec<Concern> {
    let mut concerns: Vec<Concern> = Vec::new();
    if survey.leader().is_none() {
        concerns.push(Concern::NoLeader);
    }
    let voters: Vec<NodeId> =
        survey.members().filter(|(_, role)| *role == NodeRole::Voter).map(|(node, _)| node).collect();
    let mut sound: usize = 0;
    let mut leaders: usize = 0;
    for (node, role) in survey.members().filter(|(node, _)| *node != gone) {
        let found = of_member(survey, node, role);
        if role == NodeRole::Voter && !found.iter().any(Concern::stops) {
            sound += 1;
            let has_space = !found.iter().any(|concern| matches!(concern, Concern::Disk { .. }));
            leaders += usize::from(has_space);
        }
        concerns.extend(found);
    }
    let needed = voters.len() / 2 + 1;
    if voters.contains(&gone) && sound < needed {
        concerns.push(Concern::NoMajority { sound, needed });
    } else if survey.leader() == Some(gone) && leaders == 0 {
        concerns.push(Concern::NoSuccessor);
    }
    concerns
}

/// Lists the concerns that block the rollout from working on `node`.
pub(super) fn blockers(rollout: &Rollout, survey: &Survey, node: NodeId) -> Vec<Concern> {
    // Restarting a node that is already down does not reduce availability.
    if rollout.replaces_expired(survey) || (rollout.restarts() && survey.is_down(node)) {
        return Vec::new();
    }
    let mut concerns = concerns_without(survey, node);
    // A node with a full disk can stop safely, but it might fail to start again.
    let own = survey.report_of(node);
    concerns.extend(own.filter(|_| rollout.restarts()).and_then(disk_concern));
    concerns.retain(Concern::stops);
    concerns
}

fn disk_concern(report: &NodeReport) -> Option<Concern> {
    (report.disk > DiskState::Plenty).then_some(Concern::Disk { node: report.node, disk: report.disk })
}

fn of_member(survey: &Survey, node: NodeId, role: NodeRole) -> Vec<Concern> {
    let votes = role == NodeRole::Voter;
    let report = match survey.node(node) {
        Some(Ok(report)) => report,
        Some(Err(why)) => return vec![Concern::Silent { node, why: why.clone(), votes }],
        None => return Vec::new(),
    };
    let mut concerns: Vec<Concern> =
        report.not_ready.iter().map(|why| Concern::NotReady { node, why: why.clone(), votes }).collect();
    let entries = lag(survey, report);
    if entries > LAG_ENTRIES_MAX {
        concerns.push(Concern::Behind { node, entries, votes });
    }
    concerns.extend(disk_concern(report));
    concerns.extend(report.log_key_damaged.then_some(Concern::LogKey { node }));
    let ending = report
        .certificates
        .iter()
        .filter(|certificate| certificate.days < api_contract::advice::CERTIFICATE_DAYS_MIN);
    concerns.extend(ending.map(|certificate| Concern::Certificate {
        node,
        name: certificate.name.clone(),
        days: certificate.days,
    }));
    if !report.levels.has(survey.level()) {
        concerns.push(Concern::Level { node, level: survey.level(), levels: report.levels });
    }
    concerns
}

/// Number of committed entries that the node has not applied.
pub(super) fn lag(survey: &Survey, report: &NodeReport) -> u64 {
    survey.committed().saturating_sub(report.applied)
}
