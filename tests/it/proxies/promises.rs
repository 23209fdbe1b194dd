//! One check for each guarantee that `docs/deploy/proxies.md` gives about the proxies.
//!
//! Invariant: each check observes only the proxy, from outside, as a visitor does.

use std::collections::BTreeSet;
use std::net::IpAddr;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};

use futures_util::future::join_all;
use kit::country::{CONTEST, stations};
use kit::form;
use kit::node::{ADMIN, PASSWORD};
use reqwest::{Client, Response};
use tests::client::{Officer, send, trusting, trusting_from};
use tests::cluster::Cluster;
use tests::wait;
use tokio::time::{Instant, timeout};
use uuid::Uuid;

use super::{NODES, Proxy, page};

/// Number of requests sent for one page. It is below the rate limit's burst size.
const REQUESTS: usize = 200;
const CONCURRENT: usize = 50;
/// `READERS` clients read pages while a node is killed. Each must get `ANSWERS_AFTER` answers after the kill.
const READERS: usize = 2;
const ANSWERS_AFTER: usize = 40;
/// An age in seconds that is beyond the 15 s of `stale-while-revalidate`. A cached page gets this old only while all
/// nodes are down.
const OUTLIVED_S: u64 = 18;
/// Browsers' `Accept-Encoding` values that include Brotli.
const ENCODINGS: [&str; 4] =
    ["br", "gzip, deflate, br", "gzip, deflate, br, zstd", "br;q=1.0, gzip;q=0.8, *;q=0.1"];

/// The proxy fetches a page only once every two seconds, even if the query string or the spelling of `Accept-Encoding`
/// varies.
pub(super) async fn page_is_fetched_once(http: &Client, proxy: &Proxy) {
    let began = Instant::now();
    let mut asked = BTreeSet::new();
    for turn in 0..REQUESTS {
        let query = if turn % 2 == 0 { String::new() } else { format!("?acak={}&q={turn}", Uuid::new_v4()) };
        let request = http.get(proxy.url(&format!("{}{query}", page())));
        let words = ENCODINGS[turn / 2 % ENCODINGS.len()];
        let answer = send(request.header("Accept-Encoding", words)).await.expect("an answer");
        asked.insert(answer.expect_status(200).header("request-id").to_owned());
    }
    // Allow one fetch per second, plus two. One extra fetch is for proxy clocks, which count whole seconds. The other
    // revalidates the stale copy.
    let most = began.elapsed().as_secs() + 2;
    let asked = u64::try_from(asked.len()).expect("fewer than requests");
    assert!(asked <= most, "{asked} answers of nodes for {REQUESTS} requests, at most {most} expected");
}

/// The proxy forwards a request that has an SMS receipt code in its path or query, and returns the node's own error
/// page.
pub(super) async fn receipt_code_reaches_a_node(http: &Client, proxy: &Proxy) {
    for start in ["/b/", "/b?q="] {
        let answer =
            proxy.get(http, &format!("{start}3101011001999-1-AB0A929F4F10")).await.expect_status(404);
        assert!(answer.text.contains("TPS tidak ditemukan"), "{answer:?}");
    }
}

/// The proxy keeps the pages of a search apart.
pub(super) async fn search_page_number_reaches_a_node(http: &Client, proxy: &Proxy) {
    for (query, is_later) in [("q=wilayah", false), ("q=wilayah&halaman=2", true)] {
        let answer = proxy.get(http, &format!("/cari?{query}")).await.expect_status(200);
        assert_eq!(answer.text.contains("/cari?q=wilayah&#38;halaman=1"), is_later, "{answer:?}");
    }
}

pub(super) async fn concurrent_requests_are_coalesced(http: &Client, proxy: &Proxy) {
    let page = format!("/{CONTEST}/32");
    let answers = join_all((0..CONCURRENT).map(|_| proxy.get(http, &page))).await;
    let asked = answers.into_iter().map(|answer| answer.expect_status(200).header("request-id").to_owned());
    let asked: BTreeSet<String> = asked.collect();
    // A second fetch is allowed, because the cached page may expire during the test.
    assert!(asked.len() <= 2, "{CONCURRENT} at once were {asked:?}");
}

/// The proxy refuses writes itself, with the documented error.
pub(super) async fn writes_are_refused(http: &Client, proxy: &Proxy) {
    for request in [http.post(proxy.url("/api/v1/session")), http.delete(proxy.url(&page()))] {
        let answer = send(request.body("{}")).await.expect("an answer");
        assert_eq!(answer.header("allow"), "GET, HEAD", "{answer:?}");
        answer.expect_problem(405, "method-not-allowed");
    }
}

pub(super) async fn events_are_not_buffered(cluster: &Cluster, proxy: &Proxy) {
    let path = format!("/api/v1/events?contest={CONTEST}&region=0");
    let mut stream = cluster.http().get(proxy.url(&path)).send().await.expect("an answer");
    assert_eq!(stream.status().as_u16(), 200, "{stream:?}");
    let kind = stream.headers().get("content-type").and_then(|kind| kind.to_str().ok()).unwrap_or_default();
    assert!(kind.starts_with("text/event-stream"), "{stream:?}");
    let mut received = String::new();
    read_until(&mut stream, &mut received, "event: result").await;

    let officer = cluster.admin(0).await;
    officer.report(&stations()[0], [90, 50, 30], 4).await;
    read_until(&mut stream, &mut received, &format!("\"{}\":90", form::OPTIONS[0])).await;
}

async fn read_until(stream: &mut Response, received: &mut String, words: &str) {
    while !received.contains(words) {
        let part = timeout(kit::wait::PATIENCE, stream.chunk()).await;
        let part = part.unwrap_or_else(|_| panic!("no {words} in {received}"));
        let part = part.expect("a line that holds").unwrap_or_else(|| panic!("no {words} in {received}"));
        received.push_str(&String::from_utf8_lossy(&part));
    }
}

/// The proxy passes the transparency log's files unchanged. It caches tiles, refreshes checkpoints and refuses posted
/// cosignatures.
pub(super) async fn log_files_pass_unchanged(cluster: &Cluster, proxy: &Proxy) {
    let http = cluster.http();
    let entries = async |count: &str| {
        wait::until_true(&format!("a checkpoint of {count} entries"), async || {
            let answer = proxy.get(http, "/log/checkpoint").await;
            answer.status == 200 && answer.text.lines().nth(1) == Some(count)
        })
        .await;
    };
    entries("1").await;
    proxy.get(http, "/log/tile/0/000.p/2").await.expect_status(404);
    cluster.admin(0).await.report(&stations()[2], [10, 20, 30], 1).await;
    entries("2").await;
    cluster.signed_by_all(2).await;

    for path in ["/log/keys", "/log/tile/0/000.p/2", "/log/tile/entries/000.p/2", "/log/forms/000.p/2"] {
        let passed = proxy.get(http, path).await.expect_status(200);
        wait::until_true(&format!("the same {path} at a node"), async || {
            let own = cluster.public(0, path).await;
            let same = |name| own.header(name) == passed.header(name);
            own.text == passed.text && same("content-type") && same("cache-control")
        })
        .await;
    }
    for path in ["/log/tile/0/000.p/2", "/log/checkpoint"] {
        wait::until_true(&format!("{path} from the cache"), async || {
            proxy.get(http, path).await.header("cache-status").contains("; hit")
        })
        .await;
    }
    let cosignature = send(http.post(proxy.url("/log/cosignatures")).body("note")).await.expect("an answer");
    cosignature.expect_problem(405, "method-not-allowed");
}

/// Officers' TLS ends at the node, not at the proxy.
pub(super) async fn officers_reach_nodes(cluster: &Cluster, proxy: &Proxy) {
    let base = proxy.officers();
    let refused = Officer::try_login(cluster.http(), &base, "tidak-ada", "sandi-salah").await;
    refused.expect("an answer").expect_problem(401, "unauthenticated");
    let officer = Officer::login(cluster.http(), &base, ADMIN, PASSWORD).await;
    officer.report(&stations()[1], [20, 30, 40], 1).await;
    // Use a new connection for each request. This checks that the session is valid on every node and that the proxy
    // skips dead nodes.
    let authority = std::fs::read(cluster.authority_path()).expect("the authority's certificate");
    for _ in 0..2 * NODES {
        officer.over(trusting(&authority)).get("/api/v1/me").await.expect_status(200);
    }
}

/// The proxy forwards the client's address, so that nodes count failed logins for each client.
pub(super) async fn clients_are_limited_separately(cluster: &Cluster, proxy: &Proxy) {
    let authority = std::fs::read(cluster.authority_path()).expect("the authority's certificate");
    let stranger = trusting_from(&authority, IpAddr::from([127, 0, 0, 5]));
    let base = proxy.officers();
    wait::until_true("a stranger to be refused", async || {
        let answer = Officer::try_login(&stranger, &base, ADMIN, "sandi-salah").await.expect("an answer");
        answer.status == 429
    })
    .await;
    Officer::login(cluster.http(), &base, ADMIN, PASSWORD).await;
}

/// Killing a node fails only the requests that it was answering.
pub(super) async fn readers_survive_a_killed_node(cluster: &Cluster, proxy: &Proxy, node: usize) {
    let (killed, before) = (AtomicBool::new(false), AtomicUsize::new(0));
    let reading =
        join_all((0..READERS).map(|reader| read_on(cluster.http(), proxy, reader, &killed, &before)));
    let killing = async {
        wait::until_true("readers to be under way", async || before.load(Ordering::Relaxed) >= READERS * 10)
            .await;
        cluster.kill(node).await;
        killed.store(true, Ordering::Relaxed);
    };
    tokio::join!(reading, killing);
}

/// Reads uncached pages one after another. Every request sent after the node is killed must succeed.
async fn read_on(http: &Client, proxy: &Proxy, reader: usize, killed: &AtomicBool, before: &AtomicUsize) {
    let stations = stations();
    let mut pages = stations.iter().skip(reader).step_by(READERS).cycle();
    let mut after = 0;
    wait::until("answers after the death of a node", async || {
        let dead = killed.load(Ordering::Relaxed);
        let path = format!("/tps/{}", pages.next()?);
        let answer = send(http.get(proxy.url(&path))).await;
        if dead {
            let answer = answer.unwrap_or_else(|error| panic!("{path}: {error}"));
            answer.expect_status(200);
            after += 1;
        } else {
            before.fetch_add(1, Ordering::Relaxed);
        }
        (after >= ANSWERS_AFTER).then_some(())
    })
    .await;
}

/// With all nodes down, cached pages are still served with their true age. Other pages get an error message.
pub(super) async fn cached_pages_outlive_all_nodes(cluster: &Cluster, proxy: &Proxy) {
    let http = cluster.http();
    let paths = [page(), "/api/v1/contests".to_owned()];
    for path in &paths {
        proxy.get(http, path).await.expect_status(200);
    }
    cluster.kill_all().await;
    let mut kept = Vec::new();
    for path in &paths {
        let answer = proxy.get(http, path).await.expect_status(200);
        let age_s = proxy.age_s(http, &answer).await;
        kept.push((answer.header("request-id").to_owned(), age_s));
    }
    wait::until_true("pages older than nodes would let them become", async || {
        let mut youngest_s = u64::MAX;
        for (path, (id, first_s)) in paths.iter().zip(&kept) {
            let answer = proxy.get(http, path).await.expect_status(200);
            assert_eq!(answer.header("request-id"), id, "{answer:?}");
            let age_s = proxy.age_s(http, &answer).await;
            assert!(age_s >= *first_s, "{age_s} s after {first_s} s: {answer:?}");
            youngest_s = youngest_s.min(age_s);
        }
        youngest_s >= OUTLIVED_S
    })
    .await;
    uncached_page_is_503(http, proxy).await;
}

/// With all nodes down, an uncached page gets an error with `Retry-After`.
pub(super) async fn uncached_page_is_503(http: &Client, proxy: &Proxy) {
    let answer = wait::until("an answer that there is none", async || {
        let answer = proxy.get(http, &format!("/{CONTEST}/3201011002")).await;
        (answer.status == 503).then_some(answer)
    })
    .await;
    assert_eq!(answer.header("retry-after"), "2", "{answer:?}");
    assert!(answer.text.contains("lang=\"id\""), "{answer:?}");
}
