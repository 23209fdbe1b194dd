//! One line of a table, and its cells as counts, codes and names.

use std::borrow::Cow;
use std::sync::Arc;

use csv::StringRecord;
use texts::text;

use crate::records::Record;
use crate::{Cause, ColumnKey, Fault, Header, Position, REJECT_COLUMNS, cell, normalised};

/// Words that begin the lines below a table: its date, its signatures and its notes.
const FOOTER_WORDS: &str = "\
    anggota catatan dibuat dicetak disahkan ditetapkan kepala ketua keterangan komisi kpu mengetahui menyetujui nip \
    operator panitia ppk pps sekretaris sumber tanggal tertanda ttd";

#[derive(Clone)]
pub struct Row {
    header: Arc<Header>,
    record: Record,
}

impl Row {
    pub(crate) const fn new(header: Arc<Header>, record: Record) -> Self {
        Self { header, record }
    }

    /// The row's first line in its file or sheet, from 1.
    pub const fn line(&self) -> u64 {
        self.record.line
    }

    pub fn position(&self) -> Position {
        Position { sheet: self.header.sheet_number(), line: u32::try_from(self.line()).unwrap_or(u32::MAX) }
    }

    pub fn header(&self) -> &Header {
        &self.header
    }

    pub(crate) const fn cells(&self) -> &StringRecord {
        &self.record.cells
    }

    pub(crate) const fn has_open_quote(&self) -> bool {
        self.record.open_quote
    }

    /// The cell at a position in the file, without the space around it.
    pub fn at(&self, position: usize) -> &str {
        cell::trimmed(self.record.cells.get(position).unwrap_or_default())
    }

    /// The cells that are not empty, each with its position in the file.
    pub(crate) fn filled(&self) -> impl Iterator<Item = (usize, &str)> {
        self.record.cells.iter().map(cell::trimmed).enumerate().filter(|(_, cell)| !cell.is_empty())
    }

    /// Whether the line begins like a date, a signature or a note.
    pub fn begins_footer(&self) -> bool {
        let Some((position, first)) = self.filled().next() else { return false };
        let text = normalised(first);
        let words: Vec<&str> = text.split('_').collect();
        let is_known = |word: &&str| FOOTER_WORDS.split_whitespace().any(|known| known == *word);
        let is_year = |word: &&str| word.parse().is_ok_and(|year: u16| (2000..2100).contains(&year));
        let is_dated =
            words.len() > 2 && words.last().is_some_and(is_year) && first.contains(char::is_alphabetic);
        is_dated
            || words.first().is_some_and(is_known)
            || !self.header.holds_value(position) && words.iter().any(is_known)
    }

    /// About how many bytes of memory the row takes.
    pub fn bytes(&self) -> usize {
        /// The row itself, its record and the allocator's share.
        const FIXED_BYTES: usize = 200;
        FIXED_BYTES + self.record.cells.as_slice().len() + self.record.cells.len() * size_of::<usize>()
    }

    /// Refuses a row whose cells may be missing or shifted. Call it before reading a cell.
    pub fn check(&self) -> Result<(), Fault> {
        let (cells, width, all) = (self.record.cells.len(), self.header.width, self.header.names.len());
        let cause = if self.record.open_quote {
            text!(both:
                "tanda kutip dibuka di baris ini dan tidak ditutup; tutup atau hapus",
                "a quote opens in this line and is never closed; close or remove it"
            )
        } else if cells == width || cells == all || self.header.converted && cells < width {
            return Ok(());
        } else if cells < width {
            text!(both:
                "{cells} sel, padahal ada {width} judul kolom; baris terpotong, lengkapi atau hapus",
                "{cells} cells, but the header has {width}; the row is cut off, complete or remove it"
            )
        } else {
            let separator = char::from(self.header.separator);
            text!(both:
                "{cells} sel, padahal ada {width} judul kolom; beri tanda kutip pada teks yang memuat {separator:?}",
                "{cells} cells, but the header has {width}; put text that contains {separator:?} in quotes"
            )
        };
        Err(self.line_fault(cause))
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
        self.fault_of(column, self.cell(column), cause)
    }

    /// A fault of a value that holds for this row, but may stand in a row above.
    pub fn fault_of(&self, column: impl ColumnKey, value: &str, cause: Cause) -> Fault {
        match self.header.spelling(column) {
            Some(name) => self.header.locate(Fault::of_cell(self.line(), name, value, cause)),
            None => self.line_fault(cause),
        }
    }

    /// A fault of the cell at a position in the file.
    pub fn fault_at(&self, position: usize, cause: Cause) -> Fault {
        let name = self.header.names.get(position).map_or("", String::as_str);
        self.header.locate(Fault::of_cell(self.line(), name, self.at(position), cause))
    }

    /// A fault of the row as a whole.
    pub fn line_fault(&self, cause: Cause) -> Fault {
        self.header.locate(Fault::of_line(self.line(), cause))
    }

    /// A whole number up to `most`; `None` for an empty cell and for marks such as `-` and `N/A`.
    pub fn count(&self, column: impl ColumnKey, most: u32) -> Result<Option<u32>, Fault> {
        let count = cell::count(self.cell(column), self.header.separator)
            .map_err(|cause| self.fault(column, cause))?;
        let Some(count) = count else { return Ok(None) };
        let count = u32::try_from(count).ok().filter(|count| *count <= most);
        count.map(Some).ok_or_else(|| {
            self.fault(
                column,
                text!(both:
                    "lebih dari {most}",
                    "is more than {most}"
                ),
            )
        })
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
            Some(_) => text!(both:
                "harus nama sepanjang 1 sampai {bytes_max} bita",
                "must be a name of 1 to {bytes_max} bytes"
            ),
            None => text!(both:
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
            .in_one_line()
            .into_iter()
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
