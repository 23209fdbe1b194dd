//! Typed messages in a count with short forms.

use serde_json::json;

use super::Network;
use crate::world::{STATION, tally, uuid};

#[tokio::test]
async fn typed_message_replaces_only_a_short_form_that_was_typed() {
    let network = Network::new().await;
    let amendments = json!([{"action": "set_short_form", "contest": "ppwp", "short_form": true}]);
    network.as_admin("/api/v1/master/amendments", &json!({"reason": "uji", "amendments": amendments})).await;
    network.typed("173 20 7 5 205").await;
    assert_eq!(network.typed("RALAT 137 20 7 5 169").await["receipt"]["revision"], 2);

    let mut from_app = tally(&json!({
        "registered": null, "turnout": null, "ballots": null, "disabled": null,
        "votes": {"100025": 137, "100026": 20, "100027": 8}, "valid": 165, "invalid": 5, "total": 170
    }));
    from_app["reason"] = "Sesuai foto".into();
    let token = network.world.token("petugas").await;
    let reply = network.world.put_with_key(&token, STATION, 2, &uuid(), &from_app).await;
    assert_eq!(reply.body["receipt"]["revision"], 3, "{reply:?}");

    for text in ["RALAT3 41 99 60 5 205", "41 99 60 5 205"] {
        let answer = network.typed(text).await;
        assert!(answer["receipt"].is_null() && answer.to_string().contains("sudah diterima"), "{answer}");
    }
}

#[tokio::test]
async fn answer_in_a_private_count_quotes_no_stored_vote() {
    let network = Network::new().await;
    let amendments = json!([{"action": "keep_private"}, {"action": "set_short_form", "contest": "ppwp", "short_form": true}]);
    network.as_admin("/api/v1/master/amendments", &json!({"reason": "uji", "amendments": amendments})).await;
    network.typed("173 20 7 5 205").await;
    let answer = network.typed("41 99 60 5 205").await.to_string();
    assert!(answer.contains("sudah punya angka lain") && !answer.contains("173"), "{answer}");
    let path = format!("/api/v1/stations/{STATION}/ppwp");
    let stored = network.world.by(&network.admin, "GET", &path, &[], None).await.body;
    assert_eq!(stored["history"][0]["reason"], "Diketik petugas dan dikirim lewat SMS.");
}
