//! The `RocksDB` engine. Only this file, `rocks_read` and `rocks_options` use the library.

use std::any::Any;
use std::fs::File;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, LazyLock, Weak};

use bytes::Bytes;
use rocksdb::checkpoint::Checkpoint;
use rocksdb::{
    DB, ErrorKind, IngestExternalFileOptions, Options, ReadOptions, SstFileWriter, WaitForCompactOptions,
    WriteBatch, WriteOptions,
};

use crate::engine::disk::{DataFile, Space};
use crate::engine::files::{FileLock, Files, found};
use crate::engine::rocks_options::{self, Shared};
pub use crate::engine::rocks_read::RocksSnapshot;
use crate::engine::rocks_read::{Damage, bounds, failed, walk};
use crate::engine::{
    Batch, Change, Direction, Disk, Engine, EngineError, OpenMode, Reader, SortedRow, Visit,
};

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
    database: Arc<DB>,
    options: Arc<Options>,
    damage: Damage,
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
    files: Files,
    shared: Arc<Shared>,
    damage: Damage,
}

impl RocksDisk {
    /// Creates a disk rooted at `root`. Does not access the file system yet.
    pub fn new(root: &Path) -> Self {
        Self { files: Files::new(root), shared: Arc::new(Shared::new()), damage: Damage::default() }
    }

    fn path(&self, path: &str) -> PathBuf {
        self.files.path(path)
    }
}

impl Disk for RocksDisk {
    type Engine = RocksEngine;
    type Lock = FileLock;

    fn root(&self) -> &Path {
        self.files.root()
    }

    fn lock(&self) -> io::Result<Option<FileLock>> {
        self.files.lock()
    }

    fn list(&self, directory: &str) -> io::Result<Vec<String>> {
        self.files.list(directory)
    }

    fn exists(&self, path: &str) -> io::Result<bool> {
        self.files.exists(path)
    }

    fn read(&self, path: &str) -> io::Result<Option<Bytes>> {
        self.files.read(path)
    }

    fn size(&self, path: &str) -> io::Result<u64> {
        self.files.size(path)
    }

    fn read_at(&self, path: &str, offset: u64, length: usize) -> io::Result<Bytes> {
        self.files.read_at(path, offset, length)
    }

    fn make_directory(&self, path: &str) -> io::Result<()> {
        self.files.make_directory(path)
    }

    fn write_whole(&self, path: &str, bytes: &[u8]) -> io::Result<()> {
        self.files.write_whole(path, bytes)
    }

    fn write_at(&self, path: &str, offset: u64, bytes: &[u8]) -> io::Result<()> {
        self.files.write_at(path, offset, bytes)
    }

    fn sync_file(&self, path: &str) -> io::Result<()> {
        self.files.sync_file(path)
    }

    fn rename(&self, from: &str, to: &str) -> io::Result<()> {
        self.files.rename(from, to)
    }

    fn duplicate(&self, from: &str, to: &str) -> io::Result<()> {
        self.files.duplicate(from, to)
    }

    fn space(&self) -> io::Result<Space> {
        self.files.space()
    }

    fn reserve(&self, path: &str, bytes: u64) -> io::Result<()> {
        self.files.reserve(path, bytes)
    }

    fn refer(&self, path: &str, other: &Self, other_path: &str) -> io::Result<()> {
        self.files.refer(path, &other.files, other_path)
    }

    fn remove_tree(&self, path: &str) -> io::Result<()> {
        self.files.remove_tree(path)
    }

    fn open_file(&self, path: &str) -> io::Result<Box<dyn DataFile>> {
        Ok(Box::new(self.files.open_file(path)?))
    }

    fn evict(&self, path: &str) -> io::Result<()> {
        self.files.evict(path)
    }

    fn damage(&self) -> Option<String> {
        self.damage.first()
    }

    fn failed_flush(&self) -> Option<String> {
        self.files.failed_flush()
    }

    fn open(&self, path: &str, mode: OpenMode) -> Result<RocksEngine, EngineError> {
        let options = rocks_options::database(&self.shared, mode == OpenMode::Create);
        let opened = match mode {
            OpenMode::ReadOnly => DB::open_for_read_only(&options, self.path(path), false),
            OpenMode::Create | OpenMode::Open => DB::open(&options, self.path(path)),
        };
        let database = Arc::new(opened.map_err(failed("open"))?);
        // A read-only database is not the node's live state, so its read errors must not stop the node.
        let damage = if mode == OpenMode::ReadOnly { Damage::default() } else { self.damage.clone() };
        Ok(RocksEngine { database, options: Arc::new(options), damage })
    }

    fn checkpoint(&self, engine: &RocksEngine, path: &str) -> Result<(), EngineError> {
        let checkpoint = Checkpoint::new(&engine.database).map_err(failed("checkpoint"))?;
        checkpoint.create_checkpoint(self.path(path)).map_err(failed("checkpoint")).inspect_err(|error| {
            // The library has no error kind for a failed flush, so detect it from the error message.
            if ["While fsync", "While fdatasync"].iter().any(|call| error.message.contains(call)) {
                self.files.note_failed_flush(&self.path(path), error);
            }
        })
    }
}
