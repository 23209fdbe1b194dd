//! Tests of rendering, caching, refresh and eviction on the sample country.

use std::io::Read as _;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use api_http::{Ready as _, ReadyRequest};
use api_reads::fixture::{Country, form, ppwp, station, station_codes};
use api_reads::ports::{Queries as _, ReadError};
use axum::Router;
use axum::body::Body;
use bytes::Bytes;
use http::{Request, Response, StatusCode};
use http_body_util::BodyExt as _;
use serde_json::Value;
use tally::command::{Command, Principal};
use tally::organiser::OrganiserChange;
use tally::region::RegionCode;
use tower::ServiceExt as _;

use super::{Front, Publisher};

mod failures;
mod refusals;
mod rounds;

struct Fixture {
    country: Arc<Country>,
    publisher: Arc<Publisher>,
    front: Front<Router>,
}

struct FrontResponse {
    status: StatusCode,
    headers: http::HeaderMap,
    body: Bytes,
}

impl FrontResponse {
    fn header(&self, name: &str) -> &str {
        self.headers.get(name).map_or("", |value| value.to_str().unwrap())
    }

    fn text(&self) -> &str {
        std::str::from_utf8(&self.body).unwrap()
    }
}

fn fixture() -> Fixture {
    let country = Country::new();
    country.report_some();
    let publisher = Publisher::new(country.clone());
    let routes = Router::new().fallback(async || "routes");
    let front = Front::new(Arc::clone(&publisher), routes);
    Fixture { country, publisher, front }
}

fn rendered() -> Fixture {
    let fixture = fixture();
    assert!(!fixture.publisher.ready());
    fixture.publisher.round().unwrap();
    assert!(fixture.publisher.ready());
    fixture
}

async fn collect_response(response: Response<super::FrontBody>) -> FrontResponse {
    let (parts, body) = response.into_parts();
    let body = body.collect().await.unwrap().to_bytes();
    FrontResponse { status: parts.status, headers: parts.headers, body }
}

impl Fixture {
    async fn send(&self, method: &str, path: &str, headers: &[(&str, &str)]) -> FrontResponse {
        let mut request = Request::builder().method(method).uri(path);
        for (name, value) in headers {
            request = request.header(*name, *value);
        }
        let request = request.body(Body::empty()).unwrap();
        collect_response(self.front.clone().oneshot(request).await.unwrap()).await
    }

    async fn get(&self, path: &str) -> FrontResponse {
        self.send("GET", path, &[]).await
    }

    /// The response head from the HTTP fast path. `None` if the fast path does not serve `path`.
    fn fast_head(&self, path: &str) -> Option<String> {
        let mut head = Vec::new();
        self.publisher.answer(&ReadyRequest { head: false, path, query: None, headers: &[] }, &mut head)?;
        Some(String::from_utf8(head).unwrap())
    }
}

#[tokio::test]
async fn prerendered_top_pages_are_served_without_reading_state() {
    let fixture = rendered();
    let views = fixture.country.views();
    for path in ["/", "/ppwp/0", "/ppwp/94", "/api/v1/results/ppwp/0", "/api/v1/results/ppwp/11"] {
        let page = fixture.get(path).await;
        assert_eq!(page.status, StatusCode::OK, "{path}");
        assert_eq!(page.header("rakit-node"), "2");
        assert_eq!(page.header("rakit-index"), fixture.country.freshness().index.to_string());
        assert_eq!(page.header("rakit-leader-age-ms"), "3");
        assert_eq!(page.header("request-id").len(), 36);
        assert_eq!(
            page.header("cache-control"),
            "public, max-age=2, stale-while-revalidate=30, stale-if-error=86400"
        );
        assert_eq!(page.header("x-content-type-options"), "nosniff");
    }
    assert_eq!(fixture.country.views(), views, "a hit reads nothing");
    assert_eq!(fixture.publisher.hits(), 5);
    let policy = fixture.get("/").await.header("content-security-policy").to_owned();
    assert!(policy.starts_with("default-src 'none'; style-src 'self';"), "{policy}");
    assert!(policy.contains("frame-ancestors 'none'") && !policy.contains("unsafe"), "{policy}");
}

#[tokio::test]
async fn cached_results_are_byte_identical_to_the_route_response() {
    let fixture = rendered();
    let view = fixture.country.local().unwrap();
    let contest = view.contest(&ppwp()).unwrap().unwrap();
    for code in ["0", "11", "1101", "110101", "1101011001"] {
        let region = RegionCode::parse(code).unwrap();
        let results =
            api_reads::results::read(&*view, api_reads::standing::Outlet::Results, &contest, region)
                .unwrap()
                .unwrap();
        let page = fixture.get(&format!("/api/v1/results/ppwp/{code}?theme=x")).await;
        assert_eq!(page.body, serde_json::to_vec(&results).unwrap(), "{code}");
        assert_eq!(page.header("content-type"), "application/json");
        assert_eq!(page.header("access-control-allow-origin"), "*");
        assert_eq!(page.header("access-control-expose-headers"), "*");
    }
}

#[tokio::test]
async fn page_for_a_single_use_is_the_same_but_stays_out_of_the_cache() {
    let (fixture, once) = (rendered(), ("cache-control", "no-store"));
    let pages_after_round = || {
        fixture.publisher.round().unwrap();
        fixture.publisher.kept().0
    };
    let top_pages = pages_after_round();
    let single = fixture.send("GET", "/ppwp/110101", &[once]).await;
    assert_eq!((single.status, pages_after_round()), (StatusCode::OK, top_pages));

    let packed = fixture.send("GET", "/ppwp/110101", &[once, ("accept-encoding", "gzip")]).await;
    assert_eq!((packed.header("content-encoding"), pages_after_round()), ("gzip", top_pages + 1));
    let hit = fixture.send("GET", "/ppwp/110101", &[once]).await;
    assert_eq!((hit.text(), hit.header("etag")), (single.text(), single.header("etag")));
    assert_eq!(fixture.publisher.hits(), 1);

    fixture.send("GET", "/ppwp/1101", &[once]).await;
    assert_eq!(
        pages_after_round(),
        top_pages + 2,
        "no client can have a large page rendered again and again"
    );
}

#[tokio::test]
async fn compressed_responses_have_the_same_content_but_distinct_etags() {
    let fixture = rendered();
    let plain = fixture.get("/").await;
    let gzip = fixture.send("GET", "/", &[("accept-encoding", "gzip")]).await;
    let brotli = fixture.send("GET", "/", &[("accept-encoding", "gzip, deflate, br")]).await;
    assert_eq!((gzip.header("content-encoding"), brotli.header("content-encoding")), ("gzip", "br"));
    assert_eq!(plain.header("vary"), "Accept-Encoding");
    let mut unpacked = Vec::new();
    flate2::read::GzDecoder::new(&gzip.body[..]).read_to_end(&mut unpacked).unwrap();
    assert_eq!(unpacked, plain.body);
    let mut unpacked = Vec::new();
    brotli::Decompressor::new(&brotli.body[..], 4096).read_to_end(&mut unpacked).unwrap();
    assert_eq!(unpacked, plain.body);
    assert!(brotli.body.len() < 15_000 && brotli.body.len() < plain.body.len());
    let tags = [plain.header("etag"), gzip.header("etag"), brotli.header("etag")];
    assert!(
        tags[0] != tags[1] && tags[1] != tags[2] && tags.iter().all(|tag| tag.starts_with('"')),
        "{tags:?}"
    );
}

#[tokio::test]
async fn body_is_omitted_for_head_and_for_a_matching_etag() {
    let fixture = rendered();
    let page = fixture.get("/ppwp/11").await;
    let again = fixture.send("GET", "/ppwp/11", &[("if-none-match", page.header("etag"))]).await;
    assert_eq!((again.status, again.body.len()), (StatusCode::NOT_MODIFIED, 0));
    assert_eq!(again.header("etag"), page.header("etag"));
    let head = fixture.send("HEAD", "/ppwp/11", &[]).await;
    assert_eq!((head.status, head.body.len()), (StatusCode::OK, 0));
    assert_eq!(head.header("content-length"), page.body.len().to_string());
}

#[tokio::test]
async fn uncacheable_requests_are_forwarded_to_the_routes() {
    let fixture = rendered();
    let paths = [
        "/api/v1/contests",
        "/status",
        "/api/v1/results/ppwp/0?min_index=7",
        "/api/v1/results/ppwp/0?consistency=linearizable",
        "/api/v1/results/ppwp/11?%6din_index=7",
        "/api/v1/results/ppwp/x",
    ];
    for path in paths {
        assert_eq!(fixture.get(path).await.text(), "routes", "{path}");
    }
    assert_eq!(fixture.send("POST", "/", &[]).await.text(), "routes");
}

#[tokio::test]
async fn missing_page_returns_404_and_is_not_cached() {
    let fixture = rendered();
    let cached = fixture.publisher.kept().0;
    for path in ["/ppwp/98", "/tps/9999999999999", "/pdpr/0"] {
        let page = fixture.get(path).await;
        assert_eq!(page.status, StatusCode::NOT_FOUND, "{path}");
        assert!(page.text().contains("Halaman tidak ditemukan"), "{path}");
    }
    fixture.publisher.round().unwrap();
    assert_eq!(fixture.publisher.kept().0, cached);
}

#[tokio::test]
async fn concurrent_misses_share_one_cached_rendering() {
    let fixture = rendered();
    let views = fixture.country.views();
    let asked: Vec<_> = (0..50).map(|_| fixture.get("/tps/1101011001001")).collect();
    let pages = futures_util::future::join_all(asked).await;
    assert!(pages.iter().all(|page| page.body == pages[0].body && page.status == StatusCode::OK));
    assert_eq!(fixture.country.views(), views + 1);
    fixture.publisher.round().unwrap();
    let views = fixture.country.views();
    assert_eq!(fixture.get("/tps/1101011001001").await.body, pages[0].body);
    assert_eq!(fixture.country.views(), views);
}

#[tokio::test]
async fn cancelled_requests_do_not_leak_render_jobs() {
    let fixture = rendered();
    let busy = fixture.publisher.demand.occupy();
    for code in station_codes() {
        let path = format!("/tps/{code}");
        let mut asking = std::pin::pin!(fixture.get(&path));
        // Start the request and cancel it.
        assert!(futures_util::poll!(asking.as_mut()).is_pending());
    }
    assert_eq!(fixture.publisher.demand.pending_renders(), 0);
    drop(busy);
    assert_eq!(fixture.get("/tps/1101011001001").await.status, StatusCode::OK);
    assert_eq!(fixture.publisher.demand.pending_renders(), 0);
}

#[tokio::test]
async fn changed_pages_have_consistent_sums_after_a_render_round() {
    let fixture = rendered();
    let paths =
        ["0", "11", "1101", "110101", "1101011001"].map(|code| format!("/api/v1/results/ppwp/{code}"));
    for path in &paths {
        fixture.get(path).await;
    }
    let form_page = "/tps/1101011001002/ppwp";
    assert!(fixture.get(form_page).await.text().contains("Belum masuk"));
    fixture.publisher.round().unwrap();
    let other = fixture.get("/api/v1/results/ppwp/12").await.body;
    let before = fixture.get(&paths[0]).await;
    fixture.country.report(station("1101011001002"), form([90, 30, 20]));
    assert_eq!(fixture.get(&paths[0]).await.body, before.body, "shown until the round");
    fixture.publisher.round().unwrap();
    for path in &paths {
        let page: Value = serde_json::from_slice(&fixture.get(path).await.body).unwrap();
        let children = page["children"].as_array().unwrap();
        for (option, votes) in page["totals"]["votes"].as_object().unwrap() {
            let below = children.iter().filter_map(|child| child["totals"]["votes"][option].as_u64());
            assert_eq!(votes.as_u64(), Some(below.sum()), "{path}");
        }
        assert_eq!(page["as_of"]["index"], fixture.country.freshness().index, "{path}");
    }
    assert!(fixture.get(form_page).await.text().contains("Formulir dikirim"));
    assert!(fixture.get("/").await.text().contains("25 dari 72 TPS masuk"));
    assert_eq!(fixture.get("/api/v1/results/ppwp/12").await.body, other, "nothing changed there");
    let index = fixture.country.freshness().index.to_string();
    assert_eq!(fixture.get("/api/v1/results/ppwp/12").await.header("rakit-index"), index);
}

#[tokio::test]
async fn index_header_matches_body_if_data_changes_during_rendering() {
    let fixture = rendered();
    let path = "/api/v1/results/ppwp/0";
    let before = fixture.get(path).await;
    fixture.country.report_between(station("1101011001002"), form([90, 30, 20]));
    fixture.publisher.round().unwrap();
    let (page, newest) = (fixture.get(path).await, fixture.country.freshness().index.to_string());
    let shown = page.body != before.body;
    assert_eq!(page.header("rakit-index") == newest, shown, "an index that is named is shown");
    fixture.publisher.round().unwrap();
    let page = fixture.get(path).await;
    assert_eq!(page.header("rakit-index"), newest);
    assert!(page.body != before.body);
}

#[tokio::test]
async fn leader_age_header_of_outdated_page_dates_from_last_render_round() {
    let fixture = rendered();
    let age =
        async |path: &str| fixture.get(path).await.header("rakit-leader-age-ms").parse::<i64>().unwrap();
    fixture.country.leader_age_ms.store(700, Ordering::Relaxed);
    fixture.publisher.round().unwrap();
    fixture.country.leader_age_ms.store(3, Ordering::Relaxed);
    assert_eq!(age("/ppwp/0").await, 3, "nothing newer is there");
    fixture.country.report(station("1101011001002"), form([90, 30, 20]));
    assert!(age("/ppwp/0").await >= 700);
    fixture.publisher.round().unwrap();
    assert_eq!(age("/ppwp/0").await, 3);
}

#[tokio::test]
async fn invalidation_is_not_lost_if_the_change_becomes_visible_later() {
    let fixture = rendered();
    let code = station("1101011001002");
    fixture.publisher.round().unwrap();
    // Mark the station's regions dirty before the form is visible. The next round clears that mark too early.
    fixture.country.mark(code);
    fixture.publisher.round().unwrap();
    fixture.country.report_unmarked(code, form([90, 30, 20]));
    fixture.publisher.round().unwrap();
    assert!(fixture.get("/").await.text().contains("25 dari 72 TPS masuk"));
}

#[tokio::test]
async fn stale_warning_is_shown_only_while_leader_contact_is_lost() {
    let fixture = rendered();
    let fresh = fixture.get("/").await.body;
    fixture.country.leader_age_ms.store(-1, Ordering::Relaxed);
    fixture.publisher.round().unwrap();
    let late = fixture.get("/").await;
    assert!(late.text().contains("Data tertunda"));
    assert_eq!(late.header("rakit-leader-age-ms"), "-1");
    fixture.country.leader_age_ms.store(9, Ordering::Relaxed);
    fixture.publisher.round().unwrap();
    assert_eq!(fixture.get("/").await.body, fresh);
}

#[tokio::test]
async fn publisher_task_becomes_ready_and_stops_on_signal() {
    let fixture = fixture();
    let (stop, stopped) = tokio::sync::oneshot::channel::<()>();
    let running = tokio::spawn(Arc::clone(&fixture.publisher).run(async {
        stopped.await.unwrap();
    }));
    let ready = async {
        while !fixture.publisher.ready() {
            tokio::task::yield_now().await;
        }
    };
    tokio::time::timeout(std::time::Duration::from_mins(1), ready).await.unwrap();
    stop.send(()).unwrap();
    running.await.unwrap();
    assert!(fixture.publisher.kept().0 > 20);
}

#[tokio::test]
async fn quarantined_node_serves_no_cached_pages() {
    let fixture = rendered();
    assert_eq!(fixture.get("/").await.status, StatusCode::OK);
    fixture.country.withheld.store(true, Ordering::Relaxed);
    assert_eq!(fixture.get("/").await.status, StatusCode::SERVICE_UNAVAILABLE);
    let figures = fixture.get("/api/v1/results/ppwp/0").await;
    assert_eq!(figures.text(), "routes", "the routes refuse in words for programs");
    fixture.country.withheld.store(false, Ordering::Relaxed);
    assert_eq!(fixture.get("/").await.status, StatusCode::OK);
}

#[tokio::test]
async fn quarantine_closes_event_streams() {
    let fixture = rendered();
    let begun = fixture.publisher.follow(ppwp(), RegionCode::NATION).await.unwrap();
    let (_, _, mut news) = begun.unwrap();
    news.mark_unchanged();
    fixture.country.withheld.store(true, Ordering::Relaxed);
    assert_eq!(fixture.publisher.round(), Err(ReadError::Quarantined));
    assert!(news.changed().await.is_err(), "the feed has ended");
}

#[tokio::test]
async fn fast_path_and_normal_path_send_the_same_response() {
    let fixture = rendered();
    let tag = fixture.get("/ppwp/0").await.header("etag").to_owned();
    let (gzip, known): (&[(&str, &str)], _) =
        (&[("accept-encoding", "gzip")], [("if-none-match", tag.as_str())]);
    for (path, headers) in
        [("/ppwp/0", &[][..]), ("/", gzip), ("/api/v1/results/ppwp/31?x=1", gzip), ("/ppwp/0", &known)]
    {
        let front = fixture.send("GET", path, headers).await;
        let given: Vec<httparse::Header<'_>> =
            headers.iter().map(|(name, value)| httparse::Header { name, value: value.as_bytes() }).collect();
        let (path, query) = path.split_once('?').map_or((path, None), |(path, query)| (path, Some(query)));
        let mut head = Vec::new();
        let asked = ReadyRequest { head: false, path, query, headers: &given };
        let body = fixture.publisher.answer(&asked, &mut head).unwrap().bytes().clone();
        let text = String::from_utf8(head).unwrap();
        assert!(text.starts_with(&format!("HTTP/1.1 {} ", front.status.as_u16())), "{text}");
        assert_eq!(body, front.body);
        let differing = ["request-id", "rakit-leader-age-ms"];
        for (name, value) in front.headers.iter().filter(|(name, _)| !differing.contains(&name.as_str())) {
            assert!(text.contains(&format!("\r\n{name}: {}\r\n", value.to_str().unwrap())), "{name}: {text}");
        }
        assert!(text.ends_with("\r\n\r\n") && text.contains("\r\ndate: "), "{text}");
    }
    assert!(fixture.fast_head("/ppwp/0x").is_none());
}

#[tokio::test]
async fn draining_header_is_sent_on_both_fast_path_and_normal_path() {
    let fixture = rendered();
    let on_the_wire = || fixture.fast_head("/ppwp/0").unwrap().contains("\r\nrakit-draining: true\r\n");
    for draining in [false, true] {
        fixture.country.draining.store(draining, Ordering::Relaxed);
        let front = fixture.get("/ppwp/0").await;
        assert_eq!((front.headers.contains_key("rakit-draining"), on_the_wire()), (draining, draining));
    }
}

#[tokio::test]
async fn not_found_page_follows_the_organiser() {
    let fixture = rendered();
    assert!(fixture.get("/ppwp/98").await.text().contains("<span>Rakit "));
    for level in 2..=tally::LEVEL_FLOOR {
        fixture.country.accept(Principal::System, Command::RaiseLevel { level });
    }
    let change = OrganiserChange { name: Some("KPU <Kota>".to_owned()), ..OrganiserChange::default() };
    fixture.country.accept(Principal::Operator, Command::DefineOrganiser(change));
    fixture.publisher.round().unwrap();
    let missing = fixture.get("/ppwp/98").await;
    assert_eq!(missing.status, StatusCode::NOT_FOUND);
    assert!(missing.text().contains("<span>KPU &#60;Kota&#62; "), "{}", missing.text());
}
