//! The table of stations with their voters. It names each village, or gives its code.
//!
//! Invariant: a name is used only if it fits exactly one village of the area.

use std::collections::BTreeMap;

use api_loading::register::Register;
use node_client::table_file::TableFile;
use node_setup::failure::Failure;
use node_setup::text;
use table::{Column, Fault, Row, Shape, cell};
use tally::command::NAME_BYTES_MAX;
use tally::region::{Level, RegionCode, StationCode};

use super::Area;
use crate::constituencies::number;
use crate::contest_names::in_title_case;

const STATION_NUMBER_MAX: u32 = 999;
/// A station has some hundred voters. The limit catches a code or a district's sum in this column.
const VOTERS_MAX: u32 = 9_999;
/// The columns with the names of regions, from the top down.
const PLACES: [(Level, &str); 3] =
    [(Level::Regency, "kabupaten_kota"), (Level::District, "kecamatan"), (Level::Village, "desa_kelurahan")];

pub fn stations_shape() -> Shape {
    // One letter is one typing error away from any short name.
    let exact = |names: &[&str]| Column { exact: true, ..Column::optional(names) };
    let columns = vec![
        Column::required(&["kode_tps", "tps", "no_tps", "nomor_tps", "station", "code"]),
        Column::optional(&["kabupaten_kota", "kabupaten", "kab_kota", "nama_kabupaten_kota", "regency"]),
        Column::optional(&["kecamatan", "nama_kecamatan", "distrik", "district"]),
        Column::optional(&[
            "desa_kelurahan",
            "kelurahan_desa",
            "kelurahan",
            "desa",
            "nama_desa_kelurahan",
            "nama_kelurahan",
            "nama_desa",
            "kel_desa",
            "desa_kel",
            "nagari",
            "gampong",
            "kampung",
            "village",
        ]),
        Column::optional(&["kode_desa", "kode_kelurahan", "kode_desa_kelurahan"]),
        exact(&["dpt", "jumlah_dpt", "registered", "l_p", "jumlah_pemilih", "pemilih", "jumlah", "total"]),
        exact(&["laki_laki", "l", "dpt_l", "pemilih_laki_laki"]),
        exact(&["perempuan", "p", "dpt_p", "pemilih_perempuan"]),
    ];
    Shape { columns, skips_sums: true }
}

/// The stations of an area, and the regions that they lie in.
#[derive(Debug, Default, Eq, PartialEq)]
pub struct StationList {
    /// For each station, its registered voters.
    pub(super) voters: BTreeMap<StationCode, u32>,
    pub(super) regions: BTreeMap<RegionCode, String>,
}

impl StationList {
    pub fn read(file: &TableFile, area: &Area) -> Result<Self, Failure> {
        let (mut list, mut lines) = (Self::default(), BTreeMap::new());
        file.rows_keyed_by(
            &stations_shape(),
            |row| is_station(row, area),
            |row| {
                let code = station(row, area)?;
                if let Some(line) = lines.insert(code, row.line()) {
                    return Err(row.fault(
                        0,
                        text!(both:
                            "sudah ada di baris {line} untuk desa yang sama; tulis satu baris per TPS",
                            "is in line {line} already, for the same village; write one row for each station"
                        ),
                    ));
                }
                list.voters.insert(code, voters(row)?);
                list.add_regions(row, area, code.village())
            },
        )?;
        if list.voters.is_empty() {
            return Err(file.failure(&Fault::of_file(text!(both: "tidak berisi TPS", "has no station"))));
        }
        Ok(list)
    }

    pub fn codes(&self) -> Vec<StationCode> {
        self.voters.keys().copied().collect()
    }

    pub fn voters(&self) -> u64 {
        self.voters.values().copied().map(u64::from).sum()
    }

    /// The names of the area's villages that have no station.
    pub fn empty_villages<'a>(&self, area: &'a Area) -> Vec<&'a str> {
        let is_empty = |code: &RegionCode| code.level() == Level::Village && !self.regions.contains_key(code);
        area.names.iter().filter(|(code, _)| is_empty(code)).map(|(_, name)| name.as_str()).collect()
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

    /// Adds a village and the regions above it. The row names those that the shipped list lacks or spells otherwise.
    fn add_regions(&mut self, row: &Row, area: &Area, village: RegionCode) -> Result<(), Fault> {
        for region in village.ancestry().filter(|region| *region != RegionCode::NATION) {
            let column = PLACES.iter().find(|(level, _)| *level == region.level()).map(|(_, column)| *column);
            let column = column.filter(|column| !row.cell(*column).is_empty());
            let name = match (column, area.names.get(&region)) {
                (Some(column), listed) => own_name(row, column, area, region, listed)?,
                (None, Some(listed)) => listed.clone(),
                (None, None) => {
                    return Err(Fault::of_line(
                        row.line(),
                        text!(both:
                            "wilayah {region} tidak ada di daftar bawaan; perbaiki kodenya, atau tulis namanya di kolom kecamatan dan desa_kelurahan",
                            "the shipped list has no region {region}; correct the code, or name it in the columns kecamatan and desa_kelurahan"
                        ),
                    ));
                }
            };
            self.regions.entry(region).or_insert(name);
        }
        Ok(())
    }
}

/// The name of `region`, which the row names in `column`. Refuses the name of a neighbour, which means a wrong code.
fn own_name(
    row: &Row,
    column: &str,
    area: &Area,
    region: RegionCode,
    listed: Option<&String>,
) -> Result<String, Fault> {
    let named = area.named(region.level(), row.cell(column), region.parent().as_slice());
    match (listed.filter(|_| named.contains(&region)), named.first()) {
        (Some(listed), _) => Ok(listed.clone()),
        (None, Some(other)) if listed.is_some() => Err(row.fault(
            column,
            text!(both:
                "berkode {other}, bukan {region}; perbaiki nama atau kodenya",
                "has the code {other}, not {region}; correct the name or the code"
            ),
        )),
        (None, _) => Ok(in_title_case(&row.name(column, NAME_BYTES_MAX)?)),
    }
}

/// The station's number or code, without a leading `TPS`.
fn station_text(row: &Row) -> &str {
    let text = row.cell(0);
    let rest = text.split_at_checked(3).filter(|(start, _)| start.eq_ignore_ascii_case("tps"));
    rest.map_or(text, |(_, rest)| rest.trim_start_matches([' ', '.', '-']))
}

/// Whether a line is a station. A line of sums may have a number in that column, and so has the line `(1) (2) (3)`.
fn is_station(row: &Row, area: &Area) -> bool {
    // Some villages have names such as `Sum` and `Sub Mander`.
    let is_place = |text: &str| {
        PLACES.iter().any(|(level, column)| {
            row.cell(*column) == text && !area.named(*level, text, &[area.code]).is_empty()
        })
    };
    let cells = || (0..row.header().names.len()).map(|position| row.at(position));
    // A column that is not read may hold an address such as `Grand Wisata`.
    let has_village = ["desa_kelurahan", "kode_desa"].into_iter().any(|column| !row.cell(column).is_empty())
        || cell::code(station_text(row)).is_ok_and(|code| StationCode::parse(&code).is_some());
    let is_remark = |position: usize, text: &str| {
        has_village
            && !cell::is_sum_label(text)
            && row.header().unused_columns().any(|(unused, _)| unused == position)
    };
    let labels_sum = |(position, text): (usize, &str)| {
        cell::begins_like_sum(text) && !is_place(text) && !is_remark(position, text)
    };
    let is_column_number = |(number, text): (usize, &str)| {
        text.trim_matches(|letter: char| !letter.is_alphanumeric()).parse() == Ok(number)
    };
    station_text(row).trim_start_matches(['\'', '=', '"']).starts_with(char::is_numeric)
        && !cells().enumerate().any(labels_sum)
        && !(1..).zip(cells().filter(|text| !text.is_empty())).all(is_column_number)
}

fn station(row: &Row, area: &Area) -> Result<StationCode, Fault> {
    let text = cell::code(station_text(row)).map_err(|cause| row.fault(0, cause))?;
    if let Some(code) = StationCode::parse(&text) {
        return inside(row, "kode_tps", area, code.village()).map(|_| code);
    }
    let wrong = || {
        row.fault(
            0,
            text!(both:
                "harus nomor TPS dari 1 sampai {STATION_NUMBER_MAX}, atau kode TPS dengan 13 angka",
                "must be a station's number from 1 to {STATION_NUMBER_MAX}, or its code of 13 digits"
            ),
        )
    };
    let own = cell::count(station_text(row), row.header().separator).ok().flatten();
    let own = own.filter(|own| (1..=u64::from(STATION_NUMBER_MAX)).contains(own)).ok_or_else(wrong)?;
    StationCode::new(village(row, area)?.number() * 1_000 + own).ok_or_else(wrong)
}

fn inside(row: &Row, column: &str, area: &Area, village: RegionCode) -> Result<RegionCode, Fault> {
    let (name, code) = (area.name(), area.code);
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

fn village(row: &Row, area: &Area) -> Result<RegionCode, Fault> {
    if !cell::is_unknown(row.cell("kode_desa")) {
        let code = RegionCode::parse(&row.code("kode_desa")?).filter(|code| code.level() == Level::Village);
        let cause = text!(both: "harus kode desa dengan 10 angka", "must be a village's code of 10 digits");
        return inside(row, "kode_desa", area, code.ok_or_else(|| row.fault("kode_desa", cause))?);
    }
    if row.cell("desa_kelurahan").is_empty() {
        return Err(Fault::of_line(
            row.line(),
            text!(both:
                "desa TPS ini tidak disebut; isi kolom desa_kelurahan atau kode_desa di setiap baris, tanpa sel gabungan",
                "names no village; fill in the column desa_kelurahan or kode_desa in every row, without merged cells"
            ),
        ));
    }
    let mut found = vec![area.code];
    for (level, column) in PLACES.into_iter().filter(|(_, column)| !row.cell(*column).is_empty()) {
        let named = area.named(level, row.cell(column), &found);
        if named.is_empty() {
            let choices = area.choices(level, &found);
            return Err(row.fault(
                column,
                text!(both:
                    "tidak ada di daftar bawaan; perbaiki namanya, atau tulis kode desanya di kolom kode_desa. Yang ada: {choices}",
                    "is not in the shipped list; correct the name, or write the village's code in a column kode_desa. The list has: {choices}"
                ),
            ));
        }
        found = named;
    }
    if let [only] = found.as_slice() {
        return Ok(*only);
    }
    let codes = found.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ");
    Err(row.fault(
        "desa_kelurahan",
        text!(both:
            "adalah nama beberapa desa ({codes}); isi kolom kecamatan dan kabupaten_kota, atau kode_desa",
            "is the name of several villages ({codes}); fill in the columns kecamatan and kabupaten_kota, or kode_desa"
        ),
    ))
}

/// The registered voters: the total, or else the sum of men and women. If the row has all three, they must agree.
fn voters(row: &Row) -> Result<u32, Fault> {
    let parts = row.count("laki_laki", VOTERS_MAX)?.zip(row.count("perempuan", VOTERS_MAX)?);
    let sum = parts.map(|(men, women)| men + women).filter(|sum| *sum > 0);
    if cell::is_unknown(row.cell("dpt")) {
        let cause = text!(both:
            "jumlah pemilih belum ada; isi kolom dpt, atau kolom laki_laki dan perempuan",
            "the number of voters is missing; fill in the column dpt, or the columns laki_laki and perempuan"
        );
        return sum.ok_or_else(|| Fault::of_line(row.line(), cause));
    }
    let total = number(row, "dpt", VOTERS_MAX)?;
    match sum.filter(|sum| *sum != total) {
        Some(sum) => Err(row.fault(
            "dpt",
            text!(both:
                "bukan jumlah laki-laki dan perempuan, yaitu {sum}; perbaiki salah satunya",
                "is not the sum of men and women, which is {sum}; correct one of them"
            ),
        )),
        None => Ok(total),
    }
}
