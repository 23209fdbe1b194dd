//! Health checks and metrics. Only `/livez` waits for an answer from Raft. The `/readyz` of `ops` and `/metrics`
//! build the node's status, which reads the ledger and checks that the scanner's socket exists, so they can wait for
//! the disk.

use std::collections::BTreeSet;

use api_contract::conditions::{self, Condition, Kind};
use api_contract::routes::PublicCall;
use api_reads::exposition::Exposition;
use api_reads::ports::HealthCheck;
use axum::extract::State;
use axum::http::header::CONTENT_TYPE;
use axum::http::{HeaderValue, StatusCode};
use axum::response::{IntoResponse as _, Response};

use super::responses::no_store;
use super::{HandlerState, Listener, PlainTextError};

/// The path of the readiness check on `public` and `officer`.
pub(super) const READY: &str = PublicCall::GetReadiness.route().path;

fn plain(status: StatusCode, text: String) -> Response {
    let mut response = (status, text).into_response();
    response.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static("text/plain; charset=utf-8"));
    response.extensions_mut().insert(PlainTextError);
    response
}

/// One line per check, so that the failing check is easy to see. `others` get a line each, but do not affect the
/// result: a fault that all nodes share must not take them all out of a load balancer.
fn report(checks: &[HealthCheck], others: &[Condition]) -> Response {
    let line = |check: &HealthCheck| match &check.failure {
        None => format!("[+]{} ok\n", check.name),
        Some(failure) => format!("[-]{} {}\n", check.name, failure.english()),
    };
    let mut text: String = checks.iter().map(line).collect();
    text.extend(
        others.iter().map(|one| format!("[!]{} {}\n", one.code(), one.text(texts::Language::English))),
    );
    let ready = checks.iter().all(|check| check.failure.is_none());
    text.push_str(if ready { "ready\n" } else { "not ready\n" });
    plain(if ready { StatusCode::OK } else { StatusCode::SERVICE_UNAVAILABLE }, text)
}

pub(super) async fn live(State(state): State<HandlerState>) -> Response {
    match state.ports().operations.live().await {
        HealthCheck { failure: None, .. } => plain(StatusCode::OK, "ok\n".to_owned()),
        HealthCheck { name, failure: Some(failure) } => {
            plain(StatusCode::SERVICE_UNAVAILABLE, format!("[-]{name} {}\n", failure.english()))
        }
    }
}

/// `GET /readyz` of `ops`: the public listener's checks, plus the officer listener's if this node has one,
/// and all other conditions.
pub(super) async fn ready(State(state): State<HandlerState>) -> Response {
    let operations = &state.ports().operations;
    let mut checks = operations.ready_public();
    let officer = if operations.serves_officers() { operations.ready_officer() } else { Vec::new() };
    for check in officer {
        if !checks.contains(&check) {
            checks.push(check);
        }
    }
    let mut others = conditions::of(&operations.status());
    others.retain(|one| one.kind != Kind::NotReady);
    report(&checks, &others)
}

pub(super) async fn ready_public(State(state): State<HandlerState>) -> Response {
    report(&state.ports().operations.ready_public(), &[])
}

pub(super) async fn ready_officer(State(state): State<HandlerState>) -> Response {
    report(&state.ports().operations.ready_officer(), &[])
}

/// `GET /readyz` of `public` and `officer`. Anonymous clients can call it, so it does not reveal which check failed.
pub(super) async fn ready_here(State(state): State<HandlerState>) -> Response {
    let operations = &state.ports().operations;
    let checks = match state.listener {
        Listener::Officer => operations.ready_officer(),
        Listener::Public | Listener::Ops => operations.ready_public(),
    };
    no_store(if checks.iter().all(|check| check.failure.is_none()) {
        plain(StatusCode::OK, "ready\n".to_owned())
    } else {
        plain(StatusCode::SERVICE_UNAVAILABLE, "not ready\n".to_owned())
    })
}

fn expose_conditions(found: &[Condition], figures: &mut Exposition) {
    let labels = |one: &Condition| (one.code(), one.severity(), one.kind.declaration().alert, one.node);
    let mut family = figures.gauge("rakit_condition", "A condition that this node finds now; always 1");
    for (code, severity, alert, node) in found.iter().map(labels).collect::<BTreeSet<_>>() {
        let member = node.map(|node| node.to_string()).unwrap_or_default();
        family.of(
            &[("code", code), ("severity", severity.name()), ("alert", alert), ("member", &member)],
            true,
        );
    }
}

pub(super) async fn metrics(State(state): State<HandlerState>) -> Response {
    let mut figures = Exposition::default();
    state.api.0.meters.expose(&state.api.0.publisher, &mut figures);
    state.api.0.trends.expose(&mut figures);
    state.api.0.sms.reports.expose(state.ports().queries.now(), &mut figures);
    expose_conditions(&conditions::of(&state.ports().operations.status()), &mut figures);
    state.ports().operations.metrics(&mut figures);
    let mut response = plain(StatusCode::OK, figures.into_text());
    let kind = HeaderValue::from_static("text/plain; version=0.0.4; charset=utf-8");
    response.headers_mut().insert(CONTENT_TYPE, kind);
    response
}
