//! Amends master data through the officers' listener.
//!
//! Invariant: each amendment is atomic in the log. An interrupted command with several amendments resumes when it is
//! run again.

pub mod accounts;
pub mod regions;

use api_contract::dto::amendments::{AmendmentEntry, AmendmentsBody};
use api_contract::dto::master::Defined;
use node_client::client::Client;
use node_setup::failure::Failure;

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
        let body = AmendmentsBody { reason: self.reason.to_owned(), amendments };
        Ok(self.client.post("/api/v1/master/amendments", &body, None).await?.value)
    }
}
