//! The HTTP listener for SMS providers.
//!
//! Invariant: a body is read only after the token is verified, and a 200 for a message means that it is on disk.

use std::convert::Infallible;
use std::net::{SocketAddr, TcpListener};
use std::path::Path;
use std::sync::Arc;

use api_http::{Limits, Plain, RequestBody, Server};
use bytes::Bytes;
use http::header::{ALLOW, CACHE_CONTROL, CONTENT_TYPE, RETRY_AFTER, WWW_AUTHENTICATE};
use http::{HeaderName, HeaderValue, Method, Request, Response, StatusCode};
use http_body_util::{BodyExt as _, Full, Limited};
use node_setup::failure::Failure;
use node_setup::text;
use sha2::{Digest as _, Sha256};
use subtle::ConstantTimeEq as _;
use tokio::sync::{mpsc, oneshot};

use super::engine::Event;
use super::now_ms;
use super::posts::{self, Format, PostError};
use super::responses::Post;

/// Limit for a request body. The longest text takes 5 KiB when escaped, and providers add up to 2 KiB of other fields.
const BODY_BYTES_MAX: usize = 32 * 1024;
/// Connection limit. It keeps the process below 1,024 file descriptors, including those for a batch of outbox files and
/// for the connections to the nodes.
const CONNECTIONS_MAX: usize = 640;
/// Shortest allowed token. Failed attempts are not rate-limited, so the token must be too long to guess.
const TOKEN_CHARACTERS_MIN: usize = 16;
const TOKEN_FILE_BYTES_MAX: u64 = 1_024;

/// A bound socket, and the hash of the token that providers must send.
pub struct Listener {
    socket: TcpListener,
    token_hash: [u8; 32],
}

fn response(status: StatusCode, (media_type, body): (&'static str, String)) -> Response<Full<Bytes>> {
    let mut response = Response::new(Full::from(body));
    *response.status_mut() = status;
    response.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static(media_type));
    response.headers_mut().insert(CACHE_CONTROL, HeaderValue::from_static("no-store"));
    response
}

fn refusal(
    status: StatusCode,
    text: &str,
    header: Option<(HeaderName, &'static str)>,
) -> Response<Full<Bytes>> {
    let mut response = response(status, Format::Plain.body(Some(&format!("{text}\n"))));
    response.headers_mut().extend(header.map(|(name, value)| (name, HeaderValue::from_static(value))));
    response
}

async fn handle(
    request: Request<RequestBody>,
    token_hash: [u8; 32],
    events: mpsc::Sender<Event>,
) -> Response<Full<Bytes>> {
    let (head, body) = request.into_parts();
    if head.uri.path() != "/sms" {
        return refusal(StatusCode::NOT_FOUND, "Send messages to /sms.", None);
    }
    if ![Method::GET, Method::POST].contains(&head.method) {
        return refusal(StatusCode::METHOD_NOT_ALLOWED, "Use POST or GET.", Some((ALLOW, "GET, POST")));
    }
    if !posts::tokens(&head).iter().any(|token| Sha256::digest(token).as_slice().ct_eq(&token_hash).into()) {
        // Some providers send their password only after this challenge.
        let challenge = Some((WWW_AUTHENTICATE, "Basic realm=\"rakit sms\""));
        return refusal(
            StatusCode::UNAUTHORIZED,
            "Send the token as bearer, password or ?token=.",
            challenge,
        );
    }
    let Ok(body) = Limited::new(body, BODY_BYTES_MAX).collect().await else {
        return refusal(StatusCode::BAD_REQUEST, "The body is cut off, or larger than 32 KiB.", None);
    };
    let (message, format) = match posts::parse(&head, &body.to_bytes(), now_ms()) {
        Ok(parsed) => parsed,
        Err(PostError::OtherEvent) => return response(StatusCode::OK, Format::Silent.body(None)),
        Err(PostError::Incomplete) => {
            return refusal(StatusCode::BAD_REQUEST, "Send `from` and `text` as JSON, form or query.", None);
        }
    };
    let (responder, answer) = oneshot::channel();
    // If the engine has stopped, `send` fails and drops `responder`. The provider then gets the 503 below.
    drop(
        events.send(Event::post(Post { message, carries_answer: format != Format::Silent, responder })).await,
    );
    let Ok(answer) = answer.await else {
        let text = "The message is not stored; send it again.";
        return refusal(StatusCode::SERVICE_UNAVAILABLE, text, Some((RETRY_AFTER, "5")));
    };
    response(StatusCode::OK, format.body(answer.as_deref()))
}

impl Listener {
    pub fn bind(address: SocketAddr, token_file: &Path) -> Result<Self, Failure> {
        let token = node_client::table_file::read_text(token_file, TOKEN_FILE_BYTES_MAX)?;
        let token = token.trim_start_matches(node_client::password::BYTE_ORDER_MARK).trim();
        if token.len() < TOKEN_CHARACTERS_MIN || !token.bytes().all(|byte| byte.is_ascii_graphic()) {
            return Err(Failure::usage(text!(
                "--token-file: perlu paling sedikit {TOKEN_CHARACTERS_MIN} karakter ASCII tanpa spasi; buat dengan `openssl rand -hex 16`",
                "--token-file: needs at least {TOKEN_CHARACTERS_MIN} ASCII characters without spaces; make one with `openssl rand -hex 16`"
            )));
        }
        let socket = TcpListener::bind(address);
        let socket = socket.map_err(|error| Failure::precondition(format!("--listen {address}: {error}")))?;
        Ok(Self { socket, token_hash: Sha256::digest(token).into() })
    }

    pub fn address(&self) -> Option<SocketAddr> {
        self.socket.local_addr().ok()
    }

    /// Serves requests until the receiver of `events`, the gateway's `Engine`, has stopped.
    pub async fn serve(self, events: mpsc::Sender<Event>) -> Result<(), Failure> {
        let (token_hash, sender) = (self.token_hash, events.clone());
        let service = tower::service_fn(move |request| {
            let handled = handle(request, token_hash, sender.clone());
            async { Ok::<_, Infallible>(handled.await) }
        });
        let limits = Limits { connections_max: CONNECTIONS_MAX, ..Limits::public() };
        let served = Server::new(self.socket, Arc::new(Plain), limits).run(service, events.closed()).await;
        served.map_err(|error| Failure::failed(format!("--listen: {error}")))
    }
}
