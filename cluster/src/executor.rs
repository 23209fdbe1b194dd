//! The async runtime for openraft and this crate: tokio, extended to support simulated processes.
//!
//! Invariant: outside a simulated process, this runtime behaves exactly like tokio. The overhead is one thread-local
//! lookup per spawned task and per random number.

use std::convert::Infallible;
use std::future::Future;
use std::io;
use std::time::Duration;

use futures_util::future::BoxFuture;
use openraft_rt::{AsyncRuntime, OptionalSend};
use openraft_rt_tokio::TokioRuntime;
use rand_core::TryRng;

use crate::simulation::{self, Process};

type Ordinary = <TokioRuntime as AsyncRuntime>::ThreadLocalRng;

/// Tokio, with tasks and randomness tied to the current simulated process, if there is one.
#[derive(Debug)]
pub(crate) struct Runtime(TokioRuntime);

pub(crate) enum RandomSource {
    /// The thread's own random number generator.
    Ordinary(Ordinary),
    /// The seeded generator of a simulated process.
    Simulated(Process),
}

impl TryRng for RandomSource {
    type Error = Infallible;

    fn try_next_u32(&mut self) -> Result<u32, Infallible> {
        match self {
            Self::Ordinary(ordinary) => ordinary.try_next_u32(),
            Self::Simulated(process) => Ok(u32::try_from(process.draw() >> 32).unwrap_or_default()),
        }
    }

    fn try_next_u64(&mut self) -> Result<u64, Infallible> {
        match self {
            Self::Ordinary(ordinary) => ordinary.try_next_u64(),
            Self::Simulated(process) => Ok(process.draw()),
        }
    }

    fn try_fill_bytes(&mut self, bytes: &mut [u8]) -> Result<(), Infallible> {
        match self {
            Self::Ordinary(ordinary) => ordinary.try_fill_bytes(bytes),
            Self::Simulated(process) => {
                for part in bytes.chunks_mut(8) {
                    let drawn = process.draw().to_be_bytes();
                    part.iter_mut().zip(drawn).for_each(|(byte, drawn)| *byte = drawn);
                }
                Ok(())
            }
        }
    }
}

impl AsyncRuntime for Runtime {
    type JoinError = <TokioRuntime as AsyncRuntime>::JoinError;
    type JoinHandle<T: OptionalSend + 'static> = <TokioRuntime as AsyncRuntime>::JoinHandle<T>;
    type Sleep = <TokioRuntime as AsyncRuntime>::Sleep;
    type Instant = <TokioRuntime as AsyncRuntime>::Instant;
    type TimeoutError = <TokioRuntime as AsyncRuntime>::TimeoutError;
    type Timeout<R, T: Future<Output = R> + OptionalSend> = <TokioRuntime as AsyncRuntime>::Timeout<R, T>;
    type ThreadLocalRng = RandomSource;
    type Mpsc = <TokioRuntime as AsyncRuntime>::Mpsc;
    type Watch = <TokioRuntime as AsyncRuntime>::Watch;
    type Oneshot = <TokioRuntime as AsyncRuntime>::Oneshot;
    type Mutex<T: OptionalSend + 'static> = <TokioRuntime as AsyncRuntime>::Mutex<T>;

    fn spawn<T>(future: T) -> Self::JoinHandle<T::Output>
    where
        T: Future + OptionalSend + 'static,
        T::Output: OptionalSend + 'static,
    {
        match simulation::current() {
            None => TokioRuntime::spawn(future),
            Some(process) => {
                // Boxing erases the future's type. Without it, the compiler would generate tokio's task code a second
                // time for each type of future.
                let future: BoxFuture<'static, T::Output> = Box::pin(future);
                TokioRuntime::spawn(process.within(future))
            }
        }
    }

    fn sleep(duration: Duration) -> Self::Sleep {
        TokioRuntime::sleep(duration)
    }

    fn sleep_until(deadline: Self::Instant) -> Self::Sleep {
        TokioRuntime::sleep_until(deadline)
    }

    fn timeout<R, F: Future<Output = R> + OptionalSend>(
        duration: Duration,
        future: F,
    ) -> Self::Timeout<R, F> {
        TokioRuntime::timeout(duration, future)
    }

    fn timeout_at<R, F: Future<Output = R> + OptionalSend>(
        deadline: Self::Instant,
        future: F,
    ) -> Self::Timeout<R, F> {
        TokioRuntime::timeout_at(deadline, future)
    }

    fn is_panic(error: &Self::JoinError) -> bool {
        TokioRuntime::is_panic(error)
    }

    fn thread_rng() -> RandomSource {
        match simulation::current() {
            None => RandomSource::Ordinary(TokioRuntime::thread_rng()),
            Some(process) => RandomSource::Simulated(process),
        }
    }

    fn new(threads: usize) -> Self {
        Self(TokioRuntime::new(threads))
    }

    fn block_on<F, T>(&mut self, future: F) -> T
    where
        F: Future<Output = T>,
    {
        self.0.block_on(future)
    }

    async fn spawn_blocking<F, T>(work: F) -> Result<T, io::Error>
    where
        F: FnOnce() -> T + Send + 'static,
        T: Send + 'static,
    {
        // A simulated process has only one thread, so run the work inline. The simulated disk never blocks; it only
        // delays callbacks.
        if simulation::current().is_some() { Ok(work()) } else { TokioRuntime::spawn_blocking(work).await }
    }
}
