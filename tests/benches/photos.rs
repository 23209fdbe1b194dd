//! Measures upload time, fetch time and memory after each gigabyte of stored photos, and then compares the full
//! cluster with a new one.
//!
//! Invariant: large PDF documents fill the store. They take the normal upload path, including the virus scanner and
//! replication. The timed uploads are ordinary phone photos.

use std::ops::Range;
use std::time::Instant;

use futures_util::{StreamExt as _, stream};
use tests::client::send;
use tests::pictures::pdf;
use tests::process;

use crate::Arguments;
use crate::load::{number, percentile_ms};
use crate::photo_cluster::{PhotoCluster, stations};
use crate::report::Report;

/// Size of each document that is uploaded to fill the store. It is just below the upload limit.
const FILLING_BYTES: usize = 9_500_000;
/// Number of documents of `FILLING_BYTES` that add up to one gigabyte.
const FILLINGS_PER_GIGABYTE: u32 = 105;
/// Number of concurrent uploads of the large documents that fill the store.
const FILLERS: usize = 2;
/// Number of documents that each cluster gets in one round of the comparison.
const ROUND_DOCUMENTS: u32 = 10;

pub(crate) async fn measure(arguments: &Arguments, report: &mut Report) {
    for storage in &arguments.storage {
        let setup = PhotoCluster::start("photos", arguments, storage).await;
        let (part, gigabytes, mut stations) = (&setup.part, arguments.gigabytes, stations());
        for gigabyte in 0..=gigabytes {
            setup.probe(&format!("at {gigabyte} GB"), &mut stations, report).await;
            if gigabyte < gigabytes {
                setup.fill(part, gigabyte, report).await;
            }
        }
        let new = PhotoCluster::start("photos", arguments, storage).await;
        let documents = compare([&setup, &new], arguments, stations, report).await;
        drop(new);
        setup.rescan(part, documents, report).await;
    }
}

/// Gives the full and the new cluster the same work, in turns. A host's speed drifts during the hours of filling, so only
/// this shows the cost of the stored volume. Returns the number of documents in the full cluster.
async fn compare(
    clusters: [&PhotoCluster; 2],
    arguments: &Arguments,
    stations: Vec<String>,
    report: &mut Report,
) -> u32 {
    let mut stored = arguments.gigabytes * FILLINGS_PER_GIGABYTE;
    let mut sides = clusters.map(|cluster| (cluster, stations.clone(), Vec::new()));
    for _ in 0..arguments.rounds {
        for (cluster, stations, rounds) in &mut sides {
            let documents = cluster.upload_documents(stored..stored + ROUND_DOCUMENTS).await;
            let (uploads, fetches) = cluster.time_photos(stations).await;
            let [documents, uploads, fetches] =
                [documents, uploads, fetches].map(|micros| percentile_ms(&micros, 0.5));
            rounds.push([documents, uploads, fetches, cluster.memory_mib()]);
        }
        stored += ROUND_DOCUMENTS;
    }
    let figures =
        [("document uploaded", "ms"), ("photo uploaded", "ms"), ("photo fetched", "ms"), ("memory", "MiB")];
    for (column, (what, unit)) in figures.into_iter().enumerate() {
        let [full, new] =
            sides.each_ref().map(|(.., rounds)| rounds.iter().map(|round| round[column]).collect());
        report.pair(&clusters[0].part, &format!("{what}, against a new cluster"), unit, full, new);
    }
    stored
}

impl PhotoCluster {
    /// Returns the microseconds of each upload.
    async fn upload_documents(&self, numbers: Range<u32>) -> Vec<u32> {
        let uploads = stream::iter(numbers)
            .map(async |number| self.upload("application/pdf", document(number)).await.1);
        uploads.buffer_unordered(FILLERS).collect().await
    }

    async fn fill(&self, part: &str, gigabyte: u32, report: &mut Report) {
        let started = Instant::now();
        let cpu = self.nodes_cpu_ms();
        let first = gigabyte * FILLINGS_PER_GIGABYTE;
        let median = percentile_ms(&self.upload_documents(first..first + FILLINGS_PER_GIGABYTE).await, 0.5);
        let seconds = started.elapsed().as_secs_f64();
        let cpu = number(self.nodes_cpu_ms() - cpu);
        let what = |what: &str| format!("gigabyte {}: {what}", gigabyte + 1);
        report.single(part, &what("time to fill it"), "s", seconds);
        report.single(part, &what("nodes' processor time"), "s", cpu / 1_000.0);
        report.single(part, &what("document of 9.5 MB handed in, median"), "ms", median);
    }

    fn nodes_cpu_ms(&self) -> u64 {
        self.node_pids().filter_map(process::cpu_ms).sum()
    }

    /// Times a rescan, which reads every file, checks its hash and scans it.
    async fn rescan(&self, part: &str, documents: u32, report: &mut Report) {
        let started = Instant::now();
        let ops = &self.cluster.nodes()[0].ops;
        let path = "/api/v1/attachments/rescan";
        send(self.cluster.http().post(format!("{ops}{path}"))).await.expect("an answer").expect_status(202);
        let patience = std::time::Duration::from_hours(2);
        tests::wait::until_within(patience, "the end of the pass", async || {
            let progress = self.cluster.ops(0, path).await?.json();
            assert_ne!(progress["state"], "failed", "{progress}");
            (progress["state"] == "done").then_some(())
        })
        .await;
        let each =
            started.elapsed().as_secs_f64() * f64::from(FILLINGS_PER_GIGABYTE) / f64::from(documents.max(1));
        report.single(part, "a gigabyte shown to the scanner again", "s", each);
        self.cluster.rakit(&["status"]).await.expect_code(0);
    }
}

/// A PDF with one large image. It is not marked as JPEG, because `clamd` would extract a JPEG and scan its bytes again.
fn document(number: u32) -> Vec<u8> {
    let noise = noise(number, FILLING_BYTES);
    let head = format!(
        "<</Type /XObject /Subtype /Image /Width 9 /Height 9 /Filter /JPXDecode /Length {}>>\nstream\n",
        noise.len()
    );
    pdf("", &[[head.as_bytes(), &noise, b"\nendstream"].concat()])
}

/// Incompressible bytes, different for each seed.
fn noise(seed: u32, length: usize) -> Vec<u8> {
    let mut state = u64::from(seed).wrapping_mul(0x9e37_79b9_7f4a_7c15) | 1;
    let mut bytes = Vec::with_capacity(length + 8);
    while bytes.len() < length {
        state ^= state << 13;
        state ^= state >> 7;
        state ^= state << 17;
        bytes.extend_from_slice(&state.to_le_bytes());
    }
    bytes.truncate(length);
    bytes
}
