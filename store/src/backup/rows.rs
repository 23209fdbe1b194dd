//! Reads the state database of a backup or of a replay, without changing it.

use std::ops::ControlFlow;

use tally::account::Account;
use tally::audit::{AuditEvent, AuditRecord};
use tally::ids::{AccountId, AttachmentId};
use tally::row::{Row, RowKey};

use crate::engine::{Direction, Disk, OpenMode, Reader as _};
use crate::error::StoreError;
use crate::machine::{chain, read_row};
use crate::{codec, keys};

pub struct StoredRows<D: Disk>(pub(super) D::Engine);

impl<D: Disk> StoredRows<D> {
    pub(crate) fn open(disk: &D, path: &str) -> Result<Self, StoreError> {
        Ok(Self(disk.open(path, OpenMode::ReadOnly)?))
    }

    /// See [`crate::View::chain`].
    pub fn chain(&self, index: u64) -> Result<Option<u64>, StoreError> {
        chain::read(&self.0, index)
    }

    pub fn account(&self, id: AccountId) -> Result<Option<Account>, StoreError> {
        let row = read_row(&self.0, &RowKey::Account(id))?;
        Ok(if let Some(Row::Account(account)) = row { Some(account) } else { None })
    }

    /// The audit log's records of the photos and texts that were withdrawn after this log index.
    pub fn withdrawals_after(&self, index: u64) -> Result<Vec<AuditRecord>, StoreError> {
        let after = |index| keys::after(keys::row(&RowKey::Audit(index, u16::MAX, u32::MAX)));
        let mut records = Vec::new();
        self.0.scan(&after(index), &after(u64::MAX), Direction::Forward, &mut |key, value| {
            if let Some(Ok(Row::Audit(record))) =
                keys::parse_row(key).map(|key| codec::decode_row(&key, value))
                && let AuditEvent::AttachmentWithdrawn { .. } | AuditEvent::TextWithdrawn { .. } =
                    record.event
            {
                records.push(record);
            }
            ControlFlow::Continue(())
        })?;
        Ok(records)
    }

    /// At most `limit` of the attachments that forms name, in order, starting after a cursor.
    pub fn attachments(
        &self,
        after: Option<AttachmentId>,
        limit: usize,
    ) -> Result<Vec<AttachmentId>, StoreError> {
        let key = |id| keys::row(&RowKey::Attachment(id));
        let lowest = after.map_or_else(|| key(AttachmentId::default()), |id| keys::after(key(id)));
        let mut ids = Vec::new();
        self.0.scan(
            &lowest,
            &keys::after(key(AttachmentId([u8::MAX; 32]))),
            Direction::Forward,
            &mut |key, _| {
                if let Some(RowKey::Attachment(id)) = keys::parse_row(key) {
                    ids.push(id);
                }
                if ids.len() < limit { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
            },
        )?;
        Ok(ids)
    }
}
