//! `rakit-chaos live`.

use std::io::Write as _;
use std::path::PathBuf;
use std::process::ExitCode;

use chaos::live::scenario::{self, Plan, Scenario, ScenarioBug};
use clap::Args;

use super::{CommonArguments, code_of};
use crate::output::{HARNESS, SKIPPED, print_stderr};

/// The arguments of `live`.
#[derive(Args)]
pub(crate) struct Arguments {
    /// The scenario to run.
    #[arg(value_enum)]
    scenario: Scenario,
    /// Number of nodes.
    #[arg(long, value_name = "N", default_value_t = 3, value_parser = three_or_five)]
    nodes: usize,
    /// Duration in seconds.
    #[arg(long, value_name = "N", default_value_t = 60, value_parser = clap::value_parser!(u64).range(5..))]
    seconds: u64,
    /// Random seed.
    #[arg(long, value_name = "N", default_value_t = 1)]
    seed: u64,
    /// Write report.html, summary.json and history.jsonl to this directory.
    #[arg(long, value_name = "DIR")]
    report: Option<PathBuf>,
    /// Binary of another release, for upgrades from and to it.
    #[arg(long, value_name = "FILE")]
    other: Option<PathBuf>,
    /// Feature level to start at. Default: the newest, or 1 if another release takes part.
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..=i64::from(tally::LEVEL_NEWEST)))]
    level: Option<u32>,
    /// Use only this fault of the scenario, as named by `rakit-chaos list`; may be repeated.
    #[arg(long = "fault", value_name = "NAME")]
    faults: Vec<String>,
    /// Report write gaps above their limit, but do not fail.
    #[arg(long, alias = "unjudged")]
    no_latency_limits: bool,
    /// Inject a bug: the run must then fail. May be given more than once.
    #[arg(long = "inject", alias = "plant", value_name = "BUG", value_enum)]
    bugs: Vec<ScenarioBug>,
    /// Print the summary as JSON.
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    common: CommonArguments,
}

pub(crate) fn run(arguments: &Arguments) -> ExitCode {
    let rakit = match arguments.common.rakit() {
        Ok(rakit) => rakit,
        Err(error) => return code_of::<()>(&Err(error)),
    };
    let (parent_dir, enforce_limits) = (arguments.common.dir.clone(), !arguments.no_latency_limits);
    let (scenario, nodes, seconds) = (arguments.scenario, arguments.nodes, arguments.seconds);
    let (seed, bugs) = (arguments.seed, arguments.bugs.clone());
    let (other, level, faults) = (arguments.other.clone(), arguments.level, arguments.faults.clone());
    let plan = Plan {
        scenario,
        nodes,
        seconds,
        seed,
        rakit,
        other,
        level,
        faults,
        parent_dir,
        bugs,
        enforce_limits,
    };
    print_stderr(&format!("{}: {}", scenario.name(), scenario.description()));
    let (report, result) = scenario::run(&plan, &mut print_stderr);
    let text = if arguments.json { report.to_json() } else { Ok(report.to_text()) };
    let saved = arguments.report.as_ref().map_or(Ok(()), |directory| report.save(directory));
    let printed = text.and_then(|text| writeln!(std::io::stdout(), "{text}"));
    if let Err(error) = saved.and(printed) {
        print_stderr(&format!("rakit-chaos: the report was not written: {error}"));
        return ExitCode::from(HARNESS);
    }
    if result.is_ok() && report.skipped.is_some() {
        return ExitCode::from(SKIPPED);
    }
    code_of(&result)
}

pub(super) fn three_or_five(text: &str) -> Result<usize, String> {
    match text {
        "3" => Ok(3),
        "5" => Ok(5),
        _ => Err("there are clusters of 3 and of 5".to_owned()),
    }
}
