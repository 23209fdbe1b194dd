//! Carries forwarded writes to the leader over one stream. Waiting writes are sent together, as a group in one frame.
//!
//! Invariant: responses arrive in request order. When the stream fails, an unsent write fails as not sent, and all
//! others have an unknown outcome.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::{Either, select};
use parking_lot::Mutex;
use tokio::sync::{mpsc, oneshot};

use super::body::Frames;
use super::connection::{Link, PeerError};
use super::route::Route;
use super::wire::{self, Kind};
use crate::runtime::{self, Instant};
use crate::settings::{FRAMES_IN_FLIGHT_MAX, ITEMS_IN_FLIGHT_MAX, PROPOSE_DEADLINE_MS, SPLIT_BYTES};

/// The leader answers within its own deadline. A stream that stays silent for longer is dead.
const SILENCE_MAX: Duration = Duration::from_millis(PROPOSE_DEADLINE_MS + 1_000);

type Reply = oneshot::Sender<Result<Bytes, PeerError>>;

/// The frame of one forwarded proposal.
struct Call {
    frame: Bytes,
    /// The longest wait for the previous group's responses.
    wait: Duration,
    reply: Reply,
}

/// The stream to the current leader. It opens on demand, and closes when it is replaced or dropped.
#[derive(Default)]
pub(crate) struct Forwarding(Mutex<Option<(Arc<Link>, mpsc::Sender<Call>)>>);

impl Forwarding {
    /// Sends a forwarded write over the stream to the leader, and waits up to `deadline` for the response.
    pub(crate) async fn call(
        &self,
        link: &Arc<Link>,
        frame: Bytes,
        wait: Duration,
        deadline: Duration,
    ) -> Result<Bytes, PeerError> {
        let (reply, response) = oneshot::channel();
        self.enqueue(link, Call { frame, wait, reply })?;
        let response = runtime::timeout(deadline, response).await.map_err(|_| PeerError::Timeout)?;
        response.unwrap_or_else(|_| Err(PeerError::Broken("the stream was lost".into())))
    }

    fn enqueue(&self, link: &Arc<Link>, call: Call) -> Result<(), PeerError> {
        let mut current = self.0.lock();
        current.take_if(|(open, calls)| !Arc::ptr_eq(open, link) || calls.is_closed());
        let (_, calls) = current.get_or_insert_with(|| {
            let (calls, queue) = mpsc::channel(ITEMS_IN_FLIGHT_MAX);
            runtime::spawn(run(Arc::clone(link), queue));
            (Arc::clone(link), calls)
        });
        calls.try_send(call).map_err(|_| PeerError::Unreachable("the stream takes no more writes".into()))
    }
}

async fn run(link: Arc<Link>, mut queue: mpsc::Receiver<Call>) {
    let mut unsent = VecDeque::new();
    let (sender, frames) = mpsc::channel(FRAMES_IN_FLIGHT_MAX);
    let error = match link.open(Route::ForwardStream, frames, SILENCE_MAX).await {
        Ok(responses) => {
            let mut stream = Stream { sender, responses, in_flight: VecDeque::new() };
            let error = stream.serve(&mut queue, &mut unsent).await;
            if matches!(error, PeerError::Timeout) {
                link.reset();
            }
            error
        }
        Err(error) => error,
    };
    let error = if error.not_sent() { error } else { PeerError::Unreachable(error.to_string()) };
    queue.close();
    while let Some(call) = queue.recv().await {
        unsent.push_back(call);
    }
    for call in unsent {
        drop(call.reply.send(Err(error.clone())));
    }
}

struct Stream {
    sender: mpsc::Sender<Bytes>,
    responses: Frames,
    /// One item per unanswered frame, oldest first: the reply channels of its writes, and the time it was sent.
    in_flight: VecDeque<(Vec<Reply>, Instant)>,
}

impl Stream {
    /// Runs until the stream fails or is replaced.
    async fn serve(&mut self, queue: &mut mpsc::Receiver<Call>, unsent: &mut VecDeque<Call>) -> PeerError {
        loop {
            if let Err(error) = self.step(queue, unsent).await {
                return error;
            }
        }
    }

    async fn step(
        &mut self,
        queue: &mut mpsc::Receiver<Call>,
        unsent: &mut VecDeque<Call>,
    ) -> Result<(), PeerError> {
        if self.in_flight.len() >= FRAMES_IN_FLIGHT_MAX {
            return self.receive().await;
        }
        if unsent.is_empty() {
            let call = match select(std::pin::pin!(self.receive()), std::pin::pin!(queue.recv())).await {
                Either::Left((received, _)) => return received,
                Either::Right((call, _)) => call,
            };
            let wait = match call {
                Some(call) => {
                    let wait = call.wait;
                    unsent.push_back(call);
                    wait
                }
                None if self.in_flight.is_empty() => return Err(PeerError::Unreachable("replaced".into())),
                None => return self.receive().await,
            };
            // Wait briefly for the previous group's responses, so that more writes join this group.
            if !self.in_flight.is_empty() && !wait.is_zero() {
                runtime::timeout(wait, self.receive()).await.unwrap_or(Ok(()))?;
            }
            unsent.extend(std::iter::from_fn(|| queue.try_recv().ok()).take(ITEMS_IN_FLIGHT_MAX));
        }
        self.send(unsent)
    }

    /// Sends the oldest unsent calls as one group. Skips calls whose callers have given up.
    fn send(&mut self, unsent: &mut VecDeque<Call>) -> Result<(), PeerError> {
        let slot = self.sender.try_reserve().map_err(PeerError::broken)?;
        let mut frames = Vec::new();
        let mut replies = Vec::new();
        let mut bytes = 0_usize;
        while let Some(Call { frame, reply, .. }) = unsent.pop_front_if(|_| bytes < SPLIT_BYTES) {
            if !reply.is_closed() {
                bytes += frame.len();
                frames.push(frame);
                replies.push(reply);
            }
        }
        if !frames.is_empty() {
            slot.send(wire::forward::encode_group(Kind::ForwardRequests, &frames));
            self.in_flight.push_back((replies, runtime::now()));
        }
        Ok(())
    }

    /// Receives the responses to the oldest group of forwarded writes, and passes them to the callers. If no writes are
    /// in flight, this call only detects the end of the stream. Cancel safe.
    async fn receive(&mut self) -> Result<(), PeerError> {
        let frame = match self.in_flight.front() {
            None => self.responses.next().await,
            Some((_, sent_at)) => {
                let timeout = runtime::remaining(*sent_at + SILENCE_MAX);
                runtime::timeout(timeout, self.responses.next()).await.map_err(|_| PeerError::Timeout)?
            }
        };
        let frame = frame
            .map_err(PeerError::broken)?
            .ok_or_else(|| PeerError::broken("the peer ended the stream"))?;
        let frames = wire::forward::decode_group(Kind::ForwardResponses, frame).map_err(PeerError::broken)?;
        let group = self.in_flight.pop_front().filter(|(replies, _)| replies.len() == frames.len());
        let (replies, _) =
            group.ok_or_else(|| PeerError::broken("the responses do not match the requests"))?;
        for (reply, frame) in replies.into_iter().zip(frames) {
            drop(reply.send(Ok(frame)));
        }
        Ok(())
    }
}
