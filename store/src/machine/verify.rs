//! Reads all data once in the background, to find damage before the data is needed.
//!
//! Invariant: the check runs at low priority. It replaces damaged snapshots and changes nothing else. Damage to the
//! state is reported through [`Machine::damage`], and the caller stops the node.

use std::ops::ControlFlow;
use std::time::Duration;

use super::Machine;
use crate::engine::{Disk, Engine};
use crate::error::StoreError;

/// Bytes between pauses. Limits reading to 100 MiB/s, so that writes keep their disk bandwidth after a restart.
const STRIDE_BYTES: usize = 1024 * 1024;
const STRIDE_PAUSE: Duration = Duration::from_millis(10);

impl<E: Engine> Machine<E> {
    /// The first error that occurred while reading this node's data. The failed read returned the error, not damaged
    /// data. The caller must stop the node.
    pub fn damage(&self) -> Option<String> {
        self.disk().damage()
    }

    /// The first error from flushing an attachment, a snapshot file or a directory. The caller must stop the node.
    pub fn failed_flush(&self) -> Option<String> {
        self.disk().failed_flush()
    }

    /// Starts one pass over all rows and snapshots, which runs while `should_continue` returns true.
    pub fn verify_in_background(
        &self,
        should_continue: impl Fn() -> bool + Send + 'static,
    ) -> Result<(), StoreError> {
        let machine = self.clone();
        let spawned = std::thread::Builder::new().name("rakit-verify".to_owned()).spawn(move || {
            if !crate::scrub::in_background() {
                tracing::warn!("cannot lower the priority of the verification thread");
            }
            match machine.verify(&should_continue) {
                Ok(files) => files.iter().for_each(|file| {
                    tracing::error!(file, "a damaged snapshot was removed; check the disk");
                }),
                Err(error) => tracing::error!(%error, "the data could not be read to its end"),
            }
        });
        spawned.map(drop).map_err(StoreError::file("starting thread rakit-verify"))
    }

    /// Reads all flushed rows and all snapshots. Removes damaged snapshots and returns their damaged files.
    pub fn verify(&self, should_continue: &dyn Fn() -> bool) -> Result<Vec<String>, StoreError> {
        let mut bytes: usize = 0;
        self.engine().survey(&[], &[0xff; 64], &mut |key, value| {
            bytes += key.len() + value.len();
            if bytes >= STRIDE_BYTES {
                bytes = 0;
                std::thread::park_timeout(STRIDE_PAUSE);
            }
            if should_continue() { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
        })?;
        let damaged = self.snapshots().verify(should_continue)?;
        if !damaged.is_empty() {
            // The intact snapshots may all end before the first log entry. Build a new snapshot, so that lagging
            // followers can still catch up.
            self.build_snapshot()?;
        }
        Ok(damaged)
    }
}
