//! Compares the newest point of each series with the stored sums.
//!
//! Invariant: an election is compared with the rows of its constituencies, not with its party totals in memory. So a
//! fault in one kind of derived data neither hides nor simulates a fault in the other.

use std::collections::BTreeMap;

use api_reads::ports::{ReadError, StateView};
use tally::aggregate::Aggregate;
use tally::ids::ContestId;
use tally::region::{Level, RegionCode};

use super::series::Point;
use super::subjects::{SERIES_MAX, contests, has_series, subject};

/// The contest or election of a series, and its region.
pub(super) type Place = (ContestId, RegionCode);

/// The first series that is wrong or missing. `ends` are the newest points of all series, at the index of `view`.
pub(super) fn difference(
    view: &dyn StateView,
    mut ends: BTreeMap<Place, Point>,
) -> Result<Option<Place>, ReadError> {
    if ends.len() < SERIES_MAX {
        for place in expected_places(view)? {
            ends.entry(place).or_default();
        }
    }
    let nonzero = |votes: Vec<u64>| votes.into_iter().enumerate().filter(|(_, votes)| *votes > 0);
    for (place, end) in ends {
        let stored = stored(view, place)?;
        if stored.stations != end.stations || !nonzero(stored.votes).eq(nonzero(end.votes)) {
            return Ok(Some(place));
        }
    }
    Ok(None)
}

/// The places that have a series as soon as a form is counted there.
fn expected_places(view: &dyn StateView) -> Result<Vec<Place>, ReadError> {
    let mut regions = Vec::new();
    for province in view.regions_below(RegionCode::NATION)? {
        regions.extend(view.regions_below(province.code)?.iter().map(|regency| regency.code));
        regions.push(province.code);
    }
    let subjects: BTreeMap<_, _> =
        contests(view).map(|contest| subject(view, contest)).map(|subject| (subject.id, subject)).collect();
    let mut places = Vec::new();
    for (id, subject) in subjects {
        let whole = subject.region();
        let inside = regions
            .iter()
            .copied()
            .filter(|region| whole.level() < Level::Regency && whole.contains(*region));
        let kept = inside.chain([whole]).filter(|region| has_series(subject, *region));
        places.extend(kept.map(|region| (id, region)));
    }
    Ok(places)
}

/// The counted stations and the votes that count, from the stored sums.
fn stored(view: &dyn StateView, (subject, region): Place) -> Result<Point, ReadError> {
    let counted = |sums: &Aggregate| sums.reported.saturating_sub(sums.held);
    let mut point = Point::default();
    if let Some(election) = view.catalog().election(&subject) {
        point.votes.resize(election.summary().options.len(), 0);
        for part in election.constituencies_in(region) {
            let Some(sums) = view.aggregate(&part.contest.id, region)? else { continue };
            point.stations += counted(&sums);
            let votes = part.by_party(part.contest.counted_votes(sums.totals.votes));
            point.votes.iter_mut().zip(votes).for_each(|(sum, votes)| *sum += votes);
        }
    } else if let Some((contest, sums)) = view.contest(&subject)?.zip(view.aggregate(&subject, region)?) {
        point.stations = counted(&sums);
        point.votes = contest.counted_votes(sums.totals.votes);
    }
    Ok(point)
}
