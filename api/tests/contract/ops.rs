//! Operator endpoints.

use std::sync::atomic::Ordering;

use serde_json::json;

use super::world::{World, call, refused};

#[tokio::test]
async fn health_endpoints_name_the_failing_check() {
    let world = World::founded();
    assert_eq!(call(&world.ops, "GET", "/livez", &[], None).await.text, "ok\n");
    let ready = call(&world.ops, "GET", "/readyz?verbose", &[], None).await;
    assert_eq!((ready.status, ready.text.as_str()), (200, "[+]state ok\n[+]leader ok\nready\n"));
    world.node.failing_check.store(true, Ordering::Relaxed);
    let ready = call(&world.ops, "GET", "/readyz/officer", &[], None).await;
    assert_eq!((ready.status, ready.text.as_str()), (503, "[-]leader no leader was heard\nnot ready\n"));
    let live = call(&world.ops, "GET", "/livez", &[], None).await;
    assert_eq!((live.status, live.text.as_str()), (503, "[-]raft does not respond\n"));
    assert_eq!(call(&world.ops, "GET", "/readyz", &[], None).await.status, 503);
    assert_eq!(call(&world.ops, "GET", "/readyz/public", &[], None).await.status, 200);
}

#[tokio::test]
async fn metrics_cover_listeners_and_node() {
    let world = World::founded();
    world.get("/api/v1/contests").await;
    world.get("/nothing").await;
    let metrics = call(&world.ops, "GET", "/metrics", &[], None).await;
    assert!(
        metrics.text.contains("rakit_http_requests_total{listener=\"public\",status=\"2xx\"} 1"),
        "{}",
        metrics.text
    );
    assert!(metrics.text.contains("rakit_http_requests_total{listener=\"public\",status=\"4xx\"} 1"));
    let (pages, bytes) = world.publisher.kept();
    for line in [
        format!("rakit_kept_pages {pages}"),
        format!("rakit_kept_pages_bytes {bytes}"),
        format!("rakit_kept_pages_served_total {}", world.publisher.hits()),
        "rakit_events_regions 0".to_owned(),
        "rakit_next_poll_seconds 15".to_owned(),
    ] {
        assert!(metrics.text.lines().any(|actual| actual == line), "{line} in {}", metrics.text);
    }
    assert!(metrics.text.ends_with("rakit_applied 9\n"));
    let took = "rakit_http_request_duration_seconds_count{listener=\"public\",kind=\"read\"} ";
    let took = metrics.text.lines().find_map(|line| line.strip_prefix(took)).unwrap();
    assert_eq!(took, "2", "the pages that a handler made");
}

#[tokio::test]
async fn console_shows_cluster_and_halted_rollout() {
    let world = World::founded();
    let page = call(&world.ops, "GET", "/", &[], None).await;
    assert_eq!(
        (page.status, page.headers["cache-control"].as_bytes()),
        (200, b"no-store".as_slice()),
        "{}",
        page.text
    );
    assert!(page.headers["content-security-policy"].to_str().unwrap().starts_with("default-src 'none'"));
    for part in ["Simpul 1", "41.091", "Formulir diterima", "15.50.03"] {
        assert!(page.text.contains(part), "{part}: {}", page.text);
    }
    let halted = json!({"goal": "0.2.0", "done": [2], "current": 1, "step": "drain", "waiting": [3],
                        "halted": "<simpul 1 tidak kembali>"});
    assert_eq!(call(&world.ops, "PUT", "/api/v1/cluster/rollout", &[], Some(&halted)).await.status, 204);
    let page = call(&world.ops, "GET", "/", &[], None).await;
    for part in ["Pergantian berhenti", "&#60;simpul 1 tidak kembali", "Pergantian ke rilis 0.2.0"] {
        assert!(page.text.contains(part), "{part}: {}", page.text);
    }
    let back = json!({"goal": "back", "done": [], "current": 1, "step": "x", "waiting": [], "halted": null});
    assert_eq!(call(&world.ops, "PUT", "/api/v1/cluster/rollout", &[], Some(&back)).await.status, 204);
    let page = call(&world.ops, "GET", "/", &[], None).await;
    assert!(page.text.contains("Pergantian ke rilis sebelumnya"), "{}", page.text);
    let style = page.text.split('"').find(|part| part.starts_with("/aset/rakit.css")).unwrap();
    assert_eq!(call(&world.ops, "GET", style, &[], None).await.status, 200);
    refused(&call(&world.ops, "POST", "/", &[], None).await, 405, "method-not-allowed");
}

#[tokio::test]
async fn cluster_status_shows_last_valid_rollout_report() {
    let world = World::founded();
    let put = async |body: serde_json::Value| {
        call(&world.ops, "PUT", "/api/v1/cluster/rollout", &[], Some(&body)).await
    };
    let shown = async || call(&world.ops, "GET", "/api/v1/cluster", &[], None).await.body["rollout"].clone();
    let report =
        json!({"goal": "0.2.0", "done": [2], "current": 1, "step": "drain", "waiting": [3], "halted": null});
    assert_eq!(put(report.clone()).await.status, 204);
    let mut expected = report.clone();
    expected["at"] = shown().await["at"].clone();
    assert!(expected["at"].is_string());
    assert_eq!(shown().await, expected);
    for (key, wrong) in [
        ("goal", json!("x".repeat(501))),
        ("step", json!(3)),
        ("done", json!(["2"])),
        ("waiting", json!(vec![1; 65])),
        ("current", json!("1")),
        ("halted", json!("x".repeat(501))),
        ("at", json!("2026-01-01T00:00:00Z")),
    ] {
        let mut body = report.clone();
        body[key] = wrong;
        refused(&put(body).await, 400, "bad-request");
    }
    assert_eq!(shown().await, expected, "what is refused changes nothing");
    assert_eq!(put(serde_json::Value::Null).await.status, 204);
    assert!(shown().await.is_null());
}

#[tokio::test]
async fn cluster_operations_return_documented_http_status() {
    let world = World::founded();
    let cluster = call(&world.ops, "GET", "/api/v1/cluster", &[], None).await;
    assert_eq!(
        (&cluster.body["term"], &cluster.body["nodes"][0]["peer_address"]),
        (&json!(3), &json!("127.0.0.1:1"))
    );
    let post = async |path: &str, body: serde_json::Value| {
        call(&world.ops, "POST", &format!("/api/v1/cluster/{path}"), &[], Some(&body)).await
    };
    refused(&post("initialize", json!({})).await, 409, "invalid-state");
    let number = post("node-numbers", json!({})).await;
    assert_eq!((number.status, &number.body), (201, &json!({"id": 4})));
    let mut member = json!({
        "id": 4, "incarnation": "ab".repeat(16), "role": "learner",
        "peer_address": "a:1", "officer_url": "https://a", "public_url": "http://a"
    });
    assert_eq!(post("members", member.clone()).await.status, 204);
    member["id"] = 5.into();
    refused(&post("members", member.clone()).await, 409, "invalid-state");
    for (key, value) in
        [("id", json!(0)), ("role", json!("boss")), ("incarnation", json!("x")), ("more", json!(1))]
    {
        let mut wrong = member.clone();
        wrong[key] = value;
        refused(&post("members", wrong).await, 400, "bad-request");
    }
    assert_eq!(post("transfer", json!({"to": 2})).await.body, json!({"leader": 2}));
    refused(&post("transfer", json!({})).await, 503, "no-leader");
    refused(&post("transfer", json!({"to": "x"})).await, 400, "bad-request");
    assert_eq!(post("level", json!({"level": 2})).await.body, json!({"level": 2}));
    refused(&post("level", json!({"level": 9})).await, 500, "internal");
    assert_eq!(post("snapshot", json!({})).await.body, json!({"index": 2}));
    let removed = call(&world.ops, "DELETE", "/api/v1/cluster/members/4", &[], None).await;
    assert_eq!(removed.status, 204);
    refused(&call(&world.ops, "DELETE", "/api/v1/cluster/members/9", &[], None).await, 409, "invalid-state");
    let hash = call(&world.ops, "GET", "/api/v1/state-hash?index=1", &[], None).await;
    assert_eq!(hash.body, json!({"index": 1, "hash": "ab".repeat(16)}));
    let hashes = call(&world.ops, "GET", "/api/v1/state-hash/points", &[], None).await.body;
    assert_eq!(hashes["points"], json!([{"index": 1, "hash": "ab".repeat(16)}]));
    assert_eq!((&hashes["now"]["index"], &hashes["equality"]["differing"]), (&json!(9), &json!([])));
    refused(&call(&world.ops, "GET", "/api/v1/state-hash?index=2", &[], None).await, 409, "invalid-state");
}

#[tokio::test]
async fn public_and_officer_listeners_report_readiness_separately() {
    let world = World::founded();
    world.node.failing_check.store(true, Ordering::Relaxed);
    for (listener, expected) in [(&world.public, (200, "ready\n")), (&world.officer, (503, "not ready\n"))] {
        let answer = call(listener, "GET", "/readyz", &[], None).await;
        assert_eq!((answer.status, answer.text.as_str()), expected);
        assert_eq!(answer.headers["cache-control"], "no-store");
    }
}
