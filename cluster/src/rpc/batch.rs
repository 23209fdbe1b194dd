//! Adapts the size of appends to the link of each peer.
//!
//! Invariant: the parts of a split append are contiguous and keep its order, vote and commit index. An entry is never
//! split.

use std::collections::VecDeque;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use openraft::EntryPayload;
use openraft::raft::AppendEntriesRequest;
use tally::units;

use crate::settings::{APPEND_BYTES_MAX, APPENDS_IN_FLIGHT_MAX};
use crate::types::{RaftEntry, TypeConfig};

/// The append size limit never drops below this. For a smaller append, the round trip takes longer than the transfer.
const BYTES_MIN: usize = 32 * 1024;
/// Overhead of an entry in addition to its payload.
const ENTRY_BYTES: usize = 64;

/// A response that takes longer than this means that the appends in flight saturate the link.
const ANSWER_TIME_MAX: Duration = Duration::from_millis(600);
/// The link speed (40 Mbit/s) that timeouts assume as long as the append size limit is at its maximum.
const FAST_BYTES_PER_MS: usize = 5_000;
/// Assumed link speed (400 kbit/s) for computing timeouts. It applies after a failure or a slow response has lowered
/// the append size limit.
const SLOW_BYTES_PER_MS: usize = 50;
/// Cap on a transfer timeout computed from `SLOW_BYTES_PER_MS`. A longer timeout is not needed, because the keep-alive
/// check closes a silent connection after this time.
const SLOW_TIME_MAX: Duration = Duration::from_secs(2);

/// The append size limit of one peer, in bytes. It drops to the minimum after a failure, and fast responses double it.
#[derive(Debug)]
pub(crate) struct BatchLimit(AtomicUsize);

impl Default for BatchLimit {
    fn default() -> Self {
        Self(AtomicUsize::new(APPEND_BYTES_MAX))
    }
}

impl BatchLimit {
    fn bytes(&self) -> usize {
        self.0.load(Ordering::Relaxed)
    }

    /// No further append is sent while this many bytes are in flight.
    pub(crate) fn window_bytes(&self) -> usize {
        self.bytes() * APPENDS_IN_FLIGHT_MAX
    }

    /// Records that the stream failed. A failure with few bytes in flight says nothing about the link's speed and is
    /// ignored.
    pub(crate) fn failed(&self, in_flight_bytes: usize) {
        if in_flight_bytes >= BYTES_MIN {
            self.0.store(BYTES_MIN, Ordering::Relaxed);
        }
    }

    /// Adjusts the limit after a response. `bytes` is the append's size, and `took` is its response time.
    pub(crate) fn answered(&self, bytes: usize, took: Duration) {
        let limit = self.bytes();
        let next = if bytes * 2 < limit {
            limit
        } else if took > ANSWER_TIME_MAX {
            limit / 2
        } else if took * 2 < ANSWER_TIME_MAX {
            limit * 2
        } else {
            limit
        };
        self.0.store(next.clamp(BYTES_MIN, APPEND_BYTES_MAX), Ordering::Relaxed);
    }

    /// The time allowed for sending `bytes` over the link.
    pub(crate) fn transfer_time(&self, bytes: usize) -> Duration {
        let time = |rate: usize| Duration::from_millis(units::to_u64(bytes / rate));
        if self.bytes() < APPEND_BYTES_MAX {
            time(SLOW_BYTES_PER_MS).min(SLOW_TIME_MAX)
        } else {
            time(FAST_BYTES_PER_MS)
        }
    }

    pub(crate) fn split(
        &self,
        request: AppendEntriesRequest<TypeConfig>,
    ) -> VecDeque<AppendEntriesRequest<TypeConfig>> {
        let limit = self.bytes();
        let AppendEntriesRequest { vote, prev_log_id, entries, leader_commit } = request;
        let part = |prev_log_id, entries| AppendEntriesRequest { vote, prev_log_id, entries, leader_commit };
        let mut parts = VecDeque::with_capacity(1);
        let mut previous = prev_log_id;
        let mut taken = Vec::new();
        let mut bytes = 0_usize;
        for entry in entries {
            if bytes + bytes_of(&entry) > limit && !taken.is_empty() {
                let last = taken.last().map(|entry: &RaftEntry| entry.log_id);
                parts.push_back(part(previous, std::mem::take(&mut taken)));
                previous = last;
                bytes = 0;
            }
            bytes += bytes_of(&entry);
            taken.push(entry);
        }
        parts.push_back(part(previous, taken));
        parts
    }
}

fn bytes_of(entry: &RaftEntry) -> usize {
    let payload = match &entry.payload {
        EntryPayload::Normal(proposal) => proposal.0.len(),
        EntryPayload::Blank | EntryPayload::Membership(_) => 0,
    };
    payload + ENTRY_BYTES
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;

    use super::*;
    use crate::types::{ProposalBytes, raft_log_id, raft_vote};

    fn id(index: u64) -> store::LogId {
        store::LogId { term: 1, index }
    }

    fn request(sizes: &[usize]) -> AppendEntriesRequest<TypeConfig> {
        let entry = |(position, size): (usize, &usize)| RaftEntry {
            log_id: raft_log_id(id(u64::try_from(position).unwrap() + 11)),
            payload: EntryPayload::Normal(ProposalBytes(Bytes::from(vec![0; *size]))),
        };
        AppendEntriesRequest {
            vote: raft_vote(store::Vote { term: 1, node: 1, committed: true }),
            prev_log_id: Some(raft_log_id(id(10))),
            entries: sizes.iter().enumerate().map(entry).collect(),
            leader_commit: Some(raft_log_id(id(9))),
        }
    }

    #[test]
    fn oversized_append_is_split_into_contiguous_parts() {
        let limit = BatchLimit::default();
        limit.failed(APPEND_BYTES_MAX);
        let sizes = [20_000, 20_000, 5_000, 200_000, 100, 100];
        let parts = limit.split(request(&sizes));
        let lengths: Vec<usize> = parts.iter().map(|part| part.entries.len()).collect();
        assert_eq!(lengths, [1, 2, 1, 2]);
        let mut previous = Some(raft_log_id(id(10)));
        for part in parts {
            assert_eq!(part.prev_log_id, previous);
            assert_eq!(part.leader_commit, Some(raft_log_id(id(9))));
            previous = part.entries.last().map(|entry| entry.log_id);
        }
        assert_eq!(previous, Some(raft_log_id(id(16))));
    }

    #[test]
    fn empty_append_is_not_split() {
        let parts = BatchLimit::default().split(request(&[]));
        assert_eq!(parts.len(), 1);
        assert_eq!(parts[0].prev_log_id, Some(raft_log_id(id(10))));
    }

    #[test]
    fn append_size_limit_grows_when_full_appends_are_answered_quickly() {
        let limit = BatchLimit::default();
        limit.failed(300);
        assert_eq!(limit.bytes(), APPEND_BYTES_MAX);
        limit.failed(APPEND_BYTES_MAX);
        // Four appends take half a second on a 2 Mbit/s link. `transfer_time` must allow more than that.
        assert!(limit.transfer_time(4 * BYTES_MIN) > Duration::from_millis(524));
        limit.answered(10, Duration::ZERO);
        limit.answered(BYTES_MIN, Duration::from_millis(524));
        assert_eq!(limit.bytes(), BYTES_MIN);
        for _ in 0..10 {
            limit.answered(limit.bytes(), Duration::ZERO);
        }
        assert_eq!(limit.bytes(), APPEND_BYTES_MAX);
        limit.answered(APPEND_BYTES_MAX, Duration::from_secs(1));
        assert_eq!(limit.bytes(), APPEND_BYTES_MAX / 2);
    }
}
