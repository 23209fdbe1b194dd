//! `rakit-chaos`: parses the command line and prints results. Everything else is in libraries.
//!
//! Exit codes:
//! - 0: no guarantee was violated.
//! - 1: a guarantee was violated.
//! - 2: usage error, or the run did too little to prove anything.
//! - 3: the harness failed.
//! - 4: no guarantee was violated, but this machine could not run some faults or the comparison with etcd.

mod output;
mod verbs;

use std::io::Write as _;
use std::process::ExitCode;

use chaos_live::{
    backup, bad_entry, crash, distance, drill, flood, gaps, log, members, scenario, sms, snapshot,
};
use clap::{Parser, Subcommand};

use output::{print, print_stderr};
use verbs::{code_of, play};

/// Fault injection for Rakit.
#[derive(Parser)]
#[command(name = "rakit-chaos", version)]
struct Arguments {
    #[command(subcommand)]
    verb: Verb,
}

#[derive(Subcommand)]
enum Verb {
    /// Show which faults this machine allows, by trying each on scratch resources.
    Doctor {
        /// Print JSON instead of a table.
        #[arg(long)]
        json: bool,
    },
    /// Kill nodes and cut their power under load; no acknowledged write may be lost.
    Crash(crash::Plan),
    /// Add and remove nodes under load; no request may fail, and invalid changes must be refused.
    Members(members::Plan),
    /// Send a large snapshot to an empty node under load and interrupt it; the transfer must resume.
    Snapshot(snapshot::Plan),
    /// Back up and restore under load, then destroy a majority; the data loss must match what `rakit recover`
    /// announces.
    Backup(backup::Plan),
    /// Stop all nodes at one log entry; `rakit recover` must name it, skip it and keep every form.
    BadEntry(bad_entry::Plan),
    /// Use every feature, and follow each runbook under load; all users must be able to keep working.
    Drill(drill::Plan),
    /// Put delay, jitter and loss between three nodes; they must hold no election, idle or under load.
    Distance(distance::Plan),
    /// Inject bugs into the transparency log; witnesses and `rakit verify` must notice each.
    Log(log::Plan),
    /// Send forms through a faulty SMS network and kill the gateways; each form must count once.
    Sms(sms::Plan),
    /// Simulate a whole cluster in one thread and virtual time, with faults drawn from a seed.
    Sim(chaos_sim::command::Arguments),
    /// Run a fault scenario on real processes under mixed load, and check all guarantees.
    Live(scenario::Plan),
    /// List scenarios, faults, checkers and injected bugs.
    List {
        /// Print JSON
        #[arg(long)]
        json: bool,
    },
    /// Repeat all live scenarios and simulated seeds until stopped.
    Soak(chaos::soak::Plan),
    /// Measure how long writes stall after a leadership transfer or a leader kill.
    Gaps(gaps::Plan),
    /// Flood each listener with anonymous clients; submitting a form may take at most three times as long as without
    /// the flood.
    Flood(flood::Plan),
}

fn main() -> ExitCode {
    match Arguments::parse().verb {
        Verb::Doctor { json } => doctor(json),
        Verb::Crash(plan) => verbs::crash(&plan),
        Verb::Snapshot(plan) => code_of(&play(&plan, &plan.common, snapshot::run)),
        Verb::Backup(plan) => code_of(&play(&plan, &plan.common, backup::run)),
        Verb::BadEntry(plan) => {
            code_of(&plan.common.rakit().and_then(|rakit| bad_entry::run(&plan, rakit, &mut print_stderr)))
        }
        Verb::Drill(plan) => {
            code_of(&plan.common.rakit().and_then(|rakit| drill::run(&plan, rakit, &mut print_stderr)))
        }
        Verb::Distance(plan) => {
            code_of(&plan.common.rakit().and_then(|rakit| distance::run(&plan, rakit, &mut print_stderr)))
        }
        Verb::Log(plan) => code_of(&play(&plan, &plan.common, log::run)),
        Verb::Sms(plan) => code_of(&play(&plan, &plan.common, sms::run)),
        Verb::Members(plan) => code_of(&play(&plan, &plan.common, members::run)),
        Verb::Sim(arguments) => {
            ExitCode::from(chaos_sim::command::execute(&arguments, &mut print, &mut print_stderr))
        }
        Verb::Live(plan) => verbs::live(&plan),
        Verb::List { json } => list(json),
        Verb::Soak(plan) => verbs::soak(&plan),
        Verb::Flood(plan) => {
            code_of(&plan.common.rakit().and_then(|rakit| flood::run(&plan, rakit, &mut print_stderr)))
        }
        Verb::Gaps(plan) => verbs::gaps(&plan),
    }
}

fn list(json: bool) -> ExitCode {
    let catalogue = chaos::catalogue::Catalogue::collect();
    let text = if json { serde_json::to_string_pretty(&catalogue) } else { Ok(catalogue.to_text()) };
    exit_code(text.map(|text| print(&text)))
}

fn doctor(json: bool) -> ExitCode {
    let printed = chaos_live::doctor::examine().and_then(|report| {
        let text = if json { report.to_json() } else { report.to_table() };
        std::io::stdout().lock().write_all(text.as_bytes())
    });
    exit_code(printed)
}

/// The exit code of a subcommand that only prints.
fn exit_code(printed: Result<(), impl std::fmt::Display>) -> ExitCode {
    match printed {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            print_stderr(&format!("rakit-chaos: {error}"));
            ExitCode::FAILURE
        }
    }
}
