//! Decides whether the `https` port is open.
//!
//! A browser tries the name's next address only if its connection fails. So a node that cannot take forms closes the
//! port. Invariant: without another ready address it is closed only for seconds, because old results are better than none.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use api::OriginService;
use api_contract::routes::PublicCall;
use cluster::Reminders;
use futures_util::StreamExt as _;
use futures_util::stream::FuturesUnordered;
use node_client::public_name::PublicName;
use node_setup::tls::live::LiveTls;
use node_setup::tls::validity::now_s;
use tally::ids::hex;
use tokio::sync::watch;
use tokio::time::{Instant, sleep};

use crate::gateway::Gateway;

const INTERVAL: Duration = Duration::from_millis(100);
/// Pause after the other addresses were tried.
const PROBE_INTERVAL: Duration = Duration::from_millis(500);
/// Deadline of a lookup of the name, and of a request to one address.
pub(super) const PROBE_MAX: Duration = Duration::from_secs(2);
/// How long an isolated node closes the port for a signed-in client. It covers the entry app's next attempt.
const ISOLATED_CLOSED: Duration = Duration::from_secs(6);
/// How long after such a client's request it does so. This is also the shortest time from one closing to the next.
const ISOLATED_PERIOD: Duration = Duration::from_secs(10);

pub(super) struct Gate {
    pub(super) gateway: Gateway,
    pub(super) origin: OriginService,
    pub(super) tls: Arc<LiveTls>,
    pub(super) name: PublicName,
    pub(super) open: watch::Sender<bool>,
    pub(super) reminders: Reminders<()>,
}

/// The state of one address of the name.
#[derive(Clone, Copy, Eq, PartialEq)]
enum Address {
    Ready,
    NotReady,
    Silent,
}

/// The state of the name's addresses together.
#[derive(Clone, Copy, Eq, PartialEq)]
enum Others {
    /// A node of this cluster is ready.
    Ready,
    /// The silent addresses could be a majority. Either they are down, or they serve and this node is isolated.
    MajoritySilent,
    NotReady,
}

impl Gate {
    /// Keeps `open` up to date until all servers have ended.
    pub(super) async fn run(self: Arc<Self>) {
        let (mut session_at, mut closed_at) = (None, None);
        let is_recent = |at: Option<Instant>| at.is_some_and(|at| at.elapsed() < ISOLATED_PERIOD);
        while !self.open.is_closed() {
            let others = if self.failed_check().is_some() { Some(self.probe().await) } else { None };
            if self.origin.take_session_activity() {
                session_at = Some(Instant::now());
            }
            if others == Some(Others::MajoritySilent) && is_recent(session_at) && !is_recent(closed_at) {
                closed_at = Some(Instant::now());
                self.close_while_unfit(ISOLATED_CLOSED).await;
            }
            // Check again, because the ready address may be this node's own.
            self.set(if others == Some(Others::Ready) { self.failed_check() } else { None });
            sleep(if others.is_some() { PROBE_INTERVAL } else { INTERVAL }).await;
        }
    }

    async fn close_while_unfit(&self, longest: Duration) {
        let deadline = Instant::now() + longest;
        while Instant::now() < deadline
            && let Some(check) = self.failed_check()
        {
            self.set(Some(check));
            sleep(INTERVAL).await;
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

    fn has_certificate(&self) -> bool {
        self.tls.common_certificate_end_s().is_some_and(|end_s| now_s() <= end_s)
    }

    fn failed_check(&self) -> Option<&'static str> {
        if self.has_certificate() { self.gateway.failed_check() } else { Some("certificate") }
    }

    async fn probe(&self) -> Others {
        let addresses = self.name.addresses().await.map_err(|error| self.warn(&error.to_string()));
        let addresses = addresses.unwrap_or_default();
        // A machine may have an address of each family, and must count once.
        let counts_ipv4 = addresses.iter().any(SocketAddr::is_ipv4);
        let visit = async |address: SocketAddr| (address, self.visit(address).await);
        let mut visits: FuturesUnordered<_> = addresses.into_iter().map(visit).collect();
        let mut silent = 0;
        while let Some((address, state)) = visits.next().await {
            match state {
                Address::Ready => return Others::Ready,
                Address::Silent if address.is_ipv4() == counts_ipv4 => silent += 1,
                Address::Silent | Address::NotReady => {}
            }
        }
        if self.gateway.is_isolated_from(silent) { Others::MajoritySilent } else { Others::NotReady }
    }

    async fn visit(&self, address: SocketAddr) -> Address {
        if self.name.is_silent(address).await {
            return Address::Silent;
        }
        let is_ready_node = match self.name.get(address, PublicCall::GetReadiness.route().path).await {
            Ok(answer) => answer.status().is_success() && answer.headers().contains_key("rakit-node"),
            Err(error) => {
                if error.permanent && self.has_certificate() {
                    self.warn(&error.text);
                }
                false
            }
        };
        // The name may still point at another cluster, as in a restore drill.
        let own = hex(&self.tls.now().name.cluster);
        if is_ready_node && !self.name.has_other_cluster(address, &own).await {
            Address::Ready
        } else {
            Address::NotReady
        }
    }

    fn warn(&self, cause: &str) {
        if self.reminders.due(()) {
            tracing::warn!(
                cause,
                "cannot check the other nodes; this machine must resolve and trust tls.common_url"
            );
        }
    }
}
