//! Subscribing to a region's results with server-sent events.

use axum::body::Body;
use http_body_util::BodyExt as _;
use serde_json::{Value, json};

use super::world::{SECOND, STATION, World, form, from_address, open, refused, tally};

const NATION: &str = "/api/v1/events?contest=ppwp&region=0";

struct Stream(Body);

impl Stream {
    async fn open(world: &World, path: &str, seen: Option<u64>) -> Self {
        let seen = seen.map(|seen| seen.to_string());
        let response =
            open(&world.public, path, seen.as_deref().map(|id| ("last-event-id", id)).as_slice()).await;
        assert_eq!(response.status(), 200);
        assert_eq!(response.headers()["content-type"], "text/event-stream");
        assert_eq!(response.headers()["cache-control"], "no-store");
        let mut stream = Self(response.into_body());
        assert_eq!(stream.chunk().await.as_deref(), Some("retry: 3000\n\n"));
        stream
    }

    async fn chunk(&mut self) -> Option<String> {
        let frame = self.0.frame().await?.unwrap();
        Some(String::from_utf8(frame.into_data().unwrap().to_vec()).unwrap())
    }

    /// The next event's id and data.
    async fn event(&mut self) -> Option<(u64, Value)> {
        loop {
            let chunk = self.chunk().await?;
            if chunk == ":\n\n" {
                continue;
            }
            let mut lines = chunk.lines();
            let mut field = |name: &str| lines.next().unwrap().strip_prefix(name).unwrap().to_owned();
            let (id, kind, data) = (field("id: "), field("event: "), field("data: "));
            assert_eq!(kind, "result");
            return Some((id.parse().unwrap(), serde_json::from_str(&data).unwrap()));
        }
    }
}

#[tokio::test]
async fn event_stream_sends_current_results_then_updates() {
    let (world, token) = World::with_officer().await;
    world.publisher.round().unwrap();
    let mut stream = Stream::open(&world, NATION, None).await;
    let (id, first) = stream.event().await.unwrap();
    assert_eq!((id, &first["progress"]["reported"]), (0, &0.into()));
    assert!(first.get("children").is_none());
    assert_eq!(world.put(&token, STATION, 0, &tally(&form())).await.status, 201);
    assert_eq!(world.put(&token, SECOND, 0, &tally(&form())).await.status, 201);
    world.publisher.round().unwrap();
    let (id, event) = stream.event().await.unwrap();
    let results = world.get("/api/v1/results/ppwp/0").await.body;
    assert_eq!(id, results["as_of"]["index"].as_u64().unwrap());
    for part in ["contest", "region", "as_of", "progress", "totals"] {
        assert_eq!(event[part], results[part], "{part}");
    }
    assert_eq!(world.publisher.followed(), 1);
}

#[tokio::test]
async fn resumed_event_stream_sends_no_older_results() {
    let (world, token) = World::with_officer().await;
    assert_eq!(world.put(&token, STATION, 0, &tally(&form())).await.status, 201);
    let mut stream = Stream::open(&world, NATION, None).await;
    let (seen, _) = stream.event().await.unwrap();
    drop(stream);
    let (again, _) = Stream::open(&world, NATION, Some(seen)).await.event().await.unwrap();
    assert_eq!(again, seen, "the same state is shown again, so that nothing is missed");
    // The client comes from another node, and has seen a newer state than this node has.
    let mut ahead = Stream::open(&world, NATION, Some(seen + 1)).await;
    assert_eq!(world.put(&token, SECOND, 0, &tally(&form())).await.status, 201);
    world.publisher.round().unwrap();
    let (next, _) = ahead.event().await.unwrap();
    assert!(next > seen, "{next} after {seen}");
}

#[tokio::test]
async fn added_stations_appear_in_event_stream_before_and_after_failover() {
    let (world, token) = World::with_officer().await;
    assert_eq!(world.put(&token, STATION, 0, &tally(&form())).await.status, 201);
    let mut stream = Stream::open(&world, NATION, None).await;
    let (first, event) = stream.event().await.unwrap();
    assert_eq!(event["progress"]["stations"], 3);
    let build = async |world: &World, code: &str| {
        let station = json!({"code": code, "kind": "home", "registered": 250});
        world.define("regions", &json!({"stations": [station]})).await;
        world.publisher.round().unwrap();
        world.get("/api/v1/results/ppwp/0").await.body["progress"].clone()
    };
    let shown = build(&world, "3175091001101").await;
    let (second, event) = stream.event().await.unwrap();
    assert!(second > first && event["progress"] == shown && shown["stations"] == 4, "{second}: {event}");
    // Fail over to another node, which has one more station than the original node. The client resumes from event ID
    // `second`, which the new node never sent.
    let other = World::over(world.node.copy());
    let shown = build(&other, "3175091001102").await;
    let mut stream = Stream::open(&other, NATION, Some(second)).await;
    let (again, event) = stream.event().await.unwrap();
    assert!(again >= second && event["progress"] == shown && shown["stations"] == 5, "{again}: {event}");
    let shown = build(&other, "3175091001103").await;
    let (last, event) = stream.event().await.unwrap();
    assert!(last > again && event["progress"] == shown, "{last}: {event}");
}

#[tokio::test(start_paused = true)]
async fn idle_event_stream_sends_keep_alives_for_an_hour() {
    let world = World::new().await;
    let mut stream = Stream::open(&world, NATION, None).await;
    assert!(stream.chunk().await.is_some_and(|event| event.starts_with("id: 0\n")));
    let mut comments = 0;
    while let Some(chunk) = stream.chunk().await {
        assert_eq!(chunk, ":\n\n");
        comments += 1;
    }
    assert_eq!(comments, 60 * 60 / 15 - 1);
}

#[tokio::test]
async fn events_reject_invalid_query() {
    let world = World::new().await;
    for query in [
        "",
        "?contest=ppwp",
        "?region=0",
        "?contest=ppwp&region=0&region=1",
        "?contest=ppwp&region=0&consistency=x",
    ] {
        refused(&world.get(&format!("/api/v1/events{query}")).await, 400, "bad-request");
    }
    for query in [
        "contest=x&region=0",
        "contest=ppwp&region=99",
        "contest=pdpr-3201&region=31",
        "contest=ppwp&region=x",
    ] {
        refused(&world.get(&format!("/api/v1/events?{query}")).await, 404, "not-found");
    }
    let wrong = super::world::call(&world.public, "GET", NATION, &[("last-event-id", "x")], None).await;
    refused(&wrong, 400, "bad-request");
}

#[tokio::test]
async fn event_streams_are_limited_per_address() {
    const STREAMS_MAX: usize = 256;
    let world = World::new().await;
    let (first, second) = ([192, 0, 2, 1], [192, 0, 2, 2]);
    let ask = async |address| open(&from_address(&world.public, address), NATION, &[]).await;
    let mut streams = Vec::new();
    for _ in 0..STREAMS_MAX {
        let response = ask(first).await;
        assert_eq!(response.status(), 200);
        streams.push(response);
    }
    let refused = ask(first).await;
    assert_eq!(refused.status(), 429);
    assert!(refused.headers().contains_key("retry-after"));
    let browser = [("accept", "text/event-stream")];
    let postponed = open(&from_address(&world.public, first), NATION, &browser).await;
    assert_eq!(postponed.status(), 200, "an EventSource would never come back after a 429");
    let mut stream = Stream(postponed.into_body());
    let wait_ms: u32 = stream.chunk().await.unwrap().trim().strip_prefix("retry: ").unwrap().parse().unwrap();
    assert!((15_000..30_000).contains(&wait_ms) && stream.chunk().await.is_none(), "{wait_ms}");
    assert_eq!(ask(second).await.status(), 200);
    drop(streams.pop());
    assert_eq!(ask(first).await.status(), 200, "a closed stream frees its slot");
}
