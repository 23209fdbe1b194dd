//! Lists the closed contests, so that readers find earlier results.

use api_reads::ports::{ReadError, StateView};
use tally::ids::ContestId;
use tally::region::RegionCode;
use tally::row::{Row, RowKey};

use super::datetime;
use super::navigation::region_address;

/// At most this many are listed: the latest, and of one day those with the widest region.
const LISTED_MAX: usize = 100;

pub(super) fn has_any(view: &dyn StateView) -> Result<bool, ReadError> {
    Ok(view.ledger()?.master_data.phases.closings > 0)
}

/// The address and the name of each closed contest that has forms. It reads all contests, so it suits only pages that change
/// with the master data.
pub(super) fn links(view: &dyn StateView) -> Result<Vec<(String, String)>, ReadError> {
    let mut found = Vec::new();
    if has_any(view)? {
        let [first, last] = [ContestId::FIRST, ContestId::LAST].map(RowKey::Contest);
        for (_, row) in view.range(&first, &last, usize::MAX)? {
            if let Row::Contest(contest) = row
                && contest.status.retired
                && view.aggregate(&contest.id, RegionCode::NATION)?.is_some()
            {
                found.push(contest);
            }
        }
    }
    found.sort_by_key(|contest| (std::cmp::Reverse(contest.poll_day), contest.region().level()));
    let links = found.iter().take(LISTED_MAX).map(|contest| {
        let day = contest.poll_day.map(|day| format!(", {}", datetime::day(day))).unwrap_or_default();
        (region_address(contest, contest.region()), format!("{}{day}", contest.name))
    });
    Ok(links.collect())
}
