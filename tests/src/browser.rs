//! Runs the Node.js scripts of `tests/browser`, which drive a real browser against a real cluster.
//!
//! Invariant: to kill or start a node, a script sends this module one JSON line and gets one line back. For everything
//! else the script uses the nodes' listeners, like a user. A script's measurements are printed, never asserted.

use std::path::PathBuf;
use std::process::Stdio;
use std::time::Duration;

use serde_json::{Value, json};
use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::process::{Child, Command};

use crate::cluster::Cluster;

/// Timeout for all cases of one file.
const FILE_PATIENCE: Duration = Duration::from_secs(570);

pub fn scripts() -> PathBuf {
    crate::releases::folder().join("browser")
}

fn started(file: &str, settings: &Value) -> Child {
    Command::new("node")
        .arg(scripts().join("run.mjs"))
        .args([file, &settings.to_string()])
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .kill_on_drop(true)
        .spawn()
        .unwrap_or_else(|error| panic!("node does not start ({error}): run `.ci/setup acceptance`"))
}

/// Kills or starts a node, as requested by a line of the script's output. Returns `None` for any other line.
async fn served(cluster: &mut Cluster, line: &Value) -> Option<Value> {
    let node = |key: &str| line[key].as_u64().and_then(|node| usize::try_from(node).ok());
    if let Some(node) = node("kill") {
        cluster.kill(node).await;
    } else if let Some(node) = node("start") {
        cluster.restart(node).await;
    } else {
        return None;
    }
    Some(json!({"done": true}))
}

/// Runs all cases of a file. Panics with the output of the failed ones.
pub async fn play(mut cluster: Cluster, file: &str, settings: &Value) {
    play_with(file, settings, async |line| served(&mut cluster, line).await).await;
}

/// Like [`play`], with a custom handler: `serve` gets each line that the script prints, and returns a reply or `None`.
#[expect(clippy::print_stderr, reason = "measurements belong in the test output")]
pub async fn play_with(file: &str, settings: &Value, mut serve: impl AsyncFnMut(&Value) -> Option<Value>) {
    let mut script = started(file, settings);
    let mut answers = script.stdin.take().expect("a pipe");
    let mut lines = BufReader::new(script.stdout.take().expect("a pipe")).lines();
    let mut failed = Vec::new();
    let mut passed = 0;
    let patience = settings["patience_s"].as_u64().map_or(FILE_PATIENCE, Duration::from_secs);
    let played = tokio::time::timeout(patience, async {
        while let Some(line) = lines.next_line().await.expect("lines of text") {
            let said: Value = serde_json::from_str(&line).unwrap_or_else(|error| panic!("{error}: {line}"));
            if let Some(measured) = said.get("measured") {
                eprintln!("MEASURED: {measured}");
            }
            if let Some(answer) = serve(&said).await {
                answers.write_all(format!("{answer}\n").as_bytes()).await.expect("the script listens");
            }
            if said.get("case").is_none() {
                continue;
            }
            if said["ok"] == true {
                passed += 1;
            } else {
                failed.push(format!(
                    "{}:\n{}\nscreens: {}",
                    said["case"],
                    said["error"].as_str().unwrap_or_default(),
                    said["shown"]
                ));
            }
        }
        script.wait().await.expect("the end of our own child")
    })
    .await;
    assert!(failed.is_empty(), "{}", failed.join("\n\n"));
    let ended = played.unwrap_or_else(|_| panic!("no end of {file} after {} s", patience.as_secs()));
    assert!(ended.success() && passed > 0, "{file} ended with {ended} after {passed} cases");
}
