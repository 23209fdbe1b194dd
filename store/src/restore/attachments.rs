//! Counts lost attachments: the state references them, but no data directory has their files.

use std::ops::ControlFlow;

use tally::ids::AttachmentId;
use tally::row::{Row, RowKey};
use tally::storage::Storage;

use crate::engine::{Direction, Disk, OpenMode, Reader as _};
use crate::error::StoreError;
use crate::machine::read_row;
use crate::{attachments, directory, keys};

/// Counts the attachments that the state on `disk` references but none of `holders` has. No node may be running on
/// `disk`. Returns `None` if attachments are in an object storage bucket, because only a running node checks the
/// bucket.
pub fn lost_attachments<D: Disk>(disk: &D, holders: &[D]) -> Result<Option<u64>, StoreError> {
    let rows = disk.open(&directory::current(disk)?, OpenMode::ReadOnly)?;
    let storage = read_row(&rows, &RowKey::Storage)?;
    if matches!(storage, Some(Row::Storage(choice)) if choice.storage != Storage::Nodes) {
        return Ok(None);
    }
    let [lowest, highest] = [0, u8::MAX].map(|byte| keys::row(&RowKey::Attachment(AttachmentId([byte; 32]))));
    let mut lost = 0;
    rows.scan(&lowest, &keys::after(highest), Direction::Forward, &mut |key, _| {
        lost +=
            u64::from(matches!(keys::parse_row(key), Some(RowKey::Attachment(id)) if is_lost(id, holders)));
        ControlFlow::Continue(())
    })?;
    Ok(Some(lost))
}

/// Whether none of the `holders` has the attachment. A disk that returns an error counts as not having it.
pub(super) fn is_lost<D: Disk>(id: AttachmentId, holders: &[D]) -> bool {
    let path = attachments::path_of(id);
    !holders.iter().any(|holder| holder.exists(&path).unwrap_or(false))
}
