//! Answers many lookups of neighbouring rows from one scan, which costs a tenth as much for each row. Imports, undos and
//! the change feed often visit the stations in order.
//!
//! Invariant: a lookup gives what the database gave when the rows were scanned. Scattered lookups start no scan, and no
//! lookup waits for another.

use std::ops::ControlFlow;

use bytes::Bytes;
use parking_lot::Mutex;

use crate::engine::{Direction, EngineError, KeyRange, Reader, Visit, VisitAll};
use crate::keys;

/// The first scan follows this many lookups in a row among the same neighbours.
const LOOKUPS_MIN: usize = 8;
/// A scan costs as much as this many lookups, and one more for each `ROWS_PER_LOOKUP` of its rows.
const SCAN_LOOKUPS: usize = 4;
const ROWS_PER_LOOKUP: usize = 16;
const WINDOW_BYTES_MAX: usize = 256 * 1024;

/// The rows that were read ahead in one key family.
#[derive(Default)]
struct Window {
    family: u8,
    /// `rows` has all rows in this range.
    range: KeyRange,
    /// Where each row's key and value begin in `bytes`, and where the value ends.
    rows: Vec<[usize; 3]>,
    bytes: Vec<u8>,
    hits: usize,
    /// The end of the neighbours of the last key outside the range, and how many such keys in a row have had it.
    missed: (Vec<u8>, usize),
    /// How many of those the next scan needs, unless the last one has paid off.
    misses_needed: usize,
}

impl Window {
    #[expect(clippy::option_option, reason = "a row may be known not to exist")]
    fn get(&mut self, key: &[u8]) -> Option<Option<Bytes>> {
        if key < self.range.0.as_slice() || key >= self.range.1.as_slice() {
            return None;
        }
        self.hits += 1;
        let place = self.rows.binary_search_by(|&[start, value, _]| self.bytes[start..value].cmp(key));
        Some(
            place
                .ok()
                .map(|place| self.rows[place])
                .map(|[_, value, end]| Bytes::copy_from_slice(&self.bytes[value..end])),
        )
    }

    /// Counts a lookup outside the range. Returns whether a scan is due.
    fn miss(&mut self, neighbours_end: &[u8]) -> bool {
        let has_paid_off = self.hits > SCAN_LOOKUPS + self.rows.len() / ROWS_PER_LOOKUP;
        if self.missed.0 != neighbours_end {
            self.missed = (neighbours_end.to_vec(), 0);
        }
        self.missed.1 += 1;
        let is_due = has_paid_off || self.missed.1 >= self.misses_needed;
        if is_due {
            self.misses_needed =
                if has_paid_off { LOOKUPS_MIN } else { self.misses_needed.saturating_mul(2) };
        }
        is_due
    }

    fn fill(&mut self, reader: &impl Reader, (first, end): KeyRange) {
        (self.hits, self.missed.1) = (0, 0);
        self.rows.clear();
        self.bytes.clear();
        let scanned = reader.scan(&first, &end, Direction::Forward, &mut |key, value| {
            let start = self.bytes.len();
            self.bytes.extend_from_slice(key);
            self.bytes.extend_from_slice(value);
            self.rows.push([start, start + key.len(), self.bytes.len()]);
            if self.bytes.len() < WINDOW_BYTES_MAX {
                ControlFlow::Continue(())
            } else {
                ControlFlow::Break(())
            }
        });
        // The range ends before an unreadable row, whose own lookup gets the error.
        let after_last = |&[start, value, _]: &[usize; 3]| keys::after(self.bytes[start..value].to_vec());
        let is_whole = scanned.is_ok() && self.bytes.len() < WINDOW_BYTES_MAX;
        self.range =
            (first, if is_whole { end } else { self.rows.last().map(after_last).unwrap_or_default() });
    }
}

/// The rows that one reader has read ahead.
#[derive(Default)]
pub(crate) struct ReadAhead(Mutex<Vec<Window>>);

impl ReadAhead {
    /// Always pass the same state, or one that differs only in rows which are not looked up here.
    pub(crate) const fn of<'a, R>(&'a self, reader: &'a R) -> AheadReader<'a, R> {
        AheadReader { windows: &self.0, reader }
    }
}

pub(crate) struct AheadReader<'a, R> {
    windows: &'a Mutex<Vec<Window>>,
    reader: &'a R,
}

impl<R: Reader> AheadReader<'_, R> {
    #[expect(clippy::option_option, reason = "a row may be known not to exist")]
    fn known(&self, key: &[u8]) -> Option<Option<Bytes>> {
        let (family, mut windows) = (*key.first()?, self.windows.try_lock()?);
        let place = windows.iter().position(|window| window.family == family);
        if let Some(row) = place.and_then(|place| windows[place].get(key)) {
            return Some(row);
        }
        let neighbours = keys::neighbours(key)?;
        let place = place.unwrap_or_else(|| {
            windows.push(Window { family, misses_needed: LOOKUPS_MIN, ..Window::default() });
            windows.len() - 1
        });
        let window = &mut windows[place];
        if window.miss(&neighbours.1) {
            window.fill(self.reader, neighbours);
        }
        window.get(key)
    }
}

impl<R: Reader> Reader for AheadReader<'_, R> {
    fn get(&self, key: &[u8]) -> Result<Option<Bytes>, EngineError> {
        self.known(key).map_or_else(|| self.reader.get(key), Ok)
    }

    fn scan(
        &self,
        lower: &[u8],
        upper: &[u8],
        direction: Direction,
        visit: Visit<'_>,
    ) -> Result<(), EngineError> {
        self.reader.scan(lower, upper, direction, visit)
    }

    fn scan_ranges(&self, ranges: &[KeyRange], visit: VisitAll<'_>) -> Result<(), EngineError> {
        self.reader.scan_ranges(ranges, visit)
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicUsize, Ordering};

    use proptest::collection::{btree_set, vec};
    use proptest::prelude::*;
    use tally::ids::ContestId;
    use tally::region::StationCode;
    use tally::row::RowKey;

    use super::*;
    use crate::engine::memory::MemoryEngine;
    use crate::engine::{Batch, Engine as _};

    /// Counts the lookups and the scans.
    struct Counting(MemoryEngine, [AtomicUsize; 2]);

    impl Reader for Counting {
        fn get(&self, key: &[u8]) -> Result<Option<Bytes>, EngineError> {
            self.1[0].fetch_add(1, Ordering::Relaxed);
            self.0.get(key)
        }

        fn scan(
            &self,
            lower: &[u8],
            upper: &[u8],
            direction: Direction,
            visit: Visit<'_>,
        ) -> Result<(), EngineError> {
            self.1[1].fetch_add(1, Ordering::Relaxed);
            self.0.scan(lower, upper, direction, visit)
        }
    }

    /// A key of the station at `place`. A district has 100 stations.
    fn key(kind: u32, place: u64) -> Vec<u8> {
        let station = StationCode::new(3_101_011_001_000 + place / 100 * 10_000_000 + place % 100).unwrap();
        keys::row(&match kind {
            0 => RowKey::Tally(ContestId::FIRST, station),
            1 => RowKey::Confirmers(place / 100, (place % 100).try_into().unwrap()),
            _ => RowKey::Event(ContestId::FIRST, station, kind),
        })
    }

    /// Stores the keys, and checks the lookups. Returns the numbers of lookups and scans that reached the database.
    fn cost(
        stored: impl IntoIterator<Item = Vec<u8>>,
        size: usize,
        lookups: impl IntoIterator<Item = Vec<u8>>,
    ) -> [usize; 2] {
        let (database, mut batch) = (Counting(MemoryEngine::default(), Default::default()), Batch::new());
        for key in stored {
            batch.put(key.clone(), key.repeat(size));
        }
        database.0.write(&batch).unwrap();
        let ahead = ReadAhead::default();
        for key in lookups {
            assert!(ahead.of(&database).get(&key) == database.0.get(&key), "{key:?}");
        }
        database.1.map(AtomicUsize::into_inner)
    }

    #[test]
    fn stations_in_order_are_scanned_and_scattered_ones_are_not() {
        let stations = || (0..1_000).map(|place| key(0, place));
        assert_eq!(cost(stations(), 1, stations()), [LOOKUPS_MIN - 1, 10]);
        assert_eq!(cost(stations(), 1, (0..1_000).map(|turn| key(0, turn * 137 % 1_000))), [1_000, 0]);
    }

    proptest! {
        #[test]
        fn lookups_in_any_order_equal_those_of_the_database(
            stored in btree_set((0_u64..300, 0_u32..4), 0..400),
            size in prop_oneof![Just(1), Just(300)],
            runs in vec(btree_set((0_u64..300, 0_u32..4), 0..300), 1..4),
        ) {
            let key = |(place, kind)| key(kind, place);
            cost(stored.into_iter().map(key), size, runs.into_iter().flatten().map(key));
        }
    }
}
