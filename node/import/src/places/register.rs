//! Reads the regions of a cluster's register, and compares the names in a table with them.

use std::collections::{BTreeMap, BTreeSet};

use api_contract::dto::regions::{RegionChild, RegionPage};
use api_loading::register::station_code;
use futures_util::stream::{self, StreamExt as _};
use node_client::client::Client;
use node_client::table_file::{TableFile, print_faults};
use node_setup::failure::Failure;
use table::{Row, Shape};
use tally::region::{Level, RegionCode};

use super::{Answers, DoubtKind, Gazetteer, Place, columns};

const READS_AT_ONCE: usize = 16;

/// Reads the newest page of each region that exists.
pub(crate) async fn each_page(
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

/// Reads the villages in `regions` and all regions above them, with one request for each region that is no village.
pub async fn fetch(client: &Client, regions: &[RegionCode]) -> Result<Gazetteer, Failure> {
    let (mut gazetteer, mut codes) = (Gazetteer::default(), regions.to_vec());
    while !codes.is_empty() {
        each_page(client, std::mem::take(&mut codes), |page| codes.extend(read(&mut gazetteer, page)))
            .await?;
    }
    Ok(gazetteer)
}

/// Adds the regions of a page. Returns its children that are no villages.
fn read(gazetteer: &mut Gazetteer, page: &RegionPage) -> Vec<RegionCode> {
    let Some(own) = RegionCode::parse(&page.code) else { return Vec::new() };
    let path: Vec<&str> =
        page.path.iter().map(|step| step.name.as_str()).chain([page.name.as_str()]).collect();
    gazetteer.add_path(own, &path);
    let mut others = Vec::new();
    for child in &page.children {
        let RegionChild::Region(line) = child else { continue };
        let Some(code) = RegionCode::parse(&line.code).filter(|code| code.parent() == Some(own)) else {
            continue;
        };
        gazetteer.add(code, &line.name);
        if code.level() != Level::Village {
            others.push(code);
        }
    }
    others
}

/// The places of a table that has the codes of stations, and names beside them.
#[derive(Default)]
pub struct CodedPlaces {
    places: Vec<Place>,
    /// The first row of each place.
    rows: Vec<Row>,
}

impl CodedPlaces {
    /// Empty if the table has no column of names. Faulty rows are left to the import.
    pub fn read(file: &TableFile, shape: &Shape) -> Result<Self, Failure> {
        let table = file.table(shape)?;
        if table.headers().all(|header| columns::positions(header).is_empty()) {
            return Ok(Self::default());
        }
        let (mut coded, mut seen, mut by_sheet) = (Self::default(), BTreeSet::new(), BTreeMap::new());
        for row in table.keyed_by(|_| true).flatten().filter(|row| row.check().is_ok()) {
            let Ok(Ok(station)) = station_code(&row) else { continue };
            let positions =
                by_sheet.entry(row.position().sheet).or_insert_with(|| columns::positions(row.header()));
            let name = |(level, position): &(Level, usize)| {
                Some((*level, columns::name_at(&row, *position)?.to_owned()))
            };
            let place =
                Place { names: positions.iter().filter_map(name).collect(), code: Some(station.village()) };
            if !place.names.is_empty() && !station.abroad() && seen.insert(place.clone()) {
                coded.places.push(place);
                coded.rows.push(row);
            }
        }
        Ok(coded)
    }

    /// Stops the file if a name belongs to another code of the cluster's register, or a code to another name. If the file
    /// `adds` regions, its names need not be those of the stored ones.
    pub async fn check(
        &self,
        client: &Client,
        file: &TableFile,
        answers: &Answers,
        adds: bool,
    ) -> Result<(), Failure> {
        let districts: BTreeSet<RegionCode> =
            self.places.iter().filter_map(|place| place.code?.parent()).collect();
        let gazetteer = fetch(client, &Vec::from_iter(districts)).await?;
        self.compare(&gazetteer, file, answers, adds).map_err(|faults| print_faults([faults]))
    }

    pub(super) fn compare(
        &self,
        gazetteer: &Gazetteer,
        file: &TableFile,
        answers: &Answers,
        adds: bool,
    ) -> Result<(), Failure> {
        let mut resolution = super::resolve(gazetteer, RegionCode::NATION, &self.places, answers);
        resolution.doubts.retain(|doubt| match doubt.kind {
            DoubtKind::OtherCode(code) if adds => {
                doubt.candidates.iter().any(|other| other.parent() == code.parent())
            }
            // A form for a code that the register lacks is refused by itself.
            DoubtKind::OtherCode(code) => gazetteer.name(code).is_some(),
            DoubtKind::OtherName(_) | DoubtKind::Unknown | DoubtKind::Ambiguous => !adds,
        });
        if resolution.doubts.is_empty() {
            return Ok(());
        }
        Err(Failure::usage(resolution.report(gazetteer, |doubt| {
            let row = &self.rows[doubt.place];
            let column =
                columns::positions(row.header()).into_iter().find(|(level, _)| *level == doubt.level);
            file.failure(&row.fault_at(column.map_or(0, |(_, position)| position), doubt.cause(gazetteer)))
                .text
        })))
    }
}
