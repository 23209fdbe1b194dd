//! The apply thread. It keeps database work off the threads that answer heartbeats.
//!
//! Invariant: batches are applied one at a time, in log order, and the applied index is published after each. The first
//! failure is returned to openraft, which stops the node.

use std::io;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, mpsc};

use openraft::storage::ApplyResponder;
use store::{Engine, LogEntry, Machine, StoreError, VerifiedSnapshot};
use tally::units;
use tokio::sync::{oneshot, watch};

use crate::types::{Answers, TypeConfig};

/// Capacity of the thread's queue, in batches. openraft sends one at a time.
const QUEUE_ROUNDS: usize = 4;

/// The entries of one batch. Entries that this node proposed have a responder.
#[derive(Default)]
pub(crate) struct Round {
    pub(crate) entries: Vec<LogEntry>,
    pub(crate) responders: Vec<Option<ApplyResponder<TypeConfig>>>,
    pub(crate) bytes: usize,
}

enum Work<E: Engine> {
    Apply(Round),
    Install(Box<VerifiedSnapshot<E>>),
}

type Reply = oneshot::Sender<Result<(), StoreError>>;

/// The async handle of the apply thread.
pub(crate) struct ApplyWorker<E: Engine> {
    machine: Machine<E>,
    applied: watch::Receiver<u64>,
    applied_bytes: Arc<AtomicU64>,
    mode: ApplyMode<E>,
}

/// Where batches are applied.
enum ApplyMode<E: Engine> {
    /// On the caller's thread. Used by the simulator, which is single-threaded.
    Inline(Applier<E>),
    /// A dedicated thread applies the batches. It exits when this channel sender is dropped.
    Thread(mpsc::SyncSender<(Work<E>, Reply)>),
}

/// Applies batches. Dropping it closes the applied-index channel, which signals that nothing more will be applied.
struct Applier<E: Engine> {
    machine: Machine<E>,
    applied: watch::Sender<u64>,
}

impl<E: Engine> Applier<E> {
    /// Does the work, then publishes the applied index.
    fn run(&self, work: Work<E>) -> Result<(), StoreError> {
        let done = match work {
            Work::Apply(round) => self.apply(round),
            Work::Install(received) => self.machine.install_snapshot(*received).map(drop),
        };
        done.inspect_err(log_failure)?;
        self.applied.send_replace(index_of(&self.machine));
        Ok(())
    }

    fn apply(&self, round: Round) -> Result<(), StoreError> {
        self.machine.apply(round.entries).map(|answers| {
            // Update the applied index before the callers get their answers, but do not notify its watchers yet. `run`
            // does that later.
            self.applied.send_if_modified(|applied| {
                *applied = index_of(&self.machine);
                false
            });
            for (responder, answers) in round.responders.into_iter().zip(answers) {
                if let Some(responder) = responder {
                    responder.send(Answers(answers));
                }
            }
        })
    }
}

impl<E: Engine> ApplyWorker<E> {
    /// Creates a worker. With `inline` it starts no thread.
    pub(crate) fn new(machine: Machine<E>, inline: bool) -> io::Result<Self> {
        let (sender, applied) = watch::channel(index_of(&machine));
        let worker = Applier { machine: machine.clone(), applied: sender };
        let mode = if inline { ApplyMode::Inline(worker) } else { ApplyMode::Thread(Self::spawn(worker)?) };
        Ok(Self { machine, applied, applied_bytes: Arc::default(), mode })
    }

    fn spawn(applier: Applier<E>) -> io::Result<mpsc::SyncSender<(Work<E>, Reply)>> {
        let (sender, queue) = mpsc::sync_channel::<(Work<E>, Reply)>(QUEUE_ROUNDS);
        std::thread::Builder::new().name("rakit-apply".into()).spawn(move || {
            while let Ok((work, reply)) = queue.recv() {
                // The caller may be gone during shutdown. The entries stay applied.
                drop(reply.send(applier.run(work)));
            }
        })?;
        Ok(sender)
    }

    pub(crate) const fn machine(&self) -> &Machine<E> {
        &self.machine
    }

    /// Watches the applied index. The channel closes when applying has stopped.
    pub(crate) fn applied(&self) -> watch::Receiver<u64> {
        self.applied.clone()
    }

    /// Bytes of entries applied since the start.
    pub(crate) fn applied_bytes(&self) -> Arc<AtomicU64> {
        Arc::clone(&self.applied_bytes)
    }

    /// Applies a batch and answers its callers.
    pub(crate) async fn apply(&self, round: Round) -> io::Result<()> {
        if round.entries.is_empty() {
            return Ok(());
        }
        self.applied_bytes.fetch_add(units::to_u64(round.bytes), Ordering::Relaxed);
        self.run(Work::Apply(round)).await
    }

    pub(crate) async fn install(&self, received: VerifiedSnapshot<E>) -> io::Result<()> {
        self.run(Work::Install(Box::new(received))).await
    }

    async fn run(&self, work: Work<E>) -> io::Result<()> {
        let result = match &self.mode {
            ApplyMode::Inline(applier) => applier.run(work),
            ApplyMode::Thread(queue) => {
                let (reply, wait) = oneshot::channel();
                queue.try_send((work, reply)).map_err(|_| stopped())?;
                wait.await.map_err(|_| stopped())?
            }
        };
        result.map_err(io::Error::other)
    }
}

fn log_failure(error: &StoreError) {
    tracing::error!(%error, "the state cannot be applied any further; this node stops");
}

fn index_of<E: Engine>(machine: &Machine<E>) -> u64 {
    machine.applied().id.map_or(0, |id| id.index)
}

fn stopped() -> io::Error {
    io::Error::other("the apply thread is gone")
}
