//! Displays amendments to master data: as a history list, and as the state of a withdrawn station.

use api_contract::dto::amendments::{AmendmentLine, ChangedValue};
use api_reads::ports::{ReadError, StateView};
use api_reads::regions::closed_children;
use tally::amendment::{Subject, Withdrawal};
use tally::region::{Level, RegionCode};

use super::datetime::when;
use super::number::omitted;

/// A page shows at most this many amendments, and at most this many changed values for each. The JSON API has all of
/// them.
const SHOWN_MAX: usize = 10;

/// One amendment, formatted for display.
pub(super) struct Entry {
    pub(super) time: String,
    pub(super) changes: Vec<String>,
    pub(super) reason: Option<String>,
}

/// The state label and the explanation that are shown for a withdrawn station's form.
pub(super) const fn withdrawn_state(withdrawal: Withdrawal) -> (&'static str, &'static str) {
    match withdrawal {
        Withdrawal::MovedTo(_) => ("Pindah", "Formulirnya dijumlahkan di kode yang baru."),
        Withdrawal::NotHeld | Withdrawal::MergedInto(_) => (
            "Ditarik",
            "TPS ini tidak ikut dihitung. Formulir yang sudah masuk tetap tersimpan dalam riwayat.",
        ),
    }
}

/// Names and URLs of a village's stations that are withdrawn and have not moved.
pub(super) fn withdrawn_stations(
    view: &dyn StateView,
    village: RegionCode,
) -> Result<Vec<(String, String)>, ReadError> {
    if village.level() != Level::Village {
        return Ok(Vec::new());
    }
    let closed = closed_children(view, village)?.into_iter().filter(|child| child.closure.cause != "moved");
    Ok(closed.map(|child| (child.name, format!("/tps/{}", child.code))).collect())
}

/// The newest amendments of the given subjects, with times in the local time zone.
pub(super) fn entries(
    view: &dyn StateView,
    subjects: &[Subject],
    place: &str,
) -> Result<Vec<Entry>, ReadError> {
    let mut lines = Vec::new();
    for subject in subjects {
        lines.extend(api_reads::amendments::history(view, *subject)?.amendments);
    }
    lines.sort_by_key(|line| line.index);
    let entry = |line: AmendmentLine| {
        let mut changes: Vec<String> = line.changes.iter().take(SHOWN_MAX).map(change_words).collect();
        let more = omitted(&line.changes, SHOWN_MAX);
        changes.extend((more > 0).then(|| format!("dan {more} perubahan lain")));
        Entry { time: when(&line.at, place), changes, reason: line.reason }
    };
    Ok(lines.into_iter().rev().take(SHOWN_MAX).map(entry).collect())
}

fn change_words(change: &ChangedValue) -> String {
    let (option, field) = change.field.rsplit_once('.').unwrap_or(("", &change.field));
    // The values are rule numbers, which mean nothing to a reader.
    if field == "exemptions" {
        return "Daftar pemeriksaan formulir yang dikecualikan diubah".to_owned();
    }
    let worded = matches!(
        field,
        "status"
            | "count"
            | "coverage"
            | "partial_forms"
            | "short_form"
            | "photo_required"
            | "reason_required"
    );
    let value = |value: &Option<String>| match value.as_deref() {
        None => "kosong".to_owned(),
        Some(value) if worded => word(value).to_owned(),
        Some(value) => format!("\u{201c}{value}\u{201d}"),
    };
    let of = option.strip_prefix("options.").map(|id| format!(" pilihan {id}")).unwrap_or_default();
    format!("{}{of}: semula {}, sekarang {}", word(field), value(&change.before), value(&change.after))
}

fn word(name: &str) -> &str {
    match name {
        "name" => "Nama",
        "kind" => "Jenis",
        "code" => "Kode",
        "regions" => "Wilayah",
        "registered" => "Pemilih terdaftar",
        "order" => "Nomor urut",
        "color" => "Warna",
        "party" => "Partai",
        "poll_day" => "Hari pemungutan",
        "partial_forms" => "Formulir boleh tidak lengkap",
        "short_form" => "Formulir ringkas",
        "photo_required" => "Foto wajib",
        "reason_required" => "Alasan koreksi wajib",
        "coverage" => "Desa/kelurahan yang dihitung",
        "left_out" => "TPS yang tidak ikut",
        "count" => "Hitungan",
        "private" => "belum dibuka",
        "public" => "terbuka untuk umum",
        "whole" => "semua",
        "status" => "Status",
        "successor" => "Pengganti",
        "true" => "ya",
        "false" => "tidak",
        "active" => "aktif",
        "disqualified" => "dibatalkan",
        "retired" => "ditutup",
        "dissolved" => "dialihkan",
        "not_held" => "tidak diadakan",
        "merged" => "digabung",
        "moved" => "pindah",
        other => other,
    }
}
