//! Runs a real MinIO with one bucket: a second implementation of S3, which also has Object Lock and restricted keys.
//!
//! Invariant: it listens only on loopback and looks for no updates. Tests reach it with `curl`, which signs requests.

use std::io;
use std::path::Path;

use tempfile::TempDir;
use tokio::process::Command;

use crate::process::{Process, last_lines, tethered};
use crate::seaweed::{KEY_ID, SECRET, variables};
use crate::wait::{PATIENCE, poll};
use crate::{command, ports};

const RETENTION: &str = "<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled><Rule>\
    <DefaultRetention><Mode>COMPLIANCE</Mode><Days>1</Days></DefaultRetention></Rule></ObjectLockConfiguration>";
const POLICY_WITHOUT_DELETE: &str = r#"Policy={"Version": "2012-10-17", "Statement": [{"Effect": "Allow",
    "Action": ["s3:GetObject", "s3:PutObject", "s3:ListBucket", "s3:AbortMultipartUpload"],
    "Resource": ["arn:aws:s3:::*"]}]}"#;

/// A running MinIO. Stops on drop.
#[derive(Debug)]
pub struct Minio {
    port: u16,
    _process: Process,
    _folder: TempDir,
}

impl Minio {
    /// Starts MinIO with its data below `parent`, and creates the bucket of [`crate::seaweed::URL`].
    pub async fn start(parent: &Path) -> io::Result<Self> {
        Self::start_with(parent, &[]).await
    }

    /// Like [`Minio::start`], but Object Lock retains every version of an object for a day.
    pub async fn start_locked(parent: &Path) -> io::Result<Self> {
        let store = Self::start_with(parent, &["-H", "x-amz-bucket-object-lock-enabled: true"]).await?;
        store.request("foto?object-lock=", &["-X", "PUT", "--data-binary", RETENTION]).await?;
        Ok(store)
    }

    async fn start_with(parent: &Path, bucket_flags: &[&str]) -> io::Result<Self> {
        let folder = tempfile::Builder::new().prefix("rakit-minio-").tempdir_in(parent)?;
        let port = ports::free(1)?;
        let mut command = tethered("minio", None);
        command.current_dir(folder.path()).args(["server", "data", "--quiet", "--certs-dir", "certs"]);
        command.args(["--address", &format!("127.0.0.1:{port}")]);
        command.envs([("MINIO_ROOT_USER", KEY_ID), ("MINIO_ROOT_PASSWORD", SECRET)]);
        command.envs([("MINIO_BROWSER", "off"), ("MINIO_UPDATE", "off")]);
        let log = folder.path().join("minio.log");
        let store = Self { port, _process: Process::spawn(&mut command, &log)?, _folder: folder };
        let create = [&["-X", "PUT"], bucket_flags].concat();
        let created = poll(PATIENCE, async || store.request("foto", &create).await.ok()).await;
        created.ok_or_else(|| io::Error::other(format!("MinIO does not answer: {}", last_lines(&log, 5))))?;
        Ok(store)
    }

    /// Its host and port.
    pub fn address(&self) -> String {
        format!("127.0.0.1:{}", self.port)
    }

    /// The environment variables that make a node or a command use this MinIO, with all rights.
    pub fn settings(&self) -> Vec<(String, String)> {
        variables(&format!("http://{}", self.address()))
    }

    /// The environment variables of a key that may read, write and list, but not delete.
    pub async fn key_without_delete(&self) -> io::Result<Vec<(String, String)>> {
        let form = ["-d", "Action=AssumeRole&Version=2011-06-15", "--data-urlencode", POLICY_WITHOUT_DELETE];
        let answer = self.curl("sts", "", &form).await?;
        let variable = |(name, tag): (&str, &str)| {
            let value = answer.split_once(tag).and_then(|(_, rest)| rest.split_once('<'));
            let (value, _) = value.ok_or_else(|| io::Error::other(format!("no {tag} in {answer}")))?;
            Ok((name.to_owned(), value.to_owned()))
        };
        let tags = [
            ("AWS_ACCESS_KEY_ID", "<AccessKeyId>"),
            ("AWS_SECRET_ACCESS_KEY", "<SecretAccessKey>"),
            ("AWS_SESSION_TOKEN", "<SessionToken>"),
        ];
        tags.into_iter().map(variable).collect()
    }

    /// Sends an S3 request for `path`, which begins with the bucket. `flags` are those of `curl`. Returns its output.
    pub async fn request(&self, path: &str, flags: &[&str]) -> io::Result<String> {
        self.curl("s3", path, &[&["-H", "x-amz-content-sha256: UNSIGNED-PAYLOAD"], flags].concat()).await
    }

    async fn curl(&self, service: &str, path: &str, flags: &[&str]) -> io::Result<String> {
        let mut curl = Command::new("curl");
        curl.args(["--silent", "--show-error", "--fail-with-body", "--noproxy", "*"]).args(flags);
        curl.args(["--aws-sigv4", &format!("aws:amz:us-east-1:{service}")]);
        curl.args(["--user", &format!("{KEY_ID}:{SECRET}"), &format!("http://{}/{path}", self.address())]);
        let output = command::run(&mut curl, PATIENCE).await?;
        if output.done() { Ok(output.stdout) } else { Err(io::Error::other(format!("{path}: {output:?}"))) }
    }
}
