//! Simulated clients that write and read forms through any node that answers.
//!
//! Invariant: each write has one idempotency key, which its retries keep unless a bug is injected. Every request takes
//! at least a millisecond, so no loop can spin without advancing virtual time.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use chaos_checkers::rng::Rng;
use chaos_checkers::session::Session;
use cluster::{ProposeError, ReadMode};
use store::{MemoryEngine, View};
use tally::command::{Item, Principal};
use tally::outcome::{Answer, Outcome, Refusal};
use tally::query::StateQueries as _;

use super::bugs::InjectedBug;
use super::country::{self, OFFICER};
use super::history::{ClientOutcome, Write};
use super::moment::{now_ms, now_us, sleep_ms};
use super::node::Node;
use super::trace::Kind;
use super::world::World;

const OFFICERS: u64 = 5;
const READERS: u64 = 3;
const FOLLOWERS: u64 = 2;
/// Number of stations that all officers contend for. The other stations get occasional writes.
const HOT: u64 = 2;
/// How long a client retries one request.
const PATIENCE_MS: u64 = 12_000;

struct Client {
    world: Arc<World>,
    number: u64,
    rng: Rng,
    session: Session,
    /// The node that this client sends its requests to. The client keeps it until a request fails.
    node: Option<u64>,
}

/// Source of a unique value for each write. With `InjectedBug::RetryWithNewKey` it also supplies the keys of retries.
static VALUES: AtomicU64 = AtomicU64::new(1);

pub(super) fn next_value() -> u64 {
    VALUES.fetch_add(1, Ordering::Relaxed)
}

/// A node's view of a station: index, revision, value.
type StationView = (u64, u32, u64);

fn read_station(view: &View<MemoryEngine>, at: u64) -> Option<StationView> {
    let (contest, station) = (country::contest()?, country::station(at)?);
    let tally = view.tally(&contest, station).ok()?;
    let shown = tally.map_or((0, 0), |tally| (tally.revision, country::number_of(&tally.form)));
    Some((view.index(), shown.0, shown.1))
}

/// Starts all clients. They end with the run.
pub(super) fn start(world: &Arc<World>) -> Vec<tokio::task::JoinHandle<()>> {
    let client = |number: u64| Client {
        world: Arc::clone(world),
        number,
        rng: Rng::of(world.seed, number + 5_000),
        session: Session::default(),
        node: None,
    };
    let officers = (0..OFFICERS).map(|number| tokio::spawn(client(number).write_loop()));
    let first = OFFICERS;
    let readers = (first..first + READERS).map(|number| tokio::spawn(client(number).read_loop()));
    let first = first + READERS;
    let followers = (first..first + FOLLOWERS).map(|number| tokio::spawn(client(number).session_read_loop()));
    officers.chain(readers).chain(followers).collect()
}

impl Client {
    async fn think(&mut self) {
        let pause_ms = self.rng.between(1, 60);
        sleep_ms(pause_ms).await;
    }

    fn place(&mut self) -> u64 {
        if self.rng.percent(60) { self.rng.below(HOT) } else { self.rng.below(country::STATIONS) }
    }

    /// Picks the node for the next request. Keeps the previous node, but picks a random one after a failure or
    /// `switch_node`.
    async fn ask(&mut self) -> Option<(u64, Node)> {
        sleep_ms(self.rng.between(1, 3)).await;
        let nodes = self.world.nodes();
        if let Some(found) = nodes.iter().find(|(id, _)| Some(*id) == self.node) {
            return Some(found.clone());
        }
        let chosen = self.rng.pick(&nodes).cloned();
        self.node = chosen.as_ref().map(|(id, _)| *id);
        chosen
    }

    /// Makes the next request go to a random node.
    fn switch_node(&mut self) {
        self.node = None;
    }

    async fn write_loop(mut self) {
        while !self.world.is_over() {
            self.think().await;
            let station = self.place();
            let Some(seen) = self.seen(station).await else { continue };
            // Sometimes pause between the read and the write, so that officers race to update the same form.
            if self.rng.percent(10) {
                sleep_ms(self.rng.between(10, 400)).await;
            }
            self.write(station, seen).await;
        }
    }

    /// Reads the station's current revision from the node that this officer is connected to.
    async fn seen(&mut self, station: u64) -> Option<u32> {
        let asked = self.session.min_index();
        let (_, node) = self.ask().await?;
        let view = node.call(move |cluster| async move {
            let view = cluster.read(ReadMode::Local, Some(asked)).await.ok()?;
            read_station(&view, station)
        });
        let found = tokio::time::timeout(Duration::from_secs(1), view).await.ok().flatten().flatten();
        let Some((index, revision, _)) = found else {
            self.switch_node();
            return None;
        };
        self.saw(asked, index, station, revision);
        Some(revision)
    }

    fn saw(&mut self, asked: u64, index: u64, station: u64, revision: u32) {
        if let Some(violation) = self.session.saw(asked, index, station, revision) {
            self.world.report_violation("session", &format!("client {}: {violation}", self.number));
        }
        self.world.history.lock().counts.session_reads += 1;
    }

    async fn write(&mut self, station: u64, seen: u32) {
        let value = next_value();
        let Some(command) = country::submission(station, seen, value) else { return };
        let write = Write { station, seen, value, called_us: now_us() };
        let give_up_ms = now_ms() + self.rng.between(2_000, PATIENCE_MS);
        let mut key = value;
        let mut attempts = 0_u64;
        let mut maybe = false;
        let outcome = loop {
            attempts += 1;
            match self.attempt(country::keyed(key, command.clone())).await {
                Some(ClientOutcome::Unknown) => maybe = true,
                Some(ClientOutcome::Nothing) | None => {}
                Some(outcome) => break outcome,
            }
            if now_ms() >= give_up_ms || self.world.is_over() {
                break if maybe { ClientOutcome::Unknown } else { ClientOutcome::Nothing };
            }
            self.switch_node();
            if self.world.bug == Some(InjectedBug::RetryWithNewKey) {
                key = next_value();
            }
        };
        let returned_us = now_us();
        if let ClientOutcome::Accepted { revision, index } = outcome {
            self.session.wrote(station, revision, index);
        }
        self.world.trace.add(Kind::Answered, &[self.number, value, number_of(outcome)]);
        let mut history = self.world.history.lock();
        history.counts.retried += attempts - 1;
        history.wrote(write, outcome, returned_us);
    }

    /// Sends the item once. `None` if it was not sent.
    async fn attempt(&mut self, item: Item) -> Option<ClientOutcome> {
        let (_, node) = self.ask().await?;
        let patience_ms = self.rng.between(200, 2_500);
        let proposed = propose(&node, OFFICER, item, patience_ms).await;
        Some(proposed.map_or_else(|outcome| outcome, |answer| outcome_of(&answer)))
    }

    async fn read_loop(mut self) {
        while !self.world.is_over() {
            self.think().await;
            let station = self.place();
            let called_us = now_us();
            let stale = self.world.bug == Some(InjectedBug::StaleRead);
            let mode = if stale { ReadMode::Local } else { ReadMode::Linearizable };
            let Some((_, node)) = self.ask().await else { continue };
            let view = node.call(move |cluster| async move {
                let view = cluster.read(mode, None).await.ok()?;
                read_station(&view, station)
            });
            let found = tokio::time::timeout(Duration::from_secs(3), view).await.ok().flatten().flatten();
            self.world.trace.add(Kind::Answered, &[self.number, found.map_or(0, |found| found.0)]);
            let mut history = self.world.history.lock();
            match found {
                Some((_, revision, value)) => history.read(station, called_us, now_us(), revision, value),
                None => history.counts.failed_reads += 1,
            }
            drop(history);
            // Switch nodes after each read: a value that one node returned must be visible on every node.
            self.switch_node();
        }
    }

    async fn session_read_loop(mut self) {
        while !self.world.is_over() {
            self.think().await;
            let station = self.place();
            self.switch_node();
            // The read is checked inside `seen`; its result is not needed.
            self.seen(station).await;
        }
    }
}

const fn number_of(outcome: ClientOutcome) -> u64 {
    match outcome {
        ClientOutcome::Accepted { index, .. } => index,
        ClientOutcome::Stale { .. } => 1,
        ClientOutcome::Nothing => 2,
        ClientOutcome::Unknown => 3,
    }
}

fn outcome_of(answer: &Answer) -> ClientOutcome {
    match &answer.outcome {
        Outcome::Tallied { receipt, .. } => {
            ClientOutcome::Accepted { revision: receipt.revision, index: receipt.index }
        }
        Outcome::Refused(Refusal::StaleRevision { current_revision, .. }) => {
            ClientOutcome::Stale { revision: *current_revision }
        }
        Outcome::Refused(_) => ClientOutcome::Nothing,
        // Outcomes of commands that these clients never send.
        Outcome::Defined { .. }
        | Outcome::SessionOpened { .. }
        | Outcome::Done
        | Outcome::NodeAllocated(_)
        | Outcome::LevelRaised(_)
        | Outcome::Complained(_) => ClientOutcome::Unknown,
    }
}

/// Proposes one item on a node. If there is no answer, the error indicates whether the item may have been written.
pub(super) async fn propose(
    node: &Node,
    principal: Principal,
    item: Item,
    patience_ms: u64,
) -> Result<Answer, ClientOutcome> {
    let call = node.call(move |cluster| async move { cluster.propose(principal, vec![item]).await.pop() });
    let answered = tokio::time::timeout(Duration::from_millis(patience_ms), call).await;
    match answered.ok().flatten().flatten() {
        Some(Ok(answer)) => Ok(answer),
        Some(Err(
            ProposeError::NoLeader
            | ProposeError::Overloaded
            | ProposeError::DiskFull
            | ProposeError::AttachmentUnknown
            | ProposeError::AttachmentNotHeld
            | ProposeError::TooLarge,
        )) => Err(ClientOutcome::Nothing),
        Some(Err(ProposeError::Unknown)) | None => Err(ClientOutcome::Unknown),
    }
}

/// Proposes `item` on each node in turn until one answers. Returns `None` if no node has answered by `give_up_ms`.
pub(super) async fn retry(
    world: &World,
    principal: Principal,
    item: &Item,
    give_up_ms: u64,
) -> Option<Answer> {
    let mut turn = 0_usize;
    while now_ms() < give_up_ms {
        sleep_ms(10).await;
        let nodes = world.nodes();
        let Some((_, node)) = nodes.get(turn.checked_rem(nodes.len()).unwrap_or(0)) else { continue };
        turn += 1;
        if let Ok(answer) = propose(node, principal, item.clone(), 2_000).await {
            return Some(answer);
        }
    }
    None
}
