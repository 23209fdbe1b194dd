//! Request and response bodies: one frame, or a stream of frames through a bounded channel.
//!
//! Invariant: a reader buffers at most one frame of the maximum size.

use std::convert::Infallible;
use std::pin::Pin;
use std::task::{Context, Poll};

use bytes::{Bytes, BytesMut};
use http_body::{Body, Frame, SizeHint};
use http_body_util::BodyExt as _;
use hyper::body::Incoming;
use tally::units;
use tokio::sync::mpsc;

use super::wire::{self, WireError};
use crate::settings::FRAME_BYTES_MAX;

pub(crate) enum PeerBody {
    /// One frame, or nothing.
    Whole(Option<Bytes>),
    /// Frames as they come, until the sender is dropped.
    Stream(mpsc::Receiver<Bytes>),
}

impl PeerBody {
    pub(crate) const fn whole(frame: Bytes) -> Self {
        Self::Whole(Some(frame))
    }
}

impl Body for PeerBody {
    type Data = Bytes;
    type Error = Infallible;

    fn poll_frame(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, Infallible>>> {
        match self.get_mut() {
            Self::Whole(frame) => Poll::Ready(frame.take().map(|bytes| Ok(Frame::data(bytes)))),
            Self::Stream(receiver) => {
                receiver.poll_recv(context).map(|bytes| bytes.map(|bytes| Ok(Frame::data(bytes))))
            }
        }
    }

    fn is_end_stream(&self) -> bool {
        matches!(self, Self::Whole(None))
    }

    fn size_hint(&self) -> SizeHint {
        match self {
            Self::Whole(frame) => {
                let length = frame.as_ref().map_or(0, Bytes::len);
                SizeHint::with_exact(units::to_u64(length))
            }
            Self::Stream(_) => SizeHint::default(),
        }
    }
}

#[derive(Debug, thiserror::Error)]
pub(crate) enum BodyError {
    #[error("the connection broke: {0}")]
    Broken(#[from] hyper::Error),
    #[error("{0}")]
    Wire(#[from] WireError),
}

pub(crate) struct Frames {
    body: Incoming,
    buffer: BytesMut,
}

impl Frames {
    pub(crate) fn new(body: Incoming) -> Self {
        Self { body, buffer: BytesMut::new() }
    }

    /// Returns the next frame, or `None` at the end. Cancel safe.
    pub(crate) async fn next(&mut self) -> Result<Option<Bytes>, BodyError> {
        loop {
            if let Some(frame) = wire::take_frame(&mut self.buffer)? {
                return Ok(Some(frame));
            }
            match self.body.frame().await {
                Some(part) => {
                    // Ignore HTTP trailers: the peer protocol does not use them.
                    if let Ok(data) = part?.into_data() {
                        self.buffer.extend_from_slice(&data);
                    }
                }
                None if self.buffer.is_empty() => return Ok(None),
                None => return Err(WireError::Short.into()),
            }
        }
    }
}

/// Reads a whole body, up to the maximum frame size. A body that arrives in one piece is not copied.
pub(crate) async fn collect(mut body: Incoming) -> Result<Bytes, BodyError> {
    let mut first = Bytes::new();
    let mut rest = BytesMut::new();
    while let Some(part) = body.frame().await {
        let Ok(data) = part?.into_data() else { continue };
        if first.len() + rest.len() + data.len() > FRAME_BYTES_MAX + wire::HEADER_BYTES {
            return Err(WireError::TooLarge.into());
        }
        if first.is_empty() {
            first = data;
        } else {
            rest.extend_from_slice(&data);
        }
    }
    if rest.is_empty() {
        return Ok(first);
    }
    let mut whole = BytesMut::with_capacity(first.len() + rest.len());
    whole.extend_from_slice(&first);
    whole.extend_from_slice(&rest);
    Ok(whole.freeze())
}
