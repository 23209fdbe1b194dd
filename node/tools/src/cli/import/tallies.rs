//! `rakit import tallies`.

use std::path::PathBuf;

use api_contract::dto::master::Defined;
use api_loading::Comparison;
use clap::{Args, ValueEnum};
use node_client::client::Client;
use node_client::output::{Output, progress};
use node_client::table_file::TableFile;
use node_import::feed::{Feed, Layout, Numbering, Origin, Survey, with_place_columns};
use node_import::mapping::Mapping;
use node_import::plan::{Plan, RepeatedCount};
use node_import::tallies::{Import, survey};
use node_import::{abroad, contests, places, register};
use node_setup::failure::Failure;
use node_setup::text;
use serde_json::json;
use tokio::time::Instant;

use super::parse_reason;
use super::report::Report;
use super::source::{TableSource, warn_of_no_rows};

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
    /// What a marked row is that differs from a stored re-vote or recount: correction (of a typing error) or new
    /// | Arti baris bertanda yang berbeda dari PSU atau hitung ulang tersimpan: correction (salah ketik) atau new (diulang lagi)
    #[arg(long, value_name = "WHICH", requires = "corrections")]
    repeated_count: Option<RepeatedCount>,
    /// Names of the file's columns (TOML)
    /// | Nama kolom dalam berkas itu (TOML)
    #[arg(long, value_name = "FILE")]
    columns: Option<PathBuf>,
    /// What N in a column `suara_pN` means, where the two differ: number (on the ballot) or position (in the contest)
    /// | Arti N di kolom `suara_pN`, bila keduanya berbeda: number (nomor urut) atau position (posisi dalam pemilihan)
    #[arg(long, value_name = "WHICH")]
    vote_columns: Option<Numbering>,
    /// Load an export although it is of another contest, a rehearsal or a demo: other-contest, rehearsal, demo
    /// | Memuat ekspor meskipun dari pemilihan lain, latihan, atau demo: other-contest, rehearsal, demo
    #[arg(long, value_name = "WHICH", value_delimiter = ',')]
    allow: Vec<Allowed>,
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
enum Allowed {
    OtherContest,
    Rehearsal,
    Demo,
}

fn parse_in_flight(text: &str) -> Result<usize, String> {
    text.parse().ok().filter(|number| (1..=64).contains(number)).ok_or_else(|| "1..64".to_owned())
}

pub(super) async fn run(arguments: &Arguments, output: &Output) -> Result<(), Failure> {
    let Arguments { table, .. } = arguments;
    let mut plan = Plan {
        contest: arguments.contest.clone(),
        confirm: arguments.confirm,
        correction_reason: arguments.corrections.then(|| arguments.reason.clone()),
        rehearsal: false,
        repeated: arguments.repeated_count,
        dry_run: table.source.dry_run,
        added: Comparison::default(),
        import: None,
        in_flight: arguments.in_flight,
        patience: table.source.patience(),
    };
    let client = table.source.connection.officer(plan.patience)?;
    let contest = contests::stored(&client, &plan.contest).await?;
    let mapping = arguments.columns.as_deref().map(Mapping::read).transpose()?.unwrap_or_default();
    let begun = Instant::now();
    let (mut rejects, file) = (table.rejects()?, table.source.table()?);
    let mut layout = Layout::new(&contest, &with_place_columns(mapping, &file), arguments.vote_columns)?;
    for note in layout.notes(&file) {
        output.note(&note);
    }
    // A JSON export names its origin before its columns, and that is the better reason to refuse it.
    check_origin(arguments, &client, &file.name, &Origin::of(&file, &plan.contest)).await?;
    if layout.needs_villages(&file) {
        let report = layout.learn(&file, &places::register::fetch(&client, &contest.regions).await?)?;
        for note in &report.notes {
            output.note(&format!("{}: {note}", file.name));
        }
        if let Some(questions) = &report.questions {
            output.warn(questions);
        }
    }
    let mut feed = Feed::check(&file, &layout)?;
    file.report_sums(output);
    check_origin(arguments, &client, &file.name, &feed.origin).await?;
    plan.rehearsal = feed.origin.rehearsal && !arguments.allow.contains(&Allowed::Rehearsal);
    feed.check_names(&client).await?;
    feed.check_stations(&client, arguments.add_stations.is_some()).await?;
    for warning in &feed.warnings {
        output.warn(warning);
    }
    let bar = progress(None);
    let survey = survey(&feed, (!table.partial).then_some(&mut rejects), &bar)?;
    bar.finish_and_clear();
    if rejects.count() > 0 {
        return Report::blocked(&rejects).conclude(&file.name, rejects, Ok(()), output);
    }
    if survey.forms == 0 {
        warn_of_no_rows(&file, output);
    }
    let added = match arguments.add_stations {
        Some(ExtraStations::Abroad) => Some(add_stations(arguments, &client, &survey, &mut plan).await?),
        None => None,
    };
    plan.import = (!plan.dry_run).then(super::undo::announce);
    let bar = progress(Some(survey.forms));
    let mut import = Import::new(&mut rejects, &bar);
    let result = import.run(&client, &plan, &contest, &feed).await;
    bar.finish_and_clear();
    import.summary.import = plan.import.map(|id| id.to_string());
    import.summary.seconds = begun.elapsed().as_secs_f64();
    let mut report = Report::of(&import.summary, import.changes, plan.dry_run);
    if let (Some(added), Some(object)) = (added, report.summary.as_object_mut()) {
        object.insert("added".to_owned(), json!(added));
    }
    report.conclude(&file.name, rejects, result, output)
}

/// Refuses an export whose numbers do not belong in this count, unless `--allow` names its origin.
async fn check_origin(
    arguments: &Arguments,
    client: &Client,
    name: &str,
    origin: &Origin,
) -> Result<(), Failure> {
    let (wanted, allowed) = (&arguments.contest, &arguments.allow);
    if let Some(own) = origin.other_contest.as_ref().filter(|_| !allowed.contains(&Allowed::OtherContest)) {
        return Err(Failure::usage(text!(
            "{name}: ini ekspor pemilihan {own:?}, bukan {wanted}; perbaiki --contest, atau pakai --allow other-contest",
            "{name}: this is an export of the contest {own:?}, not of {wanted}; correct --contest, or use --allow other-contest"
        )));
    }
    let needs_rehearsal = origin.rehearsal && !allowed.contains(&Allowed::Rehearsal);
    let needs_demo = origin.demo && !allowed.contains(&Allowed::Demo);
    if !needs_rehearsal && !needs_demo {
        return Ok(());
    }
    let status = client.status().await?.value;
    if needs_demo && status.demo.is_none() {
        return Err(Failure::usage(text!(
            "{name}: ini ekspor demo dengan angka rekaan, dan klaster ini bukan demo. Tidak ada yang disimpan; --allow demo menghitungnya sebagai hasil sebenarnya",
            "{name}: this is an export of a demo with synthetic numbers, and the cluster is no demo. Nothing was stored; --allow demo counts it as real results"
        )));
    }
    if needs_rehearsal && status.rehearsal.is_none() {
        return Err(Failure::usage(text!(
            "{name}: ini ekspor latihan, dan klaster tidak sedang berlatih. Tidak ada yang disimpan; --allow rehearsal menghitungnya sebagai hasil sebenarnya",
            "{name}: this is an export of a rehearsal, and the cluster is not in one. Nothing was stored; --allow rehearsal counts it as real results"
        )));
    }
    Ok(())
}

async fn add_stations(
    arguments: &Arguments,
    client: &Client,
    survey: &Survey,
    plan: &mut Plan,
) -> Result<Defined, Failure> {
    let names = match &arguments.register {
        Some(path) => abroad::Names::read(&TableFile::open(path)?)?,
        None => abroad::Names::default(),
    };
    let bar = indicatif::ProgressBar::hidden();
    plan.added = register::compare(client, names.register(&survey.abroad), &bar).await?;
    let mut defined = Defined::default();
    register::load(client, &plan.added, plan.dry_run, &mut defined, &bar).await?;
    Ok(defined)
}
