//! The data that a run records for its report.

use serde::Serialize;

use super::availability::Availability;
use super::operation::Operation;

#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Role {
    Leader,
    /// It answered and did not lead.
    Follower,
    /// It did not answer.
    Silent,
}

/// A node's role during an interval. All times in this module are microseconds since the start of the run.
#[derive(Clone, Copy, Debug, Serialize)]
pub struct Stretch {
    pub node: usize,
    pub role: Role,
    pub from_us: u64,
    pub to_us: u64,
}

#[derive(Clone, Debug, Serialize)]
pub struct FaultSpan {
    pub name: String,
    /// Positions of its targets.
    pub nodes: Vec<usize>,
    pub from_us: u64,
    /// End; equal to the start for an instantaneous fault.
    pub to_us: u64,
}

#[derive(Clone, Debug, Serialize)]
pub struct Verdict {
    #[serde(rename = "judge")]
    pub checker: String,
    /// The promise, in words.
    pub promise: String,
    /// The number and unit of its checks, as text.
    #[serde(rename = "looked_at")]
    pub coverage: String,
    /// Whether the promise was kept; `None` when that stayed open.
    pub kept: Option<bool>,
    /// The violations, or why the verdict stayed open.
    pub why: String,
}

/// The write gaps around faults of one kind, in milliseconds.
#[derive(Clone, Debug, Default, Serialize)]
pub struct Waits {
    pub fault: String,
    /// How often it occurred.
    pub times: usize,
    /// Median of each injection's longest gap.
    pub median_ms: u64,
    pub percentile_99_ms: u64,
    pub worst_ms: u64,
    /// When the longest began, in microseconds since the start of the run.
    pub worst_from_us: u64,
    /// The longest gap of each injection, ascending.
    pub longest_ms: Vec<u64>,
    /// The promised limit, if any.
    pub must_ms: Option<u64>,
}

/// Everything that a run recorded.
#[derive(Clone, Debug, Default, Serialize)]
pub struct RunReport {
    pub scenario: String,
    /// Faults that this machine does not allow, and why.
    pub skipped: Option<String>,
    /// The command line that repeats the run.
    pub repeat: String,
    pub took_us: u64,
    /// Node names, by position.
    pub nodes: Vec<String>,
    /// The nodes' roles over time.
    #[serde(skip)]
    pub stretches: Vec<Stretch>,
    #[serde(rename = "strikes")]
    pub faults: Vec<FaultSpan>,
    #[serde(skip)]
    pub operations: Vec<Operation>,
    pub verdicts: Vec<Verdict>,
    pub waits: Vec<Waits>,
    /// Other figures, with their labels.
    pub numbers: Vec<(String, String)>,
}

impl RunReport {
    /// Whether all promises were kept; `None` when one stayed open and none was broken.
    pub fn kept(&self) -> Option<bool> {
        if self.verdicts.iter().any(|verdict| verdict.kept == Some(false)) {
            return Some(false);
        }
        self.verdicts.iter().all(|verdict| verdict.kept == Some(true)).then_some(true)
    }

    /// The periods in which writers got no answer.
    pub fn availability(&self) -> Availability {
        Availability::of(&self.operations, self.took_us)
    }
}
