//! One connection's turn in the event loop (`keep_alive`): reads the socket once and answers the requests that were
//! read. Nothing here blocks.

use std::io::{self, IoSlice};
use std::net::TcpStream;
use std::sync::Arc;

use rustix::io::{Errno, retry_on_intr};
use rustix::net::{RecvFlags, SendFlags, recv, send};

use super::prepared::{BATCH_BYTES_MAX, ParseStep, parse};
use super::{Counters, Ready, ReadyBody};

/// Maximum bytes that the event loop reads from one connection before it moves on to the next.
const READ_BYTES: usize = 4 * 1024;

/// Unfinished I/O that the event loop hands back to a connection's task, together with the socket.
#[derive(Default)]
pub(super) struct PendingIo {
    /// Request bytes that were read from the socket but not answered yet.
    pub(super) read: Vec<u8>,
    pub(super) unsent: Vec<u8>,
    /// A body to send after `unsent`.
    pub(super) body: Option<ReadyBody>,
}

/// How a connection's turn ended.
pub(super) enum Turn {
    /// All input is answered.
    Done,
    /// The read filled the buffer, so more input may be waiting.
    More,
    /// The event loop must hand the connection back to the connection's own task, with this unfinished I/O.
    ReturnToTask(PendingIo),
    /// The peer closed the connection, or I/O failed.
    Ended,
}

/// Serves the event loop's connections one at a time, and reuses the same buffers for all of them.
pub(super) struct TurnRunner {
    ready: Arc<dyn Ready>,
    counters: Arc<Counters>,
    read: Vec<u8>,
    out: Vec<u8>,
    /// Work done since the event loop last yielded. Each read and each response counts as 1.
    pub(super) work: u64,
}

impl TurnRunner {
    pub(super) fn new(ready: Arc<dyn Ready>, counters: Arc<Counters>) -> Self {
        Self { ready, counters, read: vec![0; READ_BYTES], out: Vec::new(), work: 0 }
    }

    /// Runs one turn: reads once and answers as many requests as possible without blocking.
    pub(super) fn run(&mut self, socket: &TcpStream) -> Turn {
        self.work += 1;
        let read = match retry_on_intr(|| recv(socket, &mut *self.read, RecvFlags::empty())) {
            Ok((_, 0)) => return Turn::Ended,
            Ok((_, read)) => read,
            Err(Errno::AGAIN) => return Turn::Done,
            Err(_) => return Turn::Ended,
        };
        let full = read == self.read.len();
        let mut input = self.read.get(..read).unwrap_or_default();
        let mut answers = 0_u64;
        let outcome = loop {
            let (body, has_more) = match parse(input, &*self.ready, &mut self.out) {
                ParseStep::Answered(length, body) => {
                    input = input.get(length..).unwrap_or_default();
                    answers += 1;
                    (body, !input.is_empty())
                }
                ParseStep::Partial | ParseStep::Other => (None, false),
            };
            if has_more && body.is_none() && self.out.len() < BATCH_BYTES_MAX {
                continue;
            }
            let sent = send_nonblocking(socket, &self.out, body.as_ref());
            let unsent = match sent {
                Ok(sent) => unsent(&self.out, body, sent),
                Err(_) => break Turn::Ended,
            };
            self.out.clear();
            match unsent {
                Some((unsent, body)) => {
                    break Turn::ReturnToTask(PendingIo { read: input.to_vec(), unsent, body });
                }
                None if has_more => {}
                None if !input.is_empty() => {
                    break Turn::ReturnToTask(PendingIo { read: input.to_vec(), ..PendingIo::default() });
                }
                None if full => break Turn::More,
                None => break Turn::Done,
            }
        };
        self.out.clear();
        self.counters.requests(answers);
        self.work += answers;
        outcome
    }
}

/// The rest of a response after `sent` bytes, or `None` if all of it was sent.
fn unsent(head: &[u8], body: Option<ReadyBody>, sent: usize) -> Option<(Vec<u8>, Option<ReadyBody>)> {
    if let Some(rest) = head.get(sent..).filter(|rest| !rest.is_empty()) {
        return Some((rest.to_vec(), body));
    }
    let bytes = body.as_ref()?.bytes();
    let sent = sent - head.len();
    (sent < bytes.len()).then(|| (Vec::new(), Some(bytes.slice(sent..).into())))
}

/// Sends as much of a response as possible without blocking. Returns the number of bytes sent.
fn send_nonblocking(socket: &TcpStream, head: &[u8], body: Option<&ReadyBody>) -> io::Result<usize> {
    let zero_if_would_block = |result: rustix::io::Result<usize>| match result {
        Err(Errno::AGAIN) => Ok(0),
        other => other,
    };
    let Some(body) = body else {
        return Ok(zero_if_would_block(retry_on_intr(|| send(socket, head, SendFlags::NOSIGNAL)))?);
    };
    let bytes = body.bytes();
    let Some((file, begin)) = body.in_memfd() else {
        let slices = [IoSlice::new(head), IoSlice::new(bytes)];
        return Ok(zero_if_would_block(retry_on_intr(|| rustix::io::writev(socket, &slices)))?);
    };
    let flags = SendFlags::NOSIGNAL | SendFlags::MORE;
    let sent = zero_if_would_block(retry_on_intr(|| send(socket, head, flags)))?;
    if sent < head.len() {
        return Ok(sent);
    }
    let mut from = begin;
    let sent_of_body = zero_if_would_block(retry_on_intr(|| {
        rustix::fs::sendfile(socket, file, Some(&mut from), bytes.len())
    }))?;
    Ok(sent + sent_of_body)
}
