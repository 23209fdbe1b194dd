//! The data that a run records for its report.

use serde::Serialize;

use super::availability::Availability;
use super::operation::Operation;

#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Role {
    Leader,
    /// The node answered and was not the leader.
    Follower,
    /// The node did not answer.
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
    /// The affected nodes, as positions in `RunReport::nodes`.
    pub nodes: Vec<usize>,
    pub from_us: u64,
    /// The end of the fault. Equals `from_us` for an instantaneous fault.
    pub to_us: u64,
}

#[derive(Clone, Debug, Serialize)]
pub struct Verdict {
    #[serde(rename = "judge")]
    pub checker: String,
    /// The property that the checker tests, as human-readable text.
    pub promise: String,
    /// How much the checker examined, as text such as "3 regions".
    #[serde(rename = "looked_at")]
    pub coverage: String,
    /// Whether the guarantee in `promise` held; `None` if the checker could not decide.
    pub kept: Option<bool>,
    /// The violations, or why the checker could not decide.
    pub why: String,
}

/// Statistics of the write gaps around one kind of fault, in milliseconds. A gap is a period in which no write was
/// answered.
#[derive(Clone, Debug, Default, Serialize)]
pub struct Waits {
    pub fault: String,
    /// How often the fault was injected.
    pub times: usize,
    /// Median of the write gaps in `longest_ms`.
    pub median_ms: u64,
    pub percentile_99_ms: u64,
    pub worst_ms: u64,
    /// When the worst gap began, in microseconds since the start of the run.
    pub worst_from_us: u64,
    /// The longest write gap for each injection of the fault, in ascending order.
    pub longest_ms: Vec<u64>,
    /// The longest time that this fault may leave all writes unanswered. `None` if there is no limit.
    pub must_ms: Option<u64>,
}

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
    /// Whether all checks passed; `None` if no check failed but at least one is undecided.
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
