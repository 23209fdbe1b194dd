//! Typed messages in a count with short forms.

use serde_json::{Value, json};

use super::Network;
use crate::world::{STATION, tally, uuid};

const IMPORT: &str = "00000000000000aa";

fn short(first: u32) -> Value {
    json!({
        "registered": null, "turnout": null, "ballots": null, "disabled": null,
        "votes": {"100025": first, "100026": 20, "100027": 7}, "valid": first + 27, "invalid": 5, "total": first + 32
    })
}

impl Network {
    async fn set_short_form(&self, short_form: bool) {
        let amendments = json!([{"action": "set_short_form", "contest": "ppwp", "short_form": short_form}]);
        self.as_admin("/api/v1/master/amendments", &json!({"reason": "uji", "amendments": amendments})).await;
    }

    async fn import(&self, revision: u32, form: &Value) {
        let item = json!({"key": uuid(), "contest": "ppwp", "station": STATION, "if_revision": revision, "form": form, "reason": "Dari tabel"});
        let (headers, batch) = ([("rakit-import", IMPORT)], json!({"items": [item]}));
        let reply = self.world.by(&self.admin, "POST", "/api/v1/batches", &headers, Some(&batch)).await;
        assert!(reply.body["results"][0]["status"].as_u64().unwrap() < 300, "{reply:?}");
    }

    async fn undo(&self) -> Value {
        let reply =
            self.as_admin(&format!("/api/v1/imports/{IMPORT}/undo"), &json!({"reason": "keliru"})).await;
        reply.body["forms"][0]["status"].clone()
    }

    async fn refuses(&self, text: &str) {
        let answer = self.typed(text).await;
        assert!(answer["receipt"].is_null() && answer.to_string().contains("sudah diterima"), "{answer}");
    }
}

#[tokio::test]
async fn typed_message_replaces_only_a_short_form_that_was_typed() {
    let network = Network::new().await;
    network.set_short_form(true).await;
    network.typed("173 20 7 5 205").await;
    assert_eq!(network.typed("RALAT 137 20 7 5 169").await["receipt"]["revision"], 2);

    let mut from_app = tally(&short(138));
    from_app["reason"] = "Sesuai foto".into();
    let token = network.world.token("petugas").await;
    let reply = network.world.put(&token, STATION, 2, &from_app).await;
    assert_eq!(reply.body["receipt"]["revision"], 3, "{reply:?}");
    network.refuses("RALAT3 41 99 60 5 205").await;
    network.refuses("41 99 60 5 205").await;
    network.set_short_form(false).await;
    network.refuses("RALAT3 41 99 60 5 205").await;
}

#[tokio::test]
async fn typed_numbers_of_an_imported_short_form_survive_its_undo() {
    let network = Network::new().await;
    network.set_short_form(true).await;
    network.import(0, &short(173)).await;
    network.refuses("RALAT 41 99 60 5 205").await;
    assert_eq!(network.typed("173 20 7 5 205").await["receipt"]["revision"], 2);
    network.refuses("RALAT2 41 99 60 5 205").await;
    assert_eq!(network.undo().await, "changed");
    assert_eq!(network.world.stored(STATION).await["form"]["votes"]["100025"], 173);
}

#[tokio::test]
async fn typed_form_that_an_undo_brings_back_can_be_retyped() {
    let network = Network::new().await;
    network.set_short_form(true).await;
    network.typed("173 20 7 5 205").await;
    network.import(1, &short(172)).await;
    network.refuses("RALAT2 171 20 7 5 203").await;
    assert_eq!(network.undo().await, "undone");
    assert_eq!(network.typed("RALAT3 171 20 7 5 203").await["receipt"]["revision"], 4);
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
