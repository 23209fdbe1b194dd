//! The body of a dry run: write requests that a node decides without storing them.

use serde::{Deserialize, Serialize};
use serde_json::Value;
use utoipa::ToSchema;

use super::description::body;

/// Maximum number of requests in one dry run. An import needs three: new stations, their forms, and a release.
const REQUESTS_MAX: usize = 8;

body! {
    /// Body of `POST /dry-runs`.
    #[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize, ToSchema)]
    #[serde(deny_unknown_fields)]
    pub struct DryRunBody {
        /// At most 8 requests. Each sees the effects of the earlier ones.
        pub requests: Vec<DryRunRequest> =>
            nullable().list_of(0..=REQUESTS_MAX, DryRunRequest::read, texts::too_long()),
    }

    fn build(body) -> Option<Vec<EncodedRequest>> {
        Some(requests)
    }
}

body! {
    /// One POST of a dry run.
    #[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
    #[serde(deny_unknown_fields)]
    pub struct DryRunRequest {
        /// Its path, such as `/api/v1/batches`.
        pub path: String => text(),
        /// The revision of its `If-Match` header, if it has one.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub if_revision: Option<u32> => optional().count(u32::MAX),
        /// Its body.
        #[schema(value_type = Object)]
        pub body: Value => value(),
    }

    fn build(request) -> Option<EncodedRequest> {
        Some(EncodedRequest { path: path?, if_revision, body: body?.to_string() })
    }
}

/// A request of a dry run, with its body as JSON text.
#[derive(Debug)]
pub struct EncodedRequest {
    pub path: String,
    pub if_revision: Option<u32>,
    pub body: String,
}
