//! The write buffer: the rows that changed since the last flush. Unlike a memtable, it does not sort on insertion.
//!
//! Invariant: a clone never changes, whatever is added to the original. A reader never waits and never delays applying.

mod order;
mod table;
#[cfg(test)]
mod tests;

use std::ops::ControlFlow;
use std::sync::Arc;

use bytes::Bytes;

pub(super) use self::table::Chunk;
use self::table::Table;
use crate::engine::{Direction, EngineError, KeyRange, Reader, SortedRow, Visit, VisitAll, without_break};

/// Clones of the buffer share their tables. A `Part` records how much of one table is visible to one clone.
#[derive(Clone)]
struct Part {
    table: Arc<Table>,
    chunks: usize,
    keys: usize,
    is_closed: bool,
}

#[derive(Clone)]
pub(super) struct Buffer {
    /// Oldest first.
    parts: Vec<Part>,
    table_keys: usize,
    seed: u64,
}

impl Buffer {
    /// Clients choose some keys. The secret hash seed prevents them from choosing keys that collide.
    pub(super) const fn new(table_keys: usize, seed: u64) -> Self {
        Self { parts: Vec::new(), table_keys, seed }
    }

    /// Adds a chunk of changed rows. Call it only on the newest clone of the buffer.
    pub(super) fn push(&mut self, chunk: Chunk) -> Result<(), EngineError> {
        if chunk.rows == 0 {
            return Ok(());
        }
        let is_open =
            |part: &mut Part| !part.is_closed && part.table.holds(part.chunks + 1, part.keys + chunk.rows);
        let mut part = self.parts.pop_if(is_open).unwrap_or_else(|| {
            let table = Arc::new(Table::new(self.table_keys.max(chunk.rows), self.seed));
            Part { table, chunks: 0, keys: 0, is_closed: false }
        });
        let refused =
            || EngineError { operation: "apply", message: "the write buffer is damaged".to_owned() };
        part.keys += part.table.push(part.chunks, chunk).ok_or_else(refused)?;
        part.chunks += 1;
        self.parts.push(part);
        Ok(())
    }

    /// Marks the current tables read-only, so that [`Self::forget`] can drop them. Later changes go to a new table.
    pub(super) fn close(&mut self) {
        self.parts.iter_mut().for_each(|part| part.is_closed = true);
    }

    /// Drops the tables that this buffer shares with `stored`. `stored` must be an earlier, closed clone of this
    /// buffer. Call this only after the rows of those tables are in the database.
    pub(super) fn forget(&mut self, stored: &Self) {
        self.parts.retain(|part| !stored.parts.iter().any(|old| Arc::ptr_eq(&old.table, &part.table)));
    }

    fn get<'a: 'k, 'k>(&'a self, key: &'k [u8]) -> Option<SortedRow<'k>> {
        self.parts.iter().rev().find_map(|part| Some((key, part.table.get(key, part.chunks)?)))
    }

    /// The rows and deletions from `lower` (included) to `upper` (excluded).
    pub(super) fn rows<'a>(
        &'a self,
        bounds: (&[u8], &[u8]),
        direction: Direction,
    ) -> impl Iterator<Item = SortedRow<'a>> + use<'a> {
        let runs = self.parts.iter().flat_map(|part| part.table.keys(part.chunks, bounds, direction));
        let mut runs: Vec<_> = runs.map(Iterator::peekable).collect();
        let keys = std::iter::from_fn(move || {
            let heads = runs.iter_mut().filter_map(|run| run.peek().copied());
            let next = if direction == Direction::Forward { heads.min() } else { heads.max() }?;
            for run in &mut runs {
                run.next_if_eq(&next);
            }
            Some(next)
        });
        keys.filter_map(|key| self.get(key))
    }

    /// A reader that overlays the buffer on the database `stored`. The database must contain all changes older than the
    /// buffer, and no change newer than the buffer.
    pub(super) const fn over<'a, R>(&'a self, stored: &'a R) -> BufferedReader<'a, R> {
        BufferedReader { buffer: self, stored }
    }
}

/// Reads the database as if the buffered rows were already written to it.
pub(super) struct BufferedReader<'a, R> {
    buffer: &'a Buffer,
    stored: &'a R,
}

/// Merges rows of the buffer into a scan of the database.
fn merge<'a>(
    newer: impl Iterator<Item = SortedRow<'a>>,
    direction: Direction,
    visit: Visit<'_>,
    scan: impl FnOnce(Visit<'_>) -> Result<(), EngineError>,
) -> Result<(), EngineError> {
    let mut newer = newer.peekable();
    let mut show =
        |(key, value): SortedRow<'_>| value.map_or(ControlFlow::Continue(()), |value| visit(key, value));
    let mut flow = ControlFlow::Continue(());
    scan(&mut |key, value| {
        let is_earlier =
            |row: &SortedRow<'_>| if direction == Direction::Forward { row.0 < key } else { row.0 > key };
        flow = std::iter::from_fn(|| newer.next_if(is_earlier)).try_for_each(&mut show);
        if flow.is_continue() {
            flow = show(newer.next_if(|row| row.0 == key).unwrap_or((key, Some(value))));
        }
        flow
    })?;
    if flow.is_continue() {
        let _ended = newer.try_for_each(show);
    }
    Ok(())
}

impl<R: Reader> Reader for BufferedReader<'_, R> {
    fn get(&self, key: &[u8]) -> Result<Option<Bytes>, EngineError> {
        match self.buffer.get(key) {
            Some((_, value)) => Ok(value.map(Bytes::copy_from_slice)),
            None => self.stored.get(key),
        }
    }

    fn scan(
        &self,
        lower: &[u8],
        upper: &[u8],
        direction: Direction,
        visit: Visit<'_>,
    ) -> Result<(), EngineError> {
        merge(self.buffer.rows((lower, upper), direction), direction, visit, |visit| {
            self.stored.scan(lower, upper, direction, visit)
        })
    }

    fn scan_ranges(&self, ranges: &[KeyRange], visit: VisitAll<'_>) -> Result<(), EngineError> {
        let newer =
            ranges.iter().flat_map(|(lower, upper)| self.buffer.rows((lower, upper), Direction::Forward));
        merge(newer, Direction::Forward, &mut without_break(visit), |visit| {
            self.stored.scan_ranges(ranges, &mut |key, value| {
                let _never_ends = visit(key, value);
            })
        })
    }

    fn survey(&self, lower: &[u8], upper: &[u8], visit: Visit<'_>) -> Result<(), EngineError> {
        merge(self.buffer.rows((lower, upper), Direction::Forward), Direction::Forward, visit, |visit| {
            self.stored.survey(lower, upper, visit)
        })
    }
}
