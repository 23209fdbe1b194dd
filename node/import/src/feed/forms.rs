//! Makes the form of a station from all of its rows.
//!
//! Invariant: a missing value is unknown, never zero. If one row of a station is refused, the station has no form.

use std::collections::{BTreeMap, BTreeSet};

use api_loading::repeated;
use node_setup::text;
use table::{Fault, Row};
use tally::form::{Ballots, Form, People, Turnout};
use tally::region::StationCode;
use tally::station::CountKind;

use super::layout::{KeyColumns, Layout, REGISTERED_TOTAL, Selection, TURNOUT_TOTAL};
use super::marks;
use super::strays::Strays;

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
    /// A row has an unclosed quote or the wrong number of cells, or the rows of a station contradict each other.
    Malformed(Fault),
}

/// One form, and the table rows that it was read from.
pub struct Entry {
    pub rows: Vec<Row>,
    pub content: Content,
}

/// The number in each box, in the order of `api_loading::boxes`.
type Counts = Vec<Option<u32>>;

#[derive(Clone, Copy)]
pub(super) struct Reader<'r> {
    pub(super) layout: &'r Layout,
    pub(super) strays: &'r Strays,
}

impl Reader<'_> {
    /// The entries for all rows of one station. At most one has a form.
    pub(super) fn entries(self, rows: Vec<Row>) -> Vec<Entry> {
        let content = match (rows.iter().try_for_each(|row| self.check(row)), &self.layout.keyed) {
            (Err(fault), _) => Content::Malformed(fault),
            (Ok(()), Some(keyed)) => match self.keyed_counts(keyed, &rows) {
                Ok(counts) => self.content(&rows, counts),
                Err(fault) => Content::Malformed(fault),
            },
            (Ok(()), None) => match self.whole_forms(&rows) {
                Ok(contents) => {
                    let entry = |(row, content)| Entry { rows: vec![row], content };
                    return rows.into_iter().zip(contents).map(entry).collect();
                }
                Err(fault) => Content::Malformed(fault),
            },
        };
        vec![Entry { rows, content }]
    }

    pub(super) fn check(self, row: &Row) -> Result<(), Fault> {
        row.check()?;
        let Selection::Unclear(column) = self.layout.selection(row) else { return Ok(()) };
        Err(row.fault(
            column,
            text!(both:
                "kosong, jadi [only] tidak dapat memilih baris ini; isi sel ini di setiap baris, tanpa sel gabungan",
                "is empty, so [only] cannot tell whether to read this row; fill in this cell in every row, without merged cells"
            ),
        ))
    }

    fn lacks_votes(self, counts: &Result<Counts, Fault>) -> bool {
        counts.as_ref().is_ok_and(|counts| counts[self.layout.votes()].iter().all(Option::is_none))
    }

    /// The content of each row, where a row is a whole form. Fails if two rows give different forms.
    fn whole_forms(self, rows: &[Row]) -> Result<Vec<Content>, Fault> {
        let (mut contents, mut first) = (Vec::new(), None);
        for row in rows {
            let counts = self.layout.counts(row);
            let kind = marks::count_kind(row).ok();
            // A repeated vote annuls the station's other row even before its votes are known.
            if self.lacks_votes(&counts) && !kind.is_some_and(CountKind::is_irregular) {
                contents.push(Content::WithoutVotes);
                continue;
            }
            let values = (counts.as_ref().ok().cloned(), kind, marks::check_state(row).is_ok());
            match (&first, self.layout.places.station(row)) {
                (None, _) => {
                    contents.push(self.content(std::slice::from_ref(row), counts));
                    first = Some((row.position(), values));
                }
                (Some((_, earlier)), Ok(Ok(station))) if *earlier == values && counts.is_ok() => {
                    contents.push(Content::Repeated(station));
                }
                (Some((position, _)), _) => return Err(repeated(row, *position)),
            }
        }
        Ok(contents)
    }

    /// The counts of a form that has a row for each box. The outer `Err` means that the rows contradict each other.
    fn keyed_counts(self, keyed: &KeyColumns, rows: &[Row]) -> Result<Result<Counts, Fault>, Fault> {
        let mut by_key: BTreeMap<String, Vec<&Row>> = BTreeMap::new();
        for row in rows {
            if marks::count_kind(row).ok() != marks::count_kind(&rows[0]).ok() {
                let first = rows[0].line();
                return Err(row.fault(0, text!(both:
                    "punya jenis penghitungan lain di baris {first}; sisakan satu penghitungan, dan tulis jenisnya di setiap barisnya",
                    "has another kind of count in line {first}; keep one count, and give its kind in each of its rows"
                )));
            }
            by_key.entry(keyed.normalised_key(row)).or_default().push(row);
        }
        by_key.retain(|key, _| keyed.boxes.get(key) != Some(&None));
        // A copy of the whole form counts once. A copy of one row may be another box with a mistyped key.
        let is_whole = by_key.values().map(Vec::len).collect::<BTreeSet<_>>().len() == 1;
        for copies in by_key.values() {
            let count = |row: &Row| self.layout.count(row, keyed.count).ok();
            if let Some(row) = copies.iter().skip(1).find(|row| !is_whole || count(row) != count(copies[0])) {
                let (key, first) = (keyed.key(row), copies[0].line());
                return Err(Fault::of_line(
                    row.line(),
                    text!(both:
                        "{key:?} sudah ada di baris {first} untuk TPS ini; hapus salah satunya",
                        "{key:?} is in line {first} already for this station; remove one of them"
                    ),
                ));
            }
        }
        Ok(self.sum_by_box(keyed, &by_key).and_then(|counts| {
            if matches!(self.layout.places.station(&rows[0]), Ok(Ok(_))) {
                self.strays.check(keyed, &rows[0], |key| by_key.contains_key(key))?;
            }
            Ok(counts)
        }))
    }

    fn sum_by_box(self, keyed: &KeyColumns, by_key: &BTreeMap<String, Vec<&Row>>) -> Result<Counts, Fault> {
        let mut sums = BTreeMap::new();
        for (key, copies) in by_key {
            let row = copies[0];
            let Some(Some(position)) = keyed.boxes.get(key) else {
                let key = keyed.key(row);
                let cause = text!(both:
                    "{key:?} tidak dipetakan; tulis di [columns] atau di ignore",
                    "{key:?} is not mapped; name it under [columns] or in ignore"
                );
                return Err(Fault::of_line(row.line(), cause));
            };
            let sum = sums.entry(*position).or_insert(Some(0));
            *sum = self.layout.add(*sum, row, keyed.count)?;
        }
        for position in keyed.boxes.values().flatten().filter(|_| keyed.absent_is_zero) {
            sums.entry(*position).or_insert(Some(0));
        }
        Ok((0..self.layout.box_names().count())
            .map(|position| sums.get(&position).copied().flatten())
            .collect())
    }

    /// `rows` is not empty.
    fn content(self, rows: &[Row], counts: Result<Counts, Fault>) -> Content {
        let (layout, first) = (self.layout, &rows[0]);
        if self.lacks_votes(&counts) {
            return Content::WithoutVotes;
        }
        let station = match layout.places.station(first) {
            Ok(Ok(station)) => station,
            Ok(Err(fault)) | Err(fault) => return Content::WrongStation(fault),
        };
        let counts = match marks::count_kind(first).and(counts) {
            Ok(counts) => counts,
            Err(fault) => return Content::WrongCount(fault),
        };
        if let Some(position) = layout.votes().find(|position| counts[*position].is_none()) {
            return Content::WrongCount(layout.fault(
                first,
                position,
                text!(both:
                    "tidak diketahui, padahal suara lain ada; tulis angkanya, 0 jika tanpa suara",
                    "is not known, though other votes are; write its number, 0 for no votes"
                ),
            ));
        }
        if let Err(fault) = rows.iter().try_for_each(marks::check_state) {
            return Content::Held(fault);
        }
        let mut form = form(&counts, counts[layout.votes()].iter().flatten().copied().collect());
        if !marks::is_exported(first) {
            forget_zeros(&mut form);
        }
        if layout.computes_sums {
            form.valid = form.valid.or_else(|| form.votes_sum().try_into().ok());
            form.total = form.total.or_else(|| form.valid?.checked_add(form.invalid?));
        }
        Content::Form(station, form)
    }
}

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
        registered_total: counts[REGISTERED_TOTAL].filter(|_| people(0).is_none()),
        turnout: turnout(),
        turnout_total: counts[TURNOUT_TOTAL].filter(|_| turnout().is_none()),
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

/// Feeds such as KPU's of 2024 write zeros for data that they did not read. So this function marks a part of the form as
/// unknown if all its boxes are zero:
/// - the registered voters, always;
/// - the turnout, if the form has votes or its registered voters are unknown;
/// - the ballot papers, and the valid, invalid and total votes, if any option has votes.
fn forget_zeros(form: &mut Form) {
    form.registered = form.registered.filter(|people| *people != People::default());
    form.registered_total = form.registered_total.filter(|total| *total > 0);
    let voted = form.votes_sum() > 0;
    if voted || form.voter_list().is_none() {
        form.turnout = form.turnout.filter(|turnout| *turnout != Turnout::default());
        form.turnout_total = form.turnout_total.filter(|total| *total > 0);
    }
    if !voted {
        return;
    }
    form.ballots = form.ballots.filter(|ballots| *ballots != Ballots::default());
    // Zero invalid votes alone are plausible.
    let sums = [form.valid, form.invalid, form.total];
    if form.valid.or(form.total).is_some() && sums.into_iter().flatten().all(|count| count == 0) {
        (form.valid, form.invalid, form.total) = (None, None, None);
    }
}
