//! Reads the votes from rendered pages and files by their labels, and compares them with the model.
//!
//! Invariant: no check adds up a party's boxes itself. A total must stand in the outlet, under the party's number.

use std::collections::BTreeMap;

use api_contract::dto::text::grouped;
use serde_json::{Value, json};

use super::Case;
use super::model::{Contestant, Expected, Votes, percent};
use super::wording::part;
use crate::web::tests::text;

const AMENDED: &str = "Jumlah setelah pembatalan";
/// The heading of each figure in a table for people, and its key in JSON.
const FIGURE_COLUMNS: [(&str, &str); 5] = [
    ("Suara sah", "valid"),
    ("Suara tidak sah", "invalid"),
    ("Suara total", "total"),
    ("Pengguna total J", "turnout"),
    ("DPT J", "registered"),
];

impl Expected {
    fn percent_of(&self, contestant: &Contestant) -> String {
        percent(contestant.votes, self.votes()).unwrap_or_else(|| "\u{2013}".to_owned())
    }

    /// The heading and the votes of each column of a PDF: all totals, then all boxes of party lists.
    fn pdf_columns(&self) -> Vec<(String, Votes)> {
        let mut columns: Vec<_> =
            self.contestants.iter().map(|(number, one)| (format!("No. {number}"), one.total())).collect();
        for (number, one) in &self.contestants {
            columns.extend(one.boxes.iter().map(|(own, votes)| match own {
                0 => (format!("No. {number} (partai saja)"), *votes),
                _ => (format!("No. {number}.{own}"), *votes),
            }));
        }
        columns
    }
}

/// Checks the bars and the party lists of a region's page.
pub(super) fn page(html: &str, expected: &Expected) {
    for (number, one) in &expected.contestants {
        let bar = text(part(html, &format!("<li id=\"nomor-{number}\""), "</li>"));
        expected.assert_has(&bar, &format!("{} {} suara", expected.percent_of(one), grouped(one.votes)));
        if one.boxes.len() > 1 {
            let own = one.boxes[&0];
            let list = text(part(html, &format!("<table id=\"partai-{number}\""), "</table>"));
            expected.assert_has(&list, &format!("Suara partai saja {} ", grouped(own.counted)));
            expected.assert_has(&list, &format!("Jumlah {} ", grouped(one.votes)));
        }
    }
}

/// Checks the bars and the form on the page of each station of a village.
pub(super) fn stations(case: &Case) {
    for (code, expected) in &case.expected.station_votes {
        let html = case.html_at(&format!("/tps/{code}/{}", case.id)).unwrap();
        let form = part(&html, "id=\"formulir\"", "</section>");
        for (number, one) in &expected.contestants {
            let bar = text(part(&html, &format!("aria-label=\"Nomor urut {number}\""), "</li>"));
            expected.assert_has(&bar, &format!("{} {} ", grouped(one.votes), expected.percent_of(one)));
            if let Some(own) = one.boxes.get(&0) {
                let line = text(part(form, &format!("<span class=\"number\">{number}</span>"), "</tr>"));
                expected.assert_has(&line, &format!("(suara partai saja) {} ", grouped(own.on_forms)));
            }
        }
    }
}

/// The votes in the PDF's row that begins with `label`, each with its heading. `text` has one line for each cell.
fn pdf_row(text: &str, label: &str, namesakes_before: usize) -> Vec<(String, String)> {
    let mut row = Vec::new();
    for page in text.split("Halaman ") {
        let headings = page.lines().filter(|line| line.starts_with("No. "));
        let is_label = |line: &str| {
            line == label || label == "WILAYAH" && line.starts_with(label) && !line.contains('.')
        };
        let mut starts = page.lines().enumerate().filter(|(_, line)| is_label(line));
        if let Some((start, _)) = starts.nth(namesakes_before) {
            let cells = headings.zip(page.lines().skip(start + 1));
            row.extend(cells.map(|(heading, cell)| (heading.to_owned(), cell.to_owned())));
        }
    }
    row
}

pub(super) fn pdf(text: &str, expected: &Expected) {
    let row = |of: &Expected, pick: fn(Votes) -> u64| -> Vec<(String, String)> {
        let own = BTreeMap::from_iter(of.pdf_columns());
        let cell = |heading: &String| grouped(pick(own.get(heading).copied().unwrap_or_default()));
        expected.pdf_columns().iter().map(|(heading, _)| (heading.clone(), cell(heading))).collect()
    };
    assert_eq!(pdf_row(text, "Jumlah", 0), row(expected, |votes| votes.on_forms), "{text}");
    let amended = if expected.is_amended() { row(expected, |votes| votes.counted) } else { Vec::new() };
    assert_eq!(pdf_row(text, AMENDED, 0), amended, "{text}");
    for (position, (_, child)) in expected.children.iter().enumerate() {
        assert_eq!(pdf_row(text, "WILAYAH", position), row(child, |votes| votes.on_forms), "{text}");
    }
    for (number, one) in &expected.contestants {
        let mut notes = text.lines().filter(|line| line.starts_with(&format!("{number}. ")));
        let share = notes.next().unwrap().rsplit_once(": ").map(|(_, share)| share);
        assert_eq!(share, percent(one.votes, expected.votes()).as_deref(), "{text}");
        assert!(one.boxes.is_empty() || notes.all(|note| note.ends_with(" (suara partai saja)")), "{text}");
    }
}

/// A row of a table for people: its cells by their headings, without the empty ones.
type Row = BTreeMap<String, String>;

pub(super) fn csv(file: &str, expected: &Expected) {
    let mut reader = csv::ReaderBuilder::new().delimiter(b';').from_reader(file.as_bytes());
    let mut rows: Vec<Row> = reader.deserialize().map(Result::unwrap).collect();
    for row in &mut rows {
        row.retain(|_, cell| !cell.is_empty());
    }
    table(&rows, expected);
}

pub(super) fn workbook(xml: &str, expected: &Expected) {
    let cell = |cell: &str| {
        let column: String = cell.chars().take_while(char::is_ascii_uppercase).collect();
        (column, text(&format!("<{cell}")))
    };
    // The title and the source line precede the headings.
    let mut rows = xml.split("<row ").skip(3).map(|row| row.split("<c r=\"").skip(1).map(cell));
    let headings: Row = rows.next().unwrap().collect();
    let rows = rows.map(|row| row.map(|(column, cell)| (headings[&column].clone(), cell)).collect());
    table(&rows.collect::<Vec<Row>>(), expected);
}

/// Checks that the rows of totals equal the model, and that the counted stations add up to them.
fn table(rows: &[Row], expected: &Expected) {
    let (stations, totals) = rows.split_at(expected.stations.try_into().unwrap());
    let labels: Vec<&str> = totals.iter().map(|row| row["Kode TPS"].as_str()).collect();
    assert_eq!(labels, ["Jumlah", AMENDED][..=usize::from(expected.is_amended())]);
    let picks: [fn(Votes) -> u64; 2] = [|votes| votes.on_forms, |votes| votes.counted];
    for (row, pick) in totals.iter().zip(picks) {
        totals_row(row, pick, expected);
    }
    let count = |cell: &String| cell.parse::<u64>().ok();
    for (heading, total) in totals[0].iter().filter_map(|(heading, cell)| Some((heading, count(cell)?))) {
        let counted = stations.iter().filter(|row| row["Status"] != "Ditahan");
        assert_eq!(counted.filter_map(|row| count(row.get(heading)?)).sum::<u64>(), total, "{heading}");
    }
}

fn totals_row(row: &Row, pick: fn(Votes) -> u64, expected: &Expected) {
    // The label in brackets and the count of each column with a ballot number.
    let columns = |number: String| -> Vec<(&str, u64)> {
        let own = row.iter().filter(|(heading, _)| heading.starts_with(&format!("{number}. ")));
        own.map(|(heading, cell)| (heading.rsplit('(').next().unwrap(), cell.parse().unwrap())).collect()
    };
    let counts = |number: String| columns(number).into_iter().map(|(_, count)| count).collect::<Vec<_>>();
    for (number, one) in &expected.contestants {
        if one.boxes.is_empty() {
            assert_eq!(counts(number.to_string()), [pick(one.total())], "{row:?}");
        }
        for (own, votes) in &one.boxes {
            if *own == 0 {
                let total = ("jumlah suara partai dan calon)", pick(one.total()));
                assert_eq!(columns(number.to_string()), [total, ("suara partai saja)", pick(*votes))]);
            } else {
                assert_eq!(counts(format!("{number}.{own}")), [pick(*votes)], "{row:?}");
            }
        }
    }
    for (heading, key) in FIGURE_COLUMNS {
        let shown = row.get(heading).map(|cell| cell.parse::<u64>().unwrap());
        // A form's voter list of 0 is a number in the table, and unknown in the figure.
        let shown = shown.filter(|sum| key != "registered" || *sum > 0 || !expected.is_unknown(key));
        assert_eq!(shown, (!expected.is_unknown(key)).then(|| expected.figure(key).0), "{heading}: {row:?}");
    }
    assert_eq!(row["Provinsi"].contains("ditahan tidak dijumlahkan"), expected.held > 0, "{row:?}");
}

/// Checks the rows from which the kiosk draws its screen and its slip, for a region or a station.
pub(super) fn kiosk(sheet: &Value, expected: &Expected) {
    let rows = sheet["rows"].as_array().unwrap();
    assert_eq!(rows.len(), expected.contestants.len(), "{sheet}");
    for (row, (number, one)) in rows.iter().zip(&expected.contestants) {
        assert_eq!(
            json!([row["number"], row["votes"], row["share"]["text"], row["note"].is_string()]),
            json!([
                number.to_string(),
                grouped(one.votes),
                expected.percent_of(one),
                one.votes < one.on_forms
            ])
        );
        if one.boxes.len() < 2 {
            assert!(row["own"].is_null() && row["candidates"].is_null(), "{row}");
            continue;
        }
        assert_eq!(row["own"], json!({"name": "Suara partai saja", "votes": grouped(one.boxes[&0].counted)}));
        let shown = |line: &Value| json!([line["name"].as_str().unwrap().split(' ').next(), line["votes"]]);
        let listed =
            |(own, votes): (&u32, &Votes)| json!([format!("{number}.{own}"), grouped(votes.counted)]);
        assert_eq!(
            row["candidates"].as_array().unwrap().iter().map(shown).collect::<Value>(),
            one.boxes.range(1..).map(listed).collect::<Value>()
        );
    }
}
