//! Connects the nodes of a test through in-memory pipes.

use std::collections::BTreeMap;
use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use futures_util::FutureExt as _;
use futures_util::future::BoxFuture;
use parking_lot::Mutex;
use store::Engine;
use tally::ids::NodeId;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _, DuplexStream, ReadHalf, WriteHalf, split};

use crate::{BoxedIo, Cluster, Dial, PeerIdentity, Purpose, runtime};

/// The running nodes and the network between them.
pub(super) struct Hub<E: Engine> {
    pub(super) running: Mutex<BTreeMap<NodeId, Cluster<E>>>,
    /// Whether new connections for log entries are refused. Votes and heartbeats are still delivered.
    pub(super) no_appends: AtomicBool,
    /// Whether only new connections for snapshots and attachments are accepted.
    pub(super) only_bulk: AtomicBool,
    /// One-way network delay.
    pub(super) delay: Mutex<Duration>,
    /// One-way network delay for snapshots and attachments only.
    pub(super) bulk_delay: Mutex<Duration>,
}

impl<E: Engine> Hub<E> {
    pub(super) fn new() -> Arc<Self> {
        Arc::new(Self {
            running: Mutex::new(BTreeMap::new()),
            no_appends: AtomicBool::default(),
            only_bulk: AtomicBool::default(),
            delay: Mutex::default(),
            bulk_delay: Mutex::default(),
        })
    }

    pub(super) fn find(&self, id: NodeId) -> Option<Cluster<E>> {
        self.running.lock().get(&id).cloned()
    }
}

/// Dials in-memory pipes to the nodes registered in the hub.
pub(super) struct Pipes<E: Engine> {
    pub(super) hub: Arc<Hub<E>>,
    pub(super) from: PeerIdentity,
}

impl<E: Engine> Dial for Pipes<E> {
    fn dial(
        &self,
        peer: NodeId,
        _address: &str,
        purpose: Purpose,
    ) -> BoxFuture<'static, io::Result<BoxedIo>> {
        let found = self.hub.find(peer);
        let no_appends = purpose == Purpose::Append && self.hub.no_appends.load(Ordering::Relaxed);
        let only_bulk = purpose != Purpose::Bulk && self.hub.only_bulk.load(Ordering::Relaxed);
        let from = self.from;
        let mut delay = *self.hub.delay.lock();
        if purpose == Purpose::Bulk {
            delay += *self.hub.bulk_delay.lock();
        }
        async move {
            let cluster =
                found.filter(|_| !no_appends && !only_bulk).ok_or(io::ErrorKind::ConnectionRefused)?;
            let (ours, mut theirs) = tokio::io::duplex(PIPE_BYTES);
            if !delay.is_zero() {
                let (near, far) = tokio::io::duplex(PIPE_BYTES);
                runtime::spawn(relay_with_delay(theirs, near, delay));
                theirs = far;
            }
            runtime::spawn(cluster.serve_peer(Box::new(theirs), from));
            let io: BoxedIo = Box::new(ours);
            Ok(io)
        }
        .boxed()
    }
}

const PIPE_BYTES: usize = 256 * 1024;

async fn relay_with_delay(one: DuplexStream, other: DuplexStream, delay: Duration) {
    let (from_one, to_one) = split(one);
    let (from_other, to_other) = split(other);
    futures_util::future::join(
        relay_one_way(from_one, to_other, delay),
        relay_one_way(from_other, to_one, delay),
    )
    .await;
}

async fn relay_one_way(mut from: ReadHalf<DuplexStream>, mut to: WriteHalf<DuplexStream>, delay: Duration) {
    let (sender, mut parts) = tokio::sync::mpsc::unbounded_channel();
    let reading = async move {
        let mut buffer = vec![0; PIPE_BYTES];
        while let Ok(count @ 1..) = from.read(&mut buffer).await {
            sender.send((runtime::now() + delay, buffer[..count].to_vec())).unwrap();
        }
    };
    let writing = async move {
        while let Some((due, part)) = parts.recv().await {
            runtime::sleep(runtime::remaining(due)).await;
            if to.write_all(&part).await.is_err() {
                break;
            }
        }
        to.shutdown().await.ok();
        // Discard further data until the sending side closes.
        while parts.recv().await.is_some() {}
    };
    futures_util::future::join(reading, writing).await;
}
