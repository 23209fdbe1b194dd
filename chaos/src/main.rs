//! `rakit-chaos`: parses the command line and prints results. Everything else is in libraries.

use std::process::ExitCode;

use chaos::{BROKEN, HARNESS, SKIPPED, TOO_LITTLE, soak};
use chaos_live::{
    RunError, backup, bad_entry, crash, distance, drill, flood, gaps, log, members, on_one_thread, print,
    say, scenario, sms, snapshot,
};
use clap::{Parser, Subcommand};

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
    Soak(soak::Plan),
    /// Measure how long writes stall after a leadership transfer or a leader kill.
    Gaps(gaps::Plan),
    /// Flood each listener with anonymous clients; submitting a form may take at most three times as long as without
    /// the flood.
    Flood(flood::Plan),
}

fn main() -> ExitCode {
    let result = match Arguments::parse().verb {
        Verb::Doctor { json } => doctor(json),
        Verb::List { json } => list(json),
        Verb::Crash(plan) => on_one_thread(crash::run(&plan)),
        Verb::Snapshot(plan) => on_one_thread(snapshot::run(&plan)),
        Verb::Backup(plan) => on_one_thread(backup::run(&plan)),
        Verb::BadEntry(plan) => on_one_thread(bad_entry::run(&plan)),
        Verb::Drill(plan) => on_one_thread(drill::run(&plan)),
        Verb::Distance(plan) => on_one_thread(distance::run(&plan)),
        Verb::Log(plan) => on_one_thread(log::run(&plan)),
        Verb::Sms(plan) => on_one_thread(sms::run(&plan)),
        Verb::Members(plan) => on_one_thread(members::run(&plan)),
        Verb::Live(plan) => on_one_thread(scenario::run(&plan)),
        Verb::Flood(plan) => on_one_thread(flood::run(&plan)),
        Verb::Gaps(plan) => on_one_thread(gaps::run(&plan)),
        Verb::Sim(arguments) => return chaos_sim::command::execute(&arguments, &mut print, &mut say).into(),
        Verb::Soak(plan) => return soak::run(&plan).into(),
    };
    let Err(error) = result else { return ExitCode::SUCCESS };
    say(&error.to_string());
    ExitCode::from(match error {
        RunError::Violation(_) => BROKEN,
        RunError::TooLittle(_) => TOO_LITTLE,
        RunError::Harness(_) => HARNESS,
        RunError::Skipped(_) => SKIPPED,
    })
}

fn list(json: bool) -> Result<(), RunError> {
    let catalogue = chaos::catalogue::Catalogue::collect();
    let text = if json { serde_json::to_string_pretty(&catalogue) } else { Ok(catalogue.to_text()) };
    text.map(|text| print(&text)).map_err(|error| RunError::Harness(error.to_string()))
}

fn doctor(json: bool) -> Result<(), RunError> {
    let report = chaos_live::doctor::examine().map_err(|error| RunError::Harness(error.to_string()))?;
    print(if json { report.to_json() } else { report.to_table() }.trim_end());
    Ok(())
}
