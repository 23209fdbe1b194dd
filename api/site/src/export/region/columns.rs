//! The columns of a station's row: its location, the state of its form, and every box of the form. A table for
//! people also has each party's total, and ends with rows of totals.
//!
//! The columns depend only on the contest. The last two columns hold the contest and the kind of count (such as a
//! recount), so that an import can check both for each row. An unknown value is an empty cell, never zero.

use api_contract::ballot::{Choice, ballot};
use api_contract::dto::results::Totals;
use api_contract::dto::text::station_name;
use api_loading::boxes;
use api_reads::standing::{Contestant, Standing};
use tally::contest::Contest;
use tally::form::{Ballots, Form, People};
use tally::region::Level;
use tally::station::CountKind;

use super::stations::Line;
use super::totals::StationTotals;
use crate::export::sheet::Value;
use crate::web::state_words;

/// The heading and the width (in characters) of each leading column in a human-readable file. The columns for the
/// form's boxes come after these.
const PLACE_HEADINGS: [(&str, u16); 8] = [
    ("Kode TPS", 18),
    ("Provinsi", 22),
    ("Kabupaten/kota", 26),
    ("Kecamatan", 24),
    ("Desa/kelurahan", 26),
    ("Nama TPS", 12),
    ("Status", 18),
    ("Revisi", 8),
];
const LAST_HEADINGS: [(&str, u16); 2] = [("Kode pemilihan", 18), ("Jenis penghitungan", 28)];
const BOX_WIDTH_MAX: usize = 80;
/// No row has more columns beside those of options and parties.
const OTHER_COLUMNS_MAX: usize = 40;

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) enum Columns {
    /// Results for use by programs. The headings are the JSON field names.
    Programs,
    /// Results, with Indonesian headings. Station codes have dots, so that spreadsheets do not round them.
    People,
    /// Master data, as `rakit import stations` reads it.
    Register,
}

/// Builds the rows of one file.
pub(super) struct Table {
    pub(super) columns: Columns,
    /// The parties whose totals follow the boxes.
    parties: Vec<Contestant>,
    totals: Option<Box<StationTotals>>,
}

impl Table {
    pub(super) fn new(columns: Columns, standing: &Standing) -> Self {
        if columns != Columns::People {
            return Self { columns, parties: Vec::new(), totals: None };
        }
        let parties = standing.contestants().iter().filter(|one| one.head.is_own_box).cloned().collect();
        Self { columns, parties, totals: Some(Box::new(StationTotals::new(standing))) }
    }

    pub(super) fn headings(&self, contest: &Contest) -> Vec<Value> {
        let place = ["station"].into_iter().chain(Level::ALL.map(Level::name));
        match self.columns {
            Columns::Programs => {
                let place = place.chain(["state", "revision"]).map(Value::from);
                let boxes = boxes::boxes(&contest.options).into_iter();
                let mark = ["contest", "count_kind"].map(Value::from);
                place.chain(boxes.map(|column| Value::Text(column.name))).chain(mark).collect()
            }
            Columns::People => {
                let place = PLACE_HEADINGS.into_iter().map(|(heading, _)| Value::from(heading));
                let mark = LAST_HEADINGS.map(|(heading, _)| Value::from(heading));
                place.chain(count_headings(contest).into_iter().map(Value::Text)).chain(mark).collect()
            }
            Columns::Register => place.chain(["kind", "name", "registered"]).map(Value::from).collect(),
        }
    }

    /// A station's row. A counted form is also added to the totals.
    pub(super) fn row(&mut self, contest: &Contest, line: Line<'_>) -> Vec<Value> {
        let Line { names, station, tally, kind } = line;
        let (code, for_people) = (station.code.to_string(), self.columns == Columns::People);
        let mut row = Vec::with_capacity(OTHER_COLUMNS_MAX + contest.options.len() + self.parties.len());
        row.push(Value::Text(if for_people { table::cell::dotted(&code).into_owned() } else { code }));
        let levels = (usize::from(for_people)..Level::ALL.len())
            .map(|level| names.get(level).cloned().unwrap_or_default());
        row.extend(levels.map(Value::Text));
        let state = tally.map_or("absent", |tally| tally.state.name());
        match self.columns {
            Columns::Programs => row.push(Value::from(state)),
            Columns::People => {
                row.extend([Value::Text(station_name(station)), Value::from(state_words(state))]);
            }
            Columns::Register => {
                row.extend([
                    station.kind.name().into(),
                    station_name(station).into(),
                    station.registered.into(),
                ]);
                return row;
            }
        }
        row.push(Value::Count(tally.map_or(0, |tally| u64::from(tally.revision))));
        let (form, first_box) = (tally.map(|tally| &tally.form), row.len());
        counts(contest, form, &mut row);
        if let Some(totals) = &mut self.totals
            && tally.is_some_and(|tally| tally.state.counted())
        {
            totals.add(&row[first_box..]);
        }
        if !self.parties.is_empty() {
            let own = form.map(|form| Totals::of_form(form, contest));
            let total = |party: &Contestant| Value::from(own.as_ref().map(|own| party.score(own).on_forms));
            row.extend(self.parties.iter().map(total));
        }
        let kind = kind.map(if for_people { api_contract::words::count_kind } else { CountKind::name });
        row.extend([Value::from(contest.id.as_str()), Value::from(kind)]);
        row
    }

    /// The rows that follow the last station. Only a table for people has any.
    pub(super) fn last_rows(&self) -> Vec<Vec<Value>> {
        let Some(totals) = &self.totals else { return Vec::new() };
        let row = |(label, counts): (&str, Vec<Value>)| {
            let mut row = vec![Value::from(label), Value::Text(totals.basis())];
            row.resize(PLACE_HEADINGS.len(), Value::Unknown);
            row.extend(counts);
            row.extend(LAST_HEADINGS.map(|_| Value::Unknown));
            row
        };
        totals.rows(&self.parties).into_iter().map(row).collect()
    }
}

/// The headings of the counts in [`Columns::People`]: every box, then each party's total.
fn count_headings(contest: &Contest) -> Vec<String> {
    let boxes = boxes::boxes(&contest.options).into_iter().map(|column| column.heading);
    boxes.chain(ballot(&contest.options).iter().filter_map(Choice::total_line)).collect()
}

/// Widths for [`Columns::People`], in characters.
pub(super) fn widths(contest: &Contest) -> Vec<u16> {
    let width = |heading: String| (heading.chars().count() + 3).min(BOX_WIDTH_MAX).try_into().unwrap_or(0);
    let (first, last) = (PLACE_HEADINGS.map(|(_, width)| width), LAST_HEADINGS.map(|(_, width)| width));
    first.into_iter().chain(count_headings(contest).into_iter().map(width)).chain(last).collect()
}

fn counts(contest: &Contest, form: Option<&Form>, row: &mut Vec<Value>) {
    let people = |people: Option<People>| {
        let part = |part: fn(People) -> u32| people.map(part);
        [part(|people| people.male), part(|people| people.female), part(|people| people.total)]
    };
    let turnout = form.and_then(|form| form.turnout);
    let with_total = |[male, female, _]: [Option<u32>; 3], total| [male, female, total];
    let parts = [
        with_total(people(form.and_then(|form| form.registered)), form.and_then(Form::voter_list)),
        people(turnout.map(|part| part.dpt)),
        people(turnout.map(|part| part.dptb)),
        people(turnout.map(|part| part.dpk)),
        with_total(people(turnout.map(|part| part.total)), form.and_then(Form::voted)),
    ];
    row.extend(parts.into_iter().flatten().map(Value::from));
    let ballots = form.and_then(|form| form.ballots);
    let ballots = |part: fn(Ballots) -> u32| Value::from(ballots.map(part));
    row.extend([
        ballots(|part| part.received),
        ballots(|part| part.used),
        ballots(|part| part.returned),
        ballots(|part| part.unused),
    ]);
    row.extend(people(form.and_then(|form| form.disabled)).map(Value::from));
    let votes = |position: usize| Value::from(form.and_then(|form| form.votes.get(position).copied()));
    row.extend((0..contest.options.len()).map(votes));
    let sum = |sum: fn(&Form) -> Option<u32>| Value::from(form.and_then(sum));
    row.extend([sum(|form| form.valid), sum(|form| form.invalid), sum(|form| form.total)]);
}
