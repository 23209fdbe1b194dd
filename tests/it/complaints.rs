//! Complaints: any node accepts one without an account, stores it once, and all nodes show it with the official's
//! reply.

use kit::country::{CONTEST, stations};
use reqwest::Method;
use serde_json::json;
use tests::client::send_write;
use tests::cluster::Cluster;
use uuid::Uuid;

#[tokio::test]
async fn answered_complaint_is_stored_once_and_shown_on_every_node() {
    let (cluster, officer) = Cluster::with_admin().await;
    let station = &stations()[0];
    let index = officer.report(station, [91, 60, 40], 5).await;
    // The complaint refers to a form, so the receiving node must have applied that form.
    let path = format!("/api/v1/stations/{station}/{CONTEST}");
    cluster.everywhere(&path, index).await;

    let path = format!("/api/v1/stations/{station}/complaints");
    let key = Uuid::new_v4();
    let complaint = json!({"contest": CONTEST, "revision": 1, "kind": "wrong_number", "field": "/votes/100025",
        "read": 41, "text": "<b>41</b> terbaca 91"});
    let mut answers = Vec::new();
    for node in cluster.nodes() {
        let request =
            cluster.http().request(Method::POST, format!("{}{path}", node.officer)).json(&complaint);
        let answer = send_write(request.header("idempotency-key", key.to_string())).await;
        answers.push(answer.expect_status(201));
    }
    assert_eq!(answers[0].json()["number"], 1, "{answers:?}");
    for again in &answers[1..] {
        assert_eq!((again.header("idempotent-replay"), again.json()), ("true", answers[0].json()));
    }
    let index = answers[0].json()["index"].as_u64().unwrap();
    for listed in cluster.everywhere(&path, index).await {
        assert_eq!(listed["complaints"].as_array().map(Vec::len), Some(1), "{listed}");
        assert!(listed["complaints"][0]["answer"].is_null(), "{listed}");
    }

    // The public page links to the complaint form, which needs no account.
    let page = cluster.public(1, &format!("/lapor/{station}/{CONTEST}")).await;
    assert!(page.status == 200 && page.text.contains("tertulis 91"), "{page:?}");

    let answer = json!({"verdict": "accepted", "text": "dikoreksi dari foto"});
    let answered = officer.post(&format!("{path}/{CONTEST}/1/answer"), &answer).await.expect_status(200);
    let index = answered.json()["index"].as_u64().unwrap();
    for listed in cluster.everywhere(&path, index).await {
        assert_eq!(listed["complaints"][0]["answer"]["verdict"], "accepted", "{listed}");
    }
    for node in 0..cluster.nodes().len() {
        let page = cluster.shows(node, &format!("/tps/{station}/{CONTEST}"), "dikoreksi dari foto").await;
        assert!(!page.contains("terbaca 91"), "{page}");
    }
    // Each step must replace the page that the nodes have cached.
    for (step, shown) in [("release", "terbaca 91"), ("withdrawal", "Keterangan pelapor ditarik")] {
        officer
            .post(&format!("{path}/{CONTEST}/1/{step}"), &json!({"reason": "uji"}))
            .await
            .expect_status(204);
        for node in 0..cluster.nodes().len() {
            let page = cluster.shows(node, &format!("/tps/{station}/{CONTEST}"), shown).await;
            assert!(!page.contains("<b>41</b>"), "{page}");
        }
    }
    cluster.equal_state().await;
}
