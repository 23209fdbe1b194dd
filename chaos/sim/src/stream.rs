//! A simulated TCP connection between two nodes: data can be delayed or stalled, and the connection can break.
//!
//! Invariant: data arrives unchanged, in order and without gaps, until the connection breaks.

use std::collections::VecDeque;
use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, Waker};

use bytes::{Buf as _, Bytes};
use parking_lot::Mutex;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::time::Sleep;

use super::links::Links;
use super::moment::{now_ms, sleep_ms};
use super::trace::{Kind, number_of};

/// Socket buffer size: bytes in flight in one direction before the writer blocks.
const BUFFER_BYTES: usize = 256 * 1024;
/// A sender breaks the connection when its data stays unacknowledged for this long (`TCP_USER_TIMEOUT`).
const UNACKNOWLEDGED_MS: u64 = 1_000;

/// A chunk of bytes in flight. An empty chunk marks the end of the stream.
#[derive(Debug)]
struct Part {
    /// Arrival time; `None` while the link is cut.
    due_ms: Option<u64>,
    bytes: Bytes,
}

/// One direction of a connection.
#[derive(Debug, Default)]
struct Pipe {
    parts: VecDeque<Part>,
    bytes: usize,
    last_due_ms: u64,
    reader: Option<Waker>,
    writer: Option<Waker>,
    /// The time at which sent data stopped being acknowledged.
    stalled_since: Option<u64>,
    ended: bool,
}

impl Pipe {
    fn wake(&mut self) {
        self.reader.take().into_iter().for_each(Waker::wake);
        self.writer.take().into_iter().for_each(Waker::wake);
    }
}

/// Both directions of a connection. Side 0 is the dialling node.
#[derive(Debug)]
pub(super) struct Connection {
    ends: [u64; 2],
    pipes: [Pipe; 2],
    /// For each end of the connection, whether it is closed or reset. Reads and writes at such an end fail.
    broken: [bool; 2],
}

const fn other(side: usize) -> usize {
    1 - side
}

impl Connection {
    fn pipe(&mut self, side: usize) -> &mut Pipe {
        let [first, second] = &mut self.pipes;
        if side == 0 { first } else { second }
    }

    fn end(&self, side: usize) -> u64 {
        let [first, second] = self.ends;
        if side == 0 { first } else { second }
    }

    fn is_broken(&self, side: usize) -> bool {
        let [first, second] = self.broken;
        if side == 0 { first } else { second }
    }

    fn break_side(&mut self, side: usize) {
        let [first, second] = &mut self.broken;
        *(if side == 0 { first } else { second }) = true;
        self.pipe(0).wake();
        self.pipe(1).wake();
    }

    pub(super) fn break_both(&mut self) {
        self.break_side(0);
        self.break_side(1);
    }

    /// Handles the death of a node's process. The peer gets an end of stream, unless the machine died too (`silently`).
    pub(super) fn lose(&mut self, node: u64, silently: bool, links: &Links) {
        for side in [0, 1] {
            if self.end(side) == node && !self.is_broken(side) {
                if !silently {
                    self.send(side, Bytes::new(), links);
                }
                self.break_side(side);
            }
        }
    }

    /// Delivers stalled data, with a delay, after links are healed.
    pub(super) fn reopen(&mut self, links: &Links) {
        for side in [0, 1] {
            let (from, to) = (self.end(side), self.end(other(side)));
            if links.is_cut(from, to) {
                continue;
            }
            let gone = self.is_broken(other(side));
            let pipe = self.pipe(side);
            pipe.stalled_since = None;
            if gone && !pipe.parts.is_empty() {
                // The peer has lost the connection, for example in a restart. Sending data to it breaks this end too.
                self.break_side(side);
                continue;
            }
            if pipe.parts.iter().any(|part| part.due_ms.is_none()) {
                let due_ms =
                    (now_ms() + links.retransmit_ms() + links.distance_ms(from, to)).max(pipe.last_due_ms);
                pipe.parts.iter_mut().for_each(|part| part.due_ms = part.due_ms.or(Some(due_ms)));
                pipe.last_due_ms = due_ms;
            }
            pipe.wake();
        }
    }

    fn send(&mut self, side: usize, bytes: Bytes, links: &Links) {
        let (from, to) = (self.end(side), self.end(other(side)));
        let due_ms = links.due_ms(from, to);
        let pipe = self.pipe(side);
        // If earlier data in the pipe is stalled, the new data must stall too.
        let held = pipe.parts.back().is_some_and(|part| part.due_ms.is_none());
        let due_ms = due_ms.filter(|_| !held).map(|due_ms| due_ms.max(pipe.last_due_ms));
        pipe.last_due_ms = due_ms.unwrap_or(pipe.last_due_ms);
        pipe.bytes += bytes.len();
        links.trace.add(Kind::Sent, &[from, to, due_ms.unwrap_or_default(), number_of(&bytes)]);
        pipe.parts.push_back(Part { due_ms, bytes });
        pipe.reader.take().into_iter().for_each(Waker::wake);
    }

    /// Marks this side as stalled if the link is cut in either direction. Returns the current time if the stall has
    /// just begun.
    fn stalls(&mut self, side: usize, links: &Links) -> Option<u64> {
        let (from, to) = (self.end(side), self.end(other(side)));
        if !links.is_cut(from, to) && !links.is_cut(to, from) {
            return None;
        }
        let pipe = self.pipe(side);
        if pipe.stalled_since.is_some() {
            return None;
        }
        pipe.stalled_since = Some(now_ms());
        pipe.stalled_since
    }
}

type SharedConnection = Arc<Mutex<Connection>>;

/// One end of a connection.
pub(super) struct Stream {
    shared: SharedConnection,
    side: usize,
    links: Links,
    wait: Option<Pin<Box<Sleep>>>,
}

/// Creates a connection. Returns both ends and the network's handle.
pub(super) fn connect(from: u64, to: u64, links: &Links) -> (Stream, Stream, SharedConnection) {
    let connection =
        Connection { ends: [from, to], pipes: [Pipe::default(), Pipe::default()], broken: [false; 2] };
    let shared = Arc::new(Mutex::new(connection));
    let stream = |side| Stream { shared: Arc::clone(&shared), side, links: links.clone(), wait: None };
    (stream(0), stream(1), shared)
}

fn reset() -> io::Error {
    io::ErrorKind::ConnectionReset.into()
}

/// Starts a timer that breaks this side of the connection if its data stays unacknowledged.
fn start_timeout(shared: &SharedConnection, side: usize, since_ms: u64) {
    let shared = Arc::downgrade(shared);
    tokio::spawn(async move {
        sleep_ms(UNACKNOWLEDGED_MS).await;
        let Some(shared) = shared.upgrade() else { return };
        let mut connection = shared.lock();
        if connection.pipe(side).stalled_since == Some(since_ms) {
            connection.break_side(side);
        }
    });
}

impl AsyncRead for Stream {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let shared = Arc::clone(&self.shared);
        loop {
            let mut connection = shared.lock();
            if connection.is_broken(self.side) {
                return Poll::Ready(Err(reset()));
            }
            let here = connection.end(self.side);
            let pipe = connection.pipe(other(self.side));
            let now_ms = now_ms();
            let Some(part) = pipe.parts.front_mut() else {
                if pipe.ended {
                    return Poll::Ready(Ok(()));
                }
                pipe.reader = Some(context.waker().clone());
                return Poll::Pending;
            };
            pipe.reader = Some(context.waker().clone());
            let Some(due_ms) = part.due_ms else { return Poll::Pending };
            if due_ms <= now_ms {
                if part.bytes.is_empty() {
                    pipe.ended = true;
                    pipe.parts.clear();
                    return Poll::Ready(Ok(()));
                }
                self.links.note_arrival(here);
                let count = part.bytes.len().min(buffer.remaining());
                buffer.put_slice(part.bytes.get(..count).unwrap_or_default());
                part.bytes.advance(count);
                if part.bytes.is_empty() {
                    pipe.parts.pop_front();
                }
                pipe.bytes -= count;
                pipe.writer.take().into_iter().for_each(Waker::wake);
                return Poll::Ready(Ok(()));
            }
            drop(connection);
            let mut wait = Box::pin(tokio::time::sleep(std::time::Duration::from_millis(due_ms - now_ms)));
            let waited = Future::poll(wait.as_mut(), context);
            self.wait = Some(wait);
            if waited.is_pending() {
                return Poll::Pending;
            }
        }
    }
}

impl AsyncWrite for Stream {
    fn poll_write(self: Pin<&mut Self>, context: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        let (side, links) = (self.side, &self.links);
        let mut connection = self.shared.lock();
        let (from, to) = (connection.end(side), connection.end(other(side)));
        let reachable = !links.is_cut(from, to) && !links.is_cut(to, from);
        if connection.is_broken(side) || (connection.is_broken(other(side)) && reachable) {
            connection.break_side(side);
            return Poll::Ready(Err(reset()));
        }
        let pipe = connection.pipe(side);
        if pipe.bytes >= BUFFER_BYTES {
            pipe.writer = Some(context.waker().clone());
            return Poll::Pending;
        }
        if bytes.is_empty() {
            return Poll::Ready(Ok(0));
        }
        connection.send(side, Bytes::copy_from_slice(bytes), links);
        if let Some(since_ms) = connection.stalls(side, links) {
            start_timeout(&self.shared, side, since_ms);
        }
        Poll::Ready(Ok(bytes.len()))
    }

    fn poll_flush(self: Pin<&mut Self>, _context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }

    fn poll_shutdown(self: Pin<&mut Self>, _context: &mut Context<'_>) -> Poll<io::Result<()>> {
        let mut connection = self.shared.lock();
        if !connection.is_broken(self.side) {
            connection.send(self.side, Bytes::new(), &self.links);
        }
        Poll::Ready(Ok(()))
    }
}

impl Drop for Stream {
    fn drop(&mut self) {
        let mut connection = self.shared.lock();
        if !connection.is_broken(self.side) {
            connection.send(self.side, Bytes::new(), &self.links);
            connection.break_side(self.side);
        }
    }
}
