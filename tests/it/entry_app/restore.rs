//! Tests that phones return what a restored cluster lacks.

use std::net::TcpListener;
use std::path::{Path, PathBuf};
use std::time::Duration;

use kit::clamd::Clamd;
use kit::country::regions_csv;
use kit::form;
use kit::node::{self, Node};
use kit::process::Process;
use rustix::process::Signal;
use serde_json::{Value, json};
use tempfile::TempDir;
use tests::browser;
use tests::client::{self, Officer};
use tests::cluster::{Cluster, serve};
use tests::files::text;
use tests::follower::Follower;
use tests::program::{path_of, rakit};
use tokio::task::JoinSet;
use tokio::time::{Instant, interval_at};
use uuid::Uuid;

use super::{NEIGHBOUR_VILLAGE, VILLAGE, cluster, contests, settings};
use crate::common_name;

/// Each writer reports the stations of its own village. Together they send 500 forms a second.
const WRITERS: u32 = 50;
const WRITER_PAUSE: Duration = Duration::from_millis(100);
/// After a slow answer, a writer pauses this many times as long. Nodes put forms before photos, so a load that takes a
/// slow machine's whole processor would keep the phones' photos waiting.
const WRITER_BACKOFF: u32 = 4;
const WRITER_STATIONS: u32 = 900;

/// A cluster behind a load balancer that the script opens.
struct Installation {
    cluster: Cluster,
    settings: Value,
    environment: Vec<(String, String)>,
    backups: PathBuf,
    _parts: (TempDir, Clamd),
}

impl Installation {
    async fn start() -> Self {
        let (folder, scanner) = (tempfile::tempdir().unwrap(), Clamd::start().await.unwrap());
        // Until the script opens the port, the listener keeps the nodes from choosing it.
        let port = kit::ports::free(1).unwrap();
        let reserved = TcpListener::bind(("127.0.0.1", port)).unwrap();
        // A restored cluster has a new authority, so phones trust it only through the common name.
        common_name::public_authority(folder.path()).await;
        let mut environment = common_name::settings(folder.path(), &format!("https://localhost:{port}"));
        environment.push(scanner.setting());
        let cluster = cluster(environment.clone()).await;
        drop(reserved);
        let mut settings = settings(&cluster);
        settings["doorPort"] = json!(port);
        settings["issuer"] = json!(folder.path().join("issuer.pem"));
        settings["neighbourStation"] = json!(format!("{}001", NEIGHBOUR_VILLAGE.0));
        let backups = folder.path().join("backups");
        Self { cluster, settings, environment, backups, _parts: (folder, scanner) }
    }

    /// Starts a new cluster from the backups. Returns its processes, and its addresses for the script.
    async fn restore(&self, name: &Path) -> (Vec<Process>, Value) {
        let target = self.cluster.folder().join(name);
        let port = kit::ports::free(3).unwrap().to_string();
        let words = ["restore", text(&self.backups), "--cluster-dir", text(&target), "--nodes", "3"];
        let printed = rakit([&words[..], &["--base-port", &port, "--json"]].concat()).await.expect_code(0);
        let nodes = node::parse(&path_of("rakit"), &printed.stdout).unwrap().into_iter();
        let nodes: Vec<Node> =
            nodes.map(|node| Node { environment: self.environment.clone(), ..node }).collect();
        let officers: Vec<&str> = nodes.iter().map(|node| node.officer.as_str()).collect();
        (serve(&nodes).await, json!({"officers": officers, "authority": target.join("ca/ca.pem")}))
    }
}

#[tokio::test]
#[ignore = "needs a browser and clamd"]
async fn phones_return_lost_forms_and_photos_after_a_restore() {
    let installation = Installation::start().await;
    let Installation { cluster, backups, settings, .. } = &installation;
    let mut restored = Vec::new();
    browser::play_with("restore", settings, async |line| {
        if line.get("backup").is_some() {
            cluster.rakit(&["backup", text(backups), "--no-photos"]).await.expect_code(0);
            return Some(json!({}));
        }
        let name = Path::new(line["restore"].as_str()?);
        cluster.kill_all().await;
        restored.clear();
        let addresses;
        (restored, addresses) = installation.restore(name).await;
        Some(addresses)
    })
    .await;
}

fn village(writer: u32) -> String {
    format!("320101{}", 1_001 + writer)
}

/// Reports a village's stations until its node is gone. Returns the number of accepted forms.
async fn report_village(officer: Officer, writer: u32) -> u32 {
    let body = form::body(&form::of_votes([30, 20, 10], 1));
    let mut turns = interval_at(Instant::now() + WRITER_PAUSE * writer / WRITERS, WRITER_PAUSE);
    let mut accepted = 0;
    for number in 1..=WRITER_STATIONS {
        turns.tick().await;
        let request =
            officer.put_request(&format!("{}{number:03}", village(writer)), 0, Uuid::new_v4(), &body);
        let sent = Instant::now();
        let Ok(answer) = client::send(request).await else { break };
        if sent.elapsed() * WRITER_BACKOFF > WRITER_PAUSE {
            turns.reset_after(sent.elapsed() * WRITER_BACKOFF);
        }
        accepted += u32::from(answer.status == 201);
    }
    accepted
}

#[tokio::test]
#[ignore = "needs a browser and clamd"]
async fn phones_complete_a_continuous_backup_after_all_nodes_die_under_load() {
    let installation = Installation::start().await;
    let Installation { cluster, backups, settings, .. } = &installation;
    let mut villages: Vec<_> = (0..WRITERS).map(|writer| (village(writer), WRITER_STATIONS)).collect();
    villages.extend([VILLAGE, NEIGHBOUR_VILLAGE].map(|(code, stations)| (code.to_owned(), stations)));
    cluster.load_tables(&regions_csv(&villages), &contests()).await;
    let admin = cluster.admin(0).await;
    let started = Follower::start(cluster, text(backups), &[]);
    started.follows().await;

    let (mut follower, mut writers, mut began, mut restored) =
        (Some(started), JoinSet::new(), Instant::now(), Vec::new());
    browser::play_with("total-loss", settings, async |line| {
        if line.get("load").is_some() {
            began = Instant::now();
            for (writer, node) in (0..WRITERS).zip(cluster.nodes().iter().cycle()) {
                writers.spawn(report_village(admin.at(&node.officer), writer));
            }
            return Some(json!({}));
        }
        if let Some(index) = line["cutBackupAfter"].as_u64() {
            let follower = follower.take()?;
            follower.stores(index).await;
            follower.stop(Signal::KILL).await;
            return Some(json!({}));
        }
        let name = Path::new(line["restore"].as_str()?);
        cluster.kill_all().await;
        let elapsed = began.elapsed();
        let accepted: u32 = std::mem::take(&mut writers).join_all().await.into_iter().sum();
        let mut answer;
        (restored, answer) = installation.restore(name).await;
        answer["load"] = json!({"forms": accepted, "seconds": elapsed.as_secs_f64()});
        Some(answer)
    })
    .await;
}
