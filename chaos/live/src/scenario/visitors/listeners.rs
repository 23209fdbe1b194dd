//! Listeners are clients that follow a region's event stream. They reconnect to random nodes with their last event ID.
//!
//! Invariant: a listener has one connection at a time. When the run ends, each listener must receive the final state
//! from every node.

use std::time::Duration;

use api_contract::dto::results::{AsOf, Progress, Totals};
use chaos_checkers::count_history::{CountHistory, Sums};
use chaos_checkers::events::{EventNumbers, Stream};
use chaos_checkers::pages::Pages;
use chaos_checkers::rng::Rng;
use serde::Deserialize;
use tokio::time::{Instant, sleep, timeout};

use super::context::{PATIENCE, VisitorContext};
use crate::country;
use crate::record::Record;
use crate::report::OperationOutcome;
use crate::scenario::bugs::ScenarioBug;
use crate::visitor::{EventReader, Message, Visitor};

/// The shortest and the longest time that a client stays connected, in milliseconds.
const STAY_MS: (u64, u64) = (200, 3_000);
/// Pause between two connections.
const PAUSE: Duration = Duration::from_millis(50);
/// How often a client on a quiet stream checks whether it is time to disconnect.
const TICK: Duration = Duration::from_millis(100);
/// At the end of a run, a node must send its final state within this time.
const REST_MAX: Duration = Duration::from_secs(20);

/// The fields of an event that are checked.
#[derive(Deserialize)]
struct Body {
    contest: String,
    as_of: AsOf,
    progress: Progress,
    totals: Totals,
}

/// The events that one listener received.
pub(super) struct EventListener {
    region: String,
    stream: Stream,
}

/// The path of a region's event stream.
pub(super) fn path(region: &str) -> String {
    format!("/api/v1/events?contest={}&region={region}", country::CONTEST)
}

/// Parses an event; `None` if it is malformed.
pub(super) fn read(message: &Message) -> Option<(u64, EventNumbers)> {
    let id = message.id.filter(|_| message.kind == "result")?;
    let body: Body = serde_json::from_str(&message.data).ok()?;
    let Body { progress, totals, .. } = body;
    let numbers = EventNumbers {
        index: body.as_of.index,
        version: body.as_of.version,
        reported: progress.reported,
        stations: progress.stations,
        votes: country::OPTIONS.map(|option| totals.votes.of(option).unwrap_or_default()).into(),
        sums: [totals.valid, totals.invalid, totals.total],
    };
    (body.contest == country::CONTEST).then_some((id, numbers))
}

/// Follows the stream until stopped.
pub(super) async fn follow(context: VisitorContext<'_>, region: &str, mut rng: Rng) -> EventListener {
    let (region, stream) = (region.to_owned(), Stream::default());
    let mut followed = EventListener { region, stream };
    while !context.stop.get() {
        let stay = Duration::from_millis(rng.between(STAY_MS.0, STAY_MS.1));
        let Some(visitor) = rng.pick(context.visitors) else { break };
        followed.stay(context, visitor, stay).await;
        sleep(PAUSE).await;
    }
    followed
}

/// Reconnects each event stream client to every node, and checks that each node sends the final state.
pub(super) async fn finish(
    context: VisitorContext<'_>,
    history: &CountHistory,
    streams: &mut [EventListener],
) {
    for followed in streams {
        for visitor in context.visitors {
            let violation = followed.rest(context, visitor, history).await;
            context.record.checked("events", violation);
        }
    }
}

impl EventListener {
    /// Connects to a node and checks its events for the duration `stay`.
    async fn stay(&mut self, context: VisitorContext<'_>, visitor: &Visitor, stay: Duration) {
        let (last, called_us) = (self.stream.last(), context.record.now_us());
        let call = (format!("listener at node {}", visitor.id), self.region.clone(), called_us);
        let listened = visitor.listen(&path(&self.region), last, PATIENCE).await;
        let Some((_, heard)) = listened.filter(|(visit, _)| visit.status == 200) else {
            return context.record.did(call, "read-events", OperationOutcome::Refused, 0, 0);
        };
        let before = self.stream.seen().len();
        self.connects(context);
        self.listen(context, visitor.id, heard, stay).await;
        let count = (self.stream.seen().len() - before) as u64;
        let last = self.stream.last().unwrap_or_default();
        context.record.did(call, "read-events", OperationOutcome::Done, count, last);
    }

    fn connects(&mut self, context: VisitorContext<'_>) {
        self.stream.connects();
        if context.injected.has(ScenarioBug::OldEvent)
            && let [.., before, _] = self.stream.seen()
        {
            let (id, numbers) = before.clone();
            context.record.checked("events", self.stream.saw(id, numbers));
        }
    }

    async fn listen(
        &mut self,
        context: VisitorContext<'_>,
        node: u64,
        mut heard: EventReader,
        stay: Duration,
    ) {
        let began = Instant::now();
        while !context.stop.get() && began.elapsed() < stay {
            match timeout(TICK, heard.next()).await {
                Err(_) => {}
                Ok(None) => return,
                Ok(Some(message)) => self.hear(context, node, &message),
            }
        }
    }

    fn hear(&mut self, context: VisitorContext<'_>, node: u64, message: &Message) {
        let region = &self.region;
        let Some((id, mut numbers)) = read(message) else {
            let violation = format!("node {node}, region {region}: no event at all: {message:?}");
            return context.record.checked("events", Some(violation));
        };
        if context.injected.has(ScenarioBug::OtherEvent)
            && let Some((_, before)) = self.stream.seen().last().filter(|(before, _)| *before <= id)
        {
            (numbers.votes, numbers.sums) = (before.votes.clone(), before.sums);
        }
        let violation = self.stream.saw(id, numbers);
        context.record.checked(
            "events",
            violation.map(|violation| format!("node {node}, region {region}: {violation}")),
        );
    }

    /// Reconnects to a node and waits for an event with the final vote count. Returns a violation if none arrives.
    async fn rest(
        &mut self,
        context: VisitorContext<'_>,
        visitor: &Visitor,
        history: &CountHistory,
    ) -> Option<String> {
        let (region, node, began) = (self.region.clone(), visitor.id, Instant::now());
        let should = history.last(&region);
        let mut shown = None;
        while began.elapsed() < REST_MAX {
            let heard = visitor.listen(&path(&region), self.stream.last(), PATIENCE).await;
            let Some((_, mut heard)) = heard else {
                sleep(PAUSE).await;
                continue;
            };
            self.stream.connects();
            while let Ok(Some(message)) = timeout(PATIENCE, heard.next()).await {
                self.hear(context, node, &message);
                let numbers = read(&message).map(|(_, numbers)| numbers);
                shown = numbers
                    .map(|numbers| Sums { reported: numbers.reported, votes: numbers.votes }.trimmed());
                if shown.as_ref() == Some(&should) {
                    return None;
                }
            }
        }
        Some(format!("node {node}, region {region}: the final event has {shown:?}, not {should:?}"))
    }

    /// Checks the received events against the final vote count.
    pub(super) fn check(&self, record: &Record, history: &CountHistory, pages: &Pages) {
        let region = &self.region;
        let (violation, met) = self.stream.end(region, history, pages);
        record.checked("events", violation.map(|violation| format!("region {region}: {violation}")));
        (0..met).for_each(|_| record.checked("events", None));
    }
}
