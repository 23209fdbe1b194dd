//! Recomputes the Merkle tree of the vote totals from the forms, signs its root, and keeps the tree for proofs.
//!
//! Invariant: this work runs outside `apply`, and no write waits for it. It reads forms at the same low priority as
//! public requests. It uses a higher priority only when the signed totals are older than `AGE_ON_TIME_MAX`.

use std::io;
use std::sync::{Arc, Once};
use std::time::{Duration, Instant};

use rustix::time::{ClockId, clock_gettime};
use store::StoreError;
use tally::log::{CheckpointKind, LogCommand, LogName, SignedText};
use tlog::note::Note;
use tokio::sync::watch;
use transparency::checkpoint::Statement;
use transparency::totals::{Advance, SavedTree, SignedTotals, TotalsTree};

use super::{PollTimer, Round, Signer};

/// Minimum time between the starts of two recomputations.
const INTERVAL_MIN: Duration = Duration::from_secs(5);
/// The interval between recomputations is this factor times the CPU time of the last one. Under light load,
/// recomputations therefore use at most 5% of a core.
const INTERVAL_FACTOR: u32 = 20;
/// The longest interval between recomputations.
const INTERVAL_MAX: Duration = Duration::from_secs(8);
/// If the signed vote totals are older than this, they count as late and are recomputed at normal CPU priority. At low
/// priority, a busy node would never catch up.
const AGE_ON_TIME_MAX: Duration = Duration::from_secs(10);
/// Niceness for recomputing totals that are not late. The threads that serve the public use the same value.
const NICENESS: i32 = 10;
/// The leader computes the next checkpoint in advance, and holds it until the previous one is signed. If the held
/// checkpoint is overdue by more than this limit, the leader discards it and computes a fresh one.
const NEXT_AGE_MAX: Duration = Duration::from_secs(30);
/// The file in the data directory that stores the Merkle tree of the vote totals.
const TREE_FILE: &str = "totals.tree";
/// Minimum time between two saves of the Merkle tree. A restarted node rereads the forms stored since the last save.
const SAVE_INTERVAL: Duration = Duration::from_secs(30);

/// The state of the task that signs totals. It holds the Merkle tree of the totals at one Raft index, and the task's
/// timers.
struct Progress {
    log: LogName,
    index: u64,
    tree: TotalsTree,
    /// Whether the tree was loaded from the file and has not been checked against a checkpoint yet.
    is_unconfirmed: bool,
    /// The index and time of the last save.
    saved: Option<(u64, Instant)>,
    /// The leader's next checkpoint. The leader computes it while the followers are still checking the previous
    /// checkpoint.
    next: Option<(Statement, TotalsTree)>,
    /// The earliest time at which the leader may compute its next checkpoint (`next`).
    due: Instant,
    /// The time at which the age of the signed totals reaches `AGE_ON_TIME_MAX`.
    deadline: Instant,
    refused: String,
    stop: watch::Receiver<bool>,
}

/// CPU time of this thread. Wall time would grow on a busy machine, and lengthen the interval between recomputations.
fn thread_cpu_time() -> Duration {
    Duration::try_from(clock_gettime(ClockId::ThreadCPUTime)).unwrap_or_default()
}

/// Runs `work` on a new, low-priority thread. Returns `None` if the system refuses the thread or the priority. A new
/// thread is needed because a thread is not allowed to raise its priority again.
fn at_low_priority<T: Send>(work: impl FnOnce() -> T + Send) -> Option<T> {
    static WARNING: Once = Once::new();
    let lowered = || -> io::Result<T> {
        rustix::process::setpriority_process(None, NICENESS)?;
        Ok(work())
    };
    let result = std::thread::scope(|scope| {
        let thread = std::thread::Builder::new().name("totals".to_owned()).spawn_scoped(scope, lowered)?;
        thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
    });
    let warn =
        |error| WARNING.call_once(|| tracing::warn!(%error, "cannot lower the priority of the totals"));
    result.map_err(warn).ok()
}

impl Progress {
    fn reset(&mut self, log: LogName) {
        (self.log, self.index, self.tree, self.is_unconfirmed) = (log, 0, TotalsTree::default(), false);
        (self.saved, self.next) = (None, None);
    }

    /// Computes the Merkle tree of the totals at Raft index `index`. Returns `None` if the node is stopping.
    fn tree_at(&mut self, round: &Round, index: u64) -> Result<Option<TotalsTree>, StoreError> {
        if self.index == index {
            return Ok(Some(self.tree.clone()));
        }
        let (began, cpu_before) = (Instant::now(), thread_cpu_time());
        let mut advance = Advance::new(&round.view, (&self.tree, self.index), index)?;
        // A rebuild from index 0 reads all forms, and a node with a wrong state rebuilds repeatedly.
        // So a rebuild stays at low priority even past the deadline for signing, to avoid slowing down officers.
        let may_wait = || self.index == 0 || Instant::now() < self.deadline;
        let mut low_priority_time = Duration::ZERO;
        if may_wait() {
            let work = || advance.run(&mut || may_wait() && !*self.stop.borrow()).map(|_| thread_cpu_time());
            low_priority_time = at_low_priority(work).transpose()?.unwrap_or_default();
        }
        let tree = advance.run(&mut || !*self.stop.borrow())?;
        let cpu_time = thread_cpu_time().saturating_sub(cpu_before) + low_priority_time;
        self.due = began + (cpu_time * INTERVAL_FACTOR).clamp(INTERVAL_MIN, INTERVAL_MAX);
        let (cpu_ms, took_ms) = (cpu_time.as_millis(), began.elapsed().as_millis());
        tracing::debug!(index, cpu_ms, took_ms, "recomputed the totals");
        Ok(tree)
    }

    /// Runs on the leader. Computes the next checkpoint when it is due, and opens it for signatures once the previous
    /// checkpoint is signed.
    fn lead(&mut self, round: &Round) -> Result<Option<LogCommand>, StoreError> {
        let (checkpoints, now) = (&round.signatures.totals, round.statement());
        let may_open = round.needs_draft(CheckpointKind::Totals, &self.refused);
        let newest = checkpoints.draft.as_ref().or(checkpoints.signed.as_ref());
        // Discard `next` if it is too old, the keys have changed, or another leader has opened a later checkpoint.
        let is_stale = may_open && self.due.elapsed() > NEXT_AGE_MAX;
        self.next.take_if(|(next, _)| {
            is_stale || next.keys != now.keys || newest.is_some_and(|newest| newest.index >= next.index)
        });
        let has_grown = || {
            newest
                .and_then(|newest| Statement::parse(&newest.text))
                .is_some_and(|newest| newest.head != now.head)
        };
        let is_due = newest.is_none() || Instant::now() >= self.due;
        if self.next.is_none() && is_due && (may_open || has_grown()) {
            let tree = self.tree_at(round, now.index)?;
            self.next = tree.map(|tree| (Statement { totals: Some(tree.root()), ..now }, tree));
        }
        let Some((statement, tree)) = self.next.take_if(|_| may_open) else { return Ok(None) };
        (self.index, self.tree) = (statement.index, tree);
        Ok(Some(round.sign(&statement, true)))
    }
}

impl Signer {
    /// Runs until the node fails or stops.
    pub(crate) async fn sign_totals(self: Arc<Self>, stop: watch::Receiver<bool>) {
        let (log, index, tree, is_unconfirmed, saved, next, refused) = Default::default();
        let (due, deadline) = (Instant::now(), Instant::now());
        let mut progress =
            Progress { log, index, tree, is_unconfirmed, saved, next, due, deadline, refused, stop };
        let mut timer = PollTimer::new(self.cluster.applied());
        while self.cluster.failure().is_none() && !*progress.stop.borrow() {
            if let Some(round) = self.round().map_err(|error| self.warn(&error)).ok().flatten() {
                let signer = Arc::clone(&self);
                let work = move || (signer.next_totals(&round, &mut progress), progress);
                let Some((next, after)) = super::run_blocking(work).await else { return };
                progress = after;
                if let Some(command) = next.map_err(|error| self.warn(&error)).ok().flatten() {
                    self.propose(command).await;
                }
            }
            tokio::select! {
                () = timer.pause() => {}
                Ok(()) = progress.stop.changed() => {}
            }
        }
    }

    /// Switches to a new transparency log: resets the tree, then loads the saved tree if it belongs to that log.
    fn begin(&self, round: &Round, progress: &mut Progress) {
        progress.reset(round.log.name);
        self.totals.store(None);
        let file = self.cluster.machine().read_derived(TREE_FILE);
        match file.map(|bytes| bytes.map(|bytes| SavedTree::decode(&bytes))) {
            Ok(Some(Some(saved))) if saved.log == round.log.name.id => {
                tracing::info!(index = saved.index, "read the saved totals");
                progress.saved = Some((saved.index, Instant::now()));
                (progress.index, progress.tree, progress.is_unconfirmed) = (saved.index, saved.tree, true);
            }
            Ok(None | Some(Some(_))) => {}
            Ok(Some(None)) => tracing::warn!("the saved totals are damaged; reading all forms"),
            Err(error) => tracing::warn!(%error, "the saved totals cannot be read; reading all forms"),
        }
    }

    fn save_when_due(&self, progress: &mut Progress) {
        let Some(signed) = self.signed_totals().filter(|signed| signed.tree.contests().next().is_some())
        else {
            return;
        };
        let index = signed.statement.index;
        if progress.saved.is_none_or(|(saved, at)| saved != index && at.elapsed() >= SAVE_INTERVAL) {
            progress.saved = Some((index, Instant::now()));
            let saved = SavedTree { log: progress.log.id, index, tree: signed.tree.clone() };
            if let Err(error) = self.cluster.machine().write_derived(TREE_FILE, saved.encode()) {
                tracing::warn!(%error, "the totals were not saved; the next start will take longer");
            }
        }
    }

    fn next_totals(&self, round: &Round, progress: &mut Progress) -> Result<Option<LogCommand>, StoreError> {
        if progress.log != round.log.name {
            self.begin(round, progress);
        }
        // After a crash, the saved tree may be ahead of the state. Wait until the Raft log has been applied again.
        if progress.is_unconfirmed && progress.index > round.view.index() {
            if !self.cluster.is_recovered() || self.cluster.view().index() >= progress.index {
                return Ok(None);
            }
            progress.reset(round.log.name);
        }
        let checkpoints = &round.signatures.totals;
        let note = checkpoints.signed.as_ref().and_then(|signed| Note::parse(&signed.note()).ok());
        if note.is_none() {
            self.totals.store(None);
            if progress.is_unconfirmed {
                progress.reset(round.log.name);
            }
        }
        // Save the tree here, before the early returns below. Under load, a slow follower has a new checkpoint to
        // confirm in every round, so it never reaches the end of this function.
        self.save_when_due(progress);
        let age_ms =
            self.signed_totals().map_or(u64::MAX, |kept| round.at.0.saturating_sub(kept.statement.at.0));
        progress.deadline = Instant::now() + AGE_ON_TIME_MAX.saturating_sub(Duration::from_millis(age_ms));
        if let Some((signed, note)) = checkpoints.signed.as_ref().zip(note)
            && (round.may_sign(signed) || self.totals.load().as_ref().is_none_or(|kept| kept.note != note))
            && let Some((statement, tree)) = self.confirm_signed(round, progress, signed)?
        {
            let late = round.may_sign(signed).then(|| round.sign(&statement, false));
            self.totals.store(Some(Arc::new(SignedTotals { note, statement, tree })));
            return Ok(late);
        }
        if let Some(draft) = checkpoints.draft.as_ref().filter(|draft| round.may_sign(draft))
            && let Some(statement) = self.confirm_totals(round, progress, draft)?
        {
            return Ok(Some(round.sign(&statement, false)));
        }
        if self.cluster.is_leader() && self.is_sound() {
            return progress.lead(round);
        }
        progress.next = None;
        // After a restore, read all forms while the leader does, not after it has opened the first checkpoint.
        if progress.index == 0
            && progress.refused.is_empty()
            && self.is_sound()
            && let Some(tree) = progress.tree_at(round, round.view.index())?
        {
            (progress.index, progress.tree) = (round.view.index(), tree);
        }
        Ok(None)
    }

    /// Like [`Self::confirm_totals`], but also returns the tree. If the checkpoint is already confirmed, this reuses
    /// the cached tree, because the tree in `progress` may have moved past the checkpoint's index.
    fn confirm_signed(
        &self,
        round: &Round,
        progress: &mut Progress,
        signed: &SignedText,
    ) -> Result<Option<(Statement, TotalsTree)>, StoreError> {
        if let Some(kept) = self.signed_totals().filter(|kept| kept.statement.to_string() == signed.text) {
            return Ok(Some((kept.statement.clone(), kept.tree.clone())));
        }
        Ok(self.confirm_totals(round, progress, signed)?.map(|statement| (statement, progress.tree.clone())))
    }

    /// Compares the checkpoint with the vote totals computed from this node's forms. If they match, returns the parsed
    /// checkpoint and leaves its Merkle tree in `progress`.
    fn confirm_totals(
        &self,
        round: &Round,
        progress: &mut Progress,
        checkpoint: &SignedText,
    ) -> Result<Option<Statement>, StoreError> {
        if checkpoint.text == progress.refused {
            return Ok(None);
        }
        let statement = round.confirm(checkpoint)?;
        if statement.is_some() {
            let Some(tree) = progress.tree_at(round, checkpoint.index)? else { return Ok(None) };
            (progress.index, progress.tree) = (checkpoint.index, tree);
        }
        let statement = statement.filter(|statement| statement.totals == Some(progress.tree.root()));
        let was_unconfirmed = std::mem::take(&mut progress.is_unconfirmed);
        if statement.is_none() {
            // Discard the tree. It may have been built from a corrupt state, and repairing the state would not fix the
            // tree.
            progress.reset(round.log.name);
            if was_unconfirmed {
                tracing::warn!("the saved totals do not give the signed ones; reading all forms");
                return self.confirm_totals(round, progress, checkpoint);
            }
            self.refuse(&mut progress.refused, checkpoint);
        }
        Ok(statement)
    }
}

#[cfg(test)]
mod tests {
    use super::{NICENESS, at_low_priority};

    #[test]
    fn low_priority_work_leaves_caller_priority_unchanged() {
        let niceness = || rustix::process::getpriority_process(None).unwrap();
        let before = niceness();
        let lowered = at_low_priority(niceness);
        // Setting the niceness may fail if the process already has a higher one.
        assert!(lowered == Some(NICENESS) || before > NICENESS, "{lowered:?}");
        assert_eq!(niceness(), before);
    }
}
