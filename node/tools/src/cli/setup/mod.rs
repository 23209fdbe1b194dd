//! `rakit setup`: loads a regional election from two files, creates its accounts and prints their cards.
//!
//! Invariant: all files are checked before the first write. Each step stores only what is missing, so a second run
//! finishes an interrupted one, and otherwise changes nothing.

mod contests;
mod files;
mod for_clerk;
mod preview;
mod summary;

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::time::Duration;

use api_contract::conditions::address_fault;
use api_contract::dto::master::Defined;
use api_loading::Comparison;
use api_loading::accounts::{AccountList, AccountRow};
use clap::Args;
use indicatif::ProgressBar;
use node_client::client::Client;
use node_client::connection::Connection;
use node_client::operator::block_on;
use node_client::output::{Output, progress};
use node_client::table_file::localised;
use node_import::{accounts, register, setup};
use node_setup::failure::Failure;
use node_setup::messages::language;
use node_setup::text;
use tally::phases::PHASES_LEVEL;

use self::contests::Changes;
use self::files::{Election, Files};
pub use self::for_clerk::ClerkCommands;
use self::preview::Preview;
use self::summary::{Choices, Summary};
use super::import::accounts::{CardOptions, store};
use super::organiser;

/// The command gives up when no node has answered for this long.
const PATIENCE: Duration = Duration::from_mins(2);

#[derive(Debug, Args)]
pub struct Arguments {
    #[command(flatten)]
    files: Files,
    /// Directory for the codes, the cards and the officers' guide; a second run reads it again
    /// | Direktori untuk kode, kartu, dan panduan petugas; dibaca lagi bila perintah diulang
    #[arg(long, value_name = "DIR", default_value = "kartu")]
    codes: PathBuf,
    /// End the cards and passwords of all listed accounts, and print new cards
    /// | Mengakhiri kartu dan kata sandi semua akun dalam daftar, dan mencetak kartu baru
    #[arg(long)]
    new_cards: bool,
    /// Address on the cards; default: that of `rakit init --domain`
    /// | Alamat pada kartu; bawaan: alamat dari `rakit init --domain`
    #[arg(long, value_name = "URL")]
    url: Option<String>,
    /// Warn if no rehearsal runs; one runs by itself until the poll day
    /// | Memberi peringatan bila tidak ada latihan; latihan berjalan sendiri sampai hari pemungutan suara
    #[arg(long)]
    rehearsal: bool,
    /// Day of the poll; earlier forms are practice
    /// | Hari pemungutan suara; formulir sebelum hari itu adalah latihan
    #[arg(long, value_name = "YYYY-MM-DD", required_unless_present = "dry_run")]
    poll_day: Option<jiff::civil::Date>,
    /// Check the files and show how they are understood; needs no cluster, and stores nothing
    /// | Memeriksa berkas dan menampilkan cara membacanya; tanpa klaster, dan tanpa menyimpan
    #[arg(long)]
    dry_run: bool,
    #[command(flatten)]
    organiser: organiser::Flags,
    #[command(flatten)]
    contests: contests::Flags,
    #[command(flatten)]
    connection: Connection,
}

pub fn run(arguments: &Arguments, output: &Output) -> Result<(), Failure> {
    let mut election = Election::read(&arguments.files, arguments.poll_day, output)?;
    let organiser = arguments.organiser.change()?;
    let preview = Preview::of(&election);
    preview.print(output);
    if arguments.dry_run {
        summary::print_dry_run(&election, &preview, output);
        return Ok(());
    }
    let summary = block_on(Box::pin(load(arguments, &mut election, &organiser, output)))?;
    summary.print(&arguments.codes, &election, &Preview::of(&election), output);
    Ok(())
}

async fn load(
    arguments: &Arguments,
    election: &mut Election,
    organiser: &node_import::organiser::Change,
    output: &Output,
) -> Result<Summary, Failure> {
    let client = arguments.connection.officer_for_master_data(PATIENCE)?;
    let url = card_address(arguments.url.clone().or(client.status().await?.value.common_url))?;
    let bar = progress(None);
    let mut stored = store_election(&client, &arguments.contests, election, organiser, &bar, output).await?;
    bar.finish_and_clear();
    let list =
        unchanged_accounts(&client, setup::accounts(election.area.code, &election.stations.codes())).await?;
    let options = CardOptions {
        codes: Some(&arguments.codes),
        url: Some(&url),
        reset: arguments.new_cards,
        dry_run: false,
    };
    let mut accounts = Defined::default();
    let cards = store(&client, &list, &options, &mut accounts, output).await?;
    stored.defined.add(accounts);
    let status = client.status().await?.value;
    let is_ahead = arguments.poll_day.is_some_and(|day| contests::today() < day);
    let rehearsal = status.rehearsal.is_some() && (is_ahead || status.poll_begins_at.is_none());
    let contest = node_import::contests::stored(&client, &election.ballot.contest.id).await?;
    let summary = Summary {
        url,
        accounts: list.rows.len(),
        cards,
        created: stored.defined.created,
        changed: stored.defined.changed,
        rehearsal,
        is_early: is_ahead && (rehearsal || stored.has_other_counts),
        choices: Choices { is_private: status.private, short_form: contest.status.short_form },
        closed: stored.closed,
    };
    if arguments.rehearsal && !summary.rehearsal {
        output.warn(&text!(
            "--rehearsal: tidak ada latihan, karena hari pemungutan suara sudah tiba atau ada kontes lain yang terbuka",
            "--rehearsal: none runs, because the poll day has begun or another contest is open"
        ));
    }
    Ok(summary)
}

/// What [`store_election`] has done.
struct Stored {
    defined: Defined,
    /// The contests that a new vote follows.
    closed: Vec<String>,
    has_other_counts: bool,
}

/// Stores the organiser, the register and the contests.
async fn store_election(
    client: &Client,
    flags: &contests::Flags,
    election: &mut Election,
    organiser: &node_import::organiser::Change,
    bar: &ProgressBar,
    output: &Output,
) -> Result<Stored, Failure> {
    if client.status().await?.value.level < PHASES_LEVEL {
        return Err(Failure::precondition(text!(
            "perintah ini perlu tingkat fitur {PHASES_LEVEL}; jalankan `rakit level raise --all`. Tidak ada yang disimpan",
            "this command needs feature level {PHASES_LEVEL}; run `rakit level raise --all`. Nothing was stored"
        )));
    }
    let mut comparison = register::compare(client, election.stations.register(), bar).await?;
    refuse_orphans(&comparison)?;
    let changes = Changes::plan(client, flags, election).await?;
    // Only the node checks the organiser's values and scans the logo, so they are the first write.
    let mut defined = organiser.store(client).await?;
    if changes.close(output).await? {
        comparison = register::compare(client, election.stations.register(), bar).await?;
    }
    let mut places = Defined::default();
    register::load(client, &comparison, false, &mut places, bar).await?;
    defined.add(places);
    defined.add(changes.store(election, bar, output).await?);
    let closed = changes.closed().map(str::to_owned).collect();
    Ok(Stored { defined, closed, has_other_counts: changes.has_other_counts(election) })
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

/// The accounts, except those that an admin has disabled, or given another role or scope.
async fn unchanged_accounts(client: &Client, mut rows: Vec<AccountRow>) -> Result<AccountList, Failure> {
    let active = rows.iter().map(|row| AccountRow { active: Some(true), ..row.clone() });
    let mut changes = Vec::new();
    accounts::compare(client, &AccountList::of(active.collect()), &mut changes).await?;
    let names: BTreeSet<&str> = changes.iter().map(|change| change.key.as_str()).collect();
    rows.retain(|row| !names.contains(row.username.as_str()));
    Ok(AccountList::of(rows))
}
