//! Attachment uploads from clients.
//!
//! Invariant: an upload holds one buffer in memory. When [`AttachmentUpload::finish`] succeeds, the attachment is durable on
//! a majority of each configuration.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use bytes::BytesMut;
use parking_lot::Mutex;
use store::attachments::{AttachmentRecord, AttachmentWriter};
use store::{AttachmentMetadata, Engine};
use tally::ids::{AttachmentId, NodeId};

use super::{AttachmentFailure, Attachments, blocking};
use crate::quorum::is_majority;
use crate::runtime;
use crate::settings::ATTACHMENT_BYTES_MAX;

const BUFFER_BYTES: usize = 256 * 1024;

/// An attachment that is durable on a majority.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct StoredAttachment {
    pub record: AttachmentRecord,
    /// The Raft voters that have the attachment on disk.
    pub holders: Vec<NodeId>,
}

/// An upload in progress. Dropping it discards the data.
pub struct AttachmentUpload<E: Engine> {
    attachments: Arc<Attachments<E>>,
    writer: Option<AttachmentWriter<E::Disk>>,
    buffer: BytesMut,
}

/// Removes an id from the set on drop, so that a cancelled upload leaves no entry.
struct Replicating<'a>(&'a Mutex<BTreeSet<AttachmentId>>, AttachmentId);

impl Drop for Replicating<'_> {
    fn drop(&mut self) {
        self.0.lock().remove(&self.1);
    }
}

impl<E: Engine> Attachments<E> {
    pub(crate) async fn begin_upload(self: &Arc<Self>) -> Result<AttachmentUpload<E>, AttachmentFailure> {
        let writer = self.on_disk(|files| files.begin(ATTACHMENT_BYTES_MAX)).await?;
        Ok(AttachmentUpload { attachments: Arc::clone(self), writer: Some(writer), buffer: BytesMut::new() })
    }

    /// Replaces an attachment's metadata on this node, for example after a later virus scan.
    pub(crate) async fn set_metadata(
        &self,
        id: AttachmentId,
        about: AttachmentMetadata,
    ) -> Result<bool, AttachmentFailure> {
        self.on_disk(move |files| files.set_metadata(id, &about)).await
    }
}

impl<E: Engine> AttachmentUpload<E> {
    /// Appends bytes. After an error the upload is unusable.
    pub async fn write(&mut self, bytes: &[u8]) -> Result<(), AttachmentFailure> {
        self.buffer.extend_from_slice(bytes);
        if self.buffer.len() < BUFFER_BYTES {
            return Ok(());
        }
        let (mut writer, buffer) = self.parts()?;
        self.writer = Some(blocking(move || writer.write(&buffer).map(|()| writer)).await?);
        Ok(())
    }

    /// Makes the attachment durable locally, then on a majority. Returns [`AttachmentFailure::NotHeld`] if the deadline
    /// passes first. The copies made by then are kept, and another upload of the same bytes reuses them.
    pub async fn finish(
        mut self,
        about: AttachmentMetadata,
        deadline: Duration,
    ) -> Result<StoredAttachment, AttachmentFailure> {
        let deadline = runtime::now() + deadline;
        let (mut writer, buffer) = self.parts()?;
        let at = self.attachments.storing_time();
        let record = blocking(move || {
            writer.write(&buffer)?;
            writer.finish(&about, at)
        })
        .await?;
        self.attachments.replicating.lock().insert(record.id);
        let _replicating = Replicating(&self.attachments.replicating, record.id);
        let holding = self.attachments.hold(&[record.id], deadline).await;
        let holders = holding.of(record.id);
        let enough = is_majority(&self.attachments.node.configurations(), &holders);
        let holders = holders.into_iter().map(NodeId).collect();
        if enough {
            Ok(StoredAttachment { record, holders })
        } else {
            Err(AttachmentFailure::NotHeld(holders))
        }
    }

    fn parts(&mut self) -> Result<(AttachmentWriter<E::Disk>, BytesMut), AttachmentFailure> {
        let spent = || AttachmentFailure::Refused("the upload failed before".into());
        Ok((self.writer.take().ok_or_else(spent)?, self.buffer.split()))
    }
}
