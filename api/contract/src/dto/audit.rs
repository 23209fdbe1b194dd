//! The audit log on the wire.
//!
//! Invariant: records never change. Account names are resolved when a record is displayed.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// Response of `GET /audit`.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
pub struct AuditPage {
    /// Records, oldest first. With a filter, more pages may follow even if this one is short or empty.
    pub records: Vec<AuditLine>,
    /// Next-page cursor; null at the end.
    #[schema(required)]
    pub next: Option<String>,
}

/// One record of the audit log.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
pub struct AuditLine {
    /// Log index.
    pub index: u64,
    /// Time of the record, as the leader stamped it in the Raft log.
    pub at: String,
    /// `system`, `operator`, `public`, or the name of an account.
    pub actor: String,
    /// What happened, such as `signed_in`. A step in a form's history is `form_` and its kind, such as `form_hold`.
    pub event: String,
    /// The target of the event, if any.
    #[schema(required)]
    pub subject: Option<String>,
    /// Further details, by name.
    pub details: BTreeMap<String, String>,
}
