//! Wire types for the progress of the count over time.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::results::{AsOf, ResultRegion};

/// Response of `/trend/{contest}/{region}`.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
pub struct Trend {
    /// The contest, or the election.
    pub contest: String,
    /// The region.
    pub region: ResultRegion,
    /// A version of the results. The last entry of `points` is at least as new as this version.
    pub as_of: AsOf,
    /// Stations where the contest is held.
    pub stations: u64,
    /// At most 64 points, oldest first. Consecutive points are about the same number of forms apart.
    pub points: Vec<TrendPoint>,
}

/// The sums at one moment.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
pub struct TrendPoint {
    /// Log time.
    pub at: String,
    /// Stations whose forms were in the sums.
    pub counted: u64,
    /// The votes that count, by option.
    pub votes: BTreeMap<String, u64>,
}
