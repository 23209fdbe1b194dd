//! Reads the visible sheets of an `.xlsx` or `.ods` workbook as rows of text.
//!
//! Invariant: row n of a sheet becomes line n of its text. The size is checked before the parser sees the file.

use std::collections::BTreeMap;
use std::io::{self, BufReader, Read as _};
use std::ops::Range;
use std::panic::{AssertUnwindSafe, catch_unwind};

use calamine::{Data, Dimensions, Ods, Reader as _, SheetType, SheetVisible, Xlsx};
use quick_xml::events::{BytesStart, Event};
use zip::ZipArchive;

use crate::cell::LINE_BREAK;
use crate::spool::{Content, RowWriter, too_large, write_row};

/// Maximum number of sheets with content. A regency has fewer villages.
const SHEETS_MAX: usize = 2_000;
/// A number with this many digits is a code, not a count.
const CODE_DIGITS_MIN: usize = 10;
const ODS_CONTENT: &str = "content.xml";
/// Approximate bytes of memory per cell. The parser holds a whole `.ods` file in memory.
const ODS_CELL_BYTES: u64 = 64;
const ODS_BYTES_MAX: u64 = 1 << 30;

/// A sheet that has content.
#[derive(Clone, Debug)]
pub(crate) struct Sheet {
    pub(crate) name: String,
    /// Its place among the visible sheets, from 1; 0 if no other sheet has content.
    pub(crate) number: u32,
    /// Its part of the converted text.
    pub(crate) bytes: Range<u64>,
}

pub(crate) fn convert(content: Content, bytes_max: u64, rows: &mut RowWriter) -> io::Result<Vec<Sheet>> {
    let mut archive = ZipArchive::new(BufReader::new(content.clone()))?;
    let mut left = bytes_max;
    for position in 0..archive.len() {
        let unpacked = io::copy(&mut archive.by_index(position)?.take(left), &mut io::sink())?;
        left = left.checked_sub(unpacked).filter(|left| *left > 0).ok_or_else(|| too_large(bytes_max))?;
    }
    let is_ods = archive.index_for_name(ODS_CONTENT).is_some();
    if is_ods {
        check_ods(BufReader::new(archive.by_name(ODS_CONTENT)?), bytes_max.min(ODS_BYTES_MAX))?;
    }
    let content = BufReader::new(content);
    // The parser uses numbers from the file as indices, so a damaged file can make it panic. Catch the panic to keep
    // the process alive.
    let read = AssertUnwindSafe(|| if is_ods { ods(content, rows) } else { xlsx(content, rows) });
    catch_unwind(read).unwrap_or_else(|_| Err(io::Error::other("the workbook is damaged")))
}

fn visible(sheets: &[calamine::Sheet]) -> Vec<String> {
    let is_table = |sheet: &&calamine::Sheet| {
        sheet.visible == SheetVisible::Visible && sheet.typ == SheetType::WorkSheet
    };
    sheets.iter().filter(is_table).map(|sheet| sheet.name.clone()).collect()
}

/// Writes one sheet after the other. `fill` puts the cells of the sheet with this name into the grid.
fn write_sheets(
    names: Vec<String>,
    rows: &mut RowWriter,
    mut fill: impl FnMut(&str, &mut Grid<'_>) -> io::Result<()>,
) -> io::Result<Vec<Sheet>> {
    let mut sheets = Vec::new();
    for (number, name) in (1..).zip(names) {
        let start = rows.get_ref().bytes();
        let (merged, copies) = Default::default();
        let mut grid = Grid { rows: &mut *rows, row: 0, cells: Vec::new(), merged, copies };
        fill(&name, &mut grid)?;
        if grid.cells.is_empty() {
            continue;
        }
        grid.end_row()?;
        rows.flush()?;
        if sheets.len() == SHEETS_MAX {
            return Err(io::Error::other(format!("the workbook has more than {SHEETS_MAX} sheets")));
        }
        sheets.push(Sheet { name, number, bytes: start..rows.get_ref().bytes() });
    }
    if let [only] = sheets.as_mut_slice() {
        only.number = 0;
    }
    Ok(sheets)
}

fn xlsx(content: BufReader<Content>, rows: &mut RowWriter) -> io::Result<Vec<Sheet>> {
    let mut book = Xlsx::new(content).map_err(io::Error::other)?;
    write_sheets(visible(book.sheets_metadata()), rows, |name, grid| {
        let merged = book.merge_cells_by_sheet_name(name).map_err(io::Error::other)?;
        grid.merged = merged.into_iter().map(|Dimensions { start, end }| (start, end.0)).collect();
        let mut cells = book.worksheet_cells_reader(name).map_err(io::Error::other)?;
        while let Some(cell) = cells.next_cell().map_err(io::Error::other)? {
            grid.put(cell.get_position(), &Data::from(cell.get_value().clone()))?;
        }
        Ok(())
    })
}

fn ods(content: BufReader<Content>, rows: &mut RowWriter) -> io::Result<Vec<Sheet>> {
    let mut book = Ods::new(content).map_err(io::Error::other)?;
    write_sheets(visible(book.sheets_metadata()), rows, |name, grid| {
        let range = book.worksheet_range(name).map_err(io::Error::other)?;
        let (top, left) = range.start().unwrap_or_default();
        for (row, cells) in (top..).zip(range.rows()) {
            (left..).zip(cells).try_for_each(|(column, data)| grid.put((row, column), data))?;
        }
        Ok(())
    })
}

/// Refuses an `.ods` that expands to more than `bytes_max`. The format stores equal cells and rows once, with a repeat
/// count, so a few bytes can expand to gigabytes.
#[warn(clippy::arithmetic_side_effects)]
fn check_ods(xml: impl io::BufRead, bytes_max: u64) -> io::Result<()> {
    let attribute = |tag: &BytesStart<'_>, name: &str| {
        tag.try_get_attribute(name).ok().flatten().map(|one| one.value.to_string())
    };
    let repeats = |tag: &BytesStart<'_>, name: &str| {
        attribute(tag, name).and_then(|count| count.parse().ok()).unwrap_or(1_u64)
    };
    let (mut reader, mut buffer) = (quick_xml::Reader::from_reader(xml), Vec::new());
    let (mut row, mut column, mut rows, mut columns) = (0_u64, 0_u64, 0_u64, 0_u64);
    let (mut row_repeats, mut copies, mut texts) = (1_u64, 0_u64, 0_u64);
    let (mut cells, mut earlier_sheets) = (0_u64, 0_u64);
    loop {
        let start = reader.buffer_position();
        match reader.read_event_into(&mut buffer).map_err(io::Error::other)? {
            Event::Start(tag) | Event::Empty(tag) => match tag.name().as_ref() {
                "table:table" => {
                    earlier_sheets = cells;
                    (row, rows, columns) = (0, 0, 0);
                }
                "table:table-row" => {
                    row_repeats = repeats(&tag, "table:number-rows-repeated");
                    (row, column, copies) = (row.saturating_add(row_repeats), 0, 0);
                }
                "table:table-cell" | "table:covered-table-cell" => {
                    let count = repeats(&tag, "table:number-columns-repeated");
                    let has_value = |key: &str| key.starts_with("office:") || key == "table:formula";
                    let filled = tag.attributes().flatten().any(|one| has_value(one.key.as_ref()));
                    column = column.saturating_add(count);
                    copies = if filled { count.saturating_mul(row_repeats) } else { 0 };
                    if filled {
                        (rows, columns) = (row, columns.max(column));
                    }
                }
                "text:s" => texts = texts.saturating_add(repeats(&tag, "text:c").saturating_mul(copies)),
                _ => {}
            },
            Event::Eof => return Ok(()),
            Event::End(_)
            | Event::Text(_)
            | Event::CData(_)
            | Event::Comment(_)
            | Event::Decl(_)
            | Event::PI(_)
            | Event::DocType(_)
            | Event::GeneralRef(_) => {}
        }
        texts = texts.saturating_add(reader.buffer_position().saturating_sub(start).saturating_mul(copies));
        cells = earlier_sheets.saturating_add(rows.saturating_mul(columns));
        if cells.saturating_mul(ODS_CELL_BYTES).max(texts) > bytes_max {
            return Err(too_large(bytes_max));
        }
        buffer.clear();
    }
}

/// Groups cells into rows. The cells must arrive in reading order.
struct Grid<'w> {
    rows: &'w mut RowWriter,
    row: u32,
    cells: Vec<String>,
    /// The last row of each merged cell, by its first row and column.
    merged: BTreeMap<(u32, u32), u32>,
    /// For each column, the text of a merged cell that reaches further down, and its last row.
    copies: BTreeMap<usize, (String, u32)>,
}

impl Grid<'_> {
    /// Writes the current row. If it has cells of its own, it also gets the merged cells that reach into it.
    fn end_row(&mut self) -> io::Result<()> {
        let mut cells = std::mem::take(&mut self.cells);
        if !cells.is_empty() {
            self.copies.retain(|_, (_, last)| *last >= self.row);
            for (column, (text, _)) in &self.copies {
                cells.resize(cells.len().max(column + 1), String::new());
                if cells[*column].is_empty() {
                    cells[*column].clone_from(text);
                }
            }
        }
        self.row = self.row.saturating_add(1);
        write_row(self.rows, &cells)
    }

    fn put(&mut self, (row, column): (u32, u32), data: &Data) -> io::Result<()> {
        let text = text(data);
        if text.is_empty() {
            return Ok(());
        }
        while self.row < row {
            self.end_row()?;
        }
        let last_row = self.merged.remove(&(row, column));
        let column = usize::from(u16::try_from(column).map_err(io::Error::other)?);
        if row < self.row || column < self.cells.len() {
            return Err(io::Error::other("the cells of the sheet are out of order"));
        }
        self.cells.resize(column, String::new());
        // A name or a code holds for each of its rows. A count would be counted several times.
        let is_label = || text.contains(char::is_alphabetic) || text.len() >= CODE_DIGITS_MIN;
        if let Some(last) = last_row.filter(|last| *last > row && is_label()) {
            self.copies.insert(column, (text.clone(), last));
        }
        self.cells.push(text);
        Ok(())
    }
}

fn text(data: &Data) -> String {
    match data {
        // A date is stored as a number, and must not be mistaken for a count.
        Data::DateTime(time) => {
            let (year, month, day, ..) = time.to_ymd_hms_milli();
            format!("{year:04}-{month:02}-{day:02}")
        }
        Data::String(text) => text.replace('\n', LINE_BREAK.encode_utf8(&mut [0; 4])),
        Data::Int(_)
        | Data::Float(_)
        | Data::Bool(_)
        | Data::DateTimeIso(_)
        | Data::DurationIso(_)
        | Data::Error(_)
        | Data::Empty => data.to_string(),
    }
}
