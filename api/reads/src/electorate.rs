//! Finds the region whose voters decide a contest: the nation, a province or a regency.
//!
//! A contest may be defined for only a part of that region, for example by observers who count one city. Its votes
//! then decide nothing.

use tally::contest::Contest;
use tally::region::{Level, RegionCode};

use crate::elections;
use crate::ports::{ReadError, StateView};

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) struct Electorate {
    pub(crate) region: RegionCode,
    /// Whether the contest is held in the whole region.
    pub(crate) is_covered: bool,
}

/// The region of `level` in which the contest is held. `None` if its stations lie in several such regions.
pub(crate) fn read(
    view: &dyn StateView,
    contest: &Contest,
    level: Level,
) -> Result<Option<Electorate>, ReadError> {
    let smallest = contest.region();
    let mut region = smallest.ancestry().find(|above| above.level() == level).unwrap_or(smallest);
    // A contest may name the nation although the register has the stations of only one province or regency.
    while region.level() < level {
        let mut children = view.regions_below(region)?;
        children.retain(|child| child.stations > 0 && contest.held_in(child.code));
        let [only] = &children[..] else { return Ok(None) };
        region = only.code;
    }
    let is_covered = if contest.regions.iter().any(|listed| listed.contains(region)) {
        true
    } else if smallest == region
        && let Some(row) = view.region(region)?
    {
        elections::coverage(view, contest, &row)?.stations == row.stations
    } else {
        false
    };
    Ok(Some(Electorate { region, is_covered }))
}
