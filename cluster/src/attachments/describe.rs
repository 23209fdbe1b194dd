//! Attachment metadata, without reading the content.
//!
//! Invariant: these calls do not verify content. Opening an attachment verifies its hash.

use std::sync::Arc;
use std::time::Duration;

use store::attachments::AttachmentRecord;
use store::{Engine, StoreError};
use tally::ids::AttachmentId;

use super::{AttachmentFailure, Attachments};
use crate::runtime;

impl<E: Engine> Attachments<E> {
    /// Returns the records of `ids`, in order. Attachments that this node lacks are fetched first, within `deadline`.
    pub(crate) async fn describe(
        self: &Arc<Self>,
        ids: Vec<AttachmentId>,
        deadline: Duration,
    ) -> Result<Vec<Option<AttachmentRecord>>, AttachmentFailure> {
        let found = self.records_here(ids.clone()).await?;
        let missing: Vec<AttachmentId> =
            ids.iter().zip(&found).filter(|(_, record)| record.is_none()).map(|(id, _)| *id).collect();
        if missing.is_empty() {
            return Ok(found);
        }
        let deadline = runtime::now() + deadline;
        let fetches = missing.into_iter().map(|id| self.fetch(id, None, deadline));
        // Ignore fetch errors: `records_here` returns `None` for an attachment that is still missing.
        drop(futures_util::future::join_all(fetches).await);
        self.records_here(ids).await
    }

    async fn records_here(
        &self,
        ids: Vec<AttachmentId>,
    ) -> Result<Vec<Option<AttachmentRecord>>, AttachmentFailure> {
        self.on_disk(move |files| {
            let record = |id| match files.record(id) {
                // Treat a damaged copy as missing. The scrubber repairs it.
                Err(StoreError::AttachmentDamaged(_)) => Ok(None),
                read => read,
            };
            ids.into_iter().map(record).collect()
        })
        .await
    }

    /// Lists up to `limit` local attachments whose ids follow `after`, in order.
    pub(crate) async fn list(
        &self,
        after: Option<AttachmentId>,
        limit: usize,
    ) -> Result<Vec<AttachmentId>, AttachmentFailure> {
        self.on_disk(move |files| files.list(after, limit)).await
    }
}
