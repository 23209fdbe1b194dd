//! Signing in and out.

use std::sync::atomic::Ordering;

use api_contract::limits::session_ms;
use serde_json::json;
use tally::account::Role;
use tally::command::{Command, Item, Principal};

use super::world::{PASSWORD, STATION, World, call, form, from_address, refused, tally};

#[tokio::test]
async fn token_works_from_sign_in_until_sign_out() {
    let world = World::new().await;
    let opened = world.sign_in("petugas", PASSWORD).await;
    assert_eq!(opened.status, 201, "{opened:?}");
    assert_eq!(opened.body["account"], json!({"username": "petugas", "role": "officer", "scope": "3175"}));
    assert_eq!(opened.body["expires_at"], "2024-05-14T08:40:00.000Z");
    let token = opened.body["token"].as_str().expect("a token");
    let me = world.by(token, "GET", "/api/v1/me", &[], None).await;
    assert_eq!((me.status, &me.body), (200, &opened.body["account"]));
    refused(&world.by(token, "DELETE", "/api/v1/session", &[], None).await, 400, "bad-request");
    let closed = world.write(token, "DELETE", "/api/v1/session", None).await;
    assert_eq!(closed.status, 204, "{closed:?}");
    refused(&world.by(token, "GET", "/api/v1/me", &[], None).await, 401, "unauthenticated");
}

#[tokio::test]
async fn session_expires_after_its_lifetime() {
    let (world, token) = World::with_officer().await;
    let (lifetime_ms, _) = session_ms(Role::Officer);
    world.node.clock_ms.fetch_add(lifetime_ms, Ordering::Relaxed);
    refused(&world.put(&token, STATION, 0, &tally(&form())).await, 401, "unauthenticated");
}

/// Makes the account `baru`, and returns the body of its sign-in, and its code.
pub(crate) async fn new_account(world: &World, role: &str, scope: &str) -> (serde_json::Value, String) {
    let (admin, body) =
        (world.token("admin").await, json!({"username": "baru", "role": role, "scope": scope}));
    let made = world.write(&admin, "POST", "/api/v1/accounts", Some(&body)).await;
    let code = made.body["code"].as_str().unwrap_or_else(|| panic!("{made:?}")).to_owned();
    (json!({"username": "baru", "code": code}), code)
}

#[tokio::test]
async fn officer_who_practised_eight_days_before_reports_after_the_rehearsal() {
    let world = World::new().await;
    let amend = async |action: &str| {
        let (admin, body) =
            (world.token("admin").await, json!({"reason": "uji", "amendments": [{"action": action}]}));
        let reply = world.write(&admin, "POST", "/api/v1/master/amendments", Some(&body)).await;
        assert_eq!(reply.status, 200, "{reply:?}");
        reply.body["changed"] != 0
    };
    amend("begin_rehearsal").await;
    let (card, _) = new_account(&world, "officer", STATION).await;
    let opened = call(&world.officer, "POST", "/api/v1/session?app=entry", &[], Some(&card)).await;
    let token = opened.body["token"].as_str().expect("a token");
    assert_eq!(world.put(token, STATION, 0, &tally(&form())).await.status, 201);
    // Log time advances by at most one minute per entry.
    for _ in 0..8 * 24 * 60 {
        world.node.clock_ms.fetch_add(60_000, Ordering::Relaxed);
        world.node.apply(Principal::System, vec![Item { request: None, command: Command::Mark }]);
    }
    while amend("end_rehearsal").await {}
    let mut real = tally(&form());
    real["observed_at"] = serde_json::Value::Null;
    let stored = world.put(token, STATION, 0, &real).await;
    assert_eq!(stored.status, 201, "{stored:?}");
}

#[tokio::test]
async fn code_for_the_other_app_is_refused_unspent() {
    for role in ["officer", "reviewer", "certifier", "auditor", "admin", "super_admin"] {
        let world = World::new().await;
        let (card, _) = new_account(&world, role, "31").await;
        let (own, other) = if role == "officer" { ("entry", "desk") } else { ("desk", "entry") };
        let ask = async |app: &str, body| {
            call(&world.officer, "POST", &format!("/api/v1/session?app={app}"), &[], Some(body)).await
        };
        let wrong = json!({"username": "baru", "code": "0000-0000-0000-0000"});
        refused(&ask(other, &wrong).await, 401, "unauthenticated");
        refused(&ask("kiosk", &card).await, 400, "bad-request");
        refused(&ask(other, &card).await, 403, "forbidden");
        assert_eq!(ask(own, &card).await.status, 201, "{role}");
    }
}

#[tokio::test]
async fn spent_code_returns_the_session_only_with_its_cookie_and_until_sign_out() {
    let world = World::new().await;
    let (card, _) = new_account(&world, "officer", STATION).await;
    let ask = async |cookie: &str, body| {
        call(&world.officer, "POST", "/api/v1/session?app=entry", &[("cookie", cookie)], Some(body)).await
    };
    let opened = ask("", &card).await;
    let cookie = opened.header("set-cookie").split(';').next().expect("a cookie");
    let wrong = json!({"username": "baru", "code": "0000-0000-0000-0000"});
    refused(&ask("", &card).await, 401, "unauthenticated");
    refused(&ask(cookie, &wrong).await, 401, "unauthenticated");
    refused(
        &call(&world.officer, "GET", "/api/v1/me", &[("cookie", cookie)], None).await,
        401,
        "unauthenticated",
    );
    assert_eq!(ask(cookie, &card).await.body, opened.body);
    let token = opened.body["token"].as_str().expect("a token");
    world.write(token, "DELETE", "/api/v1/session", None).await;
    refused(&ask(cookie, &card).await, 401, "unauthenticated");
}

#[tokio::test]
async fn wrong_credentials_all_get_the_same_401() {
    let world = World::new().await;
    let bodies = [
        json!({"username": "petugas", "password": "salah"}),
        json!({"username": "siapa", "password": PASSWORD}),
        json!({"username": "petugas", "code": "123456"}),
    ];
    let mut details = Vec::new();
    for body in bodies {
        let reply = call(&world.officer, "POST", "/api/v1/session", &[], Some(&body)).await;
        refused(&reply, 401, "unauthenticated");
        details.push(reply.body["detail"].clone());
    }
    details.dedup();
    assert_eq!(details.len(), 1);
    for body in [
        json!({}),
        json!({"username": "x"}),
        json!({"username": "x", "password": "y", "z": 1}),
        json!({"username": "x", "password": "y", "code": "z"}),
    ] {
        let reply = call(&world.officer, "POST", "/api/v1/session", &[], Some(&body)).await;
        refused(&reply, 400, "bad-request");
    }
}

#[tokio::test]
async fn five_failed_sign_ins_lock_account_for_one_address_only() {
    let world = World::new().await;
    let from = |last: u8| from_address(&world.officer, [10, 0, 0, last]);
    let wrong = json!({"username": "petugas", "password": "salah"});
    let right = json!({"username": "petugas", "password": PASSWORD});
    for _ in 0..5 {
        refused(&call(&from(1), "POST", "/api/v1/session", &[], Some(&wrong)).await, 401, "unauthenticated");
    }
    let closed = call(&from(1), "POST", "/api/v1/session", &[], Some(&right)).await;
    refused(&closed, 429, "too-many-requests");
    assert_eq!(closed.header("retry-after"), "600");
    assert_eq!(call(&from(2), "POST", "/api/v1/session", &[], Some(&right)).await.status, 201);
    world.node.clock_ms.fetch_add(600_000, Ordering::Relaxed);
    assert_eq!(call(&from(1), "POST", "/api/v1/session", &[], Some(&right)).await.status, 201);
}

#[tokio::test]
async fn abandoned_sign_ins_count_as_failures() {
    let world = World::new().await;
    // These passwords are hashed at the node's normal cost. Hashing then takes long enough for the test to abandon a
    // sign-in midway.
    let account = |name| json!({"username": name, "password": PASSWORD, "role": "officer", "scope": "31"});
    world.define("accounts", &json!({"accounts": [account("lambat"), account("lain")]})).await;
    for _ in 0..5 {
        let mut left = Box::pin(world.sign_in("lambat", "salah"));
        assert!(futures_util::poll!(&mut left).is_pending(), "a hash takes its time");
    }
    // The node hashes one password at a time, so this sign-in finishes after all the abandoned ones.
    assert_eq!(world.sign_in("lain", PASSWORD).await.status, 201);
    let closed = world.sign_in("lambat", PASSWORD).await;
    refused(&closed, 429, "too-many-requests");
}

#[tokio::test]
async fn officer_api_without_valid_token_is_401() {
    let world = World::new().await;
    for (method, path) in [
        ("GET", "/api/v1/contests"),
        ("GET", "/api/v1/nothing"),
        ("GET", "/openapi.json"),
        ("DELETE", "/api/v1/session"),
        ("POST", "/api/v1/batches"),
        ("POST", "/api/v1/master/regions"),
    ] {
        refused(&call(&world.officer, method, path, &[], None).await, 401, "unauthenticated");
        for header in
            ["Bearer", "Bearer x", "Basic eA==", "Bearer AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA"]
        {
            let reply = call(&world.officer, method, path, &[("authorization", header)], None).await;
            refused(&reply, 401, "unauthenticated");
        }
    }
    refused(&call(&world.officer, "GET", "/api/v1/session", &[], None).await, 405, "method-not-allowed");
}

#[tokio::test]
async fn officer_station_list_is_paginated() {
    let (world, token) = World::with_officer().await;
    world.put(&token, STATION, 0, &tally(&form())).await;
    let first = world.by(&token, "GET", "/api/v1/me/stations?contest=ppwp&limit=1", &[], None).await;
    assert_eq!(first.status, 200, "{first:?}");
    assert_eq!(
        first.body["stations"],
        json!([{"code": STATION, "number": 87, "name": "TPS 087", "village": "CIBUBUR", "district": "CIRACAS",
            "state": "reported", "revision": 1}])
    );
    let next = first.body["next"].as_str().expect("more");
    assert!(first.header("link").contains("rel=\"next\""));
    let path = format!("/api/v1/me/stations?contest=ppwp&limit=1000&next={next}");
    let rest = world.by(&token, "GET", &path, &[], None).await;
    assert_eq!(rest.body["stations"].as_array().expect("a list").len(), 1, "{rest:?}");
    assert_eq!((&rest.body["stations"][0]["state"], &rest.body["next"]), (&json!("absent"), &json!(null)));
    refused(&world.by(&token, "GET", "/api/v1/me/stations", &[], None).await, 400, "bad-request");
    let none = world.by(&token, "GET", "/api/v1/me/stations?contest=pdpr-3201", &[], None).await;
    assert_eq!(none.body["stations"], json!([]));
}

#[tokio::test]
async fn node_without_leader_contact_refuses_ended_session() {
    let (world, token) = World::with_officer().await;
    world.node.lag();
    let ended = world.write(&token, "DELETE", "/api/v1/session", None).await;
    assert_eq!(ended.status, 204, "{ended:?}");
    let me = async || world.by(&token, "GET", "/api/v1/me?consistency=local", &[], None).await;
    assert_eq!(me().await.status, 200, "a node that lags by a moment does not know it yet");
    world.node.leader_age_ms.store(1_001, Ordering::Relaxed);
    refused(&me().await, 401, "unauthenticated");
    world.node.leader_age_ms.store(-1, Ordering::Relaxed);
    refused(&me().await, 401, "unauthenticated");
    // Without a leader the node cannot check the session, so it returns 503 instead of 401.
    *world.node.read_fault.lock().unwrap() = Some(api_reads::ports::ReadError::NoLeader);
    refused(&me().await, 503, "no-leader");
}
