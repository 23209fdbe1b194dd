//! Scrubs the state: recomputes its hash from the rows and compares it with the running hash.

use std::ops::ControlFlow;
use std::sync::Arc;

use super::hash::{SumsBuilder, bucket_name};
use super::{Machine, StateSums};
use crate::codec;
use crate::engine::{Engine, walk};
use crate::keys;
use crate::scrub::{Rest, RowCounter, ScrubResult};

/// Lists, in one line, the names of the hash buckets that differ between two states.
pub fn differing_parts(one: &StateSums, other: &StateSums) -> String {
    let names: Vec<String> = one.differing(other).into_iter().map(bucket_name).collect();
    if names.is_empty() { "no single part".to_owned() } else { names.join("; ") }
}

impl<E: Engine> Machine<E> {
    /// Reads every row of the flushed state. Each checksum must match, and the row hashes must add up to the running
    /// sums at the flushed log index.
    pub fn scrub(&self, pause: Rest<'_>) -> ScrubResult {
        // Read only the flushed state. A state view would keep its write buffer in memory until the scrub ends.
        let stored = Arc::clone(&self.shared.state.load().stored);
        let index = stored.id.map_or(0, |id| id.index);
        let mut counter = RowCounter::new(pause);
        let mut builder = SumsBuilder::default();
        let mut wrong = None;
        let mut interrupted = false;
        let scanned = walk(&stored.snapshot, &keys::ROWS_FIRST, &keys::ROWS_END, &mut |key, value| {
            let row = keys::parse_row(key);
            if let Err(error) = codec::check_row(value) {
                wrong = Some(format!("row {row:?} at index {index}: {error}"));
                return ControlFlow::Break(());
            }
            if row.is_none() {
                wrong = Some(format!("the key {key:02x?} at index {index} is not valid in this data format"));
                return ControlFlow::Break(());
            }
            builder.add(key, value);
            let flow = counter.count_row();
            interrupted = flow.is_break();
            flow
        });
        if interrupted {
            return ScrubResult::Interrupted;
        }
        if let Err(error) = scanned {
            return ScrubResult::Wrong(format!("the rows cannot be read at index {index}: {error}"));
        }
        if let Some(wrong) = wrong {
            return ScrubResult::Wrong(wrong);
        }
        let found = builder.finish();
        if found == stored.sums {
            return ScrubResult::Sound { index, rows: counter.rows };
        }
        let parts = differing_parts(&found, &stored.sums);
        ScrubResult::Wrong(format!(
            "the rows at index {index} do not have the running hash; they differ in: {parts}"
        ))
    }
}
