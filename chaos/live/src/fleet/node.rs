//! One node of a fleet: its process, disk and clients.
//!
//! Invariant: every client has a deadline, set when it is created.

use std::sync::Arc;
use std::sync::atomic::AtomicU32;
use std::time::Duration;

use api_contract::client::{Call, ClientSettings};
use http::Method;
use kit::process::{Process, last_lines};
use tokio::time::Instant;

use crate::disk::PowerDisk;
use crate::transport::{HttpClient, HttpTransport};
use crate::{RunError, violation};

const READY_MAX: Duration = Duration::from_mins(1);
/// Deadline for one readiness check.
const POLL_MS: u64 = 300;
/// Deadline for one read. A node that lost writes may never reach the requested `min_index`, so the read needs a time
/// limit.
const READ_MS: u64 = 10_000;

/// A node, whether running or not.
pub(super) struct Node {
    pub(super) name: String,
    /// The node's ID, addresses and launch settings.
    pub(super) spec: kit::node::Node,
    pub(super) process: Option<Process>,
    /// PID of the node's current or most recent process. Clients that monitor the node share this value.
    pub(super) running: Arc<AtomicU32>,
    pub(super) disk: Option<PowerDisk>,
    /// Whether the node is a cluster member. The harness queries only members.
    pub(super) member: bool,
    pub(super) public: HttpClient,
    /// A second client for the public API. It has a short deadline and is used for polling.
    pub(super) status_client: HttpClient,
    pub(super) operator: HttpClient,
    ops: HttpClient,
}

pub(crate) fn settings_of(urls: Vec<String>, deadline_ms: u64, attempt_ms: u64) -> ClientSettings {
    let settings = ClientSettings::new(urls);
    ClientSettings { deadline_ms, attempt_ms, backoff_first_ms: 20, backoff_ms_max: 100, ..settings }
}

impl Node {
    pub(super) fn new(name: String, spec: kit::node::Node, transport: &Arc<HttpTransport>) -> Self {
        let client = |url: &String, deadline_ms, attempt_ms| {
            HttpClient::new(Arc::clone(transport), settings_of(vec![url.clone()], deadline_ms, attempt_ms))
        };
        Self {
            name,
            process: None,
            running: Arc::default(),
            disk: None,
            member: true,
            public: client(&spec.public, READ_MS, READ_MS),
            status_client: client(&spec.public, POLL_MS, POLL_MS),
            operator: client(&spec.ops, 30_000, 7_000),
            ops: client(&spec.ops, POLL_MS, POLL_MS),
            spec,
        }
    }

    /// Whether the node reports that it is ready for officers. An edge node only has to be ready for the public.
    pub(super) async fn is_ready(&self) -> bool {
        let passes = async |path| self.ops.send(&Call::new(Method::GET, path)).await.is_ok();
        // An edge node serves only the public.
        passes("/readyz/officer").await || passes("/readyz").await
    }

    /// The operator listener's response for `path`, whatever its status.
    pub(super) async fn ops_text(&self, path: &str) -> String {
        match self.ops.send(&Call::new(Method::GET, path)).await {
            Ok((response, _)) => String::from_utf8_lossy(response.body()).into_owned(),
            Err(error) => error.to_string(),
        }
    }

    /// Waits until the node is ready for officers.
    pub(super) async fn ready(&mut self, began: Instant) -> Result<(), RunError> {
        loop {
            if let Some(status) = self.process.as_mut().and_then(Process::ended) {
                let log = last_lines(&self.spec.log, 3);
                return Err(violation(format!("{} does not start ({status}):\n    {log}", self.name)));
            }
            if self.is_ready().await {
                return Ok(());
            }
            if began.elapsed() > READY_MAX {
                let (log, answer) = (last_lines(&self.spec.log, 3), self.ops_text("/readyz/officer").await);
                return Err(violation(format!(
                    "{} is not ready after {} s: {answer}\n    {log}",
                    self.name,
                    READY_MAX.as_secs()
                )));
            }
        }
    }
}
