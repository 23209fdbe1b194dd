//! The province or regency that votes, with its part of the shipped list of regions.

use node_setup::failure::Failure;
use node_setup::text;
use table::cell;
use tally::region::{Level, RegionCode};

use crate::places::Gazetteer;
use crate::shipped::{self, NamedRegion};

/// The levels that elect a head.
const VOTING: [Level; 2] = [Level::Province, Level::Regency];

#[derive(Debug)]
pub struct Area {
    pub code: RegionCode,
    /// The area, its province, and all regions in it.
    pub(super) regions: Gazetteer,
}

fn gazetteer(regions: &[NamedRegion], keep: impl Fn(RegionCode) -> bool) -> Gazetteer {
    let mut gazetteer = Gazetteer::default();
    for region in regions.iter().filter(|region| keep(region.code)) {
        gazetteer.add(region.code, &region.name);
    }
    gazetteer
}

impl Area {
    /// Finds a province or regency by its code or its name.
    pub fn find(wanted: &str) -> Result<Self, Failure> {
        let regions = shipped::regions()?;
        let code = choose(&gazetteer(&regions, |code| VOTING.contains(&code.level())), wanted)?;
        Ok(Self { code, regions: gazetteer(&regions, |other| code.contains(other) || other.contains(code)) })
    }

    pub fn name(&self) -> &str {
        self.regions.name(self.code).unwrap_or_default()
    }
}

fn choose(voting: &Gazetteer, wanted: &str) -> Result<RegionCode, Failure> {
    let code = cell::code(wanted.trim()).ok().and_then(|digits| RegionCode::parse(&digits));
    if let Some(code) = code.filter(|code| voting.name(*code).is_some()) {
        return Ok(code);
    }
    let mut found = VOTING.map(|level| voting.named(level, wanted, &[RegionCode::NATION])).concat();
    if let [only] = found.as_slice() {
        return Ok(*only);
    }
    if found.is_empty() {
        found = voting
            .nearest(wanted, VOTING.into_iter().flat_map(|level| voting.inside(level, RegionCode::NATION)));
    }
    let similar = voting.listed(&found);
    Err(Failure::usage(if similar.is_empty() {
        text!(
            "--region {wanted:?}: bukan provinsi, kabupaten, atau kota; tulis namanya, atau kodenya dengan 2 atau 4 angka",
            "--region {wanted:?}: is no province, regency or city; write its name, or its code of 2 or 4 digits"
        )
    } else {
        text!(
            "--region {wanted:?}: tulis kode salah satu wilayah ini: {similar}",
            "--region {wanted:?}: write the code of one of these: {similar}"
        )
    }))
}
