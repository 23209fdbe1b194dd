//! The withdrawal of a photo in the back office.

use serde_json::json;

use super::signed_in;
use crate::world::{STATION, World, form, tally};

#[tokio::test]
async fn only_an_admin_is_offered_the_withdrawal_of_a_photo() {
    let (world, token) = World::with_officer().await;
    let hash = tally::ids::hex(&world.attachments.put(b"KTP").id.0);
    let mut body = tally(&form());
    let kept = tally::ids::hex(&world.attachments.put(b"C.Hasil").id.0);
    body["attachments"] = json!([hash, kept]);
    assert_eq!(world.put(&token, STATION, 0, &body).await.status, 201);
    let page = format!("/meja/formulir/ppwp/{STATION}");
    assert!(!signed_in(&world, "pengesah").await.get(&page).await.text.contains("Tarik foto"));
    world.add_account("admin-dki", "admin", "31").await;
    let mut admin = signed_in(&world, "admin-dki").await;
    let fields = [("foto", hash.as_str()), ("sebab", "foto KTP")];
    let sent = admin.fill(&page, (&format!("{page}/tarik"), "sebab"), &fields).await;
    let after = admin.get(sent.header("location")).await.text;
    assert!(after.contains("Foto ditarik") && !after.contains(&hash), "{after}");
    assert!(
        after.contains("Lampiran 1 sudah ditarik") && after.matches("Lampiran 1").count() == 1,
        "{after}"
    );
    assert!(after.contains(&format!("value=\"{kept}\">Lampiran 2<")), "{after}");
    assert_eq!(world.get(&format!("/api/v1/attachments/{hash}")).await.status, 410);
}
