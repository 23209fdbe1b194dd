//! A low-priority thread that re-reads and verifies the state and the log.
//!
//! Invariant: the scrubber and the node's other work never block each other. If the scrubber finds damage, it
//! quarantines the state.

use std::io;
use std::ops::ControlFlow;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use store::Engine;
use store::scrub::{ROWS_BETWEEN_RESTS, ScrubResult, in_background};

use super::Equality;
use crate::runtime;

/// Delay before the first pass, unless the scrub interval is shorter.
const FIRST_PASS: Duration = Duration::from_mins(1);

/// Starts the thread, except in the simulator, which has no threads.
pub(crate) fn spawn<E: Engine>(equality: &Arc<Equality<E>>) -> io::Result<()> {
    if equality.node.settings().apply_inline {
        return Ok(());
    }
    let node = Arc::clone(&equality.node);
    let equality = Arc::clone(equality);
    let thread = std::thread::Builder::new().name("rakit-scrub".into()).spawn(move || {
        if !in_background() {
            tracing::warn!("the scrubber's priority could not be lowered");
        }
        let interval = equality.node.settings().scrub.interval;
        let mut wait = FIRST_PASS.min(interval);
        while equality.rest(wait).is_continue() {
            let began = runtime::now();
            if !equality.node.machine().is_quarantined()
                && catch_unwind(AssertUnwindSafe(|| equality.scrub_once())).is_err()
            {
                tracing::error!("the scrubber panicked; it restarts with its next pass");
            }
            wait = interval.saturating_sub(runtime::since(began));
        }
    })?;
    runtime::spawn(async move {
        node.stopped().await;
        thread.thread().unpark();
    });
    Ok(())
}

impl<E: Engine> Equality<E> {
    /// Verifies the state and then the log, once.
    fn scrub_once(&self) {
        let rows_per_second = self.node.settings().scrub.rows_per_second.max(1);
        let pause_us = ROWS_BETWEEN_RESTS * 1_000_000 / rows_per_second;
        let mut rest = || self.rest(Duration::from_micros(pause_us));
        let state = self.node.machine().scrub(&mut rest);
        let log = match state {
            ScrubResult::Sound { .. } => self.node.log().scrub(&mut rest),
            ScrubResult::Interrupted | ScrubResult::Wrong(_) => ScrubResult::Interrupted,
        };
        match (state, log) {
            (ScrubResult::Wrong(what), _) | (_, ScrubResult::Wrong(what)) => {
                self.quarantine(&format!("the scrubber found: {what}"));
            }
            (ScrubResult::Sound { index, rows }, ScrubResult::Sound { rows: entries, .. }) => {
                self.scrubbed_index.store(index, Ordering::Relaxed);
                self.scrub_passes.fetch_add(1, Ordering::Relaxed);
                tracing::info!(index, rows, entries, "the scrubber found no damage in state and log");
            }
            (ScrubResult::Sound { .. } | ScrubResult::Interrupted, _) => {}
        }
    }

    /// Sleeps for `time`, but returns early if the node stops.
    fn rest(&self, time: Duration) -> ControlFlow<()> {
        let end = runtime::now() + time;
        while !self.node.should_stop() {
            if runtime::now() >= end {
                return ControlFlow::Continue(());
            }
            std::thread::park_timeout(runtime::remaining(end));
        }
        ControlFlow::Break(())
    }
}
