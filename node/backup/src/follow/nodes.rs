//! Reads the log from whichever node has it.
//!
//! Invariant: entries count from any node, because they are committed. That there are none, or that the epoch has
//! changed, counts only from a node that hears a leader. A follower that starts needs no leader, so it saves what a
//! minority still has. It prefers the latest epoch, because an earlier one's majority may still be running.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use futures_util::StreamExt as _;
use futures_util::stream::FuturesUnordered;
use node_setup::failure::Failure;
use node_setup::text;
use store::backup::LogBatch;
use tokio::time::{Instant, timeout_at};

use crate::catalog::Lineage;
use crate::source::{END, Source};

/// After this long without an answer, the next node is asked too.
const HEDGE: Duration = Duration::from_millis(1_500);
/// Longest wait after the last node was asked.
const ANSWER_MAX: Duration = Duration::from_secs(5);
/// Both times grow up to this factor while no answer arrives, so that a slow link still carries a full batch.
const SLOWDOWN_MAX: u32 = 8;

/// What the nodes have after the end of the stored log.
pub(crate) enum Reading {
    /// The next entries. Empty if the backup is current.
    Entries(LogBatch),
    /// A node has another entry than the last stored one, or has purged the next.
    Break(Lineage),
    /// A node lacks the last stored entry. It may only be slow.
    Behind(Lineage),
    /// A recovery has begun a later epoch.
    LaterEpoch(Lineage),
    /// No log is open yet, or the node is of another cluster.
    Other(Lineage),
    Failed(String),
}

impl Reading {
    /// Of several nodes' readings, the one with the highest rank counts.
    const fn rank(&self) -> (u8, u64) {
        match self {
            Self::Failed(_) => (0, 0),
            Self::Other(lineage) => (1, lineage.epoch),
            Self::Behind(_) => (2, 0),
            Self::Break(_) => (3, 0),
            Self::Entries(_) => (4, 0),
            Self::LaterEpoch(lineage) => (5, lineage.epoch),
        }
    }
}

pub(crate) struct Nodes<S> {
    /// Never empty.
    pub(crate) sources: Vec<S>,
    /// The node that is asked first.
    pub(crate) preferred: usize,
    /// A node that refused a report, and so may be in a later epoch. It is asked first once. `usize::MAX` for none.
    pub(crate) objector: Arc<AtomicUsize>,
    slowdown: u32,
}

impl<S: Source> Nodes<S> {
    pub(crate) fn new(sources: Vec<S>) -> Self {
        Self { sources, preferred: 0, objector: Arc::new(AtomicUsize::new(usize::MAX)), slowdown: 1 }
    }

    pub(crate) fn replace(&mut self, sources: Vec<S>) {
        self.preferred %= sources.len();
        self.sources = sources;
    }

    /// All nodes, the preferred one first.
    pub(crate) fn in_turn(&self) -> impl Iterator<Item = &S> {
        self.sources.iter().cycle().skip(self.preferred).take(self.sources.len())
    }

    /// Asks one node after another for the entries that follow `tip`, until one has them or is current.
    pub(crate) async fn read(&mut self, tip: Option<&LogBatch>) -> Reading {
        let count = self.sources.len();
        let objector = self.objector.swap(usize::MAX, Ordering::Relaxed);
        let mut order: Vec<usize> = (0..count).map(|step| (self.preferred + step) % count).collect();
        order.sort_by_key(|place| *place != objector);
        let mut order = order.into_iter();
        let mut pending = FuturesUnordered::new();
        let mut best = (self.preferred, Reading::Failed(String::new()), false);
        let mut failures = Vec::new();
        let mut deadline = Instant::now();
        while !matches!(best.1, Reading::Entries(_) | Reading::LaterEpoch(_)) {
            if let Some(place) = order.next() {
                let source = &self.sources[place];
                pending.push(async move { (place, ask(source, tip).await) });
                deadline = Instant::now() + if order.len() > 0 { HEDGE } else { ANSWER_MAX } * self.slowdown;
            }
            match timeout_at(deadline, pending.next()).await {
                Ok(Some((_, Err(failure)))) => failures.push(failure.text),
                Ok(Some((place, Ok((reading, is_fresh)))))
                    if (reading.rank(), is_fresh) > (best.1.rank(), best.2) =>
                {
                    best = (place, reading, is_fresh);
                }
                Ok(None) | Err(_) if order.len() == 0 => break,
                Ok(_) | Err(_) => {}
            }
        }
        let has_timed_out = !pending.is_empty();
        drop(pending);
        let (place, reading, is_fresh) = best;
        self.preferred = if is_fresh { place } else { (place + 1) % count };
        if !matches!(reading, Reading::Failed(_)) {
            self.slowdown = self.slowdown.div_ceil(2);
            return reading;
        }
        if has_timed_out {
            self.slowdown = (self.slowdown * 2).min(SLOWDOWN_MAX);
            failures.push(text!("simpul tidak menjawab pada waktunya", "a node did not answer in time"));
        }
        Reading::Failed(failures.join("; "))
    }
}

/// One node's reading, and whether that node hears a leader.
async fn ask<S: Source>(source: &S, tip: Option<&LogBatch>) -> Result<(Reading, bool), Failure> {
    let answer = source.log(tip.map_or(END, LogBatch::end)).await?;
    let (name, lineage, is_fresh) = (source.name(), answer.lineage(), answer.is_fresh);
    let Some(tip) = tip else { return Ok((Reading::Other(lineage), is_fresh)) };
    let batch = answer.batch;
    let is_same_epoch = tip.cluster == batch.cluster && tip.epoch == batch.epoch;
    let reading =
        if is_same_epoch && tip.last().matches(batch.previous) && (is_fresh || !batch.entries.is_empty()) {
            Reading::Entries(batch)
        } else if !is_fresh {
            return Err(Failure::unavailable(text!(
                "{name}: simpul ini tidak mendengar pemimpin",
                "{name}: this node hears no leader"
            )));
        } else if tip.cluster != batch.cluster {
            Reading::Other(lineage)
        } else if tip.epoch < batch.epoch {
            Reading::LaterEpoch(lineage)
        } else if tip.epoch > batch.epoch {
            return Err(Failure::unavailable(text!(
                "{name}: simpul ini masih di epoch yang sudah berakhir",
                "{name}: this node is still in an epoch that has ended"
            )));
        } else if batch.previous.id.index < tip.end() {
            Reading::Behind(lineage)
        } else {
            Reading::Break(lineage)
        };
    Ok((reading, is_fresh))
}
