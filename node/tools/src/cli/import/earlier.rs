//! `rakit import earlier`: imports the results of an earlier election.

use std::collections::BTreeSet;

use api_contract::ballot::ballot;
use api_contract::dto::catalog::ContestPage;
use api_contract::dto::earlier::{EarlierBody, EarlierPage, EarlierRegion};
use api_contract::dto::master::Defined;
use api_contract::routes::OfficerCall;
use clap::Args;
use node_client::client::Client;
use node_client::output::Output;
use node_import::contest_checks::as_stored;
use node_import::earlier::{self, Totals};
use node_import::register::first_unknown;
use node_import::writer::{Pass, Writer};
use node_setup::failure::Failure;
use node_setup::text;
use serde_json::json;
use table::Fault;
use tally::contest::{Contest, same_name};
use tally::earlier::REGIONS_MAX;
use tally::ids::ContestId;
use tally::region::RegionCode;

use super::report::Report;
use super::source::Source;

#[derive(Debug, Args)]
pub(in crate::cli) struct Arguments {
    #[command(flatten)]
    source: Source,
    /// Today's contest or election
    /// | Kontes atau pemilihan yang sekarang
    #[arg(long, value_name = "ID")]
    contest: String,
    /// Name of the earlier election, as readers see it
    /// | Nama pemilihan terdahulu, seperti dilihat pembaca
    #[arg(long, value_name = "TEXT")]
    name: String,
    /// Remove the comparison from the regions of the file
    /// | Menghapus perbandingan dari wilayah dalam berkas
    #[arg(long)]
    off: bool,
}

/// Fetches the contest with this id. For an election id, returns the contest that sums all constituencies of that
/// election.
async fn contest(client: &Client, contest: &str) -> Result<Contest, Failure> {
    let unknown = || {
        Failure::usage(text!(
            "pemilihan {contest} belum dimuat; periksa --contest",
            "there is no contest {contest}; check --contest"
        ))
    };
    let id = ContestId::parse(contest).ok_or_else(unknown)?;
    let page = client.find::<ContestPage>(&format!("/api/v1/contests/{id}")).await?;
    as_stored(&page.ok_or_else(unknown)?.value.contest)
}

/// Fetches the stored totals of `regions` and their children. Returns only the totals of the earlier election that
/// `--name` names.
async fn stored(
    client: &Client,
    Arguments { contest, name, off, .. }: &Arguments,
    regions: BTreeSet<RegionCode>,
    output: &Output,
) -> Result<Totals, Failure> {
    let (mut stored, mut others) = (Totals::new(), BTreeSet::new());
    for region in regions {
        let page = client.find_current::<EarlierPage>(&format!("earlier-results/{contest}/{region}")).await?;
        for result in page.map(|page| page.results).unwrap_or_default() {
            if same_name(&result.name, name) {
                stored.extend(RegionCode::parse(&result.code).map(|code| (code, result.contestants)));
            } else {
                others.insert(result.name);
            }
        }
    }
    if let Some(other) = others.first() {
        if *off {
            return Err(Failure::usage(text!(
                "--name: angka ini tersimpan sebagai {other:?}; pakai nama itu",
                "--name: these totals are stored as {other:?}; use that name"
            )));
        }
        output.warn(&text!(
            "angka yang tersimpan sebagai {other:?} tidak ikut dijumlahkan; pakai nama itu di --name untuk menambahkannya",
            "the totals stored as {other:?} are left out of the sums; give that --name to add to them"
        ));
    }
    Ok(stored)
}

pub(super) async fn run(arguments: &Arguments, output: &Output) -> Result<(), Failure> {
    let file = arguments.source.table()?;
    for note in file.notes(&earlier::shape()) {
        output.note(&note);
    }
    let client = arguments.source.client()?;
    let contest = contest(&client, &arguments.contest).await?;
    // Collect the ballot numbers that the file is checked against. There are none with `--off`, or in an election
    // without parties.
    let choices = ballot(&contest.options);
    let numbers = choices.iter().filter(|_| !arguments.off).filter_map(|choice| choice.number().parse().ok());
    let (mut totals, lines) = earlier::read(&file, &numbers.collect())?;
    file.report_sums(output);
    if arguments.off {
        totals.values_mut().for_each(Vec::clear);
    } else {
        let outside = lines.iter().find(|(region, _)| !contest.held_in(**region));
        if let Some((region, line)) = first_unknown(&client, &lines).await?.or(outside) {
            return Err(file.failure(&Fault::of_line(*line, text!(both:
                "kolom kode_wilayah: {region} bukan wilayah pemilihan ini; pakai kodenya yang sekarang, atau hapus barisnya",
                "column kode_wilayah: {region} is no region of this contest; use its current code, or remove its rows"
            ))));
        }
    }
    let stored = stored(&client, arguments, earlier::regions_above(&totals), output).await?;
    let kept = earlier::sum_upwards(&file, &mut totals, &stored)?;
    if let Some(region) = kept.last() {
        let count = kept.len();
        output.warn(&text!(
            "{count} wilayah, seperti {region}, tetap dengan angka tersimpan yang bukan jumlah wilayah di bawahnya; untuk menjumlahkannya, hapus dahulu dengan --off",
            "{count} regions, such as {region}, keep stored totals that are not the sums of the regions below them; to sum them, remove them first with --off"
        ));
    }
    let summed = totals.len() - lines.len();
    if summed > 0 && !arguments.off {
        output.note(&text!(
            "{summed} wilayah tidak ada di berkas; angkanya dijumlahkan dari wilayah di bawahnya",
            "{summed} regions are not in the file; they get the sums of the regions below them"
        ));
    }
    let regions =
        totals.into_iter().map(|(code, contestants)| EarlierRegion { code: code.to_string(), contestants });
    let (regions, mut defined) = (regions.collect::<Vec<_>>(), Defined::default());
    for writer in Writer::passes(&client, arguments.source.dry_run) {
        defined = send(writer, arguments, &regions).await?;
    }
    let mut summary = json!(defined);
    summary["read"] = regions.len().into();
    Report::of(&summary, Vec::new(), arguments.source.dry_run).print(output);
    Ok(())
}

/// Sends parent regions before their children. A rerun does not recompute a parent whose total differs from the sum of
/// its stored children. So if the import fails halfway, the parents must already have their new totals.
async fn send(
    writer: Writer<'_>,
    arguments: &Arguments,
    regions: &[EarlierRegion],
) -> Result<Defined, Failure> {
    let mut defined = Defined::default();
    for (sent, part) in (0..).step_by(REGIONS_MAX).zip(regions.chunks(REGIONS_MAX)) {
        let (contest, name, all) = (arguments.contest.clone(), arguments.name.clone(), regions.len());
        let body = EarlierBody { contest, name, regions: part.to_vec() };
        let answer =
            writer.define(OfficerCall::DefineEarlierResults, &body).await.map_err(|mut failure| {
                failure.text.extend((sent > 0 && writer.pass == Pass::Store).then(|| {
                    text!(
                        "; {sent} dari {all} wilayah sudah tersimpan, jalankan lagi impor ini",
                        "; {sent} of {all} regions are stored, run this import again"
                    )
                }));
                failure
            })?;
        defined.add(answer);
    }
    Ok(defined)
}
