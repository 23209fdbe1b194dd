//! Turns the requests of an import of forms into dry runs.

use api_contract::client::Call;
use api_contract::dto::batch::{BatchBody, BatchItem};
use api_contract::routes::OfficerCall;
use node_client::client::CallError;
use tally::region::StationCode;

use super::Sender;
use crate::writer::request;

impl Sender<'_> {
    /// Returns `call`, which is about the stations of `items`. In a dry run, the node decides it as if the forms in
    /// `accepted` and the stations that the import adds were stored.
    pub(super) fn unless_dry_run(
        &self,
        call: Call,
        items: &[BatchItem],
        accepted: &[BatchItem],
    ) -> Result<Call, CallError> {
        if !self.plan.dry_run {
            return Ok(call);
        }
        let stations = items.iter().chain(accepted).filter_map(|item| StationCode::parse(&item.station));
        let mut earlier = Vec::new();
        if let Some(body) = self.plan.added.body_for(stations) {
            earlier.push(request(OfficerCall::DefineRegions, &body)?);
        }
        if !accepted.is_empty() {
            earlier.push(request(OfficerCall::SubmitBatch, &BatchBody { items: accepted.to_vec() })?);
        }
        Ok(call.into_dry_run(&earlier)?)
    }
}
