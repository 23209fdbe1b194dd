//! Finds the header of a table: its line, its separator and the wanted columns.

use std::cmp::Reverse;
use std::collections::{BTreeSet, VecDeque};

use csv::StringRecord;
use texts::text;

use crate::fault::shortened;
use crate::headings::{self, Headings, TIERS_MAX, heading_key};
use crate::records::{Record, Records};
use crate::shape::{Column, Fit, Shape, Spellings};
use crate::workbook::Sheet;
use crate::{Fault, Input, normalised};

/// The names of the first two columns of a rejects file. Such a file lists the rows that an import refused. The
/// imported file's own columns come after these two.
pub const REJECT_COLUMNS: [&str; 2] = ["reject_line", "reject_cause"];
/// The last line number at which the header may start.
const HEADER_LINE_MAX: u64 = 30;
const SEPARATORS: [u8; 4] = *b",;\t|";
/// Maximum number of columns listed in one error message.
const LISTED_MAX: usize = 30;

#[derive(Debug)]
pub struct Header {
    /// The first line of the header.
    pub line: u64,
    /// Its last line.
    pub(crate) last_line: u64,
    /// The keys in each line of a header that has several.
    pub(crate) tiers: Vec<Vec<String>>,
    sheet: Option<Sheet>,
    /// A column that is found by the lower line of its heading, which another column has too.
    twin: Option<usize>,
    pub separator: u8,
    /// The column names as the file spells them.
    pub names: Vec<String>,
    pub(crate) shape: Shape,
    /// The position in the file of each expected column.
    pub(crate) positions: Vec<Option<usize>>,
    /// The number of cells up to the last named column.
    pub(crate) width: usize,
    pub(crate) converted: bool,
    /// An import writes rejected rows to a file, with extra columns in front. This is the number of those columns, or 0
    /// for any other file.
    pub(crate) reject_cells: usize,
}

impl Header {
    /// Finds the lines and the separator that match `shape` best. If no line matches, picks the line and separator that
    /// give the most cells. `None` if the input is empty.
    pub(crate) fn find(input: &Input, shape: &Shape) -> Result<Option<Self>, Fault> {
        let spellings = Spellings::of(shape);
        let rank = |(header, is_divided): &(Self, bool)| {
            // Among equals, a header has several lines only if the lower ones divide its columns.
            let tiers = header.tiers.len();
            let height = if *is_divided { TIERS_MAX - tiers } else { TIERS_MAX + tiers };
            (Reverse(header.fit()), height, Reverse(header.width), header.line)
        };
        let mut best = None;
        for separator in SEPARATORS {
            let (mut records, mut window) = (Records::new(input, separator), VecDeque::new());
            while let Some(record) = records.next()?.filter(|record| record.line <= HEADER_LINE_MAX) {
                if window.len() == TIERS_MAX {
                    window.pop_front();
                }
                window.push_back(record);
                let window = &*window.make_contiguous();
                let stacks = (0..window.len()).map(|first| &window[first..]);
                let headers = stacks.filter_map(|stack| Self::of(stack, separator, shape, &spellings));
                best = best.into_iter().chain(headers).min_by_key(rank);
            }
        }
        let header = best.map(|(header, _)| header).filter(|header| header.width > 0);
        Ok(header.map(|header| Self { converted: input.converted, sheet: input.sheet.clone(), ..header }))
    }

    /// The header that these lines would be, and whether its lower lines divide the columns of the first.
    fn of(stack: &[Record], separator: u8, shape: &Shape, spellings: &Spellings) -> Option<(Self, bool)> {
        let (first, last) = (stack.first()?, stack.last()?);
        let lines: Vec<&StringRecord> = stack.iter().map(|record| &record.cells).collect();
        let is_stack = lines.len() > 1;
        if is_stack && !headings::may_stack(&lines) {
            return None;
        }
        let headings = Headings::of(&lines);
        let matches = spellings.matches(&headings);
        let positions: Vec<Option<usize>> = matches.iter().map(|found| found.first().copied()).collect();
        let begins_key = |key: usize| {
            first.cells.get(key).is_some_and(|upper| !upper.trim().is_empty())
                && spellings.all.contains(&heading_key(&headings.names[key]))
        };
        let key = positions.first().copied().flatten();
        let is_divided =
            headings.has_span && (key.is_some_and(begins_key) || headings::has_repeats(&last.cells));
        let tiers =
            if is_stack { lines.iter().map(|line| headings::line_keys(line)).collect() } else { vec![] };
        let rejects = first.cells.iter().zip(REJECT_COLUMNS);
        let header = Self {
            line: first.line,
            last_line: last.line,
            tiers,
            sheet: None,
            twin: matches.iter().find_map(|found| found.get(1).copied()),
            separator,
            width: headings.names.iter().rposition(|name| !name.is_empty()).map_or(0, |last| last + 1),
            names: headings.names,
            shape: shape.clone(),
            positions,
            converted: false,
            reject_cells: rejects.take_while(|(cell, name)| normalised(cell) == *name).count(),
        };
        Some((header, is_divided))
    }

    /// The key of every column name that occurs in `spellings` or in this header.
    pub(crate) fn known_names(&self, spellings: &Spellings) -> BTreeSet<String> {
        let own = self.names.iter().map(|name| heading_key(name));
        spellings.all.iter().cloned().chain(own).chain(self.tiers.iter().flatten().cloned()).collect()
    }

    /// The name of the header's sheet, if the file has several.
    pub fn sheet(&self) -> Option<&str> {
        self.sheet.as_ref().filter(|sheet| sheet.number > 0).map(|sheet| sheet.name.as_str())
    }

    pub(crate) fn sheet_number(&self) -> u32 {
        self.sheet.as_ref().map_or(0, |sheet| sheet.number)
    }

    /// Adds the header's sheet to a fault of a line that names none.
    pub fn locate(&self, mut fault: Fault) -> Fault {
        if fault.line.is_some() && fault.sheet.is_none() {
            fault.sheet = self.sheet().map(|name| format!("{:?}", shortened(name)).into());
        }
        fault
    }

    /// Orders the sheets of a workbook: whether the header is complete, its defining columns, and all its columns.
    pub(crate) fn rank(&self) -> (bool, usize, usize) {
        let columns = self.shape.columns.iter().zip(&self.positions);
        let defining = columns.filter(|(column, position)| column.defining && position.is_some()).count();
        (self.fit().complete, defining, self.fit().columns)
    }

    /// Whether both headers have the same expected columns. In a table of counts any column may hold some, so all
    /// headings must be equal.
    pub(crate) fn has_columns_of(&self, other: &Self) -> bool {
        let keys = |header: &Self| -> Vec<String> {
            header.names.iter().take(header.width).map(|name| heading_key(name)).collect()
        };
        if self.shape.columns.iter().any(|column| column.counts) {
            return keys(self) == keys(other);
        }
        self.positions.iter().map(Option::is_some).eq(other.positions.iter().map(Option::is_some))
    }

    fn missing(&self) -> impl Iterator<Item = &Column> {
        self.shape
            .columns
            .iter()
            .zip(&self.positions)
            .filter(|(_, position)| position.is_none())
            .map(|(column, _)| column)
    }

    pub(crate) fn fit(&self) -> Fit {
        Fit {
            complete: !self.missing().any(|column| column.required),
            columns: self.positions.iter().flatten().count(),
        }
    }

    /// The name of an expected column as the file spells it; `None` if the file lacks the column.
    pub fn spelling(&self, column: impl ColumnKey) -> Option<&str> {
        self.names.get(column.position(self)?).map(String::as_str)
    }

    /// Whether a position is that of an expected column other than the key.
    pub(crate) fn holds_value(&self, position: usize) -> bool {
        self.positions.iter().skip(1).any(|used| *used == Some(position))
    }

    /// The heading of each expected column that the file has, after the column's own name.
    pub fn taken(&self) -> impl Iterator<Item = (&str, &str)> {
        let columns = self.shape.columns.iter().enumerate();
        columns.filter_map(|(index, column)| Some((column.name(), self.spelling(index)?)))
    }

    /// Headings that give the same columns in a header of one line.
    pub(crate) fn in_one_line(&self) -> Vec<&str> {
        let mut names: Vec<&str> = self.names.iter().map(String::as_str).collect();
        if self.tiers.is_empty() {
            return names;
        }
        for (column, position) in self.shape.columns.iter().zip(&self.positions) {
            if let Some((position, name)) = position.zip(column.spellings().first()) {
                names[position] = name;
            }
        }
        names
    }

    /// The name to advise for a column that the file lacks. It has the style of a similar column that the file has.
    pub fn advised_name<'c>(&self, missing: &'c Column) -> &'c str {
        let style = |(column, position): (&Column, &Option<usize>)| {
            let spelling = normalised(self.names.get((*position)?)?);
            let is_similar = missing.counts && column.counts && column.required == missing.required;
            column.names.iter().position(|name| is_similar && normalised(name) == spelling)
        };
        let style = self.shape.columns.iter().zip(&self.positions).find_map(style);
        let styled = style.and_then(|style| missing.names.get(style));
        missing.mapped.as_ref().or(styled).map_or(missing.name(), String::as_str)
    }

    /// The file's columns that the `Shape` does not use, each with its position. A name may be empty.
    pub fn unused_columns(&self) -> impl Iterator<Item = (usize, &str)> {
        let names = self.names.iter().map(String::as_str).enumerate().skip(self.reject_cells);
        names.filter(|(position, _)| !self.positions.contains(&Some(*position)))
    }

    /// The names of the file's columns that the `Shape` does not use.
    pub fn unused(&self) -> impl Iterator<Item = &str> {
        self.unused_columns().map(|(_, name)| name).filter(|name| !name.is_empty())
    }

    pub fn fault(&self, name: &str, cause: &crate::Cause) -> Fault {
        let (name, crate::Cause { indonesian, english }) = (shortened(name), cause);
        let cause = text!(both: "kolom {name:?} {indonesian}", "column {name:?} {english}");
        self.locate(Fault::of_line(self.line, cause))
    }

    /// Refuses a header with a missing, repeated or misspelled column.
    pub(crate) fn check(&self) -> Result<(), Fault> {
        if let Some(name) = self.twin.and_then(|position| self.names.get(position)) {
            return Err(self.fault(
                name,
                &text!(both:
                    "berakhir sama dengan judul kolom lain; hapus salah satunya, atau sebutkan yang benar dengan --columns",
                    "ends like another heading; remove one of them, or name the right one with --columns"
                ),
            ));
        }
        for name in self.unused() {
            let key = normalised(name);
            if self
                .positions
                .iter()
                .flatten()
                .filter_map(|used| self.names.get(*used))
                .any(|used| heading_key(used) == heading_key(name))
            {
                return Err(self.fault(
                    name,
                    &text!(both: "ada dua kali; hapus salah satunya", "appears twice; remove one of them"),
                ));
            }
            let distance_max = if key.len() < 8 { 1 } else { 2 };
            let near = |known: &&String| {
                key.len() < 100 && strsim::damerau_levenshtein(&normalised(known), &key) <= distance_max
            };
            // Refuse a name that resembles a missing optional column. Otherwise the misspelled column is silently
            // ignored.
            let optional = self.missing().filter(|column| !column.required && !column.exact);
            if let Some(known) = optional.flat_map(|column| &column.names).find(near) {
                return Err(self.fault(
                    name,
                    &text!(both:
                        "tidak dikenal; tulis {known:?} jika itu maksudnya, atau hapus kolom ini",
                        "is unknown; write {known:?} if you mean that, or remove the column"
                    ),
                ));
            }
        }
        if self.fit().complete {
            return Ok(());
        }
        if self.names.iter().any(|name| name.contains('\0')) {
            return Err(Fault::of_file(text!(both:
                "bukan tabel; simpan sebagai CSV, .xlsx, atau .ods",
                "is not a table; save it as CSV, .xlsx or .ods"
            )));
        }
        let missing =
            listed(self.missing().filter(|column| column.required).map(|column| self.advised_name(column)));
        let found = listed(self.names.iter().take(self.width).map(String::as_str));
        Err(self.locate(Fault::of_line(
            self.line,
            text!(both:
                "tidak ada kolom {missing}; kolom di baris ini: {found}",
                "there is no column {missing}; this line has: {found}"
            ),
        )))
    }
}

fn listed<'n>(mut names: impl Iterator<Item = &'n str>) -> String {
    let first: Vec<String> = names.by_ref().take(LISTED_MAX).map(shortened).collect();
    format!("{}{}", first.join(", "), if names.next().is_some() { ", ..." } else { "" })
}

/// Identifies a column of a `Shape`, either by its index in the `Shape` or by its first accepted name.
pub trait ColumnKey: Copy {
    fn position(self, header: &Header) -> Option<usize>;
}

impl ColumnKey for usize {
    fn position(self, header: &Header) -> Option<usize> {
        *header.positions.get(self)?
    }
}

impl ColumnKey for &str {
    fn position(self, header: &Header) -> Option<usize> {
        header.shape.columns.iter().position(|column| column.name() == self)?.position(header)
    }
}
