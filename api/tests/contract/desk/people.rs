//! Accounts, the user's profile, master data files and downloadable reports.

use std::sync::atomic::Ordering;

use api_reads::ports::SubmitError;

use super::signed_in;
use crate::desk::browser::Browser;
use crate::world::{PASSWORD, Reply, World, download, raw};

fn between<'t>(text: &'t str, from: &str, to: &str) -> &'t str {
    let start = text.find(from).unwrap_or_else(|| panic!("no {from} in {text}")) + from.len();
    text[start..].split(to).next().unwrap()
}

#[tokio::test]
async fn admin_manages_an_account_in_the_back_office() {
    let world = World::new().await;
    let mut admin = signed_in(&world, "admin").await;
    let page = admin.get("/meja/akun").await;
    let fields = [("akun", "saksi-01"), ("peran", "auditor"), ("lingkup", "31")];
    let made = admin.answer(&page, ("/meja/akun", "lingkup"), &fields).await;
    let code = between(&made.text, "<p class=\"secret\"><code>", "<").to_owned();
    let again = admin.answer(&page, ("/meja/akun", "lingkup"), &fields).await;
    assert_eq!(again.status, 200, "the same form again is done once: {again:?}");
    assert!(again.text.contains(&code), "a double click shows the same card: {again:?}");

    let mut witness = Browser::new(&world.officer);
    let fields = [("akun", "saksi-01"), ("kode", code.as_str()), ("baru", PASSWORD), ("ulang", PASSWORD)];
    let reply = witness.fill("/meja/masuk", ("/meja/masuk", "sandi"), &fields).await;
    assert_eq!(reply.status, 303, "{reply:?}");
    assert_eq!(witness.get("/meja/").await.status, 200);

    let one = "/meja/akun/saksi-01";
    let ended = admin.fill(one, (one, "akhiri"), &[]).await;
    assert_eq!(ended.header("location"), "/meja/akun/saksi-01?pesan=sesi-diakhiri");
    assert_eq!(witness.get("/meja/").await.header("location"), "/meja/masuk");
    assert!(
        admin.get("/meja/akun/saksi-01?pesan=sesi-diakhiri").await.text.contains("sesi akun itu diakhiri")
    );

    let change = [("peran", "auditor"), ("lingkup", "3175"), ("aktif", "false")];
    assert_eq!(admin.fill(one, (one, "ubah"), &change).await.status, 303);
    assert!(admin.get(one).await.text.contains(">JAKARTA TIMUR<"));
    assert_eq!(admin.fill(one, (one, "ubah"), &[("aktif", "true")]).await.status, 303);
    let reset = admin.fill(one, (one, "atur-ulang"), &[]).await;
    assert_ne!(between(&reset.text, "<p class=\"secret\"><code>", "<"), code);
    let unknown = admin.get("/meja/akun/tiada").await;
    assert_eq!(unknown.status, 404);
}

#[tokio::test]
async fn sign_in_by_code_can_be_retried_after_a_lost_response() {
    let world = World::new().await;
    let mut admin = signed_in(&world, "admin").await;
    let account = [("akun", "saksi-02"), ("peran", "auditor"), ("lingkup", "31")];
    let made = admin.fill("/meja/akun", ("/meja/akun", "lingkup"), &account).await;
    let code = between(&made.text, "<p class=\"secret\"><code>", "<").to_owned();

    let mut witness = Browser::new(&world.officer);
    let sign_in = ("/meja/masuk", "sandi");
    let fields = [("akun", "saksi-02"), ("kode", code.as_str()), ("baru", PASSWORD), ("ulang", PASSWORD)];
    world.node.lose_responses(SubmitError::DiskFull);
    let lost = witness.fill("/meja/masuk", sign_in, &fields).await;
    assert_eq!(lost.status, 507, "{lost:?}");
    *world.node.submit_fault.lock().unwrap() = None;
    let slip = witness
        .answer(&lost, sign_in, &[fields[0], ("kode", "0000-0000-0000-0000"), fields[2], fields[3]])
        .await;
    assert_eq!(slip.status, 401, "{slip:?}");
    let elsewhere = Browser::new(&world.officer).fill("/meja/masuk", sign_in, &fields).await;
    assert_eq!(elsewhere.status, 401, "the code is used: {elsewhere:?}");
    let with_stray_space = [fields[0], fields[1], fields[2], fields[3], ("sandi", " ")];
    assert_eq!(witness.answer(&slip, sign_in, &with_stray_space).await.status, 303);
}

#[tokio::test]
async fn first_sign_in_spends_the_code_only_with_a_new_password() {
    let world = World::new().await;
    let (_, code) = crate::sessions::new_account(&world, "certifier", "31").await;
    let (mut browser, page) =
        (Browser::new(&world.officer), "/meja/masuk?ke=%2Fmeja%2Fsahkan%3Fwilayah%3D31");
    let misplaced = [("akun", "baru"), ("kode", code.as_str()), ("sandi", PASSWORD)];
    let kept = browser.fill(page, (page, "sandi"), &misplaced).await;
    assert!(kept.text.contains(&code) && kept.text.contains("isi Sandi baru, bukan Kata sandi"), "{kept:?}");
    // Other people's failures block the address.
    for number in 0..api_contract::limits::AddressLimits::default().failures {
        let wrong = serde_json::json!({"username": format!("lain-{number}"), "code": "0000-0000-0000-0000"});
        crate::world::call(&world.officer, "POST", "/api/v1/session", &[], Some(&wrong)).await;
    }
    let empty = browser.fill(page, (page, "sandi"), &[("akun", "baru")]).await;
    assert!(empty.status == 400 && empty.text.contains("Isi nama akun dan kata sandi"), "{empty:?}");
    for (new, repeated, status) in
        [("", "", 400), ("pendek", "pendek", 400), (PASSWORD, "lain", 400), (PASSWORD, PASSWORD, 303)]
    {
        let fields = [("akun", "Baru"), ("kode", code.as_str()), ("baru", new), ("ulang", repeated)];
        let reply = browser.fill(page, (page, "sandi"), &fields).await;
        assert!(reply.status == status && !reply.text.contains(PASSWORD), "{reply:?}");
        assert!(status == 400 || reply.header("location") == "/meja/masuk?pesan=sandi-diganti", "{reply:?}");
    }
    world.node.clock_ms.fetch_add(11 * 60_000, Ordering::Relaxed);
    let reply = browser.fill(page, (page, "sandi"), &[("akun", "baru"), ("sandi", PASSWORD)]).await;
    assert_eq!(reply.header("location"), "/meja/sahkan?wilayah=31", "{reply:?}");
    assert!(browser.get("/meja/").await.text.contains(">Sandi</a>"));
    world.node.clock_ms.fetch_add(7 * 24 * 3_600_000, Ordering::Relaxed);
    assert_eq!(browser.get("/meja/").await.header("location"), "/meja/masuk");
    let fields = [("akun", "baru"), ("sandi", PASSWORD)];
    let reply =
        browser.fill("/meja/masuk?ke=//contoh.example/meja/", ("/meja/masuk", "sandi"), &fields).await;
    assert_eq!(reply.header("location"), "/meja/", "{reply:?}");
}

#[tokio::test]
async fn first_page_shows_the_readiness_check_to_the_super_admin_only() {
    let world = World::new().await;
    let page = signed_in(&world, "admin").await.get("/meja/").await.text;
    assert!(page.contains("Belum siap.") && page.contains("2 dari 2 petugas belum masuk"), "{page}");
    assert!(!signed_in(&world, "pemantau").await.get("/meja/").await.text.contains("Kesiapan"));
}

#[tokio::test]
async fn passwords_are_not_trimmed() {
    let world = World::new().await;
    let (profile, spaced) = ("/meja/profil", " kata sandi dengan spasi ");
    let mut browser = signed_in(&world, "pembaca").await;
    browser.fill(profile, (profile, "\"sandi\""), &[("lama", PASSWORD), ("baru", spaced)]).await;
    assert_eq!(browser.sign_in("pembaca", spaced.trim()).await.status, 401);
    assert_eq!(browser.sign_in(" pembaca ", spaced).await.status, 303);
    let changed =
        browser.fill(profile, (profile, "\"sandi\""), &[("lama", spaced), ("baru", PASSWORD)]).await;
    assert_eq!(changed.header("location"), "/meja/masuk?pesan=sandi-diganti", "{changed:?}");
}

#[tokio::test]
async fn profile_page_changes_password_and_offers_totp() {
    let world = World::new().await;
    let mut browser = signed_in(&world, "pembaca").await;
    let profile = "/meja/profil";
    assert!(browser.get(profile).await.text.contains("<dd>DKI JAKARTA</dd>"), "the scope has its name");
    let short = [("lama", PASSWORD), ("baru", "pendek")];
    let refused = browser.fill(profile, (profile, "\"sandi\""), &short).await;
    assert_eq!(refused.status, 400);
    assert!(refused.text.contains("12 huruf") && refused.text.contains("role=\"alert\""), "{refused:?}");
    let right = [("lama", PASSWORD), ("baru", "kata sandi yang baru sekali")];
    let done = browser.fill(profile, (profile, "\"sandi\""), &right).await;
    assert_eq!(done.header("location"), "/meja/masuk?pesan=sandi-diganti", "{done:?}");
    assert_eq!(browser.sign_in("pembaca", "kata sandi yang baru sekali").await.status, 303);

    let offer = browser.fill(profile, (profile, "totp-tawar"), &[]).await;
    assert!(offer.text.contains("<svg class=\"square\"") && offer.text.contains("rahasia"), "{offer:?}");
    let wrong = browser.answer(&offer, (profile, "totp-pasang"), &[("totp", "000000")]).await;
    assert_eq!(wrong.status, 403, "a code must fit");
}

fn part(name: &str, file: Option<&str>, content: &str) -> String {
    let file = file.map_or_else(String::new, |file| format!("; filename=\"{file}\""));
    format!("--batas\r\ncontent-disposition: form-data; name=\"{name}\"{file}\r\n\r\n{content}\r\n")
}

/// The multipart body that the page's upload form sends for a file.
fn filled(page: &Reply, kind: &str, content: &str) -> Vec<u8> {
    let hidden = Browser::hidden(&page.text, "/meja/unggah", "berkas");
    let mut body: String = hidden.iter().map(|(name, value)| part(name, None, value)).collect();
    body.push_str(&part("jenis", None, kind));
    body.push_str(&part("berkas", Some("data.csv"), content));
    body.push_str("--batas--\r\n");
    body.into_bytes()
}

async fn sent(browser: &mut Browser<'_>, body: Vec<u8>) -> Reply {
    browser.request("POST", "/meja/unggah", "multipart/form-data; boundary=batas", body).await
}

pub(super) async fn uploaded(browser: &mut Browser<'_>, kind: &str, content: &str) -> Reply {
    let page = browser.get("/meja/perawatan").await;
    sent(browser, filled(&page, kind, content)).await
}

#[tokio::test]
async fn account_upload_with_an_unknown_place_stores_nothing() {
    let world = World::new().await;
    let mut admin = signed_in(&world, "admin").await;
    let list = "username,role,scope\nkpps-1,officer,3175091001087\nkpps-2,officer,3175091001044\n";
    let reply = uploaded(&mut admin, "akun", list).await;
    assert!(
        reply.status == 400 && reply.text.contains("Baris 3: tidak ada wilayah atau TPS 3175091001044"),
        "{reply:?}"
    );
    assert_eq!(admin.get("/meja/akun/kpps-1").await.status, 404);
}

#[tokio::test]
async fn retried_account_upload_shows_same_valid_codes() {
    let world = World::new().await;
    let mut admin = signed_in(&world, "admin").await;
    let list = "username,role,scope\nkpps-1,officer,3175091001087\nkpps-2,officer,3175091001100\n";
    let page = admin.get("/meja/perawatan").await;
    world.node.lose_responses(SubmitError::DiskFull);
    let unknown = sent(&mut admin, filled(&page, "akun", list)).await;
    assert_eq!(unknown.status, 507, "{unknown:?}");
    *world.node.submit_fault.lock().unwrap() = None;
    let body = filled(&unknown, "akun", list);
    let (first, again) = (sent(&mut admin, body.clone()).await, sent(&mut admin, body).await);
    let codes = |reply: &Reply| between(&reply.text, "<tbody>", "</tbody>").to_owned();
    assert_eq!(codes(&first), codes(&again));
    let code = |username: &str| {
        let row = between(&codes(&again), username, "</tr>").to_owned();
        row.split("<td>").last().unwrap().split('<').next().unwrap().to_owned()
    };
    let second = code("kpps-2");
    assert_ne!(code("kpps-1"), second);
    let fields = [("akun", "kpps-2"), ("kode", second.as_str()), ("baru", PASSWORD), ("ulang", PASSWORD)];
    let reply = Browser::new(&world.officer).fill("/meja/masuk", ("/meja/masuk", "sandi"), &fields).await;
    assert!(reply.status == 403 && reply.text.contains("untuk aplikasi entri"), "{reply:?}");
    let card = serde_json::json!({"username": "kpps-2", "code": second});
    let reply =
        crate::world::call(&world.officer, "POST", "/api/v1/session?app=entry", &[], Some(&card)).await;
    assert_eq!(reply.status, 201, "{reply:?}");
}

#[tokio::test]
async fn contest_upload_is_checked_whole_and_warns_of_an_unknown_kind() {
    let world = World::new().await;
    let mut admin = signed_in(&world, "admin").await;
    let contest = |id: &str, kind: &str, region: &str, order: u32| {
        let options = serde_json::json!([{"id": "a", "name": "Ani", "order": 1}, {"id": "b", "name": "Budi", "order": order}]);
        serde_json::json!({"id": id, "name": "Uji", "kind": kind, "regions": [region], "options": options})
    };
    let file = |last| serde_json::json!([contest("pdpd-31", "PDPD", "31", 2), last]).to_string();
    for last in
        [contest("lain", "pdpd", "77", 2), contest("ppwp", "ppwp", "0", 2), contest("lain", "pdpd", "31", 1)]
    {
        assert_eq!(uploaded(&mut admin, "pemilihan", &file(last)).await.status, 400);
        assert_eq!(world.get("/api/v1/contests/pdpd-31").await.status, 404);
    }
    let loaded = uploaded(&mut admin, "pemilihan", &file(contest("lain", "dpd", "31", 2))).await;
    assert!(loaded.text.contains("tidak ikut jumlah pemilihan mana pun"), "{loaded:?}");
    assert_eq!(world.get("/api/v1/contests/pdpd-31").await.body["election"], "pdpd");
}

#[tokio::test]
async fn register_upload_beyond_the_scope_loads_nothing() {
    let world = World::new().await;
    world.add_account("daerah", "super_admin", "31").await;
    world.define("regions", &serde_json::json!({"regions": [{"code": "33", "name": "JATENG"}]})).await;
    let mut admin = signed_in(&world, "daerah").await;
    // The region is in the scope and has its own command. The station's village is not in the scope.
    let above = ["3301", "330101", "3301012001"].map(|code| serde_json::json!({"code": code, "name": "X"}));
    world.define("regions", &serde_json::json!({"regions": above})).await;
    let refused = uploaded(&mut admin, "wilayah", "kode,nama,tps_maks\n3199,BARU,\n3301012001,X,1\n").await;
    assert_eq!(refused.status, 403, "{refused:?}");
    assert_eq!(world.get("/api/v1/regions/3199").await.status, 404);
}

#[tokio::test]
async fn master_data_file_with_a_bad_row_loads_nothing() {
    let world = World::new().await;
    let mut admin = signed_in(&world, "admin").await;
    let loaded = uploaded(&mut admin, "wilayah", "code,name\n33,JAWA TENGAH\n34,DI YOGYAKARTA\n").await;
    assert_eq!(loaded.status, 200, "{loaded:?}");
    assert!(admin.get("/meja/perawatan").await.text.contains("DI YOGYAKARTA"));
    let broken = uploaded(&mut admin, "wilayah", "code,name\n35,JAWA TIMUR\n36,\n").await;
    assert_eq!(broken.status, 400);
    assert!(broken.text.contains("Baris 3"), "{broken:?}");
    assert!(!admin.get("/meja/perawatan").await.text.contains("JAWA TIMUR"), "nothing of it was loaded");
    let by_names =
        uploaded(&mut admin, "tps", "Kecamatan,Kelurahan,TPS,Pemilih\nCiracas,Cibubur,1,250\n").await;
    assert!(
        by_names.status == 400 && by_names.text.contains("dibaca di halaman Muat pemilihan"),
        "{by_names:?}"
    );
    let codes = uploaded(&mut admin, "akun", "username,role,scope\nkpps-1,officer,3175091001087\n").await;
    assert!(codes.text.contains("kpps-1") && codes.text.contains("Kode aktivasi"), "{codes:?}");
    let again = uploaded(&mut admin, "akun", "username,role,scope\nkpps-1,officer,3175091001087\n").await;
    assert!(again.text.contains("tetap memakai yang dimilikinya"), "{again:?}");
    let mut auditor = signed_in(&world, "pemantau").await;
    let page = auditor.get("/meja/profil").await;
    let csrf = between(&page.text, "name=\"csrf\" value=\"", "\"").to_owned();
    let body = format!(
        "{}{}{}{}--batas--\r\n",
        part("csrf", None, &csrf),
        part("kunci", None, &uuid::Uuid::new_v4().to_string()),
        part("jenis", None, "wilayah"),
        part("berkas", Some("a.csv"), "code,name\n35,JAWA TIMUR\n")
    );
    let refused = sent(&mut auditor, body.into_bytes()).await;
    assert_eq!(refused.status, 403, "{refused:?}");
}

#[tokio::test]
async fn reports_download_as_csv_xlsx_and_pdf() {
    let world = World::new().await;
    let mut auditor = signed_in(&world, "pemantau").await;
    for path in [
        "/meja/rekap?pemilihan=ppwp",
        "/meja/formulir?pemilihan=ppwp",
        "/meja/akun?nama=p",
        "/meja/sesi?a=b",
        "/meja/catatan?akun=pemantau",
    ] {
        let csv = auditor.get(&format!("{path}&berkas=csv")).await;
        assert_eq!(csv.status, 200, "{path}: {csv:?}");
        assert!(csv.header("content-type").starts_with("text/csv"), "{path}");
        assert!(csv.header("content-disposition").starts_with("attachment; filename="), "{path}");
        assert!(csv.text.lines().count() > 1, "{path}: {}", csv.text);
        assert_eq!(auditor.get(&format!("{path}&berkas=doc")).await.status, 400, "{path}");
        for (kind, start) in [("xlsx", &b"PK"[..]), ("pdf", b"%PDF")] {
            let cookie = format!("__Host-rakit={}", auditor.cookies["__Host-rakit"]);
            let path = format!("{path}&berkas={kind}");
            let (status, _, bytes) = download(&world.officer, &path, &[("cookie", &cookie)]).await;
            assert!(status == 200 && bytes.starts_with(start), "{path}: {status}");
        }
    }
    let text = auditor.get("/meja/rekap?pemilihan=ppwp&berkas=csv").await.text;
    assert!(text.contains("31 DKI JAKARTA") && text.contains("Jumlah"), "{text}");
}

#[tokio::test]
async fn admin_can_start_maintenance_tasks() {
    let world = World::new().await;
    let mut admin = signed_in(&world, "admin").await;
    let page = "/meja/perawatan";
    for mark in ["halaman", "virus"] {
        let begun = admin.fill(page, (page, &format!("value=\"{mark}\"")), &[]).await;
        assert_eq!(begun.header("location"), "/meja/perawatan?pesan=dimulai", "{begun:?}");
    }
    let unknown = raw(&world.officer, "POST", page, &[], Vec::new()).await;
    assert_eq!(unknown.header("location"), "/meja/masuk");
}

#[tokio::test]
async fn account_csv_holds_all_pages_of_the_list() {
    let world = World::new().await;
    let digest = "00".repeat(32);
    let account = |number: u32| serde_json::json!({"username": format!("massal-{number:05}"), "role": "officer", "scope": "31", "code_digest": digest});
    for first in [0, 2_000] {
        let accounts: Vec<_> = (first..first + 2_000).map(account).collect();
        world.define("accounts", &serde_json::json!({"accounts": accounts})).await;
    }
    let mut auditor = signed_in(&world, "pemantau").await;
    let text = auditor.get("/meja/akun?nama=massal&berkas=csv").await.text;
    assert_eq!(text.lines().count(), 4_001, "a heading and every account");
    assert!(text.contains("massal-03999") && !text.contains("Dipotong"));
    let page = auditor.get("/meja/akun?nama=massal").await.text;
    assert!(
        page.contains("massal-00099") && !page.contains("massal-00100") && page.contains("Lanjutkan daftar")
    );
}

#[tokio::test]
async fn invalid_query_or_failed_read_shows_an_error() {
    let world = World::new().await;
    let mut auditor = signed_in(&world, "pemantau").await;
    for path in [
        "/meja/catatan?dari=kemarin",
        "/meja/catatan?sampai=-1",
        "/meja/transaksi?indeks=x",
        "/meja/formulir?aturan=7",
    ] {
        let reply = auditor.get(path).await;
        assert_eq!(reply.status, 400, "{path}: {reply:?}");
        assert!(reply.text.contains("class=\"banner late\""), "{path}");
    }
    let none = auditor.get(&format!("/meja/lampiran/{}", "0".repeat(64))).await;
    assert_eq!(none.status, 404);
    // A failed read must not be shown as an empty result.
    *world.node.read_fault.lock().unwrap() = Some(api_reads::ports::ReadError::NoLeader);
    // The back office retries for several seconds before it fails, so use virtual time.
    tokio::time::pause();
    assert_eq!(auditor.get("/meja/").await.status, 503);
}

#[tokio::test]
async fn account_is_found_by_its_name_station_or_village() {
    let world = World::new().await;
    world.read_names().await;
    world.add_account("kpps-hilang", "officer", crate::world::STATION).await;
    let mut admin = signed_in(&world, "admin").await;
    for text in ["KPPS-Hil", "kpps-hilang%20", crate::world::STATION, "cibubur", "3175"] {
        let page = admin.get(&format!("/meja/akun?nama={text}")).await.text;
        assert!(
            page.contains("/meja/akun/kpps-hilang") && !page.contains("/meja/akun/admin\""),
            "{text}: {page}"
        );
    }
    for text in ["malasari", "x", "tidak-ada"] {
        let page = admin.get(&format!("/meja/akun?nama={text}")).await;
        assert!(page.status == 200 && !page.text.contains("kpps-hilang"), "{text}: {page:?}");
    }
}

#[tokio::test]
async fn no_card_is_printed_that_cannot_work() {
    let world = World::new().await;
    let mut admin = signed_in(&world, "admin").await;
    for scope in ["3175091001444", "317599"] {
        let fields = [("akun", "baru"), ("peran", "officer"), ("lingkup", scope)];
        let refused = admin.fill("/meja/akun", ("/meja/akun", "Buat akun"), &fields).await;
        assert!(refused.status == 400 && refused.text.contains("dengan kode itu"), "{refused:?}");
    }
    let path = "/meja/akun/petugas";
    let old = admin.get(path).await;
    assert_eq!(
        admin.fill(path, (path, "\"ubah\""), &[("aktif", "false"), ("lingkup", "")]).await.status,
        303
    );
    assert!(!admin.get(path).await.text.contains("atur-ulang"));
    assert_eq!(admin.answer(&old, (path, "atur-ulang"), &[]).await.status, 400);
}
