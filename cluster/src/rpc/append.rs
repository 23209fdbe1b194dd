//! Replicates entries to a follower over one HTTP/2 stream. Appends are pipelined, up to a limit in bytes.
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
use openraft::raft::{AppendEntriesRequest, AppendError, AppendResult, ConflictHint};
use tokio::sync::mpsc;

use super::batch::BatchLimit;
use super::body::Frames;
use super::connection::{Link, PeerError};
use super::fence::Fence;
use super::pacing::{Requests, paced};
use super::route::Route;
use super::wire;
use super::wire::append::Append;
use crate::followers::Followers;
use crate::freshness::{Echo, Freshness, Pulse};
use crate::latency::Latency;
use crate::runtime;
use crate::settings::FRAMES_IN_FLIGHT_MAX;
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
    pub(crate) latency: Arc<Latency>,
    pub(crate) followers: Arc<Followers>,
}

impl Session {
    /// The `Pulse` to send with the next append. The follower uses it to tell how stale its state may be.
    pub(crate) fn pulse(&self) -> Pulse {
        self.echo.pulse(&self.freshness)
    }

    /// Base timeout for a response of the peer.
    pub(crate) fn deadline(&self) -> Duration {
        self.latency.deadline(self.link.peer().id)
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
        let deadline = self.deadline();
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

    pub(crate) fn age(&self) -> Duration {
        runtime::since(self.at)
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
            timeout: session.deadline(),
        }),
    }
}

/// Sends the requests from `input`, with a limited number of bytes in flight, and yields the responses in order.
pub(crate) async fn pipelined(
    session: Session,
    input: Requests,
) -> Result<BoxStream<'static, Output>, RPCError<TypeConfig>> {
    let mut input = paced(input);
    // Connect only once there is a request. `input` can end without one, or stay empty while the leader has no quorum.
    let Some(first) = input.next().await else {
        return Ok(Box::pin(futures_util::stream::empty()));
    };
    session.fenced().map_err(|error| rpc_error(&error, RPCTypes::AppendEntries, &session))?;
    let (sender, frames) = mpsc::channel(FRAMES_IN_FLIGHT_MAX);
    let mut window = Window {
        session,
        sender: Some(sender),
        waiting: VecDeque::new(),
        in_flight: VecDeque::new(),
        bytes: 0,
        progressed_at: runtime::now(),
    };
    // The first append does not wait for the stream to open, which would cost a new leader a round trip.
    window.take(first);
    let opened = window.session.link.open(Route::Append, frames, window.timeout()).await;
    let answers = opened.map_err(|error| rpc_error(&error, RPCTypes::AppendEntries, &window.session))?;
    window.progressed_at = runtime::now();
    let pipeline = Pipeline { input: Some(input), answers, window };
    Ok(Box::pin(unfold(Some(pipeline), |pipeline| async move { pipeline?.step().await })))
}

struct Pipeline {
    input: Option<Requests>,
    answers: Frames,
    window: Window,
}

impl Pipeline {
    /// Runs until the next response arrives, the input ends, or the stream fails.
    async fn step(mut self) -> Option<(Output, Option<Self>)> {
        loop {
            if self.window.in_flight.is_empty() {
                self.window.take(self.input.as_mut()?.next().await?);
                continue;
            }
            let timeout = runtime::remaining(self.window.progressed_at + self.window.timeout());
            match runtime::timeout(timeout, self.advance()).await {
                Ok(Ok(Some(answer))) => {
                    let continues = answer.is_ok();
                    return Some((Ok(answer), continues.then_some(self)));
                }
                Ok(Ok(None)) => {}
                Ok(Err(error)) => return Some((Err(self.window.failed(&error)), None)),
                Err(_) => {
                    self.window.session.link.reset();
                    return Some((Err(self.window.failed(&PeerError::Timeout)), None));
                }
            }
        }
    }

    /// Waits for a new request or a response, and handles it. Returns the response, or `None` if the event was not one.
    async fn advance(&mut self) -> Result<Option<AppendResult<TypeConfig>>, PeerError> {
        let has_capacity = self.window.has_capacity() && self.window.waiting.is_empty();
        let event = match self.input.as_mut().filter(|_| has_capacity) {
            Some(input) => {
                // Responses go first, or a steady input would hold back the commit until the window is full.
                let answer = std::pin::pin!(self.answers.next());
                match select(answer, input.next()).await {
                    Either::Left((answer, _)) => Either::Left(answer),
                    Either::Right((request, _)) => Either::Right(request),
                }
            }
            None => Either::Left(self.answers.next().await),
        };
        match event {
            Either::Left(frame) => {
                let frame = frame.map_err(PeerError::broken)?;
                let frame = frame.ok_or_else(|| PeerError::Broken("the peer ended the stream".into()))?;
                return self.window.answered(frame).map(Some);
            }
            Either::Right(Some(request)) => self.window.take(request),
            Either::Right(None) => {
                self.input = None;
                self.window.sender = None;
            }
        }
        Ok(None)
    }
}

/// The appends that are in flight on one stream, and those that wait for capacity.
struct Window {
    session: Session,
    sender: Option<mpsc::Sender<Bytes>>,
    /// Unsent parts of openraft's latest append.
    waiting: VecDeque<AppendEntriesRequest<TypeConfig>>,
    /// Oldest first.
    in_flight: VecDeque<AppendInfo>,
    /// The size of the appends in flight.
    bytes: usize,
    /// When the last response came, or an idle stream got an append.
    progressed_at: runtime::Instant,
}

impl Window {
    fn has_capacity(&self) -> bool {
        self.in_flight.len() < FRAMES_IN_FLIGHT_MAX && self.bytes < self.session.batch.window_bytes()
    }

    /// Splits openraft's request into smaller appends. Sends as many as the window allows; the rest wait.
    fn take(&mut self, request: AppendEntriesRequest<TypeConfig>) {
        if self.in_flight.is_empty() {
            self.progressed_at = runtime::now();
        }
        self.waiting = self.session.batch.split(request);
        self.send_waiting();
    }

    fn send_waiting(&mut self) {
        while self.has_capacity() {
            let Some(part) = self.waiting.pop_front() else { return };
            self.send(part);
        }
    }

    fn send(&mut self, request: AppendEntriesRequest<TypeConfig>) {
        let sent = AppendInfo::of(&request);
        let pulse = self.session.pulse();
        let frame = wire::append::encode_request(&Append { request, pulse });
        self.bytes += frame.len();
        self.in_flight.push_back(AppendInfo { bytes: frame.len(), ..sent });
        // The channel's capacity equals the limit on appends in flight, so the channel is full only if the connection
        // is stuck. The response timeout then ends the session.
        if self.sender.as_ref().is_none_or(|sender| sender.try_send(frame).is_err()) {
            self.sender = None;
        }
    }

    fn answered(&mut self, frame: Bytes) -> Result<AppendResult<TypeConfig>, PeerError> {
        let (mut answer, stamp) = wire::append::decode_response(frame).map_err(PeerError::broken)?;
        let session = &self.session;
        session.echo.record(stamp);
        self.progressed_at = runtime::now();
        if let Some(sent) = self.in_flight.pop_front() {
            self.bytes -= sent.bytes;
            session.check_response(sent, &answer)?;
            session.batch.answered(sent.bytes, sent.age());
            // The frame has no hint, but the peer's vote named its last entry. Without it, a new leader would search
            // the whole log for the last shared entry, at one round trip for each step.
            let last = session.followers.take_last_entry(session.link.peer().id.0, sent.term);
            if let Err(AppendError::Conflict { hint, .. }) = &mut answer {
                *hint = last.map(|last| ConflictHint::new(vec![last]));
            }
        }
        self.send_waiting();
        Ok(answer)
    }

    fn timeout(&self) -> Duration {
        self.session.deadline() + self.session.batch.transfer_time(self.bytes)
    }

    fn failed(&self, error: &PeerError) -> RPCError<TypeConfig> {
        let peer = self.session.link.peer().id.0;
        tracing::debug!(peer, bytes = self.bytes, %error, "a stream of entries failed");
        self.session.batch.failed(self.bytes);
        rpc_error(error, RPCTypes::AppendEntries, &self.session)
    }
}
