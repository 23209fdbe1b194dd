//! Tracks the number and total size of attachments, so that a node need not scan them at startup.
//!
//! Invariant: the `TOTALS` file is marked exact only if no attachment has been added or removed since the file was
//! written. If it is not marked exact, the node starts with the saved totals and recounts in the background, directory
//! by directory.

use parking_lot::Mutex;

use super::{SHARDS, TOTALS_FILE};
use crate::codec;
use crate::engine::Disk;
use crate::error::StoreError;
use crate::records::Totals;

impl Totals {
    fn add(&mut self, change: Change) {
        match change {
            Change::Added(bytes) => {
                self.count = self.count.saturating_add(1);
                self.bytes = self.bytes.saturating_add(bytes);
            }
            Change::Removed(bytes) => {
                self.count = self.count.saturating_sub(1);
                self.bytes = self.bytes.saturating_sub(bytes);
            }
            Change::None => {}
        }
    }
}

#[derive(Clone, Copy, Debug)]
pub(super) enum Change {
    Added(u64),
    Removed(u64),
    None,
}

struct State {
    current: Totals,
    /// Whether the `TOTALS` file is marked exact.
    saved_exact: bool,
    /// Number of operations in progress. Their effect on the disk is not known yet.
    in_progress: u32,
    /// Set during a recount: the next directory to count, and the totals of the directories counted so far.
    recount: Option<(usize, Totals)>,
}

/// The current totals and the progress of a recount.
pub(super) struct TotalsTracker(Mutex<State>);

impl TotalsTracker {
    pub(super) fn open<F: Disk>(files: &F) -> Result<Self, StoreError> {
        let failed = || StoreError::file(format!("reading {TOTALS_FILE}"));
        let saved = files.read(TOTALS_FILE).map_err(failed())?;
        // If there is no `TOTALS` file and no attachment directory, nothing was ever stored.
        let none = saved.is_none() && files.list(super::ROOT).map_err(failed())?.is_empty();
        let saved = saved.and_then(|frame| codec::decode_attachment_totals(&frame).ok());
        let exact = none || saved.is_some_and(|totals| totals.exact);
        let current = Totals { exact, ..saved.unwrap_or_default() };
        let recount = (!exact).then(|| (0, Totals::default()));
        Ok(Self(Mutex::new(State { current, saved_exact: exact && !none, in_progress: 0, recount })))
    }

    pub(super) fn current(&self) -> Totals {
        self.0.lock().current
    }

    /// Call before adding or removing an attachment. Marks the `TOTALS` file as inexact, creating it if needed, so that
    /// the node recounts after a crash.
    pub(super) fn begin<F: Disk>(&self, files: &F) -> Result<(), StoreError> {
        let mut state = self.0.lock();
        if state.saved_exact || !files.exists(TOTALS_FILE).map_err(failed())? {
            save(files, Totals { exact: false, ..state.current })?;
            state.saved_exact = false;
        }
        state.in_progress += 1;
        Ok(())
    }

    /// Call after adding or removing an attachment. `change` is the effect on the totals of directory `shard`, or
    /// `None` if the effect is unknown.
    pub(super) fn end(&self, shard: usize, change: Option<Change>) {
        let mut state = self.0.lock();
        state.in_progress -= 1;
        let Some(change) = change else {
            state.current.exact = false;
            state.recount = Some((0, Totals::default()));
            return;
        };
        state.current.add(change);
        if let Some((next, counted)) = &mut state.recount
            && shard < *next
        {
            counted.add(change);
        }
    }

    /// Saves the attachment count and size. The file is marked exact only if no recount or change is under way.
    pub(super) fn save<F: Disk>(&self, files: &F) -> Result<(), StoreError> {
        let mut state = self.0.lock();
        if state.saved_exact || !files.exists(TOTALS_FILE).map_err(failed())? {
            return Ok(());
        }
        let exact = state.current.exact && state.in_progress == 0;
        save(files, Totals { exact, ..state.current })?;
        state.saved_exact = exact;
        Ok(())
    }

    pub(super) fn next_to_count(&self) -> Option<usize> {
        self.0.lock().recount.as_ref().map(|(next, _)| *next)
    }

    /// Records the totals of one recounted directory. The directory must not have changed during the count.
    pub(super) fn record_count(&self, shard: usize, count: u64, bytes: u64) {
        let mut state = self.0.lock();
        let Some((next, counted)) = &mut state.recount else { return };
        if *next != shard {
            return;
        }
        counted.count += count;
        counted.bytes = counted.bytes.saturating_add(bytes);
        *next += 1;
        if *next >= SHARDS {
            let counted = *counted;
            state.current = Totals { exact: true, ..counted };
            state.recount = None;
        }
    }
}

fn failed() -> impl FnOnce(std::io::Error) -> StoreError {
    StoreError::file(format!("writing {TOTALS_FILE}"))
}

fn save<F: Disk>(files: &F, totals: Totals) -> Result<(), StoreError> {
    files.make_directory(super::ROOT).map_err(failed())?;
    files.write_whole(TOTALS_FILE, &codec::encode_attachment_totals(&totals)).map_err(failed())
}
