//! Which peers each node fails to reach. The answer to a greeting names them, so every node knows every link.
//!
//! Invariant: a link counts as broken only between two nodes that this node has heard for longer than a node waits before
//! it names a peer. So a restart is never taken for a broken link.

use std::collections::BTreeMap;
use std::time::Duration;

use http::{HeaderMap, HeaderValue};
use parking_lot::Mutex;
use tally::ids::NodeId;

use crate::runtime::{self, Instant};

const HEADER: &str = "rakit-unreached";
/// A node names a peer that has missed its greetings for this long.
const ABSENCE_MIN: Duration = Duration::from_secs(6);
/// Time for a node to notice that a peer is back, and for that report to arrive here.
const PRESENCE_MIN: Duration = Duration::from_secs(8);
/// More than a cluster has members.
const NAMED_MAX: usize = 256;

#[derive(Debug)]
enum Peer {
    Absent { since: Instant },
    Present { since: Instant, unreached: Vec<NodeId> },
}

#[derive(Debug, Default)]
pub(crate) struct Reach(Mutex<BTreeMap<NodeId, Peer>>);

impl Reach {
    pub(crate) fn missed(&self, peer: NodeId) {
        let mut peers = self.0.lock();
        if !matches!(peers.get(&peer), Some(Peer::Absent { .. })) {
            peers.insert(peer, Peer::Absent { since: runtime::now() });
        }
    }

    pub(crate) fn answered(&self, peer: NodeId, headers: &HeaderMap) {
        let named = headers.get(HEADER).and_then(|value| value.to_str().ok()).unwrap_or_default().split(',');
        let unreached = named.filter_map(|id| id.parse().ok().map(NodeId)).take(NAMED_MAX).collect();
        let mut peers = self.0.lock();
        let since = match peers.get(&peer) {
            Some(Peer::Present { since, .. }) => *since,
            Some(Peer::Absent { .. }) | None => runtime::now(),
        };
        peers.insert(peer, Peer::Present { since, unreached });
    }

    /// Forgets former members.
    pub(crate) fn retain(&self, members: &[NodeId]) {
        self.0.lock().retain(|id, _| members.contains(id));
    }

    /// Adds the peers that this node does not reach to its answer.
    pub(crate) fn write_header(&self, headers: &mut HeaderMap) {
        let peers = self.0.lock();
        let absent = peers.iter().filter_map(|(id, peer)| match peer {
            Peer::Absent { since } if runtime::since(*since) >= ABSENCE_MIN => Some(id.0.to_string()),
            Peer::Absent { .. } | Peer::Present { .. } => None,
        });
        let names = HeaderValue::from_str(&absent.collect::<Vec<_>>().join(","));
        headers.extend(
            names
                .ok()
                .filter(|names| !names.is_empty())
                .map(|names| (http::HeaderName::from_static(HEADER), names)),
        );
    }

    /// The running nodes that `peer` does not reach. `myself` can be one of them.
    pub(crate) fn unreached_by(&self, peer: NodeId, myself: NodeId) -> Vec<NodeId> {
        let peers = self.0.lock();
        let heard = |id: &NodeId| match peers.get(id)? {
            Peer::Present { since, unreached } if runtime::since(*since) >= PRESENCE_MIN => Some(unreached),
            Peer::Present { .. } | Peer::Absent { .. } => None,
        };
        heard(&peer)
            .into_iter()
            .flatten()
            .copied()
            .filter(|id| *id == myself || heard(id).is_some())
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn lasting_break_is_named_and_a_restart_is_not() {
        let (first, second, [one, two, three]) = (Reach::default(), Reach::default(), [1, 2, 3].map(NodeId));
        let greet = || {
            let mut headers = HeaderMap::new();
            second.write_header(&mut headers);
            first.answered(two, &headers);
            first.answered(three, &HeaderMap::new());
            first.unreached_by(two, one)
        };
        greet();
        runtime::sleep(PRESENCE_MIN).await;
        second.missed(three);
        assert_eq!(greet(), []);
        runtime::sleep(ABSENCE_MIN).await;
        assert_eq!(greet(), [three]);
        first.missed(three);
        assert_eq!(greet(), [], "node 3 has just returned, and node 2 may not have noticed");
        runtime::sleep(PRESENCE_MIN).await;
        assert_eq!(greet(), [three]);
        second.answered(three, &HeaderMap::new());
        assert_eq!(greet(), []);
    }
}
