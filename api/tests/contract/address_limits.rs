//! Tests the per-address limits on concurrent uncached requests, and whether one address at its limit affects other
//! addresses.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use axum::body::Body;
use axum::http::Response;
use futures_util::poll;
use serde_json::json;
use tally::command::{Command, Item, Principal};
use tally::ids::NodeId;

use super::world::{STATION, World, form, from_address, open, refused, tally};

/// Sends a GET and leaves the response body unread.
async fn ask(world: &World, host: u8, path: &str) -> Response<Body> {
    open(&from_address(&world.public, [192, 0, 2, host]), path, &[]).await
}

/// Leaves `limit` responses unread for one address. Checks that this address then gets 429, while another address is
/// still served.
async fn assert_address_limit(world: &World, path: &str, limit: usize) {
    let mut unread = Vec::new();
    for _ in 0..limit {
        let answer = ask(world, 1, path).await;
        assert_eq!(answer.status(), 200, "{path}");
        unread.push(answer);
    }
    let refused = ask(world, 1, path).await;
    assert_eq!((refused.status().as_u16(), &refused.headers()["retry-after"]), (429, &"1".parse().unwrap()));
    assert_eq!(ask(world, 2, path).await.status(), 200, "{path} for others");
    unread.pop();
    assert_eq!(ask(world, 1, path).await.status(), 200, "{path}, once one is read");
}

#[tokio::test]
async fn unread_responses_are_limited_per_address() {
    let world = World::new().await;
    assert_address_limit(&world, "/api/v1/exports/ppwp/0.csv", 64).await;
    assert_address_limit(&world, "/api/v1/contests", 256).await;
}

#[tokio::test]
async fn long_polls_are_limited_per_address() {
    let world = World::new().await;
    let path = format!("/api/v1/changes?after={}&min_index=1&wait_ms=30000", world.node.index());
    let mut waiting = Vec::new();
    for _ in 0..64 {
        let mut asking = Box::pin(ask(&world, 1, &path));
        assert!(poll!(asking.as_mut()).is_pending());
        waiting.push(asking);
    }
    assert_eq!(ask(&world, 1, "/api/v1/contests?min_index=1").await.status(), 429);
    assert_eq!(ask(&world, 1, "/api/v1/contests").await.status(), 200, "what is here now");
    assert_eq!(ask(&world, 2, "/api/v1/contests?min_index=1").await.status(), 200);
}

#[tokio::test(start_paused = true)]
async fn change_feed_long_polls_share_one_read_per_log_entry() {
    const WAITING: usize = 50;
    let world = Arc::new(World::new().await);
    let token = world.token("petugas").await;
    let path = format!("/api/v1/changes?after={}&wait_ms=30000", world.node.index());
    let waiting = (0..WAITING).map(|_| {
        let (world, path) = (Arc::clone(&world), path.clone());
        tokio::spawn(async move { world.get(&path).await })
    });
    let waiting: Vec<_> = waiting.collect();
    // The paused clock advances only when all tasks are idle.
    let pause = || tokio::time::sleep(std::time::Duration::from_secs(1));
    pause().await;
    let before = world.node.local_views.load(Ordering::Relaxed);
    for _ in 0..5 {
        let again =
            Command::Found { cluster: [1; 16], name: "uji".to_owned(), epoch: 1, next_node: NodeId(4) };
        world.node.apply(Principal::System, vec![Item { request: None, command: again }]);
        pause().await;
    }
    assert_eq!(
        world.node.local_views.load(Ordering::Relaxed) - before,
        5,
        "one for each entry that is no change"
    );
    assert_eq!(world.put(&token, STATION, 0, &tally(&form())).await.status, 201);
    for reply in waiting {
        assert_eq!(reply.await.unwrap().body["changes"][0]["station"], STATION);
    }
}

#[tokio::test]
async fn search_page_returns_503_until_the_search_index_is_built() {
    let world = World::new().await;
    let early = world.get("/cari?q=cibubur").await;
    assert_eq!((early.status, early.header("cache-control")), (503, "no-store"), "{early:?}");
    assert!(early.headers.contains_key("retry-after") && early.text.contains("value=\"cibubur\""));
    assert_eq!(world.get("/cari").await.status, 200, "there is nothing to look for yet");
    world.read_names().await;
    let found = world.get("/cari?q=cibubur").await;
    assert!(found.status == 200 && found.text.contains("/ppwp/3175091001"), "{found:?}");
    assert!(found.header("cache-control").starts_with("public"));
}

#[tokio::test]
async fn malformed_region_or_station_code_is_404_even_without_a_leader() {
    let world = World::new().await;
    *world.node.read_fault.lock().unwrap() = Some(api_reads::ports::ReadError::NoLeader);
    for path in ["results/ppwp/123", "results/ppwp/x", "regions/3", "stations/12", "stations/x/ppwp"] {
        let path = format!("/api/v1/{path}?consistency=linearizable");
        refused(&world.get(&path).await, 404, "not-found");
    }
    refused(&world.get("/api/v1/regions/31?consistency=linearizable").await, 503, "no-leader");
}

#[tokio::test(start_paused = true)]
async fn poll_interval_for_clients_grows_under_load() {
    use api_http::{Ready as _, ReadyRequest};

    let (world, token) = World::with_officer().await;
    world.publisher.round().unwrap();
    // After this burst, clients are asked to poll less often.
    for _ in 0..100_000 {
        let asked = ReadyRequest { head: false, path: "/ppwp/0", query: None, headers: &[] };
        assert!(world.publisher.answer(&asked, &mut Vec::new()).is_some());
    }
    world.publisher.round().unwrap();
    for query in ["", "?min_index=1", "?consistency=linearizable"] {
        let path = format!("/api/v1/results/ppwp/0{query}");
        assert_eq!(world.get(&path).await.body["next_poll_ms"], json!(60_000), "{path}");
        let officer = world.by(&token, "GET", &path, &[], None).await;
        assert_eq!(officer.body["next_poll_ms"], json!(60_000), "{path}");
    }
}

#[tokio::test]
async fn large_contest_list_counts_against_the_download_limit() {
    let world = World::new().await;
    let mut long = super::world::contest("panjang", "0");
    let option = |order: u32| json!({"id": format!("o{order}"), "name": "x".repeat(100), "order": order});
    long["options"] = (1..=200).map(option).collect();
    for id in ["a", "b", "c"] {
        long["id"] = id.into();
        world.define("contests", &json!({"contests": [long]})).await;
    }
    assert_address_limit(&world, "/api/v1/contests", 64).await;
}
