//! Serves requests from peers.
//!
//! Invariant: a request's body is read only after its sender is verified. A refusal gives its reason in plain text.

pub(crate) mod dispatch;
mod forward;
mod history;
pub(crate) mod raft;
mod refusal;
pub(crate) mod snapshot;

use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use http::{Request, Response};
use hyper::body::Incoming;
use hyper::service::service_fn;
use hyper_util::rt::{TokioIo, TokioTimer};
use store::Engine;
use tokio::sync::{Semaphore, watch};

use self::dispatch::{Handlers, read_frame};
use self::refusal::Refusal;
use crate::dial::{BoxedIo, PeerIdentity};
use crate::local::LocalNode;
use crate::rpc::body::PeerBody;
use crate::rpc::clones::CLONE_HEADER;
use crate::rpc::connection::WINDOW_BYTES;
use crate::rpc::identity::{self, Envelope, IdentityError};
use crate::rpc::route::Route;
use crate::runtime::Executor;
use crate::settings::PEER_CONNECTIONS_MAX;

const KEEP_ALIVE: Duration = Duration::from_secs(1);
const STREAMS_MAX: u32 = 1_024;

/// Serves inbound peer connections, and verifies the sender of each request.
pub(crate) struct PeerServer<E: Engine> {
    node: Arc<LocalNode<E>>,
    handlers: Handlers<E>,
    connections: Semaphore,
    close_signal: watch::Sender<()>,
}

impl<E: Engine> PeerServer<E> {
    pub(crate) fn new(node: Arc<LocalNode<E>>, handlers: Handlers<E>) -> Self {
        Self {
            node,
            handlers,
            connections: Semaphore::new(PEER_CONNECTIONS_MAX),
            close_signal: watch::Sender::default(),
        }
    }

    pub(crate) fn close_connections(&self) {
        self.close_signal.send_replace(());
    }

    pub(crate) fn serve(
        self: &Arc<Self>,
        io: BoxedIo,
        identity: PeerIdentity,
    ) -> impl Future<Output = ()> + Send + 'static {
        let server = Arc::clone(self);
        async move {
            let Ok(_slot) = server.connections.try_acquire() else {
                tracing::warn!(peer = identity.node.0, "too many peer connections; one was closed");
                return;
            };
            let service = service_fn(|request| {
                let server = Arc::clone(&server);
                async move { Ok::<_, Infallible>(server.respond(request, identity).await) }
            });
            let connection = hyper::server::conn::http2::Builder::new(Executor)
                .timer(TokioTimer::new())
                .initial_stream_window_size(WINDOW_BYTES)
                .initial_connection_window_size(WINDOW_BYTES)
                .max_frame_size(256 * 1024)
                .max_concurrent_streams(STREAMS_MAX)
                .keep_alive_interval(KEEP_ALIVE)
                .keep_alive_timeout(KEEP_ALIVE)
                .auto_date_header(false)
                .serve_connection(TokioIo::new(io), service);
            // A stopping node closes its connections at once, so that peers fail over.
            let stopped = std::pin::pin!(server.node.stopped());
            let mut close_signal = server.close_signal.subscribe();
            let close_signal = std::pin::pin!(close_signal.changed());
            let over = futures_util::future::select(stopped, close_signal);
            match futures_util::future::select(std::pin::pin!(connection), over).await {
                futures_util::future::Either::Left((Err(error), _)) => {
                    tracing::debug!(%error, peer = identity.node.0, "an inbound peer connection ended");
                }
                futures_util::future::Either::Left((Ok(()), _)) | futures_util::future::Either::Right(_) => {}
            }
        }
    }

    async fn respond(&self, request: Request<Incoming>, certificate: PeerIdentity) -> Response<PeerBody> {
        let peer = certificate.node;
        let runs = self.node.peers().runs();
        let greeting = Route::of_path(request.uri().path()) == Some(Route::Hello);
        let cloned = greeting && runs.is_clone(peer, request.headers());
        let mut answer = self.answer(request, certificate).await;
        if cloned && answer.is_ok() {
            answer = Err(IdentityError::Cloned(peer.0).into());
        }
        match answer {
            Ok(body) => {
                let mut response = Response::new(body);
                if greeting {
                    runs.introduce(response.headers_mut());
                    self.node.peers().reach().write_header(response.headers_mut());
                }
                response
            }
            Err(Refusal(status, text)) => {
                if self.node.reminders().due((peer, status.canonical_reason().unwrap_or_default())) {
                    tracing::warn!(peer = peer.0, %status, text, "a peer's request was refused");
                }
                let mut response = Response::new(PeerBody::whole(Bytes::from(text)));
                *response.status_mut() = status;
                let epoch = http::HeaderValue::from(self.node.peers().myself().epoch);
                response.headers_mut().insert(identity::EPOCH_HEADER, epoch);
                if cloned {
                    response.headers_mut().insert(CLONE_HEADER, http::HeaderValue::from_static("1"));
                }
                response
            }
        }
    }

    async fn answer(
        &self,
        request: Request<Incoming>,
        certificate: PeerIdentity,
    ) -> Result<PeerBody, Refusal> {
        let (head, body) = request.into_parts();
        let header = head.headers.get(identity::HEADER).ok_or(IdentityError::Missing)?;
        let envelope = Envelope::from_header(header)?;
        let known = self.node.member(envelope.from).map(|member| member.incarnation);
        let checked = self.node.peers().myself().check(&envelope, &certificate, known);
        // A newer epoch makes this node stop, so accept one only from a trusted sender. The sender must have a voter's
        // certificate, and the node id in its header must match that certificate.
        let is_trusted = !certificate.edge && certificate.node == envelope.from;
        if let Err(IdentityError::Epoch { theirs, .. }) = checked
            && is_trusted
        {
            self.node.peers().newest_epoch().record(theirs);
        }
        checked?;
        let route = Route::of_path(head.uri.path());
        if certificate.edge && !route.is_some_and(Route::is_open_to_edges) {
            return Err(IdentityError::EdgeForbidden.into());
        }
        // Only the leader checks membership, because a follower's view may be stale.
        if route.is_some_and(Route::is_for_members_only) && self.node.is_leader() && known.is_none() {
            return Err(IdentityError::NotAMember(envelope.from.0).into());
        }
        let Some(route) = route else {
            read_frame(body).await?;
            return Err(Refusal::unknown_route());
        };
        self.handlers.dispatch(route, body, certificate.node).await
    }
}
