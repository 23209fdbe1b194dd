//! Tests that a backup is either up to date or reported as stale, that backups tolerate a `lost+found` directory
//! and a damaged manifest, and that those of a clone do not displace the real ones.

use std::fs;
use std::path::Path;

use kit::command::CommandOutput;
use kit::country::stations;
use kit::process::Process;
use serde_json::{Value, json};
use tests::cluster::{Cluster, serve};
use tests::files::text;
use tests::program::{command, rakit, run, write_file};

use super::{apply, flip, report, restore, verify};

pub(super) async fn take(dir: &Path, cluster: &Cluster, nodes: &[usize], flags: &[&str]) -> CommandOutput {
    let named = nodes.iter().flat_map(|node| ["--ops", &cluster.nodes()[*node].ops]);
    run(command().arg("backup").arg(dir).arg("--json").args(named).args(flags)).await
}

async fn stored_time(cluster: &Cluster, node: usize) -> f64 {
    cluster.metric(node, "rakit_backup_last_stored_time_seconds").await.unwrap()
}

#[tokio::test]
async fn backup_of_stale_state_needs_the_allow_stale_flag() {
    let cluster = Cluster::with_register().await;
    let dir = cluster.folder().join("backups");
    cluster.rakit(&["node", "remove", "1", "--force", "--name", "rakit"]).await.expect_code(0);
    let officer = cluster.admin(1).await;
    officer.report_each(&stations()[..3]).await;
    let refused = take(&dir, &cluster, &[0], &[]).await.expect_code(4);
    assert!(refused.stderr.contains("--allow-stale"), "{refused:?}");
    assert_eq!(take(&dir, &cluster, &[0, 2], &[]).await.expect_code(0).json()["current"], true);
    assert_eq!(verify(&dir).await.expect_code(0).json()["forms"], 3);
    assert!(stored_time(&cluster, 2).await > 1.0);

    report(&officer, &stations()[3]).await;
    // A follower answers a write before it applies it. This linearizable read waits until the write is applied.
    officer.get("/api/v1/status").await.expect_status(200);
    cluster.kill(2).await;
    let stale = take(&dir, &cluster, &[0, 1], &["--allow-stale"]).await.expect_code(0);
    assert!(stale.json()["current"] == false && stale.stderr.contains("no leader confirmed"), "{stale:?}");
    assert_eq!(verify(&dir).await.expect_code(0).json()["forms"], 4, "the newer of the two states");
    assert!(stored_time(&cluster, 1).await < 1.0, "a stale backup does not silence the alert");
}

#[tokio::test]
async fn new_backup_succeeds_despite_a_damaged_older_manifest() {
    let cluster = Cluster::with_register().await;
    let [dir, target] = ["backups", "restored"].map(|name| cluster.folder().join(name));
    for disk in [&dir, &target] {
        fs::create_dir_all(disk.join("lost+found")).unwrap();
    }
    write_file(&dir.join("notes.txt"), "");
    let refused = take(&dir, &cluster, &[0], &[]).await.expect_code(5);
    assert!(refused.stderr.contains("it holds notes.txt;"), "{refused:?}");
    fs::remove_file(dir.join("notes.txt")).unwrap();

    let name = |taken: CommandOutput| taken.expect_code(0).json()["backup"].as_str().unwrap().to_owned();
    let manifest = |id: &str| dir.join(format!("backups/{id}.manifest"));
    let first = name(take(&dir, &cluster, &[0], &[]).await);
    flip(&manifest(&first));
    let damaged = fs::read(manifest(&first)).unwrap();
    let prune =
        async |keep| rakit(["backup", "prune", text(&dir), "--keep", keep, "--json"]).await.expect_code(0);
    let planned = rakit(["backup", "prune", text(&dir), "--keep", "1", "--dry-run"]).await.expect_code(0);
    assert!(planned.stderr.contains("no space is freed"), "{planned:?}");
    let pruned = prune("1").await;
    assert!(pruned.json()["kept"][0] == *first && pruned.stderr.contains("no space is freed"), "{pruned:?}");
    let second = take(&dir, &cluster, &[0], &[]).await;
    assert!(second.stderr.contains(&format!("{first} is damaged")), "{second:?}");
    let second = name(second);
    assert_eq!(fs::read(manifest(&first)).unwrap(), damaged, "it is not overwritten");
    assert_eq!(verify(&dir).await.expect_code(0).json()["backup"], *second);
    assert_eq!(prune("1").await.json()["removed"][0], *first);
    restore(&dir, &target, 20_000).await.expect_code(0);
}

#[tokio::test]
async fn restore_applies_the_given_settings_file() {
    let cluster = Cluster::single().await;
    let [backups, plain, new] = ["backups", "plain", "new"].map(|name| cluster.folder().join(name));
    take(&backups, &cluster, &[0], &[]).await.expect_code(0);
    let old = fs::read_to_string(cluster.nodes()[0].settings()).unwrap();
    let old = old.replace("[listeners.officer]\n", "[listeners.officer]\nproxies = \"127.0.0.9\"\n")
        + "[timers]\nprofile = \"wan\"\n[sms]\nnumbers = \"+628110000001\"\n"
        + "[attachments]\nupload_url = \"https://foto.example\"\n";
    let old = cluster.write("old.toml", &old);
    fs::remove_dir_all(backups.join("settings")).unwrap();
    assert!(verify(&backups).await.expect_code(1).stderr.contains("settings/1-"));
    let plain = rakit(["restore", text(&backups), "--cluster-dir", text(&plain)]).await.expect_code(0);
    assert!(plain.stdout.contains("all settings have their defaults"), "{plain:?}");

    let words = ["restore", text(&backups), "--json", "--cluster-dir", text(&new), "--settings", &old];
    let made = rakit(words).await.expect_code(0).json();
    let file = made["nodes"][1]["settings"].as_str().unwrap();
    let new = rakit(["config", "show", file, "--json"]).await.expect_code(0).json();
    let found =
        ["/timers/profile", "/sms/numbers", "/listeners/officer/proxies", "/listeners/officer/address"];
    assert_eq!(
        found.map(|key| new.pointer(key).unwrap()),
        ["wan", "+628110000001", "127.0.0.9", "127.0.0.1:8091"]
    );
    assert_eq!(new["attachments"]["upload_url"], "");
}

/// Recovers a cluster of one from the data of the stopped node 3, and starts it in that node's place.
pub(super) async fn recover_last_node(cluster: &Cluster) -> Vec<Process> {
    let node = &cluster.nodes()[2];
    let old = node.dir.join("data-old");
    fs::rename(node.dir.join("data"), &old).unwrap();
    apply(&old, text(&node.settings()), "rakit", &[1, 2]).await.expect_code(0);
    serve(std::slice::from_ref(node)).await
}

async fn take_name(dir: &Path, cluster: &Cluster, node: usize) -> Value {
    take(dir, cluster, &[node], &[]).await.expect_code(0).json()["backup"].take()
}

async fn prune_to_one(dir: &Path) -> Value {
    rakit(["backup", "prune", text(dir), "--keep", "1", "--json"]).await.expect_code(0).json()
}

#[tokio::test]
async fn backup_of_a_recovered_clone_does_not_displace_the_real_ones() {
    let (mut cluster, officer) = Cluster::with_admin().await;
    let [dir, target] = ["backups", "restored"].map(|name| cluster.folder().join(name));
    let first = take_name(&dir, &cluster, 0).await;
    cluster.equal_state().await;
    // The real cluster is paused, so that it does not meet the clone at the address of node 3.
    cluster.kill_all().await;
    let clone = recover_last_node(&cluster).await;
    let cloned = take_name(&dir, &cluster, 2).await;
    assert_eq!(prune_to_one(&dir).await["removed"], json!([]));
    drop(clone);

    for node in 0..2 {
        cluster.start(node);
    }
    cluster.ready(0).await;
    report(&officer, &stations()[0]).await;
    let second = take_name(&dir, &cluster, 0).await;
    let listed = rakit(["backup", "list", text(&dir), "--json"]).await.expect_code(0).json();
    assert!(listed["backups"][2]["backup"] == second && listed["backups"][2]["epoch"] == 1, "{listed}");
    let pruned = prune_to_one(&dir).await;
    assert_eq!([&pruned["removed"], &pruned["kept"]], [&json!([first]), &json!([second, cloned])]);

    // Both have gone on, so only the operator knows which is real.
    let [drill, real] = [1, 2].map(|position| listed["histories"][position - 1]["history"].as_str().unwrap());
    for refused in [verify(&dir).await, restore(&dir, &target, 20_000).await] {
        assert!(
            refused.code == 5 && refused.stderr.contains(real) && refused.stderr.contains(drill),
            "{refused:?}"
        );
    }
    let chosen =
        rakit(["backup", "verify", text(&dir), "--history", real, "--json"]).await.expect_code(0).json();
    assert!(chosen["backup"] == second && chosen["forms"] == 1, "{chosen}");
    take(&dir, &cluster, &[0], &["--take-over", drill]).await.expect_code(0);
    assert_eq!(restore(&dir, &target, 20_000).await.expect_code(0).json()["forms"], 1);
    let words = ["backup", "prune", text(&dir), "--keep", "9", "--give-up", drill, "--json"];
    assert_eq!(rakit(words).await.expect_code(0).json()["removed"], json!([cloned]));
}

#[tokio::test]
async fn backups_after_a_real_recovery_are_the_newest_and_are_pruned() {
    let (cluster, officer) = Cluster::with_admin().await;
    let dir = cluster.folder().join("backups");
    cluster.equal_state().await;
    cluster.kill(2).await;
    officer.report_each(&stations()[..3]).await;
    let old = take_name(&dir, &cluster, 0).await;
    cluster.kill_all().await;
    let _recovered = recover_last_node(&cluster).await;
    let first = take_name(&dir, &cluster, 2).await;
    report(&officer.at(&cluster.nodes()[2].officer), &stations()[3]).await;
    let second = take_name(&dir, &cluster, 2).await;
    let pruned = prune_to_one(&dir).await;
    // The old epoch's backup has the forms that the recovery lost.
    assert_eq!([&pruned["removed"], &pruned["kept"]], [&json!([first]), &json!([old, second])]);
    assert_eq!(verify(&dir).await.expect_code(0).json()["backup"], second);

    // The warning about the forms that the recovery lost outlives damage to their manifest.
    let id = old.as_str().unwrap();
    flip(&dir.join(format!("backups/{id}.manifest")));
    let remedy = format!("rakit restore --history {}", id.split('.').nth(1).unwrap());
    let verified = verify(&dir).await.expect_code(0).json();
    assert!(verified["backup"] == second && verified["notes"].to_string().contains(&remedy), "{verified}");
    assert_eq!(prune_to_one(&dir).await["kept"], json!([old, second]));
    fs::remove_dir_all(dir.join("objects")).unwrap();
    verify(&dir).await.expect_code(1);
}

#[tokio::test]
async fn directory_without_format_is_refused_with_the_remedy() {
    let cluster = Cluster::single().await;
    let dir = cluster.folder().join("backups");
    take_name(&dir, &cluster, 0).await;
    fs::remove_file(dir.join("FORMAT")).unwrap();
    for refused in [verify(&dir).await, take(&dir, &cluster, &[0], &[]).await] {
        assert!(refused.code == 5 && refused.stderr.contains("line: rakit backup format 1"), "{refused:?}");
    }
    write_file(&dir.join("FORMAT"), "rakit backup format 1\n");
    verify(&dir).await.expect_code(0);
}
