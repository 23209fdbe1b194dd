//! Gives each line below the header one role.
//!
//! Invariant: a line needs evidence for its role. A line without evidence may be the header of a table with other
//! columns, so it stops the file.

use std::collections::BTreeSet;

use texts::text;

use crate::audit::{Audit, SumLines};
use crate::headings::{heading_key, line_keys};
use crate::shape::Spellings;
use crate::sums::{Claim, Sums, number};
use crate::{Cause, Fault, Header, Row, cell, normalised};

/// A title may have a label and a value, as in `Kecamatan: | Menteng`.
const TITLE_PARTS_MAX: usize = 2;
const STATION_DIGITS: usize = 13;

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum Role {
    /// Words without counts, such as a heading or a signature.
    Title,
    /// A copy of the header.
    Header,
    /// The numbers of the columns, or a lower line of the header. They fit other headers too, so they remove no doubt
    /// about a line above them.
    Numbers,
    Data,
    Sum,
    /// Percentages or a single number about the rows, which need not add up.
    Figures,
    Empty,
}

pub(crate) struct Roles {
    spellings: Spellings,
    /// The key of every name that a column of this table may have.
    names: BTreeSet<String>,
    /// The positions of the columns that hold counts.
    counts: Vec<usize>,
    sums: Sums,
    audit: Audit,
    /// Whether a line since the last row began a footer.
    in_footer: bool,
    /// Whether the last line that was not empty or a title was a header.
    below_header: bool,
    /// Whether the header has a line of column numbers. A later page may repeat only that line.
    numbered: bool,
    /// The fault of a line that is a title only if the header or the end of the file comes before more data.
    doubt: Option<Fault>,
}

impl Roles {
    pub(crate) fn new(header: &Header, spellings: Spellings) -> Self {
        let columns = header.shape.columns.iter().zip(&header.positions);
        let counts: BTreeSet<usize> =
            columns.filter(|(column, _)| column.counts).filter_map(|(_, position)| *position).collect();
        Self {
            names: header.known_names(&spellings),
            spellings,
            sums: Sums::new(counts.len()),
            counts: counts.into_iter().collect(),
            audit: Audit::new(header),
            in_footer: false,
            below_header: true,
            numbered: false,
            doubt: None,
        }
    }

    /// Continues with the next sheet, which has the same columns. A sum there may cover the earlier sheets too.
    pub(crate) fn start_sheet(&mut self, header: &Header) {
        self.names = header.known_names(&self.spellings);
        self.start_page();
        self.below_header = true;
    }

    fn start_page(&mut self) {
        self.doubt = None;
        self.in_footer = false;
        self.sums.start_page();
        self.audit.start_group();
    }

    /// The role of the next line. `has_key` is the caller's evidence that the line is a row of data.
    pub(crate) fn of(&mut self, row: &Row, has_key: bool) -> Result<Role, Fault> {
        let role = self.classify(row, has_key)?;
        match role {
            Role::Data => {
                self.doubt.take().map_or(Ok(()), Err)?;
                self.in_footer = false;
                self.sums.add(self.counts.iter().map(|position| number(row.at(*position))));
                self.audit.add(row);
            }
            Role::Header => self.start_page(),
            Role::Title | Role::Numbers => {
                self.sums.start_group();
                self.audit.start_group();
            }
            Role::Sum => self.audit.check(row),
            Role::Figures => self.audit.skip(row),
            Role::Empty => {}
        }
        self.below_header = match role {
            Role::Header => true,
            Role::Data | Role::Sum | Role::Figures => false,
            Role::Title | Role::Numbers | Role::Empty => self.below_header,
        };
        Ok(role)
    }

    /// Call it at the end of the file. Fails if a line that was taken for a sum does not add up.
    pub(crate) fn finish(&mut self) -> Result<SumLines, Fault> {
        self.sums.finish()?;
        self.audit.finish()
    }

    fn classify(&mut self, row: &Row, has_key: bool) -> Result<Role, Fault> {
        let header = row.header();
        if row.has_open_quote() {
            return if has_key { Ok(Role::Data) } else { row.check().map(|()| Role::Data) };
        }
        if row.filled().next().is_none() {
            return Ok(Role::Empty);
        }
        // A key that is a word may also be the name of a column or the label of a sum.
        if has_key && header.shape.skips_sums {
            return Ok(Role::Data);
        }
        if !header.tiers.is_empty() {
            let keys = line_keys(row.cells());
            if let Some(tier) = header.tiers.iter().position(|tier| *tier == keys) {
                return Ok(if tier == 0 { Role::Header } else { Role::Numbers });
            }
        }
        if self.names_columns(row) {
            return if self.repeats_header(row) { Ok(Role::Header) } else { Err(other_header(row)) };
        }
        if !header.shape.skips_sums {
            let mut words = row.filled().filter(|(_, cell)| cell.contains(char::is_alphabetic));
            let is_sum =
                words.next().is_some_and(|(_, cell)| cell::is_sum_label(cell)) && words.next().is_none();
            return match (is_sum, has_key) {
                (true, _) => Ok(Role::Sum),
                (false, true) => Ok(Role::Data),
                (false, false) => Err(unexplained(row)),
            };
        }
        if column_numbers(row).is_some_and(|numbers| numbers.is_sorted())
            && (self.below_header || self.numbered)
        {
            self.numbered = true;
            return Ok(Role::Numbers);
        }
        if self.counts.is_empty() { self.among_names(row) } else { self.among_counts(row) }
    }

    /// The role of a line without a key in a table that has no counts.
    fn among_names(&mut self, row: &Row) -> Result<Role, Fault> {
        let filled: Vec<(usize, &str)> = row.filled().collect();
        if has_sum_label(row) {
            let words = filled.iter().filter(|(_, cell)| cell.contains(char::is_alphabetic));
            if words.count() > 1 && !self.audit.has_counts(row) {
                self.doubt.get_or_insert_with(|| unexplained(row));
            }
            return Ok(Role::Sum);
        }
        // The copy of one row may be a row that has lost its key.
        if row.cell(0).is_empty() && self.audit.confirms(row, 2) {
            return Ok(Role::Sum);
        }
        self.in_footer |= row.begins_footer();
        if self.in_footer && !self.audit.has_counts(row) && !has_station_and_counts(row) {
            let is_heading =
                matches!(filled.as_slice(), [(position, _)] if !row.header().holds_value(*position));
            if !is_heading || parts(row).count() > TITLE_PARTS_MAX {
                self.doubt.get_or_insert_with(|| unexplained(row));
            }
            return Ok(Role::Title);
        }
        let [(position, _)] = filled.as_slice() else { return Err(unexplained(row)) };
        if row.header().holds_value(*position)
            || parts(row).any(|part| !part.starts_with(char::is_alphabetic))
        {
            // One cell cannot head several columns. The caller refuses it as a row without a key.
            Ok(Role::Data)
        } else if parts(row).count() <= TITLE_PARTS_MAX {
            Ok(Role::Title)
        } else {
            Err(unexplained(row))
        }
    }

    /// The role of a line without a key in a table of counts.
    fn among_counts(&mut self, row: &Row) -> Result<Role, Fault> {
        let cells: Vec<&str> = self.counts.iter().map(|position| row.at(*position)).collect();
        let labelled = has_sum_label(row);
        let filled: Vec<&str> = cells.iter().copied().filter(|cell| !cell::is_unknown(cell)).collect();
        // One number, as in `Jumlah TPS | 25`, cannot head several columns.
        let is_one_number = cells.len() > 1 && matches!(filled.as_slice(), [cell] if number(cell).is_some());
        if labelled && is_one_number || is_percentages(row, &filled) {
            self.sums.start_group();
            return Ok(Role::Figures);
        }
        if cells.iter().any(|cell| number(cell).is_some()) {
            let fault = if labelled { wrong_sum(row) } else { unexplained(row) };
            let filled = cells.iter().enumerate().filter(|(_, cell)| !cell::is_unknown(cell));
            let cells = filled.map(|(column, cell)| (column, number(cell))).collect();
            let unchecked = self.sums.claim(Claim { cells, labelled, fault })?;
            self.doubt = self.doubt.take().or(unchecked);
            return Ok(Role::Sum);
        }
        let heads_nothing =
            filled.is_empty() && (row.check().is_ok() || parts(row).count() <= TITLE_PARTS_MAX);
        let has_numbers = || parts(row).filter(|part| number(part).is_some()).count() > 1;
        if has_station_and_counts(row) || !heads_nothing && !labelled && has_numbers() {
            return Err(unexplained(row));
        }
        if !heads_nothing {
            self.doubt.get_or_insert_with(|| unexplained(row));
        }
        Ok(Role::Title)
    }

    /// Whether most cells of a line are names of columns. If the table's keys are numeric, it is enough that the line
    /// contains the key column's name.
    fn names_columns(&self, row: &Row) -> bool {
        let cells = row.filled().map(|(_, cell)| heading_key(cell)).filter(|cell| !cell.is_empty());
        let (names, others): (Vec<_>, Vec<_>) = cells.partition(|cell| self.names.contains(cell));
        let names_key = || self.spellings.positions(row.cells()).first().is_some_and(Option::is_some);
        names.len() > others.len().max(1) || row.header().shape.skips_sums && !names.is_empty() && names_key()
    }

    /// Whether a line names the same columns as the header. That includes the columns that are not read.
    fn repeats_header(&self, row: &Row) -> bool {
        let Header { names, positions, .. } = row.header();
        let is_same = |(position, name): (usize, &str)| {
            positions.contains(&Some(position))
                || names.get(position).is_some_and(|first| heading_key(first) == heading_key(name))
        };
        self.spellings.positions(row.cells()) == *positions && row.filled().all(is_same)
    }
}

/// The usual evidence for a row of data: its key is a number, perhaps mistyped. A key that is a word gives no evidence,
/// so any line passes.
pub(crate) fn has_key(row: &Row) -> bool {
    let key = row.cell(0);
    let first = key.chars().find(|letter| letter.is_alphanumeric());
    let has_word = key.split_whitespace().any(|word| word.starts_with(char::is_alphabetic));
    !row.header().shape.skips_sums
        || first.is_some_and(char::is_numeric) && !has_word && column_numbers(row).is_none()
}

/// The numbers of a line such as `(1) (2) (3)`, if it gives the header's columns the numbers from 1 in any order. A
/// spreadsheet turns `(1)` into `-1`.
fn column_numbers(row: &Row) -> Option<Vec<usize>> {
    let number = |(_, cell): (usize, &str)| {
        let cell = cell.trim_start_matches(['(', '[', '-', '\'']);
        let digits = cell.split(|letter: char| !letter.is_ascii_digit()).next()?;
        digits.parse().ok().filter(|_| !cell.contains(char::is_alphabetic))
    };
    let numbers: Vec<usize> = row.filled().map(number).collect::<Option<_>>()?;
    let columns = row.header().names.iter().filter(|name| !name.is_empty()).count();
    let distinct: BTreeSet<usize> = numbers.iter().copied().collect();
    (numbers.len() >= columns.max(2) && distinct.into_iter().eq(1..=numbers.len())).then_some(numbers)
}

/// The cells of a line. A line of text with a single cell is split at every separator, because a pasted line may use
/// another one than the file.
fn parts(row: &Row) -> impl Iterator<Item = &str> {
    let splits = row.cells().len() == 1 && !row.header().converted;
    let is_separator = move |letter: char| splits && [',', ';', '\t', '|'].contains(&letter);
    let parts = row.filled().flat_map(move |(_, cell)| cell.split(is_separator));
    parts.map(cell::trimmed).filter(|part| !part.is_empty())
}

/// Whether a line has a station code and at least two more numbers, in any cells.
fn has_station_and_counts(row: &Row) -> bool {
    let digits = |text: &str| text.bytes().filter(u8::is_ascii_digit).count();
    let runs = row
        .filled()
        .flat_map(|(_, cell)| cell.split(|letter: char| !letter.is_ascii_digit() && letter != '.'));
    let numbers: Vec<&str> = runs.filter(|run| digits(run) > 0).collect();
    numbers.len() > 2
        && numbers.iter().any(|number| digits(number) == STATION_DIGITS && !number.starts_with('0'))
}

/// Whether a line says that its `counts` are percentages, and they look neither like names nor like ballot numbers.
fn is_percentages(row: &Row, counts: &[&str]) -> bool {
    let says_so = |cell: &str| cell.contains('%') || normalised(cell).contains("persen");
    let is_ballot_number =
        |cell: &&str| cell.parse().is_ok_and(|number| (1..=counts.len()).contains(&number));
    let has_signs = !counts.is_empty() && counts.iter().all(|cell| cell.contains('%'));
    (has_signs || row.filled().next().is_some_and(|(_, label)| says_so(label)))
        && !counts.iter().any(|cell| cell.contains(char::is_alphabetic))
        && !counts.iter().all(is_ballot_number)
        && !has_station_and_counts(row)
}

fn has_sum_label(row: &Row) -> bool {
    let key = row.cell(0);
    cell::labels_sum(key)
        || !key.contains(char::is_alphabetic) && row.filled().any(|(_, cell)| cell::labels_sum(cell))
}

fn other_header(row: &Row) -> Fault {
    let first = row.header().line;
    row.line_fault(text!(both:
        "judul kolom ini berbeda dari yang di baris {first}; muat tiap tabel dari berkasnya sendiri",
        "this header has other columns than that in line {first}; load each table from a file of its own"
    ))
}

fn wrong_sum(row: &Row) -> Fault {
    row.line_fault(
        text!(both:
            "tampak seperti jumlah, tetapi bukan jumlah baris di atas atau di bawahnya, jadi mungkin judul kolom tabel lain; perbaiki atau hapus baris ini",
            "looks like a sum, but is not that of the rows above or below, so it may be the header of another table; correct or remove this line"
        ),
    )
}

fn unexplained(row: &Row) -> Fault {
    let is_missing = |(index, column): &(usize, &crate::Column)| {
        column.required && !column.counts && row.cell(*index).is_empty()
    };
    let missing = row.header().shape.columns.iter().enumerate().find(is_missing);
    let (column, cause): (usize, Cause) = match missing {
        Some((column, _)) => (
            column,
            text!(both:
                "kosong, jadi baris ini mungkin bagian dari baris di atasnya, atau judul kolom tabel lain; isi sel ini di setiap baris, tanpa sel gabungan, atau hapus baris ini",
                "is empty, so this line may belong to the row above, or be the header of another table; fill in this cell in every row, without merged cells, or remove this line"
            ),
        ),
        None => (
            0,
            text!(both:
                "tidak mengawali baris data, jadi baris ini mungkin judul kolom tabel lain; perbaiki atau hapus baris ini, dan muat tiap tabel dari berkasnya sendiri",
                "begins no row of data, so this line may be the header of another table; correct or remove it, and load each table from a file of its own"
            ),
        ),
    };
    row.fault(column, cause)
}
