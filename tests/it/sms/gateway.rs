//! Tests `rakit sms` with a modem, with HTTP posts from SMS providers, and across restarts.

use kit::country::stations;
use rustix::process::Signal;
use serde_json::{Value, json};
use tests::cluster::Cluster;
use tests::program::run;
use tests::sms::{self, Gateway, Modem, PASSWORD, TOKEN, USERNAME};
use tests::{client, wait};
use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::TcpListener;

pub(super) const OFFICER: &str = "+6281234567890";

/// Creates an officer for the station. Returns the SMS text with which that officer reports the votes 41, 99 and 60.
pub(super) async fn typed(cluster: &Cluster, station: &str) -> String {
    format!("{} 41 99 60 5 205", sms::officer(cluster, &format!("kpps{station}"), station).await.sms_code)
}

pub(super) async fn revision(cluster: &Cluster, station: &str) -> Value {
    let path = format!("/api/v1/stations/{station}/ppwp");
    cluster.admin(0).await.get(&path).await.expect_status(200).json()["revision"].clone()
}

/// Waits until the gateway reports `received` messages and no pending message or answer. Returns that report.
async fn settled_report(cluster: &Cluster, received: u64) -> Value {
    let admin = cluster.admin(0).await;
    wait::until("the gateway's report", async || {
        let report = admin.get("/api/v1/sms/gateways").await.json()["gateways"][0]["report"].clone();
        (report["received"] == received && report["waiting"] == 0 && report["answers_waiting"] == 0)
            .then_some(report)
    })
    .await
}

#[tokio::test]
#[ignore = "needs Gammu"]
async fn gateway_receives_and_answers_sms_through_a_modem() {
    let (cluster, station) = (sms::cluster(1).await, &stations()[0]);
    let text = typed(&cluster, station).await;
    let mut modem = Modem::start(cluster.folder());
    let gateway = Gateway::start(&cluster, &modem.flags()).await;
    let stranger = "+6289900000001";
    for (sender, text) in [
        (stranger, "Selamat! Anda menang \u{1f389}"),
        (stranger, "halo?"),
        ("TELKOMSEL", "Pulsa Anda hampir habis"),
        (OFFICER, &text.replace(" 41 ", " 91 ")),
        (OFFICER, &text.replace(' ', ",\n")),
    ] {
        modem.deliver(sender, text);
    }
    let answers = modem.answers(OFFICER, 2).await;
    assert!(answers[0].starts_with("DITOLAK. Suara 91 99 60"), "{answers:?}");
    assert!(answers[1].starts_with("DITERIMA.") && answers[1].contains("41 99 60"), "{answers:?}");
    let report = settled_report(&cluster, 5).await;
    let counters = ["accepted", "rejected", "unknown", "answered"].map(|name| report[name].as_u64().unwrap());
    assert_eq!((counters, modem.sent(stranger).len()), ([1, 1, 3, 3], 1), "{report}");
    let metrics = cluster.ops(0, "/metrics").await.unwrap().text;
    assert!(metrics.contains(&format!("rakit_sms_rejected_total{{gateway=\"{USERNAME}\"}} 1")), "{metrics}");
    let logged = async || Some(gateway.log()).filter(|log| log.contains("cause=sum"));
    let (log, secret) = (wait::until("the rejection in the log", logged).await, &text[7..15]);
    assert!(!log.contains(secret) && !report.to_string().contains(secret), "{log}");
    assert_eq!(gateway.end(Signal::TERM).await, Some(0));
}

#[tokio::test]
async fn gateway_replies_in_the_format_of_each_sms_provider() {
    let (cluster, station) = (sms::cluster(1).await, &stations()[0]);
    let text = typed(&cluster, station).await;
    let gateway = Gateway::start(&cluster, &[]).await;
    let answer = gateway.post("1", OFFICER, &text).await.unwrap();
    assert_eq!(gateway.post("1", OFFICER, &text).await.as_ref(), Some(&answer));
    let (http, text) = (client::trusting(&[]), text.replace(' ', "+"));
    let twilio = http.post(&gateway.url).body(format!("MessageSid=SM1&From=%2B6281234567890&Body={text}"));
    client::send(twilio.try_clone().unwrap()).await.unwrap().expect_status(401);
    let markup = client::send(twilio.basic_auth("rakit", Some(TOKEN))).await.unwrap().expect_status(200).text;
    assert!(markup.ends_with(&format!("<Response><Message>{answer}</Message></Response>")), "{markup}");
    let kannel = http.get(format!("{}?token={TOKEN}&id=2&from=081234567890&text={text}", gateway.url));
    assert_eq!(client::send(kannel).await.unwrap().expect_status(200).text, answer);
    let nonsense = http.post(&gateway.url).bearer_auth(TOKEN).json(&json!({"pesan": 1}));
    client::send(nonsense).await.unwrap().expect_status(400);
    assert_eq!(revision(&cluster, station).await, 1);
}

#[tokio::test]
async fn message_is_stored_and_answered_after_gateway_and_node_are_killed() {
    let (mut cluster, station) = (sms::cluster(1).await, &stations()[0]);
    let text = typed(&cluster, station).await;
    let provider = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}/send?to={{to}}&text={{text}}", provider.local_addr().unwrap());
    let flags = ["--send-url", &url];
    let gateway = Gateway::start(&cluster, &flags).await;
    cluster.kill(0).await;
    let post = client::trusting(&[]).post(format!("{}?reply=none", gateway.url)).bearer_auth(TOKEN);
    client::send(post.json(&json!({"id": "1", "from": OFFICER, "text": text})))
        .await
        .unwrap()
        .expect_status(200);
    gateway.end(Signal::KILL).await;
    cluster.restart(0).await;
    let gateway = Gateway::start(&cluster, &flags).await;
    let accepted = tokio::time::timeout(std::time::Duration::from_mins(1), provider.accept()).await;
    let (mut connection, mut request) = (BufReader::new(accepted.unwrap().unwrap().0), String::new());
    while !request.ends_with("\r\n\r\n") {
        assert_ne!(connection.read_line(&mut request).await.unwrap(), 0, "{request}");
    }
    assert!(request.starts_with("GET /send?to=%2B6281234567890&text=DITERIMA"), "{request}");
    connection.write_all(b"HTTP/1.1 202 Accepted\r\ncontent-length: 0\r\n\r\n").await.unwrap();
    assert_eq!(gateway.post("1", OFFICER, &text).await, None, "the answer has left already");
    assert_eq!(settled_report(&cluster, 1).await["answered"], 1);
    assert_eq!(revision(&cluster, station).await, 1);
}

#[tokio::test]
async fn gateway_refuses_to_start_when_misconfigured_or_already_running() {
    let cluster = sms::cluster(1).await;
    let start = async |password, flags: &[&str]| {
        run(&mut Gateway::command(&cluster, USERNAME, password, flags)).await
    };
    assert!(start("bukan kata sandinya", &[]).await.expect_code(2).stderr.contains("--password-file"));
    let folder = cluster.folder().to_str().unwrap();
    assert!(start(PASSWORD, &["--gammu", folder]).await.expect_code(5).stderr.contains("inbox/"));
    let _first = Gateway::start(&cluster, &[]).await;
    assert!(start(PASSWORD, &[]).await.expect_code(5).stderr.contains("`rakit sms`"));
}
