//! Measures the latency of officers and readers while each listener is flooded.
//!
//! Invariant: the quiet run and the flooded run have the same officers, readers and duration. The flood runs in a
//! separate process at the lowest priority, so that its own CPU use does not distort the result.

use std::net::{IpAddr, Ipv4Addr};
use std::process::Stdio;
use std::time::{Duration, Instant};

use futures_util::future::join_all;
use kit::flood::{Flood, Listener};
use reqwest::Client;
use serde_json::Value;
use tests::process;
use tokio::process::Command;

use crate::load::{Sample, number, percentile_ms};
use crate::officers::{forms, report_latency};
use crate::report::Report;
use crate::servers::{Rakit, read_metric};

/// Number of officers, and the number of forms that they send per second in total.
const OFFICERS: usize = 100;
const FORMS: u32 = 50;
/// Number of simulated visitors. Each requests one page a second, on a new connection.
const READERS: u32 = 20;
/// Timeout of a reader's request.
const PATIENCE: Duration = Duration::from_secs(10);

#[derive(Default)]
struct ReaderSample {
    served: Sample,
    refused: u32,
    gave_up: u32,
}

/// Reads the nation's page as visitors do.
async fn readers(rakit: &Rakit, seconds: u64) -> ReaderSample {
    let until = Instant::now() + Duration::from_secs(seconds);
    let one = async |number: u32| {
        let [_, _, third, fourth] = number.to_be_bytes();
        let client = Client::builder()
            .local_address(IpAddr::V4(Ipv4Addr::new(127, 99, third, fourth + 1)))
            .pool_max_idle_per_host(0)
            .no_proxy()
            .timeout(PATIENCE)
            .build()
            .expect("a client");
        let nodes = rakit.cluster.nodes();
        let url = &nodes[usize::try_from(number).expect("small") % nodes.len()].public;
        let mut read = ReaderSample::default();
        let mut due = Instant::now() + Duration::from_millis(u64::from(number) * 50);
        while due < until {
            tokio::time::sleep_until(due.into()).await;
            let began = Instant::now();
            match client.get(url).send().await {
                Ok(answer) if answer.status() == 200 => match answer.bytes().await {
                    Ok(_) => read.served.add(began, Ok(1)),
                    Err(_) => read.gave_up += 1,
                },
                Err(error) if error.is_timeout() => read.gave_up += 1,
                Ok(_) | Err(_) => read.refused += 1,
            }
            due = (due + Duration::from_secs(1)).max(Instant::now());
        }
        read
    };
    let began = Instant::now();
    let parts = join_all((0..READERS).map(one)).await;
    let (refused, gave_up) =
        (parts.iter().map(|part| part.refused).sum(), parts.iter().map(|part| part.gave_up).sum());
    let served = Sample::joined(parts.into_iter().map(|part| part.served).collect(), began);
    ReaderSample { served, refused, gave_up }
}

/// Runs the flood at the lowest priority and returns its counters.
async fn crowd(rakit: &Rakit, seconds: u64) -> Value {
    let program = std::env::current_exe().expect("the path of this program");
    let host = |url: &str| url.rsplit('/').next().expect("a host").to_owned();
    let nodes = rakit.cluster.nodes();
    let list = |url: fn(&kit::node::Node) -> &String| {
        nodes.iter().map(|node| host(url(node))).collect::<Vec<_>>().join(",")
    };
    let output = Command::new("chrt")
        .args(["--idle", "0"])
        .arg(program)
        .args([
            "--only",
            "crowd",
            "--public",
            &list(|node| &node.public),
            "--officer",
            &list(|node| &node.officer),
        ])
        .args(["--duration", &seconds.to_string()])
        .stderr(Stdio::inherit())
        .output()
        .await
        .expect("the crowd begins");
    serde_json::from_slice(&output.stdout).expect("the crowd says what it did")
}

/// Peak resident memory of the largest node, in MiB.
fn memory_mib(rakit: &Rakit) -> f64 {
    let kib =
        (0..3).filter_map(|node| process::resident_kib_max(rakit.cluster.pid(node)?)).max().unwrap_or(0);
    number(kib) / 1_024.0
}

/// Floods each listener in turn with requests for its most expensive paths.
async fn each_listener(rakit: &Rakit, seconds: u64, quiet: &Sample, report: &mut Report) {
    let authority = std::fs::read(rakit.cluster.authority_path()).expect("the authority");
    for listener in Listener::ALL {
        let flood = Flood::start(listener, rakit.cluster.nodes(), &authority).expect("a flood");
        let flooded = forms(rakit, FORMS, OFFICERS, seconds).await;
        let what = format!("officers, {listener:?} flooded");
        report.note(format!("{what}: {} requests", flood.requests()));
        drop(flood);
        report_latency("flood", &what, &flooded, report);
        for (name, share) in [("median", 0.5), ("99 %", 0.99)] {
            let ratio = percentile_ms(&flooded.micros, share) / percentile_ms(&quiet.micros, share);
            report.single("flood", &format!("{what}: {name} to quiet"), "x", ratio);
        }
    }
}

/// Measures a quiet period, then a flood of the same length.
pub(crate) async fn measure(rakit: &Rakit, seconds: u64, report: &mut Report) {
    let part = "flood";
    let (quiet, calm) = tokio::join!(forms(rakit, FORMS, OFFICERS, seconds), readers(rakit, seconds));
    let before = (read_metric(&rakit.cluster, "rakit_raft_term").await, memory_mib(rakit));
    let (flooded, pressed, done) =
        tokio::join!(forms(rakit, FORMS, OFFICERS, seconds), readers(rakit, seconds), crowd(rakit, seconds));
    let after = (read_metric(&rakit.cluster, "rakit_raft_term").await, memory_mib(rakit));
    for (what, sample) in [("officers, quiet", &quiet), ("officers, flooded", &flooded)] {
        report_latency(part, &format!("{what}: {FORMS} forms due a second by {OFFICERS}"), sample, report);
    }
    each_listener(rakit, seconds, &quiet, report).await;
    let ratio = percentile_ms(&flooded.micros, 0.99) / percentile_ms(&quiet.micros, 0.99);
    report.single(part, "officers, 99 %, flooded to quiet", "x", ratio);
    for (what, read) in [("readers, quiet", &calm), ("readers, flooded", &pressed)] {
        let mut row =
            |name: &str, unit: &str, value| report.single(part, &format!("{what}: {name}"), unit, value);
        row("served", "", f64::from(read.served.rows));
        row("median", "ms", percentile_ms(&read.served.micros, 0.5));
        row("99 %", "ms", percentile_ms(&read.served.micros, 0.99));
        row("refused", "", f64::from(read.refused));
        row("gave up", "", f64::from(read.gave_up));
    }
    report.single(part, "terms begun under the flood", "", after.0 - before.0);
    report.single(part, "most memory of a node, quiet", "MiB", before.1);
    report.single(part, "most memory of a node, flooded", "MiB", after.1);
    report.note(format!("flood for {seconds} s: {done}"));
}
