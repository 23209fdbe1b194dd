//! Finds the columns that hold the station and the form's boxes (its number fields). The columns have either Rakit's
//! own names or the names in a `--columns` file.

use std::collections::{BTreeMap, BTreeSet};

use api_contract::dto::form::COUNT_MAX;
use api_contract::loading::boxes::{self, BoxColumn, LEADING_BOXES};
use api_contract::loading::register::station_code;
use node_client::table_file::{TableFile, localised};
use node_setup::failure::Failure;
use node_setup::text;
use table::{Cause, Column, Fault, Header, Row, Shape, cause, normalised};
use tally::contest::{Contest, ContestOption};
use tally::region::StationCode;

use super::super::mapping::{JOINT, Mapping};
use super::marks;
use super::numbering::{self, Numbering};

/// The range of box positions for each part of a form: registered voters, turnout, ballots and disabled voters. A form
/// gives either all boxes of a part or none.
const PARTS: [std::ops::Range<usize>; 4] = [0..3, 3..15, 15..19, 19..LEADING_BOXES];

/// Maps a table's columns to a form's boxes. A column is identified by its position in `shape`; column 0 holds the
/// station.
#[derive(Debug)]
pub struct Layout {
    pub shape: Shape,
    boxes: Vec<BoxColumn>,
    /// For each box of the form, the columns that are summed to give its value. Empty if the feed has one row per box.
    sources: Vec<Vec<usize>>,
    keyed: Option<KeyColumns>,
    village: Vec<usize>,
    villages: BTreeMap<String, String>,
    only: Vec<(usize, String)>,
    unknown: Vec<String>,
    pub(super) computes_sums: bool,
    /// The contest's options, used to check whether the `suara_pN` columns are ambiguous. Empty if the operator passed
    /// `--vote-columns`, because that flag defines what N means.
    options_to_check: Vec<ContestOption>,
}

#[derive(Debug)]
struct KeyColumns {
    key: Vec<usize>,
    count: usize,
    /// Maps a row's key to the position of the form box that the row fills. Rows whose key maps to `None` are ignored.
    boxes: BTreeMap<String, Option<usize>>,
    absent_is_zero: bool,
}

fn join_cells(row: &Row, columns: &[usize], joint: &str) -> String {
    columns.iter().map(|column| row.cell(*column)).collect::<Vec<_>>().join(joint)
}

impl Layout {
    /// The layout of a table that uses Rakit's own column names.
    pub fn own(contest: &Contest) -> Self {
        let boxes = boxes::boxes(&contest.options);
        let mut shape = boxes::shape(&contest.options);
        shape.columns.extend(marks::columns());
        Self {
            shape,
            sources: (1..=boxes.len()).map(|column| vec![column]).collect(),
            boxes,
            keyed: None,
            village: Vec::new(),
            villages: BTreeMap::new(),
            only: Vec::new(),
            unknown: Vec::new(),
            computes_sums: false,
            options_to_check: contest.options.to_vec(),
        }
    }

    /// The layout of a table that uses Rakit's own column names. `numbering` says whether the N of `suara_pN` is a
    /// position or a ballot number.
    pub fn numbered(contest: &Contest, numbering: Option<Numbering>) -> Result<Self, Failure> {
        let mut layout = Self::own(contest);
        if numbering.is_some() {
            layout.options_to_check.clear();
        } else if !numbering::is_in_ballot_order(&contest.options) {
            // Here N could be a position or a ballot number. Remove the `suara_pN` column names, so that a second
            // header in the file cannot use them.
            for column in &mut layout.shape.columns {
                column.names.retain(|name| !numbering::is_numbered(name));
            }
        }
        if numbering == Some(Numbering::Number) {
            let names = numbering::by_number(&contest.options).ok_or_else(|| Failure::usage(text!(
                "--vote-columns: nomor urut berulang di pemilihan ini; pakai position, atau kolom votes.ID",
                "--vote-columns: ballot numbers repeat in this contest; use position, or columns votes.ID"
            )))?;
            let votes =
                layout.boxes.iter_mut().zip(layout.shape.columns.iter_mut().skip(1)).skip(LEADING_BOXES);
            for ((vote, column), name) in votes.zip(names) {
                column.names.splice(..1, [name.clone()]);
                vote.feed_name = name;
            }
        }
        Ok(layout)
    }

    /// Refuses a file whose columns `suara_pN` are ambiguous.
    pub(super) fn check_numbering(&self, file: &TableFile) -> Result<(), Failure> {
        let Some((line, names)) = file.header(&self.shape) else { return Ok(()) };
        let ambiguity = numbering::ambiguity(&self.options_to_check, names.iter().map(String::as_str));
        ambiguity.map_or(Ok(()), |cause| Err(file.failure(&Fault::of_line(line, cause))))
    }

    pub fn mapped(
        contest: &Contest,
        mapping: &Mapping,
        numbering: Option<Numbering>,
    ) -> Result<Self, Failure> {
        let own = Self::numbered(contest, numbering)?;
        if let Some(cause) =
            numbering::ambiguity(&own.options_to_check, mapping.columns.keys().map(String::as_str))
        {
            return Err(Failure::usage(format!("--columns: {}", localised(&cause))));
        }
        let station = if mapping.station.is_empty() { "kode_tps" } else { &mapping.station };
        let mut columns = vec![Column::required(&[station])];
        let mut place = |names: &[String]| -> Vec<usize> {
            let first = columns.len();
            columns.extend(names.iter().map(|name| Column::required(&[name])));
            (first..columns.len()).collect()
        };
        let village = mapping.village.as_ref().map(|names| place(names.all())).unwrap_or_default();
        let only = place(&mapping.only.keys().cloned().collect::<Vec<_>>());
        let mut keyed = mapping.rows.as_ref().map(|rows| KeyColumns {
            key: place(rows.key.all()),
            count: place(std::slice::from_ref(&rows.count)).pop().unwrap_or_default(),
            boxes: rows.ignore.iter().map(|key| (normalised(key), None)).collect(),
            absent_is_zero: rows.absent_is_zero,
        });
        let (mut sources, mut mapped) = (vec![Vec::new(); own.boxes.len()], BTreeSet::new());
        for (name, origins) in &mapping.columns {
            let is_named =
                |column: &Column| column.names.iter().any(|known| normalised(known) == normalised(name));
            let position = own.shape.columns.iter().skip(1).take(own.boxes.len()).position(is_named).ok_or_else(|| Failure::usage(text!(
                "--columns: {name:?} bukan kotak formulir ini; tulis nama seperti suara_p1 atau suara_sah",
                "--columns: {name:?} is no box of this form; write a name such as suara_p1 or suara_sah"
            )))?;
            mapped.insert(position);
            if let Some(keyed) = &mut keyed {
                keyed.boxes.extend(origins.all().iter().map(|key| (normalised(key), Some(position))));
            } else if let Some(source) = sources.get_mut(position) {
                *source = place(origins.all());
            }
        }
        if let Some(name) = own.missing_box(|position| mapped.contains(&position)) {
            return Err(Failure::usage(text!("--columns: petakan juga {name}", "--columns: map {name} too")));
        }
        columns.push(marks::kind_column());
        Ok(Self {
            shape: Shape { columns, skips_sums: true },
            sources,
            keyed,
            village,
            villages: mapping
                .villages
                .iter()
                .map(|(key, code)| (normalised(key), code.replace('.', "")))
                .collect(),
            only: only.into_iter().zip(mapping.only.values().map(|value| normalised(value))).collect(),
            unknown: mapping.unknown.clone(),
            computes_sums: mapping.compute_sums,
            boxes: own.boxes,
            options_to_check: Vec::new(),
        })
    }

    /// The range of box positions that hold the votes.
    #[expect(clippy::arithmetic_side_effects, reason = "every form ends with three sums")]
    pub(super) const fn votes(&self) -> std::ops::Range<usize> {
        LEADING_BOXES..self.boxes.len() - 3
    }

    /// The name of the first required box that is missing. Vote boxes are always required. In any other part of the
    /// form, all boxes are required if one of them is present.
    fn missing_box(&self, present: impl Fn(usize) -> bool) -> Option<&str> {
        let parts = PARTS.into_iter().filter(|part| part.clone().any(&present));
        let missing = parts.chain([self.votes()]).flatten().find(|position| !present(*position))?;
        self.boxes.get(missing).map(|column| column.feed_name.as_str())
    }

    fn spelling<'h>(&self, header: &'h Header, position: usize) -> Option<&'h str> {
        header.spelling(*self.sources.get(position)?.first()?)
    }

    /// Refuses a header that would lose counts. There are two cases: the header has a vote column for an unknown
    /// option, or a part of the form has some of its columns but not all.
    pub(super) fn check(&self, header: &Header) -> Result<(), Fault> {
        let is_vote = |name: &&str| {
            numbering::is_numbered(name) || normalised(name).trim_start_matches("form_").starts_with("votes_")
        };
        if let Some(name) = header.unused().find(is_vote) {
            return Err(header.fault(
                name,
                &cause!(
                    "bukan pilihan di kontes ini; periksa --contest",
                    "is no option of this contest; check --contest"
                ),
            ));
        }
        let present = |position: usize| self.spelling(header, position).is_some();
        match self.missing_box(present).filter(|_| self.keyed.is_none()) {
            Some(name) => Err(header.fault(
                name,
                &cause!(
                    "tidak ada, padahal kolom lain dari bagian yang sama ada; tambahkan, atau hapus semuanya",
                    "is missing beside the other columns of its part; add it, or remove them all"
                ),
            )),
            None => Ok(()),
        }
    }

    /// Whether the file has `suara_pN` columns, like KPU's 2024 feed. That feed writes zero for an unknown value.
    pub(super) fn zeros_are_unknown(&self, header: &Header) -> bool {
        self.spelling(header, LEADING_BOXES).is_some_and(numbering::is_numbered)
    }

    /// Whether none of the row's vote cells holds a number. Such a row may be the header of another table.
    pub(super) fn has_text_for_votes(&self, row: &Row) -> bool {
        let sources = self.sources.get(self.votes()).unwrap_or_default();
        sources.iter().all(|columns| columns.first().is_some_and(|column| self.count(row, *column).is_err()))
    }

    pub(super) fn selects(&self, row: &Row) -> bool {
        self.only.iter().all(|(column, value)| normalised(row.cell(*column)) == *value)
    }

    /// Whether the next row belongs to the same form.
    pub(super) fn continues(&self, row: &Row, next: &Row) -> bool {
        self.keyed.is_some()
            && self.village.iter().chain(&[0]).all(|column| row.cell(*column) == next.cell(*column))
    }

    /// Parses the station code of a row. The outer `Err` means that the cell has lost digits, as when a spreadsheet
    /// rounds the code. The inner `Err` means that the code is invalid.
    pub(super) fn station(&self, row: &Row) -> Result<Result<StationCode, Fault>, Fault> {
        let Some(first) = self.village.first() else { return station_code(row) };
        let key = join_cells(row, &self.village, JOINT);
        let village = match self.villages.get(&normalised(&key)) {
            Some(code) => code.clone(),
            None => table::cell::code(&join_cells(row, &self.village, ""))
                .map_err(|cause| row.fault(*first, cause))?,
        };
        let number = row.code(0)?;
        let number = number.trim_start_matches(|letter: char| !letter.is_ascii_digit());
        let code = StationCode::parse(&format!("{village}{number:0>3}"))
            .filter(|_| village.len() == 10 && !number.is_empty());
        Ok(code.ok_or_else(|| row.fault(0, cause!(
            "di desa {key:?} bukan TPS; tulis kode desa itu di [villages], dan nomor sampai 999",
            "of village {key:?} is no station; give that village's code under [villages], and a number up to 999"
        ))))
    }

    fn count(&self, row: &Row, column: usize) -> Result<Option<u32>, Fault> {
        let marked = self.unknown.iter().any(|mark| mark.eq_ignore_ascii_case(row.cell(column)));
        if marked { Ok(None) } else { row.count(column, COUNT_MAX) }
    }

    /// The number in each box. A box that sums several cells is unknown if any of those cells is unknown.
    pub(super) fn counts(&self, rows: &[Row]) -> Result<Vec<Option<u32>>, Fault> {
        let add = |sum: Option<u32>, row: &Row, column: usize| -> Result<Option<u32>, Fault> {
            let Some((sum, term)) = sum.zip(self.count(row, column)?) else { return Ok(None) };
            let overflow =
                || row.fault(column, cause!("membuat jumlahnya terlalu besar", "makes the sum too large"));
            sum.checked_add(term).map(Some).ok_or_else(overflow)
        };
        let Some(keyed) = &self.keyed else {
            let sum = |row: &Row, columns: &[usize]| {
                let start = (!columns.is_empty()).then_some(0);
                columns.iter().try_fold(start, |sum, column| add(sum, row, *column))
            };
            return rows
                .iter()
                .flat_map(|row| self.sources.iter().map(move |columns| sum(row, columns)))
                .collect();
        };
        let (mut sums, mut lines) = (BTreeMap::new(), BTreeMap::new());
        for row in rows {
            let key = join_cells(row, &keyed.key, JOINT);
            let fault = |cause| Fault::of_line(row.line(), cause);
            if let Some(first) = lines.insert(normalised(&key), row.line()) {
                return Err(fault(cause!(
                    "{key:?} sudah ada di baris {first}",
                    "{key:?} is in line {first} already"
                )));
            }
            let position = keyed.boxes.get(&normalised(&key)).ok_or_else(|| {
                fault(cause!(
                    "{key:?} tidak dipetakan; tulis di [columns] atau di ignore",
                    "{key:?} is not mapped; name it under [columns] or in ignore"
                ))
            })?;
            if let Some(position) = position {
                let sum = sums.entry(*position).or_insert(Some(0));
                *sum = add(*sum, row, keyed.count)?;
            }
        }
        for position in keyed.boxes.values().flatten().filter(|_| keyed.absent_is_zero) {
            sums.entry(*position).or_insert(Some(0));
        }
        Ok((0..self.boxes.len()).map(|position| sums.get(&position).copied().flatten()).collect())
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
                Fault::of_line(row.line(), cause!("{name} {indonesian}", "{name} {english}"))
            }
        }
    }
}
