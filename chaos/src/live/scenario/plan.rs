//! The parameters of a `live` run.

use std::path::PathBuf;

use super::bugs::ScenarioBug;
use super::scenarios::Scenario;

#[derive(Clone, Debug)]
pub struct Plan {
    pub scenario: Scenario,
    /// Nodes: three or five.
    pub nodes: usize,
    pub seconds: u64,
    pub seed: u64,
    /// The program under test.
    pub rakit: PathBuf,
    /// The binary of another release, for upgrades from and to it.
    pub other: Option<PathBuf>,
    /// The feature level to start at, if not the default.
    pub level: Option<u32>,
    /// Names of the faults to use. Empty means all of the scenario's.
    pub faults: Vec<String>,
    /// Parent directory for the run's files.
    pub parent_dir: Option<PathBuf>,
    /// Injected bugs, to test that the checkers detect them.
    pub bugs: Vec<ScenarioBug>,
    /// Whether a wait above its limit is a violation. Otherwise it is only reported.
    pub enforce_limits: bool,
}
