//! Builds a correct transparency log. The injected bugs use it as their starting point.

use super::forgery::LogCopy;
use super::outsiders::Witness;
use crate::fleet::Fleet;
use crate::log_files::{self, CHECKPOINT, TOTALS};
use crate::record::Record;
use crate::runner::{Load, Stage};
use crate::visitor::Visitor;
use crate::window::progress;
use crate::{RunError, harness, violation};

/// Number of writes between two cosignatures.
pub(super) const WRITES_LATER: u64 = 20;

/// Two copies of the same log, an earlier and a later one, each cosigned by a different witness.
pub(super) struct History {
    pub(super) early: LogCopy,
    pub(super) late: LogCopy,
    /// A witness that has cosigned `early`.
    pub(super) behind: Witness,
    /// A witness that has cosigned `late`.
    pub(super) current: Witness,
    /// A backup and its Raft log index. The transparency log in the backup matches the copy `early`.
    pub(super) backup: (String, u64),
}

/// Waits until officers have made `writes` more writes. Copies the transparency log once `/log/totals` covers them.
pub(super) async fn grow(stage: &mut Stage<'_>, writes: u64) -> Result<LogCopy, RunError> {
    stage.under_load(Load::Steady, writes, async |stage| progress(stage.record, writes).await).await?;
    copy(&stage.fleet, stage.record).await
}

/// Copies the first node's log once `/log/checkpoint` and `/log/totals` both cover all writes and refer to the current
/// key list.
pub(super) async fn copy(fleet: &Fleet, record: &Record) -> Result<LogCopy, RunError> {
    let node = first(fleet)?;
    log_files::covering(&node, CHECKPOINT, record, record.index()).await.map_err(violation)?;
    let signed = log_files::covering(&node, TOTALS, record, record.index()).await.map_err(violation)?;
    let entries = log_files::entries(&node, signed.statement.head.size).await.map_err(violation)?;
    Ok(LogCopy { statement: signed.statement, entries })
}

pub(super) fn first(fleet: &Fleet) -> Result<Visitor, RunError> {
    fleet.visitors().into_iter().next().ok_or_else(|| harness("no nodes"))
}
