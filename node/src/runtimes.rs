//! The threads of a node, and their priorities.
//!
//! Invariant: four kinds of work each have their own threads: Raft and peer traffic, officer requests, operator
//! requests, and public requests. A public request runs on a public thread, regardless of which listener received it.
//! Public threads run at low priority, so that heavy read traffic does not slow down writes (P8 in
//! `docs/start/promises.md`).

use std::time::Duration;

use node_setup::failure::Failure;
use tokio::runtime::{Builder, Runtime};

/// Raft and the peer connections share one thread per this many cores, up to `RAFT_THREADS_MAX` threads. Their tasks
/// are short, because flushing and applying have their own threads. With few cores, a second thread costs more than it
/// gains: its wake-ups take a fifth of a write's CPU time.
const CORES_PER_RAFT_THREAD: usize = 4;
const RAFT_THREADS_MAX: usize = 2;
/// Number of cores per thread for officer requests. `OFFICER_THREADS_MAX` caps the number of threads.
const CORES_PER_OFFICER_THREAD: usize = 2;
const OFFICER_THREADS_MAX: usize = 4;
const OFFICER_NICENESS: i32 = 5;
pub(crate) const PUBLIC_NICENESS: i32 = 10;

/// The async runtimes of a node, except those of the public listener, which are created when it starts serving.
pub struct Runtimes {
    pub(crate) raft: Runtime,
    pub(crate) officer: Runtime,
    pub(crate) ops: Runtime,
    /// Runs the peer listener's TLS handshakes, so that unauthenticated clients cannot load Raft's threads.
    pub(crate) handshakes: Runtime,
    /// Runs new connections to the `https` listener from addresses that had a session before.
    pub(crate) known: Runtime,
    /// Runs the task that signs the vote totals. The totals are normally recomputed on a separate low-priority thread.
    /// When they are overdue, they are recomputed on this runtime instead.
    pub(crate) totals: Runtime,
    /// Renders the public pages that clients request from the officer listener. With this separate runtime, a flood of
    /// such requests delays neither officers nor the publisher.
    pub(crate) readers: Runtime,
    /// Sends requests to the object store, and checks the hashes of the objects.
    pub(crate) bucket: Runtime,
    /// Renders the cached public pages, and builds the search index.
    pub(crate) publisher: Runtime,
}

impl Runtimes {
    pub fn start() -> Result<Self, Failure> {
        let start = |name: &'static str, threads: usize, niceness: i32| {
            Builder::new_multi_thread()
                .worker_threads(threads)
                .max_blocking_threads(threads * 4)
                .thread_name(name)
                .on_thread_start(move || nice(niceness))
                .enable_all()
                .build()
                .map_err(|error| Failure::failed(error.to_string()))
        };
        let raft = threads(CORES_PER_RAFT_THREAD, RAFT_THREADS_MAX);
        let officer = threads(CORES_PER_OFFICER_THREAD, OFFICER_THREADS_MAX);
        Ok(Self {
            raft: start("raft", raft, 0)?,
            officer: start("officer", officer, OFFICER_NICENESS)?,
            ops: start("ops", 1, OFFICER_NICENESS)?,
            handshakes: start("handshakes", 1, OFFICER_NICENESS)?,
            known: start("known", 1, OFFICER_NICENESS)?,
            totals: start("totals", 1, 0)?,
            readers: start("readers", 1, PUBLIC_NICENESS)?,
            bucket: start("bucket", officer, PUBLIC_NICENESS)?,
            publisher: start("publisher", 1, PUBLIC_NICENESS)?,
        })
    }

    pub const fn main(&self) -> &Runtime {
        &self.raft
    }

    /// Stops the threads after a short grace period for running tasks.
    pub fn stop(self) {
        const GRACE_PERIOD: Duration = Duration::from_millis(50);
        for runtime in [
            self.readers,
            self.bucket,
            self.publisher,
            self.totals,
            self.handshakes,
            self.known,
            self.ops,
            self.officer,
            self.raft,
        ] {
            runtime.shutdown_timeout(GRACE_PERIOD);
        }
    }
}

/// Returns the number of cores divided by `cores_per_thread`, but at least 1 and at most `threads_max`.
fn threads(cores_per_thread: usize, threads_max: usize) -> usize {
    let cores = std::thread::available_parallelism().map_or(1, std::num::NonZero::get);
    (cores / cores_per_thread).clamp(1, threads_max)
}

/// Lowers the priority of the calling thread. On Linux, a process id of `None` affects only this thread.
pub(crate) fn nice(niceness: i32) {
    if niceness > 0 && rustix::process::setpriority_process(None, niceness).is_err() {
        tracing::warn!(niceness, "cannot lower the thread's priority");
    }
}
