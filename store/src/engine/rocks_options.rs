//! Every `RocksDB` option that is set, with its reason. All others have the library's default.

use rocksdb::{
    BlockBasedIndexType, BlockBasedOptions, Cache, DBCompactionStyle, DBCompressionType, DBRecoveryMode,
    EnvOptions, LogLevel, Options,
};

/// Block cache, in bytes. The state machine has its own row caches in addition.
const CACHE_BYTES: usize = 72 * 1024 * 1024;
/// While a table file is written, it is synced in steps of this many bytes.
const UNSYNCED_TABLE_BYTES: u64 = 1024 * 1024;
/// A flush waits for compaction when level 0 of the state database has this many sorted runs.
pub(super) const RUNS_MAX: u8 = 40;
/// Size limit of the diagnostic `LOG` file of `RocksDB`, in bytes. Two such files are kept.
const INFO_LOG_BYTES: usize = 1024 * 1024;

pub(super) fn cache() -> Cache {
    Cache::new_lru_cache(CACHE_BYTES)
}

fn table(cache: &Cache) -> BlockBasedOptions {
    let mut table = BlockBasedOptions::default();
    table.set_block_cache(cache);
    // Pin the table format to version 5. Every release that supports feature level 1 can read this format and the
    // filters configured below.
    table.set_format_version(5);
    // When entries are applied, most reads are for rows that do not exist yet (a station's first form, a new
    // idempotency key). A Bloom filter with ten bits per key answers 99 % of those reads from memory.
    table.set_bloom_filter(10.0, false);
    table.set_block_size(8 * 1024);
    // Partition the Bloom filters. A large file's filter takes megabytes, and the state machine reads random keys. If
    // unpartitioned filters did not all fit in the cache, each read would load a whole filter. With partitions of 4
    // KiB, a read loads only the part it needs.
    table.set_index_type(BlockBasedIndexType::TwoLevelIndexSearch);
    table.set_partition_filters(true);
    table.set_metadata_block_size(4 * 1024);
    table.set_pin_top_level_index_and_filter(true);
    // Without this, the indexes and filters for 820,161 stations would not count against any memory limit.
    table.set_cache_index_and_filter_blocks(true);
    table.set_cache_index_and_filter_blocks_with_high_priority(true);
    table.set_pin_l0_filter_and_index_blocks_in_cache(true);
    table
}

pub(super) fn database(cache: &Cache, create: bool) -> Options {
    let mut options = Options::default();
    options.create_if_missing(create);
    options.set_error_if_exists(create);
    // A damaged block is an error, never a missing row.
    options.set_paranoid_checks(true);
    options.set_log_level(LogLevel::Warn);
    options.set_max_log_file_size(INFO_LOG_BYTES);
    options.set_keep_log_file_num(2);
    // Disable the library's statistics dumps: they are never read, and they cost a wake-up every ten minutes.
    options.set_stats_dump_period_sec(0);
    // Sync tables incrementally. On a slow disk, syncing a whole table at once can delay the log's flush until the
    // watchdog ends the node. The same would then happen after every restart.
    options.set_bytes_per_sync(UNSYNCED_TABLE_BYTES);
    options.set_strict_bytes_per_sync(true);
    // Only a database `log/` of an earlier release has a write-ahead log. The default mode, `PointInTime`, would silently
    // drop acknowledged entries after a damaged one. This one accepts only a torn tail, which `SYNCED` then checks.
    options.set_wal_recovery_mode(DBRecoveryMode::TolerateCorruptedTailRecords);
    options.set_block_based_table_factory(&table(cache));
    // A restore writes without a write-ahead log, so its flush must be atomic.
    options.set_atomic_flush(true);
    // Do not flush on shutdown. Otherwise an interrupted restore would leave some of its writes on disk.
    options.set_avoid_flush_during_shutdown(true);
    // Use universal compaction. Idempotency keys are random, so each flushed file overlaps all others, and leveled
    // compaction would rewrite its base level after every few small files. Universal compaction takes only three fifths
    // as long.
    options.set_compaction_style(DBCompactionStyle::Universal);
    // Compact at 12 sorted runs. The number is low because a scan seeks in every run. Raising it to 20 would save only
    // a tenth of the compaction time.
    options.set_level_zero_file_num_compaction_trigger(12);
    // One thread flushes and one compacts. A third starts only when sorted runs pile up during a long compaction.
    options.set_max_background_jobs(3);
    options.set_level_zero_slowdown_writes_trigger(RUNS_MAX.into());
    options.set_level_zero_stop_writes_trigger(80);
    // LZ4 costs a thirtieth of the apply time, and halves the size of the state.
    options.set_compression_type(DBCompressionType::Lz4);
    options
}

/// The options with which a flush writes its table file. As in [`database`], the file is synced incrementally.
pub(super) fn table_file() -> EnvOptions {
    let mut options = EnvOptions::default();
    options.set_bytes_per_sync(UNSYNCED_TABLE_BYTES);
    options.set_strict_bytes_per_sync(true);
    options
}
