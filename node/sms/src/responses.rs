//! Keeps a provider's HTTP request (a "post") open until the answer to its SMS is ready, so that the response can carry
//! that answer.
//!
//! Invariant: if one message has several open posts, only the newest gets the answer.

use std::collections::BTreeMap;

use tokio::sync::oneshot;

use super::messages::{Message, Messages};
use super::state::Identity;

/// How long a provider's HTTP request waits for its answer. Keep it below the providers' timeouts (Twilio: 15 s).
const WAIT_MS: u64 = 5_000;

/// The channel that returns the answer to a provider's HTTP request. The answer is sent only after the request's SMS is
/// on disk. If the SMS was not stored, the channel is dropped.
pub(super) type Responder = oneshot::Sender<Option<String>>;

pub(super) struct Post {
    pub(super) message: Message,
    /// Whether the reply to the SMS can be sent in the HTTP response to this POST request.
    pub(super) carries_answer: bool,
    pub(super) responder: Responder,
}

/// The providers' HTTP requests that await a response. Their deadlines use a monotonic clock. The listener's connection
/// limit bounds their number.
#[derive(Default)]
pub(super) struct Responses {
    open: BTreeMap<Identity, (u64, Responder)>,
    /// Responses to send after the next journal commit.
    ready: Vec<(Responder, Option<String>)>,
}

impl Responses {
    pub(super) fn add(
        &mut self,
        identity: Identity,
        carries_answer: bool,
        responder: Responder,
        uptime: u64,
    ) {
        let unanswered = if carries_answer {
            self.open.insert(identity, (uptime + WAIT_MS, responder)).map(|(_, earlier)| earlier)
        } else {
            Some(responder)
        };
        self.ready.extend(unanswered.map(|responder| (responder, None)));
    }

    /// Whether a provider is still connected and waits for this message's answer.
    pub(super) fn awaits(&self, identity: &Identity) -> bool {
        self.open.get(identity).is_some_and(|(_, responder)| !responder.is_closed())
    }

    /// Prepares a response for each open HTTP request that can stop waiting: the cluster has decided on its message,
    /// its connection is closed, or its deadline has passed.
    pub(super) fn prepare(&mut self, messages: &mut Messages, uptime: u64, now: u64) {
        let is_over = |identity: &Identity, (deadline, responder): &mut (u64, Responder)| {
            uptime >= *deadline || responder.is_closed() || !messages.is_pending(identity)
        };
        for (identity, (_, responder)) in self.open.extract_if(.., is_over).collect::<Vec<_>>() {
            self.ready.push((responder, messages.deliver(&identity, now)));
        }
    }

    /// Sends the prepared responses. The related journal records must already be committed.
    pub(super) fn send(&mut self) {
        for (responder, answer) in self.ready.drain(..) {
            // Ignore a failed send: the SMS provider has disconnected, and gets the answer if it posts the message
            // again.
            drop(responder.send(answer));
        }
    }
}
