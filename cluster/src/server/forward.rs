//! Serves a follower's stream of forwarded writes.
//!
//! Invariant: each request frame holds a group of proposals and gets one response frame. That frame answers the
//! proposals in order.

use std::sync::Arc;

use bytes::Bytes;
use futures_util::future::{join_all, select};
use futures_util::{StreamExt as _, stream};
use hyper::body::Incoming;
use store::Engine;
use tally::ids::NodeId;
use tokio::sync::mpsc;

use crate::local::LocalNode;
use crate::propose::Proposals;
use crate::rpc::body::{Frames, PeerBody};
use crate::rpc::wire::{Kind, WireError, forward};
use crate::runtime;
use crate::settings::FRAMES_IN_FLIGHT_MAX;

/// Starts a task that serves the stream until either side ends it.
pub(super) fn serve<E: Engine>(
    node: Arc<LocalNode<E>>,
    proposals: Arc<Proposals<E>>,
    peer: NodeId,
    body: Incoming,
) -> PeerBody {
    let (responses, receiver) = mpsc::channel(FRAMES_IN_FLIGHT_MAX);
    runtime::spawn(async move {
        let groups = stream::unfold((Frames::new(body), node), move |(mut frames, node)| async move {
            let frame = frames.next().await.ok().flatten()?;
            // The peer may have been removed since it opened the stream.
            (!node.is_leader() || node.member(peer).is_some()).then_some((frame, (frames, node)))
        });
        let answered = groups.map(move |frame| answer(Arc::clone(&proposals), frame));
        let mut answered = answered.buffered(FRAMES_IN_FLIGHT_MAX).boxed();
        let serving = async {
            while let Some(response) = answered.next().await {
                match response {
                    Ok(response) => drop(responses.send(response).await),
                    Err(error) => {
                        return tracing::warn!(%error, "closing a stream of writes that cannot be decoded");
                    }
                }
            }
        };
        select(std::pin::pin!(serving), std::pin::pin!(responses.closed())).await;
    });
    PeerBody::Stream(receiver)
}

async fn answer<E: Engine>(proposals: Arc<Proposals<E>>, group: Bytes) -> Result<Bytes, WireError> {
    let frames = forward::decode_group(Kind::ForwardRequests, group)?;
    let requests: Vec<_> = frames.into_iter().map(forward::decode_request).collect::<Result<_, _>>()?;
    let results =
        requests.into_iter().map(|(principal, items)| proposals.propose_forwarded(principal, items));
    let responses: Vec<Bytes> = join_all(results).await.iter().map(forward::encode_response).collect();
    Ok(forward::encode_group(Kind::ForwardResponses, &responses))
}
