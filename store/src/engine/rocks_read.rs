//! Snapshots and scans of a `RocksDB` database.
//!
//! Invariant: a read error is never taken for the end of the rows.

use std::ops::ControlFlow;
use std::sync::{Arc, OnceLock};

use bytes::Bytes;
use rocksdb::{DB, DBAccess, DBRawIteratorWithThreadMode, ErrorKind, ReadOptions, Snapshot};

use crate::engine::{Direction, EngineError, KeyRange, Reader, Visit, VisitAll, without_break};

pub(super) fn failed(operation: &'static str) -> impl Fn(rocksdb::Error) -> EngineError {
    move |error| EngineError { operation, message: error.into_string() }
}

/// The first permanent read error of any database on a disk. The failed read only returns an error to its caller, which
/// may be a public request. This shared record lets the node notice the damage and stop.
#[derive(Clone, Default)]
pub(super) struct Damage(Arc<OnceLock<String>>);

impl Damage {
    pub(super) fn first(&self) -> Option<String> {
        self.0.get().cloned()
    }

    /// Like [`failed`], but also records permanent errors.
    pub(super) fn failed(&self, operation: &'static str) -> impl Fn(rocksdb::Error) -> EngineError {
        move |error| {
            if matches!(error.kind(), ErrorKind::Corruption | ErrorKind::IOError | ErrorKind::NotFound) {
                self.0.get_or_init(|| format!("{operation}: {}", error.as_ref()));
            }
            failed(operation)(error)
        }
    }
}

const SURVEY_READAHEAD_BYTES: usize = 2 * 1024 * 1024;

/// The iterator of `scan_ranges` skips at most this many deleted or overwritten rows in one move. If there are more,
/// the current range is scanned separately. Without a limit, the iterator could step over all the deleted forms of a
/// rehearsal just to reach the next range.
const SKIPPED_ROWS_MAX: u64 = 64;

pub(super) fn bounds(lower: &[u8], upper: &[u8]) -> ReadOptions {
    let mut options = ReadOptions::default();
    options.set_iterate_lower_bound(lower);
    options.set_iterate_upper_bound(upper);
    options
}

pub(super) fn walk<D: DBAccess>(
    mut rows: DBRawIteratorWithThreadMode<'_, D>,
    direction: Direction,
    damage: &Damage,
    visit: Visit<'_>,
) -> Result<(), EngineError> {
    match direction {
        Direction::Forward => rows.seek_to_first(),
        Direction::Reverse => rows.seek_to_last(),
    }
    while let Some((key, value)) = rows.item() {
        if visit(key, value) == ControlFlow::Break(()) {
            return Ok(());
        }
        match direction {
            Direction::Forward => rows.next(),
            Direction::Reverse => rows.prev(),
        }
    }
    // The loop ends both after the last row and on a read error. Only the iterator's status shows which.
    rows.status().map_err(damage.failed("scan"))
}

self_cell::self_cell!(
    struct PinnedSnapshot {
        owner: Arc<DB>,
        #[not_covariant]
        dependent: Snapshot,
    }
);

/// A snapshot of a database. Keeps the database open.
pub struct RocksSnapshot {
    pinned: PinnedSnapshot,
    damage: Damage,
}

impl RocksSnapshot {
    pub(super) fn of(database: Arc<DB>, damage: Damage) -> Self {
        Self { pinned: PinnedSnapshot::new(database, |database| database.snapshot()), damage }
    }
}

impl Reader for RocksSnapshot {
    fn get(&self, key: &[u8]) -> Result<Option<Bytes>, EngineError> {
        let value = self.pinned.with_dependent(|_, snapshot| snapshot.get(key));
        Ok(value.map_err(self.damage.failed("get"))?.map(Bytes::from))
    }

    fn scan(
        &self,
        lower: &[u8],
        upper: &[u8],
        direction: Direction,
        visit: Visit<'_>,
    ) -> Result<(), EngineError> {
        if lower >= upper {
            return Ok(());
        }
        self.pinned.with_dependent(|_, snapshot| {
            walk(snapshot.raw_iterator_opt(bounds(lower, upper)), direction, &self.damage, visit)
        })
    }

    /// One iterator serves all ranges. It keeps the current block of each sorted run loaded, and most ranges need no
    /// other block.
    fn scan_ranges(&self, ranges: &[KeyRange], visit: VisitAll<'_>) -> Result<(), EngineError> {
        let whole = ranges.first().zip(ranges.last()).map(|((lower, _), (_, upper))| (lower, upper));
        let Some((lower, upper)) = whole.filter(|(lower, upper)| lower < upper) else { return Ok(()) };
        let mut options = bounds(lower, upper);
        options.set_max_skippable_internal_keys(SKIPPED_ROWS_MAX);
        self.pinned.with_dependent(|_, snapshot| {
            let mut rows = snapshot.raw_iterator_opt(options);
            let mut unread = Vec::new();
            for (lower, upper) in ranges.iter().filter(|(lower, upper)| lower < upper) {
                if rows.key().is_none_or(|key| key < lower.as_slice()) {
                    rows.seek(lower);
                }
                unread.clone_from(lower);
                while let Some((key, value)) = rows.item().filter(|(key, _)| *key < upper.as_slice()) {
                    visit(key, value);
                    key.clone_into(&mut unread);
                    unread.push(0);
                    rows.next();
                }
                match rows.status() {
                    Err(error) if error.kind() == ErrorKind::Incomplete => {
                        self.scan(&unread, upper, Direction::Forward, &mut without_break(visit))?;
                    }
                    status => status.map_err(self.damage.failed("scan"))?,
                }
            }
            Ok(())
        })
    }

    fn survey(&self, lower: &[u8], upper: &[u8], visit: Visit<'_>) -> Result<(), EngineError> {
        if lower >= upper {
            return Ok(());
        }
        let mut options = bounds(lower, upper);
        options.fill_cache(false);
        options.set_readahead_size(SURVEY_READAHEAD_BYTES);
        self.pinned.with_dependent(|_, snapshot| {
            walk(snapshot.raw_iterator_opt(options), Direction::Forward, &self.damage, visit)
        })
    }
}
