//! The simulated network: reachability and latency between nodes.
//!
//! Invariant: a cut direction carries nothing, and everything else arrives. TCP retransmits lost segments, so loss
//! appears as delay.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::sync::{Arc, Weak};

use cluster::{BoxedIo, Dial, PeerIdentity, Purpose};
use futures_util::FutureExt as _;
use futures_util::future::BoxFuture;
use parking_lot::Mutex;
use tally::ids::NodeId;

use super::moment::{now_ms, sleep_ms};
use super::stream::{Connection, Stream, connect};
use super::trace::Trace;
use crate::chance::Chance;

/// Interval between SYN retransmissions.
const CONNECT_AGAIN_MS: u64 = 1_000;
/// A lost segment is sent again after this and up to twice as long.
const RETRANSMIT_MS: u64 = 200;

/// A node's callback for incoming connections.
pub(super) type Accept = Arc<dyn Fn(Stream, PeerIdentity) + Send + Sync>;

#[derive(Default)]
struct Ways {
    cut: BTreeMap<(u64, u64), u32>,
    down: BTreeSet<u64>,
    accepting: BTreeMap<u64, Accept>,
    connections: Vec<Weak<Mutex<Connection>>>,
    /// When each node last received data.
    heard_ms: BTreeMap<u64, u64>,
    latency_ms: u64,
    loss_percent: u64,
    chance: Option<Chance>,
}

/// The links and connections of a run. Clones share them.
#[derive(Clone)]
pub(super) struct Network {
    ways: Arc<Mutex<Ways>>,
    pub(super) trace: Trace,
}

impl Network {
    pub(super) fn new(chance: Chance, trace: Trace) -> Self {
        let ways = Ways { chance: Some(chance), latency_ms: 1, ..Ways::default() };
        Self { ways: Arc::new(Mutex::new(ways)), trace }
    }

    fn draw<T>(&self, draw: impl FnOnce(&mut Ways, &mut Chance) -> T) -> T {
        let mut ways = self.ways.lock();
        let mut chance = ways.chance.take().unwrap_or_else(|| Chance::new(0));
        let drawn = draw(&mut ways, &mut chance);
        ways.chance = Some(chance);
        drawn
    }

    /// Sets the maximum normal latency and the percentage of lost segments.
    pub(super) fn set_quality(&self, latency_ms: u64, loss_percent: u64) {
        let mut ways = self.ways.lock();
        (ways.latency_ms, ways.loss_percent) = (latency_ms.max(1), loss_percent);
    }

    /// The arrival time of data sent now; `None` if the link is cut.
    pub(super) fn due_ms(&self, from: u64, to: u64) -> Option<u64> {
        if self.is_cut(from, to) {
            return None;
        }
        let delay_ms = self.draw(|ways, chance| {
            let ordinary = chance.between(1, ways.latency_ms);
            let mut lost_ms = 0_u64;
            let mut again_ms = RETRANSMIT_MS;
            while again_ms <= 1_600 && chance.percent(ways.loss_percent) {
                lost_ms += again_ms;
                again_ms *= 2;
            }
            ordinary + lost_ms
        });
        Some(now_ms() + delay_ms)
    }

    /// Records that a node received data.
    pub(super) fn note_arrival(&self, at: u64) {
        self.ways.lock().heard_ms.insert(at, now_ms());
    }

    /// Time since a node last received data; `None` if it never did.
    pub(super) fn silent_ms(&self, at: u64) -> Option<u64> {
        let heard_ms = self.ways.lock().heard_ms.get(&at).copied()?;
        Some(now_ms() - heard_ms)
    }

    /// Draws a retransmission delay.
    pub(super) fn retransmit_ms(&self) -> u64 {
        self.draw(|_, chance| chance.between(1, RETRANSMIT_MS * 2))
    }

    /// Whether this direction is cut.
    pub(super) fn is_cut(&self, from: u64, to: u64) -> bool {
        let ways = self.ways.lock();
        ways.cut.contains_key(&(from, to)) || ways.down.contains(&from) || ways.down.contains(&to)
    }

    /// Cuts links, each in one direction. A link that is cut several times must be healed as often.
    pub(super) fn cut(&self, cuts: &BTreeSet<(u64, u64)>) {
        let mut ways = self.ways.lock();
        for way in cuts {
            *ways.cut.entry(*way).or_default() += 1;
        }
    }

    /// Undoes these cuts.
    pub(super) fn heal(&self, cuts: &BTreeSet<(u64, u64)>) {
        {
            let mut ways = self.ways.lock();
            for way in cuts {
                let left = ways.cut.get(way).copied().unwrap_or_default().saturating_sub(1);
                if left == 0 {
                    ways.cut.remove(way);
                } else {
                    ways.cut.insert(*way, left);
                }
            }
        }
        self.reopen();
    }

    pub(super) fn heal_all(&self) {
        self.ways.lock().cut.clear();
        self.reopen();
    }

    /// Resets all open connections.
    pub(super) fn reset_all(&self) {
        for connection in self.connections() {
            let mut connection = connection.lock();
            connection.break_both();
        }
    }

    /// Lets a node accept connections.
    pub(super) fn open(&self, node: u64, accept: Accept) {
        {
            let mut ways = self.ways.lock();
            ways.down.remove(&node);
            ways.accepting.insert(node, accept);
        }
        self.reopen();
    }

    /// Closes a dead node's connections. With `silently`, as after a power loss, peers get no reset.
    pub(super) fn close(&self, node: u64, silently: bool) {
        self.ways.lock().accepting.remove(&node);
        for connection in self.connections() {
            connection.lock().lose(node, silently, self);
        }
        if silently {
            self.ways.lock().down.insert(node);
        }
    }

    fn reopen(&self) {
        for connection in self.connections() {
            connection.lock().reopen(self);
        }
    }

    fn connections(&self) -> Vec<Arc<Mutex<Connection>>> {
        let mut ways = self.ways.lock();
        ways.connections.retain(|connection| connection.strong_count() > 0);
        ways.connections.iter().filter_map(Weak::upgrade).collect()
    }

    /// The dialer for a node's outgoing connections.
    pub(super) fn dialer(&self, from: PeerIdentity) -> Arc<dyn Dial> {
        Arc::new(Dialer { network: self.clone(), from })
    }

    async fn dial(self, from: PeerIdentity, to: u64) -> io::Result<BoxedIo> {
        let here = from.node.0;
        loop {
            match (self.due_ms(here, to), self.due_ms(to, here)) {
                (Some(there_ms), Some(back_ms)) => {
                    sleep_ms(there_ms.max(back_ms) - now_ms()).await;
                    break;
                }
                _ => sleep_ms(CONNECT_AGAIN_MS).await,
            }
        }
        let accept = self.ways.lock().accepting.get(&to).cloned();
        let accept = accept.ok_or(io::ErrorKind::ConnectionRefused)?;
        let (ours, theirs, shared) = connect(here, to, &self);
        self.ways.lock().connections.push(Arc::downgrade(&shared));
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
