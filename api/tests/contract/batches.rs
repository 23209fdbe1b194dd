//! Batches: each item has its own result.

use api_reads::ports::SubmitError;
use serde_json::{Value, json};

use super::world::{FAR, Reply, SECOND, STATION, World, form, misread, refused, uuid};

fn item(key: &str, station: &str, revision: u32, form: &Value) -> Value {
    json!({
        "key": key, "contest": "ppwp", "station": station, "if_revision": revision, "form": form,
        "confirm": [], "reason": null, "attachments": [], "observed_at": null
    })
}

async fn send(world: &World, token: &str, items: &Value) -> Reply {
    world.write(token, "POST", "/api/v1/batches", Some(&json!({"items": items}))).await
}

#[tokio::test]
async fn batch_returns_one_status_per_item_in_request_order() {
    let (world, token) = World::with_officer().await;
    let keys: Vec<String> = (0..8).map(|_| uuid()).collect();
    let mut wrong = item(&keys[4], SECOND, 0, &form());
    wrong["form"]["total"] = json!(-5);
    let mut confirm = form();
    confirm["votes"]["100027"] = 61.into();
    let items = json!([
        item(&keys[0], STATION, 0, &form()),
        item(&keys[1], FAR, 0, &form()),
        item(&keys[2], STATION, 1, &misread(91)),
        item(&keys[3], "3175091001999", 0, &form()),
        wrong,
        item(&keys[5], SECOND, 0, &confirm),
        item(&keys[6], STATION, 1, &form()),
        item(&keys[0], STATION, 0, &misread(1)),
    ]);
    let reply = send(&world, &token, &items).await;
    assert_eq!(reply.status, 200, "{reply:?}");
    let results = reply.body["results"].as_array().expect("a list");
    let seen: Vec<(u64, &str)> = results
        .iter()
        .map(|result| {
            (result["status"].as_u64().expect("a status"), result["problem"]["code"].as_str().unwrap_or(""))
        })
        .collect();
    assert_eq!(
        seen,
        [
            (201, ""),
            (403, "forbidden"),
            (200, ""),
            (404, "not-found"),
            (400, "bad-request"),
            (422, "confirmation-required"),
            (412, "stale-revision"),
            (422, "idempotency-mismatch"),
        ]
    );
    assert_eq!(results[2]["state"], "held");
    assert_eq!(results[4]["problem"]["errors"][0]["pointer"], "/items/4/form/total");
    assert_eq!(results[5]["problem"]["instance"], reply.header("request-id"));
    for (result, key) in results.iter().zip([0, 1, 2, 3, 4, 5, 6, 0]) {
        assert_eq!(result["key"], keys[key]);
    }
    let again = send(&world, &token, &items).await;
    assert_eq!(again.body["results"][0], results[0]);
    assert_eq!(again.body["results"][2], results[2]);
}

#[tokio::test]
async fn minimal_answer_lacks_only_the_proposals() {
    let (world, token) = World::with_officer().await;
    let mut unbalanced = form();
    unbalanced["votes"]["100027"] = 61.into();
    let items = json!([item(&uuid(), SECOND, 0, &unbalanced)]);
    let mut full = send(&world, &token, &items).await.body["results"][0]["problem"].take();
    let (headers, body) = ([("prefer", "return=minimal")], json!({"items": items}));
    let mut reply = world.by(&token, "POST", "/api/v1/batches", &headers, Some(&body)).await;
    let minimal = reply.body["results"][0]["problem"].take();
    assert!(full.as_object_mut().expect("a problem").remove("proposals").is_some());
    full["instance"] = minimal["instance"].clone();
    assert_eq!(minimal, full);
}

#[tokio::test]
async fn malformed_batch_is_refused_whole() {
    let (world, token) = World::with_officer().await;
    let many: Vec<Value> = (0..501).map(|_| item(&uuid(), STATION, 0, &form())).collect();
    let cases = [
        json!([]),
        json!({}),
        json!([7]),
        json!([{"contest": "ppwp"}]),
        json!([item("x", STATION, 0, &form())]),
        json!(many),
    ];
    for items in cases {
        refused(&send(&world, &token, &items).await, 400, "bad-request");
    }
    let body = json!({"items": [], "more": 1});
    refused(&world.by(&token, "POST", "/api/v1/batches", &[], Some(&body)).await, 400, "bad-request");
    refused(&send(&world, "nobody", &json!([])).await, 401, "unauthenticated");
}

#[tokio::test]
async fn batch_is_200_even_if_every_item_is_refused() {
    let (world, token) = World::with_officer().await;
    let items = json!([item(&uuid(), STATION, 0, &form()), item(&uuid(), SECOND, 0, &form())]);
    *world.node.submit_fault.lock().unwrap() = Some(SubmitError::AttachmentUnknown);
    let reply = send(&world, &token, &items).await;
    assert_eq!(reply.status, 200, "{reply:?}");
    for result in reply.body["results"].as_array().expect("a list") {
        assert_eq!((&result["status"], &result["problem"]["code"]), (&json!(422), &json!("invalid-form")));
    }
}

#[tokio::test]
async fn batch_with_unknown_outcome_is_503_and_retry_succeeds() {
    let (world, token) = World::with_officer().await;
    let (first, other) = (uuid(), uuid());
    let items = json!([item(&first, STATION, 0, &form()), item(&other, SECOND, 0, &form())]);
    world.node.lose_responses(SubmitError::Unknown);
    refused(&send(&world, &token, &items).await, 503, "no-leader");
    let mut mixed = items.clone();
    mixed[1]["station"] = FAR.into();
    let reply = send(&world, &token, &mixed).await;
    assert_eq!((reply.status, &reply.body["results"][0]["status"]), (200, &json!(503)), "{reply:?}");
    *world.node.submit_fault.lock().unwrap() = None;
    let reply = send(&world, &token, &items).await;
    assert_eq!(reply.body["results"][0]["status"], 201);
    assert_eq!(reply.body["results"][1]["status"], 201);
}

#[tokio::test]
async fn confirmation_lists_the_counted_forms_with_these_digests() {
    const PATH: &str = "/api/v1/imports/00000000000000aa/confirmations";
    let world = World::counted().await;
    let token = world.token("admin").await;
    let ask = async |contest: &str, digests: Value| {
        world.by(&token, "POST", PATH, &[], Some(&json!({"contest": contest, "digests": digests}))).await
    };
    let (counted, held) = (
        &world.stored(STATION).await["history"][0]["digest"],
        &world.stored(SECOND).await["history"][0]["digest"],
    );
    let all = json!({STATION: counted, SECOND: held, FAR: counted, "3175091001999": counted});
    assert_eq!(ask("ppwp", all.clone()).await.body, json!({"stations": [STATION]}));
    assert_eq!(ask("ppwp", json!({STATION: held})).await.body, json!({"stations": []}));
    assert_eq!(ask("lain", all).await.body, json!({"stations": []}));

    let many = (0..=500).map(|number| (format!("3175091001{number:03}"), counted.clone())).collect();
    for (digests, pointer) in [
        (json!({}), "/digests"),
        (Value::Object(many), "/digests"),
        (json!({"31": counted}), "/digests/31"),
        (json!({STATION: "abc"}), "/digests/3175091001087"),
    ] {
        let reply = ask("ppwp", digests).await;
        refused(&reply, 400, "bad-request");
        assert_eq!(reply.body["errors"][0]["pointer"], pointer);
    }
}

#[tokio::test]
async fn confirmation_is_not_proposed_during_a_rolling_upgrade() {
    let world = World::founded_at(tally::phases::PHASES_LEVEL - 1);
    world.add_account("admin", "super_admin", "0").await;
    let (token, body) =
        (world.token("admin").await, json!({"contest": "ppwp", "digests": {STATION: "0".repeat(64)}}));
    let before = world.node.index();
    let reply =
        world.by(&token, "POST", "/api/v1/imports/00000000000000aa/confirmations", &[], Some(&body)).await;
    assert_eq!((reply.status, world.node.index()), (400, before), "{reply:?}");
}
