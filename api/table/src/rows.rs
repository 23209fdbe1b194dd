//! Reads the lines of a table from its header on, and yields its rows of data.

use std::sync::Arc;

use texts::text;

use crate::records::{Record, Records};
use crate::role::{self, Role, Roles};
use crate::shape::Spellings;
use crate::sheets::Sheets;
use crate::{Fault, Header, Input, Row, Shape, SumLines, cell};

/// Maximum number of lines in a file, with all its sheets. The limit exists because callers keep some data in memory for each row. The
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
    /// The sheets after the current one.
    later: std::vec::IntoIter<(Input, Header)>,
    skipped_sheets: Vec<String>,
    lines: u64,
    on_sums: Option<Box<dyn FnOnce(SumLines) + Send>>,
}

impl Table {
    /// Finds and checks the header. Of a workbook, it reads all sheets that have this header.
    pub fn open(input: &Input, shape: &Shape) -> Result<Self, Fault> {
        let Sheets { first: (sheet, header), later, skipped } = Sheets::choose(input, shape)?;
        Ok(Self {
            records: Some(below_header(&sheet, &header)?),
            roles: Roles::new(&header, Spellings::of(shape)),
            header: Arc::new(header),
            later: later.into_iter(),
            skipped_sheets: skipped,
            lines: 0,
            on_sums: None,
        })
    }

    /// The header of the current sheet.
    pub fn header(&self) -> &Header {
        &self.header
    }

    /// The headers of the current sheet and of those after it.
    pub fn headers(&self) -> impl Iterator<Item = &Header> {
        std::iter::once(self.header()).chain(self.later.as_slice().iter().map(|(_, header)| header))
    }

    /// The names of the sheets that have content, but not this table.
    pub fn skipped_sheets(&self) -> &[String] {
        &self.skipped_sheets
    }

    /// Passes the lines of sums to `report` once the table has been read to its end.
    #[must_use]
    pub fn on_sums(self, report: impl FnOnce(SumLines) + Send + 'static) -> Self {
        Self { on_sums: Some(Box::new(report)), ..self }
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
        while let Some(record) = self.next_record(records)? {
            self.lines += 1;
            if self.lines > LINE_MAX {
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
        let sums = self.roles.finish()?;
        if let Some(report) = self.on_sums.take() {
            report(sums);
        }
        Ok(None)
    }

    fn next_record(&mut self, records: &mut Records) -> Result<Option<Record>, Fault> {
        loop {
            if let Some(record) = records.next().map_err(|fault| self.header.locate(fault))? {
                return Ok(Some(record));
            }
            let Some((sheet, header)) = self.later.next() else { return Ok(None) };
            *records = below_header(&sheet, &header)?;
            self.roles.start_sheet(&header);
            self.header = Arc::new(header);
        }
    }
}

/// The records below the header. Refuses rows of data above it: they may belong to an earlier table in the same file,
/// and must not be skipped as titles.
fn below_header(input: &Input, header: &Header) -> Result<Records, Fault> {
    let mut records = Records::new(input, header.separator);
    let (spellings, mut first_key) = (Spellings::of(&header.shape), None);
    while let Some(record) = records.next()?.filter(|record| record.line < header.last_line) {
        let line = header.line;
        if record.line >= line {
            continue;
        }
        let has_key = first_key.and_then(|key| record.cells.get(key)).is_some_and(is_number);
        if has_key || is_row_of_counts(&record) || fits_below(header, &record) {
            return Err(header.locate(Fault::of_line(
                record.line,
                text!(both:
                    "data di atas judul kolom di baris {line}; muat tiap tabel dari berkasnya sendiri",
                    "data above the header in line {line}; load each table from a file of its own"
                ),
            )));
        }
        let positions = spellings.positions(&record.cells);
        let mut columns = header.shape.columns.iter().zip(&positions);
        if columns.all(|(column, position)| !column.required || position.is_some()) {
            first_key = positions.first().copied().flatten();
        }
    }
    records.width = header.width;
    Ok(records)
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
