//! Helpers that publish a site, tamper with its files, and serve them over HTTP.

use std::fs;
use std::path::{Path, PathBuf};

use serde_json::Value;
use tests::cluster::Cluster;
use tests::files::text;
use tests::wait;
use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::JoinHandle;

/// Waits until every node serves both a checkpoint and signed totals for a log of size `entries`. Returns the signed
/// note of the totals.
pub(super) async fn totals_of(cluster: &Cluster, entries: usize) -> String {
    let mut note = String::new();
    for node in 0..cluster.nodes().len() {
        note = wait::until(&format!("totals of {entries} entries"), async || {
            (cluster.public(node, "/log/checkpoint").await.status == 200).then_some(())?;
            let answer = cluster.public(node, "/log/totals").await;
            (answer.status == 200 && answer.text.lines().nth(1)? == entries.to_string())
                .then_some(answer.text)
        })
        .await;
    }
    note
}

/// Publishes the pages of all regions down to village level. Returns the path of the published version.
pub(super) async fn publish(cluster: &Cluster, dir: &Path) -> PathBuf {
    cluster.rakit_json(&["publish", "--dir", text(dir), "--depth", "village"]).await.expect_code(0);
    fs::canonicalize(dir.join("current")).unwrap()
}

/// A changed file, restored when this is dropped.
pub(super) struct Tampered(PathBuf, Option<Vec<u8>>);

/// Writes a file, or removes it.
fn replace(file: &Path, bytes: Option<&[u8]>) {
    let Some(bytes) = bytes else { return drop(fs::remove_file(file)) };
    fs::create_dir_all(file.parent().unwrap()).unwrap();
    // Replace the file instead of writing in place, because published versions share files through hard links.
    let mut new = tempfile::NamedTempFile::new_in(file.parent().unwrap()).unwrap();
    std::io::Write::write_all(&mut new, bytes).unwrap();
    new.persist(file).unwrap();
}

impl Tampered {
    /// Writes `content` to the file, which need not exist yet. Removes the file if `content` is `None`.
    pub(super) fn file(file: PathBuf, content: Option<&[u8]>) -> Self {
        let original = fs::read(&file).ok();
        replace(&file, content);
        Self(file, original)
    }

    pub(super) fn bytes(file: PathBuf, change: impl FnOnce(&mut Vec<u8>)) -> Self {
        let original = fs::read(&file).unwrap_or_else(|error| panic!("{}: {error}", file.display()));
        let mut changed = original.clone();
        change(&mut changed);
        assert_ne!(changed, original);
        Self::file(file, Some(&changed))
    }

    pub(super) fn json(file: PathBuf, change: impl FnOnce(&mut Value)) -> Self {
        Self::bytes(file, |bytes| {
            let mut value = serde_json::from_slice(bytes).unwrap();
            change(&mut value);
            *bytes = value.to_string().into_bytes();
        })
    }
}

impl Drop for Tampered {
    fn drop(&mut self) {
        replace(&self.0, self.1.as_deref());
    }
}

/// Serves a published version on loopback, with its gzip variants, until it is dropped.
pub(super) struct FileServer {
    pub(super) url: String,
    task: JoinHandle<()>,
}

async fn answer(stream: TcpStream, root: PathBuf) -> Option<()> {
    let mut lines = BufReader::new(stream).lines();
    let first = lines.next_line().await.ok()??;
    let mut accepts_gzip = false;
    while let Some(line) = lines.next_line().await.ok()?.filter(|line| !line.is_empty()) {
        accepts_gzip |= line == "accept-encoding: gzip";
    }
    let path = root.join(first.split(' ').nth(1)?.trim_start_matches('/'));
    let file =
        [path.join("index.html"), path.join("index.json"), path].into_iter().find(|file| file.is_file());
    let packed = file
        .as_ref()
        .filter(|_| accepts_gzip)
        .and_then(|file| fs::read(file.with_added_extension("gz")).ok());
    let encoding = if packed.is_some() { "content-encoding: gzip\r\n" } else { "" };
    let body = packed.or_else(|| fs::read(file?).ok());
    let (status, body) = body.map_or(("404 Not Found", Vec::new()), |body| ("200 OK", body));
    let length = body.len();
    let head =
        format!("HTTP/1.1 {status}\r\n{encoding}content-length: {length}\r\nconnection: close\r\n\r\n");
    lines.into_inner().write_all(&[head.into_bytes(), body].concat()).await.ok()
}

impl FileServer {
    pub(super) async fn start(root: &Path) -> Self {
        let (listener, root) = (TcpListener::bind("127.0.0.1:0").await.unwrap(), root.to_owned());
        let url = format!("http://{}", listener.local_addr().unwrap());
        let task = tokio::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                drop(tokio::spawn(answer(stream, root.clone())));
            }
        });
        Self { url, task }
    }
}

impl Drop for FileServer {
    fn drop(&mut self) {
        self.task.abort();
    }
}
