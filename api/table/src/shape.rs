//! The columns that a caller expects in a table.

use std::collections::BTreeSet;

use csv::StringRecord;

use crate::headings::{Headings, heading_key};

/// What a line of sums causes if it differs from its rows in a column.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum SumCheck {
    Skip,
    Warn,
    Stop,
}

/// A column that the caller wants to read.
#[derive(Clone, Debug)]
#[expect(clippy::struct_excessive_bools, reason = "the properties are independent")]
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
    /// A column of counts warns at least. In the key column, a line of sums gives the number of rows.
    pub sum: SumCheck,
    /// Whether a sheet without this column holds another table than a sheet with it.
    pub defining: bool,
}

impl Column {
    pub fn required(names: &[&str]) -> Self {
        let names = names.iter().map(|name| (*name).to_owned()).collect();
        Self {
            names,
            required: true,
            mapped: None,
            counts: false,
            exact: false,
            sum: SumCheck::Skip,
            defining: false,
        }
    }

    pub fn optional(names: &[&str]) -> Self {
        Self { required: false, ..Self::required(names) }
    }

    pub(crate) fn spellings(&self) -> &[String] {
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

/// The keys of a `Shape`'s accepted names.
pub(crate) struct Spellings {
    columns: Vec<Vec<String>>,
    pub(crate) all: BTreeSet<String>,
}

impl Spellings {
    pub(crate) fn of(shape: &Shape) -> Self {
        let spellings = |column: &Column| column.spellings().iter().map(|name| heading_key(name)).collect();
        let columns: Vec<Vec<String>> = shape.columns.iter().map(spellings).collect();
        Self { all: columns.iter().flatten().cloned().collect(), columns }
    }

    /// For each expected column, the positions that may hold it.
    pub(crate) fn matches(&self, headings: &Headings) -> Vec<Vec<usize>> {
        self.columns.iter().map(|keys| headings.find(keys, &self.all)).collect()
    }

    /// The position in `cells` of each expected column.
    pub(crate) fn positions(&self, cells: &StringRecord) -> Vec<Option<usize>> {
        self.matches(&Headings::of(&[cells])).iter().map(|found| found.first().copied()).collect()
    }
}
