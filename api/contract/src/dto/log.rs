//! Wire type for a node's log filter and format.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::sets;

/// Body and response of `PUT /log`, and response of `GET /log`. Omitted fields keep their value.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct LogSettings {
    /// What to log, as in the setting `telemetry.filter`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub filter: Option<String>,
    /// `text` or `json`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<sets::LogFormat>)]
    pub format: Option<String>,
}
