//! `rakit import`: loads data into a cluster through the officer listener.

pub(super) mod accounts;
mod corrections;
mod earlier;
mod elections;
mod register;
mod report;
mod sentences;
mod source;
mod tallies;
mod undo;

use clap::Subcommand;
use node_client::operator::block_on;
use node_client::output::Output;
use node_setup::failure::Failure;
use node_setup::text;

pub(super) use self::corrections::CorrectionFlags;
pub(super) use self::report::Report;

#[derive(Debug, Subcommand)]
pub(super) enum Verb {
    /// Load the tree of regions and stations (CSV)
    /// | Memuat pohon wilayah dan TPS (CSV)
    Regions(register::Arguments),
    /// Load names and registered voters of stations (CSV)
    /// | Memuat nama dan jumlah pemilih TPS (CSV)
    Stations(register::Arguments),
    /// Load contests (JSON)
    /// | Memuat kontes (JSON)
    Contests(elections::ContestsArguments),
    /// Load contests from the candidate list (CSV)
    /// | Memuat kontes dari daftar calon (CSV)
    Candidates(elections::CandidatesArguments),
    /// Turn seat estimates on, from the table of constituencies (CSV)
    /// | Mengaktifkan perkiraan kursi, dari tabel dapil (CSV)
    Seats(elections::SeatsArguments),
    /// Load the totals of an earlier election, for comparison (CSV)
    /// | Memuat hasil pemilihan terdahulu, untuk perbandingan (CSV)
    Earlier(earlier::Arguments),
    /// Load tallies by station (CSV)
    /// | Memuat suara per TPS (CSV)
    Tallies(tallies::Arguments),
    /// Undo an import of tallies; forms that have changed since are listed and left alone
    /// | Membatalkan impor suara; formulir yang sudah berubah didaftar dan dibiarkan
    Undo(undo::Arguments),
    /// Load accounts (CSV: username,password,role,scope; without a password they get a one-time code)
    /// | Memuat akun (CSV: username,password,role,scope; tanpa kata sandi diberi kode sekali pakai)
    Accounts(accounts::Arguments),
}

pub(super) fn run(verb: &Verb, output: &Output) -> Result<(), Failure> {
    block_on(async {
        match verb {
            Verb::Regions(arguments) => register::regions(arguments, output).await,
            Verb::Stations(arguments) => register::stations(arguments, output).await,
            Verb::Contests(arguments) => elections::contests(arguments, output).await,
            Verb::Candidates(arguments) => elections::candidates(arguments, output).await,
            Verb::Seats(arguments) => elections::seats(arguments, output).await,
            Verb::Earlier(arguments) => earlier::run(arguments, output).await,
            Verb::Tallies(arguments) => Box::pin(tallies::run(arguments, output)).await,
            Verb::Undo(arguments) => undo::run(arguments, output).await,
            Verb::Accounts(arguments) => accounts::run(arguments, output).await,
        }
    })
}

pub(super) fn parse_reason(text: &str) -> Result<String, String> {
    let fits = !text.trim().is_empty() && text.len() <= tally::command::REASON_BYTES_MAX;
    fits.then(|| text.to_owned())
        .ok_or_else(|| text!("harus 1 sampai 2.000 bita", "must be 1 to 2,000 bytes"))
}
