//! Fetches attachments from peers.
//!
//! Invariant: concurrent callers share one fetch (a "flight") per attachment. Received bytes are stored only if their
//! SHA-256 matches the id.

use std::sync::Arc;
use std::time::Duration;

use openraft::async_runtime::watch::WatchReceiver as _;
use openraft::type_config::TypeConfigExt as _;
use store::Engine;
use tally::ids::{AttachmentId, NodeId, hex};
use tally::units;
use tokio::sync::watch;

use super::{Attachments, BlobError, add, pace};
use crate::dial::Purpose;
use crate::member::{Member, MemberRole};
use crate::rpc::route::Route;
use crate::rpc::wire;
use crate::rpc::wire::blobs::{Part, PartResponse};
use crate::runtime::{self, Instant};
use crate::settings::{ATTACHMENT_BYTES_MAX, ATTACHMENT_PART_BYTES};
use crate::space::DiskLevel;
use crate::types::{TypeConfig, members};

/// Timeout for reading one part from a peer.
const PART_DEADLINE: Duration = Duration::from_secs(5);
/// Timeout for a whole fetch, including queueing and all peers.
const FLIGHT_DEADLINE: Duration = Duration::from_mins(2);

/// Most running and queued fetches. Covers the concurrent requests of a few peers.
const FLIGHTS_MAX: usize = 8_192;

/// The priority of a fetch.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) enum Urgency {
    /// A caller waits for it.
    Awaited,
    /// No caller waits for it. It is rate limited.
    Background,
}

impl<E: Engine> Attachments<E> {
    /// Fetches an attachment and waits for it. Asks the peer `first` before the others.
    pub(super) async fn fetch(
        self: &Arc<Self>,
        id: AttachmentId,
        first: Option<NodeId>,
        deadline: Instant,
    ) -> Result<(), BlobError> {
        self.await_flight(id, first, Urgency::Awaited, deadline).await
    }

    /// Fetches an attachment at the background rate.
    pub(super) async fn fetch_in_background(self: &Arc<Self>, id: AttachmentId) -> Result<(), BlobError> {
        let deadline = runtime::after(runtime::now(), FLIGHT_DEADLINE);
        self.await_flight(id, None, Urgency::Background, deadline).await
    }

    async fn await_flight(
        self: &Arc<Self>,
        id: AttachmentId,
        first: Option<NodeId>,
        urgency: Urgency,
        deadline: Instant,
    ) -> Result<(), BlobError> {
        let mut flight = self.board(id, first, urgency)?;
        let landed = async { flight.wait_for(Option::is_some).await.map(|landed| landed.clone()).ok() };
        let landed = match runtime::timeout(runtime::remaining(deadline), landed).await {
            Ok(landed) => landed.flatten(),
            Err(_) => Some(Err(BlobError::Unavailable("the attachment did not arrive in time".into()))),
        };
        landed.unwrap_or_else(|| Err(BlobError::Unavailable("the fetch ended without a result".into())))
    }

    /// Joins the running fetch of an attachment, or starts one.
    fn board(
        self: &Arc<Self>,
        id: AttachmentId,
        first: Option<NodeId>,
        urgency: Urgency,
    ) -> Result<super::Flight, BlobError> {
        let mut flights = self.flights();
        if let Some(flight) = flights.get(&id) {
            return Ok(flight.clone());
        }
        // An edge stores attachments only as a cache. A voter stores them for durability, so it may use more of its
        // disk.
        let room = if self.node.settings().edge { DiskLevel::Plenty } else { DiskLevel::Scarce };
        if self.disk.room() > room {
            return Err(BlobError::Unavailable(
                "this node has too little disk space for the attachment".into(),
            ));
        }
        if flights.len() >= FLIGHTS_MAX {
            return Err(BlobError::Unavailable("too many attachments are being fetched".into()));
        }
        let (sender, flight) = watch::channel(None);
        flights.insert(id, flight.clone());
        let attachments = Arc::clone(self);
        runtime::spawn(async move {
            let fetched = runtime::timeout(FLIGHT_DEADLINE, attachments.fly(id, first, urgency)).await;
            let fetched =
                fetched.unwrap_or_else(|_| Err(BlobError::Unavailable("no peer sent it in time".into())));
            if fetched.is_ok() {
                add(&attachments.fetched);
                attachments.missing().remove(&id);
            }
            attachments.flights().remove(&id);
            sender.send_replace(Some(fetched));
        });
        Ok(flight)
    }

    async fn fly(&self, id: AttachmentId, first: Option<NodeId>, urgency: Urgency) -> Result<(), BlobError> {
        let turns = match urgency {
            Urgency::Awaited => &self.fetches,
            Urgency::Background => &self.pulls,
        };
        let _turn = turns.acquire().await.map_err(|error| BlobError::Unavailable(error.to_string()))?;
        let mut outcome = BlobError::Unknown;
        for peer in self.sources(first) {
            if self.node.is_over() {
                return Err(BlobError::Unavailable("this node is stopping".into()));
            }
            match self.fetch_from(&peer, id, urgency).await {
                Ok(()) => return Ok(()),
                Err(BlobError::Unknown) => {}
                Err(BlobError::Storage(text)) => return Err(BlobError::Storage(text)),
                Err(error) => {
                    if self.node.reminders().due((peer.id, "fetch")) {
                        tracing::warn!(%error, peer = peer.id.0, attachment = hex(&id.0), "an attachment was not fetched");
                    }
                    outcome = BlobError::Unavailable(error.to_string());
                }
            }
        }
        Err(outcome)
    }

    /// The peers to ask, in order: `first`, then all other members except edges.
    pub(super) fn sources(&self, first: Option<NodeId>) -> Vec<Member> {
        let metrics = self.node.watch_server_metrics();
        let metrics = metrics.borrow_watched();
        let known = members(metrics.membership_config.membership());
        let myself = self.node.id().0;
        let keeps = |(id, member): &(u64, Member)| *id != myself && member.role != MemberRole::Edge;
        let mut sources: Vec<Member> =
            known.into_iter().filter(keeps).map(|(id, member)| Member { id: NodeId(id), ..member }).collect();
        // `first` comes first, then connected peers, then the rest.
        sources.sort_by_key(|member| (Some(member.id) != first, !self.node.peers().is_connected(member.id)));
        sources
    }

    async fn fetch_from(&self, peer: &Member, id: AttachmentId, urgency: Urgency) -> Result<(), BlobError> {
        let link = self.node.peers().link(peer, Purpose::Bulk);
        let mut writer = self.on_disk(|blobs| blobs.begin(ATTACHMENT_BYTES_MAX)).await?;
        let broken = |error: &dyn std::fmt::Display| BlobError::Unavailable(error.to_string());
        let mut offset = 0_u64;
        loop {
            let length = u32::try_from(ATTACHMENT_PART_BYTES).unwrap_or(u32::MAX);
            let request = wire::blobs::encode_read_request(&Part { id, offset, length });
            let answer = link.call(Route::BlobRead, request, PART_DEADLINE).await;
            let answer = answer.map_err(|error| broken(&error))?;
            let found = wire::blobs::decode_read_response(answer).map_err(|error| broken(&error))?;
            let PartResponse { size, about, bytes } = found.ok_or(BlobError::Unknown)?;
            let length = units::to_u64(bytes.len());
            offset = offset.saturating_add(length);
            if length == 0 && offset < size {
                return Err(BlobError::Unavailable("the peer's attachment ends early".into()));
            }
            let last = offset >= size;
            let at = self.storing_time();
            let step = TypeConfig::spawn_blocking(move || {
                writer.write(&bytes)?;
                if last {
                    return writer.finish_as(Some(id), &about, at).map(|_| None);
                }
                Ok::<_, store::StoreError>(Some(writer))
            });
            let step = step.await.map_err(|error| BlobError::Storage(error.to_string()))??;
            match step {
                None => return Ok(()),
                Some(going_on) => writer = going_on,
            }
            if self.node.is_over() {
                return Err(BlobError::Unavailable("this node is stopping".into()));
            }
            if urgency == Urgency::Background {
                runtime::sleep(pace(length, self.node.settings().attachment_pace.pull_bytes_per_s)).await;
            }
        }
    }
}
