//! The accept loop.
//!
//! It never waits for a single client. When it returns, all its connections are closed.

use std::convert::Infallible;
use std::io;
use std::net::TcpListener;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use http::{Request, Response};
use http_body::Body;
use tokio::sync::{Semaphore, watch};
use tokio::task::JoinSet;
use tower::Service;

use super::connection::{self, ListenerState};
use super::handshakes::Handshakes;
use super::per_address::{AddressCounters, per_address_limit};
use super::{Accept, BoxError, Counters, Limits, Proxies, Ready, RequestBody};

/// Pause after `accept` fails for lack of descriptors or memory. An immediate retry would only burn CPU.
const ACCEPT_PAUSE: Duration = Duration::from_millis(50);

pub struct Server {
    listener: TcpListener,
    accept: Arc<dyn Accept>,
    limits: Limits,
    ready: Option<Arc<dyn Ready>>,
    proxies: Proxies,
    counters: Arc<Counters>,
}

impl Server {
    /// Creates a server. The caller binds the listener, so the caller also handles the error if the port is in use.
    pub fn new(listener: TcpListener, accept: Arc<dyn Accept>, limits: Limits) -> Self {
        Self { listener, accept, limits, ready: None, proxies: Proxies::default(), counters: Arc::default() }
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
        let Self { listener, accept, limits, ready, proxies, counters } = self;
        listener.set_nonblocking(true)?;
        let listener = tokio::net::TcpListener::from_std(listener)?;
        let handshakes = accept.has_handshake().then(|| Handshakes::new(limits.handshakes_max));
        let by_address = AddressCounters::default();
        let (stopping, _) = watch::channel(false);
        let mut connections = JoinSet::new();
        let shared = Arc::new(ListenerState {
            accept,
            service,
            limits,
            ready,
            proxies,
            counters: Arc::clone(&counters),
            handshakes,
        });
        let permits = Arc::new(Semaphore::new(limits.connections_max));
        let mut stop = std::pin::pin!(stop);
        loop {
            let accepted = tokio::select! {
                biased;
                () = stop.as_mut() => break,
                Some(_ended) = connections.join_next() => continue,
                accepted = listener.accept() => accepted,
            };
            let Ok((connection, remote)) = accepted else {
                tokio::time::sleep(ACCEPT_PAUSE).await;
                continue;
            };
            let Ok(permit) = Arc::clone(&permits).try_acquire_owned() else {
                counters.shed();
                continue;
            };
            // A proxy forwards connections from many clients, so it must enforce per-client limits itself.
            let share = if shared.proxies.contains(remote.ip()) {
                None
            } else {
                let open = limits.connections_max - permits.available_permits();
                let share = by_address.enter(remote.ip(), per_address_limit(limits.connections_max, open));
                if share.is_none() {
                    counters.shed();
                    continue;
                }
                share
            };
            let open = Open::new(Arc::clone(&counters));
            let serving = connection::serve(connection, remote, Arc::clone(&shared), stopping.subscribe());
            connections.spawn(async move {
                serving.await;
                drop(open);
                drop(share);
                drop(permit);
            });
        }
        drop(listener);
        stopping.send_replace(true);
        let finished = async { while connections.join_next().await.is_some() {} };
        if tokio::time::timeout(limits.shutdown_timeout, finished).await.is_err() {
            tracing::info!(connections = connections.len(), "grace period ended; aborting open connections");
            connections.shutdown().await;
        }
        Ok(())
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
