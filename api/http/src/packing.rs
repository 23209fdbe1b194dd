//! gzip (RFC 1952) and Brotli (RFC 7932) compression.
//!
//! The output is deterministic: the same input and level give the same bytes on every node of a release.

use std::io::Write as _;

/// The gzip level for large files and uncached responses. Level 1 is avoided because zlib-rs then uses fixed Huffman
/// codes, which compress digits badly.
pub const QUICK_EFFORT: u32 = 2;

const BROTLI_BUFFER_BYTES: usize = 4_096;

/// Compresses with gzip. `effort` is the level, 1 to 9.
pub fn gzip(plain: &[u8], effort: u32) -> Option<Vec<u8>> {
    let mut encoder = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::new(effort));
    encoder.write_all(plain).ok()?;
    encoder.finish().ok()
}

/// Compresses with Brotli. `effort` is the quality, 0 to 11; `window` is the base 2 logarithm of the window size.
pub fn brotli(plain: &[u8], effort: u32, window: u32) -> Option<Vec<u8>> {
    let mut encoder = brotli::CompressorWriter::new(Vec::new(), BROTLI_BUFFER_BYTES, effort, window);
    encoder.write_all(plain).ok()?;
    Some(encoder.into_inner())
}
