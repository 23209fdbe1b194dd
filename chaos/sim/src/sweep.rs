//! Runs many seeds, each in its own process. If a seed fails, shrinks its plan.
//!
//! Invariant: seeds are checked independently, so the combined results do not depend on order or parallelism.

use std::collections::{BTreeMap, BTreeSet};
use std::process::{Command, Stdio};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::mpsc;

use serde_json::{Value, json};
use tally::units::millis;

use super::bugs::InjectedBug;
use super::nemesis::{Plan, kinds};
use super::report::{BROKEN, HARNESS, KEPT, TOO_LITTLE};

/// A sweep of at least this number of seeds must cover every kind of fault.
const ALL_KINDS_SEEDS: u64 = 20;

/// The options for running a seed in a child process.
#[derive(Clone, Copy, Debug)]
pub(super) struct Child {
    pub(super) seconds: u64,
    pub(super) bug: Option<InjectedBug>,
    pub(super) rollback: bool,
    pub(super) distances: bool,
}

/// The parsed output of a run.
pub(super) struct Outcome {
    seed: u64,
    code: u8,
    summary: Value,
    repeat: String,
}

impl Outcome {
    /// Prints any failure, with the command that repeats it.
    pub(super) fn print_failure(&self, print: &mut dyn FnMut(&str)) {
        if self.code == KEPT {
            return;
        }
        print(&format!("seed {}: exit code {}", self.seed, self.code));
        for (checker, what) in self.violations() {
            print(&format!("  VIOLATION: {checker}: {what}"));
        }
        for key in ["too_little", "harness"] {
            let why = self.of(key);
            if !why.is_null() && why.as_array().is_none_or(|list| !list.is_empty()) {
                print(&format!("  {key}: {why}"));
            }
        }
        print(&format!("  repeat: {}", self.repeat));
    }

    fn of(&self, key: &str) -> &Value {
        self.summary.get(key).unwrap_or(&Value::Null)
    }

    /// The violations, each as checker name and message.
    fn violations(&self) -> impl Iterator<Item = (&str, &str)> {
        let list = self.of("complaints").as_array().into_iter().flatten();
        list.filter_map(|violation| {
            Some((violation.get("judge")?.as_str()?, violation.get("what")?.as_str()?))
        })
    }

    fn counts(&self, key: &str) -> BTreeMap<String, u64> {
        let counts = self.of(key).as_object().into_iter().flatten();
        counts.filter_map(|(name, count)| Some((name.clone(), count.as_u64()?))).collect()
    }
}

impl Child {
    fn arguments(&self, seed: u64, without: &BTreeSet<usize>) -> Vec<String> {
        let mut arguments = vec!["sim".to_owned(), "--seed".to_owned(), seed.to_string()];
        arguments.extend(["--seconds".to_owned(), self.seconds.to_string()]);
        if let Some(bug) = self.bug {
            arguments.extend(["--inject".to_owned(), bug.name()]);
        }
        if self.rollback {
            arguments.push("--rollback".to_owned());
        }
        if self.distances {
            arguments.push("--distances".to_owned());
        }
        if !without.is_empty() {
            let numbers: Vec<String> = without.iter().map(usize::to_string).collect();
            arguments.extend(["--without".to_owned(), numbers.join(",")]);
        }
        arguments
    }

    /// The command line that repeats a run.
    pub(super) fn command_line(&self, seed: u64, without: &BTreeSet<usize>) -> String {
        format!("rakit-chaos {}", self.arguments(seed, without).join(" "))
    }

    /// Runs a seed in a process of its own.
    pub(super) fn run(&self, seed: u64, without: &BTreeSet<usize>) -> Outcome {
        let (code, summary) =
            self.output(seed, without).unwrap_or_else(|why| (HARNESS, json!({"harness": why})));
        Outcome { seed, code, summary, repeat: self.command_line(seed, without) }
    }

    /// Runs the seed in a child process. Returns the child's exit code and JSON summary.
    fn output(&self, seed: u64, without: &BTreeSet<usize>) -> Result<(u8, Value), String> {
        let mut command = Command::new(std::env::current_exe().map_err(|error| error.to_string())?);
        command.args(self.arguments(seed, without)).arg("--json").stdin(Stdio::null()).stderr(Stdio::piped());
        let output = command.output().map_err(|error| error.to_string())?;
        let Ok(summary) = serde_json::from_slice::<Value>(&output.stdout) else {
            let stderr = String::from_utf8_lossy(&output.stderr);
            let end = stderr.lines().rev().take(3).collect::<Vec<_>>().join(" / ");
            return Err(format!("{}: {end}", output.status));
        };
        Ok((output.status.code().and_then(|code| u8::try_from(code).ok()).unwrap_or(HARNESS), summary))
    }

    /// Runs a seed twice. Both outputs, including the trace, must be equal.
    fn run_twice(&self, seed: u64) -> Outcome {
        let (first, second) = (self.run(seed, &BTreeSet::new()), self.run(seed, &BTreeSet::new()));
        if first.summary == second.summary {
            return first;
        }
        let traces = [&first, &second].map(|outcome| outcome.of("trace").to_string());
        let harness = format!("the same seed went two ways: traces {}", traces.join(" and "));
        Outcome { code: HARNESS, summary: json!({"harness": harness}), ..first }
    }

    /// Finds the first seed whose run detects the injected bug. Returns that seed and the names of all checkers that
    /// report a violation in its run.
    pub(super) fn first_detected(self, first: u64, seeds: u64, jobs: usize) -> Option<(u64, String)> {
        let bug = self.bug?;
        let batch = jobs.max(1);
        for begin in (first..first.saturating_add(seeds)).step_by(batch) {
            let sweep = Sweep { first: begin, seeds: batch as u64, jobs, child: self, twice: false };
            let mut noticed: BTreeMap<u64, String> = BTreeMap::new();
            sweep.run(&mut |outcome| {
                let detected = outcome.violations().any(|(checker, what)| bug.is_detected_by(checker, what));
                if outcome.code == BROKEN && detected {
                    let checkers: Vec<&str> = outcome.violations().map(|(checker, _)| checker).collect();
                    noticed.insert(outcome.seed, checkers.join(", "));
                }
            });
            if let Some(found) = noticed.pop_first() {
                return Some(found);
            }
        }
        None
    }
}

/// A range of seeds to run.
#[derive(Clone, Copy, Debug)]
pub(super) struct Sweep {
    pub(super) first: u64,
    pub(super) seeds: u64,
    pub(super) jobs: usize,
    pub(super) child: Child,
    /// Whether each seed runs twice, to check that both runs are identical.
    pub(super) twice: bool,
}

#[derive(Debug, Default)]
pub(super) struct Total {
    by_code: BTreeMap<u8, u64>,
    failed: BTreeSet<u64>,
    virtual_ms: u64,
    faults: BTreeMap<String, u64>,
    numbers: BTreeMap<String, u64>,
    written_again_ms_max: u64,
    caught_up_ms_max: u64,
    kinds_missing: bool,
    took_ms: u64,
}

impl Sweep {
    fn one(&self, seed: u64) -> Outcome {
        if self.twice { self.child.run_twice(seed) } else { self.child.run(seed, &BTreeSet::new()) }
    }

    pub(super) fn run(&self, each: &mut dyn FnMut(&Outcome)) -> Total {
        let next = AtomicU64::new(self.first);
        let end = self.first.saturating_add(self.seeds);
        let (sender, outcomes) = mpsc::channel();
        let mut total = Total::default();
        let begun = std::time::Instant::now();
        std::thread::scope(|scope| {
            for _ in 0..self.jobs.max(1) {
                let sender = sender.clone();
                let numbers = std::iter::repeat_with(|| next.fetch_add(1, Ordering::Relaxed));
                let mut seeds = numbers.take_while(|seed| *seed < end);
                scope.spawn(move || seeds.try_for_each(|seed| sender.send(self.one(seed))));
            }
            for _ in 0..self.seeds {
                let Ok(outcome) = outcomes.recv() else { break };
                each(&outcome);
                total.add(&outcome);
            }
        });
        total.took_ms = millis(begun.elapsed());
        total.kinds_missing =
            !self.child.rollback && self.seeds >= ALL_KINDS_SEEDS && total.faults.len() < kinds().len();
        total
    }
}

fn sum_into(sums: &mut BTreeMap<String, u64>, more: BTreeMap<String, u64>) {
    for (name, count) in more {
        *sums.entry(name).or_default() += count;
    }
}

impl Total {
    fn add(&mut self, outcome: &Outcome) {
        *self.by_code.entry(outcome.code).or_default() += 1;
        if outcome.code == BROKEN {
            self.failed.insert(outcome.seed);
        }
        let summary = |key: &str| outcome.of(key).as_u64().unwrap_or_default();
        self.virtual_ms += summary("virtual_ms");
        self.written_again_ms_max = self.written_again_ms_max.max(summary("written_again_ms"));
        self.caught_up_ms_max = self.caught_up_ms_max.max(summary("caught_up_ms"));
        sum_into(&mut self.faults, outcome.counts("faults"));
        sum_into(&mut self.numbers, outcome.counts("numbers"));
    }

    /// The most severe exit code of any run. A violated guarantee is more severe than a harness failure.
    pub(super) fn code(&self) -> u8 {
        let had = |code: u8| self.by_code.contains_key(&code);
        if had(BROKEN) {
            BROKEN
        } else if had(HARNESS) {
            HARNESS
        } else if had(TOO_LITTLE) || self.kinds_missing {
            TOO_LITTLE
        } else {
            KEPT
        }
    }

    pub(super) fn to_json(&self) -> String {
        json!({
            "code": self.code(),
            "runs_by_code": self.by_code.iter().map(|(code, runs)| (code.to_string(), *runs)).collect::<BTreeMap<_, _>>(),
            "failed_seeds": self.failed,
            "virtual_ms": self.virtual_ms,
            "faults": self.faults,
            "numbers": self.numbers,
            "written_again_ms_max": self.written_again_ms_max,
            "caught_up_ms_max": self.caught_up_ms_max,
            "took_ms": self.took_ms,
        })
        .to_string()
    }

    pub(super) fn to_text(&self) -> String {
        let list = |counts: &BTreeMap<String, u64>| {
            counts.iter().map(|(name, count)| format!("{name} {count}")).collect::<Vec<_>>().join(", ")
        };
        let runs = self.by_code.values().sum::<u64>();
        let codes: Vec<String> =
            self.by_code.iter().map(|(code, runs)| format!("{runs} with code {code}")).collect();
        let (hours, minutes) = (self.virtual_ms / 3_600_000, self.virtual_ms / 60_000 % 60);
        let missing = if self.kinds_missing { "\nTOO LITTLE: not every kind of fault occurred" } else { "" };
        format!(
            "{runs} runs in {} s: {}; {hours} h {minutes} min of virtual time\nfaults: {}\nseen: {}\nafter the last \
             fault: written again within {} ms, caught up within {} ms{missing}",
            self.took_ms / 1_000,
            codes.join(", "),
            list(&self.faults),
            list(&self.numbers),
            self.written_again_ms_max,
            self.caught_up_ms_max,
        )
    }
}

/// Shrinks a failing run: removes faults, first in groups and then singly, as long as the run still violates a
/// guarantee. Returns the numbers of the removed faults.
pub(super) fn shrink(
    child: &Child,
    plan: &Plan,
    without: Vec<usize>,
    print: &mut dyn FnMut(&str),
) -> BTreeSet<usize> {
    let mut left_out: BTreeSet<usize> = without.into_iter().collect();
    let count = plan.steps.len();
    let mut size = count.div_ceil(2);
    while size > 0 {
        for begin in (0..count).step_by(size) {
            let attempt: BTreeSet<usize> =
                left_out.iter().copied().chain(begin..count.min(begin + size)).collect();
            if attempt.len() > left_out.len() && child.run(plan.seed, &attempt).code == BROKEN {
                left_out = attempt;
                print(&format!("{} of {count} faults left", count.saturating_sub(left_out.len())));
            }
        }
        size = if size == 1 { 0 } else { size.div_ceil(2) };
    }
    left_out
}
