//! Compares a vote's list of stations with the stored ones.

use std::collections::BTreeSet;

use api_contract::dto::regions::RegionChild;
use node_client::client::Client;
use node_setup::failure::Failure;
use tally::amendment::Withdrawal;
use tally::region::{RegionCode, StationCode};

use super::coverage::{pages, villages};

#[derive(Debug, Default)]
pub struct Difference {
    /// Stored stations that the list lacks.
    pub unlisted: Vec<StationCode>,
    /// Listed stations that are withdrawn, and can be restored.
    pub withdrawn: Vec<StationCode>,
    /// Listed stations that are not stored.
    pub new: Vec<StationCode>,
}

pub async fn compare(
    client: &Client,
    region: RegionCode,
    listed: &[StationCode],
) -> Result<Difference, Failure> {
    let mut new: BTreeSet<StationCode> = listed.iter().copied().collect();
    let mut codes: BTreeSet<RegionCode> = villages(client, region).await?.into_iter().collect();
    if !codes.is_empty() {
        codes.extend(listed.iter().map(|station| station.village()));
    }
    let mut difference = Difference::default();
    for page in pages(client, codes.into_iter().collect()).await? {
        for child in page.children {
            if let RegionChild::Station(line) = child
                && let Some(code) = StationCode::parse(&line.code).filter(|code| !new.remove(code))
            {
                difference.unlisted.push(code);
            }
        }
        for child in page.closed_children {
            if let Some(code) = StationCode::parse(&child.code).filter(|code| new.remove(code))
                && child.closure.cause != Withdrawal::MovedTo(code).name()
            {
                difference.withdrawn.push(code);
            }
        }
    }
    difference.new = new.into_iter().collect();
    Ok(difference)
}
