//! Wire types for search results.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::regions::PathStep;
use super::sets;

/// Response of `/search`.
#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize, ToSchema)]
pub struct SearchPage {
    /// Best match first.
    pub results: Vec<SearchResult>,
    /// Parties and candidates; missing when none was found.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub options: Vec<OptionResult>,
    /// Constituencies; missing when none was found.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub constituencies: Vec<ConstituencyResult>,
    /// An Indonesian sentence, if the best matching villages lack the query's station number.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub notice: Option<String>,
}

/// A constituency of an election.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
pub struct ConstituencyResult {
    /// ID of its contest.
    pub contest: String,
    /// The contest's name.
    pub name: String,
    /// The region whose results include all its votes.
    pub region: String,
}

/// A party or a candidate.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
pub struct OptionResult {
    /// `party` or `candidate`.
    #[schema(value_type = sets::OptionKind)]
    pub kind: String,
    /// The key of this party or candidate in `votes`.
    pub id: String,
    /// Ballot number: `2`, or `2.1` for the first candidate of party 2.
    pub number: String,
    /// Name of the candidate or party.
    pub name: String,
    /// The short name that the organiser chose, if any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub short_name: Option<String>,
    /// A candidate's party.
    #[schema(required)]
    pub party: Option<String>,
    /// ID of the candidate's contest, or of the party's election.
    pub contest: String,
    /// The contest's name.
    pub contest_name: String,
    /// The region whose results include all votes for this option.
    pub region: String,
}

/// A region or a station.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
pub struct SearchResult {
    /// `region` or `station`.
    #[schema(value_type = sets::PlaceKind)]
    pub kind: String,
    /// Its code.
    pub code: String,
    /// Name of the region or station.
    pub name: String,
    /// Ancestors, from the nation down.
    pub path: Vec<PathStep>,
}

impl SearchResult {
    /// The `kind` of a region.
    pub const REGION: &str = sets::REGION;
    /// The `kind` of a station.
    pub const STATION: &str = sets::STATION;
}
