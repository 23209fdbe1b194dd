//! Finds the station of a row: by its code, or by its village and its number there.
//!
//! Invariant: names give a village only through [`places::resolve`].

use std::collections::{BTreeMap, BTreeSet};
use std::hash::{BuildHasher as _, RandomState};

use api_contract::dto::regions::{RegionChild, RegionPage};
use api_loading::register::station_code;
use node_client::client::Client;
use node_client::table_file::TableFile;
use node_setup::failure::Failure;
use node_setup::text;
use table::{Cause, Column, Fault, Row, Shape, cell, heading_key};
use tally::region::{Level, RegionCode, StationCode};

use crate::mapping::{JOINT, Mapping, Names};
use crate::places::register::each_page;
use crate::places::{self, Answers, Doubt, Gazetteer, Place, columns};

/// Group numbers from here on are no station codes.
const UNKNOWN_GROUPS: u64 = 1 << 63;

/// Completes a mapping for a table that has no codes of stations, but the headings of `rakit setup` for their places.
pub fn with_place_columns(mut mapping: Mapping, file: &TableFile) -> Mapping {
    if !mapping.station.is_empty() || mapping.village.is_some() {
        return mapping;
    }
    let mut shape = api_loading::boxes::shape(&[]);
    shape.columns.truncate(1);
    if file.header(&shape).is_some_and(|header| header.spelling(0).is_some()) {
        return mapping;
    }
    let mut wanted = vec![Column::required(&columns::STATION_NUMBER), columns::village_code()];
    wanted.extend(columns::PLACES.map(|(level, _)| columns::names(level)));
    let Some(header) = file.header(&Shape { columns: wanted, skips_sums: true }) else { return mapping };
    let heading = |column: &str| header.spelling(column).map(str::to_owned);
    let village = match heading("desa_kelurahan") {
        Some(_) => columns::PLACES.iter().filter_map(|(_, column)| heading(column)).collect(),
        None => Vec::from_iter(heading("kode_desa")),
    };
    if let Some(station) = header.spelling(0).filter(|_| !village.is_empty()) {
        station.clone_into(&mut mapping.station);
        mapping.village = Some(Names::Several(village));
    }
    mapping
}

/// The stations that the cluster's register lacks. Makes one request for each village.
pub(super) async fn unregistered(
    client: &Client,
    mut stations: BTreeSet<StationCode>,
) -> Result<BTreeSet<StationCode>, Failure> {
    let mut villages: Vec<RegionCode> = stations.iter().map(|station| station.village()).collect();
    villages.dedup();
    let remove = |page: &RegionPage| {
        let open = page.children.iter().filter_map(|child| match child {
            RegionChild::Station(line) => Some(&line.code),
            RegionChild::Region(_) => None,
        });
        let codes = open.chain(page.closed_children.iter().map(|child| &child.code));
        for station in codes.filter_map(|code| StationCode::parse(code)) {
            stations.remove(&station);
        }
    };
    each_page(client, villages, remove).await?;
    Ok(stations)
}

/// The columns that identify a station. Column 0 holds its code or, beside a village, its number.
#[derive(Debug, Default)]
pub(super) struct Places {
    village: Vec<usize>,
    pub(super) answers: Answers,
    /// For the names in each row, the village or why there is none, with the column at fault.
    villages: BTreeMap<String, Result<RegionCode, (usize, Cause)>>,
    /// The keys of the registered names that the first column of `village` may hold.
    first_names: BTreeSet<String>,
    hasher: RandomState,
}

/// What the names in a file gave.
#[derive(Debug, Default)]
pub struct PlaceReport {
    /// The names that were read as another spelling.
    pub notes: Vec<String>,
    /// The doubtful names, as a table to complete.
    pub questions: Option<String>,
}

impl Places {
    pub(super) fn new(village: Vec<usize>, listed: &BTreeMap<String, String>) -> Self {
        Self { village, answers: Answers::new(listed), ..Self::default() }
    }

    /// The level of each column of names, from the top down. They are consecutive, unless all headings say otherwise.
    fn levels(&self, shape: &Shape) -> Vec<(Level, usize)> {
        let by_heading = |column: &usize| {
            let level = columns::level_of(shape.columns[*column].names.first()?)?;
            Some((level, *column))
        };
        let named: Option<Vec<(Level, usize)>> = self.village.iter().map(by_heading).collect();
        let descends = |levels: &Vec<(Level, usize)>| {
            levels.is_sorted_by(|upper, lower| upper.0 < lower.0)
                && levels.last().is_some_and(|(level, _)| *level == Level::Village)
        };
        named.filter(descends).unwrap_or_else(|| {
            let levels = [Level::Province, Level::Regency, Level::District, Level::Village];
            let mut levels: Vec<_> =
                levels.into_iter().rev().zip(self.village.iter().copied().rev()).collect();
            levels.reverse();
            levels
        })
    }

    /// Finds the village for each combination of names in `rows`.
    pub(super) fn learn(
        &mut self,
        shape: &Shape,
        rows: impl Iterator<Item = Row>,
        gazetteer: &Gazetteer,
    ) -> PlaceReport {
        let levels = self.levels(shape);
        let (mut keys, mut found, mut is_station) = (BTreeMap::new(), Vec::new(), Vec::new());
        for row in rows.filter(|row| self.has_names(row) && number(row).is_ok_and(|number| number.is_some()))
        {
            keys.entry(self.key(&row)).or_insert_with(|| {
                let names = levels.iter().map(|(level, column)| (*level, row.cell(*column).to_owned()));
                found.push(Place { names: names.collect(), code: None });
                is_station.push(self.resembles_station(&row));
                found.len().saturating_sub(1)
            });
        }
        let resolution = places::resolve(gazetteer, RegionCode::NATION, &found, &self.answers);
        let fault = |doubt: &Doubt| {
            let column = levels.iter().find(|(level, _)| *level == doubt.level);
            (column.map_or(0, |(_, column)| *column), doubt.cause(gazetteer))
        };
        let village = |(key, index)| Some((key, resolution.village(index)?.map_err(fault)));
        self.villages = keys.into_iter().filter_map(village).collect();
        let first =
            levels.first().into_iter().flat_map(|(level, _)| gazetteer.inside(*level, RegionCode::NATION));
        self.first_names = first.filter_map(|code| gazetteer.name(code)).map(heading_key).collect();
        self.first_names.extend(found.iter().enumerate().filter_map(|(index, place)| {
            resolution.village(index)?.ok()?;
            Some(heading_key(&place.names.first()?.1))
        }));
        let questions = resolution.questions(gazetteer, |doubt| is_station[doubt.place]);
        PlaceReport { notes: resolution.notes(gazetteer), questions }
    }

    fn has_names(&self, row: &Row) -> bool {
        self.cells(row).all(|name| !name.is_empty())
            && self.cells(row).any(|name| name.contains(char::is_alphabetic))
    }

    fn cells<'r>(&self, row: &'r Row) -> impl Iterator<Item = &'r str> {
        self.village.iter().map(move |column| row.cell(*column))
    }

    fn key(&self, row: &Row) -> String {
        self.cells(row).collect::<Vec<_>>().join(JOINT)
    }

    pub(super) const fn has_villages(&self) -> bool {
        !self.village.is_empty()
    }

    /// Whether the row gives its village by names that the mapping does not list.
    pub(super) fn needs_register(&self, row: &Row) -> bool {
        self.cells(row).any(|name| name.contains(char::is_alphabetic))
            && self.answers.get(&self.key(row)).is_none()
    }

    /// The station of a row. The outer `Err` means that a code has lost digits, as when a spreadsheet rounds it. The
    /// inner `Err` means that the row names no station.
    pub(super) fn station(&self, row: &Row) -> Result<Result<StationCode, Fault>, Fault> {
        let Some(last) = self.village.last() else { return station_code(row) };
        let key = self.key(row);
        let village = if let Some(code) = self.answers.get(&key) {
            code.to_owned()
        } else {
            let code =
                cell::code(&self.cells(row).collect::<String>()).map_err(|cause| row.fault(*last, cause))?;
            if code.contains(char::is_alphabetic) {
                match self.villages.get(&key) {
                    Some(Ok(code)) => code.to_string(),
                    Some(Err((column, cause))) => return Ok(Err(row.fault(*column, cause.clone()))),
                    None => String::new(),
                }
            } else {
                code
            }
        };
        let code = number(row)?.and_then(|number| StationCode::parse(&format!("{village}{number:0>3}")));
        Ok(code.filter(|_| village.len() == 10).ok_or_else(|| row.fault(0, text!(both:
            "di desa {key:?} bukan TPS; tulis kode desa itu di [villages], dan nomor sampai 999",
            "of village {key:?} is no station; give that village's code under [villages], and a number up to 999"
        ))))
    }

    /// Whether the first cell of a row's village is the start of a known village's names.
    pub(super) fn begins_village(&self, row: &Row) -> bool {
        let first = self.cells(row).next().unwrap_or_default();
        let start = heading_key(first);
        let next = self.first_names.range(start.clone()..).next();
        self.answers.has_start(first)
            || !start.is_empty() && next.is_some_and(|name| name.starts_with(&start))
    }

    /// Whether a row that names no station is near enough to one, as after a typing error.
    pub(super) fn resembles_station(&self, row: &Row) -> bool {
        if self.village.is_empty() {
            let code = row.code(0).unwrap_or_default();
            return (12..=14).contains(&code.len()) && code.bytes().filter(u8::is_ascii_digit).count() > 10;
        }
        // Very short cells may be the numbers of columns.
        number(row).is_ok_and(|number| number.is_some())
            && self.cells(row).all(|name| !name.is_empty() && !cell::begins_like_sum(name))
            && self.cells(row).any(|name| name.chars().filter(|letter| letter.is_alphanumeric()).count() > 2)
    }

    /// A number that is equal for all rows of one station: its code, if it has one. Other rows share a number only if a
    /// form has several rows.
    pub(super) fn group(&self, row: &Row, has_several_rows: bool) -> Result<u64, Fault> {
        let station = match self.station(row) {
            // The cells of a malformed row may be shifted, so its own fault is the one to report.
            Err(_) if row.check().is_err() => None,
            station => station?.ok(),
        };
        let line = (!has_several_rows).then(|| row.position());
        let unknown = || UNKNOWN_GROUPS | self.hasher.hash_one((self.key(row), row.cell(0), line));
        Ok(station.map_or_else(unknown, StationCode::number))
    }
}

/// The number of a station within its village, from a cell such as `7` or `TPS 007`.
fn number(row: &Row) -> Result<Option<u16>, Fault> {
    let text = row.code(0)?;
    let digits = text.trim_start_matches(|letter: char| !letter.is_ascii_digit());
    Ok(digits.parse().ok().filter(|number| *number > 0 && !cell::begins_like_sum(&text)))
}
