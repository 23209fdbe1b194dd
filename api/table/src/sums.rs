//! Checks that a line of numbers without a key is the sum of a group of rows.
//!
//! Invariant: a label alone does not make a sum, because a header may read `Total | 2 | 1 | 3`. A group is a run of rows
//! that begins and ends at a header, a title or a sum. Its sum may stand above or below it.

use crate::{Fault, cell};

/// Maximum number of group starts that are remembered. No sum covers more groups than a regency has villages.
const STARTS_MAX: usize = 1_024;
/// Maximum number of sums that wait for the rows below them. Groups nest only a few levels deep.
const OPEN_MAX: usize = 32;
/// The largest ballot number that a header may show.
const LABEL_MAX: u64 = 99;

/// A count, with either kind of thousands separator. It only serves to recognise sums, and is never stored.
pub(crate) fn number(text: &str) -> Option<u64> {
    cell::count(text, b';').or_else(|_| cell::count(text, b',')).ok().flatten()
}

/// The sum of each column over all rows up to some line.
#[derive(Clone)]
struct Totals {
    rows: u64,
    counts: Vec<u64>,
}

impl Totals {
    fn since(&self, start: &Self, column: usize) -> u64 {
        self.counts[column].wrapping_sub(start.counts[column])
    }

    /// Whether `cells` are the sums of the rows since `start`.
    fn equal(&self, start: &Self, cells: &[(usize, Option<u64>)]) -> bool {
        cells.iter().all(|(column, count)| *count == Some(self.since(start, *column)))
    }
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
        let sum = |column: usize| end.since(start, column);
        let is_exact = end.equal(start, &self.cells);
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

    /// Whether the line is exactly the sum of the rows from `start` to `end`. A single number may stand in any column,
    /// as in `Jumlah TPS | 25`.
    fn is_exact(&self, start: &Totals, end: &Totals) -> bool {
        let is_any =
            |count: &Option<u64>| (0..end.counts.len()).any(|column| end.equal(start, &[(column, *count)]));
        end.equal(start, &self.cells) || matches!(self.cells.as_slice(), [(_, count)] if is_any(count))
    }
}

pub(crate) struct Sums {
    /// Whether a line is the sum of the rows between two totals.
    fits: fn(&Claim, &Totals, &Totals) -> bool,
    totals: Totals,
    /// The totals at each line where a group may have begun, in the order of the file.
    starts: Vec<Totals>,
    /// The lines that are not the sum of rows above them, each with the totals at that line.
    open: Vec<(Claim, Totals)>,
}

impl Sums {
    pub(crate) fn new(columns: usize) -> Self {
        let totals = Totals { rows: 0, counts: vec![0; columns] };
        Self { fits: Claim::adds_up, starts: vec![totals.clone()], totals, open: Vec::new() }
    }

    /// Sums that tolerate no difference.
    pub(crate) fn exact(columns: usize) -> Self {
        Self { fits: Claim::is_exact, ..Self::new(columns) }
    }

    /// Whether `cells` are the sums of a group of at least `rows_min` rows that ends here.
    pub(crate) fn has_group(&self, cells: &[(usize, Option<u64>)], rows_min: u64) -> bool {
        let fits =
            |start: &Totals| self.totals.rows - start.rows >= rows_min && self.totals.equal(start, cells);
        self.starts.iter().rev().any(fits)
    }

    /// The column in which `cells` differ from the nearest group above, and that group's sum if there is a group.
    /// `None` without cells.
    pub(crate) fn difference(&self, cells: &[(usize, Option<u64>)]) -> Option<(usize, Option<u64>)> {
        let (last, count) = *cells.last()?;
        let groups = self.starts.iter().filter(|start| start.rows < self.totals.rows);
        let nearest = groups.min_by_key(|start| self.totals.since(start, last).abs_diff(count.unwrap_or(0)));
        let Some(start) = nearest else { return Some((last, None)) };
        let differing = cells.iter().rev().find(|cell| !self.totals.equal(start, &[**cell]));
        let column = differing.map_or(last, |(column, _)| *column);
        Some((column, Some(self.totals.since(start, column))))
    }

    /// Checks a line against the rows above it, or else keeps it for the rows below and for [`Self::unmet`].
    pub(crate) fn claim_exactly(&mut self, claim: Claim) {
        match self.group_of(&claim) {
            // Groups may overlap, as pages and villages do. So their starts are kept while there is space.
            Some(first) if self.starts.len() > STARTS_MAX / 2 => self.close_group(first),
            None if self.open.len() < OPEN_MAX => self.open.push((claim, self.totals.clone())),
            Some(_) | None => {}
        }
    }

    /// The faults of the lines that fit no rows. Call it at the end of the file.
    pub(crate) fn unmet(&mut self) -> impl Iterator<Item = Fault> {
        self.start_group();
        self.open.drain(..).map(|(claim, _)| claim.fault)
    }

    /// The index in `starts` of the group above that a line sums.
    fn group_of(&self, claim: &Claim) -> Option<usize> {
        let fits = |start: &Totals| start.rows < self.totals.rows && (self.fits)(claim, start, &self.totals);
        self.starts.iter().rposition(fits)
    }

    /// A later sum covers the group from `first` to here as a whole, or not at all.
    fn close_group(&mut self, first: usize) {
        self.starts.truncate(first + 1);
        self.starts.push(self.totals.clone());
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
        self.open.retain(|(claim, start)| !(self.fits)(claim, start, &self.totals));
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
        if let Some(first) = self.group_of(&claim) {
            self.close_group(first);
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
