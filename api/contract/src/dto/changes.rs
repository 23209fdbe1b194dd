//! The response types of the change feed.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::form::Form;
use super::sets;

/// Response of `/changes`.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
pub struct Changes {
    /// The cluster's epoch.
    pub epoch: u64,
    /// Events in log order. Events with the same log index are always on one page.
    pub changes: Vec<Change>,
    /// Last log index scanned. Pass it as `after` in the next request.
    pub next_after: u64,
    /// A notice that the numbers are synthetic. Present only in a demo.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub demo: Option<String>,
}

/// One event of the change feed.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
pub struct Change {
    /// The log index of the write that caused this event.
    pub index: u64,
    /// Time of the event, as the leader stamped it in the Raft log.
    pub at: String,
    /// The contest.
    pub contest: String,
    /// The station.
    pub station: String,
    /// Resulting revision.
    pub revision: u32,
    /// Kind of event.
    #[schema(value_type = sets::EventKind)]
    pub kind: String,
    /// The form at this event's revision.
    pub form: Form,
    /// The form's digest, hexadecimal.
    pub digest: String,
    /// Whether the form is held (not counted) after this event. Omitted if false.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub held: bool,
}
