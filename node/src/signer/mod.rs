//! Signs the checkpoints of the transparency log, on every voter.
//!
//! Invariant: a node signs only a checkpoint text that it has derived from its own committed state. That state is never
//! rolled back while the log keeps its name (its origin). A node therefore never signs two conflicting histories of one
//! log.

mod key_file;
mod totals;
mod tree;

use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use arc_swap::ArcSwapOption;
use cluster::{Cluster, Reminders};
use store::{RocksEngine, StoreError, View};
use tally::command::{Command, Item, Principal};
use tally::ids::{LogTime, NodeId};
use tally::log::{CheckpointKind, LogCommand, LogState, NodeSignature, Signatures, SignedText};
use tally::query::StateQueries as _;
use tlog::key::SigningKey;
use tokio::sync::watch;
use transparency::checkpoint::Statement;
use transparency::keys::KeyList;
use transparency::reader::has_history;
use transparency::totals::SignedTotals;

use self::key_file::KeyFile;

/// How often a node checks for work.
const POLL_INTERVAL: Duration = Duration::from_millis(200);

/// The signer becomes idle after this long without a state change. An idle signer also waits this long between polls. A
/// state change ends the wait early.
const IDLE_INTERVAL: Duration = Duration::from_secs(2);

struct PollTimer {
    applied: watch::Receiver<u64>,
    changed_at: Instant,
}

impl PollTimer {
    fn new(applied: watch::Receiver<u64>) -> Self {
        Self { applied, changed_at: Instant::now() }
    }

    async fn pause(&mut self) {
        tokio::time::sleep(POLL_INTERVAL).await;
        let wait_max = if self.changed_at.elapsed() < IDLE_INTERVAL { Duration::ZERO } else { IDLE_INTERVAL };
        if tokio::time::timeout(wait_max, self.applied.changed()).await.is_ok() {
            self.changed_at = Instant::now();
        }
    }
}

/// Runs `work` on a blocking thread. A panic continues in the calling task, so that the task is restarted. Returns
/// `None` if the runtime is stopping.
async fn run_blocking<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> Option<T> {
    match tokio::task::spawn_blocking(work).await {
        Err(error) if error.is_panic() => std::panic::resume_unwind(error.into_panic()),
        done => done.ok(),
    }
}

/// Signs the checkpoints of the transparency log on behalf of this node.
pub(crate) struct Signer {
    cluster: Cluster<RocksEngine>,
    key: KeyFile,
    totals: ArcSwapOption<SignedTotals>,
    refusals: AtomicU64,
    reminders: Reminders<()>,
}

/// The transparency log and its signing keys, read from one view of the state.
struct Round {
    view: View<RocksEngine>,
    at: LogTime,
    log: LogState,
    signatures: Arc<Signatures>,
    keys: KeyList,
    /// This node's id and signing key, if the key is in the key list.
    own: Option<(NodeId, SigningKey)>,
}

impl Signer {
    pub(crate) fn new(cluster: Cluster<RocksEngine>, data: &Path) -> Self {
        let (totals, refusals, reminders) = Default::default();
        Self { cluster, key: KeyFile::new(data), totals, refusals, reminders }
    }

    /// The newest signed totals that this node has recomputed.
    pub(crate) fn signed_totals(&self) -> Option<Arc<SignedTotals>> {
        self.totals.load_full()
    }

    /// Number of checkpoints that contradicted this node's state since the node started.
    pub(crate) fn refusals(&self) -> u64 {
        self.refusals.load(Ordering::Relaxed)
    }

    /// Whether this voter cannot sign because its key file is damaged.
    pub(crate) fn is_key_damaged(&self) -> bool {
        self.key.is_damaged()
    }

    /// Whether this node may sign its state: it has recovered and is not quarantined.
    fn is_sound(&self) -> bool {
        self.cluster.is_recovered() && self.cluster.quarantine().is_none()
    }

    /// Reads the state for one round of signing. Returns `None` until the transparency log holds every event and a
    /// majority of voters has a signing key.
    fn round(&self) -> Result<Option<Round>, StoreError> {
        let view = self.cluster.view();
        let Some(log) = view.log()? else { return Ok(None) };
        let (signatures, origin, node) =
            (view.signatures()?, log.name.origin(), self.cluster.settings().node);
        let Some(keys) = KeyList::of(&origin, &signatures) else { return Ok(None) };
        let own =
            self.key.loaded(&origin).filter(|key| keys.keys.contains(&(node.0, key.verifier().clone())));
        let own = own.filter(|_| self.is_sound()).map(|key| (node, key));
        Ok(Some(Round { at: view.ledger()?.log_time, view, log, signatures, keys, own }))
    }

    /// Proposes the command and returns whether it was applied. The next signing round reads the command's result from
    /// the state.
    async fn propose(&self, command: LogCommand) -> bool {
        let item = Item { request: None, command: Command::Log(command) };
        let answer = self.cluster.propose(Principal::System, vec![item]).await.pop();
        if let Some(Err(error)) = &answer {
            self.warn(error);
        }
        answer.is_some_and(|answer| answer.is_ok())
    }

    /// Reports a checkpoint that contradicts this node's state. Saves the checkpoint's text in `refused`, so that the
    /// same checkpoint is not reported again.
    fn refuse(&self, refused: &mut String, checkpoint: &SignedText) {
        refused.clone_from(&checkpoint.text);
        self.refusals.fetch_add(1, Ordering::Relaxed);
        tracing::error!(
            checkpoint = checkpoint.text,
            "a checkpoint contradicts this node's state and is not signed; run rakit state-hash"
        );
    }

    fn warn(&self, error: &dyn std::fmt::Display) {
        if self.reminders.due(()) {
            tracing::warn!(%error, "this node cannot sign the transparency log");
        }
    }
}

impl Round {
    /// The content of a checkpoint that covers the whole log in this view.
    fn statement(&self) -> Statement {
        Statement::of(&self.log, &self.keys, self.view.index(), self.at)
    }

    /// Whether the checkpoint lists the current signing keys.
    fn has_keys_of(&self, checkpoint: &SignedText) -> bool {
        checkpoint.keys == self.keys.to_string()
    }

    /// Whether this node may sign the checkpoint. The checkpoint must list the current keys, including this node's key.
    /// It must not have this node's signature yet.
    fn may_sign(&self, checkpoint: &SignedText) -> bool {
        self.has_keys_of(checkpoint)
            && self.own.as_ref().is_some_and(|(node, _)| !checkpoint.is_signed_by(*node))
    }

    /// Returns the checkpoint's parsed statement if it matches this node's state. Does not check the vote totals.
    fn confirm(&self, checkpoint: &SignedText) -> Result<Option<Statement>, StoreError> {
        let Some(stated) = Statement::parse(&checkpoint.text) else { return Ok(None) };
        let own = self.statement();
        let same =
            (stated.keys, &stated.previous, stated.index) == (own.keys, &own.previous, checkpoint.index);
        Ok((same && stated.at <= own.at && has_history(&self.view, &stated)?).then_some(stated))
    }

    /// Whether the leader should open a new draft (a checkpoint that is still collecting signatures).
    /// - With an open draft: true if this node refused to sign that draft.
    /// - Without one: true unless the signed checkpoint matches the current log and keys.
    fn needs_draft(&self, kind: CheckpointKind, refused: &str) -> bool {
        let checkpoints = self.signatures.of(kind);
        if let Some(draft) = &checkpoints.draft {
            return draft.text == refused;
        }
        let signed = checkpoints.signed.as_ref().filter(|signed| self.has_keys_of(signed));
        signed
            .and_then(|signed| Statement::parse(&signed.text))
            .is_none_or(|signed| signed.head != self.log.head())
    }

    /// Builds the `Sign` command, with this node's signature if it has a key. A leader without a key still proposes
    /// draft checkpoints, so that the other voters can sign them.
    fn sign(&self, statement: &Statement, opens: bool) -> LogCommand {
        let text = statement.to_string();
        let signature = |(node, key): &(NodeId, SigningKey)| NodeSignature {
            node: *node,
            line: key.sign(&text, 0).to_string(),
        };
        let signatures = self.own.iter().map(signature).collect();
        let checkpoint = SignedText { index: statement.index, text, keys: self.keys.to_string(), signatures };
        let kind = if statement.totals.is_some() { CheckpointKind::Totals } else { CheckpointKind::Tree };
        LogCommand::Sign { generation: self.signatures.generation, kind, opens, checkpoint }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn panic_of_blocking_work_reaches_the_signing_task() {
        assert!(tokio::spawn(run_blocking(|| panic!("test"))).await.is_err_and(|error| error.is_panic()));
    }
}
