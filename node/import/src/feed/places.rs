//! Finds the station of a row: by its code, or by its village and its number there.
//!
//! Invariant: names give a village only if exactly one village of the contest has them.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::{BuildHasher as _, RandomState};

use api_contract::dto::regions::{RegionChild, RegionPage};
use api_loading::register::station_code;
use futures_util::stream::{self, StreamExt as _};
use node_client::client::Client;
use node_setup::failure::Failure;
use node_setup::text;
use table::{Cause, Fault, Row, cell, normalised};
use tally::region::{Level, RegionCode, StationCode};

use crate::mapping::JOINT;

const READS_AT_ONCE: usize = 16;
/// Maximum number of villages listed in one message.
const LISTED_MAX: usize = 5;
/// Words for a level, which people write before a name. `Kota` is missing, because it tells a city from the regency of
/// the same name.
const LEVEL_WORDS: [&str; 10] =
    ["provinsi", "prov", "kabupaten", "kab", "kecamatan", "kec", "desa", "ds", "kelurahan", "kel"];
/// Group numbers from here on are no station codes.
const UNKNOWN_GROUPS: u64 = 1 << 63;

/// Reads the newest page of each region that exists.
async fn each_page(
    client: &Client,
    codes: Vec<RegionCode>,
    mut visit: impl FnMut(&RegionPage),
) -> Result<(), Failure> {
    let status = client.status().await?;
    let index = status.index.unwrap_or_default();
    let fetch = |code: RegionCode| async move {
        client
            .find::<RegionPage>(&format!("/api/v1/regions/{code}?consistency=local&min_index={index}"))
            .await
    };
    let mut pages = stream::iter(codes).map(fetch).buffered(READS_AT_ONCE);
    while let Some(page) = pages.next().await {
        page?.iter().for_each(|page| visit(&page.value));
    }
    Ok(())
}

/// The stations that the cluster's register lacks. Makes one request for each village.
pub(super) async fn unregistered(
    client: &Client,
    mut stations: BTreeSet<StationCode>,
) -> Result<BTreeSet<StationCode>, Failure> {
    let mut villages: Vec<RegionCode> = stations.iter().map(|station| station.village()).collect();
    villages.dedup();
    let remove = |page: &RegionPage| {
        let open = page.children.iter().filter_map(|child| match child {
            RegionChild::Station(line) => Some(&line.code),
            RegionChild::Region(_) => None,
        });
        let codes = open.chain(page.closed_children.iter().map(|child| &child.code));
        for station in codes.filter_map(|code| StationCode::parse(code)) {
            stations.remove(&station);
        }
    };
    each_page(client, villages, remove).await?;
    Ok(stations)
}

/// The villages of a contest in the cluster's register.
#[derive(Debug, Default)]
pub struct Villages(Vec<(RegionCode, Vec<String>)>);

impl Villages {
    /// Reads the villages in `regions`, with one request for each region above them.
    pub async fn fetch(client: &Client, regions: &[RegionCode]) -> Result<Self, Failure> {
        let (mut villages, mut codes) = (Self::default(), regions.to_vec());
        for _ in Level::ALL {
            each_page(client, std::mem::take(&mut codes), |page| codes.extend(villages.read(page))).await?;
        }
        Ok(villages)
    }

    /// Adds a village. `names` go from the highest region down to the village.
    pub fn add(&mut self, code: RegionCode, names: Vec<String>) {
        self.0.push((code, names));
    }

    /// Adds the villages of a page. Returns its other regions.
    fn read(&mut self, page: &RegionPage) -> Vec<RegionCode> {
        let path: Vec<String> =
            page.path.iter().map(|step| &step.name).chain([&page.name]).cloned().collect();
        if let Some(code) = RegionCode::parse(&page.code).filter(|code| code.level() == Level::Village) {
            self.add(code, path);
            return Vec::new();
        }
        let mut others = Vec::new();
        for child in &page.children {
            let RegionChild::Region(line) = child else { continue };
            match RegionCode::parse(&line.code) {
                Some(code) if code.level() == Level::Village => {
                    self.add(code, path.iter().chain([&line.name]).cloned().collect());
                }
                code => others.extend(code),
            }
        }
        others
    }
}

/// The columns that identify a station. Column 0 holds its code or, beside a village, its number.
#[derive(Debug, Default)]
pub(super) struct Places {
    village: Vec<usize>,
    /// The codes under `[villages]`, by normalised key.
    listed: BTreeMap<String, String>,
    /// The register's villages by their [`loose`] names, each with its normalised names.
    registered: BTreeMap<String, Vec<(String, RegionCode)>>,
    hasher: RandomState,
}

/// Names without letter case, spacing, punctuation and a leading word for the level.
fn loose<'n>(names: impl Iterator<Item = &'n str>) -> String {
    let loose = |name: &str| {
        let name = normalised(name);
        let bare = name.split_once('_').filter(|(word, _)| LEVEL_WORDS.contains(word));
        bare.map_or(name.as_str(), |(_, rest)| rest).replace('_', "")
    };
    names.map(loose).collect::<Vec<_>>().join(JOINT)
}

impl Places {
    pub(super) fn new(village: Vec<usize>, listed: &BTreeMap<String, String>) -> Self {
        let listed = listed.iter().map(|(key, code)| (normalised(key), code.replace('.', ""))).collect();
        Self { village, listed, ..Self::default() }
    }

    pub(super) fn learn(&mut self, villages: Villages) {
        for (code, names) in villages.0 {
            let names = &names[names.len().saturating_sub(self.village.len())..];
            let similar = self.registered.entry(loose(names.iter().map(String::as_str))).or_default();
            similar.push((normalised(&names.join(JOINT)), code));
        }
    }

    fn cells<'r>(&self, row: &'r Row) -> impl Iterator<Item = &'r str> {
        self.village.iter().map(move |column| row.cell(*column))
    }

    fn key(&self, row: &Row) -> String {
        self.cells(row).collect::<Vec<_>>().join(JOINT)
    }

    pub(super) const fn has_villages(&self) -> bool {
        !self.village.is_empty()
    }

    /// Whether the row gives its village by names that the mapping does not list.
    pub(super) fn needs_register(&self, row: &Row) -> bool {
        self.cells(row).any(|name| name.contains(char::is_alphabetic))
            && !self.listed.contains_key(&normalised(&self.key(row)))
    }

    /// The station of a row. The outer `Err` means that a code has lost digits, as when a spreadsheet rounds it. The
    /// inner `Err` means that the row names no station.
    pub(super) fn station(&self, row: &Row) -> Result<Result<StationCode, Fault>, Fault> {
        let Some(last) = self.village.last() else { return station_code(row) };
        let key = self.key(row);
        let village = if let Some(code) = self.listed.get(&normalised(&key)) {
            code.clone()
        } else {
            let code =
                cell::code(&self.cells(row).collect::<String>()).map_err(|cause| row.fault(*last, cause))?;
            if code.contains(char::is_alphabetic) {
                match self.by_names(row, &key) {
                    Ok(code) => code.to_string(),
                    Err(cause) => return Ok(Err(row.fault(*last, cause))),
                }
            } else {
                code
            }
        };
        let code = number(row)?.and_then(|number| StationCode::parse(&format!("{village}{number:0>3}")));
        Ok(code.filter(|_| village.len() == 10).ok_or_else(|| row.fault(0, text!(both:
            "di desa {key:?} bukan TPS; tulis kode desa itu di [villages], dan nomor sampai 999",
            "of village {key:?} is no station; give that village's code under [villages], and a number up to 999"
        ))))
    }

    fn by_names(&self, row: &Row, key: &str) -> Result<RegionCode, Cause> {
        let similar = self.registered.get(&loose(self.cells(row))).map_or(&[][..], Vec::as_slice);
        let spelling = normalised(key);
        let equal: Vec<_> = similar.iter().filter(|(names, _)| *names == spelling).collect();
        match (similar, equal.as_slice()) {
            ([(_, code)], _) | (_, [(_, code)]) => Ok(*code),
            ([], _) => Err(text!(both:
                "bukan desa terdaftar di kontes ini; perbaiki namanya, atau tulis kode {key:?} di [villages]",
                "is no registered village of this contest; correct the names, or give the code of {key:?} under [villages]"
            )),
            _ => {
                let codes = similar.iter().take(LISTED_MAX).map(|(_, code)| code.to_string());
                let codes = codes.collect::<Vec<_>>().join(", ");
                Err(text!(both:
                    "adalah nama beberapa desa ({codes}); tambahkan kolom wilayah di atasnya ke village, atau tulis kode {key:?} di [villages]",
                    "is the name of several villages ({codes}); add the column of the level above to village, or give the code of {key:?} under [villages]"
                ))
            }
        }
    }

    /// Whether the first cell of a row's village is the start of a known village's names.
    pub(super) fn begins_village(&self, row: &Row) -> bool {
        fn begins<T>(names: &BTreeMap<String, T>, start: &str) -> bool {
            let next = names.range(start.to_owned()..).next();
            !start.is_empty() && next.is_some_and(|(name, _)| name.starts_with(start))
        }
        let first = self.cells(row).next().unwrap_or_default();
        begins(&self.listed, &normalised(first)) || begins(&self.registered, &loose(self.cells(row).take(1)))
    }

    /// Whether a row that names no station is near enough to one, as after a typing error.
    pub(super) fn resembles_station(&self, row: &Row) -> bool {
        if self.village.is_empty() {
            let code = row.code(0).unwrap_or_default();
            return (12..=14).contains(&code.len()) && code.bytes().filter(u8::is_ascii_digit).count() > 10;
        }
        // Very short cells may be the numbers of columns.
        number(row).is_ok_and(|number| number.is_some())
            && self.cells(row).all(|name| !name.is_empty() && !cell::begins_like_sum(name))
            && self.cells(row).any(|name| name.chars().filter(|letter| letter.is_alphanumeric()).count() > 2)
    }

    /// A number that is equal for all rows of one station: its code, if it has one. Other rows share a number only if a
    /// form has several rows.
    pub(super) fn group(&self, row: &Row, has_several_rows: bool) -> Result<u64, Fault> {
        let station = match self.station(row) {
            // The cells of a malformed row may be shifted, so its own fault is the one to report.
            Err(_) if row.check().is_err() => None,
            station => station?.ok(),
        };
        let line = (!has_several_rows).then(|| row.line());
        let unknown = || UNKNOWN_GROUPS | self.hasher.hash_one((self.key(row), row.cell(0), line));
        Ok(station.map_or_else(unknown, StationCode::number))
    }
}

/// The number of a station within its village, from a cell such as `7` or `TPS 007`.
fn number(row: &Row) -> Result<Option<u16>, Fault> {
    let text = row.code(0)?;
    let digits = text.trim_start_matches(|letter: char| !letter.is_ascii_digit());
    Ok(digits.parse().ok().filter(|number| *number > 0 && !cell::begins_like_sum(&text)))
}
