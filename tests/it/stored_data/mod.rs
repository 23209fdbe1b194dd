//! This build can open the data and backups that each release wrote (`tests/fixtures`). The data is intact, and queries
//! return the answers that were recorded with that release.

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
const ADDED: [&str; 7] = ["counted", "missing", "forms", "shares", "rule", "notices", "contestants"];

#[tokio::test]
async fn data_and_backups_of_every_release_stay_readable() {
    for release in releases::all() {
        let folder = tempfile::tempdir().unwrap();
        let recorded = unpack(&release, folder.path()).await;
        let (data, backup) = (folder.path().join("data"), folder.path().join("backup"));
        let checked = rakit(["fsck", text(&data), "--json"]).await.expect_code(0).json();
        assert_eq!(checked["hash"], recorded["state_hash"], "{}: {checked}", release.version);
        let verified = rakit(["backup", "verify", text(&backup), "--json"]).await.expect_code(0).json();
        // Compare only the recorded keys: a later release may add others, such as `photos`.
        for (key, value) in recorded["backup"].as_object().unwrap() {
            assert_eq!(&verified[key], value, "{}: {key}", release.version);
        }
        restored(&backup, &recorded).await;
        went_on(folder.path(), &recorded).await;
    }
}

/// Unpacks a release's `data` and `backup` directories into `folder`. Returns the API responses that were recorded with
/// that release.
pub(crate) async fn unpack(release: &releases::Release, folder: &Path) -> Value {
    let (packed, recorded) = release.fixture();
    let recorded =
        fs::read_to_string(&recorded).unwrap_or_else(|error| panic!("{}: {error}", recorded.display()));
    run(Command::new("tar").args(["-xzf", text(&packed), "-C", text(folder)])).await.expect_code(0);
    serde_json::from_str(&recorded).unwrap()
}

/// Checks that answers equal the recorded ones, except for the keys in `but_for`. Also checks that the transparency log
/// has the recorded size and root.
async fn answers_as(node: &Node, http: &reqwest::Client, recorded: &Value, but_for: &[&str]) {
    for (path, before) in recorded["answers"].as_object().unwrap() {
        let answer = client::send(http.get(format!("{}{path}", node.public))).await.unwrap();
        let mut now = answer.expect_status(200).json();
        remove_added(&mut now, before);
        assert_eq!(without(now, but_for), without(before.clone(), but_for), "{path}");
    }
    // Releases before 0.3.0 have no transparency log.
    let Some(tree) = recorded.get("log") else { return };
    for path in ["/log/checkpoint", "/log/totals"] {
        let signed = wait::until(path, async || {
            let answer = client::send(http.get(format!("{}{path}", node.public))).await.ok()?;
            (answer.status == 200).then_some(answer.text)
        })
        .await;
        let lines: Vec<&str> = signed.lines().collect();
        assert_eq!(&json!({"size": lines[1], "root": lines[2]}), tree, "{path}");
    }
    rakit(["verify", "results", &node.public]).await.expect_code(0);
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
    let (made, port) = (folder.join("made"), kit::ports::free(1).unwrap());
    let mut nodes = node::init(&path_of("rakit"), (&made, "rakit"), (1, port), &[]).await.unwrap();
    // Combine a new node's settings and ports with the old node's data and identity.
    let (directory, authority) = (made.join("node-1"), folder.join("authority"));
    for part in ["data", "tls"] {
        fs::remove_dir_all(directory.join(part)).unwrap();
    }
    fs::rename(folder.join("data"), directory.join("data")).unwrap();
    authorise(&authority, recorded["backup"]["cluster"].as_str().unwrap()).await;
    let (id, certificates) = (recorded["backup"]["node"].to_string(), directory.join("tls"));
    let words = ["ca", "issue", "--dir", text(&authority), "--node", &id, "--host", "127.0.0.1", "--out"];
    rakit(words.into_iter().chain([text(&certificates)])).await.expect_code(0);
    nodes.remove(0)
}

/// Starts the current build on an earlier release's data. It must give the recorded answers, serve the photos and
/// accept writes.
async fn went_on(folder: &Path, recorded: &Value) {
    let nodes = [node_on(folder, recorded).await];
    let (_processes, served) = (serve(&nodes).await, &nodes[0]);
    let http = client::trusting(&fs::read(folder.join("authority/ca.pem")).unwrap());
    answers_as(served, &http, recorded, &MOMENT).await;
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

/// Restores an earlier release's backup with the current build, and checks that the answers equal the recorded ones.
async fn restored(backup: &Path, recorded: &Value) {
    let folder = tempfile::tempdir().unwrap();
    let (made, port) = (folder.path().join("made"), kit::ports::free(3).unwrap().to_string());
    let words = ["restore", text(backup), "--cluster-dir", text(&made), "--base-port", &port, "--json"];
    let served = node::parse(&path_of("rakit"), &rakit(words).await.expect_code(0).stdout).unwrap();
    let _processes = serve(&served).await;
    let http = client::trusting(&fs::read(folder.path().join("made/ca/ca.pem")).unwrap());
    if recorded.get("log").is_some() {
        for path in ["/log/checkpoint", "/log/totals"] {
            wait::signed_note(&http, &format!("{}{path}", served[0].public), served.len(), None).await;
        }
    }
    answers_as(&served[0], &http, recorded, &[&MOMENT[..], &PHOTO].concat()).await;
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
