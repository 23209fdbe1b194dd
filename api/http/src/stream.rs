//! A stream wrapper that times out slow request heads and stalled writes.
//!
//! hyper has one header timer, which cannot distinguish an idle connection (long timeout) from a half-sent request head
//! (short timeout). hyper's timer therefore serves as the idle timeout, and this wrapper times the head from its first
//! byte.
//!
//! It also applies backpressure on HTTP/1: reading pauses while a write is stalled. Otherwise hyper would keep
//! answering pipelined requests, and bodiless responses would pile up for a client that never reads.

use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::task::{Context, Poll, Waker};
use std::time::Duration;

use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::sync::Notify;
use tokio::time::{Instant, Sleep};

use super::BoxedStream;

/// Request counters of one connection. The service updates them and the timeouts read them.
#[derive(Debug, Default)]
pub(super) struct Activity {
    begun: AtomicU64,
    ended: AtomicU64,
    /// Number of response body frames that hyper has polled.
    taken: AtomicU64,
    /// Notified when a response asks to close an HTTP/2 connection.
    pub(super) closing: Notify,
}

impl Activity {
    pub(super) fn take(&self) {
        self.taken.fetch_add(1, Ordering::Relaxed);
    }

    pub(super) fn taken(&self) -> u64 {
        self.taken.load(Ordering::Relaxed)
    }

    pub(super) fn begin(&self) {
        self.begun.fetch_add(1, Ordering::Relaxed);
    }

    pub(super) fn end(&self) {
        self.ended.fetch_add(1, Ordering::Relaxed);
    }

    /// Number of requests whose head has arrived.
    pub(super) fn begun(&self) -> u64 {
        self.begun.load(Ordering::Relaxed)
    }

    /// Whether a request is in flight.
    pub(super) fn busy(&self) -> bool {
        self.ended.load(Ordering::Relaxed) != self.begun()
    }
}

/// A partly received request head.
struct Head {
    deadline: Instant,
    /// The value of the request counter [`Activity::begun`] when these headers started to arrive. The headers are
    /// complete once the counter changes.
    begun: u64,
    timer: Option<Pin<Box<Sleep>>>,
}

/// A stream with header and write timeouts.
pub(super) struct TimeoutStream {
    inner: BoxedStream,
    activity: Arc<Activity>,
    /// `None` for HTTP/2, where frames arrive at any time. The `connection` module closes idle HTTP/2 connections.
    header_timeout: Option<Duration>,
    write_timeout: Duration,
    head: Option<Head>,
    stalled: Option<Pin<Box<Sleep>>>,
    /// The waker of the paused read, woken when the stalled write completes.
    reader: Option<Waker>,
}

impl TimeoutStream {
    pub(super) fn new(
        inner: BoxedStream,
        activity: Arc<Activity>,
        header_timeout: Option<Duration>,
        write_timeout: Duration,
    ) -> Self {
        Self { inner, activity, header_timeout, write_timeout, head: None, stalled: None, reader: None }
    }

    fn bytes_arrived(&mut self) {
        let Some(limit) = self.header_timeout else { return };
        if self.head.is_none() && !self.activity.busy() {
            let now = Instant::now();
            let deadline = now.checked_add(limit).unwrap_or(now);
            self.head = Some(Head { deadline, begun: self.activity.begun(), timer: None });
        }
    }

    fn head_overdue(&mut self, context: &mut Context<'_>) -> bool {
        let complete = match &self.head {
            None => return false,
            Some(head) => head.begun != self.activity.begun(),
        };
        if complete {
            self.head = None;
            return false;
        }
        self.head.as_mut().is_some_and(|head| {
            let deadline = head.deadline;
            let timer = head.timer.get_or_insert_with(|| Box::pin(tokio::time::sleep_until(deadline)));
            timer.as_mut().poll(context).is_ready()
        })
    }

    /// Passes a write result through, or fails the write if it has stalled for `write_timeout`.
    fn watch_write<T>(
        &mut self,
        result: Poll<io::Result<T>>,
        context: &mut Context<'_>,
    ) -> Poll<io::Result<T>> {
        if result.is_ready() {
            self.stalled = None;
            if let Some(reader) = self.reader.take() {
                reader.wake();
            }
            return result;
        }
        let limit = self.write_timeout;
        let timer = self.stalled.get_or_insert_with(|| Box::pin(tokio::time::sleep(limit)));
        match timer.as_mut().poll(context) {
            Poll::Pending => Poll::Pending,
            Poll::Ready(()) => Poll::Ready(Err(io::ErrorKind::TimedOut.into())),
        }
    }
}

impl AsyncRead for TimeoutStream {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        // On HTTP/1, pause reading while a write is stalled. HTTP/2 must keep reading to receive window updates; its
        // stream limit already bounds the number of pending responses.
        if self.stalled.is_some() && self.header_timeout.is_some() {
            self.reader = Some(context.waker().clone());
            return Poll::Pending;
        }
        let before = buffer.filled().len();
        let result = Pin::new(&mut self.inner).poll_read(context, buffer);
        if result.is_pending() {
            if self.head_overdue(context) {
                return Poll::Ready(Err(io::ErrorKind::TimedOut.into()));
            }
        } else if buffer.filled().len() > before {
            self.bytes_arrived();
        }
        result
    }
}

impl AsyncWrite for TimeoutStream {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        let result = Pin::new(&mut self.inner).poll_write(context, bytes);
        self.watch_write(result, context)
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        let result = Pin::new(&mut self.inner).poll_flush(context);
        self.watch_write(result, context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        let result = Pin::new(&mut self.inner).poll_shutdown(context);
        self.watch_write(result, context)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffers: &[io::IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        let result = Pin::new(&mut self.inner).poll_write_vectored(context, buffers);
        self.watch_write(result, context)
    }

    fn is_write_vectored(&self) -> bool {
        self.inner.is_write_vectored()
    }
}
