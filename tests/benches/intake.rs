//! Measures photo throughput and the CPU time per photo.
//!
//! Invariant: each photo in a throughput round is new to the cluster and passes through every stage: TLS, a real
//! `clamd`, the decoder and the storage. As a baseline, `djpeg | cjpeg` re-encodes the same files in each round.

use std::io::Write as _;
use std::process::{Command, Stdio};
use std::time::Duration;

use futures_util::{StreamExt as _, stream};
use kit::seaweed::Seaweed;
use reqwest::{Body, Method};
use tests::client::{Officer, send};
use tests::process;
use tokio::time::Instant;

use crate::Arguments;
use crate::load::number;
use crate::photo_cluster::PhotoCluster;
use crate::report::Report;

/// The size to which the entry app scales a photo.
const SIDES: (u32, u32) = (1_600, 1_200);
const ROUND_PHOTOS: u32 = 96;
const UPLOADERS: usize = 12;

pub(crate) async fn measure(arguments: &Arguments, report: &mut Report) {
    let photos: Vec<Vec<u8>> = (0..arguments.rounds * ROUND_PHOTOS).map(page).collect();
    report.note(format!("A photo has {} bytes.", photos[0].len()));
    for storage in &arguments.storage {
        let setup = PhotoCluster::start("intake", arguments, storage).await;
        setup.throughput(&photos, report).await;
        if arguments.phones > 0 {
            Box::pin(crate::slow_phones::measure(&setup, &photos, arguments.phones, report)).await;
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

pub(crate) async fn upload(officer: &Officer, body: Body) -> u16 {
    let request = officer.request(Method::POST, "/api/v1/attachments").header("Content-Type", "image/jpeg");
    send(request.timeout(Duration::from_mins(3)).body(body)).await.map_or(0, |answer| answer.status)
}

impl PhotoCluster {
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
        report.alone(&self.part, "photos a second", "1/s", rates);
        report.pair(&self.part, "CPU time of all nodes, against djpeg and cjpeg", "ms", nodes, reference);
        report.alone(&self.part, "CPU time of the scanner", "ms", scanner);
        report.alone(&self.part, "CPU time of the object store", "ms", store);
    }
}
