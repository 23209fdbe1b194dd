//! Photos: upload at one node, download from all, and refusal of hostile files.
//!
//! The scanner is a real `clamd`, with virus signatures that the tests define.

mod bucket;
mod bucket_backup_faults;
mod bucket_backups;
mod bucket_contract;
mod bucket_copies;
mod bucket_drills;
mod bucket_faults;
mod bucket_objects;
mod bucket_site;
mod hostile;
mod intake;
mod later;
mod moving;
mod releases;
mod shared;
mod withdrawal;

use std::path::{Path, PathBuf};

use kit::clamd::Clamd;
use kit::command::CommandOutput;
use kit::country;
use kit::form;
use kit::seaweed::{Seaweed, key};
use serde_json::{Value, json};
use tests::client::{Officer, send};
use tests::cluster::Cluster;
use tests::files::text;
use tests::pictures::{pdf, photo, sha256};
use tests::program::{command, run};
use tests::wait;
use tokio::process::{Child, Command};

/// Timeout of a virus scan. It is short because some tests wait until it expires.
const SCAN_MS: u64 = 5_000;
const BACKUPS: &str = "s3://foto/cadangan";

struct World {
    cluster: Cluster,
    clamd: Clamd,
    /// The admin, signed in at the first node.
    officer: Officer,
    /// The environment with which commands reach an object store.
    store_settings: Vec<(String, String)>,
}

impl World {
    /// Starts three nodes that share one virus scanner, and loads the sample country.
    async fn new() -> Self {
        Self::with(3, Vec::new()).await
    }

    async fn with(nodes: u16, mut settings: Vec<(String, String)>) -> Self {
        let clamd = Clamd::start().await.unwrap();
        settings.extend([clamd.setting(), ("RAKIT_SCANNER_DEADLINE_MS".to_owned(), SCAN_MS.to_string())]);
        Self::of(Cluster::with_settings(&std::env::temp_dir(), nodes, settings).await, clamd).await
    }

    /// Loads the sample country into a cluster that uses `clamd`, and signs in.
    async fn of(cluster: Cluster, clamd: Clamd) -> Self {
        cluster.load(&country::VILLAGES).await;
        Self { officer: cluster.admin(0).await, cluster, clamd, store_settings: Vec::new() }
    }

    /// Starts nodes that keep their photos in the bucket of `store`.
    async fn in_bucket(nodes: u16, store: &Seaweed, settings: &[(&str, &str)]) -> Self {
        let more = settings.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned()));
        let world = Self::with(nodes, store.settings().into_iter().chain(more).collect()).await;
        world.attachments(&["move", "--to", "bucket"]).await.expect_code(0);
        Self { store_settings: store.settings(), ..world }
    }

    /// [`Self::in_bucket`] with a new object store.
    async fn with_bucket(nodes: u16, settings: &[(&str, &str)]) -> (Seaweed, Self) {
        let store = object_store().await;
        let world = Self::in_bucket(nodes, &store, settings).await;
        (store, world)
    }

    /// Starts one node that keeps its photos on disk. Only commands reach the store.
    async fn beside(store_settings: Vec<(String, String)>) -> Self {
        Self { store_settings, ..Self::with(1, Vec::new()).await }
    }

    /// [`Self::beside`] a new object store.
    async fn beside_store() -> (Seaweed, Self) {
        let store = object_store().await;
        let world = Self::beside(store.settings()).await;
        (store, world)
    }

    /// A command that reaches the object store and prints JSON.
    fn command(&self, words: &[&str]) -> Command {
        let mut command = command();
        command.args(words).arg("--json").envs(self.store_settings.clone());
        command
    }

    async fn rakit(&self, words: &[&str]) -> CommandOutput {
        run(&mut self.command(words)).await
    }

    fn backup_command(&self, url: &str) -> Command {
        self.command(&["backup", url, "--ops", &self.cluster.nodes()[0].ops, "--photos", text(&self.data(0))])
    }

    async fn back_up(&self) -> CommandOutput {
        run(&mut self.backup_command(BACKUPS)).await
    }

    async fn verify(&self) -> CommandOutput {
        self.rakit(&["backup", "verify", BACKUPS]).await
    }

    async fn prune(&self) -> CommandOutput {
        self.rakit(&["backup", "prune", BACKUPS, "--keep", "1"]).await
    }

    async fn attachments(&self, words: &[&str]) -> CommandOutput {
        self.cluster.rakit(&[&["attachments"], words].concat()).await
    }

    /// Starts `rakit attachments move`. The command is killed on drop.
    fn start_move(&self, to: &str) -> Child {
        let mut moving = command();
        moving.args(["attachments", "move", "--to", to, "--cluster"]).arg(self.cluster.file_path());
        moving.kill_on_drop(true).spawn().unwrap()
    }

    /// Fetches a node's status report, which says where photos are stored.
    async fn storage(&self, node: usize) -> Option<Value> {
        Some(self.cluster.ops(node, "/api/v1/attachments/storage").await?.json())
    }

    /// Uploads a photo that is unique for each `number`. Retries on 503, as a phone does.
    async fn upload_photo(&self, number: u32) -> Value {
        let answer = wait::until("an upload", async || {
            Some(self.officer.upload("image/jpeg", photo(number, (64 + number, 48))).await)
                .filter(|answer| answer.status != 503)
        });
        answer.await.expect_status(201).json()
    }

    /// Uploads a photo, and attaches it to a new form for the station at position `number`.
    async fn named_photo(&self, number: u32) -> Value {
        let uploaded = self.upload_photo(number).await;
        report(&self.officer, &country::stations()[usize::try_from(number).unwrap()], &uploaded).await;
        uploaded
    }

    /// Like [`Self::named_photo`], with a PDF.
    async fn named_document(&self, station: usize, bytes: Vec<u8>) -> Value {
        let uploaded = self.officer.upload("application/pdf", bytes).await.expect_status(201).json();
        report(&self.officer, &country::stations()[station], &uploaded).await;
        uploaded
    }

    /// Makes the scanner detect [`suspect_pdf`].
    async fn detect_suspects(&self) {
        self.clamd.set_signature("Uji.Tersangka", b"penanda-tersangka").unwrap();
        self.clamd.reload();
        wait::until_true("the new signature", async || {
            self.officer.upload("application/pdf", suspect_pdf()).await.code() == "infected"
        })
        .await;
    }

    /// Downloads an attachment from a node's public listener, and returns the HTTP status. Panics on wrong bytes.
    async fn download(&self, public: &str, uploaded: &Value) -> u16 {
        let url = format!("{public}/api/v1/attachments/{}?consistency=linearizable", name(uploaded));
        let response = self.cluster.http().get(url).send().await.unwrap();
        let (status, bytes) = (response.status().as_u16(), response.bytes().await.unwrap());
        assert!(status != 200 || sha256(&bytes) == name(uploaded), "wrong bytes for {uploaded}");
        status
    }

    async fn assert_served(&self, photos: &[Value]) {
        for node in self.cluster.nodes() {
            for uploaded in photos {
                assert_eq!(self.download(&node.public, uploaded).await, 200, "node {}: {uploaded}", node.id);
            }
        }
    }

    fn data(&self, node: usize) -> PathBuf {
        self.cluster.nodes()[node].dir.join("data")
    }

    /// The attachment files on a node's disk.
    fn stored(&self, node: usize) -> Vec<PathBuf> {
        files_below(&self.data(node).join("blobs"))
            .into_iter()
            .filter(|path| path.file_name().is_some_and(|name| name.len() == 64))
            .collect()
    }

    /// Asserts that no node stores any part of an upload.
    fn assert_empty(&self, what: &str) {
        for node in 0..3 {
            assert_eq!(self.stored(node), Vec::<PathBuf>::new(), "{what}: node {node}");
            assert_eq!(files_below(&self.data(node).join("scratch")), Vec::<PathBuf>::new(), "{what}");
            let staging = files_below(&self.data(node).join("blobs/staging"));
            assert_eq!(staging, Vec::<PathBuf>::new(), "{what}: node {node}");
        }
    }
}

fn files_below(folder: &Path) -> Vec<PathBuf> {
    let mut found = Vec::new();
    for entry in std::fs::read_dir(folder).into_iter().flatten().flatten() {
        let path = entry.path();
        if path.is_dir() { found.extend(files_below(&path)) } else { found.push(path) }
    }
    found
}

/// Reports a form with an attachment and returns the log index of the write.
async fn report(officer: &Officer, station: &str, uploaded: &Value) -> u64 {
    let mut body = form::body(&form::of_votes([100, 60, 40], 5));
    body["attachments"] = json!([uploaded["sha256"]]);
    let key = uuid::Uuid::new_v4();
    let stored = wait::until("a report", async || {
        send(officer.put_request(station, 0, key, &body)).await.ok().filter(|answer| answer.status != 503)
    });
    stored.await.expect_status(201).index()
}

async fn object_store() -> Seaweed {
    Seaweed::start(&std::env::temp_dir()).await.unwrap()
}

fn name(uploaded: &Value) -> &str {
    uploaded["sha256"].as_str().unwrap()
}

fn suspect_pdf() -> Vec<u8> {
    pdf("", &[b"(penanda-tersangka)".to_vec()])
}

/// A PDF of a little more than `bytes`.
fn large_pdf(bytes: usize) -> Vec<u8> {
    pdf("", &[format!("({})", "x".repeat(bytes)).into_bytes()])
}
