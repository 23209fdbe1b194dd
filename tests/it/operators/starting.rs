//! Tests that startup waits for temporary problems to clear, and that `config check` finds permanent ones.

use std::fs;
use std::net::TcpListener;

use kit::country::{CONTEST, stations};
use rustix::process::Signal;
use tests::cluster::Cluster;
use tests::program::{command, path_of, run, write_file};
use tests::{process, wait};

use super::{DAY_S, Workplace, logged, wrong_clock};

#[tokio::test]
async fn startup_waits_until_host_problems_are_fixed() {
    let place = Workplace::init(1).await;
    let clock = wrong_clock(place.folder.path()).await;
    write_file(&place.path("clock"), &(-2_000 * DAY_S).to_string());
    fs::rename(place.path("c/node-1/data"), place.path("data")).unwrap();
    fs::rename(place.path("c/node-1"), place.path("late")).unwrap();
    let held = TcpListener::bind(("127.0.0.1", place.port + 2)).unwrap();
    let _node = place.serving("").envs(clock).spawn().unwrap();

    place.logged("cannot read the settings file").await;
    fs::rename(place.path("late"), place.path("c/node-1")).unwrap();
    assert!(place.logged("this machine's clock says 20").await.contains("startup blocked"));
    fs::remove_file(place.path("clock")).unwrap();
    place.logged("there is no data in").await;
    fs::rename(place.path("data"), place.path("c/node-1/data")).unwrap();
    place.logged("(peer) is in use").await;
    drop(held);
    assert!(place.logged("serving").await.contains("node=1 name=\"node-1\""));
    wait::until("the first page", async || place.public_status().await.filter(|status| *status == 200)).await;
    assert_eq!(fs::read_to_string(place.path("log")).unwrap().matches("startup blocked").count(), 3);
}

#[tokio::test]
async fn sigterm_stops_a_node_waiting_for_a_listen_address() {
    let place = Workplace::init(1).await;
    // This address is reserved for documentation (RFC 5737), so no machine has it.
    let mut node = place.serving("--set listeners.peer.address=192.0.2.1:8082").spawn().unwrap();
    place.logged("is not an address of this machine yet").await;
    process::signal(i32::try_from(node.id().unwrap()).unwrap(), Signal::TERM);
    let status = wait::until("its end", async || node.try_wait().unwrap()).await;
    assert_eq!(status.code(), Some(0));
}

#[tokio::test]
async fn public_pages_are_served_despite_expired_certificates() {
    let folder = tempfile::tempdir().unwrap();
    let clock = wrong_clock(folder.path()).await;
    let mut cluster = Cluster::with_settings(folder.path(), 3, clock.clone()).await;
    cluster.load(&kit::country::VILLAGES).await;
    cluster.admin(0).await.report(&stations()[0], [30, 20, 10], 1).await;
    cluster.equal_state().await;
    for node in 0..3 {
        cluster.terminate(node).await;
    }
    let settings = cluster.nodes()[0].dir.join("rakit.toml");
    let check = async |days: i64| {
        write_file(&folder.path().join("clock"), &(days * DAY_S).to_string());
        run(command().args(["config", "check"]).arg(&settings).envs(clock.clone())).await
    };
    assert!(check(-3).await.expect_code(5).stdout.contains("is not valid before"));
    assert!(check(810).await.expect_code(0).stderr.contains("expires on"));
    assert!(check(830).await.expect_code(5).stdout.contains("rakit ca issue --dir CA --node 1"));

    for node in 0..3 {
        cluster.start(node);
    }
    cluster.healthy(0, "/readyz/public").await;
    let results = cluster.public(0, &format!("/api/v1/results/{CONTEST}/0")).await.expect_status(200);
    assert_eq!(results.json()["totals"]["votes"]["100025"], 30);
    let log = cluster.nodes()[0].log.clone();
    assert!(logged(&log, "a certificate has expired").await.contains("rakit ca issue"));
    logged(&log, "its certificate is not valid at").await;
}

#[tokio::test]
async fn config_check_detects_wrong_addresses_and_incomplete_certificate_chains() {
    let place = Workplace::init(3).await;
    let check = "config check c/node-1/rakit.toml";
    assert!(place.rakit(check).await.expect_code(0).stderr.contains("from this machine only"));
    let moved =
        "--set listeners.officer.url=https://10.0.0.1:8081 --set listeners.peer.advertised=10.0.0.1:8082";
    let found = place.rakit(&format!("--json {check} {moved}")).await.expect_code(5).json();
    let faults = found["faults"].to_string();
    assert!(faults.contains("is for 127.0.0.1, localhost, not for 10.0.0.1"), "{faults}");
    assert!(faults.contains("all members are on this machine") && found["valid"] == false, "{found}");

    place.ok("ca init --dir public --cluster umum").await;
    place.ok("ca issue --dir public --node 1 --host petugas.example --out common").await;
    let common = "--set tls.common_url=https://petugas.example --set tls.common_key=../../common/server-key.pem \
                  --set tls.common_certificate=../../common/server.pem";
    assert!(place.rakit(&format!("{check} {common}")).await.expect_code(5).stdout.contains("whole chain"));
    place.shell("cat common/ca.pem >>common/server.pem").await.expect_code(0);
    place.ok(&format!("{check} {common}")).await;
}

#[tokio::test]
#[ignore = "needs root or user namespaces"]
async fn file_system_without_hard_links_is_refused() {
    let place = Workplace::init(1).await;
    // The test uses an mqueue mount, because mqueue supports files but no hard links, and every kernel has it.
    let inside = async |line: &str| {
        let script =
            format!("mount -t mqueue none q; LANG=en_US.UTF-8 {} {line}", path_of("rakit").display());
        place.shell(&format!("mkdir -p q; unshare --map-root-user --mount --ipc sh -ec '{script}'")).await
    };
    let init = inside("init --cluster-dir q/c --admin-password-file password").await.expect_code(5);
    assert!(init.stderr.contains("no hard links"), "{init:?}");
    let check = inside("config check c/node-1/rakit.toml --set node.data=../../q").await.expect_code(5);
    assert!(check.stdout.contains("no hard links"), "{check:?}");
}

#[tokio::test]
async fn node_reports_a_misspelt_variable_and_survives_sighup() {
    let workplace = Workplace::init(1).await;
    let node = workplace.serving("").env("RAKIT_LIMITS_DRAIN_MSEC", "1").spawn().unwrap();
    workplace.logged("did you mean RAKIT_LIMITS_DRAIN_MS?").await;
    process::signal(node.id().unwrap().try_into().unwrap(), Signal::HUP);
    workplace.logged("SIGHUP is ignored").await;
    wait::until("pages", async || workplace.public_status().await.filter(|status| *status == 200)).await;
}

#[tokio::test]
async fn new_cluster_answers_503_while_it_waits_for_node_1() {
    let workplace = Workplace::init(3).await;
    let mut serve = workplace.command("serve --config c/node-2/rakit.toml");
    let _node = serve.stderr(std::process::Stdio::null()).kill_on_drop(true).spawn().unwrap();
    let health = wait::until("an answer", async || {
        Some(workplace.rakit("health").await).filter(|ended| ended.code == 3)
    });
    assert!(health.await.stdout.contains("waits for node 1"));
    for path in ["/", "/readyz", "/api/v1/results/ppwp/0"] {
        let request =
            tests::client::trusting(&[]).get(format!("http://127.0.0.1:{}{path}", workplace.port + 10));
        assert_eq!(tests::client::send(request).await.unwrap().status, 503, "{path}");
    }
}
