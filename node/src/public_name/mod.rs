//! Serves the public name on the `https` and `http` listeners.
//!
//! Invariant: their ports are open only while this process serves them. They are never inherited from a service
//! manager, because a port that stays open for a dead node would hold its browsers.

mod gate;
mod port;
mod redirect;

use std::convert::Infallible;
use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use api::OriginService;
use api_http::{
    ConnectionLane, Lanes, Limits, Plain, RequestBody, Server, ThreadStart, on_thread, supervise,
};
use node_client::public_name::PublicName;
use node_setup::failure::Failure;
use node_setup::settings::{self, Settings};
use node_setup::tls::accept::{Side, TlsAccept};
use node_setup::tls::live::LiveTls;
use tokio::runtime::Handle;
use tokio::sync::{oneshot, watch};

use crate::gateway::Gateway;
use gate::Gate;
use port::Port;
use redirect::Redirect;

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
    threads: &Threads,
    stop: &watch::Receiver<bool>,
) -> Result<Vec<oneshot::Receiver<io::Result<()>>>, Failure> {
    let Some((https, url)) = settings.listeners.https.address.zip(settings.tls.common_url.as_deref()) else {
        return Ok(Vec::new());
    };
    let (open, is_open) = watch::channel(false);
    let name = PublicName::new(url, gate::PROBE_MAX)?;
    let service = OriginService::new(api, threads.officers.clone(), threads.known.clone());
    let gate = Gate {
        gateway: gateway.clone(),
        origin: service.clone(),
        tls: Arc::clone(tls),
        name,
        open,
        reminders: cluster::Reminders::default(),
    };
    threads.gate.spawn(supervise("https port", Arc::new(gate), Gate::run));

    let shares = ConnectionShares::of(&settings.limits, true);
    let shutdown_timeout = Duration::from_millis(settings.limits.drain_ms);
    let lanes =
        |priority_max| Arc::new(Lanes::new(threads.officers.clone(), priority_max, threads.known.clone()));
    let https_lanes = lanes(shares.https_officers);
    let count = settings.limits.public_threads;
    let connections_max = shares.https_readers.div_ceil(count);
    // Eviction bounds the unfinished handshakes. With fewer slots, stalled handshakes could take them all.
    let limits =
        Limits { connections_max, handshakes_max: connections_max, shutdown_timeout, ..Limits::origin() };
    let mut ends = Vec::new();
    for number in 1..=count {
        let port = Port { address: https, is_open: is_open.clone(), stop: stop.clone() };
        let (service, lanes, counters) = (service.clone(), Arc::clone(&https_lanes), api.counters().public);
        let accept = Arc::new(TlsAccept::new(Arc::clone(tls), Side::Officers));
        let server = move |socket, closed| {
            Server::new(socket, accept.clone(), limits)
                .with_ready(Arc::new(service.clone()))
                .with_lanes(Arc::clone(&lanes))
                .with_counters(Arc::clone(&counters))
                .run(service.clone(), closed)
        };
        ends.push(on_thread(threads.readers, number, port.serve(server)));
    }

    if let Some(http) = settings.listeners.http.address {
        let redirect = Redirect { origin: url.trim_end_matches('/').into(), acme: gateway.acme() };
        let limits = Limits { connections_max: shares.http, shutdown_timeout, ..Limits::public() };
        let serving = serve_http(http, redirect, limits, lanes(0), stop.clone());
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
    let service = tower::service_fn(move |request: http::Request<RequestBody>| {
        if let Some(lane) = request.extensions().get::<ConnectionLane>() {
            lane.mark_reader();
        }
        std::future::ready(Ok::<_, Infallible>(redirect.answer(request.uri())))
    });
    let server = move |socket, closed| {
        Server::new(socket, Arc::new(Plain), limits)
            .with_lanes(Arc::clone(&lanes))
            .run(service.clone(), closed)
    };
    Port { address, is_open, stop }.serve(server).await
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
