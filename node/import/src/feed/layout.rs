//! Finds the columns that hold the station and the form's boxes (its number fields). A mapping says which they are. The
//! empty mapping stands for Rakit's own names.

use std::collections::{BTreeMap, BTreeSet};

use api_contract::dto::form::COUNT_MAX;
use api_loading::boxes::{self, BoxColumn, LEADING_BOXES};
use node_client::table_file::{TableFile, localised};
use node_setup::failure::Failure;
use node_setup::text;
use table::{Cause, Column, Fault, Header, Row, Shape, normalised};
use tally::contest::{Contest, ContestOption};

use super::marks;
use super::numbering::{self, Numbering};
use super::places::{PlaceReport, Places};
use crate::mapping::{JOINT, Mapping};
use crate::places::{Gazetteer, columns};

pub(super) const REGISTERED_TOTAL: usize = 2;
pub(super) const TURNOUT_TOTAL: usize = 14;
/// The range of box positions for each part of a form: registered voters, turnout, ballots and disabled voters. A form
/// gives all boxes of a part, or none, or only a box of [`TOTALS`].
const PARTS: [std::ops::Range<usize>; 4] = [0..3, 3..15, 15..19, 19..LEADING_BOXES];
/// The boxes that may stand without the rest of their part, with the headings that they have then.
const TOTALS: [(usize, [&str; 2]); 2] = [
    (REGISTERED_TOTAL, ["DPT", "Jumlah DPT"]),
    (TURNOUT_TOTAL, ["Pengguna hak pilih", "Jumlah pengguna hak pilih"]),
];

/// Maps a table's columns to a form's boxes. A column is identified by its position in `shape`; column 0 holds the
/// station.
#[derive(Debug)]
pub struct Layout {
    pub shape: Shape,
    pub(super) contest: String,
    boxes: Vec<BoxColumn>,
    /// For each box of the form, the columns that are summed to give its value. Empty if the feed has one row per box.
    sources: Vec<Vec<usize>>,
    pub(super) keyed: Option<KeyColumns>,
    pub(super) places: Places,
    only: Vec<(usize, String)>,
    unknown: Vec<String>,
    pub(super) computes_sums: bool,
    /// Whether the mapping names the columns to read, and so leaves out all others.
    pub(super) names_columns: bool,
    /// The highest ballot number or position of an option.
    number_max: u32,
    /// The contest's options, used to check whether the file's `suara_pN` columns are ambiguous. Empty if
    /// `--vote-columns` or a mapping says what they mean.
    options_to_check: Vec<ContestOption>,
}

#[derive(Debug)]
pub(super) struct KeyColumns {
    key: Vec<usize>,
    pub(super) count: usize,
    /// Maps a row's normalised key to the position of the box that the row fills. Rows whose key maps to `None` are
    /// ignored.
    pub(super) boxes: BTreeMap<String, Option<usize>>,
    pub(super) absent_is_zero: bool,
}

impl KeyColumns {
    pub(super) fn key(&self, row: &Row) -> String {
        self.key.iter().map(|column| row.cell(*column)).collect::<Vec<_>>().join(JOINT)
    }

    /// A row's key as `boxes` spells it.
    pub(super) fn normalised_key(&self, row: &Row) -> String {
        let key = normalised(&self.key(row));
        if self.boxes.contains_key(&key) {
            return key;
        }
        let cells = self.key.iter().map(|column| whole(row.cell(*column)));
        normalised(&cells.collect::<Vec<_>>().join(JOINT))
    }
}

/// Undoes a spreadsheet's `1.0` for `1`.
fn whole(text: &str) -> &str {
    text.split_once(['.', ','])
        .filter(|(_, rest)| ["0", "00"].contains(rest))
        .map_or(text, |(whole, _)| whole)
}

/// Whether a cell has the normalised value of a filter.
fn has_value(row: &Row, (column, value): &(usize, String)) -> bool {
    let text = row.cell(*column);
    normalised(text) == *value || normalised(whole(text)) == *value
}

/// What `[only]` says about a row.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) enum Selection {
    Read,
    LeftOut,
    /// This column of the filter is empty, as below a merged cell.
    Unclear(usize),
}

/// The boxes of a contest's form, and for each a column with all of Rakit's names for it.
fn own_columns(
    contest: &Contest,
    numbering: Option<Numbering>,
) -> Result<(Vec<BoxColumn>, Vec<Column>), Failure> {
    let mut boxes = boxes::boxes(&contest.options);
    let mut columns = boxes::shape(&contest.options).columns.split_off(1);
    for (position, headings) in TOTALS {
        columns[position].names.extend(headings.map(str::to_owned));
        // `DPT` is one letter from `DPTb`, `DPK` and `DPD`.
        columns[position].exact = true;
    }
    if numbering.is_none() && !numbering::is_in_ballot_order(&contest.options) {
        // Here N could be a position or a ballot number. Remove the `suara_pN` column names, so that a second header in
        // the file cannot use them.
        for column in &mut columns {
            column.names.retain(|name| !numbering::is_numbered(name));
        }
    }
    if numbering == Some(Numbering::Number) {
        let names = numbering::by_number(&contest.options).ok_or_else(|| {
            Failure::usage(text!(
                "--vote-columns: nomor urut berulang di pemilihan ini; pakai position, atau kolom votes.ID",
                "--vote-columns: ballot numbers repeat in this contest; use position, or columns votes.ID"
            ))
        })?;
        for ((vote, column), name) in boxes.iter_mut().zip(&mut columns).skip(LEADING_BOXES).zip(names) {
            column.names.splice(..1, [name.clone()]);
            vote.feed_name = name;
        }
    }
    Ok((boxes, columns))
}

/// Appends columns to a shape's list, and returns their positions.
fn append(columns: &mut Vec<Column>, more: impl IntoIterator<Item = Column>) -> Vec<usize> {
    let first = columns.len();
    columns.extend(more);
    (first..columns.len()).collect()
}

impl Layout {
    /// `numbering` says whether the N of `suara_pN` is a position or a ballot number, in the file or in the mapping.
    pub fn new(contest: &Contest, mapping: &Mapping, numbering: Option<Numbering>) -> Result<Self, Failure> {
        let (boxes, own) = own_columns(contest, numbering)?;
        let options = if numbering.is_none() { contest.options.to_vec() } else { Vec::new() };
        if let Some(cause) = numbering::ambiguity(&options, mapping.columns.keys().map(String::as_str)) {
            return Err(Failure::usage(format!("--columns: {}", localised(&cause))));
        }
        let label = |name: &String| Column::required(&[name]);
        let count = |name: &String| Column { counts: true, ..label(name) };
        let mut columns = boxes::shape(&[]).columns;
        columns.truncate(1);
        if !mapping.station.is_empty() {
            columns = vec![label(&mapping.station)];
        }
        let village =
            append(&mut columns, mapping.village.iter().flat_map(|names| names.all().iter().map(label)));
        let only = append(&mut columns, mapping.only.keys().map(label));
        let mut keyed = mapping.rows.as_ref().map(|rows| KeyColumns {
            key: append(&mut columns, rows.key.all().iter().map(label)),
            count: append(&mut columns, [count(&rows.count)])[0],
            boxes: rows.ignore.iter().map(|key| (normalised(key), None)).collect(),
            absent_is_zero: rows.absent_is_zero,
        });
        let (mut sources, mut mapped) = (vec![Vec::new(); boxes.len()], BTreeSet::new());
        for (name, origins) in &mapping.columns {
            let is_named =
                |column: &Column| column.names.iter().any(|known| normalised(known) == normalised(name));
            let position = own.iter().position(is_named).ok_or_else(|| Failure::usage(text!(
                "--columns: {name:?} bukan kotak formulir ini; tulis nama seperti suara_p1 atau suara_sah",
                "--columns: {name:?} is no box of this form; write a name such as suara_p1 or suara_sah"
            )))?;
            mapped.insert(position);
            if let Some(keyed) = &mut keyed {
                keyed.boxes.extend(origins.all().iter().map(|key| (normalised(key), Some(position))));
            } else {
                sources[position] = append(&mut columns, origins.all().iter().map(count));
            }
        }
        let names_columns = keyed.is_some() || !mapped.is_empty();
        if !names_columns {
            sources = own.into_iter().map(|column| append(&mut columns, [column])).collect();
        }
        columns.extend(marks::columns());
        columns.extend(boxes::party_totals(&contest.options));
        let numbers = (1..).zip(contest.options.iter()).map(|(position, option)| option.order.max(position));
        let layout = Self {
            shape: Shape { columns, skips_sums: true },
            contest: contest.id.as_str().to_owned(),
            boxes,
            sources,
            keyed,
            places: Places::new(village, &mapping.villages),
            only: only.into_iter().zip(mapping.only.values().map(|value| normalised(value))).collect(),
            unknown: mapping.unknown.clone(),
            computes_sums: mapping.compute_sums || contest.status.short_form,
            names_columns,
            number_max: numbers.max().unwrap_or(0),
            options_to_check: if names_columns { Vec::new() } else { options },
        };
        if let Some(position) = layout.missing_box(|position| !names_columns || mapped.contains(&position)) {
            let BoxColumn { name, feed_name, .. } = &layout.boxes[position];
            let by_id = mapping.columns.keys().any(|name| normalised(name).starts_with("votes_"));
            let name = if by_id { name } else { feed_name };
            return Err(Failure::usage(text!("--columns: petakan juga {name}", "--columns: map {name} too")));
        }
        Ok(layout)
    }

    /// Whether the file names a village that the mapping does not list. Such a file needs [`Self::learn`].
    pub fn needs_villages(&self, file: &TableFile) -> bool {
        let table = self.places.has_villages().then(|| file.table(&self.shape).ok()).flatten();
        let mut rows = table.into_iter().flat_map(|table| table.keyed_by(|_| true)).flatten();
        rows.any(|row| self.places.needs_register(&row) && self.places.resembles_station(&row))
    }

    /// Lets the file give villages by their names in the register.
    pub fn learn(&mut self, file: &TableFile, register: &Gazetteer) -> Result<PlaceReport, Failure> {
        let rows = file.table(&self.shape)?.keyed_by(|_| true).flatten();
        Ok(self.places.learn(&self.shape, rows, register))
    }

    /// Notes about the sheets and columns that are neither read nor compared with the codes.
    pub fn notes(&self, file: &TableFile) -> Vec<String> {
        let header = file.header(&self.shape).filter(|_| !self.places.has_villages());
        let compared = header.iter().flat_map(columns::positions).map(|(_, position)| position);
        file.notes_except(&self.shape, &compared.collect::<Vec<_>>())
    }

    /// Refuses a file whose columns `suara_pN` are ambiguous.
    pub(super) fn check_numbering(&self, file: &TableFile) -> Result<(), Failure> {
        let Some(header) = file.header(&self.shape).filter(|_| !self.options_to_check.is_empty()) else {
            return Ok(());
        };
        let ambiguity = numbering::ambiguity(&self.options_to_check, header.names.iter().map(String::as_str));
        ambiguity
            .map_or(Ok(()), |cause| Err(file.failure(&header.locate(Fault::of_line(header.line, cause)))))
    }

    /// The range of box positions that hold the votes.
    #[expect(clippy::arithmetic_side_effects, reason = "every form ends with three sums")]
    pub(super) const fn votes(&self) -> std::ops::Range<usize> {
        LEADING_BOXES..self.boxes.len() - 3
    }

    /// The first required box that is missing. Vote boxes are always required. In any other part of the form, all boxes
    /// are required if more than its total is present.
    fn missing_box(&self, present: impl Fn(usize) -> bool) -> Option<usize> {
        let is_detail =
            |position: usize| present(position) && TOTALS.iter().all(|(total, _)| *total != position);
        let parts = PARTS.into_iter().filter(|part| part.clone().any(&is_detail));
        parts.chain([self.votes()]).flatten().find(|position| !present(*position))
    }

    fn spelling<'h>(&self, header: &'h Header, position: usize) -> Option<&'h str> {
        header.spelling(*self.sources.get(position)?.first()?)
    }

    /// Refuses a header that has some columns of a part of the form but not all, because their counts would be lost.
    pub(super) fn check_parts(&self, header: &Header) -> Result<(), Fault> {
        let missing = self.missing_box(|position| self.spelling(header, position).is_some());
        let Some(column) = missing.and_then(|position| self.sources[position].first()) else { return Ok(()) };
        Err(header.fault(
            header.advised_name(&self.shape.columns[*column]),
            &text!(both:
                "tidak ada, padahal kolom lain dari bagian yang sama ada; tambahkan, atau hapus semuanya",
                "is missing beside the other columns of its part; add it, or remove them all"
            ),
        ))
    }

    pub(super) fn selection(&self, row: &Row) -> Selection {
        let mut selection = Selection::Read;
        for (column, _) in self.only.iter().filter(|only| !has_value(row, only)) {
            let is_ignored = |keyed: &KeyColumns| keyed.boxes.get(&keyed.normalised_key(row)) == Some(&None);
            let is_blank = || self.vote_columns().all(|column| self.count(row, column) == Ok(None));
            if !row.cell(*column).is_empty() || self.keyed.as_ref().map_or_else(is_blank, is_ignored) {
                return Selection::LeftOut;
            }
            selection = Selection::Unclear(*column);
        }
        selection
    }

    fn vote_columns(&self) -> impl Iterator<Item = usize> {
        self.sources[self.votes()]
            .iter()
            .flatten()
            .copied()
            .chain(self.keyed.as_ref().map(|keyed| keyed.count))
    }

    /// Whether a line is a row of data: it names a station. A line that nearly does, or that `[only]` leaves out, is one
    /// too, unless its vote cells look like the headings of options.
    pub(super) fn is_data(&self, row: &Row) -> bool {
        // A rounded code is a fault of its own.
        if !matches!(self.places.station(row), Ok(Err(_))) || self.is_cut_off(row) {
            return true;
        }
        let is_word = |column: &usize| {
            row.cell(*column).starts_with(char::is_alphabetic) && self.count(row, *column).is_err()
        };
        let words: BTreeSet<&str> =
            self.vote_columns().filter(is_word).map(|column| row.cell(column)).collect();
        let counts: Vec<Option<u32>> =
            self.vote_columns().filter_map(|column| self.count(row, column).ok()).collect();
        let numbers: BTreeSet<u32> =
            counts.iter().flatten().copied().filter(|count| (1..=self.number_max).contains(count)).collect();
        let is_headings =
            words.len() > 1 || counts.is_empty() || counts.len() > 1 && numbers.len() == counts.len();
        let is_left_out =
            || self.selection(row) == Selection::LeftOut && !row.cell(0).contains(char::is_alphabetic);
        !is_headings && (self.places.resembles_station(row) || is_left_out())
    }

    /// Whether a line is the start of a row that ends before its votes. Such a line must not pass for a title.
    fn is_cut_off(&self, row: &Row) -> bool {
        let is_selected = |only: &(usize, String)| !only.1.is_empty() && has_value(row, only);
        let is_one_number = row.at(0).replace('.', "").parse::<u64>().is_ok() && row.at(1).is_empty();
        row.check().is_err()
            && self.vote_columns().all(|column| row.cell(column).is_empty())
            && (is_one_number || self.places.begins_village(row) || self.only.iter().any(is_selected))
    }

    pub(super) fn count(&self, row: &Row, column: usize) -> Result<Option<u32>, Fault> {
        let marked = self.unknown.iter().any(|mark| mark.eq_ignore_ascii_case(row.cell(column)));
        if marked { Ok(None) } else { row.count(column, COUNT_MAX) }
    }

    /// Adds a cell to a box. A box that sums several cells is unknown if any of those cells is unknown.
    pub(super) fn add(&self, sum: Option<u32>, row: &Row, column: usize) -> Result<Option<u32>, Fault> {
        let Some((sum, term)) = sum.zip(self.count(row, column)?) else { return Ok(None) };
        let overflow =
            || row.fault(column, text!(both: "membuat jumlahnya terlalu besar", "makes the sum too large"));
        sum.checked_add(term).map(Some).ok_or_else(overflow)
    }

    /// The number in each box, where a row is a whole form.
    pub(super) fn counts(&self, row: &Row) -> Result<Vec<Option<u32>>, Fault> {
        let sum = |columns: &Vec<usize>| {
            let start = (!columns.is_empty()).then_some(0);
            columns.iter().try_fold(start, |sum, column| self.add(sum, row, *column))
        };
        self.sources.iter().map(sum).collect()
    }

    /// The name of each box, as a dotted path into the form's JSON.
    pub fn box_names(&self) -> impl Iterator<Item = &str> {
        self.boxes.iter().map(|column| column.name.as_str())
    }

    /// The name of the column for the form field at `position`, as the input file spells it.
    pub fn column_name<'l>(&'l self, row: &'l Row, position: usize) -> &'l str {
        let own = || self.boxes.get(position).map(|column| column.feed_name.as_str());
        self.spelling(row.header(), position).or_else(own).unwrap_or_default()
    }

    pub fn fault(&self, row: &Row, position: usize, cause: Cause) -> Fault {
        match self.sources.get(position).and_then(|columns| columns.first()) {
            Some(column) if row.header().spelling(*column).is_some() => row.fault(*column, cause),
            _ => {
                let (name, Cause { indonesian, english }) = (self.column_name(row, position), cause);
                Fault::of_line(row.line(), text!(both: "{name} {indonesian}", "{name} {english}"))
            }
        }
    }
}
