//! Tests that read workbooks through the ZIP central directory, as spreadsheet programs do.

use std::io::{Cursor, Read as _};

use zip::ZipArchive;

use super::*;

/// The files of an archive, in order.
fn files(archive: &[u8]) -> Vec<(String, Vec<u8>)> {
    let mut archive = ZipArchive::new(Cursor::new(archive)).unwrap();
    let mut file = |position| {
        let (mut bytes, mut file) = (Vec::new(), archive.by_index(position).unwrap());
        file.read_to_end(&mut bytes).unwrap();
        (file.name().unwrap().into_owned(), bytes)
    };
    (0..=PARTS.len()).map(&mut file).collect()
}

fn sheet_of(archive: &[u8]) -> String {
    let (name, bytes) = files(archive).pop().unwrap();
    assert_eq!(name, SHEET);
    String::from_utf8(bytes).unwrap()
}

#[test]
fn workbook_cells_have_expected_positions_and_styles() {
    let column = |name: &str, numeric| Column { name: name.to_owned(), numeric };
    let sheet = Sheet {
        title: "A & B".to_owned(),
        source: "Rakit".to_owned(),
        columns: vec![column("TPS", false), column("Suara", true), column("Sah", true)],
        rows: vec![vec![Value::from(" =1<2\u{1}"), Value::Unknown, Value::Count(1_234)]],
        ..Sheet::default()
    };
    let archive = bytes(&sheet).unwrap();
    let names: Vec<String> = files(&archive).into_iter().map(|(name, _)| name).collect();
    assert_eq!(names[..5], PARTS.map(|(name, _)| name));
    let xml = sheet_of(&archive);
    for cell in [
        "<c r=\"A1\" s=\"1\" t=\"inlineStr\"><is><t>A &amp; B</t></is></c>",
        "<row r=\"4\"><c r=\"A4\" s=\"1\" t=\"inlineStr\"><is><t>TPS</t></is></c><c r=\"B4\"",
        "<c r=\"A5\" t=\"inlineStr\"><is><t xml:space=\"preserve\"> =1&lt;2\u{fffd}</t></is></c>\
         <c r=\"C5\" s=\"2\"><v>1234</v></c></row></sheetData></worksheet>",
    ] {
        assert!(xml.contains(cell), "{cell} in {xml}");
    }
}

#[test]
fn columns_are_lettered_as_in_a_spreadsheet() {
    let named = [0, 25, 26, 51, 52, 701, 702].map(letters);
    assert_eq!(named, ["A", "Z", "AA", "AZ", "BA", "ZZ", "AAA"]);
}

#[test]
fn large_workbook_streams_with_a_bounded_buffer() {
    const ROWS: usize = 140_000;
    const WAITING_BYTES_MAX: usize = 128 * 1024;
    let mut book = Workbook::begin(1, &[]).unwrap();
    let mut archive = Vec::new();
    for number in 0..ROWS {
        let count = u64::try_from(number).unwrap();
        book.row(&[Value::from(format!("{number:013}")), Value::Count(count)], Style::Plain).unwrap();
        let ready = book.take();
        assert!(ready.len() < WAITING_BYTES_MAX, "{} bytes waited at row {number}", ready.len());
        archive.extend(ready);
    }
    archive.extend(book.end().unwrap());
    let xml = sheet_of(&archive);
    assert_eq!(xml.matches("<row ").count(), ROWS);
    assert!(xml.contains("<c r=\"B140000\"><v>139999</v></c></row></sheetData>"));
}

#[test]
fn text_resembling_an_ooxml_escape_is_escaped() {
    let mut xml = String::new();
    put_text(&mut xml, "A", "1", "", "a_b_x0041_");
    assert!(xml.contains("<t>a_b_x005F_x0041_</t>"), "{xml}");
}
