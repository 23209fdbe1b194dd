//! Helpers that build HTTP responses: JSON bodies, paginated lists and 204 responses to commands.

use api_contract::dto::outcome::unexpected;
use api_contract::error::{Code, Problem};
use axum::http::header::{CACHE_CONTROL, CONTENT_TYPE, LINK};
use axum::http::{HeaderValue, StatusCode};
use axum::response::{IntoResponse as _, Response};
use serde::Serialize;
use tally::outcome::{Answer, Outcome};

use super::params::Params;
use super::{ViewStamp, compression};

pub(super) fn serialized<T: Serialize>(value: &T) -> Result<Vec<u8>, Problem> {
    serde_json::to_vec(value).map_err(|error| {
        tracing::error!(%error, "could not serialize a response");
        Problem::new(Code::Internal)
    })
}

pub(super) fn json<T: Serialize>(status: StatusCode, value: &T) -> Result<Response, Problem> {
    let mut response = Response::new(serialized(value)?.into());
    *response.status_mut() = status;
    response.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static("application/json"));
    Ok(response)
}

/// A JSON response to a read, with an entity tag. Equal bytes have equal tags on every node.
pub(super) fn page<T: Serialize>(pinned: ViewStamp, value: &T) -> Result<Response, Problem> {
    Ok(compression::TaggedBody::new(serialized(value)?.into()).respond(pinned))
}

/// One page of a list. Both the body and a `Link` header point to the next page.
pub(super) fn listed<T: Serialize>(
    pinned: ViewStamp,
    params: &Params,
    next: Option<String>,
    answer: impl FnOnce(Option<String>) -> T,
) -> Result<Response, Problem> {
    let link = next.as_deref().and_then(|next| params.link_after(next));
    let mut response = page(pinned, &answer(next))?;
    response.headers_mut().extend(link.map(|link| (LINK, link)));
    Ok(response)
}

/// Marks a response as the replay of a stored outcome.
pub(super) fn replayed(mut response: Response, replay: bool) -> Response {
    if replay {
        response.headers_mut().insert("idempotent-replay", HeaderValue::from_static("true"));
    }
    response
}

pub(super) fn no_store(mut response: Response) -> Response {
    response.headers_mut().insert(CACHE_CONTROL, HeaderValue::from_static("no-store"));
    response
}

/// For a command that returns no data: 204 on success, or a `Problem` if refused.
pub(super) fn no_content(answer: &Answer) -> Result<Response, Problem> {
    match &answer.outcome {
        Outcome::Done => Ok(replayed(StatusCode::NO_CONTENT.into_response(), answer.replay)),
        Outcome::Refused(refusal) => Err(Problem { replay: answer.replay, ..Problem::of_refusal(refusal) }),
        Outcome::Tallied { .. }
        | Outcome::Defined { .. }
        | Outcome::SessionOpened { .. }
        | Outcome::NodeAllocated(_)
        | Outcome::LevelRaised(_)
        | Outcome::Complained(_) => Err(unexpected(&answer.outcome)),
    }
}
