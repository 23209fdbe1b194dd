//! The boxes of a form as columns. Exports write these names, and `rakit import tallies` reads them.

use api_contract::ballot::ballot;
use table::{Column, Shape};
use tally::contest::ContestOption;

#[derive(Clone, Debug)]
pub struct BoxColumn {
    /// The column name for programs: the box's dot-separated path in a form's JSON.
    pub name: String,
    /// The human-readable column heading, in Indonesian.
    pub heading: String,
    /// The column's name in the data of the 2024 election.
    pub feed_name: String,
    /// For a party's own box, its heading without the label, as in exports up to release 0.5.0.
    plain_heading: Option<String>,
}

/// Number of boxes that precede the vote boxes on a form.
pub const LEADING_BOXES: usize = 22;

/// All boxes in the order of the paper form: first [`LEADING_BOXES`] boxes, then the votes for each option, then valid,
/// invalid and total votes.
pub fn boxes(options: &[ContestOption]) -> Vec<BoxColumn> {
    let single = |name: &str, heading: &str| BoxColumn {
        name: name.to_owned(),
        heading: heading.to_owned(),
        feed_name: table::normalised(heading),
        plain_heading: None,
    };
    let people = |name: &str, heading: &str| {
        [("male", "L"), ("female", "P"), ("total", "J")]
            .map(|(column, letter)| single(&format!("{name}.{column}"), &format!("{heading} {letter}")))
    };
    let mut boxes: Vec<BoxColumn> = [
        people("registered", "DPT"),
        people("turnout.dpt", "Pengguna DPT"),
        people("turnout.dptb", "Pengguna DPTb"),
        people("turnout.dpk", "Pengguna DPK"),
        people("turnout.total", "Pengguna total"),
    ]
    .concat();
    boxes.extend([
        single("ballots.received", "Surat suara diterima"),
        single("ballots.used", "Surat suara digunakan"),
        single("ballots.returned", "Surat suara dikembalikan"),
        single("ballots.unused", "Surat suara tidak digunakan"),
    ]);
    boxes.extend(people("disabled", "Disabilitas"));
    let mut choices = ballot(options);
    choices.sort_by_key(|choice| choice.position);
    boxes.extend((1_usize..).zip(choices).map(|(number, choice)| BoxColumn {
        name: format!("votes.{}", choice.option.id),
        heading: choice.line_with_party(),
        feed_name: format!("suara_p{number}"),
        plain_heading: choice.is_own_box.then(|| choice.line()),
    }));
    boxes.extend([
        single("valid", "Suara sah"),
        single("invalid", "Suara tidak sah"),
        single("total", "Suara total"),
    ]);
    boxes
}

/// The columns in which an export gives each party's total. They are no boxes, so an import knows and ignores them.
pub fn party_totals(options: &[ContestOption]) -> Vec<Column> {
    let headings = ballot(options).into_iter().filter_map(|choice| choice.total_line());
    headings.map(|heading| Column { exact: true, ..Column::optional(&[&heading]) }).collect()
}

/// The columns of a table of forms: the station, then each of [`boxes`]. Only the station and vote columns are
/// required.
pub fn shape(options: &[ContestOption]) -> Shape {
    let column = |column: BoxColumn| Column {
        required: column.name.starts_with("votes."),
        counts: true,
        names: [column.feed_name, format!("form.{}", column.name), column.name, column.heading]
            .into_iter()
            .chain(column.plain_heading)
            .collect(),
        ..Column::optional(&[])
    };
    let station = Column::required(&["kode_tps", "station"]);
    Shape {
        columns: [station].into_iter().chain(boxes(options).into_iter().map(column)).collect(),
        skips_sums: true,
    }
}
