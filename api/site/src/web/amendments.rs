//! Displays amendments to master data: as notices at the top of a page, and as a history list further down.

use std::collections::BTreeMap;

use api_contract::ballot::ballot;
use api_contract::dto::amendments::{AmendmentLine, ChangedValue, withdrawal_message};
use api_reads::elections;
use api_reads::ports::{ReadError, StateView};
use api_reads::regions::closed_children;
use tally::amendment::{Subject, Withdrawal};
use tally::contest::Contest;
use tally::disqualification::Recipient;
use tally::region::{Level, RegionCode};
use tally::station::Station;

use super::datetime::when;
use super::number::omitted;

/// A page shows at most this many amendments, and at most this many changed values for each. The JSON API has all of
/// them.
const SHOWN_MAX: usize = 10;

const VOID: &str = "Suaranya tidak dihitung untuk persentase, ambang batas, dan kursi.";

#[derive(Clone, Debug)]
pub(super) struct Notice {
    pub(super) text: String,
    /// URL of the page that replaces this one.
    pub(super) successor: Option<String>,
}

/// One amendment, formatted for display.
pub(super) struct Entry {
    pub(super) time: String,
    pub(super) changes: Vec<String>,
    pub(super) reason: Option<String>,
}

/// Notices about the rehearsal, the contest and the region.
pub(super) fn notices(
    view: &dyn StateView,
    contest: &Contest,
    region: RegionCode,
) -> Result<Vec<Notice>, ReadError> {
    let notice = |text: &str, successor| Notice { text: text.to_owned(), successor };
    let mut notices = Vec::new();
    if view.ledger()?.master_data.rehearsal.is_some() {
        notices.push(notice("LATIHAN. Angka ini bukan hasil pemilu dan akan dihapus.", None));
    }
    if contest.status.retired {
        let successor = contest.status.successor.map(|id| view.contest(&id)).transpose()?.flatten();
        let address = successor.map(|contest| format!("/{}/{}", contest.id, contest.region()));
        notices.push(notice("Pemilihan ini sudah ditutup. Formulirnya tetap dapat dibaca.", address));
    }
    notices.extend(disqualifications(view, contest, region).iter().map(|text| notice(text, None)));
    if let Some(successor) = view.region(region)?.and_then(|region| region.successor) {
        let address = contest.held_in(successor).then(|| format!("/{}/{successor}", contest.id));
        notices.push(notice(&format!("Wilayah ini sudah dialihkan ke wilayah {successor}."), address));
    }
    Ok(notices)
}

/// Returns a notice for each disqualified option, giving the reason and what happens to the option's votes. The page of
/// a whole election gets notices only for disqualified parties, not for candidates.
pub(crate) fn disqualifications(view: &dyn StateView, contest: &Contest, region: RegionCode) -> Vec<String> {
    let mut texts = Vec::new();
    for (option, reason, to_party) in disqualified_options(contest) {
        let effect = if to_party { "Suaranya dihitung untuk partainya." } else { VOID };
        texts.push(format!("Nomor {option} dibatalkan. {effect} Alasan: {reason}"));
    }
    let mut parties: BTreeMap<_, Vec<&str>> = BTreeMap::new();
    for part in elections::with_disqualified(view, contest, region) {
        for line in part.contest.options.iter().filter(|option| option.is_party()) {
            if let Some(mark) = part.contest.disqualification(&line.id) {
                parties.entry((line.order, &line.name, &mark.reason)).or_default().push(&part.contest.name);
            }
        }
    }
    for ((number, name, reason), parts) in parties {
        let place = if let [only] = parts[..] { only.to_owned() } else { format!("{} dapil", parts.len()) };
        texts.push(format!("Nomor {number}. {name} dibatalkan di {place}. {VOID} Alasan: {reason}"));
    }
    let more = omitted(&texts, SHOWN_MAX);
    texts.truncate(SHOWN_MAX);
    texts
        .extend((more > 0).then(|| format!("Ada {more} pembatalan lain; semuanya ada di /api/v1/contests.")));
    texts
}

/// For each disqualified option: its number and name, the reason, and whether its party gets its votes.
fn disqualified_options(contest: &Contest) -> Vec<(String, &str, bool)> {
    if !contest.has_disqualified() {
        return Vec::new();
    }
    let recipients = contest.recipients();
    let marked = ballot(&contest.options).into_iter().filter_map(|choice| {
        let to_party = matches!(recipients.get(choice.position), Some(Recipient::Party(_)));
        Some((choice.line(), contest.disqualification(&choice.option.id)?.reason.as_str(), to_party))
    });
    marked.collect()
}

pub(super) fn withdrawal(station: &Station) -> Option<Notice> {
    let withdrawal = station.withdrawal?;
    let successor = withdrawal.successor().map(|code| format!("/tps/{code}"));
    Some(Notice { text: withdrawal_message(withdrawal).indonesian(), successor })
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
    let worded = matches!(field, "status" | "partial_forms" | "photo_required" | "reason_required");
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
        "exemptions" => "Aturan yang dikecualikan",
        "partial_forms" => "Formulir boleh tidak lengkap",
        "photo_required" => "Foto wajib",
        "reason_required" => "Alasan koreksi wajib",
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
