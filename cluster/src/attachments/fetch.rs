//! Fetches attachments from peers.
//!
//! Invariant: concurrent callers share one fetch per attachment. Received bytes are stored only if their
//! SHA-256 matches the id.

use std::sync::Arc;
use std::time::Duration;

use futures_util::future::try_join_all;
use openraft::async_runtime::watch::WatchReceiver as _;
use store::Engine;
use tally::ids::{AttachmentId, NodeId, hex};
use tally::units;
use tokio::sync::watch;

use super::lane::{Lane, PartWindow};
use super::{AttachmentFailure, Attachments, blocking, increment, unavailable};
use crate::dial::Purpose;
use crate::member::{Member, MemberRole};
use crate::rpc::bulk::Trend;
use crate::rpc::connection::Link;
use crate::rpc::route::Route;
use crate::rpc::wire;
use crate::rpc::wire::attachments::{Part, PartResponse};
use crate::runtime::{self, Instant};
use crate::settings::{ATTACHMENT_BYTES_MAX, ATTACHMENT_PART_BYTES};
use crate::space::DiskLevel;
use crate::types::named_members;

const PART_DEADLINE: Duration = Duration::from_secs(5);
/// Timeout for a whole fetch, including queueing and all peers.
const FETCH_DEADLINE: Duration = Duration::from_mins(2);

/// Maximum number of running and queued fetches. The limit is high enough for a few peers to ask this node to store
/// attachments at the same time.
const PENDING_FETCHES_MAX: usize = 8_192;

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) enum Priority {
    /// A caller waits for the fetch.
    Foreground,
    /// No client waits for the fetch.
    Background,
}

impl<E: Engine> Attachments<E> {
    /// Fetches an attachment and waits for it. Asks the peer `first` before the others.
    pub(super) async fn fetch(
        self: &Arc<Self>,
        id: AttachmentId,
        first: Option<NodeId>,
        deadline: Instant,
    ) -> Result<(), AttachmentFailure> {
        self.await_fetch(id, first, Priority::Foreground, deadline).await.map(drop)
    }

    /// Returns the size of the attachment, so that the caller can limit its rate.
    pub(super) async fn fetch_in_background(
        self: &Arc<Self>,
        id: AttachmentId,
    ) -> Result<u64, AttachmentFailure> {
        let deadline = runtime::now() + FETCH_DEADLINE;
        self.await_fetch(id, None, Priority::Background, deadline).await
    }

    #[cfg(test)]
    pub(crate) fn is_fetching(&self) -> bool {
        !self.pending.lock().is_empty()
    }

    async fn await_fetch(
        self: &Arc<Self>,
        id: AttachmentId,
        first: Option<NodeId>,
        priority: Priority,
        deadline: Instant,
    ) -> Result<u64, AttachmentFailure> {
        let mut pending_fetch = self.join_or_start(id, first, priority)?;
        let result =
            async { pending_fetch.wait_for(Option::is_some).await.map(|result| result.clone()).ok() };
        let result = runtime::timeout(runtime::remaining(deadline), result).await;
        let result = result.map_err(|_| unavailable("the attachment did not arrive in time"))?;
        result.flatten().unwrap_or_else(|| Err(unavailable("the fetch ended without a result")))
    }

    fn join_or_start(
        self: &Arc<Self>,
        id: AttachmentId,
        first: Option<NodeId>,
        priority: Priority,
    ) -> Result<super::PendingFetch, AttachmentFailure> {
        if self.is_withdrawn(id) {
            return Err(AttachmentFailure::Unknown);
        }
        let mut pending = self.pending.lock();
        if let Some(pending_fetch) = pending.get(&id) {
            return Ok(pending_fetch.clone());
        }
        // A voter may fill more of its disk than an edge. The voter's copies provide durability, while the edge's
        // copies are only a cache.
        let limit = if self.node.settings().edge { DiskLevel::Plenty } else { DiskLevel::Scarce };
        if self.disk.pressure() > limit {
            return Err(unavailable("this node has too little disk space for the attachment"));
        }
        if pending.len() >= PENDING_FETCHES_MAX {
            return Err(unavailable("too many attachments are being fetched"));
        }
        let (sender, pending_fetch) = watch::channel(None);
        pending.insert(id, pending_fetch.clone());
        let attachments = Arc::clone(self);
        runtime::spawn(async move {
            let fetched =
                runtime::timeout(FETCH_DEADLINE, attachments.fetch_from_peers(id, first, priority)).await;
            let fetched = fetched.unwrap_or_else(|_| Err(unavailable("no peer sent it in time")));
            if fetched.is_ok() {
                increment(&attachments.fetched);
                attachments.backlog.lock().fetched(id);
            }
            attachments.pending.lock().remove(&id);
            sender.send_replace(Some(fetched));
        });
        Ok(pending_fetch)
    }

    async fn fetch_from_peers(
        &self,
        id: AttachmentId,
        first: Option<NodeId>,
        priority: Priority,
    ) -> Result<u64, AttachmentFailure> {
        let lane = match priority {
            Priority::Foreground => &self.foreground,
            Priority::Background => &self.background,
        };
        let _slot = lane.fetches.acquire().await.map_err(unavailable)?;
        let mut outcome = AttachmentFailure::Unknown;
        for peer in self.sources(first) {
            if self.node.should_stop() {
                return Err(unavailable("this node is stopping"));
            }
            match self.fetch_from(&peer, id, lane).await {
                Ok(size) => return Ok(size),
                Err(AttachmentFailure::Unknown) => {}
                Err(AttachmentFailure::Storage(text)) => return Err(AttachmentFailure::Storage(text)),
                Err(error) => {
                    if self.node.reminders().due((peer.id, "fetch")) {
                        tracing::warn!(%error, peer = peer.id.0, attachment = hex(&id.0), "an attachment was not fetched");
                    }
                    outcome = unavailable(error);
                }
            }
        }
        Err(outcome)
    }

    /// The peers to ask, in order: `first`, then the other members. Edge (read-only) nodes are left out.
    pub(super) fn sources(&self, first: Option<NodeId>) -> Vec<Member> {
        let metrics = self.node.watch_server_metrics();
        let metrics = metrics.borrow_watched();
        let mut sources = named_members(metrics.membership_config.membership());
        sources.retain(|member| member.id != self.node.id() && member.role != MemberRole::Edge);
        // Sort order: the peer given as `first`, then connected peers, then the rest.
        sources.sort_by_key(|member| (Some(member.id) != first, !self.node.peers().is_connected(member.id)));
        sources
    }

    /// The first part gives the size. While the link is quick, the others are requested together, as far as the window
    /// allows. A fetch keeps one place to its end, so that fetches on a slow link finish in order.
    async fn fetch_from(
        &self,
        peer: &Member,
        id: AttachmentId,
        lane: &Lane,
    ) -> Result<u64, AttachmentFailure> {
        let link = self.node.peers().link(peer, Purpose::Bulk);
        let window = lane.window(peer.id);
        let _own_place = window.enter().await.ok_or_else(|| unavailable("this node is stopping"))?;
        let mut parts = vec![read_part(&link, &window, id, 0).await?];
        let size = parts[0].response.size;
        let mut offsets = (0..size).step_by(ATTACHMENT_PART_BYTES).skip(1).peekable();
        let mut further_places = Vec::new();
        let mut writer = self.on_disk(|files| files.begin(ATTACHMENT_BYTES_MAX)).await?;
        loop {
            let is_quick = parts.iter().all(|part| part.trend == Trend::Grow);
            let last = offsets.peek().is_none();
            let writing = lane.writes.acquire().await.map_err(unavailable)?;
            let at = self.storing_time();
            let step = blocking(move || {
                parts.iter().try_for_each(|part| writer.write(&part.response.bytes))?;
                if last {
                    return writer.finish_as(Some(id), &parts[0].response.about, at).map(|_| None);
                }
                Ok(Some(writer))
            });
            let Some(unfinished) = step.await? else { return Ok(size) };
            writer = unfinished;
            drop(writing);
            further_places.clear();
            if self.node.should_stop() {
                return Err(unavailable("this node is stopping"));
            }
            // Waiting for a further place could deadlock with another fetch.
            let wanted = offsets.clone().skip(1).take_while(|_| is_quick);
            further_places.extend(wanted.map_while(|_| window.try_enter()));
            let batch: Vec<u64> = offsets.by_ref().take(1 + further_places.len()).collect();
            parts =
                try_join_all(batch.into_iter().map(|offset| read_part(&link, &window, id, offset))).await?;
        }
    }
}

/// A part that is not written yet.
struct ReceivedPart {
    response: PartResponse,
    trend: Trend,
}

async fn read_part(
    link: &Link,
    window: &PartWindow,
    id: AttachmentId,
    offset: u64,
) -> Result<ReceivedPart, AttachmentFailure> {
    let length = u32::try_from(ATTACHMENT_PART_BYTES).unwrap_or(u32::MAX);
    let request = wire::attachments::READ_REQUEST.encode(&Part { id, offset, length });
    let asked_at = runtime::now();
    // A failed fetch cancels its other requests, which says nothing about the connection.
    let answer = link.ask(Route::AttachmentRead, request, PART_DEADLINE).await;
    let answer = answer.inspect_err(|_| window.shrink()).map_err(unavailable)?;
    let found = wire::attachments::READ_RESPONSE.decode(answer).map_err(unavailable)?;
    let response = found.ok_or(AttachmentFailure::Unknown)?;
    let expected = response.size.saturating_sub(offset).min(length.into());
    if response.size > ATTACHMENT_BYTES_MAX || units::to_u64(response.bytes.len()) != expected {
        return Err(unavailable("the peer's attachment has a wrong size"));
    }
    let trend = window.adapt(response.bytes.len(), runtime::since(asked_at));
    Ok(ReceivedPart { response, trend })
}
