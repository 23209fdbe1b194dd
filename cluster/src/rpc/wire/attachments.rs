//! Frames that ask a peer to store, check for or read attachments.
//!
//! Invariant: decoding yields the encoded value or a [`WireError`]. Ids are fixed-length bytes, never text, which rules
//! out path traversal.

use bytes::Bytes;
use store::attachments::ENGINE_BYTES_MAX;
use store::{AttachmentMetadata, MediaType, Scan, ScanResult};
use tally::ids::{AttachmentId, LogTime, NodeId};

use super::fields::{Reader, WireError, Writer};
use super::frame::{Codec, Kind};
use super::record::{Field, record};

/// Asks a peer to store attachments. The request carries the sender's `LogTime`, so that a lagging peer does not expire
/// the attachments too early.
pub(crate) const HOLD_REQUEST: Codec<(LogTime, Vec<AttachmentId>)> = Codec::new(Kind::AttachmentHoldRequest);
/// For each requested attachment, in request order: whether the peer stores it durably.
pub(crate) const HOLD_RESPONSE: Codec<Vec<bool>> = Codec::new(Kind::AttachmentHoldResponse);
pub(crate) const CHECK_REQUEST: Codec<Vec<AttachmentId>> = Codec::new(Kind::AttachmentCheckRequest);
/// For each requested attachment, in request order: whether the peer stores it.
pub(crate) const CHECK_RESPONSE: Codec<Vec<bool>> = Codec::new(Kind::AttachmentCheckResponse);
/// A log index, and the members whose attachments count.
pub(crate) const LACKING_REQUEST: Codec<(u64, Vec<NodeId>)> = Codec::new(Kind::AttachmentLackingRequest);
/// Zero if the peer is complete through that index. `None` if it does not know yet.
pub(crate) const LACKING_RESPONSE: Codec<Option<u64>> = Codec::new(Kind::AttachmentLackingResponse);
pub(crate) const READ_REQUEST: Codec<Part> = Codec::new(Kind::AttachmentReadRequest);
/// `None` means that the attachment is missing or unreadable.
pub(crate) const READ_RESPONSE: Codec<Option<PartResponse>> = Codec::new(Kind::AttachmentReadResponse);

record! {
    #[derive(Clone, Copy, Debug, Eq, PartialEq)]
    struct Part {
        id: AttachmentId,
        offset: u64,
        /// Maximum number of bytes to return.
        length: u32,
    }
}

record! {
    #[derive(Clone, Debug, Eq, PartialEq)]
    struct PartResponse {
        /// Size of the whole attachment.
        size: u64,
        about: AttachmentMetadata,
        bytes: Bytes,
    }
}

record!(impl AttachmentMetadata { media_type: MediaType, scan: Option<Scan> });
record!(impl Scan { at: LogTime, engine: String where len <= ENGINE_BYTES_MAX, verdict: ScanResult });

impl Field for MediaType {
    fn write(&self, writer: &mut Writer) {
        writer.u8(self.number());
    }

    fn read(reader: &mut Reader) -> Result<Self, WireError> {
        Self::from_number(reader.u8()?).ok_or(WireError::Value)
    }
}

impl Field for ScanResult {
    fn write(&self, writer: &mut Writer) {
        writer.u8(self.number());
    }

    fn read(reader: &mut Reader) -> Result<Self, WireError> {
        Self::from_number(reader.u8()?).ok_or(WireError::Value)
    }
}
