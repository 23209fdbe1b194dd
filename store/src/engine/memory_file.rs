//! A file on the in-memory disk. It models the page cache and the durable content separately.
//!
//! Invariant: as on Linux, a failed flush marks the dirty bytes clean, so the next flush does not write them.

use std::ops::Range;

#[derive(Clone, Debug, Default)]
pub(super) struct File {
    pub(super) content: Vec<u8>,
    pub(super) durable: Option<Vec<u8>>,
    /// The parts of `content` that the next flush writes.
    pub(super) dirty: Vec<Range<usize>>,
}

impl File {
    pub(super) fn flushed(content: Vec<u8>) -> Self {
        Self { durable: Some(content.clone()), content, dirty: Vec::new() }
    }

    pub(super) fn write(&mut self, first: usize, bytes: &[u8]) {
        let part = first..first + bytes.len();
        self.content.resize(self.content.len().max(part.end), 0);
        self.content.splice(part.clone(), bytes.iter().copied());
        self.dirty.push(part);
    }

    pub(super) fn flush(&mut self) {
        let durable = self.durable.get_or_insert_default();
        durable.resize(self.content.len(), 0);
        for part in self.dirty.drain(..) {
            durable[part.clone()].copy_from_slice(&self.content[part]);
        }
    }

    /// Returns the file's content after a crash in which only the first `bytes` bytes of the current content reached
    /// the disk.
    pub(super) fn torn(&self, bytes: usize) -> Option<Vec<u8>> {
        let mut left = self.durable.clone();
        if bytes > 0 {
            let newest = &self.content[..bytes.min(self.content.len())];
            let left = left.get_or_insert_default();
            let kept = left.len().max(newest.len());
            left.resize(kept, 0);
            left[..newest.len()].copy_from_slice(newest);
        }
        left
    }
}
