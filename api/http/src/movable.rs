//! A socket that follows its task from one runtime to another.
//!
//! Tokio reports a socket's readiness on the runtime that registered it. Without a new registration, a connection that
//! has left the readers' threads would still wait for them.

use std::io;
use std::pin::Pin;
use std::task::{Context, Poll};

use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::net::TcpStream;
use tokio::runtime::{Handle, Id};

pub(super) struct MovableSocket {
    /// `None` after a failed registration.
    socket: Option<TcpStream>,
    runtime: Id,
}

/// Registers a socket with the current runtime.
pub(super) fn register_here(socket: TcpStream) -> io::Result<TcpStream> {
    TcpStream::from_std(socket.into_std()?)
}

impl MovableSocket {
    /// Wraps a socket that is registered with the current runtime.
    pub(super) fn new(socket: TcpStream) -> Self {
        Self { socket: Some(socket), runtime: Handle::current().id() }
    }

    fn socket(&mut self) -> io::Result<Pin<&mut TcpStream>> {
        let current = Handle::current().id();
        if current != self.runtime {
            self.runtime = current;
            self.socket = self.socket.take().map(register_here).transpose()?;
        }
        self.socket.as_mut().map(Pin::new).ok_or_else(|| io::ErrorKind::NotConnected.into())
    }
}

impl AsyncRead for MovableSocket {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        self.socket()?.poll_read(context, buffer)
    }
}

impl AsyncWrite for MovableSocket {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        self.socket()?.poll_write(context, bytes)
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.socket()?.poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.socket()?.poll_shutdown(context)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffers: &[io::IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        self.socket()?.poll_write_vectored(context, buffers)
    }

    fn is_write_vectored(&self) -> bool {
        true
    }
}
