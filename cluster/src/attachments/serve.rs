//! Handlers for attachment requests from peers.
//!
//! Invariant: concurrent disk reads are limited, and a response holds at most `ATTACHMENT_PART_BYTES` of content.

use std::time::Duration;

use store::{Engine, StoreError};
use tally::ids::AttachmentId;

use super::{AttachmentFailure, Attachments, unavailable};
use crate::rpc::wire;
use crate::rpc::wire::attachments::PartResponse;
use crate::runtime;
use crate::settings::{ATTACHMENT_NAMES_MAX, ATTACHMENT_PART_BYTES};

const SLOT_DEADLINE: Duration = Duration::from_secs(4);

impl<E: Engine> Attachments<E> {
    /// Reads one part of an attachment for a peer. Returns `None` if the attachment is missing or damaged.
    pub(crate) async fn read_for_peer(
        &self,
        part: wire::attachments::Part,
    ) -> Result<Option<PartResponse>, AttachmentFailure> {
        let slot = runtime::timeout(SLOT_DEADLINE, self.answers.acquire()).await;
        let _slot =
            slot.map_err(|_| unavailable("too many concurrent attachment requests"))?.map_err(unavailable)?;
        // Verify the whole file when a peer reads its first part. Otherwise an attachment whose only copy is damaged
        // would seem to be available until the scrubber finds the damage. A new upload was hashed a moment ago, and
        // the peer checks what it receives.
        let is_new = self.replicating.lock().contains(&part.id);
        if part.offset == 0 && !is_new && self.open_here(part.id).await?.is_none() {
            return Ok(None);
        }
        let length = usize::try_from(part.length).unwrap_or(usize::MAX).min(ATTACHMENT_PART_BYTES);
        self.on_disk(move |files| match files.read_unchecked(part.id, part.offset, length) {
            Ok(found) => Ok(found.map(|(record, bytes)| PartResponse {
                size: record.size,
                about: record.about,
                bytes,
            })),
            // Report a damaged copy as missing, so that the peer asks another node. The scrubber repairs the copy.
            Err(StoreError::AttachmentDamaged(_)) => Ok(None),
            Err(error) => Err(error),
        })
        .await
    }

    /// Which of `names` are stored here.
    pub(crate) async fn present(&self, names: Vec<AttachmentId>) -> Result<Vec<bool>, AttachmentFailure> {
        if names.len() > ATTACHMENT_NAMES_MAX {
            return Err(AttachmentFailure::Refused("too many attachment ids".into()));
        }
        self.on_disk(move |files| names.into_iter().map(|id| files.contains(id)).collect()).await
    }
}
