//! `rakit import`: loads a cluster through its officers' listener.

mod accounts;
mod earlier;
mod elections;
mod register;
mod report;
mod source;
mod tallies;

use clap::{Args, Subcommand};
use node_client::operator::block_on;
use node_client::output::Output;
use node_setup::failure::Failure;

pub(super) use self::report::Report;
pub(super) use self::tallies::parse_reason;

#[derive(Debug, Args)]
pub struct Arguments {
    #[command(subcommand)]
    verb: Verb,
}

#[derive(Debug, Subcommand)]
enum Verb {
    /// Load the tree of regions and stations (CSV)
    Regions(register::Arguments),
    /// Load names and registered voters of stations (CSV)
    Stations(register::Arguments),
    /// Load contests (JSON)
    Contests(elections::ContestsArguments),
    /// Load contests from the candidate list (CSV)
    Candidates(elections::CandidatesArguments),
    /// Turn seat estimates on, from the table of constituencies (CSV)
    Seats(elections::SeatsArguments),
    /// Load the totals of an earlier election, for comparison (CSV)
    Earlier(earlier::Arguments),
    /// Load tallies by station (CSV)
    Tallies(tallies::Arguments),
    /// Load accounts (CSV: username,password,role,scope; without a password they get a one-time code)
    Accounts(accounts::Arguments),
}

pub fn run(arguments: &Arguments, output: &Output) -> Result<(), Failure> {
    block_on(async {
        match &arguments.verb {
            Verb::Regions(arguments) => register::regions(arguments, output).await,
            Verb::Stations(arguments) => register::stations(arguments, output).await,
            Verb::Contests(arguments) => elections::contests(arguments, output).await,
            Verb::Candidates(arguments) => elections::candidates(arguments, output).await,
            Verb::Seats(arguments) => elections::seats(arguments, output).await,
            Verb::Earlier(arguments) => earlier::run(arguments, output).await,
            Verb::Tallies(arguments) => Box::pin(tallies::run(arguments, output)).await,
            Verb::Accounts(arguments) => accounts::run(arguments, output).await,
        }
    })
}
