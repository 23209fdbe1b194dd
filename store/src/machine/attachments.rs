//! Tracks which attachments were newly referenced by forms since the last poll.
//!
//! Invariant: a poll either lists every new reference or returns [`NewAttachments::Any`].

use tally::ids::AttachmentId;
use tally::row::RowKey;

/// Maximum number of newly referenced attachments that one poll lists, enough for a few seconds of writes. If there are
/// more, the caller must scan all attachments.
const NAMES_MAX: usize = 20_000;

/// The attachments that were newly referenced by forms since the last poll.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum NewAttachments {
    /// The complete list of newly referenced attachments.
    These(Vec<AttachmentId>),
    /// The list is not available. The caller must treat every referenced attachment as possibly new.
    Any,
}

impl Default for NewAttachments {
    fn default() -> Self {
        Self::These(Vec::new())
    }
}

impl NewAttachments {
    pub(super) fn add(&mut self, key: &RowKey) {
        let (RowKey::Attachment(id), Self::These(names)) = (key, &mut *self) else { return };
        if names.len() < NAMES_MAX {
            names.push(*id);
        } else {
            *self = Self::Any;
        }
    }
}
