//! A streaming writer for single-sheet XLSX workbooks (Office Open XML, ECMA-376).
//!
//! Counts are stored as numbers and text as strings. Rows are compressed as they arrive, so memory use is constant and
//! no temporary file is needed.

#[cfg(test)]
mod tests;

use std::fmt::{self, Write as _};
use std::io::{self, Write};
use std::sync::Arc;

use parking_lot::Mutex;
use zip::write::{SimpleFileOptions, StreamWriter};
use zip::{CompressionMethod, DateTime, ZipWriter};

use super::sheet::{Column, ExportError, Sheet, Value, failed};

/// Number of rows above the column headings in a report.
const HEAD_ROWS: u32 = 3;
/// Width of columns, in characters.
const TEXT_WIDTH: u16 = 28;
const COUNT_WIDTH: u16 = 14;
/// The largest count written as a number. Larger counts are written as text, because spreadsheets keep only 15 digits.
const COUNT_MAX: u64 = 999_999_999_999_999;

/// Rows are compressed once they have this many bytes.
const XML_BYTES: usize = 64 * 1024;

const SHEET: &str = "xl/worksheets/sheet1.xml";
const PARTS: [(&str, &[u8]); 5] = [
    ("[Content_Types].xml", include_bytes!("content-types.xml")),
    ("_rels/.rels", include_bytes!("package.rels.xml")),
    ("xl/workbook.xml", include_bytes!("workbook.xml")),
    ("xl/_rels/workbook.xml.rels", include_bytes!("workbook.rels.xml")),
    ("xl/styles.xml", include_bytes!("styles.xml")),
];

/// A cell style, by its index in `styles.xml`.
#[derive(Clone, Copy)]
pub(super) enum Style {
    Plain,
    /// Headings.
    Bold,
    /// Numbers with thousands separators.
    Grouped,
}

/// Compressed output that the caller has not taken yet.
#[derive(Clone, Default)]
struct WorkbookOutput(Arc<Mutex<Vec<u8>>>);

impl WorkbookOutput {
    fn take(&self) -> Vec<u8> {
        std::mem::take(&mut *self.0.lock())
    }
}

impl Write for WorkbookOutput {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.0.lock().extend_from_slice(bytes);
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

pub(super) struct Workbook {
    archive: ZipWriter<StreamWriter<WorkbookOutput>>,
    ready: WorkbookOutput,
    /// Cached column letters.
    letters: Vec<String>,
    line: u32,
    xml: String,
}

impl Workbook {
    /// Starts a sheet with `head_rows` frozen rows and optional column widths.
    pub(super) fn begin(head_rows: u32, widths: &[u16]) -> Result<Self, ExportError> {
        let ready = WorkbookOutput::default();
        let mut archive = ZipWriter::new_stream(ready.clone());
        // A fixed timestamp, the earliest that ZIP allows, keeps the output deterministic.
        let packed = SimpleFileOptions::default()
            .compression_method(CompressionMethod::Deflated)
            .compression_level(Some(api_http::packing::QUICK_EFFORT.into()))
            .last_modified_time(DateTime::DEFAULT);
        for (name, bytes) in PARTS {
            archive.start_file(name, packed).map_err(failed)?;
            archive.write_all(bytes).map_err(failed)?;
        }
        archive.start_file(SHEET, packed).map_err(failed)?;
        let mut book = Self { archive, ready, letters: Vec::new(), line: 0, xml: String::new() };
        book.head(head_rows, widths).map_err(failed)?;
        book.flush_xml()?;
        Ok(book)
    }

    fn head(&mut self, head_rows: u32, widths: &[u16]) -> fmt::Result {
        self.xml.push_str("<?xml version=\"1.0\" encoding=\"UTF-8\" standalone=\"yes\"?>\n");
        self.xml.push_str("<worksheet xmlns=\"http://schemas.openxmlformats.org/spreadsheetml/2006/main\">");
        let first = head_rows + 1;
        write!(
            self.xml,
            "<sheetViews><sheetView workbookViewId=\"0\"><pane xSplit=\"1\" ySplit=\"{head_rows}\" topLeftCell=\"B{first}\" activePane=\"bottomRight\" state=\"frozen\"/></sheetView></sheetViews>"
        )?;
        if !widths.is_empty() {
            self.xml.push_str("<cols>");
            for (column, width) in (1_u16..).zip(widths) {
                write!(
                    self.xml,
                    "<col min=\"{column}\" max=\"{column}\" width=\"{width}\" customWidth=\"1\"/>"
                )?;
            }
            self.xml.push_str("</cols>");
        }
        self.xml.push_str("<sheetData>");
        Ok(())
    }

    /// Writes a row. Unknown values become empty cells.
    pub(super) fn row(&mut self, cells: &[Value], style: Style) -> Result<(), ExportError> {
        self.line += 1;
        while self.letters.len() < cells.len() {
            self.letters.push(letters(self.letters.len()));
        }
        self.cells(cells, style);
        if self.xml.len() < XML_BYTES { Ok(()) } else { self.flush_xml() }
    }

    fn cells(&mut self, cells: &[Value], style: Style) {
        let Self { letters, xml, .. } = self;
        let (line, mut digits) = (&self.line.to_string(), itoa::Buffer::new());
        let (texts, counts) = match style {
            Style::Plain => ("", ""),
            Style::Bold => (" s=\"1\"", " s=\"1\""),
            Style::Grouped => ("", " s=\"2\""),
        };
        xml.extend(["<row r=\"", line, "\">"]);
        for (value, column) in cells.iter().zip(letters) {
            match value {
                Value::Text(text) => put_text(xml, column, line, texts, text),
                Value::Count(count) if *count > COUNT_MAX => {
                    put_text(xml, column, line, texts, digits.format(*count));
                }
                Value::Count(count) => {
                    xml.extend([
                        "<c r=\"",
                        column,
                        line,
                        "\"",
                        counts,
                        "><v>",
                        digits.format(*count),
                        "</v></c>",
                    ]);
                }
                Value::Unknown => {}
            }
        }
        xml.push_str("</row>");
    }

    fn flush_xml(&mut self) -> Result<(), ExportError> {
        self.archive.write_all(self.xml.as_bytes()).map_err(failed)?;
        self.xml.clear();
        Ok(())
    }

    /// Finishes the workbook and returns the remaining output.
    pub(super) fn end(mut self) -> Result<Vec<u8>, ExportError> {
        self.xml.push_str("</sheetData></worksheet>");
        self.flush_xml()?;
        self.archive.finish().map_err(failed)?;
        Ok(self.ready.take())
    }

    /// Takes the output written so far.
    pub(super) fn take(&self) -> Vec<u8> {
        self.ready.take()
    }
}

/// The column letters for a position: `A` to `Z`, `AA` and so on.
fn letters(position: usize) -> String {
    const LETTERS: usize = 26;
    let before = (position / LETTERS).checked_sub(1).map(letters).unwrap_or_default();
    before.chars().chain(('A'..='Z').nth(position % LETTERS)).collect()
}

/// Writes a text cell. Characters that XML cannot represent become a replacement character.
fn put_text(xml: &mut String, column: &str, line: &str, style: &str, text: &str) {
    let spaces = if text.trim() == text { "" } else { " xml:space=\"preserve\"" };
    xml.extend(["<c r=\"", column, line, "\"", style, " t=\"inlineStr\"><is><t", spaces, ">"]);
    for (at, letter) in text.char_indices() {
        match letter {
            // Escape the underscore, or a spreadsheet would read `_x0041_` as `A` (ECMA-376, 22.9.2.19).
            '_' if matches!(text.as_bytes().get(at..), Some([_, b'x', _, _, _, _, b'_', ..])) => {
                xml.push_str("_x005F_");
            }
            '&' => xml.push_str("&amp;"),
            '<' => xml.push_str("&lt;"),
            '>' => xml.push_str("&gt;"),
            '\0'..='\u{8}' | '\u{b}' | '\u{c}' | '\u{e}'..='\u{1f}' | '\u{fffe}' | '\u{ffff}' => {
                xml.push('\u{fffd}');
            }
            other => xml.push(other),
        }
    }
    xml.push_str("</t></is></c>");
}

/// Writes a report as a workbook, with its title and source above the headings.
pub(super) fn bytes(sheet: &Sheet) -> Result<Vec<u8>, ExportError> {
    let width = |column: &Column| if column.numeric { COUNT_WIDTH } else { TEXT_WIDTH };
    let widths: Vec<u16> = sheet.columns.iter().map(width).collect();
    let mut book = Workbook::begin(HEAD_ROWS + 1, &widths)?;
    book.row(&[Value::from(sheet.title.as_str())], Style::Bold)?;
    book.row(&[Value::from(sheet.source.as_str())], Style::Plain)?;
    book.row(&[], Style::Plain)?;
    book.row(&sheet.headings(), Style::Bold)?;
    for row in &sheet.rows {
        book.row(row, Style::Grouped)?;
    }
    if let Some(cut) = sheet.cut_line() {
        book.row(&[], Style::Plain)?;
        book.row(&[Value::from(cut)], Style::Plain)?;
    }
    book.end()
}
