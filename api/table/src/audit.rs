//! Compares each line of sums with its rows, and lists these lines for the reader of the file.
//!
//! Invariant: a sum is right only if it equals a group of rows exactly. A lost or mistyped row shows here.

use texts::text;

use crate::sums::{Claim, Sums, number};
use crate::{Fault, Header, Position, Row, SumCheck, cell};

/// Maximum number of lines that a report names.
const LISTED_MAX: usize = 20;

/// The lines of sums that a table has skipped.
#[derive(Clone, Debug, Default)]
pub struct SumLines {
    pub count: u64,
    /// The first of these lines.
    pub positions: Vec<Position>,
    /// A fault for the first lines that are not the sum of their rows.
    pub wrong: Vec<Fault>,
}

impl SumLines {
    pub fn add(&mut self, position: Position) {
        self.count += 1;
        if self.positions.len() < LISTED_MAX {
            self.positions.push(position);
        }
    }
}

pub(crate) struct Audit {
    /// The columns of the shape that are compared.
    columns: Vec<usize>,
    /// Whether a wrong sum stops the file.
    stops: bool,
    /// The sums of `columns`, and last that of the keys.
    sums: Sums,
    /// Whether a row has had the key 1, as the first station of a village has.
    has_numbering: bool,
    /// The digits in the key of the last row.
    last_key: u64,
    /// Whether a count could not be read. That row's fault explains any wrong sum.
    has_broken_count: bool,
    lines: SumLines,
}

impl Audit {
    pub(crate) fn new(header: &Header) -> Self {
        let checked = header.shape.columns.iter().enumerate().filter(|(index, column)| {
            header.spelling(*index).is_some() && (column.counts || column.sum != SumCheck::Skip)
        });
        let columns: Vec<usize> = checked.clone().map(|(index, _)| index).collect();
        Self {
            stops: checked.clone().any(|(_, column)| column.sum == SumCheck::Stop),
            sums: Sums::exact(columns.len() + 1),
            columns,
            has_numbering: false,
            last_key: 0,
            has_broken_count: false,
            lines: SumLines::default(),
        }
    }

    pub(crate) fn start_group(&mut self) {
        self.sums.start_group();
    }

    pub(crate) fn add(&mut self, row: &Row) {
        if self.columns.is_empty() {
            return;
        }
        // Only some villages may have a sum. A village begins where the numbers of stations restart.
        let digits = row.cell(0).bytes().filter(u8::is_ascii_digit);
        let key = digits.fold(0_u64, |key, digit| key.wrapping_mul(10).wrapping_add(u64::from(digit - b'0')));
        if self.stops && (key <= self.last_key || key / 1_000 != self.last_key / 1_000) {
            self.sums.start_group();
        }
        self.last_key = key;
        self.has_numbering |= key == 1;
        let counts = self.columns.iter().map(|column| {
            let count = if *column == 0 { Some(1) } else { number(row.cell(*column)) };
            self.has_broken_count |= self.stops && count.is_none() && !cell::is_unknown(row.cell(*column));
            count
        });
        self.sums.add(counts.chain([Some(key)]));
    }

    fn counts(&self, row: &Row) -> Vec<(usize, Option<u64>)> {
        let counts = self.columns.iter().map(|column| number(row.cell(*column))).enumerate();
        counts.filter(|(_, count)| count.is_some()).collect()
    }

    /// Whether a line has a number in a column that is compared.
    pub(crate) fn has_counts(&self, row: &Row) -> bool {
        !self.counts(row).is_empty()
    }

    /// Whether a line is the sum of at least `rows_min` rows above it.
    pub(crate) fn confirms(&self, row: &Row, rows_min: u64) -> bool {
        let counts = self.counts(row);
        !counts.is_empty() && self.sums.has_group(&counts, rows_min)
    }

    /// Lists a line that says something about the rows, but is not their sum.
    pub(crate) fn skip(&mut self, row: &Row) {
        self.lines.add(row.position());
        self.sums.start_group();
    }

    /// Lists a line of sums, and compares it with the rows above or below.
    pub(crate) fn check(&mut self, row: &Row) {
        self.skip(row);
        let cells = self.counts(row);
        // A spreadsheet may add up the stations' numbers instead of counting them.
        let as_keys = |(index, count): &(usize, Option<u64>)| {
            (if self.columns[*index] == 0 { self.columns.len() } else { *index }, *count)
        };
        if self.has_numbering && self.sums.has_group(&cells.iter().map(as_keys).collect::<Vec<_>>(), 1) {
            return;
        }
        let Some((index, real)) = self.sums.difference(&cells) else { return };
        let cause = match real {
            Some(real) => text!(both:
                "bukan jumlah barisnya, yaitu {real}; cari baris yang hilang atau salah ketik, atau hapus baris jumlah ini",
                "is not the sum of its rows, which is {real}; look for a lost or mistyped row, or remove this line of sums"
            ),
            None => text!(both:
                "bukan jumlah baris di bawahnya; cari baris yang hilang atau salah ketik, atau hapus baris jumlah ini",
                "is not the sum of the rows below; look for a lost or mistyped row, or remove this line of sums"
            ),
        };
        let fault = row.fault(self.columns[index], cause);
        self.sums.claim_exactly(Claim { cells, labelled: true, fault });
    }

    /// Call it at the end of the file. Fails if a wrong sum stops this kind of table.
    pub(crate) fn finish(&mut self) -> Result<SumLines, Fault> {
        let mut lines = std::mem::take(&mut self.lines);
        lines.wrong = self.sums.unmet().take(LISTED_MAX).collect();
        match lines.wrong.first() {
            Some(fault) if self.stops && !self.has_broken_count => Err(fault.clone()),
            _ => Ok(lines),
        }
    }
}
