//! Simulated nodes, and a helper that runs a rollout on them.

use std::collections::BTreeMap;
use std::time::Duration;

use api_contract::dto::cluster::{CertificateLife, Cluster, Equality, KnownLevels, Member, Signals};
use api_contract::dto::roles::{DiskState, NodeRole};
use tally::Levels;
use tally::ids::NodeId;

use super::super::*;
use crate::poller::Survey;

pub(super) const OLD: &str = "1.0.0";
pub(super) const NEW: &str = "1.1.0";
pub(super) const PACE: RolloutTiming = RolloutTiming {
    settle: Duration::from_secs(1),
    patience: Duration::from_secs(20),
    poll_interval: Duration::from_secs(1),
    pause_after: None,
};

/// How a node behaves when it restarts with a new release.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) enum Start {
    Works,
    /// The process ends at once.
    Crashes,
    NeverReady,
    /// The restart hook fails and leaves the node unchanged.
    HookFails,
    /// The operator's restart hook starts the old release instead of the new one.
    SameRelease,
    /// The restart hook returns while the old process still answers requests.
    Late,
    /// The new process starts answering requests before it is able to report its release.
    Unaware,
}

/// A node's key for the bucket.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) enum Key {
    Right,
    /// The node notices by itself.
    Wrong,
    /// Only a write fails.
    ReadOnly,
}

#[derive(Clone, Debug)]
pub(super) struct Model {
    pub(super) role: NodeRole,
    pub(super) release: String,
    pub(super) runs: u32,
    pub(super) up: bool,
    pub(super) draining: bool,
    pub(super) ready: bool,
    pub(super) certificate: u32,
    pub(super) certificate_days: i64,
    pub(super) disk: DiskState,
    pub(super) bucket: Key,
}

pub(super) fn levels(release: &str) -> Levels {
    Levels { oldest: 1, newest: if release == OLD { 1 } else { 2 } }
}

/// Simulated nodes. They change only when the driver calls them.
#[derive(Default)]
pub(super) struct SimulatedFleet {
    pub(super) nodes: BTreeMap<u64, Model>,
    pub(super) leader: u64,
    pub(super) starts: BTreeMap<u64, Start>,
    pub(super) saved: Option<Rollout>,
    /// Order in which nodes restarted.
    pub(super) restarted: Vec<u64>,
    /// Number of `step` calls that still succeed. The next call hangs, which simulates a killed driver.
    pub(super) left: Option<u32>,
    pub(super) reported: Vec<String>,
    pub(super) level: u32,
    /// Whether the rollout's hook installs new certificates instead of restarting the node.
    pub(super) renews: bool,
    /// A node that crashes as soon as the rollout drains another node.
    pub(super) dies: Option<u64>,
    pub(super) fenced: Option<u64>,
    /// Nodes that have crashed by themselves.
    pub(super) crashed: Vec<u64>,
    /// The key that a node reads at its next start; `None` keeps its key.
    pub(super) new_key: Option<Key>,
    pub(super) resume_fails: bool,
    /// Number of saves that succeed before the disk is full.
    pub(super) saves_left: u32,
    /// The node whose next answer gets lost.
    pub(super) lost_reply: Option<u64>,
    /// The node that reports an empty release name in the next survey.
    unaware: Option<u64>,
    /// A delayed restart: the id of the node that restarts after the next survey, and its new release.
    late: Option<(u64, Option<String>)>,
}

impl SimulatedFleet {
    pub(super) fn new(voters: u64, edges: u64) -> Self {
        let model = |role| Model {
            role,
            release: OLD.to_owned(),
            runs: 1,
            up: true,
            draining: false,
            ready: true,
            certificate: 1,
            certificate_days: 100,
            disk: DiskState::Plenty,
            bucket: Key::Right,
        };
        let voting = (1..=voters).map(|id| (id, model(NodeRole::Voter)));
        let reading = (1..=edges).map(|edge| (voters + edge, model(NodeRole::Edge)));
        let nodes = voting.chain(reading).collect();
        Self { nodes, leader: 1, level: 1, saves_left: u32::MAX, ..Self::default() }
    }

    pub(super) fn change(&mut self, id: u64, change: impl FnOnce(&mut Model)) {
        change(self.nodes.get_mut(&id).unwrap());
    }

    /// Whether a majority has valid certificates and can communicate.
    fn hear_each_other(&self) -> bool {
        let voters = || self.nodes.values().filter(|node| node.role == NodeRole::Voter);
        voters().filter(|node| node.certificate_days >= 0 && node.up).count() * 2 > voters().count()
    }

    /// A point at which the driver can be killed.
    async fn step(&mut self) {
        if let Some(left) = self.left {
            if left == 0 {
                std::future::pending::<()>().await;
            }
            self.left = Some(left - 1);
        }
        let out = |node: &&Model| !node.up || node.draining || !node.ready;
        for role in [NodeRole::Voter, NodeRole::Edge] {
            let is_excused =
                |id: u64, node: &Model| self.dies == Some(id) || (self.crashed.contains(&id) && !node.up);
            let of_role = self.nodes.iter().filter(|(id, node)| node.role == role && !is_excused(**id, node));
            assert!(of_role.map(|(_, node)| node).filter(out).count() <= 1, "{:?}", self.nodes);
        }
    }

    fn elect(&mut self) {
        let fit = |node: &Model| node.up && node.role == NodeRole::Voter && !node.draining;
        if !self.nodes.get(&self.leader).is_some_and(fit) {
            self.leader = self.nodes.iter().find(|(_, node)| fit(node)).map_or(0, |(id, _)| *id);
        }
    }

    /// Simulates the start of a node's new process. `start` selects the outcome, such as a crash.
    fn start(&mut self, id: u64, release: Option<&str>, start: Start) {
        let level = self.level;
        let model = self.nodes.get_mut(&id).unwrap();
        let returns = release == Some(OLD);
        model.up = start != Start::Crashes || returns;
        model.ready = start != Start::NeverReady || returns;
        model.draining = false;
        model.bucket = self.new_key.unwrap_or(model.bucket);
        self.unaware = (start == Start::Unaware).then_some(id);
        model.runs += 1;
        if start != Start::SameRelease {
            model.release = release.unwrap_or(&model.release).to_owned();
        }
        // A release that does not support the active feature level exits at startup.
        model.up &= levels(&model.release).has(level);
    }

    pub(super) fn status(&self, id: u64, node: &Model) -> Cluster {
        let member = |(id, node): (&u64, &Model)| Member {
            id: *id,
            incarnation: String::new(),
            role: node.role,
            reachable: node.up,
            index: Some(10),
            lag: Some(0),
            release: Some(node.release.clone()),
            levels: Some(KnownLevels { oldest: 1, newest: levels(&node.release).newest }),
            draining: node.draining,
            disk: node.disk,
            lost_index: self.fenced.filter(|fenced| fenced == id).map(|_| 10),
            site: None,
            round_trip_us: None,
            unreached: Vec::new(),
            peer_address: String::new(),
            officer_url: String::new(),
            public_url: String::new(),
        };
        let ready = node.ready && !node.draining && self.hear_each_other();
        let bucket_failure = (node.bucket == Key::Wrong).then(|| "wrong key".to_owned());
        Cluster {
            cluster: "c".into(),
            name: String::new(),
            epoch: 1,
            level: self.level,
            node: id,
            run: format!("{id}-{}", node.runs),
            not_ready: (!ready).then(|| "not ready".to_owned()).into_iter().collect(),
            not_ready_causes: Vec::new(),
            rollout: None,
            term: 3,
            leader: (self.leader > 0 && self.hear_each_other()).then_some(self.leader),
            nodes: self.nodes.iter().map(member).collect(),
            preferred_sites: Vec::new(),
            index: 10,
            last_index: 10,
            committed: 10,
            certificates: vec![CertificateLife {
                name: "peer".into(),
                sha256: format!("{id} {}", node.certificate),
                days: node.certificate_days,
            }],
            equality: Equality::default(),
            log_key_damaged: false,
            signals: Some(Signals { bucket_failure, ..Signals::default() }),
        }
    }
}

impl Fleet for SimulatedFleet {
    async fn survey(&mut self) -> Survey {
        self.step().await;
        self.elect();
        let (lost_reply, unaware) = (self.lost_reply.take(), self.unaware.take());
        let up = self.nodes.iter().filter(|(id, node)| node.up && lost_reply != Some(**id));
        let mut answers: Vec<Cluster> = up.map(|(id, node)| self.status(*id, node)).collect();
        let members = answers.iter_mut().flat_map(|status| &mut status.nodes);
        for member in members.filter(|member| unaware == Some(member.id)) {
            member.release = None;
        }
        if let Some((id, release)) = self.late.take() {
            self.start(id, release.as_deref(), Start::Late);
        }
        Survey::new(&answers, &BTreeMap::new(), "silent")
    }

    async fn drain(&mut self, node: NodeId) -> Result<(), String> {
        self.step().await;
        self.change(node.0, |node| node.draining = true);
        if let Some(dies) = self.dies {
            self.change(dies, |node| node.up = false);
        }
        self.elect();
        self.step().await;
        Ok(())
    }

    async fn resume(&mut self, node: NodeId) -> Result<(), String> {
        self.step().await;
        if self.resume_fails {
            return Err("no answer".into());
        }
        self.change(node.0, |node| node.draining = false);
        Ok(())
    }

    async fn restart(&mut self, node: NodeId, release: Option<&str>) -> Result<(), String> {
        self.step().await;
        let start = self.starts.get(&node.0).copied().unwrap_or(Start::Works);
        if start == Start::HookFails {
            return Err("no such host".into());
        }
        if self.renews {
            self.change(node.0, |node| {
                node.certificate += 1;
                node.certificate_days = 100;
            });
            return Ok(());
        }
        if start == Start::Late {
            self.restarted.push(node.0);
            self.late = Some((node.0, release.map(str::to_owned)));
            return Ok(());
        }
        // The old process exits before the new one starts, and the driver can be killed in between.
        self.change(node.0, |node| node.up = false);
        self.elect();
        self.step().await;
        self.restarted.push(node.0);
        self.start(node.0, release, start);
        self.step().await;
        Ok(())
    }

    async fn check_bucket(&mut self, node: NodeId) -> Result<(), String> {
        self.step().await;
        if self.nodes[&node.0].bucket == Key::ReadOnly { Err("access denied".into()) } else { Ok(()) }
    }

    fn save(&mut self, rollout: &Rollout) -> Result<(), String> {
        self.saves_left = self.saves_left.checked_sub(1).ok_or("no room")?;
        self.saved = Some(rollout.clone());
        Ok(())
    }

    async fn notify(&mut self, _rollout: &Rollout, _waiting: &[NodeId], event: Event<'_>) {
        self.reported.push(format!("{event:?}"));
    }
}

pub(super) fn to_new() -> Rollout {
    Rollout::new("c".into(), Goal::Release(NEW.into()))
}

/// Resumes the saved rollout and runs it until it ends or is interrupted.
pub(super) async fn attempt(
    fleet: &mut SimulatedFleet,
    calls: Option<u32>,
) -> Option<Result<RolloutOutcome, RolloutError>> {
    let mut rollout = fleet.saved.clone().unwrap_or_else(to_new);
    fleet.left = calls;
    // Tokio's clock is paused, so this timeout fires only if the rollout is stuck. It does not take a real hour.
    let ended = tokio::time::timeout(Duration::from_hours(1), run(fleet, &mut rollout, &PACE)).await;
    fleet.left = None;
    ended.ok()
}
