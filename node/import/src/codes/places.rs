//! The names of the regions that printed cards belong to.

use std::collections::{BTreeMap, BTreeSet};

use api_contract::dto::regions::{RegionChild, RegionPage};
use api_loading::accounts::AccountRow;
use node_client::client::Client;
use node_setup::failure::Failure;
use tally::account::Scope;
use tally::region::RegionCode;

/// For each region: its name and that of the region above.
pub(super) type PlaceNames = BTreeMap<RegionCode, [String; 2]>;

/// Returns the scope's region. If the scope is a station, returns the station's village.
pub(super) const fn region_of(scope: Scope) -> RegionCode {
    match scope {
        Scope::Station(station) => station.village(),
        Scope::Region(region) => region,
    }
}

/// Fetches the region names for these accounts. Sends one request per parent region, which is about 7,300 requests for
/// the whole country.
pub(super) async fn place_names(client: &Client, rows: &[AccountRow]) -> Result<PlaceNames, Failure> {
    let parents: BTreeSet<RegionCode> = rows.iter().filter_map(|row| region_of(row.scope).parent()).collect();
    let mut names = PlaceNames::new();
    for parent in parents {
        let Some(page) = client.find::<RegionPage>(&format!("/api/v1/regions/{parent}")).await? else {
            continue;
        };
        let above = page.value.name;
        for child in page.value.children {
            if let RegionChild::Region(line) = child {
                names.extend(RegionCode::parse(&line.code).map(|code| (code, [line.name, above.clone()])));
            }
        }
    }
    Ok(names)
}
