//! The `ops` listener, which serves operators and the `rakit` command.

use std::net::IpAddr;

use api_contract::credentials::operator::{OperatorAccount, OperatorRole};
use api_contract::error::{Code, Problem};
use api_contract::routes::{self, Access, Operation, OpsCall};
use api_desk::forgery::foreign;
use axum::Router;
use axum::extract::{MatchedPath, Request};
use axum::middleware::{Next, from_fn, from_fn_with_state};
use axum::response::{IntoResponse as _, Response};
use http::header::HOST;
use http::uri::Authority;
use http::{HeaderMap, HeaderValue, Uri};

use super::envelope::envelope;
use super::{Api, HandlerState, Listener, console, dispatch};

/// The router for a loopback listener without TLS. It checks the host name, because any page in the operator's browser
/// could otherwise reach the listener by DNS rebinding.
pub(crate) fn router_on_loopback(api: &Api) -> Router {
    let check_host = async |request: Request, next: Next| {
        if names_this_machine(request.headers(), request.uri()) {
            return next.run(request).await;
        }
        Problem::with_detail(Code::Forbidden, texts::host_not_local()).into_response()
    };
    router(api).layer(from_fn(check_host))
}

fn names_this_machine(headers: &HeaderMap, uri: &Uri) -> bool {
    let host_header = headers.get(HOST).map(HeaderValue::to_str).and_then(Result::ok);
    let Some(authority) = host_header.or_else(|| uri.authority().map(Authority::as_str)) else { return true };
    let Ok(authority) = authority.parse::<Authority>() else { return false };
    let host = authority.host().trim_matches(['[', ']']);
    host.eq_ignore_ascii_case("localhost") || host.parse::<IpAddr>().is_ok()
}

/// Refuses cross-site browser requests, except for following a link to a page.
async fn refuse_cross_site(request: Request, next: Next) -> Response {
    let headers = request.headers();
    let followed =
        headers.get("sec-fetch-mode").is_some_and(|mode| mode == "navigate") && request.method().is_safe();
    if foreign(headers, request.uri()) && !followed {
        return Problem::new(Code::Forbidden).into_response();
    }
    next.run(request).await
}

/// Enforces the role in an operator's certificate, and logs each request that changes something. Loopback clients and
/// other nodes have no operator account, and pass unchecked.
async fn enforce_role(request: Request, next: Next) -> Response {
    let Some(account) = request.extensions().get::<OperatorAccount>() else { return next.run(request).await };
    let (method, path) = (request.method(), request.uri().path());
    let matched = request.extensions().get::<MatchedPath>();
    let access = matched.and_then(|matched| routes::access(Listener::Ops, matched.as_str(), method));
    // Pages and unknown requests are not in the table of routes. For them, method and path decide the required role.
    let needed =
        if let Some(Access::Operator(role)) = access { role } else { OperatorRole::needed_for(method, path) };
    if account.role < needed {
        let text = texts::certificate_role_too_low(needed.name(), account.role.name());
        return Problem::with_detail(Code::Forbidden, text).into_response();
    }
    // A continuous backup reports every few seconds.
    let is_report = method == "PUT" && path == OpsCall::ConfirmBackupLog.route().path;
    if (!method.is_safe() && !is_report) || path == OpsCall::OfferBackup.route().path {
        tracing::info!(account = %account.name, "request of an operator");
    }
    next.run(request).await
}

pub(crate) fn router(api: &Api) -> Router {
    let state = HandlerState::new(api, Listener::Ops);
    dispatch::router(&state, Operation::all())
        .merge(console::pages(&state))
        .fallback(async || Problem::new(Code::NotFound))
        .layer(from_fn(enforce_role))
        .layer(from_fn(refuse_cross_site))
        .layer(from_fn_with_state(state, envelope))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn host_check_accepts_only_localhost_and_ip_addresses() {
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
