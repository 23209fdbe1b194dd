//! `rakit import accounts`.

use std::path::PathBuf;

use api_contract::dto::master::Defined;
use api_contract::dto::status::Status;
use api_contract::loading::accounts::{AccountList, shape};
use clap::Args;
use node_client::client::Client;
use node_client::output::{Output, progress};
use node_import::accounts;
use node_import::codes::{CodeStore, SmsCodes, place_names, print};
use node_setup::failure::Failure;
use node_setup::text;
use serde_json::json;
use tally::units;
use tokio::time::Instant;

use super::report::Report;
use super::source::TableSource;

#[derive(Debug, Args)]
pub(in crate::cli) struct Arguments {
    #[command(flatten)]
    table: TableSource,
    /// Directory for the codes and the sheets to print; read again when the import is run again
    /// | Direktori untuk kode dan lembar yang dicetak; dibaca lagi bila impor dijalankan lagi
    #[arg(long, value_name = "DIR")]
    codes: Option<PathBuf>,
    /// Address of the entry app on the sheets; default: the common name, else the node's address
    /// | Alamat aplikasi entri pada lembar; bila tidak, nama bersama atau alamat simpul
    #[arg(long, value_name = "URL", requires = "codes")]
    url: Option<String>,
    /// Also give existing accounts a new code, which signs them out
    /// | Memberi kode baru juga kepada akun yang sudah ada: sesinya berakhir
    #[arg(long, requires = "codes")]
    reset: bool,
}

pub(super) async fn run(arguments: &Arguments, output: &Output) -> Result<(), Failure> {
    let (table, begun) = (&arguments.table, Instant::now());
    let (file, mut rejects) = table.open(&shape(), output)?;
    let list = accounts::read(&file, arguments.codes.is_some(), &mut rejects)?;
    if rejects.count() > 0 && !table.partial {
        return Report::blocked(&rejects).conclude(&file.name, rejects, Ok(()), output);
    }
    let client = table.source.client()?;
    let (mut defined, mut changes, mut printed) = (Defined::default(), Vec::new(), Ok(0));
    if table.source.dry_run {
        defined = accounts::preview(&client, &list, &mut changes).await?;
    } else {
        printed = store(arguments, &client, &list, &mut defined, output).await;
    }
    let summary = json!({
        "read": list.rows.len(),
        "created": defined.created,
        "changed": defined.changed,
        "unchanged": defined.unchanged,
        "kept": defined.kept.len(),
        "refused": rejects.count(),
        "printed": printed.as_ref().unwrap_or(&0),
        "seconds": begun.elapsed().as_secs_f64(),
    });
    Report::of(&summary, changes, table.source.dry_run).conclude(
        &file.name,
        rejects,
        printed.map(drop),
        output,
    )
}

/// Stores the accounts. With `--codes`, also writes their codes on printable cards. Returns the number of cards.
async fn store(
    arguments: &Arguments,
    client: &Client,
    list: &AccountList,
    defined: &mut Defined,
    output: &Output,
) -> Result<u64, Failure> {
    let mut issued = arguments.codes.as_deref().map(CodeStore::open).transpose()?.unwrap_or_default();
    let bodies = accounts::bodies(&list.rows, arguments.reset, &mut issued)?;
    // Save the codes before sending their hashes, so that a crash cannot lose a code that an officer needs.
    issued.save()?;
    let bar = progress(u64::try_from(list.rows.len()).ok());
    for body in &bodies {
        let done: Defined = client.post("/api/v1/master/accounts", body, None).await?.value;
        issued.withdraw(&done.kept);
        defined.add(done);
        bar.inc(units::to_u64(body.accounts.len()));
    }
    issued.save()?;
    bar.finish_and_clear();
    let Some(directory) = &arguments.codes else { return Ok(0) };
    if let Some(first) = defined.kept.first() {
        let (count, shown) = (defined.kept.len(), directory.display());
        output.warn(&text!(
            "{count} akun, antara lain {first}, tetap memakai kode atau sandi yang tidak ada di {shown}; --reset memberi kode baru",
            "{count} accounts, such as {first}, keep a code or password that is not in {shown}; --reset gives them new codes"
        ));
    }
    let common = client.get::<Status>("/api/v1/status").await?.value.common_url;
    let url = arguments.url.clone().or(common).unwrap_or_else(|| client.address());
    let sms = SmsCodes::read(client, &list.rows, &issued).await?;
    print(&list.rows, &issued, directory, &url, &place_names(client, &list.rows).await?, &sms)
}
