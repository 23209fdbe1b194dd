//! The parameters of a `live` run.

use std::path::PathBuf;

use super::bugs::ScenarioBug;
use super::scenarios::Scenario;
use crate::CommonArguments;
use crate::arguments::served_level;

/// The arguments of `live`.
#[derive(clap::Args, Clone, Debug)]
pub struct Plan {
    /// The scenario to run.
    #[arg(value_enum)]
    pub scenario: Scenario,
    /// Number of nodes.
    #[arg(long, value_name = "N", default_value_t = 3, value_parser = three_or_five)]
    pub nodes: usize,
    /// Duration in seconds.
    #[arg(long, value_name = "N", default_value_t = 60, value_parser = clap::value_parser!(u64).range(5..))]
    pub seconds: u64,
    /// Random seed.
    #[arg(long, value_name = "N", default_value_t = 1)]
    pub seed: u64,
    /// Write report.html, summary.json and history.jsonl to this directory.
    #[arg(long, value_name = "DIR")]
    pub report: Option<PathBuf>,
    /// Binary of another release, for upgrades from and to it.
    #[arg(long, value_name = "FILE")]
    pub other: Option<PathBuf>,
    /// Feature level. Default: the newest, or the previous release's if that release takes part.
    #[arg(long, value_name = "N", value_parser = served_level())]
    pub level: Option<u32>,
    /// Use only this fault of the scenario, as named by `rakit-chaos list`; may be repeated.
    #[arg(long = "fault", value_name = "NAME")]
    pub faults: Vec<String>,
    /// Do not fail if a gap between acknowledged writes exceeds its limit; only report it.
    #[arg(long)]
    pub no_latency_limits: bool,
    /// Inject a bug: the run must then fail. May be given more than once.
    #[arg(long = "inject", value_name = "BUG", value_enum)]
    pub bugs: Vec<ScenarioBug>,
    /// Print the summary as JSON.
    #[arg(long)]
    pub json: bool,
    #[command(flatten)]
    pub common: CommonArguments,
}

impl Plan {
    /// The command line that repeats the run.
    pub(super) fn command_line(&self) -> String {
        let Self { scenario, nodes, seconds, seed, .. } = self;
        let mut line =
            format!("rakit-chaos live {} --nodes {nodes} --seconds {seconds} --seed {seed}", scenario.name());
        line.extend(self.other.iter().map(|other| format!(" --other {}", other.display())));
        line.extend(self.level.iter().map(|level| format!(" --level {level}")));
        line.extend(self.faults.iter().map(|fault| format!(" --fault '{fault}'")));
        line.extend(self.no_latency_limits.then_some(" --no-latency-limits"));
        line.extend(self.bugs.iter().map(|bug| format!(" --inject {}", crate::name_of(bug))));
        line.extend(self.common.to_args().iter().map(|word| format!(" {word}")));
        line
    }
}

/// Parses the size of a cluster.
pub fn three_or_five(text: &str) -> Result<usize, String> {
    match text {
        "3" => Ok(3),
        "5" => Ok(5),
        _ => Err("there are clusters of 3 and of 5".to_owned()),
    }
}

#[cfg(test)]
mod tests {
    use clap::{Args, Command, FromArgMatches};

    use super::Plan;

    #[test]
    fn command_line_repeats_every_option_that_changes_the_run() {
        let line = format!(
            "rakit-chaos live upgrades --nodes 5 --seconds 9 --seed 7 --other old/rakit --level {} \
                    --fault 'kill' --no-latency-limits --inject lost-photo --rakit new/rakit",
            tally::LEVEL_FLOOR
        );
        let words = line.split(' ').skip(1).map(|word| word.trim_matches('\''));
        let matches = Plan::augment_args(Command::new("live")).try_get_matches_from(words).unwrap();
        assert_eq!(Plan::from_arg_matches(&matches).unwrap().command_line(), line);
    }
}
