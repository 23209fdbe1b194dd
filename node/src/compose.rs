//! Wires the parts of a serving node together.

use std::io;
use std::net::TcpListener;
use std::sync::Arc;
use std::time::Duration;

use api_http::{Accept, Limits, Plain, Ready, Server, ThreadStart, on_threads, serve_forwarded, supervise};
use api_reads::ports::{Diagnostics, Ports, Scratch};
use api_site::publisher::{Front, Publisher};
use cluster::{Cluster, Timers};
use futures_util::FutureExt as _;
use node_setup::failure::Failure;
use node_setup::founding::Founding;
use node_setup::settings::{ProxiedListener, Settings};
use node_setup::tls::accept::{Side, TlsAccept};
use node_setup::tls::live::LiveTls;
use store::{Pair, RocksEngine};
use tokio::sync::{mpsc, oneshot, watch};
use tokio::task::{JoinError, JoinHandle};

use crate::attachments::AttachmentStore;
use crate::clock::MachineClock;
use crate::duties;
use crate::gateway::Gateway;
use crate::listeners::{NodeSockets, serve_peers};
use crate::peers::PeerDialer;
use crate::public_name::{self, ConnectionShares};
use crate::runtimes::{PUBLIC_NICENESS, Runtimes, nice};
use crate::scratch::ScratchFolder;
use crate::signer::Signer;
use crate::telemetry::LogControl;

/// At shutdown, the `officer` and `public` listeners wait at most this long for the `ops` listener to close first.
const OPS_FIRST_MAX: Duration = Duration::from_millis(500);
/// Interval between checks that every listener still runs.
const LISTENERS_INTERVAL: Duration = Duration::from_secs(1);
/// Limit for operators' connections at the peers' port.
const OPERATORS_AT_PEER_PORT_MAX: usize = 32;

pub struct RunningNode {
    pub cluster: Cluster<RocksEngine>,
    /// Implements the traits (ports) through which the `api` crate reaches the node.
    pub gateway: Gateway,
    stopping: watch::Sender<bool>,
    api: api::Api,
    /// The task and name of each listener, except the ops listener.
    servers: Vec<ListenerTask>,
    stopping_ops: watch::Sender<bool>,
    ops: JoinHandle<io::Result<()>>,
    stopping_peers: watch::Sender<bool>,
    peers: JoinHandle<io::Result<()>>,
}

type ListenerTask = (&'static str, JoinHandle<io::Result<()>>);

/// Starts the node, using the Raft log and state machine that the caller has opened.
pub fn start(
    settings: &Settings,
    tls: &Arc<LiveTls>,
    (log_control, clock): (LogControl, MachineClock),
    (log, machine): Pair<RocksEngine>,
    bound: NodeSockets,
    runtimes: &Runtimes,
) -> Result<RunningNode, Failure> {
    let ops_is_local = bound.ops_is_local();
    let founding = Founding::load(&settings.node.data)?;
    let first_sites = node_setup::sites::load(&settings.node.data)?;
    let name = tls.now().name;
    // Uploads need scratch space, so open it before serving.
    let scratch = Arc::new(ScratchFolder::open(&settings.node.data)?);
    let identity = log.identity();
    let mut configuration = cluster::Settings::new(name.node, identity.cluster, identity.incarnation);
    configuration.epoch = identity.epoch;
    configuration.edge = name.edge;
    configuration.clock = Arc::new(clock);
    configuration.name.clone_from(&settings.node.name);
    configuration.run = getrandom::u64().ok();
    configuration.timers = Timers::profile(&settings.timers.profile).unwrap_or_default();
    // The Raft timers need a peer to respond within `answer_max`. A disk flush may take half of that time. The other
    // half is for the network round trip.
    let enough = configuration.timers.answer_max() / 2;
    let flush = store::slowest_flush(&settings.node.data, enough);
    configuration.slowest_flush = flush.map_err(|error| Failure::precondition(error.to_string()))?;
    configuration.log_retention.entries_kept = settings.log.entries_kept;
    configuration.log_retention.bytes_kept = settings.log.bytes_kept;
    configuration.scrub = cluster::Scrub {
        interval: Duration::from_secs(settings.scrub.interval_s),
        rows_per_second: settings.scrub.rows_per_second,
    };
    configuration.attachment_rates.pull_bytes_per_s = settings.attachments.pull_bytes_per_second;
    configuration.attachment_rates.scrub_bytes_per_s = settings.attachments.scrub_bytes_per_second;
    env!("CARGO_PKG_VERSION").clone_into(&mut configuration.release);
    let dialer = Arc::new(PeerDialer::new(Arc::clone(tls)).with_overrides(&settings.listeners.peer));
    let started = runtimes.raft.block_on(Cluster::start(configuration, log, machine, dialer));
    let cluster = started.map_err(|error| Failure::precondition(error.to_string()))?;
    let attachments =
        AttachmentStore::start(cluster.clone(), scratch.clone(), settings, runtimes.bucket.handle());
    let (acme, renewals) = crate::acme::open(settings, &cluster, tls)?.unzip();
    let gateway = Gateway::new(cluster.clone(), attachments, Arc::clone(tls), settings).with_acme(acme);
    let (stopping, stop) = watch::channel(false);
    let (stopping_ops, stop_ops) = watch::channel(false);
    let (stopping_peers, stop_peers) = watch::channel(false);
    let (operators, from_peer_port) = mpsc::channel(OPERATORS_AT_PEER_PORT_MAX);
    let peers = runtimes.raft.spawn(serve_peers(
        bound.peer,
        Arc::clone(tls),
        runtimes.handshakes.handle().clone(),
        cluster.clone(),
        operators,
        stop_peers,
    ));
    let advertised = settings.listeners.peer.advertised.clone();
    let recover = move |cluster| duties::recover(cluster, advertised.clone());
    runtimes.raft.spawn(supervise("recovery", cluster.clone(), recover));
    let watch = |(tls, cluster)| duties::watch_certificates(tls, cluster);
    runtimes.officer.spawn(supervise("certificates", (Arc::clone(tls), cluster.clone()), watch));
    runtimes.officer.spawn(supervise("checkpoints", gateway.signer(), Signer::sign_tree));
    let sign_totals = |(signer, stop)| Signer::sign_totals(signer, stop);
    runtimes.totals.spawn(supervise("totals", (gateway.signer(), stop.clone()), sign_totals));
    if let Some(founding) = founding {
        let data = settings.node.data.clone();
        let found = move |cluster| duties::found_cluster(cluster, founding.clone(), data.clone());
        runtimes.raft.spawn(supervise("founding", cluster.clone(), found));
    }
    if let Some(first) = first_sites {
        let data = settings.node.data.clone();
        let record = move |cluster| duties::record_sites(cluster, first.clone(), data.clone());
        runtimes.raft.spawn(supervise("sites", cluster.clone(), record));
    }
    let listeners = Listeners {
        settings,
        tls,
        gateway: &gateway,
        scratch,
        diagnostics: Arc::new(log_control),
        ops_is_local,
        stop,
    };
    let (api, servers) = listeners.serve(bound.public, bound.officer, runtimes)?;
    // The authority sends its challenge at once, so no order may begin before port 80 is served.
    drop(renewals.map(|renewals| runtimes.ops.spawn(renewals)));
    let report = |(cluster, api)| duties::report_readiness(cluster, api);
    runtimes.ops.spawn(supervise("readiness", (cluster.clone(), api.clone()), report));
    let calls = if ops_is_local { api::ops_router_on_loopback(&api) } else { api::ops_router(&api) };
    let own_port = listeners.ops(bound.ops, &api).run(calls, stopped(stop_ops.clone()));
    let peer_port = serve_forwarded(
        from_peer_port,
        listeners.limited(Limits::ops(), OPERATORS_AT_PEER_PORT_MAX),
        api.counters().ops,
        api::ops_router(&api),
        stopped(stop_ops),
    );
    let ops = runtimes.ops.spawn(async { tokio::try_join!(own_port, peer_port.map(Ok)).map(drop) });
    Ok(RunningNode { cluster, gateway, stopping, api, servers, stopping_ops, ops, stopping_peers, peers })
}

/// Inputs for building the HTTP listeners.
struct Listeners<'a> {
    settings: &'a Settings,
    tls: &'a Arc<LiveTls>,
    gateway: &'a Gateway,
    scratch: Arc<dyn Scratch>,
    diagnostics: Arc<dyn Diagnostics>,
    /// Whether the ops listener is on loopback and so may use plain HTTP.
    ops_is_local: bool,
    stop: watch::Receiver<bool>,
}

impl Listeners<'_> {
    fn serve(
        &self,
        public: Vec<TcpListener>,
        officer: Option<TcpListener>,
        runtimes: &Runtimes,
    ) -> Result<(api::Api, Vec<ListenerTask>), Failure> {
        let gateway = Arc::new(self.gateway.clone());
        let ports = Ports {
            queries: gateway.clone(),
            commands: gateway.clone(),
            operations: gateway.clone(),
            diagnostics: Arc::clone(&self.diagnostics),
            backups: gateway.clone(),
            attachments: gateway.attachments(),
            scratch: self.scratch.clone(),
            scanner: gateway.scanner(),
        };
        let publisher = self.gateway.publish();
        let common_url =
            self.settings.tls.common_url.as_ref().map(|url| url.trim_end_matches('/').to_owned());
        let settings = api::ApiSettings {
            address_limits: self.settings.limits.of_address(),
            common_url,
            sms_numbers: self.settings.sms.numbers(),
            readers: Some(runtimes.readers.handle().clone()),
            uploads_max: crate::descriptors::uploads_max(self.settings),
            commands: Some(Arc::new(node_tools::cli::setup::ClerkCommands::default())),
        };
        let api = api::Api::new(ports, Arc::clone(&publisher), settings);
        let publish = |(publisher, stop)| Publisher::run(publisher, stopped(stop));
        runtimes.publisher.spawn(supervise(
            "publisher",
            (Arc::clone(&publisher), self.stop.clone()),
            publish,
        ));
        runtimes
            .publisher
            .spawn(supervise("search index", api.clone(), |api| async move { api.read_names().await }));
        // This task restarts itself, without loading the saved trends again.
        let files: Arc<dyn api_reads::ports::DerivedFiles> = gateway;
        runtimes.publisher.spawn(api.keep_trends(Arc::clone(&files)));
        runtimes.ops.spawn(supervise("console history", (api.clone(), files), |(api, files)| {
            api.keep_history(files)
        }));
        let serves_name = officer.is_some() && self.settings.listeners.https.address.is_some();
        let shares = ConnectionShares::of(&self.settings.limits, serves_name);
        let limited = self.limited(Limits::public(), shares.public);
        let routes = api::public_router(&api);
        let front = Front::new(Arc::clone(&publisher), routes);
        let start = ThreadStart { name: "public", begin: || nice(PUBLIC_NICENESS) };
        let counters = api.counters();
        // The proxy list was validated when the settings were loaded, so the default is never used.
        let proxies = |listener: &ProxiedListener| listener.trusted_proxies().unwrap_or_default();
        let fronted = (&proxies(&self.settings.listeners.public), &counters.public);
        let accept: Arc<dyn Accept> = if self.settings.tls.public {
            Arc::new(TlsAccept::new(Arc::clone(self.tls), Side::Officers))
        } else {
            Arc::new(Plain)
        };
        let ready: Arc<dyn Ready> = publisher;
        let public = on_threads(public, fronted, (ready, front, accept), limited, start, &self.stop);
        let trusted_proxies = self.settings.listeners.officer.as_ref().map(proxies).unwrap_or_default();
        let officer = officer.map(|officer| {
            let accept: Arc<dyn Accept> = Arc::new(TlsAccept::new(Arc::clone(self.tls), Side::Officers));
            let limited = self.limited(Limits::officer(), shares.officer);
            let server = Server::new(officer, accept, limited)
                .with_proxies(trusted_proxies)
                .with_counters(counters.officer);
            let routes = api::OfficerService::new(&api, api::officer_router(&api));
            runtimes.officer.spawn(server.run(routes, stopped(self.stop.clone())))
        });
        let https = if serves_name { self.public_name(&api, start, runtimes)? } else { Vec::new() };
        let threads =
            public.into_iter().map(|end| ("public", end)).chain(https.into_iter().map(|end| ("https", end)));
        let threads = threads.map(|(name, end)| {
            let ended = || io::Error::other("a listener's thread ended without a result");
            (name, runtimes.officer.spawn(async move { end.await.unwrap_or_else(|_| Err(ended())) }))
        });
        let officer = officer.map(|serving| ("officer", serving));
        Ok((api, threads.chain(officer).collect()))
    }

    fn public_name(
        &self,
        api: &api::Api,
        public: ThreadStart,
        runtimes: &Runtimes,
    ) -> Result<Vec<oneshot::Receiver<io::Result<()>>>, Failure> {
        let threads = public_name::Threads {
            readers: ThreadStart { name: "https", ..public },
            officers: runtimes.officer.handle().clone(),
            known: runtimes.known.handle().clone(),
            gate: runtimes.ops.handle().clone(),
        };
        public_name::serve(self.settings, self.tls, self.gateway, api, &threads, &self.stop)
    }

    fn ops(&self, ops: TcpListener, api: &api::Api) -> Server {
        let accept: Arc<dyn Accept> = if self.ops_is_local {
            Arc::new(Plain)
        } else {
            Arc::new(TlsAccept::new(Arc::clone(self.tls), Side::Operators))
        };
        let limited = self.limited(Limits::ops(), self.settings.limits.ops_connections);
        Server::new(ops, accept, limited).with_counters(api.counters().ops)
    }

    fn limited(&self, base: Limits, connections_max: usize) -> Limits {
        let shutdown_timeout = Duration::from_millis(self.settings.limits.drain_ms);
        Limits { connections_max, shutdown_timeout, ..base }
    }
}

impl RunningNode {
    /// Waits until a listener ends by an error or a panic, and returns its name. Its socket is closed, so only a
    /// restart of the process helps.
    pub async fn ended_listener(&self) -> &'static str {
        let servers = self.servers.iter().map(|(name, task)| (*name, task));
        first_ended(&servers.chain([("ops", &self.ops), ("peer", &self.peers)]).collect::<Vec<_>>()).await
    }

    /// Graceful shutdown: reports not ready, transfers leadership, finishes requests and flushes the state. The ops
    /// listener closes first, so that waiting for ops requests adds no downtime for officers and the public.
    pub async fn stop(mut self) -> Result<(), Failure> {
        self.gateway.stopping();
        if self.cluster.is_leader() {
            // Transfer leadership before the listeners close. Requests that arrive meanwhile then wait and are
            // forwarded, instead of failing.
            match self.cluster.transfer(None).await {
                Ok(leader) => tracing::info!(leader = leader.0, "leadership transferred"),
                Err(error) => tracing::warn!(%error, "leadership transfer failed"),
            }
        }
        if let Err(error) = self.cluster.flush().await {
            tracing::warn!(%error, "the state was not flushed before the listeners closed");
        }
        self.stopping_ops.send_replace(true);
        let ops = tokio::time::timeout(OPS_FIRST_MAX, &mut self.ops).await;
        self.api.leave();
        self.stopping.send_replace(true);
        for (listener, server) in self.servers {
            log_closed(listener, server.await);
        }
        log_closed("ops", if let Ok(ended) = ops { ended } else { self.ops.await });
        self.stopping_peers.send_replace(true);
        if let Err(error) = self.peers.await.map_err(io::Error::other).flatten() {
            tracing::warn!(%error, "the peer listener did not stop cleanly");
        }
        self.cluster.wait_quiet().await;
        let flushed = self.cluster.shutdown().await;
        tracing::info!("stopped");
        flushed.map_err(|error| Failure::precondition(error.to_string()))
    }
}

async fn first_ended<T>(tasks: &[(&'static str, &JoinHandle<T>)]) -> &'static str {
    // Poll, because `stop` must still be able to await each task's result.
    loop {
        if let Some((name, _)) = tasks.iter().find(|(_, task)| task.is_finished()) {
            return name;
        }
        tokio::time::sleep(LISTENERS_INTERVAL).await;
    }
}

fn log_closed(listener: &str, ended: Result<io::Result<()>, JoinError>) {
    match ended.map_err(io::Error::other).flatten() {
        Ok(()) => tracing::info!(listener, "listener closed after answering all requests"),
        Err(error) => tracing::warn!(listener, %error, "listener stopped with an error"),
    }
}

async fn stopped(mut stop: watch::Receiver<bool>) {
    // A dropped sender also means stop.
    drop(stop.wait_for(|stop| *stop).await);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn listener_that_panics_is_noticed() {
        let running = tokio::spawn(std::future::pending::<()>());
        let broken = tokio::spawn(async { panic!("test") });
        assert_eq!(first_ended(&[("public", &running), ("officer", &broken)]).await, "officer");
    }
}
