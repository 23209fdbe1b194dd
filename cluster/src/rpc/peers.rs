//! All outbound connections of this node.
//!
//! Invariant: there is one [`Link`] per peer, incarnation and purpose. It follows the peer's address changes.

use std::collections::BTreeMap;
use std::sync::Arc;

use parking_lot::Mutex;
use tally::ids::NodeId;

use super::clones::Runs;
use super::connection::{Link, PeerHeaders};
use super::identity::{LocalIdentity, NewestEpoch};
use super::reach::Reach;
use crate::dial::{Dial, Purpose};
use crate::latency::Latency;
use crate::member::Member;

pub(crate) struct Peers {
    myself: LocalIdentity,
    dial: Arc<dyn Dial>,
    links: Mutex<BTreeMap<(NodeId, Purpose), Arc<Link>>>,
    headers: Arc<PeerHeaders>,
    latency: Arc<Latency>,
}

impl Peers {
    pub(crate) fn new(myself: LocalIdentity, dial: Arc<dyn Dial>, runs: Runs, latency: Latency) -> Self {
        let headers =
            Arc::new(PeerHeaders { newest_epoch: NewestEpoch::default(), runs, reach: Reach::default() });
        Self { myself, dial, links: Mutex::default(), headers, latency: Arc::new(latency) }
    }

    pub(crate) const fn latency(&self) -> &Arc<Latency> {
        &self.latency
    }

    pub(crate) fn runs(&self) -> &Runs {
        &self.headers.runs
    }

    pub(crate) fn reach(&self) -> &Reach {
        &self.headers.reach
    }

    pub(crate) const fn myself(&self) -> &LocalIdentity {
        &self.myself
    }

    pub(crate) fn newest_epoch(&self) -> &NewestEpoch {
        &self.headers.newest_epoch
    }

    /// Returns the link to a member. Creates a new link on first use, and when the member's incarnation has changed.
    pub(crate) fn link(&self, peer: &Member, purpose: Purpose) -> Arc<Link> {
        let mut links = self.links.lock();
        if let Some(link) = links.get(&(peer.id, purpose)).filter(|link| link.is_to(peer)) {
            return Arc::clone(link);
        }
        let envelope = self.myself.envelope(peer.id, peer.incarnation).to_header();
        let dial = Arc::clone(&self.dial);
        let link = Arc::new(Link::new(peer.clone(), purpose, envelope, dial, Arc::clone(&self.headers)));
        links.insert((peer.id, purpose), Arc::clone(&link));
        link
    }

    /// Points a member's existing links at its current address, so that code holding a link needs no new one.
    pub(crate) fn update_address(&self, peer: &Member) {
        let links = self.links.lock();
        let range = (peer.id, Purpose::Control)..=(peer.id, Purpose::Bulk);
        for (_, link) in links.range(range).filter(|(_, link)| link.is_to(peer)) {
            link.set_address(&peer.peer_address);
        }
    }

    /// Drops all connections. Each link reconnects on demand.
    pub(crate) fn reset(&self) {
        self.links.lock().values().for_each(|link| link.reset());
    }

    /// Whether the connection for votes, heartbeats and leadership transfers is open.
    pub(crate) fn has_control_connection(&self, peer: NodeId) -> bool {
        let links = self.links.lock();
        links.get(&(peer, Purpose::Control)).is_some_and(|link| link.is_connected())
    }

    pub(crate) fn is_connected(&self, peer: NodeId) -> bool {
        let links = self.links.lock();
        links.range((peer, Purpose::Control)..=(peer, Purpose::Bulk)).any(|(_, link)| link.is_connected())
    }
}
