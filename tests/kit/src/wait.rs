//! Waits for conditions, never for a fixed time.

use std::time::Duration;

use tokio::time::{Instant, MissedTickBehavior, interval};

/// Default deadline, long enough for three nodes on a busy machine.
pub const PATIENCE: Duration = Duration::from_mins(1);

/// Polls every 20 ms until `ask` returns a value. `None` after the deadline.
pub async fn poll<T>(patience: Duration, ask: impl AsyncFnMut() -> Option<T>) -> Option<T> {
    poll_every(Duration::from_millis(20), patience, ask).await
}

pub async fn poll_every<T>(
    period: Duration,
    patience: Duration,
    mut ask: impl AsyncFnMut() -> Option<T>,
) -> Option<T> {
    let deadline = Instant::now() + patience;
    let mut ticks = interval(period);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    loop {
        ticks.tick().await;
        let answer = ask().await;
        if answer.is_some() || Instant::now() >= deadline {
            return answer;
        }
    }
}
