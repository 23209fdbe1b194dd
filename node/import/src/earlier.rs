//! Reads the totals of an earlier election: one row for each region and contestant.
#![warn(clippy::arithmetic_side_effects, clippy::as_conversions)]

use std::collections::{BTreeMap, BTreeSet};

use api_contract::dto::earlier::EarlierContestant;
use node_client::table_file::TableFile;
use node_setup::failure::Failure;
use node_setup::text;
use table::{Column, Fault, Row, Shape};
use tally::contest::same_name;
use tally::earlier::{CONTESTANTS_MAX, NAME_BYTES_MAX};
use tally::region::RegionCode;

use super::constituencies::number;

/// Maximum vote count in one row: more than any country has voters, but small enough to sum.
const VOTES_MAX: u32 = 1_000_000_000;
const NUMBER_MAX: u32 = 999;

/// The contestants of each region, in the order of the file.
pub type Totals = BTreeMap<RegionCode, Vec<EarlierContestant>>;

pub fn shape() -> Shape {
    let columns = vec![
        Column::required(&["kode_wilayah", "kode", "code"]),
        Column::required(&["peserta", "nama_peserta", "contestant"]),
        Column::required(&["suara", "votes"]),
        Column::optional(&["nomor_sekarang", "number_now"]),
    ];
    Shape { columns, skips_sums: true }
}

fn contestant(row: &Row) -> Result<(RegionCode, EarlierContestant), Fault> {
    let region = RegionCode::parse(&row.code("kode_wilayah")?).ok_or_else(|| {
        let cause = text!(both:
            "harus 0, atau kode 2, 4, 6, atau 10 angka",
            "must be 0, or a code of 2, 4, 6 or 10 digits"
        );
        row.fault("kode_wilayah", cause)
    })?;
    let votes = row.count("suara", VOTES_MAX)?.ok_or_else(|| {
        row.fault("suara", text!(both: "kosong; isi jumlah suaranya", "is empty; fill in the votes"))
    })?;
    let compared = !table::cell::is_unknown(row.cell("nomor_sekarang"));
    let number_now = compared.then(|| number(row, "nomor_sekarang", NUMBER_MAX)).transpose()?;
    Ok((region, EarlierContestant { name: row.name("peserta", NAME_BYTES_MAX)?, votes, number_now }))
}

fn too_many(region: RegionCode) -> table::Cause {
    text!(both:
        "wilayah {region} punya lebih dari {CONTESTANTS_MAX} peserta; pakai jumlah per partai, dengan ejaan yang sama di tiap wilayah",
        "region {region} has more than {CONTESTANTS_MAX} contestants; use totals by party, spelled alike in every region"
    )
}

fn votes_of(contestants: &[EarlierContestant]) -> u64 {
    contestants.iter().map(|one| u64::from(one.votes)).sum()
}

fn wrong_sum(row: &Row, sum: u64) -> Fault {
    let cause = text!(both:
        "tampak seperti jumlah, tetapi baris di atasnya berjumlah {sum}; periksa baris itu, atau hapus baris ini",
        "looks like a sum, but the rows above it add up to {sum}; check them, or remove this row"
    );
    row.fault("peserta", cause)
}

/// Reads the whole file. Returns the totals, and for each region the line where it first appears. A repeated row counts
/// once. Rows for sums and rows for invalid votes are skipped.
///
/// `numbers` lists the ballot numbers of the current election. If that list is not empty, the file may use only those
/// ballot numbers.
pub fn read(
    file: &TableFile,
    numbers: &BTreeSet<u32>,
) -> Result<(Totals, BTreeMap<RegionCode, u64>), Failure> {
    let (mut totals, mut lines) = (Totals::new(), BTreeMap::new());
    // The numbers of the skipped rows since the last contestant. A total may include one of them, the invalid votes.
    let mut skipped = Vec::new();
    file.rows(&shape(), |row| {
        if table::cell::is_sum_label(row.cell("peserta")) {
            file.skip_sum(row);
            let Ok((region, label)) = contestant(row) else { return Ok(()) };
            let sum = totals.get(&region).map(|known| votes_of(known));
            let is_total = ["jumlah", "total"].contains(&table::normalised(&label.name).as_str());
            let rest = sum.and_then(|sum| u64::from(label.votes).checked_sub(sum));
            skipped.push(u64::from(label.votes));
            return match sum {
                Some(sum) if is_total && !rest.is_some_and(|rest| rest == 0 || skipped.contains(&rest)) => {
                    Err(wrong_sum(row, sum))
                }
                Some(_) | None => Ok(()),
            };
        }
        skipped.clear();
        let (region, contestant) = contestant(row)?;
        if contestant.number_now.is_some_and(|number| !numbers.is_empty() && !numbers.contains(&number)) {
            return Err(row.fault(
                "nomor_sekarang",
                text!(both:
                    "bukan nomor urut di pemilihan ini; perbaiki, atau kosongkan",
                    "is no ballot number of this contest; correct it, or leave it empty"
                ),
            ));
        }
        let known = totals.entry(region).or_default();
        if table::cell::begins_like_sum(&contestant.name) {
            let sum = votes_of(known);
            file.skip_sum(row);
            return if sum == u64::from(contestant.votes) { Ok(()) } else { Err(wrong_sum(row, sum)) };
        }
        let position = known.iter().position(|other| same_name(&other.name, &contestant.name));
        let first_line =
            *lines.entry((region, position.unwrap_or(known.len()))).or_insert_with(|| row.line());
        match position.and_then(|position| known.get(position)) {
            Some(other) if (other.votes, other.number_now) == (contestant.votes, contestant.number_now) => {
                Ok(())
            }
            Some(_) => Err(row.fault("peserta", text!(both:
                "sudah ada di baris {first_line} untuk wilayah ini, dengan angka lain; hapus salah satunya",
                "is in line {first_line} for this region, with other numbers; remove one of them"
            ))),
            None if known.len() >= CONTESTANTS_MAX => Err(row.fault("peserta", too_many(region))),
            None => {
                known.push(contestant);
                Ok(())
            }
        }
    })?;
    if totals.is_empty() {
        return Err(file.failure(&Fault::of_file(text!(both: "tidak ada baris data", "has no rows of data"))));
    }
    Ok((totals, lines.into_iter().rev().map(|((region, _), line)| (region, line)).collect()))
}

/// Sums each contestant's votes over the children of `region`; `None` if a sum overflows.
fn sum_below(totals: &Totals, region: RegionCode) -> Option<Vec<EarlierContestant>> {
    let mut sum: Vec<EarlierContestant> = Vec::new();
    let children = region.children().into_iter().flat_map(|(first, last)| totals.range(first..=last));
    for contestant in children.flat_map(|(_, contestants)| contestants) {
        match sum.iter_mut().find(|other| same_name(&other.name, &contestant.name)) {
            Some(other) => other.votes = other.votes.checked_add(contestant.votes)?,
            None => sum.push(contestant.clone()),
        }
    }
    Some(sum)
}

/// The regions that are missing from the file but are ancestors of a region in the file.
pub fn regions_above(totals: &Totals) -> BTreeSet<RegionCode> {
    totals.keys().flat_map(|region| region.ancestry()).filter(|region| !totals.contains_key(region)).collect()
}

/// Computes totals for the ancestors of the file's regions, using the file and the totals in `stored`.
///
/// If an ancestor's stored total differs from the sum of its stored children, that total was imported rather than
/// computed, so it is not replaced. Returns the ancestors that keep such a total.
pub fn sum_upwards(
    file: &TableFile,
    totals: &mut Totals,
    stored: &Totals,
) -> Result<Vec<RegionCode>, Failure> {
    let (mut kept, mut all) = (Vec::new(), stored.clone());
    all.extend(totals.clone());
    // Codes are sorted from the top level down, so the reverse order visits children before their parents.
    for region in regions_above(totals).into_iter().rev() {
        if stored.get(&region).is_some_and(|own| Some(own) != sum_below(stored, region).as_ref()) {
            kept.push(region);
            continue;
        }
        let sum = sum_below(&all, region).ok_or_else(|| {
            file.failure(&Fault::of_file(text!(both:
                "jumlah suara wilayah {region} terlalu besar; periksa kolom suara",
                "the sum of votes in region {region} is too large; check the column suara"
            )))
        })?;
        if sum.len() > CONTESTANTS_MAX {
            return Err(file.failure(&Fault::of_file(too_many(region))));
        }
        all.insert(region, sum.clone());
        totals.insert(region, sum);
    }
    Ok(kept)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn votes(text: &str) -> Result<Vec<(String, Vec<u32>)>, Failure> {
        let file = TableFile::embedded("2019.csv", text.as_bytes())?;
        let (mut totals, _) = read(&file, &BTreeSet::new())?;
        sum_upwards(&file, &mut totals, &Totals::new())?;
        Ok(totals
            .iter()
            .map(|(code, all)| (code.to_string(), all.iter().map(|one| one.votes).collect()))
            .collect())
    }

    #[test]
    fn region_total_is_computed_only_if_missing_from_the_file() {
        let text = "Kode Wilayah;Peserta;Suara\n31.01;A;1.000\n31.01;B;5\n31.71;b;7\n31.71;b;7\n32;A;20\n32.01;A;3\n";
        let expected = [("0", vec![1_020, 12]), ("31", vec![1_000, 12]), ("32", vec![20])];
        assert_eq!(votes(text).unwrap()[..3], expected.map(|(code, votes)| (code.to_owned(), votes)));
    }

    #[test]
    fn later_import_updates_only_computed_totals() {
        let mut stored = Totals::new();
        for rows in ["3101,A,5\n32,A,100", "3171,A,7\n3201,A,1", "3101,A,6"] {
            let file =
                TableFile::embedded("2019.csv", format!("kode,peserta,suara\n{rows}\n").as_bytes()).unwrap();
            let (mut totals, _) = read(&file, &BTreeSet::new()).unwrap();
            sum_upwards(&file, &mut totals, &stored).unwrap();
            stored.extend(totals);
        }
        let votes = ["0", "31", "32"].map(|code| stored[&RegionCode::parse(code).unwrap()][0].votes);
        assert_eq!(votes, [113, 13, 100]);
    }

    #[test]
    fn overflowing_sum_of_votes_is_refused() {
        let rows = [11, 12, 13, 14, 15].map(|code| format!("{code},A,{VOTES_MAX}\n")).concat();
        assert!(votes(&format!("kode,peserta,suara\n{rows}")).unwrap_err().text.contains("too large"));
    }

    #[test]
    fn total_rows_are_not_mistaken_for_contestants() {
        let text =
            "kode,peserta,suara\n31,A,6\n31,Tidak,4\n31,JUMLAH,10\n31,Suara tidak sah,1\n31,Total DKI,10\n";
        assert!(votes(&text.replace("DKI,10", "DKI,9")).unwrap_err().text.contains("add up to 10"));
        assert!(votes(&text.replace("JUMLAH,10", "JUMLAH,15")).unwrap_err().text.contains("add up to 10"));
        assert_eq!(votes(text).unwrap()[1], ("31".to_owned(), vec![6, 4]));
    }

    #[test]
    fn error_for_conflicting_rows_names_both_lines() {
        let text = votes("kode_wilayah,peserta,suara\n31,A,1\n31,B,2\n31,a,3\n").unwrap_err().text;
        assert!(text.contains(" 4: ") && text.contains(" 2") && text.contains("peserta"), "{text}");
    }
}
