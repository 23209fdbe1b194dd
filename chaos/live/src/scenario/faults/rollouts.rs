//! Runs `rakit rollout` as an operator would. The harness stops and starts nodes when the command's hook requests it.
//!
//! Invariant: each fault in this module ends only after the command has reported success. At that point all nodes run
//! the same binary, every node is ready, and none is drained.

use std::collections::BTreeSet;
use std::fs::File;
use std::path::PathBuf;
use std::time::Duration;

use kit::command::{CommandOutput, finish};
use rustix::process::Signal;
use tempfile::TempDir;
use tokio::process::Command;
use tokio::time::{Instant, sleep};

use super::super::bugs::ScenarioBug;
use super::machines;
use super::mishaps::{Mishap, MishapProgress, Start, announced};
use super::releases::Releases;
use crate::disk::PowerDisk;
use crate::fleet::Fleet;
use crate::record::Record;
use crate::{RunError, harness, operator, require, violation};

const POLL_INTERVAL: Duration = Duration::from_millis(10);
/// Deadline for one rollout on a machine that also runs all nodes and clients.
pub(super) const ROLL_OUT_MAX: Duration = Duration::from_mins(4);
/// Arguments for a rollout that restarts every node, regardless of which release the node runs.
pub(super) const SETTINGS: [&str; 3] = ["--apply", "--for", "settings"];
/// The file with the command's output, in the driver's directory.
const OUTPUT_FILE: &str = "said";

/// Runs a settings rollout, which restarts all nodes.
pub(super) async fn settings(fleet: &mut Fleet, releases: &Releases<'_>) -> Result<(), RunError> {
    RolloutDriver::new(fleet, releases, false)?.done(fleet, &SETTINGS).await
}

/// Runs a settings rollout like [`settings`], for callers that are not part of a live scenario.
pub(crate) async fn roll_out_settings(fleet: &mut Fleet, record: &Record) -> Result<(), RunError> {
    settings(fleet, &Releases::unchanged(record)).await
}

/// Moves all nodes to the other release.
pub(super) async fn upgrade(fleet: &mut Fleet, releases: &Releases<'_>) -> Result<(), RunError> {
    let mut running = releases.running(fleet).await?;
    let next = releases.other(&running).ok_or_else(|| harness("both programs are of one release"))?;
    RolloutDriver::new(fleet, releases, false)?.done(fleet, &["--apply", "--release", next]).await?;
    for release in running.values_mut() {
        next.clone_into(release);
    }
    releases.arrived(fleet, &running).await
}

/// Runs the rollout command. Owns the directory through which the hook sends requests to the harness.
pub(super) struct RolloutDriver<'r> {
    /// A separate disk for the command's state file, if any. Declared before `folder`, so that it is unmounted first.
    disk: Option<PowerDisk>,
    folder: TempDir,
    pub(super) releases: &'r Releases<'r>,
    /// Positions of nodes that cannot stop gracefully and must be killed.
    ill: BTreeSet<usize>,
}

pub(super) struct RolloutOutput {
    pub(super) ended: CommandOutput,
    /// Nodes that the command began to work on.
    pub(super) turns: Vec<u64>,
    /// Nodes that the command reported as done.
    pub(super) done: Vec<u64>,
    /// Nodes for which the command's hook requested a restart.
    pub(super) started: Vec<u64>,
    /// Whether the planned failure occurred before the command exited.
    pub(super) injected: bool,
}

impl<'r> RolloutDriver<'r> {
    pub(super) fn new(fleet: &mut Fleet, releases: &'r Releases<'r>, disk: bool) -> Result<Self, RunError> {
        if releases.injected.has(ScenarioBug::ClosedPorts) {
            fleet.release_ports();
        }
        let folder = tempfile::tempdir_in(fleet.folder()).map_err(harness)?;
        let disk = disk.then(|| PowerDisk::new(folder.path(), "disk")).transpose().map_err(harness)?;
        Ok(Self { disk, folder, releases, ill: BTreeSet::new() })
    }

    /// Runs the command once. It must succeed.
    async fn done(&mut self, fleet: &mut Fleet, args: &[&str]) -> Result<(), RunError> {
        self.typed(fleet, args, Mishap::Nothing).await?.must_be_done()
    }

    /// Runs `rakit rollout` once, serves the requests from its restart hook, and injects `mishap`.
    pub(super) async fn typed(
        &mut self,
        fleet: &mut Fleet,
        args: &[&str],
        mishap: Mishap,
    ) -> Result<RolloutOutput, RunError> {
        self.ill.extend(mishap.filled());
        let output = File::create(self.folder.path().join(OUTPUT_FILE)).map_err(harness)?;
        let mut child = self.command(fleet, args).stderr(output).spawn().map_err(harness)?;
        // Move the disk out of `self` during this call, so that `self` can be borrowed mutably.
        let disk = self.disk.take();
        let mut progress = MishapProgress::new(mishap, disk.as_ref());
        let (began, mut heard, mut started) = (Instant::now(), 0, Vec::new());
        loop {
            let output = self.output()?;
            output.lines().skip(heard).for_each(|line| self.releases.heard(line));
            heard = output.lines().count();
            progress.advance(fleet, &output, &child)?;
            self.serve(fleet, mishap, &mut started).await?;
            if child.try_wait().map_err(harness)?.is_some() {
                break;
            }
            if began.elapsed() > ROLL_OUT_MAX {
                return Err(violation(format!("a roll-out does not end: {args:?}")));
            }
            sleep(POLL_INTERVAL).await;
        }
        // Serve hook requests one last time. If the command was killed, its hook may have just sent a request.
        self.serve(fleet, mishap, &mut started).await?;
        progress.end(fleet)?;
        let injected = progress.was_injected();
        self.disk = disk;
        let output = self.output()?;
        let ended = CommandOutput {
            stderr: output.clone(),
            ..finish(child, operator::COMMAND_MAX).await.map_err(harness)?
        };
        let turns = announced(&output).map(|(id, _)| id).collect();
        let done =
            announced(&output).filter(|(_, what)| what.starts_with("done")).map(|(id, _)| id).collect();
        Ok(RolloutOutput { ended, turns, done, started, injected })
    }

    fn state_file(&self) -> PathBuf {
        self.disk.as_ref().map_or(self.folder.path(), PowerDisk::path).join("state.json")
    }

    /// Injects a bug: deletes the command's saved progress.
    pub(super) fn forget(&self) -> Result<(), RunError> {
        std::fs::remove_file(self.state_file()).map_err(harness)
    }

    /// The complete lines of the command's output so far.
    fn output(&self) -> Result<String, RunError> {
        let mut output = std::fs::read_to_string(self.folder.path().join(OUTPUT_FILE)).map_err(harness)?;
        output.truncate(output.rfind('\n').map_or(0, |end| end + 1));
        Ok(output)
    }

    fn command(&self, fleet: &Fleet, args: &[&str]) -> Command {
        let folder = self.folder.path().display();
        let hook = format!(
            "f={folder}/$RAKIT_NODE; echo \"$RAKIT_RELEASE\" > $f.new; mv $f.new $f; while [ -e $f ]; do sleep 0.02; done"
        );
        let state = self.state_file().display().to_string();
        let mut all = vec!["rollout", "--restart", &hook, "--state", &state, "--settle", "1"];
        all.extend(args);
        fleet.command_all(&all)
    }

    /// Serves pending hook requests.
    async fn serve(
        &mut self,
        fleet: &mut Fleet,
        mishap: Mishap,
        started: &mut Vec<u64>,
    ) -> Result<(), RunError> {
        for place in fleet.members() {
            let file = self.folder.path().join(fleet.id(place).to_string());
            let Ok(release) = std::fs::read_to_string(&file) else { continue };
            if let Some(program) = self.releases.program(release.trim()) {
                fleet.install(place, program)?;
            }
            self.restart(fleet, place, mishap.start(started.len())).await?;
            started.push(fleet.id(place));
            std::fs::remove_file(&file).map_err(harness)?;
        }
        Ok(())
    }

    async fn restart(&mut self, fleet: &mut Fleet, place: usize, start: Start) -> Result<(), RunError> {
        if start != Start::Works || self.ill.remove(&place) || fleet.ended(place) {
            fleet.kill(place);
        } else {
            machines::stop(place, fleet).await?;
        }
        if start == Start::Crashes {
            return Ok(());
        }
        fleet.launch_only(place)?;
        if start == Start::Hangs {
            fleet.signal(place, Signal::STOP).map_err(harness)?;
            self.ill.insert(place);
        }
        Ok(())
    }
}

impl RolloutOutput {
    pub(super) fn must_be_done(&self) -> Result<(), RunError> {
        let (code, output) = (self.ended.code, self.ended.reason());
        require(self.ended.done(), || format!("a roll-out ended with {code}: {output}"))
    }
}
