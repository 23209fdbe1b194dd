//! `rakit import regions` and `stations`.

use std::path::PathBuf;

use api_contract::dto::master::Defined;
use api_loading::register::{Register, regions_shape, stations_shape};
use clap::Args;
use node_client::output::{Output, progress};
use node_import::mapping::Mapping;
use node_import::places::Answers;
use node_import::places::register::CodedPlaces;
use node_import::register::{self, RowReader};
use node_setup::failure::Failure;
use serde_json::json;
use table::Shape;
use tokio::time::Instant;

use super::report::Report;
use super::source::{TableSource, warn_of_no_rows};

#[derive(Debug, Args)]
pub(in crate::cli) struct Arguments {
    #[command(flatten)]
    table: TableSource,
    /// Names of the file's columns (TOML)
    /// | Nama kolom dalam berkas itu (TOML)
    #[arg(long, value_name = "FILE")]
    columns: Option<PathBuf>,
}

pub(super) async fn regions(arguments: &Arguments, output: &Output) -> Result<(), Failure> {
    load(arguments, regions_shape(), Register::add_region, output).await
}

pub(super) async fn stations(arguments: &Arguments, output: &Output) -> Result<(), Failure> {
    load(arguments, stations_shape(), Register::add_station, output).await
}

async fn load(arguments: &Arguments, shape: Shape, add: RowReader, output: &Output) -> Result<(), Failure> {
    let Arguments { table, columns } = arguments;
    let mapping = columns.as_deref().map(Mapping::read).transpose()?.unwrap_or_default();
    mapping.check_names(&[&shape])?;
    let shape = mapping.rename(shape);
    let (client, begun) = (table.source.client()?, Instant::now());
    let (file, mut rejects) = table.open(&shape, output)?;
    let coded = CodedPlaces::read(&file, &shape)?;
    let rows = register::read(&file, &shape, add, &mut rejects)?;
    file.report_sums(output);
    coded.check(&client, &file, &Answers::new(&mapping.villages), true).await?;
    let (regions, stations) = rows.size();
    if regions + stations == 0 && rejects.count() == 0 {
        warn_of_no_rows(&file, output);
    }
    let bar = progress(None);
    let comparison = register::compare(&client, rows, &bar).await?;
    bar.finish_and_clear();
    register::reject_orphans(&file, &shape, &comparison, &mut rejects)?;
    if rejects.count() > 0 && !table.partial {
        return Report::blocked(&rejects).conclude(&file.name, rejects, Ok(()), output);
    }
    let bar = progress(Some(comparison.counts.created + comparison.counts.changed));
    let mut defined = Defined::default();
    let result = register::load(&client, &comparison, table.source.dry_run, &mut defined, &bar).await;
    bar.finish_and_clear();
    let changes = if defined.changed > 0 { comparison.changes } else { Vec::new() };
    let summary = json!({
        "regions": regions,
        "stations": stations,
        "created": defined.created,
        "changed": defined.changed,
        "unchanged": defined.unchanged,
        "refused": rejects.count(),
        "seconds": begun.elapsed().as_secs_f64(),
    });
    Report::of(&summary, changes, table.source.dry_run).conclude(&file.name, rejects, result, output)
}
