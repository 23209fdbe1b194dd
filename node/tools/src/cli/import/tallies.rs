//! `rakit import tallies`.

use std::path::PathBuf;

use api_contract::dto::master::Defined;
use api_contract::dto::status::Status;
use clap::{Args, ValueEnum};
use node_client::client::Client;
use node_client::output::{Output, progress};
use node_client::table_file::TableFile;
use node_import::feed::{Feed, Layout, Numbering};
use node_import::mapping::Mapping;
use node_import::plan::Plan;
use node_import::tallies::{Import, Survey, survey};
use node_import::{abroad, contests, register};
use node_setup::failure::Failure;
use node_setup::text;
use serde_json::json;
use tokio::time::Instant;

use super::report::Report;
use super::source::TableSource;

#[derive(Debug, Args)]
pub(in crate::cli) struct Arguments {
    #[command(flatten)]
    table: TableSource,
    /// The contest
    /// | Kontes
    #[arg(long, value_name = "ID")]
    contest: String,
    /// Confirm and resend the forms that need confirmation
    /// | Mengonfirmasi dan mengirim ulang formulir yang perlu konfirmasi
    #[arg(long)]
    confirm: bool,
    /// Correct the stored forms that differ from the file
    /// | Mengoreksi formulir tersimpan yang berbeda dari berkas
    #[arg(long)]
    corrections: bool,
    /// The reason for these corrections; the public can read it
    /// | Alasan koreksi ini; terbaca oleh publik
    #[arg(long, value_name = "TEXT", requires = "corrections", default_value = "koreksi dari impor", value_parser = parse_reason)]
    reason: String,
    /// Names of the file's columns (TOML)
    /// | Nama kolom dalam berkas itu (TOML)
    #[arg(long, value_name = "FILE")]
    columns: Option<PathBuf>,
    /// What N in a column `suara_pN` means, where the two differ: number (on the ballot) or position (in the contest)
    /// | Arti N di kolom `suara_pN`, bila keduanya berbeda: number (nomor urut) atau position (posisi dalam pemilihan)
    #[arg(long, value_name = "WHICH")]
    vote_columns: Option<Numbering>,
    /// Load an export although it is of another contest or of a rehearsal: other-contest, rehearsal
    /// | Memuat ekspor meskipun dari pemilihan lain atau dari latihan: other-contest, rehearsal
    #[arg(long, value_name = "WHICH", value_delimiter = ',')]
    allow: Vec<Origin>,
    /// Add stations that are not registered: abroad
    /// | Menambahkan TPS yang belum terdaftar: abroad (luar negeri)
    #[arg(long, value_name = "WHICH")]
    add_stations: Option<ExtraStations>,
    /// Register of stations abroad (CSV), for their names and kinds
    /// | Daftar TPS luar negeri (CSV) untuk nama dan jenisnya
    #[arg(long, value_name = "FILE", requires = "add_stations")]
    register: Option<PathBuf>,
    /// Number of concurrent batches
    /// | Batch yang dikirim sekaligus
    #[arg(long, value_name = "N", default_value_t = 4, value_parser = parse_in_flight)]
    in_flight: usize,
}

#[derive(Clone, Copy, Debug, Eq, PartialEq, ValueEnum)]
enum ExtraStations {
    Abroad,
}

#[derive(Clone, Copy, Debug, Eq, PartialEq, ValueEnum)]
enum Origin {
    OtherContest,
    Rehearsal,
}

fn parse_in_flight(text: &str) -> Result<usize, String> {
    text.parse().ok().filter(|number| (1..=64).contains(number)).ok_or_else(|| "1..64".to_owned())
}

pub(in crate::cli) fn parse_reason(text: &str) -> Result<String, String> {
    let fits = !text.trim().is_empty() && text.len() <= tally::command::REASON_BYTES_MAX;
    fits.then(|| text.to_owned())
        .ok_or_else(|| text!("harus 1 sampai 2.000 bita", "must be 1 to 2,000 bytes"))
}

pub(super) async fn run(arguments: &Arguments, output: &Output) -> Result<(), Failure> {
    let Arguments { table, .. } = arguments;
    let mut plan = Plan {
        contest: arguments.contest.clone(),
        confirm: arguments.confirm,
        correction_reason: arguments.corrections.then(|| arguments.reason.clone()),
        rehearsal: false,
        dry_run: table.source.dry_run,
        in_flight: arguments.in_flight,
        patience: table.source.patience(),
    };
    let client = table.source.connection.officer(plan.patience)?;
    let contest = contests::stored(&client, &plan.contest).await?;
    let layout = match &arguments.columns {
        Some(path) => Layout::mapped(&contest, &Mapping::read(path)?, arguments.vote_columns)?,
        None => Layout::numbered(&contest, arguments.vote_columns)?,
    };
    let begun = Instant::now();
    let (file, mut rejects) = table.open(&layout.shape, output)?;
    check_contest(arguments, &file.name, file.fact("contest"))?;
    let feed = Feed::open(&file, &layout)?;
    // Read the whole table first, even with `--partial`: a fatal error must stop the import before anything is stored.
    let bar = progress(None);
    let survey = survey(feed, &plan.contest, (!table.partial).then_some(&mut rejects), &bar)?;
    bar.finish_and_clear();
    if rejects.count() > 0 {
        return Report::blocked(&rejects).conclude(&file.name, rejects, Ok(()), output);
    }
    check_contest(arguments, &file.name, survey.other_contest.as_deref())?;
    if survey.forms == 0 {
        output.warn(&text!("berkas ini tidak punya baris data", "this file has no rows of data"));
    }
    let is_of_rehearsal = survey.rehearsal || file.fact("as_of.rehearsal") == Some("true");
    plan.rehearsal = is_of_rehearsal && !arguments.allow.contains(&Origin::Rehearsal);
    if plan.rehearsal {
        check_rehearsal(&client, &file.name).await?;
    }
    let added = match arguments.add_stations {
        Some(ExtraStations::Abroad) => Some(add_stations(arguments, &client, &survey).await?),
        None => None,
    };
    let bar = progress(Some(survey.forms));
    let mut import = Import::new(&mut rejects, &bar);
    let result = import.run(&client, &plan, &contest, &file, &layout).await;
    bar.finish_and_clear();
    import.summary.seconds = begun.elapsed().as_secs_f64();
    let mut report = Report::of(&import.summary, import.changes, plan.dry_run);
    if let (Some(added), Some(object)) = (added, report.summary.as_object_mut()) {
        object.insert("added".to_owned(), json!(added));
    }
    report.conclude(&file.name, rejects, result, output)
}

/// Refuses a file that was exported from another contest. The columns alone cannot reveal this, because contests may
/// share option ids. `own` is the contest id recorded in the file.
fn check_contest(arguments: &Arguments, name: &str, own: Option<&str>) -> Result<(), Failure> {
    let wanted = &arguments.contest;
    match own {
        Some(own) if own != wanted && !arguments.allow.contains(&Origin::OtherContest) => {
            Err(Failure::usage(text!(
                "{name}: ini ekspor pemilihan {own:?}, bukan {wanted}; perbaiki --contest, atau pakai --allow other-contest",
                "{name}: this is an export of the contest {own:?}, not of {wanted}; correct --contest, or use --allow other-contest"
            )))
        }
        _ => Ok(()),
    }
}

async fn check_rehearsal(client: &Client, name: &str) -> Result<(), Failure> {
    if client.get::<Status>("/api/v1/status?consistency=linearizable").await?.value.rehearsal.is_some() {
        return Ok(());
    }
    Err(Failure::usage(text!(
        "{name}: ini ekspor latihan, dan klaster tidak sedang berlatih. Tidak ada yang disimpan; --allow rehearsal menghitungnya sebagai hasil sebenarnya",
        "{name}: this is an export of a rehearsal, and the cluster is not in one. Nothing was stored; --allow rehearsal counts it as real results"
    )))
}

async fn add_stations(arguments: &Arguments, client: &Client, survey: &Survey) -> Result<Defined, Failure> {
    let names = match &arguments.register {
        Some(path) => abroad::Names::read(&TableFile::open(path)?)?,
        None => abroad::Names::default(),
    };
    let bar = indicatif::ProgressBar::hidden();
    let comparison = register::compare(client, names.register(&survey.abroad), &bar).await?;
    if arguments.table.source.dry_run {
        return Ok(comparison.counts);
    }
    let mut defined = Defined::default();
    register::send(client, comparison, &mut defined, &bar).await?;
    Ok(defined)
}
