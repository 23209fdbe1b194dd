//! Turns a write into its dry run.

use http::header::IF_MATCH;

use super::{Call, ClientError, malformed};
use crate::dto::dry_run::{DryRunBody, DryRunRequest};
use crate::routes::OfficerCall;

impl Call {
    /// A call that gets the response of this POST and stores nothing. The node decides it as if the POSTs in `earlier`
    /// were stored. The call has its own path, so a node that knows no dry runs refuses it.
    pub fn into_dry_run(mut self, earlier: &[Self]) -> Result<Self, ClientError> {
        let requests =
            earlier.iter().chain([&self]).map(Self::as_dry_run_request).collect::<Result<_, _>>()?;
        self.headers.remove(IF_MATCH);
        OfficerCall::DryRun.route().path.clone_into(&mut self.path);
        self.with_json(&DryRunBody { requests })
    }

    fn as_dry_run_request(&self) -> Result<DryRunRequest, ClientError> {
        let revision = self.headers.get(IF_MATCH).and_then(|value| value.to_str().ok());
        Ok(DryRunRequest {
            path: self.path.clone(),
            if_revision: revision.and_then(|text| text.trim_matches('"').parse().ok()),
            body: serde_json::from_slice(&self.body).map_err(malformed)?,
        })
    }
}
