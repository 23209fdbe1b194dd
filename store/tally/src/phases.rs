//! The phases of an election: practice before the poll day, the count from that day on, and the close.
//!
//! Invariant: a rehearsal runs only while no open contest has a real form. So every form that arrives in it is practice,
//! and its removal touches no other form.

use crate::ids::LogTime;
use crate::privacy::SaltKey;

/// From this feature level on, the poll day ends a rehearsal, a closed contest never changes, and a contest knows what it
/// covers.
pub const PHASES_LEVEL: u32 = 11;

/// A poll day separates practice from the count for this long. An older day is that of a past election, whose data may serve
/// for a rehearsal.
pub const POLL_DAY_AGE_MS_MAX: u64 = 90 * 24 * 60 * 60 * 1_000;

/// The ledger's record of phases.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub struct Phases {
    /// The start of the earliest poll day of the open contests, unless it was too old at their last change.
    pub poll_begins_at: Option<LogTime>,
    /// The number of the last closing of a contest; 0 before the first.
    pub closings: u32,
    /// Whether an earlier release began the running rehearsal after the poll day. No day ends it, or makes its forms real.
    pub is_rehearsal_late: bool,
    /// The item of its log entry at which the rehearsal began. Earlier events of the change feed are real.
    pub rehearsal_item: u16,
    /// The number of revisions that were accepted before the rehearsal.
    pub leaves_before_rehearsal: u64,
    /// The number of forms that rehearsals have removed. Each is kept in a row.
    pub removed: u64,
    /// The latest arrival of a removed form.
    pub removed_last_at: LogTime,
    /// The removed forms with a lower number still have to be compared with their poll day.
    pub unchecked: u64,
    /// Set while the count is private.
    pub salt_key: Option<SaltKey>,
}

impl Phases {
    pub fn poll_has_begun(&self, now: LogTime) -> bool {
        self.poll_begins_at.is_some_and(|begin| begin <= now)
    }
}
