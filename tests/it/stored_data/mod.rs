//! This build can open the data and backups that each release wrote (`tests/fixtures`). The data is intact, and queries
//! return the answers that were recorded with that release.

mod copies;
mod killed;

use std::fs;
use std::path::Path;

use kit::country;
use kit::node::{self, Node};
use serde_json::{Value, json};
use tests::client;
use tests::cluster::serve;
use tests::files::text;
use tests::program::{path_of, rakit, run, write_file};
use tests::releases;
use tests::wait;
use tokio::process::Command;
use uuid::Uuid;

/// Response fields whose values depend on the time of the request.
const MOMENT: [&str; 4] = ["as_of", "index", "next_poll_ms", "version"];
/// Fields whose values come from the photo files. Backups do not contain those files.
const PHOTO: [&str; 2] = ["media_type", "size"];
/// Fields that later releases added to responses.
const ADDED: [&str; 11] = [
    "counted",
    "counted_basis_points",
    "votes_on_forms",
    "missing",
    "forms",
    "shares",
    "rule",
    "notices",
    "contestants",
    "text_state",
    "attachments",
];

#[tokio::test]
async fn data_and_backups_of_every_release_stay_readable() {
    for release in releases::all() {
        let folder = tempfile::tempdir().unwrap();
        let recorded = unpack(&release, folder.path()).await;
        let (data, backup) = (folder.path().join("data"), folder.path().join("backup"));
        let checked = rakit(["fsck", text(&data), "--json"]).await.expect_code(0).json();
        assert_eq!(checked["hash"], recorded["state_hash"], "{}: {checked}", release.version);
        restored(&backup, &recorded).await;
        went_on(folder.path(), &recorded).await;
    }
}

/// Unpacks a release's `data` and `backup` directories into `folder`. Returns the API responses that were recorded with
/// that release.
pub(crate) async fn unpack(release: &releases::Release, folder: &Path) -> Value {
    extract(&release.fixture(".tar.gz"), folder).await;
    read_json(&release.fixture(".json"))
}

/// Unpacks one of a release's further fixtures, such as `killed`, into `folder`. Returns what was recorded with it.
pub(crate) async fn unpack_part(release: &releases::Release, part: &str, folder: &Path) -> Value {
    extract(&release.fixture(&format!("-{part}.tar.xz")), folder).await;
    read_json(&folder.join("expected.json"))
}

async fn extract(archive: &Path, folder: &Path) {
    run(Command::new("tar").args(["-xf", text(archive), "-C", text(folder)])).await.expect_code(0);
}

fn read_json(path: &Path) -> Value {
    let text = fs::read_to_string(path).unwrap_or_else(|error| panic!("{}: {error}", path.display()));
    serde_json::from_str(&text).unwrap()
}

/// Checks that the first node's answers equal the recorded ones, except for the keys in `but_for`.
/// Also checks the transparency log's size and root, and recounts it.
async fn answers_as(nodes: &[Node], recorded: &Value, but_for: &[&str]) {
    let (node, http) = (&nodes[0], client::trusting(&[]));
    for path in ["/log/checkpoint", "/log/totals"] {
        let url = format!("{}{path}", node.public);
        // Releases before 0.3.0 have no transparency log. Their forms enter it after the raise.
        let size = recorded["log"]["size"].as_str().map(|size| size.parse().unwrap());
        wait::signed_note(&http, &url, nodes.len(), size).await;
        let signed = client::send(http.get(url)).await.unwrap().text;
        assert!(size.is_none() || signed.lines().nth(2) == recorded["log"]["root"].as_str(), "{signed}");
    }
    for (path, before) in recorded["answers"].as_object().unwrap() {
        let answer = client::send(http.get(format!("{}{path}", node.public))).await.unwrap();
        let mut now = answer.expect_status(200).json();
        remove_added(&mut now, before);
        let mut before = before.clone();
        // No official has released the texts of these complaints.
        for complaint in before.get_mut("complaints").and_then(Value::as_array_mut).into_iter().flatten() {
            complaint["text"] = json!("");
        }
        assert_eq!(without(now, but_for), without(before, but_for), "{path}");
    }
    let keys = node.dir.join("keys");
    write_file(&keys, &client::send(http.get(format!("{}/log/keys", node.public))).await.unwrap().text);
    rakit(["verify", "results", &node.public, "--keys", text(&keys)]).await.expect_code(0);
}

/// Removes the fields of [`ADDED`] wherever the recorded response lacks them.
fn remove_added(now: &mut Value, before: &Value) {
    match now {
        Value::Object(fields) => {
            fields.retain(|name, _| before.get(name).is_some() || !ADDED.contains(&name.as_str()));
            fields.iter_mut().for_each(|(name, field)| remove_added(field, &before[name]));
        }
        Value::Array(items) => {
            items.iter_mut().enumerate().for_each(|(position, item)| remove_added(item, &before[position]));
        }
        Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => {}
    }
}

/// Prepares a node that runs the current build on the unpacked data. The node's CA is in `folder/authority`.
pub(crate) async fn node_on(folder: &Path, recorded: &Value) -> Node {
    nodes_on(folder, &[("data".to_owned(), &recorded["backup"])]).await.remove(0)
}

/// Like [`node_on`], for each data directory with its `cluster` and `node`. The nodes get new ports.
async fn nodes_on(folder: &Path, stored: &[(String, &Value)]) -> Vec<Node> {
    let (made, authority) = (folder.join("made"), folder.join("authority"));
    let port = kit::ports::free(stored.len().try_into().unwrap()).unwrap();
    let mut nodes = node::init(&path_of("rakit"), (&made, "rakit"), (stored.len(), port), &[]).await.unwrap();
    authorise(&authority, stored[0].1["cluster"].as_str().unwrap()).await;
    let address =
        |place: usize| format!("{}=127.0.0.1:{}", stored[place].1["node"], kit::ports::of(port, place)[2]);
    let overrides = (0..stored.len()).map(address).collect::<Vec<_>>().join(",");
    // Combine a new node's settings and ports with the old node's data and identity.
    for (node, (data, identity)) in nodes.iter_mut().zip(stored) {
        for part in ["data", "tls"] {
            fs::remove_dir_all(node.dir.join(part)).unwrap();
        }
        fs::rename(folder.join(data), node.dir.join("data")).unwrap();
        let (id, certificates) = (identity["node"].to_string(), node.dir.join("tls"));
        let words = ["ca", "issue", "--dir", text(&authority), "--node", &id, "--host", "127.0.0.1", "--out"];
        rakit(words.into_iter().chain([text(&certificates)])).await.expect_code(0);
        node.environment.push(("RAKIT_LISTENERS_PEER_OVERRIDES".to_owned(), overrides.clone()));
        // The data is old, and the tests' machine may have no time service to wait for.
        node.environment.push(("RAKIT_WAIT_S".to_owned(), "0".to_owned()));
    }
    nodes
}

/// Starts the current build on an earlier release's data. It must give the recorded answers, serve the photos and
/// accept writes.
async fn went_on(folder: &Path, recorded: &Value) {
    let nodes = [node_on(folder, recorded).await];
    let (_processes, served) = (serve(&nodes).await, &nodes[0]);
    let http = client::trusting(&fs::read(folder.join("authority/ca.pem")).unwrap());
    answers_as(&nodes, recorded, &MOMENT).await;
    // The fixture's log time is old, and sign-ins fail until log time has caught up with the clock. So the test write
    // is a complaint, which needs no sign-in.
    let path = format!("/api/v1/stations/{}/complaints", country::stations()[1]);
    let complaint = json!({"contest": country::CONTEST, "revision": 2, "kind": "wrong_number",
        "field": "/votes/100026", "read": 61, "text": "60 terbaca 61"});
    let request =
        http.post(format!("{}{path}", served.officer)).header("Idempotency-Key", Uuid::new_v4().to_string());
    client::send_write(request.json(&complaint)).await.expect_status(201);
    let complaints = recorded["answers"][&path]["complaints"].as_array().unwrap().len() + 1;
    wait::until("the complaint", async || {
        let answer = client::send(http.get(format!("{}{path}", served.public))).await.ok()?.json();
        (answer["complaints"].as_array()?.len() == complaints).then_some(())
    })
    .await;
}

/// Creates a CA for an existing cluster that has lost its CA key. `rakit ca init` does the same for a new cluster.
async fn authorise(directory: &Path, cluster: &str) {
    fs::create_dir(directory).unwrap();
    let settings = directory.join("settings");
    write_file(
        &settings,
        &format!(
            "[req]\nprompt = no\ndistinguished_name = name\nx509_extensions = authority\n[name]\nCN = rakit\n\
             [authority]\nsubjectAltName = URI:rakit://{cluster}\nsubjectKeyIdentifier = hash\n\
             basicConstraints = critical, CA:TRUE\nkeyUsage = critical, keyCertSign, cRLSign\n"
        ),
    );
    let mut openssl = Command::new("openssl");
    openssl.args(["req", "-x509", "-noenc", "-days", "30", "-newkey", "ec", "-pkeyopt"]);
    openssl.args(["ec_paramgen_curve:P-256", "-config", text(&settings)]);
    openssl.arg("-keyout").arg(directory.join("ca-key.pem")).arg("-out").arg(directory.join("ca.pem"));
    run(&mut openssl).await.expect_code(0);
}

/// Verifies and restores an earlier release's backup, and checks that the answers equal the recorded ones.
async fn restored(backup: &Path, recorded: &Value) {
    // The earlier releases left the photos out, unless a follower took the backup.
    let flags = if backup.join("blobs").exists() { &["--json"][..] } else { &["--json", "--no-photos"] };
    let verified = rakit([&["backup", "verify", text(backup)], flags].concat()).await.expect_code(0).json();
    // Compare only the recorded facts: a later release may add others, such as `history`, and has its own notes.
    let verified = without(verified, &["history"]);
    for (key, value) in without(recorded["backup"].clone(), &["notes"]).as_object().unwrap() {
        assert_eq!(&verified[key], value, "{key} of {verified}");
    }
    let folder = tempfile::tempdir().unwrap();
    let (made, port) = (folder.path().join("made"), kit::ports::free(3).unwrap().to_string());
    let words = ["restore", text(backup), "--cluster-dir", text(&made), "--base-port", &port, "--json"];
    let served = node::parse(&path_of("rakit"), &rakit(words).await.expect_code(0).stdout).unwrap();
    let _processes = serve(&served).await;
    answers_as(&served, recorded, &[&MOMENT[..], &PHOTO].concat()).await;
}

/// Removes these keys at any depth.
fn without(mut value: Value, keys: &[&str]) -> Value {
    match &mut value {
        Value::Object(object) => {
            object.retain(|key, _| !keys.contains(&key.as_str()));
            object.values_mut().for_each(|inner| *inner = without(inner.take(), keys));
        }
        Value::Array(values) => values.iter_mut().for_each(|inner| *inner = without(inner.take(), keys)),
        Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => {}
    }
    value
}
