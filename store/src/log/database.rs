//! Moves a log out of the database `log/`, where releases up to 0.5.0 stored its first entries or all of them.
//!
//! Invariant: the database is emptied only after the segments hold the whole log and both slots of `SYNCED` say so. A
//! program that reads only the database then refuses the directory, instead of starting with an empty log.
//!
//! The database stays, with only its format and identity, because release 0.5.0 opens it at every start.

use std::ops::ControlFlow;

use super::mark::{MARK_FILE, MarkFile};
use super::segments::{DIRECTORY, FirstSegment, has_free_space};
use super::stored::StoredLog;
use crate::codec::{self, LogPositions, Mark};
use crate::directory::DATA_FORMAT;
use crate::engine::{Batch, Direction, Disk as _, Engine};
use crate::error::StoreError;
use crate::identity::Identity;
use crate::keys;

pub(super) fn create<E: Engine>(database: &E, identity: &Identity) -> Result<(), StoreError> {
    let mut batch = Batch::new();
    batch.put(keys::FORMAT, DATA_FORMAT.to_be_bytes().to_vec());
    batch.put(keys::IDENTITY, codec::encode_identity(identity));
    database.write(&batch)?;
    Ok(database.flush()?)
}

/// Copies every unpurged entry into one new segment. The caller has checked that the log is whole.
pub(super) fn copy_to_segment<E: Engine>(
    stored: &StoredLog<E>,
    identity: &Identity,
    positions: LogPositions,
    segment_bytes: u32,
) -> Result<(), StoreError> {
    let disk = &stored.disk;
    let failed = || StoreError::file(format!("moving the log to {}", disk.root().join(DIRECTORY).display()));
    let copy = || {
        let segment = FirstSegment::begin(disk, identity.incarnation, stored.segments.as_ref(), positions);
        let mut segment = segment.map_err(failed())?;
        if let (Some(first), Some(last)) = (stored.first_index()?, positions.last) {
            stored.walk(first, last.index, |entries| segment.write(&entries).map(drop).map_err(failed()))?;
        }
        segment.finish(segment_bytes).map(drop).map_err(failed())
    };
    // The first error is the one to report.
    copy().inspect_err(|_| drop(FirstSegment::discard(disk)))
}

/// Deletes the entries and positions that the database still has. `mark` describes the segments, which are durable.
pub(super) fn empty<E: Engine>(
    stored: &StoredLog<E>,
    file: &mut MarkFile,
    mark: Mark,
) -> Result<(), StoreError> {
    let StoredLog { database, disk, .. } = stored;
    let mut is_empty = true;
    database.scan(&keys::VOTE, &keys::ENTRIES_END, Direction::Forward, &mut |_, _| {
        is_empty = false;
        ControlFlow::Break(())
    })?;
    if is_empty {
        return Ok(());
    }
    for _slot in 0..2 {
        file.record(disk, mark, true).map_err(StoreError::file(format!("writing {MARK_FILE}")))?;
    }
    if has_free_space(disk) {
        let mut batch = Batch::new();
        batch.delete_range(keys::VOTE, keys::ENTRIES_END);
        database.write(&batch)?;
        database.flush()?;
        database.compact();
    } else {
        tracing::warn!(
            "the disk is too full to delete the old copy of the Raft log; free 64 MiB and restart the node"
        );
    }
    Ok(())
}
