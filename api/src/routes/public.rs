//! The `public` listener: nothing here can change the state.
//!
//! Invariant: each client address has a few slots. A request holds one until the client has read the response. Requests
//! for cached pages need no slot. An address that uses all its slots gets 429; other addresses are unaffected.

use std::sync::Arc;

use api_contract::error::Problem;
use api_contract::limits::{READS_PER_ADDRESS_MAX, WAITING_READS_PER_ADDRESS_MAX};
use api_contract::routes::{Operation, PublicCall};
use api_http::address::client_address;
use api_reads::slots::address_busy;
use api_site::publisher::has_parameter;
use axum::Router;
use axum::extract::{Request, State};
use axum::http::header::CONTENT_TYPE;
use axum::middleware::{Next, from_fn_with_state};
use axum::response::Response;

use super::envelope::envelope;
use super::{Api, ApiState, HandlerState, Listener, dispatch, downloads, events, lapor, privacy};

pub(crate) fn router(api: &Api) -> Router {
    let state = HandlerState::new(api, Listener::Public);
    let ready = Operation::Public(PublicCall::GetReadiness);
    let queries = Arc::clone(&state.ports().queries);
    dispatch::router(&state, Operation::all().filter(|operation| *operation != ready))
        .merge(pages(api))
        .merge(lapor::redirects(&state))
        .fallback(move |request: Request| api_site::web::fallback(queries, request))
        .layer(from_fn_with_state(state.clone(), privacy::guard))
        .layer(from_fn_with_state(state.clone(), limit_per_address))
        // The readiness check is exempt from the per-address limit, because a proxy may use up that limit with its
        // other requests.
        .route(ready.route().path, dispatch::handler(ready, Listener::Public).with_state(state.clone()))
        .layer(from_fn_with_state(state, envelope))
}

/// Query parameters that can make a read wait for the cluster.
const WAITING: [&str; 2] = ["consistency", "min_index"];

/// Limits concurrent requests per address. Requests that wait for the cluster have a second, lower limit.
pub(super) async fn limit_per_address(
    State(state): State<HandlerState>,
    request: Request,
    next: Next,
) -> Result<Response, Problem> {
    let (address, shared) = (client_address(request.extensions()), &state.api.0);
    let share = shared.reads_by_address.enter(address, READS_PER_ADDRESS_MAX).ok_or_else(address_busy)?;
    let waits = request.uri().query().is_some_and(|query| has_parameter(query, &WAITING));
    let wait = waits.then(|| shared.waits_by_address.enter(address, WAITING_READS_PER_ADDRESS_MAX));
    let _wait = wait.map(|wait| wait.ok_or_else(address_busy)).transpose()?;
    let response = next.run(request).await;
    // Release `share` now for an event stream, because an open stream counts against a separate limit.
    if response.headers().get(CONTENT_TYPE).is_some_and(|kind| kind == events::MEDIA_TYPE) {
        return Ok(response);
    }
    Ok(response.map(|body| downloads::with_guard(body, share)))
}

/// Routes for the pages that are rendered on demand. The `officer` listener has them too.
pub(super) fn pages(api: &Api) -> Router {
    let ApiState { ports, publisher, search, trends, walks, .. } = &*api.0;
    let (operations, publisher) = (Arc::clone(&ports.operations), Arc::clone(publisher));
    api_site::web::public_pages(
        Arc::clone(&ports.queries),
        move || operations.status(),
        move || publisher.conditions(),
        Arc::clone(search),
        Arc::clone(trends),
        walks.clone(),
    )
}
