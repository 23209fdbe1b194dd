//! `rakit setup`: loads a regional election from two files, creates its accounts and prints their cards.
//!
//! Invariant: all files are checked before the first write. Each step stores only what is missing, so a second run
//! finishes an interrupted one, and otherwise changes nothing.

use std::path::PathBuf;
use std::time::Duration;

use api_contract::conditions::address_fault;
use api_contract::dto::amendments::AmendmentEntry;
use api_contract::dto::contests::Contest;
use api_contract::dto::master::Defined;
use api_contract::dto::regions::RegionPage;
use api_loading::Comparison;
use api_loading::accounts::AccountList;
use clap::Args;
use node_client::client::Client;
use node_client::connection::Connection;
use node_client::operator::block_on;
use node_client::output::{Output, progress};
use node_client::table_file::{TableFile, localised};
use node_import::amend::Amender;
use node_import::contest_corrections::OptionKey;
use node_import::contest_plan::ContestPlan;
use node_import::contests::{Spool, catalog};
use node_import::profiles::Profiles;
use node_import::setup::{self, Area, StationList};
use node_import::writer::Writer;
use node_import::{accounts, candidates, register};
use node_setup::failure::Failure;
use node_setup::messages::language;
use node_setup::text;
use serde_json::json;
use tally::units;

use super::import::CorrectionFlags;
use super::import::accounts::{CardOptions, store};
use super::organiser;
use crate::data::encode_contest;

/// The command gives up when no node has answered for this long.
const PATIENCE: Duration = Duration::from_mins(2);
/// The public reason of the rehearsal that `--rehearsal` begins.
const REHEARSAL_REASON: &str = "Gladi bersih";
/// A warning names at most this many villages.
const VILLAGES_SHOWN_MAX: usize = 5;

#[derive(Debug, Args)]
pub struct Arguments {
    /// The province, regency or city that elects its head: name or code
    /// | Provinsi, kabupaten, atau kota yang memilih kepala daerahnya: nama atau kode
    #[arg(long, value_name = "NAME|CODE")]
    region: String,
    /// Table of the pairs (CSV or workbook): number, candidate, running mate
    /// | Tabel pasangan calon (CSV atau buku kerja): nomor urut, calon, wakil
    #[arg(long, value_name = "FILE")]
    candidates: PathBuf,
    /// Table of the stations (CSV or workbook): district, village, number, voters
    /// | Tabel TPS (CSV atau buku kerja): kecamatan, desa, nomor TPS, DPT
    #[arg(long, value_name = "FILE")]
    stations: PathBuf,
    /// Directory for the codes, the cards and the officers' guide; a second run reads it again
    /// | Direktori untuk kode, kartu, dan panduan petugas; dibaca lagi bila perintah diulang
    #[arg(long, value_name = "DIR", default_value = "kartu")]
    codes: PathBuf,
    /// Address on the cards; default: that of `rakit init --domain`
    /// | Alamat pada kartu; bawaan: alamat dari `rakit init --domain`
    #[arg(long, value_name = "URL")]
    url: Option<String>,
    /// Begin a rehearsal, if the cluster has no contest yet
    /// | Memulai latihan, bila klaster belum mempunyai kontes
    #[arg(long)]
    rehearsal: bool,
    /// Day of the poll
    /// | Hari pemungutan suara
    #[arg(long, value_name = "YYYY-MM-DD")]
    poll_day: Option<jiff::civil::Date>,
    #[command(flatten)]
    organiser: organiser::Flags,
    #[command(flatten)]
    correction: CorrectionFlags,
    #[command(flatten)]
    connection: Connection,
}

/// The checked content of all files.
struct Election {
    area: Area,
    contest: Contest,
    spool: Spool,
    profiles: Profiles,
    stations: StationList,
    organiser: node_import::organiser::Change,
}

pub fn run(arguments: &Arguments, output: &Output) -> Result<(), Failure> {
    let election = read(arguments, output)?;
    block_on(Box::pin(load(arguments, &election, output)))
}

fn read(arguments: &Arguments, output: &Output) -> Result<Election, Failure> {
    let area = Area::find(&arguments.region)?;
    let open = |path, shape| {
        let file = TableFile::open(path)?;
        for note in file.notes(&shape) {
            output.note(&note);
        }
        Ok::<_, Failure>(file)
    };
    let mut profiles = Profiles::beside(&arguments.candidates);
    let contest = open(&arguments.candidates, setup::ballot_shape())
        .and_then(|file| setup::read_ballot(&file, &area, &mut profiles));
    let stations =
        open(&arguments.stations, setup::stations_shape()).and_then(|file| StationList::read(&file, &area));
    let (mut contest, stations) = match (contest, stations) {
        (Ok(contest), Ok(stations)) => (contest, stations),
        (contest, stations) => {
            let faults = contest.err().into_iter().chain(stations.err());
            let faults = faults.map(|fault| fault.text).collect::<Vec<_>>().join("\n");
            return Err(Failure::usage(text!(
                "{faults}\nTidak ada yang disimpan",
                "{faults}\nNothing was stored"
            )));
        }
    };
    if let Some(warning) = profiles.warning() {
        output.warn(&warning);
    }
    let empty = stations.empty_villages(&area);
    if !empty.is_empty() {
        let count = empty.len();
        let shown = empty.into_iter().take(VILLAGES_SHOWN_MAX).collect::<Vec<_>>().join(", ");
        output.warn(&text!(
            "desa tanpa TPS: {count}, antara lain {shown}; bila TPS-nya terlewat, tambahkan lalu ulangi perintah ini",
            "villages without a station: {count}, such as {shown}; if stations are missing, add them and repeat this command"
        ));
    }
    contest.poll_day = arguments.poll_day.map(|day| day.to_string());
    let mut spool = Spool::new(encode_contest)?;
    spool.push(&candidates::named_values(&contest))?;
    Ok(Election { area, contest, spool, profiles, stations, organiser: arguments.organiser.change()? })
}

async fn load(arguments: &Arguments, election: &Election, output: &Output) -> Result<(), Failure> {
    let client = arguments.connection.officer_for_master_data(PATIENCE)?;
    let url = card_address(arguments.url.clone().or(client.status().await?.value.common_url))?;
    let bar = progress(None);
    let comparison = register::compare(&client, election.stations.register(), &bar).await?;
    refuse_orphans(&comparison)?;
    let stored = catalog(&client).await?;
    let corrections = arguments.correction.requested();
    let plan = || ContestPlan::of(&client, &election.spool, OptionKey::Number, corrections);
    if stored.iter().any(|contest| contest.id == election.contest.id) {
        // A stored contest that differs stops the command before its first write.
        plan().await?;
    }
    // Only the node checks the organiser's values and scans the logo, so they are the first write.
    let organiser = election.organiser.store(&client).await?;
    // The rehearsal begins before the contest exists. So an interrupted run cannot leave a contest without it, and a
    // later run cannot turn the real count into a rehearsal.
    if arguments.rehearsal && stored.is_empty() {
        Amender::new(&client, REHEARSAL_REASON).send(vec![AmendmentEntry::BeginRehearsal]).await?;
    }
    let mut places = Defined::default();
    register::load(&client, &comparison, false, &mut places, &bar).await?;
    let plan = plan().await?;
    let mut contest = Defined::default();
    for writer in Writer::passes(&client, false) {
        contest = plan.send(writer, &bar).await?;
    }
    bar.finish_and_clear();
    for warning in &plan.warnings {
        output.warn(warning);
    }
    let profiles = election.profiles.store(&client).await?;
    let list = account_list(&client, election).await?;
    let options =
        CardOptions { codes: Some(&arguments.codes), url: Some(&url), reset: false, dry_run: false };
    let mut accounts = Defined::default();
    let cards = store(&client, &list, &options, &mut accounts, output).await?;
    let steps = [places, contest, profiles, organiser, accounts];
    let summary = Summary {
        url,
        accounts: list.rows.len(),
        cards,
        created: steps.iter().map(|step| step.created).sum(),
        changed: steps.iter().map(|step| step.changed).sum(),
        rehearsal: client.status().await?.value.rehearsal.is_some(),
    };
    if arguments.rehearsal && !summary.rehearsal {
        output.warn(&text!(
            "--rehearsal tidak memulai latihan, karena klaster sudah punya kontes; sebelum pemungutan suara, pakai `rakit rehearsal begin`",
            "--rehearsal began none, because the cluster had a contest; before the poll, use `rakit rehearsal begin`"
        ));
    }
    warn_of_other_stations(&client, election, output).await?;
    summary.print(arguments, election, output);
    Ok(())
}

/// Warns of stored stations that the file lacks. The count would wait for their forms, and their cards stay valid.
async fn warn_of_other_stations(
    client: &Client,
    election: &Election,
    output: &Output,
) -> Result<(), Failure> {
    let path = format!("/api/v1/regions/{}?consistency=linearizable", election.area.code);
    let stored = client.get::<RegionPage>(&path).await?.value.stations;
    let listed = units::to_u64(election.stations.codes().len());
    if stored > listed {
        output.warn(&text!(
            "klaster punya {stored} TPS di wilayah ini, berkas hanya {listed}; tarik TPS yang keliru dengan `rakit stations withdraw`",
            "the cluster has {stored} stations in this region, and the file only {listed}; withdraw a wrong one with `rakit stations withdraw`"
        ));
    }
    Ok(())
}

/// Refuses an address that phones cannot use. A node's own address is one: phones do not trust its certificate.
fn card_address(url: Option<String>) -> Result<String, Failure> {
    let Some(url) = url else {
        return Err(Failure::precondition(text!(
            "klaster ini tidak punya alamat untuk ponsel; buat dengan `rakit init --domain`, atur tls.common_url, atau sebutkan --url. Tidak ada yang disimpan",
            "this cluster has no address for phones; create it with `rakit init --domain`, set tls.common_url, or name --url. Nothing was stored"
        )));
    };
    let Some(fault) = address_fault(&url, language()) else { return Ok(url) };
    let fault = fault.trim_end_matches('.');
    Err(Failure::precondition(text!("{fault}. Tidak ada yang disimpan", "{fault}. Nothing was stored")))
}

/// The file brings the regions of its stations, so a station is an orphan only if its region has been dissolved.
fn refuse_orphans(comparison: &Comparison) -> Result<(), Failure> {
    let Some(cause) = comparison.orphans.values().next().map(localised) else { return Ok(()) };
    Err(Failure::usage(text!(
        "--stations: sebuah baris {cause}. Tidak ada yang disimpan",
        "--stations: a row {cause}. Nothing was stored"
    )))
}

/// The accounts of the election, except those that an admin has given another role or scope.
async fn account_list(client: &Client, election: &Election) -> Result<AccountList, Failure> {
    let mut rows = setup::accounts(election.area.code, &election.stations.codes());
    let mut changes = Vec::new();
    accounts::compare(client, &AccountList::of(rows.clone()), &mut changes).await?;
    rows.retain(|row| changes.iter().all(|change| change.key != row.username));
    Ok(AccountList::of(rows))
}

struct Summary {
    url: String,
    accounts: usize,
    cards: u64,
    created: u64,
    changed: u64,
    rehearsal: bool,
}

impl Summary {
    fn print(&self, arguments: &Arguments, election: &Election, output: &Output) {
        let Self { url, accounts, cards, created, changed, rehearsal } = self;
        let Contest { id, name, options, .. } = &election.contest;
        let stations = election.stations.codes().len();
        let voters = election.stations.voters();
        let value = json!({
            "contest": id,
            "name": name,
            "options": options.len(),
            "stations": stations,
            "voters": voters,
            "accounts": accounts,
            "cards": cards,
            "codes": arguments.codes,
            "url": url,
            "created": created,
            "changed": changed,
            "rehearsal": rehearsal,
            "notes": output.notes(),
        });
        output.answer(&value, || {
            let (pairs, directory) = (options.len(), arguments.codes.display());
            let stored = if created + changed == 0 {
                text!("Semuanya sudah tersimpan; tidak ada yang berubah.", "All was stored already; nothing changed.")
            } else {
                text!("Baris baru: {created}, berubah: {changed}.", "New rows: {created}, changed: {changed}.")
            };
            let next = if *rehearsal {
                text!(
                    "Latihan berjalan. Periksa dengan `rakit ready`, lalu buka penghitungan dengan `rakit rehearsal end`.",
                    "A rehearsal runs. Check with `rakit ready`, then open the count with `rakit rehearsal end`."
                )
            } else {
                text!(
                    "Penghitungan terbuka: setiap formulir dihitung. Periksa dengan `rakit ready`.",
                    "The count is open: every form counts. Check with `rakit ready`."
                )
            };
            text!(
                "{name} ({id}): {pairs} pilihan, {stations} TPS, {voters} pemilih, {accounts} akun.\n{stored}\nCetak PDF di {directory}: {cards} kartu untuk {url}, dan panduan petugas.\n{next}",
                "{name} ({id}): {pairs} choices, {stations} stations, {voters} voters, {accounts} accounts.\n{stored}\nPrint the PDFs in {directory}: {cards} cards for {url}, and the officers' guide.\n{next}"
            )
        });
    }
}
