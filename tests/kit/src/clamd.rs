//! Runs a real `clamd` with a few test signatures.
//!
//! Invariant: it downloads nothing, and no other scanner on the machine is touched.

use std::fs;
use std::io::{self, Read as _, Write as _};
use std::os::unix::net::UnixStream;
use std::path::{Path, PathBuf};

use rustix::process::Signal;
use tempfile::TempDir;

use crate::process::{Process, tethered};
use crate::wait::{PATIENCE, poll};
use crate::write_file;

/// The path of `clamd` in Debian.
const PROGRAM: &str = "/usr/sbin/clamd";

/// The EICAR test string, which the test `clamd` detects by default. It is stored in two halves so that virus scanners
/// do not flag this source file.
pub fn eicar() -> Vec<u8> {
    [r"X5O!P%@AP[4\PZX54(P^)7CC)7}$EI", "CAR-STANDARD-ANTIVIRUS-TEST-FILE!$H+H*"].concat().into_bytes()
}

/// A running `clamd`. Stops on drop.
#[derive(Debug)]
pub struct Clamd {
    process: Option<Process>,
    folder: TempDir,
}

impl Clamd {
    /// Starts a `clamd` that detects [`eicar`], and waits until it answers.
    pub async fn start() -> io::Result<Self> {
        Self::start_in(&std::env::temp_dir(), &eicar()).await
    }

    /// Like [`Clamd::start`], in a folder below `parent`. The scanner detects files that contain `virus`. Fails with
    /// `NotFound` if `clamd` is not installed.
    pub async fn start_in(parent: &Path, virus: &[u8]) -> io::Result<Self> {
        if !Path::new(PROGRAM).exists() {
            return Err(io::Error::new(
                io::ErrorKind::NotFound,
                format!("there is no {PROGRAM} (make setup)"),
            ));
        }
        let folder =
            tempfile::Builder::new().prefix("rakit-clamd-").tempdir_in(parent).map_err(io::Error::other)?;
        fs::create_dir(folder.path().join("signatures"))?;
        let mut clamd = Self { process: None, folder };
        clamd.set_signature("Uji.Eicar", virus)?;
        clamd.restart().await?;
        Ok(clamd)
    }

    /// Replaces the scanner's only signature. The new signature takes effect after [`Clamd::reload`].
    pub fn set_signature(&self, name: &str, bytes: &[u8]) -> io::Result<()> {
        let hex: Vec<String> = bytes.iter().map(|byte| format!("{byte:02x}")).collect();
        write_file(
            &self.folder.path().join("signatures/local.ndb"),
            &format!("{name}:0:*:{}\n", hex.concat()),
        )
    }

    /// Starts the scanner again after [`Clamd::kill`].
    pub async fn restart(&mut self) -> io::Result<()> {
        let folder = self.folder.path().display();
        let settings = self.folder.path().join("clamd.conf");
        // A reload waits until all idle threads have ended, which takes 30 s by default.
        let text = format!(
            "LocalSocket {folder}/clamd.sock\nFixStaleSocket yes\nDatabaseDirectory {folder}/signatures\n\
             Foreground yes\nStreamMaxLength 25M\nConcurrentDatabaseReload no\nIdleTimeout 1\n"
        );
        write_file(&settings, &text)?;
        let log = self.folder.path().join("clamd.log");
        self.process =
            Some(Process::spawn(tethered(PROGRAM, None).arg("--config-file").arg(&settings), &log)?);
        let pong = poll(PATIENCE, async || self.ask("zPING\0").filter(|reply| reply == "PONG\0")).await;
        pong.map(drop).ok_or_else(|| io::Error::other("clamd does not answer"))
    }

    fn ask(&self, command: &str) -> Option<String> {
        let mut socket = UnixStream::connect(self.socket()).ok()?;
        socket.write_all(command.as_bytes()).ok()?;
        let mut reply = String::new();
        socket.read_to_string(&mut reply).ok()?;
        Some(reply)
    }

    /// Reloads the signatures.
    pub fn reload(&self) {
        assert_eq!(self.ask("zRELOAD\0").as_deref(), Some("RELOADING\0"));
    }

    fn socket(&self) -> PathBuf {
        self.folder.path().join("clamd.sock")
    }

    /// The value for the setting `scanner.address`.
    pub fn address(&self) -> String {
        format!("unix:{}", self.socket().display())
    }

    /// The environment variable that makes a node use this scanner.
    pub fn setting(&self) -> (String, String) {
        ("RAKIT_SCANNER_ADDRESS".to_owned(), self.address())
    }

    /// Whether a client is connected, according to the kernel's socket table.
    pub fn has_client(&self) -> bool {
        let socket = self.socket().display().to_string();
        let table = fs::read_to_string("/proc/net/unix").unwrap_or_default();
        // `/proc/net/unix` has one line for the listening socket. Each connection adds a line with the same path, even
        // before the connection is accepted.
        table.lines().filter(|line| line.ends_with(&socket)).count() > 1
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
    }
}
