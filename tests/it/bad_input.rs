//! Every malformed request gets its documented error code, and none is stored.

use kit::country::{CONTEST, stations};
use kit::form;
use reqwest::Method;
use serde_json::{Value, json};
use tests::client::{Officer, batch_item, send};
use tests::cluster::Cluster;
use uuid::Uuid;

const STATION: &str = "3101011001001";

fn changed(change: impl FnOnce(&mut Value)) -> Value {
    let mut body = form::body(&form::of_votes([10, 20, 30], 2));
    change(&mut body);
    body
}

/// Request bodies that must get a 400, each with a description of its fault.
fn malformed_bodies() -> [(&'static str, Value); 9] {
    let remove = |object: &mut Value, key: &str| drop(object.as_object_mut().unwrap().remove(key));
    [
        ("unknown field", changed(|body| body["surprise"] = json!(1))),
        ("unknown field in the form", changed(|body| body["form"]["dpt"] = json!(1))),
        ("a part is missing", changed(|body| remove(&mut body["form"], "ballots"))),
        ("text for a number", changed(|body| body["form"]["valid"] = json!("60"))),
        ("negative", changed(|body| body["form"]["invalid"] = json!(-1))),
        ("a fraction", changed(|body| body["form"]["invalid"] = json!(1.5))),
        ("an option too many", changed(|body| body["form"]["votes"]["100028"] = json!(1))),
        ("an option too few", changed(|body| remove(&mut body["form"]["votes"], "100027"))),
        ("not an object", json!([1, 2])),
    ]
}

#[tokio::test]
async fn malformed_writes_are_refused_and_store_nothing() {
    let (_cluster, officer) = Cluster::with_admin().await;
    for (what, body) in malformed_bodies() {
        let answer = officer.put(STATION, 0, &body).await;
        assert_eq!(answer.status, 400, "{what}: {answer:?}");
        answer.expect_problem(400, "bad-request");
    }
    let more_than_a_box_holds = changed(|body| body["form"]["votes"]["100025"] = json!(1000));
    officer.put(STATION, 0, &more_than_a_box_holds).await.expect_problem(422, "invalid-form");
    // The first station does not exist. The second code has only 12 digits.
    for station in ["3101011001999", "310101100100"] {
        officer.put(station, 0, &changed(|_| ())).await.expect_problem(404, "not-found");
    }
    headers(&officer).await;
    sizes(&officer).await;
    let view = officer.get(&format!("/api/v1/stations/{STATION}/{CONTEST}")).await.expect_status(200).json();
    assert_eq!((view["state"].as_str(), view["revision"].as_u64()), (Some("absent"), Some(0)), "{view}");
    let results = officer.get(&format!("/api/v1/results/{CONTEST}/0")).await.expect_status(200).json();
    assert_eq!(
        results["progress"]["reported"], 1,
        "the one good item of the batch and nothing else: {results}"
    );
}

/// Missing or malformed preconditions and idempotency keys.
async fn headers(officer: &Officer) {
    let path = format!("/api/v1/tallies/{CONTEST}/{STATION}");
    let body = changed(|_| ());
    let key = Uuid::new_v4().to_string();
    for (what, headers, status, code) in [
        ("no key", vec![("If-None-Match", "*")], 400, "bad-request"),
        (
            "a key that is no uuid",
            vec![("If-None-Match", "*"), ("Idempotency-Key", "abc")],
            400,
            "bad-request",
        ),
        ("no precondition", vec![("Idempotency-Key", key.as_str())], 428, "precondition-required"),
        (
            "both",
            vec![("Idempotency-Key", &key), ("If-None-Match", "*"), ("If-Match", "\"1\"")],
            400,
            "bad-request",
        ),
        ("any revision", vec![("Idempotency-Key", &key), ("If-Match", "*")], 400, "bad-request"),
        ("a weak tag", vec![("Idempotency-Key", &key), ("If-Match", "W/\"1\"")], 400, "bad-request"),
        ("revision zero", vec![("Idempotency-Key", &key), ("If-Match", "\"0\"")], 400, "bad-request"),
        ("no quotes", vec![("Idempotency-Key", &key), ("If-Match", "1")], 400, "bad-request"),
    ] {
        let request =
            headers.iter().fold(officer.request(Method::PUT, &path).json(&body), |request, (name, value)| {
                request.header(*name, *value)
            });
        let answer = send(request).await.unwrap();
        assert_eq!((answer.status, answer.code().as_str()), (status, code), "{what}: {answer:?}");
    }
    let key = Uuid::new_v4();
    let request = officer.request(Method::PUT, &path).header("Idempotency-Key", key.to_string());
    let text =
        request.header("If-None-Match", "*").header("Content-Type", "text/plain").body(body.to_string());
    send(text).await.unwrap().expect_problem(415, "unsupported-media-type");
}

/// Bodies and batches larger than allowed.
async fn sizes(officer: &Officer) {
    let long = changed(|body| body["reason"] = json!("x".repeat(70_000)));
    officer.put(STATION, 0, &long).await.expect_problem(413, "too-large");

    let form = form::of_votes([1, 2, 3], 0);
    let item = |station: &str| batch_item(station, &form);
    let many: Vec<Value> = (0..501).map(|_| item(STATION)).collect();
    let answer = officer.post("/api/v1/batches", &json!({"items": many})).await;
    assert!(matches!(answer.status, 400 | 413), "501 items: {answer:?}");
    let mixed = json!({"items": [item("3101011001998"), item(&stations()[5])]});
    let answer = officer.post("/api/v1/batches", &mixed).await.expect_status(200).json();
    let statuses: Vec<u64> = answer["results"]
        .as_array()
        .unwrap()
        .iter()
        .map(|result| result["status"].as_u64().unwrap())
        .collect();
    assert_eq!(statuses, [404, 201], "each item for itself: {answer}");
    assert_eq!(answer["results"][0]["problem"]["code"], "not-found", "{answer}");
}
