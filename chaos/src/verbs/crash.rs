//! `rakit-chaos crash`.

use std::process::ExitCode;

use chaos::live::crash::{self, Plan};
use chaos::live::{Fault, InjectedBug};
use clap::Args;

use super::{CommonArguments, code_of, play};
use crate::output::{SKIPPED, print_stderr};

/// The arguments of `crash`.
#[derive(Args)]
pub(crate) struct Arguments {
    /// Rounds, each with one fault
    #[arg(long, value_name = "N", default_value_t = 8)]
    rounds: u32,
    /// Rounds before the feature level is raised and the log moves to segments. Default: half of them
    #[arg(long, value_name = "N")]
    database_rounds: Option<u32>,
    /// Random seed
    #[arg(long, value_name = "N", default_value_t = 1)]
    seed: u64,
    /// Use only this fault; may be repeated. Default: kills and power losses of one node and of all
    #[arg(long, value_enum)]
    fault: Vec<Fault>,
    /// Inject a bug into the nodes: the run must then fail
    #[arg(long = "inject", alias = "plant", value_name = "BUG", value_enum)]
    bug: Option<InjectedBug>,
    #[command(flatten)]
    common: CommonArguments,
}

pub(crate) fn run(arguments: &Arguments) -> ExitCode {
    let named = &arguments.fault;
    let faults = if named.is_empty() { Fault::CRASHES.to_vec() } else { named.clone() };
    let (rounds, seed, bug) = (arguments.rounds, arguments.seed, arguments.bug);
    let database_rounds = arguments.database_rounds.unwrap_or(rounds / 2);
    let parent_dir = arguments.common.dir.clone();
    print_stderr(&format!("crash: {rounds} rounds, seed {seed}, faults {faults:?}, injected bug {bug:?}"));
    let played = play(&arguments.common, |rakit| {
        crash::run(&Plan { rounds, database_rounds, seed, faults, rakit, parent_dir, bug }, &mut print_stderr)
    });
    match played {
        Ok(report) if report.skipped.is_some() => ExitCode::from(SKIPPED),
        played => code_of(&played),
    }
}
