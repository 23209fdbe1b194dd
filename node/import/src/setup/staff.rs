//! The accounts of a regional election.

use std::collections::BTreeSet;

use api_loading::accounts::AccountRow;
use tally::account::{Role, Scope};
use tally::region::{RegionCode, StationCode};

/// The accounts of each district. It has two reviewers, because a disputed form needs a reader who has not seen it.
const DISTRICT: [(&str, Role); 3] =
    [("pengesah", Role::Certifier), ("pemeriksa1", Role::Reviewer), ("pemeriksa2", Role::Reviewer)];
/// The accounts of the whole area. Its certifier also approves what a district's certifier may not.
const AREA: [(&str, Role); 3] =
    [("admin", Role::Admin), ("pengesah", Role::Certifier), ("pengawas", Role::Auditor)];

/// One officer for each station, and the back office's roles for each district and for the area. A name ends in the
/// code of its scope.
pub fn accounts(area: RegionCode, stations: &[StationCode]) -> Vec<AccountRow> {
    let account = |(prefix, role): (&str, Role), scope: Scope| {
        AccountRow::new(&format!("{prefix}-{scope}"), role, scope)
    };
    let mut rows: Vec<AccountRow> = AREA.map(|post| account(post, Scope::Region(area))).into();
    let districts: BTreeSet<RegionCode> =
        stations.iter().filter_map(|station| station.village().parent()).collect();
    for district in districts {
        rows.extend(DISTRICT.map(|post| account(post, Scope::Region(district))));
    }
    rows.extend(stations.iter().map(|station| account(("kpps", Role::Officer), Scope::Station(*station))));
    rows
}
