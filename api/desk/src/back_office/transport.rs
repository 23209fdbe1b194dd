//! The back office's transport: it calls the API's routes in-process.
//!
//! A call carries the user's session token and client address, and nothing else that the API trusts. The back office
//! therefore has exactly the account's permissions, and rate limits apply to the user.

use std::sync::Arc;
use std::time::Duration;

use api_contract::client::{Client, ClientSettings, Transport, TransportError};
use api_contract::limits::UPLOAD_BYTES_MAX;
use api_http::RemoteAddress;
use api_http::address::ClientAddress;
use axum::Router;
use axum::body::Body;
use bytes::Bytes;
use futures_util::FutureExt as _;
use futures_util::future::BoxFuture;
use http::{Extensions, Request, Response};
use http_body_util::{BodyExt as _, Limited};
use tally::units;
use tokio::time::Instant;
use tower::ServiceExt as _;

/// Timeout of one call including retries, in milliseconds.
const CALL_MS_MAX: u64 = 8_000;

/// Calls the API's routes within this process, and passes on the user's client address.
pub(super) struct InProcessTransport {
    routes: Router,
    socket: Option<RemoteAddress>,
    client_address: Option<ClientAddress>,
    began: Instant,
}

/// A client of the API in this process.
pub(super) fn client(
    routes: &Router,
    extensions: &Extensions,
    token: Option<String>,
) -> Client<InProcessTransport> {
    let transport = InProcessTransport {
        routes: routes.clone(),
        socket: extensions.get::<RemoteAddress>().copied(),
        client_address: extensions.get::<ClientAddress>().copied(),
        began: Instant::now(),
    };
    let settings = ClientSettings {
        deadline_ms: CALL_MS_MAX,
        attempt_ms: CALL_MS_MAX,
        ..ClientSettings::new(vec!["http://desk".to_owned()])
    };
    let client = Client::new(Arc::new(transport), settings);
    client.set_token(token);
    client
}

impl Transport for InProcessTransport {
    fn send(
        &self,
        _: &str,
        request: Request<Bytes>,
    ) -> BoxFuture<'static, Result<Response<Bytes>, TransportError>> {
        let mut request = request.map(Body::from);
        if let Some(socket) = self.socket {
            request.extensions_mut().insert(socket);
        }
        if let Some(client_address) = self.client_address {
            request.extensions_mut().insert(client_address);
        }
        let routes = self.routes.clone();
        async move {
            let Ok(response) = routes.oneshot(request).await;
            let (parts, body) = response.into_parts();
            let most = usize::try_from(UPLOAD_BYTES_MAX).unwrap_or(usize::MAX);
            let bytes = Limited::new(body, most).collect().await;
            let bytes = bytes.map_err(|error| TransportError::new(error.to_string()))?.to_bytes();
            Ok(Response::from_parts(parts, bytes))
        }
        .boxed()
    }

    fn pause(&self, milliseconds: u64) -> BoxFuture<'static, ()> {
        tokio::time::sleep(Duration::from_millis(milliseconds)).boxed()
    }

    fn now_ms(&self) -> u64 {
        units::millis(self.began.elapsed())
    }

    fn random(&self) -> u64 {
        // Used only for retry jitter.
        uuid::Uuid::new_v4().as_u64_pair().0
    }
}
