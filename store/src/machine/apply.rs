//! One apply round: load and decide each item, then publish the changed rows.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use tally::command::{Command, Header, Item, Proposal};
use tally::decide::Contradiction;
use tally::election::Catalog;
use tally::outcome::{Answer, Outcome};
use tally::units;
use tally::{ItemPosition, decide, load};

use super::hash::{POINTS_MAX, SumsPoint};
use super::open::check_level;
use super::pending::Layer;
use super::round::Round;
use super::source::EntryRows;
use super::view::StateSnapshot;
use super::{Contests, Core, Dirty, Machine, Points};
use crate::codec::{self, AppliedRecord};
use crate::engine::{Engine, EngineError};
use crate::entry::{LogEntry, Payload};
use crate::error::StoreError;
use crate::lock::locked;

/// The result of a round, before it takes effect.
struct RoundResult {
    answers: Vec<Vec<Answer>>,
    applied: AppliedRecord,
    points: Points,
    changes: Layer,
    contests: Contests,
    catalog: Catalog,
    /// Whether a rehearsal began, ended, or was cleared further.
    rehearsal_changed: bool,
}

/// A decoded entry.
enum Work {
    Nothing,
    Membership(bytes::Bytes),
    Proposal(Proposal),
}

fn read(entry: LogEntry) -> Result<Work, StoreError> {
    Ok(match entry.payload {
        Payload::Blank => Work::Nothing,
        Payload::Membership(frame) => Work::Membership(frame),
        Payload::Proposal(frame) => Work::Proposal(
            codec::decode_proposal(&frame)
                .map_err(|source| StoreError::Undecodable { index: entry.id.index, source })?,
        ),
    })
}

/// Decides an item and advances the position to the next one.
fn decide_item<E: Engine>(
    round: &mut Round<'_, E>,
    place: &mut ItemPosition,
    header: &Header,
    item: &Item,
) -> Result<Answer, StoreError> {
    let index = place.index;
    let rules = |source: tally::DecideError| StoreError::Rules { index, source };
    let rows = load(&mut EntryRows { round, index }, header, item)?;
    let decision = decide(&rows, place, header, item).map_err(rules)?;
    *place = place.after(&decision).map_err(rules)?;
    round.change(&item.command, decision.effects)?;
    Ok(decision.answer)
}

impl<E: Engine> Core<E> {
    /// Computes the result of the entries without changing any state.
    fn work(&self, entries: Vec<LogEntry>) -> Result<RoundResult, StoreError> {
        let mut round = Round::new(self, entries.len());
        let mut applied = self.applied.clone();
        let mut points = Arc::clone(&self.points);
        let mut answers = Vec::with_capacity(entries.len());
        for entry in entries {
            let id = entry.id;
            if applied.id.is_some_and(|last| last.index.checked_add(1) != Some(id.index)) {
                let detail = "an entry to apply does not follow the one before";
                return Err(StoreError::LogBroken { index: id.index, detail });
            }
            let mut entry_answers = Vec::new();
            let mut cuts = false;
            match read(entry)? {
                Work::Nothing => {}
                Work::Membership(frame) => {
                    applied.membership = Some(frame);
                    applied.membership_id = Some(id);
                }
                Work::Proposal(proposal) => {
                    if proposal.items.len() > usize::from(u16::MAX) {
                        let source = Contradiction::Overflow.into();
                        return Err(StoreError::Rules { index: id.index, source });
                    }
                    cuts = is_hash_point(&proposal);
                    let mut place = ItemPosition { index: id.index, term: id.term, item: 0 };
                    for item in &proposal.items {
                        let answer = decide_item(&mut round, &mut place, &proposal.header, item)?;
                        self.refuse_unknown_level(&place, &answer)?;
                        entry_answers.push(answer);
                    }
                }
            }
            answers.push(entry_answers);
            applied.id = Some(id);
            if cuts {
                let point = SumsPoint { index: id.index, sums: round.changes().sums() };
                remember(Arc::make_mut(&mut points), point);
            }
        }
        let [before, after] = round.master_data()?;
        // Sums of elections keep the time of their last change, which must not outlive a rehearsal.
        let cleared = before.first_valid_request != after.first_valid_request || before.clearing();
        let (contests, changes) = (round.contests(), round.into_changes());
        let catalog = changes.catalog(&contests, cleared && !after.clearing())?;
        let rehearsal_changed = cleared || before.rehearsal != after.rehearsal;
        Ok(RoundResult {
            answers,
            applied,
            points,
            changes: changes.rows,
            contests,
            catalog,
            rehearsal_changed,
        })
    }

    /// Stops before an unknown feature level takes effect, because this build would then decide differently from its
    /// peers.
    fn refuse_unknown_level(&self, place: &ItemPosition, answer: &Answer) -> Result<(), StoreError> {
        if let Outcome::LevelRaised(found) = answer.outcome {
            check_level(self.levels, found, || format!("entry {}", place.index))?;
        }
        Ok(())
    }
}

/// Whether the entry holds a `Mark`. The state hash right after such an entry is recorded, so that nodes can compare
/// it.
fn is_hash_point(proposal: &Proposal) -> bool {
    proposal.items.iter().any(|item| matches!(item.command, Command::Mark))
}

/// Adds a hash point, and drops the oldest beyond the limit.
fn remember(points: &mut Vec<SumsPoint>, point: SumsPoint) {
    points.push(point);
    points.drain(..points.len().saturating_sub(POINTS_MAX));
}

impl<E: Engine> Machine<E> {
    /// Applies committed entries in order, each once, and returns the answers to their items. Their effects are visible
    /// in the view on return. Any error stops the machine permanently, and the caller must stop the node.
    pub fn apply(&self, entries: Vec<LogEntry>) -> Result<Vec<Vec<Answer>>, StoreError> {
        let answers = self.apply_in_memory(entries)?;
        self.write_back_when_due()?;
        Ok(answers)
    }

    /// The first half of [`Self::apply`], for a caller that delivers the answers in between. It must call
    /// [`Self::write_back_when_due`] next.
    pub fn apply_in_memory(&self, entries: Vec<LogEntry>) -> Result<Vec<Vec<Answer>>, StoreError> {
        let shared = &self.shared;
        let mut core = locked(&shared.core);
        if let Some(cause) = &core.failure {
            let message = format!("an earlier round failed: {cause}");
            return Err(EngineError { operation: "apply", message }.into());
        }
        let count = units::to_u64(entries.len());
        let finished = core.work(entries).inspect_err(|error| core.failure = Some(error.to_string()))?;
        {
            let mut dirty = locked(&shared.dirty);
            let mut named = locked(&shared.named);
            if finished.rehearsal_changed {
                *dirty = Dirty::All;
            }
            for (key, _) in &finished.changes {
                dirty.add(key);
                named.add(key);
            }
        }
        core.applied = finished.applied;
        core.points = finished.points;
        core.contests = finished.contests;
        core.catalog = finished.catalog;
        core.rows.pending.push(finished.changes);
        shared.entries_since_flush.fetch_add(count, Ordering::AcqRel);
        shared.moment.store(StateSnapshot::of(&core));
        Ok(finished.answers)
    }
}
