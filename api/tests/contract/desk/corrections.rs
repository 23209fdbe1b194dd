//! A certifier corrects a form, or enters a missing one, in one step.

use api_contract::dto::cluster::Cluster;
use api_reads::ports::Operations as _;
use serde_json::json;

use super::signed_in;
use super::work::boxes;
use crate::world::{SECOND, STATION, World, form, tally};

/// The test node's status says level 1 until then.
fn report_newest_level(world: &World) {
    let status = Cluster { level: tally::LEVEL_NEWEST, ..world.node.status() };
    *world.node.status.lock().unwrap() = Some(status);
}

#[tokio::test]
async fn certifier_enters_a_missing_form_and_corrects_a_certified_one_under_that_role() {
    let world = World::with_forms(&[(STATION, form())]).await;
    assert_eq!(
        world.step("pengesah", "certifications", STATION, 1, &json!({"reason": "pleno"})).await.status,
        200
    );
    let mut certifier = signed_in(&world, "pengesah").await;
    assert!(!certifier.get(&format!("/meja/formulir/ppwp/{SECOND}")).await.text.contains("/koreksi"));
    report_newest_level(&world);
    let mut corrected = form();
    (corrected["votes"]["100025"], corrected["votes"]["100026"]) =
        (form()["votes"]["100026"].clone(), form()["votes"]["100025"].clone());
    let (path, same) = (format!("/meja/formulir/ppwp/{STATION}/koreksi"), boxes(&form()));
    let mut fields: Vec<_> = same.iter().map(|(name, value)| (name.as_str(), value.as_str())).collect();
    fields.push(("alasan", "Tanpa perubahan"));
    assert_eq!(certifier.fill(&path, (&path, "revisi"), &fields).await.status, 400);
    assert_eq!(world.stored(STATION).await["state"], "certified");
    let boxes = boxes(&corrected);
    let mut fields: Vec<_> = boxes.iter().map(|(name, value)| (name.as_str(), value.as_str())).collect();
    fields.push(("alasan", "Hasil pleno PPK"));
    for (station, label, kind) in
        [(STATION, "Koreksi angka", "correction"), (SECOND, "Isi formulir", "report")]
    {
        let (page, path) =
            (format!("/meja/formulir/ppwp/{station}"), format!("/meja/formulir/ppwp/{station}/koreksi"));
        assert!(certifier.get(&page).await.text.contains(&format!("{path}\">{label}")));
        let shown = certifier.get(&path).await;
        assert_eq!(shown.text.contains("value=\"99\""), station == STATION);
        let stored = certifier.answer(&shown, (&path, "revisi"), &fields).await;
        assert_eq!(stored.status, 303, "{stored:?}");
        let stored = world.stored(station).await;
        let last = stored["history"].as_array().unwrap().last().unwrap();
        assert_eq!([&last["kind"], &last["role"], &last["reason"]], [kind, "certifier", "Hasil pleno PPK"]);
        assert_eq!(
            (&stored["form"]["votes"], stored.get("certified_level"), stored.get("count_kind")),
            (&corrected["votes"], None, None)
        );
    }
    assert_eq!(world.stored(STATION).await["approval_pending"], true);

    let (page, reason) = (format!("/meja/formulir/ppwp/{SECOND}"), json!({"reason": "pleno"}));
    assert!(!certifier.get(&page).await.text.contains("certifications"));
    assert!(world.step("pengesah", "certifications", SECOND, 1, &reason).await.status >= 400);
    world.review("pembaca", SECOND, 1, &corrected).await;
    assert_eq!(world.step("pengesah", "certifications", SECOND, 1, &reason).await.status, 200);
}

#[tokio::test]
async fn certifier_needs_a_reason_and_cannot_reopen_a_higher_level() {
    let world = World::with_forms(&[(STATION, form())]).await;
    let (token, mut body) = (world.token("pengesah").await, tally(&form()));
    assert_eq!(world.put(&token, SECOND, 0, &body).await.status, 422);
    body["reason"] = "Hasil pleno".into();
    let mut partial = body.clone();
    partial["form"]["ballots"].take();
    assert_eq!(world.put(&token, STATION, 1, &partial).await.status, 422);
    world.step("admin", "certifications", STATION, 1, &json!({"reason": "pleno nasional"})).await;
    assert_eq!(world.put(&token, STATION, 1, &body).await.status, 409);
    world.step("pengesah", "holds", STATION, 1, &json!({"reason": "ragu"})).await;
    assert_eq!(world.put(&token, STATION, 1, &body).await.status, 409);
    report_newest_level(&world);
    let page = signed_in(&world, "pengesah").await.get(&format!("/meja/formulir/ppwp/{STATION}")).await;
    assert!(!page.text.contains("/koreksi"), "{page:?}");
}
