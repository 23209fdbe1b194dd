//! Detects a clone: a copy of the cluster's data that runs with the same identifier and epoch, on the same bucket.
//!
//! Each node of the owner announces its process in the bucket. It reports a clone if a later process replaces that
//! announcement, or if the announcement that it finds at its start is ahead of the cluster's log. A copy of a running
//! machine has the same process, so there the copy that has applied less of its log reports the other.
//!
//! Invariant: neither copy can know which is the original. So after a report, neither removes a photo or changes a
//! verdict until an operator takes the bucket over. A new process first leaves the other copy time to report.

use bucket::{Bucket, BucketError, CloneReport, Presence};
use cluster::ReadMode;
use tokio::time::{Instant, sleep};

use super::ownership::if_intact;
use super::{AttachmentStore, REACTION_TIME, TICK, unavailable};

#[derive(Clone, Default)]
pub(super) enum CloneCheck {
    #[default]
    Unannounced,
    Announced(Announcement),
    /// The bucket has a report.
    Reported,
}

#[derive(Clone)]
pub(super) struct Announcement {
    presence: Presence,
    /// When the first write of `presence` ended.
    announced_at: Instant,
    written_at: Instant,
    /// When the last check that found no clone began.
    checked_at: Instant,
}

/// Whether `stored` was announced after `own`. An earlier one can be a delayed write of this node's last process.
///
/// `applied_index` must be read after `stored`. A process announces only indexes that it has applied, and its applied
/// index never falls, whether it lags or leads. So only a copy of the process can have announced a higher one.
fn supersedes(stored: &Presence, own: &Presence, applied_index: u64) -> bool {
    (stored.generation, &stored.process) > (own.generation, &own.process)
        || (stored.process == own.process && stored.index > applied_index)
}

impl AttachmentStore {
    /// One round of the check. The cluster must own the bucket.
    pub(super) async fn check_for_clone(&self, bucket: &Bucket, process: &str) -> Result<(), BucketError> {
        let began = Instant::now();
        let owner = self.as_owner();
        let node = self.cluster.settings().node.0;
        if bucket.read_note::<CloneReport>().await?.is_some_and(|(report, _)| report.owner == owner) {
            self.state.lock().clones = CloneCheck::Reported;
            return Ok(());
        }
        let stored = if_intact(bucket.read_presence(node).await)?.filter(|stored| stored.owner == owner);
        let before = self.state.lock().clones.clone();
        let has_clone = match (&before, &stored) {
            (CloneCheck::Announced(own), Some(stored)) => {
                supersedes(stored, &own.presence, self.cluster.applied_index())
            }
            (CloneCheck::Unannounced, Some(stored)) => {
                self.cluster.read(ReadMode::Linearizable, None).await.map(drop).map_err(unavailable)?;
                stored.index > self.cluster.applied_index()
            }
            // An operator has removed the report, and so has chosen this history.
            (CloneCheck::Reported, _) | (_, None) => false,
        };
        if has_clone {
            tracing::error!("a copy of this node has used the bucket; stop the clone");
            bucket.write_note(&CloneReport { owner, node }).await?;
            self.state.lock().clones = CloneCheck::Reported;
            return Ok(());
        }
        let index = self.cluster.applied_index();
        let announcement = if let CloneCheck::Announced(mut own) = before {
            let is_due = own.presence.index != index && own.written_at.elapsed() >= self.rewrite_interval();
            if is_due || stored.as_ref() != Some(&own.presence) {
                own.presence.index = index;
                bucket.write_presence(node, &own.presence).await?;
                own.written_at = Instant::now();
            }
            Announcement { checked_at: began, ..own }
        } else {
            let generation = stored.map_or(0, |stored| stored.generation.saturating_add(1));
            let presence = Presence { owner, generation, process: process.to_owned(), index };
            bucket.write_presence(node, &presence).await?;
            let now = Instant::now();
            Announcement { presence, announced_at: now, written_at: now, checked_at: began }
        };
        self.state.lock().clones = CloneCheck::Announced(announcement);
        Ok(())
    }

    /// Why this node must not remove photos or change their verdicts, as far as it knows.
    pub(super) fn restriction(&self) -> Option<String> {
        let restriction = self.ownership(&self.choice()).and_then(|ownership| ownership.restriction());
        restriction.or_else(|| {
            let has_clone = matches!(self.state.lock().clones, CloneCheck::Reported);
            has_clone.then(|| texts::bucket_shared_with_clone().text(texts::Language::English))
        })
    }

    /// Whether a recent check has shown that this cluster owns the bucket and has no clone.
    pub(super) fn is_sole_owner(&self) -> bool {
        let is_checked = matches!(
            &self.state.lock().clones,
            CloneCheck::Announced(own)
                if own.checked_at >= own.announced_at + REACTION_TIME && own.checked_at.elapsed() < REACTION_TIME
        );
        is_checked && self.restriction().is_none()
    }

    /// Fails unless [`Self::is_sole_owner`]. Waits for the first checks after a start or a take-over.
    pub(super) async fn require_sole_owner(&self) -> Result<(), BucketError> {
        let deadline = Instant::now() + 2 * REACTION_TIME;
        while !self.is_sole_owner() {
            let timeout = (Instant::now() > deadline).then(|| "the owner is not confirmed".to_owned());
            if let Some(cause) = self.restriction().or(timeout) {
                return Err(unavailable(format!("only the bucket's owner stores verdicts: {cause}")));
            }
            sleep(TICK).await;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn presence(generation: u64, process: &str, index: u64) -> Presence {
        let owner = bucket::Owner { cluster: "0a".repeat(16), epoch: 1 };
        Presence { owner, generation, process: process.to_owned(), index }
    }

    #[test]
    fn higher_index_supersedes_only_if_the_same_process_has_not_applied_it() {
        let own = presence(2, "b", 10);
        assert!(supersedes(&presence(2, "b", 21), &own, 20));
        // A write of this process whose reply was lost.
        assert!(!supersedes(&presence(2, "b", 20), &own, 20));
        // A delayed write of the last process, while this one still catches up.
        assert!(!supersedes(&presence(1, "c", 21), &own, 20));
        assert!(supersedes(&presence(3, "a", 5), &own, 20));
    }
}
