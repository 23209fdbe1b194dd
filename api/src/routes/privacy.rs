//! Guards a private count on the `public` and `officer` listeners.
//!
//! Invariant: a request passes only if its row in the table of routes admits the caller. A path without a row admits only
//! the back office, unless it is listed as a page without votes.

use api_contract::dto::text::parse_hex;
use api_contract::error::{Code, Problem};
use api_contract::routes::{self, Route, WhilePrivate};
use api_reads::ports::ReadError;
use axum::extract::{MatchedPath, Request, State};
use axum::http::header::CACHE_CONTROL;
use axum::http::{HeaderMap, HeaderValue};
use axum::middleware::Next;
use axum::response::{IntoResponse as _, Response};
use tally::account::{Account, Role};
use tally::ids::AttachmentId;
use tally::region::StationCode;

use super::HandlerState;
use super::access::is_below;
use crate::auth::{self, Caller};

fn is_private(state: &HandlerState) -> Result<bool, ReadError> {
    Ok(state.ports().queries.local()?.ledger()?.master_data.is_private())
}

pub(super) async fn guard(State(state): State<HandlerState>, request: Request, next: Next) -> Response {
    let pattern = request.extensions().get::<MatchedPath>().map_or("", MatchedPath::as_str);
    let route = routes::route_of(pattern, request.method());
    // The back office reads through this guard, with its visitor's session.
    let is_open = route.map_or_else(
        || is_below(pattern, "/meja") || api_site::web::has_no_votes(pattern),
        |route| route.while_private == WhilePrivate::Open,
    );
    if is_open {
        return next.run(request).await;
    }
    let is_page = route.is_none() && !is_below(request.uri().path(), "/api");
    let refusal = || {
        if is_page {
            api_site::web::private_count(&*state.ports().queries)
        } else {
            Problem::with_detail(Code::Forbidden, texts::count_private()).into_response()
        }
    };
    if is_private(&state) != Ok(true) {
        let is_read = request.method().is_safe();
        let response = next.run(request).await;
        // The handler may have read a later state, as a long poll does.
        return match is_read.then(|| is_private(&state)) {
            Some(Ok(true)) => refusal(),
            Some(Err(error)) if response.status().is_success() => Problem::from(error).into_response(),
            Some(Ok(false) | Err(_)) | None => response,
        };
    }
    let known = request.extensions().get::<Caller>().cloned();
    let account = account(&state, known, request.headers()).await;
    let is_admitted = account.and_then(|account| {
        account.map_or(Ok(false), |account| Ok(admits(&state, &account, route, request.uri().path())?))
    });
    match is_admitted {
        Ok(true) => {
            let mut response = next.run(request).await;
            response.headers_mut().insert(CACHE_CONTROL, HeaderValue::from_static("private, no-store"));
            response
        }
        Ok(false) => refusal(),
        Err(problem) => problem.into_response(),
    }
}

/// The account of a bearer token or of the back office's cookie; `None` for a stranger.
async fn account(
    state: &HandlerState,
    known: Option<Caller>,
    headers: &HeaderMap,
) -> Result<Option<Account>, Problem> {
    if let Some(caller) = known {
        return Ok(Some(caller.account));
    }
    let Some(session) = auth::named_session(headers) else { return Ok(None) };
    // An unknown session costs a round trip to the leader.
    let is_unknown = !auth::has_local_session(&*state.ports().queries, headers);
    let place = is_unknown.then(|| state.api.0.waiting_public.try_acquire()).transpose();
    let _place = place.map_err(|_| Problem::new(Code::Overloaded))?;
    match auth::of_session(&*state.ports().queries, session).await {
        Ok(caller) => Ok(Some(caller.account)),
        Err(problem) if problem.code == Code::Unauthenticated => Ok(None),
        Err(problem) => Err(problem),
    }
}

fn admits(
    state: &HandlerState,
    account: &Account,
    route: Option<&Route>,
    path: &str,
) -> Result<bool, ReadError> {
    match account.role {
        Role::SuperAdmin | Role::Admin | Role::Certifier | Role::Reviewer | Role::Auditor => return Ok(true),
        Role::SmsGateway => return Ok(false),
        Role::Officer => {}
    }
    let Some(route) = route.filter(|route| route.while_private == WhilePrivate::OwnStation) else {
        return Ok(false);
    };
    let value = |name| route.path.split('/').zip(path.split('/')).find(|(own, _)| *own == name);
    if let Some(id) = value("{sha256}").and_then(|(_, text)| parse_hex(text)) {
        // Without a form, the handler answers that the attachment is unknown or withdrawn.
        let first = state.ports().queries.local()?.attachment(AttachmentId(id))?;
        return Ok(first.is_none_or(|first| account.scope.covers(first.station)));
    }
    let station = value("{station}").and_then(|(_, text)| StationCode::parse(text));
    Ok(station.is_some_and(|station| account.scope.covers(station)))
}
