//! The results of a `backup` run.

use std::fmt;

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
        writeln!(formatter, "{} writes acknowledged", self.acknowledged)
    }
}
