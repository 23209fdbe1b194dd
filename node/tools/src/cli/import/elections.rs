//! `rakit import contests`, `candidates` and `seats`.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use api_contract::dto::catalog::{CatalogEntry, ContestPage};
use api_contract::dto::contests::ContestOption;
use api_contract::dto::master::Defined;
use api_contract::dto::seats::SeatsBody;
use api_contract::routes::OfficerCall;
use clap::Args;
use node_client::client::Client;
use node_client::output::{Output, progress};
use node_client::table_file::TableFile;
use node_import::contest_corrections::OptionKey;
use node_import::contest_plan::ContestPlan;
use node_import::contests::{Spool, catalog};
use node_import::profiles::Profiles;
use node_import::writer::Writer;
use node_import::{candidates, constituencies, contests_file, membership};
use node_setup::failure::Failure;
use node_setup::text;
use serde_json::json;
use table::Fault;
use tally::region::Level;
use tally::seats::WHOLE_BASIS_POINTS;

use super::corrections::CorrectionFlags;
use super::report::Report;
use super::source::{Source, warn_of_no_rows};
use crate::data::encode_contest;

#[derive(Debug, Args)]
pub(in crate::cli) struct ContestsArguments {
    #[command(flatten)]
    source: Source,
    #[command(flatten)]
    correction: CorrectionFlags,
}

#[derive(Debug, Args)]
pub(in crate::cli) struct CandidatesArguments {
    #[command(flatten)]
    contests: ContestsArguments,
    /// Table of constituencies (CSV)
    /// | Tabel dapil (CSV)
    #[arg(long, value_name = "FILE")]
    constituencies: PathBuf,
    /// Table of parties (CSV)
    /// | Tabel partai (CSV)
    #[arg(long, value_name = "FILE")]
    parties: Option<PathBuf>,
    /// Day of the poll
    /// | Hari pemungutan suara
    #[arg(long, value_name = "YYYY-MM-DD")]
    poll_day: Option<jiff::civil::Date>,
    /// Confirming a broken rule needs a photo
    /// | Konfirmasi atas aturan yang dilanggar perlu foto
    #[arg(long)]
    photo_required: bool,
    /// Every correction needs a reason
    /// | Setiap koreksi perlu alasan
    #[arg(long)]
    reason_required: bool,
}

#[derive(Debug, Args)]
pub(in crate::cli) struct SeatsArguments {
    #[command(flatten)]
    source: Source,
    /// National threshold for the DPR
    /// | Ambang batas nasional untuk DPR
    #[arg(long, value_name = "PERCENT", default_value = "4", value_parser = parse_basis_points)]
    threshold: u32,
    /// Turn the estimates off for the elections in the file
    /// | Mematikan perkiraan untuk pemilihan dalam berkas itu
    #[arg(long)]
    off: bool,
}

fn parse_basis_points(text: &str) -> Result<u32, String> {
    let text = text.trim_end_matches('%').trim();
    let (whole, fraction) = text.split_once(['.', ',']).unwrap_or((text, ""));
    let points = format!("{whole}{fraction:0<2}").parse().ok();
    let points =
        points.filter(|points| !whole.is_empty() && fraction.len() <= 2 && *points <= WHOLE_BASIS_POINTS);
    points.ok_or_else(|| text!("harus 0 sampai 100, seperti 3,5", "must be 0 to 100, such as 3.5"))
}

pub(super) async fn contests(arguments: &ContestsArguments, output: &Output) -> Result<(), Failure> {
    let spool = contests_file::read(arguments.source.without_sheets()?, encode_contest)?;
    send(&spool, OptionKey::Id, None, arguments, output).await
}

pub(super) async fn candidates(arguments: &CandidatesArguments, output: &Output) -> Result<(), Failure> {
    let file = TableFile::open(&arguments.constituencies)?;
    let entries = constituencies::read(&file)?;
    file.report_sums(output);
    if entries.is_empty() {
        warn_of_no_rows(&file, output);
    }
    let parties = match &arguments.parties {
        Some(path) => {
            let file = TableFile::open(path)?;
            constituencies::parties(&file).inspect(|_| file.report_sums(output))?
        }
        None => Vec::new(),
    };
    let path = &arguments.contests.source.file;
    let candidates_file = arguments.contests.source.table()?;
    let lists = candidates::read(&candidates_file, &entries, &parties)?;
    candidates_file.report_sums(output);
    let profiles = Profiles::of_candidates(&candidates_file, path, &entries)?;
    if let Some(warning) = profiles.warning() {
        output.warn(&warning);
    }
    let mut spool = Spool::new(encode_contest)?;
    for (code, entry) in &entries {
        let list = lists.get(code).ok_or_else(|| {
            file.failure(&Fault::of_line(entry.line, text!(both:
            "dapil {code} tidak punya calon; lengkapi daftar calon, atau hapus dapil ini",
            "constituency {code} has no candidate; complete the candidate list, or remove the constituency"
        )))
        })?;
        let mut contest = candidates::contest(entry, &parties, list);
        contest.poll_day = arguments.poll_day.map(|day| day.to_string());
        contest.photo_required = arguments.photo_required;
        contest.reason_required = arguments.reason_required;
        spool.push(&candidates::named_values(&contest))?;
    }
    send(&spool, OptionKey::Number, Some(&profiles), &arguments.contests, output).await
}

async fn send(
    spool: &Spool,
    key: OptionKey,
    profiles: Option<&Profiles>,
    ContestsArguments { source, correction }: &ContestsArguments,
    output: &Output,
) -> Result<(), Failure> {
    let (client, bar) = (source.client()?, progress(None));
    let plan = ContestPlan::of(&client, spool, key, correction.requested()).await?;
    let mut defined = Defined::default();
    for writer in Writer::passes(&client, source.dry_run) {
        defined = plan.send(writer, &bar).await?;
    }
    bar.finish_and_clear();
    if let Some(profiles) = profiles.filter(|_| !source.dry_run) {
        let stored = profiles.store(&client).await?;
        let count = stored.created + stored.changed;
        if count > 0 {
            output.note(&text!(
                "kontes dengan nama singkat atau foto baru: {count}",
                "contests with new short names or portraits: {count}"
            ));
        }
    }
    if source.dry_run && profiles.is_some_and(|profiles| !profiles.is_empty()) {
        output.note(&text!(
            "--dry-run tidak membandingkan nama singkat dan foto, dan tidak memindai fotonya",
            "--dry-run does not compare short names and portraits, and scans no portrait"
        ));
    }
    let mut catalog = catalog(&client).await;
    if source.dry_run {
        catalog = membership::predicted(&client, catalog?, plan.written()?).await;
    }
    let entries = catalog.as_deref().unwrap_or_default();
    for warning in plan.warnings.iter().chain(&membership::warnings(entries)) {
        output.warn(warning);
    }
    let checked = check_parties(&client, entries, output).await;
    Report::of(&defined, plan.changes, source.dry_run).print(output);
    catalog.and(checked)
}

/// The constituency with this identifier, or the one that replaced it.
async fn constituency(client: &Client, stored: &[CatalogEntry], id: &str) -> Result<Option<String>, Failure> {
    let (mut next, mut seen) = (Some(id.to_owned()), BTreeSet::new());
    while let Some(id) = next.filter(|id| seen.insert(id.clone())) {
        if stored.iter().any(|contest| contest.id == id && contest.election.is_some()) {
            return Ok(Some(id));
        }
        next = client
            .find::<ContestPage>(&format!("/api/v1/contests/{id}"))
            .await?
            .and_then(|page| page.value.successor);
    }
    Ok(None)
}

/// Warns of two parties with one ballot number in an election: one of them is likely misspelt.
async fn check_parties(client: &Client, stored: &[CatalogEntry], output: &Output) -> Result<(), Failure> {
    for election in stored.iter().filter_map(|entry| entry.election.as_ref()).collect::<BTreeSet<_>>() {
        let Some(page) = client.find::<ContestPage>(&format!("/api/v1/contests/{election}")).await? else {
            continue;
        };
        let mut names = BTreeMap::new();
        for ContestOption { order, name, .. } in &page.value.contest.options {
            if let Some(other) = names.insert(order, name) {
                output.warn(&text!(
                    "{election}: nomor {order} dipakai {other:?} dan {name:?}, yang dijumlahkan terpisah; kalau itu satu partai, samakan namanya dengan --corrections",
                    "{election}: number {order} is both {other:?} and {name:?}, which are summed apart; if they are one party, give them one name with --corrections"
                ));
            }
        }
    }
    Ok(())
}

pub(super) async fn seats(arguments: &SeatsArguments, output: &Output) -> Result<(), Failure> {
    let file = arguments.source.table()?;
    let entries = constituencies::read(&file)?;
    file.report_sums(output);
    let client = arguments.source.client()?;
    let stored = catalog(&client).await?;
    let mut plans = BTreeMap::new();
    for entry in entries.values().filter(|entry| entry.kind.council.is_some()) {
        let Some(seats) = entry.seats else { continue };
        let Some(id) = constituency(&client, &stored, &entry.id).await? else {
            let id = &entry.id;
            return Err(file.failure(&Fault::of_line(
                entry.line,
                text!(both:
                    "dapil {id} belum ada atau sudah ditutup; muat dengan `rakit import candidates`, atau hapus baris ini",
                    "there is no constituency {id}, or it is retired; load it with `rakit import candidates`, or remove this row"
                ),
            )));
        };
        let plan = plans.entry(entry.kind.id).or_insert_with(|| SeatsBody {
            election: entry.kind.id.to_owned(),
            threshold_basis_points: if entry.kind.council == Some(Level::Nation) {
                arguments.threshold
            } else {
                0
            },
            seats: BTreeMap::new(),
        });
        if !arguments.off {
            plan.seats.insert(id, seats);
        }
    }
    if plans.is_empty() {
        return Err(file.failure(&Fault::of_file(text!(both:
            "isi kolom kursi untuk dapil DPR atau DPRD",
            "fill in the column kursi for constituencies of the DPR or a DPRD"
        ))));
    }
    let mut defined = Defined::default();
    for writer in Writer::passes(&client, arguments.source.dry_run) {
        defined = Defined::default();
        for plan in plans.values() {
            defined.add(writer.define(OfficerCall::DefineSeats, plan).await?);
        }
    }
    for plan in plans.values() {
        let mut members = stored.iter().filter(|contest| contest.election.as_ref() == Some(&plan.election));
        if let Some(contest) = members.find(|contest| !arguments.off && !plan.seats.contains_key(&contest.id))
        {
            let id = &contest.id;
            output.warn(&text!(
                "{id} tanpa kursi: dewannya tidak mendapat perkiraan",
                "{id} has no seats: its council gets no estimate"
            ));
        }
    }
    let mut summary = json!(defined);
    summary["constituencies"] = entries.len().into();
    Report::of(&summary, Vec::new(), arguments.source.dry_run).print(output);
    Ok(())
}
