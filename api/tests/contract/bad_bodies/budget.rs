//! Request bodies share one memory budget, and stalled ones lock no other client out.

use std::convert::Infallible;
use std::net::IpAddr;

use api_contract::limits::{
    ANONYMOUS_BODIES_BYTES_MAX, BODIES_BYTES_MAX, BODIES_PER_ACCOUNT_BYTES_MAX, BULK_BYTES_MAX,
    JSON_BYTES_MAX,
};
use api_http::address::ClientAddress;
use axum::Router;
use axum::body::{Body, Bytes};
use axum::http::Request;
use futures_util::future::BoxFuture;
use futures_util::{FutureExt as _, StreamExt as _, stream};
use serde_json::{Value, json};
use tower::ServiceExt as _;

use crate::world::{SECOND, STATION, World, form, raw, refused, tally, uuid};

const BATCHES: &str = "/api/v1/batches";

/// Sends all but the last byte of a body of `bytes`. The token goes as bearer and as the back office's cookie. The
/// future returns the status.
fn stall(router: &Router, host: u8, token: &str, call: &str, bytes: usize) -> BoxFuture<'static, u16> {
    static SPACES: std::sync::LazyLock<Bytes> =
        std::sync::LazyLock::new(|| vec![b' '; BULK_BYTES_MAX].into());
    let (method, path) = call.split_once(' ').unwrap();
    let data = stream::iter([Ok::<_, Infallible>(SPACES.slice(..bytes - 1))]).chain(stream::pending());
    let request = Request::builder()
        .method(method)
        .uri(path)
        .extension(ClientAddress(IpAddr::from([192, 0, 2, host])))
        .header("authorization", format!("Bearer {token}"))
        .header("cookie", format!("__Host-rakit={token}"))
        .header("content-type", "application/json")
        .header("content-length", bytes);
    let answer = router.clone().oneshot(request.body(Body::from_stream(data)).unwrap());
    tokio::task::unconstrained(answer).map(|answer| answer.unwrap().status().as_u16()).boxed()
}

/// Starts the requests one after another, and returns those that the node keeps. All others must get 503.
fn kept(requests: impl Iterator<Item = BoxFuture<'static, u16>>) -> Vec<BoxFuture<'static, u16>> {
    let is_kept = |request: &mut BoxFuture<'static, u16>| {
        request.now_or_never().inspect(|status| assert_eq!(*status, 503)).is_none()
    };
    let mut kept: Vec<_> =
        requests.filter_map(|mut request| is_kept(&mut request).then_some(request)).collect();
    kept.retain_mut(is_kept);
    assert!(!kept.is_empty());
    kept
}

async fn officers(world: &World, count: usize) -> Vec<String> {
    let mut tokens = Vec::new();
    for name in (0..count).map(|number| format!("macet-{number}")) {
        world.add_account(&name, "officer", STATION).await;
        tokens.push(world.token(&name).await);
    }
    tokens
}

#[tokio::test]
async fn stalled_bodies_of_one_account_stay_within_its_share_and_its_forms_pass() {
    let (world, token) = World::with_officer().await;
    let put = format!("PUT /api/v1/tallies/ppwp/{STATION}");
    let batch = format!("POST {BATCHES}");
    for (station, call, bytes) in [(STATION, batch, BULK_BYTES_MAX), (SECOND, put, JSON_BYTES_MAX)] {
        let stalled = kept((0..1_000).map(|_| stall(&world.officer, 1, &token, &call, bytes)));
        assert!((stalled.len() - 1) * bytes <= BODIES_PER_ACCOUNT_BYTES_MAX, "{}", stalled.len());
        assert_eq!(world.put(&token, station, 0, &tally(&form())).await.status, 201);
    }
}

#[tokio::test]
async fn stalled_bodies_of_many_accounts_make_way_for_forms_batches_and_operators() {
    let world = World::new().await;
    let (tokens, honest) = (officers(&world, 16).await, world.token("petugas").await);
    let call = format!("POST {BATCHES}");
    let requests =
        tokens.iter().cycle().take(100).map(|token| stall(&world.officer, 1, token, &call, BULK_BYTES_MAX));
    let stalled = kept(requests);
    assert!((BODIES_BYTES_MAX / 2..=BODIES_BYTES_MAX).contains(&(stalled.len() * BULK_BYTES_MAX)));
    assert_eq!(world.put(&honest, STATION, 0, &tally(&form())).await.status, 201);
    let item = json!({"key": uuid(), "contest": "ppwp", "station": SECOND, "if_revision": 0, "form": form()});
    let mut batch = json!({"items": [item]}).to_string().into_bytes();
    batch.resize(BULK_BYTES_MAX, b' ');
    let headers = [("authorization", &*format!("Bearer {honest}")), ("content-type", "application/json")];
    let reply = raw(&world.officer, "POST", BATCHES, &headers, batch).await;
    assert_eq!(reply.body["results"][0]["status"], 201, "{reply:?}");
    // The densest master data of the largest size.
    let regions = vec![json!({"code": "3175091001", "name": "CIBUBUR"}); BULK_BYTES_MAX / 40];
    let headers = [("idempotency-key", &*uuid()), ("content-type", "application/json")];
    let body = json!({"regions": regions, "asing": 1}).to_string().into_bytes();
    let reply = raw(&world.ops, "POST", "/api/v1/master/regions", &headers, body).await;
    assert_eq!(reply.body["errors"][0]["pointer"], "/asing", "{reply:?}");
}

#[tokio::test]
async fn stalled_bodies_of_pages_anonymous_clients_and_operators_are_bounded() {
    let world = World::new().await;
    let (officer, token) = (api::officer_router(&world.api), world.token("admin").await);
    let complaint = format!("POST /lapor/{STATION}/ppwp");
    for (router, call, bytes, hosts, budget) in [
        (&officer, "POST /api/v1/session", JSON_BYTES_MAX, 200, ANONYMOUS_BODIES_BYTES_MAX),
        (&officer, "POST /meja/masuk", JSON_BYTES_MAX, 1, ANONYMOUS_BODIES_BYTES_MAX),
        (&officer, "POST /log/cosignatures", JSON_BYTES_MAX, 200, ANONYMOUS_BODIES_BYTES_MAX),
        (&officer, &*complaint, 8 * 1024, 200, ANONYMOUS_BODIES_BYTES_MAX),
        (&officer, "POST /meja/profil", JSON_BYTES_MAX, 200, BODIES_PER_ACCOUNT_BYTES_MAX),
        (&officer, "POST /meja/unggah", BULK_BYTES_MAX, 200, BODIES_PER_ACCOUNT_BYTES_MAX),
        (&world.ops, "POST /api/v1/master/regions", BULK_BYTES_MAX, 1, BODIES_PER_ACCOUNT_BYTES_MAX),
    ] {
        let stalled =
            kept((0..hosts).cycle().take(1_500).map(|host| stall(router, host, &token, call, bytes)));
        assert!(stalled.len() < 1_500 && stalled.len() * bytes <= budget, "{call}: {}", stalled.len());
        world.token("petugas").await;
    }
}

#[tokio::test]
async fn wrong_role_is_refused_before_the_body_arrives() {
    let world = World::new().await;
    let token = world.token("pemantau").await;
    let form = format!("/api/v1/tallies/ppwp/{STATION}");
    let steps = ["photos", "holds", "releases", "certifications", "approvals", "reviews"];
    let master = [
        "regions",
        "contests",
        "accounts",
        "seats",
        "earlier-results",
        "organiser",
        "profiles",
        "amendments",
    ];
    let calls = [
        format!("PUT {form}"),
        format!("POST {BATCHES}"),
        format!("POST /api/v1/stations/{STATION}/complaints/ppwp/1/answer"),
    ];
    let others =
        ["POST /api/v1/accounts", "PATCH /api/v1/accounts/petugas", "POST /api/v1/sms", "POST /meja/unggah"];
    let calls = calls.into_iter().chain(others.map(str::to_owned));
    let calls = calls.chain(steps.map(|step| format!("POST {form}/{step}")));
    for call in calls.chain(master.map(|kind| format!("POST /api/v1/master/{kind}"))) {
        let bytes = if call.ends_with(BATCHES) { BULK_BYTES_MAX } else { 100 };
        assert_eq!(stall(&world.officer, 1, &token, &call, bytes).now_or_never(), Some(403), "{call}");
    }
}

#[tokio::test]
async fn body_of_very_many_tiny_values_is_refused_unparsed() {
    let world = World::new().await;
    let token = world.token("admin").await;
    for (path, count) in [(BATCHES, 500_000), ("/api/v1/master/regions", 500_000), ("/api/v1/session", 8_000)]
    {
        let body = format!(r#"{{"items":[{}]}}"#, vec![r#"{"a":0}"#; count].join(",")).into_bytes();
        let headers = [("authorization", &*format!("Bearer {token}")), ("content-type", "application/json")];
        let reply = raw(&world.officer, "POST", path, &headers, body).await;
        refused(&reply, 400, "bad-request");
        let cause: &Value = &reply.body["errors"][0]["cause"];
        assert_eq!(cause["code"], "json_invalid", "{reply:?}");
    }
}
