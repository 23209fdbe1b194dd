//! The tables of regions and of stations.
//!
//! Invariant: an empty cell or a missing column leaves the stored value unchanged.

use std::collections::{BTreeMap, BTreeSet};

use table::{Column, Fault, Position, Row, Shape, SumCheck, cell};
use tally::command::NAME_BYTES_MAX;
use tally::region::{Level, RegionCode, StationCode};
use tally::station::StationKind;
use texts::text;

const STATION_NUMBER_MAX: u32 = 999;
const REGISTERED_MAX: u32 = 10_000_000;
/// Limit on stations per file, which bounds memory. It is twelve times the country's number of stations.
const STATIONS_MAX: usize = 10_000_000;
/// The columns that name a station's province, regency, district and village.
const LEVEL_COLUMNS: [(Level, [&str; 2]); 4] = [
    (Level::Province, ["province", "provinsi"]),
    (Level::Regency, ["regency", "kabupaten_kota"]),
    (Level::District, ["district", "kecamatan"]),
    (Level::Village, ["village", "desa_kelurahan"]),
];

pub fn regions_shape() -> Shape {
    let columns = vec![
        Column::required(&["kode", "code", "kode_wilayah"]),
        Column::required(&["nama", "name", "nama_wilayah"]),
        Column { sum: SumCheck::Warn, ..Column::optional(&["tps_maks", "jumlah_tps"]) },
        Column::optional(&["tps_ext_awal"]),
        Column::optional(&["tps_ext_akhir"]),
    ];
    Shape { columns, skips_sums: true }
}

/// The columns of a table of stations. Exported results contain these columns too.
pub fn stations_shape() -> Shape {
    let mut columns = vec![
        Column::required(&["code", "station", "kode_tps", "kode"]),
        Column::optional(&["kind", "jenis"]),
        Column::optional(&["name", "nama_tps", "nama"]),
        Column { sum: SumCheck::Stop, ..Column::optional(&["registered", "dpt", "jumlah_dpt"]) },
    ];
    columns.extend(LEVEL_COLUMNS.map(|(_, names)| Column::optional(&names)));
    Shape { columns, skips_sums: true }
}

#[derive(Debug)]
pub(crate) struct RegionRow {
    pub(crate) position: Position,
    pub(crate) name: String,
    /// Whether an already stored region is renamed to `name`. False if `name` was taken from a station's row.
    pub(crate) renames: bool,
}

#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub(crate) struct StationRow {
    pub(crate) position: Position,
    pub(crate) kind: Option<StationKind>,
    pub(crate) name: Option<Box<str>>,
    pub(crate) registered: Option<u32>,
}

/// The regions and stations that are listed in a file.
#[derive(Debug, Default)]
pub struct Register {
    pub(crate) regions: BTreeMap<RegionCode, RegionRow>,
    pub(crate) stations: BTreeMap<StationCode, StationRow>,
}

/// The station code in the first column of a row. The outer error means that a spreadsheet rounded the code; the inner
/// error means that the cell is not a station code.
pub fn station_code(row: &Row) -> Result<Result<StationCode, Fault>, Fault> {
    Ok(StationCode::parse(&row.code(0)?).ok_or_else(|| {
        row.fault(
            0,
            text!(both: "harus kode TPS dengan 13 angka", "must be the code of a station, with 13 digits"),
        )
    }))
}

impl Register {
    /// The number of regions and of stations.
    pub fn size(&self) -> (usize, usize) {
        (self.regions.len(), self.stations.len())
    }

    /// Adds a region from a table row that has the columns of [`regions_shape`].
    pub fn add_region(&mut self, row: &Row) -> Result<(), Fault> {
        row.check()?;
        let code = RegionCode::parse(&row.code("kode")?).ok_or_else(|| {
            row.fault(
                "kode",
                text!(both:
                    "harus kode Kemendagri dengan 2, 4, 6, atau 10 angka",
                    "must be a code of the Ministry of Home Affairs, with 2, 4, 6 or 10 digits"
                ),
            )
        })?;
        let name = row.name("nama", NAME_BYTES_MAX)?;
        let stations = if code.level() == Level::Village { stations_of(row, code)? } else { Vec::new() };
        if let Some(first) = self.regions.get(&code) {
            let known =
                code.stations().into_iter().flat_map(|(first, last)| self.stations.range(first..=last));
            let same = first.name == name
                && (code.level() != Level::Village || known.map(|(code, _)| code).eq(&stations));
            return if same { Ok(()) } else { Err(super::repeated(row, first.position)) };
        }
        check_size(self.stations.len(), row)?;
        let position = row.position();
        self.regions.insert(code, RegionRow { position, name, renames: true });
        self.stations.extend(
            stations.into_iter().map(|code| (code, StationRow { position, ..StationRow::default() })),
        );
        Ok(())
    }

    /// Adds a station from a table row that has the columns of [`stations_shape`].
    pub fn add_station(&mut self, row: &Row) -> Result<(), Fault> {
        row.check()?;
        let code = station_code(row)??;
        let registered = row.count("registered", REGISTERED_MAX)?;
        if registered == Some(0) {
            return Err(row.fault("registered", text!(both:
                "akan menahan setiap formulir TPS ini; kosongkan jika jumlah pemilih belum diketahui",
                "would hold every form of this station; leave it empty if the number of voters is not known"
            )));
        }
        let name = optional_name(row, "name")?.map(Box::from);
        let station = StationRow { position: row.position(), kind: kind(row, code)?, name, registered };
        if let Some(first) = self.stations.get(&code) {
            let same = *first == StationRow { position: first.position, ..station };
            return if same { Ok(()) } else { Err(super::repeated(row, first.position)) };
        }
        check_size(self.stations.len(), row)?;
        let mut regions = Vec::new();
        for (level, [column, _]) in LEVEL_COLUMNS {
            let region = code
                .village()
                .ancestry()
                .find(|region| region.level() == level && !self.regions.contains_key(region));
            if let Some(region) = region {
                regions.extend(
                    optional_name(row, column)?
                        .map(|name| (region, RegionRow { position: row.position(), name, renames: false })),
                );
            }
        }
        self.regions.extend(regions);
        self.stations.insert(code, station);
        Ok(())
    }

    /// Adds a region that does not come from a table row. If the cluster already stores the region, it is renamed only
    /// if `renames` is true.
    pub fn name_region(&mut self, code: RegionCode, name: String, renames: bool) {
        self.regions.insert(code, RegionRow { position: Position::default(), name, renames });
    }

    /// Adds a station that does not come from a table row.
    pub fn name_station(&mut self, code: StationCode, kind: Option<StationKind>) {
        self.stations.insert(code, StationRow { kind, ..StationRow::default() });
    }

    /// Adds a station with its registered voters, if they are known.
    pub fn count_voters(&mut self, code: StationCode, registered: Option<u32>) {
        self.stations.insert(code, StationRow { registered, ..StationRow::default() });
    }
}

fn check_size(stations: usize, row: &Row) -> Result<(), Fault> {
    if stations < STATIONS_MAX {
        return Ok(());
    }
    Err(Fault::of_line(
        row.line(),
        text!(both:
            "lebih dari 10 juta TPS; bagi menjadi beberapa berkas",
            "more than 10 million stations; split the file"
        ),
    ))
}

/// Refuses a table of regions that defines too many stations. The check runs before the stations are loaded into
/// memory, because one short row can define 999 of them.
pub fn check_station_count(rows: impl Iterator<Item = Row>) -> Result<(), Fault> {
    let (mut villages, mut stations) = (BTreeSet::new(), 0_usize);
    for row in rows {
        let code = row.code("kode").ok().and_then(|code| RegionCode::parse(&code));
        if let Some(village) = code.filter(|code| code.level() == Level::Village && villages.insert(*code)) {
            check_size(stations, &row)?;
            stations += stations_of(&row, village).map_or(0, |codes| codes.len());
        }
    }
    Ok(())
}

fn optional_name(row: &Row, column: &str) -> Result<Option<String>, Fault> {
    let text = row.cell(column);
    // A cell that contains letters is always a name, never a placeholder for "unknown". For example, a village may be
    // called NA.
    let absent = cell::is_unknown(text) && !text.contains(char::is_alphabetic);
    if absent { Ok(None) } else { row.name(column, NAME_BYTES_MAX).map(Some) }
}

/// The codes of a village's stations. The row gives their numbers as two ranges: `1..=tps_maks` and
/// `tps_ext_awal..=tps_ext_akhir`.
fn stations_of(row: &Row, village: RegionCode) -> Result<Vec<StationCode>, Fault> {
    let mut numbers: Vec<u32> = (1..=row.count("tps_maks", STATION_NUMBER_MAX)?.unwrap_or(0)).collect();
    let number = |column: &str| Ok(row.count(column, STATION_NUMBER_MAX)?.filter(|number| *number > 0));
    match (number("tps_ext_awal")?, number("tps_ext_akhir")?) {
        (None, None) => {}
        (Some(first), Some(last)) if first <= last => numbers.extend(first..=last),
        _ => {
            return Err(row.fault(
                "tps_ext_akhir",
                text!(both:
                    "harus diisi bersama tps_ext_awal, dan tidak lebih kecil",
                    "must be filled in together with tps_ext_awal, and must not be smaller"
                ),
            ));
        }
    }
    numbers.sort_unstable();
    numbers.dedup();
    let first = village.number() * 1_000;
    Ok(numbers.into_iter().filter_map(|number| StationCode::new(first + u64::from(number))).collect())
}

fn kind(row: &Row, code: StationCode) -> Result<Option<StationKind>, Fault> {
    let text = row.cell("kind");
    if cell::is_unknown(text) {
        return Ok(None);
    }
    let possible = if code.abroad() {
        vec![StationKind::Tpsln, StationKind::Ksk, StationKind::Pos]
    } else {
        vec![StationKind::usual_for(code)]
    };
    let kind = possible.iter().copied().find(|kind| kind.name().eq_ignore_ascii_case(text));
    kind.map(Some).ok_or_else(|| {
        let names = possible.iter().map(|kind| kind.name()).collect::<Vec<_>>().join(", ");
        row.fault(
            "kind",
            text!(both:
                "tidak cocok dengan kode TPS ini; kosongkan, atau tulis: {names}",
                "does not fit this station's code; leave it empty, or write: {names}"
            ),
        )
    })
}
