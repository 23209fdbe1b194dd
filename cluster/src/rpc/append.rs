//! Replicates entries to a follower over one HTTP/2 stream, with a few pipelined appends.
//!
//! Invariant: responses arrive in request order. If a response is overdue while appends are in flight, the connection
//! is reset.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::StreamExt as _;
use futures_util::future::{Either, select};
use futures_util::stream::unfold;
use openraft::RPCTypes;
use openraft::base::BoxStream;
use openraft::errors::{NetworkError, RPCError, Timeout, Unreachable};
use openraft::raft::{AppendEntriesRequest, AppendError, AppendResult};
use tokio::sync::mpsc;

use super::batch::BatchLimit;
use super::body::Frames;
use super::connection::{Link, PeerError};
use super::fence::Fence;
use super::pacing::{Requests, paced};
use super::route::Route;
use super::wire;
use super::wire::append::Append;
use crate::freshness::{Echo, Freshness, Pulse};
use crate::runtime;
use crate::settings::APPENDS_IN_FLIGHT_MAX;
use crate::types::{TypeConfig, store_vote};

type Output = Result<AppendResult<TypeConfig>, RPCError<TypeConfig>>;

/// The state of replication to one peer over one link.
#[derive(Clone)]
pub(crate) struct Session {
    pub(crate) link: Arc<Link>,
    pub(crate) freshness: Arc<Freshness>,
    pub(crate) echo: Arc<Echo>,
    pub(crate) fence: Arc<Fence>,
    pub(crate) batch: Arc<BatchLimit>,
    pub(crate) node: u64,
    /// Base timeout for a response. The transfer time of the bytes in flight is added to it.
    pub(crate) deadline: Duration,
}

impl Session {
    /// The `Pulse` to send with the next append. The follower uses it to tell how stale its state may be.
    pub(crate) fn pulse(&self) -> Pulse {
        self.echo.pulse(&self.freshness)
    }

    /// Fails if the peer is fenced. A peer is fenced when it loses entries that it has acknowledged.
    pub(crate) fn fenced(&self) -> Result<(), PeerError> {
        match self.fence.lost(self.link.peer()) {
            None => Ok(()),
            Some(index) => {
                Err(PeerError::Unreachable(format!("fenced: it lost entry {index}; it must rejoin")))
            }
        }
    }

    /// Checks a response before openraft sees it. Fences the peer if the peer reports a conflict at an entry that it
    /// has already acknowledged.
    pub(crate) fn check_response(
        &self,
        sent: AppendInfo,
        result: &AppendResult<TypeConfig>,
    ) -> Result<(), PeerError> {
        let peer = self.link.peer();
        match result {
            Ok(Some(matching)) => {
                self.fence.acknowledged(peer, sent.term, matching.index, sent.committed);
                Ok(())
            }
            Err(AppendError::Conflict { log_id: at, .. }) => {
                if let Some(index) = self.fence.denied(peer, sent.term, at.index) {
                    tracing::error!(
                        peer = peer.id.0,
                        index,
                        denied = at.index,
                        "a peer lost entries that it had acknowledged; it is fenced and must rejoin"
                    );
                    self.notify_if_fenced();
                }
                self.fenced()
            }
            Ok(None) | Err(AppendError::HigherVote(_)) => Ok(()),
        }
    }

    /// Notifies the peer if it is fenced. The peer then checks its log, and stops if it lacks the entry.
    pub(crate) fn notify_if_fenced(&self) {
        let Some(index) = self.fence.lost(self.link.peer()) else { return };
        let link = Arc::clone(&self.link);
        let deadline = self.deadline;
        runtime::spawn(async move {
            if let Err(error) = link.call(Route::Fenced, wire::query::FENCED.encode(&index), deadline).await {
                tracing::debug!(%error, peer = link.peer().id.0, "a fenced peer could not be notified");
            }
        });
    }
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct AppendInfo {
    term: u64,
    committed: u64,
    bytes: usize,
    at: runtime::Instant,
}

impl AppendInfo {
    pub(crate) const fn term(&self) -> u64 {
        self.term
    }

    pub(crate) fn of(request: &AppendEntriesRequest<TypeConfig>) -> Self {
        Self {
            term: store_vote(&request.vote).term,
            committed: request.leader_commit.map_or(0, |id| id.index),
            bytes: 0,
            at: runtime::now(),
        }
    }
}

pub(crate) fn rpc_error(error: &PeerError, action: RPCTypes, session: &Session) -> RPCError<TypeConfig> {
    match error {
        PeerError::Unreachable(_) | PeerError::Refused(_) => RPCError::Unreachable(Unreachable::new(error)),
        PeerError::Broken(_) => RPCError::Network(NetworkError::new(error)),
        PeerError::Timeout => RPCError::Timeout(Timeout {
            action,
            id: session.node,
            target: session.link.peer().id.0,
            timeout: session.deadline,
        }),
    }
}

/// Sends the requests from `input`, with a limited number in flight, and yields the responses in order.
pub(crate) async fn pipelined(
    session: Session,
    mut input: Requests,
) -> Result<BoxStream<'static, Output>, RPCError<TypeConfig>> {
    // Connect only once there is a request. `input` can end without one, or stay empty while the leader has no quorum.
    let Some(first) = input.next().await else {
        return Ok(Box::pin(futures_util::stream::empty()));
    };
    let input = paced(Box::pin(futures_util::stream::once(std::future::ready(first)).chain(input)));
    session.fenced().map_err(|error| rpc_error(&error, RPCTypes::AppendEntries, &session))?;
    let opened = session.link.open(Route::Append, session.deadline).await;
    let (sender, answers) = opened.map_err(|error| rpc_error(&error, RPCTypes::AppendEntries, &session))?;
    let pipeline = Pipeline {
        session,
        input: Some(input),
        sender: Some(sender),
        answers,
        waiting: VecDeque::new(),
        in_flight: VecDeque::new(),
    };
    Ok(Box::pin(unfold(Some(pipeline), |pipeline| async move { pipeline?.step().await })))
}

struct Pipeline {
    session: Session,
    input: Option<Requests>,
    sender: Option<mpsc::Sender<Bytes>>,
    answers: Frames,
    /// Unsent parts of openraft's latest append.
    waiting: VecDeque<AppendEntriesRequest<TypeConfig>>,
    /// The appends in flight, oldest first.
    in_flight: VecDeque<AppendInfo>,
}

impl Pipeline {
    /// Runs until the next response arrives, the input ends, or the stream fails.
    async fn step(mut self) -> Option<(Output, Option<Self>)> {
        loop {
            if self.in_flight.is_empty() {
                match self.input.as_mut()?.next().await {
                    Some(request) => self.take(request),
                    None => return None,
                }
                continue;
            }
            match runtime::timeout(self.timeout(), self.advance()).await {
                Ok(Ok(Some(answer))) => {
                    let continues = answer.is_ok();
                    return Some((Ok(answer), continues.then_some(self)));
                }
                Ok(Ok(None)) => {}
                Ok(Err(error)) => return Some((Err(self.failed(&error)), None)),
                Err(_) => {
                    self.session.link.reset();
                    return Some((Err(self.failed(&PeerError::Timeout)), None));
                }
            }
        }
    }

    /// Waits for a new request or a response, and handles it. Returns the response, or `None` if the event was not one.
    async fn advance(&mut self) -> Result<Option<AppendResult<TypeConfig>>, PeerError> {
        let has_capacity = self.in_flight.len() < APPENDS_IN_FLIGHT_MAX && self.waiting.is_empty();
        let answer = match self.input.as_mut().filter(|_| has_capacity) {
            Some(input) => {
                let answer = std::pin::pin!(self.answers.next());
                match select(input.next(), answer).await {
                    Either::Left((request, _)) => Either::Left(request),
                    Either::Right((answer, _)) => Either::Right(answer),
                }
            }
            None => Either::Right(self.answers.next().await),
        };
        let answer = match answer {
            Either::Left(Some(request)) => {
                self.take(request);
                return Ok(None);
            }
            Either::Left(None) => {
                self.input = None;
                self.sender = None;
                return Ok(None);
            }
            Either::Right(answer) => answer,
        };
        let frame = answer.map_err(PeerError::broken)?;
        let frame = frame.ok_or_else(|| PeerError::Broken("the peer ended the stream".into()))?;
        let (answer, stamp) = wire::append::decode_response(frame).map_err(PeerError::broken)?;
        self.session.echo.record(stamp);
        if let Some(sent) = self.in_flight.pop_front() {
            self.session.check_response(sent, &answer)?;
            self.session.batch.answered(sent.bytes, runtime::since(sent.at));
        }
        self.send_waiting();
        Ok(Some(answer))
    }

    /// Splits openraft's request into smaller appends. Sends as many as the in-flight limit allows; the rest wait.
    fn take(&mut self, request: AppendEntriesRequest<TypeConfig>) {
        self.waiting = self.session.batch.split(request);
        self.send_waiting();
    }

    fn send_waiting(&mut self) {
        while self.in_flight.len() < APPENDS_IN_FLIGHT_MAX {
            let Some(part) = self.waiting.pop_front() else { return };
            self.send(part);
        }
    }

    fn send(&mut self, request: AppendEntriesRequest<TypeConfig>) {
        let sent = AppendInfo::of(&request);
        let pulse = self.session.pulse();
        let frame = wire::append::encode_request(&Append { request, pulse });
        self.in_flight.push_back(AppendInfo { bytes: frame.len(), ..sent });
        // The channel's capacity equals the limit on appends in flight, so the channel is full only if the connection
        // is stuck. The response timeout then ends the session.
        if self.sender.as_ref().is_none_or(|sender| sender.try_send(frame).is_err()) {
            self.sender = None;
        }
    }

    fn bytes_in_flight(&self) -> usize {
        self.in_flight.iter().map(|sent| sent.bytes).sum()
    }

    fn timeout(&self) -> Duration {
        self.session.deadline + self.session.batch.transfer_time(self.bytes_in_flight())
    }

    fn failed(&self, error: &PeerError) -> RPCError<TypeConfig> {
        let peer = self.session.link.peer().id.0;
        let bytes = self.bytes_in_flight();
        tracing::debug!(peer, bytes, %error, "a stream of entries failed");
        self.session.batch.failed(bytes);
        rpc_error(error, RPCTypes::AppendEntries, &self.session)
    }
}
