//! Tests of missing pages and of overload.

use std::net::IpAddr;

use api_http::address::ClientAddress;
use futures_util::future::BoxFuture;
use futures_util::{FutureExt as _, poll};

use super::*;

/// Maximum number of requests from one address that may wait for pages to be rendered.
const SHARE: usize = 64;

impl Fixture {
    fn get_from(&self, host: u8, path: &str) -> BoxFuture<'static, FrontResponse> {
        let address = ClientAddress(IpAddr::from([192, 0, 2, host]));
        let request = Request::get(path).extension(address).body(Body::empty()).unwrap();
        let answer = self.front.clone().oneshot(request);
        async move { collect_response(answer.await.unwrap()).await }.boxed()
    }

    /// Starts `count` requests for uncached pages from one address and leaves them waiting.
    async fn wait_from(&self, host: u8, count: usize) -> Vec<BoxFuture<'static, FrontResponse>> {
        let mut waiting = Vec::new();
        for code in station_codes().into_iter().take(count) {
            let mut asking = self.get_from(host, &format!("/tps/{code}"));
            assert!(poll!(asking.as_mut()).is_pending());
            waiting.push(asking);
        }
        assert_eq!(waiting.len(), count);
        waiting
    }
}

/// Asserts that the response is a JSON problem with this status and code.
#[track_caller]
fn refused(response: &FrontResponse, status: u16, code: &str) {
    assert_eq!(response.status.as_u16(), status, "{}", response.text());
    let problem: Value = serde_json::from_slice(&response.body).unwrap();
    assert_eq!((&problem["code"], &problem["status"]), (&code.into(), &status.into()));
    assert_eq!(problem["instance"], response.header("request-id"));
    assert_eq!(response.header("content-type"), "application/problem+json");
    assert_eq!(
        (response.header("cache-control"), response.header("x-content-type-options")),
        ("no-store", "nosniff")
    );
    assert_eq!((response.header("rakit-node"), response.header("access-control-allow-origin")), ("2", "*"));
}

#[tokio::test]
async fn requests_waiting_for_rendering_are_limited_per_address() {
    let fixture = rendered();
    let busy = fixture.publisher.demand.occupy();
    let waiting = fixture.wait_from(1, SHARE).await;
    let page = fixture.get_from(1, "/ppwp/1101").await;
    assert_eq!((page.status.as_u16(), page.header("cache-control")), (429, "no-store"));
    refused(&fixture.get_from(1, "/api/v1/results/ppwp/1101").await, 429, "too-many-requests");
    assert_eq!(fixture.get_from(1, "/ppwp/11").await.status, StatusCode::OK, "what is kept costs no place");
    let mut other = fixture.get_from(2, "/ppwp/1101");
    assert!(poll!(other.as_mut()).is_pending(), "others wait");
    drop((busy, waiting));
    assert_eq!(other.await.status, StatusCode::OK);
}

#[tokio::test]
async fn full_render_queue_returns_503_without_reading_state() {
    let fixture = rendered();
    let busy = fixture.publisher.demand.fill_queue();
    let views = fixture.country.views();
    assert_eq!(fixture.get("/ppwp/1101").await.status, StatusCode::SERVICE_UNAVAILABLE);
    refused(&fixture.get("/api/v1/results/ppwp/1101").await, 503, "overloaded");
    refused(&fixture.get("/pemilu/hhcw/ppwp/11.json").await, 503, "overloaded");
    assert_eq!(fixture.country.views(), views);
    drop(busy);
    assert_eq!(fixture.get("/api/v1/results/ppwp/1101").await.status, StatusCode::OK);
}

#[tokio::test]
async fn not_found_result_is_cached_until_the_next_render_round() {
    let fixture = rendered();
    for path in ["/api/v1/results/ppwp/98", "/pemilu/hhcw/ppwp/98.json"] {
        let views = fixture.country.views();
        for _ in 0..3 {
            refused(&fixture.get(path).await, 404, "not-found");
        }
        assert_eq!(fixture.country.views(), views + 1);
        fixture.publisher.round().unwrap();
        let views = fixture.country.views();
        refused(&fixture.get(path).await, 404, "not-found");
        assert_eq!(fixture.country.views(), views + 1, "it may be there now");
    }
}
