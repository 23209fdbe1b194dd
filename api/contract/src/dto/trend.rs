//! Wire types for the progress of the count over time.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::results::{AsOf, ResultRegion};

/// Response of `/trend/{contest}/{region}`.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
pub struct Trend {
    /// The ID of the contest or election.
    pub contest: String,
    /// The region.
    pub region: ResultRegion,
    /// The version of the results that this trend covers. The last entry of `points` may be newer, but never older.
    pub as_of: AsOf,
    /// Stations where the contest is held.
    pub stations: u64,
    /// At most 64 points, oldest first. About the same number of forms lies between any two consecutive points.
    pub points: Vec<TrendPoint>,
}

/// The totals at one moment of the count.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
pub struct TrendPoint {
    /// The time of this point, as the leader stamped it in the Raft log.
    pub at: String,
    /// Number of stations whose forms were included in the totals at this moment.
    pub counted: u64,
    /// The votes included in the totals, by option.
    pub votes: BTreeMap<String, u64>,
}
