//! The options of a store, and their defaults.

use std::io::Write as _;
use std::sync::Arc;

use crate::clock::LogClock;

/// Called with the error when the disk fails. Must not return: the default prints one line and exits.
pub type Fatal = Arc<dyn Fn(&str) + Send + Sync>;

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Flusher {
    /// The log's own background thread runs the flushes.
    Thread,
    /// The caller runs the flushes with [`Log::drive`](crate::Log::drive). Used in simulations.
    Driven,
}

/// Default size in bytes of the in-memory cache of recent log entries.
const TAIL_BYTES_DEFAULT: usize = 16 * 1024 * 1024;

/// Size of a log segment, unless chosen otherwise: about 12,000 forms.
pub(crate) const SEGMENT_BYTES_DEFAULT: u32 = 4 * 1024 * 1024;

/// How much of the state is kept in memory, in front of its database.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct StateMemory {
    /// Limit for unflushed rows, in bytes. Above it, applying waits for a flush.
    pub buffer_bytes_max: usize,
    /// Maximum number of account and session rows in the cache of decoded rows.
    pub cached_rows_max: usize,
    /// Size limit of the cache of recently changed sums, in bytes.
    pub recent_sums_bytes_max: usize,
    pub filter_bytes: usize,
    /// Rows that one call of [`Machine::preload`](crate::Machine::preload) reads.
    pub preload_rows: usize,
}

impl Default for StateMemory {
    /// With the data of a general election, the Bloom filter has 14 bits per key. A preload step takes about 0.1 s.
    fn default() -> Self {
        Self {
            buffer_bytes_max: 48 << 20,
            cached_rows_max: 16_384,
            recent_sums_bytes_max: 32 << 20,
            filter_bytes: 16 << 20,
            preload_rows: 200_000,
        }
    }
}

#[derive(Clone)]
pub struct Options {
    /// Bytes of recent entries kept in memory.
    pub tail_bytes_max: usize,
    /// Size of a log segment in bytes.
    pub segment_bytes: u32,
    pub memory: StateMemory,
    pub flusher: Flusher,
    /// Called when the disk fails.
    pub fatal: Fatal,
    pub clock: LogClock,
    /// The supported feature levels: those of this build, except when simulating other releases.
    pub levels: tally::Levels,
}

impl Default for Options {
    fn default() -> Self {
        Self {
            tail_bytes_max: TAIL_BYTES_DEFAULT,
            segment_bytes: SEGMENT_BYTES_DEFAULT,
            memory: StateMemory::default(),
            flusher: Flusher::Thread,
            fatal: Arc::new(|what| {
                drop(writeln!(std::io::stderr(), "rakit: the disk failed: {what}"));
                exit_after_disk_failure();
            }),
            clock: LogClock::default(),
            levels: tally::Levels::KNOWN,
        }
    }
}

/// Ends the process with exit code 5. The shipped systemd units do not restart a node after this code.
///
/// Runs no exit handlers. RocksDB's handlers wait for its threads, which may be blocked on the disk.
pub fn exit_after_disk_failure() -> ! {
    signal_hook::low_level::exit(5)
}
