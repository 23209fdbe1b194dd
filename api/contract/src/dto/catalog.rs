//! Wire types for small responses about contests: the ballots used in a place, contest lists that omit the options, and
//! a single contest with its options.

use serde::{Deserialize, Serialize};
use tally::contest;
use tally::election::{Catalog, Election, KINDS};
use tally::region::{Level, RegionCode};
use utoipa::ToSchema;

use super::amendments::ContestCoverage;
use super::contests::{Contest, DisqualifiedOption};
use super::sets;
use super::text::day;
use crate::labels::OptionLabel;

/// Limit on ballots listed for one place. A general election has five.
pub const BALLOTS_MAX: usize = 12;
const _: () = assert!(KINDS.len() <= BALLOTS_MAX);
/// The kind of the presidential contest.
const PRESIDENT: &str = "ppwp";

/// Response of `/ballots/{place}`.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
pub struct BallotChoices {
    /// At most 12 ballots, in the order in which polling stations count them.
    pub ballots: Vec<BallotChoice>,
}

/// One ballot of a place.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
pub struct BallotChoice {
    /// The ID to use with `/results` and `/contests`. Normally a contest ID. If the election has several contests in
    /// this place, it is the election's ID.
    pub id: String,
    /// Its name.
    pub name: String,
    /// A short name for a menu.
    pub label: String,
    /// The contest's election; null for a standalone contest.
    #[schema(required, value_type = Option<sets::ElectionId>)]
    pub election: Option<String>,
}

/// Response of `/catalog/{place}`.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
pub struct CatalogPage {
    /// Contests, sorted by identifier.
    pub contests: Vec<CatalogEntry>,
    /// Next-page cursor; null at the end.
    #[schema(required)]
    pub next: Option<String>,
}

/// A contest without its options.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
pub struct CatalogEntry {
    /// Identifier.
    pub id: String,
    /// Name.
    pub name: String,
    /// Kind of election.
    pub kind: String,
    /// Smallest region that covers the whole contest.
    pub region: String,
    /// The contest's election; null for a standalone contest.
    #[schema(required, value_type = Option<sets::ElectionId>)]
    pub election: Option<String>,
    /// Number of options.
    pub option_count: usize,
    /// Day of the poll, `YYYY-MM-DD`.
    #[schema(required)]
    pub poll_day: Option<String>,
}

/// Response of `/contests/{contest}`. If the ID is that of an election, the options are the election's parties.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
pub struct ContestPage {
    /// The contest, in the same format as in `/contests`.
    #[serde(flatten)]
    pub contest: Contest,
    /// The contest's election; null for a standalone contest.
    #[schema(required, value_type = Option<sets::ElectionId>)]
    pub election: Option<String>,
    /// Maximum number of photos per form at the cluster's feature level.
    pub photos_max: usize,
    /// Whether officers send short forms.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub short_form: bool,
    /// Whether the contest is retired. Omitted if false.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub retired: bool,
    /// The contest that replaced it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub successor: Option<String>,
    /// The part of the electorate that the register has; omitted if it has all.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub coverage: Option<ContestCoverage>,
    /// The stations in the contest's regions that take no part in it; omitted if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub left_out: Vec<String>,
    /// Disqualified options, if any. An election does not list them here; each of its constituencies lists its own.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub disqualified: Vec<DisqualifiedOption>,
    /// The short name and colour of each option, as the pages show them.
    #[serde(default)]
    pub labels: Vec<OptionLabel>,
    /// Whether short names or portraits were chosen. Omitted if false.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_profiles: bool,
}

impl CatalogEntry {
    pub fn of(catalog: &Catalog, contest: &contest::Contest) -> Self {
        Self {
            id: contest.id.to_string(),
            name: contest.name.clone(),
            kind: contest.kind.clone(),
            region: contest.region().to_string(),
            election: catalog.election_of(&contest.id).map(|election| election.kind().id.to_owned()),
            option_count: contest.options.len(),
            poll_day: contest.poll_day.map(day),
        }
    }
}

/// One ballot of a place, as web pages show it.
pub struct Ballot<'c> {
    /// The ballot's contest. If the place has several contests in one election, this is the election's summary contest.
    pub contest: &'c contest::Contest,
    pub election: Option<&'c Election>,
    /// The name on tabs and menus.
    pub label: &'c str,
}

/// The ballots of a region: presidential contests first, then elections that consist of many contests, then the rest.
pub fn ballots(catalog: &Catalog, region: RegionCode) -> Vec<Ballot<'_>> {
    let elections =
        KINDS.iter().filter_map(|kind| catalog.elections().find(|election| election.kind() == kind));
    let mut ballots: Vec<Ballot<'_>> = elections
        .filter(|election| !election.constituencies_in(region).is_empty())
        .map(|election| Ballot {
            contest: election.only_contest_in(region).map_or(election.summary(), AsRef::as_ref),
            election: Some(election),
            label: election.kind().name,
        })
        .collect();
    let mut singles: Vec<_> = catalog.singles().filter(|contest| contest.held_in(region)).collect();
    singles.sort_by_cached_key(|contest| default_rank(contest.region(), &contest.kind));
    singles.truncate(BALLOTS_MAX - ballots.len());
    // With two presidential rounds, the label "Presiden" would be ambiguous, so each round shows its full name.
    let one_round = singles.iter().filter(|contest| contest.kind == PRESIDENT).count() == 1;
    ballots.extend(singles.into_iter().map(|contest| {
        let label = if one_round && contest.kind == PRESIDENT { "Presiden" } else { &contest.name };
        Ballot { contest, election: None, label }
    }));
    ballots.sort_by_key(|ballot| ballot.contest.kind != PRESIDENT);
    ballots
}

impl BallotChoices {
    pub fn of(catalog: &Catalog, region: RegionCode) -> Self {
        let choice = |ballot: Ballot<'_>| BallotChoice {
            id: ballot.contest.id.to_string(),
            name: ballot.contest.name.clone(),
            label: ballot.label.to_owned(),
            election: ballot.election.map(|election| election.kind().id.to_owned()),
        };
        Self { ballots: ballots(catalog, region).into_iter().map(choice).collect() }
    }
}

/// The region at which an election's pages begin: the smallest that holds all its contests, and a whole council.
pub fn top_region(election: &Election) -> RegionCode {
    let parts = election.constituencies_in(RegionCode::NATION);
    let lowest = election.kind().council.unwrap_or(Level::Village);
    let holds_all = |region: &RegionCode| {
        region.level() <= lowest && parts.iter().all(|part| region.contains(part.contest.region()))
    };
    let top = parts.first().and_then(|first| first.contest.region().ancestry().find(holds_all));
    top.unwrap_or(RegionCode::NATION)
}

/// Sort key for choosing the default contest; the lowest key wins. Contests are ordered by region, widest first. If the
/// regions are equally wide, the presidential contest comes first. Callers break ties by contest ID.
pub fn default_rank(region: RegionCode, kind: &str) -> (Level, bool) {
    (region.level(), kind != PRESIDENT)
}
