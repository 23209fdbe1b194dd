//! Reads forms from a table, one at a time.
//!
//! Invariant: a missing value is unknown, never zero. Each station yields one form.
#![warn(clippy::arithmetic_side_effects, clippy::as_conversions)]

mod layout;
pub(super) mod marks;
mod numbering;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::hash::{BuildHasher as _, RandomState};
use std::iter::Peekable;

use node_client::table_file::TableFile;
use node_setup::failure::Failure;
use table::{Fault, Row, Table, cause};
use tally::form::{Ballots, Form, People, Turnout};
use tally::region::StationCode;

pub use layout::Layout;
pub use numbering::Numbering;

/// Maximum number of input rows that are merged into one form. A form needs at most one row per box. A station's rows
/// beyond this limit start another form.
const FORM_ROWS_MAX: usize = 4_096;

/// The result of parsing one station's rows.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum Content {
    Form(StationCode, Form),
    /// No vote is known: the form has not come in yet.
    WithoutVotes,
    /// An earlier row has the same station and counts.
    Repeated(StationCode),
    WrongStation(Fault),
    /// A cell is not a valid count, or a vote is missing.
    WrongCount(Fault),
    /// The form has the state `held` in the cluster that exported it.
    Held(Fault),
    /// A row has an unclosed quote or the wrong number of cells, or a station has two different forms.
    Malformed(Fault),
}

/// One form, and the table rows that it was read from.
pub struct Entry {
    /// The form's rows in the table: either a single row, or one row for each number on the form.
    pub rows: Vec<Row>,
    pub content: Content,
}

/// Yields the forms of a table. After an error the file cannot be read any further.
pub struct Feed<'f> {
    file: &'f TableFile,
    layout: &'f Layout,
    rows: Peekable<Box<dyn Iterator<Item = Result<Row, Fault>> + 'f>>,
    /// For each station: the line number of its first row, and a hash of its counts.
    seen: BTreeMap<StationCode, (u64, u64)>,
    hasher: RandomState,
    zeros_are_unknown: bool,
}

impl<'f> Feed<'f> {
    pub fn open(file: &'f TableFile, layout: &'f Layout) -> Result<Self, Failure> {
        layout.check_numbering(file)?;
        let table: Table = file.table(&layout.shape)?;
        layout.check(table.header()).map_err(|fault| file.failure(&fault))?;
        let zeros_are_unknown = layout.zeros_are_unknown(table.header());
        let wanted = |row: &Result<Row, Fault>| {
            !row.as_ref().is_ok_and(|row| row.check().is_ok() && !layout.selects(row))
        };
        let rows: Box<dyn Iterator<Item = _>> = Box::new(table.filter(wanted));
        Ok(Self {
            file,
            layout,
            rows: rows.peekable(),
            seen: BTreeMap::new(),
            hasher: RandomState::new(),
            zeros_are_unknown,
        })
    }

    fn entry(&mut self, first: Row) -> Result<Entry, Fault> {
        let mut rows = vec![first];
        while let Some(last) = rows.last().filter(|_| rows.len() < FORM_ROWS_MAX)
            && let Some(next) =
                self.rows.next_if(|next| next.as_ref().is_ok_and(|next| self.layout.continues(last, next)))
        {
            rows.push(next?);
        }
        let content = match (rows.iter().try_for_each(Row::check), rows.first()) {
            (Ok(()), Some(first)) => self.content(first, &rows)?,
            (checked, _) => checked.map_or_else(Content::Malformed, |()| Content::WithoutVotes),
        };
        Ok(Entry { rows, content })
    }

    fn content(&mut self, first: &Row, rows: &[Row]) -> Result<Content, Fault> {
        let station = self.layout.station(first)?;
        let counts = self.layout.counts(rows);
        let votes = |counts: &[Option<u32>]| counts.get(self.layout.votes()).unwrap_or_default().to_vec();
        if counts.as_ref().is_ok_and(|counts| votes(counts).iter().all(Option::is_none)) {
            return Ok(Content::WithoutVotes);
        }
        let station = match station {
            Ok(station) => station,
            Err(_) if self.layout.has_text_for_votes(first) => {
                return Err(Fault::of_line(
                    first.line(),
                    cause!(
                        "tampak seperti judul kolom tabel lain; muat tiap tabel dari berkasnya sendiri",
                        "looks like the header of another table; load each table from a file of its own"
                    ),
                ));
            }
            Err(fault) => return Ok(Content::WrongStation(fault)),
        };
        let kind = marks::count_kind(first);
        let mark = self.hasher.hash_one((counts.as_ref().ok(), kind.as_ref().ok()));
        match *self.seen.entry(station).or_insert((first.line(), mark)) {
            (line, _) if line == first.line() => {}
            (_, earlier) if earlier == mark && counts.is_ok() => return Ok(Content::Repeated(station)),
            (line, _) => return Ok(Content::Malformed(api_contract::loading::repeated(first, line))),
        }
        let counts = match kind.and(counts) {
            Ok(counts) => counts,
            Err(fault) => return Ok(Content::WrongCount(fault)),
        };
        if let Some(position) = self.layout.votes().find(|position| counts.get(*position) == Some(&None)) {
            return Ok(Content::WrongCount(self.layout.fault(
                first,
                position,
                cause!(
                    "tidak diketahui, padahal suara lain ada; tulis angkanya, 0 jika tanpa suara",
                    "is not known, though other votes are; write its number, 0 for no votes"
                ),
            )));
        }
        if let Err(fault) = marks::check_state(first) {
            return Ok(Content::Held(fault));
        }
        let mut form = form(&counts, votes(&counts).into_iter().flatten().collect());
        if self.zeros_are_unknown {
            forget_zeros(&mut form);
        }
        if self.layout.computes_sums {
            form.valid = form.valid.or_else(|| form.votes_sum().try_into().ok());
            form.total = form.total.or_else(|| form.valid?.checked_add(form.invalid?));
        }
        Ok(Content::Form(station, form))
    }
}

impl Iterator for Feed<'_> {
    type Item = Result<Entry, Failure>;

    fn next(&mut self) -> Option<Self::Item> {
        let entry = self.rows.next()?.and_then(|row| self.entry(row));
        Some(entry.map_err(|fault| self.file.failure(&fault)))
    }
}

/// `counts` are in the order of `api_contract::loading::boxes`.
fn form(counts: &[Option<u32>], votes: Vec<u32>) -> Form {
    fn part<const N: usize>(counts: &[Option<u32>], first: usize) -> Option<[u32; N]> {
        let known: Vec<u32> = counts.iter().skip(first).take(N).flatten().copied().collect();
        known.try_into().ok()
    }
    let people = |first| part(counts, first).map(|[male, female, total]| People { male, female, total });
    let turnout = || Some(Turnout { dpt: people(3)?, dptb: people(6)?, dpk: people(9)?, total: people(12)? });
    let [valid, invalid, total] = counts.last_chunk().copied().unwrap_or_default();
    Form {
        registered: people(0),
        turnout: turnout(),
        ballots: part(counts, 15).map(|[received, used, returned, unused]| Ballots {
            received,
            used,
            returned,
            unused,
        }),
        disabled: people(19),
        votes,
        valid,
        invalid,
        total,
    }
}

/// KPU's 2024 feed writes zeros for data that it did not read. So this function marks a part of the form as unknown if
/// all its boxes are zero:
/// - the registered voters, always;
/// - the turnout, if the form has votes or its registered voters are unknown;
/// - the valid, invalid and total votes, if any option has votes.
fn forget_zeros(form: &mut Form) {
    form.registered = form.registered.filter(|people| *people != People::default());
    let voted = form.votes_sum() > 0;
    form.turnout =
        form.turnout.filter(|turnout| *turnout != Turnout::default() || !voted && form.registered.is_some());
    if voted && [form.valid, form.invalid, form.total] == [Some(0); 3] {
        (form.valid, form.invalid, form.total) = (None, None, None);
    }
}
