//! One host name for all nodes, with a certificate from an external CA. `openssl` acts as that CA.

use std::path::Path;

use kit::clamd::Clamd;
use kit::node::{ADMIN, PASSWORD};
use serde_json::json;
use tests::client::{send, trusting};
use tests::cluster::Cluster;
use tests::program::{rakit, run, write_file};
use tests::{browser, wait};
use tokio::process::Command;

use crate::joining::join;

const VILLAGE: &str = "3101011001";

/// Creates a root CA (`root.pem`), an intermediate CA (`issuer.pem`), and a certificate chain and key for `localhost`
/// (`chain.pem`, `site.key`).
pub(crate) async fn public_authority(folder: &Path) {
    let script = "set -e; new='openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 30'
        [ -e root.pem ] || $new -subj /CN=root -keyout root.key -out root.pem
        [ -e issuer.pem ] || $new -subj /CN=issuer -keyout issuer.key -out issuer.pem -CA root.pem -CAkey root.key
        $new -subj /CN=localhost -keyout site.key -out site.pem -CA issuer.pem -CAkey issuer.key \
            -addext basicConstraints=CA:FALSE -addext subjectAltName=DNS:localhost
        cat site.pem issuer.pem > chain.pem";
    run(Command::new("sh").args(["-c", script]).current_dir(folder)).await.expect_code(0);
}

pub(crate) fn settings(folder: &Path, url: &str) -> Vec<(String, String)> {
    let file = |name: &str| folder.join(name).display().to_string();
    let values = [("URL", url.to_owned()), ("CERTIFICATE", file("chain.pem")), ("KEY", file("site.key"))];
    values.map(|(key, value)| (format!("RAKIT_TLS_COMMON_{key}"), value)).into()
}

/// The SHA-256 fingerprint of the node's certificate with this name.
async fn fingerprint(cluster: &Cluster, node: usize, name: &str) -> Option<serde_json::Value> {
    let status = cluster.ops(node, "/api/v1/cluster").await?.json();
    Some(status["certificates"].as_array()?.iter().find(|entry| entry["name"] == name)?["sha256"].clone())
}

#[tokio::test]
async fn node_picks_the_certificate_by_server_name() {
    let folder = tempfile::tempdir().unwrap();
    public_authority(folder.path()).await;
    let mut environment = settings(folder.path(), "https://localhost");
    environment.push(("RAKIT_LIMITS_SIGN_IN_FAILURES_PER_ACCOUNT".to_owned(), "1".to_owned()));
    let cluster = Cluster::with_settings(&std::env::temp_dir(), 3, environment).await;
    cluster.load(&[(VILLAGE, 1)]).await;
    cluster.rakit_json(&["status"]).await.expect_code(0);
    let common = cluster.nodes()[0].officer.replace("127.0.0.1", "localhost");
    let phone = trusting(&std::fs::read(folder.path().join("root.pem")).unwrap());
    let app = async || send(phone.get(format!("{common}/entri/"))).await.unwrap().status;
    assert_eq!(app().await, 200);
    for status in [401, 429] {
        let wrong =
            phone.post(format!("{common}/api/v1/session")).json(&json!({"username": "a", "password": "b"}));
        send(wrong).await.unwrap().expect_status(status);
    }

    let invitation = cluster.folder().join("invitation.json");
    let host = cluster.invite(&invitation, &[]).await;
    join(&cluster.guest("guest", false), &invitation, &[]).await.expect_code(0);
    assert_eq!(host.guest().await.unwrap(), 4);

    // The node has one certificate from the cluster's CA and one from the external CA. Renew both while the node runs:
    // both must take effect.
    let before = (fingerprint(&cluster, 0, "server").await, fingerprint(&cluster, 0, "common").await);
    let authority = cluster.authority_path().parent().unwrap().to_str().unwrap();
    rakit(["ca", "rotate", "--dir", authority]).await.expect_code(0);
    for node in cluster.nodes() {
        std::fs::copy(cluster.authority_path(), node.dir.join("tls/ca.pem")).unwrap();
    }
    let renewed = folder.path().join("renewed");
    let issue = ["ca", "issue", "--dir", authority, "--node", "1", "--host", "127.0.0.1", "--out"];
    rakit(issue.into_iter().chain(renewed.to_str())).await.expect_code(0);
    for name in ["server-key.pem", "server.pem"] {
        std::fs::copy(renewed.join(name), cluster.nodes()[0].dir.join("tls").join(name)).unwrap();
    }
    public_authority(folder.path()).await;
    wait::until_true("both new certificates", async || {
        let now = (fingerprint(&cluster, 0, "server").await, fingerprint(&cluster, 0, "common").await);
        now.0 != before.0 && now.1 != before.1
    })
    .await;
    assert_eq!(app().await, 200);
    cluster.load(&[(VILLAGE, 2)]).await;
}

#[tokio::test]
#[ignore = "needs a browser and clamd"]
async fn printed_sheet_leads_an_officer_to_a_verifiable_receipt() {
    let (folder, scanner, port) =
        (tempfile::tempdir().unwrap(), Clamd::start().await.unwrap(), kit::ports::free(1).unwrap());
    public_authority(folder.path()).await;
    let url = format!("https://localhost:{port}");
    let mut environment = settings(folder.path(), &url);
    environment.push(scanner.setting());
    let cluster = Cluster::with_settings(&std::env::temp_dir(), 3, environment).await;
    cluster.load(&[(VILLAGE, 1)]).await;
    let (accounts, codes) = (folder.path().join("accounts.csv"), folder.path().join("codes"));
    write_file(&accounts, &format!("username,password,role,scope\nkpps-1,,officer,{VILLAGE}001\n"));
    let import = ["import", "accounts", accounts.to_str().unwrap(), "--codes", codes.to_str().unwrap()];
    assert_eq!(cluster.rakit_json(&import).await.expect_code(0).json()["printed"], 1);
    let sheet = run(Command::new("pdftotext").arg(codes.join("kode-310101.pdf")).arg("-"))
        .await
        .expect_code(0)
        .stdout;
    let village = cluster.everywhere(&format!("/api/v1/regions/{VILLAGE}"), 0).await.swap_remove(0);
    let name = village["name"].as_str().unwrap();
    assert!(sheet.contains(&format!("{url}/entri/\n")) && sheet.contains(name), "{sheet}");
    let settings = json!({
        "officers": cluster.nodes().iter().map(|node| node.officer.as_str()).collect::<Vec<_>>(),
        "authority": cluster.authority_path(), "issuer": folder.path().join("issuer.pem"), "doorPort": port,
        "sheet": sheet, "code": format!("{VILLAGE}001"), "admin": {"username": ADMIN, "password": PASSWORD},
    });
    browser::play(cluster, "journey", &settings).await;
}
