//! Moves a region, with its subregions and stations, to another code.
//!
//! Invariant: the plan is built from stored data and checked before the first station moves. Only the prefix of a
//! subregion's code changes.

use std::collections::BTreeSet;

use api_contract::dto::amendments::AmendmentEntry;
use api_contract::dto::catalog::CatalogPage;
use api_contract::dto::master::{Defined, RegionEntry, RegionsBody};
use api_contract::dto::regions::{RegionChild, RegionPage};
use api_loading::Change;
use indicatif::ProgressBar;
use node_setup::failure::Failure;
use node_setup::text;
use tally::region::{RegionCode, StationCode};
use tally::station::SPECIAL_NUMBER_MIN;

use super::Amender;

/// Whether the target of a move must be an existing region or a new one.
#[derive(Clone, Copy, Debug)]
pub enum Target<'a> {
    Existing,
    /// A new region with this name. With `None`, it takes the name of the region being moved.
    New(Option<&'a str>),
}

/// The move of one region and its stations to new codes.
#[derive(Debug)]
struct Step {
    from: RegionCode,
    to: RegionCode,
    name: String,
    /// Whether the destination region (`to`) is dissolved; `None` if that region does not exist.
    is_dissolved: Option<bool>,
    stations: Vec<(StationCode, StationCode)>,
}

/// All steps of a move, parents before children.
#[derive(Debug)]
pub struct Plan(Vec<Step>);

fn missing(code: RegionCode) -> Failure {
    Failure::failed(text!(
        "wilayah {code} tidak ada; periksa kodenya",
        "there is no region {code}; check the code"
    ))
}

async fn page(amender: &Amender<'_>, code: RegionCode) -> Result<Option<RegionPage>, Failure> {
    amender.client.find_current(&format!("regions/{code}")).await
}

impl Plan {
    /// Builds the plan from the cluster's data. The plan is empty if region `from` has already moved to `to`.
    pub async fn read(
        amender: &Amender<'_>,
        from: RegionCode,
        to: RegionCode,
        target: Target<'_>,
    ) -> Result<Self, Failure> {
        if from == to || from.level() != to.level() {
            return Err(Failure::usage(text!(
                "{to} harus wilayah lain yang setingkat dengan {from}",
                "{to} must be another region of the same level as {from}"
            )));
        }
        let (mut steps, mut waiting) = (Vec::new(), vec![(from, to, target)]);
        while let Some((from, to, target)) = waiting.pop() {
            let source = page(amender, from).await?.ok_or_else(|| missing(from))?;
            if let Some(successor) = source.closure.as_ref().and_then(|closure| closure.successor.as_ref()) {
                if *successor == to.to_string() {
                    continue;
                }
                return Err(Failure::failed(text!(
                    "wilayah {from} sudah dialihkan ke {successor}",
                    "region {from} has gone to {successor} already"
                )));
            }
            let existing = page(amender, to).await?;
            let name = target_name(&source, to, existing.as_ref(), target)?;
            for child in source.children.iter().rev() {
                let RegionChild::Region(line) = child else { continue };
                let below = line.code.replacen(&source.code, &to.to_string(), 1);
                let codes = RegionCode::parse(&line.code).zip(RegionCode::parse(&below));
                waiting.extend(codes.map(|(from, to)| (from, to, Target::New(None))));
            }
            let stations = new_codes(&source, to, existing.as_ref())?;
            let is_dissolved = existing.map(|page| page.closure.is_some());
            steps.push(Step { from, to, name, is_dissolved, stations });
        }
        Ok(Self(steps))
    }

    /// The new code of each region and station.
    pub fn changes(&self) -> Vec<Change> {
        let change = |from: String, new: String| Change {
            key: from.clone(),
            column: "code".to_owned(),
            stored: from,
            new,
        };
        let regions = self.0.iter().map(|step| change(step.from.to_string(), step.to.to_string()));
        let stations = self.0.iter().flat_map(|step| &step.stations);
        regions.chain(stations.map(|(from, to)| change(from.to_string(), to.to_string()))).collect()
    }

    /// The size of the move, as (number of regions, number of stations).
    pub fn size(&self) -> (usize, usize) {
        (self.0.len(), self.0.iter().map(|step| step.stations.len()).sum())
    }

    /// Makes the new regions, moves the stations, and dissolves the old regions.
    pub async fn apply(&self, amender: &Amender<'_>, progress: &ProgressBar) -> Result<(), Failure> {
        for Step { to, name, is_dissolved, .. } in &self.0 {
            if is_dissolved.is_none() {
                let regions = vec![RegionEntry { code: to.to_string(), name: name.clone() }];
                let body = RegionsBody { regions, stations: Vec::new() };
                amender.client.post::<_, Defined>("/api/v1/master/regions", &body, None).await?;
            } else if *is_dissolved == Some(true) {
                amender.send(vec![AmendmentEntry::RestoreRegion { region: to.to_string() }]).await?;
            }
        }
        for step in self.0.iter().filter(|step| !step.stations.is_empty()) {
            check_ballots(amender, step.from, step.to).await?;
        }
        for Step { from, to, stations, .. } in self.0.iter().rev() {
            let entry = |(station, to): &(StationCode, StationCode)| AmendmentEntry::MoveStation {
                station: station.to_string(),
                to: to.to_string(),
            };
            if !stations.is_empty() {
                amender.send(stations.iter().map(entry).collect()).await?;
            }
            let (region, successor) = (from.to_string(), to.to_string());
            amender.send(vec![AmendmentEntry::DissolveRegion { region, successor }]).await?;
            progress.inc(1);
        }
        Ok(())
    }
}

/// Returns the name of the destination region `to`. Even if `target` asks for a new region, `to` may already exist,
/// because an interrupted run may have created it. It must then have the expected name.
fn target_name(
    source: &RegionPage,
    to: RegionCode,
    existing: Option<&RegionPage>,
    target: Target<'_>,
) -> Result<String, Failure> {
    let Target::New(name) = target else {
        return existing.map(|page| page.name.clone()).ok_or_else(|| missing(to));
    };
    let name = name.unwrap_or(&source.name);
    if let Some(other) = existing.map(|page| &page.name).filter(|other| *other != name) {
        let from = &source.code;
        return Err(Failure::failed(text!(
            "{from} ({name}) akan berkode {to}, tetapi itu kode {other}. Beri {from} kode lain dengan `rakit regions move`, atau gabungkan dengan `rakit regions merge`",
            "{from} ({name}) would get the code {to}, which {other} has. Give {from} another code with `rakit regions move`, or merge the two with `rakit regions merge`"
        )));
    }
    Ok(name.to_owned())
}

/// Returns the old and new code of each station. If none of the station numbers is taken in the target region, the
/// stations keep their numbers. Otherwise they are numbered after the target's last station. A station that was earlier
/// moved out of the target gets its former code back.
fn new_codes(
    source: &RegionPage,
    to: RegionCode,
    existing: Option<&RegionPage>,
) -> Result<Vec<(StationCode, StationCode)>, Failure> {
    let codes = |page: &RegionPage| -> Vec<StationCode> {
        let lines = page
            .children
            .iter()
            .filter_map(|child| if let RegionChild::Station(line) = child { Some(&line.code) } else { None });
        lines.filter_map(|code| StationCode::parse(code)).collect()
    };
    let closed = existing.map(|page| page.closed_children.as_slice()).unwrap_or_default();
    let used = existing
        .map(codes)
        .unwrap_or_default()
        .into_iter()
        .chain(closed.iter().filter_map(|child| StationCode::parse(&child.code)));
    let mut taken: BTreeSet<u16> = used.map(StationCode::station_number).collect();
    let former = |station: StationCode| {
        let mut moved = closed.iter().filter(|child| child.closure.cause == "moved");
        StationCode::parse(&moved.find(|child| child.closure.successor == Some(station.to_string()))?.code)
    };
    let stations = codes(source);
    let keep = stations
        .iter()
        .all(|station| former(*station).is_some() || !taken.contains(&station.station_number()));
    let mut pairs = Vec::new();
    for station in stations {
        let own = station.station_number();
        let numbers = if own < SPECIAL_NUMBER_MIN || station.abroad() {
            0..SPECIAL_NUMBER_MIN
        } else {
            SPECIAL_NUMBER_MIN..1_000
        };
        let next = taken.range(numbers.clone()).next_back().unwrap_or(&numbers.start) + 1;
        let number = former(station).map(StationCode::station_number).or_else(|| keep.then_some(own));
        let number = number.or_else(|| numbers.contains(&next).then_some(next));
        taken.extend(number);
        let code = number.and_then(|number| StationCode::parse(&format!("{to}{number:03}")));
        pairs.push((station, code.ok_or_else(|| {
            Failure::failed(text!(
                "tidak ada nomor TPS setelah yang terakhir di {to}; pindahkan {station} dengan `rakit stations move`",
                "{to} has no station number after its last; move {station} with `rakit stations move`"
            ))
        })?));
    }
    Ok(pairs)
}

/// Refuses a move if the target region lacks a kind of contest that the source region has.
pub async fn check_ballots(amender: &Amender<'_>, from: RegionCode, to: RegionCode) -> Result<(), Failure> {
    let contests = async |code: RegionCode| {
        let page = amender.client.find_current::<CatalogPage>(&format!("catalog/{code}")).await?;
        page.map(|page| page.contests).ok_or_else(|| missing(code))
    };
    let (before, after) = (contests(from).await?, contests(to).await?);
    let lost = before.iter().find(|contest| after.iter().all(|other| other.kind != contest.kind));
    lost.map_or(Ok(()), |contest| {
        let id = &contest.id;
        Err(Failure::precondition(text!(
            "{id} tidak diadakan di {to}; tambahkan wilayah baru itu dengan `rakit import contests --corrections`, lalu ulangi perintah ini",
            "{id} is not held in {to}; add the new region with `rakit import contests --corrections`, then run this command again"
        )))
    })
}
