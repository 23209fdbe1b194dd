//! Wire types of the facts from which the readiness for an election is judged.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::cluster::Cluster;

/// Response of `GET /readiness`.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
pub struct Readiness {
    /// The status of the node that answers.
    pub cluster: Cluster,
    /// The URL that all nodes share for officers.
    #[schema(required)]
    pub common_url: Option<String>,
    /// Why a trial scan on this node gave no verdict. Null if it gave one, or if none was tried.
    #[schema(required)]
    pub scan_failure: Option<String>,
    /// Whether a trial scan on this node gave a verdict.
    pub scanned: bool,
    /// Number of contests.
    pub contests: u64,
    /// Whether the cluster has no form and has had no rehearsal.
    pub untried: bool,
    /// The poll day, `YYYY-MM-DD`, on which the running rehearsal ends by itself; omitted if there is none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rehearsal_until: Option<String>,
    /// Null while the node is counting.
    #[schema(required)]
    pub coverage: Option<Coverage>,
}

/// Response of `GET /readiness/nodes`.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
pub struct NodesReadiness {
    /// The node that answers, then each other member that has answered it. Only the first has `coverage`.
    pub nodes: Vec<Readiness>,
}

/// How far active accounts cover the stations that have a contest.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct Coverage {
    /// Age of these counts in seconds.
    pub age_s: u64,
    /// Stations that have a contest.
    pub stations: u64,
    /// Stations in no officer's scope.
    pub without_account: Shortfall,
    /// Active officers.
    pub officers: u64,
    /// Officers without a session who can still sign in.
    pub not_signed_in: Shortfall,
    /// Accounts of other roles that have not chosen a password, and still can.
    pub without_password: Shortfall,
    /// Accounts of any role without a session, a password or an unused code that is still valid.
    pub locked_out: Shortfall,
}

/// A number of stations or accounts.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct Shortfall {
    /// How many.
    pub count: u64,
    /// Codes or names of the first three.
    pub examples: Vec<String>,
}

impl Shortfall {
    const EXAMPLES_MAX: usize = 3;

    pub fn add(&mut self, name: &impl ToString) {
        self.count += 1;
        if self.examples.len() < Self::EXAMPLES_MAX {
            self.examples.push(name.to_string());
        }
    }
}
