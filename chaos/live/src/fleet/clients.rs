//! Creates HTTP clients for the nodes of a fleet.
//!
//! Invariant: the HTTP transport is the only state that these clients have in common.

use std::sync::Arc;
use std::sync::atomic::AtomicU32;
use std::time::Duration;

use api_contract::client::ClientSettings;
use kit::links::Links;
use kit::ports;

use super::node::Node;
use super::{Fleet, settings_of, setup};
use crate::hosts::Hosts;
use crate::transport::HttpClient;
use crate::visitor::Visitor;
use crate::{RunError, harness};

/// A node to poll: its ID, its PID, and a public and an operator client. Both clients have a short deadline.
pub(crate) struct NodeProbe {
    pub(crate) id: u64,
    pub(crate) public: HttpClient,
    pub(crate) ops: HttpClient,
    pub(crate) process: Arc<AtomicU32>,
}

impl Fleet {
    /// Makes all clients trust these CA certificates (PEM) for the officer API.
    pub(crate) fn trust(&self, authorities_pem: &[u8]) -> Result<(), RunError> {
        self.transport.trust(authorities_pem)
    }

    /// Officer clients that share one session, each starting at a different member.
    pub(crate) fn officer_clients(
        &self,
        officers: &HttpClient,
        count: u64,
        guests: usize,
    ) -> Vec<HttpClient> {
        let members = self.members();
        let client = |number: u64| {
            let mut urls = self.officer_urls(guests);
            let first = usize::try_from(number).ok().and_then(|number| number.checked_rem(members.len()));
            urls.rotate_left(first.map_or(0, |first| members[first]));
            let client = HttpClient::new(Arc::clone(&self.transport), settings_of(urls, 30_000, 7_000));
            client.set_token(officers.token());
            client
        };
        (0..count).map(client).collect()
    }

    /// An officer client that is not signed in. It knows all current nodes and the next `guests` nodes that will join.
    pub(crate) fn officers(&self, guests: usize) -> HttpClient {
        HttpClient::new(Arc::clone(&self.transport), settings_of(self.officer_urls(guests), 30_000, 7_000))
    }

    /// An officer client that is bound to one node, and is not signed in.
    pub(crate) fn officer_at(&self, place: usize) -> Result<HttpClient, RunError> {
        Ok(self.client(&self.spec(place)?.officer, 30_000))
    }

    fn officer_urls(&self, guests: usize) -> Vec<String> {
        let first = self.nodes.len();
        let guests = first..first + guests.min(setup::GUESTS_MAX);
        let known = self.nodes.iter().map(|node| node.spec.officer.clone());
        known
            .chain(guests.map(|place| format!("https://127.0.0.1:{}", ports::of(self.base_port, place)[1])))
            .collect()
    }

    /// The peer proxies. Fails if the fleet has none.
    pub(crate) fn links(&self) -> Result<&Links, RunError> {
        self.links.as_ref().ok_or_else(|| harness("the fleet has no proxies"))
    }

    /// A plain HTTP client that trusts the cluster, with connections of its own.
    pub(crate) fn http(&self, timeout: Duration) -> Result<reqwest::Client, RunError> {
        let authority = std::fs::read(self.authority()).map_err(harness)?;
        kit::tls::trusting(&authority).map_err(harness)?.timeout(timeout).build().map_err(harness)
    }

    /// The network namespaces, if the fleet has them.
    pub(crate) const fn hosts(&self) -> Option<&Hosts> {
        self.hosts.as_ref()
    }

    /// A public API client for each node, with a short deadline.
    pub(crate) fn readers(&self) -> Vec<HttpClient> {
        let client = |node: &Node| self.client(&node.spec.public, 3_000);
        self.nodes.iter().map(client).collect()
    }

    /// Like `readers`, but without retries, for callers that fail over by themselves.
    pub(crate) fn readers_without_retry(&self) -> Vec<HttpClient> {
        self.nodes.iter().map(|node| self.once(&node.spec.public)).collect()
    }

    /// A raw HTTP client for each node's public listener.
    pub(crate) fn visitors(&self) -> Vec<Visitor> {
        let visitor = |node: &Node| Visitor {
            id: node.spec.id,
            base: node.spec.public.clone(),
            transport: Arc::clone(&self.transport),
            process: Arc::clone(&node.running),
        };
        self.nodes.iter().map(visitor).collect()
    }

    /// One officer client per node, bound to that node. It is not signed in, never retries and has a short deadline.
    pub(crate) fn officers_by_node(&self) -> Vec<HttpClient> {
        self.nodes.iter().map(|node| self.once(&node.spec.officer)).collect()
    }

    fn once(&self, url: &str) -> HttpClient {
        const PATIENCE_MS: u64 = 3_000;
        let settings = settings_of(vec![url.to_owned()], PATIENCE_MS, PATIENCE_MS);
        // Prevent retries: the backoff is twice the deadline, so it lasts until the deadline even if jitter halves it.
        let pause_ms = PATIENCE_MS * 2;
        let settings = ClientSettings { backoff_first_ms: pause_ms, backoff_ms_max: pause_ms, ..settings };
        HttpClient::new(Arc::clone(&self.transport), settings)
    }

    /// Clients for polling each node, with a deadline of 300 ms.
    pub(crate) fn probes(&self) -> Vec<NodeProbe> {
        let probe = |node: &Node| NodeProbe {
            id: node.spec.id,
            public: self.client(&node.spec.public, 300),
            ops: self.client(&node.spec.ops, 300),
            process: Arc::clone(&node.running),
        };
        self.nodes.iter().map(probe).collect()
    }

    pub(super) fn client(&self, url: &str, deadline_ms: u64) -> HttpClient {
        let settings = settings_of(vec![url.to_owned()], deadline_ms, deadline_ms);
        HttpClient::new(Arc::clone(&self.transport), settings)
    }

    /// Each member's ID, with a client for its public API.
    pub(crate) fn numbered(&self) -> Vec<(u64, &HttpClient)> {
        self.nodes.iter().filter(|node| node.member).map(|node| (node.spec.id, &node.public)).collect()
    }

    /// Whether every member reports that it is ready for officers.
    pub(crate) async fn all_ready(&self) -> bool {
        for node in self.nodes.iter().filter(|node| node.member) {
            if !node.is_ready().await {
                return false;
            }
        }
        true
    }
}
