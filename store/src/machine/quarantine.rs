//! Quarantine of a state that is known to be wrong.
//!
//! Invariant: a quarantine lasts across restarts, until a verified state replaces this one. It is stored in a file
//! instead of being detected again at each start: recomputing takes too long, and would miss errors that were only in
//! memory.

use std::sync::Arc;

use crate::engine::{Disk, Engine};
use crate::error::StoreError;
use crate::machine::Machine;

pub(crate) const FILE: &str = "QUARANTINE";
/// The first line of the quarantine file. The reason for the quarantine follows it.
const PREFIX: &str = "rakit quarantine 1\n";

pub(crate) fn read<D: Disk>(disk: &D) -> Result<Option<String>, StoreError> {
    read_reason(disk, FILE, PREFIX)
}

/// Reads the text after `prefix` in a file, if the file exists. A malformed file counts too.
pub(super) fn read_reason<D: Disk>(disk: &D, file: &str, prefix: &str) -> Result<Option<String>, StoreError> {
    let text = disk.read(file).map_err(StoreError::file(format!("reading {file}")))?;
    Ok(text.map(|text| {
        let text = String::from_utf8_lossy(&text);
        text.strip_prefix(prefix).unwrap_or(&text).trim().to_owned()
    }))
}

impl<E: Engine> Machine<E> {
    /// The reason for the quarantine, if any. A quarantined node must not serve reads, send snapshots or lead.
    pub fn quarantine(&self) -> Option<Arc<String>> {
        self.shared.quarantine.load_full()
    }

    pub fn is_quarantined(&self) -> bool {
        self.shared.quarantine.load().is_some()
    }

    /// Quarantines the state, durably. The first reason is kept.
    pub fn set_quarantine(&self, reason: &str) -> Result<(), StoreError> {
        // Set it in memory first, so that the node stops serving even if writing the file fails. The scrubber and the
        // state hash comparison may call this concurrently. Only the first caller writes the file.
        let first = Some(Arc::new(reason.to_owned()));
        if self.shared.quarantine.compare_and_swap(&None::<Arc<String>>, first).is_some() {
            return Ok(());
        }
        let text = format!("{PREFIX}{reason}\n");
        self.disk().write_whole(FILE, text.as_bytes()).map_err(StoreError::file(format!("writing {FILE}")))
    }

    /// Lifts the quarantine after the state was replaced.
    pub(crate) fn end_quarantine(&self) -> Result<(), StoreError> {
        self.disk().remove_tree(FILE).map_err(StoreError::file(format!("removing {FILE}")))?;
        self.shared.quarantine.store(None);
        Ok(())
    }
}
