//! Implements the `api` trait for reading state, on top of the store's view.

use std::sync::Arc;

use api_reads::ports::{ConfirmationTime, ReadError, StateView};
use cluster::Cluster;
use store::{RocksEngine, StoreError, View};
use tally::contest::Contest;
use tally::election::Catalog;
use tally::ids::ContestId;
use tally::query::{RowVisitor, StateQueries};
use tally::region::RegionCode;
use tally::row::{Change, Row, RowKey};
use tally::shares::Shares;
use transparency::totals::SignedTotals;

use super::Gateway;
use crate::signer::Signer;

/// A consistent snapshot of this node's state.
pub(super) struct NodeView {
    view: View<RocksEngine>,
    confirmed: ConfirmationTime,
    public_url: Arc<str>,
    cluster: Cluster<RocksEngine>,
    signer: Arc<Signer>,
    maps_leaders: bool,
}

impl NodeView {
    /// Takes a snapshot of the applied state. The time since the last leader contact is read before the snapshot is
    /// taken, so the snapshot is never staler than that time suggests.
    pub(super) fn pin(Gateway { cluster, public_url, signer, maps_leaders, .. }: &Gateway) -> Self {
        let confirmed = ConfirmationTime::by(|| cluster.leader_age_ms());
        Self {
            view: cluster.view(),
            confirmed,
            public_url: Arc::clone(public_url),
            cluster: cluster.clone(),
            signer: Arc::clone(signer),
            maps_leaders: *maps_leaders,
        }
    }
}

fn failed(error: &StoreError) -> ReadError {
    // Log the cause here. The client learns only that the read failed.
    tracing::error!(%error, "the store could not be read");
    ReadError::Store(error.to_string())
}

impl StateView for NodeView {
    fn confirmed(&self) -> ConfirmationTime {
        self.confirmed
    }

    fn public_url(&self) -> &str {
        &self.public_url
    }

    fn signed_totals(&self) -> Option<Arc<SignedTotals>> {
        self.signer.signed_totals()
    }

    fn maps_leaders(&self) -> bool {
        self.maps_leaders
    }

    fn site_url(&self) -> String {
        let voters =
            self.cluster.status().members.into_iter().filter(|member| member.role == cluster::Role::Voter);
        let first = voters.min_by_key(|voter| voter.member.id).map(|voter| voter.member.public_url);
        first.as_deref().unwrap_or(&self.public_url).trim_end_matches('/').to_owned()
    }
}

impl StateQueries for NodeView {
    type Error = ReadError;

    fn index(&self) -> u64 {
        self.view.index()
    }

    fn row(&self, key: &RowKey) -> Result<Option<Row>, ReadError> {
        self.view.row(key).map_err(|error| failed(&error))
    }

    fn rows(&self, first: &RowKey, last: &RowKey, visit: &mut RowVisitor<'_>) -> Result<(), ReadError> {
        self.view.rows(first, last, visit).map_err(|error| failed(&error))
    }

    fn shares(&self, contest: &ContestId, region: RegionCode) -> Result<Shares, ReadError> {
        self.view.shares(contest, region).map_err(|error| failed(&error))
    }

    fn missing_event(&self, change: Change) -> ReadError {
        failed(&self.view.missing_event(change))
    }

    fn contests(&self) -> Result<Vec<Arc<Contest>>, ReadError> {
        self.view.contests().map_err(|error| failed(&error))
    }

    fn contest(&self, contest: &ContestId) -> Result<Option<Arc<Contest>>, ReadError> {
        self.view.contest(contest).map_err(|error| failed(&error))
    }

    fn catalog(&self) -> &Catalog {
        self.view.catalog()
    }
}
