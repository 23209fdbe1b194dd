//! Clients that follow a region's event stream across changing nodes, and reconnect with their last event ID.
//!
//! Invariant: a listener has one connection at a time. At the end each must receive the final state from every node.

use std::time::Duration;

use api_contract::dto::results::{AsOf, Progress, Totals};
use serde::Deserialize;
use tokio::time::{Instant, sleep, timeout};

use super::context::{PATIENCE, VisitorContext};
use crate::chance::Chance;
use crate::count_history::{CountHistory, Sums};
use crate::judges::events::{EventNumbers, Stream};
use crate::judges::pages::Pages;
use crate::live::country;
use crate::live::record::Record;
use crate::live::storm::plant::StormPlant;
use crate::live::visitor::{EventReader, Message, Visitor};
use crate::report::OperationOutcome;

/// Range of a connection's duration, in milliseconds.
const STAY_MS: (u64, u64) = (200, 3_000);
/// Between two connections.
const PAUSE: Duration = Duration::from_millis(50);
/// How often a listener on a quiet stream checks whether to leave.
const TICK: Duration = Duration::from_millis(100);
/// Deadline for a settled node to send its final state.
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

impl EventListener {
    /// Checks the events against the final count.
    pub(super) fn judge(&self, record: &Record, course: &CountHistory, pages: &Pages) {
        let region = &self.region;
        let (complaint, met) = self.stream.end(region, course, pages);
        record.judged("events", complaint.map(|complaint| format!("region {region}: {complaint}")));
        (0..met).for_each(|_| record.judged("events", None));
    }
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
    let said = EventNumbers {
        index: body.as_of.index,
        version: body.as_of.version,
        reported: progress.reported,
        stations: progress.stations,
        votes: country::OPTIONS.map(|option| totals.votes.of(option).unwrap_or_default()).into(),
        sums: [totals.valid, totals.invalid, totals.total],
    };
    (body.contest == country::CONTEST).then_some((id, said))
}

/// Follows the stream until stopped.
pub(super) async fn follow(square: VisitorContext<'_>, region: &str, mut chance: Chance) -> EventListener {
    let (region, stream) = (region.to_owned(), Stream::default());
    let mut followed = EventListener { region, stream };
    while !square.stop.get() {
        let stay = Duration::from_millis(chance.between(STAY_MS.0, STAY_MS.1));
        let Some(visitor) = square.pick(&mut chance) else { break };
        followed.stay(square, visitor, stay).await;
        sleep(PAUSE).await;
    }
    followed
}

impl EventListener {
    /// One connection to a node.
    async fn stay(&mut self, square: VisitorContext<'_>, visitor: &Visitor, stay: Duration) {
        let (last, called_us) = (self.stream.last(), square.record.now_us());
        let call = (format!("listener at node {}", visitor.id), self.region.clone(), called_us);
        let Some((visit, heard)) = visitor.listen(&path(&self.region), last, PATIENCE).await else {
            return square.record.did(call, "read-events", OperationOutcome::Refused, 0, 0);
        };
        if visit.status != 200 {
            return square.record.did(call, "read-events", OperationOutcome::Refused, 0, 0);
        }
        let before = self.stream.seen().len();
        self.connects(square);
        self.listen(square, visitor.id, heard, stay).await;
        let count = (self.stream.seen().len() - before) as u64;
        square.record.did(
            call,
            "read-events",
            OperationOutcome::Done,
            count,
            self.stream.last().unwrap_or_default(),
        );
    }

    fn connects(&mut self, square: VisitorContext<'_>) {
        self.stream.connects();
        if square.planted.has(StormPlant::OldEvent)
            && let [.., before, _] = self.stream.seen()
        {
            let (id, said) = before.clone();
            square.record.judged("events", self.stream.saw(id, said));
        }
    }

    async fn listen(
        &mut self,
        square: VisitorContext<'_>,
        node: u64,
        mut heard: EventReader,
        stay: Duration,
    ) {
        let began = Instant::now();
        while !square.stop.get() && began.elapsed() < stay {
            match timeout(TICK, heard.next()).await {
                Err(_) => {}
                Ok(None) => return,
                Ok(Some(message)) => self.hear(square, node, &message),
            }
        }
    }

    fn hear(&mut self, square: VisitorContext<'_>, node: u64, message: &Message) {
        let region = &self.region;
        let Some((id, mut said)) = read(message) else {
            let complaint = format!("node {node}, region {region}: no event at all: {message:?}");
            return square.record.judged("events", Some(complaint));
        };
        if square.planted.has(StormPlant::OtherEvent)
            && let Some((_, before)) = self.stream.seen().last().filter(|(before, _)| *before <= id)
        {
            (said.votes, said.sums) = (before.votes.clone(), before.sums);
        }
        let complaint = self.stream.saw(id, said);
        square.record.judged(
            "events",
            complaint.map(|complaint| format!("node {node}, region {region}: {complaint}")),
        );
    }
}

/// Reconnects each listener to every node and waits for the final state.
pub(super) async fn finish(square: VisitorContext<'_>, course: &CountHistory, streams: &mut [EventListener]) {
    for followed in streams {
        for visitor in square.visitors {
            let complaint = followed.rest(square, visitor, course).await;
            square.record.judged("events", complaint);
        }
    }
}

impl EventListener {
    /// Checks what a settled node sends after a reconnect.
    async fn rest(
        &mut self,
        square: VisitorContext<'_>,
        visitor: &Visitor,
        course: &CountHistory,
    ) -> Option<String> {
        let (region, node, began) = (self.region.clone(), visitor.id, Instant::now());
        let should = course.last(&region);
        let mut shown = None;
        while began.elapsed() < REST_MAX {
            let heard = visitor.listen(&path(&region), self.stream.last(), PATIENCE).await;
            let Some((_, mut heard)) = heard else {
                sleep(PAUSE).await;
                continue;
            };
            self.stream.connects();
            while let Ok(Some(message)) = timeout(PATIENCE, heard.next()).await {
                self.hear(square, node, &message);
                let said = read(&message).map(|(_, said)| said);
                shown = said.map(|said| Sums { reported: said.reported, votes: said.votes }.trimmed());
                if shown.as_ref() == Some(&should) {
                    return None;
                }
            }
        }
        Some(format!("node {node}, region {region}: the final event has {shown:?}, not {should:?}"))
    }
}
