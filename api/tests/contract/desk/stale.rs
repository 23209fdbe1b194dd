//! A step applies to the state that its page showed, and a second click does no harm.

use serde_json::json;

use super::signed_in;
use crate::world::{STATION, World, form};

#[tokio::test]
async fn release_of_an_earlier_hold_is_refused_and_a_double_click_is_not() {
    let world = World::with_forms(&[(STATION, form())]).await;
    let step = async |step: &str, reason: &str| {
        assert_eq!(world.step("admin", step, STATION, 1, &json!({"reason": reason})).await.status, 200);
    };
    let (mut certifier, page) =
        (signed_in(&world, "pengesah").await, format!("/meja/formulir/ppwp/{STATION}"));
    let (action, reason) = (format!("{page}/langkah"), [("alasan", "sudah dicocokkan")]);
    step("holds", "foto buram").await;
    let old = certifier.get(&page).await;
    step("releases", "foto terbaca").await;
    step("holds", "Putusan Bawaslu: jangan dihitung").await;
    let refused = certifier.answer(&old, (&action, "releases"), &reason).await;
    assert!(refused.status == 409 && refused.text.contains("berubah sesudah"), "{refused:?}");
    assert_eq!(world.stored(STATION).await["state"], "held");

    let fresh = certifier.get(&page).await;
    for _ in 0..2 {
        assert_eq!(certifier.answer(&fresh, (&action, "releases"), &reason).await.status, 303);
    }
    assert_eq!(world.stored(STATION).await["history"].as_array().unwrap().len(), 5);
}

#[tokio::test]
async fn list_certifies_no_form_that_has_changed_since() {
    let world = World::with_forms(&[(STATION, form())]).await;
    let mut certifier = signed_in(&world, "pengesah").await;
    let list = certifier.get("/meja/sahkan?keadaan=reported").await;
    for step in ["holds", "releases"] {
        world.step("admin", step, STATION, 1, &json!({"reason": "diperiksa"})).await;
    }
    let pick = format!("{STATION}:1");
    let fields = [("alasan", "pleno"), ("pilih", pick.as_str())];
    assert_eq!(certifier.answer(&list, ("/meja/sahkan", "Sahkan yang dipilih"), &fields).await.status, 409);
    assert_eq!(world.stored(STATION).await["state"], "reported");
}

#[tokio::test]
async fn old_correction_page_never_replaces_a_newer_form() {
    let world = World::with_forms(&[(STATION, form())]).await;
    let (mut certifier, path) =
        (signed_in(&world, "pengesah").await, format!("/meja/formulir/ppwp/{STATION}/koreksi"));
    let mut page = certifier.get(&path).await;
    assert_eq!(
        world.put(&world.token("petugas").await, STATION, 1, &crate::world::tally(&form())).await.status,
        200
    );
    let boxes = super::work::boxes(&form());
    let mut fields: Vec<_> = boxes.iter().map(|(name, value)| (name.as_str(), value.as_str())).collect();
    fields.push(("alasan", "pleno"));
    for _ in 0..2 {
        page = certifier.answer(&page, (&path, "revisi"), &fields).await;
        assert_eq!(page.status, 409, "{page:?}");
    }
}

#[tokio::test]
async fn correction_can_be_repeated_after_a_hold_and_its_release() {
    let world = World::with_forms(&[(STATION, form())]).await;
    let (mut certifier, path) =
        (signed_in(&world, "pengesah").await, format!("/meja/formulir/ppwp/{STATION}/koreksi"));
    let mut page = certifier.get(&path).await;
    for step in ["holds", "releases"] {
        assert_eq!(world.step("admin", step, STATION, 1, &json!({"reason": "pleno"})).await.status, 200);
    }
    let mut swapped = form();
    let votes = swapped["votes"].as_object_mut().unwrap();
    let mut counts: Vec<_> = votes.values().cloned().collect();
    votes.values_mut().for_each(|count| *count = counts.pop().unwrap());
    let boxes = super::work::boxes(&swapped);
    let mut fields: Vec<_> = boxes.iter().map(|(name, value)| (name.as_str(), value.as_str())).collect();
    fields.push(("alasan", "pleno"));
    for status in [409, 303] {
        page = certifier.answer(&page, (&path, "revisi"), &fields).await;
        assert_eq!(page.status, status, "{page:?}");
    }
}
