//! Group commit: one thread flushes for all waiting writers.
//!
//! Invariant: callbacks are collected before their flush begins, and run in order. After the first failed flush no
//! callback gets `Ok`.

use std::io;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::thread::JoinHandle;
use std::time::Duration;

use super::segments::SealedGroup;
use super::{Ends, Log, LogState, Shared, upkeep};
use crate::codec::LogPositions;
use crate::engine::Engine;
use crate::error::StoreError;

/// Minimum time between two rounds of upkeep. The `SYNCED` file may lag behind the log by this time.
const UPKEEP_PAUSE: Duration = Duration::from_millis(20);

/// Runs one flush for all waiting callbacks, if there are any.
pub(super) fn flush_once<E: Engine>(shared: &Shared<E>) {
    let callbacks = shared.worker.take_callbacks();
    if !callbacks.is_empty() {
        flush(shared, |result| {
            for callback in callbacks {
                callback(result.clone().map_err(io::Error::other));
            }
        });
    }
}

/// The cause of a failed flush. All callbacks of that flush share it.
#[derive(Debug, thiserror::Error)]
enum FlushError {
    #[error("an earlier disk operation failed")]
    EarlierFailure,
    #[error("writing a log segment: {0}")]
    Segment(#[source] io::Error),
}

/// Makes all writes durable and calls `done`. Queues the upkeep tasks only afterwards, so that waking the upkeep thread
/// does not delay `done`.
fn flush<E: Engine>(shared: &Shared<E>, done: impl FnOnce(Result<(), Arc<FlushError>>)) {
    let worker = &shared.worker;
    let flushed =
        worker.timed(|| if worker.failed() { Err(FlushError::EarlierFailure) } else { write_out(shared) });
    let (group, opened_segment) = match flushed {
        Ok(flushed) => flushed,
        Err(error) => {
            worker.fail(&error.to_string());
            return done(Err(Arc::new(error)));
        }
    };
    done(Ok(()));
    worker.add_tasks(|tasks| {
        tasks.mark = group.mark();
        tasks.first_segment = group.positions.first_segment;
        tasks.refill |= opened_segment;
    });
}

/// Writes and flushes the waiting changes as one group. Also returns whether a segment file had to be opened.
fn write_out<E: Engine>(shared: &Shared<E>) -> Result<(SealedGroup, bool), FlushError> {
    let mut ends = shared.ends.lock();
    let Ends { state: LogState { purged, last }, vote, committed, .. } = *ends;
    let group = ends.segments.seal(LogPositions { vote, committed, purged, last, first_segment: 0 });
    drop(ends);
    let mut writer = shared.writer.lock();
    let opened_segment = writer.write(&shared.disk, &shared.spares, &group).map_err(FlushError::Segment)?;
    shared.ends.lock().segments.note_flushed();
    Ok((group, opened_segment))
}

/// The threads of a log. This value is dropped with the last clone of the log. Dropping it stops the threads, flushes
/// the log, and updates the `SYNCED` file.
pub(super) struct Threads<E: Engine> {
    shared: Arc<Shared<E>>,
    handles: Vec<JoinHandle<()>>,
}

impl<E: Engine> Threads<E> {
    pub(super) fn none(shared: &Arc<Shared<E>>) -> Self {
        Self { shared: Arc::clone(shared), handles: Vec::new() }
    }

    pub(super) fn start(shared: &Arc<Shared<E>>) -> Result<Self, StoreError> {
        let mut threads = Self::none(shared);
        let own = Arc::clone(shared);
        threads.spawn("rakit-log-sync", move || {
            while own.worker.wait_for_callbacks() {
                flush_once(&own);
            }
        })?;
        let own = Arc::clone(shared);
        threads.spawn("rakit-log-upkeep", move || {
            while own.worker.wait_for_tasks(UPKEEP_PAUSE) {
                upkeep::run_once(&own, false);
            }
        })?;
        Ok(threads)
    }

    fn spawn(&mut self, name: &str, body: impl FnOnce() + Send + 'static) -> Result<(), StoreError> {
        let shared = Arc::clone(&self.shared);
        let handle = std::thread::Builder::new().name(name.to_owned()).spawn(move || {
            if catch_unwind(AssertUnwindSafe(body)).is_err() {
                shared.worker.fail("a thread of the log panicked");
            }
        });
        self.handles.push(handle.map_err(StoreError::file(format!("starting thread {name}")))?);
        Ok(())
    }
}

impl<E: Engine> Drop for Threads<E> {
    fn drop(&mut self) {
        let worker = &self.shared.worker;
        worker.stop();
        let own = std::thread::current().id();
        for handle in self.handles.drain(..) {
            // A callback may drop the last clone of the log on one of these threads, and a thread cannot join itself.
            if handle.thread().id() != own {
                // The thread has reported a panic itself.
                drop(handle.join());
            }
        }
        flush_once(&self.shared);
        flush(&self.shared, |_| ());
        upkeep::run_once(&self.shared, true);
    }
}

impl<E: Engine> Log<E> {
    /// Wraps the opened log and starts its threads.
    pub(super) fn run(shared: Shared<E>, flusher: super::Flusher) -> Result<Self, StoreError> {
        let shared = Arc::new(shared);
        let threads = match flusher {
            super::Flusher::Thread => Threads::start(&shared)?,
            super::Flusher::Driven => Threads::none(&shared),
        };
        Ok(Self { shared, threads: Arc::new(threads) })
    }
}
