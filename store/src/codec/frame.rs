//! Frames, and the encoding inside them. Only this file uses `bincode`, which is unmaintained and may need replacing.
//!
//! Invariant: in a body, integers are variable-length and little-endian, a list starts with its length, and an enum
//! starts with one byte for its variant. The checksum covers the format byte and the body.
#![warn(clippy::arithmetic_side_effects, clippy::as_conversions)]

use bincode::config::{Configuration, Limit, LittleEndian, Varint};
pub(super) use bincode::de::Decoder;
pub(super) use bincode::enc::Encoder;
use bincode::enc::write::Writer;
pub(super) use bincode::error::{DecodeError, EncodeError};
pub(super) use bincode::{Decode, Encode};

/// Memory limit for decoding one frame, in bytes. Larger than any frame that is ever written.
pub const DECODED_BYTES_MAX: usize = 64 * 1024 * 1024;

const HEADER_BYTES: usize = 5;

#[derive(Clone, Debug, Eq, PartialEq, thiserror::Error)]
pub enum CodecError {
    /// Written by a newer release, or not by Rakit.
    #[error("format {0} is unknown")]
    UnknownFormat(u8),
    #[error("its checksum does not match")]
    Checksum,
    #[error("it is cut short")]
    Short,
    /// The checksum matches, but the body is not valid for its format.
    #[error("its body is malformed: {0}")]
    Body(String),
    /// A decoded value is not valid for its type.
    #[error("it holds an invalid {0}")]
    Value(&'static str),
}

/// The list of all format bytes. Retired formats stay in it.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) enum Format {
    RowV1,
    RowV2,
    RowV3,
    RowV4,
    RowV5,
    ProposalV1,
    AnswersV1,
    EntryV1,
    GroupV1,
    MetaV1,
    ManifestV1,
    AttachmentV1,
    BackupV1,
    LogBatchV1,
    LogBatchV2,
}

impl Format {
    pub(super) const fn byte(self) -> u8 {
        match self {
            Self::RowV1 => 0x01,
            Self::RowV2 => 0x02,
            Self::RowV3 => 0x03,
            Self::RowV4 => 0x04,
            Self::RowV5 => 0x05,
            Self::ProposalV1 => 0x11,
            Self::AnswersV1 => 0x21,
            Self::EntryV1 => 0x31,
            Self::GroupV1 => 0x32,
            Self::MetaV1 => 0x41,
            Self::ManifestV1 => 0x51,
            Self::AttachmentV1 => 0x61,
            Self::BackupV1 => 0x62,
            Self::LogBatchV1 => 0x63,
            Self::LogBatchV2 => 0x64,
        }
    }
}

/// The on-disk representation of a `T`. Encoding cannot fail. Decoding fails if the stored value is not a valid `T`.
pub(super) trait Stored<T>: Sized {
    fn of(value: &T) -> Self;
    fn restore(self) -> Result<T, CodecError>;
}

const fn encoding() -> Configuration<LittleEndian, Varint, Limit<DECODED_BYTES_MAX>> {
    bincode::config::standard().with_limit::<DECODED_BYTES_MAX>()
}

/// Appends a body to a frame.
struct Body<'a>(&'a mut Vec<u8>);

impl Writer for Body<'_> {
    #[inline]
    fn write(&mut self, bytes: &[u8]) -> Result<(), EncodeError> {
        self.0.extend_from_slice(bytes);
        Ok(())
    }
}

/// The checksum of a frame. It covers the format byte and the body.
fn checksum(format: u8, body: &[u8]) -> u32 {
    crc32c::crc32c_append(crc32c::crc32c(&[format]), body)
}

pub(super) fn seal<S: Encode>(format: Format, body: &S) -> Vec<u8> {
    let mut frame = Vec::with_capacity(256);
    frame.extend_from_slice(&[format.byte(), 0, 0, 0, 0]);
    // Encoding a stored type into memory cannot fail. If it did, this would return an empty frame, which every reader
    // refuses.
    if bincode::encode_into_writer(body, Body(&mut frame), encoding()).is_err() {
        return Vec::new();
    }
    let checksum = checksum(format.byte(), &frame[HEADER_BYTES..]);
    frame[1..HEADER_BYTES].copy_from_slice(&checksum.to_be_bytes());
    frame
}

/// Wraps any body in a frame with a valid checksum. Tests need this because randomly damaged bytes would fail the
/// checksum.
#[cfg(any(test, fuzzing))]
pub(crate) fn framed(format: u8, body: &[u8]) -> Vec<u8> {
    [&[format][..], &checksum(format, body).to_be_bytes(), body].concat()
}

/// Checks the format byte and the checksum of a frame, and returns its body.
pub(super) fn check(format: Format, frame: &[u8]) -> Result<&[u8], CodecError> {
    let (header, body) = frame.split_first_chunk::<HEADER_BYTES>().ok_or(CodecError::Short)?;
    let [found, stored @ ..] = *header;
    if found != format.byte() {
        return Err(CodecError::UnknownFormat(found));
    }
    if checksum(found, body) != u32::from_be_bytes(stored) {
        return Err(CodecError::Checksum);
    }
    Ok(body)
}

pub(super) fn unseal<S: Decode<()>>(format: Format, frame: &[u8]) -> Result<S, CodecError> {
    let body = check(format, frame)?;
    let (value, length) = bincode::decode_from_slice(body, encoding()).map_err(|error| body_error(&error))?;
    if length == body.len() { Ok(value) } else { Err(CodecError::Body("bytes are left over".to_owned())) }
}

fn body_error(error: &DecodeError) -> CodecError {
    CodecError::Body(error.to_string())
}

/// A stored enum: one byte with the variant's number, then the variant's fields.
pub(super) trait Choice: Sized {
    /// The stored variant numbers of this enum. The numbers of nested enums are not included.
    const NUMBERS: &[u8];

    fn number(&self) -> u8;

    fn encode_fields<E: Encoder>(&self, encoder: &mut E) -> Result<(), EncodeError>;

    fn decode_fields<D: Decoder>(number: u8, decoder: &mut D) -> Result<Self, DecodeError>;
}
