//! A page and its precompressed `.gz` and `.br` variants for file servers.
//!
//! Invariant: each variant decompresses to the page, and is omitted unless it is smaller. Compression is deterministic.

use api_http::packing;
use bytes::Bytes;
use sha2::{Digest as _, Sha256};
use tally::ids::hex;

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Packing {
    /// RFC 1952.
    Gzip,
    /// RFC 7932.
    Brotli,
}

impl Packing {
    pub const ALL: [Self; 2] = [Self::Gzip, Self::Brotli];

    pub const fn extension(self) -> &'static str {
        match self {
            Self::Gzip => "gz",
            Self::Brotli => "br",
        }
    }
}

/// The bytes of a page, ready to be written.
#[derive(Clone, Debug)]
pub struct Content {
    pub plain: Bytes,
    /// The gzip variant, if it is smaller.
    pub gzip: Option<Vec<u8>>,
    /// The page compressed with Brotli. `None` unless that is smaller than `plain`.
    pub brotli: Option<Vec<u8>>,
}

impl Content {
    pub fn pack(plain: Bytes) -> Self {
        let smaller = |packed: &Vec<u8>| packed.len() < plain.len();
        let gzip = packing::gzip(&plain, packing::PAGE_EFFORT).filter(smaller);
        let brotli = packing::brotli(&plain, packing::PAGE_QUALITY).filter(smaller);
        Self { plain, gzip, brotli }
    }

    /// The bytes of a variant, if it is smaller than the page.
    pub fn packed(&self, packing: Packing) -> Option<&[u8]> {
        match packing {
            Packing::Gzip => self.gzip.as_deref(),
            Packing::Brotli => self.brotli.as_deref(),
        }
    }
}

/// SHA-256 of bytes, hexadecimal.
pub fn sha256(bytes: &[u8]) -> String {
    hex(&Sha256::digest(bytes))
}

#[cfg(test)]
mod tests {
    use std::io::Read as _;

    use super::*;

    #[test]
    fn compressed_variants_decompress_to_the_page() {
        let plain = Bytes::from("<p>suara sah</p>\n".repeat(200));
        let content = Content::pack(plain.clone());
        let mut unpacked = Vec::new();
        let gzip = content.packed(Packing::Gzip).expect("smaller");
        flate2::read::GzDecoder::new(gzip).read_to_end(&mut unpacked).expect("gzip");
        assert_eq!(unpacked, plain);
        let mut unpacked = Vec::new();
        let packed = content.packed(Packing::Brotli).expect("smaller");
        brotli::Decompressor::new(packed, 4_096).read_to_end(&mut unpacked).expect("brotli");
        assert_eq!(unpacked, plain);
    }

    #[test]
    fn incompressible_page_has_no_variants() {
        let content = Content::pack(Bytes::from_static(b"{}"));
        assert!(Packing::ALL.into_iter().all(|packing| content.packed(packing).is_none()));
    }
}
