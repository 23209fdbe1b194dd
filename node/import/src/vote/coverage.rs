//! Works out which part of an electorate the stored register covers.

use api_contract::dto::amendments::ContestCoverage;
use api_contract::dto::regions::{RegionChild, RegionPage};
use clap::ValueEnum;
use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use node_client::client::Client;
use node_setup::failure::Failure;
use tally::region::{Level, RegionCode};

use crate::shipped;

const READS_AT_ONCE: usize = 16;

/// What the operator knows of the list, beyond its villages.
#[derive(Clone, Copy, Debug, Eq, PartialEq, ValueEnum)]
pub enum Claim {
    /// The villages without a station have none.
    Whole,
    /// The list lacks stations, although it may have every village.
    Part,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Extent {
    /// The region in which the contest is held, and at which its pages begin.
    pub region: RegionCode,
    /// `None` if the whole electorate is covered.
    pub coverage: Option<ContestCoverage>,
}

/// The pages of regions, in their order. Unknown regions have none.
pub(super) async fn pages(client: &Client, codes: Vec<RegionCode>) -> Result<Vec<RegionPage>, Failure> {
    let read = |code| async move { client.find_current::<RegionPage>(&format!("regions/{code}")).await };
    let pages: Vec<_> = stream::iter(codes).map(read).buffered(READS_AT_ONCE).try_collect().await?;
    Ok(pages.into_iter().flatten().collect())
}

/// The villages of a region that have a station.
pub(super) async fn villages(client: &Client, region: RegionCode) -> Result<Vec<RegionCode>, Failure> {
    let mut codes = vec![region];
    while codes.first().is_some_and(|code| code.level() < Level::Village) {
        let children = pages(client, codes).await?.into_iter().flat_map(|page| page.children);
        let with_stations = |child| match child {
            RegionChild::Region(line) if line.stations > 0 => RegionCode::parse(&line.code),
            RegionChild::Region(_) | RegionChild::Station(_) => None,
        };
        codes = children.filter_map(with_stations).collect();
    }
    Ok(codes)
}

/// Compares the stored stations of an electorate with the shipped list of its villages. `claim` is about `listed`, the
/// region of the operator's list.
pub async fn extent(
    client: &Client,
    electorate: RegionCode,
    listed: RegionCode,
    claim: Option<Claim>,
) -> Result<Extent, Failure> {
    let covered = villages(client, electorate).await?;
    let is_inside = |code: RegionCode| code.level() == Level::Village && electorate.contains(code);
    let all = shipped::regions()?.iter().filter(|region| is_inside(region.code)).count();
    let is_whole = match claim {
        Some(Claim::Part) => false,
        Some(Claim::Whole) if listed == electorate => true,
        Some(Claim::Whole) | None => covered.len() >= all,
    };
    if is_whole {
        return Ok(Extent { region: electorate, coverage: None });
    }
    let holds_all = |region: &RegionCode| covered.iter().all(|village| region.contains(*village));
    let region = covered.first().and_then(|first| first.ancestry().skip(1).find(holds_all));
    let [villages, villages_all] =
        [covered.len(), all.max(covered.len())].map(|count| u32::try_from(count).unwrap_or(u32::MAX));
    Ok(Extent {
        region: region.unwrap_or(electorate),
        coverage: Some(ContestCoverage { villages, villages_all }),
    })
}
