//! `rakit ready` follows one node from its start to an installation whose only defect is its address.

use kit::clamd::Clamd;
use serde_json::Value;
use tests::cluster::Cluster;
use tests::files::text;
use tests::wait;

const VILLAGE: &str = "3101011001";

/// Name and state of each check that is not ok, and the text of all checks.
async fn open_checks(cluster: &Cluster) -> (String, String) {
    let report = cluster.rakit_json(&["ready"]).await.expect_code(3).json();
    assert_eq!(report["ready"], false, "{report}");
    let word = |check: &Value, key: &str| check[key].as_str().unwrap().to_owned();
    let open = report["checks"].as_array().unwrap().iter().filter(|check| check["state"] != "ok");
    let open: Vec<String> =
        open.map(|check| format!("{} {}", word(check, "name"), word(check, "state"))).collect();
    let open = open.join(", ");
    let rest =
        open.strip_prefix("address failed, certificate failed, ").unwrap_or_else(|| panic!("{report}"));
    (rest.to_owned(), report.to_string())
}

#[tokio::test]
#[ignore = "needs clamd"]
async fn readiness_check_names_each_missing_step() {
    let mut scanner = Clamd::start().await.unwrap();
    let cluster = Cluster::alone(&std::env::temp_dir(), vec![scanner.setting()]).await;
    cluster.healthy(0, "/readyz").await;
    assert_eq!(
        open_checks(&cluster).await.0,
        "election failed, accounts unchecked, sign-ins unchecked, rehearsal warning, backup warning, survival warning"
    );
    let settings = cluster.nodes()[0].dir.join("rakit.toml");
    let checked =
        tests::program::rakit(["--json", "config", "check", text(&settings)]).await.expect_code(0).json();
    assert!(checked["warnings"].to_string().contains("tls.common_url"), "{checked}");

    cluster.load(&[(VILLAGE, 2)]).await;
    let (codes, header) = (cluster.folder().join("codes"), "username,role,scope");
    let import = async |row: &str| {
        let accounts = cluster.write("accounts.csv", &format!("{header}\n{row}\n"));
        cluster.rakit(&["import", "accounts", &accounts, "--codes", text(&codes)]).await.expect_code(0)
    };
    let printed = import(&format!("kpps-1,officer,{VILLAGE}001")).await;
    assert!(printed.stderr.contains("tls.common_url"), "cards for a loopback address: {}", printed.stderr);
    assert!(codes.join("panduan-petugas.pdf").exists());
    cluster.rakit(&["rehearsal", "begin", "--reason", "gladi"]).await.expect_code(0);
    let (open, report) = open_checks(&cluster).await;
    assert_eq!(open, "accounts failed, sign-ins warning, rehearsal failed, backup warning, survival warning");
    assert!(report.contains(&format!("({VILLAGE}002)")) && report.contains("(kpps-1)"), "{report}");
    let status = cluster.rakit(&["status"]).await.expect_code(0).stdout.to_lowercase();
    let second_line = status.lines().nth(1).unwrap();
    assert!(second_line.contains("rehearsal") || second_line.contains("latihan"), "{status}");
    assert!(cluster.ops(0, "/").await.unwrap().text.contains("LATIHAN sedang berjalan"));

    import(&format!("kpps-2,officer,{VILLAGE}")).await;
    cluster.rakit(&["rehearsal", "end", "--reason", "selesai", "--yes"]).await.expect_code(0);
    cluster.rakit(&["backup", text(&cluster.folder().join("backups"))]).await.expect_code(0);
    assert_eq!(open_checks(&cluster).await.0, "sign-ins warning, backup warning, survival warning");
    let other_device = tempfile::tempdir_in("/dev/shm").unwrap();
    cluster.rakit(&["backup", text(other_device.path())]).await.expect_code(0);
    assert_eq!(open_checks(&cluster).await.0, "sign-ins warning, survival warning");

    // No photo has failed, so only the trial scan shows that the scanner is dead, and that it is back.
    scanner.kill();
    assert_eq!(open_checks(&cluster).await.0, "scanner failed, sign-ins warning, survival warning");
    scanner.restart().await.unwrap();
    assert_eq!(open_checks(&cluster).await.0, "sign-ins warning, survival warning");
    cluster.kill(0).await;
    cluster.rakit(&["ready"]).await.expect_code(4);
}

#[tokio::test]
async fn console_keeps_its_events_across_a_restart() {
    let mut cluster = Cluster::single().await;
    let file = cluster.nodes()[0].dir.join("data/console-events");
    wait::until("the saved events", async || file.exists().then_some(())).await;
    cluster.kill(0).await;
    cluster.start(0);
    wait::until("both starts in the console", async || {
        cluster.ops(0, "/").await.filter(|page| page.text.matches("Simpul ini menyala").count() == 2)
    })
    .await;
}
