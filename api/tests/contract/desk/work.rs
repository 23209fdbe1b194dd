//! Back office pages: second readings, holds and releases, bulk certification and the transaction lookup.

use api_reads::ports::SubmitError;
use serde_json::{Value, json};

use super::browser::Browser;
use super::signed_in;
use crate::world::{Reply, SECOND, STATION, World, form, misread, tally};

/// The page for a second reading of the form of [`STATION`].
const READING: &str = "/meja/formulir/ppwp/3175091001087/baca";

/// Converts a tally form to HTML input fields, one for each box. A field's name is the JSON pointer of its box.
pub(super) fn boxes(form: &Value) -> Vec<(String, String)> {
    fn walk(value: &Value, pointer: &str, found: &mut Vec<(String, String)>) {
        match value {
            Value::Object(object) => {
                object.iter().for_each(|(key, value)| walk(value, &format!("{pointer}/{key}"), found));
            }
            value => found.push((pointer.to_owned(), value.to_string())),
        }
    }
    let mut found = Vec::new();
    walk(form, "", &mut found);
    found
}

/// Types a second reading into a loaded page, and submits it with the fields `more`.
async fn submit(browser: &mut Browser<'_>, page: &Reply, form: &Value, more: &[(&str, &str)]) -> Reply {
    let boxes = boxes(form);
    let typed = boxes.iter().map(|(name, value)| (name.as_str(), value.as_str()));
    browser.answer(page, (READING, "revisi"), &typed.chain(more.iter().copied()).collect::<Vec<_>>()).await
}

async fn read(browser: &mut Browser<'_>, form: &Value) -> Reply {
    let page = browser.get(READING).await;
    assert_eq!(page.status, 200, "{page:?}");
    submit(browser, &page, form, &[]).await
}

/// Submits a reading that does not add up, expects the 422, and resubmits it with the confirmation box ticked.
async fn confirmed(browser: &mut Browser<'_>, form: &Value) -> Reply {
    let asked = read(browser, form).await;
    assert!(asked.status == 422 && asked.text.contains("= 206, tetapi kotak ini berisi 200."), "{asked:?}");
    let tick = asked.text.split_once("name=\"yakin\" value=\"").unwrap().1.split_once('"').unwrap().0;
    submit(browser, &asked, form, &[("yakin", tick)]).await
}

async fn reported() -> World {
    World::with_forms(&[(STATION, form()), (SECOND, form())]).await
}

#[tokio::test]
async fn revote_page_asks_for_confirmation_when_a_rule_is_broken() {
    let world = reported().await;
    let path = format!("/meja/formulir/ppwp/{STATION}/ulang");
    assert_eq!(signed_in(&world, "pembaca").await.get(&path).await.status, 403);
    let mut officer = signed_in(&world, "petugas").await;
    assert!(!officer.get(&path).await.text.contains("value=\"99\""));
    let boxes = boxes(&misread(47));
    let mut fields: Vec<_> = boxes.iter().map(|(name, value)| (name.as_str(), value.as_str())).collect();
    fields.extend([("jenis", "revote"), ("alasan", "Rekomendasi Bawaslu")]);
    let asked = officer.fill(&path, (&path, "revisi"), &fields).await;
    assert!(
        asked.status == 422 && asked.text.contains("R07") && asked.text.contains("value=\"47\""),
        "{asked:?}"
    );
    let tick = asked.text.split_once("name=\"yakin\" value=\"").unwrap().1.split_once('"').unwrap().0;
    fields.push(("yakin", tick));
    assert_eq!(officer.answer(&asked, (&path, "revisi"), &fields).await.status, 303);
    let stored = world.stored(STATION).await;
    assert_eq!([&stored["count_kind"], &stored["revision"]], [&json!("revote"), &json!(2)]);
    assert!(officer.get(&format!("{path}?jenis=unmarked")).await.text.contains("value=\"47\""));
}

#[tokio::test]
async fn page_for_a_second_reading_hides_the_stored_numbers() {
    let world = reported().await;
    let mut reader = signed_in(&world, "pembaca").await;
    let blank = reader.get(READING).await;
    for number in ["value=\"41\"", "value=\"99\"", ">41<", ">99<", ">200<"] {
        assert!(!blank.text.contains(number), "{number} in {}", blank.text);
    }
    let unread = reader.get(&format!("/meja/formulir/ppwp/{STATION}")).await;
    assert!(unread.header("location").ends_with("/baca"), "{unread:?}");
    let empty = read(&mut reader, &serde_json::json!({})).await.text;
    assert!(empty.contains(">Kotak ini belum diisi.") && !empty.contains("/form/"), "{empty}");
    let mut wrong = form();
    wrong["votes"]["100025"] = "empat".into();
    let refused = read(&mut reader, &wrong).await;
    assert_eq!(refused.status, 400, "{refused:?}");
    assert!(
        refused.text.contains("value=\"99\"") && refused.text.contains(">Tulis angka saja"),
        "{}",
        refused.text
    );
    assert_eq!(world.stored(STATION).await["state"], "reported");
    let same = read(&mut reader, &form()).await;
    let address = format!("/meja/formulir/ppwp/{SECOND}/baca?pesan=sesuai");
    assert_eq!(same.header("location"), address, "{same:?}");
    assert_eq!(world.stored(STATION).await["state"], "reviewed");
    assert!(reader.get(&address).await.text.contains("Bacaan kedua sama"));

    let other = misread(47);
    let mut second = signed_in(&world, "pembaca-dua").await;
    let differs = confirmed(&mut second, &other).await;
    assert!(differs.header("location").ends_with("pesan=berbeda"), "{differs:?}");
    let page = second.get(&format!("/meja/formulir/ppwp/{STATION}")).await;
    assert!(page.text.contains("Dua bacaan tidak sesuai pada: 1. Paslon 1"), "{}", page.text);

    let mut third = signed_in(&world, "pembaca-tiga").await;
    let blind = third.get(&format!("/meja/formulir/ppwp/{STATION}/baca")).await;
    assert!(blind.text.contains("Bacaan penentu: "), "{}", blind.text);
    let decides = confirmed(&mut third, &other).await;
    let address = format!("/meja/formulir/ppwp/{SECOND}/baca?pesan=menentukan");
    assert_eq!(decides.header("location"), address, "{decides:?}");
    assert_eq!(world.stored(STATION).await["state"], "reviewed");
    assert!(third.get(&address).await.text.contains("sama dengan bacaan kedua"));
}

#[tokio::test]
async fn review_retried_after_a_lost_response_is_recorded_only_once() {
    let world = reported().await;
    let mut reader = signed_in(&world, "pembaca").await;
    world.node.lose_responses(SubmitError::DiskFull);
    let lost = read(&mut reader, &form()).await;
    assert_eq!(lost.status, 507, "{lost:?}");
    *world.node.submit_fault.lock().unwrap() = None;
    let again = submit(&mut reader, &lost, &form(), &[]).await;
    assert!(again.header("location").ends_with("pesan=sesuai"), "{again:?}");
    let page = world.get(&format!("/api/v1/stations/{STATION}/ppwp")).await;
    assert_eq!(page.body["history"].as_array().unwrap().len(), 2, "one reading: {page:?}");
}

#[tokio::test]
async fn review_input_is_kept_when_the_session_ends() {
    let world = reported().await;
    let mut reader = signed_in(&world, "pembaca").await;
    let open = reader.get(READING).await;
    let token = reader.cookies["__Host-rakit"].clone();
    assert_eq!(world.write(&token, "DELETE", "/api/v1/session", None).await.status, 204);
    let over = submit(&mut reader, &open, &form(), &[]).await;
    assert!(over.status == 401 && over.text.contains("target=\"_blank\""), "{over:?}");
    // The user signs in again in another tab. The page that is already open still has the old session's CSRF token.
    assert_eq!(reader.sign_in("pembaca", crate::world::PASSWORD).await.status, 303);
    let asked = reader.answer(&over, (READING, "revisi"), &[]).await;
    assert!(asked.status == 403 && asked.text.contains("sebelum pembaca masuk"), "{asked:?}");
    assert_eq!(
        world.stored(STATION).await["state"],
        "reported",
        "nothing is done before it is sent by its account"
    );
    let sent = reader.answer(&asked, (READING, "revisi"), &[]).await;
    assert!(sent.header("location").ends_with("pesan=sesuai"), "{sent:?}");
    // No page echoes a typed password.
    let secret = [("csrf", "x"), ("langkah", "sandi"), ("lama", "rahasia-lama"), ("baru", "rahasia-baru")];
    let refused = reader.post("/meja/profil", &secret).await;
    assert!(refused.status == 403 && !refused.text.contains("rahasia-"), "{refused:?}");
}

#[tokio::test]
async fn certifier_can_certify_forms_in_bulk() {
    let world = reported().await;
    let page = format!("/meja/formulir/ppwp/{STATION}");
    let steps = format!("{page}/langkah");
    let mut certifier = signed_in(&world, "pengesah").await;
    let without = certifier.fill(&page, (&steps, "holds"), &[("alasan", " ")]).await;
    assert_eq!(without.status, 400, "a step has a reason: {without:?}");
    let held = certifier.fill(&page, (&steps, "holds"), &[("alasan", "angka tidak terbaca")]).await;
    assert_eq!(held.header("location"), format!("{page}?pesan=ditahan"), "{held:?}");
    assert_eq!(world.stored(STATION).await["state"], "held");
    assert!(certifier.get(&page).await.text.contains("angka tidak terbaca"));
    let released = certifier.fill(&page, (&steps, "releases"), &[("alasan", "sudah dicocokkan")]).await;
    assert_eq!(released.status, 303);

    for station in [STATION, SECOND] {
        let reply = world.review("pembaca", station, 1, &form()).await;
        assert_eq!(reply.body["state"], "reviewed", "{reply:?}");
    }
    let list = "/meja/sahkan?pemilihan=ppwp&wilayah=31";
    let both = [format!("{STATION}:1"), format!("{SECOND}:7")];
    let fields = [("alasan", "berita acara 12"), ("pilih", both[0].as_str()), ("pilih", both[1].as_str())];
    let partly = certifier.fill(list, ("/meja/sahkan", "Sahkan yang dipilih"), &fields).await;
    assert_eq!(partly.status, 409);
    assert!(
        partly.text.contains("1 formulir disahkan; 1 tidak") && partly.text.contains(SECOND),
        "{}",
        partly.text
    );
    assert_eq!(world.stored(STATION).await["state"], "certified");
    assert_eq!(world.stored(SECOND).await["state"], "reviewed");
    let nothing = certifier.fill(list, ("/meja/sahkan", "Sahkan yang dipilih"), &[("alasan", "x")]).await;
    assert_eq!(nothing.status, 400);
    let right = format!("{SECOND}:1");
    let fields = [("alasan", "berita acara 12"), ("pilih", right.as_str())];
    let done = certifier.fill(list, ("/meja/sahkan", "Sahkan yang dipilih"), &fields).await;
    assert!(done.header("location").contains("pesan=disahkan"), "{done:?}");
    assert_eq!(world.stored(SECOND).await["state"], "certified");
    let empty = certifier.get(list).await.text;
    assert!(empty.contains("Tidak ada formulir") && !empty.contains("Sahkan yang dipilih"), "{empty}");
}

#[tokio::test]
async fn transaction_is_found_by_index_or_key() {
    let (world, officer) = World::with_officer().await;
    let key = crate::world::uuid();
    let put = world.put_with_key(&officer, STATION, 0, &key, &tally(&form())).await;
    let index = put.body["receipt"]["index"].as_u64().unwrap();
    let mut auditor = signed_in(&world, "pemantau").await;
    let found = auditor.get(&format!("/meja/transaksi?indeks={index}")).await;
    assert!(found.text.contains(STATION) && found.text.contains("Formulir dikirim"), "{}", found.text);
    let digest = put.body["receipt"]["digest"].as_str().unwrap();
    assert!(found.text.contains(digest));
    let found = auditor.get(&format!("/meja/transaksi?kunci-lama={key}&akun=petugas")).await;
    assert!(found.text.contains("Tersimpan sebagai perubahan formulir"), "{}", found.text);
    assert_eq!(auditor.get("/meja/transaksi?indeks=abc").await.status, 400);
    let absent =
        auditor.get(&format!("/meja/transaksi?kunci-lama={}&akun=petugas", crate::world::uuid())).await;
    assert_eq!(absent.status, 404);
}
