//! Sends the writes of an import, or their dry runs.
//!
//! Invariant: a dry run sends the same requests as the import, and the node decides them with the same rules.

use api_contract::client::Call;
use api_contract::dto::dry_run::DryRunBody;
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

fn is_unknown_route(error: &CallError) -> bool {
    matches!(error, CallError::Problem(problem) if matches!(problem.status, 404 | 405))
}

fn no_dry_runs() -> Failure {
    Failure::precondition(text!(
        "--dry-run perlu simpul dengan rilis 0.5.0 atau lebih baru; perbarui klaster, atau pakai rakit dari rilis klaster itu",
        "--dry-run needs a node of release 0.5.0 or later; upgrade the cluster, or use the rakit of its release"
    ))
}

impl<'c> Writer<'c> {
    /// The passes of an import, in order. The import sends all its requests in each, so a refusal comes before the
    /// first write. A node before release 0.5.0 knows no dry runs: the check is then left out, and `dry_run` fails.
    pub async fn passes(client: &'c Client, dry_run: bool) -> Result<Vec<Self>, Failure> {
        let probe = client.call_without_result(&request(OfficerCall::DryRun, &DryRunBody::default())?).await;
        let passes: &[Pass] = match (dry_run, probe) {
            (true, Ok(_)) => &[Pass::DryRun],
            (false, Ok(_)) => &[Pass::Check, Pass::Store],
            (true, Err(error)) if is_unknown_route(&error) => return Err(no_dry_runs()),
            (false, Err(error)) if is_unknown_route(&error) => &[Pass::Store],
            (_, Err(error)) => return Err(error.into()),
        };
        Ok(passes.iter().map(|&pass| Self { client, pass }).collect())
    }

    /// Sends a write of master data. `earlier` has the writes of this pass that its outcome depends on.
    pub async fn send(self, call: Call, earlier: &[Call]) -> Result<Defined, CallError> {
        let call = if self.pass == Pass::Store { call } else { call.into_dry_run(earlier)? };
        // During an upgrade, this request may reach an older node than the one that answered `passes`.
        match (self.pass, self.client.call(&call).await) {
            (Pass::Check, Err(error)) if is_unknown_route(&error) => Ok(Defined::default()),
            (Pass::DryRun, Err(error)) if is_unknown_route(&error) => Err(CallError::Failure(no_dry_runs())),
            (_, answer) => Ok(answer?.value),
        }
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
