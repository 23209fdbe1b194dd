//! Sends the leader's heartbeats, several at a time, and counts them.
//!
//! openraft has one heartbeat in flight for each peer, and dates the answer by that heartbeat. On a long link, a
//! follower would then get too few heartbeats, and each answer would be nearly as old as the lease. So each heartbeat
//! runs in its own task, and the call reports whether the peer has answered recently.
//!
//! Invariant: that extends only the time for which openraft takes a peer to be alive, and with it the leader's lease.
//! Reads and the age of data count an answer from the time when its own heartbeat was sent.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use bytes::Bytes;
use openraft::raft::{AppendEntriesRequest, AppendError, AppendResult};
use parking_lot::Mutex;
use tally::units;
use tokio::sync::oneshot;

use super::append::{AppendInfo, Session};
use super::connection::PeerError;
use super::route::Route;
use super::wire;
use super::wire::append::Append;
use crate::runtime::{self, Instant};
use crate::types::{RaftVote, TypeConfig};

/// Heartbeat timeout, as a multiple of the deadline of other requests. A late answer still counts.
const DEADLINES: u32 = 3;

type Answer = Result<AppendResult<TypeConfig>, PeerError>;

/// Counts sent heartbeats and unanswered ones. Unanswered means that no answer came within the heartbeat interval and
/// the measured extension of the timers.
#[derive(Debug, Default)]
pub(crate) struct Heartbeats {
    sent: AtomicU64,
    unanswered: AtomicU64,
}

impl Heartbeats {
    /// Returns the numbers of sent and of unanswered heartbeats.
    pub(crate) fn counts(&self) -> (u64, u64) {
        (self.sent.load(Ordering::Relaxed), self.unanswered.load(Ordering::Relaxed))
    }
}

/// Sends the heartbeats of one term to one peer.
#[derive(Clone)]
pub(crate) struct HeartbeatSender {
    session: Session,
    counters: Arc<Heartbeats>,
    /// A later vote that an answer named. The next call reports it.
    higher_vote: Arc<Mutex<Option<RaftVote>>>,
    began: Instant,
}

impl HeartbeatSender {
    pub(crate) fn new(session: Session, counters: Arc<Heartbeats>) -> Self {
        Self { session, counters, higher_vote: Arc::default(), began: runtime::now() }
    }

    /// Sends a heartbeat, and returns within `interval`, when the next one is due.
    pub(crate) async fn send(&self, request: AppendEntriesRequest<TypeConfig>, interval: Duration) -> Answer {
        let session = &self.session;
        // Repeat the notice in place of each heartbeat. The first one may be lost.
        session.notify_if_fenced();
        session.fenced()?;
        if let Some(vote) = self.higher_vote.lock().take() {
            return Ok(Err(AppendError::HigherVote(vote)));
        }
        let sent = AppendInfo::of(&request);
        let extension = session.latency.extension_for(session.link.peer().id);
        if !session.latency.extension().is_zero() && self.is_quiet(sent.term()) {
            return Err(PeerError::Unreachable("this leader has no majority, and lets others elect".into()));
        }
        // The peer has acknowledged this entry before.
        let matching = request.prev_log_id;
        let frame = wire::append::encode_request(&Append { request, pulse: session.pulse() });
        let (sender, receiver) = oneshot::channel();
        let own = self.clone();
        self.counters.sent.fetch_add(1, Ordering::Relaxed);
        runtime::spawn(async move {
            let answer = own.exchange(frame, sent).await;
            if answer.is_err() || sent.age() > interval + extension {
                own.counters.unanswered.fetch_add(1, Ordering::Relaxed);
            }
            // Ignore a send error: it means only that the call has returned already.
            sender.send(answer).ok();
        });
        let follows = |within| session.followers.follows(session.link.peer().id.0, sent.term(), within);
        if !extension.is_zero() && follows(extension) {
            return Ok(Ok(matching));
        }
        match runtime::timeout(interval, receiver).await {
            Ok(Ok(answer)) => answer,
            // The previous heartbeat's answer may have come during this wait.
            Ok(Err(_)) | Err(_) if follows(interval * 2 + extension) => Ok(Ok(matching)),
            Ok(Err(_)) | Err(_) => Err(PeerError::Timeout),
        }
    }

    /// Whether this leader has lost its majority and must pause. Its heartbeats would keep the voters that it still
    /// reaches from electing another. openraft pauses too, but only for as long as an election with the configured
    /// timers takes. Pauses alternate with attempts, because this node may be the only one that can lead.
    fn is_quiet(&self, term: u64) -> bool {
        let timers = self.session.latency.timers();
        let followed = self.session.followers.current_majority_at(self.session.node, term);
        let age_ms = units::millis(runtime::since(followed.unwrap_or(self.began)));
        let lapsed_ms = age_ms.checked_sub(timers.election_max_ms + 2 * timers.heartbeat_ms);
        lapsed_ms.is_some_and(|lapsed_ms| (lapsed_ms / (3 * timers.election_max_ms)).is_multiple_of(2))
    }

    async fn exchange(&self, frame: Bytes, sent: AppendInfo) -> Answer {
        let session = &self.session;
        let sent_at = runtime::now();
        let deadline = session.deadline() * DEADLINES;
        let answer = session.link.call(Route::Heartbeat, frame, deadline).await?;
        let (answer, stamp) = wire::append::decode_response(answer).map_err(PeerError::broken)?;
        session.echo.record(stamp);
        session.check_response(sent, &answer)?;
        if let Err(AppendError::HigherVote(vote)) = &answer {
            *self.higher_vote.lock() = Some(*vote);
        } else {
            session.followers.record(session.link.peer().id.0, sent.term(), sent_at);
        }
        Ok(answer)
    }
}
