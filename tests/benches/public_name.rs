//! Measures officers beside floods on the `https` listener, which they share with readers. The peer is a node that has
//! TLS on `public` and `officer`, and so keeps the two apart by port.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::{Duration, Instant};

use futures_util::future::join_all;
use rustls::pki_types::ServerName;
use rustls::{ClientConfig, ClientConnection, RootCertStore};
use tests::files::text;
use tests::follower::Follower;
use tests::program;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpSocket;
use tokio::process::Command;

use crate::Arguments;
use crate::load::{Writer as _, drive_at_rate, number, percentile_ms};
use crate::pages::rests;
use crate::report::Report;
use crate::servers::Rakit;

/// A page of 48 KiB.
const PAGE: &str = "/api/v1/results/ppwp/339002";
/// Number of officers, each with an open connection, and the forms that they send per second in total.
const OFFICERS: usize = 10;
const FORMS: u32 = 50;
/// A flood begins this long before the officers' forms.
const LEAD_S: u64 = 3;
const HANDSHAKES_AT_ONCE: u8 = 250;

#[derive(Clone, Copy)]
enum Flood {
    None,
    Readers,
    Streams,
    Handshakes,
}

impl Flood {
    const fn name(self) -> &'static str {
        match self {
            Self::None => "quiet",
            Self::Readers => "1,000 readers",
            Self::Streams => "32,000 HTTP/2 streams",
            Self::Handshakes => "handshakes",
        }
    }

    /// Returns the pages or handshakes per second.
    async fn run(self, url: &str, seconds: u64) -> f64 {
        let page = format!("{url}{PAGE}");
        let count = match self {
            Self::None => 0.0,
            Self::Readers => {
                let printed = output("wrk", &["-t1", "-c1000", &format!("-d{seconds}s"), &page]).await;
                let refused = figure_after(&printed, "Non-2xx or 3xx responses:").unwrap_or(0.0);
                let all =
                    printed.split(" requests in ").next().and_then(|text| text.split_whitespace().last());
                all.and_then(|all| all.parse::<f64>().ok()).expect("wrk's count") - refused
            }
            Self::Streams => {
                let printed = output("h2load", &["-c500", "-m64", &format!("-D{seconds}"), &page]).await;
                figure_after(&printed, "status codes:").expect("h2load's count of 2xx")
            }
            Self::Handshakes => {
                let address = url.trim_start_matches("https://").parse().expect("an address");
                let flood = tokio::task::spawn_blocking(move || handshakes(address, seconds));
                number(flood.await.expect("the flood's count"))
            }
        };
        count / number(seconds)
    }
}

async fn output(name: &str, arguments: &[&str]) -> String {
    program::run_within(Duration::from_mins(10), Command::new(name).args(arguments))
        .await
        .expect_code(0)
        .stdout
}

fn figure_after(printed: &str, label: &str) -> Option<f64> {
    printed.split_once(label)?.1.split_whitespace().next()?.parse().ok()
}

/// Sends one `ClientHello` again and again from many addresses, which costs only the server a key exchange and a
/// signature. Returns the number of answers.
fn handshakes(server: SocketAddr, seconds: u64) -> usize {
    let configuration =
        ClientConfig::builder().with_root_certificates(RootCertStore::empty()).with_no_client_auth();
    let mut hello = Vec::new();
    let mut client =
        ClientConnection::new(Arc::new(configuration), ServerName::from(server.ip())).expect("a client");
    client.write_tls(&mut hello).expect("a hello");
    let deadline = Instant::now() + Duration::from_secs(seconds);
    let greet = async |source: u8| {
        let socket = TcpSocket::new_v4()?;
        socket.bind(SocketAddr::from(([127, 77, 1, source], 0)))?;
        let mut stream = socket.connect(server).await?;
        stream.write_all(&hello).await?;
        stream.read_u8().await
    };
    let repeat = async |source: u8| {
        let mut answers = 0;
        while let Ok(answer) = tokio::time::timeout_at(deadline.into(), greet(source)).await
            && Instant::now() < deadline
        {
            answers += usize::from(answer.is_ok());
        }
        answers
    };
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().expect("a runtime");
    runtime.block_on(join_all((1..=HANDSHAKES_AT_ONCE).map(repeat))).into_iter().sum()
}

/// Returns the flood's rate, the officers' p99 in milliseconds, and their failed forms.
async fn round(rakit: &Rakit, flood: Flood, seconds: u64) -> [f64; 3] {
    let mut writers = rakit.writers(OFFICERS, &[0]);
    for writer in &mut writers {
        writer.write().await.expect("a form");
    }
    let officers = async {
        tokio::time::sleep(Duration::from_secs(LEAD_S)).await;
        drive_at_rate(writers, FORMS, seconds, async |writer, _| writer.write().await).await
    };
    let (rate, forms) = tokio::join!(flood.run(&rakit.pages_url, LEAD_S + seconds), officers);
    [rate, percentile_ms(&forms.micros, 0.99), f64::from(forms.failures)]
}

pub(crate) async fn measure(arguments: &Arguments, report: &mut Report) {
    let shared = Rakit::start_alone(&arguments.dir, true).await;
    let separate = Rakit::start_alone(&arguments.dir, false).await;
    // An installed voter has the continuous backup beside it.
    let backups = shared.cluster.folder().join("backups");
    let follower = Follower::start(&shared.cluster, text(&backups), &[]);
    follower.follows().await;
    for rakit in [&shared, &separate] {
        rests(rakit.cluster.pid(0).expect("the node's process id")).await;
    }
    let setup = "https: one node and its continuous backup; peer: one node with TLS on public and officer";
    report.note(setup.to_owned());
    for flood in [Flood::None, Flood::Readers, Flood::Streams, Flood::Handshakes] {
        let (mut ours, mut theirs) = (Vec::new(), Vec::new());
        for _ in 0..arguments.rounds {
            ours.push(round(&shared, flood, arguments.seconds).await);
            theirs.push(round(&separate, flood, arguments.seconds).await);
        }
        for (place, (what, unit)) in
            [("answers", "/s"), ("forms, 99 %", "ms"), ("failed forms", "")].iter().enumerate()
        {
            let column = |rounds: &[[f64; 3]]| rounds.iter().map(|figures| figures[place]).collect();
            report.pair("https", &format!("{}: {what}", flood.name()), unit, column(&ours), column(&theirs));
        }
    }
}
