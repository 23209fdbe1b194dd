//! Files with the same format and paths as those of Sirekap, KPU's 2024 site, so that Sirekap clients work unchanged.
//!
//! Invariant: for the same state view, the numbers equal those of `/results` and `/stations`. A held form is excluded
//! from the sums, but its station file still shows it, because that file mirrors the paper form. Every file has a
//! timestamp and every photo URL is absolute: clients from 2024 rely on both.

mod constituencies;
mod fields;
mod heads;
mod lists;
mod regions;
mod station;

use serde_json::Value;
use tally::election::Kind;
use tally::ids::ContestId;
use tally::region::{RegionCode, StationCode};

use crate::elections;
use crate::ports::{ReadError, StateView};

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum SirekapFile {
    /// `/pemilu/{contest}.json` and `/pemilu/partai.json`: the options.
    Options(ContestId),
    /// `/wilayah/pemilu/{contest}/...`: the regions below a region, or the constituencies of a DPRD.
    Regions(ContestId, RegionCode),
    /// `/wilayah/pemilu/pdpr/dapil_dpr.json`.
    NationalConstituencies(ContestId),
    /// `/pemilu/caleg/partai/{dapil}.json` and `/pemilu/caleg/dpd/{dapil}.json`.
    Candidates {
        /// The constituency's code as `dapil-{code}`. A real contest ID starts with the election's ID, but the URL path
        /// does not name the election, so `dapil` is a placeholder.
        code: ContestId,
        /// Whether its candidates are on party lists.
        by_party: bool,
    },
    /// `/pemilu/hhcw/{contest}/...`: sums of a region and of its direct children.
    Results(ContestId, RegionCode),
    /// `/pemilu/hhcd/{election}/{council}.json`: the vote totals for a council and for each of its constituencies.
    Council(ContestId, RegionCode),
    /// `/pemilu/hhcd/{election}/{council}/{dapil}.json`: votes by candidate in one of the council's constituencies.
    Constituency(ContestId, RegionCode),
    /// `/pemilu/hhcw/{contest}/{2}/{4}/{6}/{10}/{13}.json`: the form of a station.
    Station(ContestId, StationCode),
    /// `/pilkada/paslon/{election}.json`: the candidates in all contests for one kind of office, such as governor.
    HeadOptions(ContestId),
    /// `/pilkada/hhcw/{election}/...`: sums of a region, in the format of the regional elections.
    HeadResults(ContestId, RegionCode),
    /// A station's form, in the format that Sirekap uses for regional elections.
    HeadStation(ContestId, StationCode),
}

impl SirekapFile {
    /// Parses a URL path; `None` if it is not a Sirekap file. A region's path has one folder for each ancestor region.
    pub fn parse(path: &str) -> Option<Self> {
        let path = path.strip_suffix(".json")?;
        if let Some(rest) = path.strip_prefix("/wilayah/pemilu/") {
            let (contest, codes) = rest.split_once('/')?;
            if rest == "pdpr/dapil_dpr" {
                return ContestId::parse(contest).map(Self::NationalConstituencies);
            }
            return Some(Self::Regions(ContestId::parse(contest)?, region_or_nation_of_path(codes)?));
        }
        let Some(rest) = path.strip_prefix("/pemilu/") else { return Self::of_heads(path) };
        match rest.split_once('/') {
            None => ContestId::parse(rest).map(Self::Options),
            Some(("hhcw", rest)) => Self::by_region(rest),
            Some(("hhcd", rest)) => Self::by_constituency(rest),
            Some(("caleg", rest)) => {
                let (list, code) =
                    rest.split_once('/').filter(|(list, _)| ["partai", "dpd"].contains(list))?;
                Some(Self::Candidates { code: constituency("dapil", code)?, by_party: list == "partai" })
            }
            Some(_) => None,
        }
    }

    fn of_heads(path: &str) -> Option<Self> {
        let ["", first, second, rest] = *path.splitn(4, '/').collect::<Vec<_>>() else { return None };
        let (election, codes) = rest.split_once('/').unwrap_or((rest, ""));
        let id = ContestId::parse(election).filter(|_| ["pkwkp", "pkwkk"].contains(&election))?;
        match (first, second) {
            ("wilayah", "pilkada") => Some(Self::Regions(id, region_or_nation_of_path(codes)?)),
            ("pilkada", "paslon") if rest == election => Some(Self::HeadOptions(id)),
            ("pilkada", "hhcw") => match Self::by_region(rest) {
                Some(Self::Results(id, region)) => Some(Self::HeadResults(id, region)),
                Some(Self::Station(id, station)) => Some(Self::HeadStation(id, station)),
                _ => None,
            },
            _ => None,
        }
    }

    fn by_region(path: &str) -> Option<Self> {
        let Some((contest, codes)) = path.split_once('/') else {
            return Some(Self::Results(ContestId::parse(path)?, RegionCode::NATION));
        };
        let contest = ContestId::parse(contest)?;
        if let Some(region) = region_of_path(codes) {
            return Some(Self::Results(contest, region));
        }
        let (village, station) = codes.rsplit_once('/')?;
        let station = StationCode::parse(station)
            .filter(|station| region_of_path(village) == Some(station.village()))?;
        Some(Self::Station(contest, station))
    }

    fn by_constituency(path: &str) -> Option<Self> {
        let (election, codes) = path.split_once('/')?;
        let level = Kind::of(election)?.council?;
        if let Some(council) = region_or_nation_of_path(codes).filter(|region| region.level() == level) {
            return Some(Self::Council(ContestId::parse(election)?, council));
        }
        let (council, code) = match codes.rsplit_once('/') {
            Some((above, code)) => (region_of_path(above)?, code),
            None => (RegionCode::NATION, codes),
        };
        let contest = constituency(election, code)?;
        (council.level() == level).then_some(Self::Constituency(contest, council))
    }

    /// The file's content; `None` if it does not exist.
    pub fn read(self, view: &dyn StateView) -> Result<Option<Value>, ReadError> {
        match self {
            Self::Options(id) => Ok(match elections::find(view, &id)? {
                Some(contest) => Some(lists::options(&contest)),
                None => (id.as_str() == "partai").then(|| lists::parties(view)),
            }),
            Self::Regions(id, region) => lists::regions(view, id, region),
            Self::NationalConstituencies(id) => Ok(view
                .catalog()
                .election(&id)
                .map(|election| lists::constituencies(election, RegionCode::NATION))),
            Self::Candidates { code, by_party } => Ok(lists::candidates(view.catalog(), code, by_party)),
            Self::Results(id, region) => regions::sums(view, id, region),
            Self::Council(id, council) => constituencies::council(view, id, council),
            Self::Constituency(id, council) => constituencies::sums(view, id, council),
            Self::Station(id, station) => station::form(view, id, station),
            Self::HeadOptions(id) => Ok(view.catalog().election(&id).map(heads::options)),
            Self::HeadResults(id, region) => heads::sums(view, id, region),
            Self::HeadStation(id, station) => heads::form(view, id, station),
        }
    }
}

fn constituency(election: &str, code: &str) -> Option<ContestId> {
    constituencies::code_number(code).and_then(|_| ContestId::parse(&format!("{election}-{code}")))
}

/// The region for a path like `31/3101/310101`. Each segment must be a child of the previous one.
fn region_of_path(codes: &str) -> Option<RegionCode> {
    codes.split('/').try_fold(RegionCode::NATION, |above, step| {
        RegionCode::parse(step).filter(|region| region.parent() == Some(above))
    })
}

fn region_or_nation_of_path(codes: &str) -> Option<RegionCode> {
    if codes == "0" { Some(RegionCode::NATION) } else { region_of_path(codes) }
}

#[cfg(test)]
mod tests {
    use serde_json::json;
    use tally::calendar::Day;
    use tally::contest::Contest;
    use tally::ids::AttachmentId;
    use tally::station::Submission;

    use super::*;
    use crate::fixture::{Country, form as counted, ppwp, station};
    use crate::ports::Queries as _;

    #[test]
    fn sirekap_files_have_absolute_image_urls_and_timestamps() {
        let country = Country::new();
        let code = station("3101011001001");
        country.report(code, counted([90, 41, 7]));
        let attachments = vec![AttachmentId([0xab; 32])];
        let submission = Submission { form: counted([90, 41, 7]), attachments, ..Submission::default() };
        country.correct(code, 1, submission);
        let view = country.local().unwrap();
        let read = |file: SirekapFile| file.read(&*view).unwrap().unwrap();
        let file = read(SirekapFile::Station(ppwp(), code));
        let photo = format!("https://hitung.example/api/v1/attachments/{}", "ab".repeat(32));
        assert_eq!(file["images"], json!([photo, null, null]));
        assert_eq!(file["ts"], "2024-02-14 15:50:03");
        for nothing_yet in [
            SirekapFile::Station(ppwp(), station("3101011001002")),
            SirekapFile::Results(ppwp(), RegionCode::parse("11").unwrap()),
        ] {
            assert_eq!(read(nothing_yet)["ts"], "1970-01-01 00:00:00");
        }
        let contest = Contest::clone(&view.contest(&ppwp()).unwrap().unwrap());
        let polled = Contest { poll_day: Some(Day(19_767)), ..contest };
        assert_eq!(fields::timestamp(None, &polled), "2024-02-14 00:00:00");
        assert_eq!(lists::options(&polled)["100025"]["ts"], "2024-02-14 00:00:00");
    }

    #[test]
    fn parse_accepts_only_sirekap_paths() {
        let id = |text| ContestId::parse(text).unwrap();
        let contest = id("ppwp");
        let region = |code| RegionCode::parse(code).unwrap();
        let station = StationCode::parse("3101011001001").unwrap();
        let village = SirekapFile::Results(contest, region("3101011001"));
        for (path, file) in [
            ("/pemilu/ppwp.json", SirekapFile::Options(contest)),
            ("/wilayah/pemilu/ppwp/0.json", SirekapFile::Regions(contest, RegionCode::NATION)),
            ("/wilayah/pemilu/ppwp/31.json", SirekapFile::Regions(contest, region("31"))),
            ("/wilayah/pemilu/ppwp/31/3101.json", SirekapFile::Regions(contest, region("3101"))),
            ("/pemilu/hhcd/pdpr/0.json", SirekapFile::Council(id("pdpr"), RegionCode::NATION)),
            ("/pemilu/hhcd/pdpr/3201.json", SirekapFile::Constituency(id("pdpr-3201"), RegionCode::NATION)),
            ("/pemilu/hhcd/pdprdp/32.json", SirekapFile::Council(id("pdprdp"), region("32"))),
            ("/pemilu/hhcd/pdprdk/32/3273.json", SirekapFile::Council(id("pdprdk"), region("3273"))),
            (
                "/pemilu/hhcd/pdprdk/32/3273/327301.json",
                SirekapFile::Constituency(id("pdprdk-327301"), region("3273")),
            ),
            ("/pemilu/caleg/dpd/32.json", SirekapFile::Candidates { code: id("dapil-32"), by_party: false }),
            ("/pemilu/hhcw/ppwp.json", SirekapFile::Results(contest, RegionCode::NATION)),
            ("/pemilu/hhcw/ppwp/31.json", SirekapFile::Results(contest, region("31"))),
            ("/pemilu/hhcw/ppwp/31/3101/310101/3101011001.json", village),
            (
                "/pemilu/hhcw/ppwp/31/3101/310101/3101011001/3101011001001.json",
                SirekapFile::Station(contest, station),
            ),
        ] {
            assert_eq!(SirekapFile::parse(path), Some(file), "{path}");
        }
        for path in [
            "/pemilu/hhcw/ppwp/3101.json",
            "/pemilu/hhcw/ppwp/32/3101.json",
            "/pemilu/hhcw/ppwp/31/3101/310101/3101011002/3101011001001.json",
            "/pemilu/hhcw/ppwp/31/3101011001001.json",
            "/pemilu/hhcw/ppwp/0.json",
            "/pemilu/hhcw/ppwp/.json",
            "/pemilu/hhcw/ppwp",
            "/wilayah/pemilu/ppwp.json",
            "/pemilu/.json",
            "/pemilu/hhcd/ppwp/0.json",
            "/pemilu/hhcd/pdprdk/32/327301.json",
            "/pemilu/caleg/partai/+3201.json",
            "/pemilu/caleg/lain/3201.json",
        ] {
            assert_eq!(SirekapFile::parse(path), None, "{path}");
        }
    }
}
