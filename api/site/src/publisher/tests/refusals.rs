//! Tests of missing pages and of overload.

use std::net::IpAddr;

use api_http::address::ClientAddress;
use futures_util::future::BoxFuture;
use futures_util::{FutureExt as _, poll};

use super::*;

/// The per-address limit of requests waiting for a rendering.
const SHARE: usize = 64;

impl Stage {
    fn ask_from(&self, host: u8, path: &str) -> BoxFuture<'static, FrontResponse> {
        let address = ClientAddress(IpAddr::from([192, 0, 2, host]));
        let request = Request::get(path).extension(address).body(Body::empty()).unwrap();
        let answer = self.front.clone().oneshot(request);
        async move { seen(answer.await.unwrap()).await }.boxed()
    }

    /// Starts `count` requests for uncached pages from one address and leaves them waiting.
    async fn wait_from(&self, host: u8, count: usize) -> Vec<BoxFuture<'static, FrontResponse>> {
        let mut waiting = Vec::new();
        for code in station_codes().into_iter().take(count) {
            let mut asking = self.ask_from(host, &format!("/tps/{code}"));
            assert!(poll!(asking.as_mut()).is_pending());
            waiting.push(asking);
        }
        assert_eq!(waiting.len(), count);
        waiting
    }
}

/// Asserts that the response is a JSON problem with this status and code.
#[track_caller]
fn refused(seen: &FrontResponse, status: u16, code: &str) {
    assert_eq!(seen.status.as_u16(), status, "{}", seen.text());
    let problem: Value = serde_json::from_slice(&seen.body).unwrap();
    assert_eq!((&problem["code"], &problem["status"]), (&code.into(), &status.into()));
    assert_eq!(problem["instance"], seen.header("request-id"));
    assert_eq!(seen.header("content-type"), "application/problem+json");
    assert_eq!(
        (seen.header("cache-control"), seen.header("x-content-type-options")),
        ("no-store", "nosniff")
    );
    assert_eq!((seen.header("rakit-node"), seen.header("access-control-allow-origin")), ("2", "*"));
}

#[tokio::test]
async fn waiting_renders_are_limited_per_address() {
    let stage = rendered();
    let busy = stage.publisher.demand.occupy();
    let waiting = stage.wait_from(1, SHARE).await;
    let page = stage.ask_from(1, "/ppwp/1101").await;
    assert_eq!((page.status.as_u16(), page.header("cache-control")), (429, "no-store"));
    refused(&stage.ask_from(1, "/api/v1/results/ppwp/1101").await, 429, "too-many-requests");
    assert_eq!(stage.ask_from(1, "/ppwp/11").await.status, StatusCode::OK, "what is kept costs no place");
    let mut other = stage.ask_from(2, "/ppwp/1101");
    assert!(poll!(other.as_mut()).is_pending(), "others wait");
    drop((busy, waiting));
    assert_eq!(other.await.status, StatusCode::OK);
}

#[tokio::test]
async fn full_render_queue_returns_503_without_reading_state() {
    let stage = rendered();
    let busy = stage.publisher.demand.fill_queue();
    let views = stage.country.views();
    assert_eq!(stage.get("/ppwp/1101").await.status, StatusCode::SERVICE_UNAVAILABLE);
    refused(&stage.get("/api/v1/results/ppwp/1101").await, 503, "overloaded");
    refused(&stage.get("/pemilu/hhcw/ppwp/11.json").await, 503, "overloaded");
    assert_eq!(stage.country.views(), views);
    drop(busy);
    assert_eq!(stage.get("/api/v1/results/ppwp/1101").await.status, StatusCode::OK);
}

#[tokio::test]
async fn missing_path_is_looked_up_once_per_round() {
    let stage = rendered();
    for path in ["/api/v1/results/ppwp/98", "/pemilu/hhcw/ppwp/98.json"] {
        let views = stage.country.views();
        for _ in 0..3 {
            refused(&stage.get(path).await, 404, "not-found");
        }
        assert_eq!(stage.country.views(), views + 1);
        stage.publisher.round().unwrap();
        let views = stage.country.views();
        refused(&stage.get(path).await, 404, "not-found");
        assert_eq!(stage.country.views(), views + 1, "it may be there now");
    }
}
