//! Detects a clone: a second process that runs with the data and certificate of a member.
//!
//! Each process draws a random run id. It sends the id in its greetings (status requests to peers), and in its
//! responses to greetings. The process at the member's address is the original.
//!
//! Invariant: a restart is never mistaken for a clone. A process counts as a clone only if it sends two greetings and
//! the original answers between them. That proves that both processes are running.

use std::collections::BTreeMap;
use std::sync::OnceLock;
use std::time::Duration;

use http::{HeaderMap, HeaderValue};
use parking_lot::Mutex;
use tally::ids::NodeId;

use crate::runtime::{self, Instant};

const RUN_HEADER: &str = "rakit-run";
const NAME_HEADER: &str = "rakit-name";
/// A response carries this header if the request was refused because of a clone.
pub(crate) const CLONE_HEADER: &str = "rakit-clone";
const NAME_BYTES_MAX: usize = 64;
/// A process counts as a clone only after it has run at the same time as the original for this long. The margin is
/// needed because a dead process's last greeting may arrive late.
const OVERLAP_MIN: Duration = Duration::from_secs(1);

#[derive(Debug, Default)]
struct PeerRuns {
    name: Option<String>,
    /// The run id of the process that answered a greeting sent to the member's address. The second value is the time
    /// when the greeting was sent.
    original: Option<(u64, Instant)>,
    /// A second process that claims to be this member: its run id, and the time of its first greeting request.
    other: Option<(u64, Instant)>,
}

/// The run ids of this node and of its peers. A run id is a random number that identifies one process.
#[derive(Debug, Default)]
pub(crate) struct Runs {
    own: HeaderMap,
    peers: Mutex<BTreeMap<NodeId, PeerRuns>>,
    /// The voter that refused this process as a clone.
    refused_by: OnceLock<NodeId>,
}

impl Runs {
    pub(crate) fn new(run: Option<u64>, name: &str) -> Self {
        let mut own = HeaderMap::new();
        if let Some(run) = run {
            own.insert(RUN_HEADER, run.into());
        }
        if let Some(name) = HeaderValue::from_str(name).ok().filter(|name| !name.is_empty()) {
            own.insert(NAME_HEADER, name);
        }
        Self { own, ..Self::default() }
    }

    /// Adds this node's run id and name to a greeting or its answer.
    pub(crate) fn introduce(&self, headers: &mut HeaderMap) {
        headers.extend(self.own.clone());
    }

    /// Records the answer to a greeting that was sent to the member's address at `asked_at`.
    pub(crate) fn answered(&self, peer: NodeId, headers: &HeaderMap, asked_at: Instant) {
        let mut peers = self.peers.lock();
        let known = peers.entry(peer).or_default();
        known.original = run_in(headers).map(|run| (run, asked_at));
        let name = headers.get(NAME_HEADER).and_then(|name| name.to_str().ok());
        known.name = name.filter(|name| name.len() <= NAME_BYTES_MAX).map(str::to_owned);
    }

    pub(crate) fn is_clone(&self, peer: NodeId, headers: &HeaderMap) -> bool {
        let mut peers = self.peers.lock();
        let Some((run, known)) = run_in(headers).zip(peers.get_mut(&peer)) else { return false };
        let Some((_, asked_at)) = known.original.filter(|(original, _)| *original != run) else {
            return false;
        };
        known.other.take_if(|(other, _)| *other != run);
        let (_, first_at) = *known.other.get_or_insert((run, runtime::now()));
        asked_at >= first_at + OVERLAP_MIN
    }

    /// Handles a refusal from the voter `peer`. Records that voter if its response marks this process as a clone.
    pub(crate) fn refused(&self, peer: NodeId, headers: &HeaderMap) {
        if headers.contains_key(CLONE_HEADER) {
            self.refused_by.get_or_init(|| peer);
        }
    }

    /// The voter that refused this process as a clone, that is, as a second process running as the same member.
    pub(crate) fn refused_by(&self) -> Option<NodeId> {
        self.refused_by.get().copied()
    }

    /// The peer's configured name. `None` until the peer has answered a greeting since this node started.
    pub(crate) fn name(&self, peer: NodeId) -> Option<String> {
        self.peers.lock().get(&peer)?.name.clone()
    }
}

fn run_in(headers: &HeaderMap) -> Option<u64> {
    headers.get(RUN_HEADER)?.to_str().ok()?.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    const PEER: NodeId = NodeId(2);

    fn headers(run: u64) -> HeaderMap {
        let mut headers = HeaderMap::new();
        Runs::new(Some(run), "node-2").introduce(&mut headers);
        headers
    }

    #[test]
    fn run_id_headers_match_golden_bytes() {
        assert_eq!(format!("{:?}", headers(7)), r#"{"rakit-run": "7", "rakit-name": "node-2"}"#);
    }

    #[tokio::test(start_paused = true)]
    async fn clone_is_distinguished_from_restarted_peer() {
        let runs = Runs::default();
        runs.answered(PEER, &headers(1), runtime::now());
        for _ in 0..3 {
            assert!(!runs.is_clone(PEER, &headers(2)), "run 1 may be dead");
            runtime::sleep(OVERLAP_MIN).await;
        }
        runs.answered(PEER, &headers(2), runtime::now());
        assert!(!runs.is_clone(PEER, &headers(3)));
        runtime::sleep(OVERLAP_MIN).await;
        runs.answered(PEER, &headers(2), runtime::now());
        assert!(!runs.is_clone(PEER, &headers(2)) && !runs.is_clone(PEER, &HeaderMap::new()));
        assert!(runs.is_clone(PEER, &headers(3)));
        assert_eq!(runs.name(PEER).as_deref(), Some("node-2"));
    }
}
