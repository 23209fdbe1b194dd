//! Runs a server's tasks: restarts them after a panic, and moves work to another runtime.

use std::panic::AssertUnwindSafe;
use std::time::Duration;

use futures_util::FutureExt as _;
use tokio::runtime::Handle;
use tokio::task::JoinSet;

const RESTART_PAUSE: Duration = Duration::from_secs(1);

/// Runs `task` until it returns, and restarts it after each panic. Each run gets a clone of `state`. Ending the process
/// instead would let one bad row end every node.
pub async fn supervise<S: Clone, F: Future<Output = ()>>(
    name: &'static str,
    state: S,
    task: impl Fn(S) -> F,
) {
    while AssertUnwindSafe(task(state.clone())).catch_unwind().await.is_err() {
        tracing::error!(task = name, "a background task panicked; restarting it");
        tokio::time::sleep(RESTART_PAUSE).await;
    }
}

/// Runs `work` on another runtime. Dropping the future cancels the work. Returns `None` if the work panicked, or if
/// that runtime has stopped.
pub async fn run_on<T: Send + 'static>(
    runtime: &Handle,
    work: impl Future<Output = T> + Send + 'static,
) -> Option<T> {
    let mut task = JoinSet::new();
    task.spawn_on(work, runtime);
    task.join_next().await?.ok()
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn task_restarts_after_each_panic_but_not_after_its_end() {
        let runs = Cell::new(0);
        supervise("test", &runs, async |runs| assert!(runs.replace(runs.get() + 1) >= 2)).await;
        assert_eq!(runs.get(), 3);
    }
}
