//! `rakit-chaos sim`: runs one seed or a sweep, shrinks a failing plan, or tests the injected bugs.
//!
//! Invariant: each seed of a sweep runs in its own process. Every failure prints the command that repeats it.

use std::fmt::Write as _;
use std::time::Duration;

use clap::{Args, ValueEnum as _};

use super::bugs::InjectedBug;
use super::moment::reached_ms;
use super::nemesis::Plan;
use super::report::{self, BROKEN, KEPT, USAGE};
use super::run::{Summary, run};
use super::sweep::{Child, Sweep, shrink};
use super::violations::Violations;

/// A run counts as livelocked if its virtual time stands still for this long, not counting time in the run queue.
const STUCK: Duration = Duration::from_secs(20);
/// The watchdog ignores a shorter time in the run queue. On a shared core, its own wake-up causes some.
const QUEUED_MIN: Duration = Duration::from_millis(100);
/// Number of seeds to try before an injected bug counts as undetected.
const BUG_SEEDS_MAX: u64 = 40;
/// Only a build with the cfg `tokio_unstable` can seed tokio's own random choices.
const NOT_REPEATABLE: &str = "rakit-chaos: a seed will not repeat exactly, because this program was built without \
    `--cfg tokio_unstable`. RUSTFLAGS replaces the flags of .cargo/config.toml: unset it or add that flag to it, and \
    build again.";

/// The arguments of `sim`.
#[expect(clippy::struct_excessive_bools, reason = "switches of a command line")]
#[derive(Args, Clone, Debug)]
pub struct Arguments {
    /// Random seed; the first seed of a sweep.
    #[arg(long, default_value_t = 1)]
    seed: u64,
    /// Duration of the fault phase, in virtual seconds.
    #[arg(long, default_value_t = 60)]
    seconds: u64,
    /// Number of seeds to run, each in its own process.
    #[arg(long, value_name = "SEEDS")]
    sweep: Option<u64>,
    /// Run each seed of the sweep twice; both runs must be identical.
    #[arg(long, requires = "sweep")]
    twice: bool,
    /// Put one node or a majority back to an older copy of their disks, and check what must hold even then.
    #[arg(long, conflicts_with_all = ["bug", "injected_bugs"])]
    rollback: bool,
    /// Put the nodes at three sites, 15 to 150 ms apart. Before the first fault, they must hold no election.
    #[arg(long, conflicts_with_all = ["rollback", "injected_bugs"])]
    distances: bool,
    /// Number of parallel processes.
    #[arg(long, default_value_t = 2)]
    jobs: usize,
    /// Leave out these faults of the plan, by number.
    #[arg(long, value_delimiter = ',', value_name = "NUMBERS")]
    without: Vec<usize>,
    /// Shrink a failing plan: remove faults for as long as the run still fails.
    #[arg(long)]
    shrink: bool,
    /// Inject a bug: the run must then fail.
    #[arg(long = "inject", value_name = "BUG", value_enum)]
    bug: Option<InjectedBug>,
    /// Inject each bug in turn and show which checkers detected it.
    #[arg(long)]
    injected_bugs: bool,
    /// Print JSON.
    #[arg(long)]
    json: bool,
}

/// Runs the command and returns the exit code. Results go to `print`, and warnings to `warn`.
pub fn execute(arguments: &Arguments, print: &mut dyn FnMut(&str), warn: &mut dyn FnMut(&str)) -> u8 {
    if !cfg!(tokio_unstable) {
        // A sweep warns only once, because it captures the standard error of its children.
        warn(NOT_REPEATABLE);
        if arguments.twice {
            return USAGE;
        }
    }
    let child = Child {
        seconds: arguments.seconds,
        bug: arguments.bug,
        rollback: arguments.rollback,
        distances: arguments.distances,
    };
    if arguments.injected_bugs {
        return injected_bugs(arguments, print);
    }
    if let Some(seeds) = arguments.sweep {
        let (first, jobs, twice) = (arguments.seed, arguments.jobs, arguments.twice);
        let sweep = Sweep { first, seeds, jobs, child, twice };
        let total = sweep.run(&mut |outcome| outcome.print_failure(print));
        print(&if arguments.json { total.to_json() } else { total.to_text() });
        return total.code();
    }
    let plan = Plan::of(arguments.seed, arguments.seconds);
    let plan = if arguments.rollback { plan.with_rollback() } else { plan };
    let plan = if arguments.distances { plan.with_distances() } else { plan };
    if arguments.shrink {
        let left_out = shrink(&child, &plan, arguments.without.clone(), print);
        let kept = plan.steps.iter().enumerate().filter(|(number, _)| !left_out.contains(number));
        kept.for_each(|(number, step)| print(&format!("{number:>3} {step}")));
        print(&format!("repeat: {}", child.command_line(arguments.seed, &left_out)));
        return KEPT;
    }
    one(arguments, plan, print)
}

fn one(arguments: &Arguments, mut plan: Plan, print: &mut dyn FnMut(&str)) -> u8 {
    if !arguments.json {
        let mut text = format!(
            "seed {}: {} nodes, those of the old release {:?}, ways up to {} ms, {} % lost, {} s\n",
            plan.seed, plan.nodes, plan.outdated, plan.latency_ms, plan.loss_percent, arguments.seconds
        );
        if let Some(layout) = plan.layout {
            writeln!(text, "sites: {layout}").ok();
        }
        for (number, step) in plan.steps.iter().enumerate() {
            let out = if arguments.without.contains(&number) { "(left out) " } else { "" };
            // Writing to a `String` cannot fail.
            writeln!(text, "{number:>3} {out}{step}").ok();
        }
        print(text.trim_end());
    }
    let steps = plan.steps.iter().enumerate().filter(|(number, _)| !arguments.without.contains(number));
    plan.steps = steps.map(|(_, step)| *step).collect();
    let violations = Violations::default();
    start_watchdog(violations.clone(), arguments.json);
    let summary = run(&plan, arguments.bug, &violations);
    print(&report::render(&summary, arguments.json));
    report::code(&summary)
}

/// Starts a watchdog that prints the violations so far and exits the process when virtual time stands still.
fn start_watchdog(violations: Violations, json: bool) {
    let watched = std::thread::Builder::new().name("guard".to_owned()).spawn(move || {
        let mut before = u64::MAX;
        while before != reached_ms() {
            before = reached_ms();
            let mut left = STUCK;
            // On a busy machine, a run at low priority can wait that long for a processor. Such time does not count.
            while left > QUEUED_MIN {
                let queued = time_in_run_queue();
                std::thread::park_timeout(left);
                left = time_in_run_queue().saturating_sub(queued);
            }
        }
        let harness = Some(format!("virtual time stands still at {before} ms"));
        report::stuck(&Summary { violations: violations.list(), harness, ..Summary::default() }, json);
    });
    // Ignore a failure to start the watchdog. Without it, a livelocked run continues until the caller kills it.
    drop(watched);
}

/// The time that the main thread has spent in the run queue. Zero where the kernel does not count it.
fn time_in_run_queue() -> Duration {
    let figures = std::fs::read_to_string("/proc/self/schedstat").unwrap_or_default();
    Duration::from_nanos(figures.split(' ').nth(1).and_then(|nanos| nanos.parse().ok()).unwrap_or(0))
}

/// Prints a table: injected bug, expected checker, all checkers that detected it, seed, runs needed.
fn injected_bugs(arguments: &Arguments, print: &mut dyn FnMut(&str)) -> u8 {
    let mut code = KEPT;
    print("injected bug | expected checker | detected by | seed | runs");
    print("---|---|---|---|---");
    for &bug in InjectedBug::value_variants() {
        if arguments.bug.is_some_and(|wanted| wanted != bug) {
            continue;
        }
        let child = Child { seconds: arguments.seconds, bug: Some(bug), rollback: false, distances: false };
        let first = arguments.seed;
        let noticed = child.first_detected(first, BUG_SEEDS_MAX, arguments.jobs);
        if let Some((seed, checkers)) = noticed {
            let runs = seed - first + 1;
            print(&format!("{} | {} | {checkers} | {seed} | {runs}", bug.name(), bug.checker()));
        } else {
            print(&format!("{} | {} | NOT DETECTED | - | {BUG_SEEDS_MAX}", bug.name(), bug.checker()));
            code = BROKEN;
        }
    }
    code
}
