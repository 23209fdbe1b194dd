//! The accept loop.
//!
//! It never waits for a single client. When it returns, all its connections are closed.

use std::convert::Infallible;
use std::io;
use std::net::{SocketAddr, TcpListener};
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use http::{Request, Response};
use http_body::Body;
use tokio::net::TcpStream;
use tokio::sync::{Semaphore, mpsc, watch};
use tokio::task::JoinSet;
use tower::Service;

use super::connection::{self, ListenerState};
use super::handshakes::Handshakes;
use super::lanes::Pool;
use super::per_address::{AddressCounters, per_address_limit};
use super::{Accept, BoxError, Counters, HttpStream, Lanes, Limits, Plain, Proxies, Ready, RequestBody};

/// Pause after `accept` fails for lack of descriptors or memory. An immediate retry would only burn CPU.
const ACCEPT_PAUSE: Duration = Duration::from_millis(50);

pub struct Server {
    listener: TcpListener,
    accept: Arc<dyn Accept>,
    limits: Limits,
    ready: Option<Arc<dyn Ready>>,
    proxies: Proxies,
    counters: Arc<Counters>,
    lanes: Option<Arc<Lanes>>,
}

impl Server {
    /// Creates a server. The caller binds the listener, so the caller also handles the error if the port is in use.
    pub fn new(listener: TcpListener, accept: Arc<dyn Accept>, limits: Limits) -> Self {
        let (proxies, counters) = Default::default();
        Self { listener, accept, limits, ready: None, proxies, counters, lanes: None }
    }

    /// Enables the HTTP/1 fast path. A request goes to the service only if the fast path cannot answer it from `ready`.
    #[must_use]
    pub fn with_ready(self, ready: Arc<dyn Ready>) -> Self {
        Self { ready: Some(ready), ..self }
    }

    #[must_use]
    pub fn with_proxies(self, proxies: Proxies) -> Self {
        Self { proxies, ..self }
    }

    /// Makes a full listener evict a reader instead of refusing a new connection. Connections with a session leave this
    /// server's thread, and do not count against [`Limits::connections_max`].
    ///
    /// The socket must belong to this server alone: at a stop, it also serves the connections in the kernel's queue.
    #[must_use]
    pub fn with_lanes(self, lanes: Arc<Lanes>) -> Self {
        Self { lanes: Some(lanes), ..self }
    }

    /// Shares counters with other servers on the same address.
    #[must_use]
    pub fn with_counters(self, counters: Arc<Counters>) -> Self {
        Self { counters, ..self }
    }

    /// This listener's counters. They stay readable after the server stops.
    pub fn counters(&self) -> Arc<Counters> {
        Arc::clone(&self.counters)
    }

    /// Serves until `stop` resolves. Requests in flight then get [`Limits::shutdown_timeout`] to finish before they are
    /// aborted. Fails only if the socket is unusable.
    pub async fn run<S, B>(self, service: S, stop: impl Future<Output = ()>) -> io::Result<()>
    where
        S: Service<Request<RequestBody>, Response = Response<B>, Error = Infallible>,
        S: Clone + Send + Sync + 'static,
        S::Future: Send + 'static,
        B: Body<Data = Bytes> + Send + Unpin + 'static,
        B::Error: Into<BoxError>,
    {
        let Self { listener, accept, limits, ready, proxies, counters, lanes } = self;
        listener.set_nonblocking(true)?;
        let listener = tokio::net::TcpListener::from_std(listener)?;
        let handshakes = accept.has_handshake().then(|| Handshakes::new(limits.handshakes_max));
        let pool =
            lanes.map(|lanes| Arc::new(Pool::new(lanes, limits.connections_max, Arc::clone(&counters))));
        let admitter = Admitter {
            shared: Arc::new(ListenerState { accept, service, limits, ready, proxies, counters, handshakes }),
            permits: Arc::new(Semaphore::new(limits.connections_max)),
            by_address: AddressCounters::default(),
            pool,
            stopping: watch::Sender::new(false),
        };
        let mut connections = JoinSet::new();
        let mut stop = std::pin::pin!(stop);
        loop {
            let accepted = tokio::select! {
                biased;
                () = stop.as_mut() => break,
                Some(_ended) = connections.join_next() => continue,
                accepted = async { admitter.wait_for_space().await; listener.accept().await } => accepted,
            };
            match accepted {
                Ok((connection, remote)) => admitter.admit(connection, remote, &mut connections),
                Err(_) => tokio::time::sleep(ACCEPT_PAUSE).await,
            }
        }
        if admitter.pool.is_some() {
            for (connection, remote) in close(listener, admitter.permits.available_permits()) {
                admitter.admit(connection, remote, &mut connections);
            }
        } else {
            drop(listener);
        }
        admitter.stopping.send_replace(true);
        finish(connections, limits.shutdown_timeout).await;
        Ok(())
    }
}

/// Serves the connections that another listener has accepted and set up, until `stop` resolves.
pub async fn serve_forwarded<S, B>(
    mut forwarded: mpsc::Receiver<(HttpStream, SocketAddr)>,
    limits: Limits,
    counters: Arc<Counters>,
    service: S,
    stop: impl Future<Output = ()>,
) where
    S: Service<Request<RequestBody>, Response = Response<B>, Error = Infallible>,
    S: Clone + Send + Sync + 'static,
    S::Future: Send + 'static,
    B: Body<Data = Bytes> + Send + Unpin + 'static,
    B::Error: Into<BoxError>,
{
    let (accept, proxies) = (Arc::new(Plain), Proxies::default());
    let shared =
        Arc::new(ListenerState { accept, service, limits, ready: None, proxies, counters, handshakes: None });
    let stopping = watch::Sender::new(false);
    let mut connections = JoinSet::new();
    let mut stop = std::pin::pin!(stop);
    loop {
        let (stream, remote) = tokio::select! {
            biased;
            () = stop.as_mut() => break,
            Some(_ended) = connections.join_next() => continue,
            Some(next) = forwarded.recv() => next,
        };
        if connections.len() >= limits.connections_max {
            shared.counters.shed();
            continue;
        }
        let open = Open::new(Arc::clone(&shared.counters));
        let (shared, stopping) = (Arc::clone(&shared), stopping.subscribe());
        connections.spawn(async move {
            connection::serve_established(stream, remote, remote.ip(), shared, None, stopping).await;
            drop(open);
        });
    }
    drop(forwarded);
    stopping.send_replace(true);
    finish(connections, limits.shutdown_timeout).await;
}

/// Waits for the connections to end, and aborts them after the grace period.
async fn finish(mut connections: JoinSet<()>, grace: Duration) {
    let finished = async { while connections.join_next().await.is_some() {} };
    if tokio::time::timeout(grace, finished).await.is_err() {
        tracing::info!(connections = connections.len(), "grace period ended; aborting open connections");
        connections.shutdown().await;
    }
}

/// Closes a listening socket, and returns up to `count_max` connections that wait in its queue. The kernel would reset
/// them.
fn close(listener: tokio::net::TcpListener, count_max: usize) -> Vec<(TcpStream, SocketAddr)> {
    let Ok(listener) = listener.into_std() else { return Vec::new() };
    let next = || {
        let (connection, remote) = listener.accept().ok()?;
        connection.set_nonblocking(true).ok()?;
        Some((TcpStream::from_std(connection).ok()?, remote))
    };
    std::iter::from_fn(next).take(count_max).collect()
}

/// Applies the connection limits to accepted connections, and starts their tasks.
struct Admitter<S> {
    shared: Arc<ListenerState<S>>,
    permits: Arc<Semaphore>,
    by_address: AddressCounters,
    /// `None` on a listener without lanes.
    pool: Option<Arc<Pool>>,
    stopping: watch::Sender<bool>,
}

impl<S, B> Admitter<S>
where
    S: Service<Request<RequestBody>, Response = Response<B>, Error = Infallible>,
    S: Clone + Send + Sync + 'static,
    S::Future: Send + 'static,
    B: Body<Data = Bytes> + Send + Unpin + 'static,
    B::Error: Into<BoxError>,
{
    /// With lanes, waits until an evicted connection has closed. New connections wait in the kernel's queue meanwhile.
    async fn wait_for_space(&self) {
        if self.pool.is_some() {
            drop(self.permits.acquire().await);
        }
    }

    fn admit(&self, connection: TcpStream, remote: SocketAddr, tasks: &mut JoinSet<()>) {
        let ListenerState { limits, proxies, counters, .. } = &*self.shared;
        let Ok(permit) = Arc::clone(&self.permits).try_acquire_owned() else { return counters.shed() };
        let serve = |lane| {
            let open = Open::new(Arc::clone(counters));
            let serving = connection::serve(
                connection,
                remote,
                Arc::clone(&self.shared),
                lane,
                self.stopping.subscribe(),
            );
            (open, serving)
        };
        if let Some(pool) = &self.pool {
            let admission = pool.admit(remote.ip(), permit);
            let (open, serving) = serve(Some(admission.lane()));
            let running = admission.run(Box::pin(serving));
            tasks.spawn(async move {
                running.await;
                drop(open);
            });
            return;
        }
        // A proxy forwards connections from many clients, so it must enforce per-client limits itself.
        let share = if proxies.contains(remote.ip()) {
            None
        } else {
            let open = limits.connections_max - self.permits.available_permits();
            let share = self.by_address.enter(remote.ip(), per_address_limit(limits.connections_max, open));
            if share.is_none() {
                return counters.shed();
            }
            share
        };
        let (open, serving) = serve(None);
        tasks.spawn(async move {
            serving.await;
            drop(open);
            drop(share);
            drop(permit);
        });
    }
}

/// A guard that counts a connection as open. Dropping it counts the connection as closed, even if the task was aborted.
struct Open(Arc<Counters>);

impl Open {
    fn new(counters: Arc<Counters>) -> Self {
        counters.opened();
        Self(counters)
    }
}

impl Drop for Open {
    fn drop(&mut self) {
        self.0.closed();
    }
}
