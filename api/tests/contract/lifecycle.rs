//! A form's life cycle over HTTP: second readings, certifications, approvals, and how its page shows them.

use serde_json::{Value, json};

use super::world::{FAR, STATION, World, column, form, misread, refused, tally, uuid};

#[tokio::test]
async fn third_reading_settles_a_disputed_form() {
    let world = World::reported().await;
    let same = world.review("pembaca", STATION, 1, &form()).await;
    assert_eq!(
        (same.status, &same.body["state"], &same.body["differences"]),
        (200, &json!("reviewed"), &json!([]))
    );
    assert_eq!(same.body["receipt"]["revision"], 1);
    let other = world.review("pembaca-dua", STATION, 1, &misread(47)).await;
    assert_eq!(
        (&other.body["state"], &other.body["differences"]),
        (&json!("disputed"), &json!(["/votes/100025"]))
    );
    let shown = world.stored(STATION).await;
    assert_eq!((&shown["state"], &shown["flags"][0]["rule"]), (&json!("disputed"), &json!("R18")));
    assert_eq!(shown["history"][2]["reading"]["votes"]["100025"], 47);
    assert_eq!(shown["history"][2]["form"]["votes"]["100025"], 41, "what stands is not what was read");
    let third = world.review("pembaca-tiga", STATION, 1, &misread(47)).await;
    assert_eq!(
        (&third.body["state"], &third.body["receipt"]["revision"]),
        (&json!("reviewed"), &json!(2)),
        "{third:?}"
    );
    let shown = world.stored(STATION).await;
    assert_eq!(
        (&shown["form"]["votes"]["100025"], &shown["history"][3]["kind"]),
        (&json!(47), &json!("correction"))
    );
    let feed = world.get("/api/v1/changes?after=0").await.body;
    assert_eq!(column(&feed["changes"], "kind"), ["report", "review", "review", "correction"]);
    assert_eq!(feed["changes"][2]["form"]["votes"]["100025"], 41, "the feed tells the form that stands");
}

#[tokio::test]
async fn invalid_reviews_get_documented_http_status() {
    let world = World::reported().await;
    let token = world.token("pembaca").await;
    let path = format!("/api/v1/tallies/ppwp/{STATION}/reviews");
    let body = json!({"form": form()});
    let key = uuid();
    refused(
        &world.by(&token, "POST", &path, &[("if-match", "\"1\"")], Some(&body)).await,
        400,
        "bad-request",
    );
    let keyed = [("idempotency-key", key.as_str())];
    refused(&world.by(&token, "POST", &path, &keyed, Some(&body)).await, 428, "precondition-required");
    let none = [("idempotency-key", key.as_str()), ("if-none-match", "*")];
    refused(&world.by(&token, "POST", &path, &none, Some(&body)).await, 400, "bad-request");
    refused(&world.review("pembaca", STATION, 2, &form()).await, 412, "stale-revision");
    refused(&world.review("petugas", STATION, 1, &form()).await, 403, "forbidden");
    refused(&world.review("admin", STATION, 9, &form()).await, 412, "stale-revision");
    let mut partial = form();
    partial["disabled"] = Value::Null;
    refused(&world.review("pembaca", STATION, 1, &partial).await, 422, "invalid-form");
    refused(&world.review("pembaca", STATION, 1, &json!({})).await, 400, "bad-request");
    let unknown = format!("/api/v1/tallies/ppwp/{FAR}0/reviews");
    let headers = [("idempotency-key", key.as_str()), ("if-match", "\"1\"")];
    refused(&world.by(&token, "POST", &unknown, &headers, Some(&body)).await, 404, "not-found");
    let review =
        async |form: Value| world.by(&token, "POST", &path, &headers, Some(&json!({"form": form}))).await;
    let first = review(misread(47)).await;
    let again = review(misread(47)).await;
    assert_eq!((first.status, &first.body), (200, &again.body));
    assert_eq!(again.header("idempotent-replay"), "true");
    refused(&review(form()).await, 422, "idempotency-mismatch");
}

#[tokio::test]
async fn author_cannot_review_own_form() {
    let world = World::new().await;
    let token = world.token("admin").await;
    world.put(&token, STATION, 0, &tally(&form())).await;
    let refusal = world.review("admin", STATION, 1, &form()).await;
    refused(&refusal, 403, "forbidden");
    assert!(refusal.body["detail"].as_str().unwrap().contains("akun lain"), "{refusal:?}");
}

#[tokio::test]
async fn form_certified_by_district_can_be_certified_by_province() {
    let world = World::reported().await;
    let reason = json!({"reason": "rapat pleno"});
    refused(&world.step("petugas", "certifications", STATION, 1, &reason).await, 403, "forbidden");
    let above = json!({"reason": "rapat pleno", "level": "nation"});
    refused(&world.step("pengesah", "certifications", STATION, 1, &above).await, 403, "forbidden");
    let wrong = json!({"reason": "rapat pleno", "level": "village"});
    refused(&world.step("pengesah", "certifications", STATION, 1, &wrong).await, 400, "bad-request");
    let district = json!({"reason": "rapat pleno", "level": "district"});
    let certified = world.step("pengesah", "certifications", STATION, 1, &district).await;
    assert_eq!((certified.status, &certified.body["state"]), (200, &json!("certified")), "{certified:?}");
    assert_eq!(world.stored(STATION).await["certified_level"], "district");
    let again = world.step("pengesah", "certifications", STATION, 1, &district).await;
    refused(&again, 409, "invalid-state");
    assert_eq!((&again.body["state"], &again.body["current_revision"]), (&json!("certified"), &json!(1)));
    assert_eq!(world.step("pengesah", "certifications", STATION, 1, &reason).await.status, 200);
    let shown = world.stored(STATION).await;
    assert_eq!(
        (&shown["certified_level"], &shown["history"][2]["level"]),
        (&json!("province"), &json!("province"))
    );
    let token = world.token("petugas").await;
    refused(&world.put(&token, STATION, 1, &tally(&misread(47))).await, 409, "invalid-state");
    let results = world.get("/api/v1/results/ppwp/0").await.body;
    assert_eq!(results["progress"]["certified"], 1);
}

#[tokio::test]
async fn large_correction_needs_approval_before_certification() {
    let world = World::reported().await;
    let token = world.token("petugas").await;
    let mut leads = form();
    leads["votes"] = json!({"100025": 99, "100026": 41, "100027": 60});
    let corrected = world.put(&token, STATION, 1, &tally(&leads)).await;
    assert_eq!((corrected.status, &corrected.body["state"]), (200, &json!("reported")), "{corrected:?}");
    assert_eq!(
        (&corrected.body["flags"][0]["rule"], &corrected.body["flags"][0]["severity"]),
        (&json!("R27"), &json!("note"))
    );
    assert_eq!(world.stored(STATION).await["approval_pending"], true);
    let reason = json!({"reason": "dicocokkan dengan foto"});
    refused(&world.step("pengesah", "certifications", STATION, 2, &reason).await, 409, "invalid-state");
    let page = async || world.get(&format!("/tps/{STATION}/ppwp")).await.text;
    assert!(page().await.contains("perlu persetujuan orang kedua"));
    let approved = world.step("pengesah", "approvals", STATION, 2, &reason).await;
    assert_eq!((approved.status, &approved.body["state"]), (200, &json!("reported")), "{approved:?}");
    refused(&world.step("pengesah", "approvals", STATION, 2, &reason).await, 409, "invalid-state");
    assert_eq!(world.step("pengesah", "certifications", STATION, 2, &reason).await.status, 200);
    let shown = world.stored(STATION).await;
    assert_eq!(column(&shown["history"], "kind"), ["report", "correction", "approval", "certification"]);
    let page = page().await;
    assert!(page.contains("sudah disetujui orang kedua") && !page.contains("perlu persetujuan"), "{page}");
}

#[tokio::test]
async fn revote_replaces_form_and_keeps_history() {
    let world = World::reported().await;
    let token = world.token("petugas").await;
    let mut body = tally(&misread(41));
    body["form"]["votes"] = json!({"100025": 60, "100026": 80, "100027": 60});
    body["count_kind"] = "revote".into();
    body["reason"] = "PSU atas putusan Bawaslu".into();
    assert_eq!(world.put(&token, STATION, 1, &body).await.status, 200);
    let shown = world.stored(STATION).await;
    assert_eq!(column(&shown["history"], "count_kind"), [&Value::Null, &json!("revote")]);
    assert_eq!(shown["history"][0]["form"]["votes"]["100025"], 41);
    assert_eq!(world.get("/api/v1/results/ppwp/0").await.body["totals"]["votes"]["100025"], 60);
}
