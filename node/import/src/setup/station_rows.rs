//! Reads the rows of the table of stations, before their villages are known.
//!
//! Invariant: an empty cell takes the village above it only if its station has the next number, as below a merged cell.

use std::collections::BTreeMap;

use node_setup::text;
use table::{ColumnKey as _, Fault, Position, Row, Shape, cell};
use tally::command::NAME_BYTES_MAX;
use tally::region::{Level, RegionCode, StationCode};

use super::area::Area;
use super::station_columns::{MEN, STATION, TOTAL, VILLAGE, VILLAGE_CODE, WOMEN};
use super::voters::{VoterColumns, Voters};
use crate::places::Place;
use crate::places::columns::PLACES;

const STATION_NUMBER_MAX: u16 = 999;
/// Stations at special locations have numbers from here on.
pub(super) const SPECIAL_FIRST: u16 = 901;

pub(super) struct StationRow {
    pub(super) position: Position,
    /// The index of its place.
    pub(super) place: usize,
    pub(super) number: u16,
    pub(super) voters: Voters,
}

pub(super) struct StationRows<'r> {
    area: &'r Area,
    shape: &'r Shape,
    pub(super) stations: Vec<StationRow>,
    pub(super) places: Vec<Place>,
    /// The first row of each place.
    pub(super) first_rows: Vec<Row>,
    /// The index of each place, by what its rows say and by the names that they inherit.
    indices: BTreeMap<(Place, Place), usize>,
    sheet: Option<u32>,
    columns: VoterColumns,
    /// Whether the voters were read from three columns below one heading.
    pub(super) is_spanned: bool,
    /// The place of the row above, and the number of its station. The number is 0 below a line that only names a place.
    above: (Place, u16),
    /// The fault of a line that names only a village, until a station of that village follows.
    pub(super) heading: Option<Fault>,
}

/// The station's number or code, without a leading `TPS` and a final dot.
fn station_text(row: &Row) -> &str {
    let text = row.cell(STATION);
    let rest = text.split_at_checked(3).filter(|(start, _)| start.eq_ignore_ascii_case("tps"));
    let text =
        rest.map_or(text, |(_, rest)| rest.trim_start_matches(|letter: char| !letter.is_alphanumeric()));
    text.strip_suffix('.').unwrap_or(text)
}

/// Whether a line is a station, or names the place of the stations below. A line of sums may have a number in the
/// station's column, and so has the line `(1) (2) (3)`.
pub(super) fn is_data(row: &Row, area: &Area) -> bool {
    let is_known = |(level, column): &(Level, &str)| {
        !row.cell(*column).is_empty()
            && !area.regions.named(*level, row.cell(*column), &[area.code]).is_empty()
    };
    // Some villages have names such as `Sum` and `Sub Mander`.
    let is_place = |text: &str| PLACES.iter().any(|place| row.cell(place.1) == text && is_known(place));
    let cells = || (0..row.header().names.len()).map(|position| row.at(position));
    // A column that is not read may hold an address such as `Grand Wisata`.
    let has_village = [VILLAGE, VILLAGE_CODE].into_iter().any(|column| !row.cell(column).is_empty())
        || cell::code(station_text(row)).is_ok_and(|code| StationCode::parse(&code).is_some());
    let is_remark = |position: usize, text: &str| {
        (has_village || VILLAGE.position(row.header()).is_some_and(|village| position > village))
            && !cell::is_sum_label(text)
            && row.header().unused_columns().any(|(unused, _)| unused == position)
    };
    let labels_sum = |(position, text): (usize, &str)| {
        cell::labels_sum(text) && !is_place(text) && !is_remark(position, text)
    };
    if cells().enumerate().any(labels_sum) {
        return false;
    }
    if row.cell(STATION).is_empty() {
        return lacks_voters(row) && PLACES.iter().any(is_known);
    }
    let is_column_number = |(number, text): (usize, &str)| {
        let digits = text
            .trim_start_matches(['(', '[', '-', '\''])
            .split(|letter: char| !letter.is_ascii_digit())
            .next();
        !text.contains(char::is_alphabetic) && digits.is_some_and(|digits| digits.parse() == Ok(number))
    };
    let is_number = station_text(row).trim_start_matches(['\'', '=', '"']).starts_with(char::is_numeric);
    // A date above a signature may stand in this column.
    let is_date = !has_village && lacks_voters(row) && station_text(row).contains(char::is_alphabetic);
    let numbers_columns = cells().filter(|text| !text.is_empty()).count() >= row.header().names.len().min(3)
        && (1..).zip(cells().filter(|text| !text.is_empty())).all(is_column_number);
    is_number && !is_date && !numbers_columns || PLACES.last().is_some_and(is_known)
}

fn lacks_voters(row: &Row) -> bool {
    [TOTAL, MEN, WOMEN].into_iter().all(|column| cell::is_unknown(row.cell(column)))
}

impl<'r> StationRows<'r> {
    pub(super) fn new(area: &'r Area, shape: &'r Shape) -> Self {
        let (stations, places, first_rows, indices, columns, above) = Default::default();
        Self {
            area,
            shape,
            stations,
            places,
            first_rows,
            indices,
            sheet: None,
            columns,
            is_spanned: false,
            above,
            heading: None,
        }
    }

    /// Reads a line that [`is_data`].
    pub(super) fn add(&mut self, row: &Row) -> Result<(), Fault> {
        if self.sheet.replace(row.position().sheet) != Some(row.position().sheet) {
            self.start_sheet(row);
        }
        let mut own = self.written_place(row)?;
        let heading = self.heading.take();
        if row.cell(STATION).is_empty() {
            if own.name(Level::Village).is_some() {
                self.heading = Some(wrong_number(row));
            }
            self.above = (self.completed(&own, false), 0);
            return heading.map_or(Ok(()), Err);
        }
        let number = self.number(row, &mut own)?;
        let lacks_village = own.code.is_none() && own.name(Level::Village).is_none();
        // A line of sums without a label may have the number of its stations here.
        let last = self.above.1;
        let place = self.completed(&own, last == 0 || number == last + 1 || number >= SPECIAL_FIRST);
        if place.code.is_none() && place.name(Level::Village).is_none() {
            return Err(no_village(row));
        }
        let is_below_heading = place.name(Level::Village) == self.above.0.name(Level::Village);
        self.above = (place.clone(), number);
        let written = if lacks_village { place.clone() } else { own };
        let place = self.index(written, place, row);
        self.is_spanned |= self.columns.is_spanned(row);
        self.stations.push(StationRow {
            position: row.position(),
            place,
            number,
            voters: self.columns.read(row)?,
        });
        heading.filter(|_| !is_below_heading).map_or(Ok(()), Err)
    }

    /// A sheet that is named after a district gives that district to its rows.
    fn start_sheet(&mut self, row: &Row) {
        self.columns = VoterColumns::of(self.shape, row.header());
        let is_district =
            |name: &&str| self.area.regions.named(Level::District, name, &[self.area.code]).len() == 1;
        let district =
            row.header().sheet().filter(is_district).map(|name| (Level::District, name.to_owned()));
        self.above = (Place { names: Vec::from_iter(district), code: None }, 0);
    }

    fn written_place(&self, row: &Row) -> Result<Place, Fault> {
        let mut place = Place::default();
        for (level, column) in PLACES {
            if row.cell(column).contains(char::is_alphabetic) {
                place.names.push((level, row.name(column, NAME_BYTES_MAX)?));
            } else if level == Level::Village && !cell::is_unknown(row.cell(column)) {
                // The column holds a code, or one of the few names that are numbers.
                match RegionCode::parse(&row.code(column)?).filter(|code| code.level() == level) {
                    Some(code) => place.code = Some(self.inside(row, column, code)?),
                    None if row.cell(VILLAGE_CODE).is_empty() => {
                        place.names.push((level, row.name(column, NAME_BYTES_MAX)?));
                    }
                    None => {}
                }
            }
        }
        if !cell::is_unknown(row.cell(VILLAGE_CODE)) {
            let code =
                RegionCode::parse(&row.code(VILLAGE_CODE)?).filter(|code| code.level() == Level::Village);
            let has_station_code =
                cell::code(station_text(row)).is_ok_and(|code| StationCode::parse(&code).is_some());
            if code.is_some() || !has_station_code {
                let cause = text!(both:
                    "harus kode desa dengan 10 angka; perbaiki, atau hapus kolom ini",
                    "must be a village's code of 10 digits; correct it, or remove this column"
                );
                place.code = Some(self.inside(
                    row,
                    VILLAGE_CODE,
                    code.ok_or_else(|| row.fault(VILLAGE_CODE, cause))?,
                )?);
            }
        }
        Ok(place)
    }

    /// The station's number in its village. A station's code also gives `place` the code of the village.
    fn number(&self, row: &Row, place: &mut Place) -> Result<u16, Fault> {
        let text = cell::code(station_text(row)).map_err(|cause| row.fault(STATION, cause))?;
        let Some(station) = StationCode::parse(&text) else {
            let own = cell::count(station_text(row), row.header().separator).ok().flatten();
            let own = own.and_then(|own| u16::try_from(own).ok());
            return own.filter(|own| (1..=STATION_NUMBER_MAX).contains(own)).ok_or_else(|| wrong_number(row));
        };
        let village = self.inside(row, STATION, station.village())?;
        match place.code.replace(village) {
            Some(other) if other != village => Err(row.fault(
                STATION,
                text!(both:
                    "tidak diawali kode desanya, {other}; perbaiki salah satunya",
                    "does not begin with its village's code, {other}; correct one of them"
                ),
            )),
            Some(_) | None => Ok(station.station_number()),
        }
    }

    fn inside(&self, row: &Row, column: &str, village: RegionCode) -> Result<RegionCode, Fault> {
        let (name, code) = (self.area.name(), self.area.code);
        if code.contains(village) {
            return Ok(village);
        }
        Err(row.fault(
            column,
            text!(both:
                "di luar {name} ({code}); perbaiki kodenya, atau --region",
                "lies outside {name} ({code}); correct the code, or --region"
            ),
        ))
    }

    /// A place with the names above it in its empty cells, down to the first name that differs.
    fn completed(&self, own: &Place, continues_village: bool) -> Place {
        let above = &self.above.0;
        if own.code.is_some() {
            return own.clone();
        }
        let (mut place, mut is_same) = (Place::default(), true);
        for (level, _) in PLACES {
            let may_inherit = is_same && (level != Level::Village || continues_village);
            let name = own.name(level).or(above.name(level).filter(|_| may_inherit));
            if level == Level::Village && may_inherit && own.name(level).is_none() {
                place.code = above.code;
            }
            is_same &= name == above.name(level);
            place.names.extend(name.map(|name| (level, name.to_owned())));
        }
        place
    }

    /// The index of a place. An inherited district counts only if it has the village, or if no district has it.
    fn index(&mut self, written: Place, completed: Place, row: &Row) -> usize {
        let key = (written, completed);
        if let Some(index) = self.indices.get(&key) {
            return *index;
        }
        let exists = |place: &Place| {
            let down = |scope: Vec<RegionCode>, (level, name): &(Level, String)| {
                self.area.regions.named(*level, name, &scope)
            };
            !place.names.iter().fold(vec![self.area.code], down).is_empty()
        };
        let (written, completed) = &key;
        let has_known_district =
            || exists(&Place { names: completed.names[..completed.names.len() - 1].to_vec(), code: None });
        let is_elsewhere =
            written != completed && !exists(completed) && has_known_district() && exists(written);
        self.places.push(if is_elsewhere { written.clone() } else { completed.clone() });
        self.first_rows.push(row.clone());
        self.indices.insert(key, self.places.len() - 1);
        self.places.len() - 1
    }
}

fn wrong_number(row: &Row) -> Fault {
    row.fault(
        STATION,
        text!(both:
            "harus nomor TPS dari 1 sampai {STATION_NUMBER_MAX}, atau kode TPS dengan 13 angka",
            "must be a station's number from 1 to {STATION_NUMBER_MAX}, or its code of 13 digits"
        ),
    )
}

fn no_village(row: &Row) -> Fault {
    if [VILLAGE, VILLAGE_CODE].into_iter().all(|column| row.header().spelling(column).is_none()) {
        return row.line_fault(text!(both:
            "desa TPS ini tidak disebut; beri judul desa_kelurahan atau kode_desa pada kolomnya, atau sebutkan dengan --columns",
            "names no village; name its column desa_kelurahan or kode_desa, or give it with --columns"
        ));
    }
    row.line_fault(text!(both:
        "desa TPS ini tidak disebut, dan nomornya tidak melanjutkan desa di atasnya; isi kolom desa_kelurahan atau kode_desa",
        "names no village, and its number does not continue the village above; fill in the column desa_kelurahan or kode_desa"
    ))
}
