//! Compares Rakit with etcd at three sites: latency, throughput and failover with a delay between the nodes.
//!
//! Invariant: both systems use the same proxy, clients and default settings. A client is at the site of its node.

use std::time::{Duration, Instant};

use clap::ValueEnum;
use futures_util::StreamExt as _;
use futures_util::stream::FuturesUnordered;
use kit::links::Distance;
use rustix::process::Signal;
use tests::process;

use crate::Arguments;
use crate::connection::Protocol;
use crate::forms::{self, Share, Station};
use crate::load::{Sample, Writer as _, drive, percentile_ms};
use crate::report::{Report, Spread};
use crate::system::{Load, System};

/// Unmeasured load that opens the streams between the nodes.
const WARM_UP: Duration = Duration::from_secs(1);
/// Pause after a node has started, so that the next measurement meets a settled cluster.
const SETTLE: Duration = Duration::from_secs(5);
/// After the leader fails, a new client tries a write at this interval. An earlier one may wait for the failed leader.
const ATTEMPT_INTERVAL: Duration = Duration::from_millis(20);
/// The run fails if none of these attempts succeeds.
const ATTEMPTS_MAX: usize = 1_000;

/// A row of the report. The failures come last, because they leave writes with an unknown outcome.
#[derive(Clone, Copy, Debug, Eq, PartialEq, ValueEnum)]
pub(crate) enum Figure {
    Leader,
    Follower,
    Throughput,
    Read,
    Killed,
    Silent,
}

impl Figure {
    const fn label_and_unit(self) -> (&'static str, &'static str) {
        match self {
            Self::Leader => ("median write, 16 clients at the leader", "ms"),
            Self::Follower => ("median write, 16 clients at a follower", "ms"),
            Self::Throughput => ("writes, 512 clients", "rows/s"),
            Self::Read => ("median linearizable read at a follower", "ms"),
            Self::Killed => ("time without writes, leader killed", "ms"),
            Self::Silent => ("time without writes, leader silent", "ms"),
        }
    }
}

pub(crate) async fn measure(arguments: &Arguments, report: &mut Report) {
    let version = kit::etcd::version().await.unwrap_or_default();
    report.note(format!("peer of sites: {version}, three members, defaults"));
    let is_chosen = |figure: &Figure| arguments.row.is_empty() || arguments.row.contains(figure);
    let figures: Vec<Figure> = Figure::value_variants().iter().copied().filter(is_chosen).collect();
    for &round_trip_ms in &arguments.round_trip_ms {
        let distance = (round_trip_ms > 0).then_some(Distance::of_ms(round_trip_ms));
        let mut rakit = Vec::new();
        let mut etcd = Vec::new();
        for _ in 0..arguments.rounds {
            rakit.push(
                round(System::rakit(&arguments.dir, distance).await, &figures, arguments, report).await,
            );
            etcd.push(round(System::etcd(&arguments.dir, distance).await, &figures, arguments, report).await);
        }
        for (place, figure) in figures.iter().enumerate() {
            let [rakit, etcd] =
                [&rakit, &etcd].map(|rounds| rounds.iter().map(|round| round[place]).collect());
            let (label, unit) = figure.label_and_unit();
            report.pair("sites", &format!("{round_trip_ms} ms: {label}"), unit, rakit, etcd);
        }
    }
}

/// Measures each of `figures`, and stops the system.
async fn round(
    mut system: System,
    figures: &[Figure],
    arguments: &Arguments,
    report: &mut Report,
) -> Vec<f64> {
    let mut stations = forms::stations();
    let mut values = Vec::new();
    tokio::time::sleep(SETTLE).await;
    for &figure in figures {
        let name = format!("{}, {}", system.name(), figure.label_and_unit().0);
        eprintln!("measuring {name}");
        let leader = system.leader().await;
        let mut clients = match figure {
            Figure::Leader => system.writers(&mut stations, Load::of(16, &[0])).await,
            Figure::Follower => system.writers(&mut stations, Load::of(16, &[1])).await,
            Figure::Throughput => system.writers(&mut stations, Load::of(512, &[0, 1, 2])).await,
            Figure::Read => vec![system.reader((leader + 1) % 3).await],
            Figure::Killed | Figure::Silent => {
                let signal = if figure == Figure::Killed { Signal::KILL } else { Signal::STOP };
                values.push(median_gap_ms(&mut system, &mut stations, signal, arguments.kills).await);
                continue;
            }
        };
        drop(drive(&mut clients, WARM_UP).await);
        let Sample { rows, failures, reason, micros, seconds } =
            drive(&mut clients, Duration::from_secs(arguments.seconds)).await;
        if let Some(reason) = reason {
            report.note(format!("{name}: {failures} requests failed, such as: {reason}"));
        }
        if system.leader().await != leader {
            report.note(format!("{name}: the leader changed during the measurement"));
        }
        values.push(match (figure, rows) {
            (Figure::Throughput, _) => f64::from(rows) / seconds,
            (_, 0) => f64::NAN,
            _ => percentile_ms(&micros, 0.5),
        });
    }
    values
}

/// Sends `signal` to the leader `count` times, and restarts the node after each.
async fn median_gap_ms(system: &mut System, stations: &mut [Station], signal: Signal, count: u32) -> f64 {
    let mut gaps_ms = Vec::new();
    for _ in 0..count {
        let leader = system.leader().await;
        let began = Instant::now();
        process::signal(system.pid(leader), signal);
        first_write(system, (leader + 1) % 3, stations).await;
        let gap = began.elapsed();
        eprintln!("{} ms without writes", gap.as_millis());
        gaps_ms.push(gap.as_secs_f64() * 1_000.0);
        system.restart(leader).await;
        tokio::time::sleep(SETTLE).await;
    }
    Spread::of(gaps_ms).median
}

/// Returns when `node` has acknowledged a write.
async fn first_write(system: &System, node: usize, stations: &mut [Station]) {
    let mut shares = Share::divide(stations, ATTEMPTS_MAX);
    let mut attempts = FuturesUnordered::new();
    let mut pace = tokio::time::interval(ATTEMPT_INTERVAL);
    loop {
        tokio::select! {
            _ = pace.tick() => {
                let share = shares.next().expect("a write succeeds after the leader has failed");
                attempts.push(async move { system.writer(node, share, Protocol::Http1, 1).await.write().await });
            }
            Some(outcome) = attempts.next() => if outcome.is_ok() { return },
        }
    }
}
