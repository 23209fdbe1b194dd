//! Reads the time and spawns tasks through openraft's runtime. This lets a simulator control this crate and openraft.
//!
//! Invariant: only this module and the types it re-exports use tokio's clock or spawner.

use std::future::Future;
use std::panic::AssertUnwindSafe;
use std::time::Duration;

use futures_util::FutureExt as _;
use openraft::Instant as _;
use openraft::type_config::TypeConfigExt as _;

use crate::types::{Runtime, TypeConfig};

/// Pause before a background task that panicked is restarted.
const RESTART_PAUSE: Duration = Duration::from_secs(1);

pub(crate) type Instant = openraft::type_config::alias::InstantOf<TypeConfig>;

#[derive(Clone, Copy, Debug, Eq, PartialEq, thiserror::Error)]
#[error("the deadline passed")]
pub(crate) struct Elapsed;

pub(crate) fn now() -> Instant {
    TypeConfig::now()
}

pub(crate) async fn sleep(duration: Duration) {
    TypeConfig::sleep(duration).await;
}

pub(crate) async fn timeout<T: Send>(
    duration: Duration,
    future: impl Future<Output = T> + Send,
) -> Result<T, Elapsed> {
    TypeConfig::timeout(duration, future).await.map_err(|_| Elapsed)
}

pub(crate) fn spawn(future: impl Future<Output = ()> + Send + 'static) {
    drop(TypeConfig::spawn(future));
}

/// Spawns a background task, and restarts it after each panic. Ending the node instead would let one bad row end every
/// leader in turn. Each run gets a clone of `state`.
pub(crate) fn supervise<S, F>(name: &'static str, state: S, task: impl Fn(S) -> F + Send + 'static)
where
    S: Clone + Send + 'static,
    F: Future<Output = ()> + Send,
{
    spawn(async move { while panicked(name, task(state.clone())).await {} });
}

/// Runs a background task to its end. After a panic, logs that, pauses and returns true.
pub(crate) async fn panicked(name: &'static str, task: impl Future<Output = ()> + Send) -> bool {
    let has_panicked = AssertUnwindSafe(task).catch_unwind().await.is_err();
    if has_panicked {
        tracing::error!(task = name, "a background task panicked; restarting it");
        sleep(RESTART_PAUSE).await;
    }
    has_panicked
}

pub(crate) fn since(instant: Instant) -> Duration {
    instant.elapsed()
}

/// The time left until `deadline`, or zero.
pub(crate) fn remaining(deadline: Instant) -> Duration {
    deadline.saturating_duration_since(now())
}

/// Spawns hyper's tasks on this runtime.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Executor;

impl<F> hyper::rt::Executor<F> for Executor
where
    F: Future + Send + 'static,
    F::Output: Send + 'static,
{
    fn execute(&self, future: F) {
        drop(TypeConfig::spawn(async move {
            drop(future.await);
        }));
    }
}

/// A random byte from the runtime's own generator, which a simulator seeds.
pub(crate) fn random_byte() -> u8 {
    // openraft exposes its random generator only by drawing an election timeout, so draw a timeout in `0..256`.
    let range = openraft::Config { election_timeout_min: 0, election_timeout_max: 256, ..Default::default() };
    u8::try_from(range.new_rand_election_timeout::<Runtime>()).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;
    use std::sync::atomic::{AtomicU32, Ordering};

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn supervised_task_restarts_after_a_panic_but_not_after_its_end() {
        let runs = Arc::new(AtomicU32::new(0));
        supervise("test", Arc::clone(&runs), |runs| async move {
            assert!(runs.fetch_add(1, Ordering::Relaxed) >= 2);
        });
        sleep(RESTART_PAUSE * 10).await;
        assert_eq!(runs.load(Ordering::Relaxed), 3);
    }
}
