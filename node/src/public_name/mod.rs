//! Serves the public name on the `https` and `http` listeners.
//!
//! Invariant: their ports are open only while this process serves them. They are never inherited from a service
//! manager, because a port that stays open for a dead node would hold its browsers.

mod gate;
mod redirect;

use std::convert::Infallible;
use std::io;
use std::net::{SocketAddr, TcpListener};
use std::sync::Arc;
use std::time::Duration;

use api::OriginService;
use api_http::{
    ConnectionLane, Lanes, Limits, Plain, RequestBody, Server, ThreadStart, on_thread, supervise,
};
use cluster::Reminders;
use node_client::public_name::PublicName;
use node_setup::failure::Failure;
use node_setup::settings::{self, Settings};
use node_setup::tls::accept::{Side, TlsAccept};
use node_setup::tls::live::LiveTls;
use tokio::runtime::Handle;
use tokio::sync::{oneshot, watch};

use crate::gateway::Gateway;
use crate::listeners;
use gate::Gate;
use redirect::Redirect;

/// Pause after a port could not be opened.
const BIND_PAUSE: Duration = Duration::from_millis(500);

/// The connection limits of the listeners. All of them together stay within `limits.public_connections` and
/// `limits.officer_connections`, so the budgets for memory and file descriptors hold with `https` too.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) struct ConnectionShares {
    pub(crate) public: usize,
    pub(crate) officer: usize,
    http: usize,
    https_readers: usize,
    https_officers: usize,
}

impl ConnectionShares {
    pub(crate) fn of(limits: &settings::Limits, serves_name: bool) -> Self {
        let (public, officer) = (limits.public_connections, limits.officer_connections);
        if !serves_name {
            return Self { public, officer, http: 0, https_readers: 0, https_officers: 0 };
        }
        Self {
            public: public.div_ceil(16),
            officer: officer.div_ceil(8),
            http: public.div_ceil(16),
            https_readers: (public * 7 / 8).max(1),
            https_officers: (officer * 7 / 8).max(1),
        }
    }
}

/// The threads that the listeners use.
pub(crate) struct Threads {
    pub(crate) readers: ThreadStart,
    pub(crate) officers: Handle,
    /// Runs new connections from addresses that had a session before.
    pub(crate) known: Handle,
    /// Runs the task that opens and closes the `https` port.
    pub(crate) gate: Handle,
}

/// Starts both listeners if the settings have them. Returns a receiver for each thread's result.
pub(crate) fn serve(
    settings: &Settings,
    tls: &Arc<LiveTls>,
    gateway: &Gateway,
    api: &api::Api,
    threads: Threads,
    stop: &watch::Receiver<bool>,
) -> Result<Vec<oneshot::Receiver<io::Result<()>>>, Failure> {
    let Some((https, url)) = settings.listeners.https.address.zip(settings.tls.common_url.as_deref()) else {
        return Ok(Vec::new());
    };
    let (open, is_open) = watch::channel(false);
    let name = PublicName::new(url, gate::PROBE_MAX)?;
    let gate = Gate { gateway: gateway.clone(), tls: Arc::clone(tls), name, open };
    threads.gate.spawn(supervise("https port", Arc::new(gate), Gate::run));

    let shares = ConnectionShares::of(&settings.limits, true);
    let shutdown_timeout = Duration::from_millis(settings.limits.drain_ms);
    let lanes = Arc::new(Lanes::new(threads.officers.clone(), shares.https_officers, threads.known));
    let service = OriginService::new(api, threads.officers);
    let count = settings.limits.public_threads;
    let connections_max = shares.https_readers.div_ceil(count);
    let limits = Limits { connections_max, shutdown_timeout, ..Limits::origin() };
    let mut ends = Vec::new();
    for number in 1..=count {
        let mut port = Port { address: https, is_open: is_open.clone(), stop: stop.clone() };
        let (service, lanes, counters) = (service.clone(), Arc::clone(&lanes), api.counters().public);
        let accept = Arc::new(TlsAccept::new(Arc::clone(tls), Side::Officers));
        ends.push(on_thread(threads.readers, number, async move {
            while let Some(socket) = port.open().await {
                let server = Server::new(socket, accept.clone(), limits)
                    .with_ready(Arc::new(service.clone()))
                    .with_lanes(Arc::clone(&lanes))
                    .with_counters(Arc::clone(&counters));
                server.run(service.clone(), port.closed()).await?;
            }
            Ok(())
        }));
    }

    if let Some(http) = settings.listeners.http.address {
        let redirect = Redirect { origin: url.trim_end_matches('/').into(), acme: gateway.acme() };
        let limits = Limits { connections_max: shares.http, shutdown_timeout, ..Limits::public() };
        let serving = serve_http(http, redirect, limits, lanes, stop.clone());
        ends.push(on_thread(ThreadStart { name: "http", ..threads.readers }, 1, serving));
    }
    Ok(ends)
}

/// This port stays open on a node that is not ready, because the authority may send its challenge to any address.
async fn serve_http(
    address: SocketAddr,
    redirect: Redirect,
    limits: Limits,
    lanes: Arc<Lanes>,
    stop: watch::Receiver<bool>,
) -> io::Result<()> {
    let (_open, is_open) = watch::channel(true);
    let mut port = Port { address, is_open, stop };
    let Some(socket) = port.open().await else { return Ok(()) };
    let service = tower::service_fn(move |request: http::Request<RequestBody>| {
        if let Some(lane) = request.extensions().get::<ConnectionLane>() {
            lane.mark_reader();
        }
        std::future::ready(Ok::<_, Infallible>(redirect.answer(request.uri())))
    });
    Server::new(socket, Arc::new(Plain), limits).with_lanes(lanes).run(service, port.closed()).await
}

/// One thread's socket on an address.
struct Port {
    address: SocketAddr,
    is_open: watch::Receiver<bool>,
    stop: watch::Receiver<bool>,
}

impl Port {
    /// Waits until the port should be open, and opens it. Returns `None` once the node stops.
    async fn open(&mut self) -> Option<TcpListener> {
        let Self { address, is_open, stop } = self;
        let reminders = Reminders::default();
        let opened = async {
            loop {
                is_open.wait_for(|open| *open).await.ok()?;
                match listeners::open(*address, true) {
                    Ok(socket) => return Some(socket),
                    Err(error) if reminders.due(()) => {
                        tracing::error!(%error, %address, "a port of the public name cannot be opened; stop what uses it");
                    }
                    Err(_) => {}
                }
                tokio::time::sleep(BIND_PAUSE).await;
            }
        };
        tokio::select! {
            biased;
            () = becomes(stop, true) => None,
            socket = opened => socket,
        }
    }

    /// Resolves when the port should close.
    async fn closed(&mut self) {
        tokio::select! {
            () = becomes(&mut self.stop, true) => {}
            () = becomes(&mut self.is_open, false) => {}
        }
    }
}

/// Resolves when the flag has this value, or its sender is gone.
async fn becomes(flag: &mut watch::Receiver<bool>, value: bool) {
    drop(flag.wait_for(|now| *now == value).await);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn listeners_of_the_name_take_their_connections_from_the_same_limits() {
        let shares = ConnectionShares::of(&settings::Limits::default(), true);
        assert_eq!([shares.public, shares.http, shares.https_readers], [256, 256, 3_584]);
        assert_eq!([shares.officer, shares.https_officers], [512, 3_584]);
    }
}
