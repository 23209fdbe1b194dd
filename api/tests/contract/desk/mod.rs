//! Tests of the back office, whose pages are built on the API routes. The test browser keeps cookies and runs no
//! scripts.

mod audit;
mod browser;
mod complaints;
mod corrections;
mod offers;
mod people;
mod resends;
mod sms;
mod stale;
mod withdrawal;
mod work;

use browser::Browser;

use super::world::{PASSWORD, STATION, World};

/// Pages and the roles that may open them.
const PAGES: [(&str, &[&str]); 15] = [
    ("/meja/", &[]),
    ("/meja/formulir", &[]),
    ("/meja/formulir?pemilihan=ppwp&wilayah=31&keadaan=reported&bertanda=ya&aturan=r14", &[]),
    ("/meja/formulir/ppwp/3175091001087", &[]),
    ("/meja/formulir/ppwp/3175091001087/baca", &[]),
    ("/meja/sahkan", &[]),
    ("/meja/laporan", &[]),
    ("/meja/rekap", &[]),
    ("/meja/rekap?pemilihan=ppwp&wilayah=3175091001", &[]),
    ("/meja/transaksi?indeks=3", &[]),
    ("/meja/profil", &[]),
    ("/meja/akun", &["admin", "pemantau"]),
    ("/meja/sesi", &["admin", "pemantau"]),
    ("/meja/sms", &["admin", "pemantau"]),
    ("/meja/catatan", &["admin", "pemantau"]),
];

async fn signed_in<'w>(world: &'w World, username: &str) -> Browser<'w> {
    let mut browser = Browser::new(&world.officer);
    let reply = browser.sign_in(username, PASSWORD).await;
    assert_eq!((reply.status, reply.header("location")), (303, "/meja/"), "{reply:?}");
    browser
}

#[tokio::test]
async fn anonymous_request_redirects_to_sign_in() {
    let world = World::new().await;
    let mut browser = Browser::new(&world.officer);
    for (path, _) in PAGES {
        let reply = browser.get(path).await;
        assert!(
            reply.status == 303 && reply.header("location").starts_with("/meja/masuk"),
            "{path}: {reply:?}"
        );
    }
    let asked = browser.get("/meja/akun/kpps.1?a=b&c=d").await;
    let page = browser.get(asked.header("location")).await;
    assert!(
        page.text.contains("action=\"/meja/masuk?ke=%2Fmeja%2Fakun%2Fkpps.1%3Fa%3Db%26c%3Dd\""),
        "{page:?}"
    );
    let wrong = browser.sign_in("pembaca", "bukan kata sandinya").await;
    assert_eq!(wrong.status, 401);
    assert!(wrong.text.contains("tidak cocok") && !wrong.text.contains("bukan kata sandinya"), "{wrong:?}");
    assert!(!browser.cookies.contains_key("__Host-rakit"));
}

#[tokio::test]
async fn session_cookie_works_only_in_back_office() {
    let world = World::new().await;
    let mut browser = Browser::new(&world.officer);
    let reply = browser.sign_in("pembaca", PASSWORD).await;
    let lines: Vec<&str> =
        reply.headers.get_all("set-cookie").iter().map(|line| line.to_str().unwrap()).collect();
    let line = lines.iter().find(|line| line.starts_with("__Host-rakit=")).unwrap();
    for part in ["Path=/", "Secure", "HttpOnly", "SameSite=Strict"] {
        assert!(line.contains(part), "{line}");
    }
    assert!(!line.contains("Domain"), "{line}");
    assert_eq!(browser.get("/api/v1/me").await.status, 401, "the API does not look at cookies");
    let token = browser.cookies["__Host-rakit"].clone();
    for (path, _) in PAGES.iter().take(11) {
        let page = browser.get(path).await;
        assert!(!page.text.contains(&token), "no page holds the token: {path}");
    }
    // Signing out ends the session everywhere.
    assert_eq!(browser.fill("/meja/", ("/meja/keluar", "csrf"), &[]).await.header("location"), "/meja/masuk");
    assert_eq!(world.by(&token, "GET", "/api/v1/me", &[], None).await.status, 401);
}

#[tokio::test]
async fn pages_are_restricted_by_role() {
    let world = World::reported().await;
    for username in ["admin", "pengesah", "pembaca", "petugas", "pemantau"] {
        let mut browser = signed_in(&world, username).await;
        for (path, usernames) in PAGES {
            let reply = browser.get(path).await;
            let allowed = usernames.is_empty() || usernames.contains(&username);
            if username == "pembaca" && path.ends_with(STATION) {
                assert_eq!(reply.header("location"), format!("{path}/baca"), "a reviewer reads blind first");
                continue;
            }
            if !["admin", "pembaca"].contains(&username) && path.ends_with("/baca") {
                assert!(reply.header("location").ends_with("?pesan=terbaca"), "{username} cannot read");
                continue;
            }
            let expected = if allowed { 200 } else { 403 };
            assert_eq!(reply.status, expected, "{username} {path}: {}", reply.text);
            assert!(reply.header("content-security-policy").starts_with("default-src 'none'"), "{path}");
            assert!(reply.header("content-security-policy").contains("form-action 'self'"), "{path}");
            assert_eq!(
                (reply.header("cache-control"), reply.header("x-frame-options")),
                ("no-store", "DENY")
            );
            let scripts =
                [reply.text.contains("<script"), reply.header("content-security-policy").contains("script")];
            assert_eq!(scripts, [path.ends_with("/baca") || path.ends_with("/sahkan"); 2], "{path}");
            assert!(!reply.text.contains("style=\""), "{path}");
            assert!(reply.text.contains("lang=\"id\"") && reply.text.contains("<h1>"), "{path}");
        }
    }
    let mut admin = signed_in(&world, "admin").await;
    assert_eq!(admin.get("/meja/perawatan").await.status, 200);
    assert_eq!(admin.get("/meja/tiada").await.status, 404);
    assert_eq!(signed_in(&world, "petugas").await.get("/meja/perawatan").await.status, 403);
}

#[tokio::test]
async fn cross_site_post_changes_nothing() {
    let world = World::new().await;
    let mut browser = signed_in(&world, "admin").await;
    let page = browser.get("/meja/akun").await;
    let hidden = Browser::hidden(&page.text, "/meja/akun", "lingkup");
    let csrf = hidden.iter().find(|(name, _)| name == "csrf").unwrap().1.clone();
    let key = hidden.iter().find(|(name, _)| name == "kunci").unwrap().1.clone();
    let fields =
        |csrf: &'static str| [("csrf", csrf), ("akun", "baru"), ("peran", "officer"), ("lingkup", "31")];
    for csrf in ["", "x"] {
        assert_eq!(browser.post("/meja/akun", &fields(csrf)).await.status, 403);
    }
    let right = [
        ("csrf", csrf.as_str()),
        ("kunci", key.as_str()),
        ("akun", "baru"),
        ("peran", "officer"),
        ("lingkup", "31"),
    ];
    browser.headers = vec![("sec-fetch-site", "cross-site")];
    assert_eq!(browser.post("/meja/akun", &right).await.status, 403);
    browser.headers = vec![("origin", "https://jahat.example"), ("host", "rakit.example")];
    assert_eq!(browser.post("/meja/akun", &right).await.status, 403);
    browser.headers = vec![("origin", "https://rakit.example"), ("host", "rakit.example")];
    assert!(!browser.get("/meja/akun?nama=baru").await.text.contains(">baru<"), "nothing was changed");
    let made = browser.post("/meja/akun", &right).await;
    assert_eq!(made.status, 200, "{made:?}");
    // A form token from another session is refused.
    let mut other = signed_in(&world, "admin").await;
    assert_eq!(other.post("/meja/akun", &right).await.status, 403);
}
