//! The leader's checks before it writes an entry: clock, disk space, apply lag, attachments and feature level.

use std::cell::LazyCell;
use std::sync::Arc;

use store::Engine;
use tally::command::Proposal;
use tally::decide::refusal_at_level;
use tally::outcome::Answer;
use tally::query::StateQueries as _;

use super::attempt::Attempt;
use crate::attachments::rule;
use crate::disk::DiskMonitor;
use crate::error::ProposeError;
use crate::fitness::{Fitness, Obstacle};
use crate::local::LocalNode;
use crate::read::{ReadMode, Reads};
use crate::runtime::{self, Instant};
use crate::settings::APPLY_LAG_ENTRIES_MAX;

/// Decides whether the leader may write a proposal now.
pub(crate) struct WriteChecks<E: Engine> {
    node: Arc<LocalNode<E>>,
    fitness: Arc<Fitness<E>>,
    disk: Arc<DiskMonitor<E>>,
    reads: Arc<Reads<E>>,
}

impl<E: Engine> WriteChecks<E> {
    pub(crate) const fn new(
        node: Arc<LocalNode<E>>,
        fitness: Arc<Fitness<E>>,
        disk: Arc<DiskMonitor<E>>,
        reads: Arc<Reads<E>>,
    ) -> Self {
        Self { node, fitness, disk, reads }
    }

    /// If the proposal must not be written, returns the outcome of the attempt. Returns `None` if the proposal may be
    /// written.
    pub(super) async fn refuse(&self, proposal: &Proposal, deadline: Instant) -> Option<Attempt> {
        if self.fitness.has(Obstacle::Clock) {
            // This node's clock is wrong, so leadership is being transferred to a node with a correct clock.
            return Some(Attempt::NotWritten);
        }
        if !self.disk.allows_write_by(proposal.header.principal, deadline).await {
            return Some(Attempt::Refused(ProposeError::DiskFull));
        }
        if self.node.apply_lag() > APPLY_LAG_ENTRIES_MAX {
            return Some(Attempt::Refused(ProposeError::Overloaded));
        }
        // The proposing node has listed the nodes that hold the attachments. The leader decides whether those nodes are
        // a majority.
        let configurations = LazyCell::new(|| self.node.configurations());
        let mut referencing = proposal.items.iter().filter(|item| rule::attachment_refs(item).is_some());
        let writes_to_bucket = LazyCell::new(|| self.node.storage().writes_to_bucket());
        if !referencing.all(|item| rule::admits(&configurations, *writes_to_bucket, item)) {
            return Some(Attempt::Refused(ProposeError::AttachmentNotHeld));
        }
        self.refuse_above_level(proposal, deadline).await
    }

    /// Checks the proposal against the active feature level. Returns `None` if that level is high enough, and otherwise
    /// the outcome of the failed attempt.
    async fn refuse_above_level(&self, proposal: &Proposal, deadline: Instant) -> Option<Attempt> {
        // Fast path: accept the proposal if it needs only the oldest feature level, which every release can read.
        refused_for_level(self.node.machine().levels().oldest, proposal)?;
        // The feature level never decreases. So if the local state's level is high enough, skip the linearizable read.
        refused_for_level(self.node.level(), proposal)?;
        // Read the feature level linearizably. A higher level may be committed but not yet applied on this node.
        let view = self.reads.read(ReadMode::Linearizable, None);
        let Ok(Ok(view)) = runtime::timeout(runtime::remaining(deadline), view).await else {
            return Some(Attempt::NotWritten);
        };
        let Ok(ledger) = view.ledger() else { return Some(Attempt::NotWritten) };
        let answer = refused_for_level(ledger.level, proposal)?;
        Some(match proposal.items.as_slice() {
            [_] => Attempt::Answered(vec![answer]),
            // Return `TooLarge` so that the caller keeps halving the list of items until the refused item is alone. The
            // other items are then written.
            _ => Attempt::Refused(ProposeError::TooLarge),
        })
    }
}

/// The refusal for the first item that needs a feature level above `level`, if there is such an item.
fn refused_for_level(level: u32, proposal: &Proposal) -> Option<Answer> {
    proposal.items.iter().find_map(|item| refusal_at_level(level, &proposal.header, &item.command))
}
