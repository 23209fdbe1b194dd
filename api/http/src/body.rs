//! Body wrappers: a deadline for request bodies, and progress tracking for response bodies.
//!
//! Reading a request body fails if it does not finish within a timeout. The timeout starts when the request head
//! arrives.

use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use bytes::Bytes;
use http_body::{Body, Frame, SizeHint};
use http_body_util::BodyExt as _;
use hyper::body::Incoming;
use tokio::sync::oneshot;
use tokio::sync::oneshot::error::TryRecvError;
use tokio::time::{Instant, Sleep, timeout};

use super::stream::Activity;

pub type BoxError = Box<dyn std::error::Error + Send + Sync>;

/// How much of an unread request body the server discards before it responds.
#[derive(Clone, Copy)]
pub(super) struct DiscardLimit {
    bytes_max: usize,
    time_max: Duration,
}

impl DiscardLimit {
    /// The HTTP/1 limit. It covers a form body that arrives in a later packet than the request head. For a larger body,
    /// reconnecting is cheaper than discarding.
    pub(super) const HTTP1: Self = Self { bytes_max: 64 * 1024, time_max: Duration::from_millis(50) };
    /// The HTTP/1 limit for a batch or master data that gets 403 or 503. Most clients read the response only after
    /// sending the whole body, and would see a reset instead of the reason.
    const HTTP1_BULK: Self = Self { bytes_max: 4 * 1024 * 1024, time_max: Duration::from_secs(10) };
    /// The discard limit for HTTP/2. `bytes_max` is four times the maximum attachment size. Some clients read the
    /// response only after sending the whole body. They report a stream reset unless the server reads and discards that
    /// body.
    pub(super) const HTTP2: Self = Self { bytes_max: 64 * 1024 * 1024, time_max: Duration::from_secs(10) };

    /// The HTTP/1 limit for a request that announced `bytes` and got `status`.
    pub(super) fn http1(bytes: u64, status: http::StatusCode) -> Self {
        let bulk = Self::HTTP1.bytes_max + 1..=Self::HTTP1_BULK.bytes_max;
        let is_bulk = usize::try_from(bytes).is_ok_and(|bytes| bulk.contains(&bytes));
        if is_bulk && matches!(status.as_u16(), 403 | 503) { Self::HTTP1_BULK } else { Self::HTTP1 }
    }
}

/// Discarding stops when no data arrives for this time, because the client is then probably waiting for the response.
const DISCARD_PAUSE_MAX: Duration = Duration::from_secs(1);

/// A request body with a read deadline, as passed to services.
#[derive(Debug)]
pub struct RequestBody {
    /// `None` only during `drop`.
    incoming: Option<Incoming>,
    /// If the service drops the body before reading all of it, the unread part is sent on this channel. If reading the
    /// body fails, `None` is sent instead.
    unread: Option<oneshot::Sender<Option<Incoming>>>,
    deadline: Instant,
    /// Created on the first read that blocks; most requests never need it.
    timer: Option<Pin<Box<Sleep>>>,
}

impl RequestBody {
    pub(super) fn new(incoming: Incoming, limit: Duration) -> Self {
        let now = Instant::now();
        Self {
            incoming: Some(incoming),
            unread: None,
            deadline: now.checked_add(limit).unwrap_or(now),
            timer: None,
        }
    }

    /// Returns a handle that receives the unread part of the body when the service drops this `RequestBody`.
    pub(super) fn unread(&mut self) -> UnreadBody {
        let (sender, receiver) = oneshot::channel();
        self.unread = Some(sender);
        UnreadBody(receiver)
    }
}

impl Drop for RequestBody {
    fn drop(&mut self) {
        if let Some((unread, incoming)) = self.unread.take().zip(self.incoming.take())
            && !incoming.is_end_stream()
        {
            drop(unread.send(Some(incoming)));
        }
    }
}

pub(super) struct UnreadBody(oneshot::Receiver<Option<Incoming>>);

impl UnreadBody {
    /// Reads and discards the body within `limit`. Returns whether it reached the body's end.
    pub(super) async fn discard(mut self, limit: DiscardLimit) -> bool {
        let mut incoming = match self.0.try_recv() {
            Ok(Some(incoming)) => incoming,
            Err(TryRecvError::Closed) => return true,
            Ok(None) | Err(TryRecvError::Empty) => return false,
        };
        let reading = async {
            let mut bytes = 0_usize;
            while bytes <= limit.bytes_max {
                match timeout(DISCARD_PAUSE_MAX, incoming.frame()).await {
                    Ok(Some(Ok(frame))) => bytes += frame.data_ref().map_or(0, Bytes::len),
                    Ok(None) => return true,
                    Ok(Some(Err(_))) | Err(_) => break,
                }
            }
            false
        };
        timeout(limit.time_max, reading).await == Ok(true)
    }
}

impl Body for RequestBody {
    type Data = Bytes;
    type Error = BoxError;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, BoxError>>> {
        let Some(incoming) = &mut self.incoming else { return Poll::Ready(None) };
        if let Poll::Ready(frame) = Pin::new(incoming).poll_frame(context) {
            if let Some(unread) = self.unread.take_if(|_| matches!(frame, Some(Err(_)))) {
                drop(unread.send(None));
            }
            return Poll::Ready(frame.map(|result| result.map_err(Into::into)));
        }
        let deadline = self.deadline;
        let timer = self.timer.get_or_insert_with(|| Box::pin(tokio::time::sleep_until(deadline)));
        match timer.as_mut().poll(context) {
            Poll::Pending => Poll::Pending,
            Poll::Ready(()) => Poll::Ready(Some(Err(Box::new(io::Error::from(io::ErrorKind::TimedOut))))),
        }
    }

    fn is_end_stream(&self) -> bool {
        self.incoming.as_ref().is_none_or(Body::is_end_stream)
    }

    fn size_hint(&self) -> SizeHint {
        self.incoming.as_ref().map(Body::size_hint).unwrap_or_default()
    }
}

/// A response body that counts the frames polled from it. If the count stops growing, an HTTP/2 client is stalling the
/// response through flow control.
pub(super) struct ResponseBody<B> {
    pub(super) body: B,
    pub(super) activity: Arc<Activity>,
}

impl<B: Body + Unpin> Body for ResponseBody<B> {
    type Data = B::Data;
    type Error = B::Error;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<B::Data>, B::Error>>> {
        let polled = Pin::new(&mut self.body).poll_frame(context);
        if polled.is_ready() {
            self.activity.take();
        }
        polled
    }

    fn is_end_stream(&self) -> bool {
        self.body.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.body.size_hint()
    }
}

/// Turns a GET response into a HEAD response with the same length header (RFC 9110, 8.6).
pub fn without_body<B: Body + Default>(response: &mut http::Response<B>) {
    let length = std::mem::take(response.body_mut()).size_hint().exact();
    if let Some(length) = length.filter(|length| *length > 0) {
        response.headers_mut().insert(http::header::CONTENT_LENGTH, length.into());
    }
}
