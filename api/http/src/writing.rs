//! Writes prepared responses, with `sendfile` where possible.
//!
//! The timeout applies to each write, not to the whole response: a slow client is served, a stalled one is
//! disconnected.

use std::any::Any;
use std::io::{self, IoSlice};
use std::pin::pin;
use std::task::Poll;
use std::time::Duration;

use rustix::io::retry_on_intr;
use rustix::net::{SendFlags, send};
use tokio::io::{AsyncWriteExt as _, Interest};
use tokio::net::TcpStream;

use super::{BoxedStream, ReadyBody};

/// Writes a response. Fails if the client accepts no bytes for `limit`.
pub(super) async fn write(
    stream: &mut BoxedStream,
    head: &[u8],
    body: Option<&ReadyBody>,
    limit: Duration,
) -> io::Result<()> {
    let Some(body) = body else { return write_all_timed(limit, stream, head).await };
    let any: &dyn Any = &**stream;
    if let (Some(socket), Some(_)) = (any.downcast_ref::<TcpStream>(), body.in_memfd()) {
        return write_from_memfd(socket, head, body, limit).await;
    }
    let body = body.bytes();
    let mut written = 0;
    while written < head.len() {
        let rest = head.get(written..).unwrap_or_default();
        let slices = [IoSlice::new(rest), IoSlice::new(body)];
        let wrote = timed(limit, stream.write_vectored(&slices)).await?;
        if wrote == 0 {
            return Err(io::ErrorKind::WriteZero.into());
        }
        written += wrote;
    }
    let rest = body.get(written - head.len()..).unwrap_or_default();
    write_all_timed(limit, stream, rest).await
}

/// Writes a response whose body is in the memfd, without copying the body.
async fn write_from_memfd(
    socket: &TcpStream,
    mut head: &[u8],
    body: &ReadyBody,
    limit: Duration,
) -> io::Result<()> {
    while !head.is_empty() {
        // With `MSG_MORE`, the head and the body can share a packet.
        let send_head = || Ok(retry_on_intr(|| send(socket, head, SendFlags::NOSIGNAL | SendFlags::MORE))?);
        let wrote = timed(limit, socket.async_io(Interest::WRITABLE, send_head)).await?;
        head = head.get(wrote..).unwrap_or_default();
    }
    let Some((file, begin)) = body.in_memfd() else { return Ok(()) };
    let (length, mut sent) = (body.bytes().len(), 0_usize);
    while sent < length {
        let mut from = begin + sent as u64;
        let send_body =
            || Ok(retry_on_intr(|| rustix::fs::sendfile(socket, file, Some(&mut from), length - sent))?);
        let wrote = timed(limit, socket.async_io(Interest::WRITABLE, send_body)).await?;
        if wrote == 0 {
            return Err(io::ErrorKind::WriteZero.into());
        }
        sent += wrote;
    }
    Ok(())
}

/// Writes and flushes all bytes, with a timeout per write.
async fn write_all_timed(limit: Duration, stream: &mut BoxedStream, mut bytes: &[u8]) -> io::Result<()> {
    while !bytes.is_empty() {
        let wrote = timed(limit, stream.write(bytes)).await?;
        if wrote == 0 {
            return Err(io::ErrorKind::WriteZero.into());
        }
        bytes = bytes.get(wrote..).unwrap_or_default();
    }
    timed(limit, stream.flush()).await
}

/// Applies a timeout to `work`. Most writes complete immediately, so the timer is created only if one blocks.
async fn timed<T>(limit: Duration, work: impl Future<Output = io::Result<T>>) -> io::Result<T> {
    let mut work = pin!(work);
    let at_once = std::future::poll_fn(|context| Poll::Ready(work.as_mut().poll(context))).await;
    match at_once {
        Poll::Ready(result) => result,
        Poll::Pending => {
            tokio::time::timeout(limit, work).await.unwrap_or_else(|_| Err(io::ErrorKind::TimedOut.into()))
        }
    }
}
