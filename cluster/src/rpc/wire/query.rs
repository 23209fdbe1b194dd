//! Frames for read indexes, greetings and fencing.
//!
//! Invariant: decoding yields the encoded value or a [`WireError`].

use bytes::Bytes;
use tally::Levels;

use super::fields::{Reader, WireError, Writer};
use super::frame::{Codec, Kind};
use super::record::{Field, record};
use crate::space::DiskLevel;

pub(crate) const HELLO_REQUEST: Codec<()> = Codec::new(Kind::HelloRequest);
pub(crate) const HELLO_RESPONSE: Codec<Hello> = Codec::new(Kind::HelloResponse);
/// The request has the index of an entry that the peer acknowledged and then lost. The response has its last log index.
pub(crate) const FENCED: Codec<u64> = Codec::new(Kind::Fenced);
pub(crate) const SECRET_REQUEST: Codec<()> = Codec::new(Kind::SecretRequest);
pub(crate) const SECRET_RESPONSE: Codec<Option<Bytes>> = Codec::new(Kind::SecretResponse);
pub(crate) const REPORT_REQUEST: Codec<()> = Codec::new(Kind::ReportRequest);
pub(crate) const REPORT_RESPONSE: Codec<Option<Bytes>> = Codec::new(Kind::ReportResponse);
pub(crate) const READ_INDEX_REQUEST: Codec<()> = Codec::new(Kind::ReadIndexRequest);
/// A flag that is true if the peer is the leader, followed by the read index. This is not an `Option`, because the
/// index is sent even if the flag is false.
const READ_INDEX_RESPONSE: Codec<(bool, u64)> = Codec::new(Kind::ReadIndexResponse);

record! {
    #[derive(Clone, Debug, Default, Eq, PartialEq)]
    struct Hello {
        release: String,
        /// Feature levels that the peer can apply and read.
        levels: Levels,
        /// Whether the peer runs with an edge certificate.
        edge: bool,
        /// The reasons why the peer must not lead, one bit each.
        obstacles: u8,
        pressure: DiskLevel,
        applied: u64,
        /// The peer's clock, in milliseconds since 1970.
        clock_ms: u64,
    }
}

record!(impl Levels { oldest: u32, newest: u32 });

impl Field for DiskLevel {
    fn write(&self, writer: &mut Writer) {
        writer.u8(self.number());
    }

    fn read(reader: &mut Reader) -> Result<Self, WireError> {
        Self::of_number(reader.u8()?).ok_or(WireError::Value)
    }
}

/// Encodes the index that a linearizable read must wait for, or `None` if the responder does not lead.
pub(crate) fn encode_read_index_response(index: Option<u64>) -> Bytes {
    READ_INDEX_RESPONSE.encode(&(index.is_some(), index.unwrap_or_default()))
}

pub(crate) fn decode_read_index_response(frame: Bytes) -> Result<Option<u64>, WireError> {
    READ_INDEX_RESPONSE.decode(frame).map(|(known, index)| known.then_some(index))
}
