//! Builds the printable tables (sheets) of a region's results, with a row for each child region or station.
//!
//! Every option has a column on one of the sheets, and a footnote gives the option's name. Every sheet has the totals.

use api_contract::ballot::{Choice, ballot};
use api_contract::dto::results::{ResultChild, ResultsPage, Totals};
use api_contract::dto::text::grouped;
use tally::contest::{Contest, ContestOption};
use tally::region::Level;

use crate::export::sheet::{Column, Sheet, Value};
use crate::web;

/// Maximum options per sheet; more would be unreadable on A4.
const OPTIONS_MAX: usize = 6;

type BallotOption<'a> = Choice<'a, ContestOption>;

/// Splits the results into sheets. Each sheet has a row for every child and a row of totals.
pub(super) fn parts(page: &ResultsPage, contest: &Contest, notes: &[String]) -> Vec<Sheet> {
    let choices = ballot(&contest.options);
    // Spread the options evenly over the sheets. A contest without options gets one sheet.
    let sheets = choices.len().div_ceil(OPTIONS_MAX).max(1);
    let mut parts: Vec<&[BallotOption<'_>]> = choices.chunks(choices.len().div_ceil(sheets).max(1)).collect();
    if parts.is_empty() {
        parts.push(&[]);
    }
    let all = parts.len();
    let title = title(page, contest);
    let titled = |(number, part): (usize, &[BallotOption<'_>])| {
        let title = if all > 1 { format!("{title}, bagian {number} dari {all}") } else { title.clone() };
        let mut sheet = Sheet { title, ..sheet(page, contest, part) };
        sheet.notes.extend_from_slice(notes);
        sheet
    };
    (1_usize..).zip(parts).map(titled).collect()
}

pub(super) fn title(page: &ResultsPage, contest: &Contest) -> String {
    let rehearsal = if page.as_of.rehearsal { "LATIHAN: " } else { "" };
    let demo = page.as_of.demo.as_ref().map(|notice| format!("{notice} ")).unwrap_or_default();
    format!("{demo}{rehearsal}{} \u{2013} {}", contest.name, page.region.name)
}

/// The line that cites the data source, with the time and version of the results.
pub(super) fn source_line(page: &ResultsPage) -> String {
    let time = page.as_of.at.as_deref().map_or_else(
        || "belum ada formulir".to_owned(),
        |at| format!("data per {}", web::when(at, &page.region.code)),
    );
    format!(
        "Sumber: formulir C.Hasil TPS, Rakit; {time}, versi {}, indeks {}. Hasil sementara, bukan hasil resmi.",
        page.as_of.version, page.as_of.index
    )
}

fn sheet(page: &ResultsPage, contest: &Contest, choices: &[BallotOption<'_>]) -> Sheet {
    let level = Level::ALL.into_iter().find(|level| level.name() == page.region.level);
    let column = |name: String, numeric| Column { name, numeric };
    let mut columns = vec![column(web::children_words(level.unwrap_or(Level::Nation)).to_owned(), false)];
    columns.extend(choices.iter().map(|choice| column(format!("No. {}", choice.number()), true)));
    for name in ["Suara sah", "Tidak sah", "Jumlah suara", "TPS masuk", "Dari"] {
        columns.push(column(name.to_owned(), true));
    }
    let children = page.children.iter().map(|child| match child {
        ResultChild::Region(line) => {
            let progress = &line.progress;
            row(choices, &page.label(line), Some(&line.totals), progress.reported, progress.stations)
        }
        ResultChild::Station(line) => {
            row(choices, &line.label(), line.totals.as_ref(), u64::from(line.revision > 0), 1)
        }
    });
    let all = row(choices, "Jumlah", Some(&page.totals), page.progress.reported, page.progress.stations);
    let rows = children.chain([all]).collect();
    let counted = page.totals.counted();
    let note = |choice: &BallotOption<'_>| match counted.sum() {
        0 => choice.line_with_party(),
        whole => {
            let share = web::percent(counted.at(choice.position), whole);
            format!("{}: {share}", choice.line_with_party())
        }
    };
    let partial = (page.progress.partial > 0).then(|| {
        let forms = grouped(page.progress.partial);
        format!("{forms} formulir belum lengkap; bagian yang tidak diketahui tidak ikut dijumlahkan.")
    });
    Sheet {
        notes: choices.iter().map(note).chain(partial).collect(),
        source: source_line(page),
        file: format!("{}-{}", contest.id, page.region.code),
        columns,
        rows,
        ..Sheet::default()
    }
}

fn row(
    choices: &[BallotOption<'_>],
    name: &str,
    totals: Option<&Totals>,
    reported: u64,
    stations: u64,
) -> Vec<Value> {
    let votes = |choice: &BallotOption<'_>| totals?.votes.0.get(choice.position).map(|(_, votes)| *votes);
    // If the options have votes but `valid` and `total` are both 0, the forms omitted those two figures. Show them as
    // unknown.
    let summed = totals.filter(|totals| {
        totals.total > 0 || totals.valid > 0 || totals.votes.0.iter().all(|(_, votes)| *votes == 0)
    });
    let mut row = vec![Value::from(name)];
    row.extend(choices.iter().map(|choice| Value::from(votes(choice))));
    row.extend([
        Value::from(summed.map(|totals| totals.valid)),
        Value::from(summed.map(|totals| totals.invalid)),
        Value::from(summed.map(|totals| totals.total)),
        Value::Count(reported),
        Value::Count(stations),
    ]);
    row
}
