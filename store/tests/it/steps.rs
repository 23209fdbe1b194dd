//! A disk that simulates a crash before its n-th durable step, so that a test can try every n.
//!
//! Invariant: a step is a call that makes data durable. After the crash, neither synced nor unsynced writes reach the
//! disk.

use std::any::Any;
use std::io;
use std::path::Path;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Weak};

use bytes::Bytes;
use parking_lot::Mutex;
use store::engine::disk::Space;
use store::engine::{Batch, Direction, Disk, Engine, EngineError, OpenMode, Reader, SortedRow, Visit};

/// How the crash is simulated when the step limit is reached.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) enum CrashMode {
    /// Once the limit is reached, every call fails. The test then simulates a power loss.
    #[default]
    Errors,
    /// `kill -9` of this process.
    Kill,
}

type Hook = Box<dyn FnOnce() + Send>;

/// Counts durable steps, and triggers the crash at a limit.
#[derive(Clone, Default)]
pub(crate) struct Steps {
    taken: Arc<AtomicU64>,
    limit: Arc<AtomicU64>,
    gets: Arc<AtomicU64>,
    /// The number of directory listings and of calls to `read_at` and `write_at`.
    accesses: Arc<AtomicU64>,
    /// Whether an unsynced file write also counts as a step, so that the simulated crash can happen there.
    stops_at_writes: bool,
    mode: CrashMode,
    before_scan: Arc<Mutex<Option<Hook>>>,
}

impl Steps {
    pub(crate) fn new(limit: u64, mode: CrashMode) -> Self {
        let steps = Self { mode, ..Self::default() };
        steps.arm(limit);
        steps
    }

    /// Lets `more` further steps succeed, then crashes. This also revives a disk that has already crashed.
    pub(crate) fn arm(&self, more: u64) {
        let limit = self.taken.load(Ordering::SeqCst).saturating_add(more);
        self.limit.store(limit, Ordering::SeqCst);
    }

    /// Runs `hook` once, just before the next database scan or `read_at`.
    pub(crate) fn before_scan(&self, hook: impl FnOnce() + Send + 'static) {
        *self.before_scan.lock() = Some(Box::new(hook));
    }

    /// The number of `get` calls on a database so far. Reads from its snapshots are not counted.
    pub(crate) fn gets(&self) -> u64 {
        self.gets.load(Ordering::SeqCst)
    }

    /// The number of durable steps, directory listings and calls to `read_at` and `write_at` so far.
    pub(crate) fn operations(&self) -> u64 {
        self.taken.load(Ordering::SeqCst) + self.accesses.load(Ordering::SeqCst)
    }

    /// Whether the simulated crash has happened.
    pub(crate) fn over(&self) -> bool {
        self.taken.load(Ordering::SeqCst) > self.limit.load(Ordering::SeqCst)
    }

    fn run_hook(&self) {
        let hook = self.before_scan.lock().take();
        if let Some(hook) = hook {
            hook();
        }
    }

    fn alive(&self) -> io::Result<()> {
        if self.over() { Err(io::Error::other("dead")) } else { Ok(()) }
    }

    fn step(&self) -> io::Result<()> {
        if self.taken.fetch_add(1, Ordering::SeqCst) < self.limit.load(Ordering::SeqCst) {
            return Ok(());
        }
        if let CrashMode::Kill = self.mode {
            rustix::process::kill_process(rustix::process::getpid(), rustix::process::Signal::KILL)?;
        }
        Err(io::Error::other("dead"))
    }
}

#[expect(clippy::needless_pass_by_value, reason = "what map_err gives")]
fn database(error: io::Error) -> EngineError {
    EngineError { operation: "step", message: error.to_string() }
}

/// Wraps a disk and counts its durable steps.
#[derive(Clone)]
pub(crate) struct StepDisk<D: Disk> {
    pub(crate) inner: D,
    pub(crate) steps: Steps,
}

impl<D: Disk> StepDisk<D> {
    /// A disk that does not fail until [`Steps::arm`] is called.
    pub(crate) fn new(inner: D) -> Self {
        Self { inner, steps: Steps::new(u64::MAX, CrashMode::Errors) }
    }

    /// Also treats each unsynced write as a point of failure, so that such a write can be the first call to fail.
    pub(crate) fn stopping_at_writes(mut self) -> Self {
        self.steps.stops_at_writes = true;
        self
    }
}

#[derive(Clone)]
pub(crate) struct StepEngine<D: Disk> {
    inner: D::Engine,
    steps: Steps,
}

impl<D: Disk> Reader for StepEngine<D> {
    fn get(&self, key: &[u8]) -> Result<Option<Bytes>, EngineError> {
        self.steps.gets.fetch_add(1, Ordering::SeqCst);
        self.inner.get(key)
    }

    fn scan(
        &self,
        lower: &[u8],
        upper: &[u8],
        direction: Direction,
        visit: Visit<'_>,
    ) -> Result<(), EngineError> {
        self.steps.run_hook();
        self.inner.scan(lower, upper, direction, visit)
    }
}

impl<D: Disk> Engine for StepEngine<D> {
    type Disk = StepDisk<D>;
    type Snapshot = <D::Engine as Engine>::Snapshot;

    fn write(&self, batch: &Batch) -> Result<(), EngineError> {
        self.steps.alive().map_err(database)?;
        self.inner.write(batch)
    }

    fn flush(&self) -> Result<(), EngineError> {
        self.steps.step().map_err(database)?;
        self.inner.flush()
    }

    fn ingest(&self, rows: &mut dyn Iterator<Item = SortedRow<'_>>) -> Result<(), EngineError> {
        self.steps.step().map_err(database)?;
        self.inner.ingest(rows)
    }

    fn snapshot(&self) -> Self::Snapshot {
        self.inner.snapshot()
    }

    fn sequence(&self) -> u64 {
        self.inner.sequence()
    }

    fn life(&self) -> Weak<dyn Any + Send + Sync> {
        self.inner.life()
    }
}

impl<D: Disk> Disk for StepDisk<D> {
    type Engine = StepEngine<D>;
    type Lock = D::Lock;

    fn root(&self) -> &Path {
        self.inner.root()
    }

    fn lock(&self) -> io::Result<Option<D::Lock>> {
        self.inner.lock()
    }

    fn list(&self, directory: &str) -> io::Result<Vec<String>> {
        self.steps.accesses.fetch_add(1, Ordering::SeqCst);
        self.inner.list(directory)
    }

    fn exists(&self, path: &str) -> io::Result<bool> {
        self.inner.exists(path)
    }

    fn read(&self, path: &str) -> io::Result<Option<Bytes>> {
        self.inner.read(path)
    }

    fn size(&self, path: &str) -> io::Result<u64> {
        self.inner.size(path)
    }

    fn read_at(&self, path: &str, offset: u64, length: usize) -> io::Result<Bytes> {
        self.steps.run_hook();
        self.steps.accesses.fetch_add(1, Ordering::SeqCst);
        self.inner.read_at(path, offset, length)
    }

    fn make_directory(&self, path: &str) -> io::Result<()> {
        self.steps.step()?;
        self.inner.make_directory(path)
    }

    fn write_whole(&self, path: &str, bytes: &[u8]) -> io::Result<()> {
        self.steps.step()?;
        self.inner.write_whole(path, bytes)
    }

    fn write_at(&self, path: &str, offset: u64, bytes: &[u8]) -> io::Result<()> {
        if self.steps.stops_at_writes {
            self.steps.step()?;
        } else {
            self.steps.alive()?;
            self.steps.accesses.fetch_add(1, Ordering::SeqCst);
        }
        self.inner.write_at(path, offset, bytes)
    }

    fn sync_file(&self, path: &str) -> io::Result<()> {
        self.steps.step()?;
        self.inner.sync_file(path)
    }

    fn rename(&self, from: &str, to: &str) -> io::Result<()> {
        self.steps.step()?;
        self.inner.rename(from, to)
    }

    fn duplicate(&self, from: &str, to: &str) -> io::Result<()> {
        self.steps.step()?;
        self.inner.duplicate(from, to)
    }

    fn space(&self) -> io::Result<Space> {
        self.inner.space()
    }

    fn reserve(&self, path: &str, bytes: u64) -> io::Result<()> {
        self.steps.step()?;
        self.inner.reserve(path, bytes)
    }

    fn refer(&self, path: &str, other: &Self, other_path: &str) -> io::Result<()> {
        self.steps.step()?;
        self.inner.refer(path, &other.inner, other_path)
    }

    fn remove_tree(&self, path: &str) -> io::Result<()> {
        self.steps.step()?;
        self.inner.remove_tree(path)
    }

    fn open(&self, path: &str, mode: OpenMode) -> Result<StepEngine<D>, EngineError> {
        if mode == OpenMode::Create {
            self.steps.step().map_err(database)?;
        }
        Ok(StepEngine { inner: self.inner.open(path, mode)?, steps: self.steps.clone() })
    }

    fn checkpoint(&self, engine: &StepEngine<D>, path: &str) -> Result<(), EngineError> {
        self.steps.step().map_err(database)?;
        self.inner.checkpoint(&engine.inner, path)
    }
}
