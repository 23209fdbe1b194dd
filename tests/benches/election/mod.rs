//! Measures a whole general election: forms per second, memory, the age of the signed totals, and the restart time.

mod scattered;

use std::fs::{self, File};
use std::process::Command;
use std::time::Instant;

use futures_util::future::join_all;
use rustix::process::Signal;
use serde_json::Value;
use tests::client::{Officer, trusting};
use tests::{process, program, wait};

use self::scattered::Kind;
use crate::Arguments;
use crate::demo::{Demo, START_MAX, peak_mib, pid, text};
use crate::load::number;
use crate::officers::report_latency;
use crate::report::Report;
use crate::site::{Site, TREND};

const PART: &str = "general election";

/// Kills and restarts a node. Reports the node's peak memory and three startup times: until it serves pages, until it
/// serves trends, and until it serves totals.
async fn restart(
    node: &mut Value,
    site: &Site<'_>,
    load: &str,
    form: &str,
    processes: &mut Demo,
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

pub(crate) async fn measure(arguments: &Arguments, report: &mut Report) {
    let folder = tempfile::tempdir_in(&arguments.dir).expect("a directory");
    let dir = arguments.demo.clone().unwrap_or_else(|| folder.path().join("demo"));
    let is_new = !dir.exists();
    let (mut processes, seconds) =
        Demo::general_election(&program::path_of("rakit"), dir, arguments.stations).await;
    let file = processes.file();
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
