//! `GET /events`: a region's state as server-sent events (WHATWG HTML, section 9.2).
//!
//! Invariant: event ids strictly increase on a connection. A client that reconnects to any node with its last id never
//! gets an older state. Each connection takes one of a limited number of slots and has a limited lifetime.

use std::convert::Infallible;
use std::time::Duration;

use api_contract::error::{Code, Problem};
use api_contract::limits::{EVENTS_MS_MAX, EVENTS_QUIET_MS};
use api_http::address::client_address;
use api_reads::slots::SlotPermit;
use api_site::publisher::Follower;
use axum::body::Body;
use axum::extract::{Request, State};
use axum::http::header::{ACCEPT, CACHE_CONTROL, CONTENT_TYPE};
use axum::http::{HeaderMap, HeaderName, HeaderValue};
use axum::response::Response;
use bytes::Bytes;
use futures_util::stream;
use tally::ids::ContestId;
use tally::region::RegionCode;
use tokio::sync::watch;
use tokio::time::Instant;

use super::params::{INTEGER_MAX, Params};
use super::{HandlerState, ViewStamp};

pub(super) const MEDIA_TYPE: &str = "text/event-stream";
const LAST_EVENT: HeaderName = HeaderName::from_static("last-event-id");
/// The first bytes of a stream: the reconnect delay in milliseconds.
const GREETING: &[u8] = b"retry: 3000\n\n";
/// The keep-alive comment for an idle stream.
const COMMENT: &[u8] = b":\n\n";

/// Minimum reconnect delay (`retry:`) after a browser's stream is refused, in milliseconds. The maximum is twice that.
const BUSY_RETRY_MS: u32 = 15_000;

/// Opens an event stream. A browser's `EventSource` stops reconnecting after any status other than 200. So instead of a
/// 429 or 503, a browser gets an empty stream with a long `retry:` delay.
pub(super) async fn events(
    State(state): State<HandlerState>,
    params: Params,
    request: Request,
) -> Result<Response, Problem> {
    let accepted = request.headers().get(ACCEPT).is_some_and(|accepted| accepted == MEDIA_TYPE);
    match open_stream(state, params, request).await {
        Err(problem) if accepted && matches!(problem.code.status().as_u16(), 429 | 503) => {
            let spread_ms = getrandom::u32().unwrap_or_default() % BUSY_RETRY_MS;
            Ok(event_stream(Body::from(format!("retry: {}\n\n", BUSY_RETRY_MS + spread_ms))))
        }
        answer => answer,
    }
}

fn event_stream(body: Body) -> Response {
    let mut response = Response::new(body);
    let headers = response.headers_mut();
    headers.insert(CONTENT_TYPE, HeaderValue::from_static(MEDIA_TYPE));
    headers.insert(CACHE_CONTROL, HeaderValue::from_static("no-store"));
    // nginx would buffer the stream otherwise.
    headers.insert("x-accel-buffering", HeaderValue::from_static("no"));
    response
}

async fn open_stream(state: HandlerState, params: Params, request: Request) -> Result<Response, Problem> {
    let (headers, address) = (request.headers(), client_address(request.extensions()));
    let needed = |name: &str| {
        params.one(name)?.ok_or_else(|| Problem::invalid_field(name, texts::parameter_missing()))
    };
    let missing = || Problem::with_detail(Code::NotFound, texts::contest_not_in_region());
    let (contest, region) = (needed("contest")?, needed("region")?);
    let last_event_id = read_last_event_id(headers)?;
    let options = params.read_options()?;
    let contest = ContestId::parse(contest).ok_or_else(missing)?;
    let region = RegionCode::parse(region).ok_or_else(missing)?;
    let place = state.api.0.events.take(address)?;
    // Wait until this node's data is as fresh as the client requested, so that the stream does not start with older
    // data.
    if state.view(options).await?.ledger()?.master_data.is_private() {
        // All clients of a region share one stream, so the back office gets none either.
        return Err(Problem::with_detail(Code::Forbidden, texts::count_private()));
    }
    let leaving = state.api.0.leaving.subscribe();
    let begun = state.api.0.publisher.follow(contest, region).await?;
    let (index, confirmed, follower) = begun.ok_or_else(missing)?;
    let mut response = event_stream(Body::from_stream(stream_of(follower, last_event_id, place, leaving)));
    response.extensions_mut().insert(ViewStamp { index, confirmed });
    Ok(response)
}

fn read_last_event_id(headers: &HeaderMap) -> Result<Option<u64>, Problem> {
    let Some(text) = headers.get(LAST_EVENT) else { return Ok(None) };
    let number = text.to_str().ok().and_then(|text| text.parse().ok());
    let number = number.filter(|number| *number <= INTEGER_MAX);
    let wrong = || Problem::invalid_field("Last-Event-ID", texts::event_id_wrong());
    number.map(Some).ok_or_else(wrong)
}

struct Connection {
    follower: Follower,
    /// Id of the last event sent on this connection.
    sent: Option<u64>,
    /// The last event id that the client saw before it reconnected. States older than this id are not sent.
    least: u64,
    retry_sent: bool,
    ends: Instant,
    leaving: watch::Receiver<bool>,
    _place: SlotPermit,
}

fn stream_of(
    follower: Follower,
    last_event_id: Option<u64>,
    place: SlotPermit,
    leaving: watch::Receiver<bool>,
) -> impl stream::Stream<Item = Result<Bytes, Infallible>> {
    let ends = Instant::now() + Duration::from_millis(EVENTS_MS_MAX);
    let least = last_event_id.unwrap_or(0);
    let connection =
        Connection { follower, sent: None, least, retry_sent: false, ends, leaving, _place: place };
    stream::unfold(connection, async |mut connection| {
        let bytes = connection.next().await?;
        Some((Ok(bytes), connection))
    })
}

impl Connection {
    /// The next bytes to send. `None` closes the connection, and the client reconnects.
    async fn next(&mut self) -> Option<Bytes> {
        if !std::mem::replace(&mut self.retry_sent, true) {
            return Some(Bytes::from_static(GREETING));
        }
        loop {
            if let Some(bytes) = self.unsent() {
                return Some(bytes);
            }
            tokio::select! {
                biased;
                () = tokio::time::sleep_until(self.ends) => return None,
                _ = self.leaving.wait_for(|leaving| *leaving) => return None,
                changed = self.follower.changed() => changed.ok()?,
                () = tokio::time::sleep(Duration::from_millis(EVENTS_QUIET_MS)) => {
                    return Some(Bytes::from_static(COMMENT));
                }
            }
        }
    }

    /// The newest state, unless it was already sent or is older than the client's last event.
    fn unsent(&mut self) -> Option<Bytes> {
        let newest = self.follower.borrow_and_update();
        let event = newest.as_ref().filter(|event| event.seen_at >= self.least)?;
        // Never go below the client's last event id: another node may have given the same state a higher id.
        let id = event.id.max(self.least);
        let new = self.sent.is_none_or(|sent| id > sent);
        new.then(|| {
            self.sent = Some(id);
            event.under(id).bytes
        })
    }
}
