//! The write path: proposes items locally on the leader, or forwards them to the leader in one hop.
//!
//! Invariant: items are split into chunks of one log entry each. A chunk is proposed only after the previous one is
//! answered. A chunk with an unknown outcome is retried only if every item has an idempotency key, so no item is
//! applied twice.

mod attachments;
mod attempt;
pub(crate) mod checks;
mod forward;
mod gather;
mod size;

use std::sync::Arc;
use std::time::Duration;

use futures_util::FutureExt as _;
use openraft::async_runtime::watch::WatchReceiver as _;
use store::Engine;
use tally::command::{Command, Header, Item, PROPOSAL_BYTES_MAX, Principal, Proposal};
use tally::ids::{LogTime, NodeId};
use tally::outcome::{Answer, Outcome};
use tracing::Instrument as _;

use self::attempt::Attempt;
use self::checks::WriteChecks;
use self::gather::Gatherer;
use self::size::{split, weight};
use crate::adapter::RaftHandle;
use crate::admission::queue::QueueOverload;
use crate::admission::{Admission, Reservation};
use crate::attachments::{Attachments, BucketChecks, rule};
use crate::error::{OperateError, ProposeError};
use crate::local::LocalNode;
use crate::log_clock::LogClock;
use crate::rpc::forwarding::Forwarding;
use crate::runtime::{self, Instant};
use crate::settings::PROPOSE_DEADLINE_MS;
use crate::types::ProposalBytes;

/// Maximum time to wait for a leader change before the next attempt.
const RETRY: Duration = Duration::from_millis(25);

type Results = Vec<Result<Answer, ProposeError>>;

/// Takes items from callers and peers, and gets them into the Raft log.
pub(crate) struct Proposals<E: Engine> {
    gatherer: Gatherer,
    forwarding: Forwarding,
    node: Arc<LocalNode<E>>,
    admission: Arc<Admission>,
    checks: WriteChecks<E>,
    clock: Arc<LogClock<E>>,
    attachments: Arc<Attachments<E>>,
}

impl<E: Engine> Proposals<E> {
    pub(crate) fn new(
        raft: RaftHandle<E>,
        node: Arc<LocalNode<E>>,
        admission: Arc<Admission>,
        checks: WriteChecks<E>,
        clock: Arc<LogClock<E>>,
        attachments: Arc<Attachments<E>>,
    ) -> Self {
        let gatherer = Gatherer::start(raft, node.applied());
        Self { gatherer, forwarding: Forwarding::default(), node, admission, checks, clock, attachments }
    }

    /// Proposes items in order on behalf of `principal`, through the current leader, and returns one result per item.
    pub(crate) async fn propose(
        &self,
        principal: Principal,
        items: Vec<Item>,
        checked: &BucketChecks,
    ) -> Results {
        let deadline = runtime::now() + Duration::from_millis(PROPOSE_DEADLINE_MS);
        let Some(_reservation) = self.reserve(principal, &items) else {
            return vec![Err(ProposeError::Overloaded); items.len()];
        };
        if !self.node.settings().edge && items.iter().any(|item| rule::attachment_refs(item).is_some()) {
            return self.propose_with_attachments(principal, items, checked, deadline).await;
        }
        self.propose_chunks(principal, items, deadline, true).await
    }

    /// Proposes a command as the system principal. A refusal by the rules is an error.
    pub(crate) async fn system(&self, command: Command) -> Result<Outcome, OperateError> {
        let items = vec![Item { request: None, command }];
        let mut results = self.propose(Principal::System, items, &BucketChecks::new()).await;
        system_outcome(results.pop().ok_or_else(|| OperateError::Failed("there was no answer".into()))?)
    }

    /// Proposes items that a peer forwarded to this node as the leader. Never forwards them again.
    pub(crate) async fn propose_forwarded(&self, principal: Principal, items: Vec<Item>) -> Results {
        let deadline = runtime::now() + Duration::from_millis(PROPOSE_DEADLINE_MS);
        let Some(_reservation) = self.reserve(principal, &items) else {
            return vec![Err(ProposeError::Overloaded); items.len()];
        };
        self.propose_chunks(principal, items, deadline, false).await
    }

    /// Reserves capacity for a write. Public writes are shed first: they are admitted only while the node is almost
    /// idle.
    fn reserve(&self, principal: Principal, items: &[Item]) -> Option<Reservation> {
        let count = items.len();
        let bytes = items.iter().map(weight).sum();
        match principal {
            Principal::Public => self.admission.enter_idle(count, bytes),
            Principal::System
            | Principal::Operator
            | Principal::Session { .. }
            | Principal::Import { .. }
            | Principal::Resend { .. }
            | Principal::Shown { .. }
            | Principal::Sms { .. } => self.admission.enter(count, bytes),
        }
    }

    async fn propose_chunks(
        &self,
        principal: Principal,
        items: Vec<Item>,
        deadline: Instant,
        may_forward: bool,
    ) -> Results {
        let mut results = Vec::with_capacity(items.len());
        let mut chunks = split(items);
        // Use the chunks as a stack, so that the halves of an oversized chunk can be pushed back.
        chunks.reverse();
        while let Some(items) = chunks.pop() {
            let count = items.len();
            let header = Header { principal, node: NodeId(0), proposed_at: LogTime(0) };
            let mut proposal = Proposal { header, items };
            match self.propose_chunk(&mut proposal, deadline, may_forward).await {
                Ok(mut answers) => {
                    // The items beyond the entry's budget of work go into the next entry. The first item is always decided.
                    let full = answers.iter().position(|answer| answer.outcome == Outcome::ENTRY_FULL);
                    if let Some(decided) = full.filter(|decided| *decided > 0) {
                        answers.truncate(decided);
                        chunks.push(proposal.items.split_off(decided));
                    }
                    results.extend(answers.into_iter().map(Ok));
                }
                Err(ProposeError::TooLarge) if count > 1 => {
                    let second = proposal.items.split_off(count / 2);
                    chunks.push(second);
                    chunks.push(proposal.items);
                }
                // Fail only this item and continue: it was not written, and later items do not depend on it.
                Err(ProposeError::TooLarge) => results.push(Err(ProposeError::TooLarge)),
                Err(error) => {
                    results.extend(std::iter::repeat_n(Err(error), count));
                    let rest = chunks.iter().map(Vec::len).sum();
                    let rest_error = if matches!(error, ProposeError::Overloaded | ProposeError::DiskFull) {
                        error
                    } else {
                        ProposeError::NoLeader
                    };
                    results.extend(std::iter::repeat_n(Err(rest_error), rest));
                    break;
                }
            }
        }
        results
    }

    /// Proposes one log entry. Retries until it is answered or refused, or the deadline passes.
    async fn propose_chunk(
        &self,
        proposal: &mut Proposal,
        deadline: Instant,
        may_forward: bool,
    ) -> Result<Vec<Answer>, ProposeError> {
        let may_repeat = proposal.items.iter().all(|item| item.request.is_some());
        let mut maybe_written = false;
        let mut changes = self.node.watch_server_metrics();
        loop {
            // Mark the current metrics as seen. Otherwise the new watch receiver would report them as a change, and the
            // pause between attempts would be skipped.
            changes.changed().now_or_never();
            let attempt = match self.node.leader() {
                Some(leader) if leader == self.node.id() => self.write_here(proposal, deadline).await,
                Some(leader) if may_forward => self.forward(leader, proposal, deadline).await,
                Some(_) | None => Attempt::NotWritten,
            };
            match attempt {
                Attempt::Answered(answers) if answers.len() == proposal.items.len() => return Ok(answers),
                // The number of answers differs from the number of items, so the answers cannot be trusted.
                Attempt::Answered(_) => return Err(ProposeError::Unknown),
                Attempt::Refused(_) if maybe_written => return Err(ProposeError::Unknown),
                Attempt::Refused(error) => return Err(error),
                Attempt::Unknown if !may_repeat || !may_forward => return Err(ProposeError::Unknown),
                Attempt::Unknown => maybe_written = true,
                // A peer forwarded these items to this node. Return an error, so that the peer finds the new leader
                // itself.
                Attempt::NotWritten if !may_forward && !self.admission.is_held() => {
                    return Err(ProposeError::NoLeader);
                }
                Attempt::NotWritten => {}
            }
            if runtime::now() >= deadline || self.node.should_stop() {
                return Err(if maybe_written { ProposeError::Unknown } else { ProposeError::NoLeader });
            }
            // Wait briefly for a leader change. A timeout is harmless: the next attempt looks up the leader anyway.
            let timeout = RETRY.min(runtime::remaining(deadline));
            runtime::timeout(timeout, changes.changed()).await.ok();
        }
    }

    fn group_wait(&self, leader: NodeId) -> Duration {
        self.node.peers().latency().group_wait(leader, self.admission.in_flight().0)
    }

    /// On the leader: stamps the proposal with this node's id and time, and writes it to Raft.
    async fn write_here(&self, proposal: &mut Proposal, deadline: Instant) -> Attempt {
        let distance = self.node.peers().latency().commit_distance(None).unwrap_or_default();
        // Wait in the queue before the checks below, because their results could become stale during the wait. System
        // and operator entries skip the queue: they are few, and queued writes may depend on them.
        let _slot = match proposal.header.principal {
            Principal::System | Principal::Operator => None,
            Principal::Session { .. }
            | Principal::Import { .. }
            | Principal::Resend { .. }
            | Principal::Shown { .. }
            | Principal::Sms { .. }
            | Principal::Public => match self.admission.queue().enter(distance, deadline).await {
                Ok(slot) => Some(slot),
                Err(QueueOverload) => return Attempt::Refused(ProposeError::Overloaded),
            },
        };
        // A quarantined state would give wrong answers, so leave the write to the next leader.
        if self.admission.is_held() || self.node.machine().is_quarantined() {
            return Attempt::NotWritten;
        }
        if let Some(ended) = self.checks.refuse(proposal, deadline).await {
            return ended;
        }
        let (stamp, is_current) = self.clock.stamp();
        if !is_current && needs_present_time(proposal) {
            return Attempt::NotWritten;
        }
        proposal.header.node = self.node.id();
        proposal.header.proposed_at = stamp;
        let bytes = store::codec::encode_proposal(proposal);
        if bytes.len() > PROPOSAL_BYTES_MAX {
            return Attempt::Refused(ProposeError::TooLarge);
        }
        let key = first_key(&proposal.items);
        let span = tracing::debug_span!("propose", key, items = proposal.items.len());
        let write = self
            .gatherer
            .write(ProposalBytes(bytes), self.group_wait(self.node.id()))
            .instrument(span.clone());
        match runtime::timeout(runtime::remaining(deadline), write).await {
            Ok(Ok((index, answers))) => {
                span.in_scope(|| trace_written(&proposal.items, index));
                Attempt::Answered(answers)
            }
            Ok(Err(ended)) => ended,
            Err(_) => Attempt::Unknown,
        }
    }
}

/// Whether a client's write or a sign-in would get a false time, or a session that has already ended.
fn needs_present_time(proposal: &Proposal) -> bool {
    proposal.header.principal != Principal::System
        || proposal.items.iter().any(|item| matches!(item.command, Command::OpenSession { .. }))
}

/// Converts the result of a system command into its outcome. A refusal by the rules is an error.
pub(crate) fn system_outcome(result: Result<Answer, ProposeError>) -> Result<Outcome, OperateError> {
    let message = |error| match error {
        ProposeError::NoLeader => texts::write_no_leader(),
        ProposeError::Overloaded => texts::write_overloaded(),
        ProposeError::DiskFull => texts::write_disk_full(),
        ProposeError::Unknown => texts::write_unknown(),
        ProposeError::AttachmentUnknown | ProposeError::AttachmentNotHeld | ProposeError::TooLarge => {
            texts::verbatim(error)
        }
    };
    let outcome = result.map_err(|error| OperateError::Unavailable(message(error)))?.outcome;
    if let Outcome::Refused(refusal) = &outcome {
        return Err(OperateError::Precondition(texts::verbatim(format!(
            "refused: {}: {refusal:?}",
            refusal.code()
        ))));
    }
    Ok(outcome)
}

/// The first idempotency key in `items`, for tracing. `None` unless debug logging is enabled.
fn first_key(items: &[Item]) -> Option<String> {
    let key = |item: &Item| item.request.as_ref().map(|request| tally::ids::hex(&request.key.0));
    tracing::enabled!(tracing::Level::DEBUG).then(|| items.iter().find_map(key)).flatten()
}

/// Logs each item's idempotency key with its Raft log index, so that a request can be traced across nodes.
fn trace_written(items: &[Item], index: u64) {
    if !tracing::enabled!(tracing::Level::DEBUG) {
        return;
    }
    for request in items.iter().filter_map(|item| item.request.as_ref()) {
        let key = tally::ids::hex(&request.key.0);
        tracing::debug!(key, index, "entry committed and applied");
    }
}
