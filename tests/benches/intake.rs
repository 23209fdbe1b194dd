//! Measures photo throughput and the CPU time per photo. Also measures the latency of forms while thousands of slow
//! phones upload.
//!
//! Invariant: each photo in a throughput round is new to the cluster and passes through every stage: TLS, a real
//! `clamd`, the decoder and the storage. As a baseline, `djpeg | cjpeg` re-encodes the same files in each round.

use std::cell::Cell;
use std::io::Write as _;
use std::process::{Command, Stdio};
use std::time::Duration;

use futures_util::future::join_all;
use futures_util::{StreamExt as _, stream};
use kit::clamd::Clamd;
use kit::form;
use kit::node::PASSWORD;
use kit::seaweed::Seaweed;
use reqwest::{Body, Method};
use serde_json::json;
use tests::client::{Officer, send, trusting};
use tests::cluster::Cluster;
use tests::{process, program};
use tokio::time::{Instant, interval, interval_at, sleep};

use crate::Arguments;
use crate::load::percentile;
use crate::report::{Report, Row};

/// The size to which the entry app scales a photo.
const SIDES: (u32, u32) = (1_600, 1_200);
const ROUND_PHOTOS: u32 = 96;
const UPLOADERS: usize = 12;
/// Uploads that one account may have open.
const PHONES_PER_ACCOUNT: usize = 16;
/// Bytes that a slow phone sends at a time. At four sends a second, that is 64 kbit/s.
const DRIP_BYTES: usize = 2_000;
const DRIP_INTERVAL: Duration = Duration::from_millis(250);
/// All slow phones connect within this time. One upload takes longer than this, so all uploads overlap.
const ARRIVAL: Duration = Duration::from_secs(10);
const FORM_INTERVAL: Duration = Duration::from_millis(100);
const VILLAGES: [(&str, u32); 3] = [("3101011001", 900), ("3101011002", 900), ("3101011003", 900)];

struct Setup {
    part: String,
    cluster: Cluster,
    admin: Officer,
    clamd: Clamd,
    store: Option<Seaweed>,
}

pub(crate) async fn measure(arguments: &Arguments, report: &mut Report) {
    let photos: Vec<Vec<u8>> = (0..arguments.rounds * ROUND_PHOTOS).map(page).collect();
    report.note(format!("A photo has {} bytes.", photos[0].len()));
    for storage in &arguments.storage {
        let setup = Setup::start(arguments, storage).await;
        setup.throughput(&photos, report).await;
        if arguments.phones > 0 {
            Box::pin(setup.slow_phones(&photos, arguments.phones, report)).await;
        }
    }
}

/// Pipes `input` through a shell command and returns the output.
fn filter(command: &str, input: &[u8]) -> Vec<u8> {
    let mut child = Command::new("sh")
        .args(["-c", command])
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()
        .unwrap();
    let mut pipe = child.stdin.take().unwrap();
    std::thread::scope(|scope| {
        scope.spawn(move || pipe.write_all(input).expect("cjpeg and djpeg are installed (make setup)"));
        let output = child.wait_with_output().unwrap();
        assert!(output.status.success(), "{command}");
        output.stdout
    })
}

/// A JPEG of ruled paper with marks and sensor noise.
fn page(number: u32) -> Vec<u8> {
    let (mut pixels, mut noise) = (format!("P6 {} {} 255\n", SIDES.0, SIDES.1).into_bytes(), number);
    for (x, y) in (0..SIDES.1).flat_map(|y| (0..SIDES.0).map(move |x| (x, y))) {
        noise = noise.wrapping_mul(1_664_525).wrapping_add(1_013_904_223);
        let is_ink = x % 97 < 2 || y % 61 < 2 || (x / 5 * 7 + y / 7 * 13 + number).is_multiple_of(83);
        let shade = u8::try_from(if is_ink { 50 } else { 190 + x / 80 } + (noise >> 29)).unwrap();
        pixels.extend([shade, shade - 4, shade - 12]);
    }
    filter("cjpeg -quality 70", &pixels)
}

/// CPU time of the child processes that have exited, in milliseconds.
fn children_ms() -> f64 {
    let stat = std::fs::read_to_string("/proc/self/stat").unwrap();
    let fields: Vec<&str> = stat.rsplit(") ").next().unwrap().split(' ').collect();
    fields[13..15].iter().map(|ticks| ticks.parse::<f64>().unwrap() * 10.0).sum()
}

fn number(count: impl TryInto<u32>) -> f64 {
    count.try_into().map_or(f64::NAN, f64::from)
}

async fn upload(officer: &Officer, body: Body) -> u16 {
    let request = officer.request(Method::POST, "/api/v1/attachments").header("Content-Type", "image/jpeg");
    send(request.timeout(Duration::from_mins(3)).body(body)).await.map_or(0, |answer| answer.status)
}

impl Setup {
    async fn start(arguments: &Arguments, storage: &str) -> Self {
        let clamd = Clamd::start().await.unwrap();
        let store =
            if storage == "bucket" { Some(Seaweed::start(&arguments.dir).await.unwrap()) } else { None };
        let settings = store.iter().flat_map(Seaweed::settings).chain([clamd.setting()]).collect();
        let cluster = Cluster::with_settings(&arguments.dir, arguments.nodes, settings).await;
        cluster.load(&VILLAGES).await;
        if store.is_some() {
            let file = cluster.file_path();
            let words = ["attachments", "move", "--to", "bucket", "--cluster", file.to_str().unwrap()];
            program::rakit(words).await.expect_code(0);
        }
        Self { part: format!("intake, {storage}"), admin: cluster.admin(0).await, cluster, clamd, store }
    }

    fn node_pids(&self) -> impl Iterator<Item = i32> {
        (0..self.cluster.nodes().len()).filter_map(|node| self.cluster.pid(node))
    }

    /// Processor time of the nodes, the scanner and the object store, in milliseconds.
    fn cpu_ms(&self) -> [f64; 3] {
        let of = |pid: Option<u32>| pid.and_then(|pid| process::cpu_ms(pid.try_into().ok()?)).unwrap_or(0);
        let nodes = self.node_pids().filter_map(process::cpu_ms).sum();
        [nodes, of(self.clamd.pid()), of(self.store.as_ref().and_then(Seaweed::pid))].map(number)
    }

    /// The officer's client for one node. `turn` selects the node in round-robin order.
    fn at(&self, officer: &Officer, turn: usize) -> Officer {
        officer.at(&self.cluster.nodes()[turn % self.cluster.nodes().len()].officer)
    }

    async fn throughput(&self, photos: &[Vec<u8>], report: &mut Report) {
        let (mut rates, mut reference, mut costs) = (Vec::new(), Vec::new(), [const { Vec::new() }; 3]);
        let count = f64::from(ROUND_PHOTOS);
        for round in photos.chunks(ROUND_PHOTOS.try_into().unwrap()) {
            let (before, began) = (self.cpu_ms(), Instant::now());
            let uploads = stream::iter(round.iter().enumerate())
                .map(async |(turn, photo)| upload(&self.at(&self.admin, turn), photo.clone().into()).await);
            let statuses: Vec<u16> = uploads.buffer_unordered(UPLOADERS).collect().await;
            assert!(statuses.iter().all(|status| *status == 201), "{statuses:?}");
            rates.push(count / began.elapsed().as_secs_f64());
            for ((costs, after), before) in costs.iter_mut().zip(self.cpu_ms()).zip(before) {
                costs.push((after - before) / count);
            }
            let before = children_ms();
            for photo in round {
                filter("djpeg | cjpeg -quality 85", photo);
            }
            reference.push((children_ms() - before) / count);
        }
        let [nodes, scanner, store] = costs;
        report.add(Row::alone(&self.part, "photos a second", "1/s", rates));
        report.add(Row::pair(
            &self.part,
            "CPU time of all nodes, against djpeg and cjpeg",
            "ms",
            nodes,
            reference,
        ));
        report.add(Row::alone(&self.part, "CPU time of the scanner", "ms", scanner));
        report.add(Row::alone(&self.part, "CPU time of the object store", "ms", store));
    }

    async fn phones(&self, count: usize) -> Vec<Officer> {
        let authority = std::fs::read(self.cluster.authority_path()).unwrap();
        let mut phones = Vec::new();
        for account in 0..count.div_ceil(PHONES_PER_ACCOUNT) {
            let name = format!("kpps{account}");
            let body = json!({"accounts": [{"username": name, "role": "reviewer", "scope": "0", "password": PASSWORD}]});
            self.admin.post("/api/v1/master/accounts", &body).await.expect_status(200);
            let officer = Officer::login(self.cluster.http(), &self.admin.base, &name, PASSWORD).await;
            phones.extend((0..PHONES_PER_ACCOUNT).map(|_| officer.over(trusting(&authority))));
        }
        phones.truncate(count);
        phones
    }

    /// Sends forms one after another until `is_over` returns true. Returns their median and 99th-percentile latency.
    async fn forms(&self, stations: &mut Vec<String>, when: &str, is_over: impl Fn() -> bool) -> [Row; 2] {
        let (body, mut ticks, mut micros) =
            (form::body(&form::of_votes([100, 60, 40], 5)), interval(FORM_INTERVAL), Vec::new());
        while !is_over()
            && let Some(station) = stations.pop()
        {
            let due = ticks.tick().await;
            self.admin.put(&station, 0, &body).await.expect_status(201);
            micros.push(u32::try_from(due.elapsed().as_micros()).unwrap_or(u32::MAX));
        }
        [("median", 0.5), ("99 %", 0.99)].map(|(name, share)| {
            let millis = f64::from(percentile(&mut micros, share)) / 1_000.0;
            Row::single(&self.part, &format!("a form {when}, {name}"), "ms", millis)
        })
    }

    /// Measures the latency of forms before and during `count` slow uploads. Forms and uploads go to the same node.
    async fn slow_phones(&self, photos: &[Vec<u8>], count: usize, report: &mut Report) {
        let phones = self.phones(count).await;
        let stations = VILLAGES
            .iter()
            .flat_map(|(village, count)| (1..=*count).map(move |at| format!("{village}{at:03}")));
        let (mut stations, quiet_until) = (stations.collect::<Vec<_>>(), Instant::now() + ARRIVAL);
        let quiet = self.forms(&mut stations, "without uploads", || Instant::now() > quiet_until).await;
        let (began, is_over) = (Instant::now(), Cell::new(false));
        let uploads =
            phones.iter().zip(photos.iter().cycle()).enumerate().map(async |(turn, (phone, photo))| {
                sleep(ARRIVAL.mul_f64(number(turn) / number(count))).await;
                let parts: Vec<_> = photo.chunks(DRIP_BYTES).map(<[u8]>::to_vec).collect();
                let ticks = stream::unfold(interval_at(Instant::now(), DRIP_INTERVAL), async |mut ticks| {
                    Some((ticks.tick().await, ticks))
                });
                let drip = stream::iter(parts).zip(ticks).map(|(part, _)| Ok::<_, std::io::Error>(part));
                upload(phone, Body::wrap_stream(drip)).await
            });
        let uploads = async {
            let statuses = join_all(uploads).await;
            is_over.set(true);
            statuses
        };
        let (statuses, busy) =
            tokio::join!(uploads, self.forms(&mut stations, "during slow uploads", || is_over.get()));
        quiet.into_iter().chain(busy).for_each(|row| report.add(row));
        let stored = statuses.iter().filter(|status| **status == 201).count();
        let peak_kib = self.node_pids().filter_map(process::resident_kib_max).max().unwrap_or_default();
        report.add(Row::single(
            &self.part,
            &format!("stored at the first attempt, of {count} slow uploads"),
            "",
            number(stored),
        ));
        report.add(Row::single(
            &self.part,
            "until the last slow upload is answered",
            "s",
            began.elapsed().as_secs_f64(),
        ));
        report.add(Row::single(&self.part, "peak memory of a node", "MiB", number(peak_kib / 1_024)));
    }
}
