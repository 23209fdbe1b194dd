//! `rakit-chaos`: parses the command line and prints results. Everything else is in the library.
//!
//! Exit codes: 0 all promises kept; 1 a promise was broken; 2 usage error, or too little happened to prove anything; 3
//! the harness failed; 4 promises kept, but this machine could not run some faults or the comparison.

mod output;
mod verbs;

use std::io::Write as _;
use std::process::ExitCode;

use clap::{Parser, Subcommand};

use output::{print, print_stderr};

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
    Crash(verbs::crash::Arguments),
    /// Add and remove nodes under load; no request may fail, and invalid changes must be refused.
    Members(verbs::members::Arguments),
    /// Send a large snapshot to an empty node under load and interrupt it; the transfer must resume.
    Snapshot(verbs::snapshot::Arguments),
    /// Back up and restore under load, then destroy a majority; the loss must be as announced.
    Backup(verbs::backup::Arguments),
    /// Use every feature, and follow each runbook under load; all users must be able to go on.
    Drill(verbs::drill::Arguments),
    /// Inject bugs into the transparency log; witnesses and `rakit verify` must notice each.
    Log(verbs::log::Arguments),
    /// Send forms through a faulty SMS network and kill the gateways; each form must count once.
    Sms(verbs::sms::Arguments),
    /// Simulate a whole cluster in one thread and virtual time, with faults drawn from a seed.
    Sim(chaos::sim::command::Arguments),
    /// Run a fault scenario on real processes under mixed load, and check all promises.
    Live(verbs::live::Arguments),
    /// List scenarios, faults, checkers and injected bugs.
    List {
        /// Print JSON
        #[arg(long)]
        json: bool,
    },
    /// Repeat all live scenarios and simulated seeds until stopped.
    Soak(verbs::soak::Arguments),
    /// Measure how long writes stall after a leadership transfer or a leader kill.
    Gaps(verbs::gaps::Arguments),
    /// Flood each listener without an account; forms may take at most three times as long.
    Flood(verbs::flood::Arguments),
}

fn main() -> ExitCode {
    match Arguments::parse().verb {
        Verb::Doctor { json } => doctor(json),
        Verb::Crash(arguments) => verbs::crash::run(&arguments),
        Verb::Snapshot(arguments) => verbs::snapshot::run(&arguments),
        Verb::Backup(arguments) => verbs::backup::run(&arguments),
        Verb::Drill(arguments) => verbs::drill::run(&arguments),
        Verb::Log(arguments) => verbs::log::run(&arguments),
        Verb::Sms(arguments) => verbs::sms::run(&arguments),
        Verb::Members(arguments) => verbs::members::run(&arguments),
        Verb::Sim(arguments) => ExitCode::from(chaos::sim::command::execute(&arguments, &mut print)),
        Verb::Live(arguments) => verbs::live::run(&arguments),
        Verb::List { json } => list(json),
        Verb::Soak(arguments) => verbs::soak::run(&arguments),
        Verb::Flood(arguments) => verbs::flood::run(&arguments),
        Verb::Gaps(arguments) => verbs::gaps::run(&arguments),
    }
}

fn list(json: bool) -> ExitCode {
    let catalogue = chaos::catalogue::Catalogue::new();
    let text = if json { serde_json::to_string_pretty(&catalogue) } else { Ok(catalogue.to_text()) };
    match text {
        Ok(text) => {
            print(&text);
            ExitCode::SUCCESS
        }
        Err(error) => {
            print_stderr(&format!("rakit-chaos: {error}"));
            ExitCode::FAILURE
        }
    }
}

fn doctor(json: bool) -> ExitCode {
    let printed = chaos::doctor::examine().and_then(|report| {
        let text = if json { report.to_json() } else { report.to_table() };
        std::io::stdout().lock().write_all(text.as_bytes())
    });
    match printed {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            print_stderr(&format!("rakit-chaos: {error}"));
            ExitCode::FAILURE
        }
    }
}
