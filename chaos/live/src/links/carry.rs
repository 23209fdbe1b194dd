//! Forwards one direction of a proxied connection.
//!
//! Invariant: bytes leave in order, after their delay, and never while the direction is cut. The buffer is bounded, so
//! a stalled reader applies backpressure to the writer.

use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::tcp::{OwnedReadHalf, OwnedWriteHalf};
use tokio::sync::{mpsc, watch};
use tokio::time::{Duration, Instant};

use super::controls::{LinkControls, Pair};

const PIECE_BYTES: usize = 32 * 1024;
/// Maximum number of chunks in flight.
const PIECES_MAX: usize = 64;

/// A chunk and its delivery time.
struct Piece(Vec<u8>, Instant);

/// Forwards until end of stream or until one side closes.
pub(super) async fn carry(
    mut from: OwnedReadHalf,
    mut to: OwnedWriteHalf,
    pair: Pair,
    mut controls: watch::Receiver<LinkControls>,
) {
    let (taken, mut arriving) = mpsc::channel::<Piece>(PIECES_MAX);
    let orders = controls.clone();
    let take = async move {
        let mut buffer = vec![0; PIECE_BYTES];
        while let Ok(length @ 1..) = from.read(&mut buffer).await {
            let Some(bytes) = buffer.get(..length) else { return };
            let delay = orders.borrow().way(pair).delay;
            let at = Instant::now() + delay;
            if taken.send(Piece(bytes.to_vec(), at)).await.is_err() {
                return;
            }
        }
    };
    let forward = async move {
        while let Some(Piece(bytes, at)) = arriving.recv().await {
            tokio::time::sleep_until(at).await;
            if controls.wait_for(|orders| !orders.way(pair).cut).await.is_err() {
                return;
            }
            if to.write_all(&bytes).await.is_err() {
                return;
            }
            let rate = controls.borrow().way(pair).bytes_per_second;
            tokio::time::sleep(time_of(bytes.len(), rate)).await;
        }
        // Like data, the end of the stream (EOF) is not forwarded until the link is restored.
        if controls.wait_for(|orders| !orders.way(pair).cut).await.is_ok() {
            drop(to.shutdown().await);
        }
    };
    tokio::join!(take, forward);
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
