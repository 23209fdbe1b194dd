//! Sends the writes of an import, or their dry runs.
//!
//! Invariant: a dry run sends the same requests as the import, and the node decides them with the same rules.

use api_contract::client::Call;
use api_contract::dto::master::Defined;
use api_contract::routes::OfficerCall;
use node_client::client::{CallError, Client};
use node_setup::failure::Failure;
use node_setup::text;
use serde::Serialize;
use uuid::Uuid;

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Pass {
    /// The operator asked for a dry run.
    DryRun,
    /// A dry run before [`Self::Store`]. Only its refusals matter.
    Check,
    Store,
}

/// Sends the requests of one pass over an import.
#[derive(Clone, Copy)]
pub struct Writer<'c> {
    client: &'c Client,
    pub pass: Pass,
}

/// A POST with a new idempotency key.
pub fn request(operation: OfficerCall, body: &impl Serialize) -> Result<Call, CallError> {
    Ok(Call::of(operation, &[]).with_json(body)?.with_key(Uuid::new_v4())?)
}

impl<'c> Writer<'c> {
    /// The passes of an import, in order. The import sends all its requests in each, so a refusal comes before the
    /// first write.
    pub fn passes(client: &'c Client, dry_run: bool) -> Vec<Self> {
        let passes: &[Pass] = if dry_run { &[Pass::DryRun] } else { &[Pass::Check, Pass::Store] };
        passes.iter().map(|&pass| Self { client, pass }).collect()
    }

    /// Sends a write of master data. `earlier` has the writes of this pass that its outcome depends on.
    pub async fn send(self, call: Call, earlier: &[Call]) -> Result<Defined, CallError> {
        let call = if self.pass == Pass::Store { call } else { call.into_dry_run(earlier)? };
        Ok(self.client.call(&call).await?.value)
    }

    /// Sends a write of master data that depends on no other.
    pub async fn define(self, operation: OfficerCall, body: &impl Serialize) -> Result<Defined, Failure> {
        self.send(request(operation, body)?, &[]).await.map_err(|error| self.failure(error))
    }

    /// The failure of a request in this pass.
    pub fn failure(self, error: CallError) -> Failure {
        let mut failure = Failure::from(error);
        if self.pass != Pass::Store {
            let text = failure.text.trim_end_matches('.');
            failure.text = text!("{text}. Tidak ada yang disimpan", "{text}. Nothing was stored");
        }
        failure
    }
}
