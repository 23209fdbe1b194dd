//! Positions in the audit log.
//!
//! Invariant: positions sort in log order, and their text form round-trips.

use alloc::vec::Vec;
use core::fmt;

use super::{StateQueries, collect};
use crate::audit::AuditRecord;
use crate::row::{Row, RowKey};

#[derive(Clone, Copy, Debug, Default, Eq, Ord, PartialEq, PartialOrd)]
pub struct AuditPosition {
    /// Index of the Raft log entry that produced the audit record.
    pub index: u64,
    /// Position of the item in the log entry.
    pub item: u16,
    /// One item can produce several audit records. This is the record's number among them.
    pub number: u32,
}

impl AuditPosition {
    /// Parses the `Display` format, `index.item.number`.
    pub fn parse(text: &str) -> Option<Self> {
        let mut parts = text.split('.');
        let position = Self {
            index: parts.next()?.parse().ok()?,
            item: parts.next()?.parse().ok()?,
            number: parts.next()?.parse().ok()?,
        };
        parts.next().is_none().then_some(position)
    }
}

impl fmt::Display for AuditPosition {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}.{}.{}", self.index, self.item, self.number)
    }
}

pub(super) fn records<Q: StateQueries + ?Sized>(
    state: &Q,
    after: Option<AuditPosition>,
    limit: usize,
) -> Result<Vec<(AuditPosition, AuditRecord)>, Q::Error> {
    let AuditPosition { index, item, number } = after.unwrap_or_default();
    let last = RowKey::Audit(u64::MAX, u16::MAX, u32::MAX);
    collect(state, &RowKey::Audit(index, item, number), &last, limit, |key, row| {
        let (RowKey::Audit(index, item, number), Row::Audit(record)) = (key, row) else { return None };
        let position = AuditPosition { index, item, number };
        (after != Some(position)).then_some((position, record))
    })
}
