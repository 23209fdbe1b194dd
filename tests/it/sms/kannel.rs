//! The shipped `kannel.conf`, with the real Kannel and its fake SMS centre.

use std::fs;
use std::path::Path;
use std::time::Duration;

use kit::country::stations;
use kit::process::{Process, tethered};
use rustix::process::Signal;
use tests::program::write_file;
use tests::sms::{self, Gateway, NUMBER, TOKEN};
use tests::{client, wait};
use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::TcpStream;

use super::gateway::{OFFICER, revision, typed};

const SHIPPED: &str = include_str!("../../../docs/deploy/kannel.conf");

/// Kannel's two daemons, and the connection between Kannel and the fake SMS centre. All stop when the test ends.
struct Kannel {
    _daemons: [Process; 2],
    centre: BufReader<TcpStream>,
    send_url: String,
    listen: String,
}

impl Kannel {
    async fn start(folder: &Path) -> Self {
        let first = kit::ports::free(1).unwrap();
        let [admin, boxes, sending, gateway, centre] = [0, 1, 2, 3, 4].map(|port| (first + port).to_string());
        let (before, rest) = SHIPPED.split_once("smsc = smpp").unwrap();
        let after = rest.split_once("\n\n").unwrap().1;
        let text = format!("{before}smsc = fake\nour-host = 127.0.0.1\nport = CENTRE\n\n{after}");
        let (place, spool) = (folder.to_str().unwrap(), folder.join("spool"));
        fs::create_dir(&spool).unwrap();
        let text = [
            ("13000", admin.as_str()),
            ("13001", &boxes),
            ("13013", &sending),
            (":8070", &format!(":{gateway}")),
            ("CENTRE", &centre),
            ("=TOKEN", &format!("={TOKEN}")),
            ("GATEWAY-NUMBER", NUMBER),
            ("/var/spool/kannel", spool.to_str().unwrap()),
            ("/var/log/kannel", place),
        ]
        .into_iter()
        .fold(text, |text, (shipped, here)| text.replace(shipped, here));
        write_file(&folder.join("kannel.conf"), &text);
        let spawn = |program: &str| {
            let log = folder.join("kannel-output.log");
            Process::spawn(tethered(program, None).arg(folder.join("kannel.conf")), &log).unwrap()
        };
        let connect = async |port: &str| {
            wait::until("Kannel's port", async || TcpStream::connect(format!("127.0.0.1:{port}")).await.ok())
                .await
        };
        let bearerbox = spawn("/usr/sbin/bearerbox");
        let centre = BufReader::new(connect(&centre).await);
        // Poll the socket table instead of connecting: Kannel would mistake a client on this port for an `smsbox`, and
        // send it messages.
        let listening = format!("0100007F:{:04X} 00000000:0000 0A", first + 1);
        let sockets =
            async || fs::read_to_string("/proc/net/tcp").ok().filter(|all| all.contains(&listening));
        wait::until("bearerbox", sockets).await;
        let smsbox = spawn("/usr/sbin/smsbox");
        drop(connect(&sending).await);
        let send_url = text.split("RAKIT_SEND_URL='").nth(1).unwrap().split('\'').next().unwrap().to_owned();
        Self { _daemons: [bearerbox, smsbox], centre, send_url, listen: format!("127.0.0.1:{gateway}") }
    }

    async fn deliver(&mut self, kind: &str, data: &str) {
        self.centre.write_all(format!("{OFFICER} {NUMBER} {kind} {data}\n").as_bytes()).await.unwrap();
    }

    /// The next SMS to the officer.
    async fn answer(&mut self) -> String {
        let mut line = String::new();
        tokio::time::timeout(Duration::from_mins(1), self.centre.read_line(&mut line))
            .await
            .unwrap()
            .unwrap();
        line.strip_prefix(&format!("{NUMBER} {OFFICER} text ")).unwrap_or_else(|| panic!("{line}")).to_owned()
    }
}

#[tokio::test]
#[ignore = "needs Kannel"]
async fn gateway_receives_and_answers_sms_through_kannel() {
    let (cluster, stations) = (sms::cluster(1).await, stations());
    let mut kannel = Kannel::start(cluster.folder()).await;
    let (listen, send_url) = (kannel.listen.clone(), kannel.send_url.clone());
    let flags = ["--listen", &listen, "--send-url", &send_url, "--send-expect", "0: Accepted"];
    Gateway::start(&cluster, &flags).await.end(Signal::KILL).await;

    kannel.deliver("text", &typed(&cluster, &stations[0]).await).await;
    let log = async || fs::read_to_string(cluster.folder().join("smsbox.log")).ok();
    wait::until("Kannel's failed attempt", async || log().await.filter(|log| log.contains("Couldn't fetch")))
        .await;
    let gateway = Gateway::start(&cluster, &flags).await;
    assert!(kannel.answer().await.starts_with("DITERIMA."));

    let text = typed(&cluster, &stations[1]).await.replace(' ', "\u{a0}");
    let bytes: Vec<u8> = text.encode_utf16().flat_map(u16::to_be_bytes).collect();
    kannel
        .deliver("ucs2", &bytes.iter().map(|byte| format!("%{byte:02X}")).collect::<Vec<_>>().concat())
        .await;
    assert!(kannel.answer().await.starts_with("DITERIMA."));

    let text = typed(&cluster, &stations[2]).await;
    for (number, segment) in [(2, &text[10..]), (1, &text[..10])] {
        kannel.deliver("udh-text", &format!("%05%00%03%07%02%0{number} {segment}")).await;
    }
    assert!(kannel.answer().await.starts_with("DITERIMA."));

    // With `reply=none`, the gateway sends its answer through Kannel's `sendsms` interface.
    let late = [("from", OFFICER), ("text", &typed(&cluster, &stations[3]).await)];
    let post = client::trusting(&[]).post(format!("{}?reply=none", gateway.url)).bearer_auth(TOKEN);
    let body: serde_json::Value = late.into_iter().collect();
    client::send(post.json(&body)).await.unwrap().expect_status(200);
    assert!(kannel.answer().await.starts_with("DITERIMA."));
    for station in &stations[..4] {
        assert_eq!(revision(&cluster, station).await, 1);
    }
    assert!(!gateway.log().contains("--send-"), "{}", gateway.log());
}
