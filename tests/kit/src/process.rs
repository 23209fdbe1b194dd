//! A server that runs as a child process and appends its output to a log.
//!
//! Invariant: the process is killed on drop. The kernel also kills it when the thread that started it exits, so start
//! it from a thread that outlives it.

use std::ffi::OsStr;
use std::fs::File;
use std::io;
use std::path::Path;
use std::process::{Child, Command, ExitStatus, Stdio};

use rustix::process::{Pid, Signal, WaitId, WaitIdOptions, kill_process, waitid};

#[derive(Debug)]
pub struct Process(Child);

/// A command for [`Process::spawn`] that runs `program`, optionally in a network namespace.
pub fn tethered(program: impl AsRef<OsStr>, namespace: Option<&str>) -> Command {
    let mut command = Command::new(if namespace.is_some() { "ip" } else { "setpriv" });
    command.args(namespace.iter().flat_map(|namespace| ["netns", "exec", namespace, "setpriv"]));
    command.args(["--pdeathsig", "KILL", "--"]).arg(program);
    command
}

impl Process {
    /// Starts a command, and appends its output to `log`.
    pub fn spawn(command: &mut Command, log: &Path) -> io::Result<Self> {
        let log = File::options().create(true).append(true).open(log)?;
        let child = command.stdin(Stdio::null()).stdout(log.try_clone()?).stderr(log).spawn();
        child.map(Self).map_err(|error| io::Error::other(format!("{command:?}: {error}")))
    }

    pub fn id(&self) -> u32 {
        self.0.id()
    }

    /// Its exit status, if it has exited.
    pub fn ended(&mut self) -> Option<ExitStatus> {
        self.0.try_wait().ok().flatten()
    }

    /// Whether a signal has stopped all threads of the process.
    pub fn is_stopped(&self) -> bool {
        let options = WaitIdOptions::STOPPED | WaitIdOptions::NOHANG | WaitIdOptions::NOWAIT;
        matches!(waitid(WaitId::Pid(Pid::from_child(&self.0)), options), Ok(Some(_)))
    }

    pub fn signal(&self, signal: Signal) -> io::Result<()> {
        Ok(kill_process(Pid::from_child(&self.0), signal)?)
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        // `kill` and `wait` fail only if the process has already exited.
        drop(self.0.kill());
        drop(self.0.wait());
    }
}

/// The last `count` lines of a log. Every line after the first is indented. Empty if the log cannot be read.
pub fn last_lines(log: &Path, count: usize) -> String {
    let text = std::fs::read_to_string(log).unwrap_or_default();
    let lines: Vec<&str> = text.lines().collect();
    lines[lines.len().saturating_sub(count)..].join("\n    ")
}
