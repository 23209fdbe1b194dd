//! The columns with a form's metadata: its state, its kind of count and its origin. They are read with any mapping.

use api_contract::words;
use node_client::table_file::TableFile;
use node_setup::text;
use table::{Column, Fault, Row, normalised};
use tally::ids::ContestId;
use tally::station::CountKind;

const STATE: &str = "state";
const KIND: &str = "count_kind";
const CONTEST: &str = "contest";
const REVISION: &str = "revision";
const DEMO: &str = "demo";
const NO: [&str; 7] = ["tidak", "t", "no", "n", "0", "false", "salah"];
/// The abbreviations that KPU (the election commission) uses for the kinds of count.
const SHORT_KINDS: [(&str, CountKind); 5] = [
    ("psu", CountKind::Revote),
    ("pss", CountKind::DelayedVote),
    ("psl", CountKind::ContinuedVote),
    ("hsu", CountKind::Recount),
    ("pussu", CountKind::Recount),
];

/// What an export of Rakit says about where it comes from.
#[derive(Debug, Default, Eq, PartialEq)]
pub struct Origin {
    /// The first contest that the file names, other than the one being imported. The columns alone cannot reveal this,
    /// because contests may share option ids.
    pub other_contest: Option<String>,
    pub rehearsal: bool,
    pub demo: bool,
}

impl Origin {
    /// The origin that a JSON export states outside its rows.
    pub fn of(file: &TableFile, contest: &str) -> Self {
        Self {
            other_contest: other_contest(file.fact(CONTEST), contest),
            rehearsal: file.fact("as_of.rehearsal") == Some("true"),
            demo: file.fact("as_of.demo").is_some(),
        }
    }

    pub(super) fn note(&mut self, row: &Row, contest: &str) {
        // In a file that is no export, a column `contest` may mean anything.
        let own = Some(row.cell(CONTEST)).filter(|own| ContestId::parse(own).is_some() && has_own_state(row));
        self.other_contest = self.other_contest.take().or_else(|| other_contest(own, contest));
        self.rehearsal |= count_kind(row) == Ok(CountKind::Rehearsal);
        let demo = row.cell(DEMO);
        self.demo |= !table::cell::is_unknown(demo) && !NO.contains(&normalised(demo).as_str());
    }
}

fn other_contest(own: Option<&str>, wanted: &str) -> Option<String> {
    own.filter(|own| !own.eq_ignore_ascii_case(wanted)).map(str::to_owned)
}

pub(super) fn columns() -> [Column; 5] {
    // These names are common words, and other feeds have similar ones.
    let exact = |names: &[&str]| Column { exact: true, ..Column::optional(names) };
    [
        Column::optional(&[KIND, "jenis_penghitungan", "jenis_pemungutan", "psu"]),
        exact(&[STATE, "status"]),
        exact(&[CONTEST, "kode_pemilihan"]),
        exact(&[REVISION, "revisi"]),
        exact(&[DEMO]),
    ]
}

fn has_revision(row: &Row) -> bool {
    matches!(row.count(REVISION, u32::MAX), Ok(Some(_)))
}

/// Whether the row has a state that Rakit writes for a form. An operator may have emptied that cell of an export.
fn has_own_state(row: &Row) -> bool {
    if row.cell(STATE).is_empty() {
        has_revision(row)
    } else {
        counted_at_source(row) || check_state(row).is_err()
    }
}

/// Whether the row comes from an export of Rakit. An export leaves unknown boxes empty, so its zeros are real.
pub(super) fn is_exported(row: &Row) -> bool {
    // An export of release 0.3.0 names no contest, but has the headings of all later ones.
    let is_village = |name: &str| ["village", "Desa/kelurahan"].contains(&name);
    let has_columns = || {
        ContestId::parse(row.cell(CONTEST)).is_some()
            || row.header().names.iter().any(|name| is_village(name))
    };
    has_revision(row) && has_own_state(row) && has_columns()
}

/// Refuses a form whose state was `held` (not counted) in the cluster that exported it. If it were imported, this
/// cluster might count it.
pub(super) fn check_state(row: &Row) -> Result<(), Fault> {
    if !["held", "ditahan"].contains(&normalised(row.cell(STATE)).as_str()) {
        return Ok(());
    }
    Err(row.fault(
        STATE,
        text!(both:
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
        other => NO.contains(&other).then_some(CountKind::Regular),
    };
    CountKind::ALL.into_iter().filter(|kind| *kind != CountKind::Unmarked).find(is_named).or_else(short).or_else(answer).ok_or_else(|| {
        row.fault(KIND, text!(both:
            "harus kosong, Reguler, PSU, PSS, PSL, HSU, atau nama lengkapnya, seperti Pemungutan Suara Ulang",
            "must be empty, regular, revote, delayed_vote, continued_vote, recount, delayed_count, or KPU's term for it"
        ))
    })
}
