//! `rakit import undo`.

use std::collections::BTreeMap;
use std::io::Write as _;
use std::time::Duration;

use api_contract::dto::imports::{ImportedForm, UndoStatus};
use clap::Args;
use node_client::connection::Connection;
use node_client::output::{Output, progress};
use node_import::undo::{Undo, UndoSummary, new_id};
use node_setup::failure::Failure;
use node_setup::text;
use serde_json::json;
use tally::ids::ImportId;
use tokio::time::Instant;

use super::parse_reason;

#[derive(Debug, Args)]
pub(in crate::cli) struct Arguments {
    /// The identifier that `rakit import tallies` printed
    /// | Pengenal yang dicetak oleh `rakit import tallies`
    #[arg(value_name = "ID", value_parser = parse_id)]
    import: ImportId,
    /// Why the import is undone; the public can read it
    /// | Alasan pembatalan; terbaca oleh publik
    #[arg(long, value_name = "TEXT", required_unless_present = "dry_run", value_parser = parse_reason)]
    reason: Option<String>,
    /// Show what would change, and store nothing
    /// | Menampilkan yang akan berubah, tanpa menyimpan
    #[arg(long)]
    dry_run: bool,
    /// Seconds without any answer before the command gives up
    /// | Detik tanpa satu pun jawaban sebelum perintah ini menyerah
    #[arg(long, value_name = "S", default_value_t = 120)]
    patience: u64,
    #[command(flatten)]
    connection: Connection,
}

fn parse_id(text: &str) -> Result<ImportId, String> {
    let digits = ImportId::DIGITS;
    ImportId::parse(&text.trim().to_ascii_lowercase())
        .ok_or_else(|| text!("harus {digits} angka heksadesimal", "must be {digits} hexadecimal digits"))
}

/// Chooses the identifier of an import of forms. Prints it at once, also with `--json`, so that an import that is
/// killed has one too.
pub(super) fn announce() -> ImportId {
    let id = new_id();
    let line = text!(
        "impor {id}; untuk membatalkannya: rakit import undo {id} --reason TEKS",
        "import {id}; to undo it: rakit import undo {id} --reason TEXT"
    );
    // A closed standard error is no reason to stop.
    drop(writeln!(std::io::stderr(), "{line}"));
    id
}

pub(super) async fn run(arguments: &Arguments, output: &Output) -> Result<(), Failure> {
    let &Arguments { import, dry_run, .. } = arguments;
    let client = arguments.connection.officer_for_master_data(Duration::from_secs(arguments.patience))?;
    let begun = Instant::now();
    let undo = Undo::new(&client, import, arguments.reason.clone().filter(|_| !dry_run)).await?;
    let mut summary = UndoSummary::default();
    let bar = progress(None);
    let result = undo.run(&mut summary, &bar).await;
    bar.finish_and_clear();
    if summary.forms > 0 || result.is_ok() {
        let mut value = json!(summary);
        value["import"] = json!(import.to_string());
        value["seconds"] = json!(begun.elapsed().as_secs_f64());
        if dry_run {
            value["dry_run"] = json!(true);
        }
        output.answer(&value, || words(&summary, dry_run));
    }
    result?;
    match summary
        .left
        .iter()
        .filter(|form| !matches!(form.status, UndoStatus::Changed | UndoStatus::Confirmed))
        .count()
    {
        0 => Ok(()),
        count => Err(Failure::failed(text!(
            "formulir yang belum dapat dibatalkan: {count}. Atasi penyebabnya, lalu jalankan lagi perintah ini",
            "forms that cannot be undone yet: {count}. Remove the cause, and run this command again"
        ))),
    }
}

fn words(summary: &UndoSummary, dry_run: bool) -> String {
    let UndoSummary { forms, restored, removed, undone_before, left } = summary;
    let (mut lines, mut confirmed) = (Vec::new(), BTreeMap::<_, u64>::new());
    for form in left {
        // A file that came again confirms all its forms, so these get one line together.
        if form.status == UndoStatus::Confirmed {
            *confirmed.entry(cause(form)).or_default() += 1;
        } else {
            lines.push(format!("{} {}: {}", form.station, form.contest, cause(form)));
        }
    }
    lines.extend(
        confirmed
            .iter()
            .map(|(cause, count)| text!("{count} formulir: {cause}", "{count} of the forms: {cause}")),
    );
    lines.extend((*forms == 0).then(|| {
        text!(
            "impor ini hanya membawa angka yang sudah tersimpan; sesudah dibatalkan, ia tidak menghalangi pembatalan impor sebelumnya",
            "this import only brought numbers that were stored; once undone, it does not block the undo of an earlier import"
        )
    }));
    let left = left.len();
    lines.push(text!(
        "formulir dari impor ini: {forms}\nkoreksi yang dibatalkan: {restored}\nTPS kembali tanpa formulir: {removed}\nsudah dibatalkan sebelumnya: {undone_before}\ndibiarkan: {left}",
        "forms of this import: {forms}\ncorrections taken back: {restored}\nstations without a form again: {removed}\nundone earlier: {undone_before}\nleft alone: {left}"
    ));
    lines.extend(dry_run.then(|| text!("uji coba: tidak ada yang disimpan", "dry run: nothing was stored")));
    lines.join("\n")
}

/// Why a form was left alone.
fn cause(form: &ImportedForm) -> String {
    let ImportedForm { event, role, index, .. } = form;
    match form.status {
        UndoStatus::Changed => text!(
            "berubah sesudah impor ({event} oleh {role}, indeks {index})",
            "changed since the import ({event} by {role}, index {index})"
        ),
        UndoStatus::Confirmed => {
            let later = form.confirmed_by.join(", ");
            text!(
                "impor {later} membawa angka yang sama; jika itu juga keliru, batalkan dahulu, lalu ulangi perintah ini",
                "import {later} brought the same numbers; if that is wrong too, undo it first and run this command again"
            )
        }
        UndoStatus::Withdrawn => text!(
            "TPS ditarik; pulihkan dengan `rakit stations restore`",
            "the station is withdrawn; restore it with `rakit stations restore`"
        ),
        UndoStatus::Closed => text!(
            "pemilihan ditutup; buka dengan `rakit contests restore`",
            "the contest is closed; open it with `rakit contests restore`"
        ),
        UndoStatus::Forbidden => {
            text!(
                "di luar lingkup akun ini; pakai akun lain",
                "outside this account's scope; use another account"
            )
        }
        UndoStatus::Pending | UndoStatus::Undone => {
            text!("impor masih berjalan; hentikan dahulu", "the import is still running; stop it first")
        }
    }
}
