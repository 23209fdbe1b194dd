//! Tests writes of a single form: every HTTP status in the API contract, and the order in which a request is checked.

use api_reads::ports::{ReadError, SubmitError};
use serde_json::{Value, json};

use super::world::{FAR, Reply, SECOND, STATION, World, column, form, misread, raw, refused, tally, uuid};

const PATH: &str = "/api/v1/tallies/ppwp/3175091001087";

#[tokio::test]
async fn first_submission_returns_201_and_correction_returns_200() {
    let (world, token) = World::with_officer().await;
    let first = world.put(&token, STATION, 0, &tally(&form())).await;
    assert_eq!(first.status, 201, "{first:?}");
    let keys: Vec<&String> = first.body["receipt"].as_object().expect("a receipt").keys().collect();
    assert_eq!(
        keys,
        [
            "contest",
            "station",
            "revision",
            "index",
            "term",
            "at",
            "digest",
            "leaf_index",
            "checkpoint",
            "node"
        ]
    );
    assert_eq!(first.body["state"], "reported");
    assert_eq!(first.body["flags"], json!([]));
    assert_eq!(first.body["receipt"]["revision"], 1);
    assert_eq!(first.body["receipt"]["leaf_index"], 0);
    assert_eq!(first.body["receipt"]["at"], "2024-02-14T08:40:00.000Z");
    let mut changed = form();
    changed["votes"]["100025"] = 42.into();
    changed["votes"]["100026"] = 98.into();
    let second = world.put(&token, STATION, 1, &tally(&changed)).await;
    assert_eq!((second.status, &second.body["receipt"]["revision"]), (200, &json!(2)), "{second:?}");
}

#[tokio::test]
async fn unconfirmed_form_that_breaks_a_rule_is_refused_with_422() {
    let (world, token) = World::with_officer().await;
    let mut form = form();
    form["votes"]["100027"] = 68.into();
    let reply = world.put(&token, STATION, 0, &tally(&form)).await;
    refused(&reply, 422, "confirmation-required");
    let flag = &reply.body["flags"][0];
    assert_eq!((&flag["rule"], &flag["severity"]), (&json!("R07"), &json!("confirm")));
    assert_eq!(flag["message"], "Jumlah suara semua pilihan 208 tidak sama dengan suara sah 200.");
    assert_eq!(
        flag["fields"],
        json!(["/valid", "/votes/100025", "/votes/100026", "/votes/100027"]),
        "all boxes of the sum"
    );
    // The votes add up to 8 too many. Two corrections would each fix the sum: 68 to 60, or 99 to 91. The response
    // proposes both and applies neither.
    for (option, count) in [("100027", 60), ("100026", 91)] {
        let wanted = json!({ format!("/votes/{option}"): count });
        let proposals = reply.body["proposals"].as_array().expect("a list");
        let found = proposals.iter().find(|proposal| proposal["fields"] == wanted);
        assert_eq!(found.expect("it is proposed")["repairs"], json!(["R07"]), "{proposals:?}");
    }
    let stored = world.get(&format!("/api/v1/stations/{STATION}/ppwp")).await;
    assert_eq!((&stored.body["state"], &stored.body["revision"]), (&json!("absent"), &json!(0)));
    let mut body = tally(&form);
    body["confirm"] = json!(["R07", "R12"]);
    let reply = world.put(&token, STATION, 0, &body).await;
    refused(&reply, 422, "confirmation-required");
    assert!(reply.body["detail"].as_str().expect("text").contains("alasan"));
    body["reason"] = "sesuai formulir".into();
    let reply = world.put(&token, STATION, 0, &body).await;
    assert_eq!((reply.status, &reply.body["flags"][0]["rule"]), (201, &json!("R07")), "{reply:?}");
}

#[tokio::test]
async fn correction_without_required_reason_is_422() {
    let world = World::new().await;
    let mut strict = super::world::contest("ketat", "0");
    strict["reason_required"] = true.into();
    world.define("contests", &json!({"contests": [strict]})).await;
    let (token, path) = (world.token("petugas").await, format!("/api/v1/tallies/ketat/{STATION}"));
    let put = async |condition, body: &Value| {
        world.by(&token, "PUT", &path, &[("idempotency-key", &uuid()), condition], Some(body)).await
    };
    let mut body = tally(&form());
    assert_eq!(put(("if-none-match", "*"), &body).await.status, 201);
    body["form"]["votes"] = json!({"100025": 42, "100026": 98, "100027": 60});
    let reply = put(("if-match", "\"1\""), &body).await;
    refused(&reply, 422, "confirmation-required");
    assert_eq!(reply.body["flags"], json!([]));
    assert!(reply.body["detail"].as_str().expect("text").starts_with("Koreksi ini perlu alasan."));
    body["reason"] = "salah ketik".into();
    assert_eq!(put(("if-match", "\"1\""), &body).await.status, 200);
}

#[tokio::test]
async fn likeliest_repair_is_proposed_first() {
    let (world, token) = World::with_officer().await;
    let mut form = form();
    // The votes add up to 40 too many. Two misreadings explain that: 130 as 170 (common), or 0 as 40.
    form["votes"] = json!({"100025": 170, "100026": 30, "100027": 40});
    let reply = world.put(&token, STATION, 0, &tally(&form)).await;
    refused(&reply, 422, "confirmation-required");
    assert_eq!(
        reply.body["proposals"],
        json!([{
            "fields": {"/votes/100025": 130},
            "reason": "Mungkin salah baca satu angka: 170 menjadi 130.",
            "repairs": ["R07"]
        }, {
            "fields": {"/votes/100027": 0},
            "reason": "Mungkin ada satu angka yang berlebih: 40 menjadi 0.",
            "repairs": ["R07"]
        }])
    );
}

#[tokio::test]
async fn form_held_by_rule_is_excluded_from_totals() {
    let (world, token) = World::with_officer().await;
    let reply = world.put(&token, STATION, 0, &tally(&misread(91))).await;
    assert_eq!((reply.status, &reply.body["state"]), (201, &json!("held")), "{reply:?}");
    let nation = world.get("/api/v1/results/ppwp/0").await;
    assert_eq!(nation.body["progress"]["reported"], 1);
    assert_eq!(nation.body["progress"]["held"], 1);
    assert_eq!(nation.body["totals"]["votes"]["100025"], 0);
}

#[tokio::test]
async fn wrong_revision_is_412_with_current_revision() {
    let (world, token) = World::with_officer().await;
    let absent = world.put(&token, STATION, 1, &tally(&form())).await;
    refused(&absent, 412, "stale-revision");
    assert_eq!((&absent.body["current_revision"], &absent.body["digest"]), (&json!(0), &Value::Null));
    assert!(absent.body.as_object().expect("an object").contains_key("digest"));
    let first = world.put(&token, STATION, 0, &tally(&form())).await;
    let again = world.put(&token, STATION, 0, &tally(&misread(41))).await;
    refused(&again, 412, "stale-revision");
    assert_eq!(again.body["current_revision"], 1);
    assert_eq!(again.body["digest"], first.body["receipt"]["digest"]);
    let beyond = world.put(&token, STATION, 2, &tally(&form())).await;
    refused(&beyond, 412, "stale-revision");
}

#[tokio::test]
async fn invalid_request_to_hold_or_release_a_form_is_refused() {
    let world = World::reported().await;
    let reason = json!({"reason": "diperiksa"});
    refused(&world.step("petugas", "holds", STATION, 1, &reason).await, 403, "forbidden");
    let early = world.step("pengesah", "releases", STATION, 1, &reason).await;
    refused(&early, 409, "invalid-state");
    assert_eq!((&early.body["state"], &early.body["current_revision"]), (&json!("reported"), &json!(1)));
    let held = world.step("pengesah", "holds", STATION, 1, &reason).await;
    assert_eq!((held.status, &held.body["state"]), (200, &json!("held")), "{held:?}");
    assert_eq!(held.body.as_object().expect("an object").len(), 2);
    refused(&world.step("pengesah", "releases", STATION, 2, &reason).await, 412, "stale-revision");
    refused(&world.step("pengesah", "holds", FAR, 1, &reason).await, 403, "forbidden");
    let absent = world.step("pengesah", "holds", SECOND, 1, &reason).await;
    refused(&absent, 412, "stale-revision");
    let released = world.step("pengesah", "releases", STATION, 1, &reason).await;
    assert_eq!((released.status, &released.body["state"]), (200, &json!("reported")));
    let page = world.get(&format!("/api/v1/stations/{STATION}/ppwp")).await;
    assert_eq!(column(&page.body["history"], "kind"), ["report", "hold", "release"]);
    assert_eq!(page.body["history"][1]["reason"], "diperiksa");
    assert_eq!(page.body["history"][2]["role"], "certifier");
}

#[tokio::test]
async fn form_for_forbidden_or_unknown_station_is_refused() {
    let world = World::new().await;
    let (officer, auditor) = (world.token("petugas").await, world.token("pemantau").await);
    let body = tally(&form());
    refused(&world.put(&officer, FAR, 0, &body).await, 403, "forbidden");
    refused(&world.put(&auditor, STATION, 0, &body).await, 403, "forbidden");
    refused(&world.put(&officer, "3175091001999", 0, &body).await, 404, "not-found");
    refused(&world.put(&officer, "317509100108", 0, &body).await, 404, "not-found");
    let headers = [("idempotency-key", &*uuid()), ("if-none-match", "*")];
    for path in [
        "/api/v1/tallies/pdpr-3201/3175091001087",
        "/api/v1/tallies/none/3175091001087",
        "/api/v1/tallies/PPWP/3175091001087",
    ] {
        refused(&world.by(&officer, "PUT", path, &headers, Some(&body)).await, 404, "not-found");
    }
}

#[tokio::test]
async fn lagging_node_accepts_form_despite_unapplied_session_or_station() {
    let world = World::new().await;
    world.node.lag();
    let token = world.token("petugas").await;
    // This node has not applied the sign-in yet, but the session token must still work.
    let reply = world.put(&token, STATION, 0, &tally(&form())).await;
    assert_eq!(reply.status, 201, "{reply:?}");
    let station = json!({"stations": [{"code": "3175091001101", "kind": "home", "registered": 250}]});
    world.define("regions", &station).await;
    let reply = world.put(&token, "3175091001101", 0, &tally(&form())).await;
    assert_eq!(reply.status, 201, "a station defined after the lag: {reply:?}");
    *world.node.read_fault.lock().unwrap() = Some(ReadError::NoLeader);
    refused(&world.put(&token, "3175091001999", 0, &tally(&form())).await, 503, "no-leader");
}

#[tokio::test]
async fn each_submit_error_maps_to_its_http_status() {
    let (world, token) = World::with_officer().await;
    let cases = [
        (SubmitError::NoLeader, 503, "no-leader"),
        (SubmitError::Overloaded { retry_after_s: 3 }, 503, "overloaded"),
        (SubmitError::DiskFull, 507, "disk-full"),
        (SubmitError::TooLarge, 413, "too-large"),
        (SubmitError::AttachmentUnknown, 422, "invalid-form"),
        (SubmitError::AttachmentNotHeld, 503, "no-leader"),
        (SubmitError::Unknown, 503, "no-leader"),
    ];
    for (fault, status, code) in cases {
        *world.node.submit_fault.lock().unwrap() = Some(fault);
        refused(&world.put(&token, STATION, 0, &tally(&form())).await, status, code);
    }
    world.node.lose_responses(SubmitError::Unknown);
    let key = uuid();
    let unknown = world.put_with_key(&token, STATION, 0, &key, &tally(&form())).await;
    refused(&unknown, 503, "no-leader");
    assert!(unknown.body["detail"].as_str().expect("text").contains("kunci yang sama"));
    *world.node.submit_fault.lock().unwrap() = None;
    let found = world.put_with_key(&token, STATION, 0, &key, &tally(&form())).await;
    assert_eq!((found.status, found.header("idempotent-replay")), (201, "true"));
}

#[tokio::test]
async fn write_checks_run_in_documented_order() {
    let (world, officer) = World::with_officer().await;
    let bearer = format!("Bearer {officer}");
    let json_type = ("content-type", "application/json");
    let auth = ("authorization", bearer.as_str());
    let ask = async |method: &str, path: &str, headers: &[(&str, &str)], body: &str| -> Reply {
        raw(&world.officer, method, path, headers, body.as_bytes().to_vec()).await
    };
    let large = format!("\"{}\"", "x".repeat(70_000));
    let whole = tally(&form()).to_string();
    let key = uuid();
    let keyed = ("idempotency-key", key.as_str());
    let unknown = "/api/v1/tallies/ppwp/3175091001999";
    let foreign = format!("/api/v1/tallies/ppwp/{FAR}");
    refused(&ask("PATCH", PATH, &[], &large).await, 401, "unauthenticated");
    let wrong_method = ask("PATCH", PATH, &[auth], &large).await;
    refused(&wrong_method, 405, "method-not-allowed");
    assert_eq!(wrong_method.header("allow"), "PUT");
    refused(&ask("PUT", PATH, &[auth], &large).await, 415, "unsupported-media-type");
    refused(&ask("PUT", PATH, &[auth, json_type], &large).await, 413, "too-large");
    refused(&ask("PUT", unknown, &[auth, json_type], &whole).await, 400, "bad-request");
    refused(&ask("PUT", unknown, &[auth, json_type, keyed], "{}").await, 400, "bad-request");
    refused(&ask("PUT", unknown, &[auth, json_type, keyed], &whole).await, 404, "not-found");
    refused(&ask("PUT", &foreign, &[auth, json_type, keyed], &whole).await, 403, "forbidden");
    refused(&ask("PUT", PATH, &[auth, json_type, keyed], &whole).await, 428, "precondition-required");
    let stale = ("if-match", "\"3\"");
    let broken = tally(&misread(1)).to_string();
    refused(&ask("PUT", PATH, &[auth, json_type, keyed, stale], &broken).await, 412, "stale-revision");
    refused(&ask("PUT", PATH, &[auth, json_type, keyed], &whole).await, 422, "idempotency-mismatch");
}
