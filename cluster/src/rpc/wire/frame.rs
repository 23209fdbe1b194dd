//! The header of a frame: its kind, length and checksum.
//!
//! Invariant: a frame is `{format, kind, body length, CRC-32C of the body, body}`.

use std::marker::PhantomData;

use bytes::{BufMut as _, Bytes, BytesMut};

use super::fields::{Reader, WireError, Writer};
use super::record::Field;
use crate::settings::FRAME_BYTES_MAX;

/// The format that this release writes and reads.
const FORMAT: u8 = 1;
pub(crate) const HEADER_BYTES: usize = 10;
/// Initial buffer capacity when a [`Codec`] encodes a frame body. Votes and status requests fit without reallocation.
const BODY_BYTES: usize = 64;

/// Declares [`Kind`], and for tests the list of all its variants.
macro_rules! kinds {
    ($($(#[$doc:meta])* $name:ident = $number:literal,)*) => {
        /// The type of a frame. The numbers never change.
        #[derive(Clone, Copy, Debug, Eq, PartialEq)]
        #[repr(u8)]
        pub(crate) enum Kind {
            $($(#[$doc])* $name = $number,)*
        }

        #[cfg(test)]
        impl Kind {
            pub(crate) const ALL: &[Self] = &[$(Self::$name),*];
        }
    };
}

kinds! {
    /// A request for a vote or a pre-vote.
    VoteRequest = 1,
    VoteResponse = 2,
    /// Log entries. An append without entries is a heartbeat.
    AppendRequest = 3,
    AppendResponse = 4,
    TransferRequest = 5,
    TransferResponse = 6,
    ReadIndexRequest = 7,
    ReadIndexResponse = 8,
    /// Writes that a follower forwards to the leader.
    ForwardRequest = 9,
    ForwardResponse = 10,
    SnapshotOffer = 11,
    /// How many bytes of each offered file the receiver already has.
    SnapshotState = 12,
    SnapshotChunk = 13,
    /// All chunks were sent.
    SnapshotFinish = 14,
    /// The receiver's vote after the installation.
    SnapshotResponse = 15,
    HelloRequest = 16,
    HelloResponse = 17,
    /// A membership or leadership change.
    ChangeRequest = 18,
    ChangeResponse = 19,
    /// A request for the peer's `HashPoint`s, which are its state hashes at certain log indexes.
    PointsRequest = 20,
    PointsResponse = 21,
    /// Asks for a checksum of each part of the state, as it was at the log index of one `HashPoint`.
    SumsRequest = 22,
    SumsResponse = 23,
    /// A batch of [`Self::ForwardRequest`] frames.
    ForwardRequests = 24,
    /// The responses to the frames of `ForwardRequests`, in order.
    ForwardResponses = 25,
    /// Attachments that the receiver must store.
    AttachmentHoldRequest = 30,
    /// Reports which of the requested attachments the peer has stored durably.
    AttachmentHoldResponse = 31,
    AttachmentReadRequest = 32,
    AttachmentReadResponse = 33,
    /// Asks which of the listed attachments the receiver stores.
    AttachmentCheckRequest = 34,
    /// Which of the requested attachments the receiver stores.
    AttachmentCheckResponse = 35,
    /// Asks how many referenced attachments the receiver lacks.
    AttachmentLackingRequest = 36,
    AttachmentLackingResponse = 37,
    /// A leader notifies a peer that the peer has lost an acknowledged entry. The response contains the peer's last
    /// index.
    Fenced = 40,
    /// Asks for the receiver's copy of the secret that the nodes share.
    SecretRequest = 41,
    SecretResponse = 42,
    /// Asks how ready the receiver is for an election.
    ReportRequest = 43,
    ReportResponse = 44,
}

/// Encodes and decodes the frames of one kind, whose body is a `T`.
pub(crate) struct Codec<T> {
    pub(crate) kind: Kind,
    body: PhantomData<fn() -> T>,
}

impl<T: Field> Codec<T> {
    pub(super) const fn new(kind: Kind) -> Self {
        Self { kind, body: PhantomData }
    }

    pub(crate) fn encode(&self, body: &T) -> Bytes {
        encode(self.kind, BODY_BYTES, |writer| body.write(writer))
    }

    pub(crate) fn decode(&self, frame: Bytes) -> Result<T, WireError> {
        let mut reader = decode(self.kind, frame)?;
        let body = T::read(&mut reader)?;
        reader.end()?;
        Ok(body)
    }
}

/// Encodes a frame. `fill` writes the body.
pub(crate) fn encode(kind: Kind, capacity: usize, fill: impl FnOnce(&mut Writer)) -> Bytes {
    let mut writer = Writer::new(BytesMut::with_capacity(capacity + HEADER_BYTES));
    writer.header(kind);
    fill(&mut writer);
    writer.finish()
}

/// Decodes exactly one frame.
pub(crate) fn decode(kind: Kind, mut buffer: Bytes) -> Result<Reader, WireError> {
    let header = Header::read(&mut buffer)?;
    header.body(kind, buffer)
}

/// Takes the next whole frame out of a stream's buffer; `None` when more bytes are needed.
pub(crate) fn take_frame(buffer: &mut BytesMut) -> Result<Option<Bytes>, WireError> {
    let Some(header) = buffer.get(..HEADER_BYTES) else { return Ok(None) };
    let header = Header::read(&mut &*header)?;
    let length = header.length + HEADER_BYTES;
    if buffer.len() < length {
        buffer.reserve(length - buffer.len());
        return Ok(None);
    }
    Ok(Some(buffer.split_to(length).freeze()))
}

struct Header {
    kind: u8,
    length: usize,
    checksum: u32,
}

impl Header {
    fn read(buffer: &mut impl bytes::Buf) -> Result<Self, WireError> {
        let format = buffer.try_get_u8().map_err(|_| WireError::Short)?;
        if format != FORMAT {
            return Err(WireError::Format(format));
        }
        let kind = buffer.try_get_u8().map_err(|_| WireError::Short)?;
        let length = buffer.try_get_u32().map_err(|_| WireError::Short)?;
        let checksum = buffer.try_get_u32().map_err(|_| WireError::Short)?;
        let length = usize::try_from(length).map_err(|_| WireError::TooLarge)?;
        if length > FRAME_BYTES_MAX {
            return Err(WireError::TooLarge);
        }
        Ok(Self { kind, length, checksum })
    }

    fn body(&self, kind: Kind, body: Bytes) -> Result<Reader, WireError> {
        if self.kind != kind.number() {
            return Err(WireError::Kind(self.kind));
        }
        match body.len().cmp(&self.length) {
            std::cmp::Ordering::Less => return Err(WireError::Short),
            std::cmp::Ordering::Greater => return Err(WireError::Leftover),
            std::cmp::Ordering::Equal => {}
        }
        if crc32c::crc32c(&body) != self.checksum {
            return Err(WireError::Checksum);
        }
        Ok(Reader::new(body))
    }
}

impl Kind {
    pub(crate) const fn number(self) -> u8 {
        self as u8
    }
}

impl Writer {
    fn header(&mut self, kind: Kind) {
        self.buffer.put_u8(FORMAT);
        self.buffer.put_u8(kind.number());
        // A placeholder for the length and the checksum.
        self.buffer.put_u64(0);
    }

    fn finish(mut self) -> Bytes {
        let (header, body) = self.buffer.split_at_mut(HEADER_BYTES);
        // The body is always far smaller than 4 GiB, so its length fits. Otherwise the length would become
        // `u32::MAX`, and the reader would refuse the frame.
        let length = u32::try_from(body.len()).unwrap_or(u32::MAX);
        let mut placeholder = &mut header[2..];
        placeholder.put_u32(length);
        placeholder.put_u32(crc32c::crc32c(body));
        self.buffer.freeze()
    }
}
