//! Connection and request counters of a listener, for metrics and tests.
//!
//! All are monotonic except the number of open connections.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

#[derive(Debug, Default)]
pub struct Counters {
    open: AtomicU64,
    accepted: AtomicU64,
    shed: AtomicU64,
    handshakes_failed: AtomicU64,
    requests: AtomicU64,
    requests_late: AtomicU64,
}

/// The counters of the three client-facing listeners. Clones share them.
#[derive(Clone, Debug, Default)]
pub struct ListenerCounters {
    pub public: Arc<Counters>,
    pub officer: Arc<Counters>,
    pub ops: Arc<Counters>,
}

/// A snapshot of the counters.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub struct Counts {
    pub open: u64,
    pub accepted: u64,
    /// Connections that were refused or evicted because the total or the per-address limit was reached.
    pub shed: u64,
    /// Connections that ended before HTTP started.
    pub handshakes_failed: u64,
    pub requests: u64,
    /// Requests that exceeded their deadline.
    pub requests_late: u64,
}

impl Counters {
    pub fn counts(&self) -> Counts {
        Counts {
            open: self.open.load(Ordering::Relaxed),
            accepted: self.accepted.load(Ordering::Relaxed),
            shed: self.shed.load(Ordering::Relaxed),
            handshakes_failed: self.handshakes_failed.load(Ordering::Relaxed),
            requests: self.requests.load(Ordering::Relaxed),
            requests_late: self.requests_late.load(Ordering::Relaxed),
        }
    }

    pub(super) fn opened(&self) {
        self.accepted.fetch_add(1, Ordering::Relaxed);
        self.open.fetch_add(1, Ordering::Relaxed);
    }

    pub(super) fn closed(&self) {
        self.open.fetch_sub(1, Ordering::Relaxed);
    }

    pub(super) fn shed(&self) {
        self.shed.fetch_add(1, Ordering::Relaxed);
    }

    pub(super) fn handshake_failed(&self) {
        self.handshakes_failed.fetch_add(1, Ordering::Relaxed);
    }

    pub(super) fn request(&self) {
        self.requests.fetch_add(1, Ordering::Relaxed);
    }

    pub(super) fn requests(&self, count: u64) {
        self.requests.fetch_add(count, Ordering::Relaxed);
    }

    pub(super) fn request_late(&self) {
        self.requests_late.fetch_add(1, Ordering::Relaxed);
    }
}
