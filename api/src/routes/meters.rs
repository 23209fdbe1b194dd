//! Metrics of the listeners and the page publisher.
//!
//! Invariant: only responses from handlers are counted here. Cached pages bypass this layer, and are counted by their
//! listener and by the publisher.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use api_contract::error::Code;
use api_http::{Counts, ListenerCounters};
use api_reads::exposition::{Exposition, Figure};
use api_site::publisher::Publisher;
use axum::http::StatusCode;

use super::Listener;
use super::durations::Durations;

const STATUSES: [&str; 5] = ["1xx", "2xx", "3xx", "4xx", "5xx"];
/// Label values for complaint outcomes.
const OUTCOMES: [&str; 4] = ["taken", "limited", "shed", "refused"];

/// Response counters of one listener.
#[derive(Debug, Default)]
struct ResponseCounters {
    by_status: [AtomicU64; STATUSES.len()],
    reads: Durations,
    writes: Durations,
}

/// The HTTP metrics. Responses are counted by listener and status class, and complaints by outcome. The listeners
/// update their own counters in `listeners`.
#[derive(Default)]
pub(super) struct Meters {
    public: ResponseCounters,
    officer: ResponseCounters,
    ops: ResponseCounters,
    complaints: [AtomicU64; OUTCOMES.len()],
    pub(super) listeners: ListenerCounters,
}

/// The properties of a response that metrics record.
#[derive(Clone, Copy, Debug)]
pub(super) struct ResponseSample {
    pub(super) status: StatusCode,
    /// Whether the request could change anything.
    pub(super) writes: bool,
    /// The response time; `None` if the request asked the node to wait for data (`min_index` or `wait_ms`).
    pub(super) took: Option<Duration>,
}

/// Name, help text and accessor of a listener counter.
type CounterDefinition = (&'static str, &'static str, fn(&Counts) -> u64);

const LISTENER_COUNTERS: [CounterDefinition; 5] = [
    ("rakit_http_connections_accepted_total", "Connections accepted", |counts| counts.accepted),
    (
        "rakit_http_connections_shed_total",
        "Connections closed at once at the limit of the listener or of one address",
        |counts| counts.shed,
    ),
    ("rakit_http_handshakes_failed_total", "Connections that ended before HTTP began", |counts| {
        counts.handshakes_failed
    }),
    ("rakit_http_requests_begun_total", "Requests started, including those for cached pages", |counts| {
        counts.requests
    }),
    ("rakit_http_requests_late_total", "Requests that exceeded their deadline", |counts| {
        counts.requests_late
    }),
];

impl ResponseCounters {
    fn note(&self, sample: ResponseSample) {
        let class = usize::from(sample.status.as_u16()) / 100 - 1;
        if let Some(count) = self.by_status.get(class).or(self.by_status.last()) {
            count.fetch_add(1, Ordering::Relaxed);
        }
        if let Some(took) = sample.took {
            let kind = if sample.writes { &self.writes } else { &self.reads };
            kind.note(took);
        }
    }
}

impl Meters {
    pub(super) fn record_response(&self, listener: Listener, sample: ResponseSample) {
        match listener {
            Listener::Public => self.public.note(sample),
            Listener::Officer => self.officer.note(sample),
            Listener::Ops => self.ops.note(sample),
        }
    }

    /// Counts a complaint under one of four outcomes: `taken` (accepted), `limited` (over the address's rate limit),
    /// `shed` (dropped to protect officers' writes) or `refused` (broke a rule).
    pub(super) fn record_complaint(&self, failure: Option<Code>) {
        let outcome = match failure.map(Code::status) {
            None => "taken",
            Some(StatusCode::TOO_MANY_REQUESTS) => "limited",
            Some(status) if status.is_server_error() => "shed",
            Some(_) => "refused",
        };
        for (name, count) in OUTCOMES.iter().zip(&self.complaints) {
            if *name == outcome {
                count.fetch_add(1, Ordering::Relaxed);
            }
        }
    }

    /// The number of officers' write requests, and the microseconds that they took.
    pub(super) fn officer_writes(&self) -> (u64, u64) {
        self.officer.writes.totals()
    }

    /// What each listener has counted.
    pub(super) fn counts(&self) -> [(&'static str, Counts); 3] {
        let ListenerCounters { public, officer, ops } = &self.listeners;
        [("public", public.counts()), ("officer", officer.counts()), ("ops", ops.counts())]
    }

    /// Writes these counters and the publisher's metrics.
    pub(super) fn expose(&self, publisher: &Publisher, figures: &mut Exposition) {
        self.expose_responses(figures);
        let counts = self.counts();
        let mut open = figures.gauge("rakit_http_connections", "Open connections");
        for (listener, counts) in &counts {
            open.of(&[("listener", listener)], counts.open);
        }
        for (name, help, value) in LISTENER_COUNTERS {
            let mut family = figures.counter(name, help);
            for (listener, counts) in &counts {
                family.of(&[("listener", listener)], value(counts));
            }
        }
        let (pages, bytes) = publisher.kept();
        figures.gauge("rakit_kept_pages", "Cached public pages").value(pages);
        figures.gauge("rakit_kept_pages_bytes", "Size of the cached pages in all encodings").value(bytes);
        figures
            .counter("rakit_kept_pages_served_total", "Responses from the page cache")
            .value(publisher.hits());
        figures
            .gauge("rakit_events_regions", "Regions with event stream subscribers")
            .value(publisher.followed());
        let next_poll = Figure::Milliseconds(publisher.next_poll_ms().into());
        figures.gauge("rakit_next_poll_seconds", "Polling interval for readers").value(next_poll);
    }

    fn expose_responses(&self, figures: &mut Exposition) {
        let answers = [("public", &self.public), ("officer", &self.officer), ("ops", &self.ops)];
        let mut requests = figures.counter("rakit_http_requests_total", "Requests answered by a handler");
        for (listener, answers) in &answers {
            for (status, count) in STATUSES.iter().zip(&answers.by_status) {
                let labels = [("listener", *listener), ("status", *status)];
                requests.of(&labels, count.load(Ordering::Relaxed));
            }
        }
        let mut durations = figures.histogram(
            "rakit_http_request_duration_seconds",
            "Time from request head to response head, excluding cached pages and waiting reads",
        );
        for (listener, answers) in &answers {
            answers.reads.expose(&[("listener", listener), ("kind", "read")], &mut durations);
            // The `public` listener has no writes.
            if *listener != "public" {
                answers.writes.expose(&[("listener", listener), ("kind", "write")], &mut durations);
            }
        }
        let mut complaints = figures.counter("rakit_complaints_total", "Complaints received, by outcome");
        for (outcome, count) in OUTCOMES.iter().zip(&self.complaints) {
            complaints.of(&[("outcome", outcome)], count.load(Ordering::Relaxed));
        }
    }
}
