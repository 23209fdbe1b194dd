//! Asks the peers how ready they are, and passes their questions to this node.
//!
//! The reports are opaque here. Invariant: only members that are no edges get one.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::join_all;
use store::Engine;
use tally::ids::NodeId;
use tokio::sync::{Mutex, mpsc, oneshot};

use crate::dial::Purpose;
use crate::local::LocalNode;
use crate::member::{Member, MemberRole};
use crate::rpc::route::Route;
use crate::rpc::wire::query::{REPORT_REQUEST, REPORT_RESPONSE};
use crate::runtime;

/// A node waits up to three seconds for its virus scanner.
const DEADLINE: Duration = Duration::from_secs(4);
/// A further request gets no report.
const WAITING_MAX: usize = 8;

/// Takes the report that a peer has asked for.
pub type ReportRequest = oneshot::Sender<Bytes>;

pub(crate) struct Reports<E: Engine> {
    node: Arc<LocalNode<E>>,
    sender: mpsc::Sender<ReportRequest>,
    receiver: Mutex<mpsc::Receiver<ReportRequest>>,
}

impl<E: Engine> Reports<E> {
    pub(crate) fn new(node: Arc<LocalNode<E>>) -> Self {
        let (sender, receiver) = mpsc::channel(WAITING_MAX);
        Self { node, sender, receiver: Mutex::new(receiver) }
    }

    /// Waits for requests, and returns all that have arrived.
    pub(crate) async fn requests(&self) -> Vec<ReportRequest> {
        let mut requests = Vec::new();
        self.receiver.lock().await.recv_many(&mut requests, WAITING_MAX).await;
        requests
    }

    /// This node's report, if the peer may read it and it is written in time.
    pub(crate) async fn own_for(&self, peer: NodeId) -> Option<Bytes> {
        self.node.member(peer).filter(|member| member.role != MemberRole::Edge)?;
        let (request, report) = oneshot::channel();
        self.sender.try_send(request).ok()?;
        runtime::timeout(DEADLINE, report).await.ok()?.ok()
    }

    /// The reports of the peers that answer in time.
    pub(crate) async fn of_peers(&self) -> Vec<Bytes> {
        let read = async |member: &Member| {
            let link = self.node.peers().link(member, Purpose::Control);
            let frame = link.call(Route::Report, REPORT_REQUEST.encode(&()), DEADLINE).await.ok()?;
            REPORT_RESPONSE.decode(frame).ok()?
        };
        let mut peers = self.node.members();
        peers.retain(|member| member.id != self.node.id());
        let reads: Vec<_> = peers.iter().map(read).collect();
        join_all(reads).await.into_iter().flatten().collect()
    }
}
