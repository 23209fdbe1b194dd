//! Writes, prefills and recycles segment files.
//!
//! Segments are prefilled, because overwriting allocated blocks changes no metadata that a flush must wait for. On a
//! file system with a journal, a flush takes several times as long if the file has grown.
//!
//! Invariant: when a segment reuses a spare file, the old data never reads as valid. Segments are removed oldest first.

use std::io;

use parking_lot::Mutex;

use super::{DIRECTORY, SealedGroup, path};
use crate::engine::Disk;
use crate::engine::disk::DataFile;

const SPARE_PREFIX: &str = "spare-";
/// Maximum number of spare files. Further purged segments are deleted instead of recycled.
const SPARES_MAX: usize = 16;
/// A larger segment is deleted instead of recycled, because every start would read all of it.
const SPARE_BYTES_MAX: u64 = 16 * 1024 * 1024;
/// Size of one write while prefilling, in bytes. After larger writes, the page cache would hold the file in larger
/// blocks. Each later flush of the log would then write more data.
pub(super) const FILL_BYTES: usize = 4_096;
/// Prefilling flushes after this many bytes, so that a flush of the log never waits behind a large write.
const FILL_UNSYNCED_BYTES: u32 = 256 * 1024;
/// With fewer free bytes on disk, the log creates no optional files and keeps at most one spare segment file.
const FREE_BYTES_MIN: u64 = 64 * 1024 * 1024;

/// Whether the disk has space for spares and other optional files.
pub(in crate::log) fn has_free_space<D: Disk>(disk: &D) -> bool {
    disk.space().is_ok_and(|space| space.free_bytes >= FREE_BYTES_MIN)
}

/// The numbers of the segments on a disk, in order.
pub(super) fn segments<D: Disk>(disk: &D) -> io::Result<Vec<u64>> {
    Ok(disk.list(DIRECTORY)?.iter().filter_map(|name| name.strip_prefix("log-")?.parse().ok()).collect())
}

/// The spares: preallocated files that will become segments.
pub(in crate::log) struct Spares(Mutex<Vec<String>>);

impl Spares {
    pub(in crate::log) fn open<D: Disk>(disk: &D) -> io::Result<Self> {
        let names = disk.list(DIRECTORY)?.into_iter().filter(|name| name.starts_with(SPARE_PREFIX));
        Ok(Self(Mutex::new(names.map(|name| format!("{DIRECTORY}/{name}")).collect())))
    }

    /// Recycles the segments before `first_segment` as spare files, or deletes them.
    pub(in crate::log) fn recycle<D: Disk>(&self, disk: &D, first_segment: u64) -> io::Result<()> {
        let spares_max = if has_free_space(disk) { SPARES_MAX } else { 1 };
        for segment in segments(disk)?.into_iter().filter(|segment| *segment < first_segment) {
            if disk.size(&path(segment))? <= SPARE_BYTES_MAX && self.0.lock().len() < spares_max {
                let spare = format!("{DIRECTORY}/{SPARE_PREFIX}{segment:010}");
                disk.rename(&path(segment), &spare)?;
                self.0.lock().push(spare);
            } else {
                disk.remove_tree(&path(segment))?;
            }
        }
        Ok(())
    }

    /// Creates a zero-filled spare segment file if none is left. Failure is harmless: the next segment file then grows
    /// with each write, which is slower.
    pub(in crate::log) fn refill<D: Disk>(&self, disk: &D, segment_bytes: u32) {
        if !self.0.lock().is_empty() || !has_free_space(disk) {
            return;
        }
        let spare = format!("{DIRECTORY}/{SPARE_PREFIX}new");
        match fill(disk, &spare, segment_bytes) {
            Ok(()) => self.0.lock().push(spare),
            Err(error) => {
                tracing::warn!(%error, "cannot prefill a log segment; flushes may be slower");
                drop(disk.remove_tree(&spare));
            }
        }
    }

    /// Durably renames a spare segment file to `segment`. If there is no spare file, creates an empty one.
    fn take<D: Disk>(&self, disk: &D, segment: &str) -> io::Result<()> {
        // Hold the lock during the rename, so that `refill` cannot reuse the spare's name before it is free.
        let mut spares = self.0.lock();
        match spares.pop() {
            Some(spare) if disk.exists(&spare)? => disk.rename(&spare, segment),
            Some(_) | None => disk.write_whole(segment, &[]),
        }
    }
}

fn fill<D: Disk>(disk: &D, path: &str, bytes: u32) -> io::Result<()> {
    disk.write_whole(path, &[])?;
    let file = disk.open_file(path)?;
    for offset in (0..bytes).step_by(FILL_BYTES) {
        if offset > 0 && offset.is_multiple_of(FILL_UNSYNCED_BYTES) {
            file.sync()?;
        }
        file.write_at(offset.into(), &[0; FILL_BYTES])?;
    }
    file.sync()
}

/// The open segment.
#[derive(Default)]
pub(in crate::log) struct SegmentWriter(Option<(u64, Box<dyn DataFile>)>);

impl SegmentWriter {
    /// Writes a group of entries to its segment and flushes it. Returns whether a segment file had to be opened.
    pub(in crate::log) fn write<D: Disk>(
        &mut self,
        disk: &D,
        spares: &Spares,
        group: &SealedGroup,
    ) -> io::Result<bool> {
        let segment = group.place.segment;
        let (file, opened) = match self.0.take() {
            Some((open, file)) if open == segment => (file, false),
            Some(_) | None => {
                let path = path(segment);
                if disk.exists(&path)? {
                    // Sync the existing file. A process may have been killed after renaming it but before syncing the
                    // directory.
                    disk.sync_file(&path)?;
                } else {
                    spares.take(disk, &path)?;
                }
                (disk.open_file(&path)?, true)
            }
        };
        file.write_at(group.place.offset, &group.bytes)?;
        file.sync()?;
        self.0 = Some((segment, file));
        Ok(opened)
    }
}
