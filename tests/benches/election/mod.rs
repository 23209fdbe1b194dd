//! A whole general election: its rate and memory, the age of its signed totals, and a restart.
//!
//! Invariant: `rakit demo` loads it into three nodes. The nodes end with the measurement, also after a failure.

use std::cell::RefCell;
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant, SystemTime};

use futures_util::future::join_all;
use futures_util::{StreamExt as _, stream};
use reqwest::{Client, Method};
use rustix::process::Signal;
use serde_json::{Value, json};
use tests::client::{Officer, send, trusting};
use tests::{process, program, wait};
use uuid::Uuid;

use crate::Arguments;
use crate::load::Sample;
use crate::officers::{Arrivals, told};
use crate::report::{Report, Row};

const PART: &str = "general election";
const TREND: &str = "/api/v1/trend/ppwp/0";
const BALLOTS: usize = 5;
const SAMPLE_INTERVAL: Duration = Duration::from_millis(500);
const READERS: usize = 8;
/// The demo counts its progress in steps of 300,000 stations.
const STEP_MAX: Duration = Duration::from_mins(45);
const START_MAX: Duration = Duration::from_mins(10);

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_else(|| panic!("{value} is a text"))
}

fn read_json(path: &Path) -> Option<Value> {
    serde_json::from_slice(&fs::read(path).ok()?).ok()
}

fn pid(node: &Value) -> i32 {
    node["pid"].as_i64().and_then(|pid| pid.try_into().ok()).expect("a process id")
}

fn fraction(number: u64) -> f64 {
    f64::from(u32::try_from(number).unwrap_or(u32::MAX))
}

fn peak_mib(pid: i32) -> f64 {
    fraction(process::resident_kib_max(pid).expect("the node runs")) / 1_024.0
}

/// The demo, its nodes, and a node that was started again.
struct Processes {
    dir: PathBuf,
    children: Vec<Child>,
}

impl Drop for Processes {
    fn drop(&mut self) {
        for child in &mut self.children {
            drop((child.kill(), child.wait()));
        }
        let file = read_json(&self.dir.join("cluster.json")).unwrap_or_default();
        let nodes = file["nodes"].as_array().into_iter().flatten().map(pid);
        nodes.filter(|pid| process::runs(*pid)).for_each(|pid| process::signal(pid, Signal::KILL));
    }
}

/// The public listener of a node.
struct Site<'a> {
    http: &'a Client,
    base: &'a str,
}

impl Site<'_> {
    async fn get(&self, path: &str) -> Option<String> {
        let answer = send(self.http.get(format!("{}{path}", self.base))).await.ok()?;
        (answer.status == 200).then_some(answer.text)
    }

    async fn json(&self, path: &str) -> Value {
        serde_json::from_str(&wait::until(path, async || self.get(path).await).await).expect("JSON")
    }

    /// The children of these regions, without empty ones.
    async fn below(&self, regions: Vec<String>) -> Vec<Vec<String>> {
        let children = async |region| {
            let page = self.json(&format!("/api/v1/regions/{region}")).await;
            let children = page["children"].as_array().into_iter().flatten();
            children
                .filter(|child| child["stations"] != 0)
                .map(|child| text(&child["code"]).to_owned())
                .collect()
        };
        stream::iter(regions).map(children).buffered(READERS).collect().await
    }

    /// The number of entries in a signed note.
    async fn size(&self, note: &str) -> Option<u64> {
        self.get(note).await?.lines().nth(1)?.parse().ok()
    }

    /// Waits until totals and trends have all entries of the log.
    async fn catch_up(&self) {
        wait::until_within(START_MAX, "totals and trends", async || {
            tokio::time::sleep(SAMPLE_INTERVAL).await;
            let is_signed = self.size("/log/totals").await? == self.size("/log/checkpoint").await?;
            self.get(TREND).await.filter(|_| is_signed)
        })
        .await;
    }

    /// The log time of the signed totals, in milliseconds.
    async fn totals_time(&self) -> Option<u64> {
        self.get("/log/totals").await?.lines().find_map(|line| line.strip_prefix("time ")?.parse().ok())
    }
}

/// A correction that repeats a form.
struct Correction {
    /// Contest and station.
    path: String,
    revision: u64,
    body: String,
}

/// Corrections of the first station of random villages, in random order. No two share contest and village.
async fn corrections(site: &Site<'_>, count: usize) -> Vec<Correction> {
    let mut places = vec!["0".to_owned()];
    for _ in ["provinces", "regencies", "districts", "villages"] {
        places = site.below(places).await.concat();
    }
    places.sort_by_cached_key(|_| Uuid::new_v4());
    // Jakarta and the stations abroad have fewer ballots.
    places.truncate(count / (BALLOTS - 1));
    let stations = site.below(places).await.into_iter().filter_map(|stations| stations.into_iter().next());
    let of_station = async |station: String| {
        let (page, mut found) = (site.json(&format!("/api/v1/stations/{station}")).await, Vec::new());
        for contest in page["contests"].as_array().into_iter().flatten().map(text) {
            let page = site.json(&format!("/api/v1/stations/{station}/{contest}")).await;
            let flags = page["flags"].as_array().into_iter().flatten();
            let confirm: Vec<_> =
                flags.filter(|flag| flag["severity"] == "confirm").map(|flag| &flag["rule"]).collect();
            let body = json!({"form": page["form"], "confirm": confirm, "reason": "sesuai formulir", "attachments": [], "observed_at": null});
            let (path, revision) = (format!("{contest}/{station}"), page["revision"].as_u64().unwrap_or(0));
            found.extend((revision > 0).then(|| Correction { path, revision, body: body.to_string() }));
        }
        found
    };
    let mut all = stream::iter(stations).map(of_station).buffer_unordered(READERS).concat().await;
    all.sort_by_cached_key(|_| Uuid::new_v4());
    assert!(all.len() >= count, "{} forms are too few for this rate and duration", all.len());
    all
}

async fn correct(officer: &Officer, Correction { path, revision, body }: &Correction) -> Result<u32, String> {
    let request = officer
        .request(Method::PUT, &format!("/api/v1/tallies/{path}"))
        .header("Idempotency-Key", Uuid::new_v4().to_string())
        .header("If-Match", format!("\"{revision}\""))
        .header("Content-Type", "application/json");
    let answer = send(request.body(body.clone())).await?;
    if answer.status == 200 { Ok(1) } else { Err(format!("{} {}", answer.status, answer.text)) }
}

/// Sends the corrections on schedule. Returns their latencies, and the highest age of the totals in seconds.
async fn scattered(
    officers: &[Officer],
    site: &Site<'_>,
    forms: &[Correction],
    arguments: &Arguments,
) -> (Sample, f64) {
    let now_ms =
        || u64::try_from(SystemTime::UNIX_EPOCH.elapsed().expect("a clock").as_millis()).expect("a clock");
    let (arrivals, began_ms) = (Arrivals::new(arguments.forms, arguments.duration), now_ms());
    let client = async |officer| {
        let mut sample = Sample::default();
        while let Some((number, due)) = arrivals.next().await {
            sample.add(due, correct(officer, &forms[usize::try_from(number).expect("a small number")]).await);
        }
        sample
    };
    let age_ms = RefCell::new(0);
    let sampling = async {
        loop {
            // Totals from before the first correction lacked nothing until then.
            let time = site.totals_time().await.unwrap_or(0).max(began_ms);
            age_ms.replace_with(|age_ms| now_ms().saturating_sub(time).max(*age_ms));
            tokio::time::sleep(SAMPLE_INTERVAL).await;
        }
    };
    let parts = tokio::select! {
        parts = join_all(officers.iter().map(client)) => parts,
        never = sampling => never,
    };
    (Sample::joined(parts, arrivals.began), fraction(age_ms.take()) / 1_000.0)
}

/// Kills a node and starts it again.
async fn restart(node: &Value, site: &Site<'_>, form: &str, processes: &mut Processes, report: &mut Report) {
    process::signal(pid(node), Signal::KILL);
    process::gone(pid(node)).await;
    let command: Vec<&str> = node["command"].as_array().into_iter().flatten().map(text).collect();
    let log = File::create(processes.dir.join("restarted.log")).expect("a file");
    let began = Instant::now();
    let child = Command::new(command[0]).args(&command[1..]).stderr(log).spawn().expect("the node starts");
    let restarted = i32::try_from(child.id()).expect("a process id");
    processes.children.push(child);
    let proof = format!("/log/totals/{form}");
    let paths = [("pages", "/readyz"), ("trends", TREND), ("totals", &proof)];
    let answered = async |(what, path)| {
        wait::until_within(START_MAX, path, async || site.get(path).await).await;
        Row::single(PART, &format!("from a start until {what} answer"), "s", began.elapsed().as_secs_f64())
    };
    join_all(paths.map(answered)).await.into_iter().for_each(|row| report.add(row));
    report.add(Row::single(PART, "peak memory of the restarted node", "MiB", peak_mib(restarted)));
}

/// Plays all forms. Returns the demo's `cluster.json`, and the seconds since its last station was defined.
async fn play(processes: &mut Processes, stations: u64) -> (Value, f64) {
    let (dir, port) = (&processes.dir, kit::ports::free(3).expect("free ports").to_string());
    let mut demo = Command::new(program::path_of("rakit"));
    demo.args(["demo", "--ballots", "5", "--speed", "1000000", "--stations", &stations.to_string()]);
    if !dir.exists() {
        demo.args(["--base-port", &port]);
    }
    demo.arg("--dir").arg(dir).stdin(Stdio::null()).stdout(std::io::stderr());
    let (mut began, progress) = (Instant::now(), dir.join("progress.json"));
    drop(fs::remove_file(dir.join("cluster.json")));
    processes.children.push(demo.spawn().expect("the demo starts"));
    let mut played = 0;
    while played < stations {
        played = wait::until_within(STEP_MAX, "the demo's progress", async || {
            tokio::time::sleep(SAMPLE_INTERVAL).await;
            assert!(matches!(processes.children[0].try_wait(), Ok(None)), "the demo has ended");
            let progress = read_json(&dir.join("cluster.json")).and(read_json(&progress))?;
            if progress["stations"] != stations {
                began = Instant::now();
            }
            progress["played"].as_u64().filter(|now| *now > played)
        })
        .await;
    }
    // Its last step reads the whole feed, which would disturb what follows. The nodes outlive it.
    drop(processes.children[0].kill());
    (read_json(&dir.join("cluster.json")).expect("cluster.json"), began.elapsed().as_secs_f64())
}

pub(crate) async fn measure(arguments: &Arguments, report: &mut Report) {
    let folder = tempfile::tempdir_in(&arguments.dir).expect("a directory");
    let dir = arguments.demo.clone().unwrap_or_else(|| folder.path().join("demo"));
    let (is_new, mut processes) = (!dir.exists(), Processes { dir, children: Vec::new() });
    let (file, seconds) = play(&mut processes, arguments.stations).await;
    let nodes = file["nodes"].as_array().expect("nodes");
    let authority = fs::read(text(&file["ca"])).expect("the authority's certificate");
    let http = trusting(&authority);
    let site = Site { http: &http, base: text(&nodes[0]["public"]) };
    let count = usize::try_from(u64::from(arguments.forms) * arguments.duration).expect("a small number");
    let peaks = || nodes.iter().map(pid).map(peak_mib).collect();
    let loaded = Instant::now();
    // A load that saturates the cores leaves little time for threads of low priority.
    for node in nodes {
        Site { http: &http, base: text(&node["public"]) }.catch_up().await;
    }
    if is_new {
        let entries = site.size("/log/checkpoint").await.expect("a checkpoint");
        report.add(Row::single(
            PART,
            &format!("{entries} forms in batches"),
            "/s",
            fraction(entries) / seconds,
        ));
        report.add(Row::single(
            PART,
            "then until totals and trends have all",
            "s",
            loaded.elapsed().as_secs_f64(),
        ));
        report.add(Row::alone(PART, "peak memory of a node after all first forms", "MiB", peaks()));
    }
    let forms = corrections(&site, count).await;

    let [name, password] = ["username", "password"].map(|key| text(&file["admin"][key]));
    let admin = Officer::login(&http, text(&nodes[0]["officer"]), name, password).await;
    let bases = nodes.iter().map(|node| text(&node["officer"])).cycle().take(arguments.clients);
    let officers: Vec<Officer> = bases.map(|base| admin.at(base).over(trusting(&authority))).collect();
    let (mut sample, age) = scattered(&officers, &site, &forms, arguments).await;
    told(PART, &format!("{} scattered corrections a second", arguments.forms), &mut sample, report);
    report.add(Row::single(PART, "highest age of the signed totals meanwhile", "s", age));
    report.add(Row::alone(PART, "peak memory of a node afterwards", "MiB", peaks()));
    restart(&nodes[0], &site, &forms[0].path, &mut processes, report).await;
}
