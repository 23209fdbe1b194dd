//! Measures upload time, fetch time and memory after each gigabyte of stored photos.
//!
//! Invariant: large PDF documents fill the store. They take the normal upload path, including the virus scanner and
//! replication. The timed uploads are ordinary phone photos.

use std::time::Instant;

use tests::client::send;
use tests::pictures::pdf;
use tests::process;

use crate::Arguments;
use crate::load::percentile;
use crate::photo_cluster::{PhotoCluster, stations};
use crate::report::{Report, Row};

/// Size of each document that is uploaded to fill the store. It is just below the upload limit.
const FILLING_BYTES: usize = 9_500_000;
/// Number of documents of `FILLING_BYTES` that add up to one gigabyte.
const FILLINGS_PER_GIGABYTE: u32 = 105;
/// Number of concurrent uploads of the large documents that fill the store.
const FILLERS: usize = 2;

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
        setup.rescan(part, gigabytes, report).await;
    }
}

impl PhotoCluster {
    async fn fill(&self, part: &str, gigabyte: u32, report: &mut Report) {
        let started = Instant::now();
        let cpu = self.nodes_cpu_ms();
        let filler = |first: u32| async move {
            let mut micros = Vec::new();
            for number in (first..FILLINGS_PER_GIGABYTE).step_by(FILLERS) {
                let bytes = document(gigabyte * 1_000 + number);
                micros.push(self.upload("application/pdf", bytes).await.1);
            }
            micros
        };
        let parts = futures_util::future::join_all((0..).take(FILLERS).map(filler)).await;
        let mut micros: Vec<u32> = parts.into_iter().flatten().collect();
        let seconds = started.elapsed().as_secs_f64();
        let cpu = u32::try_from(self.nodes_cpu_ms() - cpu).unwrap_or(u32::MAX);
        let what = |what: &str| format!("gigabyte {}: {what}", gigabyte + 1);
        report.add(Row::single(part, &what("time to fill it"), "s", seconds));
        report.add(Row::single(part, &what("nodes' processor time"), "s", f64::from(cpu) / 1_000.0));
        let median = f64::from(percentile(&mut micros, 0.5)) / 1_000.0;
        report.add(Row::single(part, &what("document of 9.5 MB handed in, median"), "ms", median));
    }

    fn nodes_cpu_ms(&self) -> u64 {
        self.node_pids().filter_map(process::cpu_ms).sum()
    }

    /// Times a rescan, which reads every file, checks its hash and scans it.
    async fn rescan(&self, part: &str, gigabytes: u32, report: &mut Report) {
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
        let each = started.elapsed().as_secs_f64() / f64::from(gigabytes.max(1));
        report.add(Row::single(part, "a gigabyte shown to the scanner again", "s", each));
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
