//! Joining a cluster. The operator creates an invitation on the `ops` listener. The new node sends its join request to
//! the `officer` listener.
//!
//! Invariant: a new node has no account or certificate, only its invitation's secret. That secret is valid only for the
//! join endpoint.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use api_contract::dto::joining::{InvitationBody, JoinAnswer, JoinBody, JoinStep};
use api_contract::dto::roles::NodeRole;
use api_contract::error::{Code, Problem};
use api_contract::limits::JSON_BYTES_MAX;
use api_reads::ports::Operations;
use axum::extract::{Path, Request, State};
use axum::http::StatusCode;
use axum::http::header::AUTHORIZATION;
use axum::response::{IntoResponse as _, Response};
use tally::ids::{LogTime, NodeId};

use super::bodies::json_body;
use super::{HandlerState, json, precheck};

pub(super) async fn invite(State(state): State<HandlerState>, request: Request) -> Result<Response, Problem> {
    let (secret, valid_s) = InvitationBody::parse(&json_body(request).await?)?;
    let now = state.ports().queries.now();
    let expires_at = LogTime(now.0 + u64::from(valid_s) * 1_000);
    json(StatusCode::CREATED, &state.api.0.invitations.invite(secret, expires_at, now)?)
}

pub(super) async fn status(
    State(state): State<HandlerState>,
    Path(id): Path<String>,
) -> Result<Response, Problem> {
    json(StatusCode::OK, &state.api.0.invitations.status(&id, state.ports().queries.now())?)
}

pub(super) async fn withdraw(State(state): State<HandlerState>, Path(id): Path<String>) -> Response {
    state.api.0.invitations.withdraw(&id, state.ports().queries.now());
    StatusCode::NO_CONTENT.into_response()
}

pub(super) async fn answer(
    State(state): State<HandlerState>,
    Path(id): Path<String>,
    request: Request,
) -> Result<Response, Problem> {
    let answer = JoinAnswer::parse(&json_body(request).await?)?;
    let (invitations, now) = (&state.api.0.invitations, state.ports().queries.now());
    let first = invitations.unanswered(&id, now);
    let invitation = invitations.answer(&id, &answer, now)?;
    if let Some((expires_at, unfinished)) = first {
        // The subtraction cannot underflow, because `unanswered` never returns an expired invitation.
        let left = Duration::from_millis(expires_at.0 - now.0);
        let operations = Arc::clone(&state.ports().operations);
        tokio::spawn(remove_unfinished(operations, NodeId(answer.id), left, unfinished));
    }
    json(StatusCode::OK, &invitation)
}

/// Waits until the invitation expires. Then removes the new member, unless it has finished joining or the cluster has
/// had contact with it.
async fn remove_unfinished(
    operations: Arc<dyn Operations>,
    id: NodeId,
    left: Duration,
    unfinished: Arc<AtomicBool>,
) {
    tokio::time::sleep(left).await;
    let members = operations.status().nodes;
    let unseen =
        members.iter().any(|node| node.id == id.0 && node.role != NodeRole::Voter && node.release.is_none());
    if !unseen || !unfinished.load(Ordering::Relaxed) {
        return;
    }
    match operations.remove_member(id, None).await {
        Ok(()) => {
            tracing::warn!(peer = id.0, "a node did not finish joining and is removed; invite it again");
        }
        Err(error) => {
            tracing::warn!(peer = id.0, %error, "a node did not finish joining; remove it with `rakit node remove`");
        }
    }
}

/// Returns 202 until the operator has answered the join request. After that, returns the new node's id and
/// certificates.
pub(super) async fn join(State(state): State<HandlerState>, request: Request) -> Result<Response, Problem> {
    let (parts, body) = request.into_parts();
    let authorization = parts.headers.get(AUTHORIZATION).and_then(|value| value.to_str().ok());
    let secret = authorization.and_then(|value| value.strip_prefix("Bearer ")).map(str::to_owned);
    let secret = secret.ok_or_else(|| Problem::new(Code::Unauthenticated))?;
    let join_request = JoinBody::parse(&precheck::body(&parts, body, JSON_BYTES_MAX).await?)?;
    let step = parts.headers.get(JoinStep::HEADER).and_then(|step| JoinStep::parse(step.to_str().ok()?));
    let now = state.ports().queries.now();
    match state.api.0.invitations.request_join(secret.as_bytes(), &join_request, step, now)? {
        Some(answer) => json(StatusCode::OK, &answer),
        None => Ok(StatusCode::ACCEPTED.into_response()),
    }
}
