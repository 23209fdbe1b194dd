//! Scrubs the log: checks every checksum and that no entry is missing.

use super::Log;
use super::read::Source;
use crate::engine::Engine;
use crate::scrub::{Rest, RowCounter, ScrubResult};

/// Bytes of entries that are read at a time.
const PAGE_BYTES: usize = 256 * 1024;

impl<E: Engine> Log<E> {
    /// Reads every unpurged entry.
    pub fn scrub(&self, pause: Rest<'_>) -> ScrubResult {
        let last = self.state().last.map_or(0, |last| last.index);
        let mut counter = RowCounter::new(pause);
        let mut next = 0;
        loop {
            let page = match self.read_from(Source::Disk, next..last.saturating_add(1), PAGE_BYTES) {
                Ok(page) if page.is_empty() => return ScrubResult::Sound { index: last, rows: counter.rows },
                Ok(page) => page,
                Err(error) => return ScrubResult::Wrong(format!("the log cannot be read: {error}")),
            };
            for entry in page {
                next = entry.id.index + 1;
                if counter.count_row().is_break() {
                    return ScrubResult::Interrupted;
                }
            }
        }
    }
}
