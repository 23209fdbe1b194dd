//! Defaults that a node's settings file and the crate `cluster` share. No rule of the count reads them: they are here
//! so that the tools can read settings without compiling Raft.

/// Number of Raft log entries kept from before a snapshot.
pub const LOG_ENTRIES_KEPT: u64 = 100_000;
/// Maximum total size of the Raft log entries kept from before a snapshot.
pub const LOG_BYTES_KEPT: u64 = 256 * 1024 * 1024;
/// Rate of fetching attachments in the background, and of scrubbing them. At this rate, 127 GB take a little over four
/// hours.
pub const ATTACHMENT_BYTES_PER_S: u64 = 8 * 1024 * 1024;
