//! The four legislative ballots of the demo: real constituencies and parties, synthetic candidates and votes. Each
//! party's final share is close to its national share in 2024.
//!
//! Invariant: a station's forms differ from its presidential form only in how the valid votes are divided.

use std::collections::BTreeMap;
use std::io::Read as _;

use api_contract::dto::contests;
use node_client::table_file::TableFile;
use node_import::candidates::{self, CandidateList};
use node_import::constituencies::{self, ConstituencyEntry, Party};
use node_setup::failure::Failure;
use tally::contest::Contest;
use tally::form::Form;
use tally::region::RegionCode;

use super::apportion::{draw, draw_between};
use super::count::{SEED, StationForm};

/// `LIST_LENGTH` is the number of candidates on a party list when the number of seats is unknown. `DPD_CANDIDATES` is
/// the number of DPD candidates in each province.
const LIST_LENGTH: u32 = 8;
const DPD_CANDIDATES: u32 = 18;
/// Each party's ballot number and its votes, in thousands, in the 2024 DPR election (KPU decree 360/2024).
const PARTY_VOTES: [(u64, u64); 18] = [
    (1, 16_116),
    (2, 20_072),
    (3, 25_387),
    (4, 23_209),
    (5, 14_661),
    (6, 973),
    (7, 1_282),
    (8, 12_781),
    (9, 327),
    (10, 1_095),
    (11, 407),
    (12, 10_984),
    (13, 484),
    (14, 11_283),
    (15, 4_260),
    (16, 1_955),
    (17, 5_879),
    (24, 643),
];
/// Assumed votes, in thousands, of a local party in Aceh. Such a party has no national result.
const LOCAL_PARTY_VOTES: u64 = 5_000;
/// Only parties with at least this many national votes (in thousands) get random local variation. Smaller parties get
/// none, because it could lift them over the electoral threshold.
const VARYING_VOTES_MIN: u64 = 10_000;
const GIVEN_NAMES: &str = "Adi Ani Arif Ayu Bayu Budi Citra Dedi Dewi Dian Eka Fajar Fitri Gita Hadi Indah Joko Kartika \
    Lina Made Maya Nur Putri Rahmat Ratna Rudi Sari Siti Tono Umar Wati Yusuf";
/// The candidates' family names are tree names, so that no visitor mistakes a candidate for a real person.
const FAMILY_NAMES: &str = "Akasia Angsana Bakau Bambu Cemara Cendana Damar Eboni Gaharu Jati Kamboja Kapuk Kelapa Kemiri \
    Kenari Ketapang Lontar Mahoni Meranti Merbau Nipah Pala Pinang Pinus Randu Rasamala Rotan Sagu Sengon Trembesi Ulin Waru";

/// The legislative contests. Empty in a demo with one ballot.
#[derive(Default)]
pub(super) struct Legislature {
    pub(super) contests: Vec<Contest>,
    /// For each contest, the running sum of its options' popularity.
    weights: Vec<Vec<u64>>,
    /// Maps a region to the contests whose constituency lists that region. The values are indexes into `contests`.
    by_region: BTreeMap<RegionCode, Vec<usize>>,
}

pub(super) fn constituencies_table() -> Result<Vec<u8>, Failure> {
    let mut table = Vec::new();
    let mut packed = flate2::read::GzDecoder::new(&include_bytes!("../../assets/constituencies.csv.gz")[..]);
    packed.read_to_end(&mut table).map_err(|error| Failure::failed(error.to_string()))?;
    Ok(table)
}

fn synthetic_list(code: u64, entry: &ConstituencyEntry, parties: &[Party]) -> CandidateList {
    let (given, family): (Vec<&str>, Vec<&str>) =
        (GIVEN_NAMES.split(' ').collect(), FAMILY_NAMES.split(' ').collect());
    let standing = parties.iter().filter(|party| party.stands_in(entry));
    let lists = standing.map(|party| (Some(party.number), entry.seats.unwrap_or(LIST_LENGTH)));
    let lists = lists.chain(entry.kind.council.is_none().then_some((None, DPD_CANDIDATES)));
    let numbers = lists.flat_map(|(party, length)| (1..=length).map(move |number| (party, number)));
    let name = |serial: u64| {
        let words = [&given, &given, &family].into_iter().zip(draw(SEED, code, serial).to_le_bytes());
        let words =
            words.filter_map(|(names, byte)| names.get(usize::from(byte).checked_rem(names.len())?).copied());
        words.collect::<Vec<_>>().join(" ").into()
    };
    numbers.zip((0..).map(name)).collect()
}

/// The running sums of the options' weights. A party's weight is its national vote times a local factor. Candidates
/// near the top of their party's list get the largest weights.
fn weights(code: u64, contest: &Contest) -> Vec<u64> {
    let (mut party, mut sum) = (1_000_u64, 0_u64);
    let mut sums = Vec::new();
    for (serial, option) in (0..).zip(&contest.options) {
        let (order, local) = (u64::from(option.order), draw_between(SEED, code, serial, (5, 15)));
        if option.is_party() {
            let national = PARTY_VOTES.iter().find(|(number, _)| *number == order);
            let national = national.map_or(LOCAL_PARTY_VOTES, |(_, votes)| *votes);
            party = national * if national < VARYING_VOTES_MIN { 10 } else { local };
        }
        let local = if option.is_party() { 10 } else { local };
        let rank = if option.is_party() { 1 } else { order };
        sum += (party * local).checked_div(rank).unwrap_or(0);
        sums.push(sum);
    }
    sums
}

impl Legislature {
    pub(super) fn shipped() -> Result<Self, Failure> {
        let entries =
            constituencies::read(&TableFile::embedded("constituencies.csv", &constituencies_table()?)?)?;
        let parties = constituencies::parties(&TableFile::embedded(
            "parties.csv",
            include_bytes!("../../assets/parties.csv"),
        )?)?;
        let mut legislature = Self::default();
        for (code, entry) in &entries {
            let code = code.parse().unwrap_or_default();
            let wire = candidates::contest(entry, &parties, &synthetic_list(code, entry, &parties));
            let contest = contests::parse_one(&serde_json::json!(wire), "");
            let contest = contest.map_err(|problem| Failure::failed(format!("{}: {problem:?}", entry.id)))?;
            for region in &contest.regions {
                legislature.by_region.entry(*region).or_default().push(legislature.contests.len());
            }
            legislature.weights.push(weights(code, &contest));
            legislature.contests.push(contest);
        }
        Ok(legislature)
    }

    /// The legislative forms of a station. Each valid vote is an independent random draw.
    pub(super) fn forms<'a>(&'a self, station: &'a StationForm) -> impl Iterator<Item = (&'a Contest, Form)> {
        let code = station.place.code;
        let positions = code.village().ancestry().filter_map(|region| self.by_region.get(&region)).flatten();
        positions.filter_map(move |position| {
            let (contest, weights) = (self.contests.get(*position)?, self.weights.get(*position)?);
            let (seed, whole) = (u64::try_from(*position).ok()?, *weights.last()?);
            let mut votes = vec![0_u32; weights.len()];
            for voter in 0..station.form.valid? {
                let point = draw_between(seed, code.number(), voter.into(), (1, whole));
                *votes.get_mut(weights.partition_point(|sum| *sum < point))? += 1;
            }
            Some((contest, Form { votes, ..station.form.clone() }))
        })
    }
}

#[cfg(test)]
mod tests {
    use tally::region::Level;

    use super::super::register::Register;
    use super::*;

    #[test]
    fn every_village_has_one_constituency_per_ballot() {
        let entries =
            constituencies::read(&TableFile::embedded("", &constituencies_table().unwrap()).unwrap())
                .unwrap();
        let of_kind = |kind: &'static str| entries.values().filter(move |entry| entry.kind.id == kind);
        assert_eq!(
            ["pdpr", "pdpd", "pdprdp", "pdprdk"].map(|kind| of_kind(kind).count()),
            [84, 38, 301, 2_325]
        );
        assert_eq!(of_kind("pdpr").filter_map(|entry| entry.seats).sum::<u32>(), 580);
        let mut ballots: BTreeMap<RegionCode, usize> = BTreeMap::new();
        for region in entries.values().flat_map(|entry| &entry.regions) {
            *ballots.entry(*region).or_default() += 1;
        }
        let regions = Register::shipped().unwrap().regions;
        for village in regions.iter().map(|region| region.code).filter(|code| code.level() == Level::Village)
        {
            let expected = match village.number() / 100_000_000 {
                99 => 1,
                31 => 3,
                _ => 4,
            };
            assert_eq!(
                village.ancestry().filter_map(|region| ballots.get(&region)).sum::<usize>(),
                expected,
                "{village}"
            );
        }
    }
}
