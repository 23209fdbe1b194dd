//! The `RocksDB` engine. Only this file and the `rocks_*` modules use the library.

use std::any::Any;
use std::fs::File;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, LazyLock, OnceLock, Weak};

use bytes::Bytes;
use rocksdb::{
    Cache, DB, ErrorKind, IngestExternalFileOptions, Options, ReadOptions, SstFileWriter,
    WaitForCompactOptions, WriteBatch, WriteOptions,
};

use crate::engine::rocks_options;
pub use crate::engine::rocks_read::RocksSnapshot;
use crate::engine::rocks_read::{Damage, bounds, failed, walk};
use crate::engine::{Batch, Change, Direction, Engine, EngineError, Reader, SortedRow, Visit};

/// Name of the table file being written for [`Engine::ingest`], in the database's directory. RocksDB ignores a file
/// with this name.
pub(super) const INCOMING: &str = "incoming";

/// While a flush waits for compaction, it rechecks the number of sorted runs at this interval, in microseconds.
const COMPACTION_ROUND_US: u64 = 100_000;
/// Maximum number of checks while waiting for compaction: ten minutes in total.
const COMPACTION_ROUNDS_MAX: u32 = 6_000;

/// An [`Engine`] on `RocksDB`. Clones share the database.
#[derive(Clone)]
pub struct RocksEngine {
    pub(super) database: Arc<DB>,
    pub(super) options: Arc<Options>,
    pub(super) damage: Damage,
}

impl RocksEngine {
    /// Waits while level 0 has too many sorted runs. RocksDB's own write stalls do not apply to ingested tables.
    pub(super) fn wait_for_compaction(&self, rounds_max: u32) -> Result<(), EngineError> {
        let mut options = WaitForCompactOptions::default();
        options.set_timeout(COMPACTION_ROUND_US);
        for _ in 0..rounds_max {
            let runs = self.database.property_int_value("rocksdb.num-files-at-level0");
            if runs.map_err(failed("flush"))?.is_none_or(|runs| runs < rocks_options::RUNS_MAX.into()) {
                return Ok(());
            }
            match self.database.wait_for_compact(&options) {
                Err(error) if error.kind() == ErrorKind::TimedOut => {}
                ended => return ended.map_err(failed("compaction")),
            }
        }
        Err(EngineError {
            operation: "flush",
            message: "compaction makes no progress; check the disk".to_owned(),
        })
    }
}

impl Reader for RocksEngine {
    fn get(&self, key: &[u8]) -> Result<Option<Bytes>, EngineError> {
        // Build the default options once. A plain `get` would build them for each call.
        static OPTIONS: LazyLock<ReadOptions> = LazyLock::new(ReadOptions::default);
        Ok(self.database.get_opt(key, &OPTIONS).map_err(self.damage.failed("get"))?.map(Bytes::from))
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
        walk(self.database.raw_iterator_opt(bounds(lower, upper)), direction, &self.damage, visit)
    }

    fn survey(&self, lower: &[u8], upper: &[u8], visit: Visit<'_>) -> Result<(), EngineError> {
        self.snapshot().survey(lower, upper, visit)
    }
}

impl Engine for RocksEngine {
    type Disk = RocksDisk;
    type Snapshot = RocksSnapshot;

    fn write(&self, batch: &Batch) -> Result<(), EngineError> {
        let mut rows = WriteBatch::default();
        for change in batch.changes() {
            match change {
                Change::Put(key, value) => rows.put(key, value),
                Change::Delete(key) => rows.delete(key),
                Change::DeleteRange(first, end) if first < end => rows.delete_range(first, end),
                Change::DeleteRange(..) => {}
            }
        }
        let mut options = WriteOptions::default();
        options.disable_wal(true);
        self.database.write_opt(&rows, &options).map_err(failed("write"))
    }

    fn flush(&self) -> Result<(), EngineError> {
        self.database.flush().map_err(failed("flush"))
    }

    fn ingest(&self, rows: &mut dyn Iterator<Item = SortedRow<'_>>) -> Result<(), EngineError> {
        let path = self.database.path().join(INCOMING);
        let mut rows = rows.peekable();
        // After a crash, a leftover file may be a hard link to a live SST file. Unlink it instead of overwriting it.
        let refused = |error: io::Error| EngineError { operation: "flush", message: error.to_string() };
        found(std::fs::remove_file(&path)).map_err(refused)?;
        if rows.peek().is_none() {
            return Ok(());
        }
        self.wait_for_compaction(COMPACTION_ROUNDS_MAX)?;
        let file_options = rocks_options::table_file();
        let mut table = SstFileWriter::create_with_env_options(&self.options, &file_options);
        table.open(&path).map_err(failed("flush"))?;
        for (key, value) in rows {
            if let Some(value) = value { table.put(key, value) } else { table.delete(key) }
                .map_err(failed("flush"))?;
        }
        table.finish().map_err(failed("flush"))?;
        // The table writer has evicted the file from the page cache. Read it back in, because its rows will be needed
        // soon.
        io::copy(&mut File::open(&path).map_err(refused)?, &mut io::sink()).map_err(refused)?;
        let mut options = IngestExternalFileOptions::default();
        options.set_move_files(true);
        self.database.ingest_external_file_opts(&options, vec![path]).map_err(failed("flush"))
    }

    fn compact(&self) {
        self.database.compact_range(None::<&[u8]>, None::<&[u8]>);
    }

    fn snapshot(&self) -> RocksSnapshot {
        RocksSnapshot::of(Arc::clone(&self.database), self.damage.clone())
    }

    fn sequence(&self) -> u64 {
        self.database.latest_sequence_number()
    }

    fn life(&self) -> Weak<dyn Any + Send + Sync> {
        Arc::<DB>::downgrade(&self.database)
    }
}

/// A directory of databases. The databases share one cache.
#[derive(Clone)]
pub struct RocksDisk {
    pub(super) root: PathBuf,
    pub(super) failed_flush: Arc<OnceLock<String>>,
    pub(super) cache: Cache,
    pub(super) damage: Damage,
}

impl RocksDisk {
    /// Creates a disk rooted at `root`. Does not access the file system yet.
    pub fn new(root: &Path) -> Self {
        let cache = rocks_options::cache();
        Self { root: root.to_owned(), failed_flush: Arc::default(), cache, damage: Damage::default() }
    }
}

/// Maps "not found" to `Ok(None)`.
pub(super) fn found<T>(result: io::Result<T>) -> io::Result<Option<T>> {
    match result {
        Ok(value) => Ok(Some(value)),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(error) => Err(error),
    }
}
