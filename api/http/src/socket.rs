//! A cleartext TCP stream that makes raw system calls instead of calling libc.
//!
//! It makes a call only after the kernel has reported readiness. A short read or write clears the readiness, which
//! saves the call that would return `EAGAIN`. `epoll(7)` allows this for edge-triggered streams.
//!
//! libc makes `recv` and `send` thread cancellation points. That overhead took about 3 % of a public thread's time in a
//! profile of 304 responses.

use std::fs::File;
use std::future::poll_fn;
use std::io::{self, IoSlice};
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use rustix::io::retry_on_intr;
use rustix::net::{RecvFlags, SendFlags};
use tokio::io::{AsyncRead, AsyncWrite, Interest, ReadBuf};
use tokio::net::TcpStream;

/// A tokio TCP stream with raw reads, writes and `sendfile`.
pub(super) struct Socket(TcpStream);

impl Socket {
    pub(super) const fn new(stream: TcpStream) -> Self {
        Self(stream)
    }

    /// Deregisters the socket from tokio.
    pub(super) fn into_std(self) -> io::Result<std::net::TcpStream> {
        self.0.into_std()
    }

    /// Sends with `MSG_MORE`, so that these bytes and the next write can share a packet.
    pub(super) async fn send_first(&self, bytes: &[u8]) -> io::Result<usize> {
        let flags = SendFlags::NOSIGNAL | SendFlags::MORE;
        let send = || rustix::net::send(&self.0, bytes, flags);
        poll_fn(|context| self.poll_send(context, bytes.len(), send)).await
    }

    /// Sends up to `bytes` of `file` from offset `begin`, with `sendfile`.
    pub(super) async fn send_file(&self, file: &File, begin: u64, bytes: usize) -> io::Result<usize> {
        // A short `sendfile` does not prove that the socket is full, so pass 0 to keep the readiness.
        let send = || {
            let mut from = begin;
            rustix::fs::sendfile(&self.0, file, Some(&mut from), bytes)
        };
        poll_fn(|context| self.poll_send(context, 0, send)).await
    }

    /// Calls `send` when the socket is writable. Sending fewer than `bytes` clears the readiness.
    fn poll_send(
        &self,
        context: &mut Context<'_>,
        bytes: usize,
        mut send: impl FnMut() -> rustix::io::Result<usize>,
    ) -> Poll<io::Result<usize>> {
        loop {
            ready!(self.0.poll_write_ready(context))?;
            let done = self.once(Interest::WRITABLE, || retry_on_intr(&mut send), |sent| sent < bytes);
            if let Some(done) = done {
                return Poll::Ready(done);
            }
        }
    }

    /// Tries `work` once; returns `None` if it would block. `drained` decides from the byte count whether the next call
    /// would block.
    fn once(
        &self,
        interest: Interest,
        work: impl FnOnce() -> rustix::io::Result<usize>,
        drained: impl FnOnce(usize) -> bool,
    ) -> Option<io::Result<usize>> {
        let mut done = None;
        let tried = self.0.try_io(interest, || {
            let bytes = work()?;
            done = Some(bytes);
            // `WouldBlock` makes tokio clear the readiness and wait for the next event.
            if drained(bytes) { Err(io::ErrorKind::WouldBlock.into()) } else { Ok(()) }
        });
        match (done, tried) {
            (Some(bytes), _) => Some(Ok(bytes)),
            (None, Err(error)) if error.kind() != io::ErrorKind::WouldBlock => Some(Err(error)),
            (None, _) => None,
        }
    }
}

impl AsyncRead for Socket {
    fn poll_read(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        loop {
            ready!(self.0.poll_read_ready(context))?;
            let free = buffer.initialize_unfilled();
            let capacity = free.len();
            let receive = || {
                retry_on_intr(|| rustix::net::recv(&self.0, &mut *free, RecvFlags::empty()))
                    .map(|(_, bytes)| bytes)
            };
            // Zero bytes is end of stream, which must stay readable.
            let read = self.once(Interest::READABLE, receive, |bytes| (1..capacity).contains(&bytes));
            if let Some(read) = read {
                buffer.advance(read?);
                return Poll::Ready(Ok(()));
            }
        }
    }
}

impl AsyncWrite for Socket {
    fn poll_write(self: Pin<&mut Self>, context: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        self.poll_send(context, bytes.len(), || rustix::net::send(&self.0, bytes, SendFlags::NOSIGNAL))
    }

    fn poll_write_vectored(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffers: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        let bytes = buffers.iter().map(|buffer| buffer.len()).sum();
        self.poll_send(context, bytes, || rustix::io::writev(&self.0, buffers))
    }

    fn is_write_vectored(&self) -> bool {
        true
    }

    fn poll_flush(self: Pin<&mut Self>, _context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.0).poll_shutdown(context)
    }
}

#[cfg(test)]
mod tests {
    use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
    use tokio::net::TcpListener;

    use super::*;

    const BYTES: usize = 8 * 1024 * 1024;

    /// Writes everything in chunks of varying length, alternating vectored and plain writes.
    async fn send(socket: &mut Socket, mut rest: &[u8]) {
        for turn in (0..).step_by(997) {
            let (head, tail) = rest.split_at(rest.len().min(turn % 70_001));
            let written = match turn % 2 {
                0 => socket.write_vectored(&[IoSlice::new(head), IoSlice::new(tail)]).await.unwrap(),
                _ => socket.write(rest).await.unwrap(),
            };
            rest = &rest[written..];
            if rest.is_empty() {
                return;
            }
        }
    }

    /// Reads to the end with buffers of varying size.
    async fn receive(socket: &mut Socket) -> Vec<u8> {
        let mut received = Vec::new();
        for capacity in (1..90_001).cycle().step_by(1_009) {
            let mut part = vec![0; capacity];
            let read = socket.read(&mut part).await.unwrap();
            if read == 0 {
                break;
            }
            received.extend_from_slice(&part[..read]);
        }
        received
    }

    /// Both ends block repeatedly, so a lost readiness event would hang the test.
    #[tokio::test]
    async fn socket_loses_no_bytes_when_both_ends_block() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        let (near, far) = tokio::join!(TcpStream::connect(address), listener.accept());
        let (mut near, mut far) = (Socket::new(near.unwrap()), Socket::new(far.unwrap().0));
        let sent: Vec<u8> = (0..BYTES).map(|place| place.to_le_bytes()[place % 3]).collect();
        let sending = async {
            send(&mut near, &sent).await;
            near.shutdown().await.unwrap();
        };
        let ((), received) = tokio::join!(sending, receive(&mut far));
        assert!(received == sent, "{} of {BYTES} bytes, or others", received.len());
        // The other direction is still open, and end of stream can be read twice.
        far.write_all(b"done").await.unwrap();
        drop(far);
        assert_eq!(receive(&mut near).await, b"done");
        assert_eq!(near.read(&mut [0; 9]).await.unwrap(), 0);
    }
}
