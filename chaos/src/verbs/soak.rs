//! `rakit-chaos soak`.

use std::path::PathBuf;
use std::process::ExitCode;
use std::time::Duration;

use chaos::live::scenario::Scenario;
use chaos::soak::{self, Plan};
use clap::Args;

use super::CommonArguments;
use super::live::three_or_five;
use crate::output::{HARNESS, print};

/// The arguments of `soak`.
#[derive(Args)]
pub(crate) struct Arguments {
    /// Start no run after this number of minutes. Default: run until stopped
    #[arg(long, value_name = "N")]
    minutes: Option<u64>,
    /// Stop after this number of runs. Runs cycle through each scenario with each cluster size
    #[arg(long, value_name = "N")]
    runs: Option<u64>,
    /// Seconds of faults in each run
    #[arg(long, value_name = "N", default_value_t = 120, value_parser = clap::value_parser!(u64).range(5..))]
    seconds: u64,
    /// Seed of the first run
    #[arg(long, value_name = "N", default_value_t = 1)]
    seed: u64,
    /// Only this scenario; may be repeated
    #[arg(long, value_enum)]
    scenario: Vec<Scenario>,
    /// Use only this cluster size; may be repeated
    #[arg(long, value_name = "N", value_parser = three_or_five)]
    nodes: Vec<usize>,
    /// Simulated seeds after each run
    #[arg(long, value_name = "N", default_value_t = 20)]
    simulated: u64,
    /// Write each run's report below this directory
    #[arg(long, value_name = "DIR")]
    report: Option<PathBuf>,
    /// Binary of another release, for upgrades and mixed-release runs
    #[arg(long, value_name = "FILE")]
    other: Option<PathBuf>,
    /// Report write gaps above their limit, but do not fail
    #[arg(long, alias = "unjudged")]
    no_latency_limits: bool,
    #[command(flatten)]
    common: CommonArguments,
}

pub(crate) fn run(arguments: &Arguments) -> ExitCode {
    let or_all = |named: &[Scenario]| if named.is_empty() { Scenario::ALL.to_vec() } else { named.to_vec() };
    let nodes = if arguments.nodes.is_empty() { vec![3, 5] } else { arguments.nodes.clone() };
    let mut passed_on = arguments.common.to_args();
    passed_on
        .extend(arguments.other.iter().flat_map(|other| ["--other".to_owned(), other.display().to_string()]));
    passed_on.extend(arguments.no_latency_limits.then(|| "--no-latency-limits".to_owned()));
    let plan = Plan {
        scenarios: or_all(&arguments.scenario),
        nodes,
        seconds: arguments.seconds,
        seed: arguments.seed,
        simulated: arguments.simulated,
        time: arguments.minutes.map(|minutes| Duration::from_secs(minutes.saturating_mul(60))),
        runs: arguments.runs,
        passed_on,
        report: arguments.report.clone(),
    };
    let (total, code) = soak::run(&plan, &mut print);
    print(&total.to_text());
    ExitCode::from(u8::try_from(code).unwrap_or(HARNESS))
}
