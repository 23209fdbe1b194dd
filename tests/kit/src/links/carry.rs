//! Forwards one direction of a proxied connection.
//!
//! Invariant: bytes leave in order, after their delay, and never while the direction is cut. The buffer is bounded, so
//! a stalled reader applies backpressure to the writer.

use std::io;
use std::time::{Duration, Instant};

use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::tcp::{OwnedReadHalf, OwnedWriteHalf};
use tokio::sync::{Semaphore, SemaphorePermit, mpsc, watch};

use super::controls::{LinkControls, Pair};
use super::distance::{Random, Transit};
use super::timer::Timer;

const PIECE_BYTES: usize = 32 * 1024;
/// Limit for the bytes in flight. It exceeds the windows of the nodes, so that the proxy does not limit their throughput.
const BYTES_MAX: usize = 32 * 1024 * 1024;
/// Limit for the number of writes in flight.
const PIECES_MAX: usize = 65_536;

/// The bytes of one read. They are empty at the end of the stream.
struct Piece<'a> {
    bytes: Vec<u8>,
    sent: Instant,
    transit: Transit,
    _budget: SemaphorePermit<'a>,
}

/// Forwards until end of stream or until one side closes.
pub(super) async fn carry(
    mut from: OwnedReadHalf,
    to: OwnedWriteHalf,
    pair: Pair,
    controls: watch::Receiver<LinkControls>,
    mut random: Random,
) {
    let budget = &Semaphore::new(BYTES_MAX);
    let (taken, arriving) = mpsc::channel(PIECES_MAX);
    let orders = controls.clone();
    let take = async move {
        let mut buffer = vec![0; PIECE_BYTES];
        loop {
            let length = from.read(&mut buffer).await.unwrap_or(0);
            let budget = budget.acquire_many(u32::try_from(length).ok()?).await.ok()?;
            let mut transit = orders.borrow().distance(pair).transit(length, &mut random);
            transit.delay += orders.borrow().way(pair).delay;
            let piece =
                Piece { bytes: buffer[..length].to_vec(), sent: Instant::now(), transit, _budget: budget };
            taken.send(piece).await.ok()?;
            if length == 0 {
                return Some(());
            }
        }
    };
    // An error means that the connection or the proxy is closed.
    drop(tokio::join!(take, deliver(arriving, to, pair, controls)));
}

async fn deliver(
    mut arriving: mpsc::Receiver<Piece<'_>>,
    mut to: OwnedWriteHalf,
    pair: Pair,
    mut controls: watch::Receiver<LinkControls>,
) -> io::Result<()> {
    let mut timer = Timer::new()?;
    let mut next = arriving.recv().await;
    while let Some(piece) = next.take() {
        let mut due = piece.sent + piece.transit.delay;
        if let Some(loss) = piece.transit.loss {
            let mut gap = Duration::ZERO;
            if loss.is_tail {
                let timeout = piece.sent + loss.timeout;
                next = tokio::time::timeout_at(timeout.into(), arriving.recv()).await.ok().flatten();
                gap = next.as_ref().map_or(timeout, |next| next.sent).duration_since(piece.sent);
            }
            due += loss.repair(gap);
        }
        timer.sleep_until(due).await?;
        controls.wait_for(|orders| !orders.way(pair).cut).await.map(drop).map_err(io::Error::other)?;
        to.write_all(&piece.bytes).await?;
        let rate = controls.borrow().way(pair).bytes_per_second;
        timer.sleep_until(Instant::now() + time_of(piece.bytes.len(), rate)).await?;
        drop(piece);
        if next.is_none() {
            next = arriving.recv().await;
        }
    }
    to.shutdown().await
}

/// Transmission time of `bytes` at the given rate.
fn time_of(bytes: usize, bytes_per_second: Option<u32>) -> Duration {
    let Some(rate) = bytes_per_second.filter(|rate| *rate > 0) else { return Duration::ZERO };
    Duration::from_micros(bytes as u64 * 1_000_000 / u64::from(rate))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn transmission_time_is_size_divided_by_bandwidth() {
        assert_eq!(time_of(1_000, None), Duration::ZERO);
        assert_eq!(time_of(1_000, Some(2_000)), Duration::from_millis(500));
    }
}
