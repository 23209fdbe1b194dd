//! Lists the closed contests, so that readers find earlier results.

use std::cmp::Reverse;

use api_reads::closed;
use api_reads::ports::{ReadError, StateView};
use tally::contest::Contest;
use tally::region::RegionCode;

use super::datetime;
use super::navigation::region_address;

/// At most this many are listed: the latest, and of one day those with the widest region.
const LISTED_MAX: usize = 100;

pub(super) fn has_any(view: &dyn StateView) -> bool {
    view.catalog().closed_in(RegionCode::NATION).next().is_some()
}

/// The address and the name of each closed contest that has forms.
pub(super) fn links(view: &dyn StateView) -> Result<Vec<(String, String)>, ReadError> {
    let mut found = closed::with_forms(view, RegionCode::NATION)?;
    found.sort_by_key(|contest| (Reverse(contest.poll_day), contest.region().level()));
    let link = |contest: &Contest| {
        let day = contest.poll_day.map(|day| format!(", {}", datetime::day(day))).unwrap_or_default();
        (region_address(contest, contest.region()), format!("{}{day}", contest.name))
    };
    Ok(found.iter().take(LISTED_MAX).map(|contest| link(contest)).collect())
}
