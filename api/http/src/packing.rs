//! gzip (RFC 1952) and Brotli (RFC 7932) compression.
//!
//! The output is deterministic: the same input and level give the same bytes on every node of a release.

use std::io::Write as _;

use brotli::enc::writer::CompressorWriterCustomAlloc;
use brotli::enc::{Allocator, BrotliAlloc, StandardAlloc};

/// The gzip level for large files and uncached responses. Level 1 is avoided because zlib-rs then uses fixed Huffman
/// codes, which compress digits badly.
pub const QUICK_EFFORT: u32 = 2;
/// The gzip level and the Brotli quality of pages. Higher ones take several times as long, to save a few percent.
pub const PAGE_EFFORT: u32 = 6;
pub const PAGE_QUALITY: u32 = 5;

/// Base-2 logarithm of Brotli's window size. The window is larger than any page.
const BROTLI_WINDOW: u32 = 18;
const BROTLI_BUFFER_BYTES: usize = 4_096;

/// Compresses with gzip. `effort` is the level, 1 to 9.
pub fn gzip(plain: &[u8], effort: u32) -> Option<Vec<u8>> {
    let mut encoder = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::new(effort));
    encoder.write_all(plain).ok()?;
    encoder.finish().ok()
}

/// Gives Brotli memory that was cleared by writing to it. jemalloc clears a large table by returning it to the kernel, and
/// the page faults then cost as much as compressing a page.
struct Filling;

impl<T: Clone + Default> Allocator<T> for Filling {
    type AllocatedMemory = <StandardAlloc as Allocator<T>>::AllocatedMemory;

    fn alloc_cell(&mut self, length: usize) -> Self::AllocatedMemory {
        // Without `black_box`, the optimiser turns this into a request for zeroed memory.
        let mut cells = std::hint::black_box(Vec::with_capacity(length));
        cells.resize(length, T::default());
        cells.into()
    }

    fn free_cell(&mut self, _cells: Self::AllocatedMemory) {}
}

impl BrotliAlloc for Filling {}

/// Compresses with Brotli. `effort` is the quality, 0 to 11.
pub fn brotli(plain: &[u8], effort: u32) -> Option<Vec<u8>> {
    let buffer = Allocator::<u8>::alloc_cell(&mut Filling, BROTLI_BUFFER_BYTES);
    let mut encoder = CompressorWriterCustomAlloc::new(Vec::new(), buffer, Filling, effort, BROTLI_WINDOW);
    encoder.write_all(plain).ok()?;
    Some(encoder.into_inner())
}
