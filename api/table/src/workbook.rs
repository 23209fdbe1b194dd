//! Reads the first non-empty sheet of an `.xlsx` or `.ods` workbook as rows of text.
//!
//! Invariant: row n of the sheet becomes line n of the text. The size is checked before the parser sees the file.

use std::io::{self, BufReader, Read as _};
use std::panic::{AssertUnwindSafe, catch_unwind};

use calamine::{Data, Ods, Reader as _, Sheet, SheetVisible, Xlsx};
use quick_xml::events::{BytesStart, Event};
use texts::text;
use zip::ZipArchive;

use crate::Cause;
use crate::fault::shortened;
use crate::spool::{Content, RowWriter, too_large, write_row};

const ODS_CONTENT: &str = "content.xml";
/// Approximate bytes of memory per cell. The parser holds a whole `.ods` file in memory.
const ODS_CELL_BYTES: u64 = 64;
const ODS_BYTES_MAX: u64 = 1 << 30;

pub(crate) fn convert(content: Content, bytes_max: u64, rows: &mut RowWriter) -> io::Result<Vec<Cause>> {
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
    let mut grid = Grid { rows, row: 0, cells: Vec::new(), filled: false };
    let content = BufReader::new(content);
    // The parser uses numbers from the file as indices, so a damaged file can make it panic. Catch the panic to keep
    // the process alive.
    let read = AssertUnwindSafe(|| if is_ods { ods(content, &mut grid) } else { xlsx(content, &mut grid) });
    let unread = catch_unwind(read).unwrap_or_else(|_| Err(io::Error::other("the workbook is damaged")))?;
    write_row(grid.rows, &grid.cells)?;
    let names = shortened(&unread.join(", "));
    let note = text!(both:
        "hanya lembar berisi yang pertama dibaca, bukan {names}",
        "only the first sheet with data is read, not {names}"
    );
    Ok((!unread.is_empty()).then_some(note).into_iter().collect())
}

fn visible(sheets: &[Sheet]) -> std::vec::IntoIter<String> {
    let sheets = sheets.iter().filter(|sheet| sheet.visible == SheetVisible::Visible);
    sheets.map(|sheet| sheet.name.clone()).collect::<Vec<_>>().into_iter()
}

/// Reads the first non-empty visible sheet into `grid`. Returns the names of the visible sheets after it.
fn xlsx(content: BufReader<Content>, grid: &mut Grid<'_>) -> io::Result<Vec<String>> {
    let mut book = Xlsx::new(content).map_err(io::Error::other)?;
    let mut sheets = visible(book.sheets_metadata());
    while !grid.filled
        && let Some(name) = sheets.next()
    {
        let mut cells = book.worksheet_cells_reader(&name).map_err(io::Error::other)?;
        while let Some(cell) = cells.next_cell().map_err(io::Error::other)? {
            grid.put(cell.get_position(), &Data::from(cell.get_value().clone()))?;
        }
    }
    Ok(sheets.collect())
}

fn ods(content: BufReader<Content>, grid: &mut Grid<'_>) -> io::Result<Vec<String>> {
    let mut book = Ods::new(content).map_err(io::Error::other)?;
    let mut sheets = visible(book.sheets_metadata());
    while !grid.filled
        && let Some(name) = sheets.next()
    {
        let range = book.worksheet_range(&name).map_err(io::Error::other)?;
        let (top, left) = range.start().unwrap_or_default();
        for (row, cells) in (top..).zip(range.rows()) {
            (left..).zip(cells).try_for_each(|(column, data)| grid.put((row, column), data))?;
        }
    }
    Ok(sheets.collect())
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
    filled: bool,
}

impl Grid<'_> {
    fn put(&mut self, (row, column): (u32, u32), data: &Data) -> io::Result<()> {
        let text = text(data);
        if text.is_empty() {
            return Ok(());
        }
        while self.row < row {
            write_row(self.rows, &std::mem::take(&mut self.cells))?;
            self.row += 1;
        }
        let column = usize::from(u16::try_from(column).map_err(io::Error::other)?);
        if row < self.row || column < self.cells.len() {
            return Err(io::Error::other("the cells of the sheet are out of order"));
        }
        self.cells.resize(column, String::new());
        self.cells.push(text);
        self.filled = true;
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
        Data::Int(_)
        | Data::Float(_)
        | Data::String(_)
        | Data::Bool(_)
        | Data::DateTimeIso(_)
        | Data::DurationIso(_)
        | Data::Error(_)
        | Data::Empty => data.to_string(),
    }
}
