//! Preconditions of membership changes.

use std::collections::BTreeSet;
use std::time::Duration;

use futures_util::future::join_all;
use store::Engine;
use tally::ids::NodeId;
use tally::query::StateQueries as _;
use tally::storage::Storage;

use super::Membership;
use crate::attachments::MissingAttachments;
use crate::error::OperateError;
use crate::types::{RaftMetrics, matched};
use crate::{quorum, runtime};

/// Longest wait for a new voter to fetch the log and attachments. Shorter than the timeout of the whole change, so that
/// the caller gets a specific error instead of a timeout.
const CATCH_UP_MAX: Duration = Duration::from_secs(20);
const PROMOTE_LAG_ENTRIES_MAX: u64 = 1_000;
/// Interval between checks of the voters' attachments.
const ATTACHMENTS_PAUSE: Duration = Duration::from_millis(250);
/// How long a removal waits for the remaining voters to become complete, before it scans their attachments.
const COMPLETE_MAX: Duration = Duration::from_secs(3);
/// Longest scan of a removal. It ends before the timeout of the whole change.
const SCAN_MAX: Duration = Duration::from_secs(15);

impl<E: Engine> Membership<E> {
    /// Refuses a member whose release does not support the active feature level. That member could not apply the log.
    pub(super) async fn refuse_incompatible_release(&self, id: NodeId) -> Result<(), OperateError> {
        let reported = match self.node.member(id) {
            Some(member) => self.greetings.levels_now(&member).await,
            None => None,
        };
        let level = self.node.view().ledger().map_err(OperateError::failed)?.level;
        match reported {
            Some(levels) if !levels.has(level) => Err(OperateError::Precondition(
                texts::release_unsupported(id.0, levels.oldest, levels.newest, level),
            )),
            Some(_) => Ok(()),
            None => Err(OperateError::Unavailable(texts::release_not_reported(id.0))),
        }
    }

    pub(super) fn refuse_unallocated_id(&self, id: NodeId) -> Result<(), OperateError> {
        let ledger = self.node.view().ledger().map_err(OperateError::failed)?;
        if id < ledger.next_node {
            return Ok(());
        }
        Err(OperateError::Precondition(texts::number_not_allocated(id.0)))
    }

    /// Refuses a change unless a majority of `target` is alive. A new leader has no heartbeat responses yet, so it
    /// waits for the first ones before it counts a node as down.
    pub(super) async fn refuse_dead_quorum(&self, target: &BTreeSet<u64>) -> Result<(), OperateError> {
        let timers = self.node.timers();
        let deadline = runtime::now() + Duration::from_millis(3 * timers.election_max_ms);
        loop {
            let heard = self.node.metrics().heartbeat.clone().unwrap_or_default();
            let alive = self.node.alive();
            let Some(missing) = quorum::missing_for_quorum(target, &alive) else { return Ok(()) };
            let unheard = |id: &u64| !alive.contains(id) && heard.get(id).is_none_or(Option::is_none);
            if !target.iter().any(unheard) || runtime::now() >= deadline {
                return Err(OperateError::Precondition(texts::no_live_majority(
                    format!("{target:?}"),
                    format!("{:?}", alive.intersection(target).collect::<Vec<_>>()),
                    missing,
                )));
            }
            runtime::sleep(Duration::from_millis(timers.heartbeat_ms)).await;
        }
    }

    /// Waits until a new voter has almost the whole log and every attachment that a member stores.
    pub(super) async fn wait_complete(&self, id: NodeId, target: &BTreeSet<u64>) -> Result<(), OperateError> {
        let deadline = runtime::now() + CATCH_UP_MAX;
        self.wait_caught_up(id).await?;
        let Some(index) = self.attachments_index()? else { return Ok(()) };
        loop {
            let lacking = match self.attachments.lacking_on(id, index).await {
                Ok(lacking) => lacking,
                // It is silent, or too many attachments are lost.
                Err(error) => {
                    if self.node.reminders().due((id, "scan")) {
                        tracing::warn!(%error, peer = id.0, "a member cannot count its missing attachments; the leader scans all of them");
                    }
                    Some(self.missing_for(target).await?.lacking.get(&id).copied().unwrap_or(0))
                }
            };
            let refusal = match lacking {
                Some(0) => return Ok(()),
                Some(count) => texts::learner_lacks_attachments(id.0, count),
                None => texts::attachments_unchecked(id.0),
            };
            if runtime::now() >= deadline {
                return Err(OperateError::Precondition(refusal));
            }
            runtime::sleep(ATTACHMENTS_PAUSE).await;
        }
    }

    /// The log index through which voters must store all attachments. `None` if they need to store none.
    fn attachments_index(&self) -> Result<Option<u64>, OperateError> {
        let view = self.node.view();
        let is_empty = view.attachments(None, 1).map_err(OperateError::failed)?.is_empty();
        Ok((!is_empty && !self.node.storage().writes_to_bucket()).then(|| view.index()))
    }

    /// Refuses to remove a running voter while attachments are being moved to the bucket. Nodes do not replicate
    /// attachments during the move, so the voter's copies could be lost.
    pub(super) fn refuse_during_move(&self, id: NodeId) -> Result<(), OperateError> {
        if self.node.storage() == Storage::MovingToBucket && self.node.alive().contains(&id.0) {
            return Err(OperateError::Precondition(texts::attachments_still_moving(id.0)));
        }
        Ok(())
    }

    /// Refuses to remove a voter unless a majority of the remaining voters (`target`) stores each attachment. With
    /// `forced`, one copy among them is enough. Attachments that no member stores are ignored.
    pub(super) async fn refuse_losing_copies(
        &self,
        target: &BTreeSet<u64>,
        forced: bool,
    ) -> Result<(), OperateError> {
        let Some(index) = self.attachments_index()? else { return Ok(()) };
        let needed = if forced { 1 } else { target.len() / 2 + 1 };
        if self.wait_voters_complete(target, needed, index).await {
            return Ok(());
        }
        // Incomplete voters may have enough copies together, and some voters may be unable to answer.
        let late = |_| OperateError::Precondition(texts::voters_incomplete());
        let missing = runtime::timeout(SCAN_MAX, self.missing_for(target)).await.map_err(late)??;
        let refusal = match (forced, missing.without_voter, missing.without_majority) {
            (true, 0, _) | (false, _, 0) => return Ok(()),
            (true, count, _) => texts::attachments_without_voter(count),
            (false, _, count) => texts::attachments_without_majority(count),
        };
        Err(OperateError::Precondition(refusal))
    }

    /// Waits briefly until `needed` of `voters` store all attachments through `index`. Returns whether they do.
    async fn wait_voters_complete(&self, voters: &BTreeSet<u64>, needed: usize, index: u64) -> bool {
        let deadline = runtime::now() + COMPLETE_MAX;
        loop {
            let live = voters & &self.node.alive();
            let answers =
                join_all(live.iter().map(|id| self.attachments.lacking_on(NodeId(*id), index))).await;
            let enough = answers.iter().filter(|answer| **answer == Ok(Some(0))).count() >= needed;
            if enough || runtime::now() >= deadline {
                return enough;
            }
            runtime::sleep(ATTACHMENTS_PAUSE).await;
        }
    }

    /// Counts the attachments that `target` lacks. Retries until every live member has reported, because any of them
    /// may hold the last copy of an attachment. A node that has just died counts as live for a moment.
    async fn missing_for(&self, target: &BTreeSet<u64>) -> Result<MissingAttachments, OperateError> {
        let deadline = runtime::now() + CATCH_UP_MAX / 2;
        loop {
            let missing = self.attachments.missing_for(target).await?;
            let alive = self.node.alive();
            let Some(&NodeId(id)) = missing.silent.iter().find(|id| alive.contains(&id.0)) else {
                return Ok(missing);
            };
            if runtime::now() >= deadline {
                return Err(OperateError::Precondition(texts::attachments_not_reported(id)));
            }
            runtime::sleep(ATTACHMENTS_PAUSE).await;
        }
    }

    async fn wait_caught_up(&self, id: NodeId) -> Result<(), OperateError> {
        let caught_up = |metrics: &RaftMetrics| {
            let last = metrics.last_log_index.unwrap_or_default();
            matched(metrics, id.0).is_some_and(|index| last.saturating_sub(index) <= PROMOTE_LAG_ENTRIES_MAX)
        };
        let waited = self.raft.wait(Some(CATCH_UP_MAX)).metrics(caught_up, "learner caught up").await;
        waited.map(drop).map_err(|_| {
            // Do not return `Unavailable` here: the client would retry at once, and in the end report only a timeout.
            OperateError::Precondition(texts::learner_behind(id.0))
        })
    }
}
