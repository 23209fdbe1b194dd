//! An edge node serves only the public, and keeps serving when all voters are gone.
//!
//! Invariant: the edge's `rakit-leader-age-ms` header is compared only with its earlier values, never with a clock.

use std::net::TcpStream;

use futures_util::StreamExt as _;
use kit::country::{CONTEST, stations};
use kit::node::Node;
use kit::process::Process;
use reqwest::header::LINK;
use tests::client::{Answer, get_until_ok, send};
use tests::cluster::Cluster;
use tests::program::rakit;
use tests::wait;

use super::joining::join;

/// Three voters and one edge.
struct World {
    _process: Process,
    cluster: Cluster,
    edge: Node,
}

impl World {
    async fn new() -> Self {
        let cluster = Cluster::with_register().await;
        let (edge, process) = cluster.start_guest("edge", true).await;
        assert_eq!(edge.id, 4);
        let world = Self { _process: process, cluster, edge };
        world.shows(0).await;
        world
    }

    /// Sends a GET request to the edge node's public listener.
    async fn get(&self, path: &str) -> Answer {
        send(self.cluster.http().get(format!("{}{path}", self.edge.public))).await.expect("an answer")
    }

    /// Waits until the edge shows `votes` for the first option.
    async fn shows(&self, votes: u64) {
        let url = format!("{}/api/v1/results/{CONTEST}/0", self.edge.public);
        wait::until("the edge to show what the others have", async || {
            let answer = send(self.cluster.http().get(&url)).await.ok()?;
            (answer.json()["totals"]["votes"]["100025"].as_u64()? == votes).then_some(())
        })
        .await;
    }
}

fn age_ms(answer: &Answer) -> i64 {
    answer.header("rakit-leader-age-ms").parse().unwrap_or_else(|_| panic!("no age: {answer:?}"))
}

/// Requests every kind of public resource.
async fn serves_everything(world: &World) {
    for path in [
        "/",
        "/ppwp/31",
        "/tps/3101011001001",
        "/cari?q=3101011001",
        "/tentang",
        "/status",
        "/api/v1/contests",
        "/api/v1/search?q=3101011001",
        "/api/v1/stations/3101011001001/ppwp",
        "/api/v1/exports/ppwp/3101.csv",
        "/api/v1/changes",
        "/pemilu/hhcw/ppwp.json",
    ] {
        let answer = get_until_ok(world.cluster.http(), &format!("{}{path}", world.edge.public)).await;
        assert_eq!(answer.header("rakit-node"), "4", "{path}");
    }
    let events = format!("{}/api/v1/events?contest={CONTEST}&region=0", world.edge.public);
    let mut events = world.cluster.http().get(events).send().await.expect("an answer").bytes_stream();
    let mut text = String::new();
    while !text.contains("event: result") {
        let piece = events.next().await.expect("more").expect("bytes");
        text.push_str(&String::from_utf8_lossy(&piece));
    }
}

#[tokio::test]
async fn edge_serves_public_reads_but_not_officers() {
    let world = World::new().await;
    let officer = world.cluster.admin(0).await;
    let index = officer.report(&stations()[0], [30, 20, 10], 1).await;
    world.shows(30).await;
    serves_everything(&world).await;
    let results = format!("/api/v1/results/{CONTEST}/0");
    let reached = world.get(&format!("{results}?min_index={index}")).await.expect_status(200);
    assert!(age_ms(&reached) >= 0, "{reached:?}");
    world.get(&format!("{results}?consistency=linearizable")).await.expect_status(200);

    // An edge has no officer listener, and its readiness check says so.
    assert!(TcpStream::connect(world.edge.officer.trim_start_matches("https://")).is_err());
    let (http, ops) = (world.cluster.http(), &world.edge.ops);
    get_until_ok(http, &format!("{ops}/readyz")).await;
    let officers = send(http.get(format!("{ops}/readyz/officer"))).await.expect("an answer");
    assert!(officers.status == 503 && officers.text.contains("[-]role"), "{officers:?}");
    let status = world.get("/api/v1/status").await.json();
    let own = status["nodes"].as_array().unwrap().iter().find(|node| node["id"] == 4);
    assert_eq!(own.unwrap()["role"], "edge", "{status}");

    // If a request asks for a log index that the edge has not reached, the error response links to a voter.
    let beyond = world.get(&format!("{results}?min_index={}", index + 1_000_000)).await;
    beyond.expect_problem(503, "stale");
    let link = beyond.headers.get(LINK).and_then(|link| link.to_str().ok()).unwrap_or_default();
    let voters: Vec<&str> = world.cluster.nodes().iter().map(|node| node.public.as_str()).collect();
    assert!(voters.iter().any(|url| link == format!("<{url}>; rel=\"alternate\"")), "{link} of {voters:?}");

    // With all voters gone, the edge keeps serving and reports the age of its data.
    world.cluster.kill_all().await;
    let mut before = age_ms(&world.get(&results).await.expect_status(200));
    for _ in 0..3 {
        let later = wait::until("an age that has grown", async || {
            Some(world.get(&results).await.expect_status(200)).filter(|answer| age_ms(answer) > before)
        })
        .await;
        assert_eq!(later.json()["totals"]["votes"]["100025"], 30);
        before = age_ms(&later);
    }
    serves_everything(&world).await;
    world.get(&format!("{results}?consistency=bounded&max_age_ms=0")).await.expect_problem(503, "stale");
    world.get(&format!("{results}?consistency=linearizable")).await.expect_problem(503, "no-leader");
}

#[tokio::test]
async fn voter_needs_an_officer_listener() {
    let cluster = Cluster::empty().await;
    let invitation = cluster.folder().join("invitation.json");
    let _host = cluster.invite(&invitation, &[]).await;
    let guest = cluster.guest("guest", true);
    let refused = join(&guest, &invitation, &[]).await.expect_code(2);
    assert!(refused.stderr.contains("listeners.officer"), "{refused:?}");
    assert!(!guest.dir.join("tls").exists());
    // `config check` accepts the missing officer listener, because only the certificate decides if a node is a voter.
    rakit(["config", "check", guest.settings().to_str().unwrap()]).await.expect_code(0);
}
