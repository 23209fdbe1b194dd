//! Everyday operation: startup, checks, logs, joins and common commands.

mod commands;
mod conditions;
mod first_election;
mod forgotten;
mod http;
mod languages;
mod level_floor;
mod logs;
mod next_election;
mod ready;
mod resuming;
mod starting;

use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::Stdio;

use kit::command::CommandOutput;
use tempfile::TempDir;
use tests::client::{send, trusting};
use tests::files::project;
use tests::program::{command, run, write_file};
use tests::wait;
use tokio::process::{Child, Command};

const DAY_S: i64 = 24 * 60 * 60;

/// A temporary folder that serves as an operator's home directory. Its subfolder `c` holds a cluster created by `rakit
/// init`.
struct Workplace {
    folder: TempDir,
    port: u16,
}

impl Workplace {
    /// An empty folder, and free ports for this number of nodes.
    fn empty(nodes: u16) -> Self {
        Self { folder: tempfile::tempdir().unwrap(), port: kit::ports::free(nodes).unwrap() }
    }

    async fn init(nodes: u16) -> Self {
        let workplace = Self::empty(nodes);
        write_file(&workplace.path("password"), "kata-sandi-operator");
        let port = workplace.port;
        workplace
            .ok(&format!(
                "init --cluster-dir c --nodes {nodes} --base-port {port} --admin-password-file password"
            ))
            .await;
        workplace
    }

    fn path(&self, below: &str) -> PathBuf {
        self.folder.path().join(below)
    }

    fn command(&self, line: &str) -> Command {
        let mut command = command();
        command.args(line.split(' ')).current_dir(self.folder.path()).env("HOME", self.folder.path());
        command
    }

    async fn rakit(&self, line: &str) -> CommandOutput {
        run(&mut self.command(line)).await
    }

    /// Standard output of a command that must succeed.
    async fn ok(&self, line: &str) -> String {
        self.rakit(line).await.expect_code(0).stdout
    }

    async fn shell(&self, script: &str) -> CommandOutput {
        let mut shell = Command::new("sh");
        run(shell.args(["-ec", script]).current_dir(self.folder.path())).await
    }

    /// The `rakit serve` command for node 1, with extra flags. The node waits for missing resources at startup.
    fn serving(&self, flags: &str) -> Command {
        let log = File::create(self.path("log")).unwrap();
        let mut serve =
            self.command(format!("serve --config c/node-1/rakit.toml --wait 300 {flags}").trim_end());
        serve.stdin(Stdio::null()).stderr(log).kill_on_drop(true);
        serve
    }

    async fn serve(&self, flags: &str) -> Child {
        let child = self.serving(flags).spawn().unwrap();
        self.logged("cluster founded").await;
        child
    }

    async fn logged(&self, words: &str) -> String {
        logged(&self.path("log"), words).await
    }

    async fn public_status(&self) -> Option<u16> {
        let http = trusting(&fs::read(self.path("c/ca/ca.pem")).unwrap());
        Some(send(http.get(format!("http://127.0.0.1:{}/", self.port))).await.ok()?.status)
    }
}

/// Waits for a line with these words.
async fn logged(log: &Path, words: &str) -> String {
    wait::until(&format!("\"{words}\" in {}", log.display()), async || {
        fs::read_to_string(log).ok()?.lines().find(|line| line.contains(words)).map(str::to_owned)
    })
    .await
}

/// Returns environment variables that shift a process's clock. The file `FOLDER/clock` holds the offset in seconds.
async fn wrong_clock(folder: &Path) -> Vec<(String, String)> {
    let source = project("tests/newcomer/clock.c");
    let library = folder.join("clock.so");
    run(Command::new("cc").args(["-shared", "-fPIC", "-o"]).args([&library, &source])).await.expect_code(0);
    let variables = [("LD_PRELOAD", library), ("RAKIT_TEST_CLOCK", folder.join("clock"))];
    variables.map(|(name, path)| (name.to_owned(), path.display().to_string())).to_vec()
}
