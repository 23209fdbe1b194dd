//! The parameters of a `snapshot` run.

use std::path::PathBuf;

/// Extra stations that are filled with history, in addition to those of the writers.
pub(super) const FILLED: u64 = 4_000;

#[derive(Clone, Debug)]
pub struct Plan {
    /// Minimum snapshot size.
    pub bytes: u64,
    /// Number of interruptions. They cycle through: kill the receiver, close its connections, kill the leader.
    pub cuts: u32,
    /// The program under test.
    pub rakit: PathBuf,
    /// Parent directory for the run's files.
    pub parent_dir: Option<PathBuf>,
    /// Whether slower writes and leader changes are violations. Otherwise they are only reported.
    pub enforce_limits: bool,
}
