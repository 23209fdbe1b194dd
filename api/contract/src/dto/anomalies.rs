//! Wire types for flagged or held forms.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::flags::Flag;
use super::sets;

/// Response of `/anomalies/{contest}/{region}`.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
pub struct AnomaliesPage {
    /// Stations, sorted by code. More pages may follow even if this one is short or empty.
    pub items: Vec<Anomaly>,
    /// Next-page cursor; null at the end.
    #[schema(required)]
    pub next: Option<String>,
}

/// A station with a flagged or held form.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
pub struct Anomaly {
    /// Code of the station.
    pub station: String,
    /// State of the form.
    #[schema(value_type = sets::FormState)]
    pub state: String,
    /// Broken rules; empty for a manual hold.
    pub flags: Vec<Flag>,
    /// Name of the station.
    pub name: String,
    /// Name of its village.
    pub village: String,
}
