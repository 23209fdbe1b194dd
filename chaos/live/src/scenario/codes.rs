//! Simulates users who sign in with one-time codes. There are four cases: two attempts in sequence, two concurrent
//! attempts, a retry after a lost answer, and a revoked code. Each token is tried on every node. The user or an
//! administrator ends each session.
//!
//! Invariant: each account and code is used in one round only.
//!
//! A lagging node may still accept the token of a closed session. So the client first makes the node catch up, by
//! sending a linearizable read with that token. The next read is checked only if the same node process answers it.

use std::cell::{Cell, RefCell};
use std::sync::atomic::Ordering;
use std::time::Duration;

use chaos_checkers::codes::Codes;
use chaos_checkers::revocation::{Answer, Tokens};
use chaos_checkers::rng::Rng;
use futures_util::future::join;
use tally::units::micros;
use tokio::time::{Instant, sleep};
use uuid::Uuid;

use super::accounts::{self, AdminClient};
use super::bugs::{BugSet, ScenarioBug};
use crate::fleet::NodeProbe;
use crate::transport::HttpClient;

/// Pause between two rounds.
const PACE: Duration = Duration::from_millis(600);
const ROLE: &str = "officer";
/// Maximum number of attempts per request. Each attempt goes to the next node.
const PATIENCE: usize = 5;
/// Limit of failed sign-ins per run. A node allows 100 per address in ten minutes.
const WRONG_MAX: u32 = 80;
/// Maximum number of tokens of closed sessions to keep for the final check.
const KEPT_MAX: usize = 30;
/// Number of sessions to close after the cluster has settled, to measure how long their tokens keep working.
const LAST_ROUNDS: u64 = 2;
/// How long a token is polled after its session ends.
const LAST_MAX: Duration = Duration::from_secs(5);
const LAST_PACE: Duration = Duration::from_millis(20);

/// The context of the one-time code workload: the administrator who issues codes, and the nodes to sign in at.
#[derive(Clone, Copy)]
pub(super) struct CodesContext<'r> {
    pub(super) admin: AdminClient<'r>,
    /// An officer client for each node.
    pub(super) nodes: &'r [HttpClient],
    /// A probe for each entry of `nodes`. The probes detect restarts.
    pub(super) probes: &'r [NodeProbe],
    pub(super) injected: BugSet<'r>,
    pub(super) state: &'r CodesState,
}

#[derive(Default)]
pub(super) struct CodesState {
    codes: RefCell<Codes>,
    tokens: RefCell<Tokens>,
    closed: RefCell<Vec<(u64, String)>>,
    wrong: Cell<u32>,
    rounds: Cell<u64>,
}

struct CodeInUse {
    number: u64,
    username: String,
    code: String,
    since_us: u64,
    /// Whether any sign-in attempt with this code got no answer.
    unanswered: Cell<bool>,
}

/// A session: the number of its token, and the token.
type SessionHandle = (u64, String);

impl CodesState {
    /// Whether one more wrong credential may be sent.
    fn may_fail(&self) -> bool {
        let wrong = self.wrong.get();
        self.wrong.set(wrong + 1);
        wrong < WRONG_MAX
    }
}

/// Runs rounds of sign-ins with one-time codes until `stop` is set.
pub(super) async fn use_codes(context: CodesContext<'_>, mut rng: Rng, stop: &Cell<bool>) {
    while !stop.get() {
        sleep(PACE).await;
        context.round(&mut rng).await;
    }
}

/// Runs the final checks: a token must stop working soon after its session ends, and every node must refuse the tokens
/// of closed sessions.
pub(super) async fn finish(context: CodesContext<'_>, mut rng: Rng) {
    for round in 0..LAST_ROUNDS {
        let Some(issued_code) = context.issue().await else { continue };
        let Some(session) = context.retry(&issued_code, (1, Uuid::new_v4()), &mut rng).await else {
            continue;
        };
        context.try_open(&session).await;
        if context.close(&issued_code, &session, round, &mut rng).await {
            context.outlive(&session).await;
        }
    }
    for session in context.state.closed.take() {
        context.try_closed(&session).await;
    }
}

impl CodesContext<'_> {
    async fn issue(&self) -> Option<CodeInUse> {
        self.state.rounds.set(self.state.rounds.get() + 1);
        let username = format!("kode-{}", self.state.rounds.get());
        let since_us = self.admin.record.now_us();
        let code = self.admin.create(&username, ROLE).await?;
        Some(self.register(username, code, since_us))
    }

    /// Reports a new code to the checker.
    fn register(&self, username: String, code: String, since_us: u64) -> CodeInUse {
        let number = self.state.codes.borrow_mut().issued();
        CodeInUse { number, username, code, since_us, unanswered: Cell::new(false) }
    }

    /// Issues a code, opens and closes a session, then tries to use the closed session's token.
    async fn round(&self, rng: &mut Rng) {
        let Some(issued_code) = self.issue().await else { return };
        let session = match rng.below(4) {
            _ if self.injected.has(ScenarioBug::ForgottenAttempt) => {
                self.retried_attempt(&issued_code, rng).await
            }
            _ if self.injected.has(ScenarioBug::SharedAttempt) => {
                self.second_attempt(&issued_code, rng).await
            }
            0 => self.second_attempt(&issued_code, rng).await,
            1 => self.two_at_once(&issued_code, rng).await,
            2 => self.retried_attempt(&issued_code, rng).await,
            _ => self.revoked_code(&issued_code, rng).await,
        };
        let Some(session) = session else { return };
        self.try_open(&session).await;
        let way = rng.below(3);
        if self.close(&issued_code, &session, way, rng).await {
            self.try_closed(&session).await;
        }
    }

    /// Signs in with the code, then makes a second attempt with the same code. The second attempt must be refused.
    async fn second_attempt(&self, issued_code: &CodeInUse, rng: &mut Rng) -> Option<SessionHandle> {
        let (one, other) = ((1, Uuid::new_v4()), (2, Uuid::new_v4()));
        let session = self.retry(issued_code, one, rng).await?;
        let key = if self.injected.has(ScenarioBug::SharedAttempt) { one.1 } else { other.1 };
        if self.state.may_fail()
            && let Ok(second) = self.attempt(issued_code, (other.0, key), rng.index(self.nodes.len())).await
        {
            // The second attempt succeeded, which is a violation. Continue with its session, which replaces the first.
            self.state.tokens.borrow_mut().closing(session.0);
            return Some(second);
        }
        Some(session)
    }

    /// Of two concurrent attempts on different nodes, at most one may succeed.
    async fn two_at_once(&self, issued_code: &CodeInUse, rng: &mut Rng) -> Option<SessionHandle> {
        let (one, other) = ((1, Uuid::new_v4()), (2, Uuid::new_v4()));
        if !self.state.may_fail() {
            return self.retry(issued_code, one, rng).await;
        }
        // Each attempt needs its own client, because a client holds only one token. There is one client per node.
        let here = rng.index(self.nodes.len());
        let there = (here + 1) % self.nodes.len();
        for attempt in [one, other] {
            // Record both attempts before either is answered.
            self.state.codes.borrow_mut().sent(issued_code.number, attempt.0);
        }
        let both = join(self.attempt(issued_code, one, here), self.attempt(issued_code, other, there)).await;
        match both {
            (Ok(session), _) | (_, Ok(session)) => Some(session),
            (Err(_), Err(_)) => None,
        }
    }

    /// Simulates a lost answer: signs in, then repeats the request with the same attempt key. The new session must
    /// replace the first session.
    async fn retried_attempt(&self, issued_code: &CodeInUse, rng: &mut Rng) -> Option<SessionHandle> {
        let one = (1, Uuid::new_v4());
        let first = self.retry(issued_code, one, rng).await?;
        self.state.tokens.borrow_mut().closing(first.0);
        let forgotten = self.injected.has(ScenarioBug::ForgottenAttempt);
        let again = (one.0, if forgotten { Uuid::new_v4() } else { one.1 });
        let session = self.retry(issued_code, again, rng).await?;
        self.state.tokens.borrow_mut().closed(first.0);
        self.try_closed(&first).await;
        Some(session)
    }

    /// Replaces the code by a new one. The old code must be refused.
    async fn revoked_code(&self, issued_code: &CodeInUse, rng: &mut Rng) -> Option<SessionHandle> {
        self.state.codes.borrow_mut().ending(issued_code.number);
        let code = self.admin.reset(&issued_code.username, ROLE).await?;
        self.state.codes.borrow_mut().ended(issued_code.number);
        if self.state.may_fail() {
            drop(self.attempt(issued_code, (1, Uuid::new_v4()), rng.index(self.nodes.len())).await);
        }
        let next = self.register(issued_code.username.clone(), code, self.admin.record.now_us());
        self.retry(&next, (3, Uuid::new_v4()), rng).await
    }

    /// Sends the same sign-in attempt to the nodes in turn, until one answers.
    async fn retry(
        &self,
        issued_code: &CodeInUse,
        attempt: (u64, Uuid),
        rng: &mut Rng,
    ) -> Option<SessionHandle> {
        for _ in 0..PATIENCE {
            match self.attempt(issued_code, attempt, rng.index(self.nodes.len())).await {
                Ok(session) => return Some(session),
                Err(Answer::None) => {}
                Err(_) => return None,
            }
        }
        None
    }

    /// Makes one attempt to sign in with the one-time code, at the node with index `place`.
    async fn attempt(
        &self,
        issued_code: &CodeInUse,
        (attempt, key): (u64, Uuid),
        place: usize,
    ) -> Result<SessionHandle, Answer> {
        let (record, CodeInUse { number, username, code, since_us, unanswered }) =
            (self.admin.record, issued_code);
        let node = self.nodes.get(place).ok_or(Answer::None)?;
        self.state.codes.borrow_mut().sent(*number, attempt);
        let answer = accounts::sign_in(node, record, username, code, key).await;
        let (mut codes, mut tokens) = (self.state.codes.borrow_mut(), self.state.tokens.borrow_mut());
        if !record.clocks_right_since(*since_us) {
            codes.late(*number);
        }
        match &answer {
            Ok(_) => record.checked("codes", codes.opened(*number, attempt)),
            Err(Answer::Unauthenticated) => record.checked("codes", codes.refused(*number, attempt)),
            Err(Answer::Refused(code)) => {
                record.checked("codes", Some(format!("a code is refused as {code} at node {place}")));
            }
            Err(Answer::None | Answer::Accepted) => unanswered.set(true),
        }
        answer.map(|token| {
            let opened = tokens.opened();
            if unanswered.get() {
                tokens.closing(opened);
            }
            (opened, token)
        })
    }

    fn check_use(&self, token: u64, place: usize, answer: &Answer) {
        let node = place as u64;
        self.admin.record.checked("revocation", self.state.tokens.borrow().used(token, node, answer));
    }

    async fn me(&self, place: usize, token: &str) -> Answer {
        let Some(node) = self.nodes.get(place) else { return Answer::None };
        node.set_token(Some(token.to_owned()));
        accounts::answer_to(&node.me().await)
    }

    /// Checks that every node accepts the token of an open session immediately.
    async fn try_open(&self, (number, token): &SessionHandle) {
        for place in 0..self.nodes.len() {
            let answer = self.me(place, token).await;
            self.check_use(*number, place, &answer);
        }
    }

    /// Checks that every up-to-date node refuses the token of a closed session.
    async fn try_closed(&self, (number, token): &SessionHandle) {
        for place in 0..self.nodes.len() {
            if let Some(answer) = self.read(place, token).await {
                self.check_use(*number, place, &answer);
            }
        }
    }

    /// Sends a read with a token. A lagging node may accept the token of a closed session, but serving that read makes
    /// the node catch up. So if the node accepts the read, a second read is sent and its answer is returned. Returns
    /// `None` if the node restarted between the two reads.
    async fn read(&self, place: usize, token: &str) -> Option<Answer> {
        let process = || self.probes.get(place).map(|node| node.process.load(Ordering::Relaxed));
        let before = process();
        match self.me(place, token).await {
            Answer::Accepted => {
                let again = self.me(place, token).await;
                (process() == before).then_some(again)
            }
            answer @ (Answer::Unauthenticated | Answer::None | Answer::Refused(_)) => Some(answer),
        }
    }

    /// Ends a session by the method that `way` selects. Returns whether the request was acknowledged.
    async fn close(
        &self,
        issued_code: &CodeInUse,
        (number, token): &SessionHandle,
        way: u64,
        rng: &mut Rng,
    ) -> bool {
        let perhaps = self.state.tokens.borrow().is_closing(*number);
        self.state.tokens.borrow_mut().closing(*number);
        let ended = match way {
            _ if self.injected.has(ScenarioBug::UnsentSignOut) => true,
            0 => {
                let mut nodes: Vec<&HttpClient> = self.nodes.iter().collect();
                rng.shuffle(&mut nodes);
                let asked = nodes.iter().copied().cycle().take(PATIENCE);
                let answer = accounts::sign_out(asked, self.admin.record, &issued_code.username, token).await;
                let wrong = match &answer {
                    Answer::Accepted | Answer::None => None,
                    Answer::Unauthenticated if perhaps => None,
                    refused @ (Answer::Unauthenticated | Answer::Refused(_)) => {
                        Some(format!("a sign-out with an open token is answered {refused:?}"))
                    }
                };
                self.admin.record.checked("revocation", wrong);
                answer == Answer::Accepted
            }
            1 => self.admin.end_sessions(&issued_code.username).await,
            _ => {
                self.state.codes.borrow_mut().ending(issued_code.number);
                self.admin.reset(&issued_code.username, ROLE).await.is_some()
            }
        };
        if ended {
            self.state.tokens.borrow_mut().closed(*number);
            let mut closed = self.state.closed.borrow_mut();
            closed.push((*number, token.clone()));
            let more = closed.len().saturating_sub(KEPT_MAX);
            closed.drain(..more);
        }
        ended
    }

    /// Checks that all nodes soon refuse the token of a closed session. Call only while all nodes are healthy.
    async fn outlive(&self, (number, token): &SessionHandle) {
        let ended = Instant::now();
        for place in 0..self.nodes.len() {
            loop {
                let after = ended.elapsed();
                if after > LAST_MAX || self.me(place, token).await != Answer::Accepted {
                    break;
                }
                let node = place as u64;
                let after_us = micros(after);
                let violation = self.state.tokens.borrow().outlives(*number, node, after_us);
                self.admin.record.checked("revocation", violation);
                sleep(LAST_PACE).await;
            }
        }
    }
}
