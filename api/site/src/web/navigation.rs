//! Page navigation: breadcrumbs and the contest selector.
//!
//! Invariant: every link leads to a page that exists in the same view.

use std::cmp::Reverse;

use api_contract::dto::catalog::{BALLOTS_MAX, ballots, default_rank, top_region};
use api_reads::closed::{self, ContestView};
use api_reads::elections;
use api_reads::ports::{ReadError, StateView};
use tally::contest::Contest;
use tally::ids::ContestId;
use tally::region::RegionCode;

use super::labels;
use crate::trend;

#[derive(Clone, Debug, Eq, PartialEq)]
pub(super) struct Step {
    pub(super) level: &'static str,
    pub(super) name: String,
    pub(super) address: String,
}

/// The regions from the nation down to `region`, itself included.
pub(super) fn steps(
    view: &dyn StateView,
    contest: &Contest,
    region: RegionCode,
) -> Result<Vec<Step>, ReadError> {
    let view = &*ContestView::of(view, contest);
    let mut steps = Vec::new();
    for code in region.ancestry() {
        steps.push(Step {
            level: labels::level(code.level()),
            name: view.region(code)?.map_or_else(|| code.to_string(), |region| region.name),
            address: region_address(elections::covering(view, contest, code), code),
        });
    }
    steps.reverse();
    Ok(steps)
}

/// The smallest region that holds all of a contest, or all contests of an election's summary.
pub(super) fn top(view: &dyn StateView, contest: &Contest) -> RegionCode {
    view.catalog().election(&contest.id).map_or_else(|| contest.region(), top_region)
}

/// The breadcrumbs down to `region`. They begin at the top of the contest's election.
pub(super) fn trail(
    view: &dyn StateView,
    contest: &Contest,
    region: RegionCode,
) -> Result<Vec<Step>, ReadError> {
    let top = top(view, elections::covering(view, contest, RegionCode::NATION));
    let mut steps = steps(view, contest, region)?;
    steps.drain(..top.ancestry().skip(1).count().min(steps.len()));
    Ok(steps)
}

pub(super) fn region_address(contest: &Contest, region: RegionCode) -> String {
    format!("/{}/{region}", contest.id)
}

pub(super) fn trend_address(view: &dyn StateView, contest: &Contest, region: RegionCode) -> Option<String> {
    let subject = trend::subject(view, contest);
    trend::has_series(subject, region).then(|| format!("/tren/{}/{region}", subject.id))
}

/// The contest that a region's pages show if the URL specifies no contest.
pub(super) fn default_contest(view: &dyn StateView, region: RegionCode) -> Option<&Contest> {
    let contests = view.catalog().contests_in(region).into_iter().map(AsRef::as_ref);
    contests.min_by_key(|contest: &&Contest| default_rank(contest.region(), &contest.kind))
}

/// Like [`default_contest`], but a region without an open contest shows its latest closed one that has forms.
pub(super) fn latest_contest(
    view: &dyn StateView,
    region: RegionCode,
) -> Result<Option<&Contest>, ReadError> {
    if let Some(open) = default_contest(view, region) {
        return Ok(Some(open));
    }
    let closed = closed::with_forms(view, region)?.into_iter().map(AsRef::as_ref);
    Ok(closed.min_by_key(|contest: &&Contest| {
        (Reverse(contest.poll_day), default_rank(contest.region(), &contest.kind), Reverse(contest.index))
    }))
}

/// One entry of the contest selector.
#[derive(Clone, Debug, Eq, PartialEq)]
pub(super) struct Choice {
    pub(super) name: String,
    pub(super) address: String,
    pub(super) current: bool,
    pub(super) contest: ContestId,
    /// On a station's page: the state of the station's form in this contest.
    pub(super) state: Option<&'static str>,
}

/// Builds the contest selector, with one entry for each ballot in the region. `address` gives each entry's URL. Empty
/// if there would be only one entry, and for a closed contest, whose page must not follow the open ones.
pub(super) fn choices(
    view: &dyn StateView,
    current: &Contest,
    region: RegionCode,
    address: impl Fn(&Contest) -> String,
) -> Vec<Choice> {
    if current.status.retired {
        return Vec::new();
    }
    let covering = elections::covering(view, current, region).id;
    let choice = |contest: &Contest, name: &str| Choice {
        name: name.to_owned(),
        address: address(contest),
        current: contest.id == covering,
        contest: contest.id,
        state: None,
    };
    let mut choices: Vec<Choice> =
        ballots(view.catalog(), region).iter().map(|ballot| choice(ballot.contest, ballot.label)).collect();
    if !choices.iter().any(|choice| choice.current) {
        choices.truncate(BALLOTS_MAX - 1);
        choices.push(choice(current, &current.name));
    }
    if choices.len() > 1 { choices } else { Vec::new() }
}
