//! `rakit import accounts`.

use std::path::{Path, PathBuf};

use api_contract::conditions::{address_fault, card_warning};
use api_contract::dto::master::Defined;
use api_contract::dto::session::Account;
use api_contract::dto::status::Status;
use api_loading::accounts::{AccountList, AccountRow, shape};
use clap::Args;
use node_client::client::Client;
use node_client::output::{Output, progress};
use node_import::accounts;
use node_import::codes::{CodeStore, Imprint, print};
use node_import::writer::{Pass, Writer};
use node_setup::failure::Failure;
use node_setup::messages::language;
use node_setup::text;
use serde_json::json;
use tally::units;
use tokio::time::Instant;

use super::report::Report;
use super::source::{TableSource, warn_of_no_rows};

#[derive(Debug, Args)]
pub(in crate::cli) struct Arguments {
    #[command(flatten)]
    table: TableSource,
    /// Directory for the codes and the sheets to print; read again when the import is run again
    /// | Direktori untuk kode dan lembar yang dicetak; dibaca lagi bila impor dijalankan lagi
    #[arg(long, value_name = "DIR")]
    codes: Option<PathBuf>,
    /// Address of the apps on the cards; default: the common name, else the node's address
    /// | Alamat aplikasi pada kartu; bila tidak, nama bersama atau alamat simpul
    #[arg(long, value_name = "URL", requires = "codes")]
    url: Option<String>,
    /// Also give existing accounts a new code, which signs them out
    /// | Memberi kode baru juga kepada akun yang sudah ada: sesinya berakhir
    #[arg(long, requires = "codes")]
    reset: bool,
}

/// How accounts get their codes and cards. The fields mean what the flags of the same name do.
#[derive(Clone, Copy, Debug)]
pub(in crate::cli) struct CardOptions<'a> {
    pub codes: Option<&'a Path>,
    pub url: Option<&'a str>,
    pub reset: bool,
    pub dry_run: bool,
}

pub(super) async fn run(arguments: &Arguments, output: &Output) -> Result<(), Failure> {
    let (table, begun) = (&arguments.table, Instant::now());
    let (file, mut rejects) = table.open(&shape(), output)?;
    let list = accounts::read(&file, arguments.codes.is_some(), &mut rejects)?;
    file.report_sums(output);
    if rejects.count() > 0 && !table.partial {
        return Report::blocked(&rejects).conclude(&file.name, rejects, Ok(()), output);
    }
    if list.rows.is_empty() && rejects.count() == 0 {
        warn_of_no_rows(&file, output);
    }
    let client = table.source.client()?;
    let (mut defined, mut changes) = (Defined::default(), Vec::new());
    let super_admins = accounts::compare(&client, &list, &mut changes).await?;
    let (codes, url) = (arguments.codes.as_deref(), arguments.url.as_deref());
    let options = CardOptions { codes, url, reset: arguments.reset, dry_run: table.source.dry_run };
    let printed = load(&options, &client, &list, super_admins, &mut defined, output).await;
    if defined.changed == 0 {
        changes.clear();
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

/// Like [`load`], for a caller that has not compared the list with the stored accounts.
pub(in crate::cli) async fn store(
    client: &Client,
    list: &AccountList,
    options: &CardOptions<'_>,
    defined: &mut Defined,
    output: &Output,
) -> Result<u64, Failure> {
    let super_admins = accounts::compare(client, list, &mut Vec::new()).await?;
    load(options, client, list, super_admins, defined, output).await
}

/// Stores the accounts, or does a dry run. With `--codes`, also writes their codes on printable cards. Returns the
/// number of cards. After a failure, `defined` counts what is stored.
async fn load(
    options: &CardOptions<'_>,
    client: &Client,
    list: &AccountList,
    mut super_admins: Vec<&AccountRow>,
    defined: &mut Defined,
    output: &Output,
) -> Result<u64, Failure> {
    let CardOptions { codes: directory, url, reset, dry_run } = *options;
    let common = client.get::<Status>("/api/v1/status").await?.value.common_url;
    let is_nodes_own = url.is_none() && common.is_none();
    let url = url.map(str::to_owned).or(common).unwrap_or_else(|| client.address());
    if let Some(fault) = address_warning(&url, is_nodes_own).filter(|_| directory.is_some()) {
        output.warn(&text!(
            "{fault}, atau sebutkan dengan --url; lalu cetak lagi dengan perintah yang sama",
            "{fault}, or give one with --url; then print again with the same command"
        ));
    }
    let open = if dry_run { CodeStore::read } else { CodeStore::open };
    let mut issued = directory.map(open).transpose()?.unwrap_or_default();
    // The caller's own row may end its session or take its rights, so it is the last request of all.
    let caller = client.get::<Account>("/api/v1/me").await?.value.username;
    super_admins.retain(|row| row.username != caller);
    let others = list.rows.iter().filter(|row| row.username != caller);
    let others = accounts::bodies(others, reset, &mut issued)?;
    let own = accounts::bodies(list.get(&caller), reset, &mut issued)?;
    let (bar, mut cards) = (progress(u64::try_from(list.rows.len()).ok()), None);
    for writer in Writer::passes(client, dry_run) {
        let is_stored = writer.pass == Pass::Store;
        if is_stored {
            // Save the codes before sending their hashes, so that a crash cannot lose a code that an officer needs.
            issued.save()?;
        }
        let mut trial = Defined::default();
        let counts = if is_stored { &mut *defined } else { &mut trial };
        bar.set_position(0);
        for body in &others {
            counts.add(accounts::send(writer, body, &[]).await?);
            bar.inc(units::to_u64(body.accounts.len()));
        }
        if is_stored && directory.is_some() {
            issued.withdraw(&counts.kept);
            issued.save()?;
            cards = Some(Imprint::read(client, &url, &list.rows, &issued).await?);
        }
        for body in &own {
            counts.add(accounts::send(writer, body, &super_admins).await?);
        }
        if writer.pass == Pass::DryRun {
            *defined = trial;
        }
    }
    bar.finish_and_clear();
    issued.withdraw(&defined.kept);
    issued.save()?;
    let Some(directory) = directory else { return Ok(0) };
    if let Some(first) = defined.kept.first() {
        let (count, shown) = (defined.kept.len(), directory.display());
        output.warn(&text!(
            "{count} akun, antara lain {first}, tetap memakai kode atau sandi yang tidak ada di {shown}; `rakit accounts reset NAMA` atau `rakit import accounts --reset` memberi kode baru",
            "{count} accounts, such as {first}, keep a code or password that is not in {shown}; `rakit accounts reset NAME` or `rakit import accounts --reset` gives new codes"
        ));
    }
    match cards {
        Some(imprint) => {
            let bar = progress(Some(0));
            bar.set_message(text!("kartu", "cards"));
            let printed = print(&list.rows, &issued, directory, &imprint, &bar);
            bar.finish_and_clear();
            printed
        }
        None => {
            Ok(units::to_u64(list.rows.iter().filter(|row| issued.code(&row.username).is_some()).count()))
        }
    }
}

/// The worst problem of cards with this address. One that stops all phones comes before a private address.
fn address_warning(url: &str, is_nodes_own: bool) -> Option<String> {
    let untrusted = is_nodes_own.then(|| {
        text!(
            "HP tidak memercayai sertifikat simpul di {url}; isi `tls.common_url` dengan nama publik",
            "phones do not trust the node's own certificate at {url}; set `tls.common_url` to a public name"
        )
    });
    address_fault(url, language()).or(untrusted).or_else(|| card_warning(url, language()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn private_address_does_not_hide_an_untrusted_certificate() {
        let warning = |url, is_nodes_own| address_warning(url, is_nodes_own).unwrap();
        assert!(warning("https://10.0.0.5:8081", true).contains("do not trust"));
        assert!(warning("https://10.0.0.5:8081", false).contains("only the local network"));
        assert!(warning("https://127.0.0.1:8081", true).contains("only this machine"));
    }
}
