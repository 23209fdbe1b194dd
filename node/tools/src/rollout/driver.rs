//! Executes a rollout.
//!
//! Invariant: each step is saved before it runs. If the run is aborted or fails before the current node restarts, the
//! driver ends that node's drain. If the run fails after the restart, the driver touches no other node.

use std::time::Duration;

use api_contract::conditions::{self, Condition, Gate};
use node_setup::messages::language;
use tally::ids::NodeId;
use tokio::time::{self, Instant};

use super::plan::Rollout;
use crate::poller::{NodeReport, Survey, conditions_without, gated, of_member};

/// Time limit for ending the current node's drain after the operator aborts a rollout.
const ABORT_MAX: Duration = Duration::from_secs(10);

/// The operations that a rollout needs from its environment.
pub trait Fleet: Send {
    /// Collects the status of all members.
    fn survey(&mut self) -> impl Future<Output = Survey> + Send;
    /// Drains a node. The node transfers leadership and reports that it is not ready.
    fn drain(&mut self, node: NodeId) -> impl Future<Output = Result<(), String>> + Send;
    fn resume(&mut self, node: NodeId) -> impl Future<Output = Result<(), String>> + Send;
    /// Restarts a node, or installs its new certificates. `release` is the release it must run afterwards.
    fn restart(
        &mut self,
        node: NodeId,
        release: Option<&str>,
    ) -> impl Future<Output = Result<(), String>> + Send;
    /// Makes a node try the cluster's bucket, if there is one. An idle node would not notice a key that cannot write.
    fn check_bucket(&mut self, node: NodeId) -> impl Future<Output = Result<(), String>> + Send;
    /// Saves the rollout state durably.
    fn save(&mut self, rollout: &Rollout) -> Result<(), String>;
    fn notify(
        &mut self,
        rollout: &Rollout,
        waiting: &[NodeId],
        event: Event<'_>,
    ) -> impl Future<Output = ()> + Send;
}

#[derive(Clone, Copy, Debug)]
pub enum Event<'a> {
    /// Checking whether the cluster can do without this node.
    Checking(NodeId),
    /// Waiting for the listed problems to clear, because they block the rollout.
    Holding(NodeId, &'a [Condition]),
    Draining(NodeId),
    /// Waiting for load balancers to notice the drain.
    Settling(NodeId),
    /// Restarting the node, or installing its new certificates.
    Restarting(NodeId),
    /// Waiting for the node to become ready.
    Awaiting(NodeId),
    Done(NodeId),
    Halted(&'a RolloutError),
    Finished,
}

#[derive(Clone, Copy, Debug)]
pub struct RolloutTiming {
    /// Delay between draining a node and restarting it.
    pub settle: Duration,
    /// Timeout for a node to come back, or for the other nodes to become healthy.
    pub patience: Duration,
    pub poll_interval: Duration,
    /// Pause after this many nodes, so that the operator can inspect them.
    pub pause_after: Option<usize>,
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum RolloutOutcome {
    Finished,
    /// The requested number of nodes is done. The next run continues with the rest.
    Paused,
}

#[derive(Clone, Debug, Eq, PartialEq)]
pub enum RolloutError {
    /// The cluster is not healthy enough to stop this node. The list gives the reasons.
    Unhealthy(NodeId, Vec<Condition>),
    NoResponse,
    /// The next node does not answer, although this rollout has not touched it.
    Silent(NodeId, String),
    /// The drain failed, and the node was resumed.
    Drain(NodeId, String),
    /// The restart hook failed. The `bool` is true if the node is back in service: its old process still runs, and it
    /// is not drained.
    Restart(NodeId, String, bool),
    /// The node came back with the wrong release.
    Release(NodeId, String),
    /// The node did not reach the rollout's goal in time. The string describes the node's last observed state.
    NotRecovered(NodeId, String),
    /// The node serves again, but has this condition after its restart.
    Faulty(NodeId, Box<Condition>),
    /// Ending the node's drain failed, so the node may still be drained.
    StillDrained(NodeId, String),
    Save(String),
    /// The operator aborted the rollout. No node is left drained.
    Aborted,
}

/// Works through the nodes until all are done, the pause limit is reached, or a step fails.
pub async fn run<F: Fleet>(
    fleet: &mut F,
    rollout: &mut Rollout,
    pace: &RolloutTiming,
) -> Result<RolloutOutcome, RolloutError> {
    let mut turns: usize = 0;
    loop {
        let survey = fleet.survey().await;
        if survey.is_empty() {
            return halt(fleet, rollout, &[], RolloutError::NoResponse).await;
        }
        let waiting = rollout.waiting(&survey);
        let Some((node, rest)) = waiting.split_first() else {
            fleet.notify(rollout, &[], Event::Finished).await;
            return Ok(RolloutOutcome::Finished);
        };
        if pace.pause_after.is_some_and(|most| turns >= most) {
            return Ok(RolloutOutcome::Paused);
        }
        let mut turn = Turn { fleet, rollout, pace, node: *node, rest, drained: false };
        if let Err(error) = turn.take(&survey).await {
            return halt(fleet, rollout, &waiting, error).await;
        }
        turns += 1;
    }
}

/// Cleans up after [`run`] was cancelled: ends the current node's drain, unless that node has restarted.
pub async fn abort<F: Fleet>(fleet: &mut F, rollout: &mut Rollout) -> RolloutError {
    let in_progress = rollout.current.filter(|_| rollout.restarts());
    let cleanup = async {
        let survey = match in_progress {
            Some(node) => poll(fleet, node).await,
            None => fleet.survey().await,
        };
        let error = match in_progress.and_then(|node| Some((node, survey.node(node)?))) {
            Some((node, Ok(report))) if rollout.runs_as_before(report) => {
                // The abort also cancelled the hook that restarts the node. Any later restart is therefore not caused
                // by this rollout.
                rollout.restarting = false;
                let kept = fleet.save(rollout).map_err(RolloutError::Save);
                let used = fleet.resume(node).await.map_err(|why| RolloutError::StillDrained(node, why));
                used.and(kept).err().unwrap_or(RolloutError::Aborted)
            }
            Some((node, Err(why))) => RolloutError::StillDrained(node, why.clone()),
            Some((_, Ok(_))) | None => RolloutError::Aborted,
        };
        fleet.notify(rollout, &rollout.waiting(&survey), Event::Halted(&error)).await;
        error
    };
    let late = |_: time::error::Elapsed| {
        in_progress.map_or(RolloutError::Aborted, |node| {
            RolloutError::StillDrained(node, "the deadline passed".to_owned())
        })
    };
    time::timeout(ABORT_MAX, cleanup).await.unwrap_or_else(late)
}

/// Surveys the members, and retries once if `node` does not answer: a single answer can get lost.
async fn poll<F: Fleet>(fleet: &mut F, node: NodeId) -> Survey {
    let survey = fleet.survey().await;
    if survey.report_of(node).is_some() { survey } else { fleet.survey().await }
}

async fn halt<F: Fleet>(
    fleet: &mut F,
    rollout: &Rollout,
    waiting: &[NodeId],
    error: RolloutError,
) -> Result<RolloutOutcome, RolloutError> {
    fleet.notify(rollout, waiting, Event::Halted(&error)).await;
    Err(error)
}

/// The steps of a rollout for one node.
struct Turn<'a, F: Fleet> {
    fleet: &'a mut F,
    rollout: &'a mut Rollout,
    pace: &'a RolloutTiming,
    node: NodeId,
    rest: &'a [NodeId],
    /// Whether this `Turn` has sent the node a drain request. If so, the drain may still be in effect.
    drained: bool,
}

impl<F: Fleet> Turn<'_, F> {
    async fn take(&mut self, survey: &Survey) -> Result<(), RolloutError> {
        let node = self.node;
        let report = survey.report_of(node);
        if report.is_none() && !self.rollout.before.contains_key(&node) {
            // A fenced node is silent too, but must not be started.
            let closed = gated(survey, node, Gate::Closed);
            if !closed.is_empty() {
                return Err(RolloutError::Unhealthy(node, closed));
            }
            let why = survey.node(node).and_then(|answer| answer.as_ref().err().cloned());
            return Err(RolloutError::Silent(node, why.unwrap_or_default()));
        }
        // If an earlier run of this rollout was killed, it may have left the node drained.
        let resumed = self.rollout.restarts() && self.rollout.current == Some(node);
        self.rollout.begin(node, report);
        let has_reached_goal = report.is_some_and(|report| self.rollout.has_reached_goal(report));
        match self.prepare(has_reached_goal).await {
            Ok(true) => self.restart().await?,
            Ok(false) => {}
            Err(error) => {
                if self.drained || (resumed && self.is_drained().await) {
                    self.resume().await?;
                }
                return Err(error);
            }
        }
        self.wait_until_done().await?;
        if self.rollout.restarts() {
            self.verify().await?;
        }
        self.rollout.finish(node);
        self.save()?;
        self.notify(Event::Done(node)).await;
        Ok(())
    }

    /// Runs all steps before the restart. Returns whether the node still needs a restart.
    async fn prepare(&mut self, has_reached_goal: bool) -> Result<bool, RolloutError> {
        self.save()?;
        if has_reached_goal {
            return Ok(false);
        }
        self.wait_until_safe().await?;
        // Poll again: the node may have restarted during the wait, or it may not have answered the earlier poll.
        let survey = poll(self.fleet, self.node).await;
        let report = survey.report_of(self.node);
        self.rollout.begin(self.node, report);
        if report.is_some_and(|report| self.rollout.has_reached_goal(report)) {
            return Ok(false);
        }
        if report.is_some() && self.rollout.restarts() {
            self.drain().await?;
        }
        self.rollout.restarting = true;
        self.save()?;
        Ok(true)
    }

    async fn is_drained(&mut self) -> bool {
        poll(self.fleet, self.node).await.report_of(self.node).is_some_and(|report| report.draining)
    }

    fn save(&mut self) -> Result<(), RolloutError> {
        self.fleet.save(self.rollout).map_err(RolloutError::Save)
    }

    async fn notify(&mut self, event: Event<'_>) {
        self.fleet.notify(self.rollout, self.rest, event).await;
    }

    fn deadline(&self) -> Instant {
        Instant::now() + self.pace.patience
    }

    /// Waits until the node can be stopped without harm to the cluster. Fails at the deadline.
    async fn wait_until_safe(&mut self) -> Result<(), RolloutError> {
        let (node, deadline) = (self.node, self.deadline());
        self.notify(Event::Checking(node)).await;
        let mut reported = Vec::new();
        loop {
            let blocking = blockers(self.rollout, &self.fleet.survey().await, node);
            if blocking.is_empty() {
                return Ok(());
            }
            if Instant::now() >= deadline {
                return Err(RolloutError::Unhealthy(node, blocking));
            }
            if blocking != reported {
                self.notify(Event::Holding(node, &blocking)).await;
                reported = blocking;
            }
            time::sleep(self.pace.poll_interval).await;
        }
    }

    /// Drains the node and gives load balancers time to notice.
    async fn drain(&mut self) -> Result<(), RolloutError> {
        let node = self.node;
        self.notify(Event::Draining(node)).await;
        self.drained = true;
        self.fleet.drain(node).await.map_err(|why| RolloutError::Drain(node, why))?;
        self.notify(Event::Settling(node)).await;
        time::sleep(self.pace.settle).await;
        // Check health again: if another node failed during the wait, the cluster needs the drained node.
        let blocking = blockers(self.rollout, &self.fleet.survey().await, node);
        if blocking.is_empty() { Ok(()) } else { Err(RolloutError::Unhealthy(node, blocking)) }
    }

    async fn resume(&mut self) -> Result<(), RolloutError> {
        let used = self.fleet.resume(self.node).await;
        used.map_err(|why| RolloutError::StillDrained(self.node, why))
    }

    async fn restart(&mut self) -> Result<(), RolloutError> {
        let node = self.node;
        self.notify(Event::Restarting(node)).await;
        let release = self.rollout.release_for(node).map(str::to_owned);
        let Err(mut why) = self.fleet.restart(node, release.as_deref()).await else { return Ok(()) };
        // The restart hook failed. Record this, so that a later restart of the node is not attributed to this rollout.
        self.rollout.restarting = false;
        if let Err(save_error) = self.fleet.save(self.rollout) {
            why.extend(["; ", &save_error]);
        }
        let survey = poll(self.fleet, node).await;
        let as_before = survey.report_of(node).is_some_and(|report| self.rollout.runs_as_before(report));
        let in_use = as_before && self.resume().await.is_ok();
        Err(RolloutError::Restart(node, why, in_use))
    }

    /// Waits until the node has reached the goal, has caught up and is ready.
    async fn wait_until_done(&mut self) -> Result<(), RolloutError> {
        let (node, deadline) = (self.node, self.deadline());
        self.notify(Event::Awaiting(node)).await;
        loop {
            let survey = self.fleet.survey().await;
            let answer = survey.node(node);
            let missing = match answer {
                Some(Ok(report)) => self.pending_reason(&survey, report).await?,
                Some(Err(why)) => Some(why.clone()),
                None => Some("it is not a member".to_owned()),
            };
            let Some(missing) = missing else { return Ok(()) };
            if Instant::now() >= deadline {
                return Err(RolloutError::NotRecovered(node, missing));
            }
            time::sleep(self.pace.poll_interval).await;
        }
    }

    /// Fails if the restarted node has a condition that readiness does not cover, such as a wrong key for the bucket.
    async fn verify(&mut self) -> Result<(), RolloutError> {
        let node = self.node;
        let refusal = self.fleet.check_bucket(node).await.err();
        let survey = poll(self.fleet, node).await;
        if let Some(Err(why)) = survey.node(node) {
            return Err(RolloutError::NotRecovered(node, why.clone()));
        }
        let refusal = refusal.map(|cause| conditions::bucket(node.0).because(&cause));
        let Some(found) = gated(&survey, node, Gate::Restarted).into_iter().chain(refusal).next() else {
            return Ok(());
        };
        // The next run of a settings rollout restarts this node again. That of a release rollout only verifies it,
        // because the node has the release already.
        self.rollout.restarting = false;
        self.save()?;
        Err(RolloutError::Faulty(node, Box::new(found)))
    }

    /// Returns why a responding node is not done yet, or `None` if it is done.
    async fn pending_reason(
        &mut self,
        survey: &Survey,
        report: &NodeReport,
    ) -> Result<Option<String>, RolloutError> {
        if report.release.is_empty() {
            return Ok(Some("it is starting and does not report its release yet".to_owned()));
        }
        let started = self.rollout.before.get(&report.node).is_some_and(|before| before.run != report.run);
        if !self.rollout.has_reached_goal(report) {
            if started && self.rollout.release_for(report.node).is_some() {
                return Err(RolloutError::Release(report.node, report.release.clone()));
            }
            return Ok(Some("it has not changed".to_owned()));
        }
        if self.rollout.replaces_expired(survey) {
            // Count the node as done without waiting for it to be ready. It may be unable to reach its peers until
            // their expired certificates are replaced too.
            return Ok(None);
        }
        if survey.leader().is_none() && self.rest.first().is_some_and(|next| survey.is_down(*next)) {
            // Count this node as done. It needs a leader to become ready, and an election needs the next node to start.
            return Ok(None);
        }
        if report.draining && self.resume().await.is_err() {
            return Ok(Some("it is drained".to_owned()));
        }
        let outage = of_member(survey, report.node).into_iter().find(Condition::is_outage);
        Ok(outage.map(|outage| outage.text(language())))
    }
}

/// Lists the conditions that block the rollout from working on `node`.
pub(crate) fn blockers(rollout: &Rollout, survey: &Survey, node: NodeId) -> Vec<Condition> {
    if rollout.replaces_expired(survey) {
        return Vec::new();
    }
    let own = if rollout.restarts() { gated(survey, node, Gate::Closed) } else { Vec::new() };
    // Restarting a node that is already down does not reduce availability.
    if rollout.restarts() && survey.is_down(node) {
        return own;
    }
    conditions_without(survey, node).into_iter().filter(Condition::stops).chain(own).collect()
}
