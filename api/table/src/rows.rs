//! Reads the lines of a table from its header on, and yields its rows of data.

use std::sync::Arc;

use texts::text;

use crate::header::Spellings;
use crate::records::{Record, Records};
use crate::role::{self, Role, Roles};
use crate::{Fault, Header, Input, Row, Shape, cell};

/// Maximum number of lines in a file. The limit exists because callers keep some data in memory for each row. The
/// largest real table has 1.6 million lines.
const LINE_MAX: u64 = 20_000_000;

/// An iterator over the rows that hold data. It ends after it yields an `Err`. A row that fails [`Row::check`] does not
/// end it.
///
/// An `Err` puts the meaning of all rows in doubt, and it may come last. So read a table to its end before storing any row.
pub struct Table {
    header: Arc<Header>,
    records: Option<Records>,
    roles: Roles,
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
            if has_key || is_row_of_counts(&record) || fits_below(&header, &record) {
                let line = header.line;
                return Err(Fault::of_line(
                    record.line,
                    text!(both:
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
        let roles = Roles::new(&header, spellings);
        Ok(Self { header: Arc::new(header), records: Some(records), roles })
    }

    pub fn header(&self) -> &Header {
        &self.header
    }

    /// Iterates with the caller's own test for a row of data. `has_key` must accept a row with a mistyped key, so that the
    /// caller can refuse only that row. It must not accept a line that could be a header.
    pub fn keyed_by(mut self, has_key: impl Fn(&Row) -> bool) -> impl Iterator<Item = Result<Row, Fault>> {
        std::iter::from_fn(move || self.advance(&has_key))
    }

    fn advance(&mut self, has_key: impl Fn(&Row) -> bool) -> Option<Result<Row, Fault>> {
        let mut records = self.records.take()?;
        let next = self.next_data(&mut records, has_key).transpose();
        self.records = matches!(next, Some(Ok(_))).then_some(records);
        next
    }

    fn next_data(
        &mut self,
        records: &mut Records,
        has_key: impl Fn(&Row) -> bool,
    ) -> Result<Option<Row>, Fault> {
        while let Some(record) = records.next()? {
            if record.line > LINE_MAX {
                return Err(Fault::of_file(text!(both:
                    "lebih dari 20 juta baris; bagi menjadi beberapa berkas",
                    "has more than 20 million lines; split it into several files"
                )));
            }
            let row = Row::new(Arc::clone(&self.header), record);
            if self.roles.of(&row, has_key(&row))? == Role::Data {
                return Ok(Some(row));
            }
        }
        self.roles.finish().map(|()| None)
    }
}

impl Iterator for Table {
    type Item = Result<Row, Fault>;

    fn next(&mut self) -> Option<Self::Item> {
        self.advance(role::has_key)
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

/// Whether a line has a key with digits and all required counts, in the columns of `header`.
fn fits_below(header: &Header, record: &Record) -> bool {
    let text =
        |position: &Option<usize>| position.and_then(|position| record.cells.get(position)).unwrap_or("");
    let columns = header.shape.columns.iter().zip(&header.positions);
    let mut counts = columns.filter(|(column, _)| column.counts && column.required).peekable();
    header.positions.first().is_some_and(|key| text(key).contains(char::is_numeric))
        && counts.peek().is_some()
        && counts.all(|(_, position)| is_number(text(position)))
}
