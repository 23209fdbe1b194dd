//! Tests that the back office shows queue sizes, finds places by name, and paginates the audit log. It must also offer
//! only those actions on a form that would succeed.

use serde_json::json;

use super::signed_in;
use crate::world::{FAR, PASSWORD_HASH, SECOND, STATION, World, contest, form, misread, tally, uuid};

async fn reported() -> World {
    let world = World::new().await;
    let admin = world.token("admin").await;
    for station in [STATION, SECOND, FAR] {
        assert_eq!(world.put(&admin, station, 0, &tally(&form())).await.status, 201);
    }
    world
}

/// The text of each table row in a page, without markup.
fn rows(page: &str) -> Vec<String> {
    let text = |row: &str| {
        let parts = row.split('<').filter_map(|part| Some(part.split_once('>')?.1.trim()));
        parts.filter(|text| !text.is_empty()).collect::<Vec<_>>().join("|")
    };
    page.split("<tr><th scope=\"row\"").skip(1).map(|row| text(row.split("</tr>").next().unwrap())).collect()
}

#[tokio::test]
async fn reviewer_is_not_offered_reviewed_or_out_of_scope_forms() {
    let world = reported().await;
    let mut reader = signed_in(&world, "pembaca").await;
    let home = reader.get("/meja/").await.text;
    assert!(rows(&home)[0].starts_with("Belum dibaca dua kali|") && rows(&home)[0].ends_with("|2"), "{home}");
    assert!(home.contains("DKI JAKARTA") && !home.contains("Tidak sesuai"), "{home}");
    assert!(home.contains(&format!("{STATION}/baca\">Buka formulir berikutnya")), "{home}");

    assert!(world.review("pembaca", STATION, 1, &misread(47)).await.status < 300);
    let home = reader.get("/meja/").await.text;
    assert!(home.contains(&format!("{SECOND}/baca\">Buka")) && !home.contains("Tidak sesuai"), "{home}");
    for station in [STATION, FAR] {
        let path = format!("/meja/formulir/ppwp/{station}");
        let page = reader.get(&path).await;
        assert!(page.status == 200 && !page.text.contains("/baca"), "{page:?}");
        assert_eq!(
            reader.get(&format!("{path}/baca")).await.header("location"),
            format!("{path}?pesan=terbaca")
        );
    }
    let other = signed_in(&world, "pembaca-dua").await.get("/meja/").await.text;
    assert!(
        rows(&other).iter().any(|row| row.starts_with("Tidak sesuai|") && row.ends_with("|1")),
        "{other}"
    );
}

#[tokio::test]
async fn certifier_is_offered_only_certifications_that_would_succeed() {
    let world = reported().await;
    assert!(world.review("pembaca", STATION, 1, &form()).await.status < 300);
    let (mut certifier, path) =
        (signed_in(&world, "pengesah").await, format!("/meja/formulir/ppwp/{STATION}"));
    let page = certifier.get(&path).await.text;
    assert!(page.contains("value=\"province\"") && !page.contains("value=\"nation\""), "{page}");
    let reason = json!({"reason": "diperiksa"});
    assert!(world.step("pengesah", "certifications", STATION, 1, &reason).await.status < 300);
    assert!(!certifier.get(&path).await.text.contains("certifications"));
    assert!(!certifier.get("/meja/sahkan?keadaan=certified").await.text.contains(STATION));
    let page = signed_in(&world, "admin").await.get(&path).await.text;
    assert!(page.contains("value=\"nation\"") && !page.contains("value=\"province\""), "{page}");
}

#[tokio::test]
async fn certifier_learns_why_no_form_is_ready_and_can_certify_an_unread_one() {
    let world = reported().await;
    let (mut certifier, path) =
        (signed_in(&world, "pengesah").await, format!("/meja/formulir/ppwp/{STATION}"));
    assert!(certifier.get("/meja/").await.text.contains("setelah pemeriksa membacanya"));
    world.add_account("ppk", "certifier", "317509").await;
    let home = signed_in(&world, "ppk").await.get("/meja/").await.text;
    assert!(home.contains("Menunggu bacaan kedua") && !home.contains("Buka formulir berikutnya"), "{home}");
    let list = certifier.get("/meja/sahkan").await.text;
    assert!(list.contains("keadaan=reported") && !list.contains(STATION), "{list}");
    assert!(certifier.get("/meja/sahkan?keadaan=reported").await.text.contains(STATION));
    let action = format!("{path}/langkah");
    let done = certifier.fill(&path, (&action, "certifications"), &[("alasan", "rapat pleno")]).await;
    assert_eq!(done.header("location"), format!("{path}?pesan=disahkan"), "{done:?}");
}

#[tokio::test]
async fn form_without_required_photo_is_not_offered_for_certification() {
    let (world, mut strict) = (reported().await, contest("foto", "0"));
    strict["photo_required"] = true.into();
    world.define("contests", &json!({"contests": [strict]})).await;
    let (admin, reader) = (world.token("admin").await, world.token("pembaca").await);
    for (station, form) in [(STATION, misread(42)), (SECOND, form())] {
        let (path, mut body) = (format!("/api/v1/tallies/foto/{station}"), tally(&form));
        (body["confirm"], body["reason"]) = (json!(["R07", "R31"]), "sesuai kertas".into());
        let put = world
            .by(&admin, "PUT", &path, &[("if-none-match", "*"), ("idempotency-key", &uuid())], Some(&body))
            .await;
        let (path, body) = (format!("{path}/reviews"), json!({"form": form}));
        let read = world
            .by(&reader, "POST", &path, &[("if-match", "\"1\""), ("idempotency-key", &uuid())], Some(&body))
            .await;
        assert_eq!((put.status, read.body["state"].as_str()), (201, Some("reviewed")), "{put:?} {read:?}");
    }
    let page = signed_in(&world, "pengesah").await.get("/meja/sahkan?pemilihan=foto").await.text;
    assert!(page.contains(SECOND) && !page.contains(STATION), "{page}");
}

#[tokio::test]
async fn back_office_accepts_place_names_instead_of_codes() {
    let world = reported().await;
    world.read_names().await;
    let mut admin = signed_in(&world, "admin").await;
    let list = admin.get("/meja/formulir?wilayah=31&cari=malasari").await.text;
    assert!(list.contains(FAR) && !list.contains(STATION) && list.contains(">NANGGUNG</option>"), "{list}");
    assert!(admin.get("/meja/rekap?cari=zzzzzz").await.text.contains("Tidak ditemukan"));

    let fields = [("akun", "baru"), ("peran", "officer"), ("lingkup", "cibubur tps 87")];
    let asked = admin.fill("/meja/akun", ("/meja/akun", "lingkup"), &fields).await;
    assert!(asked.text.contains(&format!("<option value=\"{STATION}\">")), "{asked:?}");
    let card = admin.answer(&asked, ("/meja/akun", "lingkup"), &[("lingkup", STATION)]).await.text;
    assert!(card.contains("TPS 087 CIBUBUR") && card.contains("class=\"square\""), "{card}");
}

#[tokio::test]
async fn audit_log_pages_have_no_gap_or_repeat() {
    let world = reported().await;
    let account = |number| json!({"username": format!("kpps-{number}"), "password_hash": PASSWORD_HASH, "role": "officer", "scope": "31"});
    world.define("accounts", &json!({"accounts": (0..250).map(account).collect::<Vec<_>>()})).await;
    let mut admin = signed_in(&world, "admin").await;
    let (mut next, mut all) = (Some("/meja/catatan".to_owned()), Vec::new());
    while let Some(path) = next {
        let page = admin.get(&path).await.text;
        assert!(rows(&page).len() <= 100, "{path}");
        all.extend(rows(&page).into_iter().filter(|row| row.contains("kpps-")));
        next = page
            .split_once("\">Yang lebih lama")
            .map(|(before, _)| before.rsplit('"').next().unwrap().to_owned());
    }
    let distinct: std::collections::BTreeSet<&String> = all.iter().collect();
    assert_eq!((all.len(), distinct.len()), (250, 250));
}

#[tokio::test]
async fn three_differing_readings_stay_blind_and_reach_the_certifier() {
    let world = reported().await;
    let path = format!("/meja/formulir/ppwp/{STATION}");
    for (reviewer, votes) in [("pembaca", 47), ("pembaca-dua", 48)] {
        let mut browser = signed_in(&world, reviewer).await;
        assert_eq!(browser.get(&path).await.header("location"), format!("{path}/baca"));
        assert!(!browser.get(&format!("{path}/baca")).await.text.contains(&format!("{path}\"")));
        assert_eq!(world.review(reviewer, STATION, 1, &misread(votes)).await.body["state"], "disputed");
    }
    let mut certifier = signed_in(&world, "pengesah").await;
    assert!(rows(&certifier.get("/meja/").await.text).iter().any(|row| row.starts_with("Tidak sesuai|")));
    let page = certifier.get(&path).await.text;
    assert!(rows(&page).iter().any(|row| row.ends_with("|41|47|48")), "{page}");
}

#[tokio::test]
async fn certifier_queue_lists_forms_certified_at_a_lower_level() {
    let world = reported().await;
    world.add_account("ppk", "certifier", "317509").await;
    world.step("ppk", "certifications", STATION, 1, &json!({"reason": "pleno"})).await;
    world.review("pembaca", SECOND, 1, &form()).await;
    for (account, has_lower) in [("ppk", false), ("pengesah", true), ("admin", true)] {
        let queues = rows(&signed_in(&world, account).await.get("/meja/").await.text);
        let has = |name: &str| queues.iter().any(|row| row.starts_with(name) && row.ends_with("|1"));
        assert_eq!(
            (has("Siap disahkan"), has("Disahkan di tingkat lebih")),
            (true, has_lower),
            "{account}: {queues:?}"
        );
    }
}

#[tokio::test]
async fn history_names_accounts_only_for_auditors_and_super_admins() {
    let world = reported().await;
    world.add_account("ppk-rahasia", "certifier", "317509").await;
    world.add_account("bawaslu", "auditor", "0").await;
    world.step("ppk-rahasia", "holds", STATION, 1, &json!({"reason": "foto buram"})).await;
    for (account, sees) in [("bawaslu", true), ("admin", true), ("pengesah", false), ("petugas", false)] {
        let page = signed_in(&world, account).await.get(&format!("/meja/formulir/ppwp/{STATION}")).await;
        assert_eq!(page.text.contains("ppk-rahasia"), sees, "{account}");
    }
    let path = format!("/api/v1/stations/{STATION}/ppwp?consistency=linearizable");
    let token = format!("Bearer {}", world.token("admin").await);
    let public = crate::world::call(&world.public, "GET", &path, &[("authorization", &token)], None).await;
    assert!(public.text.contains("foto buram") && !public.text.contains("ppk-rahasia"), "{public:?}");
}

#[tokio::test]
async fn every_page_shows_the_phase() {
    let world = World::new().await;
    for phrase in ["bukan latihan", "Masa latihan"] {
        let mut admin = signed_in(&world, "admin").await;
        for (path, _) in super::PAGES {
            let page = admin.get(path).await;
            assert!(page.status == 303 || page.text.contains(phrase), "{path} lacks {phrase}");
        }
        let token = world.token("admin").await;
        let body = json!({"reason": "gladi", "amendments": [{"action": "begin_rehearsal"}]});
        world.write(&token, "POST", "/api/v1/master/amendments", Some(&body)).await;
    }
}

#[tokio::test]
async fn audit_download_has_the_lines_of_its_page_however_old() {
    let world = reported().await;
    world.add_account("kpps-lama", "officer", "31").await;
    for _ in 0..6_000 {
        world.node.apply(
            tally::command::Principal::System,
            vec![tally::sample::item(tally::command::Command::Mark)],
        );
    }
    let mut admin = signed_in(&world, "admin").await;
    assert_eq!(rows(&admin.get("/meja/catatan?akun=kpps-lama").await.text).len(), 1);
    let file = admin.get("/meja/catatan?akun=kpps-lama&berkas=csv").await.text;
    assert!(file.contains("kpps-lama") && file.lines().count() == 2, "{file}");
}
