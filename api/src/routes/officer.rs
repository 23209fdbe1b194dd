//! The `officer` listener: all public reads, plus officers' writes.

use std::sync::Arc;

use api_contract::error::{Code, Problem};
use api_contract::routes::{self, Access, Operation};
use api_http::address::client_address;
use axum::Router;
use axum::extract::{MatchedPath, Request, State};
use axum::http::Method;
use axum::middleware::{Next, from_fn_with_state};
use axum::response::{IntoResponse as _, Response};
use tally::command::{Command, Item};

use super::envelope::envelope;
use super::{Api, HandlerState, Listener, access, dispatch, lapor, privacy};
use crate::auth::{self, Caller};

pub(crate) fn router(api: &Api) -> Router {
    let state = HandlerState::new(api, Listener::Officer);
    let whole = |routes: Router| {
        let queries = Arc::clone(&state.ports().queries);
        routes
            .fallback(move |request: Request| api_site::web::fallback(queries, request))
            .layer(from_fn_with_state(state.clone(), privacy::guard))
            .layer(from_fn_with_state(state.clone(), authenticated))
            .layer(from_fn_with_state(state.clone(), envelope))
    };
    let calls = || dispatch::router(&state, Operation::all());
    // The back office uses the same API as other clients. Its pages also pass through the API's middleware.
    let node = state.clone();
    let queries = Arc::clone(&state.ports().queries);
    let organiser = move || queries.local().and_then(|view| view.organiser()).ok();
    let is_demo = move || node.ports().queries.freshness().demo;
    let queries = Arc::clone(&state.ports().queries);
    let is_rehearsal = move || Some(queries.local().ok()?.ledger().ok()?.master_data.rehearsal.is_some());
    let public_pages = super::public::pages(api);
    let desk = api_desk::back_office::router(
        // The cards need the logo, which is a file of the site.
        whole(calls().merge(public_pages.clone())),
        is_demo,
        is_rehearsal,
        organiser.clone(),
        api.0.commands.clone(),
    );
    let pages =
        public_pages.merge(api_site::web::entry::routes(organiser)).merge(desk).merge(lapor::pages(&state));
    whole(calls().merge(pages))
}

/// The credential that a request must present. A request with an unsupported method needs the same credential as the
/// first route defined for its path.
fn required_access(route: Option<&str>, method: &Method, path: &str) -> Access {
    let of_row = route.and_then(|route| {
        let first = || routes::access_at(Listener::Officer, route).next().map(|(_, access)| access);
        routes::access(Listener::Officer, route, method).or_else(first)
    });
    of_row.unwrap_or_else(|| if access::is_guarded(path) { Access::Token } else { Access::Anonymous })
}

/// Authenticates first, so that a client without a session gets 401 and learns nothing about paths, methods or bodies.
async fn authenticated(
    State(state): State<HandlerState>,
    request: Request,
    next: Next,
) -> Result<Response, Problem> {
    let (route, path) = (request.extensions().get::<MatchedPath>(), request.uri().path());
    match required_access(route.map(MatchedPath::as_str), request.method(), path) {
        Access::Anonymous if access::is_public(path) => {
            super::public::limit_per_address(State(state), request, next).await
        }
        Access::Anonymous | Access::Invitation => Ok(next.run(request).await),
        Access::SignIn => {
            let extensions = request.extensions().clone();
            let mut response = next.run(request).await;
            if response.status().is_success() {
                api_http::promote(&extensions);
                // Exempt a successful sign-in from the rate limit for anonymous traffic, because officers may share
                // their IP address with a client that floods the node.
                response.extensions_mut().insert(access::PacingExemption);
            }
            Ok(response)
        }
        Access::Token | Access::Operator(_) => {
            let run = |caller: Caller, mut request: Request| {
                request.extensions_mut().insert(caller);
                next.run(request)
            };
            let mut response = match with_session(&state, request, run).await {
                Ok(response) => response,
                Err(problem) if problem.code == Code::Unauthenticated => return Err(problem),
                // This node cannot check sessions. The officer's client needs the error at once in order to fail over,
                // so bypass the rate limit for anonymous traffic.
                Err(problem) => problem.into_response(),
            };
            response.extensions_mut().insert(access::PacingExemption);
            Ok(response)
        }
    }
}

/// Runs a handler for the caller. Keeps the session alive, and reports a 403 to the audit log.
pub(super) async fn with_session<F: Future<Output = Response>>(
    state: &HandlerState,
    request: Request,
    handler: impl FnOnce(Caller, Request) -> F,
) -> Result<Response, Problem> {
    let caller = auth::authenticate(state.ports().queries.as_ref(), request.headers()).await?;
    if caller.unseen {
        touch(state, &caller);
    }
    api_desk::bodies::charge_to(request.extensions(), &caller.account.username);
    let (username, address) = (caller.account.username.clone(), client_address(request.extensions()));
    let asked = [request.method().as_str(), request.uri().path()].join(" ");
    let response = handler(caller, request).await;
    if response.extensions().get::<Problem>().is_some_and(|problem| problem.code == Code::Forbidden) {
        state.record_denial(&username, address, &asked);
    }
    Ok(response)
}

/// Records that a session is in use. If that fails or too many updates are pending, the session's next request tries
/// again.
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

#[cfg(test)]
mod tests {
    use api_contract::routes::OfficerCall;

    use super::*;

    #[test]
    fn complaints_path_needs_a_token_except_for_post() {
        let route = Some(OfficerCall::FileComplaint.route().path);
        let path = "/api/v1/stations/3175091001087/complaints";
        assert_eq!(required_access(route, &Method::POST, path), Access::Anonymous);
        for method in [Method::GET, Method::HEAD, Method::PUT] {
            assert_eq!(required_access(route, &method, path), Access::Token, "{method}");
        }
    }
}
