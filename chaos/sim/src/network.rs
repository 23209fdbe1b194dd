//! The simulated network: listeners and connections over the simulated links.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::sync::{Arc, Weak};

use chaos_checkers::rng::Rng;
use cluster::{BoxedIo, Dial, PeerIdentity, Purpose};
use futures_util::FutureExt as _;
use futures_util::future::BoxFuture;
use parking_lot::Mutex;
use tally::ids::NodeId;

use super::links::Links;
use super::moment::{now_ms, sleep_ms};
use super::stream::{Connection, Stream, connect};
use super::trace::Trace;

/// Interval between SYN retransmissions.
const CONNECT_AGAIN_MS: u64 = 1_000;

/// A node's callback for incoming connections.
pub(super) type Accept = Arc<dyn Fn(Stream, PeerIdentity) + Send + Sync>;

#[derive(Default)]
struct Sockets {
    accepting: BTreeMap<u64, Accept>,
    connections: Vec<Weak<Mutex<Connection>>>,
}

/// The links and connections of a run. Clones share them.
#[derive(Clone)]
pub(super) struct Network {
    sockets: Arc<Mutex<Sockets>>,
    pub(super) links: Links,
}

impl Network {
    pub(super) fn new(rng: Rng, trace: Trace) -> Self {
        Self { sockets: Arc::default(), links: Links::new(rng, trace) }
    }

    pub(super) fn heal(&self, cuts: &BTreeSet<(u64, u64)>) {
        self.links.heal(cuts);
        self.reopen();
    }

    pub(super) fn heal_all(&self) {
        self.links.heal_all();
        self.reopen();
    }

    pub(super) fn reset_all(&self) {
        for connection in self.connections() {
            connection.lock().break_both();
        }
    }

    /// Lets a node accept connections.
    pub(super) fn open(&self, node: u64, accept: Accept) {
        self.links.power_on(node);
        self.sockets.lock().accepting.insert(node, accept);
        self.reopen();
    }

    /// Closes a dead node's connections. If `silently` is set, the peers get no TCP reset, as after a power loss.
    pub(super) fn close(&self, node: u64, silently: bool) {
        self.sockets.lock().accepting.remove(&node);
        for connection in self.connections() {
            connection.lock().lose(node, silently, &self.links);
        }
        if silently {
            self.links.power_off(node);
        }
    }

    fn reopen(&self) {
        for connection in self.connections() {
            connection.lock().reopen(&self.links);
        }
    }

    fn connections(&self) -> Vec<Arc<Mutex<Connection>>> {
        let mut sockets = self.sockets.lock();
        sockets.connections.retain(|connection| connection.strong_count() > 0);
        sockets.connections.iter().filter_map(Weak::upgrade).collect()
    }

    pub(super) fn dialer(&self, from: PeerIdentity) -> Arc<dyn Dial> {
        Arc::new(Dialer { network: self.clone(), from })
    }

    async fn dial(self, from: PeerIdentity, to: u64) -> io::Result<BoxedIo> {
        let here = from.node.0;
        loop {
            match (self.links.due_ms(here, to), self.links.due_ms(to, here)) {
                (Some(there_ms), Some(back_ms)) => {
                    sleep_ms(there_ms.max(back_ms) + self.links.distance_ms(to, here) - now_ms()).await;
                    break;
                }
                _ => sleep_ms(CONNECT_AGAIN_MS).await,
            }
        }
        let accept = self.sockets.lock().accepting.get(&to).cloned();
        let accept = accept.ok_or(io::ErrorKind::ConnectionRefused)?;
        let (ours, theirs, shared) = connect(here, to, &self.links);
        self.sockets.lock().connections.push(Arc::downgrade(&shared));
        accept(theirs, from);
        let ours: BoxedIo = Box::new(ours);
        Ok(ours)
    }
}

struct Dialer {
    network: Network,
    from: PeerIdentity,
}

impl Dial for Dialer {
    fn dial(
        &self,
        peer: NodeId,
        _address: &str,
        _purpose: Purpose,
    ) -> BoxFuture<'static, io::Result<BoxedIo>> {
        self.network.clone().dial(self.from, peer.0).boxed()
    }
}
