//! Measures the latency of forms while thousands of slow phones upload: to the node that takes the forms, there again
//! with the scanner at low priority, and then to an upload node.
//!
//! Invariant: forms are sent from a thread of their own, so the work of playing the phones does not delay them.

use std::net::Ipv4Addr;
use std::process::Command;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use futures_util::future::join_all;
use futures_util::{StreamExt as _, stream};
use kit::form;
use kit::node::PASSWORD;
use kit::seaweed::Seaweed;
use reqwest::Body;
use rustix::io::Errno;
use rustix::process::{Pid, setpriority_process};
use serde_json::json;
use tests::client::{Officer, trusting, trusting_from};
use tests::process;
use tokio::time::{Instant, interval, interval_at, sleep};
use uuid::Uuid;

use crate::intake::upload;
use crate::load::{number, percentile_ms};
use crate::photo_cluster::{PhotoCluster, stations};
use crate::report::Report;

/// Uploads that one account may have open.
const PHONES_PER_ACCOUNT: usize = 16;
/// Bytes that a slow phone sends at a time. At four sends a second, that is 64 kbit/s.
const DRIP_BYTES: usize = 2_000;
const DRIP_INTERVAL: Duration = Duration::from_millis(250);
/// All slow phones connect within this time. One upload takes longer than this, so all uploads overlap.
const ARRIVAL: Duration = Duration::from_secs(10);
/// The `nice` value that the manual gives for a scanner on a voter's machine without systemd.
const SCANNER_NICENESS: i32 = 15;
const FORM_INTERVAL: Duration = Duration::from_millis(200);

struct PhoneBenchmark<'a> {
    setup: &'a PhotoCluster,
    authority: Vec<u8>,
    /// Stations without a form.
    stations: Vec<String>,
    report: &'a mut Report,
}

pub(crate) async fn measure(setup: &PhotoCluster, photos: &[Vec<u8>], count: usize, report: &mut Report) {
    let authority = std::fs::read(setup.cluster.authority_path()).unwrap();
    let mut run = PhoneBenchmark { setup, authority, stations: stations(), report };
    let officers = run.officers(count.div_ceil(PHONES_PER_ACCOUNT)).await;
    let phones = || officers.iter().flat_map(|officer| [officer; PHONES_PER_ACCOUNT]).take(count);
    run.forms_during("without uploads", sleep(ARRIVAL)).await;
    let voter = setup.cluster.pid(0).unwrap();
    run.uploads("at the same node", voter, phones().map(|phone| phone.at(&setup.admin.base)), photos).await;

    let servers = [setup.clamd.pid(), setup.store.as_ref().and_then(Seaweed::pid)].into_iter().flatten();
    servers.clone().for_each(lower_priority);
    let place = "at the same node, scanner and store at low priority";
    run.uploads(place, voter, phones().map(|phone| phone.at(&setup.admin.base)), photos).await;

    // One core stands for the voters' machines, and the others for a machine that has only photos to do.
    let (learner, process) = setup.cluster.add_node("unggah", false).await;
    let cores = std::thread::available_parallelism().unwrap().get();
    if cores == 1 {
        return;
    }
    setup.node_pids().for_each(|pid| pin(pid.unsigned_abs(), "0"));
    servers.chain([process.id()]).for_each(|pid| pin(pid, &format!("1-{}", cores - 1)));
    run.forms_during("without uploads, voters on one core", sleep(ARRIVAL)).await;
    let pid = process.id().cast_signed();
    run.uploads("at an upload node", pid, phones().map(|phone| phone.at(&learner.officer)), photos).await;
}

/// Linux has a priority for each thread. New threads inherit it.
fn lower_priority(pid: u32) {
    for thread in std::fs::read_dir(format!("/proc/{pid}/task")).unwrap() {
        let id = thread.unwrap().file_name().to_str().and_then(|id| Pid::from_raw(id.parse().ok()?));
        let set = setpriority_process(Some(id.expect("a thread id")), SCANNER_NICENESS);
        assert!(matches!(set, Ok(()) | Err(Errno::SRCH)), "{set:?}");
    }
}

fn pin(pid: u32, cores: &str) {
    // `taskset` fails if a thread ends while it runs.
    let try_once = || Command::new("taskset").args(["-acp", cores, &pid.to_string()]).output().unwrap();
    assert!((0..5).any(|_| try_once().status.success()), "taskset -acp {cores} {pid}");
}

async fn upload_slowly(phone: &Officer, photo: &[u8]) -> u16 {
    // The scanner caches its verdicts. A random comment after the JPEG's first marker makes the file new to it.
    let photo = [&photo[..2], &[0xff, 0xfe, 0, 18], Uuid::new_v4().as_bytes(), &photo[2..]].concat();
    let parts: Vec<_> = photo.chunks(DRIP_BYTES).map(<[u8]>::to_vec).collect();
    let ticks = stream::unfold(interval_at(Instant::now(), DRIP_INTERVAL), async |mut ticks| {
        Some((ticks.tick().await, ticks))
    });
    let drip = stream::iter(parts).zip(ticks).map(|(part, _)| Ok::<_, std::io::Error>(part));
    upload(phone, Body::wrap_stream(drip)).await
}

/// Sends forms on schedule until `is_over` is set. Returns their latencies in microseconds.
async fn send_forms(officer: &Officer, stations: &mut Vec<String>, is_over: &AtomicBool) -> Vec<u32> {
    let (body, mut micros) = (form::body(&form::of_votes([100, 60, 40], 5)), Vec::new());
    // The TLS handshake is not timed.
    officer.get("/api/v1/me").await.expect_status(200);
    let mut ticks = interval(FORM_INTERVAL);
    while !is_over.load(Ordering::Relaxed) {
        let due = ticks.tick().await;
        officer.put(&stations.pop().expect("a station without a form"), 0, &body).await.expect_status(201);
        micros.push(u32::try_from(due.elapsed().as_micros()).unwrap_or(u32::MAX));
    }
    micros
}

impl PhoneBenchmark<'_> {
    fn add(&mut self, what: &str, unit: &str, value: f64) {
        self.report.single(&self.setup.part, what, unit, value);
    }

    async fn officers(&self, count: usize) -> Vec<Officer> {
        let (PhotoCluster { cluster, admin, .. }, mut officers) = (self.setup, Vec::new());
        for name in (0..count).map(|account| format!("kpps{account}")) {
            let body = json!({"accounts": [{"username": name, "role": "reviewer", "scope": "0", "password": PASSWORD}]});
            admin.post("/api/v1/master/accounts", &body).await.expect_status(200);
            officers.push(Officer::login(cluster.http(), &admin.base, &name, PASSWORD).await);
        }
        officers
    }

    /// Reports the latency of forms while `work` runs.
    async fn forms_during<T>(&mut self, when: &str, work: impl Future<Output = T>) -> T {
        let (officer, is_over) =
            (self.setup.admin.over(trusting(&self.authority)), Arc::new(AtomicBool::new(false)));
        let (mut stations, flag) = (std::mem::take(&mut self.stations), Arc::clone(&is_over));
        let forms = tokio::task::spawn_blocking(move || {
            let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
            (runtime.block_on(send_forms(&officer, &mut stations, &flag)), stations)
        });
        let result = work.await;
        is_over.store(true, Ordering::Relaxed);
        let (micros, stations) = forms.await.unwrap();
        self.stations = stations;
        for (name, share) in [("median", 0.5), ("99 %", 0.99)] {
            self.add(&format!("a form {when}, {name}"), "ms", percentile_ms(&micros, share));
        }
        result
    }

    /// Each phone uploads one photo from an address of its own, because one address gets only a quarter of the connections.
    /// `pid` is the node that takes the photos.
    async fn uploads(
        &mut self,
        place: &str,
        pid: i32,
        phones: impl Iterator<Item = Officer>,
        photos: &[Vec<u8>],
    ) {
        let addresses = (Ipv4Addr::new(127, 1, 0, 1).to_bits()..u32::MAX).map(Ipv4Addr::from_bits);
        let connect = |(phone, address): (Officer, Ipv4Addr)| {
            phone.over(trusting_from(&self.authority, address.into()))
        };
        let phones: Vec<Officer> = phones.zip(addresses).map(connect).collect();
        let (count, began) = (phones.len(), Instant::now());
        let uploads =
            phones.iter().zip(photos.iter().cycle()).enumerate().map(async |(turn, (phone, photo))| {
                sleep(ARRIVAL.mul_f64(number(turn) / number(count))).await;
                upload_slowly(phone, photo).await
            });
        let statuses = self.forms_during(&format!("during uploads {place}"), join_all(uploads)).await;
        for (wanted, what) in [(201, "stored at the first attempt"), (503, "asked to try again")] {
            let found = statuses.iter().filter(|status| **status == wanted).count();
            self.add(&format!("{place}: {what}, of {count}"), "", number(found));
        }
        self.add(&format!("{place}: until the last answer"), "s", began.elapsed().as_secs_f64());
        let peak_kib = process::resident_kib_max(pid).expect("the node runs");
        self.add(&format!("{place}: peak memory of that node"), "MiB", number(peak_kib / 1_024));
    }
}
