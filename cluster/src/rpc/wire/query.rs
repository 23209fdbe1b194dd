//! Frames for read indexes, greetings and fencing.
//!
//! Invariant: decoding yields the encoded value or a [`WireError`].

use bytes::Bytes;
use tally::Levels;

use super::fields::WireError;
use super::frame::{Kind, decode, encode};
use crate::space::DiskLevel;

#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub(crate) struct Hello {
    pub(crate) release: String,
    /// Feature levels that it can apply and read.
    pub(crate) levels: Levels,
    /// Whether it runs with an edge certificate.
    pub(crate) edge: bool,
    /// Its obstacles to leading, one bit each.
    pub(crate) obstacles: u8,
    pub(crate) pressure: DiskLevel,
    pub(crate) applied: u64,
    /// Its clock, in milliseconds since 1970.
    pub(crate) clock_ms: u64,
}

pub(crate) fn encode_read_index_request() -> Bytes {
    encode(Kind::ReadIndexRequest, 0, |_| {})
}

pub(crate) fn decode_read_index_request(frame: Bytes) -> Result<(), WireError> {
    decode(Kind::ReadIndexRequest, frame)?.end()
}

/// The index to wait for; `None` when the peer does not lead.
pub(crate) fn encode_read_index_response(index: Option<u64>) -> Bytes {
    encode(Kind::ReadIndexResponse, 16, |writer| {
        writer.flag(index.is_some());
        writer.u64(index.unwrap_or_default());
    })
}

pub(crate) fn decode_read_index_response(frame: Bytes) -> Result<Option<u64>, WireError> {
    let mut reader = decode(Kind::ReadIndexResponse, frame)?;
    let known = reader.flag()?;
    let index = reader.u64()?;
    reader.end()?;
    Ok(known.then_some(index))
}

/// Encodes an index: the lost one in the request, the peer's last one in the response.
pub(crate) fn encode_fenced(index: u64) -> Bytes {
    encode(Kind::Fenced, 8, |writer| writer.u64(index))
}

pub(crate) fn decode_fenced(frame: Bytes) -> Result<u64, WireError> {
    let mut reader = decode(Kind::Fenced, frame)?;
    let index = reader.u64()?;
    reader.end()?;
    Ok(index)
}

pub(crate) fn encode_hello_request() -> Bytes {
    encode(Kind::HelloRequest, 0, |_| {})
}

pub(crate) fn decode_hello_request(frame: Bytes) -> Result<(), WireError> {
    decode(Kind::HelloRequest, frame)?.end()
}

pub(crate) fn encode_hello_response(hello: &Hello) -> Bytes {
    encode(Kind::HelloResponse, 64, |writer| {
        writer.text(&hello.release);
        writer.u32(hello.levels.oldest);
        writer.u32(hello.levels.newest);
        writer.flag(hello.edge);
        writer.u8(hello.obstacles);
        writer.u8(hello.pressure.number());
        writer.u64(hello.applied);
        writer.u64(hello.clock_ms);
    })
}

pub(crate) fn decode_hello_response(frame: Bytes) -> Result<Hello, WireError> {
    let mut reader = decode(Kind::HelloResponse, frame)?;
    let hello = Hello {
        release: reader.text()?,
        levels: Levels { oldest: reader.u32()?, newest: reader.u32()? },
        edge: reader.flag()?,
        obstacles: reader.u8()?,
        pressure: DiskLevel::of_number(reader.u8()?).ok_or(WireError::Value)?,
        applied: reader.u64()?,
        clock_ms: reader.u64()?,
    };
    reader.end()?;
    Ok(hello)
}
