//! A `rakit sms` process that can be killed and restarted.
//!
//! Invariant: the process is killed when the harness thread that started it ends. Only the gateway's directory survives
//! a restart.

use std::ffi::OsString;
use std::fs::File;
use std::path::{Path, PathBuf};

use chaos_checkers::node_logs;
use kit::node::PASSWORD;
use tokio::process::Child;

use crate::fleet::Fleet;
use crate::{RunError, harness, violation};

pub(crate) struct Gateway {
    name: &'static str,
    directory: PathBuf,
    log: PathBuf,
    arguments: Vec<OsString>,
    process: Child,
}

fn spawn(arguments: &[OsString], log: &Path) -> Result<Child, RunError> {
    let log = File::options().create(true).append(true).open(log).map_err(harness)?;
    let mut command = kit::command::rakit(Path::new("setpriv"), ["--pdeathsig", "KILL", "--"]);
    command.args(arguments).stdout(log.try_clone().map_err(harness)?).stderr(log).spawn().map_err(harness)
}

impl Gateway {
    /// Starts a gateway as the account `name`, without waiting. `channel` has the flags for its modem or provider.
    pub(crate) fn start(fleet: &Fleet, name: &'static str, channel: &[OsString]) -> Result<Self, RunError> {
        let directory = fleet.folder().join(name);
        let (log, password) = (directory.with_extension("log"), directory.with_extension("password"));
        kit::write_file(&password, PASSWORD).map_err(harness)?;
        let mut arguments: Vec<OsString> = vec![fleet.rakit().into(), "sms".into()];
        arguments.extend(["--username".into(), name.into()]);
        let authority = fleet.authority();
        for (flag, path) in [("--dir", &directory), ("--ca", &authority), ("--password-file", &password)] {
            arguments.extend([flag.into(), path.into()]);
        }
        for place in fleet.members() {
            arguments.extend(["--officer".into(), fleet.spec(place)?.officer.clone().into()]);
        }
        arguments.extend_from_slice(channel);
        Ok(Self { name, process: spawn(&arguments, &log)?, directory, log, arguments })
    }

    /// Fails if the process has ended by itself.
    pub(crate) fn check_alive(&mut self) -> Result<(), RunError> {
        let Some(status) = self.process.try_wait().map_err(harness)? else { return Ok(()) };
        let log = kit::process::last_lines(&self.log, 3);
        Err(violation(format!("{} has ended ({status}):\n    {log}", self.name)))
    }

    /// Kills the gateway and waits until its port and directory are free. Fails if the gateway had already exited.
    pub(crate) async fn stop(mut self) -> Result<(), RunError> {
        self.check_alive()?;
        self.process.kill().await.map_err(harness)
    }

    /// Kills the gateway with SIGKILL and restarts it. If `wipe` is set, deletes its directory before the restart.
    pub(crate) async fn restart(&mut self, wipe: bool) -> Result<(), RunError> {
        self.check_alive()?;
        self.process.kill().await.map_err(harness)?;
        if wipe && self.directory.exists() {
            std::fs::remove_dir_all(&self.directory).map_err(harness)?;
        }
        self.process = spawn(&self.arguments, &self.log)?;
        Ok(())
    }

    /// Returns a violation if the gateway has logged a panic or an error.
    pub(crate) fn check_log(&self) -> Result<Option<String>, RunError> {
        let log = std::fs::read(&self.log).map_err(harness)?;
        let detail = node_logs::check(0, &String::from_utf8_lossy(&log), &[]);
        Ok(detail.map(|detail| detail.replacen("node 0", self.name, 1)))
    }
}
