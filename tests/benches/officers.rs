//! Puts two kinds of load on the officer listener. In one, many clients send forms at a fixed rate. In the other, a
//! burst of sign-ins with activation codes arrives while forms are written.

use std::net::{IpAddr, Ipv4Addr};
use std::time::{Duration, Instant};

use futures_util::future::join_all;
use kit::node::{ADMIN, PASSWORD};
use reqwest::{Certificate, Client, Method};
use serde_json::{Value, json};
use sha2::{Digest as _, Sha256};
use tests::client::{Officer, send};
use tests::pictures::hex;
use uuid::Uuid;

use crate::Arguments;
use crate::load::{Sample, Writer, drive_at_rate, number, percentile_ms};
use crate::report::Report;
use crate::servers::Rakit;

/// Crockford's base 32, the alphabet of activation codes.
const LETTERS: &[u8; 32] = b"0123456789ABCDEFGHJKMNPQRSTVWXYZ";
const ACCOUNTS_PER_CALL: usize = 2_000;
/// Number of source addresses that the sign-ins come from.
const ADDRESSES: u32 = 500;
/// Maximum number of concurrent sign-ins. Further ones wait, and the wait counts as latency.
const SIGN_INS_MAX: usize = 400;
/// Number of sessions to revoke when measuring how soon all nodes refuse a revoked session.
const REVOCATIONS: u32 = 20;

/// Sends forms at a fixed rate from `clients` clients, spread over all nodes.
pub(crate) async fn forms(rakit: &Rakit, per_second: u32, clients: usize, seconds: u64) -> Sample {
    let writers = rakit.writers(clients, &[0, 1, 2]);
    drive_at_rate(writers, per_second, seconds, async |writer, _| writer.write().await).await
}

pub(crate) fn report_latency(part: &str, what: &str, sample: &Sample, report: &mut Report) {
    let mut row = |name: &str, unit: &str, value: f64| {
        report.single(part, &format!("{what}: {name}"), unit, value);
    };
    row("answered", "/s", f64::from(sample.rows) / sample.seconds);
    row("median", "ms", percentile_ms(&sample.micros, 0.5));
    row("99 %", "ms", percentile_ms(&sample.micros, 0.99));
    row("worst", "ms", percentile_ms(&sample.micros, 1.0));
    row("failed", "", f64::from(sample.failures));
    if let Some(reason) = &sample.reason {
        report.note(format!("{part}, {what}: {reason}"));
    }
}

/// Measures the latency of forms at the requested rate, and the nodes' processor time.
pub(crate) async fn measure_forms(rakit: &Rakit, asked: &Arguments, report: &mut Report) {
    let cpu = rakit.cpu_ms();
    let sample = forms(rakit, asked.forms, asked.clients, asked.duration).await;
    let part = format!("forms, {} clients on 3 nodes", asked.clients);
    report_latency(&part, &format!("{} due a second for {} s", asked.forms, asked.duration), &sample, report);
    report.single(&part, "nodes' processor time", "s", number(rakit.cpu_ms() - cpu) / 1_000.0);
}

/// An activation code and its stored hash.
fn code(username: &str) -> (String, String) {
    let letters: String =
        Uuid::new_v4().into_bytes().iter().map(|byte| char::from(LETTERS[usize::from(byte % 32)])).collect();
    let digest = Sha256::digest([username.as_bytes(), &[0], letters.as_bytes()].concat());
    (letters, hex(&digest))
}

/// Creates accounts with activation codes and returns their credentials.
async fn accounts(rakit: &Rakit, count: u32) -> Vec<(String, String)> {
    let mut made = Vec::new();
    let mut entries: Vec<Value> = Vec::new();
    let ops = &rakit.cluster.nodes()[0].ops;
    for number in 0..count {
        let username = format!("kpps-{number:06}");
        let (letters, digest) = code(&username);
        entries.push(json!({"username": username, "role": "officer", "scope": "33", "code_digest": digest}));
        made.push((username, letters));
        if entries.len() == ACCOUNTS_PER_CALL || number + 1 == count {
            let body = json!({"accounts": std::mem::take(&mut entries)});
            let request = rakit.cluster.http().post(format!("{ops}/api/v1/master/accounts")).json(&body);
            let key = Uuid::new_v4().to_string();
            send(request.header("Idempotency-Key", key)).await.expect("an answer").expect_status(200);
        }
    }
    made
}

/// Clients without keep-alive, each with its own source address.
fn strangers(authority: &[u8]) -> Vec<Client> {
    let client = |number: u32| {
        let [_, _, third, fourth] = number.to_be_bytes();
        Client::builder()
            .tls_certs_only(Certificate::from_pem_bundle(authority).expect("certificates"))
            .local_address(IpAddr::V4(Ipv4Addr::new(127, 77, third, fourth.max(1))))
            .pool_max_idle_per_host(0)
            .no_proxy()
            .timeout(Duration::from_secs(20))
            .build()
            .expect("a client")
    };
    (1..=ADDRESSES).map(client).collect()
}

/// Sends sign-ins at a fixed rate, each on a new connection.
async fn sign_in_burst(
    rakit: &Rakit,
    accounts: &[(String, String)],
    per_second: u32,
    seconds: u64,
) -> Sample {
    let clients = strangers(rakit.authority());
    let nodes = rakit.cluster.nodes();
    drive_at_rate(0..SIGN_INS_MAX, per_second, seconds, async |_, place| {
        let (username, letters) = &accounts[place];
        let url = format!("{}/api/v1/session", nodes[place % nodes.len()].officer);
        let request = clients[place % clients.len()].post(url);
        let answer = send(request.json(&json!({"username": username, "code": letters}))).await?;
        if answer.status == 201 { Ok(1) } else { Err(format!("{} {}", answer.status, answer.text)) }
    })
    .await
}

/// Measures write latency without other load, then during a burst of sign-ins from many addresses. Also measures how
/// long a session revocation takes to reach all nodes.
pub(crate) async fn measure_sign_ins(rakit: &Rakit, asked: &Arguments, report: &mut Report) {
    const WRITES: u32 = 50;
    let part = "sign-ins by code";
    let seconds = u32::try_from(asked.duration).expect("some minutes");
    let accounts = accounts(rakit, asked.logins * seconds).await;
    let quiet = forms(rakit, WRITES, 20, 10).await;
    report_latency(part, &format!("{WRITES} forms a second, nothing else"), &quiet, report);
    let (writes, sign_ins) = tokio::join!(
        forms(rakit, WRITES, 20, asked.duration),
        sign_in_burst(rakit, &accounts, asked.logins, asked.duration),
    );
    report_latency(part, &format!("{WRITES} forms a second, during the sign-ins"), &writes, report);
    let what = format!("{} due a second for {seconds} s from {ADDRESSES} addresses", asked.logins);
    report_latency(part, &what, &sign_ins, report);
    let mut micros = Vec::new();
    for _ in 0..REVOCATIONS {
        micros.push(revoked(rakit).await);
    }
    let millis = percentile_ms(&micros, 1.0);
    report.single(part, &format!("{REVOCATIONS} sessions ended: every node refuses, worst"), "ms", millis);
}

/// Revokes a session. Returns how long the slowest node kept accepting the token, in microseconds. The time counts from
/// the acknowledgement of the revocation.
async fn revoked(rakit: &Rakit) -> u32 {
    let nodes = rakit.cluster.nodes();
    let officer = Officer::login(rakit.cluster.http(), &nodes[0].officer, ADMIN, PASSWORD).await;
    let at: Vec<Officer> = nodes.iter().map(|node| officer.at(&node.officer)).collect();
    for officer in &at {
        officer.get("/api/v1/me").await.expect_status(200);
    }
    let request = officer.request(Method::DELETE, "/api/v1/session");
    let ended = send(request.header("Idempotency-Key", Uuid::new_v4().to_string())).await.expect("an answer");
    let acknowledged = Instant::now();
    ended.expect_status(204);
    let refuses = async |officer: &Officer| {
        let mut asked = Instant::now();
        while officer.get("/api/v1/me?consistency=local").await.status == 200 {
            asked = Instant::now();
        }
        asked
    };
    let last = join_all(at.iter().map(refuses)).await.into_iter().max().unwrap_or(acknowledged);
    u32::try_from(last.duration_since(acknowledged).as_micros()).unwrap_or(u32::MAX)
}
