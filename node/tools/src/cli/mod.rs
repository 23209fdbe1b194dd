//! The command line: one file per subcommand, dispatched here.
//!
//! Invariant: a subcommand returns `Ok` or one [`Failure`]. Only this module turns that into lines on standard error
//! and an exit code.

pub mod accounts;
mod aliases;
pub mod amend;
pub mod attachments;
pub mod backup;
pub mod bench;
pub mod ca;
pub mod cluster;
pub mod config;
pub mod debug;
pub mod export;
pub mod fsck;
pub mod health;
mod help;
pub mod import;
pub mod init;
pub mod join;
pub mod level;
pub mod log;
pub mod manual;
pub mod node;
mod profile;
pub mod publish;
pub mod recover;
pub mod restore;
pub mod rollout;
pub mod serve;
pub mod sms;
pub mod state_hash;
pub mod status;
pub mod verify;
pub mod witness;
pub mod witnesses;

use std::ffi::OsString;
use std::process::ExitCode;

use clap::{CommandFactory, FromArgMatches, Parser, Subcommand};
use node_client::output::Output;
use node_publish::SiteFiles;
use node_setup::failure::{Exit, Failure};

/// Election tallies, replicated: a node, its tools and a demo
#[derive(Debug, Parser)]
#[command(name = "rakit", version, propagate_version = true, disable_help_subcommand = true)]
struct Cli {
    /// Print the result as JSON on standard output
    #[arg(long, global = true)]
    json: bool,
    #[command(subcommand)]
    verb: Verb,
}

/// The parts of the server that the command needs. They are passed in, so this crate compiles without the server.
#[derive(Clone, Copy, Debug)]
pub struct Program {
    /// Runs a node.
    pub serve: fn(&serve::Arguments) -> Result<(), Failure>,
    /// For `rakit publish`.
    pub site: SiteFiles,
    /// Draws a filled form, for the photos of the demo.
    pub specimen: node_demo::Specimen,
}

#[derive(Debug, Subcommand)]
enum Verb {
    /// Run a node until it receives a stop signal
    Serve(serve::Arguments),
    /// Create a new cluster's first nodes and its first administrator
    Init(init::Arguments),
    /// Create the data of a new node for a running cluster
    Join(join::Arguments),
    /// List, invite, promote and remove nodes; transfer leadership
    Node(node::Arguments),
    /// Check whether the cluster can lose a node
    Cluster(cluster::Arguments),
    /// Show or raise the feature level
    Level(level::Arguments),
    /// Change all nodes one by one: release, settings or certificates
    Rollout(rollout::Arguments),
    /// Show the nodes, the leader and each node's progress
    Status(status::Arguments),
    /// Say whether each node is healthy, and what to do if not
    Health(node_client::operator::Operator),
    /// Show or change the log level and format of running nodes
    Log(log::Arguments),
    /// Compare the states of all nodes at one index
    StateHash(state_hash::Arguments),
    /// Check the data of a stopped node without changing it
    Fsck(fsck::Arguments),
    /// Load regions, contests, accounts and tallies
    Import(import::Arguments),
    /// Retire, restore or replace a contest
    Contests(amend::contests::Arguments),
    /// Withdraw, restore or move a station
    Stations(amend::places::StationsArguments),
    /// Merge regions, or give one another code
    Regions(amend::places::RegionsArguments),
    /// Rehearse with the real master data, without a trace in the count
    Rehearsal(amend::rehearsal::Arguments),
    /// Download a region's results as CSV, workbook, PDF, JSON or NIST CDF
    Export(export::Arguments),
    /// List, add, change and reset accounts, and see who is signed in
    Accounts(accounts::Arguments),
    /// Write the public site as files, for any web server or CDN
    Publish(publish::Arguments),
    /// Check a receipt's proof, or recount all results
    Verify(verify::Arguments),
    /// Be an outside witness: check the log and the totals, and cosign them
    Witness(witness::Arguments),
    /// List, register and remove outside witnesses
    Witnesses(witnesses::Arguments),
    /// Pass officers' SMS to the cluster, and answer them
    Sms(sms::Arguments),
    /// Maintain photos and scans of forms
    Attachments(attachments::Arguments),
    /// Take a backup of a running cluster; list, verify or prune backups
    Backup(backup::Arguments),
    /// Create the data of a new cluster from a backup
    Restore(restore::Arguments),
    /// Recover after the loss of a majority
    Recover(recover::Arguments),
    /// Create a certificate authority and certificates
    Ca(ca::Arguments),
    /// Check or show settings
    Config(config::Arguments),
    /// Measure a disk, or a running cluster without touching its count
    Bench(bench::Arguments),
    /// Collect diagnostics
    Debug(debug::Arguments),
    /// Write completions for a shell to standard output
    Completions(manual::CompletionsArguments),
    /// Write manual pages
    Man(manual::ManArguments),
    /// Start a cluster on this machine and play the count of 2024 into it
    Demo(node_demo::Arguments),
}

/// Runs the command with the arguments of the process.
pub fn run(arguments: impl IntoIterator<Item = OsString>, program: Program) -> ExitCode {
    let command = help::localised(Cli::command());
    let parsed = command
        .try_get_matches_from(aliases::expand(arguments))
        .and_then(|matches| Cli::from_arg_matches(&matches));
    let cli = match parsed {
        Ok(cli) => cli,
        Err(error) => {
            // Help and version go to standard output and are no failure.
            let failed = error.use_stderr();
            let printed = error.print().is_ok();
            return exit_code(if failed || !printed { Some(Exit::Usage) } else { None });
        }
    };
    // `serve` and `config` report misspelt variables in their own format.
    if !matches!(cli.verb, Verb::Serve(_) | Verb::Config(_)) {
        for line in node_setup::settings::misspelt_variables() {
            node_setup::messages::print_error(&line);
        }
    }
    let output = Output::new(cli.json);
    let result = match cli.verb {
        Verb::Demo(arguments) => node_demo::run(&arguments, program.specimen),
        Verb::Serve(arguments) => (program.serve)(&arguments),
        Verb::Init(arguments) => init::run(&arguments, &output),
        Verb::Join(arguments) => join::run(&arguments, &output),
        Verb::Node(arguments) => node::run(&arguments, &output),
        Verb::Cluster(arguments) => cluster::run(&arguments, &output),
        Verb::Level(arguments) => level::run(&arguments, &output),
        Verb::Rollout(arguments) => rollout::run(&arguments, &output),
        Verb::Status(arguments) => status::run(&arguments, &output),
        Verb::Health(operator) => health::run(&operator, &output),
        Verb::Log(arguments) => log::run(&arguments, &output),
        Verb::StateHash(arguments) => state_hash::run(&arguments, &output),
        Verb::Fsck(arguments) => fsck::run(&arguments, &output),
        Verb::Import(arguments) => import::run(&arguments, &output),
        Verb::Contests(arguments) => amend::contests::run(&arguments, &output),
        Verb::Stations(arguments) => amend::places::stations(&arguments, &output),
        Verb::Regions(arguments) => amend::places::regions(&arguments, &output),
        Verb::Rehearsal(arguments) => amend::rehearsal::run(&arguments, &output),
        Verb::Export(arguments) => export::run(&arguments, &output),
        Verb::Accounts(arguments) => accounts::run(&arguments, &output),
        Verb::Publish(arguments) => publish::run(&arguments, program.site, &output),
        Verb::Verify(arguments) => verify::run(&arguments, &output),
        Verb::Witness(arguments) => witness::run(&arguments, &output),
        Verb::Witnesses(arguments) => witnesses::run(&arguments, &output),
        Verb::Sms(arguments) => sms::run(&arguments, &output),
        Verb::Attachments(arguments) => attachments::run(&arguments, &output),
        Verb::Backup(arguments) => backup::run(&arguments, &output),
        Verb::Restore(arguments) => restore::run(&arguments, &output),
        Verb::Recover(arguments) => recover::run(&arguments, &output),
        Verb::Ca(arguments) => ca::run(&arguments, &output),
        Verb::Bench(arguments) => bench::run(&arguments, &output),
        Verb::Debug(arguments) => debug::run(&arguments, &output),
        Verb::Completions(arguments) => manual::completions(&arguments, help::localised(Cli::command())),
        Verb::Man(arguments) => manual::man(&arguments, help::localised(Cli::command()), &output),
        Verb::Config(arguments) => config::run(&arguments, &output),
    };
    let code = finish(result);
    node_setup::stderr::drain();
    code
}

/// Prints a failure as one line and returns the exit code.
fn finish(result: Result<(), Failure>) -> ExitCode {
    match result {
        Ok(()) => exit_code(None),
        Err(failure) => {
            node_setup::messages::print_error(&failure.to_string());
            exit_code(Some(failure.exit))
        }
    }
}

fn exit_code(exit: Option<Exit>) -> ExitCode {
    exit.map_or(ExitCode::SUCCESS, |exit| ExitCode::from(exit.code()))
}
