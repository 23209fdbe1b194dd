//! Checks that a line of numbers without a key is the sum of a group of rows.
//!
//! Invariant: a label alone does not make a sum, because a header may read `Total | 2 | 1 | 3`. A group is a run of rows
//! that begins and ends at a header, a title or a sum. Its sum may stand above or below it.

use crate::Fault;

/// Maximum number of group starts that are remembered. No sum covers more groups than a regency has villages.
const STARTS_MAX: usize = 1_024;
/// Maximum number of sums that wait for the rows below them. Groups nest only a few levels deep.
const OPEN_MAX: usize = 32;
/// The largest ballot number that a header may show.
const LABEL_MAX: u64 = 99;

/// The sum of each column over all rows up to some line.
#[derive(Clone)]
struct Totals {
    rows: u64,
    counts: Vec<u64>,
}

/// A line that may be a sum.
pub(crate) struct Claim {
    /// Each filled cell with its column. The value is `None` for text.
    pub(crate) cells: Vec<(usize, Option<u64>)>,
    /// Whether the line has a word such as `Jumlah`.
    pub(crate) labelled: bool,
    /// The fault to report if the line does not add up.
    pub(crate) fault: Fault,
}

impl Claim {
    /// Whether the line is the sum of the rows from `start` to `end`. A labelled sum may be off by a factor of two, as
    /// after a typing error or a deleted row, unless its numbers could be the headings of columns.
    fn adds_up(&self, start: &Totals, end: &Totals) -> bool {
        let sum = |column: usize| end.counts[column].wrapping_sub(start.counts[column]);
        let is_exact = self.cells.iter().all(|(column, count)| *count == Some(sum(*column)));
        let rows = end.rows - start.rows;
        if !self.labelled {
            // The copy of one row, or a single number, may be a row that has lost its key.
            return is_exact && rows > 1 && self.cells.len() > 1;
        }
        let counts = || self.cells.iter().filter_map(|(_, count)| *count);
        let (least, most) = (counts().min().unwrap_or(0), counts().max().unwrap_or(0));
        // Ballot numbers are small. Identifiers and years lie close together.
        let may_be_headings =
            most <= LABEL_MAX || self.cells.len() > 1 && least > LABEL_MAX && most - least <= LABEL_MAX;
        let claimed: u128 = counts().map(u128::from).sum();
        let real: u128 = self.cells.iter().map(|(column, _)| u128::from(sum(*column))).sum();
        let is_near = counts().count() == self.cells.len() && claimed <= 2 * real && real <= 2 * claimed;
        rows > 0 && (is_exact || is_near && !may_be_headings)
    }
}

pub(crate) struct Sums {
    totals: Totals,
    /// The totals at each line where a group may have begun, in the order of the file.
    starts: Vec<Totals>,
    /// The lines that are not the sum of rows above them, each with the totals at that line.
    open: Vec<(Claim, Totals)>,
}

impl Sums {
    pub(crate) fn new(columns: usize) -> Self {
        let totals = Totals { rows: 0, counts: vec![0; columns] };
        Self { starts: vec![totals.clone()], totals, open: Vec::new() }
    }

    /// Adds a row of data.
    pub(crate) fn add(&mut self, counts: impl Iterator<Item = Option<u64>>) {
        self.totals.rows += 1;
        for (total, count) in self.totals.counts.iter_mut().zip(counts) {
            // A cell may hold any number. Only differences of totals are used, and those survive wrapping.
            *total = total.wrapping_add(count.unwrap_or(0));
        }
    }

    /// Ends the current group of rows.
    pub(crate) fn start_group(&mut self) {
        if self.starts.last().is_some_and(|start| start.rows == self.totals.rows) {
            return;
        }
        self.open.retain(|(claim, start)| !claim.adds_up(start, &self.totals));
        if self.starts.len() == STARTS_MAX {
            // The first start stays, for the sum of the whole file.
            self.starts.remove(1);
        }
        self.starts.push(self.totals.clone());
    }

    /// Ends the current group at a header. A labelled line with no rows below it heads nothing, so it need not add up.
    pub(crate) fn start_page(&mut self) {
        self.start_group();
        self.open.retain(|(claim, start)| !claim.labelled || start.rows < self.totals.rows);
    }

    /// Checks a line against the rows above it, or else keeps it for the rows below. If too many lines wait, returns the
    /// line's fault, which applies if more rows follow.
    pub(crate) fn claim(&mut self, claim: Claim) -> Result<Option<Fault>, Fault> {
        self.start_group();
        if let Some(first) = self.starts.iter().rposition(|start| claim.adds_up(start, &self.totals)) {
            // A later sum covers this group as a whole, or not at all.
            self.starts.truncate(first + 1);
            self.starts.push(self.totals.clone());
        } else if self.open.len() < OPEN_MAX {
            self.open.push((claim, self.totals.clone()));
        } else {
            self.first_fault()?;
            return if claim.labelled { Ok(Some(claim.fault)) } else { Err(claim.fault) };
        }
        Ok(None)
    }

    pub(crate) fn finish(&mut self) -> Result<(), Fault> {
        self.start_group();
        self.first_fault()
    }

    fn first_fault(&self) -> Result<(), Fault> {
        let wrong = self.open.iter().find(|(claim, start)| !claim.labelled || start.rows < self.totals.rows);
        wrong.map_or(Ok(()), |(claim, _)| Err(claim.fault.clone()))
    }
}
