//! Compares acknowledged writes with etcd puts of the same bytes, and with PostgreSQL inserts.
//!
//! Invariant: each round starts a new cluster of each system. The systems run one at a time, so the background work of
//! one cannot slow down another.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::time::Duration;

use tests::process;

use crate::Arguments;
use crate::connection::Protocol;
use crate::forms;
use crate::load::{Sample, drive, number, percentile_ms};
use crate::pages::rests;
use crate::postgres;
use crate::report::Report;
use crate::system::{Client, Load, System};

/// Unmeasured load that warms up caches and flow-control windows.
const WARM_UP: Duration = Duration::from_millis(300);
/// Threads that use less than this fraction of the servers' CPU time are left out of the report.
const THREAD_SHARE_MIN: f64 = 0.005;

struct Scenario {
    name: &'static str,
    rakit: Load,
    etcd: Load,
}

const fn alike(name: &'static str, load: Load) -> Scenario {
    Scenario { name, rakit: load, etcd: load }
}

const CROWD: Load = Load::of(64, &[0, 1, 2]);
const CROWD_NAME: &str = "64 clients";
const SCENARIOS: [Scenario; 6] = [
    alike("1 client at the leader", Load::of(1, &[0])),
    alike("1 client at a follower", Load::of(1, &[1])),
    alike(CROWD_NAME, CROWD),
    Scenario { rakit: Load { protocol: Protocol::Http2, ..CROWD }, ..alike("64 clients over HTTP/2", CROWD) },
    alike("16 clients", Load { clients: 16, ..CROWD }),
    Scenario {
        rakit: Load { clients: 4, rows: 100, ..CROWD },
        ..alike("batches of 100 from 4 clients, etcd 64 clients", CROWD)
    },
];

/// Processor time in microseconds, by thread name.
type Threads = BTreeMap<String, u64>;

/// The measurements of one system under one load in one round.
#[derive(Clone)]
struct Turn {
    sample: Sample,
    server_us: u64,
    own_us: u64,
    threads: Threads,
    flushes: Option<f64>,
}

impl Turn {
    /// `amount` divided by the number of acknowledged records; not finite if there were none.
    fn per_row(&self, amount: u64) -> f64 {
        number(amount) / f64::from(self.sample.rows)
    }

    fn rate(&self) -> f64 {
        f64::from(self.sample.rows) / self.sample.seconds
    }

    fn latency_ms(&self, share: f64) -> f64 {
        percentile_ms(&self.sample.micros, share)
    }
}

/// The measurements of one system under all loads in one round.
struct Round {
    /// The mean share of a core that an idle node uses, in percent.
    idle_percent: f64,
    /// One set of measurements for each `Scenario`.
    turns: Vec<Turn>,
}

fn threads(pids: &[i32]) -> Threads {
    let mut threads = Threads::new();
    for (name, used_us) in pids.iter().flat_map(|pid| process::threads_cpu_us(*pid)) {
        *threads.entry(name).or_default() += used_us;
    }
    threads
}

fn threads_since(before: &Threads, pids: &[i32]) -> Threads {
    let since = |(name, used_us): (String, u64)| {
        let used_us = used_us.saturating_sub(before.get(&name).copied().unwrap_or(0));
        (name, used_us)
    };
    threads(pids).into_iter().map(since).collect()
}

async fn idle_percent(pids: &[i32], time: Duration) -> f64 {
    rests(pids[0]).await;
    let before = threads(pids);
    tokio::time::sleep(time).await;
    number(threads_since(&before, pids).values().sum::<u64>()) / 3.0 / time.as_secs_f64() / 10_000.0
}

async fn turn(system: &System, writers: &mut [Client<'_>], time: Duration, pids: &[i32]) -> Turn {
    drop(drive(writers, WARM_UP).await);
    let own = [i32::try_from(std::process::id()).expect("a process id")];
    let used_us = |pids: &[i32]| pids.iter().filter_map(|pid| process::cpu_ms(*pid)).sum::<u64>() * 1_000;
    let flushed_before = system.flushes().await;
    let before = (threads(pids), used_us(pids), used_us(&own));
    let sample = drive(writers, time).await;
    let (server_us, own_us) = (used_us(pids) - before.1, used_us(&own) - before.2);
    let mut threads = threads_since(&before.0, pids);
    // Assign the remaining CPU time to threads that have exited, such as the threads that recompute vote totals.
    threads.insert("(exited)".to_owned(), server_us.saturating_sub(threads.values().sum()));
    let flushes = system.flushes().await.zip(flushed_before).map(|(after, before)| after - before);
    Turn { sample, server_us, own_us, threads, flushes }
}

/// Measures each load, and stops the system. A load that is listed twice is measured once.
async fn round(system: System, loads: &[Load], time: Duration) -> Round {
    let pids = [0, 1, 2].map(|node| system.pid(node));
    let mut stations = forms::stations();
    let mut round = Round { idle_percent: idle_percent(&pids, time).await, turns: Vec::new() };
    for load in loads {
        if let Some((_, measured)) = loads.iter().zip(&round.turns).find(|(earlier, _)| *earlier == load) {
            round.turns.push(measured.clone());
            continue;
        }
        eprintln!("measuring {} with {} clients", system.name(), load.clients);
        let mut writers = system.writers(&mut stations, *load).await;
        round.turns.push(turn(&system, &mut writers, time, &pids).await);
    }
    round
}

fn record(report: &mut Report, part: &str, name: &str, rakit: &[&Turn], etcd: &[&Turn]) {
    let mut pair = |what: &str, unit: &str, figure: &dyn Fn(&Turn) -> f64| {
        let [rakit, etcd] = [rakit, etcd].map(|turns| turns.iter().copied().map(figure).collect());
        report.pair(part, &format!("{name}: {what}"), unit, rakit, etcd);
    };
    pair("acknowledged", "rows/s", &Turn::rate);
    pair("servers' CPU", "us/row", &|turn| turn.per_row(turn.server_us));
    pair("latency p50 of a request", "ms", &|turn| turn.latency_ms(0.50));
    pair("latency p99 of a request", "ms", &|turn| turn.latency_ms(0.99));
    pair("load generator's CPU", "us/row", &|turn| turn.per_row(turn.own_us));
    let flushes = |turn: &Turn| {
        turn.flushes.map_or(f64::NAN, |flushes| flushes * 1_000.0 / f64::from(turn.sample.rows))
    };
    pair("log flushes, all servers", "per 1,000 rows", &flushes);
    let notable = rakit.iter().flat_map(|turn| {
        turn.threads.iter().filter(|(_, us)| number(**us) > THREAD_SHARE_MIN * number(turn.server_us))
    });
    for thread in notable.map(|(thread, _)| thread).collect::<BTreeSet<_>>() {
        let used = rakit.iter().map(|turn| turn.per_row(turn.threads.get(thread).copied().unwrap_or(0)));
        report.alone(part, &format!("{name}: thread {thread}"), "us/row", used.collect());
    }
    for (side, turns) in [("rakit", rakit), ("etcd", etcd)] {
        let failures: u32 = turns.iter().map(|turn| turn.sample.failures).sum();
        if let Some(reason) = turns.iter().find_map(|turn| turn.sample.reason.as_ref()) {
            report.note(format!("{name}: {failures} requests of {side} failed, such as: {reason}"));
        }
    }
}

/// Runs all rounds with the data in `folder`, and reports them as `part`.
pub(crate) async fn measure(part: &str, folder: &Path, arguments: &Arguments, report: &mut Report) {
    let form = forms::stations()[0].form();
    report.note(format!(
        "peer of {part}: {}, three members, defaults; values of {} bytes",
        kit::etcd::version().await.unwrap_or_default(),
        form.len()
    ));
    let time = Duration::from_secs(arguments.seconds);
    let chosen = |scenario: &&Scenario| {
        arguments.load.is_empty()
            || arguments.load.iter().any(|name| scenario.name.split(',').next() == Some(name))
    };
    let scenarios: Vec<&Scenario> = SCENARIOS.iter().filter(chosen).collect();
    let crowd = scenarios.iter().position(|scenario| scenario.name == CROWD_NAME);
    let (rakit_loads, etcd_loads): (Vec<_>, Vec<_>) =
        scenarios.iter().map(|scenario| (scenario.rakit, scenario.etcd)).unzip();
    let (mut rakit, mut etcd, mut postgres) = (Vec::new(), Vec::new(), Vec::new());
    for _ in 0..arguments.rounds {
        rakit.push(round(System::rakit(folder, None).await, &rakit_loads, time).await);
        etcd.push(round(System::etcd(folder, None).await, &etcd_loads, time).await);
        if crowd.is_some() {
            postgres.push(postgres::round(folder, time, CROWD.clients, form).await);
        }
    }
    if let Some(crowd) = crowd {
        for (place, load) in postgres::LOADS.into_iter().enumerate() {
            let ours = rakit.iter().map(|round| round.turns[crowd].rate()).collect();
            let theirs = postgres.iter().map(|rates| rates[place]).collect();
            report.pair(part, &format!("{CROWD_NAME}: PostgreSQL that {load}"), "rows/s", ours, theirs);
        }
    }
    for (place, scenario) in scenarios.iter().enumerate() {
        let [rakit, etcd] =
            [&rakit, &etcd].map(|rounds| rounds.iter().map(|round| &round.turns[place]).collect::<Vec<_>>());
        record(report, part, scenario.name, &rakit, &etcd);
    }
    let [rakit, etcd] = [rakit, etcd].map(|rounds| rounds.iter().map(|round| round.idle_percent).collect());
    report.pair(part, "idle node", "% of a core", rakit, etcd);
}
