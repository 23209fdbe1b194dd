//! Reads the log from whichever node has it, and reports the backup's progress to all nodes.
//!
//! Invariant: entries count from any node, because they are committed. That there are none, or that the epoch has
//! changed, counts only from a node that hears a leader. A follower that starts needs no leader, so it saves what a
//! minority still has. It prefers the latest epoch, because an earlier one's majority may still be running.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use futures_util::StreamExt as _;
use futures_util::future::join_all;
use futures_util::stream::FuturesUnordered;
use http::{Request, StatusCode};
use node_client::operator::{Operator, block_on};
use node_client::output::Output;
use node_setup::failure::Failure;
use node_setup::text;
use serde_json::json;
use store::backup::LogBatch;
use tally::ids::{LogTime, hex};
use tokio::time::{Instant, timeout, timeout_at};

use crate::cli::backup::source::{Source, leader_age_ms};

const PATH: &str = "/api/v1/backup/log";
/// After this long without an answer, the next node is asked too.
const HEDGE: Duration = Duration::from_millis(1_500);
/// Longest wait after the last node was asked.
const ANSWER_MAX: Duration = Duration::from_secs(5);
/// Both times grow up to this factor while no answer arrives, so that a slow link still carries a full batch.
const SLOWDOWN_MAX: u32 = 8;
/// A node that lacks the writes of a longer time is not trusted to be current.
const LEADER_AGE_MS_MAX: u64 = 2_000;
const REPORT_INTERVAL: Duration = Duration::from_secs(2);
const REPORT_MAX: Duration = Duration::from_secs(5);

#[derive(Clone, Copy)]
pub(super) struct History {
    pub(super) cluster: [u8; 16],
    pub(super) epoch: u64,
}

/// What the nodes have after the end of the stored log.
pub(super) enum Reading {
    /// The next entries. Empty if the backup is current.
    Entries(LogBatch),
    /// A node has another entry than the last stored one. The text says which.
    Diverged(String),
    /// A recovery has begun a later epoch.
    LaterEpoch(History),
    /// No log is open yet, or the node is of another cluster.
    OtherHistory(History),
    Purged,
    Failed(String),
}

impl Reading {
    /// Of several nodes' readings, the one with the highest rank counts.
    const fn rank(&self) -> (u8, u64) {
        match self {
            Self::Failed(_) => (0, 0),
            Self::OtherHistory(history) => (1, history.epoch),
            Self::Purged => (2, 0),
            Self::Diverged(_) => (3, 0),
            Self::Entries(_) => (4, 0),
            Self::LaterEpoch(history) => (5, history.epoch),
        }
    }
}

pub(super) struct Nodes {
    operator: Operator,
    sources: Vec<Source>,
    /// The node that is asked first.
    preferred: usize,
    /// A node that refused a report, and so may be in a later epoch. It is asked first once. `usize::MAX` for none.
    objector: Arc<AtomicUsize>,
    slowdown: u32,
    reported_at: Option<Instant>,
}

pub(super) fn sources(operator: &Operator) -> Result<Vec<Source>, Failure> {
    let transport = operator.transport()?;
    let source = |base| Source { transport: Arc::clone(&transport), base, may_be_stale: false };
    Ok(operator.urls()?.into_iter().map(source).collect())
}

impl Nodes {
    pub(super) fn new(operator: &Operator) -> Result<Self, Failure> {
        let sources = sources(operator)?;
        let objector = Arc::new(AtomicUsize::new(usize::MAX));
        Ok(Self {
            operator: operator.clone(),
            sources,
            preferred: 0,
            objector,
            slowdown: 1,
            reported_at: None,
        })
    }

    /// The URL of the node that served the log last.
    pub(super) fn preferred(&self) -> &str {
        &self.sources[self.preferred].base
    }

    /// Asks one node after another for the entries that follow `tip`, until one has them or is current.
    pub(super) async fn read(&mut self, tip: Option<&LogBatch>) -> Reading {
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
        // The operator may have renewed the certificate, or added a node to the context file.
        if let Ok(sources) = sources(&self.operator) {
            self.preferred %= sources.len();
            self.sources = sources;
        }
        Reading::Failed(failures.join("; "))
    }

    /// Reports the end of the stored log to every node, if a report is due. A node that misses one gets the next.
    pub(super) fn report(&mut self, history: History, log_time: LogTime) {
        if self.reported_at.is_some_and(|at| at.elapsed() < REPORT_INTERVAL) {
            return;
        }
        self.reported_at = Some(Instant::now());
        let query =
            format!("cluster={}&epoch={}&time_ms={}", hex(&history.cluster), history.epoch, log_time.0);
        for (place, source) in self.sources.iter().cloned().enumerate() {
            let request = Request::put(format!("{}{PATH}?{query}", source.base));
            let objector = Arc::clone(&self.objector);
            tokio::spawn(async move {
                if let Ok(Ok(answer)) = timeout(REPORT_MAX, source.send(request)).await
                    && answer.status() == StatusCode::CONFLICT
                {
                    objector.store(place, Ordering::Relaxed);
                }
            });
        }
    }
}

/// One node's reading, and whether that node hears a leader.
async fn ask(source: &Source, tip: Option<&LogBatch>) -> Result<(Reading, bool), Failure> {
    let base = &source.base;
    let last = tip.map(LogBatch::last);
    let after = last.map_or(i64::MAX.unsigned_abs(), |last| last.id.index);
    let answer = source.get(&format!("{PATH}?after={after}")).await?;
    let is_fresh = leader_age_ms(&answer).is_some_and(|age| age <= LEADER_AGE_MS_MAX);
    if answer.status() != StatusCode::OK {
        return Err(source.refused(&answer));
    }
    let batch =
        LogBatch::decode(answer.body()).map_err(|error| Failure::failed(format!("{base}: {error}")))?;
    let is_same_epoch = tip.is_some_and(|tip| tip.cluster == batch.cluster && tip.epoch == batch.epoch);
    let continues = is_same_epoch && last.is_some_and(|last| last.matches(batch.previous));
    let reading = if continues && (is_fresh || !batch.entries.is_empty()) {
        Reading::Entries(batch)
    } else if !is_fresh && tip.is_some() {
        return Err(Failure::unavailable(text!(
            "{base}: simpul ini tidak mendengar pemimpin",
            "{base}: this node hears no leader"
        )));
    } else if !is_same_epoch {
        let history = History { cluster: batch.cluster, epoch: batch.epoch };
        match tip.filter(|tip| tip.cluster == batch.cluster) {
            None => Reading::OtherHistory(history),
            Some(tip) if tip.epoch < batch.epoch => Reading::LaterEpoch(history),
            Some(_) => {
                return Err(Failure::unavailable(text!(
                    "{base}: simpul ini masih di epoch yang sudah berakhir",
                    "{base}: this node is still in an epoch that has ended"
                )));
            }
        }
    } else if batch.previous.id.index > after {
        Reading::Purged
    } else if batch.previous.id.index == after {
        Reading::Diverged(text!("{base} punya entri {after} yang lain", "{base} has another entry {after}"))
    } else {
        return Err(Failure::unavailable(text!(
            "{base}: simpul ini belum punya entri {after}, yang sudah ada di cadangan",
            "{base}: this node lacks entry {after}, which the backup has"
        )));
    };
    Ok((reading, is_fresh))
}

/// `rakit backup unfollow`: the named nodes stop expecting a continuous backup.
pub(in crate::cli::backup) fn unfollow(operator: &Operator, output: &Output) -> Result<(), Failure> {
    let notify = async |source: &Source| {
        let answer = source.send(Request::delete(format!("{}{PATH}", source.base))).await?;
        if answer.status().is_success() { Ok(()) } else { Err(source.refused(&answer)) }
    };
    let nodes = block_on(async {
        let done = join_all(sources(operator)?.iter().map(notify)).await;
        done.into_iter().collect::<Result<Vec<()>, _>>().map(|done| done.len())
    })?;
    output.answer(&json!({"nodes": nodes}), || {
        text!(
            "{nodes} simpul tidak lagi menunggu cadangan berkelanjutan, sampai `rakit backup follow` berjalan lagi",
            "{nodes} nodes expect no continuous backup until `rakit backup follow` runs again"
        )
    });
    Ok(())
}
