//! The columns of the table of stations.
//!
//! Invariant: a vague heading such as `Jumlah` is taken only if no other column may be the one that is meant.

use node_setup::failure::Failure;
use node_setup::text;
use table::{Column, ColumnKey as _, Fault, Header, Shape, SumCheck, heading_key};

use crate::mapping::Mapping;
use crate::places::columns::{self, PLACES, STATION_NUMBER};

pub(super) const STATION: &str = "kode_tps";
pub(super) const VILLAGE: &str = "desa_kelurahan";
pub(super) const VILLAGE_CODE: &str = "kode_desa";
pub(super) const TOTAL: &str = "dpt";
pub(super) const MEN: &str = "laki_laki";
pub(super) const WOMEN: &str = "perempuan";

/// Headings that name the voter list, the clearest first.
const LISTS: &str = "\
    dpt jumlah_dpt jml_dpt total_dpt daftar_pemilih_tetap pemilih_tetap jumlah_pemilih_tetap pemilih_dpt \
    jumlah_pemilih_dpt pemilih_dalam_dpt jumlah_pemilih_dalam_dpt pemilih_terdaftar jumlah_pemilih jml_pemilih \
    jlh_pemilih total_pemilih data_pemilih pemilih";
/// Headings that may be any total.
const VAGUE: &str = "jumlah jml jlh total";
/// Parts of headings that count other things than the voter list.
const OTHER_COUNTS: &str =
    "suara paslon calon votes pengguna hadir dptb dpk pindah tambahan disabilitas difabel baru tms";

/// The headings of a part of the voter list, such as `DPT L` or only `L`.
fn part_names(parts: &str) -> impl Iterator<Item = String> {
    let alone = parts.split_whitespace().map(str::to_owned);
    let with = move |list: &'static str| parts.split_whitespace().map(move |part| format!("{list}_{part}"));
    LISTS.split_whitespace().chain(VAGUE.split_whitespace()).flat_map(with).chain(alone)
}

fn voter_column(first: &str, names: impl Iterator<Item = String>) -> Column {
    let names = [first.to_owned()].into_iter().chain(names).collect();
    // One letter is one typing error away from any short name.
    Column { names, exact: true, sum: SumCheck::Stop, ..Column::optional(&[]) }
}

/// The columns, under the headings that `mapping` gives them.
pub fn stations_shape(mapping: &Mapping) -> Shape {
    let names = [&[STATION][..], &STATION_NUMBER[..5], &["station", "code"], &STATION_NUMBER[5..]].concat();
    let mut all = vec![Column { sum: SumCheck::Stop, ..Column::required(&names) }];
    for (level, name) in PLACES {
        all.push(Column { defining: name == VILLAGE, ..columns::names(level) });
    }
    let lists = LISTS.split_whitespace();
    let sums =
        lists.clone().flat_map(|list| ["jumlah", "jml", "total", "j"].map(|sum| format!("{list}_{sum}")));
    let vague = VAGUE.split_whitespace().map(str::to_owned);
    let plain = lists.chain(["registered"]).map(str::to_owned);
    all.extend([
        columns::village_code(),
        voter_column(TOTAL, plain.chain(sums).chain(part_names("l_p lk_pr l_dan_p")).chain(vague)),
        voter_column(MEN, part_names("laki_laki laki laki2 lakilaki lk l pria")),
        voter_column(WOMEN, part_names("perempuan pr p wanita")),
    ]);
    if !mapping.station.is_empty() {
        all[0].mapped = Some(mapping.station.clone());
    }
    let village = mapping.village.iter().flat_map(|names| names.all().iter().rev());
    for (heading, (fallback, _)) in village.zip(PLACES.into_iter().rev()) {
        let level = columns::level_of(heading).unwrap_or(fallback);
        if let Some(index) = PLACES.iter().position(|(own, _)| *own == level) {
            all[index + 1].mapped = Some(heading.clone());
            all[index + 1].required = true;
        }
    }
    mapping.rename(Shape { columns: all, skips_sums: true })
}

/// Refuses the keys of a mapping that only a file of forms has.
pub(super) fn check_mapping(mapping: &Mapping) -> Result<(), Failure> {
    if mapping.only.is_empty() && mapping.rows.is_none() && mapping.unknown.is_empty() {
        return Ok(());
    }
    Err(Failure::usage(text!(
        "--columns: setup hanya membaca station, village, [columns], dan [villages]; hapus yang lain",
        "--columns: setup reads only station, village, [columns] and [villages]; remove the rest"
    )))
}

/// Whether the operator has named this column, and so vouches for it.
pub(super) fn is_mapped(shape: &Shape, name: &str) -> bool {
    shape
        .columns
        .iter()
        .any(|column| column.mapped.is_some() && column.names.first().is_some_and(|own| own == name))
}

fn has_part(heading: &str, parts: &str) -> bool {
    let key = heading_key(heading);
    parts.split_whitespace().any(|part| key.contains(part))
}

/// Whether the columns of men and women are those of the voter list.
pub(super) fn has_parts(shape: &Shape, header: &Header) -> bool {
    let fits = |name: &str| {
        header
            .spelling(name)
            .is_some_and(|heading| is_mapped(shape, name) || !has_part(heading, OTHER_COUNTS))
    };
    fits(MEN) && fits(WOMEN)
}

/// The position of a heading for the voters that stands over two more columns, which have none.
pub(super) fn spanning_total(header: &Header) -> Option<usize> {
    let position = TOTAL.position(header)?;
    header.names.get(position + 1).filter(|name| name.is_empty()).map(|_| position)
}

/// Refuses a header in which a wrong column would be taken, or the voters would be missed.
pub(super) fn check(shape: &Shape, header: &Header) -> Result<(), Fault> {
    let station = header.spelling(STATION).unwrap_or_default();
    if !is_mapped(shape, STATION) && has_part(station, "jumlah jml banyak total") {
        return Err(header.fault(
            station,
            &text!(both:
                "berisi banyaknya TPS, bukan nomornya; pakai daftar dengan satu baris per TPS",
                "holds how many stations there are, not their numbers; use a list with a row for each station"
            ),
        ));
    }
    if is_mapped(shape, TOTAL) {
        return Ok(());
    }
    let total = header.spelling(TOTAL);
    let is_vague = total.is_none_or(|heading| !has_part(heading, "dpt pemilih registered"));
    let is_voters = |name: &&str| {
        has_part(name, "dpt pemilih voter") && !has_part(name, "pemilihan") && !has_part(name, OTHER_COUNTS)
    };
    let has_parts = has_parts(shape, header);
    let rival = match total {
        Some(heading) if has_part(heading, OTHER_COUNTS) => Some(heading),
        // Men and women confirm the total, or stand for it.
        _ if has_parts => None,
        Some(heading) if is_vague => {
            let beside_votes = header.unused().any(|name| has_part(name, OTHER_COUNTS));
            header.unused().find(is_voters).or(beside_votes.then_some(heading))
        }
        Some(heading) => {
            header.unused().filter(is_voters).find(|name| has_part(name, "dpt") && !has_part(heading, "dpt"))
        }
        None => header.unused().find(is_voters).or_else(|| header.spelling(MEN).xor(header.spelling(WOMEN))),
    };
    rival.map_or(Ok(()), |name| {
        Err(header.fault(name, &text!(both:
            "mungkin berisi jumlah pemilih, mungkin bukan; beri judul dpt pada kolom yang benar, atau tulis dpt = \"JUDUL\" di [columns] pada --columns (\"\" jika tidak ada)",
            "may or may not hold the registered voters; name the right column dpt, or write dpt = \"HEADING\" under [columns] in --columns (\"\" if there is none)"
        )))
    })
}
