//! The log of a continuous backup: reads batches from a node's Raft log, and encodes them.
//!
//! Invariant: a batch has only entries that the node has applied. So they are committed, and an entry that stops every
//! node never reaches a backup.

use bytes::Bytes;
use tally::ids::LogTime;
use tally::query::StateQueries as _;
use tally::units;
use xxhash_rust::xxh3::xxh3_64;

use crate::codec::{self, CodecError};
use crate::engine::Engine;
use crate::entry::{LogEntry, LogId, Payload};
use crate::error::StoreError;
use crate::log::Log;
use crate::machine::Machine;
use crate::records::{BatchEntry, LogBatch, LogLink};

/// Limit for the payloads of a batch that a node sends.
pub const BATCH_BYTES_MAX: usize = 1024 * 1024;
/// Limit for its entries, which may have no payload.
const BATCH_ENTRIES_MAX: u64 = 16_384;

// A read includes the entry before the batch, and must leave space for at least one more.
const _: () = assert!(BATCH_BYTES_MAX >= 2 * tally::command::PROPOSAL_BYTES_MAX);

impl LogLink {
    /// A link to an entry whose payload is unknown.
    pub const fn at(id: LogId) -> Self {
        Self { id, fingerprint: None }
    }

    fn of(id: LogId, payload: &Payload) -> Self {
        let fingerprint = match payload {
            Payload::Blank => xxh3_64(&[]),
            Payload::Proposal(frame) | Payload::Membership(frame) => xxh3_64(frame),
        };
        Self { id, fingerprint: Some(fingerprint) }
    }

    /// Whether both can name the same entry.
    pub fn matches(self, other: Self) -> bool {
        self.id == other.id && self.fingerprint.zip(other.fingerprint).is_none_or(|(own, other)| own == other)
    }
}

impl LogBatch {
    /// Reads the applied entries after index `after`. May block on the disk.
    ///
    /// The batch begins elsewhere, and is empty, if the node cannot continue there: `previous` has a lower index if the
    /// node has not applied `after` yet, and a higher one if it has purged the next entry.
    pub fn read<E: Engine>(log: &Log<E>, machine: &Machine<E>, after: u64) -> Result<Self, StoreError> {
        let view = machine.view();
        let applied = view.applied().id.unwrap_or_default();
        let newest = view.state_hash();
        let identity = machine.identity();
        let mut batch = Self {
            cluster: identity.cluster,
            epoch: identity.epoch,
            previous: LogLink::at(applied),
            log_time: view.ledger()?.log_time,
            entries: Vec::new(),
        };
        drop(view);
        // Just after a snapshot is installed, the log can still hold entries that were never committed.
        let last = log.read(applied.index, applied.next_index(), 1)?;
        if after > applied.index || last.first().is_none_or(|entry| entry.id != applied) {
            return Ok(batch);
        }
        let end = applied.next_index().min(after.saturating_add(BATCH_ENTRIES_MAX));
        let mut entries = log.read(after, end, BATCH_BYTES_MAX)?.into_iter().peekable();
        batch.previous = match entries.next_if(|entry| entry.id.index == after) {
            Some(entry) => LogLink::of(entry.id, &entry.payload),
            None => LogLink::at(log.state().purged.unwrap_or_default()),
        };
        let is_next = |entry: &LogEntry| entry.id.index.checked_sub(1) == Some(after);
        if batch.previous.id.index != after || !entries.peek().is_some_and(is_next) {
            return Ok(batch);
        }
        let points = machine.hash_points();
        let hash_at = |index: u64| {
            let point = points.iter().find(|point| point.index == index).map(|point| point.sums.hash);
            point.or((index == newest.index).then_some(newest.hash))
        };
        let entry =
            |LogEntry { id, payload }| BatchEntry { term: id.term, payload, state_hash: hash_at(id.index) };
        batch.entries = entries.map(entry).collect();
        if batch.last().id != applied {
            batch.log_time = batch.log_time.min(batch.last_stamp().unwrap_or_default());
        }
        Ok(batch)
    }

    /// The leader's timestamp on the last proposal.
    fn last_stamp(&self) -> Option<LogTime> {
        self.entries.iter().rev().find_map(|entry| {
            let Payload::Proposal(frame) = &entry.payload else { return None };
            codec::decode_proposal(frame).ok().map(|proposal| proposal.header.proposed_at)
        })
    }

    pub fn encode(&self) -> Bytes {
        codec::encode_log_batch(self).into()
    }

    /// Decodes the frame. Refuses a batch so close to the highest index that counting on would overflow.
    pub fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        let batch = codec::decode_log_batch(bytes)?;
        let end = batch.previous.id.index.checked_add(units::to_u64(batch.entries.len()) + 2);
        end.map(|_| batch).ok_or(CodecError::Value("index"))
    }

    /// The entry at `index`, which may also be the one before the batch.
    pub fn link(&self, index: u64) -> Option<LogLink> {
        let count = usize::try_from(index.checked_sub(self.previous.id.index)?).ok()?;
        let Some(position) = count.checked_sub(1) else { return Some(self.previous) };
        let entry = self.entries.get(position)?;
        Some(LogLink::of(LogId { term: entry.term, index }, &entry.payload))
    }

    /// The last entry; `previous` if the batch is empty.
    pub fn last(&self) -> LogLink {
        self.link(self.previous.id.index + units::to_u64(self.entries.len())).unwrap_or(self.previous)
    }
}
