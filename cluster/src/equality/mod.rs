//! Continuously checks that this node's state equals that of the other nodes (see `docs/start/promises.md`).
//!
//! Invariant: each node checks itself against hashes that it gets directly from the voters, so a diverged leader
//! detects its own divergence. While its state is quarantined, a node does not lead, serve reads or send snapshots. It
//! still appends and votes.

mod comparison;
pub(crate) mod party_totals;
pub(crate) mod scrubber;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use futures_util::future::join_all;
use openraft::type_config::TypeConfigExt as _;
use parking_lot::Mutex;
use store::{Engine, StateSums, SumsPoint, differing_parts};
use tally::ids::{NodeId, hex};

use crate::dial::Purpose;
use crate::local::LocalNode;
use crate::member::Member;
use crate::rpc::route::Route;
use crate::rpc::wire::points::{self, Points};
use crate::types::{TypeConfig, named_members, voters};
use comparison::{Comparison, HashHistory, compare};

const ASK_DEADLINE: Duration = Duration::from_secs(1);

/// This node's view of whether all states are equal.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct EqualityStatus {
    /// Why this node's state is quarantined.
    pub quarantine: Option<Arc<String>>,
    /// Members whose state differs from the majority or that report a quarantine. May include this node.
    pub differing: Vec<NodeId>,
    /// Newest index at which a majority of the voters have the same state.
    pub agreed: Option<u64>,
    /// Index at which voters differ and no state has a majority, so the correct state is unknown.
    pub split: Option<u64>,
    /// The applied log index at the end of the last scrubber pass that found no damage. It is 0 before the first such
    /// pass.
    pub scrubbed_index: u64,
    /// Number of scrubber passes since startup that found no damage.
    pub scrub_passes: u64,
}

/// Compares state hashes with the peers, and keeps the results of comparisons and scrubbing.
pub(crate) struct Equality<E: Engine> {
    node: Arc<LocalNode<E>>,
    /// The latest hash points of each peer. A hash point is a log index at which every node records its state hash.
    peer_points: Mutex<BTreeMap<NodeId, Points>>,
    comparison: Mutex<Comparison>,
    scrubbed_index: AtomicU64,
    scrub_passes: AtomicU64,
}

impl<E: Engine> Equality<E> {
    pub(crate) fn new(node: Arc<LocalNode<E>>) -> Self {
        Self {
            node,
            peer_points: Mutex::default(),
            comparison: Mutex::default(),
            scrubbed_index: AtomicU64::new(0),
            scrub_passes: AtomicU64::new(0),
        }
    }

    fn comparison(&self) -> Comparison {
        self.comparison.lock().clone()
    }

    /// Whether the voters' states differ and no majority agrees on one state. In that case, no snapshot is installed.
    pub(crate) fn is_split(&self) -> bool {
        self.comparison().split.is_some()
    }

    /// Whether a peer is known to have a wrong state.
    pub(crate) fn differs(&self, node: NodeId) -> bool {
        let peer_points = self.peer_points.lock();
        peer_points.get(&node).is_some_and(|points| points.quarantined)
            || self.comparison().differing.contains_key(&node.0)
    }

    pub(crate) fn status(&self) -> EqualityStatus {
        let comparison = self.comparison();
        let quarantine = self.node.machine().quarantine();
        let mut differing: Vec<NodeId> = comparison.differing.keys().copied().map(NodeId).collect();
        let peer_points = self.peer_points.lock();
        differing.extend(peer_points.iter().filter(|(_, points)| points.quarantined).map(|(node, _)| *node));
        drop(peer_points);
        differing.extend(quarantine.is_some().then_some(self.node.id()));
        differing.sort_unstable();
        differing.dedup();
        EqualityStatus {
            quarantine,
            differing,
            agreed: comparison.agreed,
            split: comparison.split,
            scrubbed_index: self.scrubbed_index.load(Ordering::Relaxed),
            scrub_passes: self.scrub_passes.load(Ordering::Relaxed),
        }
    }

    /// The recent state hashes that this node reports to peers, each with its log index.
    pub(crate) fn own_points(&self) -> Points {
        let quarantined = self.node.machine().is_quarantined();
        let points = self.node.machine().hash_points().iter().map(SumsPoint::hash_point).collect();
        Points { quarantined, points }
    }

    /// The checksums of each part of the state at log index `index`, if this node recorded them and still has them.
    pub(crate) fn own_sums(&self, index: u64) -> Option<StateSums> {
        let points = self.node.machine().hash_points();
        points.iter().find(|point| point.index == index).map(|point| point.sums.clone())
    }

    /// Collects the state hashes of all peers and compares them. Quarantines this node's state if it differs from the
    /// majority's.
    pub(crate) async fn compare_states(self: &Arc<Self>) {
        let myself = self.node.id();
        let metrics = self.node.metrics();
        let membership = metrics.membership_config.membership();
        let peers = named_members(membership).into_iter().filter(|member| member.id != myself);
        let asked = peers.map(|member| async move { (member.id, self.ask_points(&member).await) });
        let answers = join_all(asked).await;
        let mut tables: BTreeMap<u64, HashHistory> = BTreeMap::new();
        {
            let mut peer_points = self.peer_points.lock();
            peer_points.retain(|node, _| answers.iter().any(|(member, _)| member == node));
            // If a peer did not answer, keep the hashes that it reported earlier: a hash at a given index never
            // changes.
            peer_points.extend(answers.into_iter().filter_map(|(node, points)| Some((node, points?))));
            // Ignore the hashes of quarantined peers.
            for (node, points) in peer_points.iter().filter(|(_, points)| !points.quarantined) {
                tables.insert(node.0, table(points));
            }
        }
        let own = self.own_points();
        if !own.quarantined {
            tables.insert(myself.0, table(&own));
        }
        let comparison = compare(&voters(membership), &tables);
        self.log_findings(&comparison, &tables);
        if let Some(index) = comparison.differing.get(&myself.0) {
            let reason = self.explain(*index, &tables).await;
            let equality = Arc::clone(self);
            // Quarantining writes a file, so it runs on the blocking pool.
            drop(TypeConfig::spawn_blocking(move || equality.quarantine(&reason)).await);
        }
        *self.comparison.lock() = comparison;
    }

    async fn ask_points(&self, member: &Member) -> Option<Points> {
        let link = self.node.peers().link(member, Purpose::Control);
        let answer = link.call(Route::Points, points::POINTS_REQUEST.encode(&()), ASK_DEADLINE).await;
        points::POINTS_RESPONSE.decode(answer.ok()?).ok()
    }

    /// Logs the findings that are new since the previous comparison.
    fn log_findings(&self, comparison: &Comparison, tables: &BTreeMap<u64, HashHistory>) {
        let before = self.comparison();
        if let Some(index) = comparison.split.filter(|index| before.split != Some(*index)) {
            let hashes: Vec<String> = tables
                .iter()
                .filter_map(|(node, table)| Some(format!("{node}: {}", hash_hex(*table.get(&index)?))))
                .collect();
            tracing::error!(
                index,
                "told" = hashes.join(", "),
                "states differ and none has a majority; no snapshot is installed until one has"
            );
        }
        for (node, index) in &comparison.differing {
            if !before.differing.contains_key(node) {
                tracing::error!(node, index, "the state of a node differs from that of a majority");
            }
        }
    }

    /// Describes in one line where this node's state differs from the majority's.
    async fn explain(&self, index: u64, tables: &BTreeMap<u64, HashHistory>) -> String {
        let myself = self.node.id();
        let own = tables.get(&myself.0).and_then(|table| table.get(&index)).copied().unwrap_or_default();
        let others: Vec<u64> = tables
            .iter()
            .filter(|(_, table)| table.get(&index).is_some_and(|hash| *hash != own))
            .map(|(node, _)| *node)
            .collect();
        let points = self.node.machine().hash_points();
        let mine = points.iter().find(|point| point.index == index);
        let mut parts = None;
        for node in &others {
            let Some(member) = self.node.member(NodeId(*node)) else { continue };
            let link = self.node.peers().link(&member, Purpose::Control);
            let answer = link.call(Route::Sums, points::SUMS_REQUEST.encode(&index), ASK_DEADLINE).await;
            if let Some(mine) = mine
                && let Ok(frame) = answer
                && let Ok(Some(theirs)) = points::SUMS_RESPONSE.decode(frame)
            {
                parts = Some(differing_parts(&mine.sums, &theirs));
                break;
            }
        }
        let parts = parts.unwrap_or_else(|| "an unknown part".to_owned());
        format!(
            "at index {index} the state hash is {} here and another one on nodes {others:?}; it differs in: {parts}",
            hash_hex(own)
        )
    }

    /// Quarantines this node's state. The quarantine survives a restart.
    fn quarantine(&self, reason: &str) {
        if self.node.machine().is_quarantined() {
            return;
        }
        tracing::error!(
            reason,
            "this node's state is wrong and is quarantined: keep its data, and follow docs/operating/recover.md"
        );
        if let Err(error) = self.node.machine().set_quarantine(reason) {
            tracing::error!(%error, "the quarantine could not be saved; a restart lifts it");
        }
    }
}

fn table(points: &Points) -> HashHistory {
    points.points.iter().map(|point| (point.index, point.hash)).collect()
}

fn hash_hex(hash: u128) -> String {
    hex(&hash.to_be_bytes())
}
