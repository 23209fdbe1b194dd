//! The last lines of `rakit setup`, and its JSON.

use std::path::Path;

use api_contract::dto::contests::Contest;
use node_client::output::Output;
use node_setup::text;
use serde_json::{Value, json};

use super::files::Election;
use super::preview::Preview;

/// The fields that a dry run has too, with the fields of `more`.
fn fields(election: &Election, preview: &Preview<'_>, output: &Output, more: Value) -> Value {
    let Contest { id, name, options, .. } = &election.ballot.contest;
    let mut value = json!({
        "contest": id,
        "name": name,
        "options": options.len(),
        "stations": election.stations.codes().len(),
        "voters": election.stations.voters(),
        "preview": preview,
        "notes": output.notes(),
    });
    if let (Some(object), Value::Object(more)) = (value.as_object_mut(), more) {
        object.extend(more);
    }
    value
}

pub(super) fn print_dry_run(election: &Election, preview: &Preview<'_>, output: &Output) {
    output.answer(&fields(election, preview, output, json!({ "dry_run": true })), || {
        text!(
            "Uji coba: berkas sudah diperiksa, dan tidak ada yang disimpan.",
            "Dry run: the files are checked, and nothing was stored."
        )
    });
}

/// What a run has stored.
pub(super) struct Summary {
    pub(super) url: String,
    pub(super) accounts: usize,
    pub(super) cards: u64,
    pub(super) created: u64,
    pub(super) changed: u64,
    pub(super) rehearsal: bool,
    /// Whether the poll day is still ahead.
    pub(super) is_early: bool,
    pub(super) choices: Choices,
    /// The contests that a new vote follows.
    pub(super) closed: Vec<String>,
}

/// What the organiser has chosen, in this run or an earlier one.
pub(super) struct Choices {
    pub(super) is_private: bool,
    pub(super) short_form: bool,
}

impl Summary {
    pub(super) fn print(&self, codes: &Path, election: &Election, preview: &Preview<'_>, output: &Output) {
        let Self {
            url,
            accounts,
            cards,
            created,
            changed,
            rehearsal,
            is_early,
            choices: Choices { is_private, short_form },
            closed,
        } = self;
        let Contest { id, name, options, poll_day, .. } = &election.ballot.contest;
        let governor = election.governor.as_ref().map(|governor| &governor.contest);
        let stations = election.stations.codes().len();
        let voters = election.stations.voters();
        let stored = json!({
            "accounts": accounts,
            "cards": cards,
            "codes": codes,
            "url": url,
            "created": created,
            "changed": changed,
            "rehearsal": rehearsal,
            "governor": governor.map(|contest| &contest.id),
            "closed": closed,
        });
        output.answer(&fields(election, preview, output, stored), || {
            let (pairs, directory) = (options.len(), codes.display());
            let stored = if created + changed == 0 {
                text!("Semuanya sudah tersimpan; tidak ada yang berubah.", "All was stored already; nothing changed.")
            } else {
                text!("Baris baru: {created}, berubah: {changed}.", "New rows: {created}, changed: {changed}.")
            };
            let day = poll_day.as_deref().unwrap_or_default();
            let mut others: Vec<String> = governor.iter().map(|one| format!("{} ({})\n", one.name, one.id)).collect();
            others.extend(closed.iter().map(|id| text!("{id} sudah ditutup, dan hasilnya tetap.\n", "{id} is closed, and keeps its results.\n")));
            others.extend(short_form.then(|| text!("Petugas mengirim formulir ringkas.\n", "Officers send the short form.\n")));
            others.extend(is_private.then(|| text!("Hasilnya tertutup untuk umum sampai `rakit count open`.\n", "Results are private until `rakit count open`.\n")));
            let others = others.concat();
            let next = if *is_early && *rehearsal {
                text!(
                    "Sampai {day} pukul 00.00, setiap formulir adalah latihan. Periksa dengan `rakit ready`.",
                    "Until 00:00 on {day}, every form is practice. Check with `rakit ready`."
                )
            } else if *is_early {
                text!(
                    "Sampai {day}, formulir ditolak. Untuk berlatih, tutup kontes lain dengan `rakit contests retire`.",
                    "Until {day}, forms are refused. To rehearse, close the other contests with `rakit contests retire`."
                )
            } else if *rehearsal {
                text!(
                    "Latihan berjalan. Periksa dengan `rakit ready`, lalu buka penghitungan dengan `rakit rehearsal end`.",
                    "A rehearsal runs. Check with `rakit ready`, then open the count with `rakit rehearsal end`."
                )
            } else if *is_private {
                text!("Setiap formulir dihitung. Periksa dengan `rakit ready`.", "Every form counts. Check with `rakit ready`.")
            } else {
                text!(
                    "Penghitungan terbuka: setiap formulir dihitung. Periksa dengan `rakit ready`.",
                    "The count is open: every form counts. Check with `rakit ready`."
                )
            };
            text!(
                "{name} ({id}): {pairs} pilihan, {stations} TPS, {voters} pemilih, {accounts} akun.\n{others}{stored}\nCetak PDF di {directory}: {cards} kartu untuk {url}, dan panduan petugas.\n{next}",
                "{name} ({id}): {pairs} choices, {stations} stations, {voters} voters, {accounts} accounts.\n{others}{stored}\nPrint the PDFs in {directory}: {cards} cards for {url}, and the officers' guide.\n{next}"
            )
        });
    }
}
