//! A port that the node closes and opens again while it runs.

use std::io;
use std::net::{SocketAddr, TcpListener};
use std::time::Duration;

use cluster::Reminders;
use futures_util::future::BoxFuture;
use futures_util::stream::FuturesUnordered;
use futures_util::{FutureExt as _, StreamExt as _, TryStreamExt as _};
use tokio::sync::{oneshot, watch};

use crate::listeners;

/// Pause after the port could not be opened.
const BIND_PAUSE: Duration = Duration::from_millis(500);

/// One thread's socket on an address.
pub(super) struct Port {
    pub(super) address: SocketAddr,
    pub(super) is_open: watch::Receiver<bool>,
    pub(super) stop: watch::Receiver<bool>,
}

impl Port {
    /// Runs a server whenever the port is open, until the node stops. `server` gets the socket, and a future that
    /// resolves when it must close the socket and finish its requests.
    pub(super) async fn serve<F: Future<Output = io::Result<()>>>(
        mut self,
        server: impl Fn(TcpListener, BoxFuture<'static, ()>) -> F,
    ) -> io::Result<()> {
        // The servers are no tasks, because an accept loop must not wait in the queue of the readers' tasks.
        let mut servers = FuturesUnordered::new();
        while let Some(socket) = beside(&mut servers, self.open()).await? {
            let (close, closed) = oneshot::channel::<()>();
            servers.push(server(socket, closed.map(drop).boxed()));
            beside(&mut servers, self.closed()).await?;
            drop(close);
            // The port may reopen while one server still finishes its requests.
            while servers.len() > 1 {
                servers.try_next().await?;
            }
        }
        servers.try_collect().await
    }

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

/// Runs the servers until `work` has finished. Fails if one of them fails.
async fn beside<T>(
    servers: &mut FuturesUnordered<impl Future<Output = io::Result<()>>>,
    work: impl Future<Output = T>,
) -> io::Result<T> {
    let mut work = std::pin::pin!(work);
    loop {
        tokio::select! {
            biased;
            Some(ended) = servers.next() => ended?,
            result = &mut work => return Ok(result),
        }
    }
}
