//! Finds the header of a table: its line, its separator and the wanted columns.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use csv::StringRecord;
use texts::text;

use crate::fault::shortened;
use crate::records::Records;
use crate::{Fault, Input};

/// The names of the first two columns of a rejects file. Such a file lists the rows that an import refused. The
/// imported file's own columns come after these two.
pub const REJECT_COLUMNS: [&str; 2] = ["reject_line", "reject_cause"];
/// The last line number at which the header may start.
const HEADER_LINE_MAX: u64 = 30;
const SEPARATORS: [u8; 4] = *b",;\t|";
/// Maximum number of columns listed in one error message.
const LISTED_MAX: usize = 30;

/// Converts a text to lower case and joins its words with a single `_`.
pub fn normalised(text: &str) -> String {
    let words = text.split(|letter: char| !letter.is_alphanumeric()).filter(|word| !word.is_empty());
    words.collect::<Vec<_>>().join("_").to_lowercase()
}

/// A column that the caller wants to read.
#[derive(Clone, Debug)]
pub struct Column {
    /// The column's accepted names. Error messages and [`crate::Row::cell`] use the first name. If a file has two of
    /// these names, the one that is earlier in this list wins.
    pub names: Vec<String>,
    pub required: bool,
    /// The name that one particular file uses for this column. If set, it is used instead of `names`.
    pub mapped: Option<String>,
    /// Whether the column holds counts. A line of sums must add up in these columns.
    pub counts: bool,
    /// Whether a similar name is another column. Otherwise it is refused as a misspelling.
    pub exact: bool,
}

impl Column {
    pub fn required(names: &[&str]) -> Self {
        let names = names.iter().map(|name| (*name).to_owned()).collect();
        Self { names, required: true, mapped: None, counts: false, exact: false }
    }

    pub fn optional(names: &[&str]) -> Self {
        Self { required: false, ..Self::required(names) }
    }

    fn spellings(&self) -> &[String] {
        self.mapped.as_ref().map_or(&self.names, std::slice::from_ref)
    }

    pub(crate) fn name(&self) -> &str {
        self.names.first().map_or("", String::as_str)
    }
}

/// The expected columns of one kind of table. The first column holds each row's key.
#[derive(Clone, Debug)]
pub struct Shape {
    pub columns: Vec<Column>,
    /// Whether row keys are numbers. If so, a line without such a key is a title, a header or a sum.
    pub skips_sums: bool,
}

/// How well a file's header matches the columns of a `Shape`.
#[derive(Clone, Copy, Debug, Default, Eq, Ord, PartialEq, PartialOrd)]
pub struct Fit {
    /// Whether the file has all required columns.
    pub complete: bool,
    /// Number of expected columns that the file has.
    pub columns: usize,
}

#[derive(Debug)]
pub struct Header {
    pub line: u64,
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

/// For each column of a `Shape`, its accepted names in normalised form.
pub(crate) struct Spellings(Vec<Vec<String>>);

impl Spellings {
    pub(crate) fn of(shape: &Shape) -> Self {
        let spellings = |column: &Column| column.spellings().iter().map(|name| normalised(name)).collect();
        Self(shape.columns.iter().map(spellings).collect())
    }

    /// The position in `cells` of each expected column.
    pub(crate) fn positions(&self, cells: &StringRecord) -> Vec<Option<usize>> {
        let keys: Vec<String> = cells.iter().map(normalised).collect();
        let position =
            |names: &Vec<String>| names.iter().find_map(|name| keys.iter().position(|key| key == name));
        self.0.iter().map(position).collect()
    }

    /// Every normalised column name that occurs in the `Shape` or in `header`.
    pub(crate) fn known_names(&self, header: &Header) -> BTreeSet<String> {
        self.0.iter().flatten().cloned().chain(header.names.iter().map(|name| normalised(name))).collect()
    }
}

impl Header {
    /// Finds the header line and separator that match `shape` best. If no line matches, picks the line and separator
    /// that give the most cells.
    pub(crate) fn find(input: &Input, shape: &Shape) -> Result<Self, Fault> {
        let spellings = Spellings::of(shape);
        let mut candidates = Vec::new();
        for separator in SEPARATORS {
            let mut records = Records::new(input, separator);
            while let Some(record) = records.next()?.filter(|record| record.line <= HEADER_LINE_MAX) {
                candidates.push(Self {
                    line: record.line,
                    separator,
                    names: record.cells.iter().map(|name| name.trim().to_owned()).collect(),
                    shape: shape.clone(),
                    positions: spellings.positions(&record.cells),
                    width: (1..)
                        .zip(&record.cells)
                        .filter(|(_, name)| !name.trim().is_empty())
                        .last()
                        .map_or(0, |(width, _)| width),
                    converted: input.converted,
                    reject_cells: record
                        .cells
                        .iter()
                        .zip(REJECT_COLUMNS)
                        .take_while(|(cell, name)| normalised(cell) == *name)
                        .count(),
                });
                candidates
                    .sort_by_key(|header: &Self| (Reverse(header.fit()), Reverse(header.width), header.line));
                candidates.truncate(1);
            }
        }
        let empty = || Fault::of_file(text!(both: "tidak berisi apa pun", "is empty"));
        candidates.pop().filter(|header| header.width > 0).ok_or_else(empty)
    }

    fn missing(&self) -> impl Iterator<Item = &Column> {
        self.shape
            .columns
            .iter()
            .zip(&self.positions)
            .filter(|(_, position)| position.is_none())
            .map(|(column, _)| column)
    }

    fn fit(&self) -> Fit {
        Fit {
            complete: !self.missing().any(|column| column.required),
            columns: self.positions.iter().flatten().count(),
        }
    }

    /// The name of an expected column as the file spells it; `None` if the file lacks the column.
    pub fn spelling(&self, column: impl ColumnKey) -> Option<&str> {
        self.names.get(column.position(self)?).map(String::as_str)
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
        Fault::of_line(self.line, text!(both: "kolom {name:?} {indonesian}", "column {name:?} {english}"))
    }

    /// Refuses a header with a missing, repeated or misspelled column.
    pub(crate) fn check(&self) -> Result<(), Fault> {
        for name in self.unused() {
            let key = normalised(name);
            if self
                .positions
                .iter()
                .flatten()
                .filter_map(|used| self.names.get(*used))
                .any(|used| normalised(used) == key)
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
        Err(Fault::of_line(
            self.line,
            text!(both:
                "tidak ada kolom {missing}; kolom di baris ini: {found}",
                "there is no column {missing}; this line has: {found}"
            ),
        ))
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

impl Shape {
    /// The line number and column names of the best-matching header, even if that header is not valid.
    pub fn header(&self, input: &Input) -> Option<(u64, Vec<String>)> {
        Header::find(input, self).ok().map(|header| (header.line, header.names))
    }

    pub fn fit(&self, input: &Input) -> Fit {
        Header::find(input, self).map(|header| header.fit()).unwrap_or_default()
    }
}
