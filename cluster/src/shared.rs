//! A small secret that the nodes share outside the log, so that no snapshot, backup or edge holds it.
//!
//! Each node offers its own copy, and reads those of its peers. The bytes are opaque here: the caller decides which
//! copy is the newest. Invariant: only members that are no edges can read a copy.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::join_all;
use parking_lot::Mutex;
use store::Engine;
use tally::ids::NodeId;

use crate::dial::Purpose;
use crate::local::LocalNode;
use crate::member::{Member, MemberRole};
use crate::rpc::route::Route;
use crate::rpc::wire::query::{SECRET_REQUEST, SECRET_RESPONSE};

const DEADLINE: Duration = Duration::from_secs(1);

pub(crate) struct SharedSecret<E: Engine> {
    node: Arc<LocalNode<E>>,
    own: Mutex<Option<Bytes>>,
}

impl<E: Engine> SharedSecret<E> {
    pub(crate) fn new(node: Arc<LocalNode<E>>) -> Self {
        Self { node, own: Mutex::default() }
    }

    pub(crate) fn offer(&self, copy: Bytes) {
        *self.own.lock() = Some(copy);
    }

    /// This node's copy, if the peer may read it. A removed node may not, although its certificate is still valid.
    pub(crate) fn copy_for(&self, peer: NodeId) -> Option<Bytes> {
        self.node.member(peer).filter(|member| member.role != MemberRole::Edge)?;
        self.own.lock().clone()
    }

    /// The copies of the peers that answer in time and offer one.
    pub(crate) async fn copies_of_peers(&self) -> Vec<Bytes> {
        let read = async |member: &Member| {
            let link = self.node.peers().link(member, Purpose::Control);
            let frame = link.call(Route::Secret, SECRET_REQUEST.encode(&()), DEADLINE).await.ok()?;
            SECRET_RESPONSE.decode(frame).ok()?
        };
        let mut peers = self.node.members();
        peers.retain(|member| member.id != self.node.id() && member.role != MemberRole::Edge);
        let reads: Vec<_> = peers.iter().map(read).collect();
        join_all(reads).await.into_iter().flatten().collect()
    }
}
