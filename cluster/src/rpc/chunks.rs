//! Sends the chunks of a snapshot through a window that adapts to the link.
//!
//! Invariant: at most [`WINDOW_BYTES_MAX`] are unacknowledged. A chunk counts as sent once the receiver has written it.

use std::collections::VecDeque;
use std::time::Duration;

use bytes::Bytes;
use tally::units;
use tokio::sync::mpsc;

use super::body::Frames;
use super::bulk::Trend;
use super::connection::{Link, PeerError, WINDOW_BYTES};
use super::route::Route;
use super::transfers::Transfer;
use super::wire::snapshot::{CHUNK, Chunk, STATE};
use crate::runtime::{self, Instant};
use crate::settings::SNAPSHOT_CHUNK_BYTES;

/// Time limit for each step of a transfer, except the last. The transfer then resumes with a new offer.
pub(crate) const CHUNK_DEADLINE: Duration = Duration::from_secs(10);
/// The first and smallest window, and the smallest chunk.
const WINDOW_BYTES_MIN: usize = 16 * 1024;
/// Enough for the rate limit of a transfer at a round trip of 125 ms.
const WINDOW_BYTES_MAX: usize = 8 * 1024 * 1024;
/// A stream divides its window into at least this many chunks, so that the link does not idle.
const CHUNKS_MIN: usize = 4;

const _: () = assert!(2 * WINDOW_BYTES_MAX <= WINDOW_BYTES as usize);

pub(super) struct ChunkSender<'a> {
    transfer: &'a mut Transfer,
    frames: mpsc::Sender<Bytes>,
    answers: Frames,
    window: Window,
    /// Size and sending time of each unacknowledged chunk.
    in_flight: VecDeque<(usize, Instant)>,
    left_bytes: u64,
}

impl<'a> ChunkSender<'a> {
    /// Prepares to send `left_bytes` to a receiver that has accepted the offer.
    pub(super) async fn open(
        link: &Link,
        transfer: &'a mut Transfer,
        round_trip: Duration,
        left_bytes: u64,
    ) -> Result<Self, PeerError> {
        let (frames, queued) = mpsc::channel(1);
        let answers = link.open(Route::SnapshotStream, queued, CHUNK_DEADLINE).await?;
        let window = Window { bytes: WINDOW_BYTES_MIN, round_trip };
        Ok(Self { transfer, frames, answers, window, in_flight: VecDeque::new(), left_bytes })
    }

    /// The size limit of the next chunk.
    pub(super) fn chunk_bytes(&self) -> usize {
        self.window.chunk_bytes()
    }

    /// Sends a chunk, and waits until the window has capacity for the next one.
    pub(super) async fn send(&mut self, chunk: &Chunk) -> Result<(), PeerError> {
        let frame = CHUNK.encode(chunk);
        self.in_flight.push_back((chunk.bytes.len(), runtime::now()));
        let sent = runtime::timeout(CHUNK_DEADLINE, self.frames.send(frame)).await;
        sent.map_err(|_| PeerError::Timeout)?.map_err(|_| ended())?;
        while !self.window.has_capacity(self.in_flight.iter().map(|(bytes, _)| bytes).sum()) {
            self.acknowledge().await?;
        }
        Ok(())
    }

    /// Waits until the receiver has written every chunk.
    pub(super) async fn finish(mut self) -> Result<(), PeerError> {
        while !self.in_flight.is_empty() {
            self.acknowledge().await?;
        }
        Ok(())
    }

    /// Waits for the answer to the oldest chunk, and then for the rate limit.
    async fn acknowledge(&mut self) -> Result<(), PeerError> {
        let Some((bytes, sent_at)) = self.in_flight.pop_front() else { return Ok(()) };
        let answer =
            runtime::timeout(CHUNK_DEADLINE, self.answers.next()).await.map_err(|_| PeerError::Timeout)?;
        STATE.decode(answer.map_err(PeerError::broken)?.ok_or_else(ended)?).map_err(PeerError::broken)?;
        self.window.adapt(bytes, runtime::since(sent_at));
        let bytes = units::to_u64(bytes);
        self.left_bytes = self.left_bytes.saturating_sub(bytes);
        self.transfer.sent(bytes).await;
        self.transfer.report_if_slow(self.left_bytes);
        Ok(())
    }
}

fn ended() -> PeerError {
    PeerError::Broken("the receiver closed the stream; its log has the reason".into())
}

struct Window {
    /// Limit for the unacknowledged bytes.
    bytes: usize,
    /// The shortest time to an answer.
    round_trip: Duration,
}

impl Window {
    fn chunk_bytes(&self) -> usize {
        (self.bytes / CHUNKS_MIN).clamp(WINDOW_BYTES_MIN, SNAPSHOT_CHUNK_BYTES)
    }

    fn has_capacity(&self, in_flight_bytes: usize) -> bool {
        in_flight_bytes + self.chunk_bytes() <= self.bytes
    }

    /// Records that a chunk was answered after `took`. A whole window of answers doubles or halves the window.
    fn adapt(&mut self, chunk_bytes: usize, took: Duration) {
        self.round_trip = self.round_trip.min(took);
        let bytes = match Trend::of(took.saturating_sub(self.round_trip)) {
            Trend::Grow => self.bytes + chunk_bytes,
            Trend::Keep => self.bytes,
            Trend::Shrink => self.bytes.saturating_sub(chunk_bytes / 2),
        };
        self.bytes = bytes.clamp(WINDOW_BYTES_MIN, WINDOW_BYTES_MAX);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ROUND_TRIP_US: u64 = 60_000;

    /// Sends 1,000 chunks over a link of this speed, where no answer may take as long as a ping may. Returns the last
    /// window and the share of the link that was used, in percent.
    fn transfer(bytes_per_ms: u64) -> (usize, u64) {
        let mut window = Window { bytes: WINDOW_BYTES_MIN, round_trip: Duration::from_micros(ROUND_TRIP_US) };
        let mut in_flight: VecDeque<(usize, u64, u64)> = VecDeque::new();
        let [mut now_us, mut link_free_us, mut busy_us] = [0; 3];
        for _ in 0..1_000 {
            let bytes = window.chunk_bytes();
            let sending_us = units::to_u64(bytes) * 1_000 / bytes_per_ms;
            busy_us += sending_us;
            link_free_us = link_free_us.max(now_us) + sending_us;
            in_flight.push_back((bytes, now_us, link_free_us + ROUND_TRIP_US));
            while !window.has_capacity(in_flight.iter().map(|chunk| chunk.0).sum()) {
                let (bytes, sent_us, answered_us) = in_flight.pop_front().unwrap();
                now_us = answered_us;
                assert!(answered_us - sent_us < 1_000_000, "{bytes_per_ms} bytes a millisecond");
                window.adapt(bytes, Duration::from_micros(answered_us - sent_us));
            }
        }
        (window.bytes, 100 * busy_us / link_free_us)
    }

    #[test]
    fn stream_fills_slow_and_fast_links_without_delaying_pings() {
        for bytes_per_ms in [25, 250, 2_500, 12_500, 62_500] {
            let (window_bytes, used_percent) = transfer(bytes_per_ms);
            assert!(
                used_percent >= 90 && window_bytes <= WINDOW_BYTES_MAX,
                "{bytes_per_ms}: {used_percent} %"
            );
        }
    }
}
