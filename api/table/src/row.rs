//! The rows below a header, and their cells as counts, codes and names.

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::sync::Arc;

use crate::header::Spellings;
use crate::records::{Record, Records};
use crate::{Cause, ColumnKey, Fault, Header, Input, REJECT_COLUMNS, Shape, cause, cell, normalised};

/// Maximum number of lines in a file. The limit exists because callers keep some data in memory for each row. The
/// largest real table has 1.6 million lines.
const LINE_MAX: u64 = 20_000_000;

/// An iterator over the rows that hold data. It ends after it yields an `Err`. A row that fails [`Row::check`] does not
/// end it.
pub struct Table {
    header: Arc<Header>,
    records: Option<Records>,
    spellings: Spellings,
    /// Normalised column names, used to detect a second header line in the file.
    names: BTreeSet<String>,
}

impl Table {
    /// Finds and checks the header.
    pub fn open(input: &Input, shape: &Shape) -> Result<Self, Fault> {
        let header = Header::find(input, shape)?;
        header.check()?;
        let mut records = Records::new(input, header.separator);
        let (spellings, mut first_key) = (Spellings::of(shape), None);
        while let Some(record) = records.next()?.filter(|record| record.line < header.line) {
            // Refuse data rows above the header. They may belong to an earlier table in the same file, and must not be
            // skipped as title lines.
            let has_key = first_key.and_then(|key| record.cells.get(key)).is_some_and(is_number);
            if has_key || is_row_of_counts(&record) {
                let line = header.line;
                return Err(Fault::of_line(
                    record.line,
                    cause!(
                        "data di atas judul kolom di baris {line}; muat tiap tabel dari berkasnya sendiri",
                        "data above the header in line {line}; load each table from a file of its own"
                    ),
                ));
            }
            let positions = spellings.positions(&record.cells);
            if shape
                .columns
                .iter()
                .zip(&positions)
                .all(|(column, position)| !column.required || position.is_some())
            {
                first_key = positions.first().copied().flatten();
            }
        }
        records.width = header.width;
        let names = spellings.known_names(&header);
        Ok(Self { header: Arc::new(header), records: Some(records), spellings, names })
    }

    /// Whether a row is a header. A row is a header if most of its cells are column names. If the table's keys are
    /// numeric, it is enough that the row contains the key column's name.
    fn is_header(&self, row: &Row) -> bool {
        if is_number(row.cell(0)) {
            return false;
        }
        let cells = row.record.cells.iter().map(normalised).filter(|cell| !cell.is_empty());
        let (names, others): (Vec<_>, Vec<_>) = cells.partition(|cell| self.names.contains(cell));
        let names_key = || self.spellings.positions(&row.record.cells).first().is_some_and(Option::is_some);
        names.len() > others.len().max(1) || self.header.shape.skips_sums && !names.is_empty() && names_key()
    }

    pub fn header(&self) -> &Header {
        &self.header
    }
}

impl Iterator for Table {
    type Item = Result<Row, Fault>;

    fn next(&mut self) -> Option<Self::Item> {
        let fault = loop {
            let row = match self.records.as_mut()?.next() {
                Ok(record) => Row { header: Arc::clone(&self.header), record: record? },
                Err(fault) => break fault,
            };
            if row.line() > LINE_MAX {
                break Fault::of_file(cause!(
                    "lebih dari 20 juta baris; bagi menjadi beberapa berkas",
                    "has more than 20 million lines; split it into several files"
                ));
            }
            if !row.record.open_quote && self.is_header(&row) {
                if self.spellings.positions(&row.record.cells) != self.header.positions {
                    break other_header(row.line(), self.header.line);
                }
            } else if row.holds_data() {
                return Some(Ok(row));
            }
        };
        self.records = None;
        Some(Err(fault))
    }
}

fn is_number(text: &str) -> bool {
    let text = cell::trimmed(text);
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit() || byte == b'.')
}

/// Whether a line contains a station code and at least two more numbers, whichever separator it uses.
fn is_row_of_counts(record: &Record) -> bool {
    let cells = record.cells.iter().flat_map(|cell| cell.split([',', ';', '\t', '|']));
    let numbers: Vec<&str> = cells.filter(|cell| is_number(cell)).collect();
    numbers.len() > 2 && numbers.iter().any(|number| number.bytes().filter(u8::is_ascii_digit).count() == 13)
}

fn other_header(line: u64, first: u64) -> Fault {
    Fault::of_line(
        line,
        cause!(
            "judul kolom ini berbeda dari yang di baris {first}; muat tiap tabel dari berkasnya sendiri",
            "this header has other columns than that in line {first}; load each table from a file of its own"
        ),
    )
}

pub struct Row {
    header: Arc<Header>,
    record: Record,
}

impl Row {
    /// The row's first line in the file, from 1.
    pub const fn line(&self) -> u64 {
        self.record.line
    }

    pub fn header(&self) -> &Header {
        &self.header
    }

    /// Whether the row contains data. False if the row is empty or is a total of other rows.
    fn holds_data(&self) -> bool {
        let cells = || self.record.cells.iter().map(cell::trimmed);
        let is_sum = cell::begins_like_sum;
        let key = self.cell(0);
        let sums = if self.header.shape.skips_sums {
            is_sum(key) || key.is_empty() && cells().any(is_sum)
        } else {
            // A real key in this table may be a word that looks like a sum label. So a row counts as a sum only if it
            // holds just a sum label and numbers.
            let mut words = cells().filter(|cell| cell.contains(char::is_alphabetic));
            words.next().is_some_and(cell::is_sum_label) && words.next().is_none()
        };
        self.record.open_quote || !(sums || cells().all(str::is_empty) || cells().eq(&self.header.names))
    }

    /// Refuses a row whose cells may be missing or shifted. Call it before reading a cell.
    pub fn check(&self) -> Result<(), Fault> {
        let (cells, width, all) = (self.record.cells.len(), self.header.width, self.header.names.len());
        let cause = if self.record.open_quote {
            cause!(
                "tanda kutip dibuka di baris ini dan tidak ditutup; tutup atau hapus",
                "a quote opens in this line and is never closed; close or remove it"
            )
        } else if cells == width || cells == all || self.header.converted && cells < width {
            return Ok(());
        } else if cells < width {
            cause!(
                "{cells} sel, padahal ada {width} judul kolom; baris terpotong, lengkapi atau hapus",
                "{cells} cells, but the header has {width}; the row is cut off, complete or remove it"
            )
        } else {
            let separator = char::from(self.header.separator);
            cause!(
                "{cells} sel, padahal ada {width} judul kolom; beri tanda kutip pada teks yang memuat {separator:?}",
                "{cells} cells, but the header has {width}; put text that contains {separator:?} in quotes"
            )
        };
        Err(Fault::of_line(self.line(), cause))
    }

    fn raw(&self, column: impl ColumnKey) -> &str {
        column.position(&self.header).and_then(|position| self.record.cells.get(position)).unwrap_or_default()
    }

    /// A cell without the space around it; empty if the file lacks the column.
    pub fn cell(&self, column: impl ColumnKey) -> &str {
        cell::trimmed(self.raw(column))
    }

    /// Returns a cell's text without trimming spaces. Use it for values such as passwords.
    pub fn verbatim(&self, column: impl ColumnKey) -> Cow<'_, str> {
        let text = self.raw(column);
        if self.header.reject_cells > 0 { cell::unescaped(text) } else { Cow::Borrowed(text) }
    }

    pub fn fault(&self, column: impl ColumnKey, cause: Cause) -> Fault {
        match self.header.spelling(column) {
            Some(name) => Fault::of_cell(self.line(), name, self.cell(column), cause),
            None => Fault::of_line(self.line(), cause),
        }
    }

    /// A whole number up to `most`; `None` for an empty cell and for marks such as `-` and `N/A`.
    pub fn count(&self, column: impl ColumnKey, most: u32) -> Result<Option<u32>, Fault> {
        let count = cell::count(self.cell(column), self.header.separator)
            .map_err(|cause| self.fault(column, cause))?;
        let Some(count) = count else { return Ok(None) };
        let count = u32::try_from(count).ok().filter(|count| *count <= most);
        count.map(Some).ok_or_else(|| self.fault(column, cause!("lebih dari {most}", "is more than {most}")))
    }

    /// Reads a code, and removes its dots and any marks that a spreadsheet added. Fails only if the spreadsheet rounded
    /// the code and lost digits.
    pub fn code(&self, column: impl ColumnKey) -> Result<String, Fault> {
        cell::code(self.cell(column)).map_err(|cause| self.fault(column, cause))
    }

    /// A name of 1 to `bytes_max` bytes, cleaned by [`cell::name`].
    pub fn name(&self, column: impl ColumnKey, bytes_max: usize) -> Result<String, Fault> {
        let cause = match cell::name(&cell::unescaped(self.cell(column))) {
            Some(name) if (1..=bytes_max).contains(&name.len()) => return Ok(name),
            Some(_) => cause!(
                "harus nama sepanjang 1 sampai {bytes_max} bita",
                "must be a name of 1 to {bytes_max} bytes"
            ),
            None => cause!(
                "berisi karakter rusak; ketik ulang dan simpan sebagai UTF-8",
                "has a broken character; type it again and save as UTF-8"
            ),
        };
        Err(self.fault(column, cause))
    }

    /// The header row for the file of rejected rows.
    pub fn reject_header(&self) -> Vec<String> {
        let names = self
            .header
            .names
            .iter()
            .skip(self.header.reject_cells)
            .map(|name| cell::escaped(name).into_owned());
        REJECT_COLUMNS.map(str::to_owned).into_iter().chain(names).collect()
    }

    /// Formats this row for the file of rejected rows. Cells are escaped, so that a spreadsheet does not alter them.
    pub fn reject(&self, cause: &str) -> Vec<String> {
        let key = 0.position(&self.header).filter(|_| self.header.shape.skips_sums);
        let cells =
            self.record.cells.iter().enumerate().skip(self.header.reject_cells).map(|(position, text)| {
                let text =
                    if self.header.reject_cells > 0 { cell::unescaped(text) } else { Cow::Borrowed(text) };
                if Some(position) == key {
                    cell::escaped(&cell::dotted(&text)).into_owned()
                } else {
                    cell::escaped(&text).into_owned()
                }
            });
        let mut cells: Vec<String> =
            [self.line().to_string(), cell::escaped(cause).into_owned()].into_iter().chain(cells).collect();
        if self.header.converted {
            cells.resize(cells.len().max(self.reject_header().len()), String::new());
        }
        cells
    }
}
