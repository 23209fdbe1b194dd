//! Wire type for the stored outcome of an idempotent request.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::sets;
use crate::error::ProblemCode;

/// Response of `/requests/{key}`: a request's stored outcome.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
pub struct RequestFound {
    /// The account that sent the request.
    pub username: String,
    /// Its key.
    pub key: String,
    /// `tallied`, `done`, `defined`, or `refused`.
    #[schema(value_type = sets::RequestOutcome)]
    pub outcome: String,
    /// Code of the refusal, if it was refused.
    #[schema(required, value_type = Option<ProblemCode>)]
    pub code: Option<String>,
    /// The form's contest, if the request changed a form.
    #[schema(required)]
    pub contest: Option<String>,
    /// The form's station, if the request changed a form.
    #[schema(required)]
    pub station: Option<String>,
    /// If the request changed a form: the position of that event in the form's history, starting at 1.
    #[schema(required)]
    pub event: Option<u32>,
    /// Log index of the form event that the request caused.
    #[schema(required)]
    pub index: Option<u64>,
}
