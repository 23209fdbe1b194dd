//! The complaint page, which needs no account or scripts, and the back office pages that answer complaints.

use super::browser::Browser;
use super::signed_in;
use crate::world::{STATION, World, form, tally};

const PAGE: &str = "/lapor/3175091001087/ppwp";

#[tokio::test]
async fn complaint_form_works_without_scripts() {
    let world = World::reported().await;
    let mut browser = Browser::new(&world.officer);
    let page = browser.get(PAGE).await;
    assert!(page.text.contains("1. Paslon 1: tertulis 41") && page.text.contains(">99<"), "{}", page.text);
    assert!(!page.text.contains("<script") && page.text.contains("lang=\"id\""));
    assert!(page.header("content-security-policy").contains("form-action 'self'"));
    assert_eq!(page.header("cache-control"), "no-store");
    let fields =
        [("jenis", "wrong_number"), ("kotak", "/votes/100025"), ("angka", "91"), ("teks", "dua\r\nbaris")];
    let sent = browser.fill(PAGE, (PAGE, "jenis"), &fields).await;
    assert_eq!(sent.status, 303, "{sent:?}");
    for unproven in [format!("{PAGE}?nomor=1"), sent.header("location").replace("nomor=1", "nomor=999")] {
        assert!(!browser.get(&unproven).await.text.contains("tersimpan"), "{unproven}");
    }
    let page = browser.get(sent.header("location")).await;
    assert!(page.text.contains("Laporan nomor 1 tersimpan"));
    let reviewer = world.token("pembaca").await;
    let kept = world.by(&reviewer, "GET", "/api/v1/stations/3175091001087/complaints", &[], None).await;
    assert_eq!(kept.body["complaints"][0]["text"], "dua baris");
}

#[tokio::test]
async fn complaint_form_keeps_user_input_after_an_error() {
    let world = World::reported().await;
    let mut browser = Browser::new(&world.officer);
    let fields = [("jenis", "other"), ("kotak", ""), ("angka", "9<1"), ("teks", "<b>tebal</b>")];
    let refused = browser.fill(PAGE, (PAGE, "jenis"), &fields).await;
    assert_eq!(refused.status, 400, "{refused:?}");
    assert!(
        refused.text.contains("role=\"alert\"") && !refused.text.contains("<b>tebal"),
        "{}",
        refused.text
    );
    assert!(refused.text.contains("value=\"other\" selected") && refused.text.contains("tebal"));
    assert_eq!(browser.get("/lapor/3175091001087/tiada").await.status, 404);
    let empty = browser.get("/lapor/3175091001100/ppwp").await;
    assert!(
        empty.status == 200 && !empty.text.contains("<form"),
        "no form to complain about: {}",
        empty.text
    );
}

#[tokio::test]
async fn refusals_speak_to_a_reader_and_do_not_use_up_the_rate_limit() {
    let world = World::reported().await;
    let mut browser = Browser::new(&world.officer);
    let outdated = browser.get(PAGE).await;
    let mut correction = tally(&form());
    correction["reason"] = "salah ketik".into();
    assert_eq!(world.put(&world.token("petugas").await, STATION, 1, &correction).await.status, 200);
    let current = browser.get(PAGE).await;
    let long = "\u{201c}".repeat(170);
    let cases: [(_, &[_], _); 5] = [
        (&current, &[("jenis", "")], "Pilih jenis kesalahannya"),
        (&current, &[("jenis", "wrong_number")], "Pilih kotak yang angkanya salah"),
        (&current, &[("jenis", "other"), ("teks", &long)], "sedikitnya 4 huruf"),
        (
            &current,
            &[("jenis", "wrong_number"), ("kotak", "/votes/100025"), ("angka", "5000")],
            "paling besar",
        ),
        (&outdated, &[("jenis", "wrong_station")], "baru saja berubah"),
    ];
    for (page, fields, message) in cases {
        let refused = browser.answer(page, (PAGE, "jenis"), fields).await;
        assert!(refused.text.contains(message), "{message}: {}", refused.text);
    }
    for _ in 0..api_contract::limits::COMPLAINTS_PER_ADDRESS_MAX {
        let fields = [("jenis", "other"), ("teks", "disalin\u{200e} dari pesan")];
        assert_eq!(browser.fill(PAGE, (PAGE, "jenis"), &fields).await.status, 303);
    }
}

#[tokio::test]
async fn cross_site_complaint_is_403() {
    let world = World::reported().await;
    let mut browser = Browser::new(&world.officer);
    let page = browser.get(PAGE).await;
    assert_eq!(page.status, 200, "{page:?}");
    let fields = [("jenis", "wrong_station"), ("kotak", ""), ("angka", ""), ("teks", "")];
    let submit = async |browser: &mut Browser<'_>| browser.answer(&page, (PAGE, "jenis"), &fields).await;
    browser.headers = vec![("sec-fetch-site", "cross-site")];
    assert_eq!(submit(&mut browser).await.status, 403);
    browser.headers = vec![("sec-fetch-site", "same-origin")];
    let mut other = Browser::new(&world.officer);
    assert_eq!(submit(&mut other).await.status, 403, "another browser's proof");
    assert_eq!(submit(&mut browser).await.status, 303);
    // Submitted twice, stored once.
    assert!(submit(&mut browser).await.header("location").contains("?nomor=1&"));
}

#[tokio::test]
async fn reviewer_answers_complaint_from_the_queue() {
    let world = World::reported().await;
    let mut browser = Browser::new(&world.officer);
    let fields = [("jenis", "other"), ("kotak", ""), ("angka", ""), ("teks", "<i>miring</i>")];
    assert_eq!(browser.fill(PAGE, (PAGE, "jenis"), &fields).await.status, 303);
    let mut reviewer = signed_in(&world, "pembaca").await;
    let list = reviewer.get("/meja/laporan").await;
    let one = "/meja/laporan/ppwp/3175091001087/1";
    assert!(list.text.contains(one) && !list.text.contains("<i>miring"), "{}", list.text);
    let filled = [("keputusan", "accepted"), ("alasan", "dikoreksi di\r\nrevisi 2")];
    let sent = reviewer.fill(one, (one, "keputusan"), &filled).await;
    let there = "/meja/laporan/ppwp/3175091001087/1?pesan=laporan-dijawab";
    assert_eq!((sent.status, sent.header("location")), (303, there), "{sent:?}");
    let page = reviewer.get(there).await;
    assert!(page.text.contains("dikoreksi di revisi 2") && !page.text.contains("name=\"keputusan\""));
    assert!(!reviewer.get("/meja/laporan").await.text.contains(one), "it does not wait any more");
    let mut auditor = signed_in(&world, "pemantau").await;
    assert!(auditor.get("/meja/formulir/ppwp/3175091001087").await.text.contains(one), "its form names it");
    assert_eq!(auditor.get(one).await.status, 200);
    assert_eq!(auditor.get("/meja/laporan/ppwp/3175091001087/2").await.status, 404);
}

#[tokio::test]
async fn reviewer_releases_and_withdraws_a_text() {
    let world = World::reported().await;
    let fields = [("jenis", "other"), ("teks", "rahasia-warga")];
    assert_eq!(Browser::new(&world.officer).fill(PAGE, (PAGE, "jenis"), &fields).await.status, 303);
    let mut reviewer = signed_in(&world, "pembaca").await;
    let one = "/meja/laporan/ppwp/3175091001087/1";
    assert!(reviewer.get(one).await.text.contains("rahasia-warga"));
    let is_public = async || world.get("/tps/3175091001087/ppwp").await.text.contains("rahasia-warga");
    assert_eq!(reviewer.fill(one, (&format!("{one}/tampilkan"), "kunci"), &[]).await.status, 303);
    assert!(is_public().await);
    let sent = reviewer.fill(one, (&format!("{one}/tarik"), "sebab"), &[("sebab", "memuat nama")]).await;
    let page = reviewer.get(sent.header("location")).await.text;
    assert!(page.contains("Sudah ditarik") && !page.contains("rahasia-warga"), "{page}");
    assert!(!is_public().await);
}
