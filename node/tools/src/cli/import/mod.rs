//! `rakit import`: loads a cluster through its officers' listener.

mod accounts;
mod earlier;
mod elections;
mod register;
mod report;
mod tallies;

use std::path::PathBuf;
use std::time::Duration;

use clap::{Args, Subcommand};
use node_client::client::Client;
use node_client::connection::Connection;
use node_client::operator::block_on;
use node_client::output::Output;
use node_client::table_file::TableFile;
use node_import::rejects::Rejects;
use node_setup::failure::Failure;
use table::Shape;

pub(super) use self::report::Report;
pub(super) use self::tallies::parse_reason;

/// Arguments of `rakit import`.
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

#[derive(Debug, Args)]
struct Source {
    /// File to load; may be .gz, and a table may be .xlsx or .ods
    #[arg(value_name = "FILE")]
    file: PathBuf,
    #[command(flatten)]
    connection: Connection,
    /// Seconds without any answer before the import gives up
    #[arg(long, value_name = "S", default_value_t = 120)]
    patience: u64,
    /// Show what would change, and store nothing
    #[arg(long)]
    dry_run: bool,
}

/// A table whose rows can be refused one by one.
#[derive(Debug, Args)]
struct TableSource {
    #[command(flatten)]
    source: Source,
    /// Load the valid rows even if the file has invalid ones
    #[arg(long)]
    partial: bool,
    /// File for the refused rows; default: next to FILE, ending in .rejects.csv
    #[arg(long, value_name = "FILE")]
    rejects: Option<PathBuf>,
}

impl Source {
    fn patience(&self) -> Duration {
        Duration::from_secs(self.patience)
    }

    fn client(&self) -> Result<Client, Failure> {
        self.connection.officer_for_master_data(self.patience())
    }
}

impl TableSource {
    /// Opens the file and reports the sheets and columns that are ignored.
    fn open(&self, shape: &Shape, output: &Output) -> Result<(TableFile, Rejects), Failure> {
        let rejects = Rejects::new(&self.source.file, self.rejects.as_deref(), self.source.dry_run)?;
        let file = TableFile::open(&self.source.file)?;
        for note in file.notes(shape) {
            output.note(&note);
        }
        Ok((file, rejects))
    }
}

/// Runs the command.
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
