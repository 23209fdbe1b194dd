//! Wire types for lists of forms. A list has one entry per station of a region. Each entry gives the state and flags of
//! that station's form.
//!
//! Invariant: an entry refers to a form but carries none of its numbers. Clients fetch the form separately.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::sets;

/// Response of `/tallies/{contest}`.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
pub struct Forms {
    /// ID of the queried contest or election.
    pub contest: String,
    /// The queried region.
    pub region: String,
    /// Stations, sorted by code. More pages may follow even if this one is short or empty.
    pub forms: Vec<FormEntry>,
    /// Next-page cursor; null at the end.
    #[schema(required)]
    pub next: Option<String>,
}

/// A station and the form it has, if any.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
pub struct FormEntry {
    /// Code of the station.
    pub station: String,
    /// Name of the station.
    pub name: String,
    /// Name of its village.
    pub village: String,
    /// State of the form, `absent` if none.
    #[schema(value_type = sets::StationState)]
    pub state: String,
    /// Revision of the form, 0 if none.
    pub revision: u32,
    /// Broken rules, each once, in rule order.
    pub rules: Vec<String>,
    /// Whether a large correction waits for a second person's approval (R27).
    pub approval_pending: bool,
    /// The highest region level at which the form was certified, if any.
    #[schema(required, value_type = Option<sets::CertificationLevel>)]
    pub certified_level: Option<String>,
    /// When the form last changed, by the timestamp of the Raft log entry; null if there is no form.
    #[schema(required)]
    pub updated_at: Option<String>,
    /// Whether the caller wrote or already reviewed this revision, and so may not review it. Omitted if false.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub seen: bool,
    /// Whether the caller wrote this revision, and so may not approve it. Omitted if false.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub own: bool,
    /// Whom to call about a missing form. Only the station's admins and certifiers get it. Omitted if empty.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub officers: Vec<OfficerContact>,
}

/// An officer whose name or phone number is known.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct OfficerContact {
    /// The account's name.
    pub username: String,
    /// The name of its holder; empty if it is unknown.
    pub holder: String,
    /// The holder's phone number; empty if it is unknown.
    pub phone: String,
}
