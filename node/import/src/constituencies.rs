//! The tables of constituencies and of parties.
//!
//! Invariant: constituencies of one kind do not overlap, and each party has its own number and name.

use std::collections::BTreeMap;

use api_loading::{constituencies_shape, parties_shape};
use node_client::table_file::TableFile;
use node_setup::failure::Failure;
use node_setup::text;
use table::{Fault, Row, normalised};
use tally::command::NAME_BYTES_MAX;
use tally::election::{KINDS, Kind};
use tally::ids::ContestId;
use tally::region::{Level, RegionCode};
use tally::seats::SEATS_MAX;

pub(super) const BALLOT_NUMBER_MAX: u32 = 999;
/// Maximum length of a constituency's name, in bytes. The contest's name is the contest kind plus this name, so the
/// limit leaves space for the kind.
const NAME_PART_BYTES_MAX: usize = NAME_BYTES_MAX - 30;
const CODE_DIGITS_MAX: usize = 10;

#[derive(Debug)]
pub struct ConstituencyEntry {
    /// Identifier of the constituency's contest.
    pub id: String,
    pub kind: &'static Kind,
    /// The name, such as `ACEH I`.
    pub name: String,
    pub regions: Vec<RegionCode>,
    /// The number of seats, if the table gives it.
    pub seats: Option<u32>,
    /// The line number of the constituency's first row.
    pub line: u64,
}

#[derive(Debug)]
pub struct Party {
    pub number: u32,
    pub name: String,
    /// For a local party, the region in which it runs.
    pub region: Option<RegionCode>,
}

impl Party {
    /// Whether the party is on this constituency's ballot. Local parties stand only for the councils of their region.
    pub fn stands_in(&self, constituency: &ConstituencyEntry) -> bool {
        let at_home = |home: RegionCode| constituency.regions.iter().all(|region| home.contains(*region));
        constituency
            .kind
            .council
            .is_some_and(|council| self.region.is_none_or(|home| council != Level::Nation && at_home(home)))
    }
}

/// A whole number from 1 to `most`.
pub(super) fn number(row: &Row, column: &str, most: u32) -> Result<u32, Fault> {
    let number = row.count(column, most)?.filter(|number| *number > 0);
    number.ok_or_else(|| {
        row.fault(
            column,
            text!(both:
                "harus bilangan bulat dari 1 sampai {most}",
                "must be a whole number from 1 to {most}"
            ),
        )
    })
}

/// Reads a constituency's code: digits, plus a suffix such as `-psu` if the contest replaces another.
fn code(row: &Row, kind: &Kind) -> Result<String, Fault> {
    let code = row.code("kode_dapil")?.to_ascii_lowercase();
    let digits = code.split('-').next().unwrap_or_default();
    let is_number =
        (1..=CODE_DIGITS_MAX).contains(&digits.len()) && digits.bytes().all(|byte| byte.is_ascii_digit());
    if is_number && ContestId::parse(&format!("{}-{code}", kind.id)).is_some() {
        return Ok(code);
    }
    let cause = text!(both:
        "harus 1 sampai 10 angka, boleh dengan akhiran seperti -psu",
        "must be 1 to 10 digits, and may have a suffix such as -psu"
    );
    Err(row.fault("kode_dapil", cause))
}

fn regions(row: &Row) -> Result<Vec<RegionCode>, Fault> {
    let codes = row.cell("kode_wilayah").split_whitespace().map(|text| text.trim_end_matches(','));
    // Reject a comma inside a code: `11,12` could mean two provinces or one regency.
    let is_clear = |text: &str| !text.trim_end_matches('0').trim_end_matches(',').contains(',');
    let codes =
        codes.map(|text| RegionCode::parse(&table::cell::code(text).ok().filter(|_| is_clear(text))?));
    codes.collect::<Option<_>>().ok_or_else(|| {
        row.fault(
            "kode_wilayah",
            text!(both:
                "harus kode 2, 4, 6, atau 10 angka, dipisah spasi; atur kolom ini sebagai teks",
                "must be codes of 2, 4, 6 or 10 digits with spaces between; format the column as text"
            ),
        )
    })
}

fn kind(row: &Row) -> Result<&'static Kind, Fault> {
    let name = normalised(row.cell("jenis_dapil")).replace("kab_", "kabupaten_");
    let name = name.trim_end_matches("_ri");
    KINDS.iter().find(|kind| kind.id == name || normalised(kind.name) == name).ok_or_else(|| {
        let known = KINDS.map(|kind| kind.name).join(", ");
        row.fault("jenis_dapil", text!(both: "harus salah satu dari {known}", "must be one of {known}"))
    })
}

/// Reads the constituencies, keyed by code. A constituency's regions may be spread over several rows.
pub fn read(file: &TableFile) -> Result<BTreeMap<String, ConstituencyEntry>, Failure> {
    let mut entries = BTreeMap::new();
    let mut lines = BTreeMap::new();
    let overlap = |line: u64, region: RegionCode, other: u64| {
        Fault::of_line(
            line,
            text!(both:
                "kolom kode_wilayah: {region} sudah tercakup oleh baris {other}; hapus salah satunya",
                "column kode_wilayah: {region} is already covered by line {other}; remove one of them"
            ),
        )
    };
    file.rows(&constituencies_shape(), |row| {
        if table::cell::begins_like_sum(row.cell("jenis_dapil")) {
            file.skip_sum(row);
            return Ok(());
        }
        let kind = kind(row)?;
        let code = code(row, kind)?;
        let name = row.name("nama_dapil", NAME_PART_BYTES_MAX)?;
        let seats = (!table::cell::is_unknown(row.cell("kursi")))
            .then(|| number(row, "kursi", SEATS_MAX))
            .transpose()?;
        let id = format!("{}-{code}", kind.id);
        let entry = entries.entry(code).or_insert_with(|| ConstituencyEntry {
            id,
            kind,
            name: name.clone(),
            regions: Vec::new(),
            seats,
            line: row.line(),
        });
        entry.seats = entry.seats.or(seats);
        let same = [
            ("jenis_dapil", entry.kind == kind),
            ("nama_dapil", entry.name.eq_ignore_ascii_case(&name)),
            ("kursi", seats.is_none() || seats == entry.seats),
        ];
        if let Some((column, _)) = same.into_iter().find(|(_, same)| !same) {
            let first = entry.line;
            return Err(row.fault(
                column,
                text!(both:
                    "berbeda dari baris {first} dengan kode_dapil yang sama",
                    "differs from line {first} with the same kode_dapil"
                ),
            ));
        }
        // `is_pecah` marks a region that is split among constituencies. Skip this row, because KPU's list has a
        // separate row for each part of the region.
        if ["true", "benar", "ya", "1"].contains(&normalised(row.cell("is_pecah")).as_str()) {
            return Ok(());
        }
        if row.cell("kode_wilayah").is_empty() {
            return Err(row.fault("kode_wilayah", text!(both: "harus diisi", "must be filled in")));
        }
        for region in regions(row)? {
            if let Some(other) = lines.insert((kind.id, region), row.line()) {
                return Err(overlap(row.line(), region, other));
            }
            entry.regions.push(region);
        }
        entry.regions.sort_unstable();
        Ok(())
    })?;
    for ((kind, region), line) in &lines {
        if let Some(other) = region.ancestry().skip(1).find_map(|above| lines.get(&(*kind, above))) {
            return Err(file.failure(&overlap(*line, *region, *other)));
        }
    }
    Ok(entries)
}

/// Reads the parties, by ballot number.
pub fn parties(file: &TableFile) -> Result<Vec<Party>, Failure> {
    let mut parties: Vec<Party> = Vec::new();
    file.rows(&parties_shape(), |row| {
        let (number, name) =
            (number(row, "nomor_urut", BALLOT_NUMBER_MAX)?, row.name("nama", NAME_BYTES_MAX)?);
        if let Some(other) = parties
            .iter()
            .find(|other| other.number == number || normalised(&other.name) == normalised(&name))
        {
            let column = if other.number == number { "nomor_urut" } else { "nama" };
            return Err(row.fault(
                column,
                text!(both:
                    "muncul dua kali; hapus salah satunya",
                    "appears twice; remove one of them"
                ),
            ));
        }
        let region = match regions(row)?.as_slice() {
            [] | [RegionCode::NATION] => None,
            [region] => Some(*region),
            _ => {
                return Err(row.fault(
                    "kode_wilayah",
                    text!(both:
                        "harus satu kode saja",
                        "must be a single code"
                    ),
                ));
            }
        };
        parties.push(Party { number, name, region });
        Ok(())
    })?;
    parties.sort_by_key(|party| party.number);
    Ok(parties)
}
