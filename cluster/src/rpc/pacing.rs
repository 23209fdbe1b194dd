//! Decides when a follower learns the commit index.
//!
//! openraft sends each new commit index at once, in a separate append, so the follower applies many tiny batches. Under
//! a steady stream of writes, this module instead piggybacks the commit index on later entries, once per [`INTERVAL`].
//! A linearizable read does not wait for that if the majority is near: it causes a heartbeat, which carries the index.
//!
//! Invariant: entries are never delayed. A commit index is delayed only under steady writes, by at most two intervals.

use std::pin::Pin;
use std::time::Duration;

use futures_util::{Stream, StreamExt as _};
use openraft::raft::AppendEntriesRequest;

use crate::runtime::{self, Instant};
use crate::types::{RaftLogId, TypeConfig};

type Request = AppendEntriesRequest<TypeConfig>;
pub(super) type Requests = Pin<Box<dyn Stream<Item = Request> + Send>>;

/// Time between two updates of the commit index under a steady stream of writes.
const INTERVAL: Duration = Duration::from_millis(4);
/// Number of consecutive appends after which writes count as a steady stream.
const STREAK_MIN: u32 = 16;
/// Writes count as a steady stream only while appends are at most this far apart.
const GAP_MAX: Duration = Duration::from_millis(20);

#[derive(Default)]
struct Pacer {
    streak: u32,
    entries_at: Option<Instant>,
    /// The highest commit index sent to the follower, and the time when it was first sent.
    sent: Option<(Option<RaftLogId>, Instant)>,
    /// An empty append that is held back, and the time at which to send it. Its only purpose is to deliver a newer
    /// commit index. It is dropped if an append with entries delivers that index first.
    owed: Option<(Request, Instant)>,
}

impl Pacer {
    /// Returns the append to send now, possibly with an older commit index. Returns `None` if `request` is an empty
    /// append that is delayed.
    fn pace(&mut self, mut request: Request, now: Instant) -> Option<Request> {
        if self.entries_at.is_none_or(|at| now > at + GAP_MAX) {
            self.streak = 0;
        }
        let last = request.entries.last().map(|entry| entry.log_id);
        if last.is_some() {
            self.streak = (self.streak + 1).min(STREAK_MIN);
            self.entries_at = Some(now);
        }
        let owed_at = self.owed.take().map(|(_, at)| at);
        let Some((sent_commit, sent_at)) = self.sent else { return Some(self.note_sent(request, now)) };
        let is_steady = self.streak >= STREAK_MIN;
        let has_newer_commit = request.leader_commit > sent_commit;
        let is_early = last.is_none() || now < sent_at + INTERVAL;
        if !(is_steady && has_newer_commit && is_early) {
            return Some(self.note_sent(request, now));
        }
        let owed = Request { prev_log_id: last.or(request.prev_log_id), entries: Vec::new(), ..request };
        self.owed = Some((owed, owed_at.unwrap_or_else(|| now + INTERVAL * 2)));
        request.leader_commit = sent_commit;
        last.is_some().then_some(request)
    }

    fn note_sent(&mut self, request: Request, now: Instant) -> Request {
        if self.sent.is_none_or(|(sent, _)| request.leader_commit > sent) {
            self.sent = Some((request.leader_commit, now));
        }
        request
    }

    async fn next(&mut self, input: &mut Requests) -> Option<Request> {
        loop {
            let request = match &self.owed {
                None => input.next().await,
                Some((_, due)) => match runtime::timeout(runtime::remaining(*due), input.next()).await {
                    Ok(request) => request,
                    Err(_) => return self.owed.take().map(|(owed, _)| self.note_sent(owed, runtime::now())),
                },
            };
            // The input may end before a delayed commit index is sent. The next stream or heartbeat then carries it.
            if let Some(request) = self.pace(request?, runtime::now()) {
                return Some(request);
            }
        }
    }
}

/// Wraps a stream of appends. Under steady writes, the new stream updates the commit index less often.
pub(super) fn paced(input: Requests) -> Requests {
    Box::pin(futures_util::stream::unfold((Pacer::default(), input), |(mut pacer, mut input)| async move {
        Some((pacer.next(&mut input).await?, (pacer, input)))
    }))
}

#[cfg(test)]
mod tests {
    use tokio::sync::mpsc;

    use super::*;
    use crate::types::{RaftEntry, raft_log_id, raft_vote};

    fn id(index: u64) -> RaftLogId {
        raft_log_id(store::LogId { term: 1, index })
    }

    /// Two appends: the first carries the entry at `index`, and the second commits it.
    fn appends(index: u64) -> [Request; 2] {
        let vote = raft_vote(store::Vote { term: 1, node: 1, committed: true });
        let before = index.checked_sub(1).map(id);
        let entries = vec![RaftEntry { log_id: id(index), payload: openraft::EntryPayload::Blank }];
        [
            Request { vote, prev_log_id: before, entries, leader_commit: before },
            Request {
                vote,
                prev_log_id: Some(id(index)),
                entries: Vec::new(),
                leader_commit: Some(id(index)),
            },
        ]
    }

    /// Sends 100 writes, `gap` apart. Returns the number of appends that the follower gets.
    async fn appends_sent(gap: Duration) -> usize {
        let (sender, mut receiver) = mpsc::channel(1);
        let mut output =
            paced(Box::pin(futures_util::stream::poll_fn(move |context| receiver.poll_recv(context))));
        let began = runtime::now();
        let due = |index: u64| began + gap * u32::try_from(index).unwrap();
        let writing = async {
            for index in 0..100 {
                runtime::sleep(runtime::remaining(due(index))).await;
                for request in appends(index) {
                    sender.send(request).await.unwrap();
                }
            }
        };
        let following = async {
            let mut count = 0_usize;
            let mut last = None;
            let mut committed = None;
            while committed != Some(id(99)) {
                let request = output.next().await.unwrap();
                assert!(request.prev_log_id == last && request.leader_commit >= committed);
                for entry in request.entries {
                    assert_eq!(runtime::now(), due(entry.log_id.index), "an entry is never delayed");
                    last = Some(entry.log_id);
                }
                let oldest_uncommitted = committed.map_or(0, |id: RaftLogId| id.index + 1);
                assert!(runtime::now() <= due(oldest_uncommitted) + INTERVAL * 2);
                count += 1;
                committed = request.leader_commit;
            }
            count
        };
        futures_util::future::join(writing, following).await.1
    }

    #[tokio::test(start_paused = true)]
    async fn commit_index_is_piggybacked_only_under_steady_writes() {
        assert_eq!(appends_sent(Duration::from_millis(30)).await, 200);
        assert_eq!(appends_sent(Duration::from_millis(1)).await, 116);
    }
}
