//! The content encodings in which a reader can receive a page.
//!
//! Invariant: decoding has a size limit.

use std::io::Read;

use bytes::Bytes;
use tally::units;

const BROTLI_BUFFER_BYTES: usize = 4_096;

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum Encoding {
    Identity,
    Gzip,
    Brotli,
}

fn read_all(reader: impl Read, bytes_max: usize) -> Option<Bytes> {
    let mut plain = Vec::new();
    reader.take(units::to_u64(bytes_max) + 1).read_to_end(&mut plain).ok()?;
    (plain.len() <= bytes_max).then(|| plain.into())
}

impl Encoding {
    pub(crate) const ALL: [Self; 3] = [Self::Identity, Self::Gzip, Self::Brotli];

    /// A random encoding, so that a site cannot predict the choice.
    pub(crate) fn random() -> Self {
        match getrandom::u32().unwrap_or_default() % 3 {
            0 => Self::Identity,
            1 => Self::Gzip,
            _ => Self::Brotli,
        }
    }

    /// The encoding's name in HTTP headers.
    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Identity => "identity",
            Self::Gzip => "gzip",
            Self::Brotli => "br",
        }
    }

    /// The extension that `rakit publish` appends to a file's name for this compression. `None` if uncompressed.
    pub(crate) const fn extension(self) -> Option<&'static str> {
        match self {
            Self::Identity => None,
            Self::Gzip => Some("gz"),
            Self::Brotli => Some("br"),
        }
    }

    /// The decoded bytes; `None` if the input is malformed or the output exceeds `bytes_max`.
    pub(crate) fn decode(self, bytes: Bytes, bytes_max: usize) -> Option<Bytes> {
        match self {
            Self::Identity => Some(bytes),
            Self::Gzip => {
                let mut decoder = flate2::bufread::GzDecoder::new(bytes.as_ref());
                // Reject trailing data: some clients decode a second gzip member, and others ignore it.
                read_all(&mut decoder, bytes_max).filter(|_| decoder.get_ref().is_empty())
            }
            Self::Brotli => {
                read_all(brotli::Decompressor::new(bytes.as_ref(), BROTLI_BUFFER_BYTES), bytes_max)
            }
        }
    }
}
