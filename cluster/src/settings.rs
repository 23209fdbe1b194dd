//! Node settings and the shared limits of this crate.
//!
//! Invariant: compile-time assertions check the limits that depend on each other.

use std::sync::Arc;

pub use tally::attachment::ATTACHMENT_UNNAMED_MS;
use tally::defaults;
use tally::ids::NodeId;

use crate::clock::{SharedClock, SystemClock};
use crate::timers::Timers;

/// When to snapshot and how much log to keep. In each pair of limits, the first one reached applies.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct LogRetention {
    /// A new snapshot is taken once this many entries have been added since the last snapshot.
    pub entries_max: u64,
    /// A new snapshot is taken once this many bytes of entries have been added since the last snapshot.
    pub bytes_max: u64,
    /// Number of entries kept from before the snapshot, so that a follower can catch up from the log after a short
    /// absence.
    pub entries_kept: u64,
    /// Maximum total size of the entries kept from before the snapshot, in bytes.
    pub bytes_kept: u64,
}

impl Default for LogRetention {
    fn default() -> Self {
        Self {
            entries_max: 500_000,
            bytes_max: defaults::LOG_BYTES_KEPT,
            entries_kept: defaults::LOG_ENTRIES_KEPT,
            bytes_kept: defaults::LOG_BYTES_KEPT,
        }
    }
}

/// Schedule and rate of the scrubber, which re-reads and verifies the state.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct Scrub {
    /// Time from the start of one scrub to the start of the next.
    pub interval: std::time::Duration,
    pub rows_per_second: u64,
}

impl Default for Scrub {
    fn default() -> Self {
        // Each row is checked twice a day. One pass over a national dataset of eight million rows takes forty seconds.
        Self { interval: std::time::Duration::from_hours(12), rows_per_second: 200_000 }
    }
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct AttachmentRates {
    pub pull_bytes_per_s: u64,
    pub scrub_bytes_per_s: u64,
    pub scrub_pause_ms: u64,
}

impl Default for AttachmentRates {
    fn default() -> Self {
        let rate = defaults::ATTACHMENT_BYTES_PER_S;
        Self { pull_bytes_per_s: rate, scrub_bytes_per_s: rate, scrub_pause_ms: 3_600_000 }
    }
}

#[derive(Clone)]
pub struct Settings {
    pub node: NodeId,
    /// The node's name, for the logs of its peers.
    pub name: String,
    /// A random number that identifies this process. Without it, peers cannot distinguish the node from a clone.
    pub run: Option<u64>,
    pub cluster: [u8; 16],
    pub epoch: u64,
    pub incarnation: [u8; 16],
    pub edge: bool,
    /// The shortest Raft timers. The node extends them if its disk or peers are too slow for these.
    pub timers: Timers,
    /// The flush time that is assumed until the log has been flushed a few times.
    pub slowest_flush: Option<std::time::Duration>,
    /// Release this binary belongs to, shown to peers.
    pub release: String,
    /// When to snapshot and purge the log.
    pub log_retention: LogRetention,
    pub scrub: Scrub,
    pub attachment_rates: AttachmentRates,
    pub clock: SharedClock,
    /// Run everything on the caller's thread, without dedicated threads. Only for the simulator.
    pub apply_inline: bool,
}

impl Settings {
    /// Creates the default settings, with the epoch set to 1.
    pub fn new(node: NodeId, cluster: [u8; 16], incarnation: [u8; 16]) -> Self {
        Self {
            node,
            name: String::new(),
            run: None,
            cluster,
            epoch: 1,
            incarnation,
            edge: false,
            timers: Timers::default(),
            slowest_flush: None,
            release: String::new(),
            log_retention: LogRetention::default(),
            scrub: Scrub::default(),
            attachment_rates: AttachmentRates::default(),
            clock: Arc::new(SystemClock),
            apply_inline: false,
        }
    }
}

/// Time limit for a proposal, including forwarding and retries, in milliseconds.
pub const PROPOSE_DEADLINE_MS: u64 = 5_000;
pub const MIN_INDEX_DEADLINE_MS: u64 = 5_000;
pub const LINEARIZABLE_DEADLINE_MS: u64 = 2_000;
/// A proposal is split when its encoded items exceed this many bytes.
pub const SPLIT_BYTES: usize = 128 * 1024;
pub const ITEMS_IN_FLIGHT_MAX: usize = 4_096;
/// Writes from the public have low priority: they are admitted only if the items in flight stay within this limit. The
/// limit equals a few milliseconds of work.
pub const IDLE_ITEMS_MAX: usize = ITEMS_IN_FLIGHT_MAX / 64;
pub const BYTES_IN_FLIGHT_MAX: usize = 64 * 1024 * 1024;
/// New proposals are refused while more than this many entries are committed but not yet applied.
pub const APPLY_LAG_ENTRIES_MAX: u64 = 5_000;
pub const APPEND_BYTES_MAX: usize = 1024 * 1024;
/// The bytes in flight to one peer are limited to those of this many full appends.
pub const APPENDS_IN_FLIGHT_MAX: usize = 4;
/// Maximum number of unanswered frames on a stream of appends or forwarded writes. Small frames reach it first.
pub const FRAMES_IN_FLIGHT_MAX: usize = 256;
/// Maximum time that a proposal waits for the previous group and the commit delay, in milliseconds.
pub const GROUP_WAIT_MS_MAX: u64 = 10;
pub const SNAPSHOT_CHUNK_BYTES: usize = 1024 * 1024;
/// Largest frame that a peer may send, in bytes. It fits a full append plus one entry of the maximum size, with a
/// margin.
pub const FRAME_BYTES_MAX: usize = 4 * 1024 * 1024;
/// Maximum number of concurrent inbound peer connections.
pub const PEER_CONNECTIONS_MAX: usize = 128;
pub const EDGES_MAX: usize = 16;

/// Largest attachment, in bytes: the upload limit plus a margin for re-encoding.
pub const ATTACHMENT_BYTES_MAX: u64 = 16 * 1024 * 1024;
/// Maximum number of attachment bytes that one request transfers between nodes.
pub const ATTACHMENT_PART_BYTES: usize = 256 * 1024;
/// Maximum number of attachment reads that this node serves to its peers concurrently.
pub const ATTACHMENT_ANSWERS_MAX: usize = 8;
/// Maximum number of attachment ids in one request.
pub const ATTACHMENT_NAMES_MAX: usize = 4_096;
/// Maximum number of missing attachments that are queued. The next sweep finds the rest.
pub const ATTACHMENTS_MISSING_MAX: usize = 50_000;
/// Storing an attachment that the node already has renews its timestamp, but only if the timestamp is older than this
/// many milliseconds.
pub const ATTACHMENT_RENEW_MS: u64 = 12 * 60 * 60 * 1000;

const _: () = assert!(ATTACHMENT_PART_BYTES <= store::attachments::PART_BYTES_MAX);
const _: () = assert!(SPLIT_BYTES < tally::command::PROPOSAL_BYTES_MAX);
const _: () = assert!(APPEND_BYTES_MAX + 2 * tally::command::PROPOSAL_BYTES_MAX < FRAME_BYTES_MAX);
const _: () = assert!(SNAPSHOT_CHUNK_BYTES < FRAME_BYTES_MAX);
