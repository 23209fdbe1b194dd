//! Executes a rollout.
//!
//! Invariant: each step is saved before it runs. A failure before the node's restart, or an abort, resumes the drained
//! node. A failure after the restart leaves all other nodes untouched.

use std::time::Duration;

use cluster::LAG_ENTRIES_MAX;
use tally::ids::NodeId;
use tokio::time::{self, Instant};

use super::check::{Concern, against, behind};
use super::plan::Rollout;
use super::survey::{NodeReport, Survey};

/// Time limit for resuming the current node after the operator aborts a rollout.
const GIVE_UP_MAX: Duration = Duration::from_secs(10);

/// The operations that a rollout needs from its environment.
pub trait Fleet: Send {
    /// Collects the status of all members.
    fn survey(&mut self) -> impl Future<Output = Survey> + Send;
    /// Drains a node: it transfers leadership and reports that it is not ready.
    fn drain(&mut self, node: NodeId) -> impl Future<Output = Result<(), String>> + Send;
    /// Ends the drain of a node.
    fn resume(&mut self, node: NodeId) -> impl Future<Output = Result<(), String>> + Send;
    /// Restarts a node, or installs its new certificates. `release` is the release it must run afterwards.
    fn restart(
        &mut self,
        node: NodeId,
        release: Option<&str>,
    ) -> impl Future<Output = Result<(), String>> + Send;
    /// Saves the rollout state durably.
    fn save(&mut self, rollout: &Rollout) -> Result<(), String>;
    /// Reports progress.
    fn notify(
        &mut self,
        rollout: &Rollout,
        waiting: &[NodeId],
        event: Event<'_>,
    ) -> impl Future<Output = ()> + Send;
}

/// Progress of a rollout.
#[derive(Clone, Copy, Debug)]
pub enum Event<'a> {
    /// Checking whether the cluster can do without this node.
    Checking(NodeId),
    /// Waiting for blocking concerns to clear.
    Holding(NodeId, &'a [Concern]),
    /// Draining the node.
    Draining(NodeId),
    /// Waiting for load balancers to notice the drain.
    Settling(NodeId),
    /// Restarting the node, or installing its new certificates.
    Restarting(NodeId),
    /// Waiting for the node to become ready.
    Awaiting(NodeId),
    /// A node is done.
    Done(NodeId),
    /// The rollout stopped on an error.
    Halted(&'a RolloutError),
    /// All nodes are done.
    Finished,
}

/// Delays and limits of a rollout.
#[derive(Clone, Copy, Debug)]
pub struct RolloutTiming {
    /// Delay between draining a node and restarting it.
    pub settle: Duration,
    /// Timeout for a node to come back, or for the other nodes to become healthy.
    pub patience: Duration,
    /// Polling interval.
    pub poll_interval: Duration,
    /// Pause after this many nodes, so that the operator can inspect them.
    pub pause_after: Option<usize>,
}

/// Result of a successful run.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum RolloutOutcome {
    /// All nodes have reached the goal.
    Finished,
    /// The requested number of nodes is done. The next run continues with the rest.
    Paused,
}

/// Why a rollout stopped.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum RolloutError {
    /// The other nodes did not become healthy in time.
    Unsound(NodeId, Vec<Concern>),
    /// No member answers.
    NoResponse,
    /// The next node does not answer, and this rollout did not cause that.
    Silent(NodeId, String),
    /// The drain failed, and the node was resumed.
    Drain(NodeId, String),
    /// The restart hook failed. The flag is true if the old process serves again.
    Restart(NodeId, String, bool),
    /// The node came back with the wrong release.
    Release(NodeId, String),
    /// The node did not reach the goal in time. Holds its last observed state.
    NotBack(NodeId, String),
    /// The node was drained and may still be drained.
    OutOfUse(NodeId, String),
    /// Saving the rollout state failed.
    Save(String),
    /// The operator aborted the rollout. No node is left drained.
    GivenUp,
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
        if let Err(doubt) = turn.take(&survey).await {
            return halt(fleet, rollout, &waiting, doubt).await;
        }
        turns += 1;
    }
}

/// Cleans up after [`run`] was cancelled: resumes the current node unless it has restarted.
pub async fn give_up<F: Fleet>(fleet: &mut F, rollout: &mut Rollout) -> RolloutError {
    let at_work = rollout.current.filter(|_| rollout.restarts());
    let seeing_to_it = async {
        let survey = match at_work {
            Some(node) => poll(fleet, node).await,
            None => fleet.survey().await,
        };
        let doubt = match at_work.and_then(|node| Some((node, survey.node(node)?))) {
            Some((node, Ok(seen))) if rollout.runs_as_before(seen) => {
                // The restart hook was cancelled with the run, so a later restart is not caused by this rollout.
                rollout.restarting = false;
                let kept = fleet.save(rollout).map_err(RolloutError::Save);
                let used = fleet.resume(node).await.map_err(|why| RolloutError::OutOfUse(node, why));
                used.and(kept).err().unwrap_or(RolloutError::GivenUp)
            }
            Some((node, Err(why))) => RolloutError::OutOfUse(node, why.clone()),
            Some((_, Ok(_))) | None => RolloutError::GivenUp,
        };
        fleet.notify(rollout, &rollout.waiting(&survey), Event::Halted(&doubt)).await;
        doubt
    };
    let late = |_: time::error::Elapsed| {
        at_work.map_or(RolloutError::GivenUp, |node| {
            RolloutError::OutOfUse(node, "the deadline passed".to_owned())
        })
    };
    time::timeout(GIVE_UP_MAX, seeing_to_it).await.unwrap_or_else(late)
}

/// Surveys the members, and retries once if `node` does not answer: a single answer can get lost.
async fn poll<F: Fleet>(fleet: &mut F, node: NodeId) -> Survey {
    let survey = fleet.survey().await;
    if survey.heard(node).is_some() { survey } else { fleet.survey().await }
}

async fn halt<F: Fleet>(
    fleet: &mut F,
    rollout: &Rollout,
    waiting: &[NodeId],
    doubt: RolloutError,
) -> Result<RolloutOutcome, RolloutError> {
    fleet.notify(rollout, waiting, Event::Halted(&doubt)).await;
    Err(doubt)
}

/// The steps of a rollout for one node.
struct Turn<'a, F: Fleet> {
    fleet: &'a mut F,
    rollout: &'a mut Rollout,
    pace: &'a RolloutTiming,
    node: NodeId,
    rest: &'a [NodeId],
    /// Whether this turn has drained the node, or may have.
    drained: bool,
}

impl<F: Fleet> Turn<'_, F> {
    async fn take(&mut self, survey: &Survey) -> Result<(), RolloutError> {
        let node = self.node;
        let seen = survey.heard(node);
        if seen.is_none() && !self.rollout.before.contains_key(&node) {
            let why = survey.node(node).and_then(|answer| answer.as_ref().err().cloned());
            return Err(RolloutError::Silent(node, why.unwrap_or_default()));
        }
        // A killed run may have left the node drained.
        let resumed = self.rollout.restarts() && self.rollout.current == Some(node);
        self.rollout.begin(node, seen);
        let attained = seen.is_some_and(|seen| self.rollout.attained(seen));
        match self.prepare(attained).await {
            Ok(true) => self.restart().await?,
            Ok(false) => {}
            Err(doubt) => {
                if self.drained || (resumed && self.is_out_of_use().await) {
                    self.use_again().await?;
                }
                return Err(doubt);
            }
        }
        self.back().await?;
        self.rollout.finish(node);
        self.save()?;
        self.notify(Event::Done(node)).await;
        Ok(())
    }

    /// Runs all steps before the restart. Returns whether the node still needs a restart.
    async fn prepare(&mut self, attained: bool) -> Result<bool, RolloutError> {
        self.save()?;
        if attained {
            return Ok(false);
        }
        self.sound().await?;
        // Survey again: the node may have restarted during the wait, or may have missed only the earlier survey.
        let survey = poll(self.fleet, self.node).await;
        let seen = survey.heard(self.node);
        self.rollout.begin(self.node, seen);
        if seen.is_some_and(|seen| self.rollout.attained(seen)) {
            return Ok(false);
        }
        if seen.is_some() && self.rollout.restarts() {
            self.drain().await?;
        }
        self.rollout.restarting = true;
        self.save()?;
        Ok(true)
    }

    async fn is_out_of_use(&mut self) -> bool {
        poll(self.fleet, self.node).await.heard(self.node).is_some_and(|seen| seen.draining)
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

    /// Waits until the cluster can do without the node.
    async fn sound(&mut self) -> Result<(), RolloutError> {
        let (node, deadline) = (self.node, self.deadline());
        self.notify(Event::Checking(node)).await;
        let mut reported = Vec::new();
        loop {
            let concerns = against(self.rollout, &self.fleet.survey().await, node);
            if concerns.is_empty() {
                return Ok(());
            }
            if Instant::now() >= deadline {
                return Err(RolloutError::Unsound(node, concerns));
            }
            if concerns != reported {
                self.notify(Event::Holding(node, &concerns)).await;
                reported = concerns;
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
        // Another node may have failed meanwhile, and then the cluster needs this one.
        let concerns = against(self.rollout, &self.fleet.survey().await, node);
        if concerns.is_empty() { Ok(()) } else { Err(RolloutError::Unsound(node, concerns)) }
    }

    /// Ends the drain of the node.
    async fn use_again(&mut self) -> Result<(), RolloutError> {
        let used = self.fleet.resume(self.node).await;
        used.map_err(|why| RolloutError::OutOfUse(self.node, why))
    }

    async fn restart(&mut self) -> Result<(), RolloutError> {
        let node = self.node;
        self.notify(Event::Restarting(node)).await;
        let release = self.rollout.release_for(node).map(str::to_owned);
        let Err(mut why) = self.fleet.restart(node, release.as_deref()).await else { return Ok(()) };
        // A later restart is not caused by this rollout.
        self.rollout.restarting = false;
        if let Err(unkept) = self.fleet.save(self.rollout) {
            why.extend(["; ", &unkept]);
        }
        let survey = poll(self.fleet, node).await;
        let as_before = survey.heard(node).is_some_and(|seen| self.rollout.runs_as_before(seen));
        let in_use = as_before && self.use_again().await.is_ok();
        Err(RolloutError::Restart(node, why, in_use))
    }

    /// Waits until the node has reached the goal, has caught up and is ready.
    async fn back(&mut self) -> Result<(), RolloutError> {
        let (node, deadline) = (self.node, self.deadline());
        self.notify(Event::Awaiting(node)).await;
        loop {
            let survey = self.fleet.survey().await;
            let answer = survey.node(node);
            let missing = match answer {
                Some(Ok(seen)) => self.missing(&survey, seen).await?,
                Some(Err(why)) => Some(why.clone()),
                None => Some("it is not a member".to_owned()),
            };
            let Some(missing) = missing else { return Ok(()) };
            if Instant::now() >= deadline {
                return Err(RolloutError::NotBack(node, missing));
            }
            time::sleep(self.pace.poll_interval).await;
        }
    }

    /// Returns why a responding node is not done yet, or `None` if it is done.
    async fn missing(&mut self, survey: &Survey, seen: &NodeReport) -> Result<Option<String>, RolloutError> {
        if seen.release.is_empty() {
            return Ok(Some("it is starting and does not report its release yet".to_owned()));
        }
        let started = self.rollout.before.get(&seen.node).is_some_and(|before| before.run != seen.run);
        if !self.rollout.attained(seen) {
            if started && self.rollout.release_for(seen.node).is_some() {
                return Err(RolloutError::Release(seen.node, seen.release.clone()));
            }
            return Ok(Some("it has not changed".to_owned()));
        }
        if self.rollout.mends(survey) {
            // The node may be unable to reach its peers until they have new certificates too.
            return Ok(None);
        }
        if survey.leader().is_none() && self.rest.first().is_some_and(|next| survey.is_down(*next)) {
            // It cannot become ready before the next node is started too.
            return Ok(None);
        }
        if seen.draining && self.use_again().await.is_err() {
            return Ok(Some("it is drained".to_owned()));
        }
        let entries = behind(survey, seen);
        if entries > LAG_ENTRIES_MAX {
            return Ok(Some(format!("{entries} entries behind")));
        }
        Ok(seen.not_ready.first().cloned())
    }
}
