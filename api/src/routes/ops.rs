//! The `ops` listener: what the `rakit` command and its operators use.

use std::net::IpAddr;

use api_contract::credentials::operator::{OperatorAccount, OperatorRole};
use api_contract::error::{Code, Problem};
use api_desk::forgery::foreign;
use axum::Router;
use axum::extract::Request;
use axum::middleware::{Next, from_fn, from_fn_with_state};
use axum::response::{IntoResponse as _, Response};
use axum::routing::{delete, get, post, put};
use http::header::HOST;
use http::uri::Authority;
use http::{HeaderMap, HeaderValue, Uri};

use super::envelope::envelope;
use super::{
    Api, HandlerState, Listener, attachments, backup, console, diagnostics, health, joining, master, members,
    witnesses,
};

/// The router for a loopback listener without TLS. It checks the host name, because any page in the operator's browser
/// could otherwise reach it by DNS rebinding.
pub(crate) fn router_on_loopback(api: &Api) -> Router {
    let named = async |request: Request, next: Next| {
        if names_this_machine(request.headers(), request.uri()) {
            return next.run(request).await;
        }
        let text = texts::host_not_local();
        Problem::with_detail(Code::Forbidden, text).into_response()
    };
    router(api).layer(from_fn(named))
}

fn names_this_machine(headers: &HeaderMap, uri: &Uri) -> bool {
    let host_header = headers.get(HOST).map(HeaderValue::to_str).and_then(Result::ok);
    let Some(authority) = host_header.or_else(|| uri.authority().map(Authority::as_str)) else { return true };
    let Ok(authority) = authority.parse::<Authority>() else { return false };
    let host = authority.host().trim_matches(['[', ']']);
    host.eq_ignore_ascii_case("localhost") || host.parse::<IpAddr>().is_ok()
}

/// Refuses cross-site browser requests, except for following a link to a page.
async fn own_pages_only(request: Request, next: Next) -> Response {
    let headers = request.headers();
    let followed =
        headers.get("sec-fetch-mode").is_some_and(|mode| mode == "navigate") && request.method().is_safe();
    if foreign(headers, request.uri()) && !followed {
        return Problem::new(Code::Forbidden).into_response();
    }
    next.run(request).await
}

/// Enforces the role in an operator's certificate and logs each change. Loopback clients and nodes have no account.
async fn within_role(request: Request, next: Next) -> Response {
    let Some(account) = request.extensions().get::<OperatorAccount>() else { return next.run(request).await };
    let (method, path) = (request.method(), request.uri().path());
    let needed = OperatorRole::needed_for(method, path);
    if account.role < needed {
        let text = texts::certificate_role_too_low(needed.name(), account.role.name());
        return Problem::with_detail(Code::Forbidden, text).into_response();
    }
    if !method.is_safe() || path == "/api/v1/backup" {
        tracing::info!(account = %account.name, "request of an operator");
    }
    next.run(request).await
}

pub(crate) fn router(api: &Api) -> Router {
    let state = HandlerState::new(api, Listener::Ops);
    Router::new()
        .route("/livez", get(health::live))
        .route("/readyz", get(health::ready))
        .route("/readyz/public", get(health::ready_public))
        .route("/readyz/officer", get(health::ready_officer))
        .route("/metrics", get(health::metrics))
        .route("/api/v1/cluster", get(members::cluster))
        .route("/api/v1/cluster/initialize", post(members::initialize))
        .route("/api/v1/cluster/node-numbers", post(members::allocate))
        .route("/api/v1/cluster/invitations", post(joining::invite))
        .route("/api/v1/cluster/invitations/{id}", get(joining::status).delete(joining::withdraw))
        .route("/api/v1/cluster/invitations/{id}/answer", post(joining::answer))
        .route("/api/v1/cluster/members", post(members::add))
        .route("/api/v1/cluster/members/{id}", delete(members::remove).put(members::change))
        .route("/api/v1/cluster/members/{id}/replace", post(members::replace))
        .route("/api/v1/cluster/drain", post(members::drain))
        .route("/api/v1/cluster/resume", post(members::resume))
        .route("/api/v1/cluster/rollout", put(members::rollout))
        .route("/api/v1/cluster/transfer", post(members::transfer))
        .route("/api/v1/cluster/snapshot", post(members::snapshot))
        .route("/api/v1/cluster/level", post(members::level))
        .route("/api/v1/master/regions", post(master::regions_by_operator))
        .route("/api/v1/master/contests", post(master::contests_by_operator))
        .route("/api/v1/master/accounts", post(master::accounts_by_operator))
        .route("/api/v1/cluster/epochs", get(backup::epochs))
        .route("/api/v1/backup", get(backup::offer))
        .route("/api/v1/backup/{id}", get(backup::manifest))
        .route("/api/v1/backup/{id}/stored", put(backup::stored))
        .route("/api/v1/backup/{id}/objects/{sha256}", get(backup::object))
        .route("/api/v1/state-hash", get(members::state_hash))
        .route("/api/v1/state-hash/points", get(members::hash_points))
        .route("/api/v1/attachments/lost", get(attachments::lost))
        .route("/api/v1/attachments/rescan", get(attachments::progress).post(attachments::rescan))
        .route("/api/v1/attachments/storage", get(attachments::storage).put(attachments::choose))
        .route("/api/v1/attachments/storage/check", post(attachments::check_bucket))
        .route("/api/v1/log", get(diagnostics::log).put(diagnostics::change_log))
        .route("/api/v1/log-key", post(witnesses::replace_key))
        .route("/api/v1/witnesses/{name}", put(witnesses::register).delete(witnesses::remove))
        .route("/api/v1/profile", get(diagnostics::profile))
        .with_state(state.clone())
        .merge(console::pages(&state))
        .fallback(async || Problem::new(Code::NotFound))
        .layer(from_fn(within_role))
        .layer(from_fn(own_pages_only))
        .layer(from_fn_with_state(state, envelope))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_localhost_and_ip_addresses_name_this_machine() {
        for (host, own) in [
            ("127.0.0.1:8083", true),
            ("[::1]:8083", true),
            ("localhost", true),
            ("10.0.0.7:80", true),
            ("x.example:8083", false),
            ("127.0.0.1.x.example", false),
            ("", false),
        ] {
            let headers = HeaderMap::from_iter([(HOST, HeaderValue::from_static(host))]);
            assert_eq!(names_this_machine(&headers, &Uri::from_static("/")), own, "{host}");
        }
        assert!(names_this_machine(&HeaderMap::new(), &Uri::from_static("/")), "no host is given");
    }
}
