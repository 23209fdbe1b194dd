//! Runs a real SeaweedFS with its S3 gateway and one bucket.
//!
//! Invariant: it listens only on loopback and sends no telemetry. Tests access objects through SeaweedFS's filer, which
//! accepts unsigned requests.

use std::io;
use std::path::Path;

use reqwest::{Client, Method, RequestBuilder};
use rustix::process::Signal;
use serde_json::json;
use tempfile::TempDir;

use crate::process::{Process, last_lines, tethered};
use crate::wait::{PATIENCE, poll};
use crate::{ports, tls, write_file};

/// The public part of the access key.
pub const KEY_ID: &str = "KUNCIUJI7";
/// The secret part of the access key.
pub const SECRET: &str = "rahasia-bucket-uji";
/// The bucket and key prefix that nodes are configured with.
pub const URL: &str = "s3://foto/2029";

/// SeaweedFS's port flags. They get consecutive port numbers, in this order.
const PORTS: [&str; 4] = ["master.port", "volume.port", "filer.port", "s3.port"];

/// The key of the attachment `name` in `folder`, which is `photos` or `trash`.
pub fn key(folder: &str, name: &str) -> String {
    format!("2029/{folder}/{}/{name}", name.get(..2).unwrap_or_default())
}

/// The environment variables for [`URL`] and the access key, at the store with this address.
pub(crate) fn variables(endpoint: &str) -> Vec<(String, String)> {
    let variables = [
        ("RAKIT_BUCKET_URL", URL),
        ("RAKIT_BUCKET_ENDPOINT", endpoint),
        ("AWS_ACCESS_KEY_ID", KEY_ID),
        ("AWS_SECRET_ACCESS_KEY", SECRET),
        ("AWS_SESSION_TOKEN", ""),
    ];
    variables.map(|(name, value)| (name.to_owned(), value.to_owned())).into()
}

/// A running SeaweedFS. Stops on drop.
#[derive(Debug)]
pub struct Seaweed {
    process: Option<Process>,
    base_port: u16,
    flags: &'static [&'static str],
    http: Client,
    folder: TempDir,
}

impl Seaweed {
    /// Starts SeaweedFS with its data below `parent`, and waits until it stores objects.
    pub async fn start(parent: &Path) -> io::Result<Self> {
        Self::start_with(parent, &[]).await
    }

    /// Like [`Seaweed::start`], with more flags for `weed server`.
    pub async fn start_with(parent: &Path, flags: &'static [&'static str]) -> io::Result<Self> {
        let folder = tempfile::Builder::new().prefix("rakit-seaweed-").tempdir_in(parent)?;
        let key = json!({"accessKey": KEY_ID, "secretKey": SECRET});
        let identity = json!({"name": "uji", "credentials": [key], "actions": ["Read", "Write", "List"]});
        write_file(&folder.path().join("s3.json"), &json!({"identities": [identity]}).to_string())?;
        let http = tls::trusting(&[])?.timeout(PATIENCE).build().map_err(io::Error::other)?;
        let mut store = Self { process: None, base_port: ports::free(1)?, flags, http, folder };
        store.restart(false).await?;
        Ok(store)
    }

    /// Kills SeaweedFS and starts it again. If `is_full` is set, it behaves as if its disk were full and accepts no
    /// writes.
    pub async fn restart(&mut self, is_full: bool) -> io::Result<()> {
        self.kill();
        let mut command = tethered("weed", None);
        command.current_dir(self.folder.path());
        command.args(["server", "-dir=.", "-ip=127.0.0.1", "-master.peers=none", "-master.telemetry=false"]);
        command.args(["-s3", "-s3.config=s3.json", "-s3.port.iceberg=0", "-volume.max=100"]);
        command.args(["-filer.localSocket=filer.sock", "-s3.localSocket=s3.sock"]).args(self.flags);
        command.arg(if is_full { "-volume.minFreeSpace=100" } else { "-volume.minFreeSpace=64MiB" });
        for (flag, port) in PORTS.iter().zip(self.base_port..) {
            command.args([format!("-{flag}={port}"), format!("-{flag}.grpc={}", port + 4)]);
        }
        let log = self.folder.path().join("weed.log");
        self.process = Some(Process::spawn(&mut command, &log)?);
        let ready = poll(PATIENCE, async || {
            self.http.get(format!("{}/status", self.endpoint())).send().await.ok()?;
            // Startup needs two writes. The first creates the bucket; the second blocks until the master is 15 s old.
            // The object is too large to be stored inline in the filer, so it needs a volume.
            let put = async || self.put("ready", "text/plain", vec![1; 1_024]).await;
            (is_full || (put().await && put().await)).then_some(())
        });
        ready
            .await
            .ok_or_else(|| io::Error::other(format!("SeaweedFS does not answer: {}", last_lines(&log, 5))))
    }

    /// The address of the S3 gateway.
    pub fn endpoint(&self) -> String {
        format!("http://127.0.0.1:{}", self.base_port + 3)
    }

    /// The filer's URL for the object with this key.
    pub fn address_of(&self, key: &str) -> String {
        format!("http://127.0.0.1:{}/buckets/foto/{key}", self.base_port + 2)
    }

    /// The environment variables that make a node use this SeaweedFS.
    pub fn settings(&self) -> Vec<(String, String)> {
        variables(&self.endpoint())
    }

    fn request(&self, method: Method, key: &str) -> RequestBuilder {
        self.http.request(method, self.address_of(key))
    }

    /// Writes an object. Returns whether that succeeded.
    pub async fn put(&self, key: &str, media_type: &str, bytes: Vec<u8>) -> bool {
        let request = self.request(Method::PUT, key).header("Content-Type", media_type).body(bytes);
        request.send().await.is_ok_and(|response| response.status().is_success())
    }

    pub async fn get(&self, key: &str) -> io::Result<Vec<u8>> {
        let response =
            self.request(Method::GET, key).send().await.and_then(reqwest::Response::error_for_status);
        response.map_err(io::Error::other)?.bytes().await.map(Vec::from).map_err(io::Error::other)
    }

    /// Whether an object with this key exists. Panics if SeaweedFS does not answer.
    pub async fn has(&self, key: &str) -> bool {
        let status = self.request(Method::HEAD, key).send().await.map(|response| response.status().as_u16());
        assert!(matches!(status, Ok(200 | 404)), "{key}: {status:?}");
        matches!(status, Ok(200))
    }

    pub async fn delete(&self, key: &str) -> io::Result<()> {
        let response = self.request(Method::DELETE, key).send().await;
        response.and_then(reqwest::Response::error_for_status).map(drop).map_err(io::Error::other)
    }

    /// Its PID, while it runs.
    pub fn pid(&self) -> Option<u32> {
        self.process.as_ref().map(Process::id)
    }

    pub fn signal(&self, signal: Signal) -> io::Result<()> {
        self.process.as_ref().ok_or(io::ErrorKind::NotFound)?.signal(signal)
    }

    pub fn kill(&mut self) {
        self.process = None;
        // SeaweedFS creates its gRPC sockets in `/tmp` and has no flag to change that, so remove them here.
        for (flag, port) in PORTS.iter().zip(self.base_port + 4..) {
            let server = flag.trim_end_matches(".port");
            drop(std::fs::remove_file(format!("/tmp/seaweedfs-{server}-grpc-{port}.sock")));
        }
    }
}

impl Drop for Seaweed {
    fn drop(&mut self) {
        self.kill();
    }
}
