//! Opens connections to peers: TLS in a real node, in-memory pipes in tests and simulation.
//!
//! Invariant: a stream from [`Dial`] is connected to the requested peer. The peer's certificate was verified for this
//! cluster and for the requested node id.

use std::io;

use futures_util::future::BoxFuture;
use tally::ids::NodeId;
use tokio::io::{AsyncRead, AsyncWrite};

/// A class of peer traffic. Each class has its own connection, which avoids head-of-line blocking.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub enum Purpose {
    /// Votes, heartbeats, leadership transfers and reads.
    Control,
    /// Log entries.
    Append,
    /// Items forwarded to the leader.
    Forward,
    /// Snapshots and attachments.
    Bulk,
}

pub trait PeerIo: AsyncRead + AsyncWrite + Send + Unpin + 'static {}

impl<T: AsyncRead + AsyncWrite + Send + Unpin + 'static> PeerIo for T {}

pub type BoxedIo = Box<dyn PeerIo>;

pub trait Dial: Send + Sync + 'static {
    /// Opens a connection to a peer. The caller times out after two seconds.
    fn dial(&self, peer: NodeId, address: &str, purpose: Purpose) -> BoxFuture<'static, io::Result<BoxedIo>>;
}

/// The identity of an accepted connection, from the peer's verified certificate.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct PeerIdentity {
    pub cluster: [u8; 16],
    pub node: NodeId,
    pub edge: bool,
}
