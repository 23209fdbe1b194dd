//! No answer, log line, metric or debug bundle reveals a stored secret, whichever role asks.
//!
//! The routes come from the API's description, so a new route is tested without a change here.

use std::fs;
use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::{STANDARD_NO_PAD, URL_SAFE_NO_PAD};
use hmac::{Hmac, KeyInit as _, Mac as _};
use kit::country::{CONTEST, stations};
use kit::form;
use reqwest::{Method, RequestBuilder};
use serde_json::{Value, json};
use sha2::{Digest as _, Sha256};
use tests::client::{send, send_write};
use tests::cluster::Cluster;
use tests::files::text;
use tests::pictures::hex;
use tests::program::run;
use tokio::process::Command;
use uuid::Uuid;

const ROLES: [&str; 7] =
    ["super_admin", "admin", "certifier", "reviewer", "officer", "auditor", "sms_gateway"];
/// The officer whose secrets must not leak. The test searches for leaks while signed in as other accounts.
const VICTIM: &str = "korban";
const PASSWORD: &str = "kata-sandi-yang-rahasia";
const DESK_PAGES: &str =
    " formulir sahkan laporan rekap akun akun/korban akun/wali sesi sms catatan transaksi perawatan profil";
/// Routes that are not checked for leaks, because they either block or return the whole state by design.
const SKIPPED: [&str; 3] = ["/api/v1/events", "/api/v1/profile", "/api/v1/backup"];

/// The secrets to search for, as (name, text) pairs. A secret has one pair for each of its encodings.
#[derive(Default)]
struct Secrets(Vec<(String, String)>);

impl Secrets {
    fn text(&mut self, name: &str, text: &str) {
        self.0.push((name.to_owned(), text.to_owned()));
    }

    /// Adds each form in which a binary secret could be printed:
    /// - all bytes in base64;
    /// - the last 6 bytes in hexadecimal, as at the end of a UUID;
    /// - the last 12 bytes in both debug formats.
    fn bytes(&mut self, name: &str, bytes: &[u8]) {
        let end = &bytes[bytes.len() - 12..];
        let listed = format!("{end:?}");
        let escaped = end.escape_ascii().to_string().replace("\\x00", "\\0").replace("\\'", "'");
        let spellings =
            [hex(&end[6..]), STANDARD_NO_PAD.encode(bytes), URL_SAFE_NO_PAD.encode(bytes), escaped];
        for spelling in spellings.iter().map(String::as_str).chain([listed.trim_matches(['[', ']'])]) {
            self.text(name, spelling);
        }
    }

    fn check(&self, place: &str, text: &str) {
        for (name, spelling) in &self.0 {
            // The logs have many megabytes, and `str::find` is not optimised in a test program.
            let found = memchr::memmem::find(text.as_bytes(), spelling.as_bytes());
            let line = found.map(|at| text[..at].rsplit('\n').next().unwrap_or_default());
            assert!(line.is_none(), "{place} shows {name}, after: {:.400}", line.unwrap_or_default());
        }
    }
}

/// Signs in and returns the token.
async fn sign_in(cluster: &Cluster, secrets: &mut Secrets, body: Value) -> String {
    let request = cluster.http().post(format!("{}/api/v1/session", cluster.nodes()[1].officer));
    let token = send_write(request.json(&body)).await.expect_status(201).json()["token"].take();
    let token = token.as_str().unwrap();
    secrets.text("a token", token);
    secrets.bytes("a session's id", &Sha256::digest(URL_SAFE_NO_PAD.decode(token).unwrap())[..16]);
    token.to_owned()
}

fn request(cluster: &Cluster, method: Method, url: &str, token: &str) -> RequestBuilder {
    let request = cluster.http().request(method, url).header("idempotency-key", Uuid::new_v4().to_string());
    request
        .bearer_auth(token)
        .header("cookie", format!("__Host-rakit={token}"))
        .timeout(Duration::from_mins(1))
}

/// Creates the officer `VICTIM`, who signs in by code, reports a form and fetches the SMS secret. Records the secrets.
async fn add_victim(cluster: &Cluster, secrets: &mut Secrets) {
    let sheet = tests::sms::officer(cluster, VICTIM, &stations()[0]).await;
    secrets.text("a one-time code", &sheet.code);
    secrets.text("a printed SMS code", &sheet.sms_code[7..15]);
    secrets.bytes("a code's digest", &Sha256::digest(format!("{VICTIM}\0{}", sheet.code.replace('-', ""))));
    let token = sign_in(cluster, secrets, json!({"username": VICTIM, "code": sheet.code})).await;
    let call = |method, path: &str| {
        request(cluster, method, &format!("{}{path}", cluster.nodes()[1].officer), &token)
    };
    let report = call(Method::PUT, &format!("/api/v1/tallies/{CONTEST}/{}", stations()[0]))
        .header("if-none-match", "*");
    send_write(report.json(&form::body(&form::of_votes([3, 2, 1], 0)))).await.expect_status(201);
    let own = send(call(Method::GET, "/api/v1/me/sms")).await.unwrap().json()["key"].take();
    secrets.text("the app's SMS secret", own["secret"].as_str().unwrap());

    // No route returns the SMS key, so search the Raft log for it. There the key follows its command's tag byte (32).
    // Treat the bytes after each such byte as a candidate key. The right key derives the entry app's SMS secret.
    let numbers =
        [own["account"].as_u64().unwrap(), 0, own["expires_day"].as_u64().unwrap()].map(u64::to_be_bytes);
    let gives_secret = |key: &&[u8]| {
        let mac = Hmac::<Sha256>::new_from_slice(key).unwrap().chain_update(b"rakit sms secret 1");
        hex(&mac.chain_update(numbers.as_flattened()).finalize().into_bytes()) == own["secret"]
    };
    let log = fs::read(cluster.nodes()[1].dir.join("data/segments/log-0000000001")).unwrap();
    let key = log.windows(33).filter(|bytes| bytes[0] == 32).map(|bytes| &bytes[1..]).find(gives_secret);
    secrets.bytes("an SMS key", key.expect("the key in the log"));
}

/// Gives the account `wali` a second factor.
async fn add_second_factor(cluster: &Cluster, secrets: &mut Secrets) {
    let token = sign_in(cluster, secrets, json!({"username": "wali", "password": PASSWORD})).await;
    let call =
        |method| request(cluster, method, &format!("{}/api/v1/me/totp", cluster.nodes()[1].officer), &token);
    let offer = send_write(call(Method::POST).json(&json!({}))).await.json();
    let text = offer["secret"].as_str().unwrap();
    let values = text.bytes().map(|letter| if letter.is_ascii_digit() { letter - 24 } else { letter - b'A' });
    let bits: Vec<u8> = values.flat_map(|value| (0..5).rev().map(move |bit| value >> bit & 1)).collect();
    let bytes: Vec<u8> =
        bits.chunks_exact(8).map(|bits| bits.iter().fold(0, |byte, bit| byte << 1 | bit)).collect();
    let step = std::time::UNIX_EPOCH.elapsed().unwrap().as_secs() / 30;
    let mac = Hmac::<sha1::Sha1>::new_from_slice(&bytes).unwrap().chain_update(step.to_be_bytes());
    let mac = mac.finalize().into_bytes();
    let code = u32::from_be_bytes(mac[usize::from(mac[19] & 15)..][..4].try_into().unwrap()) & 0x7fff_ffff;
    let body = json!({"secret": text, "totp": format!("{:06}", code % 1_000_000)});
    let enabled = send_write(call(Method::PUT).json(&body)).await;
    assert!(enabled.status < 300, "{enabled:?}");
    secrets.text("a second factor", text);
    secrets.bytes("a second factor", &bytes);
}

/// Lists every operation in the API description, with the listeners that serve it. Read operations come first, and
/// sign-out comes last.
fn calls(description: &Value) -> Vec<(Method, String, Vec<String>)> {
    let (station, key, hash) = (stations().remove(0), Uuid::nil().to_string(), "0".repeat(64));
    let values =
        [("name", VICTIM), ("contest", CONTEST), ("station", &station), ("place", &station), ("region", "0")];
    let values = values.into_iter().chain([
        ("key", &*key),
        ("sha256", &hash),
        ("file", "0.csv"),
        ("number", "1"),
        ("id", "1"),
        ("import", "0123456789abcdef"),
        ("revision", "latest"),
        ("witness", "x"),
        ("path", "0/000"),
    ]);
    let mut calls = Vec::new();
    for (path, methods) in description["paths"].as_object().unwrap() {
        let path = values
            .clone()
            .fold(path.clone(), |path, (name, value)| path.replace(&format!("{{{name}}}"), value));
        assert!(!path.contains('{'), "{path} needs a value");
        for (method, call) in methods.as_object().unwrap() {
            let listeners = call["x-access"].as_object().unwrap().keys().cloned().collect();
            calls.push((method.to_uppercase().parse().unwrap(), path.clone(), listeners));
        }
    }
    calls.retain(|(_, path, _)| !SKIPPED.iter().any(|skipped| path.starts_with(skipped)));
    let desk = DESK_PAGES.split(' ').map(|page| format!("/meja/{page}"));
    calls.extend(desk.map(|path| (Method::GET, path, vec!["officer".to_owned()])));
    calls.push((Method::GET, "/".to_owned(), ["public", "ops"].map(str::to_owned).into()));
    calls.sort_by_key(|(method, path, _): &(Method, String, _)| {
        (method != Method::GET, path == "/api/v1/session")
    });
    calls
}

/// Checks a call's answer for secrets. If the answer is a list, also fetches it page by page with `limit=1`. Returns
/// the number of 2xx answers.
async fn search(cluster: &Cluster, secrets: &Secrets, method: &Method, url: &str, token: &str) -> usize {
    let (mut query, mut successes) = (String::new(), 0);
    for page in 0..12 {
        let call = request(cluster, method.clone(), &format!("{url}{query}"), token);
        let answer = send(if method == Method::GET { call } else { call.json(&json!({})) }).await.unwrap();
        secrets.check(&format!("{method} {url}{query}"), &format!("{:?}\n{}", answer.headers, answer.text));
        successes += usize::from(answer.status < 300);
        query =
            match serde_json::from_str::<Value>(&answer.text).ok().and_then(|body| body.get("next").cloned())
            {
                Some(_) if page == 0 => "?limit=1".to_owned(),
                Some(Value::String(next)) => format!("?limit=1&next={next}"),
                _ => break,
            };
    }
    successes
}

#[tokio::test]
async fn secrets_never_appear_in_responses_or_diagnostics() {
    let mut environment = tests::sms::environment();
    environment.push(("RAKIT_TELEMETRY_FILTER".to_owned(), "trace,openraft=trace".to_owned()));
    let cluster = Cluster::with_country(2, environment).await;
    let account =
        |name: &str, role: &str| json!({"username": name, "password": PASSWORD, "role": role, "scope": "0"});
    let callers = ROLES.map(|role| account(&format!("a.{role}"), role));
    let accounts = json!({"accounts": ([&callers[..], &[account("wali", "reviewer")]].concat())});
    cluster.admin(0).await.post("/api/v1/master/accounts", &accounts).await.expect_status(200);
    let mut secrets = Secrets::default();
    secrets.text("a password", PASSWORD);
    secrets.text("a password's hash", "$argon2id$v=");
    add_victim(&cluster, &mut secrets).await;
    add_second_factor(&cluster, &mut secrets).await;
    let mut tokens = vec!["none".to_owned()];
    for caller in callers {
        let body = json!({"username": caller["username"], "password": PASSWORD});
        tokens.push(sign_in(&cluster, &mut secrets, body).await);
    }

    let (node, mut successes) = (&cluster.nodes()[0], 0);
    for (method, path, listeners) in calls(&cluster.public(0, "/openapi.json").await.json()) {
        for listener in listeners {
            let (base, tokens) = match listener.as_str() {
                "officer" => (&node.officer, &tokens[..]),
                "public" => (&node.public, &tokens[..1]),
                // Send only GETs to the operator listener, because its write operations would break the cluster.
                "ops" => (&node.ops, &tokens[..usize::from(method == Method::GET)]),
                other => panic!("{path} is at the unknown listener {other}"),
            };
            for token in tokens {
                successes += search(&cluster, &secrets, &method, &format!("{base}{path}"), token).await;
            }
        }
    }
    assert!(successes > 300, "only {successes} calls succeeded");

    let bundle = cluster.folder().join("bundle.tar.gz");
    cluster
        .rakit(&["debug", "bundle", "--out", text(&bundle), "--config", text(&node.settings())])
        .await
        .expect_code(0);
    secrets
        .check("the bundle", &run(Command::new("tar").arg("-xzOf").arg(bundle)).await.expect_code(0).stdout);
    for (place, node) in cluster.nodes().iter().enumerate() {
        cluster.terminate(place).await;
        let log = fs::read_to_string(&node.log).unwrap();
        assert!(log.contains(" TRACE "), "the log is not at its highest level");
        secrets.check("a log", &log);
    }
}
