//! Splits text into records, and keeps their line numbers.
//!
//! Invariant: an unclosed quote affects only one record. The following lines are read as separate records.

use std::collections::VecDeque;
use std::io::{BufRead as _, BufReader, Read};

use csv::StringRecord;
use csv_core::ReadRecordResult;
use texts::text;

use crate::{Fault, Input};

const LINE_BYTES_MAX: usize = 1 << 20;
/// Maximum number of line breaks in a quoted cell.
const CELL_LINES_MAX: usize = 30;

#[derive(Clone)]
pub(crate) struct Record {
    pub(crate) line: u64,
    pub(crate) cells: StringRecord,
    pub(crate) open_quote: bool,
}

pub(crate) struct Records {
    text: BufReader<Box<dyn Read + Send>>,
    /// Lines that were read ahead in search of a closing quote.
    ahead: VecDeque<Vec<u8>>,
    line: u64,
    separator: u8,
    parser: csv_core::Reader,
    output: Vec<u8>,
    ends: Vec<usize>,
    /// Number of cells in the header, once the header is known.
    pub(crate) width: usize,
}

impl Records {
    pub(crate) fn new(input: &Input, separator: u8) -> Self {
        let parser = csv_core::ReaderBuilder::new().delimiter(separator).build();
        let (ahead, output, ends) = (VecDeque::new(), Vec::new(), Vec::new());
        Self { text: input.text(), ahead, line: 0, separator, parser, output, ends, width: usize::MAX }
    }

    /// Appends the next line to `ahead`, and normalises its line ending (CR, LF or CRLF) to LF. Returns false at the
    /// end of the file.
    fn read_line(&mut self) -> Result<bool, Fault> {
        let mut line = Vec::new();
        loop {
            let bytes = self.text.fill_buf().map_err(Fault::unreadable)?;
            if bytes.is_empty() && line.is_empty() {
                return Ok(false);
            }
            let length = bytes.iter().take_while(|byte| !b"\r\n".contains(byte)).count();
            let (end, last) = (bytes.get(length).copied(), bytes.is_empty());
            line.extend(bytes.iter().take(length));
            self.text.consume(length + usize::from(end.is_some()));
            if line.len() > LINE_BYTES_MAX {
                let cause = text!(both:
                    "lebih dari 1 MiB; ini bukan tabel",
                    "is longer than 1 MiB; this is not a table"
                );
                return Err(Fault::of_line(self.line + 1, cause));
            }
            if end == Some(b'\r') && self.text.fill_buf().map_err(Fault::unreadable)?.starts_with(b"\n") {
                self.text.consume(1);
            }
            if end.is_some() || last {
                line.push(b'\n');
                self.ahead.push_back(line);
                return Ok(true);
            }
        }
    }

    /// The cells of a text, and whether it ends inside a quote.
    fn split(&mut self, text: &[u8]) -> (StringRecord, bool) {
        let capacity = text.len() + 1;
        self.output.resize(capacity.max(self.output.len()), 0);
        self.ends.resize(capacity.max(self.ends.len()), 0);
        self.parser.reset();
        let (result, _, length, count) = self.parser.read_record(text, &mut self.output, &mut self.ends);
        let open_quote = result != ReadRecordResult::Record && length > 0;
        let ends = self.ends.iter().take(count).copied().chain(open_quote.then(|| length - 1));
        let (mut cells, mut start) = (StringRecord::with_capacity(length, count), 0);
        for end in ends {
            cells.push_field(&String::from_utf8_lossy(self.output.get(start..end).unwrap_or_default()));
            start = end;
        }
        (cells, open_quote)
    }

    /// Whether a line has enough separators to be a row by itself.
    fn is_full_row(&self, line: &[u8]) -> bool {
        line.split(|byte| *byte == self.separator).count() >= self.width
    }

    /// `text` ends inside a quoted cell. Appends the next lines until the quote closes, and returns the record. Returns
    /// `None` if the quote does not close, or if the next lines are rows of their own.
    fn continued(&mut self, mut text: Vec<u8>) -> Result<Option<StringRecord>, Fault> {
        let full = self.is_full_row(&text);
        for position in 0..CELL_LINES_MAX {
            if position == self.ahead.len() && !self.read_line()? {
                break;
            }
            let Some(line) = self.ahead.get(position).filter(|line| !(full && self.is_full_row(line))) else {
                break;
            };
            text.extend_from_slice(line);
            if let (cells, false) = self.split(&text) {
                self.line += self.ahead.drain(..=position).count() as u64;
                return Ok(Some(cells));
            }
        }
        Ok(None)
    }

    pub(crate) fn next(&mut self) -> Result<Option<Record>, Fault> {
        if self.ahead.is_empty() {
            self.read_line()?;
        }
        let Some(text) = self.ahead.pop_front() else { return Ok(None) };
        self.line += 1;
        let line = self.line;
        let (cells, open_quote) = self.split(&text);
        let whole = if open_quote { self.continued(text)? } else { None };
        Ok(Some(Record { line, open_quote: open_quote && whole.is_none(), cells: whole.unwrap_or(cells) }))
    }
}
