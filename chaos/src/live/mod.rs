//! Injects faults into a cluster of real processes under load, and checks the result.
//!
//! Every scenario is a script for the `runner`: `officers` write, the `record` keeps their history, and `checks` pass
//! it to the checkers.
//!
//! Invariant: a seed determines the plan, and the plan is printed. A broken promise is a [`RunError::Violation`]. A
//! failure of this program is a [`RunError::Harness`] and proves nothing. A fault that this machine does not allow is
//! reported as skipped.

mod arguments;
pub mod backup;
mod batches;
mod bugs;
mod checks;
mod country;
pub mod crash;
mod disk;
pub mod drill;
mod fleet;
pub mod flood;
pub mod gaps;
mod hosts;
mod links;
pub mod log;
mod log_checks;
mod log_files;
pub mod members;
mod nemesis;
mod officers;
mod operator;
mod record;
mod recount;
mod runner;
pub mod scenario;
pub mod sms;
pub mod snapshot;
mod transport;
mod visitor;
mod window;

pub use arguments::CommonArguments;
pub use bugs::InjectedBug;
pub use nemesis::Fault;
pub(crate) use window::percentile;

/// Why a run failed.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum RunError {
    /// The cluster broke a promise.
    Violation(String),
    /// This program failed; nothing is proven.
    Harness(String),
    /// The run had too few events to prove anything.
    TooLittle(String),
}

impl std::fmt::Display for RunError {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Violation(what) => write!(formatter, "VIOLATION: {what}"),
            Self::Harness(what) => write!(formatter, "the harness failed: {what}"),
            Self::TooLittle(what) => write!(formatter, "too little happened: {what}"),
        }
    }
}

/// Runs a scenario on one thread, because a node's process is killed when the thread that started it exits.
fn on_one_thread(played: impl Future<Output = Result<(), RunError>>) -> Result<(), RunError> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    runtime.map_err(harness).and_then(|runtime| runtime.block_on(played))
}

/// Wraps an error as a broken promise.
fn violation(what: impl std::fmt::Display) -> RunError {
    RunError::Violation(what.to_string())
}

/// Returns a violation with the text from `detail` if `holds` is false.
fn require<D: std::fmt::Display>(holds: bool, detail: impl FnOnce() -> D) -> Result<(), RunError> {
    if holds { Ok(()) } else { Err(violation(detail())) }
}

/// Wraps an error as a harness failure.
fn harness(what: impl std::fmt::Display) -> RunError {
    RunError::Harness(what.to_string())
}
