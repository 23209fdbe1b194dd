//! Simulated processes, which let the simulator kill, pause and replay nodes inside one real process.
//!
//! Invariant: this module has no effect outside [`Process::within`], which only the simulator calls. Tasks of a killed
//! process never run again, and tasks of a paused process wait. A process's random numbers depend only on its seed.

use std::cell::RefCell;
use std::future::Future;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicU8, AtomicU64, Ordering};
use std::task::{Context, Poll, Waker};

use parking_lot::Mutex;

thread_local! {
    static CURRENT: RefCell<Option<Process>> = const { RefCell::new(None) };
}

const RUNNING: u8 = 0;
const PAUSED: u8 = 1;
const KILLED: u8 = 2;

/// A simulated process. Clones refer to the same process.
#[derive(Clone, Debug)]
pub struct Process(Arc<Inner>);

#[derive(Debug)]
struct Inner {
    random: AtomicU64,
    state: AtomicU8,
    parked: Mutex<Vec<Waker>>,
    /// An injected fault: a restarted leader resumes without an election.
    leader_restore: bool,
}

impl Process {
    /// Creates a running process whose random numbers derive from `seed`.
    pub fn new(seed: u64) -> Self {
        Self::with(seed, false)
    }

    /// Like [`Process::new`], with an injected fault that tests the checkers: a restarted leader resumes without an
    /// election, and so loses acknowledged entries that it had not flushed.
    pub fn restoring_leaders(seed: u64) -> Self {
        Self::with(seed, true)
    }

    fn with(seed: u64, leader_restore: bool) -> Self {
        let state = AtomicU8::new(RUNNING);
        Self(Arc::new(Inner {
            random: AtomicU64::new(seed),
            state,
            parked: Mutex::default(),
            leader_restore,
        }))
    }

    /// Kills the process. None of its tasks runs again.
    pub fn kill(&self) {
        self.0.state.store(KILLED, Ordering::Relaxed);
        self.take_parked().into_iter().for_each(Waker::wake);
    }

    /// Pauses the process until [`Process::resume`]. Its timers fire late, as after `SIGSTOP`.
    pub fn pause(&self) {
        self.change(RUNNING, PAUSED);
    }

    pub fn resume(&self) {
        self.resume_parked().into_iter().for_each(Waker::wake);
    }

    /// Resumes the process, and returns the wakers of the tasks that became ready during the pause. The caller may wake
    /// them in any order and at any time, to mimic the scheduling of real threads.
    pub fn resume_parked(&self) -> Vec<Waker> {
        self.change(PAUSED, RUNNING);
        self.take_parked()
    }

    pub fn is_alive(&self) -> bool {
        self.0.state.load(Ordering::Relaxed) != KILLED
    }

    /// Runs `future`, and every task that it spawns, inside this process.
    pub fn within<F: Future>(&self, future: F) -> Within<F> {
        Within { process: self.clone(), future: Some(Box::pin(future)) }
    }

    fn change(&self, from: u8, to: u8) {
        // No effect unless the current state is `from`.
        self.0.state.compare_exchange(from, to, Ordering::Relaxed, Ordering::Relaxed).ok();
    }

    fn take_parked(&self) -> Vec<Waker> {
        std::mem::take(&mut *self.0.parked.lock())
    }

    pub(crate) fn draw(&self) -> u64 {
        let before = self.0.random.fetch_add(0x9e37_79b9_7f4a_7c15, Ordering::Relaxed);
        mix(before)
    }
}

/// The `SplitMix64` finalizer.
const fn mix(number: u64) -> u64 {
    let number = (number ^ (number >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    let number = (number ^ (number >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    number ^ (number >> 31)
}

/// The process whose task runs now on this thread.
pub(crate) fn current() -> Option<Process> {
    CURRENT.with_borrow(Clone::clone)
}

/// Whether the current process has the injected fault that lets a restarted leader resume without an election.
pub(crate) fn restores_leaders() -> bool {
    current().is_some_and(|process| process.0.leader_restore)
}

/// Kills the current simulated process. Returns `false` outside a simulation.
pub(crate) fn end_current() -> bool {
    let process = current();
    if let Some(process) = &process {
        process.kill();
    }
    process.is_some()
}

/// The future that [`Process::within`] returns.
#[derive(Debug)]
pub struct Within<F> {
    process: Process,
    future: Option<Pin<Box<F>>>,
}

/// A guard that makes a process the current one until the guard is dropped.
struct ProcessScope(Option<Process>);

impl ProcessScope {
    fn new(process: &Process) -> Self {
        Self(CURRENT.replace(Some(process.clone())))
    }
}

impl Drop for ProcessScope {
    fn drop(&mut self) {
        CURRENT.set(self.0.take());
    }
}

impl<F: Future> Future for Within<F> {
    type Output = F::Output;

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<F::Output> {
        let process = self.process.clone();
        match process.0.state.load(Ordering::Relaxed) {
            RUNNING => {}
            PAUSED => {
                let mut parked = process.0.parked.lock();
                parked.push(context.waker().clone());
                return Poll::Pending;
            }
            _ => {
                let _entered = ProcessScope::new(&process);
                self.future = None;
                return Poll::Pending;
            }
        }
        let _entered = ProcessScope::new(&process);
        match self.future.as_mut() {
            Some(future) => future.as_mut().poll(context),
            None => Poll::Pending,
        }
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;
    use crate::runtime;

    async fn count_on(counter: Arc<AtomicU64>) {
        loop {
            runtime::sleep(Duration::from_millis(10)).await;
            counter.fetch_add(1, Ordering::Relaxed);
        }
    }

    #[tokio::test(start_paused = true)]
    async fn spawned_tasks_pause_and_die_with_their_process() {
        let process = Process::new(7);
        let count = Arc::new(AtomicU64::new(0));
        let counter = Arc::clone(&count);
        process.within(async move { runtime::spawn(count_on(counter)) }).await;
        runtime::sleep(Duration::from_millis(55)).await;
        assert_eq!(count.load(Ordering::Relaxed), 5);
        process.pause();
        runtime::sleep(Duration::from_millis(100)).await;
        assert_eq!(count.load(Ordering::Relaxed), 5);
        process.resume();
        runtime::sleep(Duration::from_millis(15)).await;
        assert_eq!(count.load(Ordering::Relaxed), 7);
        process.kill();
        process.resume();
        runtime::sleep(Duration::from_millis(100)).await;
        assert_eq!((count.load(Ordering::Relaxed), Arc::strong_count(&count)), (7, 1));
    }

    #[test]
    fn random_numbers_depend_only_on_seed() {
        let draw = |seed| {
            let process = Process::new(seed);
            [process.draw(), process.draw(), process.draw()]
        };
        assert_eq!(draw(1), draw(1));
        assert_ne!(draw(1), draw(2));
    }
}
