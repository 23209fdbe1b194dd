//! The stations of an area with their voters, from a table that names each village or gives its code.
//!
//! Invariant: a list exists only if every row has a village and numbers that a station can have.

use std::collections::{BTreeMap, BTreeSet};

use api_loading::commands::District;
use api_loading::register::Register;
use node_client::table_file::TableFile;
use node_setup::failure::Failure;
use node_setup::text;
use table::{Cause, Fault, Position};
use tally::region::{Level, RegionCode, StationCode};

use super::area::Area;
use super::station_columns::{self, STATION, TOTAL, VILLAGE, stations_shape};
use super::station_rows::{SPECIAL_FIRST, StationRow, StationRows, is_data};
use super::voters::Voters;
use crate::mapping::Mapping;
use crate::places::columns::PLACES;
use crate::places::{self, Answers, Resolution};

/// A message lists at most this many faults or villages.
const LISTED_MAX: usize = 20;
/// The most voters of an ordinary station in 2024.
const ORDINARY_VOTERS_MAX: u32 = 600;
/// A village has at least this many voters for each of its stations.
const VOTERS_PER_STATION_MIN: u32 = 100;
/// Papua Barat Daya, where KPU numbered most villages otherwise than the shipped list in 2024.
const RENUMBERED_PROVINCE: u64 = 96;

/// The stations of an area, and the regions that they lie in.
#[derive(Debug, Default)]
pub struct StationList {
    /// For each station, its registered voters if they are known.
    pub(super) voters: BTreeMap<StationCode, Option<u32>>,
    pub(super) regions: BTreeMap<RegionCode, String>,
    /// How names and columns were understood, where that is not obvious.
    pub notes: Vec<String>,
    /// What may be wrong, although the list can be stored.
    pub warnings: Vec<String>,
}

impl StationList {
    pub fn read(file: &TableFile, area: &Area, mapping: &Mapping) -> Result<Self, Failure> {
        station_columns::check_mapping(mapping)?;
        let shape = stations_shape(mapping);
        let table = file.table(&shape)?;
        let checked = table.headers().try_for_each(|header| station_columns::check(&shape, header));
        checked.map_err(|fault| file.failure(&fault))?;
        let mut rows = StationRows::new(area, &shape);
        let read = file.rows_keyed_by(&shape, |row| is_data(row, area), |row| rows.add(row));
        let resolution =
            places::resolve(&area.regions, area.code, &rows.places, &Answers::new(&mapping.villages));
        let mut list = Self::default();
        let mut faults = list.fill(&rows, &resolution, area);
        faults.extend(rows.heading.take());
        if read.is_ok() && !station_columns::is_mapped(&shape, STATION) {
            faults.extend(counts_instead_of_numbers(&rows));
        }
        let mut messages = Vec::from_iter(read.err().map(|failure| failure.text));
        messages.extend(faults.iter().take(LISTED_MAX).map(|fault| file.failure(fault).text));
        if !resolution.doubts.is_empty() {
            messages.push(resolution.report(&area.regions, |doubt| {
                let column =
                    PLACES.iter().find(|(level, _)| *level == doubt.level).map_or(VILLAGE, |place| place.1);
                let name = rows.places[doubt.place].name(doubt.level).unwrap_or_default();
                file.failure(&rows.first_rows[doubt.place].fault_of(column, name, doubt.cause(&area.regions)))
                    .text
            }));
        }
        if !messages.is_empty() {
            return Err(Failure::usage(messages.join("\n")));
        }
        if list.voters.is_empty() {
            return Err(file.failure(&Fault::of_file(text!(both: "tidak berisi TPS", "has no station"))));
        }
        list.notes = resolution.notes(&area.regions);
        if let Some(heading) = table.header().spelling(TOTAL).filter(|_| rows.is_spanned) {
            list.notes.push(text!(
                "{heading:?} menaungi tiga kolom; jumlah laki-laki dan perempuan yang dibaca",
                "{heading:?} stands over three columns; the sum of men and women is read"
            ));
        }
        list.warnings =
            [list.unknown_voters(), list.gaps(), renumbered(area)].into_iter().flatten().collect();
        Ok(list)
    }

    /// Adds the rows whose village is known. Returns the first faults among them.
    fn fill(&mut self, rows: &StationRows<'_>, resolution: &Resolution, area: &Area) -> Vec<Fault> {
        let mut faults = Vec::new();
        let mut positions: BTreeMap<StationCode, Position> = BTreeMap::new();
        let has_voters = rows.stations.iter().any(|row| row.voters.count().is_some());
        for row in &rows.stations {
            let Some(Ok(village)) = resolution.village(row.place) else { continue };
            let Some(code) = StationCode::new(village.number() * 1_000 + u64::from(row.number)) else {
                continue;
            };
            self.voters.insert(code, row.voters.count());
            let cause = if let Some(first) = positions.insert(code, row.position) {
                let (number, Cause { indonesian, english }) = (row.number, first.text());
                Some(text!(both:
                    "TPS {number} sudah ada di {indonesian} untuk desa yang sama; tulis satu baris per TPS",
                    "station {number} is in {english} already, for the same village; write one row for each station"
                ))
            } else if has_voters && row.voters == Voters::Blank {
                Some(text!(both:
                    "jumlah pemilih belum ada, padahal baris lain punya; isi, atau tulis 0 jika belum diketahui",
                    "the number of voters is missing, though other rows have one; fill it in, or write 0 if it is not known"
                ))
            } else {
                self.add_regions(village, resolution, area).err()
            };
            faults.extend(cause.map(|cause| Fault::at(row.position, cause)));
            if faults.len() == LISTED_MAX {
                break;
            }
        }
        faults
    }

    /// Adds a village and the regions above it.
    fn add_regions(
        &mut self,
        village: RegionCode,
        resolution: &Resolution,
        area: &Area,
    ) -> Result<(), Cause> {
        for region in village.ancestry().filter(|region| *region != RegionCode::NATION) {
            if self.regions.contains_key(&region) {
                break;
            }
            let name = resolution.name(&area.regions, region);
            self.regions.insert(region, name.unwrap_or_default().to_owned());
            name.ok_or_else(|| text!(both:
                "wilayah {region} tidak ada di daftar bawaan; perbaiki kodenya, atau tulis namanya di kolom kecamatan dan desa_kelurahan",
                "the shipped list has no region {region}; correct the code, or name it in the columns kecamatan and desa_kelurahan"
            ))?;
        }
        Ok(())
    }

    fn unknown_voters(&self) -> Option<String> {
        let count = self.stations_without_voters();
        (count > 0).then(|| {
            text!(
                "TPS tanpa jumlah pemilih: {count}; formulirnya tidak dibandingkan dengan DPT. Untuk menambahkannya, ulangi perintah ini dengan kolom dpt",
                "stations without a number of voters: {count}; their forms are not compared with the voter list. To add the numbers, repeat this command with a column dpt"
            )
        })
    }

    /// Warns of the villages whose numbers skip a station. In some cities the numbers run on from village to village.
    fn gaps(&self) -> Option<String> {
        let codes: Vec<StationCode> =
            self.codes().into_iter().filter(|code| code.station_number() < SPECIAL_FIRST).collect();
        let skips = |pair: &&[StationCode]| {
            pair[0].village() == pair[1].village() && pair[0].number() + 1 < pair[1].number()
        };
        let gaps: Vec<StationCode> = codes.windows(2).filter(skips).map(|pair| pair[0]).collect();
        let first = gaps.first()?;
        let (count, village, number) =
            (gaps.len(), self.regions.get(&first.village())?, first.station_number() + 1);
        Some(text!(
            "nomor TPS yang terlewat: {count}, antara lain TPS {number} di {village}; periksa apakah ada baris yang hilang",
            "gaps in the numbers of stations: {count}, such as station {number} in {village}; check whether a row is lost"
        ))
    }

    pub fn codes(&self) -> Vec<StationCode> {
        self.voters.keys().copied().collect()
    }

    /// The codes of the villages that have a station in the list.
    pub fn villages(&self) -> BTreeSet<RegionCode> {
        self.voters.keys().map(|code| code.village()).collect()
    }

    /// The registered voters that are known.
    pub fn voters(&self) -> u64 {
        self.voters.values().flatten().copied().map(u64::from).sum()
    }

    pub fn stations_without_voters(&self) -> usize {
        self.voters.values().filter(|voters| voters.is_none()).count()
    }

    /// The districts that have a station, in the order of their codes.
    pub fn districts(&self) -> Vec<District> {
        let district = |(code, name): (&RegionCode, &String)| {
            let (first, last) = code.station_range()?;
            let stations = self.voters.range(first..=last);
            let (first, last) = code.children()?;
            Some(District {
                code: code.to_string(),
                name: name.clone(),
                villages: self.regions.range(first..=last).count(),
                stations: stations.clone().count(),
                voters: stations.filter_map(|(_, voters)| *voters).map(u64::from).sum(),
            })
        };
        self.regions.iter().filter(|(code, _)| code.level() == Level::District).filter_map(district).collect()
    }

    /// The largest regions of the area that have no station, with their names: regencies, then districts, then villages.
    pub fn uncovered<'a>(&self, area: &'a Area) -> Vec<(RegionCode, &'a str)> {
        let is_first_without = |code: &RegionCode| {
            !self.regions.contains_key(code)
                && code.parent().is_some_and(|parent| self.regions.contains_key(&parent))
        };
        let regions = PLACES.iter().flat_map(|(level, _)| area.regions.inside(*level, area.code));
        regions.filter(is_first_without).filter_map(|code| Some((code, area.regions.name(code)?))).collect()
    }

    /// The names of the area's villages that have no station.
    pub fn empty_villages<'a>(&self, area: &'a Area) -> Vec<&'a str> {
        let empty =
            area.regions.inside(Level::Village, area.code).filter(|code| !self.regions.contains_key(code));
        empty.filter_map(|code| area.regions.name(code)).collect()
    }

    /// The rows to store. They rename no stored region.
    pub fn register(&self) -> Register {
        let mut register = Register::default();
        for (code, name) in &self.regions {
            register.name_region(*code, name.clone(), false);
        }
        for (code, voters) in &self.voters {
            register.count_voters(*code, *voters);
        }
        register
    }
}

/// Refuses a table with one row for each village, whose voters grow with what it calls the station.
fn counts_instead_of_numbers(rows: &StationRows<'_>) -> Option<Fault> {
    if rows.stations.len() > rows.places.len() {
        return None;
    }
    let is_village = |row: &&StationRow| {
        let least = (VOTERS_PER_STATION_MIN * u32::from(row.number)).max(ORDINARY_VOTERS_MAX + 1);
        row.voters.count().is_some_and(|voters| voters >= least)
    };
    let several = rows.stations.iter().filter(|row| row.number > 1);
    let first = several.clone().find(is_village)?;
    (several.clone().filter(is_village).count() * 2 > several.count()).then(|| {
        rows.first_rows[first.place].fault(STATION, text!(both:
            "tampaknya banyaknya TPS di desa ini, bukan nomornya; tulis satu baris per TPS. Jika memang nomor, tulis tps = \"JUDUL\" di [columns] pada --columns",
            "seems to be how many stations the village has, not a station's number; write a row for each station. If it is a number, write tps = \"HEADING\" under [columns] in --columns"
        ))
    })
}

fn renumbered(area: &Area) -> Option<String> {
    let province = area.code.ancestry().find(|region| region.level() == Level::Province)?;
    (province.number() == RENUMBERED_PROVINCE).then(|| {
        text!(
            "di provinsi ini banyak desa punya kode lain di KPU daripada di daftar bawaan; muat hasil dengan nama desanya, jangan dengan kode KPU saja",
            "in this province KPU has other codes for many villages than the shipped list; load results with their villages' names, never by KPU's codes alone"
        )
    })
}
