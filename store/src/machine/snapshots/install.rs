//! Replaces the state with a received snapshot.

use super::receive::staged;
use super::{STAGING, VerifiedSnapshot};
use crate::directory::{next_state_directory, point_to};
use crate::engine::{Disk, Engine, OpenMode};
use crate::error::StoreError;
use crate::machine::{AppliedPosition, Machine};
use crate::snapshot::path;

impl<E: Engine> Machine<E> {
    /// Switches to the state of a received snapshot. Fast: renames a directory, opens it and swaps a pointer file.
    /// Earlier views stay readable. Once they are all dropped, the next flush removes the old directory.
    pub fn install_snapshot(&self, received: VerifiedSnapshot<E>) -> Result<AppliedPosition, StoreError> {
        let VerifiedSnapshot { machine, manifest, claim: _until_installed } = received;
        if machine.identity() != self.identity() {
            return Err(StoreError::SnapshotRefused("it was received by another node".to_owned()));
        }
        let disk = self.disk();
        let failed = || StoreError::file(format!("installing snapshot {}", manifest.id));
        let directory = next_state_directory(&self.directory());
        disk.remove_tree(&directory).map_err(failed())?;
        disk.rename(&staged(&manifest.id), &directory).map_err(failed())?;
        let engine = disk.open(&directory, OpenMode::Open)?;
        // The commit point: a restart finds the old state before this call, and the new state after it.
        point_to(disk, &directory).map_err(failed())?;
        let applied = self.replace(engine, directory)?;
        // The quarantine can end, because the snapshot's hash was verified against its rows on receipt.
        self.end_quarantine()?;
        self.snapshots().publish(manifest.clone())?;
        disk.remove_tree(&path(&[STAGING, &manifest.id])).map_err(failed())?;
        Ok(applied)
    }
}
