//! The columns with a form's metadata: its state, its kind of count and its contest.

use api_contract::words;
use table::{Column, Fault, Row, cause, normalised};
use tally::station::CountKind;

const STATE: &str = "state";
const KIND: &str = "count_kind";
const CONTEST: &str = "contest";
/// The abbreviations that KPU (the election commission) uses for the kinds of count.
const SHORT_KINDS: [(&str, CountKind); 5] = [
    ("psu", CountKind::Revote),
    ("pss", CountKind::DelayedVote),
    ("psl", CountKind::ContinuedVote),
    ("hsu", CountKind::Recount),
    ("pussu", CountKind::Recount),
];

pub(super) fn kind_column() -> Column {
    Column::optional(&[KIND, "jenis_penghitungan", "jenis_pemungutan", "psu"])
}

pub(super) fn columns() -> [Column; 3] {
    [Column::optional(&[STATE, "status"]), kind_column(), Column::optional(&[CONTEST, "kode_pemilihan"])]
}

/// Refuses a form whose state was `held` (not counted) in the cluster that exported it. If it were imported, this
/// cluster might count it.
pub(super) fn check_state(row: &Row) -> Result<(), Fault> {
    if !["held", "ditahan"].contains(&normalised(row.cell(STATE)).as_str()) {
        return Ok(());
    }
    Err(row.fault(
        STATE,
        cause!(
            "berarti formulir ini tidak dihitung di sumbernya; kosongkan sel ini untuk tetap memuatnya",
            "means that its source does not count this form; empty this cell to load it all the same"
        ),
    ))
}

/// Whether the row's state column says that the exporting cluster counts the form.
pub(crate) fn counted_at_source(row: &Row) -> bool {
    let state = normalised(row.cell(STATE));
    let counted =
        ["reported", "reviewed", "disputed", "certified", "diterima", "sesuai", "tidak sesuai", "disahkan"];
    counted.into_iter().any(|name| normalised(name) == state)
}

/// The contest that the row was exported from. Returns `None` if the row's `state` column is empty. In that case the
/// file is not an export, so its `contest` column may mean anything.
pub(crate) fn exported_contest(row: &Row) -> Option<&str> {
    Some(row.cell(CONTEST)).filter(|contest| !contest.is_empty() && !row.cell(STATE).is_empty())
}

/// Parses the row's kind of count, such as regular or revote. If the column is named `psu` (revote), the cell may also
/// be yes or no.
pub(crate) fn count_kind(row: &Row) -> Result<CountKind, Fault> {
    if table::cell::is_unknown(row.cell(KIND)) {
        return Ok(CountKind::Regular);
    }
    let text = normalised(row.cell(KIND));
    let is_named = |kind: &CountKind| kind.name() == text || normalised(words::count_kind(*kind)) == text;
    let short = || SHORT_KINDS.into_iter().find(|(name, _)| *name == text).map(|(_, kind)| kind);
    let answer = || match text.as_str() {
        _ if row.header().spelling(KIND).is_none_or(|name| normalised(name) != "psu") => None,
        "ya" | "y" | "yes" | "1" | "true" | "benar" => Some(CountKind::Revote),
        "tidak" | "t" | "no" | "n" | "0" | "false" | "salah" => Some(CountKind::Regular),
        _ => None,
    };
    CountKind::ALL.into_iter().filter(|kind| *kind != CountKind::Unmarked).find(is_named).or_else(short).or_else(answer).ok_or_else(|| {
        row.fault(KIND, cause!(
            "harus kosong, Reguler, PSU, PSS, PSL, HSU, atau nama lengkapnya, seperti Pemungutan Suara Ulang",
            "must be empty, regular, revote, delayed_vote, continued_vote, recount, delayed_count, or KPU's term for it"
        ))
    })
}

/// Whether the row explicitly marks its count as regular. False for an empty cell.
pub(crate) fn says_regular(row: &Row) -> bool {
    !table::cell::is_unknown(row.cell(KIND)) && count_kind(row).is_ok_and(|kind| kind == CountKind::Regular)
}
