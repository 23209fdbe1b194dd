//! Injects faults into a cluster of real processes under load, and checks the result.
//!
//! The `runner` module runs every scenario. `officers` generates the writes, `record` stores their history, and
//! `checks` passes that history to the checkers. [`report`] presents a run. [`doctor`] finds out which faults this
//! machine allows.
//!
//! Invariant: a seed determines the plan, and the plan is printed. If the cluster breaks a guarantee, the result is a
//! [`RunError::Violation`]. A failure of this program is a [`RunError::Harness`] and proves nothing. A fault that
//! cannot be injected on this machine is reported as skipped.

mod arguments;
pub mod backup;
pub mod bad_entry;
mod batches;
mod bugs;
mod checks;
mod country;
pub mod crash;
mod disk;
pub mod distance;
pub mod doctor;
pub mod drill;
mod fleet;
pub mod flood;
pub mod gaps;
mod hosts;
pub mod log;
mod log_checks;
mod log_files;
pub mod members;
mod nemesis;
mod officers;
mod operator;
mod panics;
mod record;
mod recount;
pub mod report;
mod runner;
pub mod scenario;
pub mod sms;
pub mod snapshot;
mod transport;
mod visitor;
mod window;

use std::io::Write as _;

pub use arguments::CommonArguments;
pub use bugs::InjectedBug;
pub use nemesis::Fault;
pub use window::percentile;

#[derive(Clone, Debug, Eq, PartialEq)]
pub enum RunError {
    Violation(String),
    /// The test harness itself failed, so the run proves nothing about the cluster.
    Harness(String),
    /// The run had too few events to prove anything.
    TooLittle(String),
    /// No guarantee was violated, but this machine could not run a part.
    Skipped(String),
}

impl std::fmt::Display for RunError {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Violation(what) => write!(formatter, "VIOLATION: {what}"),
            Self::Harness(what) => write!(formatter, "the harness failed: {what}"),
            Self::TooLittle(what) => write!(formatter, "too little happened: {what}"),
            Self::Skipped(what) => write!(formatter, "SKIPPED {what}"),
        }
    }
}

/// Prints a line of progress to standard error, ignoring a closed stream.
pub fn say(text: &str) {
    drop(writeln!(std::io::stderr(), "{text}"));
}

/// Prints a line of results to standard output, ignoring a closed stream.
pub fn print(text: &str) {
    drop(writeln!(std::io::stdout(), "{text}"));
}

/// A value's name on the command line.
fn name_of(value: &impl clap::ValueEnum) -> String {
    value.to_possible_value().map_or_else(String::new, |value| value.get_name().to_owned())
}

/// Runs a scenario on one thread, because a node's process is killed when the thread that started it exits. A panic
/// in another task is a harness failure, unless the run found a violation.
pub fn on_one_thread(played: impl Future<Output = Result<(), RunError>>) -> Result<(), RunError> {
    panics::record();
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().map_err(harness)?;
    let result = runtime.block_on(played);
    match (result, panics::first()) {
        (Ok(()) | Err(RunError::TooLittle(_) | RunError::Skipped(_)), Some(panic)) => {
            Err(harness(format!("a task {panic}")))
        }
        (result, _) => result,
    }
}

/// Wraps an error in `RunError::Violation`, which means that the cluster broke a guarantee.
fn violation(what: impl std::fmt::Display) -> RunError {
    RunError::Violation(what.to_string())
}

/// Returns a violation with the text from `detail` if `holds` is false.
fn require<D: std::fmt::Display>(holds: bool, detail: impl FnOnce() -> D) -> Result<(), RunError> {
    if holds { Ok(()) } else { Err(violation(detail())) }
}

fn harness(what: impl std::fmt::Display) -> RunError {
    RunError::Harness(what.to_string())
}
