//! `POST /dry-runs`: answers write requests as their own routes would, and stores nothing.
//!
//! Invariant: a request passes through its usual handler and the real rules. Only the state is a sandbox.

use std::sync::Arc;
use std::time::Duration;

use api_contract::dto::dry_run::{DryRunBody, EncodedRequest};
use api_contract::error::{Code, Problem};
use api_contract::routes::OfficerCall;
use api_desk::bodies;
use api_http::address::client_address;
use axum::extract::{Request, State};
use axum::http::header::{CONTENT_LENGTH, IF_MATCH};
use axum::http::request::Parts;
use axum::http::{HeaderValue, StatusCode};
use axum::response::{IntoResponse as _, Response};
use axum::routing::post;
use axum::{Extension, Router};
use tower::ServiceExt as _;

use super::dry_run_state::DryRunState;
use super::{HandlerState, amendments, batches, master, precheck, steps};
use crate::auth::Caller;

/// How long a dry run waits for its turn. After that it gets 503, and the client retries.
const WAIT_MAX: Duration = Duration::from_secs(4);

/// The operations that have no effect besides their commands.
fn router(state: HandlerState) -> Router {
    let handlers = [
        (OfficerCall::DefineRegions, post(master::regions)),
        (OfficerCall::DefineContests, post(master::contests)),
        (OfficerCall::DefineAccounts, post(master::accounts)),
        (OfficerCall::DefineSeats, post(master::seats)),
        (OfficerCall::DefineEarlierResults, post(master::earlier)),
        (OfficerCall::AmendMasterData, post(amendments::amend)),
        (OfficerCall::SubmitBatch, post(batches::submit)),
        (OfficerCall::ReleaseTally, post(steps::release)),
    ];
    let paths: Vec<&str> = handlers.iter().map(|(call, _)| call.route().path).collect();
    let unknown = Problem::invalid_field("/requests", texts::not_one_of(paths.join(", ")));
    let router = Router::new().fallback(move || std::future::ready(unknown.clone()));
    let add = |router: Router<HandlerState>, (call, handler): (OfficerCall, _)| {
        router.route(call.route().path, handler)
    };
    handlers.into_iter().fold(router, add).with_state(state)
}

/// Responds as the first refused request or else the last one does; with 204 if there is none.
pub(super) async fn run(
    State(state): State<HandlerState>,
    Extension(caller): Extension<Caller>,
    request: Request,
) -> Result<Response, Problem> {
    let (parts, body) = request.into_parts();
    let bytes_max = batches::bytes_max(&state, &caller, &parts).await?;
    let bytes = precheck::bytes(&parts, body, bytes_max).await?;
    let requests =
        DryRunBody::parse(&precheck::value(&own_budget(&state, &caller, &parts), &bytes, bytes_max)?)?;
    drop(bytes);
    let mut response = StatusCode::NO_CONTENT.into_response();
    if requests.is_empty() {
        return Ok(response);
    }
    let turn = tokio::time::timeout(WAIT_MAX, Arc::clone(&state.api.0.dry_runs).acquire_owned()).await;
    let turn = turn.ok().and_then(Result::ok).ok_or_else(|| Problem::new(Code::Overloaded))?;
    let dry_run = DryRunState::new(state.linearizable().await?, turn);
    let router = router(HandlerState { dry_run: Some(Arc::new(dry_run)), ..state.clone() });
    for request in requests {
        let request = inner_request(own_budget(&state, &caller, &parts), request)?;
        let Ok(answer) = router.clone().oneshot(request).await;
        response = answer;
        if !response.status().is_success() {
            break;
        }
    }
    Ok(response)
}

/// A copy of `parts` with its own reservation in the body budget. A parsed body then counts only while it is in use.
fn own_budget(state: &HandlerState, caller: &Caller, parts: &Parts) -> Parts {
    let mut parts = parts.clone();
    let reservation = state.api.0.bodies.open(client_address(&parts.extensions));
    parts.extensions.insert(reservation);
    bodies::charge_to(&parts.extensions, &caller.account.username);
    parts
}

/// The request has the dry run's caller and headers, and a new idempotency key.
fn inner_request(mut parts: Parts, request: EncodedRequest) -> Result<Request, Problem> {
    let header = |text: String| HeaderValue::try_from(text).map_err(|_| Problem::new(Code::Internal));
    parts.uri = request.path.parse().map_err(|_| Problem::invalid_field("/requests", texts::not_a_text()))?;
    parts.headers.insert(CONTENT_LENGTH, request.body.len().into());
    parts.headers.insert("idempotency-key", header(uuid::Uuid::new_v4().to_string())?);
    parts.headers.remove(IF_MATCH);
    if let Some(revision) = request.if_revision {
        parts.headers.insert(IF_MATCH, header(format!("\"{revision}\""))?);
    }
    Ok(Request::from_parts(parts, request.body.into()))
}
