//! Decides which contests and regions have a time series.

use std::sync::Arc;

use api_reads::elections;
use api_reads::ports::{ReadError, StateView};
use tally::contest::Contest;
use tally::election::Election;
use tally::ids::ContestId;
use tally::region::{Level, RegionCode};

/// A contest with more options than this gets no time series.
const OPTIONS_MAX: usize = 64;
/// Maximum number of series. A general election needs about 3,000.
pub(super) const SERIES_MAX: usize = 8_192;

/// All contests whose forms go into a series: the constituencies of elections, and the stand-alone contests.
pub(super) fn contests(view: &dyn StateView) -> impl Iterator<Item = &Arc<Contest>> {
    let parts =
        view.catalog().elections().flat_map(|election| election.constituencies_in(RegionCode::NATION));
    parts.map(|part| &part.contest).chain(view.catalog().singles())
}

pub(super) fn party_election<'v>(view: &'v dyn StateView, contest: &ContestId) -> Option<&'v Election> {
    view.catalog().election_of(contest).filter(|election| !election.summary().options.is_empty())
}

/// Returns the contest under which the time series for `contest` are kept (its subject). If `contest` belongs to an
/// election that sums votes by party, the subject is that election. Otherwise it is `contest` itself.
pub(crate) fn subject<'v>(view: &'v dyn StateView, contest: &'v Contest) -> &'v Contest {
    party_election(view, &contest.id).map_or(contest, Election::summary)
}

/// Whether the contest `subject` has a time series for `region`. Series exist for the contest's whole area and for its
/// subregions down to regencies.
pub(crate) fn has_series(subject: &Contest, region: RegionCode) -> bool {
    let whole = subject.region();
    (1..=OPTIONS_MAX).contains(&subject.options.len())
        && (region == whole || (whole.contains(region) && region.level() <= Level::Regency))
}

/// The contest with this ID, if a series is kept for it in the region.
pub fn find(
    view: &dyn StateView,
    (id, region): (ContestId, RegionCode),
) -> Result<Option<Arc<Contest>>, ReadError> {
    let contest = elections::find(view, &id)?;
    Ok(contest.filter(|contest| subject(view, contest).id == id && has_series(contest, region)))
}
