//! Serves one listening address with several sockets, each with its own single-threaded server.
//!
//! The threads are dedicated and share no run queue or lock. The kernel spreads connections over the sockets
//! (`SO_REUSEPORT`), and the connection limit is divided among them.

use std::convert::Infallible;
use std::io;
use std::net::TcpListener;
use std::sync::Arc;

use bytes::Bytes;
use http::{Request, Response};
use http_body::Body;
use tokio::runtime::Builder;
use tokio::sync::{oneshot, watch};
use tower::Service;

use super::{Accept, BoxError, Counters, Limits, Proxies, Ready, RequestBody, Server};

/// Maximum number of blocking threads per server thread, for disk reads and compression. Each kind of blocking work has
/// its own concurrency limit (`api_reads::blocking::BlockingPool`, `publisher::demand`, `routes::feed`). This number
/// exceeds the sum of those limits, so no kind of work waits for a thread that another kind holds.
const BLOCKING_THREADS_MAX: usize = 12;

#[derive(Clone, Copy, Debug)]
pub struct ThreadStart {
    /// The thread name; a number is appended.
    pub name: &'static str,
    /// Each new thread calls this before it starts serving, for example to lower its priority.
    pub begin: fn(),
}

/// Serves each socket on its own thread until `stop` turns true. Returns a receiver for each thread's result.
pub fn on_threads<S, B>(
    sockets: Vec<TcpListener>,
    (proxies, counters): (&Proxies, &Arc<Counters>),
    (ready, service, accept): (Arc<dyn Ready>, S, Arc<dyn Accept>),
    limits: Limits,
    start: ThreadStart,
    stop: &watch::Receiver<bool>,
) -> Vec<oneshot::Receiver<io::Result<()>>>
where
    S: Service<Request<RequestBody>, Response = Response<B>, Error = Infallible>,
    S: Clone + Send + Sync + 'static,
    S::Future: Send + 'static,
    B: Body<Data = Bytes> + Send + Unpin + 'static,
    B::Error: Into<BoxError>,
{
    let share = limits.connections_max.div_ceil(sockets.len().max(1));
    let limits = Limits { connections_max: share, ..limits };
    let mut ends = Vec::with_capacity(sockets.len());
    for (number, socket) in (1_usize..).zip(sockets) {
        let server = Server::new(socket, Arc::clone(&accept), limits)
            .with_ready(Arc::clone(&ready))
            .with_proxies(proxies.clone())
            .with_counters(Arc::clone(counters));
        let mut stop = stop.clone();
        let stopped = async move { drop(stop.wait_for(|stop| *stop).await) };
        ends.push(on_thread(start, number, server.run(service.clone(), stopped)));
    }
    ends
}

/// Runs `serving` on a new thread with its own runtime. Returns a receiver for the result.
pub fn on_thread(
    start: ThreadStart,
    number: usize,
    serving: impl Future<Output = io::Result<()>> + Send + 'static,
) -> oneshot::Receiver<io::Result<()>> {
    let (sender, end) = oneshot::channel();
    let thread = std::thread::Builder::new().name(format!("{}-{number}", start.name));
    let started = thread.spawn(move || {
        (start.begin)();
        let runtime = Builder::new_current_thread()
            .max_blocking_threads(BLOCKING_THREADS_MAX)
            .thread_name("public-aside")
            .on_thread_start(start.begin)
            .enable_all()
            .build();
        // Ignore a failed send: the receiver is gone only when the node is exiting.
        drop(sender.send(runtime.and_then(|runtime| runtime.block_on(serving))));
    });
    if let Err(error) = started {
        // Only log the error. The sender is dropped, so the caller's receiver reports the failure.
        tracing::error!(%error, "cannot start a server thread");
    }
    end
}
