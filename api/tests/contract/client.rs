//! Tests the typed client against the routers, including cases where nodes fail.

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};

use api_contract::client::{Client, ClientError, ClientSettings, Transport, TransportError};
use api_contract::dto::batch::{BatchBody, BatchItem};
use api_contract::dto::submission::TallyBody;
use api_reads::ports::SubmitError;
use axum::Router;
use axum::body::Body;
use bytes::Bytes;
use futures_util::FutureExt as _;
use futures_util::future::BoxFuture;
use http::{Request, Response};
use http_body_util::BodyExt as _;
use tower::ServiceExt as _;
use uuid::Uuid;

use super::world::{FAR, PASSWORD, SECOND, STATION, World, form, tally};

/// A transport that sends requests for any host name to one router. Hosts in `dead` refuse the connection. The clock
/// advances only in `pause`.
struct FakeTransport {
    router: Router,
    dead: Mutex<Vec<String>>,
    now_ms: Arc<AtomicU64>,
    sent: Mutex<Vec<String>>,
}

impl Transport for FakeTransport {
    fn send(
        &self,
        base: &str,
        request: Request<Bytes>,
    ) -> BoxFuture<'static, Result<Response<Bytes>, TransportError>> {
        self.sent.lock().unwrap().push(base.to_owned());
        if self.dead.lock().unwrap().iter().any(|dead| dead == base) {
            return async { Err(TransportError::new("connection refused".to_owned())) }.boxed();
        }
        let router = self.router.clone();
        async move {
            let response = router.oneshot(request.map(Body::from)).await.expect("an answer");
            let (parts, body) = response.into_parts();
            let bytes =
                body.collect().await.map_err(|error| TransportError::new(error.to_string()))?.to_bytes();
            Ok(Response::from_parts(parts, bytes))
        }
        .boxed()
    }

    fn pause(&self, milliseconds: u64) -> BoxFuture<'static, ()> {
        let now_ms = Arc::clone(&self.now_ms);
        // The client also uses `pause` for its attempt timeouts. Treat a pause above 4 s as such a timeout, and never
        // let it fire. Shorter pauses advance the clock.
        if milliseconds > 4_000 {
            return std::future::pending().boxed();
        }
        async move {
            now_ms.fetch_add(milliseconds, Ordering::Relaxed);
        }
        .boxed()
    }

    fn now_ms(&self) -> u64 {
        self.now_ms.load(Ordering::Relaxed)
    }

    fn random(&self) -> u64 {
        3
    }
}

fn client(router: &Router) -> (Client<FakeTransport>, Arc<FakeTransport>) {
    let transport = Arc::new(FakeTransport {
        router: router.clone(),
        dead: Mutex::default(),
        now_ms: Arc::default(),
        sent: Mutex::default(),
    });
    let endpoints = vec!["http://one".to_owned(), "http://two/".to_owned(), "http://three".to_owned()];
    (Client::new(Arc::clone(&transport), ClientSettings::new(endpoints)), transport)
}

fn body() -> TallyBody {
    serde_json::from_value(tally(&form())).expect("the shape of a body")
}

#[tokio::test]
async fn client_signs_in_writes_and_reads() {
    let world = World::new().await;
    let (client, _) = client(&world.officer);
    let signed_in = client.sign_in("petugas", PASSWORD).await.expect("a session");
    assert_eq!(signed_in.value.account.role, "officer");
    let key = Uuid::new_v4();
    let first = client.put_tally(("ppwp", STATION), 0, key, &body()).await.expect("accepted");
    assert_eq!((first.status, first.replay, first.node), (201, false, Some(7)));
    let again = client.put_tally(("ppwp", STATION), 0, key, &body()).await.expect("a replay");
    assert!(again.replay && again.value == first.value);
    let refusal = client.put_tally(("ppwp", FAR), 0, Uuid::new_v4(), &body()).await.expect_err("refused");
    assert_eq!(refusal.code(), Some("forbidden"));
    let item = |key: Uuid, station: &str| BatchItem {
        key: key.to_string(),
        contest: "ppwp".to_owned(),
        station: station.to_owned(),
        if_revision: 0,
        form: body().form,
        confirm: Vec::new(),
        reason: None,
        attachments: Vec::new(),
        observed_at: None,
        count_kind: None,
    };
    let batch = BatchBody { items: vec![item(Uuid::new_v4(), SECOND), item(Uuid::new_v4(), FAR)] };
    let results = client.batch(Uuid::new_v4(), &batch).await.expect("results").value.results;
    assert_eq!((results[0].status, results[1].status), (201, 403));
    let nation = client.results("ppwp", "0").await.expect("results").value;
    assert_eq!(nation.totals.votes.of("100025"), Some(82));
    assert_eq!(client.contests().await.expect("contests").value.contests.len(), 2);
    assert_eq!(client.tally(STATION, "ppwp").await.expect("a form").value.revision, 1);
    assert_eq!(client.changes(0, 10, 0).await.expect("changes").value.changes.len(), 2);
    client.sign_out(Uuid::new_v4()).await.expect("signed out");
    assert!(client.token().is_none());
}

#[tokio::test]
async fn client_fails_over_and_stays_on_next_node() {
    let world = World::new().await;
    let (client, transport) = client(&world.public);
    transport.dead.lock().unwrap().push("http://one".to_owned());
    let answer = client.contests().await.expect("contests");
    assert_eq!((answer.attempts, transport.now_ms()), (2, 0), "at once, without a pause");
    transport.sent.lock().unwrap().clear();
    client.contests().await.expect("contests");
    assert_eq!(*transport.sent.lock().unwrap(), ["http://two"]);

    transport.dead.lock().unwrap().clear();
    transport.sent.lock().unwrap().clear();
    client.begin_at(0);
    client.contests().await.expect("contests");
    assert_eq!(*transport.sent.lock().unwrap(), ["http://one"], "until the caller picks another endpoint");
}

#[tokio::test]
async fn client_avoids_a_draining_node() {
    let world = World::new().await;
    let (client, transport) = client(&world.public);
    let asked = async || {
        client.contests().await.expect("contests");
        transport.sent.lock().unwrap().drain(..).collect::<Vec<_>>().join(" ")
    };
    world.node.draining.store(true, Ordering::Relaxed);
    assert_eq!(asked().await, "http://one", "the drain is not known yet");
    world.node.draining.store(false, Ordering::Relaxed);
    assert_eq!(asked().await, "http://two");
    client.begin_at(0);
    assert_eq!(asked().await, "http://two", "it may be away just now");
    transport.now_ms.fetch_add(5_000, Ordering::Relaxed);
    client.begin_at(0);
    assert_eq!(asked().await, "http://one");
}

#[tokio::test]
async fn client_reports_last_error_at_deadline() {
    let world = World::new().await;
    let (client, transport) = client(&world.public);
    *transport.dead.lock().unwrap() =
        ["http://one", "http://two", "http://three"].map(str::to_owned).to_vec();
    let error = client.contests().await.expect_err("no node answers");
    let ClientError::Unavailable { attempts, last, .. } = error else { panic!("{error:?}") };
    assert!(attempts > 10 && last.contains("connection refused"), "{attempts} {last}");
    assert!(transport.now_ms() <= 30_000);
}

#[tokio::test]
async fn client_honours_retry_after_and_keeps_its_idempotency_key() {
    let world = World::new().await;
    let (client, transport) = client(&world.officer);
    client.sign_in("petugas", PASSWORD).await.expect("a session");
    world.node.lose_responses(SubmitError::Overloaded { retry_after_s: 3 });
    transport.sent.lock().unwrap().clear();
    let key = Uuid::new_v4();
    let error = client.put_tally(("ppwp", STATION), 0, key, &body()).await.expect_err("never answered");
    assert!(matches!(error, ClientError::Unavailable { .. }), "{error}");
    let sent = transport.sent.lock().unwrap().len();
    assert!((27..=33).contains(&sent), "each of three nodes every three seconds: {sent}");
    *world.node.submit_fault.lock().unwrap() = None;
    let found = client.put_tally(("ppwp", STATION), 0, key, &body()).await.expect("found by its key");
    assert_eq!((found.status, found.replay), (201, true));
}
