//! Defines the stations abroad and their regions (province `99`), which the register of 2024 lacks.
//!
//! Invariant: only codes that appear in the imported file are defined. Names and kinds come from a separate register of
//! stations abroad, if the operator supplies one. Without that register, a new region is named after its code, and a
//! new station gets the kind `tpsln`.

use std::collections::{BTreeMap, BTreeSet};

use api_loading::register::Register;
use node_client::table_file::TableFile;
use node_setup::failure::Failure;
use table::{Column, Shape};
use tally::command::NAME_BYTES_MAX;
use tally::region::{Level, RegionCode, StationCode};
use tally::station::StationKind;

/// Region names and station kinds, read from a register in the format of `tps_luar_negeri_2024.csv`.
#[derive(Debug, Default)]
pub struct Names {
    regions: BTreeMap<RegionCode, String>,
    kinds: BTreeMap<StationCode, StationKind>,
}

impl Names {
    /// Reads the register. Skips rows without a valid station code.
    pub fn read(file: &TableFile) -> Result<Self, Failure> {
        let columns = ["kode_tps", "no_tps", "tps/pos/ksk", "kode_negara", "negara", "kode_kota", "kota"];
        let shape = Shape { columns: columns.map(|name| Column::required(&[name])).into(), skips_sums: true };
        let mut names = Self::default();
        file.rows(&shape, |row| {
            for (code, name) in [("kode_negara", "negara"), ("kode_kota", "kota")] {
                if let Some(code) = RegionCode::parse(&row.code(code)?).filter(|_| !row.cell(name).is_empty())
                {
                    names.regions.insert(code, row.name(name, NAME_BYTES_MAX)?);
                }
            }
            let kind = match table::normalised(row.cell("tps/pos/ksk")).as_str() {
                "ksk" => StationKind::Ksk,
                "pos" => StationKind::Pos,
                _ => StationKind::Tpsln,
            };
            let code = format!("{}{:0>3}", row.code("kode_tps")?, row.code("no_tps")?);
            names.kinds.extend(StationCode::parse(&code).map(|code| (code, kind)));
            Ok(())
        })?;
        Ok(names)
    }

    /// A register of these stations and their parent regions.
    pub fn register(&self, stations: &BTreeSet<StationCode>) -> Register {
        let mut register = Register::default();
        for station in stations {
            register.name_station(*station, self.kinds.get(station).copied());
            for region in station.village().ancestry().filter(|region| region.level() != Level::Nation) {
                let listed = self.regions.get(&region);
                let usual = if region.level() == Level::Province {
                    "LUAR NEGERI".to_owned()
                } else {
                    format!("LN {region}")
                };
                register.name_region(region, listed.cloned().unwrap_or(usual), listed.is_some());
            }
        }
        register
    }
}

#[cfg(test)]
mod tests {
    use api_loading::Comparison;

    use super::*;

    #[tokio::test]
    async fn station_abroad_is_defined_with_its_parent_regions() {
        let content = "kode_negara,negara,kode_kota,kota,kode_tps,tps/pos/ksk,no_tps\n\
                       9949,MALAYSIA,994901,KUALA LUMPUR,9949010001,POS,007\n";
        let names = Names::read(&TableFile::embedded("ln.csv", content.as_bytes()).unwrap()).unwrap();
        let stations =
            ["9949010001007", "9949010002001"].into_iter().filter_map(StationCode::parse).collect();
        let comparison = Comparison::of(names.register(&stations), |_| async { Ok::<_, ()>(None) }).await;
        let bodies: Vec<_> = comparison.unwrap().bodies().collect();
        let [body] = bodies.as_slice() else { panic!("{bodies:?}") };
        let regions: Vec<(&str, &str)> =
            body.regions.iter().map(|region| (region.code.as_str(), region.name.as_str())).collect();
        assert_eq!(
            regions,
            [
                ("99", "LUAR NEGERI"),
                ("9949", "MALAYSIA"),
                ("994901", "KUALA LUMPUR"),
                ("9949010001", "LN 9949010001"),
                ("9949010002", "LN 9949010002"),
            ]
        );
        let kinds: Vec<&str> = body.stations.iter().map(|station| station.kind.as_str()).collect();
        assert_eq!(kinds, ["pos", "tpsln"]);
    }
}
