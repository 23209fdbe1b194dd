//! Keeps a table's keys in sorted runs. The keys added by an apply round are sorted lazily, by the next scan or flush.
//! Applying a form needs no scan.
//!
//! Invariant: once a chunk is sorted, each of its keys is in exactly one run. No reader waits for another: if two
//! readers need the same unsorted keys, both sort them.

use std::sync::Arc;

use super::table::{Place, Prefix, Run, Runs, Table};
use crate::engine::Direction;

fn prefix(key: &[u8]) -> Prefix {
    let mut words = [[0; 8]; 5];
    words.as_flattened_mut().iter_mut().zip(key).for_each(|(byte, from)| *byte = *from);
    words.map(u64::from_be_bytes)
}

impl Table {
    /// Returns the keys of at least the first `chunks` chunks, as sorted runs.
    fn runs(&self, chunks: usize) -> Arc<Runs> {
        let known = self.order.load_full();
        if known.chunks >= chunks {
            return known;
        }
        let compare = |left: &(Prefix, Place), right: &(Prefix, Place)| {
            left.0.cmp(&right.0).then_with(|| self.key(left.1).cmp(self.key(right.1)))
        };
        let keys = (known.chunks..chunks).flat_map(|chunk| self.new_keys(chunk));
        let mut run: Run = keys.map(|(place, key)| (prefix(key), place)).collect();
        let mut runs = known.runs.clone();
        run.sort_unstable_by(compare);
        while let Some(last) = runs.pop_if(|last| last.len() <= 2 * run.len()) {
            // Merge the two runs: a stable sort detects the two sorted parts and merges them.
            run.extend_from_slice(&last);
            run.sort_by(compare);
        }
        run.shrink_to_fit();
        runs.extend((!run.is_empty()).then(|| Arc::new(run)));
        let sorted = Arc::new(Runs { chunks, runs });
        self.order.rcu(|now| Arc::clone(if now.chunks < chunks { &sorted } else { now }));
        sorted
    }

    /// Returns the keys from `lower` (included) to `upper` (excluded), as one iterator per sorted run. `chunks` is the
    /// number of table chunks that the reader can see. Keys from later chunks may be returned too.
    pub(super) fn keys<'a>(
        &'a self,
        chunks: usize,
        (lower, upper): (&[u8], &[u8]),
        direction: Direction,
    ) -> Vec<impl Iterator<Item = &'a [u8]> + use<'a>> {
        let bounds = [lower, upper].map(|bound| (prefix(bound), bound));
        let within = |run: &Arc<Run>| {
            let [first, end] = bounds.map(|(start, bound)| {
                run.partition_point(|key| key.0.cmp(&start).then_with(|| self.key(key.1).cmp(bound)).is_lt())
            });
            let run = Arc::clone(run);
            let mut ranks = first..end;
            (first < end).then_some(std::iter::from_fn(move || {
                let rank = if direction == Direction::Forward { ranks.next() } else { ranks.next_back() };
                rank.map(|rank| self.key(run[rank].1))
            }))
        };
        self.runs(chunks).runs.iter().filter_map(within).collect()
    }
}
