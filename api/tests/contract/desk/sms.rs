//! Tests the SMS features of the back office: gateway status reports, officers' SMS codes, partly filled forms, and the
//! pages that a gateway's account can open.

use std::sync::atomic::Ordering;

use serde_json::{Value, json};

use super::people::uploaded;
use super::{PAGES, signed_in};
use crate::world::{SMS_NUMBER, STATION, World};

fn rejection(second: u32, sender: &str, station: Option<&str>, text: &str) -> Value {
    json!({"at": format!("2024-02-14T08:30:{second:02}Z"), "sender": sender, "text": text, "cause": "sum",
           "answer": "DITOLAK. Jumlahnya berbeda.", "station": station})
}

/// The secrets shown on a page, in order.
fn secrets(page: &str) -> Vec<&str> {
    page.split("<p class=\"secret\"><code>").skip(1).filter_map(|rest| rest.split('<').next()).collect()
}

#[tokio::test]
async fn sms_page_reports_that_sms_is_off() {
    let world = World::new().await;
    let mut admin = signed_in(&world, "admin").await;
    let page = admin.get("/meja/sms").await.text;
    assert!(page.contains("SMS belum aktif") && !page.contains("Penolakan"), "{page}");
    let account = [("akun", "kpps"), ("peran", "officer"), ("lingkup", STATION)];
    assert_eq!(secrets(&admin.fill("/meja/akun", ("/meja/akun", "lingkup"), &account).await.text).len(), 1);
}

#[tokio::test]
async fn sms_page_shows_gateway_status_and_rejected_messages() {
    let world = World::with_sms("0").await;
    let mut auditor = signed_in(&world, "pemantau").await;
    assert!(auditor.get("/meja/sms").await.text.contains("Belum ada gerbang yang melapor"));
    let rejections =
        [rejection(1, "+62812111", Some(STATION), "202 38"), rejection(2, "+62857222", None, "<b>halo</b>")];
    let report = json!({"received": 1_234, "accepted": 1_200, "rejected": 21, "unknown": 3, "dropped": 1,
        "answered": 9, "waiting": 7, "waiting_s": 1, "incomplete": 2, "answers_waiting": 5, "answers_waiting_s": 0,
        "rejections": rejections});
    let gateway = world.token("gerbang").await;
    assert_eq!(world.by(&gateway, "PUT", "/api/v1/sms/gateway", &[], Some(&report)).await.status, 204);
    let page = auditor.get("/meja/sms").await.text;
    let counts =
        ["1.234", "1.200", "21", "4", "9", "5"].map(|count| format!("<td class=\"count\">{count}</td>"));
    for part in [&counts.concat(), SMS_NUMBER, "berjalan", "Jumlahnya berbeda", "15.30"] {
        assert!(page.contains(part), "{part}: {page}");
    }
    assert!(!page.contains("<b>") && page.find("halo") < page.find("202 38"), "{page}");
    for (query, shown) in
        [("pengirim=0857-222", [false, true]), ("tps=31.75", [true, false]), ("tps=32", [false; 2])]
    {
        let page = auditor.get(&format!("/meja/sms?{query}")).await.text;
        assert_eq!(["202 38", "halo"].map(|text| page.contains(text)), shown, "{query}");
    }
    world.node.clock_ms.fetch_add(180_000, Ordering::Relaxed);
    let page = auditor.get("/meja/sms").await.text;
    assert!(
        page.contains("Gerbang gerbang tidak melapor sejak 3 menit") && !page.contains("berjalan"),
        "{page}"
    );
}

#[tokio::test]
async fn sms_code_issued_in_back_office_authorises_a_submission() {
    let world = World::with_sms("0").await;
    let (mut admin, gateway) = (signed_in(&world, "admin").await, world.token("gerbang").await);
    let send = async |code: &str| {
        let body = json!({"parts": [format!("{code} 202 38 7 6 253")]});
        world.by(&gateway, "POST", "/api/v1/sms", &[], Some(&body)).await.body["outcome"].clone()
    };
    let account = [("akun", "kpps"), ("peran", "officer"), ("lingkup", STATION)];
    let made = admin.fill("/meja/akun", ("/meja/akun", "lingkup"), &account).await.text;
    assert_eq!(send(secrets(&made)[1]).await, "accepted");
    let reset = admin.fill("/meja/akun/kpps", ("/meja/akun/kpps", "atur-ulang"), &[]).await.text;
    assert_eq!([send(secrets(&made)[1]).await, send(secrets(&reset)[1]).await], ["rejected", "accepted"]);
    let list = format!("username,role,scope\nkpps-2,officer,{STATION}\n");
    let loaded = uploaded(&mut admin, "akun", &list).await.text;
    assert_eq!(send(loaded.rsplit("<td>").next().unwrap().split('<').next().unwrap()).await, "accepted");
    let pages = [
        admin.get(&format!("/meja/formulir/ppwp/{STATION}")).await,
        world.get(&format!("/tps/{STATION}")).await,
    ];
    assert!(pages.iter().all(|page| page.text.contains("baru terisi sebagian")), "{pages:?}");
    let account = [("akun", "saksi"), ("peran", "auditor"), ("lingkup", "31")];
    assert_eq!(secrets(&admin.fill("/meja/akun", ("/meja/akun", "lingkup"), &account).await.text).len(), 1);
}

#[tokio::test]
async fn gateway_account_can_access_only_home_and_profile_pages() {
    let world = World::with_sms("0").await;
    let mut gateway = signed_in(&world, "gerbang").await;
    for (path, _) in PAGES {
        let expected = if ["/meja/", "/meja/profil"].contains(&path) { 200 } else { 403 };
        assert_eq!(gateway.get(path).await.status, expected, "{path}");
    }
    let home = gateway.get("/meja/").await.text;
    assert!(home.contains("hanya untuk gerbang SMS") && !home.contains("/meja/formulir"), "{home}");
}
