//! The limits of the HTTP API, each with its unit. docs/start/limits.md lists the limits that affect clients.

use tally::account::Role;

pub const JSON_BYTES_MAX: usize = 64 * 1024;
/// Largest body of a batch or of master data, in bytes.
pub const BULK_BYTES_MAX: usize = 4 * 1024 * 1024;
/// Largest request body for a complaint or a reply, in bytes. It fits the longest allowed text with every character
/// escaped, plus the other fields.
pub const COMPLAINT_BODY_BYTES_MAX: usize = 8 * 1024;
/// Memory for the request bodies of all accounts and operators, in bytes, as received and as parsed.
pub const BODIES_BYTES_MAX: usize = 224 * 1024 * 1024;
/// One account's share of [`BODIES_BYTES_MAX`]. All operators count as one account.
pub const BODIES_PER_ACCOUNT_BYTES_MAX: usize = 24 * 1024 * 1024;
/// Memory for the request bodies of all clients without a session, in bytes.
pub const ANONYMOUS_BODIES_BYTES_MAX: usize = 32 * 1024 * 1024;
/// One address's share of [`ANONYMOUS_BODIES_BYTES_MAX`].
pub const BODIES_PER_ADDRESS_BYTES_MAX: usize = 8 * 1024 * 1024;
/// A parsed JSON body may take this many times its route's size limit in memory. Master data needs up to 17.
pub const PARSED_FACTOR_MAX: usize = 24;
/// Longest time a body may take to arrive, in milliseconds.
pub const BODY_MS_MAX: u64 = 20_000;
pub const BATCH_ITEMS_MAX: usize = 500;
pub const CHANGES_WAIT_MS_MAX: u64 = 30_000;
/// Longest CPU profile, in seconds. Must stay below the listener's request timeout.
pub const PROFILE_S_MAX: u64 = 30;
pub const LIST_MAX: usize = 1_000;
pub const LIST_DEFAULT: usize = 100;
/// Maximum number of concurrent reads that wait for the cluster (linearizable, or with `min_index`). The limit applies
/// separately to the public and officer listeners.
pub const WAITING_READS_MAX: usize = 256;
/// Maximum number of reads that wait for the cluster, per client address on the public listener.
pub const WAITING_READS_PER_ADDRESS_MAX: u32 = 64;
/// Maximum number of concurrent change feed requests, on the public and officer listeners together. Most are long
/// polls.
pub const FEEDS_MAX: usize = 1_024;
/// Maximum concurrent change feed requests per address.
pub const FEEDS_PER_ADDRESS_MAX: u32 = 128;
/// Maximum number of change feed pages that are being read at once. Each read takes milliseconds of CPU.
pub const FEED_READERS_MAX: usize = 2;
/// The poll interval suggested to clients at low load, in milliseconds.
pub const NEXT_POLL_MS: u32 = 15_000;
pub const SEARCH_LETTERS_MAX: usize = 100;
pub const SEARCH_BYTES_MAX: usize = SEARCH_LETTERS_MAX * 4;
pub const SEARCH_DEFAULT: usize = 20;
/// Maximum number of queued and running searches, on the public and officer listeners together. Each takes milliseconds
/// of CPU.
pub const SEARCHES_MAX: usize = 64;
/// Maximum queued and running searches per address.
pub const SEARCHES_PER_ADDRESS_MAX: u32 = 16;
pub const SEARCHERS_MAX: usize = 4;
/// Maximum number of station scans that are queued or running. Each scan reads thousands of RocksDB rows.
pub const WALKS_MAX: usize = 64;
/// Maximum number of expensive reads, such as seat estimates, that one address can have queued or running.
pub const WALKS_PER_ADDRESS_MAX: u32 = 16;
/// Maximum number of station scans that run at the same time.
pub const WALKERS_MAX: usize = 2;
/// Maximum number of queued or running requests for the transparency log's tiles and proofs. Each request reads
/// hundreds of RocksDB rows.
pub const PROOFS_MAX: usize = 512;
/// Maximum number of tile and proof requests that one address can have queued or running. The limit allows for many
/// phones that share their carrier's address.
pub const PROOFS_PER_ADDRESS_MAX: u32 = 64;
/// Maximum number of tile and proof requests that run at the same time.
pub const PROVERS_MAX: usize = 2;
/// Maximum number of open event streams (SSE), on the public and officer listeners together.
pub const EVENTS_MAX: usize = 2_048;
/// Maximum event streams per address. Thousands of phones may share one address.
pub const EVENTS_PER_ADDRESS_MAX: u32 = 256;
/// Maximum lifetime of an event stream, in milliseconds. The client then reconnects, possibly to another node.
pub const EVENTS_MS_MAX: u64 = 60 * 60 * 1_000;
/// Interval of keep-alive comments on a quiet event stream, in milliseconds.
pub const EVENTS_QUIET_MS: u64 = 15_000;
/// Maximum number of public requests in flight per address. A request counts until the client has read the response.
/// Cached pages and event streams do not count.
pub const READS_PER_ADDRESS_MAX: u32 = 256;
/// Maximum sign-ins queued behind the running password check.
pub const SIGN_IN_QUEUE_MAX: usize = 16;
pub const PASSWORD_BYTES_MAX: usize = 1_024;
/// Maximum number of bytes of a backup object in one response. Both server and client hold these bytes in memory.
pub const BACKUP_BYTES_MAX: usize = 4 * 1024 * 1024;
/// Maximum staleness of a node's session data, in milliseconds. When a session ends, all nodes refuse it within this
/// time.
pub const SESSION_AGE_MS_MAX: i64 = 1_000;
/// Maximum concurrent writes that record a session's last use.
pub const TOUCHES_MAX: usize = 64;
pub const UPLOAD_BYTES_MAX: u64 = 10 * 1024 * 1024;
/// Maximum uploads that are scanned, decoded or stored at once. Others wait in their temporary files.
pub const UPLOADS_PROCESSED_MAX: usize = 64;
/// Maximum total size of all uploads' temporary files, in bytes. It keeps uploads from filling the disk that holds the
/// Raft log.
pub const UPLOADS_BYTES_MAX: u32 = 1024 * 1024 * 1024;
/// Maximum concurrent uploads per account, so that one account cannot take all slots.
pub const UPLOADS_PER_ACCOUNT_MAX: usize = 16;
/// The window over which an upload's minimum rate is checked, in milliseconds.
pub const UPLOAD_PACE_MS: u64 = 30_000;
/// Minimum number of bytes that an upload must deliver in each `UPLOAD_PACE_MS` window. This equals 1 KiB a second.
pub const UPLOAD_PACE_BYTES: u64 = 30 * 1024;
/// Maximum number of concurrent public downloads: attachments, exports and long pages of the change feed. A whole feed
/// page is held in memory; attachments and exports are streamed in chunks.
pub const DOWNLOADS_PUBLIC_MAX: usize = 256;
/// Maximum concurrent public downloads per address.
pub const DOWNLOADS_PER_ADDRESS_MAX: u32 = 64;
/// Maximum concurrent downloads on the officer listener. There is no per-address limit: users are signed in, and a
/// whole office shares one address.
pub const DOWNLOADS_OFFICER_MAX: usize = 64;
/// Maximum number of exports generated at once for one address. This is a quarter of the overall limit.
pub const EXPORTS_PER_ADDRESS_MAX: usize = 4;
pub const DOWNLOAD_MS_MAX: u64 = 5 * 60 * 1_000;
/// Maximum files that the back office generates at once. Each has thousands of rows.
pub const DESK_FILES_MAX: usize = 4;
pub const DOWNLOAD_PART_BYTES: usize = 64 * 1024;
/// Number of failed sign-ins allowed for one account from one address. Further attempts must wait.
pub const FAILURES_PER_ACCOUNT_MAX: u32 = 5;
/// Failed sign-ins allowed per address. Further attempts must wait.
pub const FAILURES_PER_ADDRESS_MAX: u32 = 100;
/// The window in which failed sign-ins are counted, in milliseconds.
pub const FAILURE_WINDOW_MS: u64 = 10 * 60 * 1_000;
/// Maximum plaintext passwords per master data request. Each takes tens of milliseconds to hash.
pub const PASSWORDS_PER_CALL_MAX: usize = 100;

const HOUR_MS: u64 = 60 * 60 * 1_000;
const DAY_MS: u64 = 24 * HOUR_MS;

/// Returns a role's session lifetime and idle timeout, in milliseconds. An officer has no password, so one session
/// must last from a rehearsal weeks before the poll to the end of the 35 days of the recapitulation, however long the
/// phone is idle. Roles that can change accounts must sign in daily.
pub const fn session_ms(role: Role) -> (u64, u64) {
    match role {
        Role::Officer => (90 * DAY_MS, 90 * DAY_MS),
        Role::Reviewer | Role::Certifier | Role::Auditor | Role::SmsGateway => (7 * DAY_MS, DAY_MS),
        Role::Admin | Role::SuperAdmin => (DAY_MS, 4 * HOUR_MS),
    }
}

/// Limits that apply to each client address within a ten-minute window. They are configurable, because a mobile carrier
/// may put thousands of phones behind one address.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct AddressLimits {
    /// Failed sign-ins for one account.
    pub failures_per_account: u32,
    /// Failed sign-ins, summed over all accounts.
    pub failures: u32,
    pub complaints: u32,
}

impl Default for AddressLimits {
    fn default() -> Self {
        Self {
            failures_per_account: FAILURES_PER_ACCOUNT_MAX,
            failures: FAILURES_PER_ADDRESS_MAX,
            complaints: COMPLAINTS_PER_ADDRESS_MAX,
        }
    }
}

/// Pages show a staleness warning after this many milliseconds without contact with the leader.
pub const LEADER_AGE_MS_MAX: i64 = 10_000;

/// Default number of complaints allowed per address in a ten-minute window.
pub const COMPLAINTS_PER_ADDRESS_MAX: u32 = 5;

/// Maximum stations in a workbook: the 1,048,576 rows of a sheet, minus headings and totals. All of Indonesia fits.
pub const WORKBOOK_STATIONS_MAX: u64 = 1_048_571;
