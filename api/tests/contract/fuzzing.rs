//! Sends fuzzed requests to the routers of a test node that holds a small sample country. `tests/fuzz` generates the
//! requests, and a test replays the saved ones.
//!
//! Invariant: no sequence of requests causes an internal error. Every response follows `docs/using/api.md`: it has the
//! common headers, and a refusal has a problem body. The in-memory `Model` checks its own invariants.

use std::sync::{Arc, OnceLock};

use axum::Router;
use axum::body::Body;
use axum::http::{Request, Response};
use base64::Engine as _;
use http_body_util::BodyExt as _;
use serde_json::Value;
use tally::command::{Command, Item, Principal, Proof};
use tally::ids::AccountId;
use tokio::runtime::Runtime;
use tower::ServiceExt as _;

use super::node::ModelNode;
use super::world::{PASSWORD_HASH, World};

/// Separator between two requests.
const NEXT: u8 = 0x1e;
/// Limit on requests per fuzz input.
const REQUESTS_MAX: usize = 8;
/// Number of accounts in the sample country. Their IDs start at 1.
const ACCOUNTS: u8 = 8;

fn runtime() -> &'static Runtime {
    static RUNTIME: OnceLock<Runtime> = OnceLock::new();
    let paused = || tokio::runtime::Builder::new_current_thread().enable_all().start_paused(true).build();
    RUNTIME.get_or_init(|| paused().expect("a runtime"))
}

/// The fixed session token of an account.
fn token(account: u8) -> String {
    base64::engine::general_purpose::URL_SAFE_NO_PAD.encode([account; 32])
}

/// A fresh test node with the sample country's data, and with all accounts signed in.
async fn country() -> World {
    static TEMPLATE: OnceLock<Arc<ModelNode>> = OnceLock::new();
    if let Some(template) = TEMPLATE.get() {
        return World::over(template.copy());
    }
    let node = signed_in().await;
    World::over(TEMPLATE.get_or_init(|| node).copy())
}

/// Opens sessions for all accounts directly, so that inputs can use fixed tokens.
async fn signed_in() -> Arc<ModelNode> {
    let world = World::new().await;
    for account in 1..=ACCOUNTS {
        let session = api::auth::token::session_of(&token(account)).expect("a token");
        let command = Command::OpenSession {
            session,
            account: AccountId(account.into()),
            proof: Proof::Password(PASSWORD_HASH.to_owned()),
            second_factor_step: None,
            lifetime_ms: 3_600_000,
            idle_ms: 3_600_000,
            address: None,
        };
        world.node.apply(Principal::System, vec![Item { request: None, command }]);
    }
    world.node
}

/// Parses one request. Its first line has one character for the account, one for the listener, then the method and
/// target. Headers, an empty line and the body follow.
fn request(text: &[u8]) -> Option<(u8, Request<Body>)> {
    let (&[account, listener], rest) = text.split_first_chunk::<2>()?;
    let head_ends = rest.windows(2).position(|two| two == b"\n\n").unwrap_or(rest.len());
    let (head, body) = (rest.get(..head_ends)?, rest.get(head_ends + 2..).unwrap_or_default());
    let mut lines = head.split(|byte| *byte == b'\n');
    let mut first = lines.next()?.split(|byte| *byte == b' ');
    let (method, target) = (first.next()?, first.next()?);
    let mut request = Request::builder().method(method).uri(target);
    if account.is_ascii_digit() {
        request = request.header("authorization", format!("Bearer {}", token(account - b'0')));
    }
    for line in lines {
        let colon = line.iter().position(|byte| *byte == b':')?;
        request = request.header(line.get(..colon)?, line.get(colon + 1..)?.trim_ascii());
    }
    Some((listener, request.body(Body::from(body.to_vec())).ok()?))
}

async fn send(world: &World, listener: u8, request: Request<Body>) {
    let summary = format!("{} {} {:?}", request.method(), request.uri(), request.headers());
    let router: &Router = match listener {
        b'p' => &world.public,
        b'o' => &world.ops,
        _ => &world.officer,
    };
    let response = router.clone().oneshot(request).await.expect("an answer");
    check(response, &summary).await;
}

async fn check(response: Response<Body>, summary: &str) {
    let (parts, body) = response.into_parts();
    let status = parts.status.as_u16();
    let body = body.collect().await.expect("a body").to_bytes();
    // The test node has no cluster, so cluster operations return 503. It also fails on purpose when asked to raise the
    // feature level to anything but 2.
    let is_injected = summary.contains(" /api/v1/cluster/level")
        && String::from_utf8_lossy(&body).contains(r#""detail":"tidak berhasil""#);
    assert!(
        status < 500 || matches!(status, 503 | 507) || is_injected,
        "{status} to {summary}: {}",
        String::from_utf8_lossy(&body)
    );
    let header =
        |name: &str| parts.headers.get(name).map(|value| value.as_bytes().to_vec()).unwrap_or_default();
    for name in ["rakit-node", "rakit-index", "rakit-leader-age-ms", "request-id", "x-content-type-options"] {
        assert!(!header(name).is_empty(), "{name} is missing: {summary}");
    }
    if status >= 400 && !summary.starts_with("HEAD ") && header("content-type").starts_with(b"application/") {
        let problem: Value = serde_json::from_slice(&body).unwrap_or_default();
        assert_eq!(problem["status"], status, "{summary}: {}", String::from_utf8_lossy(&body));
        assert!(problem["code"].is_string() && problem["retryable"].is_boolean(), "{problem}");
    }
}

/// Sends a sequence of requests to a fresh test node that holds the sample country.
pub(crate) fn requests(data: &[u8]) {
    runtime().block_on(async {
        let requests: Vec<_> =
            data.split(|byte| *byte == NEXT).take(REQUESTS_MAX).filter_map(request).collect();
        if requests.is_empty() {
            return;
        }
        let world = country().await;
        for (listener, request) in requests {
            send(&world, listener, request).await;
        }
    });
}

#[cfg(test)]
#[path = "../../../tests/fuzz/replay.rs"]
mod replay;

#[cfg(test)]
mod tests {
    use super::replay::replay;

    #[test]
    fn saved_fuzz_requests_cause_no_internal_error() {
        replay("api_requests", super::requests);
    }
}
