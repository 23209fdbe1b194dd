//! Amends master data through the officers' listener.
//!
//! Invariant: each amendment is atomic in the log. An interrupted command with several amendments resumes when it is
//! run again.

pub mod accounts;
mod effects;
pub mod regions;

use api_contract::dto::amendments::{AmendmentEntry, AmendmentsBody};
use api_contract::dto::master::Defined;
use node_client::client::{CallError, Client};
use node_setup::failure::Failure;
use uuid::Uuid;

/// Sends amendments, all with the same stated reason.
pub struct Amender<'a> {
    pub client: &'a Client,
    reason: &'a str,
}

impl<'a> Amender<'a> {
    pub const fn new(client: &'a Client, reason: &'a str) -> Self {
        Self { client, reason }
    }

    pub async fn send(&self, amendments: Vec<AmendmentEntry>) -> Result<Defined, Failure> {
        Ok(self.post(amendments, None).await?)
    }

    async fn post(&self, amendments: Vec<AmendmentEntry>, key: Option<Uuid>) -> Result<Defined, CallError> {
        let body = AmendmentsBody { reason: self.reason.to_owned(), amendments };
        Ok(self.client.post("/api/v1/master/amendments", &body, key).await?.value)
    }
}
