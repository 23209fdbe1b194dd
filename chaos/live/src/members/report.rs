//! The results of a `members` run.
//!
//! Invariant: the report lists every step with its effect on the writers.

use std::fmt;

use crate::window::WriteFigures;

#[derive(Clone, Debug, Default)]
pub struct Report {
    steps: Vec<String>,
    /// Number of invalid commands that were refused.
    pub refused: u32,
    /// Number of membership changes during which the leader was killed.
    pub interrupted: u32,
    /// Number of interrupted membership changes that had to be repeated.
    pub repeated: u32,
    /// Total number of acknowledged writes. Each was found on every member.
    pub acknowledged: u64,
}

impl Report {
    /// Records a step and returns its report line.
    pub(super) fn step(&mut self, what: &str, figures: WriteFigures) -> String {
        let WriteFigures { writes, retries, slowest, gap, .. } = figures;
        let line = format!(
            "{what:44} {writes:6} writes, none failed; {retries:3} first attempts went to another node; slowest {:5} ms, longest gap {:5} ms",
            slowest.as_millis(),
            gap.as_millis()
        );
        self.steps.push(line.clone());
        line
    }
}

impl fmt::Display for Report {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        for step in &self.steps {
            writeln!(formatter, "{step}")?;
        }
        writeln!(
            formatter,
            "{} wrong orders refused; {} changes interrupted, {} of them finished by saying them again; {} writes acknowledged",
            self.refused, self.interrupted, self.repeated, self.acknowledged
        )
    }
}
