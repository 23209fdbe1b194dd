//! Tests the disaster drills in `docs/operating`: restoring from a backup, and recovering from one surviving node. The
//! reported data loss must equal the real loss.

mod addresses;
mod backup_lag;
mod backups;
mod continuous;
mod histories;
mod repairs;

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};

use kit::command::CommandOutput;
use kit::country::{CONTEST, stations};
use reqwest::Method;
use serde_json::{Value, json};
use tests::client::{self, Officer};
use tests::cluster::{Cluster, ready, serve};
use tests::files::{files_below, flip_bits, text};
use tests::program::{command, path_of, rakit, run};
use tests::wait;

/// Minimum jump of the log index in a new epoch.
const LEAP: u64 = 1_000_000_000;

/// A station and the log index of its receipt.
type Receipt = (String, u64);

async fn report(officer: &Officer, station: &str) -> Receipt {
    (station.to_owned(), officer.report(station, [30, 20, 10], 1).await)
}

/// Submits a form for one station after another until `stop` is set.
async fn report_on(officer: Officer, done: Arc<AtomicUsize>, stop: Arc<AtomicBool>) -> Vec<Receipt> {
    let mut receipts = Vec::new();
    for station in stations().iter().take(150) {
        if stop.load(Ordering::Relaxed) {
            break;
        }
        receipts.push(report(&officer, station).await);
        done.store(receipts.len(), Ordering::Relaxed);
    }
    receipts
}

async fn backup(dir: &Path, [flag, source]: [&str; 2]) -> Value {
    rakit(["backup", text(dir), "--json", flag, source]).await.expect_code(0).json()
}

async fn verify(dir: &Path) -> CommandOutput {
    rakit(["backup", "verify", text(dir), "--json"]).await
}

async fn restore(dir: &Path, to: &Path, base_port: u16) -> CommandOutput {
    let port = base_port.to_string();
    rakit(["restore", text(dir), "--cluster-dir", text(to), "--base-port", &port, "--json"]).await
}

fn flip(file: &Path) {
    flip_bits(file, file.metadata().unwrap().len() / 2, 0x10);
}

/// The stations in `receipts` for which the node at `public` shows a form.
async fn shown(http: &reqwest::Client, public: &str, receipts: &[Receipt]) -> Vec<String> {
    let mut found = Vec::new();
    for (station, _) in receipts {
        let url = format!("{public}/api/v1/stations/{station}/{CONTEST}");
        let answer = client::send(http.get(url)).await.unwrap().expect_status(200).json();
        match answer["state"].as_str() {
            Some("absent") => {}
            Some("reported") => found.push(station.clone()),
            other => panic!("{other:?}: {answer}"),
        }
    }
    found
}

/// The stations whose receipt has an index of at most `index`.
fn up_to(receipts: &[Receipt], index: u64) -> Vec<String> {
    receipts.iter().filter(|(_, at)| *at <= index).map(|(station, _)| station.clone()).collect()
}

#[tokio::test]
async fn restore_and_recovery_each_create_a_working_cluster() {
    drill(Cluster::with_register().await).await;
}

#[tokio::test]
async fn restore_and_recovery_preserve_the_feature_level() {
    drill(Cluster::with_register_at(tests::releases::newest().level).await).await;
}

/// The feature level in force at a node.
async fn level(http: &reqwest::Client, ops: &str) -> u64 {
    let status = client::send(http.get(format!("{ops}/api/v1/cluster"))).await.unwrap().json();
    status["level"].as_u64().unwrap()
}

async fn drill(cluster: Cluster) {
    // This session must stay valid after the cluster is restored from a backup.
    let officer = cluster.admin(0).await;
    let (kept, verified, mut receipts) = backed_up_under_load(&cluster).await;
    damage_is_named(&cluster, &kept).await;
    restored(&cluster, &officer, &kept, &verified, &receipts).await;
    let officer = cluster.admin(0).await;
    // Wait until every node has this session. The officer uses it on the surviving node after the recovery.
    cluster.equal_state().await;
    receipts.extend(officer.report_each(&stations()[150..155]).await);
    majority_lost(&cluster, &officer, receipts).await;
}

/// Takes a backup while forms arrive. Then makes that backup look interrupted, and takes an incremental backup.
async fn backed_up_under_load(cluster: &Cluster) -> (PathBuf, Value, Vec<Receipt>) {
    let (done, stop) = (Arc::new(AtomicUsize::new(0)), Arc::new(AtomicBool::new(false)));
    let officer = cluster.admin(1).await;
    let writing = tokio::spawn(report_on(officer, Arc::clone(&done), Arc::clone(&stop)));
    wait::until_true("forms to come in", async || done.load(Ordering::Relaxed) >= 10).await;
    let kept = cluster.folder().join("backups");
    let file = cluster.file_path();
    let from = ["--cluster", text(&file)];
    let first = backup(&kept, from).await;
    let at_first = verify(&kept).await.expect_code(0).json();
    assert_eq!(first["sha256"], at_first["sha256"], "{first} {at_first}");
    stop.store(true, Ordering::Relaxed);
    let receipts = writing.await.expect("the writer met no failure");
    let index = at_first["index"].as_u64().unwrap();
    assert_eq!(at_first["forms"], up_to(&receipts, index).len(), "{at_first}: all up to its index, no more");

    // Simulate an interrupted backup: remove the manifest, and truncate the largest object to half its size.
    let objects = files_below(&kept.join("objects"));
    let largest = objects.iter().max_by_key(|file| file.metadata().unwrap().len()).unwrap();
    let partial = kept.join("partial").join(largest.file_name().unwrap());
    fs::rename(largest, &partial).unwrap();
    let half = partial.metadata().unwrap().len() / 2;
    fs::File::options().write(true).open(&partial).unwrap().set_len(half).unwrap();
    for manifest in files_below(&kept.join("backups")) {
        fs::remove_file(manifest).unwrap();
    }
    verify(&kept).await.expect_code(5);
    let again = backup(&kept, from).await;
    let (bytes, fetched) = (again["bytes"].as_u64().unwrap(), again["fetched_bytes"].as_u64().unwrap());
    assert!(fetched > 0 && fetched < bytes, "{again}: what was there was not fetched again");
    let verified = verify(&kept).await.expect_code(0).json();
    assert_eq!(verified["forms"], receipts.len(), "{verified}");
    (kept, verified, receipts)
}

/// Verification refuses a flipped byte in any file of the backup and names the file.
async fn damage_is_named(cluster: &Cluster, kept: &Path) {
    let target = cluster.folder().join("never");
    let newest = fs::read_to_string(files_below(&kept.join("backups")).pop().unwrap()).unwrap();
    assert_eq!(newest.split_whitespace().count(), 2, "a line of sha256sum: {newest}");
    let mut files = files_below(&kept.join("backups"));
    let mut objects = files_below(&kept.join("objects"));
    objects.retain(|file| file.metadata().unwrap().len() > 0);
    files.extend(objects.into_iter().take(4));
    for file in files {
        flip(&file);
        let name = file.strip_prefix(kept).unwrap();
        let found = verify(kept).await;
        // An object that only the first backup uses does not affect the newest backup, so damage to it passes
        // verification. Run the checks below only for the other files.
        let belongs = found.code != 0 || !name.starts_with("objects");
        if belongs {
            let refused = restore(kept, &target, 20_000).await.expect_code(1);
            for ended in [found.expect_code(1), refused] {
                assert!(ended.stderr.contains(text(name)), "{ended:?} does not name {}", name.display());
            }
            assert!(!target.exists(), "nothing is made of a damaged backup");
        }
        flip(&file);
    }
    verify(kept).await.expect_code(0);
}

/// Checks that the restored cluster at `ops` has the original feature level and the backup's content.
async fn same_content(cluster: &Cluster, ops: &str, verified: &Value, made: &Value) {
    let second = cluster.folder().join("backups-of-restored");
    backup(&second, ["--ops", ops]).await;
    let now = verify(&second).await.expect_code(0).json();
    let before = level(cluster.http(), &cluster.nodes()[0].ops).await;
    assert_eq!(level(cluster.http(), ops).await, before);
    assert_eq!(now["forms"], verified["forms"], "{now} {verified}");
    assert_eq!(now["content_hash"], verified["content_hash"], "{now} {verified}");
    assert_eq!((&now["epoch"], &now["cluster"]), (&json!(2), &made["cluster"]));
}

async fn restored(cluster: &Cluster, old: &Officer, kept: &Path, verified: &Value, receipts: &[Receipt]) {
    let target = cluster.folder().join("restored");
    let base_port = kit::ports::free(3).unwrap();
    let made = restore(kept, &target, base_port).await.expect_code(0).json();
    assert_eq!(made["content_hash"], verified["content_hash"], "{made}");
    assert_eq!((&made["epoch"], &made["forms"]), (&json!(2), &json!(receipts.len())));
    assert_ne!(made["cluster"], verified["cluster"]);
    restore(kept, &target, base_port).await.expect_code(5);

    let served = kit::node::parse(&path_of("rakit"), &made.to_string()).unwrap();
    let _processes = serve(&served).await;
    same_content(cluster, &served[1].ops, verified, &made).await;

    let http = client::trusting(&fs::read(target.join("ca/ca.pem")).unwrap());
    let officer = old.over(http.clone()).at(&served[2].officer);
    let (_, index) = report(&officer, &stations()[159]).await;
    assert!(index > LEAP, "{index} names no entry of before");
    let epochs = client::send(http.get(format!("{}/api/v1/cluster/epochs", served[0].ops))).await.unwrap();
    let epoch = &epochs.json()["epochs"][0];
    assert_eq!((&epoch["cause"], &epoch["from_cluster"]), (&json!("restored"), &verified["cluster"]));
    assert_eq!((&epoch["from_index"], &epoch["from_hash"]), (&verified["index"], &verified["state_hash"]));
    let all = up_to(receipts, u64::MAX);
    assert_eq!(shown(&http, &served[0].public, receipts).await, all);
    let request = officer.request(Method::GET, "/api/v1/status");
    let status = client::send(request).await.unwrap().json();
    let lowest = status["nodes"][0]["id"].as_u64().unwrap();
    assert!(lowest > 1_000, "ids of old nodes must not be reused: {status}");
}

/// Kills a follower, writes more forms, then destroys the other two nodes. Returns the follower's index in
/// `cluster.nodes()`.
async fn lose_majority(cluster: &Cluster, receipts: &mut Vec<Receipt>) -> usize {
    let survivor = (cluster.leader().await + 1) % 3;
    cluster.kill(survivor).await;
    let leader = cluster.leader().await;
    receipts.extend(cluster.admin(leader).await.report_each(&stations()[155..159]).await);
    for node in [(survivor + 1) % 3, (survivor + 2) % 3] {
        cluster.kill(node).await;
        fs::remove_dir_all(cluster.nodes()[node].dir.join("data")).unwrap();
    }
    survivor
}

/// Runs `rakit recover plan` on the surviving node. Returns the cluster's name, the last log index that the recovery
/// keeps, and the ids of the lost voters.
async fn planned(cluster: &Cluster, survivor: usize, old: &Path) -> (Value, u64, Vec<u64>) {
    let plan = rakit(["recover", "plan", text(old), "--json"]).await.expect_code(0).json();
    let kept = plan["kept_through"].as_u64().unwrap();
    assert_eq!(plan["may_be_lost_after"], kept, "{plan}");
    let missing: Vec<u64> =
        plan["unreachable"].as_array().unwrap().iter().filter_map(Value::as_u64).collect();
    let gone = cluster.nodes().iter().enumerate().filter(|(place, _)| *place != survivor);
    assert_eq!(missing, gone.map(|(_, node)| node.id).collect::<Vec<_>>(), "{plan}");
    (plan["name"].clone(), kept, missing)
}

async fn apply(old: &Path, config: &str, name: &str, unreachable: &[u64]) -> CommandOutput {
    let mut apply = command();
    apply.args(["recover", "apply", "--from", text(old), "--config", config, "--name", name, "--json"]);
    for id in unreachable {
        apply.arg("--unreachable").arg(id.to_string());
    }
    run(&mut apply).await
}

async fn majority_lost(cluster: &Cluster, signed_in: &Officer, mut receipts: Vec<Receipt>) {
    let before = level(cluster.http(), &cluster.nodes()[0].ops).await;
    let survivor = lose_majority(cluster, &mut receipts).await;
    let node = &cluster.nodes()[survivor];
    let (data, old) = (node.dir.join("data"), node.dir.join("data-old"));
    let config = &node.settings().display().to_string();
    fs::rename(&data, &old).unwrap();
    // Add a photo file. Photos are stored outside the state database, so recovery must carry them over separately.
    let photo = Path::new("blobs").join("abc").join("abc0".repeat(16));
    fs::create_dir_all(old.join(&photo).parent().unwrap()).unwrap();
    fs::copy(config, old.join(&photo)).unwrap();
    let (name, kept, given_up) = planned(cluster, survivor, &old).await;
    let name = name.as_str().unwrap();
    apply(&old, config, "another", &given_up).await.expect_code(2);
    apply(&old, config, name, &given_up[..1]).await.expect_code(2);
    assert!(!data.exists(), "nothing is made before all is typed");
    let made = apply(&old, config, name, &given_up).await.expect_code(0).json();
    assert_eq!((&made["may_be_lost_after"], &made["photos"]), (&json!(kept), &json!(1)));
    assert!(data.join(&photo).exists());
    apply(&old, config, name, &given_up).await.expect_code(5);

    let _process = serve(std::slice::from_ref(node)).await;
    assert_eq!(level(cluster.http(), &node.ops).await, before);
    let found = shown(cluster.http(), &node.public, &receipts).await;
    assert_eq!(found, up_to(&receipts, kept), "the loss that was announced is the loss there is");
    assert!(found.len() < receipts.len(), "something was lost at all");
    let officer = signed_in.at(&node.officer);
    let (_, index) = report(&officer, &stations()[159]).await;
    assert!(index > LEAP);
    let epochs = client::send(cluster.http().get(format!("{}/api/v1/cluster/epochs", node.ops))).await;
    let epoch = &epochs.unwrap().json()["epochs"][0];
    assert_eq!((&epoch["cause"], &epoch["from_index"]), (&json!("recovered"), &json!(kept)));
    assert_eq!(epoch["given_up"], json!(given_up));
    ready(node).await;
}

#[tokio::test]
async fn node_can_be_recovered_after_its_log_is_deleted() {
    let cluster = Cluster::with_register().await;
    let receipts = cluster.admin(0).await.report_each(&stations()[..5]).await;
    cluster.equal_state().await;
    let folder = |node: usize, name: &str| cluster.nodes()[node].dir.join(name);
    for node in 0..3 {
        fs::rename(folder(node, "data/segments"), folder(node, "deleted")).unwrap();
    }
    for node in 0..3 {
        tests::process::gone(cluster.pid(node).unwrap()).await;
        let log = fs::read_to_string(&cluster.nodes()[node].log).unwrap();
        assert!(log.contains("segments/log-0000000001 was deleted"), "{log}");
    }
    let (node, old) = (&cluster.nodes()[0], folder(0, "data-old"));
    fs::rename(folder(0, "data"), &old).unwrap();
    let (name, _, given_up) = planned(&cluster, 0, &old).await;
    apply(&old, text(&node.settings()), name.as_str().unwrap(), &given_up).await.expect_code(0);
    let _process = serve(std::slice::from_ref(node)).await;
    assert_eq!(shown(cluster.http(), &node.public, &receipts).await.len(), 5);
}
