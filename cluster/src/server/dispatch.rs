//! Dispatches each peer request to the component that serves it.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use hyper::body::Incoming;
use store::Engine;
use tally::ids::NodeId;

use super::forward;
use super::raft::RaftHandlers;
use super::refusal::Refusal;
use super::snapshot::SnapshotReceiver;
use crate::attachments::Attachments;
use crate::disk::DiskMonitor;
use crate::equality::Equality;
use crate::fitness::Fitness;
use crate::local::LocalNode;
use crate::membership::Membership;
use crate::propose::Proposals;
use crate::read::Reads;
use crate::reports::Reports;
use crate::rpc::body::{PeerBody, collect};
use crate::rpc::route::Route;
use crate::rpc::wire;
use crate::rpc::wire::query::Hello;
use crate::runtime;
use crate::shared::SharedSecret;
use crate::space::DiskLevel;

const REQUEST_DEADLINE: Duration = Duration::from_secs(10);

pub(crate) struct Handlers<E: Engine> {
    pub(crate) raft: Arc<RaftHandlers<E>>,
    pub(crate) snapshots: SnapshotReceiver<E>,
    pub(crate) node: Arc<LocalNode<E>>,
    pub(crate) reads: Arc<Reads<E>>,
    pub(crate) proposals: Arc<Proposals<E>>,
    pub(crate) membership: Arc<Membership<E>>,
    pub(crate) equality: Arc<Equality<E>>,
    pub(crate) attachments: Arc<Attachments<E>>,
    pub(crate) disk: Arc<DiskMonitor<E>>,
    pub(crate) fitness: Arc<Fitness<E>>,
    pub(crate) secret: Arc<SharedSecret<E>>,
    pub(crate) reports: Arc<Reports<E>>,
}

impl<E: Engine> Handlers<E> {
    /// Decodes a request, calls the component that serves it, and encodes the result.
    pub(super) async fn dispatch(
        &self,
        route: Route,
        body: Incoming,
        peer: NodeId,
    ) -> Result<PeerBody, Refusal> {
        let response = match route {
            Route::Append => return Ok(self.raft.stream(body)),
            Route::ForwardStream => {
                return Ok(forward::serve(Arc::clone(&self.node), Arc::clone(&self.proposals), peer, body));
            }
            Route::Heartbeat => self.raft.heartbeat(read_frame(body).await?).await?,
            Route::Vote => self.raft.vote(read_frame(body).await?).await?,
            Route::PreVote => self.raft.pre_vote(read_frame(body).await?).await?,
            Route::Transfer => self.raft.take_over(read_frame(body).await?).await?,
            Route::Fenced => {
                let index = wire::query::FENCED.decode(read_frame(body).await?)?;
                wire::query::FENCED.encode(&self.raft.fenced_by_leader(index).await)
            }
            Route::Hello => {
                wire::query::HELLO_REQUEST.decode(read_frame(body).await?)?;
                wire::query::HELLO_RESPONSE.encode(&self.hello().await)
            }
            Route::ReadIndex => {
                wire::query::READ_INDEX_REQUEST.decode(read_frame(body).await?)?;
                wire::query::encode_read_index_response(self.reads.read_index_for_peer().await)
            }
            // A node of release 0.5.0 sends this until it has applied the raise to level 6.
            Route::Forward => {
                let (principal, items) = wire::forward::decode_request(read_frame(body).await?)?;
                wire::forward::encode_response(&self.proposals.propose_forwarded(principal, items).await)
            }
            Route::Change => self.change(read_frame(body).await?).await?,
            Route::Points => {
                wire::points::POINTS_REQUEST.decode(read_frame(body).await?)?;
                wire::points::POINTS_RESPONSE.encode(&self.equality.own_points())
            }
            Route::Sums => {
                let index = wire::points::SUMS_REQUEST.decode(read_frame(body).await?)?;
                wire::points::SUMS_RESPONSE.encode(&self.equality.own_sums(index))
            }
            Route::Secret => {
                wire::query::SECRET_REQUEST.decode(read_frame(body).await?)?;
                wire::query::SECRET_RESPONSE.encode(&self.secret.copy_for(peer))
            }
            Route::Report => {
                wire::query::REPORT_REQUEST.decode(read_frame(body).await?)?;
                wire::query::REPORT_RESPONSE.encode(&self.reports.own_for(peer).await)
            }
            Route::SnapshotOffer => {
                let manifest = wire::snapshot::OFFER.decode(read_frame(body).await?)?;
                let offsets = self.snapshots.offer(peer, manifest).await.map_err(Refusal::unavailable)?;
                wire::snapshot::STATE.encode(&offsets)
            }
            Route::SnapshotStream => return self.snapshots.stream(peer, body).map_err(Refusal::unavailable),
            Route::SnapshotFinish => {
                let (id, vote) = wire::snapshot::FINISH.decode(read_frame(body).await?)?;
                let response = self.snapshots.finish(peer, id, vote).await.map_err(Refusal::unavailable)?;
                wire::snapshot::RESPONSE.encode(&response)
            }
            Route::AttachmentHold => {
                let (at, names) = wire::attachments::HOLD_REQUEST.decode(read_frame(body).await?)?;
                wire::attachments::HOLD_RESPONSE
                    .encode(&self.attachments.hold_for_peer(at, names, peer).await?)
            }
            Route::AttachmentRead => {
                let part = wire::attachments::READ_REQUEST.decode(read_frame(body).await?)?;
                wire::attachments::READ_RESPONSE.encode(&self.attachments.read_for_peer(part).await?)
            }
            Route::AttachmentCheck => {
                let names = wire::attachments::CHECK_REQUEST.decode(read_frame(body).await?)?;
                wire::attachments::CHECK_RESPONSE.encode(&self.attachments.present(names).await?)
            }
            Route::AttachmentLacking => self.lacking(read_frame(body).await?).await?,
        };
        Ok(PeerBody::whole(response))
    }

    async fn change(&self, frame: Bytes) -> Result<Bytes, Refusal> {
        let result = self.membership.change_here(wire::change::decode_request(frame)?).await;
        Ok(wire::change::encode_response(&result))
    }

    async fn lacking(&self, frame: Bytes) -> Result<Bytes, Refusal> {
        let (index, live) = wire::attachments::LACKING_REQUEST.decode(frame)?;
        Ok(wire::attachments::LACKING_RESPONSE.encode(&self.attachments.lacking(index, &live).await?))
    }

    async fn hello(&self) -> Hello {
        if self.disk.pressure() >= DiskLevel::Scarce {
            // The peer may be checking whether the disk is still full, so measure again.
            self.disk.measure().await;
        }
        Hello {
            release: self.node.settings().release.clone(),
            levels: self.node.machine().levels(),
            edge: self.node.settings().edge,
            obstacles: self.fitness.bits(),
            pressure: self.disk.pressure(),
            applied: self.node.applied_index(),
            clock_ms: self.node.now().0,
        }
    }
}

pub(super) async fn read_frame(body: Incoming) -> Result<Bytes, Refusal> {
    let frame = runtime::timeout(REQUEST_DEADLINE, collect(body)).await.map_err(Refusal::bad)?;
    frame.map_err(|_| Refusal::bad("the request did not arrive whole"))
}
