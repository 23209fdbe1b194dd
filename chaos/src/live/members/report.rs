//! The results of a `members` run.
//!
//! Invariant: the report lists every step with its effect on the writers.

use std::fmt;

use crate::live::window::WriteFigures;

/// One step and the writes around it.
#[derive(Clone, Debug)]
struct Step {
    what: String,
    figures: WriteFigures,
}

#[derive(Clone, Debug, Default)]
pub struct Report {
    steps: Vec<Step>,
    /// Invalid commands that were refused.
    pub refused: u32,
    /// Changes during which the leader was killed.
    pub interrupted: u32,
    /// Interrupted changes that had to be repeated.
    pub repeated: u32,
    /// Writes acknowledged in all, each found at every member.
    pub acknowledged: u64,
}

impl Report {
    /// Records a step and returns its report line.
    pub(super) fn step(&mut self, what: &str, figures: WriteFigures) -> String {
        let step = Step { what: what.to_owned(), figures };
        let line = step.to_string();
        self.steps.push(step);
        line
    }
}

impl fmt::Display for Step {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            formatter,
            "{:44} {:6} writes, none failed; {:3} first attempts went to another node; slowest {:5} ms, longest gap {:5} ms",
            self.what,
            self.figures.writes,
            self.figures.retries,
            self.figures.slowest.as_millis(),
            self.figures.gap.as_millis()
        )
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
