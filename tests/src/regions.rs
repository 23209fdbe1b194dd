//! Reads the shipped regions of Indonesia, to give tests real names of all lengths.
//!
//! Invariant: the files in `node/assets` are parsed as their README describes, without the program under test. Regions
//! are in code order, parents first.

use std::io::Read as _;

use flate2::read::GzDecoder;
use serde_json::Value;

#[derive(Clone, Debug, Eq, PartialEq)]
pub struct ShippedRegion {
    /// 2, 4, 6 or 10 digits.
    pub code: String,
    pub name: String,
}

fn asset(name: &str) -> Vec<u8> {
    let path = crate::releases::folder().join("../node/assets").join(name);
    std::fs::read(&path).unwrap_or_else(|error| panic!("{}: {error}", path.display()))
}

/// All shipped regions: provinces, regencies, districts and villages.
pub fn shipped() -> Vec<ShippedRegion> {
    let mut regions = Vec::new();
    for file in ["regions-west.txt.gz", "regions-east.txt.gz"] {
        let mut text = String::new();
        GzDecoder::new(&*asset(file)).read_to_string(&mut text).expect("a packed text");
        read(&text, &mut regions);
    }
    regions
}

fn read(text: &str, regions: &mut Vec<ShippedRegion>) {
    let [mut province, mut regency, mut district] = [const { String::new() }; 3];
    let mut village = 0;
    for line in text.lines() {
        let (mark, name) = line.split_once(' ').expect("a mark and a name");
        let code = if let Some(digits) = mark.strip_prefix('@') {
            digits.clone_into(&mut province);
            province.clone()
        } else if let Some(digits) = mark.strip_prefix('=') {
            regency = format!("{province}{digits}");
            regency.clone()
        } else if let Some(digits) = mark.strip_prefix('-') {
            district = format!("{regency}{digits}");
            district.clone()
        } else {
            village = if mark.is_empty() { village + 1 } else { mark.parse().expect("four digits") };
            format!("{district}{village:04}")
        };
        regions.push(ShippedRegion { code, name: name.to_owned() });
    }
}

/// A miniature nation with every province and regency. Each regency keeps only its first district, and that district
/// keeps only its first village.
pub fn in_little() -> Vec<ShippedRegion> {
    let mut last = String::new();
    let mut kept = Vec::new();
    for region in shipped() {
        // Keep only each regency's first district, and only that district's first village.
        let above = match region.code.len() {
            6 => 4,
            10 => 6,
            _ => 0,
        };
        if above == 0 || last == region.code[..above] {
            last.clone_from(&region.code);
            kept.push(region);
        }
    }
    kept
}

/// A table for `rakit import regions`. `stations` gives each village's station count.
pub fn table(regions: &[ShippedRegion], stations: impl Fn(&str) -> u32) -> String {
    let line = |ShippedRegion { code, name }: &ShippedRegion| {
        let stations = if code.len() == 10 { stations(code).to_string() } else { String::new() };
        format!("{code},\"{}\",{stations},,\n", name.replace('"', "\"\""))
    };
    "kode,nama,tps_maks,tps_ext_awal,tps_ext_akhir\n".to_owned()
        + &regions.iter().map(line).collect::<String>()
}

/// The 2024 presidential contest that ships with Rakit. It has the names that were on the ballot.
pub fn contest() -> Value {
    serde_json::from_slice(&asset("contest-ppwp-2024.json")).expect("a contest")
}

#[cfg(test)]
mod tests {
    use super::{in_little, shipped, table};

    #[test]
    fn bundled_region_list_is_parsed_completely() {
        let regions = shipped();
        let of = |digits: usize| regions.iter().filter(|region| region.code.len() == digits).count();
        assert_eq!([of(2), of(4), of(6), of(10)], [38, 514, 7_277, 83_763]);
        assert!(regions.iter().any(|region| region.code == "1101012002" && region.name == "Ujong Mangki"));
        let little = in_little();
        let of = |digits: usize| little.iter().filter(|region| region.code.len() == digits).count();
        assert_eq!([of(2), of(4), of(6), of(10)], [38, 514, 514, 514]);
        let table = table(&little, |_| 2);
        assert!(
            table.contains("\n11,\"ACEH\",,,\n") && table.contains("\n1101012001,\"Keude Bakongan\",2,,\n")
        );
    }
}
