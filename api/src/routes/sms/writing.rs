//! Stores an officer's write that came by SMS, and builds the reply.
//!
//! Invariant: a message names a revision n and can replace only that revision. If revision n + 1 already contains the
//! message's form, the message is a duplicate. A duplicate gets the receipt of revision n + 1, however late it arrives.
//! Revisions that an import wrote do not count here. The officer may replace such a revision with the same numbers.

use std::sync::Arc;

use api_contract::dto::outcome::unexpected;
use api_contract::dto::sms::{SmsOutcome, SmsResult};
use api_contract::error::{Code, Problem};
use api_reads::ports::StateView;
use sms::answer::{Acceptance, Rejection};
use sms::typed::{ballot_word, paper_order};
use tally::account::Scope;
use tally::amendment::Obstacle;
use tally::command::{FormStep, Item, Principal};
use tally::digest::form_digest;
use tally::form::Form;
use tally::outcome::{Outcome, Refusal};
use tally::rules::Severity;
use tally::station::{CountKind, Receipt, TallyState, UndoState};

use super::MessageError;
use super::reading::{SmsWrite, TYPED_REASON};
use crate::routes::HandlerState;

const SAME_AS_IMPORT: &str = "Angka petugas sama dengan formulir dari impor.";

impl SmsWrite {
    fn paper_votes(&self, form: &Form) -> Vec<u32> {
        paper_order(&self.contest)
            .into_iter()
            .filter_map(|position| form.votes.get(position).copied())
            .collect()
    }

    fn accepted(
        &self,
        receipt: &Receipt,
        state: TallyState,
        newest: u32,
        replay: bool,
        site_url: &str,
    ) -> SmsResult {
        let form = &self.submission.form;
        let acceptance = Acceptance {
            receipt,
            ballot: ballot_word(&self.contest.kind).unwrap_or_else(|| self.contest.id.as_str()),
            votes: self.paper_votes(form),
            invalid: form.invalid,
            held: state == TallyState::Held,
            replaced_by: (newest > receipt.revision).then_some(newest),
            site_url,
        };
        SmsResult {
            outcome: SmsOutcome::Accepted,
            authenticated: true,
            answer: acceptance.text(),
            cause: None,
            station: Some(self.station.to_string()),
            receipt: Some(receipt.into()),
            replay,
        }
    }

    /// Determines the write's outcome from `view` alone, if possible. Returns the result if the write is already
    /// stored, an error if it cannot be stored, and `None` if it must be proposed.
    fn settled(&mut self, view: &dyn StateView) -> Result<Option<SmsResult>, MessageError> {
        let (contest, rejected) = (self.contest.id, MessageError::at(self.station));
        if self.submission.count_kind == CountKind::Rehearsal
            && view.ledger()?.master_data.rehearsal.is_none()
        {
            return Err(rejected(Rejection::RehearsalOver));
        }
        let current = view.tally(&contest, self.station)?;
        let revision = current.as_ref().map_or(0, |tally| tally.revision);
        if let Some((start, tally)) =
            self.base_digest.zip(current.as_ref()).filter(|_| revision == self.revision)
        {
            // A corrected ballot changes the digest of a stored form, and the phone may know either.
            let stored = view.events(&contest, self.station)?.into_iter().rfind(|event| event.form.is_some());
            let mut digests =
                stored.map(|event| event.digest).into_iter().chain([form_digest(&tally.form, &self.contest)]);
            if !digests.any(|digest| digest.0.starts_with(&start)) {
                return Err(rejected(Rejection::Stale));
            }
        }
        if revision > self.revision {
            let events = view.events(&contest, self.station)?;
            let digest = form_digest(&self.submission.form, &self.contest);
            let mut later =
                events.iter().filter(|event| event.revision > self.revision && event.form.is_some());
            // What an import wrote can be undone, so it is no copy of an officer's message.
            let mut stored =
                later.clone().find(|event| event.import.is_none()).filter(|event| event.digest == digest);
            if stored.is_none()
                && let Some(newest) = later.next_back().filter(|event| event.digest == digest)
                && let Some(mark) = &newest.import
            {
                if let Some(UndoState::Pending { .. }) = UndoState::of(mark.import(), &events) {
                    self.repeat_import(revision);
                    return Ok(None);
                }
                if !newest.is_undo() {
                    stored = Some(newest);
                }
            }
            if let Some(event) = stored {
                let receipt = event.receipt(contest, self.station);
                return Ok(Some(self.accepted(&receipt, event.state, revision, true, &view.site_url())));
            }
        }
        let (is_typed, is_private) = (self.request.is_none(), view.ledger()?.master_data.is_private());
        Err(rejected(match current.map(|tally| tally.form) {
            Some(form) if is_typed && !self.may_be_retyped(view, &form)? => Rejection::FinalFormExists,
            _ if revision == self.revision => return Ok(None),
            _ if !is_typed => Rejection::Stale,
            // The answer passes through the gateway, which has not seen a form that came another way.
            Some(_) if is_private => Rejection::Replaceable { revision, votes: Vec::new(), invalid: None },
            Some(form) => {
                Rejection::Replaceable { revision, votes: self.paper_votes(&form), invalid: form.invalid }
            }
            None => Rejection::NothingToReplace,
        }))
    }

    /// Makes this write store the numbers of an import's `revision` as the officer's own, which no undo takes back.
    fn repeat_import(&mut self, revision: u32) {
        self.revision = revision;
        self.submission.reason.get_or_insert_with(|| SAME_AS_IMPORT.to_owned());
        if self.request.is_none() {
            // The import's numbers are public. Typing them must not open the form to typed corrections.
            self.submission.reason = Some(format!("{SAME_AS_IMPORT} {TYPED_REASON}"));
        }
    }

    /// Whether a typed message may replace the stored `form`. Anyone who has seen the printed code can type one, so it
    /// replaces only a form that was typed too, or a partial one in a contest that waits for whole ones.
    fn may_be_retyped(&self, view: &dyn StateView, form: &Form) -> Result<bool, MessageError> {
        if !form.partial() || self.partial_forms_are_provisional() {
            return Ok(form.partial());
        }
        let events = view.events(&self.contest.id, self.station)?;
        let mut forms = events.iter().rev().filter(|event| event.form.is_some()).peekable();
        let stored = forms.peek().map(|event| event.digest);
        // The undo of an import brings a form back, with a reason of its own.
        let origin = forms.find(|event| event.import.is_none()).filter(|event| Some(event.digest) == stored);
        Ok(origin
            .and_then(|event| event.reason.as_ref())
            .is_some_and(|reason| reason.starts_with(TYPED_REASON)))
    }

    fn partial_forms_are_provisional(&self) -> bool {
        self.contest.partial_forms && !self.contest.status.short_form
    }

    fn item(&self) -> Item {
        let step = match (self.revision, self.submission.clone()) {
            (0, submission) => FormStep::Report { submission },
            (revision, submission) => FormStep::Correct { revision, submission },
        };
        Item { request: self.request, command: step.on(self.contest.id, self.station) }
    }
}

/// Maps the state machine's refusal to the rejection for the sender. `None` if the gateway should retry.
fn rejection(refusal: &Refusal) -> Option<Rejection> {
    if let Refusal::ConfirmationRequired { flags, .. } = refusal {
        let broken = flags.iter().filter(|flag| flag.severity == Severity::Confirm);
        return Some(Rejection::Rules(broken.map(|flag| flag.rule).collect()));
    }
    match refusal {
        Refusal::Unauthenticated
        | Refusal::LevelTooLow { .. }
        | Refusal::Obstructed(Obstacle::CountOpening) => None,
        Refusal::Obstructed(Obstacle::BeforePoll) => Some(Rejection::BeforePoll),
        Refusal::Obstructed(Obstacle::RehearsalOver) => Some(Rejection::RehearsalOver),
        Refusal::Forbidden | Refusal::StationUnknown | Refusal::ContestUnknown | Refusal::ContestNotHeld => {
            Some(Rejection::Station)
        }
        Refusal::InvalidForm(_) | Refusal::ConfirmationRequired { .. } => Some(Rejection::Rules(Vec::new())),
        Refusal::StaleRevision { .. } | Refusal::IdempotencyMismatch => Some(Rejection::Stale),
        Refusal::Obstructed(_)
        | Refusal::InvalidState { .. }
        | Refusal::SamePerson
        | Refusal::DefinitionConflict(_)
        | Refusal::LevelOutOfOrder { .. }
        | Refusal::AlreadyFounded
        | Refusal::ComplaintsFull
        | Refusal::ComplaintUnknown
        | Refusal::ComplaintAnswered
        | Refusal::ComplaintWithoutText
        | Refusal::AttachmentUnknown
        | Refusal::InvalidComplaint(_) => Some(Rejection::Locked),
    }
}

/// Proposes the write, unless the linearizable `view` shows that it is already stored or cannot be stored.
pub(super) async fn write(
    state: &HandlerState,
    view: Arc<dyn StateView>,
    gateway: Scope,
    mut write: SmsWrite,
) -> Result<SmsResult, MessageError> {
    let rejected = MessageError::at(write.station);
    if !gateway.covers(write.station) {
        return Err(rejected(Rejection::OtherGateway));
    }
    if let Some(result) = write.settled(view.as_ref())? {
        return Ok(result);
    }
    let site_url = view.site_url();
    drop(view);
    let principal =
        Principal::Sms { account: write.account.id, sessions_after: write.account.sessions_after };
    let answer = state.submit_one(principal, write.item()).await?;
    if let Outcome::Tallied { receipt, state, .. } = &answer.outcome {
        return Ok(write.accepted(receipt, *state, receipt.revision, answer.replay, &site_url));
    }
    let Outcome::Refused(refusal) = &answer.outcome else { return Err(unexpected(&answer.outcome).into()) };
    // Another gateway may have stored a copy of this message first.
    if let Some(result) = write.settled(state.linearizable().await?.as_ref())? {
        return Ok(result);
    }
    Err(rejection(refusal).map_or_else(|| Problem::new(Code::Overloaded).into(), rejected))
}
