//! An independent client verifies the log: `go/main.go`, built on the packages of Go's checksum database.

use std::ffi::OsStr;
use std::fs;
use std::path::{Path, PathBuf};

use futures_util::future::join_all;
use kit::command::CommandOutput;
use kit::country::{CONTEST, stations};
use kit::form;
use tests::client::Officer;
use tests::cluster::Cluster;
use tests::files::write_bytes;
use tests::program::{require, run, write_file};
use tests::{releases, wait};
use tokio::process::Command;

const GO: &str = "/usr/bin/go";
const PACKAGES: &str = "/usr/share/gocode/src/golang.org/x/mod/sumdb/tlog";

pub(super) struct GoClient(PathBuf);

impl GoClient {
    /// Compiles the client into `folder`.
    pub(super) async fn build(folder: &Path) -> Self {
        require(&[GO, PACKAGES]);
        let program = folder.join("go-client");
        let mut go = Command::new(GO);
        // Clear the environment: with a `CC` variable, Go would compile its standard library again.
        go.env_clear().env("PATH", "/usr/bin:/bin");
        go.env("GO111MODULE", "off").env("GOPATH", "/usr/share/gocode").env("GOCACHE", folder.join("go"));
        go.args(["build", "-o"]).arg(&program).arg(releases::folder().join("it/log/go/main.go"));
        run(&mut go).await.expect_code(0);
        Self(program)
    }

    pub(super) async fn run(&self, arguments: &[&dyn AsRef<OsStr>]) -> CommandOutput {
        run(Command::new(&self.0).args(arguments)).await
    }
}

/// Waits until a node serves a checkpoint whose log size is `entries`, and returns it.
pub(super) async fn checkpoint_of(cluster: &Cluster, node: usize, entries: usize) -> String {
    wait::until(&format!("a checkpoint of {entries} entries at node {node}"), async || {
        let answer = cluster.public(node, "/log/checkpoint").await;
        (answer.status == 200 && answer.text.lines().nth(1)? == entries.to_string()).then_some(answer.text)
    })
    .await
}

/// Writes a new form for each station. `revision` is the stations' current revision, or 0 for a first report.
pub(super) async fn write(officer: &Officer, stations: &[String], revision: u32) {
    let body = form::body(&form::of_votes([90 + revision, 50, 30], 4));
    for some in stations.chunks(16) {
        let answers = join_all(some.iter().map(|station| officer.put(station, revision.into(), &body))).await;
        assert!(answers.iter().all(|answer| answer.status < 300), "{answers:?}");
    }
}

#[tokio::test]
#[ignore = "needs Go"]
async fn go_client_verifies_proofs_and_rejects_changed_files() {
    let cluster = Cluster::with_register().await;
    let go = GoClient::build(cluster.folder()).await;
    let [earlier, first, last, copy] =
        ["earlier", "first", "last", "copy"].map(|name| cluster.folder().join(name));
    let keep_receipt = async |file: &Path, station: &str, revision: &str| {
        let proof = cluster.public(1, &format!("/log/receipts/{CONTEST}/{station}/{revision}")).await;
        write_file(file, &proof.expect_status(200).text);
    };
    let (officer, stations) = (cluster.admin(0).await, stations());
    write(&officer, &stations, 0).await;
    write_file(&earlier, &checkpoint_of(&cluster, 1, 240).await);
    keep_receipt(&first, &stations[0], "1").await;
    write(&officer, &stations[..60], 1).await;
    checkpoint_of(&cluster, 1, 300).await;
    keep_receipt(&last, &stations[59], "latest").await;

    for (place, node) in cluster.nodes().iter().enumerate() {
        checkpoint_of(&cluster, place, 300).await;
        let output = go.run(&[&"-earlier", &earlier, &"-save", &copy, &node.public, &first, &last]).await;
        let expected = "included: 300 of 300 entries\nconsistent: with 240 entries\nreceipts: 2\n";
        assert_eq!(output.expect_code(0).stdout, expected);
    }
    let sampled = go.run(&[&"-sample", &"10", &copy]).await.expect_code(0);
    assert!(sampled.stdout.starts_with("included: 10 of 300 entries"), "{sampled:?}");

    let log = copy.join("log");
    for (file, byte) in [
        (log.join("tile/0/000"), 100),
        (log.join("tile/0/001.p/44"), 100),
        (log.join("tile/1/000.p/1"), 0),
        (log.join("tile/entries/000"), 60),
        (log.join("checkpoint"), 10),
        (earlier.clone(), 10),
        (first.clone(), 80),
    ] {
        let original = fs::read(&file).unwrap();
        let mut changed = original.clone();
        changed[byte] = if changed[byte] == b'a' { b'b' } else { b'a' };
        write_bytes(&file, &changed);
        let output = go.run(&[&"-earlier", &earlier, &copy, &first]).await;
        assert_eq!(output.code, 1, "{}: {output:?}", file.display());
        write_bytes(&file, &original);
    }
    go.run(&[&"-earlier", &earlier, &copy, &first]).await.expect_code(0);
}
