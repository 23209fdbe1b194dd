//! The table of candidate pairs, and the contest that it defines.

use std::collections::BTreeSet;

use api_contract::dto::contests::Contest;
use api_loading::profile_columns;
use node_client::table_file::TableFile;
use node_setup::failure::Failure;
use node_setup::text;
use table::{Column, Fault, Row, Shape, cell, heading_key, normalised};
use tally::election::Kind;
use tally::region::Level;

use super::area::Area;
use super::pairs::{self, DEPUTY, NAME, NUMBER, ballot_number};
use crate::candidates::{self, CandidateList};
use crate::constituencies::{BALLOT_NUMBER_MAX, ConstituencyEntry};
use crate::mapping::Mapping;
use crate::profiles::Profiles;

/// The columns, under the headings that `mapping` gives them.
pub fn ballot_shape(mapping: &Mapping) -> Shape {
    let offices = ["bupati", "wali_kota", "walikota", "gubernur", "kepala_daerah"];
    let with_offices = |mut column: Column, prefixes: [&str; 4]| {
        let names = prefixes.into_iter().flat_map(|prefix| offices.map(|office| format!("{prefix}{office}")));
        column.names.extend(names);
        column
    };
    let first = Column::required(&[
        NAME,
        "nama_calon",
        "calon",
        "pasangan_calon",
        "nama_pasangan_calon",
        "nama_paslon",
        "nama_pasangan",
        "nama_lengkap",
    ]);
    let second = Column::optional(&[DEPUTY, "nama_wakil", "calon_wakil", "nama_calon_wakil"]);
    let mut columns = vec![
        Column::required(&[
            NUMBER,
            "no_urut",
            "nomor_urut_paslon",
            "no_urut_paslon",
            "nomor_urut_pasangan_calon",
            "nomor_undian",
            "no_undian",
            "nomor",
            "no",
        ]),
        with_offices(first, ["calon_", "nama_calon_", "nama_", ""]),
        with_offices(second, ["calon_wakil_", "nama_calon_wakil_", "nama_wakil_", "wakil_"]),
    ];
    columns.extend(profile_columns());
    mapping.rename(Shape { columns, skips_sums: true })
}

/// Reads the pairs, and adds their short names and portraits to `profiles`.
pub fn read_ballot(
    file: &TableFile,
    area: &Area,
    mapping: &Mapping,
    profiles: &mut Profiles,
) -> Result<Contest, Failure> {
    let kind = if area.code.level() == Level::Province { "pkwkp" } else { "pkwkk" };
    let constituency = ConstituencyEntry {
        id: format!("{kind}-{}", area.code),
        kind: Kind::of(kind).ok_or_else(|| Failure::failed(kind))?,
        name: area.name().to_owned(),
        regions: vec![area.code],
        seats: None,
        line: 0,
    };
    let (shape, mut rows) = (ballot_shape(mapping), Vec::new());
    file.rows_keyed_by(&shape, is_data(), |row| {
        if tally::units::to_u64(rows.len()) > u64::from(2 * BALLOT_NUMBER_MAX) {
            return Err(row.line_fault(text!(both:
                "terlalu banyak baris untuk satu surat suara; periksa --candidates",
                "too many rows for one ballot; check --candidates"
            )));
        }
        rows.push(row.clone());
        Ok(())
    })?;
    let mut read = || {
        if shape.columns[0].mapped.is_none() {
            check_number_column(&rows)?;
        }
        let mut list = CandidateList::new();
        for pair in pairs::pairs(&rows)? {
            profiles.add(pair.row, &constituency.id, pair.number)?;
            list.insert((None, pair.number), pair.name.into());
        }
        Ok(list)
    };
    let pairs = read().map_err(|fault: Fault| file.failure(&fault))?;
    if pairs.len() < 2 {
        return Err(file.failure(&Fault::of_file(text!(both:
            "perlu sedikitnya dua baris; untuk calon tunggal, tambahkan baris \"Kolom Kosong\" dengan nomornya",
            "needs at least two rows; for a single pair, add the row \"Kolom Kosong\" with its number"
        ))));
    }
    profiles.check().map_err(|fault| file.failure(&fault))?;
    Ok(candidates::contest(&constituency, &[], &pairs))
}

/// A test for the lines that have a ballot number, perhaps mistyped, or a name directly below such a line.
fn is_data() -> impl Fn(&Row) -> bool {
    let numbered = std::cell::Cell::new(None);
    move |row| {
        let key = row.cell(NUMBER);
        let has_name = row.cell(NAME).contains(char::is_alphabetic);
        if key.is_empty() {
            return has_name
                && !cell::labels_sum(row.cell(NAME))
                && numbered.get() == row.line().checked_sub(1)
                && !row.begins_footer();
        }
        let is_number =
            ballot_number(key).is_some() || key.starts_with(char::is_numeric) && !row.begins_footer();
        // The line `(1) (2) (3)` has no name.
        let is_data = is_number && (has_name || row.cell(NAME).is_empty());
        numbered.set(is_data.then(|| row.line()));
        is_data
    }
}

/// A column `No` may only count the rows. It gives the ballot numbers only if no other column looks like them, by its
/// heading or by its numbers.
fn check_number_column(rows: &[Row]) -> Result<(), Fault> {
    let Some(header) = rows.first().map(Row::header) else { return Ok(()) };
    if header.spelling(NUMBER).is_none_or(|name| !["no", "nomor"].contains(&heading_key(name).as_str())) {
        return Ok(());
    }
    let is_number = |(position, name): &(usize, &str)| {
        let name = normalised(name);
        let (first, rest) = name.split_once('_').unwrap_or_default();
        let numbers: Vec<Option<u32>> = rows.iter().map(|row| ballot_number(row.at(*position))).collect();
        let distinct: BTreeSet<u32> = numbers.iter().flatten().copied().collect();
        let is_ballot = distinct.len() > 1
            && distinct.iter().copied().eq((1..).take(distinct.len()))
            && [distinct.len(), 2 * distinct.len()].contains(&rows.len());
        is_ballot && !rows.iter().map(|row| ballot_number(row.cell(NUMBER))).eq(numbers)
            || name.contains("urut")
            || ["no", "nomor"].contains(&first) && ["paslon", "pasangan_calon", "calon"].contains(&rest)
    };
    header.unused_columns().find(is_number).map_or(Ok(()), |(_, name)| {
        let cause = text!(both:
            "mungkin berisi nomor urut; beri judul nomor_urut pada kolom yang benar, atau sebutkan dengan --columns",
            "may hold the ballot numbers; name the right column nomor_urut, or give it with --columns"
        );
        Err(header.fault(name, &cause))
    })
}
