//! `rakit stations` and `rakit regions`.

use api_contract::dto::amendments::AmendmentEntry;
use clap::{Args, Subcommand};
use node_client::operator::block_on;
use node_client::output::{Output, progress};
use node_import::amend::regions::{Plan, Target, check_ballots};
use node_import::amend::{Amender, accounts};
use node_setup::failure::Failure;
use node_setup::text;
use serde_json::json;
use tally::region::{RegionCode, StationCode};

use super::AmendmentArguments;
use crate::cli::import::Report;

#[derive(Debug, Subcommand)]
pub(in crate::cli) enum StationsVerb {
    /// Take a station out of the count; its forms are set aside
    /// | Mengeluarkan TPS dari hitungan; formulirnya disisihkan
    Withdraw {
        #[command(flatten)]
        one: OneStation,
        /// The station that its voters went to
        /// | TPS tujuan para pemilihnya
        #[arg(long, value_name = "STATION", value_parser = parse_station)]
        merged_into: Option<StationCode>,
    },
    /// Bring a withdrawn station and its forms back
    /// | Memulihkan TPS yang ditarik beserta formulirnya
    Restore(OneStation),
    /// Give a station another code; forms, history and accounts follow
    /// | Memberi TPS kode lain; formulir, riwayat, dan akun ikut
    Move {
        #[command(flatten)]
        one: OneStation,
        /// The new code
        /// | Kode yang baru
        #[arg(long, value_name = "STATION", value_parser = parse_station)]
        to: StationCode,
    },
}

#[derive(Debug, Args)]
pub(in crate::cli) struct OneStation {
    /// Code of the station
    /// | Kode TPS
    #[arg(value_name = "STATION", value_parser = parse_station)]
    station: StationCode,
    #[command(flatten)]
    why: AmendmentArguments,
}

#[derive(Debug, Subcommand)]
pub(in crate::cli) enum RegionsVerb {
    /// Merge a region into another; stations, forms and accounts follow
    /// | Menggabungkan wilayah ke wilayah lain; TPS, formulir, dan akun ikut
    Merge {
        #[command(flatten)]
        one: OneRegion,
        /// The region to merge into
        /// | Wilayah yang menerimanya
        #[arg(long, value_name = "REGION", value_parser = parse_region)]
        into: RegionCode,
    },
    /// Give a region another code, as when the one above it is split
    /// | Memberi wilayah kode lain, misalnya saat wilayah di atasnya dimekarkan
    Move {
        #[command(flatten)]
        one: OneRegion,
        /// The new code
        /// | Kode yang baru
        #[arg(long, value_name = "REGION", value_parser = parse_region)]
        to: RegionCode,
        /// Its new name; default: the old one
        /// | Namanya yang baru; bawaan: nama lama
        #[arg(long, value_name = "TEXT")]
        name: Option<String>,
    },
}

#[derive(Debug, Args)]
pub(in crate::cli) struct OneRegion {
    /// Code of the region
    /// | Kode wilayah
    #[arg(value_name = "REGION", value_parser = parse_region)]
    region: RegionCode,
    /// Show what would change, and store nothing
    /// | Menampilkan yang akan berubah, tanpa menyimpan
    #[arg(long)]
    dry_run: bool,
    /// Do not ask for confirmation
    /// | Tidak meminta konfirmasi
    #[arg(long)]
    yes: bool,
    #[command(flatten)]
    why: AmendmentArguments,
}

fn parse_station(text: &str) -> Result<StationCode, String> {
    StationCode::parse(&text.replace('.', "")).ok_or_else(|| text!("harus 13 angka", "must be 13 digits"))
}

fn parse_region(text: &str) -> Result<RegionCode, String> {
    let code = RegionCode::parse(&text.replace('.', "")).filter(|code| *code != RegionCode::NATION);
    code.ok_or_else(|| text!("harus 2, 4, 6, atau 10 angka", "must be 2, 4, 6 or 10 digits"))
}

pub(in crate::cli) fn stations(verb: &StationsVerb, output: &Output) -> Result<(), Failure> {
    block_on(async {
        match verb {
            StationsVerb::Withdraw { one, merged_into } => {
                let (station, target) = (one.station.to_string(), merged_into.map(|code| code.to_string()));
                one.why.amend(AmendmentEntry::WithdrawStation { station, merged_into: target }, output).await
            }
            StationsVerb::Restore(one) => {
                one.why
                    .amend(AmendmentEntry::RestoreStation { station: one.station.to_string() }, output)
                    .await
            }
            StationsVerb::Move { one, to } => move_station(one, *to, output).await,
        }
    })
}

async fn move_station(one: &OneStation, to: StationCode, output: &Output) -> Result<(), Failure> {
    let (client, station) = (one.why.client()?, one.station.to_string());
    let amender = Amender::new(&client, &one.why.reason);
    check_ballots(&amender, one.station.village(), to.village()).await?;
    let defined = amender
        .send(vec![AmendmentEntry::MoveStation { station: station.clone(), to: to.to_string() }])
        .await?;
    Report::of(&defined, accounts::follow(&amender, &station).await?, false).print(output);
    Ok(())
}

pub(in crate::cli) fn regions(verb: &RegionsVerb, output: &Output) -> Result<(), Failure> {
    let (one, to, target) = match verb {
        RegionsVerb::Merge { one, into } => (one, *into, Target::Existing),
        RegionsVerb::Move { one, to, name } => (one, *to, Target::New(name.as_deref())),
    };
    let client = one.why.client()?;
    block_on(async {
        let amender = Amender::new(&client, &one.why.reason);
        let plan = Plan::read(&amender, one.region, to, target).await?;
        let ((regions, stations), mut changes) = (plan.size(), plan.changes());
        let mut moved_accounts = Vec::new();
        if !one.dry_run {
            output.confirm(
                one.yes,
                &text!(
                    "{regions} wilayah dan {stations} TPS mendapat kode baru di {to}. Lanjutkan?",
                    "{regions} regions and {stations} stations get new codes in {to}. Go on?"
                ),
            )?;
            let bar = progress(u64::try_from(regions).ok());
            plan.apply(&amender, &bar).await?;
            bar.finish_and_clear();
            moved_accounts = accounts::follow(&amender, &one.region.to_string()).await?;
        }
        let summary = json!({ "regions": regions, "stations": stations, "accounts": moved_accounts.len() });
        changes.extend(moved_accounts);
        Report::of(&summary, changes, one.dry_run).print(output);
        Ok(())
    })
}
