//! Sends a snapshot in three steps: offer the manifest, send the missing chunks, finish.
//!
//! Invariant: the receiver reports what it already has, so a broken transfer resumes. The sender continues even after
//! it loses leadership. The next leader's snapshot has different files, so a transfer from that leader would start from
//! zero.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::{Either, select};
use openraft::raft::SnapshotResponse;
use openraft::type_config::TypeConfigExt as _;
use store::{Engine, SnapshotHandle};
use tally::units;
use tokio::sync::oneshot;

use super::chunks::{CHUNK_DEADLINE, ChunkSender};
use super::connection::{Link, PeerError};
use super::hello;
use super::route::Route;
use super::transfers::Transfer;
use super::wire;
use super::wire::snapshot::Chunk;
use crate::runtime;
use crate::types::{RaftVote, TypeConfig};

/// Timeout for the receiver to verify and install the snapshot.
const FINISH_DEADLINE: Duration = Duration::from_mins(10);

/// A broken transfer is retried at most this many times in a row without progress.
const RETRIES_MAX: u32 = 10;
const RETRY_PAUSE: Duration = Duration::from_millis(250);
/// How often a former leader checks whether the receiver still needs the snapshot that is being sent.
const NEED_INTERVAL: Duration = Duration::from_secs(5);

type Response = SnapshotResponse<TypeConfig>;

/// The receiver's refusal while another node is sending it a snapshot. Senders recognise this refusal by its exact
/// text.
pub(crate) const OTHER_SENDER: &str = "another node is sending a snapshot";

/// Sends a snapshot until it is installed. If this future is dropped, the transfer continues while `may_continue`
/// returns true.
pub(crate) async fn send<E: Engine>(
    link: Arc<Link>,
    transfer: Transfer,
    vote: RaftVote,
    handle: SnapshotHandle<E>,
    may_continue: impl Fn() -> bool + Send + Sync + 'static,
) -> Result<Response, PeerError> {
    let (sender, receiver) = oneshot::channel();
    runtime::spawn(async move {
        let stopped = transfer.node_stopped();
        let result = {
            let is_needed = || !sender.is_closed() || may_continue();
            let sending = std::pin::pin!(send_with_retries(&link, transfer, vote, &handle, &is_needed));
            let is_needless = async {
                while !(sender.is_closed() && has_state_of(&link, &handle).await) {
                    runtime::sleep(NEED_INTERVAL).await;
                }
            };
            match select(sending, select(std::pin::pin!(stopped), std::pin::pin!(is_needless))).await {
                Either::Left((result, _)) => result,
                Either::Right(_) => return,
            }
        };
        if let Err(Err(error)) = sender.send(result) {
            let peer = link.peer().id.0;
            tracing::info!(peer, %error, "a snapshot transfer failed; the leader starts another if needed");
        }
    });
    receiver.await.unwrap_or_else(|_| Err(PeerError::Unreachable("this node is stopping".into())))
}

/// Whether the receiver's applied index has already reached the snapshot's index. This can happen if a later leader has
/// sent the receiver the log entries.
async fn has_state_of<E: Engine>(link: &Link, handle: &SnapshotHandle<E>) -> bool {
    let index = handle.manifest().meta.applied.map_or(0, |id| id.index);
    hello::request(link).await.is_ok_and(|hello| hello.applied >= index)
}

/// Sends a snapshot, and retries if the transfer breaks. openraft's own retries are not enough: they stop when this
/// node loses leadership, and an outage that breaks the connection often costs it the leadership too.
async fn send_with_retries<E: Engine>(
    link: &Link,
    mut transfer: Transfer,
    vote: RaftVote,
    handle: &SnapshotHandle<E>,
    is_needed: &(impl Fn() -> bool + Sync),
) -> Result<Response, PeerError> {
    let mut retries_left = 0;
    loop {
        let before = transfer.bytes();
        let error = match send_files(link, &mut transfer, vote, handle, is_needed).await {
            Ok(response) => {
                transfer.finish();
                return Ok(response);
            }
            Err(error) => error,
        };
        if transfer.bytes() > before {
            retries_left = RETRIES_MAX;
        }
        if retries_left == 0 || !is_needed() || matches!(error, PeerError::Refused(_)) {
            return Err(error);
        }
        retries_left -= 1;
        runtime::sleep(RETRY_PAUSE).await;
    }
}

async fn send_files<E: Engine>(
    link: &Link,
    transfer: &mut Transfer,
    vote: RaftVote,
    handle: &SnapshotHandle<E>,
    is_needed: &(impl Fn() -> bool + Sync),
) -> Result<Response, PeerError> {
    let check = || if is_needed() { Ok(()) } else { Err(PeerError::Unreachable("cancelled".into())) };
    let manifest = handle.manifest().clone();
    let asked_at = runtime::now();
    hello::request(link).await?;
    let round_trip = runtime::since(asked_at);
    let offer = wire::snapshot::OFFER.encode(&manifest.encode());
    let state = link.call(Route::SnapshotOffer, offer, CHUNK_DEADLINE).await?;
    let offsets = wire::snapshot::STATE.decode(state).map_err(PeerError::broken)?;
    if offsets.len() != manifest.files.len() {
        return Err(PeerError::Broken("the receiver reports a different number of files".into()));
    }
    let left_bytes = offsets.iter().fold(manifest.size(), |left, present| left.saturating_sub(*present));
    let mut chunks = ChunkSender::open(link, transfer, round_trip, left_bytes).await?;
    for ((position, file), from) in (0_u32..).zip(&manifest.files).zip(offsets) {
        let mut offset = from;
        while offset < file.size {
            check()?;
            let bytes = read(handle, &file.name, offset, chunks.chunk_bytes()).await?;
            if bytes.is_empty() {
                return Err(PeerError::Broken(format!("{} ends early", file.name)));
            }
            let chunk = Chunk { snapshot: manifest.id.clone(), file: position, offset, bytes };
            chunks.send(&chunk).await?;
            offset += units::to_u64(chunk.bytes.len());
        }
    }
    chunks.finish().await?;
    check()?;
    let finish = wire::snapshot::FINISH.encode(&(manifest.id.clone(), vote));
    let response = link.call(Route::SnapshotFinish, finish, FINISH_DEADLINE).await?;
    wire::snapshot::RESPONSE.decode(response).map_err(PeerError::broken)
}

async fn read<E: Engine>(
    handle: &SnapshotHandle<E>,
    file: &str,
    offset: u64,
    bytes: usize,
) -> Result<Bytes, PeerError> {
    let handle = handle.clone();
    let file = file.to_owned();
    let read = TypeConfig::spawn_blocking(move || handle.read(&file, offset, bytes)).await;
    read.map_err(PeerError::broken)?.map_err(PeerError::broken)
}
