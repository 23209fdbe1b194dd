//! Runs commands to their end, `rakit` in particular.
//!
//! Invariant: a command has a deadline, is killed on drop, and does not block other futures.

use std::ffi::OsStr;
use std::io;
use std::path::Path;
use std::process::Stdio;
use std::time::Duration;

use serde_json::Value;
use tokio::process::{Child, Command};

/// Exit code of a run that passed, but skipped the parts that cannot run on this machine.
const SKIPPED: i32 = 4;

#[derive(Debug)]
pub struct CommandOutput {
    /// Its exit code; -1 for a signal.
    pub code: i32,
    pub stdout: String,
    pub stderr: String,
}

impl CommandOutput {
    /// Whether the command exited with code 0.
    pub const fn done(&self) -> bool {
        self.code == 0
    }

    /// Standard error without surrounding whitespace.
    pub fn reason(&self) -> &str {
        self.stderr.trim()
    }

    /// Standard output as JSON. Panics if it is not JSON.
    pub fn json(&self) -> Value {
        serde_json::from_str(&self.stdout).unwrap_or_else(|error| panic!("not JSON ({error}): {self:?}"))
    }

    /// Panics with all output unless the command exited with this code.
    #[expect(clippy::return_self_not_must_use, reason = "an assertion")]
    pub fn expect_code(self, code: i32) -> Self {
        assert_eq!(self.code, code, "exit code of {self:?}");
        self
    }

    /// Panics unless the command passed. If it skipped parts, prints its `SKIPPED` line, which `make test` repeats at
    /// the end.
    #[expect(clippy::return_self_not_must_use, reason = "an assertion")]
    #[expect(clippy::print_stderr, reason = "a skip must be seen")]
    pub fn expect_well(self) -> Self {
        if self.code != SKIPPED {
            assert_eq!(self.code, 0, "{}\n{}", self.stdout, self.stderr);
            return self;
        }
        let why = self.stderr.lines().find(|line| line.starts_with("SKIPPED"));
        eprintln!("{}", why.unwrap_or_else(|| panic!("a skip without a reason: {self:?}")));
        self
    }
}

/// Builds a `rakit` command with English messages and captured output. The command has no home directory, so it neither
/// reads nor sets the user's default cluster. If it starts a node, that node does not wait for missing resources.
pub fn rakit<S: AsRef<OsStr>>(program: &Path, arguments: impl IntoIterator<Item = S>) -> Command {
    let mut command = Command::new(program);
    command.args(arguments).env("LANG", "en_US.UTF-8").env("RAKIT_WAIT_S", "0");
    for name in
        ["LC_ALL", "RUST_LOG", "HOME", "XDG_CONFIG_HOME", "XDG_DATA_HOME", "RAKIT_CLUSTER", "RAKIT_OPS"]
    {
        command.env_remove(name);
    }
    capture(&mut command);
    command
}

fn capture(command: &mut Command) -> &mut Command {
    command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped()).kill_on_drop(true)
}

/// Runs a command with nothing on standard input. The error names the command.
pub async fn run(command: &mut Command, patience: Duration) -> io::Result<CommandOutput> {
    let output = async { finish(capture(command).spawn()?, patience).await }.await;
    output.map_err(|error| io::Error::new(error.kind(), format!("{:?}: {error}", command.as_std())))
}

/// Waits for a started command to exit, and collects the output that is captured.
pub async fn finish(child: Child, patience: Duration) -> io::Result<CommandOutput> {
    let late = |_| io::Error::new(io::ErrorKind::TimedOut, format!("no end after {} s", patience.as_secs()));
    let output = tokio::time::timeout(patience, child.wait_with_output()).await.map_err(late)??;
    Ok(CommandOutput {
        code: output.status.code().unwrap_or(-1),
        stdout: String::from_utf8_lossy(&output.stdout).into_owned(),
        stderr: String::from_utf8_lossy(&output.stderr).into_owned(),
    })
}
