//! Executes the steps of a rollout on the nodes of a running cluster.
//!
//! Invariant: each decision is on disk before it is executed. If the hook (the `--restart` command) times out, it is
//! killed with its children. If `rakit rollout` is killed and the hook survives, no other rollout starts until the hook
//! exits.

use std::os::unix::process::CommandExt as _;
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use api_contract::conditions::Kind;
use api_contract::dto::rollout::{Rollout as Note, TEXT_BYTES_MAX};
use node_client::client::failure;
use node_client::output::Output;
use node_setup::text;
use rustix::process::{Pid, Signal};
use tally::ids::NodeId;
use tokio::time::Instant;

use super::driver::{Event, Fleet, RolloutError};
use super::lock::Lock;
use super::messages;
use super::plan::{Goal, Rollout};
use super::state::StateFile;
use crate::poller::{NodePoller, Survey};

const HOOK_POLL_INTERVAL: Duration = Duration::from_millis(50);

pub struct Restarter {
    /// Builds the hook for a node's host.
    pub command: Box<dyn Fn(&str) -> Command + Send + Sync>,
    pub patience: Duration,
}

/// Executes a rollout's steps on the real nodes.
pub struct Remote {
    poller: NodePoller,
    restarter: Restarter,
    file: StateFile,
    lock: Lock,
    output: Output,
    /// The last line printed, to suppress repeats.
    last_line: String,
}

impl Remote {
    pub const fn new(
        poller: NodePoller,
        restarter: Restarter,
        file: StateFile,
        lock: Lock,
        output: Output,
    ) -> Self {
        Self { poller, restarter, file, lock, output, last_line: String::new() }
    }

    async fn run_hook(&self, node: NodeId, release: Option<&str>) -> Result<(), String> {
        let found = self.poller.address_of(node).ok_or("no address of this node is known")?;
        let mut hook = (self.restarter.command)(&found.host);
        hook.env("RAKIT_NODE", node.0.to_string())
            .env("RAKIT_HOST", &found.host)
            .env("RAKIT_OPS", &found.ops)
            .env("RAKIT_RELEASE", release.unwrap_or_default())
            .stdin(self.lock.shared().map_err(|error| error.to_string())?)
            // Send the hook's output to stderr. Stdout is reserved for the rollout's result, which may be JSON.
            .stdout(Stdio::from(std::io::stderr()))
            // Give the hook its own process group, so that its children can be killed with it.
            .process_group(0);
        let mut hook = Hook(hook.spawn().map_err(|error| error.to_string())?);
        let deadline = Instant::now() + self.restarter.patience;
        loop {
            match hook.0.try_wait().map_err(|error| error.to_string())? {
                Some(status) if status.success() => return Ok(()),
                Some(status) => return Err(status.to_string()),
                None if Instant::now() < deadline => {}
                None => {
                    let seconds = self.restarter.patience.as_secs();
                    return Err(text!(
                        "berjalan lebih dari {seconds} detik dan diakhiri",
                        "it ran for more than {seconds} s and was ended"
                    ));
                }
            }
            tokio::time::sleep(HOOK_POLL_INTERVAL).await;
        }
    }
}

/// The hook's process. Dropping this value, for example on Ctrl-C, kills the hook's process group if the hook is still
/// running.
struct Hook(Child);

impl Drop for Hook {
    fn drop(&mut self) {
        if matches!(self.0.try_wait(), Ok(None)) {
            // Fails harmlessly if the group has already exited.
            rustix::process::kill_process_group(Pid::from_child(&self.0), Signal::KILL).ok();
            self.0.wait().ok();
        }
    }
}

impl Fleet for Remote {
    async fn survey(&mut self) -> Survey {
        self.poller.poll().await.survey()
    }

    async fn drain(&mut self, node: NodeId) -> Result<(), String> {
        self.poller.one(node)?.drain().await.map(drop).map_err(error_text)
    }

    async fn resume(&mut self, node: NodeId) -> Result<(), String> {
        self.poller.one(node)?.resume().await.map(drop).map_err(error_text)
    }

    async fn restart(&mut self, node: NodeId, release: Option<&str>) -> Result<(), String> {
        self.run_hook(node, release).await
    }

    async fn check_bucket(&mut self, node: NodeId) -> Result<(), String> {
        if self.poller.ignores(Kind::Bucket) {
            return Ok(());
        }
        let client = self.poller.one(node)?;
        if client.storage().await.map_err(error_text)?.value.url.is_some() {
            client.check_bucket().await.map_err(error_text)?;
        }
        Ok(())
    }

    fn save(&mut self, rollout: &Rollout) -> Result<(), String> {
        self.file.save(rollout, self.poller.addresses()).map_err(|failure| failure.to_string())
    }

    async fn notify(&mut self, rollout: &Rollout, waiting: &[NodeId], event: Event<'_>) {
        let line = messages::event(rollout, event);
        // Do not print the `Halted` event here: the command prints it as its error.
        if line != self.last_line && !matches!(event, Event::Halted(_)) {
            self.output.note(&line);
            self.last_line.clone_from(&line);
        }
        // The operator may never resume an aborted rollout, so its note would raise a permanent warning.
        let has_ended = matches!(event, Event::Finished | Event::Halted(RolloutError::Aborted));
        let note = (!has_ended).then(|| note(rollout, waiting, event, &line));
        self.poller.note(note.as_ref()).await;
    }
}

fn error_text(error: api_contract::client::ClientError) -> String {
    failure(error).to_string()
}

/// The progress that nodes display to operators.
fn note(rollout: &Rollout, waiting: &[NodeId], event: Event<'_>, line: &str) -> Note {
    let goal = match &rollout.goal {
        Goal::Release(release) => release.clone(),
        Goal::Back => "back".to_owned(),
        Goal::Settings => "settings".to_owned(),
        Goal::Certificates => "certificates".to_owned(),
    };
    let halted = matches!(event, Event::Halted(_));
    // Truncate to the length that nodes accept. A halted rollout's message can exceed it, because it includes advice.
    let step = line.get(..line.floor_char_boundary(TEXT_BYTES_MAX)).unwrap_or_default().to_owned();
    Note {
        goal,
        done: rollout.done.iter().map(|node| node.0).collect(),
        current: rollout.current.map(|node| node.0),
        waiting: waiting.iter().filter(|node| rollout.current != Some(**node)).map(|node| node.0).collect(),
        halted: halted.then(|| step.clone()),
        step,
        at: None,
    }
}
