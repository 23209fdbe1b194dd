//! Measures a whole general election: forms per second, memory, the age of the signed totals, and the restart time.
//!
//! Invariant: `rakit demo` loads the election into three nodes. The nodes are killed at the end, even after a failure.

mod scattered;
mod site;

use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use futures_util::future::join_all;
use rustix::process::Signal;
use serde_json::Value;
use tests::client::{Officer, trusting};
use tests::{process, program, wait};

use self::scattered::Kind;
use self::site::{SAMPLE_INTERVAL, Site, TREND};
use crate::Arguments;
use crate::load::number;
use crate::officers::report_latency;
use crate::report::Report;

const PART: &str = "general election";
/// Timeout for one progress step of the demo, which covers 300,000 stations.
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

fn peak_mib(pid: i32) -> f64 {
    number(process::resident_kib_max(pid).expect("the node runs")) / 1_024.0
}

/// Kills the demo, its nodes and any restarted node on drop.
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

/// Kills and restarts a node. Reports the node's peak memory and three startup times: until it serves pages, until it
/// serves trends, and until it serves totals.
async fn restart(
    node: &mut Value,
    site: &Site<'_>,
    load: &str,
    form: &str,
    processes: &mut Processes,
    report: &mut Report,
) {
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
        (what, began.elapsed().as_secs_f64())
    };
    for (what, seconds) in join_all(paths.map(answered)).await {
        report.single(PART, &format!("{load}: from a start until {what} answer"), "s", seconds);
    }
    report.single(PART, &format!("{load}: peak memory of the restarted node"), "MiB", peak_mib(restarted));
    node["pid"] = restarted.into();
}

/// Runs the demo until it has sent all forms. Returns its `cluster.json`, and the seconds that sending the forms took.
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
    // Kill the demo process but not its nodes. Its last step would read the whole feed and disturb the measurement.
    drop(processes.children[0].kill());
    (read_json(&dir.join("cluster.json")).expect("cluster.json"), began.elapsed().as_secs_f64())
}

pub(crate) async fn measure(arguments: &Arguments, report: &mut Report) {
    let folder = tempfile::tempdir_in(&arguments.dir).expect("a directory");
    let dir = arguments.demo.clone().unwrap_or_else(|| folder.path().join("demo"));
    let (is_new, mut processes) = (!dir.exists(), Processes { dir, children: Vec::new() });
    let (file, seconds) = play(&mut processes, arguments.stations).await;
    let mut nodes = file["nodes"].as_array().expect("nodes").clone();
    let authority = fs::read(text(&file["ca"])).expect("the authority's certificate");
    let http = trusting(&authority);
    let sites = [0, 1, 2].map(|node| Site { http: &http, base: text(&file["nodes"][node]["public"]) });
    let count = usize::try_from(u64::from(arguments.forms) * arguments.duration).expect("a small number");
    let peaks = |nodes: &[Value]| nodes.iter().map(pid).map(peak_mib).collect();
    let (site, loaded) = (&sites[0], Instant::now());
    // The load can starve the low-priority threads that compute totals and trends, so wait until they catch up.
    join_all(sites.iter().map(Site::catch_up)).await;
    if is_new {
        let entries = site.size("/log/checkpoint").await.expect("a checkpoint");
        report.single(PART, &format!("{entries} forms in batches"), "/s", number(entries) / seconds);
        report.single(PART, "then until totals and trends have all", "s", loaded.elapsed().as_secs_f64());
        report.alone(PART, "peak memory of a node after these", "MiB", peaks(&nodes));
    }
    let [name, password] = ["username", "password"].map(|key| text(&file["admin"][key]));
    let admin = Officer::login(&http, text(&nodes[0]["officer"]), name, password).await;
    for (kind, what) in [(Kind::FirstForms, "first forms"), (Kind::Corrections, "corrections")] {
        let forms = scattered::prepare(site, &admin, kind, count).await;
        join_all(sites.iter().map(Site::catch_up)).await;
        let bases = nodes.iter().map(|node| text(&node["officer"])).cycle().take(arguments.clients);
        let officers: Vec<Officer> = bases.map(|base| admin.at(base).over(trusting(&authority))).collect();
        let (sample, age) = scattered::send_all(&officers, site, &forms, arguments).await;
        report_latency(PART, &format!("{} scattered {what} a second", arguments.forms), &sample, report);
        report.single(PART, &format!("{what}: highest age of the signed totals"), "s", age);
        report.alone(PART, &format!("{what}: peak memory of a node"), "MiB", peaks(&nodes));
        restart(&mut nodes[0], site, what, &forms[0].path, &mut processes, report).await;
    }
}
