//! The results of a `backup` run.

use std::fmt;
use std::time::Duration;

#[derive(Clone, Debug, Default)]
pub struct Report {
    pub acknowledged: u64,
    pub(super) backup_index: u64,
    /// Number of nodes that still had a state hash for the backup's index. Each hash matched the backup's.
    pub(super) hashes: u32,
    /// Number of writes up to the backup's index. The restored cluster has exactly these writes.
    pub(super) restored: u64,
    /// The last log index that the recovery plan keeps. `kept` counts the writes up to this index, and `lost` counts
    /// the later writes.
    pub(super) kept_through: u64,
    pub(super) kept: u64,
    pub(super) lost: u64,
    pub(super) total_loss: Option<TotalLoss>,
}

/// The figures of a restore from the continuous backup, after all nodes were destroyed.
#[derive(Clone, Debug)]
pub(super) struct TotalLoss {
    /// Forms a second that were acknowledged.
    pub(super) rate: u64,
    /// Time from the acknowledgement of the first lost write to the destruction.
    pub(super) lack: Duration,
    pub(super) lost: u64,
    pub(super) forms: u64,
    /// Log entries that the restore applied to the full backup.
    pub(super) entries: u64,
    /// Time from the start of `rakit restore` until three new nodes had accepted a form.
    pub(super) back_after: Duration,
}

impl fmt::Display for Report {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(
            formatter,
            "backup at index {}: {} writes in the restored cluster, as acknowledged; {} nodes remember that index, with its hash",
            self.backup_index, self.restored, self.hashes
        )?;
        writeln!(
            formatter,
            "two of three destroyed: kept through {}: {} writes there as acknowledged, {} lost, all of them announced",
            self.kept_through, self.kept, self.lost
        )?;
        writeln!(formatter, "{} writes acknowledged", self.acknowledged)?;
        let Some(TotalLoss { rate, lack, lost, forms, entries, back_after }) = &self.total_loss else {
            return Ok(());
        };
        writeln!(
            formatter,
            "all nodes destroyed at {rate} forms a second: the backup lacks the last {} ms, {lost} writes",
            lack.as_millis()
        )?;
        writeln!(
            formatter,
            "from nothing to accepting forms: {} ms, for {forms} stored forms and {entries} log entries",
            back_after.as_millis()
        )
    }
}
