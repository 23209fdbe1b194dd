//! The subcommands that run a cluster of processes, one per file.
//!
//! Invariant: a subcommand only parses arguments, runs a library scenario, prints, and returns an exit code.

use std::fmt::Display;
use std::io::Write as _;
use std::path::PathBuf;
use std::process::ExitCode;

use chaos::live::RunError;
use clap::Args;

use crate::output::{BROKEN, HARNESS, TOO_LITTLE, print_stderr};

pub(crate) mod backup;
pub(crate) mod crash;
pub(crate) mod drill;
pub(crate) mod flood;
pub(crate) mod gaps;
pub(crate) mod live;
pub(crate) mod log;
pub(crate) mod members;
pub(crate) mod sms;
pub(crate) mod snapshot;
pub(crate) mod soak;

/// The arguments that all of them share.
#[derive(Args)]
pub(crate) struct CommonArguments {
    /// Parent directory for the nodes' data
    #[arg(long, value_name = "DIR")]
    pub(crate) dir: Option<PathBuf>,
    /// The program under test. Default: `rakit` in this program's directory
    #[arg(long, value_name = "FILE")]
    rakit: Option<PathBuf>,
}

impl CommonArguments {
    /// These arguments as a command line, for a child process.
    fn to_args(&self) -> Vec<String> {
        let named = [("--dir", &self.dir), ("--rakit", &self.rakit)];
        let given = named.into_iter().filter_map(|(name, path)| Some((name, path.as_ref()?)));
        given.flat_map(|(name, path)| [name.to_owned(), path.display().to_string()]).collect()
    }

    /// The program under test: the given path, or `rakit` in this program's directory.
    pub(crate) fn rakit(&self) -> Result<PathBuf, RunError> {
        let sibling = || Some(std::env::current_exe().ok()?.parent()?.join("rakit"));
        let rakit = self.rakit.clone().or_else(sibling);
        rakit.ok_or_else(|| RunError::Harness("where is rakit? name it with --rakit".to_owned()))
    }
}

/// Runs a scenario on the program under test and prints its report.
fn play<R: Display>(
    common: &CommonArguments,
    scenario: impl FnOnce(PathBuf) -> (R, Result<(), RunError>),
) -> Result<R, RunError> {
    let (report, result) = scenario(common.rakit()?);
    drop(write!(std::io::stdout(), "{report}"));
    result.map(|()| report)
}

/// The exit code for a scenario's result.
fn code_of<R>(result: &Result<R, RunError>) -> ExitCode {
    let Err(error) = result else { return ExitCode::SUCCESS };
    print_stderr(&error.to_string());
    ExitCode::from(match error {
        RunError::Violation(_) => BROKEN,
        RunError::Harness(_) => HARNESS,
        RunError::TooLittle(_) => TOO_LITTLE,
    })
}
