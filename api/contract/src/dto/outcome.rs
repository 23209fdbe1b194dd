//! Converts command outcomes to responses.

use http::StatusCode;
use serde::{Deserialize, Serialize};
use tally::outcome::{FormProblem, Outcome, Refusal};
use utoipa::ToSchema;

use super::flags::{Flag, Subject, pointer};
use super::proposals::proposals;
use super::receipt::Receipt;
use super::sets;
use super::text::grouped;
use crate::error::{Code, FieldError, Problem};

/// Response to an accepted form.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct Accepted {
    /// The receipt for the accepted form.
    pub receipt: Receipt,
    /// Current form state.
    #[schema(value_type = sets::FormState)]
    pub state: String,
    /// Broken rules.
    pub flags: Vec<Flag>,
}

/// Response to a request that holds, releases, certifies or approves a form, or adds photos to it.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct Moved {
    /// The receipt.
    pub receipt: Receipt,
    /// Current form state.
    #[schema(value_type = sets::FormState)]
    pub state: String,
}

/// Converts the outcome of submitting or correcting a form into a response: 201 for a new form, else 200.
pub fn accepted(outcome: &Outcome, subject: Subject<'_>) -> Result<(StatusCode, Accepted), Problem> {
    match outcome {
        Outcome::Tallied { receipt, state, flags, first, .. } => {
            let status = if *first { StatusCode::CREATED } else { StatusCode::OK };
            let flags = Flag::all(flags, subject);
            Ok((status, Accepted { receipt: receipt.into(), state: state.name().to_owned(), flags }))
        }
        Outcome::Refused(refusal) => Err(refused(refusal, subject)),
        Outcome::Defined { .. }
        | Outcome::SessionOpened { .. }
        | Outcome::Done
        | Outcome::NodeAllocated(_)
        | Outcome::LevelRaised(_)
        | Outcome::Complained(_) => Err(unexpected(outcome)),
    }
}

/// Converts the outcome of holding, releasing, certifying or approving a form into a response.
pub fn moved(outcome: &Outcome) -> Result<Moved, Problem> {
    match outcome {
        Outcome::Tallied { receipt, state, .. } => {
            Ok(Moved { receipt: receipt.into(), state: state.name().to_owned() })
        }
        Outcome::Refused(refusal) => Err(Problem::of_refusal(refusal)),
        Outcome::Defined { .. }
        | Outcome::SessionOpened { .. }
        | Outcome::Done
        | Outcome::NodeAllocated(_)
        | Outcome::LevelRaised(_)
        | Outcome::Complained(_) => Err(unexpected(outcome)),
    }
}

/// The error response for an outcome that does not match its command. Such an outcome is a bug.
pub fn unexpected(outcome: &Outcome) -> Problem {
    tracing::error!(?outcome, "outcome does not match its command; this is a bug");
    Problem::new(Code::Internal)
}

/// Converts a refusal to a problem, with details from the form.
pub fn refused(refusal: &Refusal, subject: Subject<'_>) -> Problem {
    let mut problem = without_proposals(refusal, subject);
    if matches!(refusal, Refusal::ConfirmationRequired { .. }) {
        problem.extra.proposals = Some(proposals(subject));
    }
    problem
}

/// Like [`refused`], for a client that shows no proposals. Finding them costs several times as much as storing a form.
pub fn without_proposals(refusal: &Refusal, subject: Subject<'_>) -> Problem {
    let mut problem = Problem::of_refusal(refusal);
    match refusal {
        Refusal::InvalidForm(problems) => {
            problem.extra.errors =
                Some(problems.iter().map(|problem| form_error(*problem, subject)).collect());
        }
        Refusal::ConfirmationRequired { flags, reason_missing, photo_missing } => {
            problem.extra.flags = Some(Flag::all(flags, subject));
            let missing = match (reason_missing, photo_missing) {
                (true, true) => Some(texts::confirmation_needs_both()),
                // The form breaks no rule, so it needs no confirmation. It needs a reason only because it is a
                // correction.
                (true, false) if flags.is_empty() => Some(texts::correction_needs_reason()),
                (true, false) => Some(texts::confirmation_needs_reason()),
                (false, true) => Some(texts::confirmation_needs_photo()),
                (false, false) => None,
            };
            if let Some(missing) = missing {
                problem.explain(missing);
            }
        }
        Refusal::Unauthenticated
        | Refusal::Forbidden
        | Refusal::SamePerson
        | Refusal::StationUnknown
        | Refusal::ContestUnknown
        | Refusal::ContestNotHeld
        | Refusal::IdempotencyMismatch
        | Refusal::StaleRevision { .. }
        | Refusal::InvalidState { .. }
        | Refusal::DefinitionConflict(_)
        | Refusal::LevelTooLow { .. }
        | Refusal::LevelOutOfOrder { .. }
        | Refusal::AlreadyFounded
        | Refusal::Obstructed(_)
        | Refusal::ComplaintsFull
        | Refusal::ComplaintUnknown
        | Refusal::ComplaintAnswered
        | Refusal::ComplaintWithoutText
        | Refusal::AttachmentUnknown
        | Refusal::InvalidComplaint(_) => {}
    }
    problem
}

/// Builds the field error for one problem of an invalid form, such as an impossibly large count.
fn form_error(problem: FormProblem, subject: Subject<'_>) -> FieldError {
    let (pointer, detail) = match problem {
        FormProblem::CountTooLarge { field, count_max } => (
            format!("/form{}", pointer(field, subject.contest)),
            texts::count_too_large(grouped(u64::from(count_max))),
        ),
        FormProblem::PartMissing(field) => {
            let place = pointer(field, subject.contest);
            let part = place.split('/').nth(1).unwrap_or_default();
            (format!("/form/{part}"), texts::part_missing())
        }
        FormProblem::OptionsDiffer => ("/form/votes".to_owned(), texts::options_differ()),
        FormProblem::ReasonTooLong => ("/reason".to_owned(), texts::reason_too_long()),
        FormProblem::TooManyAttachments => ("/attachments".to_owned(), texts::too_many_attachments()),
    };
    FieldError::new(pointer, detail)
}
