//! Request deduplication: a request and its retries have one effect and one answer (promise P2).
//!
//! Invariant: an idempotency key is stored when its request is first decided. It is kept until it is
//! `REQUEST_AGE_MS_MIN` old and `REQUESTS_KEPT_MIN` newer keys exist. The expiry queue contains exactly the stored
//! keys, in arrival order, without gaps.

use core::ops::Range;

use crate::amendment::Obstacle;
use crate::command::{Item, RequestIdentity};
use crate::outcome::{Answer, Outcome, Refusal};
use crate::row::{Ledger, QueuedRequest, RememberedAnswer, RequestRecord, Row, RowKey};
use crate::station::{Event, EventKind};

use super::draft::{Case, Draft};
use super::error::{Contradiction, DecideError};

/// Minimum lifetime of an idempotency key: 48 hours, in milliseconds, measured by the Raft log's timestamps.
pub const REQUEST_AGE_MS_MIN: u64 = 48 * 60 * 60 * 1000;
/// An idempotency key is kept until at least this many newer keys have been stored.
pub const REQUESTS_KEPT_MIN: u64 = 1_000_000;
/// Maximum number of expired idempotency records that one decision deletes. It is above 1 so that a backlog of such
/// records shrinks after a burst of requests.
pub const REQUESTS_EXPIRED_MAX: u64 = 4;

/// The sequence numbers of the next idempotency records to expire. The newest `REQUESTS_KEPT_MIN` records are never
/// included. The caller must still check each record's age.
fn expirable(ledger: &Ledger) -> Range<u64> {
    // Keep the newest `REQUESTS_KEPT_MIN` requests. The last of them has sequence `requests_next - 1`.
    let end = ledger.requests_next.saturating_sub(REQUESTS_KEPT_MIN);
    let first = ledger.requests_first;
    first..end.min(first + REQUESTS_EXPIRED_MAX).max(first)
}

/// The answer to a request whose key is known: the stored answer, or a refusal if the fingerprint differs.
pub(super) fn known_answer(case: &Case<'_>, item: &Item) -> Result<Option<Answer>, DecideError> {
    let Some(request) = &item.request else {
        return Ok(None);
    };
    let Some(record) = case.rows.request(case.header.principal.account(), request.key)? else {
        return Ok(None);
    };
    if record.fingerprint != request.fingerprint {
        return Ok(Some(Answer { outcome: Outcome::Refused(Refusal::IdempotencyMismatch), replay: false }));
    }
    let outcome = match &record.answer {
        RememberedAnswer::Outcome(outcome) => outcome.clone(),
        RememberedAnswer::Event(_) if record.sequence < case.ledger.master_data.first_valid_request => {
            Outcome::Refused(Refusal::Obstructed(Obstacle::RehearsalOver))
        }
        RememberedAnswer::Event(change) => {
            let event = case.rows.event(change.contest, change.station, change.event)?;
            let event = event.ok_or(Contradiction::RememberedEvent)?;
            tallied(change.contest, change.station, event)
        }
    };
    Ok(Some(Answer { outcome, replay: true }))
}

/// Rebuilds a command's outcome from the event that the command wrote, without reading other rows.
pub(super) fn tallied(
    contest: crate::ids::ContestId,
    station: crate::region::StationCode,
    event: &Event,
) -> Outcome {
    Outcome::Tallied {
        receipt: event.receipt(contest, station),
        state: event.state,
        flags: event.flags.clone(),
        first: event.kind == EventKind::Report,
        differences: event.differences.clone(),
    }
}

/// Stores the answer under the request key. `Unauthenticated` and `CountOpening` are not stored, so that the client can
/// retry with the same key.
pub(super) fn remember(
    case: &Case<'_>,
    draft: &mut Draft,
    request: &RequestIdentity,
    outcome: &Outcome,
) -> Result<(), DecideError> {
    if matches!(
        outcome,
        Outcome::Refused(Refusal::Unauthenticated | Refusal::Obstructed(Obstacle::CountOpening))
    ) {
        return Ok(());
    }
    let answer = draft
        .change(case.place)
        .map_or_else(|| RememberedAnswer::Outcome(outcome.clone()), RememberedAnswer::Event);
    let sequence = draft.ledger.requests_next;
    draft.ledger.requests_next = sequence.checked_add(1).ok_or(Contradiction::Overflow)?;
    let account = case.header.principal.account();
    let record = RequestRecord { fingerprint: request.fingerprint, sequence, answer };
    let queued = QueuedRequest { account, key: request.key, at: case.now };
    draft.put(RowKey::Request(account, request.key), Row::Request(record));
    draft.put(RowKey::RequestQueue(sequence), Row::RequestQueue(queued));
    Ok(())
}

/// Deletes a few idempotency records that are past both the age limit and the count limit, oldest first.
pub(super) fn expire(case: &Case<'_>, draft: &mut Draft) -> Result<(), DecideError> {
    for sequence in expirable(case.ledger) {
        let queued = case.rows.queued_request(sequence)?.ok_or(Contradiction::RequestQueueGap)?;
        if case.now.ms_since(queued.at) <= REQUEST_AGE_MS_MIN {
            break;
        }
        draft.delete(RowKey::Request(queued.account, queued.key));
        draft.delete(RowKey::RequestQueue(sequence));
        draft.ledger.requests_first = sequence.checked_add(1).ok_or(Contradiction::Overflow)?;
    }
    Ok(())
}
