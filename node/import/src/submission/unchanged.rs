//! Leaves out the forms that the cluster has already. The import sends their digests, which cost a fraction of a batch.
//!
//! Invariant: a form is left out only after the cluster has recorded that this import confirms it.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicBool, Ordering};

use api_contract::client::Call;
use api_contract::dto::imports::{ConfirmedForms, DigestsBody};
use api_contract::dto::session::Account;
use api_contract::routes::OfficerCall;
use node_client::client::{CallError, Client};
use node_setup::failure::Failure;
use tally::account::Role;
use tally::phases::PHASES_LEVEL;
use tally::region::StationCode;

use super::{Candidate, Outcome, Sender};
use crate::summary::RowStatus;

/// Decides whether a batch sends digests first. It does while most forms are unchanged, so a first import sends none.
pub(crate) struct DigestPolicy {
    is_allowed: bool,
    is_mostly_unchanged: AtomicBool,
}

impl DigestPolicy {
    /// `level` is the cluster's feature level.
    pub(crate) async fn new(client: &Client, level: u32) -> Result<Self, Failure> {
        let role = Role::parse(&client.get::<Account>("/api/v1/me").await?.value.role);
        let is_allowed = level >= PHASES_LEVEL && role.is_some_and(Role::undoes_imports);
        Ok(Self { is_allowed, is_mostly_unchanged: AtomicBool::new(false) })
    }

    /// Takes note of the outcomes of a batch.
    pub(super) fn note(&self, outcomes: &[Outcome]) {
        let unchanged = outcomes.iter().filter(|outcome| outcome.ending == RowStatus::Unchanged).count();
        self.is_mostly_unchanged.store(2 * unchanged > outcomes.len(), Ordering::Relaxed);
    }

    fn sends_digests(&self) -> bool {
        self.is_allowed && self.is_mostly_unchanged.load(Ordering::Relaxed)
    }
}

impl Sender<'_> {
    /// Removes the unchanged forms from `batch`, and returns their outcomes.
    pub(super) async fn take_unchanged(&self, batch: &mut Vec<Candidate>) -> Result<Vec<Outcome>, CallError> {
        let Some(import) = self.plan.import.filter(|_| self.digests.sends_digests()) else {
            return Ok(Vec::new());
        };
        // A digest omits the kind of count, so a revote could match an ordinary form.
        let regular = batch.iter().filter(|candidate| candidate.irregular_kind.is_none());
        let digests = regular.map(|candidate| (candidate.station.to_string(), candidate.digest.clone()));
        let body = DigestsBody { contest: self.plan.contest.clone(), digests: digests.collect() };
        if body.digests.is_empty() {
            return Ok(Vec::new());
        }
        let call = Call::of(OfficerCall::ConfirmForms, &[&import.to_string()]).with_json(&body)?;
        let stations = match self.client.call::<ConfirmedForms>(&call).await {
            Ok(answer) => answer.value.stations,
            // The batch meets the same cause, such as a full disk, and waits or explains it for each row.
            Err(CallError::Problem(_)) => Vec::new(),
            Err(error) => return Err(error),
        };
        let confirmed: BTreeSet<_> = stations.iter().filter_map(|code| StationCode::parse(code)).collect();
        let outcome = |candidate: Candidate| Outcome {
            stored: Some(candidate.station),
            ..Outcome::new(RowStatus::Unchanged)
        };
        Ok(batch.extract_if(.., |candidate| confirmed.contains(&candidate.station)).map(outcome).collect())
    }
}
