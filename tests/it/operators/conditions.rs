//! Real faults and notices reach every outlet: the commands, the console, `/readyz` and the metrics.

use std::fs::{self, File};
use std::os::unix::fs::MetadataExt as _;
use std::path::Path;

use kit::command::CommandOutput;
use kit::country::{VILLAGES, stations};
use kit::form;
use kit::node::Node;
use kit::process::Process;
use kit::seaweed::Seaweed;
use rustix::fs::{FallocateFlags, fallocate, statvfs};
use serde_json::Value;
use tests::cluster::Cluster;
use tests::files::text;
use tests::program::{run, write_file};
use tests::{client, wait};
use tokio::process::Command;

/// Waits until every outlet of `node` shows the condition, and both commands exit with `exit`. `words` are a part of
/// its Indonesian text.
async fn assert_shown(cluster: &Cluster, node: usize, code: &str, words: &str, exit: i32) {
    let has_code =
        |list: &Value| list.as_array().is_some_and(|list| list.iter().any(|one| one["code"] == code));
    for verb in ["status", "health"] {
        wait::until(&format!("{code} in {verb}"), async || {
            let ended = cluster.rakit_json(&[verb]).await;
            (ended.code == exit && has_code(&ended.json()["conditions"])).then_some(())
        })
        .await;
    }
    let series = format!("rakit_condition{{code=\"{code}\"");
    for (path, part) in [("/", words), ("/readyz", &format!("[!]{code} ")), ("/metrics", &series)] {
        wait::until(&format!("{code} in {path}"), async || {
            cluster.ops(node, path).await.filter(|answer| answer.text.contains(part))
        })
        .await;
    }
}

/// Rolls out settings with this secret key. Returns the command's output, and the positions of the restarted nodes.
async fn roll_out(
    cluster: &Cluster,
    processes: &mut [Option<Process>; 3],
    secret: &str,
    flags: &[&str],
) -> (CommandOutput, Vec<usize>) {
    let folder = cluster.folder();
    let (hook, state) =
        (format!("touch {}/restart-$RAKIT_NODE", folder.display()), folder.join("state.json"));
    let words = ["rollout", "--apply", "--for", "settings", "--settle", "0", "--restart", &hook];
    let words = [words.as_slice(), &["--state", text(&state)], flags].concat();
    let mut restarted = Vec::new();
    let restart = async {
        loop {
            let is_due = |node: &Node| fs::remove_file(folder.join(format!("restart-{}", node.id))).is_ok();
            let position = wait::until("the hook", async || cluster.nodes().iter().position(is_due)).await;
            // Dropping a process kills it. The first process of each node belongs to the cluster.
            if processes[position].take().is_none() {
                cluster.kill(position).await;
            }
            let mut node = cluster.nodes()[position].clone();
            node.environment.push(("AWS_SECRET_ACCESS_KEY".to_owned(), secret.to_owned()));
            processes[position] = Some(node.start().unwrap());
            restarted.push(position);
        }
    };
    let ended = tokio::select! {
        ended = cluster.rakit(&words) => ended,
        () = restart => unreachable!(),
    };
    (ended, restarted)
}

#[tokio::test]
#[ignore = "needs SeaweedFS"]
async fn rollout_halts_at_a_wrong_bucket_key_and_can_roll_out_the_right_one() {
    let store = Seaweed::start(&std::env::temp_dir()).await.unwrap();
    let cluster = Cluster::with_settings(&std::env::temp_dir(), 3, store.settings()).await;
    cluster.all_ready().await;
    cluster.rakit(&["attachments", "move", "--to", "bucket"]).await.expect_code(0);
    let mut processes = [None, None, None];

    let (ended, restarted) = roll_out(&cluster, &mut processes, "mistyped", &[]).await;
    assert!(ended.code == 3 && ended.stderr.contains("SignatureDoesNotMatch"), "{ended:?}");
    assert_eq!(restarted.len(), 1);
    assert_shown(&cluster, restarted[0], "bucket", "ucket foto bermasalah", 3).await;

    let (ended, restarted) = roll_out(&cluster, &mut processes, "mistyped", &["--ignore", "bucket"]).await;
    assert_eq!((ended.code, restarted.len()), (0, 3), "{ended:?}");
    // Forms and pages work without the bucket, so the load balancers must keep the nodes.
    for node in 0..3 {
        assert_shown(&cluster, node, "bucket", "ucket foto bermasalah", 3).await;
        cluster.healthy(node, "/readyz").await;
    }

    let (ended, restarted) = roll_out(&cluster, &mut processes, kit::seaweed::SECRET, &[]).await;
    assert_eq!((ended.code, restarted.len()), (0, 3), "{ended:?}");
    wait::until("health", async || (cluster.rakit(&["health"]).await.code == 0).then_some(())).await;
}

/// A small file system, unmounted on drop.
struct SmallDisk<'a>(&'a Path);

impl Drop for SmallDisk<'_> {
    fn drop(&mut self) {
        drop(std::process::Command::new("umount").arg("--lazy").arg(self.0).status());
    }
}

#[tokio::test]
#[ignore = "needs root"]
async fn disks_that_refuse_forms_are_a_fault_in_every_outlet() {
    let folder = tempfile::tempdir().unwrap();
    let mount = ["-t", "tmpfs", "-o", "size=600m", "tmpfs", text(folder.path())];
    run(Command::new("mount").args(mount)).await.expect_code(0);
    let disk = SmallDisk(folder.path());
    let cluster = Cluster::with_settings(disk.0, 3, Vec::new()).await;
    cluster.load(&VILLAGES).await;
    let officer = cluster.admin(0).await;

    // With 6 % free, a disk is `scarce`: the nodes stay ready, but refuse forms.
    let (space, filler) = (statvfs(disk.0).unwrap(), disk.0.join("filler"));
    let bytes = (space.f_bavail - space.f_blocks * 6 / 100) * space.f_frsize;
    fallocate(File::create(&filler).unwrap(), FallocateFlags::empty(), 0, bytes).unwrap();
    for node in 0..3 {
        assert_shown(&cluster, node, "disks-full", "jadi formulir ditolak", 3).await;
    }
    let body = form::body(&form::of_votes([30, 20, 10], 1));
    officer.put(&stations()[0], 0, &body).await.expect_status(507);
    assert!(!cluster.rakit(&["health"]).await.expect_code(3).stdout.contains("is healthy"));

    fs::remove_file(filler).unwrap();
    wait::until("health", async || (cluster.rakit(&["health"]).await.code == 0).then_some(())).await;
}

#[tokio::test]
async fn rehearsal_and_missing_scanner_are_notices_that_change_no_exit_code() {
    let folder = tempfile::tempdir().unwrap();
    let scanner = ("RAKIT_SCANNER_ADDRESS".to_owned(), format!("unix:{}/clamd.sock", text(folder.path())));
    let cluster = Cluster::alone(folder.path(), vec![scanner]).await;
    cluster.load(&VILLAGES).await;
    cluster.rakit(&["rehearsal", "begin", "--reason", "gladi"]).await.expect_code(0);
    assert_shown(&cluster, 0, "rehearsal", "atihan sedang berjalan", 0).await;
    assert_shown(&cluster, 0, "no-scanner", "tidak punya pemeriksa virus", 0).await;
    assert!(cluster.rakit(&["status"]).await.expect_code(0).stdout.contains("no alarms"));
}

#[tokio::test]
async fn step_of_the_clock_is_a_fault_until_the_clock_is_corrected() {
    let folder = tempfile::tempdir().unwrap();
    let cluster = Cluster::alone(&std::env::temp_dir(), super::wrong_clock(folder.path()).await).await;
    write_file(&folder.path().join("clock"), &super::DAY_S.to_string());
    assert_shown(&cluster, 0, "clock-step", "melompat", 3).await;
    fs::remove_file(folder.path().join("clock")).unwrap();
    wait::until("health", async || (cluster.rakit(&["health"]).await.code == 0).then_some(())).await;
}

#[tokio::test]
async fn log_time_ahead_of_a_corrected_clock_is_a_fault() {
    let folder = tempfile::tempdir().unwrap();
    let clock = super::wrong_clock(folder.path()).await;
    write_file(&folder.path().join("clock"), &super::DAY_S.to_string());
    let mut cluster = Cluster::alone(&std::env::temp_dir(), clock).await;
    cluster.load(&VILLAGES).await;
    cluster.kill(0).await;
    fs::remove_file(folder.path().join("clock")).unwrap();
    cluster.start(0);
    assert_shown(&cluster, 0, "log-time-ahead", "detik di depan jam", 3).await;
}

#[tokio::test]
async fn log_time_waits_for_a_synchronised_clock_and_then_catches_up_before_the_first_form() {
    if Path::new("/run/systemd/timesync/synchronized").exists() {
        eprintln!("SKIPPED: this machine's time service has marked its clock as synchronised");
        return;
    }
    let folder = tempfile::tempdir().unwrap();
    let (clock, unsynchronised) = (folder.path().join("clock"), folder.path().join("unsynchronised"));
    let mut environment = super::wrong_clock(folder.path()).await;
    environment.push(("RAKIT_TEST_UNSYNCHRONISED".into(), text(&unsynchronised).into()));
    environment.push(("RAKIT_WAIT_S".into(), "600".into()));
    let mut cluster = Cluster::alone(&std::env::temp_dir(), environment).await;
    cluster.load(&VILLAGES).await;
    cluster.kill(0).await;
    // The machine was off for eight days, and boots with a clock that is another twenty ahead.
    write_file(&unsynchronised, "");
    write_file(&clock, &(28 * super::DAY_S).to_string());
    cluster.start(0);
    wait::until("the wait for the clock", async || {
        cluster.ops(0, "/readyz/officer").await.filter(|answer| answer.text.contains("[-]time"))
    })
    .await;
    let credential = serde_json::json!({"username": "admin", "password": kit::node::PASSWORD});
    let sign_in = cluster.http().post(format!("{}/api/v1/session", cluster.nodes()[0].officer));
    client::send(sign_in.json(&credential)).await.unwrap().expect_status(503);
    let corrected = folder.path().join("corrected");
    write_file(&corrected, &(8 * super::DAY_S).to_string());
    fs::rename(corrected, &clock).unwrap();
    fs::remove_file(&unsynchronised).unwrap();
    cluster.ready(0).await;
    let station = &stations()[0];
    cluster.admin(0).await.report(station, [30, 20, 10], 1).await;
    let page =
        cluster.public(0, &format!("/api/v1/stations/{station}/ppwp?consistency=linearizable")).await.json();
    let mut date = Command::new("date");
    let at = run(date.args(["+%s", "--date", page["history"][0]["at"].as_str().unwrap()])).await.stdout;
    let began = fs::metadata(folder.path().join("clock.so")).unwrap().mtime();
    assert_eq!((at.trim().parse::<i64>().unwrap() - began) / 3_600, 8 * 24);
}

#[tokio::test]
#[ignore = "needs root"]
async fn failed_snapshot_is_a_fault_until_one_is_built() {
    let cluster = Cluster::single_with_register().await;
    let place = cluster.nodes()[0].dir.join("data/snapshots");
    fs::create_dir_all(&place).unwrap();
    run(Command::new("mount").args(["-t", "tmpfs", "-o", "size=4k", "tmpfs", text(&place)]))
        .await
        .expect_code(0);
    let disk = SmallDisk(&place);
    let url = format!("{}/api/v1/cluster/snapshot", cluster.nodes()[0].ops);
    let build = async || client::send(cluster.http().post(&url)).await.unwrap();
    build().await.expect_status(500);
    assert_shown(&cluster, 0, "snapshot", "tidak dapat membuat snapshot", 3).await;

    drop(disk);
    build().await.expect_status(200);
    wait::until("health", async || (cluster.rakit(&["health"]).await.code == 0).then_some(())).await;
}

#[tokio::test]
async fn lost_voters_are_a_fault_in_every_outlet() {
    let cluster = Cluster::empty().await;
    let leader = cluster.leader().await;
    cluster.kill((leader + 1) % 3).await;
    assert_shown(&cluster, leader, "silent", "tidak menjawab", 3).await;
    cluster.kill((leader + 2) % 3).await;
    assert_shown(&cluster, leader, "no-leader", "idak ada pemimpin", 3).await;
}
