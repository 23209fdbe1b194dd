//! One apply round: run the rules on each item, add the changed rows to the write buffer, then publish a view.
//!
//! Invariant: a view's rows, applied position, hash sums and hash points all belong to the same log index. A round
//! ends by its work, so its memory does not depend on how many entries the caller passes.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::sync::atomic::Ordering;

use tally::amendment::MasterData;
use tally::command::{Command, Proposal};
use tally::decide::Contradiction;
use tally::election::Catalog;
use tally::outcome::{Answer, Outcome};
use tally::query::StateQueries as _;
use tally::row::{Row, RowKey};
use tally::state::{Contests, State as _};
use tally::{ItemPosition, Levels, decide, units};

use super::buffer::Chunk;
use super::chain::{self, ChainWriter};
use super::hash::{POINTS_MAX, SumsPoint};
use super::open::{check_level, read_catalog};
use super::round::{Base, Round};
use super::view::{StateSnapshot, View};
use super::{Core, DirtyRegions, Machine};
use crate::codec;
use crate::engine::{Engine, EngineError};
use crate::entry::{LogEntry, LogId, Payload};
use crate::error::StoreError;
use crate::keys;
use crate::read_ahead::ReadAhead;

/// A round ends once its [work](tally::work) reaches this fraction of the write buffer's limit.
const ROUNDS_PER_BUFFER: usize = 2;

/// Refuses an entry that does not directly follow the last applied one. The first entry may have any index.
fn check_follows(last: Option<LogId>, next: LogId) -> Result<(), StoreError> {
    if last.is_some_and(|last| last.index.checked_add(1) != Some(next.index)) {
        let detail = "an entry to apply does not follow the one before";
        return Err(StoreError::LogBroken { index: next.index, detail });
    }
    Ok(())
}

fn decide_all<E: Engine>(
    round: &mut Round<'_, E>,
    levels: Levels,
    LogId { term, index }: LogId,
    proposal: &Proposal,
    work_max: u64,
) -> Result<Vec<Answer>, StoreError> {
    if proposal.items.len() > usize::from(u16::MAX) {
        return Err(StoreError::Rules { index, source: Contradiction::Overflow.into() });
    }
    let mut place = ItemPosition::first(index, term);
    let mut answers = Vec::with_capacity(proposal.items.len());
    for item in &proposal.items {
        round.is_form_step = matches!(item.command, Command::OnForm { .. });
        // A panic is caught only to name its entry. The round is dropped, and the machine stops.
        let answer = catch_unwind(AssertUnwindSafe(|| decide(round, &mut place, &proposal.header, item)))
            .map_err(|_| StoreError::EntryAborted { index, cause: "the rules panicked".to_owned() })?
            .map_err(|source| round.failure.take().unwrap_or(StoreError::Rules { index, source }))?;
        if place.work > work_max {
            let cause = format!("it needs more than {} MiB of memory", work_max >> 20);
            return Err(StoreError::EntryAborted { index, cause });
        }
        // Stop before an unknown feature level takes effect. Otherwise this node would diverge from its peers.
        if let Outcome::LevelRaised(found) = answer.outcome {
            check_level(levels, found, || format!("entry {index}"))?;
        }
        answers.push(answer);
    }
    round.written += place.work;
    Ok(answers)
}

fn add_hash_point(points: &mut Vec<SumsPoint>, point: SumsPoint, chunk: &mut Chunk) {
    chunk.add(&keys::hash_point(point.index), Some(&codec::encode_sums(&point.sums)));
    points.push(point);
    for dropped in points.drain(..points.len().saturating_sub(POINTS_MAX)) {
        chunk.add(&keys::hash_point(dropped.index), None);
    }
}

fn master_data(ledger: Option<&Row>) -> MasterData {
    if let Some(Row::Ledger(ledger)) = ledger { ledger.master_data } else { MasterData::default() }
}

fn has_chain(ledger: Option<&Row>) -> bool {
    matches!(ledger, Some(Row::Ledger(ledger)) if ledger.has_chain())
}

enum CatalogUpdate {
    Done(Catalog),
    /// An existing contest changed, so the catalog must be reloaded from the rows.
    Reload,
    /// The catalog contradicts the stored sums, and must be reloaded too.
    Repair,
}

/// The catalog after a batch of entries is applied.
fn updated_catalog<E: Engine>(
    before: &View<E>,
    round: &Round<'_, E>,
    contests: &Contests,
) -> Result<CatalogUpdate, StoreError> {
    let mut added = Vec::new();
    for (key, stored) in &round.watched {
        match (key, stored) {
            (RowKey::Contest(_), Some(_)) => return Ok(CatalogUpdate::Reload),
            (RowKey::Contest(id), None) => added.extend(contests.get(id).cloned()),
            _ => {}
        }
    }
    let mut catalog = before.catalog().clone();
    // Add the new contests first, with the regions as they were before this round. The loop below then applies the
    // round's changes.
    catalog.add(added, |code| before.region(code))?;
    for (key, stored) in &round.watched {
        if catalog.depends_on(key)
            && let Err(error) = catalog.update(key, stored.as_deref(), round.held(key))
        {
            tracing::error!(%error, "party totals are read again from the rows; report this bug");
            return Ok(CatalogUpdate::Repair);
        }
    }
    Ok(CatalogUpdate::Done(catalog))
}

impl<E: Engine> Machine<E> {
    /// Applies committed entries in order, each once, and returns the answers to their items. Their effects are visible
    /// in the view on return. Any error stops the machine permanently, and the caller must stop the node.
    pub fn apply(&self, entries: Vec<LogEntry>) -> Result<Vec<Vec<Answer>>, StoreError> {
        self.apply_within(entries, u64::MAX)
    }

    /// Like [`Self::apply`], but an entry with more work than `entry_work_max` is an error. Only a recovery may set a
    /// limit, because a member of a cluster must apply whatever its peers apply.
    pub(crate) fn apply_within(
        &self,
        entries: Vec<LogEntry>,
        entry_work_max: u64,
    ) -> Result<Vec<Vec<Answer>>, StoreError> {
        let mut answers = Vec::with_capacity(entries.len());
        let mut entries = entries.into_iter();
        loop {
            self.flush_if_full()?;
            let mut core = self.shared.core.lock();
            if let Some(cause) = &core.failure {
                let message = format!("an earlier round or flush failed: {cause}");
                return Err(EngineError { operation: "apply", message }.into());
            }
            let round = self.run_round(&mut core, &mut entries, entry_work_max);
            answers.extend(round.inspect_err(|error| core.failure = Some(error.to_string()))?);
            if entries.as_slice().is_empty() {
                return Ok(answers);
            }
        }
    }

    /// Applies the next entries, at least one, until the round is full.
    fn run_round(
        &self,
        core: &mut Core<E>,
        entries: &mut std::vec::IntoIter<LogEntry>,
        entry_work_max: u64,
    ) -> Result<Vec<Vec<Answer>>, StoreError> {
        let round_work_max = units::to_u64(self.shared.memory.buffer_bytes_max / ROUNDS_PER_BUFFER);
        let view = self.view();
        let StateSnapshot { stored, buffer, lookup, contests, catalog, .. } = &*view.state;
        // A flush may change the database meanwhile, but only in rows that `buffer` has.
        let ahead = ReadAhead::default();
        let database = ahead.of(&core.engine);
        let base = Base {
            rows: buffer.over(&database),
            index: view.index(),
            lookup,
            recent: &mut core.recent,
            contests,
            catalog,
        };
        let mut round = Round::new(base, entries.len());
        let ledger_before = round.row(&RowKey::Ledger).map_err(|source| {
            round.failure.take().unwrap_or(StoreError::Rules { index: view.index(), source: source.into() })
        })?;

        let mut chain = ChainWriter::default();
        if has_chain(ledger_before.as_deref()) {
            chain = ChainWriter::after(&buffer.over(&core.engine), view.index())?;
        }
        let mut applied = view.applied().clone();
        let mut sums = view.state.sums.clone();
        let mut points = Arc::clone(&view.state.points);
        let mut chunks = Vec::new();
        let mut answers = Vec::with_capacity(entries.len());
        for LogEntry { id, payload } in entries {
            check_follows(applied.id, id)?;
            applied.id = Some(id);
            let fingerprint = chain::fingerprint(&payload);
            match payload {
                Payload::Blank => answers.push(Vec::new()),
                Payload::Membership(frame) => {
                    applied.membership_id = Some(id);
                    applied.membership = Some(frame);
                    answers.push(Vec::new());
                }
                Payload::Proposal(frame) => {
                    let proposal = codec::decode_proposal(&frame)
                        .map_err(|source| StoreError::Undecodable { index: id.index, source })?;
                    answers.push(decide_all(&mut round, self.levels(), id, &proposal, entry_work_max)?);
                    // Record a hash point after each `Command::Mark`. Nodes compare their state hashes there.
                    if proposal.items.iter().any(|item| matches!(item.command, Command::Mark)) {
                        let mut chunk = round.encode(&mut sums);
                        let point = SumsPoint { index: id.index, sums: sums.clone() };
                        add_hash_point(Arc::make_mut(&mut points), point, &mut chunk);
                        chunks.push(chunk);
                    }
                }
            }
            if chain.has_begun() || has_chain(round.held(&RowKey::Ledger)) {
                chain.push(id, fingerprint);
            }
            if round.work() >= round_work_max {
                break;
            }
        }
        let mut chunk = round.encode(&mut sums);
        chain.finish(&mut chunk);
        chunks.push(chunk);

        let bytes = chunks.iter().map(Chunk::bytes).sum();
        let mut buffer = buffer.clone();
        for chunk in chunks {
            buffer.push(chunk)?;
        }

        let before = master_data(ledger_before.as_deref());
        let after = master_data(round.held(&RowKey::Ledger));
        let cleared = before.first_valid_request != after.first_valid_request || before.clearing();
        let rehearsal_changed = cleared || before.rehearsal != after.rehearsal;
        // The catalog records when each election's sums last changed. Removing a rehearsal's forms must reset those
        // times, so the catalog is reloaded once the removal ends.
        let removal_ended = cleared && !after.clearing();
        let contests = round.contests();
        let update = updated_catalog(&view, &round, &contests)?;
        let is_repaired = matches!(update, CatalogUpdate::Repair);
        self.shared.party_totals_rebuilds.fetch_add(is_repaired.into(), Ordering::Relaxed);
        let catalog = match update {
            CatalogUpdate::Done(updated) if !removal_ended => updated,
            CatalogUpdate::Done(_) | CatalogUpdate::Reload | CatalogUpdate::Repair => {
                read_catalog(&buffer.over(&core.engine), &contests)?
            }
        };

        let next = StateSnapshot {
            stored: Arc::clone(stored),
            buffer,
            sums,
            lookup: Arc::clone(lookup),
            applied,
            points,
            contests,
            catalog,
            shares: round.shares(&view.state.shares),
        };
        self.publish(next, &round, rehearsal_changed || is_repaired);
        self.shared.entries_since_flush.fetch_add(units::to_u64(answers.len()), Ordering::AcqRel);
        self.shared.bytes_since_flush.fetch_add(units::to_u64(bytes), Ordering::AcqRel);
        Ok(answers)
    }

    /// Updates the dirty regions, the new attachments and the caches, then publishes the view.
    fn publish(&self, next: StateSnapshot<E>, round: &Round<'_, E>, changes_all: bool) {
        let mut dirty = self.shared.dirty.lock();
        let mut attachments = self.shared.attachments.lock();
        if changes_all {
            *dirty = DirtyRegions::ALL;
        }
        for (key, slot) in round.changed() {
            dirty.add(key);
            if slot.row.is_some() {
                attachments.add(key);
            }
            next.lookup.change(key, slot, next.index());
        }
        self.shared.state.store(Arc::new(next));
    }
}
