//! Reads virtual time and sleeps in it.
//!
//! Invariant: this is a simulation's only clock. It counts from the start of the run.

use std::cell::Cell;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use tally::units::micros;
use tokio::time::Instant;

thread_local! {
    static BEGUN: Cell<Option<Instant>> = const { Cell::new(None) };
}

/// The latest virtual time, readable from the watchdog's thread.
static REACHED_MS: AtomicU64 = AtomicU64::new(0);

pub(super) fn begin() {
    BEGUN.set(Some(Instant::now()));
}

/// Microseconds since the start.
pub(super) fn now_us() -> u64 {
    let begun = BEGUN.get();
    let passed = begun.map_or(Duration::ZERO, |begun| begun.elapsed());
    micros(passed)
}

/// Milliseconds since the start.
pub(super) fn now_ms() -> u64 {
    let now_ms = now_us() / 1_000;
    REACHED_MS.store(now_ms, Ordering::Relaxed);
    now_ms
}

/// The virtual time most recently returned by `now_ms`, on any thread.
pub(super) fn reached_ms() -> u64 {
    REACHED_MS.load(Ordering::Relaxed)
}

/// The clock for the store, in microseconds. It starts at 1, so it is never zero.
pub(super) fn store_us() -> u64 {
    now_us() + 1
}

pub(super) async fn sleep_ms(duration_ms: u64) {
    tokio::time::sleep(Duration::from_millis(duration_ms)).await;
}

/// Sleeps until `moment_ms` after the start.
pub(super) async fn until_ms(moment_ms: u64) {
    sleep_ms(moment_ms.saturating_sub(now_ms())).await;
}
