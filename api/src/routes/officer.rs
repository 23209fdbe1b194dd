//! The `officer` listener: all public reads, plus officers' writes.

use std::net::IpAddr;
use std::sync::Arc;

use api_contract::error::{Code, Problem};
use api_http::address::client_address;
use axum::Router;
use axum::extract::{Request, State};
use axum::http::{HeaderMap, Method};
use axum::middleware::{Next, from_fn_with_state};
use axum::response::Response;
use axum::routing::{delete, get, patch, post, put};
use tally::audit::RejectionKind;
use tally::command::{Command, Item};

use super::envelope::envelope;
use super::{
    Api, HandlerState, Listener, accounts, amendments, anonymous, attachments, audit, batches, complaints,
    forms, health, joining, lapor, master, own, own_credentials, reading, requests, session, sms, steps,
    tallies, upkeep, witnesses,
};
use crate::auth::{self, Caller};

pub(crate) fn router(api: &Api) -> Router {
    let state = HandlerState::new(api, Listener::Officer);
    let whole = |routes: Router| {
        routes
            .fallback(api_site::web::nowhere)
            .layer(from_fn_with_state(state.clone(), authenticated))
            .layer(from_fn_with_state(state.clone(), envelope))
    };
    // The back office uses the same API as other clients, and its pages pass through the same layers.
    let node = state.clone();
    let desk =
        api_desk::back_office::router(whole(calls(&state)), move || node.ports().queries.freshness().demo);
    let pages = super::public::pages(api)
        .merge(api_site::web::entry::routes())
        .merge(desk)
        .merge(lapor::pages(&state));
    whole(calls(&state).merge(pages))
}

/// The calls under `/api/v1`, behind token authentication.
fn calls(state: &HandlerState) -> Router {
    reading::router()
        .route(health::READY, get(health::ready_here))
        .route("/log/cosignatures", post(witnesses::cosign))
        .route("/api/v1/session", post(session::open).delete(session::close))
        .route(joining::JOIN, post(joining::join))
        .route("/api/v1/me", get(own::account))
        .route("/api/v1/me/sms", get(sms::own))
        .route("/api/v1/sms", post(sms::take))
        .route("/api/v1/sms/gateway", put(sms::gateways::report))
        .route("/api/v1/sms/gateways", get(sms::gateways::list))
        .route("/api/v1/me/password", post(own_credentials::password))
        .route(
            "/api/v1/me/totp",
            post(own_credentials::offer).put(own_credentials::set).delete(own_credentials::set),
        )
        .route("/api/v1/accounts", get(accounts::list).post(accounts::create))
        .route("/api/v1/accounts/sessions", get(accounts::sessions))
        .route("/api/v1/accounts/{name}", patch(accounts::change))
        .route("/api/v1/accounts/{name}/reset", post(accounts::reset))
        .route("/api/v1/accounts/{name}/sessions", delete(accounts::end_sessions))
        .route("/api/v1/audit", get(audit::read))
        .route("/api/v1/me/stations", get(own::stations))
        .route("/api/v1/tallies/{contest}/{station}", put(tallies::put))
        .route("/api/v1/tallies/{contest}/{station}/holds", post(steps::hold))
        .route("/api/v1/tallies/{contest}/{station}/releases", post(steps::release))
        .route("/api/v1/tallies/{contest}/{station}/certifications", post(steps::certify))
        .route("/api/v1/tallies/{contest}/{station}/approvals", post(steps::approve))
        .route("/api/v1/tallies/{contest}/{station}/reviews", post(steps::review))
        .route("/api/v1/tallies/{contest}/{station}/photos", post(steps::photos))
        .route("/api/v1/tallies/{contest}", get(forms::list))
        .route("/api/v1/stations/{station}/complaints", post(complaints::take))
        .route("/api/v1/complaints", get(complaints::waiting))
        .route("/api/v1/stations/{station}/complaints/{contest}/{number}/answer", post(complaints::answer))
        .route("/api/v1/requests/{key}", get(requests::find))
        .route("/api/v1/pages/reload", post(upkeep::reload_pages))
        .route(batches::PATH, post(batches::submit))
        .route("/api/v1/master/regions", post(master::regions_by_account))
        .route("/api/v1/master/contests", post(master::contests_by_account))
        .route("/api/v1/master/earlier-results", post(master::earlier_by_account))
        .route("/api/v1/master/seats", post(master::seats_by_account))
        .route("/api/v1/master/amendments", post(amendments::amend))
        .route("/api/v1/master/accounts", post(master::accounts_by_account))
        .route("/api/v1/attachments", post(attachments::upload))
        .route("/api/v1/attachments/rescan", get(upkeep::rescan_progress).post(upkeep::rescan))
        .with_state(state.clone())
}

/// Authenticates first, so that a client without a session gets 401 and learns nothing about paths, methods or bodies.
async fn authenticated(
    State(state): State<HandlerState>,
    mut request: Request,
    next: Next,
) -> Result<Response, Problem> {
    let path = request.uri().path();
    if anonymous::is_public(path) {
        return super::public::share(State(state), request, next).await;
    }
    let guarded = anonymous::is_guarded(path);
    let signing_in = path == "/api/v1/session" && request.method() != Method::DELETE;
    // A joining node has no account. The join handler checks its invitation's secret.
    let joining = path == joining::JOIN;
    // Complaints are anonymous, so filing one needs no session.
    let complaining = complaints::is_open(path) && request.method() == Method::POST;
    if !guarded || signing_in || joining || complaining {
        let mut response = next.run(request).await;
        if signing_in && response.status().is_success() {
            // A district may share its address with a flood.
            response.extensions_mut().insert(anonymous::Authenticated);
        }
        return Ok(response);
    }
    let caller = authenticate(&state, request.headers()).await?;
    let (username, address) = (caller.account.username.clone(), client_address(request.extensions()));
    request.extensions_mut().insert(caller);
    let mut response = next.run(request).await;
    audit_denial(&state, &response, &username, address);
    response.extensions_mut().insert(anonymous::Authenticated);
    Ok(response)
}

/// Finds the caller, and keeps its session alive.
pub(super) async fn authenticate(state: &HandlerState, headers: &HeaderMap) -> Result<Caller, Problem> {
    let caller = auth::authenticate(state.ports().queries.as_ref(), headers).await?;
    if caller.unseen {
        touch(state, &caller);
    }
    Ok(caller)
}

/// Reports a 403 to the audit log.
pub(super) fn audit_denial(state: &HandlerState, response: &Response, username: &str, address: IpAddr) {
    if response.extensions().get::<Problem>().is_some_and(|problem| problem.code == Code::Forbidden) {
        state.record_rejection(RejectionKind::Denied, username, address);
    }
}

/// Records that a session is in use. If that fails or too many updates are pending, its next use tries again.
fn touch(state: &HandlerState, caller: &Caller) {
    let Ok(place) = Arc::clone(&state.api.0.touches).try_acquire_owned() else { return };
    let (state, principal) = (state.clone(), caller.principal());
    tokio::spawn(async move {
        let item = Item { request: None, command: Command::TouchSession };
        let outcomes = state.submit(principal, vec![item]).await;
        tracing::trace!(done = outcomes.first().is_some_and(Result::is_ok), "recorded session activity");
        drop(place);
    });
}
