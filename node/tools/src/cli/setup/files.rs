//! Reads and checks the files of `rakit setup`. It needs no cluster.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use api_contract::dto::contests::Contest;
use api_loading::commands;
use clap::Args;
use node_client::output::Output;
use node_client::table_file::{TableFile, print_faults};
use node_import::candidates;
use node_import::contests::Spool;
use node_import::mapping::Mapping;
use node_import::profiles::Profiles;
use node_import::setup::{self, Area, StationList};
use node_setup::failure::Failure;
use node_setup::text;
use serde::Serialize;
use table::Shape;
use tally::region::{Level, RegionCode};

use crate::data::encode_contest;

/// A warning names at most this many villages.
const VILLAGES_SHOWN_MAX: usize = 5;

#[derive(Debug, Args)]
pub(super) struct Files {
    /// The province, regency or city that elects its head: name or code
    /// | Provinsi, kabupaten, atau kota yang memilih kepala daerahnya: nama atau kode
    #[arg(long, value_name = "NAME|CODE")]
    region: String,
    /// Table of the pairs (CSV or workbook): number, candidate, running mate
    /// | Tabel pasangan calon (CSV atau buku kerja): nomor urut, calon, wakil
    #[arg(long, value_name = "FILE")]
    candidates: PathBuf,
    /// The same for the governor, whom a regency's or city's stations elect too
    /// | Tabel yang sama untuk gubernur, yang juga dipilih di TPS kabupaten atau kota itu
    #[arg(long, value_name = "FILE")]
    governor: Option<PathBuf>,
    /// Table of the stations (CSV or workbook): district, village, number, voters
    /// | Tabel TPS (CSV atau buku kerja): kecamatan, desa, nomor TPS, DPT
    #[arg(long, value_name = "FILE")]
    stations: PathBuf,
    /// Read only this sheet of --stations; may be repeated. Default: all sheets with the table's header
    /// | Hanya membaca lembar ini dari --stations; boleh diulang. Bawaan: semua lembar dengan judul kolom tabel itu
    #[arg(long = "sheet", value_name = "NAME")]
    sheets: Vec<String>,
    /// Read only this sheet of --candidates
    /// | Hanya membaca lembar ini dari --candidates
    #[arg(long, value_name = "NAME")]
    candidates_sheet: Option<String>,
    /// Names of the files' columns, and codes for doubtful names of villages (TOML)
    /// | Nama kolom dalam kedua berkas, dan kode untuk nama desa yang meragukan (TOML)
    #[arg(long, value_name = "FILE")]
    columns: Option<PathBuf>,
    /// The files' contents, if a browser has sent them. The paths are then only their names in messages.
    #[arg(skip)]
    uploads: Option<BTreeMap<PathBuf, Vec<u8>>>,
}

impl Files {
    pub(super) fn uploaded(upload: &commands::Election) -> Self {
        let mut uploads = BTreeMap::new();
        let mut named = |flag: &str, bytes: &Vec<u8>| {
            uploads.insert(PathBuf::from(flag), bytes.clone());
            PathBuf::from(flag)
        };
        Self {
            region: upload.region.clone(),
            candidates: named("--candidates", &upload.candidates),
            governor: upload.governor.as_ref().map(|bytes| named("--governor", bytes)),
            stations: named("--stations", &upload.stations),
            sheets: upload.sheet.iter().cloned().collect(),
            candidates_sheet: None,
            columns: upload.columns.as_ref().map(|bytes| named("--columns", bytes)),
            uploads: Some(uploads),
        }
    }

    fn upload(&self, path: &Path) -> Option<&[u8]> {
        Some(self.uploads.as_ref()?.get(path).map_or(&[], Vec::as_slice))
    }

    fn table(&self, path: &Path) -> Result<TableFile, Failure> {
        self.upload(path).map_or_else(
            || TableFile::open(path),
            |bytes| TableFile::uploaded(&path.to_string_lossy(), bytes),
        )
    }

    fn mapping(&self) -> Result<Mapping, Failure> {
        let Some(path) = &self.columns else { return Ok(Mapping::default()) };
        self.upload(path).map_or_else(|| Mapping::read(path), |bytes| Mapping::uploaded(path, bytes))
    }

    /// The failure that ends the command. A terminal gets the faults at once.
    fn failure(&self, faults: impl Iterator<Item = Failure>) -> Failure {
        if self.uploads.is_none() {
            return print_faults(faults);
        }
        Failure::usage(faults.map(|fault| fault.text).collect::<Vec<_>>().join("\n"))
    }
}

/// How a file was read.
#[derive(Debug, Serialize)]
pub(super) struct Reading {
    pub(super) file: String,
    /// The sheets that were read, if the workbook has several.
    pub(super) sheets: Vec<String>,
    /// For each of Rakit's columns that the file has, its heading there.
    pub(super) columns: serde_json::Map<String, serde_json::Value>,
}

/// One office's ballot.
pub(super) struct Ballot {
    pub(super) contest: Contest,
    /// The region whose voters elect the office.
    pub(super) electorate: RegionCode,
    pub(super) profiles: Profiles,
}

/// The checked content of all files.
pub(super) struct Election {
    pub(super) area: Area,
    pub(super) ballot: Ballot,
    pub(super) governor: Option<Ballot>,
    pub(super) stations: StationList,
    pub(super) readings: Vec<Reading>,
}

/// Passes a table to `read`, and reports the sheets, columns and lines that are left out.
fn read_table<T>(
    file: Result<TableFile, Failure>,
    sheets: &[String],
    shape: &Shape,
    output: &Output,
    read: impl FnOnce(&TableFile) -> Result<T, Failure>,
) -> Result<(T, Reading), Failure> {
    let file = file?.with_sheets(sheets)?;
    for note in file.notes(shape) {
        output.note(&note);
    }
    let content = read(&file)?;
    file.report_sums(output);
    let table = file.table(shape)?;
    let reading = Reading {
        sheets: table.headers().filter_map(|header| header.sheet().map(str::to_owned)).collect(),
        columns: table.header().taken().map(|(name, heading)| (name.to_owned(), heading.into())).collect(),
        file: file.name,
    };
    Ok((content, reading))
}

impl Election {
    /// Finds the faults of all files before it fails.
    pub(super) fn read(
        files: &Files,
        poll_day: Option<jiff::civil::Date>,
        output: &Output,
    ) -> Result<Self, Failure> {
        let area = Area::find(&files.region)?;
        let mapping = files.mapping()?;
        let (ballot_shape, stations_shape) = (setup::ballot_shape(&mapping), setup::stations_shape(&mapping));
        mapping.check_names(&[&ballot_shape, &stations_shape])?;
        let read_ballot = |path: &Path, sheets: &[String], area: &Area| {
            let mut profiles =
                if files.uploads.is_some() { Profiles::default() } else { Profiles::beside(path) };
            let (mut contest, reading) =
                read_table(files.table(path), sheets, &ballot_shape, output, |file| {
                    setup::read_ballot(file, area, &mapping, &mut profiles)
                })?;
            contest.poll_day = poll_day.map(|day| day.to_string());
            Spool::new(encode_contest)?.push(&candidates::named_values(&contest))?;
            if let Some(warning) = profiles.warning() {
                output.warn(&warning);
            }
            Ok((Ballot { contest, electorate: area.code, profiles }, reading))
        };
        let ballot = read_ballot(&files.candidates, files.candidates_sheet.as_slice(), &area);
        let governor = files.governor.as_deref().map(|path| read_ballot(path, &[], &province_of(&area)?));
        let stations =
            read_table(files.table(&files.stations), &files.sheets, &stations_shape, output, |file| {
                StationList::read(file, &area, &mapping)
            });
        let ((ballot, ballot_reading), governor, (stations, stations_reading)) =
            match (ballot, governor.transpose(), stations) {
                (Ok(ballot), Ok(governor), Ok(stations)) => (ballot, governor, stations),
                (ballot, governor, stations) => {
                    return Err(
                        files.failure([ballot.err(), governor.err(), stations.err()].into_iter().flatten())
                    );
                }
            };
        for warning in stations.warnings.iter().chain(&empty_villages(&stations, &area)) {
            output.warn(warning);
        }
        let (governor, governor_reading) = governor.unzip();
        let readings = [Some(ballot_reading), governor_reading, Some(stations_reading)];
        Ok(Self { area, ballot, governor, stations, readings: readings.into_iter().flatten().collect() })
    }

    pub(super) fn ballots(&self) -> impl Iterator<Item = &Ballot> {
        std::iter::once(&self.ballot).chain(&self.governor)
    }
}

fn province_of(area: &Area) -> Result<Area, Failure> {
    match area.code.parent().filter(|above| above.level() == Level::Province) {
        Some(province) => Area::find(&province.to_string()),
        None => Err(Failure::usage(text!(
            "--governor: --region adalah provinsi, jadi calon gubernurnya ada di --candidates",
            "--governor: --region is a province, so --candidates has its governor's ballot"
        ))),
    }
}

fn empty_villages(stations: &StationList, area: &Area) -> Option<String> {
    let empty = stations.empty_villages(area);
    let count = empty.len();
    let shown = empty.into_iter().take(VILLAGES_SHOWN_MAX).collect::<Vec<_>>().join(", ");
    (count > 0).then(|| {
        text!(
            "desa tanpa TPS: {count}, antara lain {shown}. Halaman akan menyebut hitungan ini sebagian; tambahkan TPS yang terlewat, atau pakai --coverage whole bila memang tidak ada",
            "villages without a station: {count}, such as {shown}. Pages will call this count partial; add the missing stations, or pass --coverage whole if there are none"
        )
    })
}
