//! `rakit publish` writes the site as files. With all links, the files match the nodes' pages byte for byte. They are
//! complete at every moment.
//!
//! Invariant: the tests check a published version in two ways: against its manifest, and by serving it with nginx and
//! the shipped configuration.

mod again;
mod files;
mod links;
mod log;
mod restore;

use std::collections::BTreeSet;
use std::fs;
use std::io::Read as _;
use std::ops::Range;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};

use kit::command::CommandOutput;
use kit::country::{CONTEST, stations};
use reqwest::Client;
use serde_json::Value;
use tests::client::send;
use tests::cluster::Cluster;
use tests::files::{files_below, text};
use tests::pictures::sha256;
use tests::program::{path_of, rakit, require};
use tests::wait;

use crate::proxies::{Proxy, ProxySetup, addresses_in_place, nginx, nodes};

/// Pages whose published file must equal the node's answer byte for byte.
const PAGES: [&str; 15] = [
    "/",
    "/ppwp/0",
    "/ppwp/31",
    "/ppwp/3101",
    "/ppwp/310101",
    "/ppwp/3101011001",
    "/tps/3101011001001",
    "/tps/3101011001001/ppwp",
    "/tentang",
    "/docs",
    "/openapi.json",
    "/api/v1/contests",
    "/api/v1/regions/3101011001",
    "/api/v1/results/ppwp/3101011001",
    "/api/v1/stations/3101011001001/ppwp",
];
const MORE_PAGES: [&str; 6] = [
    "/aset/rakit.css",
    "/aset/rakit.js",
    "/pemilu/ppwp.json",
    "/wilayah/pemilu/ppwp/0.json",
    "/pemilu/hhcw/ppwp/31/3101.json",
    "/pemilu/hhcw/ppwp/31/3101/310101/3101011001/3101011001001.json",
];

async fn publish(dir: &Path, cluster: &Cluster, more: &[&str]) -> CommandOutput {
    cluster.rakit_json(&[&["publish", "--dir", text(dir)], more].concat()).await
}

/// Reports a form and returns its log index.
async fn report(cluster: &Cluster, station: usize, votes: u32) -> u64 {
    cluster.admin(cluster.leader().await).await.report(&stations()[station], [votes, 20, 10], 1).await
}

/// Waits until the national results at these nodes include all writes up to `index`.
async fn shown(cluster: &Cluster, nodes: Range<usize>, index: u64) {
    for node in nodes {
        wait::until("the nation's results of that index", async || {
            let results = cluster.public(node, &format!("/api/v1/results/{CONTEST}/0")).await;
            (results.json()["as_of"]["index"].as_u64()? >= index).then_some(())
        })
        .await;
    }
}

/// Returns the current version's manifest, after checking that it matches the files exactly.
fn whole(dir: &Path) -> Value {
    let current = dir.join("current");
    let text = fs::read_to_string(current.join("manifest.json")).expect("a manifest");
    let manifest: Value = serde_json::from_str(&text).expect("JSON");
    let mut listed = BTreeSet::from([current.join("manifest.json")]);
    let mut check = |name: String, said: &Value| {
        let bytes = fs::read(current.join(&name)).unwrap_or_else(|error| panic!("{name}: {error}"));
        assert_eq!(said["size"], bytes.len(), "{name}");
        assert_eq!(said["sha256"], sha256(&bytes), "{name}");
        assert!(listed.insert(current.join(name)), "listed twice");
    };
    for file in manifest["files"].as_array().expect("files") {
        let name = file["file"].as_str().expect("a name");
        check(name.to_owned(), file);
        for (packing, ending) in [("gzip", "gz"), ("brotli", "br")] {
            if let Some(neighbour) = file.get(packing) {
                check(format!("{name}.{ending}"), neighbour);
            }
        }
    }
    assert_eq!(files_below(&current), Vec::from_iter(listed));
    manifest
}

fn versions(dir: &Path) -> Vec<String> {
    let entries = fs::read_dir(dir.join("versions")).expect("a folder").flatten();
    let mut names: Vec<String> =
        entries.map(|entry| entry.file_name().into_string().expect("a name")).collect();
    names.sort();
    names
}

/// Starts nginx with the shipped `static.conf`, to serve the site published in `dir`.
async fn serve(cluster: &Cluster, place: ProxySetup, dir: &Path) -> Proxy {
    let officers = ["127.0.0.1:8081", "127.0.0.1:8091", "127.0.0.1:8101"];
    let mut changes = addresses_in_place(cluster);
    changes.retain(|(shipped, _)| !officers.contains(shipped));
    changes.push(("/srv/rakit/current", dir.join("current").display().to_string()));
    nginx::run(cluster, place, "static.conf", changes).await
}

/// Fetches a page with gzip and decompresses it.
async fn unpacked(http: &Client, url: &str) -> Vec<u8> {
    let answer = http.get(url).header("Accept-Encoding", "gzip").send().await.expect("an answer");
    assert_eq!(answer.headers()["content-encoding"], "gzip", "{url}");
    let packed = answer.bytes().await.expect("a body");
    let mut plain = Vec::new();
    flate2::read::GzDecoder::new(&packed[..]).read_to_end(&mut plain).expect("gzip");
    plain
}

#[tokio::test]
#[ignore = "needs nginx"]
async fn published_files_match_the_nodes_pages() {
    require(&[nginx::PROGRAM]);
    let cluster = nodes().await;
    let index = report(&cluster, 0, 90).await;
    shown(&cluster, 0..3, index).await;
    let place = ProxySetup::new();
    let dir = PathBuf::from(place.path("site"));
    let made = publish(&dir, &cluster, &["--depth", "station", "--sirekap", "--links", "all"])
        .await
        .expect_code(0)
        .json();
    assert_eq!(
        (&made["published"], &made["whole"], &made["version"]),
        (&true.into(), &true.into(), &1.into())
    );
    let manifest = whole(&dir);
    assert!(manifest["index"].as_u64().unwrap() >= index, "{}", manifest["index"]);
    assert_eq!(manifest["contests"][0]["version"], 1);

    let nginx = serve(&cluster, place, &dir).await;
    let http = cluster.http();
    for path in PAGES.into_iter().chain(MORE_PAGES) {
        let (file, page) = (nginx.get(http, path).await.expect_status(200), cluster.public(0, path).await);
        assert_eq!(file.text, page.text, "{path}");
        assert!(
            !file.header("rakit-node").contains(char::is_numeric),
            "{path} comes from the disk: {file:?}"
        );
        for header in [
            "content-type",
            "content-security-policy",
            "x-content-type-options",
            "access-control-allow-origin",
        ] {
            let own = file.header(header);
            // Compare a header only if the node sent it. Nodes omit some for non-HTML responses, but nginx may not.
            assert!(own == page.header(header) || page.header(header).is_empty(), "{path}: {header}: {own}");
        }
        let tag = file.header("etag").to_owned();
        let again = send(http.get(nginx.url(path)).header("If-None-Match", tag)).await.unwrap();
        assert_eq!(again.status, 304, "{path}");
    }
    let page = unpacked(http, &nginx.url("/ppwp/31")).await;
    assert_eq!(page, nginx.get(http, "/ppwp/31").await.text.into_bytes());

    // Searches and other dynamic requests go to the nodes. If all nodes are down, they get an error message.
    wait::until("a search result", async || {
        let found = nginx.get(http, "/cari?q=3101011001").await.expect_status(200);
        found.text.contains("/ppwp/3101011001").then_some(())
    })
    .await;
    let fresh = nginx.get(http, "/api/v1/results/ppwp/0?min_index=1").await.expect_status(200);
    assert!(!fresh.header("rakit-node").is_empty(), "{fresh:?}");
    assert_eq!(nginx.get(http, "/ppwp/99").await.status, 404);
    cluster.kill_all().await;
    for path in PAGES {
        nginx.get(http, path).await.expect_status(200);
    }
    let search = nginx.get(http, "/cari?q=3101011001").await.expect_status(200);
    assert!(search.text.contains("Pencarian memerlukan server") && search.text.contains("/ppwp/31"));
    assert_eq!(
        (search.header("cache-control"), search.header("x-content-type-options")),
        ("no-store", "nosniff")
    );
    assert!(search.header("content-security-policy").starts_with("default-src 'none'"), "{search:?}");
    assert_eq!(nginx.get(http, "/api/v1/results/ppwp/0?min_index=1").await.status, 503);
    publish(&dir, &cluster, &["--patience", "1"]).await.expect_code(4);
    assert_eq!(whole(&dir), manifest);
}

#[tokio::test]
async fn new_version_shares_unchanged_files_and_old_versions_are_pruned() {
    let cluster = nodes().await;
    let dir = cluster.folder().join("site");
    // Wait until every node's front page shows the new contest. An older cached page would make the two publisher runs
    // below differ.
    for node in 0..cluster.nodes().len() {
        cluster.shows(node, "/", "Presiden dan Wakil Presiden").await;
    }
    cluster.signed_by_all(0).await;
    let flags = ["--keep", "2", "--depth", "district"];
    let first = publish(&dir, &cluster, &flags).await.expect_code(0).json();
    assert_eq!(first["published"], true);
    let again = publish(&dir, &cluster, &flags).await.expect_code(0).json();
    assert_eq!((&again["published"], &again["version"]), (&false.into(), &1.into()), "{again}");
    assert!(!dir.join("current/tps").exists() && !dir.join("current/ppwp/3101011001").exists());

    // Kill the first node. The publisher fails over to another node, and never goes back to an older log index.
    let index = report(&cluster, 0, 90).await;
    cluster.kill(0).await;
    shown(&cluster, 1..3, index).await;
    let second = publish(&dir, &cluster, &flags).await.expect_code(0).json();
    assert_eq!((&second["published"], &second["version"]), (&true.into(), &2.into()), "{second}");
    assert!(second["index"].as_u64() >= Some(index), "{second}");
    let manifest = whole(&dir);
    assert_eq!(manifest["contests"][0]["version"], 1, "{}", manifest["contests"]);
    let inode = |version: &str, file: &str| {
        fs::metadata(dir.join("versions").join(version).join(file)).expect("a file").ino()
    };
    let same = |file: &str| inode("0000000001", file) == inode("0000000002", file);
    assert!(same("ppwp/32/index.html") && same("tentang/index.html.gz") && same("ppwp/3201/index.html"));
    assert!(!same("ppwp/31/index.html") && !same("index.html"));

    let index = report(&cluster, 1, 91).await;
    shown(&cluster, 1..3, index).await;
    let third = publish(&dir, &cluster, &flags).await.expect_code(0).json();
    assert_eq!(third["removed"], serde_json::json!(["0000000001"]), "{third}");
    assert_eq!(versions(&dir), ["0000000002", "0000000003"]);
    whole(&dir);
}

/// A running `rakit publish --interval`, which is killed when the test ends.
struct Publisher(Child);

impl Publisher {
    fn start(dir: &Path, cluster: &Cluster) -> Self {
        let child = Command::new(path_of("rakit"))
            .args(["publish", "--interval", "1", "--keep", "2", "--depth", "station"])
            .args(["--downloads", "nation", "--dir"])
            .arg(dir)
            .arg("--cluster")
            .arg(cluster.file_path())
            .stdin(Stdio::null())
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .spawn();
        Self(child.expect("rakit starts"))
    }

    /// Waits for a condition while the publisher runs.
    async fn until<T>(&mut self, what: &str, mut ask: impl FnMut() -> Option<T>) -> T {
        wait::until(what, async || {
            assert!(self.0.try_wait().expect("our own child").is_none(), "the publisher ended");
            ask()
        })
        .await
    }
}

impl Drop for Publisher {
    fn drop(&mut self) {
        drop(self.0.kill());
        drop(self.0.wait());
    }
}

#[tokio::test]
async fn killed_publisher_leaves_a_complete_version() {
    let cluster = nodes().await;
    let dir = cluster.folder().join("site");
    // Kill the publisher while it writes its first version.
    let mut publisher = Publisher::start(&dir, &cluster);
    publisher.until("a version half made", || dir.join(".partial").exists().then_some(())).await;
    drop(publisher);
    if dir.join("current").exists() {
        whole(&dir);
    }
    let version = |dir: &Path| fs::read_link(dir.join("current")).ok();
    let mut publisher = Publisher::start(&dir, &cluster);
    publisher.until("a version", || version(&dir)).await;
    let other = publish(&dir, &cluster, &[]).await.expect_code(5);
    assert!(other.stderr.contains("publish"), "one at a time: {other:?}");
    for round in 0..3_u32 {
        let before = version(&dir);
        let index = report(&cluster, usize::try_from(round).unwrap(), 90 + round).await;
        shown(&cluster, 0..3, index).await;
        let half = || (dir.join(".partial").exists() || version(&dir) != before).then_some(());
        publisher.until("the next version", half).await;
        drop(publisher);
        whole(&dir);
        publisher = Publisher::start(&dir, &cluster);
        publisher.until("the next version shown", || (version(&dir) != before).then_some(())).await;
    }
    drop(publisher);
    whole(&dir);
    let more = publish(&dir, &cluster, &["--depth", "station", "--keep", "1"]).await.expect_code(0).json();
    assert_eq!(more["whole"], true, "{more}");
    let manifest = whole(&dir);
    assert_eq!(manifest["contests"][0]["version"], 3, "{}", manifest["contests"]);
    assert_eq!(versions(&dir).len(), 1);
    assert!(!dir.join(".partial").exists());
}

#[tokio::test]
async fn publisher_refuses_the_directory_of_another_cluster() {
    let (cluster, other) = (nodes().await, Cluster::with_register().await);
    let dir = cluster.folder().join("site");
    publish(&dir, &cluster, &["--depth", "nation"]).await.expect_code(0);
    let refused = publish(&dir, &other, &["--depth", "nation"]).await.expect_code(5);
    assert!(refused.stderr.contains("another directory"), "{refused:?}");
    assert_eq!(versions(&dir), ["0000000001"]);
    rakit(["publish", "--dir", dir.to_str().unwrap()]).await.expect_code(2);
}
