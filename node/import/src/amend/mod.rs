//! Amends master data through the officers' listener.
//!
//! Invariant: each amendment is atomic in the log. An interrupted command with several amendments resumes when it is
//! run again.

pub mod accounts;
pub mod regions;

use api_contract::dto::amendments::{AmendmentEntry, AmendmentsBody};
use api_contract::dto::master::Defined;
use api_contract::dto::status::Status;
use node_client::client::Client;
use node_setup::failure::Failure;
use node_setup::text;
use serde::de::DeserializeOwned;
use tally::amendment::AMENDMENTS_LEVEL;

/// Sends amendments, all with the same stated reason.
pub struct Amender<'a> {
    pub client: &'a Client,
    reason: &'a str,
}

impl<'a> Amender<'a> {
    /// Fails if the cluster's feature level is too low for amendments.
    pub async fn new(client: &'a Client, reason: &'a str) -> Result<Self, Failure> {
        Self::from_level(client, reason, AMENDMENTS_LEVEL).await
    }

    /// Fails if the cluster's feature level is below `needed`.
    pub async fn from_level(client: &'a Client, reason: &'a str, needed: u32) -> Result<Self, Failure> {
        let level = client.get::<Status>("/api/v1/status?consistency=linearizable").await?.value.level;
        if level < needed {
            return Err(Failure::precondition(text!(
                "perubahan data induk ini perlu tingkat fitur {needed}, klaster masih di {level}; naikkan dengan `rakit level raise`",
                "this amendment needs feature level {needed}, and the cluster is at {level}; raise it with `rakit level raise`"
            )));
        }
        Ok(Self { client, reason })
    }

    pub async fn send(&self, amendments: Vec<AmendmentEntry>) -> Result<Defined, Failure> {
        let body = AmendmentsBody { reason: self.reason.to_owned(), amendments };
        Ok(self.client.post("/api/v1/master/amendments", &body, None).await?.value)
    }

    /// Sends a linearizable GET for `/api/v1/{path}`, so the response reflects all earlier amendments. Returns `None`
    /// for a 404.
    pub async fn find<V: DeserializeOwned>(&self, path: &str) -> Result<Option<V>, Failure> {
        let page = self.client.find(&format!("/api/v1/{path}?consistency=linearizable")).await?;
        Ok(page.map(|page| page.value))
    }
}
