//! Builds the printable tables (sheets) of a region's results, with a row for each child region or station.
//!
//! The first sheets have a column for each contestant, where a party has its total. For party lists, further sheets have
//! a column for each box. A note names each column. Every sheet has the totals, the progress and the notices.

use api_contract::ballot::OWN_BOX;
use api_contract::demo;
use api_reads::notices::NoticeKind;
use api_reads::standing::{BallotLine, Contestant, Count, Figure, Score, Standing};
use tally::shares::FigureKind;

use super::totals::TotalsRow;
use crate::export::sheet::{Column, Sheet, Value};
use crate::web;

/// Maximum options per sheet; more would be unreadable on A4.
const OPTIONS_MAX: usize = 6;
/// Maximum options per sheet if figures need space for their bases.
const OPTIONS_BESIDE_BASES_MAX: usize = 4;
const FIGURES: [(FigureKind, &str); 3] = [
    (FigureKind::Valid, "Suara sah"),
    (FigureKind::Invalid, "Tidak sah"),
    (FigureKind::Total, "Jumlah suara"),
];

const TOTALS_LEGEND: &str =
    "Suara partai adalah jumlah suara partai dan calonnya. Rinciannya ada di bagian-bagian terakhir.";
const BOXES_LEGEND: &str = "Rincian suara partai dan calon. Jumlah tiap partai ada di bagian-bagian pertama.";

/// A column of votes.
#[derive(Clone, Copy)]
enum Votes<'a> {
    Total(&'a Contestant),
    /// A box of a party's list: that of the party itself, or of a candidate.
    Part(&'a BallotLine),
}

impl Votes<'_> {
    fn score(self, count: &Count) -> Score {
        match self {
            Self::Total(contestant) => count.score(contestant),
            Self::Part(line) => count.option(line.position),
        }
    }

    fn heading(self) -> String {
        match self {
            Self::Part(line) if line.is_own_box => format!("No. {} (partai saja)", line.number),
            Self::Total(Contestant { head: line, .. }) | Self::Part(line) => format!("No. {}", line.number),
        }
    }

    /// The column's name and share. A party's own box has no share, which readers would take for the party's.
    fn note(self, count: &Count) -> String {
        let (Self::Total(Contestant { head: line, .. }) | Self::Part(line)) = self;
        let name = format!("{}. {}", line.number, line.option.name);
        if line.is_own_box && matches!(self, Self::Part(_)) {
            return format!("{name} ({OWN_BOX})");
        }
        let party = line.option.party.as_ref().filter(|_| !line.option.is_party());
        let party = party.map(|party| format!(" ({party})")).unwrap_or_default();
        let share = self.score(count).share().map(|share| format!(": {}", share.text())).unwrap_or_default();
        format!("{name}{party}{share}")
    }
}

/// Splits the results into sheets. Each sheet has a row for every child and a row of totals.
pub(super) fn parts(standing: &Standing) -> Vec<Sheet> {
    // If all of the region's forms give a figure, so do those of each child.
    let has_bases = FIGURES.iter().any(|(kind, _)| standing.count().figure(*kind).is_partial());
    let columns_max = if has_bases { OPTIONS_BESIDE_BASES_MAX } else { OPTIONS_MAX };
    let totals: Vec<Votes<'_>> = standing.contestants().iter().map(Votes::Total).collect();
    let lists = standing.contestants().iter().filter(|one| one.head.is_own_box);
    let boxes: Vec<Votes<'_>> =
        lists.flat_map(|party| [&party.head].into_iter().chain(&party.candidates)).map(Votes::Part).collect();
    let mut parts = Vec::new();
    for (columns, legend) in [(&totals, TOTALS_LEGEND), (&boxes, BOXES_LEGEND)] {
        // Spread the columns evenly over the sheets.
        let count = columns.len().div_ceil(columns_max).max(1);
        let legend = (!boxes.is_empty()).then_some(legend);
        parts.extend(columns.chunks(columns.len().div_ceil(count).max(1)).map(|part| (part, legend)));
    }
    // A contest without options gets one sheet.
    if parts.is_empty() {
        parts.push((&[], None));
    }
    let (all, title) = (parts.len(), title(standing));
    let titled = |(number, (part, legend)): (usize, (&[Votes<'_>], Option<&str>))| {
        let title = if all > 1 { format!("{title}, bagian {number} dari {all}") } else { title.clone() };
        let mut sheet = Sheet { title, ..sheet(standing, part) };
        sheet.notes.extend(legend.map(str::to_owned));
        sheet.notes.extend(has_bases.then(|| Figure::CELL_LEGEND.to_owned()));
        if number == all {
            sheet.endnotes = statement(standing);
        }
        sheet
    };
    (1_usize..).zip(parts).map(titled).collect()
}

pub(super) fn title(standing: &Standing) -> String {
    let has = |kind| standing.notices().has(kind);
    let rehearsal = if has(NoticeKind::Rehearsal) { "LATIHAN: " } else { "" };
    let demo = if has(NoticeKind::Demo) { format!("{} ", demo::NOTICE) } else { String::new() };
    format!("{demo}{rehearsal}{} \u{2013} {}", standing.contest().name, standing.region().name)
}

/// The line that cites the data source, with the time and version of the results, the progress and the notices.
pub(super) fn source_line(standing: &Standing) -> String {
    let time = standing.as_of().at.map_or_else(
        || "belum ada formulir".to_owned(),
        |at| format!("data per {}", web::when(&at, &standing.region().code)),
    );
    let (version, index, progress) = (standing.version(), standing.index(), standing.progress().counts());
    format!(
        "Sumber: formulir C.Hasil TPS, Rakit; {time}, versi {version}, indeks {index}. {progress}. {}",
        notices(standing)
    )
}

/// All notices in one line, for a file whose votes are those on the forms.
pub(super) fn notices(standing: &Standing) -> String {
    let brief = standing.notices().brief();
    if standing.notices().has(NoticeKind::Disqualified) {
        format!("{brief} Perolehan suara dalam tabel seperti di formulir, sebelum pembatalan.")
    } else {
        brief.to_owned()
    }
}

/// The standing in sentences: the leader, the rule, the figures, and the full text of each amendment's notice.
pub(super) fn statement(standing: &Standing) -> Vec<String> {
    let mut sentences = Vec::from_iter(standing.headline().map(|headline| headline.to_string()));
    sentences.extend(standing.rule_sentences());
    sentences.extend(standing.count().figures().iter().map(|figure| format!("{}: {figure}.", figure.name())));
    let amendments = standing.notices().all().iter().filter(|notice| notice.kind.is_amendment());
    sentences.extend(amendments.map(|notice| notice.text.clone()));
    sentences
}

fn sheet(standing: &Standing, votes: &[Votes<'_>]) -> Sheet {
    let has_held = standing.progress().held() > 0;
    let column = |name: &str, numeric| Column { name: name.to_owned(), numeric };
    let mut columns = vec![column(web::children_words(standing.code().level()), false)];
    columns.extend(votes.iter().map(|votes| column(&votes.heading(), true)));
    columns.extend(FIGURES.map(|(_, name)| column(name, true)));
    columns.extend([column("TPS masuk", true), column("Dari", true)]);
    columns.extend(has_held.then(|| column("Ditahan", true)));
    let row = |name: String, count: &Count, kind: TotalsRow| {
        let mut row = vec![Value::Text(name)];
        let cell =
            |votes: &Votes<'_>| Value::from(count.on_forms().map(|_| (kind.votes)(votes.score(count))));
        row.extend(votes.iter().map(cell));
        row.extend(FIGURES.map(|(kind, _)| Value::Text(count.figure(kind).cell())));
        row.extend([count.progress().counted(), count.progress().stations()].map(Value::Count));
        row.extend(has_held.then(|| Value::Count(count.progress().held())));
        row
    };
    let children =
        standing.children().iter().map(|child| row(standing.label(child), &child.count, TotalsRow::ON_FORMS));
    let totals =
        TotalsRow::all(standing).iter().map(|kind| row(kind.label.to_owned(), standing.count(), *kind));
    Sheet {
        notes: votes.iter().map(|votes| votes.note(standing.count())).collect(),
        source: source_line(standing),
        organiser: std::sync::Arc::clone(standing.organiser()),
        file: format!("{}-{}", standing.contest().id, standing.code()),
        columns,
        rows: children.chain(totals).collect(),
        ..Sheet::default()
    }
}
