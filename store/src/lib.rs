//! A node's storage: the Raft log, the state, and its snapshots. The only crate that uses `RocksDB`.
//!
//! Guarantees: once a [`Log`] callback reports a write as flushed, the write survives any crash. [`Machine::apply`]
//! runs the rules of [`tally`] on the current state. Two state machines that applied the same entries have the same
//! hash. The keys on disk are defined in `keys` and `docs/developing/data-format.md`. The values are defined in
//! [`codec`].
#![forbid(unsafe_code)]

pub mod attachments;
pub mod backup;
mod clock;
pub mod codec;
mod directory;
pub mod engine;
mod entry;
mod error;
mod flush_probe;
pub mod fsck;
#[cfg(any(test, fuzzing))]
pub mod fuzzing;
mod identity;
mod keys;
mod lifecycle;

pub mod log;
pub mod machine;
mod options;
mod preview;
mod read_ahead;
mod records;
mod reserve;
pub mod restore;
pub mod scrub;
pub mod snapshot;

pub use attachments::{
    AttachmentFileReader, AttachmentFiles, AttachmentMetadata, MediaType, Scan, ScanResult,
};
pub use clock::LogClock;
pub use directory::DATA_FORMAT;
pub use engine::Engine;
pub use engine::memory::MemoryEngine;
pub use engine::memory_disk::MemoryDisk;
#[cfg(feature = "rocks")]
pub use engine::rocks::{RocksDisk, RocksEngine};
pub use entry::{FlushCallback, LogEntry, LogId, Payload, Vote};
pub use error::StoreError;
pub use flush_probe::slowest_flush;
pub use identity::{ExpectedIdentity, Identity};
pub use lifecycle::{Pair, check_together, create_on, open_on};
#[cfg(feature = "rocks")]
pub use lifecycle::{check_empty, clear, create, hold, open};
pub use log::{FSYNC_BOUNDS_US, Fatal, Flusher, Log, LogState, LogStatistics};
pub use machine::{
    AppliedPosition, BUCKETS, Dirty, HashPoint, IncomingSnapshot, Machine, NewAttachments, PartyTotalsChecks,
    StateSums, Sums, SumsPoint, VerifiedSnapshot, View, bucket_name, differing_parts,
};
pub use options::{Options, StateMemory, exit_after_disk_failure};
pub use preview::members_below_floor;
pub use snapshot::{Manifest, ManifestFile, SnapshotHandle, SnapshotMeta};
