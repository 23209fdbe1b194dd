//! Background scrubbing of attachments: replaces damaged ones, removes unreferenced ones and tracks their total count
//! and size.
//!
//! Invariant: the scrubber is rate limited. It never removes an attachment that a form references. It also keeps any
//! attachment that was stored or renewed in the last 48 hours, measured by the timestamps in the Raft log.

use std::sync::Arc;
use std::time::Duration;

use store::attachments::Condition;
use store::engine::Disk;
use store::{AttachmentFiles, Engine, StoreError};
use tally::ids::{AttachmentId, LogTime};
use tally::query::StateQueries as _;

use super::{AttachmentFailure, Attachments, increment, transfer_time};
use crate::settings::ATTACHMENT_UNNAMED_MS;

/// Maximum number of attachment ids to list at a time.
const PAGE: usize = 256;
/// Bytes that the rate limit charges for each checked attachment, in addition to its size.
const CHECK_COST_BYTES: u64 = 4_096;
/// A recount of the attachments pauses after each batch of this many directories.
const COUNTED_AT_ONCE: usize = 16;
const COUNT_PAUSE: Duration = Duration::from_millis(10);
/// Interval between saves of the attachments' total count and size.
const SAVE_PAUSE: Duration = Duration::from_mins(1);

impl<E: Engine> Attachments<E> {
    pub(super) async fn scrub_attachments(self: &Arc<Self>) {
        let pause = Duration::from_millis(self.node.settings().attachment_rates.scrub_pause_ms);
        while self.sleep(pause).await {
            if let Err(error) = self.scrub_all().await {
                tracing::warn!(%error, "scrubbing the attachments failed; retrying later");
            }
            // Request a scan for missing attachments: files can disappear without this process noticing.
            self.backlog.lock().request_sweep();
        }
    }

    async fn scrub_all(self: &Arc<Self>) -> Result<(), AttachmentFailure> {
        let mut after = None;
        loop {
            let page = self.on_disk(move |files| files.list(after, PAGE)).await?;
            let Some(last) = page.last() else { return Ok(()) };
            after = Some(*last);
            for id in page {
                let bytes = self.scrub(id).await?;
                let rate = self.node.settings().attachment_rates.scrub_bytes_per_s;
                if !self.sleep(transfer_time(bytes + CHECK_COST_BYTES, rate)).await {
                    return Ok(());
                }
            }
        }
    }

    /// Checks one attachment and returns the number of bytes read or fetched.
    async fn scrub(self: &Arc<Self>, id: AttachmentId) -> Result<u64, AttachmentFailure> {
        let view = self.node.machine().view();
        let named = view.attachment(id)?.is_some();
        let cutoff = LogTime(view.ledger()?.log_time.0.saturating_sub(ATTACHMENT_UNNAMED_MS));
        drop(view);
        if !named && self.on_disk(move |files| files.remove_unwanted(id, cutoff)).await? {
            tracing::debug!(
                attachment = tally::ids::hex(&id.0),
                "removed an attachment that no form referenced for 48 hours"
            );
            return Ok(0);
        }
        let (condition, bytes) = self
            .on_disk(move |files| {
                let condition = files.check(id)?;
                let read = condition == Condition::Whole;
                let record = if read { files.record(id)? } else { None };
                Ok((condition, record.map_or(0, |record| record.size)))
            })
            .await?;
        increment(&self.scrubbed);
        if condition == Condition::Damaged {
            self.quarantine(id).await?;
            match self.fetch_in_background(id).await {
                Ok(size) => return Ok(size),
                Err(error) => {
                    tracing::warn!(%error, attachment = tally::ids::hex(&id.0), "a damaged attachment could not be fetched from a peer yet");
                }
            }
        }
        Ok(bytes)
    }

    /// Recounts attachments when necessary, and saves the totals periodically.
    pub(super) async fn count_attachments(&self) {
        loop {
            let counted = self.on_disk(recount_next_shard);
            let pause = match counted.await {
                Ok(true) => COUNT_PAUSE,
                Ok(false) => SAVE_PAUSE,
                Err(error) => {
                    tracing::warn!(%error, "counting the attachments failed; retrying later");
                    SAVE_PAUSE
                }
            };
            if !self.sleep(pause).await {
                return;
            }
        }
    }
}

/// Counts the attachments in a few directories, and returns whether more directories remain. Saves the totals after the
/// last directory.
fn recount_next_shard<F: Disk>(files: &AttachmentFiles<F>) -> Result<bool, StoreError> {
    for _ in 0..COUNTED_AT_ONCE {
        if !files.recount_next_shard()? {
            files.save_totals()?;
            return Ok(false);
        }
    }
    Ok(true)
}
