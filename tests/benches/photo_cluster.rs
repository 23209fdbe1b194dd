//! A cluster that takes photos: nodes, a real `clamd`, and for a bucket a real object store.

use std::time::Instant;

use kit::clamd::Clamd;
use kit::form;
use kit::seaweed::Seaweed;
use reqwest::Method;
use serde_json::json;
use tests::client::{Officer, send};
use tests::cluster::Cluster;
use tests::pictures::photo;
use tests::{process, wait};

use crate::Arguments;
use crate::load::{number, percentile_ms};
use crate::report::Report;

/// Number of photos in one measurement of latency.
const PROBES: u32 = 12;
/// How many times each of these photos is fetched.
const FETCHES: u32 = 4;
/// Stores the 16-byte photos of `many-photos` inline in SeaweedFS's filer, which is faster than writing them to volumes.
const STORE_FLAGS: &[&str] = &["-filer.saveToFilerLimit=17"];
const VILLAGES: [(&str, u32); 3] = [("3101011001", 900), ("3101011002", 900), ("3101011003", 900)];

pub(crate) struct PhotoCluster {
    /// The name of the benchmark's part in the report.
    pub(crate) part: String,
    pub(crate) cluster: Cluster,
    pub(crate) admin: Officer,
    pub(crate) clamd: Clamd,
    pub(crate) store: Option<Seaweed>,
}

/// The stations that every such cluster has.
pub(crate) fn stations() -> Vec<String> {
    VILLAGES
        .iter()
        .flat_map(|(village, count)| (1..=*count).map(move |at| format!("{village}{at:03}")))
        .collect()
}

impl PhotoCluster {
    /// `storage` is `nodes` or `bucket`.
    pub(crate) async fn start(part: &str, arguments: &Arguments, storage: &str) -> Self {
        let clamd = Clamd::start().await.unwrap();
        let store = Seaweed::start_with(arguments.store_dir.as_ref().unwrap_or(&arguments.dir), STORE_FLAGS);
        let store = if storage == "bucket" { Some(store.await.unwrap()) } else { None };
        let settings = store.iter().flat_map(Seaweed::settings).chain([clamd.setting()]).collect();
        let cluster = Cluster::with_settings(&arguments.dir, arguments.nodes, settings).await;
        cluster.all_ready().await;
        cluster.load(&VILLAGES).await;
        if store.is_some() {
            cluster.rakit(&["attachments", "move", "--to", "bucket"]).await.expect_code(0);
        }
        Self { part: format!("{part}, {storage}"), admin: cluster.admin(0).await, cluster, clamd, store }
    }

    pub(crate) fn node_pids(&self) -> impl Iterator<Item = i32> {
        (0..self.cluster.nodes().len()).filter_map(|node| self.cluster.pid(node))
    }

    /// Returns the name of the stored file, and the microseconds that the upload took. Like the app, it repeats
    /// an upload that gets 503.
    pub(crate) async fn upload(&self, kind: &str, bytes: Vec<u8>) -> (String, u32) {
        let started = Instant::now();
        let request = self.admin.request(Method::POST, "/api/v1/attachments").header("Content-Type", kind);
        let request = request.body(bytes);
        let attempt = async || {
            Some(send(request.try_clone()?).await.expect("an answer")).filter(|answer| answer.status != 503)
        };
        let answer = wait::until("an upload", attempt).await.expect_status(201);
        let micros = u32::try_from(started.elapsed().as_micros()).unwrap_or(u32::MAX);
        (answer.json()["sha256"].as_str().expect("a name").to_owned(), micros)
    }

    /// Uploads photos, attaches them to forms and fetches them, one at a time. Returns the microseconds of each
    /// upload and of each fetch.
    pub(crate) async fn time_photos(&self, stations: &mut Vec<String>) -> (Vec<u32>, Vec<u32>) {
        let (mut uploads, mut fetches) = (Vec::new(), Vec::new());
        for _ in 0..PROBES {
            let bytes = photo(stations.len().try_into().unwrap(), (1_600, 1_200));
            let (name, micros) = self.upload("image/jpeg", bytes).await;
            uploads.push(micros);
            let station = stations.pop().expect("a station without a form");
            let mut body = form::body(&form::of_votes([100, 60, 40], 5));
            body["attachments"] = json!([name]);
            let stored = self.admin.put(&station, 0, &body).await.expect_status(201);
            let index = stored.json()["receipt"]["index"].as_u64().expect("an index");
            let url = format!(
                "{}/api/v1/attachments/{name}?min_index={index}",
                self.cluster.nodes()[self.cluster.nodes().len() - 1].public
            );
            for _ in 0..FETCHES {
                let started = Instant::now();
                let response = self.cluster.http().get(&url).send().await.expect("an answer");
                assert_eq!(response.status().as_u16(), 200);
                drop(response.bytes().await.expect("all bytes"));
                fetches.push(u32::try_from(started.elapsed().as_micros()).unwrap_or(u32::MAX));
            }
        }
        (uploads, fetches)
    }

    /// Resident memory of the node that uses the most.
    pub(crate) fn memory_mib(&self) -> f64 {
        let kib = self.node_pids().filter_map(process::resident_kib).max().unwrap_or_default();
        number(kib / 1024)
    }

    /// Reports the latency of photos and the nodes' memory.
    pub(crate) async fn probe(&self, when: &str, stations: &mut Vec<String>, report: &mut Report) {
        let (uploads, fetches) = self.time_photos(stations).await;
        let at = |what: &str| format!("{when}: {what}");
        let mut row = |what: &str, unit: &str, value: f64| report.single(&self.part, &at(what), unit, value);
        row("photo uploaded, median", "ms", percentile_ms(&uploads, 0.5));
        row("photo fetched, median", "ms", percentile_ms(&fetches, 0.5));
        row("photo fetched, 95 %", "ms", percentile_ms(&fetches, 0.95));
        row("most memory of a node", "MiB", self.memory_mib());
    }
}
