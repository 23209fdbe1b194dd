//! Inspects nodes: logs, readiness, metrics and snapshots.
//!
//! Invariant: nothing here changes a node, except building a snapshot.

use chaos_checkers::sum_reported;

use super::Fleet;
use crate::transport::HttpClient;
use crate::{RunError, harness};

/// Deadline for building a snapshot, which reads the whole state once.
const SNAPSHOT_MS: u64 = 600_000;

impl Fleet {
    /// Path of the cluster's CA certificate.
    pub(crate) fn authority(&self) -> std::path::PathBuf {
        self.folder().join("made/ca/ca.pem")
    }

    pub(crate) async fn build_snapshot(&self, place: usize) -> Result<(), RunError> {
        let client = self.client(&self.spec(place)?.ops, SNAPSHOT_MS);
        client.snapshot().await.map(drop).map_err(harness)
    }

    /// A node's addresses, files and environment.
    pub(crate) fn spec(&self, place: usize) -> Result<&kit::node::Node, RunError> {
        self.node(place).map(|node| &node.spec)
    }

    pub(crate) fn last_lines(&self, place: usize, count: usize) -> String {
        self.nodes.get(place).map_or_else(String::new, |node| kit::process::last_lines(&node.spec.log, count))
    }

    /// A node's whole log, across restarts.
    pub(crate) fn log_text(&self, place: usize) -> Result<String, RunError> {
        let bytes = std::fs::read(&self.node(place)?.spec.log).map_err(harness)?;
        Ok(String::from_utf8_lossy(&bytes).into_owned())
    }

    /// Whether a node reports that it is ready for officers.
    pub(crate) async fn is_ready(&self, place: usize) -> bool {
        match self.nodes.get(place) {
            Some(node) => node.is_ready().await,
            None => false,
        }
    }

    /// Public API clients that are used only to poll the members. Their deadline is 300 ms.
    pub(crate) fn status_clients(&self) -> Vec<HttpClient> {
        self.nodes.iter().filter(|node| node.member).map(|node| self.client(&node.spec.public, 300)).collect()
    }

    /// A node's metric, summed over its labels; 0 if absent.
    pub(crate) async fn metric(&self, place: usize, name: &str) -> u64 {
        let Some(node) = self.nodes.get(place) else { return 0 };
        let text = node.ops_text("/metrics").await;
        let of = |line: &str| {
            let (key, value) = line.rsplit_once(' ')?;
            (key.split('{').next() == Some(name)).then(|| value.parse::<u64>().ok()).flatten()
        };
        sum_reported(text.lines().filter_map(of))
    }
}
