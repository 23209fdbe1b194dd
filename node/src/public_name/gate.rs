//! Decides whether the `https` port is open.
//!
//! A browser tries the name's next address only if its connection fails. So a node that cannot take forms closes the
//! port. Invariant: it does so only while another address is ready, because old results are better than none.

use std::sync::Arc;
use std::time::Duration;

use api_contract::routes::PublicCall;
use cluster::Reminders;
use futures_util::StreamExt as _;
use futures_util::stream::FuturesUnordered;
use node_client::public_name::PublicName;
use node_setup::tls::live::LiveTls;
use node_setup::tls::validity::now_s;
use tokio::sync::watch;

use crate::gateway::Gateway;

const INTERVAL: Duration = Duration::from_millis(100);
/// Pause after the other addresses were tried.
const PROBE_INTERVAL: Duration = Duration::from_millis(500);
/// Deadline of a lookup of the name, and of a request to one address.
pub(super) const PROBE_MAX: Duration = Duration::from_secs(2);

pub(super) struct Gate {
    pub(super) gateway: Gateway,
    pub(super) tls: Arc<LiveTls>,
    pub(super) name: PublicName,
    pub(super) open: watch::Sender<bool>,
    pub(super) reminders: Reminders<()>,
}

impl Gate {
    /// Keeps `open` up to date until all servers have ended.
    pub(super) async fn run(self: Arc<Self>) {
        while !self.open.is_closed() {
            let mut pause = INTERVAL;
            let mut reason = None;
            if self.tls.common_certificate_end_s().is_none() {
                reason = Some("certificate");
            } else if self.failed_check().is_some() {
                pause = PROBE_INTERVAL;
                if self.is_any_address_ready().await {
                    // Check again, because the ready address may be this node's own.
                    reason = self.failed_check();
                }
            }
            self.set(reason);
            tokio::time::sleep(pause).await;
        }
    }

    /// Closes the port for this failed check, or opens it.
    fn set(&self, failed_check: Option<&str>) {
        let open = failed_check.is_none();
        if !self.open.send_if_modified(|was_open| std::mem::replace(was_open, open) != open) {
            return;
        }
        if let Some(check) = failed_check {
            tracing::info!(check, "closing the https port, so that browsers use another node");
        } else {
            tracing::info!("opening the https port");
        }
    }

    fn failed_check(&self) -> Option<&'static str> {
        let has_expired = self.tls.common_certificate_end_s().is_some_and(|end_s| end_s < now_s());
        if has_expired { Some("certificate") } else { self.gateway.failed_check() }
    }

    async fn is_any_address_ready(&self) -> bool {
        let warn = |cause: String| {
            if self.reminders.due(()) {
                tracing::warn!(
                    cause,
                    "cannot check the other nodes; this machine must resolve and trust tls.common_url"
                );
            }
        };
        let mut probes = FuturesUnordered::new();
        for address in
            self.name.addresses().await.map_err(|error| warn(error.to_string())).unwrap_or_default()
        {
            probes.push(self.name.get(address, PublicCall::GetReadiness.route().path));
        }
        while let Some(answer) = probes.next().await {
            match answer {
                Ok(answer) if answer.status().is_success() => return true,
                Err(error) if error.permanent => warn(error.text),
                Ok(_) | Err(_) => {}
            }
        }
        false
    }
}
