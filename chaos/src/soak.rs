//! `rakit-chaos soak`: repeats all scenarios until stopped or out of time.
//!
//! Invariant: each run has its own process and seed. If a run violates a guarantee, the soak ends and prints the
//! command that repeats that run. Totals are sums over runs, never means of means.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::process::{Command, Stdio};
use std::time::Instant;

use chaos_live::report::percent_available;
use chaos_live::scenario::{Scenario, three_or_five};
use chaos_live::{CommonArguments, percentile, print};
use clap::ValueEnum as _;
use serde_json::Value;

use crate::{BROKEN, HARNESS, SKIPPED, TOO_LITTLE};

/// The arguments of `soak`.
#[derive(clap::Args, Clone, Debug)]
pub struct Plan {
    /// Do not start another run after this number of minutes. Default: run until stopped
    #[arg(long, value_name = "N")]
    pub minutes: Option<u64>,
    /// Stop after this number of runs. The runs cycle through all combinations of scenario and cluster size
    #[arg(long, value_name = "N")]
    pub runs: Option<u64>,
    /// Seconds of faults in each run
    #[arg(long, value_name = "N", default_value_t = 120, value_parser = clap::value_parser!(u64).range(5..))]
    pub seconds: u64,
    /// Seed of the first run
    #[arg(long, value_name = "N", default_value_t = 1)]
    pub seed: u64,
    /// Only this scenario; may be repeated
    #[arg(long, value_enum)]
    pub scenario: Vec<Scenario>,
    /// Use only this cluster size; may be repeated
    #[arg(long, value_name = "N", value_parser = three_or_five)]
    pub nodes: Vec<usize>,
    /// Number of seeds to simulate after each live run
    #[arg(long, value_name = "N", default_value_t = 20)]
    pub simulated: u64,
    /// Write each run's report below this directory
    #[arg(long, value_name = "DIR")]
    pub report: Option<PathBuf>,
    /// Binary of another release, for upgrades and mixed-release runs
    #[arg(long, value_name = "FILE")]
    pub other: Option<PathBuf>,
    /// Do not fail if a gap between acknowledged writes exceeds its limit; only report it
    #[arg(long)]
    pub no_latency_limits: bool,
    #[command(flatten)]
    pub common: CommonArguments,
}

#[derive(Clone, Debug, Default)]
struct Total {
    runs: u64,
    by_code: BTreeMap<u8, u64>,
    took_us: u64,
    missing_us: u64,
    operations: u64,
    unknown: u64,
    /// The longest write gap of each fault injection, in milliseconds, grouped by kind of fault.
    waits: BTreeMap<String, Vec<u64>>,
    /// For each guarantee under test: the number of runs in which it held, was violated, and was undecided.
    verdicts: BTreeMap<String, [u64; 3]>,
}

fn number(value: &Value, key: &str) -> u64 {
    value.get(key).and_then(Value::as_u64).unwrap_or_default()
}

fn list<'v>(value: &'v Value, key: &str) -> impl Iterator<Item = &'v Value> {
    value.get(key).and_then(Value::as_array).into_iter().flatten()
}

impl Total {
    /// Adds a live run's exit code and summary.
    fn add(&mut self, code: u8, summary: &Value) {
        self.runs += 1;
        *self.by_code.entry(code).or_default() += 1;
        self.took_us += number(summary, "took_us");
        self.missing_us += number(summary, "missing_us");
        self.operations += number(summary, "operations");
        self.unknown += number(summary, "unknown");
        for waits in list(summary, "waits") {
            let fault = waits.get("fault").and_then(Value::as_str).unwrap_or_default();
            let all = self.waits.entry(fault.to_owned()).or_default();
            all.extend(list(waits, "longest_ms").filter_map(Value::as_u64));
        }
        for verdict in list(summary, "verdicts") {
            let promise = verdict.get("promise").and_then(Value::as_str).unwrap_or_default();
            let [kept, broken, open] = self.verdicts.entry(promise.to_owned()).or_default();
            let counted = match verdict.get("kept").and_then(Value::as_bool) {
                Some(true) => kept,
                Some(false) => broken,
                None => open,
            };
            *counted += 1;
        }
    }

    /// The share of time in which writes were answered, in percent with three decimals. Gaps up to 100 ms are ignored.
    fn availability_percent(&self) -> String {
        percent_available(self.took_us, self.missing_us)
    }

    /// Formats the totals for a terminal.
    fn to_text(&self) -> String {
        let codes: Vec<String> =
            self.by_code.iter().map(|(code, runs)| format!("{runs} with code {code}")).collect();
        let minutes = self.took_us / 60_000_000;
        let mut lines = vec![format!(
            "{} runs ({}), {minutes} min of load, {} operations, {} with an unknown outcome; writes answered {} % of the time",
            self.runs,
            codes.join(", "),
            self.operations,
            self.unknown,
            self.availability_percent()
        )];
        for (fault, waits) in &self.waits {
            let (times, [median, high, worst]) =
                (waits.len(), [50, 99, 100].map(|percent| percentile(waits, percent)));
            lines.push(format!(
                "  {fault:48} {times:5}x  wait median {median} ms, 99 % {high}, worst {worst}"
            ));
        }
        for (promise, [kept, broken, open]) in &self.verdicts {
            lines.push(format!("  {promise}: kept in {kept} runs, broken in {broken}, open in {open}"));
        }
        lines.join("\n")
    }
}

/// Repeats runs until the time limit, the run limit or the first violation. After each run, prints its result and the
/// statistics so far. Returns the exit code.
pub fn run(plan: &Plan) -> u8 {
    let (mut total, began) = (Total::default(), Instant::now());
    let scenarios =
        if plan.scenario.is_empty() { Scenario::value_variants() } else { plan.scenario.as_slice() };
    let sizes = if plan.nodes.is_empty() { [3, 5].as_slice() } else { plan.nodes.as_slice() };
    let turns = sizes.iter().flat_map(|nodes| scenarios.iter().map(move |scenario| (nodes, scenario)));
    let turns: Vec<_> = turns.collect();
    let mut worst = 0;
    for (seed, (nodes, scenario)) in (plan.seed..).zip(turns.iter().cycle()) {
        let late = plan.minutes.is_some_and(|minutes| began.elapsed().as_secs() / 60 >= minutes);
        if late || plan.runs.is_some_and(|runs| total.runs >= runs) {
            break;
        }
        let (code, summary) = live(plan, seed, **nodes, **scenario).unwrap_or_else(|error| {
            print(&format!("no run: {error}"));
            (HARNESS, Value::Null)
        });
        total.add(code, &summary);
        let what = format!("{} with {nodes} nodes, seed {seed}", scenario.name());
        let word = if code == 0 || code == SKIPPED { "kept" } else { "NOT KEPT" };
        print(&format!("{what}: {word}, code {code}\n{}", total.to_text()));
        let simulated = sim(plan, seed).unwrap_or_else(|error| {
            print(&format!("no simulation: {error}"));
            HARNESS
        });
        worst = most_severe(worst, most_severe(code, simulated));
        if worst == BROKEN {
            let repeat = summary.get("repeat").and_then(Value::as_str).unwrap_or_default();
            print(&format!("repeat: {repeat}"));
            break;
        }
    }
    print(&total.to_text());
    worst
}

/// Returns the more severe of two exit codes. The order, most severe first: `BROKEN`, `HARNESS`, `TOO_LITTLE`,
/// `SKIPPED`, success (0).
fn most_severe(one: u8, other: u8) -> u8 {
    let severity = |code: u8| match code {
        0 => 0,
        SKIPPED => 1,
        TOO_LITTLE => 2,
        BROKEN => 4,
        _ => 3,
    };
    if severity(one) >= severity(other) { one } else { other }
}

/// Runs this program as a child process.
fn again(arguments: impl IntoIterator<Item = String>) -> Result<(u8, Vec<u8>), String> {
    let program = std::env::current_exe().map_err(|error| error.to_string())?;
    let mut command = Command::new(program);
    command.args(arguments).stdin(Stdio::null()).stderr(Stdio::inherit());
    let output = command.output().map_err(|error| error.to_string())?;
    Ok((output.status.code().and_then(|code| u8::try_from(code).ok()).unwrap_or(HARNESS), output.stdout))
}

fn live(plan: &Plan, seed: u64, nodes: usize, scenario: Scenario) -> Result<(u8, Value), String> {
    let args = ["live", &scenario.name(), "--json", "--nodes", &nodes.to_string()].map(str::to_owned);
    let length = ["--seconds".to_owned(), plan.seconds.to_string(), "--seed".to_owned(), seed.to_string()];
    let mut arguments: Vec<String> = args.into_iter().chain(length).collect();
    arguments.extend(plan.common.to_args());
    arguments.extend(plan.other.iter().flat_map(|other| ["--other".to_owned(), other.display().to_string()]));
    arguments.extend(plan.no_latency_limits.then(|| "--no-latency-limits".to_owned()));
    if let Some(report) = &plan.report {
        let directory = report.join(format!("{}-{nodes}-{seed}", scenario.name()));
        arguments.extend(["--report".to_owned(), directory.display().to_string()]);
    }
    let (code, stdout) = again(arguments)?;
    let summary = serde_json::from_slice(&stdout);
    summary.map(|summary| (code, summary)).map_err(|error| format!("exit code {code}, {error}"))
}

fn sim(plan: &Plan, seed: u64) -> Result<u8, String> {
    if plan.simulated == 0 {
        return Ok(0);
    }
    let first = seed.saturating_mul(plan.simulated);
    let args = ["sim", "--seed", &first.to_string(), "--sweep", &plan.simulated.to_string()];
    let (code, stdout) = again(args.map(str::to_owned))?;
    print(&String::from_utf8_lossy(&stdout));
    Ok(code)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn totals_are_sums_over_runs() {
        let summary = |longest: [u64; 2], kept: Value| {
            json!({
                "took_us": 1_000_000, "missing_us": 5_000, "operations": 10, "unknown": 1,
                "waits": [{"fault": "kill", "longest_ms": longest}],
                "verdicts": [{"promise": "P1", "kept": kept}],
            })
        };
        let mut total = Total::default();
        total.add(0, &summary([300, 400], json!(true)));
        total.add(1, &summary([100, 900], json!(false)));
        total.add(2, &summary([200, 200], Value::Null));
        assert_eq!(total.availability_percent(), "99.500");
        let text = total.to_text();
        assert!(text.contains("3 runs (1 with code 0, 1 with code 1, 1 with code 2)"), "{text}");
        assert!(text.contains("6x  wait median 200 ms, 99 % 900, worst 900"), "{text}");
        assert!(text.contains("P1: kept in 1 runs, broken in 1, open in 1"), "{text}");
    }

    #[test]
    fn most_severe_exit_code_wins() {
        assert_eq!(
            [(0, 4), (4, 2), (2, 3), (3, 1), (1, 0)].map(|(one, other)| most_severe(one, other)),
            [4, 2, 3, 1, 1]
        );
    }
}
