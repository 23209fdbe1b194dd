//! Code shared by the log scrub and the state scrub. A scrub is a throttled background read of all data.
//!
//! Invariant: a pass reads one snapshot, changes nothing, and pauses after every [`ROWS_BETWEEN_RESTS`] rows. Its
//! result refers to that snapshot.

use std::ops::ControlFlow;

/// Rows read between two pauses: about a millisecond of work.
pub const ROWS_BETWEEN_RESTS: u64 = 1_000;
const BACKGROUND_NICENESS: i32 = 15;

/// Called after every [`ROWS_BETWEEN_RESTS`] rows. It may sleep to throttle the pass, or return `Break` to end the
/// pass.
pub type Rest<'a> = &'a mut dyn FnMut() -> ControlFlow<()>;

#[derive(Clone, Debug, Eq, PartialEq)]
pub enum ScrubResult {
    Sound {
        /// Index of the last entry checked.
        index: u64,
        /// Number of state rows or log entries that were read.
        rows: u64,
    },
    Interrupted,
    Wrong(String),
}

/// Counts rows, and calls `pause` after every `ROWS_BETWEEN_RESTS` rows.
pub(crate) struct RowCounter<'a> {
    pub(crate) rows: u64,
    pause: Rest<'a>,
}

impl<'a> RowCounter<'a> {
    pub(crate) const fn new(pause: Rest<'a>) -> Self {
        Self { rows: 0, pause }
    }

    pub(crate) fn count_row(&mut self) -> ControlFlow<()> {
        self.rows += 1;
        if self.rows.is_multiple_of(ROWS_BETWEEN_RESTS) { (self.pause)() } else { ControlFlow::Continue(()) }
    }
}

/// Lowers the priority of the calling thread. Returns whether that worked.
pub fn in_background() -> bool {
    // On Linux, `None` selects only the calling thread, not the whole process.
    rustix::process::setpriority_process(None, BACKGROUND_NICENESS).is_ok()
}
