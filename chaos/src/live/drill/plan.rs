//! The parameters of a drill.

use std::path::PathBuf;

#[derive(Clone, Debug)]
pub struct Plan {
    /// Number of voters.
    pub nodes: usize,
    /// The cluster's feature level.
    pub level: u32,
    /// Forms that are acknowledged before and after each step.
    pub writes: u64,
    /// The program under test.
    pub rakit: PathBuf,
    /// Parent directory for the run's files.
    pub parent_dir: Option<PathBuf>,
}
