//! Users who sign in with one-time codes: alone, two at once, retrying after a lost answer, or with a revoked code.
//! Their tokens are tried on every node. The user or an administrator ends each session.
//!
//! Invariant: each account and code is used in one round only. A read with a closed token is judged only after the same
//! process has answered a linearizable read with it; until then the node may lag.

use std::cell::{Cell, RefCell};
use std::sync::atomic::Ordering;
use std::time::Duration;

use api_contract::client::Client;
use futures_util::future::join;
use tally::units::micros;
use tokio::time::{Instant, sleep};
use uuid::Uuid;

use super::accounts::{self, AdminClient, answer_of};
use super::plant::{PlantSet, StormPlant};
use super::watch::NodeProbe;
use crate::chance::Chance;
use crate::judges::codes::Codes;
use crate::judges::revocation::{Answer, Tokens};
use crate::live::transport::HttpTransport;

/// Between two rounds.
const PACE: Duration = Duration::from_millis(600);
/// Role of the new accounts.
const ROLE: &str = "officer";
/// Number of nodes that a call tries in turn.
const PATIENCE: usize = 5;
/// Limit of failed sign-ins per run. A node allows 100 per address in ten minutes.
const WRONG_MAX: u32 = 80;
/// Closed tokens kept for the final check.
const KEPT_MAX: usize = 30;
/// Sessions closed after the cluster has settled, to measure how long their tokens keep working.
const LAST_ROUNDS: u64 = 2;
/// How long a token is polled after its session ends.
const LAST_MAX: Duration = Duration::from_secs(5);
const LAST_PACE: Duration = Duration::from_millis(20);

/// The administrator who issues codes, and the nodes that accept them.
#[derive(Clone, Copy)]
pub(super) struct CodesContext<'r> {
    pub(super) office: AdminClient<'r>,
    /// An officer client for each node.
    pub(super) nodes: &'r [Client<HttpTransport>],
    /// The same nodes, for detecting restarts.
    pub(super) probes: &'r [NodeProbe],
    pub(super) planted: PlantSet<'r>,
}

/// The state kept across rounds.
#[derive(Default)]
pub(super) struct CodesState {
    judges: RefCell<(Codes, Tokens)>,
    closed: RefCell<Vec<(u64, String)>>,
    wrong: Cell<u32>,
    rounds: Cell<u64>,
}

/// A code in use.
struct CodeInUse {
    number: u64,
    username: String,
    code: String,
    since_us: u64,
    /// Some attempt was not answered.
    unanswered: Cell<bool>,
}

impl CodeInUse {
    fn new(number: u64, username: String, code: String, since_us: u64) -> Self {
        Self { number, username, code, since_us, unanswered: Cell::new(false) }
    }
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

/// Runs rounds until stopped.
pub(super) async fn use_codes(
    counter: CodesContext<'_>,
    mut chance: Chance,
    stop: &Cell<bool>,
) -> CodesState {
    let left = CodesState::default();
    while !stop.get() {
        sleep(PACE).await;
        counter.round(&left, &mut chance).await;
    }
    left
}

/// Final checks: tokens stop working in time, and closed tokens are refused on every node.
pub(super) async fn finish(counter: CodesContext<'_>, left: &CodesState, mut chance: Chance) {
    for round in 0..LAST_ROUNDS {
        let Some(paper) = counter.issue(left).await else { continue };
        let Some(session) = counter.insist(left, &paper, (1, Uuid::new_v4()), &mut chance).await else {
            continue;
        };
        counter.try_open(left, &session).await;
        if counter.close(left, &paper, &session, round, &mut chance).await {
            counter.outlive(left, &session).await;
        }
    }
    for (number, token) in left.closed.take() {
        for place in 0..counter.nodes.len() {
            if let Some(answer) = counter.read(place, &token).await {
                counter.judged_use(left, number, place, &answer);
            }
        }
    }
}

impl CodesContext<'_> {
    async fn issue(&self, left: &CodesState) -> Option<CodeInUse> {
        left.rounds.set(left.rounds.get() + 1);
        let username = format!("kode-{}", left.rounds.get());
        let since_us = self.office.record.now_us();
        let code = self.office.create(&username, ROLE).await?;
        let number = left.judges.borrow_mut().0.issued();
        Some(CodeInUse::new(number, username, code, since_us))
    }

    /// Issues a code, opens and closes a session, then tries the closed token.
    async fn round(&self, left: &CodesState, chance: &mut Chance) {
        let Some(paper) = self.issue(left).await else { return };
        let (one, other) = ((1, Uuid::new_v4()), (2, Uuid::new_v4()));
        let session = match chance.below(4) {
            _ if self.planted.has(StormPlant::ForgottenAttempt) => {
                self.asked_again(left, &paper, one, chance).await
            }
            _ if self.planted.has(StormPlant::SharedAttempt) => {
                self.then_another(left, &paper, one, other, chance).await
            }
            0 => self.then_another(left, &paper, one, other, chance).await,
            1 => self.two_at_once(left, &paper, one, other, chance).await,
            2 => self.asked_again(left, &paper, one, chance).await,
            _ => self.taken_back(left, &paper, one, chance).await,
        };
        let Some(session) = session else { return };
        self.try_open(left, &session).await;
        let way = chance.below(3);
        if self.close(left, &paper, &session, way, chance).await {
            self.try_closed(left, &session).await;
        }
    }

    /// One attempt signs in; a later one must be refused.
    async fn then_another(
        &self,
        left: &CodesState,
        paper: &CodeInUse,
        one: (u64, Uuid),
        other: (u64, Uuid),
        chance: &mut Chance,
    ) -> Option<SessionHandle> {
        let session = self.insist(left, paper, one, chance).await?;
        let key = if self.planted.has(StormPlant::SharedAttempt) { one.1 } else { other.1 };
        if left.may_fail()
            && let Ok(second) =
                self.attempt(left, paper, (other.0, key), chance.place(self.nodes.len())).await
        {
            // A violation; this session replaces the first.
            left.judges.borrow_mut().1.closing(session.0);
            return Some(second);
        }
        Some(session)
    }

    /// Of two concurrent attempts on different nodes, at most one may succeed.
    async fn two_at_once(
        &self,
        left: &CodesState,
        paper: &CodeInUse,
        one: (u64, Uuid),
        other: (u64, Uuid),
        chance: &mut Chance,
    ) -> Option<SessionHandle> {
        if !left.may_fail() {
            return self.insist(left, paper, one, chance).await;
        }
        // Use two nodes, because a client holds one token at a time.
        let here = chance.place(self.nodes.len());
        let there = (here + 1) % self.nodes.len();
        for attempt in [one, other] {
            // Record both before either is answered.
            left.judges.borrow_mut().0.sent(paper.number, attempt.0);
        }
        let both = join(self.attempt(left, paper, one, here), self.attempt(left, paper, other, there)).await;
        match both {
            (Ok(session), _) | (_, Ok(session)) => Some(session),
            (Err(_), Err(_)) => None,
        }
    }

    /// Simulates a lost answer: the same attempt retries and gets a session that replaces the first.
    async fn asked_again(
        &self,
        left: &CodesState,
        paper: &CodeInUse,
        one: (u64, Uuid),
        chance: &mut Chance,
    ) -> Option<SessionHandle> {
        let first = self.insist(left, paper, one, chance).await?;
        left.judges.borrow_mut().1.closing(first.0);
        let forgotten = self.planted.has(StormPlant::ForgottenAttempt);
        let again = (one.0, if forgotten { Uuid::new_v4() } else { one.1 });
        let session = self.insist(left, paper, again, chance).await?;
        left.judges.borrow_mut().1.closed(first.0);
        self.try_closed(left, &first).await;
        Some(session)
    }

    /// Replaces the code by a new one. The old code must be refused.
    async fn taken_back(
        &self,
        left: &CodesState,
        paper: &CodeInUse,
        one: (u64, Uuid),
        chance: &mut Chance,
    ) -> Option<SessionHandle> {
        left.judges.borrow_mut().0.ending(paper.number);
        let code = self.office.reset(&paper.username, ROLE).await?;
        left.judges.borrow_mut().0.ended(paper.number);
        if left.may_fail() {
            drop(self.attempt(left, paper, one, chance.place(self.nodes.len())).await);
        }
        let number = left.judges.borrow_mut().0.issued();
        let (username, since_us) = (paper.username.clone(), self.office.record.now_us());
        let next = CodeInUse::new(number, username, code, since_us);
        self.insist(left, &next, (3, Uuid::new_v4()), chance).await
    }

    /// Sends one attempt to one node after another until a node answers.
    async fn insist(
        &self,
        left: &CodesState,
        paper: &CodeInUse,
        attempt: (u64, Uuid),
        chance: &mut Chance,
    ) -> Option<SessionHandle> {
        for _ in 0..PATIENCE {
            match self.attempt(left, paper, attempt, chance.place(self.nodes.len())).await {
                Ok(session) => return Some(session),
                Err(Answer::None) => {}
                Err(_) => return None,
            }
        }
        None
    }

    /// Uses the code once, at one node.
    async fn attempt(
        &self,
        left: &CodesState,
        paper: &CodeInUse,
        (attempt, key): (u64, Uuid),
        place: usize,
    ) -> Result<SessionHandle, Answer> {
        let (record, CodeInUse { number, username, code, since_us, unanswered }) =
            (self.office.record, paper);
        let node = self.nodes.get(place).ok_or(Answer::None)?;
        left.judges.borrow_mut().0.sent(*number, attempt);
        let answer = accounts::sign_in(node, record, username, code, key).await;
        let (codes, tokens) = &mut *left.judges.borrow_mut();
        if !record.clocks_right_since(*since_us) {
            codes.late(*number);
        }
        match &answer {
            Ok(_) => record.judged("codes", codes.opened(*number, attempt)),
            Err(Answer::Unauthenticated) => record.judged("codes", codes.refused(*number, attempt)),
            Err(Answer::Refused(code)) => {
                record.judged("codes", Some(format!("a code is refused as {code} at node {place}")));
            }
            Err(Answer::None | Answer::Heard) => unanswered.set(true),
        }
        answer.map(|token| {
            let opened = tokens.opened();
            if unanswered.get() {
                tokens.closing(opened);
            }
            (opened, token)
        })
    }

    fn judged_use(&self, left: &CodesState, token: u64, place: usize, answer: &Answer) {
        let node = place as u64;
        self.office.record.judged("revocation", left.judges.borrow().1.used(token, node, answer));
    }

    async fn me(&self, place: usize, token: &str) -> Answer {
        let Some(node) = self.nodes.get(place) else { return Answer::None };
        node.set_token(Some(token.to_owned()));
        match node.me().await {
            Ok(_) => Answer::Heard,
            Err(error) => answer_of(&error),
        }
    }

    /// Checks that an open token works on every node at once.
    async fn try_open(&self, left: &CodesState, (number, token): &SessionHandle) {
        for place in 0..self.nodes.len() {
            let answer = self.me(place, token).await;
            self.judged_use(left, *number, place, &answer);
        }
    }

    /// Checks that every up-to-date node refuses a closed token.
    async fn try_closed(&self, left: &CodesState, (number, token): &SessionHandle) {
        for place in 0..self.nodes.len() {
            if let Some(answer) = self.read(place, token).await {
                self.judged_use(left, *number, place, &answer);
            }
        }
    }

    /// Reads with a token. A node that accepts it is asked again, because the first read made it catch up with the log.
    /// Returns `None` if the node restarted in between.
    async fn read(&self, place: usize, token: &str) -> Option<Answer> {
        let process = || self.probes.get(place).map(|node| node.process.load(Ordering::Relaxed));
        let before = process();
        match self.me(place, token).await {
            Answer::Heard => {
                let again = self.me(place, token).await;
                (process() == before).then_some(again)
            }
            answer @ (Answer::Unauthenticated | Answer::None | Answer::Refused(_)) => Some(answer),
        }
    }

    /// Ends a session in one of several ways. Returns whether that was acknowledged.
    async fn close(
        &self,
        left: &CodesState,
        paper: &CodeInUse,
        (number, token): &SessionHandle,
        way: u64,
        chance: &mut Chance,
    ) -> bool {
        let perhaps = left.judges.borrow().1.is_closing(*number);
        left.judges.borrow_mut().1.closing(*number);
        let ended = match way {
            _ if self.planted.has(StormPlant::UnsentSignOut) => true,
            0 => {
                let mut nodes: Vec<&Client<HttpTransport>> = self.nodes.iter().collect();
                chance.shuffle(&mut nodes);
                let asked = nodes.iter().copied().cycle().take(PATIENCE);
                let answer = accounts::sign_out(asked, self.office.record, &paper.username, token).await;
                let wrong = match &answer {
                    Answer::Heard | Answer::None => None,
                    Answer::Unauthenticated if perhaps => None,
                    refused @ (Answer::Unauthenticated | Answer::Refused(_)) => {
                        Some(format!("a sign-out with an open token is answered {refused:?}"))
                    }
                };
                self.office.record.judged("revocation", wrong);
                answer == Answer::Heard
            }
            1 => self.office.end_sessions(&paper.username).await,
            _ => {
                left.judges.borrow_mut().0.ending(paper.number);
                self.office.reset(&paper.username, ROLE).await.is_some()
            }
        };
        if ended {
            left.judges.borrow_mut().1.closed(*number);
            let mut closed = left.closed.borrow_mut();
            closed.push((*number, token.clone()));
            let more = closed.len().saturating_sub(KEPT_MAX);
            closed.drain(..more);
        }
        ended
    }

    /// Checks that all nodes soon refuse a closed token. Call only while they are healthy.
    async fn outlive(&self, left: &CodesState, (number, token): &SessionHandle) {
        let ended = Instant::now();
        for place in 0..self.nodes.len() {
            loop {
                let after = ended.elapsed();
                if after > LAST_MAX || self.me(place, token).await != Answer::Heard {
                    break;
                }
                let node = place as u64;
                let after_us = micros(after);
                let complaint = left.judges.borrow().1.outlives(*number, node, after_us);
                self.office.record.judged("revocation", complaint);
                sleep(LAST_PACE).await;
            }
        }
    }
}
