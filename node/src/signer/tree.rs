//! Backfills the transparency log, updates its list of signers and keys, and signs the checkpoints of its Merkle tree.

use std::error::Error;
use std::sync::Arc;
use std::time::{Duration, Instant};

use api_reads::ports::OperationError;
use cluster::Role;
use store::StoreError;
use tally::log::{CheckpointKind, LogCommand};
use tally::query::StateQueries as _;
use tokio::task::spawn_blocking;

use super::{POLL_INTERVAL, PollTimer, Signer};

/// Minimum time between two checkpoints. A checkpoint costs one Raft log entry per voter.
const CHECKPOINT_INTERVAL: Duration = Duration::from_secs(1);
/// How long `replace_key` waits for the new key to appear in the key list.
const REPLACEMENT_MAX: Duration = Duration::from_secs(8);

#[derive(Default)]
struct Progress {
    opened: Option<Instant>,
    refused: String,
}

impl Signer {
    /// Runs until the node fails or its runtime stops.
    pub(crate) async fn sign_tree(self: Arc<Self>) {
        let (mut progress, mut timer) = (Progress::default(), PollTimer::new(self.cluster.applied()));
        while self.cluster.failure().is_none() {
            let mut command = None;
            if self.cluster.has_reached_floor() && self.is_sound() {
                let signer = Arc::clone(&self);
                let work = super::run_blocking(move || (signer.next_command(&mut progress), progress));
                let Some((next, after)) = work.await else { return };
                (command, progress) = (next.map_err(|error| self.warn(&error)).ok().flatten(), after);
            }
            // Skip the pause only if this iteration has advanced the backfill of the transparency log.
            let backfill = command == Some(LogCommand::Extend);
            let applied = if let Some(command) = command { self.propose(command).await } else { false };
            if !(backfill && applied) {
                timer.pause().await;
            }
        }
    }

    fn next_command(&self, progress: &mut Progress) -> Result<Option<LogCommand>, StoreError> {
        if let Some(command) = self.upkeep()? {
            return Ok(Some(command));
        }
        let Some(round) = self.round()? else { return Ok(None) };
        let checkpoints = &round.signatures.tree;
        for checkpoint in checkpoints.draft.iter().chain(&checkpoints.signed) {
            if round.may_sign(checkpoint) && checkpoint.text != progress.refused {
                match round.confirm(checkpoint)?.filter(|statement| statement.totals.is_none()) {
                    Some(statement) => return Ok(Some(round.sign(&statement, false))),
                    None => self.refuse(&mut progress.refused, checkpoint),
                }
            }
        }
        let due = progress.opened.is_none_or(|opened| opened.elapsed() >= CHECKPOINT_INTERVAL);
        if due && self.cluster.is_leader() && round.needs_draft(CheckpointKind::Tree, &progress.refused) {
            progress.opened = Some(Instant::now());
            return Ok(Some(round.sign(&round.statement(), true)));
        }
        Ok(None)
    }

    /// Returns the command that must be applied before signing, if any. The command backfills the transparency log,
    /// updates the list of signers, or records this node's public key.
    fn upkeep(&self) -> Result<Option<LogCommand>, StoreError> {
        let (view, node) = (self.cluster.view(), self.cluster.settings().node);
        let signers = &view.signatures()?.signers;
        if self.cluster.is_leader() {
            if view.log()?.is_none() && !view.ledger()?.master_data.clearing() {
                return Ok(Some(LogCommand::Extend));
            }
            let members = self.cluster.status().members;
            let voters =
                members.iter().filter(|member| member.role == Role::Voter).map(|voter| voter.member.id);
            if !voters.clone().eq(signers.iter().map(|signer| signer.node)) {
                return Ok(Some(LogCommand::SetSigners(voters.collect())));
            }
        }
        let Some(own) = signers.iter().find(|signer| signer.node == node) else { return Ok(None) };
        if let Err(error) = self.key.load() {
            self.warn(&error);
        }
        let Some(key) = self.key.public().filter(|key| own.key != Some(*key)) else { return Ok(None) };
        if signers.iter().any(|signer| signer.key == Some(key)) {
            self.warn(&"another voter has the same log.key; replace this node's key");
            return Ok(None);
        }
        if own.key.is_some() {
            tracing::warn!("this node announces another log key; publish /log/keys again for verifiers");
        }
        Ok(Some(LogCommand::SetKey { node, key }))
    }

    /// Replaces this voter's key, and waits until the key list has the new one.
    pub(crate) async fn replace_key(self: Arc<Self>) -> Result<(), OperationError> {
        let failed = |error: &dyn Error| OperationError::Failed(error.to_string());
        let listed = || {
            let signatures = self.cluster.view().signatures().map_err(|error| failed(&error))?;
            Ok(signatures.signers.iter().find(|signer| signer.node == self.cluster.settings().node).copied())
        };
        if listed()?.is_none() {
            return Err(OperationError::Precondition(texts::log_key_missing()));
        }
        let signer = Arc::clone(&self);
        let written = spawn_blocking(move || signer.key.replace()).await;
        written.map_err(|error| failed(&error))?.map_err(|error| failed(&error))?;
        tracing::info!("this node has a new key for the transparency log");
        // Leave announcing the key to `sign_tree`. If this task announced it too, the old key could be committed last.
        let began = Instant::now();
        while listed()?.and_then(|signer| signer.key) != self.key.public() {
            if began.elapsed() > REPLACEMENT_MAX {
                return Err(OperationError::Unavailable(texts::log_key_unannounced()));
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
        Ok(())
    }
}
