//! An officer who signs in on one node, writes on another and signs out on a third. The token is tried on all nodes.
//!
//! Invariant: calls with the same token never overlap. A write that is sent after its session has closed must have no
//! effect, whether or not it gets an answer.

use std::cell::Cell;
use std::time::Duration;

use api_contract::client::ClientError;
use chaos_checkers::revocation::{Answer, Tokens};
use chaos_checkers::rng::Rng;
use futures_util::future::join_all;
use kit::node::{ADMIN, PASSWORD};
use tokio::time::sleep;
use uuid::Uuid;

use super::accounts;
use crate::country;
use crate::officers::{self, OFFICERS, OWN, first_own};
use crate::record::{Call, Record, WriteOutcome};
use crate::report::{OperationOutcome, WRITE_ONCE};
use crate::transport::HttpClient;

/// Pause between sessions. A node verifies passwords slowly, one at a time.
const PACE: Duration = Duration::from_millis(1_500);
const WRITES: u64 = 2;
/// Tries per sign-out.
const PATIENCE: usize = 5;
/// Maximum number of tokens of closed sessions to keep for the final check.
const KEPT_MAX: usize = 40;

#[derive(Default)]
pub(super) struct SessionsState {
    tokens: Tokens,
    closed: Vec<(u64, String)>,
}

#[derive(Clone, Copy)]
pub(super) struct SessionsContext<'r> {
    /// An officer client for each node.
    pub(super) nodes: &'r [HttpClient],
    pub(super) record: &'r Record,
}

/// Runs sessions until stopped.
pub(super) async fn run_sessions(
    context: SessionsContext<'_>,
    mut rng: Rng,
    stop: &Cell<bool>,
) -> SessionsState {
    let mut state = SessionsState::default();
    while !stop.get() {
        sleep(PACE).await;
        if let Some(token) = context.sign_in(&mut rng).await {
            context.session(&mut state, token, &mut rng).await;
        }
    }
    state
}

/// Checks that every node refuses the tokens of closed sessions, even for reads. Call after writes have stopped.
pub(super) async fn finish(context: SessionsContext<'_>, state: &SessionsState) {
    for (number, token) in &state.closed {
        for (place, node) in context.nodes.iter().enumerate() {
            node.set_token(Some(token.clone()));
            let answer = accounts::answer_to(&node.me().await);
            context.record.checked("revocation", state.tokens.used(*number, place as u64, &answer));
        }
    }
}

impl SessionsContext<'_> {
    async fn sign_in(&self, rng: &mut Rng) -> Option<String> {
        let (place, node) = rng.pick_indexed(self.nodes)?;
        let called_us = self.record.now_us();
        let called = (format!("officer at node {place}"), ADMIN.to_owned(), called_us);
        let answer = node.sign_in(ADMIN, PASSWORD).await;
        if !matches!(answer, Err(ClientError::Refused(_) | ClientError::Malformed(_))) {
            self.record.acted(accounts::signed_in(ADMIN, "password"), called_us, answer.is_ok());
        }
        let ended = match &answer {
            Ok(_) => OperationOutcome::Done,
            Err(ClientError::Unavailable { .. }) => OperationOutcome::Unknown,
            Err(error) => {
                let message = format!("node {place}: a right password was refused: {error}");
                self.record.checked("revocation", Some(message));
                OperationOutcome::Refused
            }
        };
        self.record.did(called, "sign-in", ended, 0, 0);
        answer.ok().map(|answer| answer.value.token)
    }

    /// Uses a token, signs out, then tries to use the token again.
    async fn session(&self, state: &mut SessionsState, token: String, rng: &mut Rng) {
        let number = state.tokens.opened();
        for _ in 0..WRITES {
            let Some((place, node)) = rng.pick_indexed(self.nodes) else { return };
            let (answer, sent) = self.write(place, node, &token, rng).await;
            sent.end(self.record, &answer);
            self.record.checked("revocation", state.tokens.used(number, place as u64, &answer.0));
        }
        if !self.sign_out(state, number, &token, rng).await {
            return;
        }
        state.tokens.closed(number);
        let mut uses = Vec::new();
        for (place, node) in self.nodes.iter().enumerate() {
            let mut rng = Rng::new(rng.next_u64());
            let token = &token;
            uses.push(async move { self.write(place, node, token, &mut rng).await });
        }
        for (place, (answer, sent)) in join_all(uses).await.into_iter().enumerate() {
            sent.end_closed(self.record, &answer);
            if answer.0 != Answer::None {
                self.record.checked("revocation", state.tokens.used(number, place as u64, &answer.0));
            }
        }
        state.closed.push((number, token));
        let more = state.closed.len().saturating_sub(KEPT_MAX);
        state.closed.drain(..more);
    }

    /// Signs out. Returns whether the session has ended: the sign-out was acknowledged, or a retry found the token
    /// invalid.
    async fn sign_out(&self, state: &mut SessionsState, number: u64, token: &str, rng: &mut Rng) -> bool {
        let (key, first_us) = (Uuid::new_v4(), self.record.now_us());
        let acted = |known| self.record.acted(accounts::signed_out(ADMIN), first_us, known);
        for _ in 0..PATIENCE {
            let Some((place, node)) = rng.pick_indexed(self.nodes) else { return false };
            node.set_token(Some(token.to_owned()));
            let called =
                (format!("officer at node {place}"), format!("token {number}"), self.record.now_us());
            let answer = accounts::answer_to(&node.sign_out(key).await);
            let ended = match &answer {
                Answer::Accepted => OperationOutcome::Done,
                Answer::None => OperationOutcome::Unknown,
                Answer::Unauthenticated | Answer::Refused(_) => OperationOutcome::Refused,
            };
            self.record.did(called, "sign-out", ended, 0, 0);
            // The node must accept the token, unless an unanswered earlier attempt may have ended the session.
            self.record.checked("revocation", state.tokens.used(number, place as u64, &answer));
            match answer {
                Answer::Accepted => {
                    acted(true);
                    return true;
                }
                Answer::Unauthenticated => {
                    let ended = state.tokens.is_closing(number);
                    if ended {
                        acted(true);
                    }
                    return ended;
                }
                Answer::None => state.tokens.closing(number),
                Answer::Refused(_) => return false,
            }
        }
        acted(false);
        false
    }

    /// Sends one write with the token to one node.
    async fn write(
        &self,
        place: usize,
        node: &HttpClient,
        token: &str,
        rng: &mut Rng,
    ) -> ((Answer, Option<WriteOutcome>), TokenWrite) {
        let station = first_own(OFFICERS) + rng.below(OWN);
        let (seen, value) = (self.record.revision(station), self.record.next_form());
        let client = format!("officer who comes and goes, at node {place}");
        let call = Call { client, station, called_us: self.record.now_us() };
        let sent = TokenWrite { call, seen, value };
        let Ok(body) = country::body(value) else { return ((Answer::None, None), sent) };
        node.set_token(Some(token.to_owned()));
        let result = officers::put(node, station, seen, &body, 1).await;
        let ended = match officers::outcome_of(&result) {
            None | Some(WriteOutcome::Unknown) => (accounts::answer_to(&result), None),
            outcome @ Some(WriteOutcome::Accepted(..) | WriteOutcome::Stale(_)) => {
                (Answer::Accepted, outcome)
            }
        };
        (ended, sent)
    }
}

struct TokenWrite {
    call: Call,
    seen: u32,
    value: u64,
}

impl TokenWrite {
    /// Records the outcome of a write that finished while the token's session was still open.
    fn end(&self, record: &Record, (answer, outcome): &(Answer, Option<WriteOutcome>)) {
        let wrote = |outcome| record.wrote_as(WRITE_ONCE, &self.call, self.seen, self.value, outcome);
        match (answer, outcome) {
            (_, Some(outcome)) => wrote(*outcome),
            (Answer::None, None) => wrote(WriteOutcome::Unknown),
            (Answer::Unauthenticated | Answer::Refused(_) | Answer::Accepted, None) => {
                record.barred(self.value);
            }
        }
    }

    /// Records a write that was sent after its session closed. The write must have no effect, whatever the response.
    fn end_closed(&self, record: &Record, (answer, _): &(Answer, Option<WriteOutcome>)) {
        let ended =
            if *answer == Answer::None { OperationOutcome::Unknown } else { OperationOutcome::Refused };
        record.barred(self.value);
        record.other_read(&self.call, "write-signed-out", (ended, 0, 0));
    }
}
