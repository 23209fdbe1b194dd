//! The log of a continuous backup: reads batches from a node's Raft log, and encodes them.
//!
//! Invariant: a batch has only entries that the node has applied. So they are committed, and an entry that stops every
//! node never reaches a backup.

use bytes::Bytes;
use tally::ids::LogTime;
use tally::query::StateQueries as _;
use tally::units;

use crate::codec::{self, CodecError};
use crate::engine::Engine;
use crate::entry::{LogEntry, LogId, Payload};
use crate::error::StoreError;
use crate::log::Log;
use crate::machine::{Machine, chain};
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
        Self { id, fingerprint: None, chain: None }
    }

    fn of(id: LogId, payload: &Payload) -> Self {
        Self { id, fingerprint: Some(chain::fingerprint(payload)), chain: None }
    }

    /// Whether both can name the same entry.
    pub fn matches(self, other: Self) -> bool {
        let agree =
            |own: Option<u64>, other: Option<u64>| own.zip(other).is_none_or(|(own, other)| own == other);
        self.id == other.id && agree(self.fingerprint, other.fingerprint) && agree(self.chain, other.chain)
    }

    /// Whether two links to one index have the same log before them. `None` if their hashes do not tell.
    pub fn proves(self, other: Self) -> Option<bool> {
        if let Some((own, other)) = self.chain.zip(other.chain) {
            return Some(own == other);
        }
        if self.id.index == other.id.index && !self.matches(other) {
            return Some(false);
        }
        // A proposal has its leader's time. Any history can have a blank entry.
        let is_unique = self.fingerprint.is_some_and(|own| own != chain::fingerprint(&Payload::Blank));
        (is_unique && self.id == other.id && self.fingerprint == other.fingerprint).then_some(true)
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
        if batch.end() != applied.index {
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
        let step = |previous: LogLink, entry: &BatchEntry| {
            let id = LogId { term: entry.term, index: previous.id.next_index() };
            let fingerprint = chain::fingerprint(&entry.payload);
            let chain = previous.chain.map(|hash| chain::next(hash, id, fingerprint));
            LogLink { id, fingerprint: Some(fingerprint), chain }
        };
        Some(self.entries.get(..count)?.iter().fold(self.previous, step))
    }

    /// The index of the last entry.
    pub fn end(&self) -> u64 {
        self.previous.id.index + units::to_u64(self.entries.len())
    }

    /// The last entry; `previous` if the batch is empty.
    pub fn last(&self) -> LogLink {
        self.link(self.end()).unwrap_or(self.previous)
    }
}
