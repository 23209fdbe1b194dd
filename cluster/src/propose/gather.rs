//! Passes proposals to Raft in groups. The proposals of a group are appended, flushed and applied together.
//!
//! Invariant: a proposal waits only for the previous group and, under load, for the commit delay. Together they take at
//! most [`GROUP_WAIT_MS_MAX`], rounded up by the timer. A lone client never waits.

use std::ops::{Range, RangeInclusive};
use std::time::Duration;

use openraft::errors::ClientWriteError;
use openraft::impls::ProgressResponder;
use openraft::type_config::alias::{OneshotReceiverOf, WriteResponderOf};
use store::Engine;
use tally::outcome::Answer;
use tally::units;
use tokio::sync::{mpsc, watch};

use super::attempt::Attempt;
use crate::adapter::RaftHandle;
use crate::error::ProposeError;
use crate::runtime::{self, Instant};
use crate::settings::{GROUP_WAIT_MS_MAX, ITEMS_IN_FLIGHT_MAX};
use crate::types::{ProposalBytes, RaftLogId, TypeConfig};

/// The commit delay gathers more proposals, because larger groups need fewer messages and flushes. The timer rounds it
/// up to about a millisecond. A longer delay saves more CPU time, but leaves cores idle.
const COMMIT_DELAY: Duration = Duration::from_micros(1);
/// The delay follows a group of this size. After a smaller group, few proposals would arrive meanwhile. A larger one
/// already shares its fixed costs.
const DELAY_AFTER_PROPOSALS: RangeInclusive<usize> = 4..=64;
/// The delay applies only this many milliseconds after that group began. It would slow down faster groups too much.
const DELAY_AFTER_MS: Range<u64> = 2..GROUP_WAIT_MS_MAX - 1;

type Committed = OneshotReceiverOf<TypeConfig, RaftLogId>;

struct QueuedWrite {
    proposal: ProposalBytes,
    /// The longest wait for the previous group.
    wait: Duration,
    responder: WriteResponderOf<TypeConfig>,
    committed: Committed,
}

/// The queue that feeds Raft. Its background task ends when this value is dropped or Raft stops.
pub(super) struct Gatherer(mpsc::Sender<QueuedWrite>);

impl Gatherer {
    pub(super) fn start<E: Engine>(raft: RaftHandle<E>, mut applied: watch::Receiver<u64>) -> Self {
        let (sender, mut queue) = mpsc::channel(ITEMS_IN_FLIGHT_MAX);
        runtime::spawn(async move {
            while runtime::panicked("gather", run(&raft, &mut applied, &mut queue)).await {}
        });
        Self(sender)
    }

    /// Writes one log entry, and returns its index and answers. An error says whether it may have been written.
    pub(super) async fn write(
        &self,
        proposal: ProposalBytes,
        wait: Duration,
    ) -> Result<(u64, Vec<Answer>), Attempt> {
        let (responder, committed, answered) = ProgressResponder::new();
        self.0.try_send(QueuedWrite { proposal, wait, responder, committed }).map_err(
            |error| match error {
                mpsc::error::TrySendError::Full(_) => Attempt::Refused(ProposeError::Overloaded),
                mpsc::error::TrySendError::Closed(_) => Attempt::NotWritten,
            },
        )?;
        match answered.await {
            Ok(Ok(response)) => Ok((response.log_id.index, response.data.0)),
            Ok(Err(ClientWriteError::ForwardToLeader(_))) => Err(Attempt::NotWritten),
            Ok(Err(error)) => {
                tracing::debug!(%error, "the outcome of a write is not known");
                Err(Attempt::Unknown)
            }
            Err(_) => Err(Attempt::Unknown),
        }
    }
}

/// The group of writes that was submitted last.
struct SubmittedGroup {
    /// Resolves when the group's last write is committed.
    committed: Committed,
    proposals: usize,
    began: Instant,
}

async fn run<E: Engine>(
    raft: &RaftHandle<E>,
    applied: &mut watch::Receiver<u64>,
    queue: &mut mpsc::Receiver<QueuedWrite>,
) {
    let mut previous = None;
    let mut group: Vec<QueuedWrite> = Vec::new();
    while queue.recv_many(&mut group, ITEMS_IN_FLIGHT_MAX).await > 0 {
        let wait = group.first().map(|write| write.wait).unwrap_or_default();
        if let Some(SubmittedGroup { committed, proposals, began }) =
            previous.take().filter(|_| !wait.is_zero())
        {
            // Wait until the previous batch of writes is applied. Waiting only for its commit would double the number
            // of batches.
            let done = async {
                if let Ok(id) = committed.await {
                    drop(applied.wait_for(|applied| *applied >= id.index).await);
                }
            };
            let is_done = runtime::timeout(wait, done).await.is_ok();
            let elapsed_ms = units::millis(runtime::since(began));
            if is_done && DELAY_AFTER_PROPOSALS.contains(&proposals) && DELAY_AFTER_MS.contains(&elapsed_ms) {
                runtime::sleep(COMMIT_DELAY).await;
            }
        }
        group.extend(std::iter::from_fn(|| queue.try_recv().ok()).take(ITEMS_IN_FLIGHT_MAX));
        let proposals = group.len();
        let began = runtime::now();
        // Submit the writes back to back: openraft combines all writes waiting in its channel into one append.
        for QueuedWrite { proposal, responder, committed, .. } in group.drain(..) {
            if raft.client_write_ff(proposal, Some(responder)).await.is_err() {
                return;
            }
            previous = Some(SubmittedGroup { committed, proposals, began });
        }
    }
}
