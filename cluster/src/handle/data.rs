//! The methods of `Cluster` for writes, reads and attachments.

use std::time::Duration;

use store::attachments::AttachmentRecord;
use store::{AttachmentFileReader, AttachmentMetadata, Engine, View};
use tally::command::{Item, Principal};
use tally::ids::AttachmentId;
use tally::outcome::Answer;

use super::Cluster;
use crate::attachments::{
    AttachmentFailure, AttachmentStatus, AttachmentUpload, BucketChecks, LostAttachmentPage,
};
use crate::error::{ProposeError, ReadError};
use crate::read::ReadMode;

impl<E: Engine> Cluster<E> {
    /// Returns a view that satisfies `mode` and has applied `min_index`. Waits at most five seconds for the index, and
    /// at most two seconds for a linearizable read.
    pub async fn read(&self, mode: ReadMode, min_index: Option<u64>) -> Result<View<E>, ReadError> {
        self.features().reads.read(mode, min_index).await
    }

    pub fn attachment_status(&self) -> AttachmentStatus {
        self.features().attachments.status()
    }

    /// Opens an attachment after verifying its hash. If it is missing or damaged, first fetches it from a peer, within
    /// the deadline.
    pub async fn open_attachment(
        &self,
        id: AttachmentId,
        deadline: Duration,
    ) -> Result<AttachmentFileReader<E::Disk>, AttachmentFailure> {
        self.features().attachments.open(id, deadline).await
    }

    /// Returns the records of `ids`, in order. Tries until the deadline to fetch attachments that are not stored here.
    pub async fn describe_attachments(
        &self,
        ids: Vec<AttachmentId>,
        deadline: Duration,
    ) -> Result<Vec<Option<AttachmentRecord>>, AttachmentFailure> {
        self.features().attachments.describe(ids, deadline).await
    }

    /// Lists up to `limit` local attachment ids that follow the id `after`, in order.
    pub async fn list_attachments(
        &self,
        after: Option<AttachmentId>,
        limit: usize,
    ) -> Result<Vec<AttachmentId>, AttachmentFailure> {
        self.features().attachments.list(after, limit).await
    }

    pub async fn begin_attachment(&self) -> Result<AttachmentUpload<E>, AttachmentFailure> {
        self.features().attachments.begin_upload().await
    }

    /// Replaces an attachment's metadata on this node, for example after a later virus scan.
    pub async fn set_attachment_metadata(
        &self,
        id: AttachmentId,
        about: AttachmentMetadata,
    ) -> Result<bool, AttachmentFailure> {
        self.features().attachments.set_metadata(id, about).await
    }

    /// Reads one page of the referenced attachments, and finds those that no responding member stores.
    pub async fn lost_attachments(
        &self,
        after: Option<AttachmentId>,
    ) -> Result<LostAttachmentPage, AttachmentFailure> {
        self.features().attachments.lost(after).await
    }

    /// Proposes items in order on behalf of `principal`, through the current leader, and returns one result per item.
    /// Takes at most five seconds. A long list of items is split into several log entries. If one entry fails, the
    /// later ones are not written, because they may depend on it. An item that is too large fails without affecting the
    /// others.
    pub async fn propose(&self, principal: Principal, items: Vec<Item>) -> Vec<Result<Answer, ProposeError>> {
        self.features().proposals.propose(principal, items, &BucketChecks::new()).await
    }

    /// Like [`Self::propose`], for items whose attachments are in the bucket. The caller first checks those attachments
    /// and passes the results in `checked`.
    pub async fn propose_checked(
        &self,
        principal: Principal,
        items: Vec<Item>,
        checked: &BucketChecks,
    ) -> Vec<Result<Answer, ProposeError>> {
        self.features().proposals.propose(principal, items, checked).await
    }
}
