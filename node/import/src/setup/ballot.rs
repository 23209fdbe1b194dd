//! The table of candidate pairs, and the contest that it defines.

use api_contract::dto::contests::Contest;
use api_loading::profile_columns;
use node_client::table_file::TableFile;
use node_setup::failure::Failure;
use node_setup::text;
use table::{Column, Fault, Header, Shape, cell, normalised};
use tally::command::NAME_BYTES_MAX;
use tally::election::Kind;
use tally::region::Level;

use super::Area;
use crate::candidates::{self, CandidateList};
use crate::constituencies::{BALLOT_NUMBER_MAX, ConstituencyEntry, number};
use crate::profiles::Profiles;

/// Stands between the names of a candidate and the running mate.
const PAIR_SEPARATOR: &str = " - ";

pub fn ballot_shape() -> Shape {
    let offices = ["bupati", "wali_kota", "walikota", "gubernur", "kepala_daerah"];
    let with_offices = |mut column: Column, prefixes: [&str; 4]| {
        let names = prefixes.into_iter().flat_map(|prefix| offices.map(|office| format!("{prefix}{office}")));
        column.names.extend(names);
        column
    };
    let first = Column::required(&[
        "nama",
        "nama_calon",
        "calon",
        "pasangan_calon",
        "nama_pasangan_calon",
        "nama_paslon",
    ]);
    let second = Column::optional(&["wakil", "nama_wakil", "calon_wakil", "nama_calon_wakil"]);
    let mut columns = vec![
        Column::required(&["nomor_urut", "no_urut", "nomor_urut_paslon", "no_urut_paslon", "nomor", "no"]),
        with_offices(first, ["calon_", "nama_calon_", "nama_", ""]),
        with_offices(second, ["calon_wakil_", "nama_calon_wakil_", "nama_wakil_", "wakil_"]),
    ];
    columns.extend(profile_columns());
    Shape { columns, skips_sums: true }
}

/// Reads the pairs, and adds their short names and portraits to `profiles`.
pub fn read_ballot(file: &TableFile, area: &Area, profiles: &mut Profiles) -> Result<Contest, Failure> {
    let kind = if area.code.level() == Level::Province { "pkwkp" } else { "pkwkk" };
    let constituency = ConstituencyEntry {
        id: format!("{kind}-{}", area.code),
        kind: Kind::of(kind).ok_or_else(|| Failure::failed(kind))?,
        name: area.name().to_owned(),
        regions: vec![area.code],
        seats: None,
        line: 0,
    };
    check_number_column(file.table(&ballot_shape())?.header()).map_err(|fault| file.failure(&fault))?;
    let mut pairs = CandidateList::new();
    file.rows(&ballot_shape(), |row| {
        let order = number(row, "nomor_urut", BALLOT_NUMBER_MAX)?;
        let mut name = row.name("nama", NAME_BYTES_MAX)?;
        if !cell::is_unknown(row.cell("wakil")) {
            let bytes_max = NAME_BYTES_MAX.saturating_sub(name.len() + PAIR_SEPARATOR.len());
            name = [name, row.name("wakil", bytes_max)?].join(PAIR_SEPARATOR);
        }
        if let Some(other) = pairs.insert((None, order), name.into()) {
            let cause = text!(both: "sudah dipakai oleh {other:?}", "is already the number of {other:?}");
            return Err(row.fault("nomor_urut", cause));
        }
        profiles.add(row, &constituency.id, order)
    })?;
    if pairs.len() < 2 {
        return Err(file.failure(&Fault::of_file(text!(both:
            "perlu sedikitnya dua baris; untuk calon tunggal, tambahkan baris \"Kolom Kosong\" dengan nomornya",
            "needs at least two rows; for a single pair, add the row \"Kolom Kosong\" with its number"
        ))));
    }
    profiles.check().map_err(|fault| file.failure(&fault))?;
    Ok(candidates::contest(&constituency, &[], &pairs))
}

/// A column `No` may only count the rows. It gives the ballot numbers only if no other column looks like them.
fn check_number_column(header: &Header) -> Result<(), Fault> {
    if header.spelling("nomor_urut").is_some_and(|name| normalised(name).contains("urut")) {
        return Ok(());
    }
    let is_number = |name: &&str| {
        let name = normalised(name);
        let (first, rest) = name.split_once('_').unwrap_or_default();
        name.contains("urut")
            || ["no", "nomor"].contains(&first) && ["paslon", "pasangan_calon", "calon"].contains(&rest)
    };
    header.unused().find(is_number).map_or(Ok(()), |name| {
        let cause = text!(both:
            "mungkin berisi nomor urut; beri judul nomor_urut pada kolom yang benar",
            "may hold the ballot numbers; name the right column nomor_urut"
        );
        Err(header.fault(name, &cause))
    })
}
