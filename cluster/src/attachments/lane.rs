//! The limits of attachment fetches: files, bytes in flight, and disk writes.
//!
//! Invariant: a part keeps its place in its peer's window from the request until it is written, so the windows bound the
//! memory of all fetches.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use tally::ids::NodeId;
use tokio::sync::Semaphore;

use crate::rpc::bulk::{QUEUED_MAX, Trend};
use crate::settings::ATTACHMENT_PART_BYTES;

/// Background fetches run in groups of at least this size.
pub(crate) const PULLS_MIN: usize = 2;
/// Limit for concurrent background fetches: 4 MiB of parts.
pub(super) const PULLS_MAX: usize = 16;
/// Limits for the fetches that a caller waits for: from 1 to 8 MiB of parts.
const FETCHES_MIN: usize = 4;
const FETCHES_MAX: usize = 32;

/// The limits for the fetches of one priority.
pub(super) struct Lane {
    /// Concurrent fetches.
    pub(super) fetches: Semaphore,
    /// Concurrent disk writes. They are few, because their flushes compete with those of the log.
    pub(super) writes: Semaphore,
    /// One for each member that this process has fetched from.
    windows: Mutex<BTreeMap<NodeId, Arc<PartWindow>>>,
    parts_min: usize,
    parts_max: usize,
}

impl Lane {
    pub(super) fn foreground() -> Self {
        Self::new(FETCHES_MIN, FETCHES_MAX)
    }

    pub(super) fn background() -> Self {
        Self::new(PULLS_MIN, PULLS_MAX)
    }

    fn new(parts_min: usize, parts_max: usize) -> Self {
        let fetches = Semaphore::new(parts_max);
        Self { fetches, writes: Semaphore::new(parts_min), windows: Mutex::default(), parts_min, parts_max }
    }

    pub(super) fn window(&self, peer: NodeId) -> Arc<PartWindow> {
        let new = || PartWindow {
            places: Semaphore::new(self.parts_min),
            state: Mutex::new(WindowState { parts: self.parts_min, excess: 0, round_trip: QUEUED_MAX }),
            parts_min: self.parts_min,
            parts_max: self.parts_max,
        };
        Arc::clone(self.windows.lock().entry(peer).or_insert_with(|| Arc::new(new())))
    }
}

/// The parts that may be in flight from one peer. Their number adapts to the link.
pub(super) struct PartWindow {
    /// Free places, handed out in order. With the occupied ones, they number `parts + excess`.
    places: Semaphore,
    state: Mutex<WindowState>,
    parts_min: usize,
    parts_max: usize,
}

struct WindowState {
    parts: usize,
    /// Places that are removed as soon as they are freed.
    excess: usize,
    /// The shortest time to an answer.
    round_trip: Duration,
}

/// The place of one part. Dropping it frees the place.
pub(super) struct Place<'a>(&'a PartWindow);

impl PartWindow {
    pub(super) async fn enter(&self) -> Option<Place<'_>> {
        self.places.acquire().await.ok()?.forget();
        Some(Place(self))
    }

    /// Takes a place, unless the window is full or a fetch waits.
    pub(super) fn try_enter(&self) -> Option<Place<'_>> {
        self.places.try_acquire().ok()?.forget();
        Some(Place(self))
    }

    /// Records an answer of `bytes` that arrived after `took`, and resizes the window by up to one part.
    pub(super) fn adapt(&self, bytes: usize, took: Duration) -> Trend {
        let mut state = self.state.lock();
        state.round_trip = state.round_trip.min(took);
        let queued = took.saturating_sub(state.round_trip);
        // Short parts are quick even on a slow link. The window grows only if full parts would be quick too.
        let scale = u32::try_from(ATTACHMENT_PART_BYTES.div_ceil(bytes.max(1))).unwrap_or(u32::MAX);
        let may_grow = Trend::of(queued.saturating_mul(scale)) == Trend::Grow && state.parts < self.parts_max;
        // A window that is mostly unused says nothing about a larger one.
        if may_grow && self.places.available_permits() <= state.parts / 2 {
            state.parts += 1;
            self.add_place(&mut state);
        }
        drop(state);
        let trend = Trend::of(queued);
        if trend == Trend::Shrink {
            self.shrink();
        }
        trend
    }

    pub(super) fn shrink(&self) {
        let mut state = self.state.lock();
        if state.parts > self.parts_min {
            state.parts -= 1;
            state.excess += 1 - self.places.forget_permits(1);
        }
    }

    fn add_place(&self, state: &mut WindowState) {
        match state.excess.checked_sub(1) {
            Some(excess) => state.excess = excess,
            None => self.places.add_permits(1),
        }
    }
}

impl Drop for Place<'_> {
    fn drop(&mut self) {
        self.0.add_place(&mut self.0.state.lock());
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Keeps the window full for 200 answers of `bytes`, over a link of 60 ms. Returns the window's size in parts.
    fn settle(window: &PartWindow, bytes: usize, bytes_per_ms: usize) -> usize {
        window.adapt(0, Duration::from_millis(60));
        for _ in 0..200 {
            let places: Vec<_> = std::iter::from_fn(|| window.try_enter()).collect();
            let took_ms = (places.len() * bytes / bytes_per_ms).max(60);
            window.adapt(bytes, Duration::from_millis(u64::try_from(took_ms).unwrap()));
        }
        window.places.available_permits()
    }

    #[test]
    fn window_grows_on_a_fast_link_and_shrinks_on_a_slow_one() {
        let window = Lane::foreground().window(NodeId(2));
        assert_eq!(settle(&window, ATTACHMENT_PART_BYTES, 125_000), FETCHES_MAX);
        assert_eq!(settle(&window, ATTACHMENT_PART_BYTES, 1_000), FETCHES_MIN);
        assert_eq!(settle(&window, 20_000, 1_000), FETCHES_MIN);
        assert_eq!(settle(&window, 20_000, 125_000), FETCHES_MAX);
    }
}
