//! Problem details (RFC 9457): the single response format for all refusals and failures.
//!
//! Invariant: each error code has one HTTP status and is either retryable or not. An exhaustive `match` defines each of
//! these two properties.

mod cause;
mod code;
mod obstacle;

use axum_core::body::Body;
use axum_core::response::IntoResponse;
use http::header::{ALLOW, CONTENT_TYPE, LINK, RETRY_AFTER};
use http::{HeaderValue, Response};
use serde::{Deserialize, Serialize};
use tally::ids::hex;
use tally::outcome::{ComplaintProblem, Refusal};
use texts::Message;
use utoipa::ToSchema;

use crate::dto::flags::{Flag, Proposal};
use crate::dto::sets;

pub use cause::Cause;
pub use code::Code;
pub(crate) use code::ProblemCode;
pub use obstacle::withdrawal_message;

/// An error in one field of a request.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct FieldError {
    /// JSON pointer into the body, or the name of a header or query parameter.
    pub pointer: String,
    /// The error, in Indonesian.
    pub detail: String,
    /// The machine-readable form of `detail`: a message code and the values in the message.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cause: Option<Cause>,
}

impl FieldError {
    pub fn new(pointer: impl Into<String>, message: Message) -> Self {
        Self { pointer: pointer.into(), detail: message.indonesian(), cause: Cause::of(message) }
    }
}

/// An error response that has no request id yet.
#[derive(Clone, Debug)]
pub struct Problem {
    pub code: Code,
    /// Specific detail; replaces the code's general advice.
    pub detail: Option<String>,
    pub extra: Box<Extra>,
    /// Overrides the code's default retry delay, in seconds.
    pub retry_after_s: Option<u32>,
    /// The `Allow` header of a 405 response.
    pub allow: Option<String>,
    /// URL of another node that may have the resource, sent as `Link`.
    pub instead: Option<String>,
    /// Whether this error is the stored outcome of an earlier request with the same idempotency key.
    pub replay: bool,
}

/// JSON fields that only some problems have.
#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize, ToSchema)]
pub struct Extra {
    /// `detail` as a code with values, if the problem has a specific detail.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cause: Option<Cause>,
    /// The broken rules. Sent with `confirmation-required`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub flags: Option<Vec<Flag>>,
    /// Proposed repairs to the form. Sent with `confirmation-required`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub proposals: Option<Vec<Proposal>>,
    /// The form's current state. Sent with `invalid-state`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<sets::FormState>)]
    pub state: Option<String>,
    /// The form's current revision. Sent with `stale-revision` and `invalid-state`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub current_revision: Option<u32>,
    /// The form's current digest; null when there is no form. Sent with `stale-revision`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub digest: Option<Option<String>>,
    /// Field errors.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub errors: Option<Vec<FieldError>>,
}

/// Problem details (RFC 9457).
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
pub struct ProblemBody {
    /// `urn:rakit:problem:CODE`.
    #[serde(rename = "type")]
    pub kind: String,
    /// Short summary.
    pub title: String,
    /// The HTTP status.
    pub status: u16,
    /// Explains what went wrong with this request, and what the client should do.
    pub detail: String,
    /// Request id.
    pub instance: String,
    /// Stable code.
    #[schema(value_type = ProblemCode)]
    pub code: String,
    /// Whether the same request may succeed later.
    pub retryable: bool,
    /// Additional fields that depend on the kind of problem.
    #[serde(flatten)]
    pub extra: Extra,
}

impl Problem {
    /// A problem with the code's default text.
    pub fn new(code: Code) -> Self {
        Self {
            code,
            detail: None,
            extra: Box::default(),
            retry_after_s: code.retry_after_s(),
            allow: None,
            instead: None,
            replay: false,
        }
    }

    pub fn with_detail(code: Code, message: Message) -> Self {
        let mut problem = Self::new(code);
        problem.explain(message);
        problem
    }

    /// Sets `message` as the problem's detail, which is shown instead of the error code's default text.
    pub fn explain(&mut self, message: Message) {
        (self.detail, self.extra.cause) = (Some(message.indonesian()), Cause::of(message));
    }

    /// Builds a 400 problem that reports one invalid field.
    pub fn invalid_field(pointer: impl Into<String>, message: Message) -> Self {
        Self::invalid_fields(vec![FieldError::new(pointer, message)])
    }

    /// The problem for an invalid form or file. `message` is used both as the detail and as a field error.
    pub fn invalid_form(pointer: &str, message: Message) -> Self {
        let mut problem = Self::with_detail(Code::InvalidForm, message.clone());
        problem.extra.errors = Some(vec![FieldError::new(pointer, message)]);
        problem
    }

    /// A problem with several field errors.
    pub fn invalid_fields(errors: Vec<FieldError>) -> Self {
        let mut problem = Self::new(Code::BadRequest);
        problem.extra.errors = Some(errors);
        problem
    }

    pub fn body(&self, request_id: &str) -> ProblemBody {
        ProblemBody {
            kind: format!("urn:rakit:problem:{}", self.code.name()),
            title: self.code.title().to_owned(),
            status: self.code.status().as_u16(),
            detail: self.detail.clone().unwrap_or_else(|| self.code.advice(texts::Language::Indonesian)),
            instance: request_id.to_owned(),
            code: self.code.name().to_owned(),
            retryable: self.code.retryable(),
            extra: (*self.extra).clone(),
        }
    }

    pub fn respond(&self, request_id: &str) -> Response<Body> {
        let body = serde_json::to_vec(&self.body(request_id)).unwrap_or_default();
        let mut response = Response::new(Body::from(body));
        *response.status_mut() = self.code.status();
        let headers = response.headers_mut();
        headers.insert(CONTENT_TYPE, HeaderValue::from_static("application/problem+json"));
        if self.code.status() == http::StatusCode::UNAUTHORIZED {
            headers.insert(http::header::WWW_AUTHENTICATE, HeaderValue::from_static("Bearer"));
        }
        if let Some(seconds) = self.retry_after_s {
            headers.insert(RETRY_AFTER, HeaderValue::from(seconds));
        }
        if let Some(allow) = self.allow.as_deref().and_then(|allow| HeaderValue::from_str(allow).ok()) {
            headers.insert(ALLOW, allow);
        }
        let instead = self.instead.as_deref().map(|url| format!("<{url}>; rel=\"alternate\""));
        if let Some(instead) = instead.and_then(|link| HeaderValue::from_str(&link).ok()) {
            headers.insert(LINK, instead);
        }
        if self.replay {
            headers.insert("idempotent-replay", HeaderValue::from_static("true"));
        }
        response
    }

    /// Converts a refusal to a problem. Does not fill in `flags`, the list of broken rules. A caller that has the form
    /// adds that list.
    pub fn of_refusal(refusal: &Refusal) -> Self {
        let code = Code::parse(refusal.code()).unwrap_or(Code::Internal);
        let mut problem = Self::new(code);
        match refusal {
            Refusal::StationUnknown => problem.explain(texts::station_unknown()),
            Refusal::ContestUnknown => problem.explain(texts::contest_unknown()),
            Refusal::ContestNotHeld => problem.explain(texts::contest_not_at_station()),
            Refusal::StaleRevision { current_revision, digest } => {
                problem.extra.current_revision = Some(*current_revision);
                problem.extra.digest = Some(digest.map(|digest| hex(&digest.0)));
            }
            Refusal::InvalidState { state, current_revision } => {
                problem.extra.state = Some(state.name().to_owned());
                problem.extra.current_revision = Some(*current_revision);
            }
            Refusal::AlreadyFounded => problem.explain(texts::already_founded()),
            Refusal::LevelTooLow { level } => problem.explain(texts::level_too_low(level)),
            Refusal::LevelOutOfOrder { level } => problem.explain(texts::level_out_of_order(level)),
            Refusal::SamePerson => problem.explain(texts::same_person()),
            Refusal::ComplaintUnknown => problem.explain(texts::complaint_unknown()),
            Refusal::ComplaintAnswered => problem.explain(texts::complaint_answered()),
            Refusal::ComplaintWithoutText => problem.explain(texts::complaint_without_text()),
            Refusal::AttachmentUnknown => problem.explain(texts::attachment_not_found()),
            Refusal::InvalidComplaint(wrong) => problem.extra.errors = Some(vec![complaint_error(*wrong)]),
            Refusal::Obstructed(obstacle) => problem.explain(obstacle::obstacle_message(*obstacle)),
            Refusal::ComplaintsFull
            | Refusal::Unauthenticated
            | Refusal::Forbidden
            | Refusal::IdempotencyMismatch
            | Refusal::InvalidForm(_)
            | Refusal::ConfirmationRequired { .. }
            | Refusal::DefinitionConflict(_) => {}
        }
        problem
    }
}

/// The field error for an invalid complaint, or an invalid reply to one.
fn complaint_error(problem: ComplaintProblem) -> FieldError {
    let (pointer, detail) = match problem {
        ComplaintProblem::Text => ("/text", texts::complaint_text_refused()),
        ComplaintProblem::Field => ("/field", texts::complaint_box_unknown()),
        ComplaintProblem::Count => ("/read", texts::complaint_count_wrong()),
    };
    FieldError::new(pointer, detail)
}

impl IntoResponse for Problem {
    /// Leaves the body empty. The outermost HTTP layer writes the body, because it knows the request id.
    fn into_response(self) -> axum_core::response::Response {
        let mut response = Response::new(Body::empty());
        *response.status_mut() = self.code.status();
        response.extensions_mut().insert(self);
        response
    }
}
