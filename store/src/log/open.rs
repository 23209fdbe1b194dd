//! Creates and opens the log, and checks it against the `SYNCED` mark.

use std::ops::ControlFlow;
use std::sync::Arc;

use bytes::Bytes;
use parking_lot::Mutex;

use super::mark::{MARK_FILE, MarkFile};
use super::segments::{Appender, DIRECTORY, FirstSegment, Spares, recover};
use super::stored::StoredLog;
use super::tail::Tail;
use super::worker::Worker;
use super::{Ends, Log, LogState, Shared, database};
use crate::codec::{self, CodecError, LogPositions, Mark};
use crate::directory::{LOG, damaged_file, unopenable};
use crate::engine::{Disk, Engine, OpenMode};
use crate::entry::{LogId, Vote};
use crate::error::StoreError;
use crate::identity::Identity;
use crate::keys;
use crate::options::Options;

/// Creates an empty log. With `start`, it has that vote and continues after that entry, for a node whose state includes
/// all entries up to there.
pub(crate) fn create<D: Disk>(
    disk: &D,
    identity: &Identity,
    start: Option<(Vote, LogId)>,
    segment_bytes: u32,
) -> Result<(), StoreError> {
    database::create(&disk.open(LOG, OpenMode::Create)?, identity)?;
    let (vote, last) = start.unzip();
    let positions = LogPositions { vote, committed: last, purged: last, last, first_segment: 0 };
    let segment = FirstSegment::begin(disk, identity.incarnation, None, positions);
    let mark = segment.and_then(|segment| segment.finish(segment_bytes));
    let mark =
        mark.map_err(StoreError::file(format!("creating {}", disk.root().join(DIRECTORY).display())))?;
    MarkFile::create(disk, mark).map_err(StoreError::file(format!("writing {MARK_FILE}")))
}

pub(crate) struct LogInspection {
    pub(crate) vote: Option<Vote>,
    pub(crate) purged: Option<LogId>,
    pub(crate) last: Option<LogId>,
    /// A description of the lost data, if the log lacks anything that the `SYNCED` file records as flushed.
    pub(crate) broken: Option<String>,
    /// The error for the first missing or unreadable entry.
    pub(crate) hole: Option<StoreError>,
}

/// Reads a log and compares it with the `SYNCED` file, which records how far the log is durable.
pub(crate) fn inspect<E: Engine>(stored: &StoredLog<E>) -> Result<(LogInspection, MarkFile), StoreError> {
    let disk = &stored.disk;
    let dir = || disk.root().display().to_string();
    let failed = || StoreError::file(format!("reading {MARK_FILE} in {}", dir()));
    if !disk.exists(MARK_FILE).map_err(failed())? {
        return Err(StoreError::FileMissing { dir: dir(), file: MARK_FILE });
    }
    let (file, mark) = MarkFile::open(disk).map_err(failed())?;
    let mark = mark.ok_or_else(|| damaged_file(disk, MARK_FILE, CodecError::Checksum))?;
    let vote = stored.vote()?;
    let purged = stored.purged()?;
    let Entries { last, broken: hole } = Entries::survey(stored, purged)?;
    let broken = stored.missing(mark, vote, last);
    Ok((LogInspection { vote, purged, last, broken, hole }, file))
}

/// Opens the log. The caller has checked the database's identity. `replayed` names its WAL files, for error messages.
pub(crate) fn open<E: Engine>(
    engine: E,
    replayed: &str,
    disk: &E::Disk,
    identity: Identity,
    options: Options,
    lock: Arc<<E::Disk as Disk>::Lock>,
) -> Result<Log<E>, StoreError> {
    let mut stored = StoredLog::open(engine, disk, &identity)?;
    let (LogInspection { vote, purged, last, broken, hole }, mut file) = inspect(&stored)?;
    if let Some(hole) = hole {
        return Err(hole);
    }
    if let Some(detail) = broken {
        let dir = disk.root().display().to_string();
        let segments =
            stored.segments.map_or_else(|| format!("nothing in {DIRECTORY}/"), |found| found.last_file());
        let detail = format!("{detail}; on disk: {LOG}/ with {replayed}, and {segments}");
        return Err(StoreError::AcknowledgedLost { dir, node: identity.node, detail });
    }
    let failed = || StoreError::file(format!("opening {}", disk.root().join(DIRECTORY).display()));
    let committed = stored.committed()?;
    let segment_bytes = options.segment_bytes;
    stored.segments.iter().try_for_each(|found| found.make_durable(disk)).map_err(failed())?;
    if stored.needs_database()? {
        let positions = LogPositions { vote, committed, purged, last, first_segment: 0 };
        database::copy_to_segment(&stored, &identity, positions, segment_bytes)?;
        stored.segments = recover(disk, &identity.incarnation)?;
    }
    let found = stored.segments.take();
    let found = found.ok_or_else(|| damaged_file(disk, DIRECTORY, CodecError::Short))?;
    database::empty(&stored, &mut file, Mark { generation: 0, sequence: found.sequence, vote, last })?;
    let segments = Appender::after(found, identity.incarnation, segment_bytes);
    let state = LogState { purged, last };
    let tail = Tail::new(options.tail_bytes_max);
    let shared = Shared {
        ends: Mutex::new(Ends { state, vote, committed, truncations: 0, tail, segments }),
        writer: Mutex::default(),
        spares: Spares::open(disk).map_err(failed())?,
        upkeep: Mutex::new(super::upkeep::Upkeep::new(file.with_clock(options.clock.now_us))),
        worker: Worker::new(options.fatal, options.clock),
        disk: disk.clone(),
        identity,
        segment_bytes,
        _lock: lock,
    };
    Log::run(shared, options.flusher)
}

/// The result of scanning all entries at startup. The scan detects a missing file or a damaged entry early, before a
/// lagging follower needs that entry.
#[derive(Default)]
struct Entries {
    last: Option<LogId>,
    broken: Option<StoreError>,
}

impl Entries {
    /// Reads all entries and records the first that does not follow its predecessor.
    fn survey<E: Engine>(stored: &StoredLog<E>, purged: Option<LogId>) -> Result<Self, StoreError> {
        // If the log was never purged, its first entry may have any index.
        let mut entries = Self { last: purged, broken: None };
        let lower = keys::entry(purged.map_or(0, LogId::next_index));
        stored
            .database
            .survey(&lower, &stored.database_end(), &mut |key, value| {
                if let Err(error) = entries.check(key, value) {
                    entries.broken.get_or_insert(error);
                    // Continue past the error, because recovery needs to know where the usable entries end.
                    let index = keys::entry_index(key).unwrap_or_default();
                    let entry = codec::decode_entry(index, &Bytes::copy_from_slice(value));
                    entries.last = entry.map(|entry| entry.id).ok().or(entries.last);
                }
                ControlFlow::Continue(())
            })
            .map_err(|source| unopenable(&stored.disk, "log", LOG, source))?;
        // Check that the segments begin where the database ends. Their contents were already checked during reading.
        if let Some(segments) = &stored.segments {
            let after = |last: Option<LogId>| last.map(LogId::next_index);
            let next = segments.index.first().or(after(segments.positions.last));
            // If the database has no entry and nothing was purged, the segments must begin at the log's first index,
            // which is 0 or 1.
            let end = after(entries.last).or(next.map(|next| next.min(1)));
            if let Some(index) = end.filter(|end| Some(*end) != next) {
                entries.broken.get_or_insert(StoreError::LogBroken { index, detail: "an entry is missing" });
            }
            entries.last = segments.positions.last;
        }
        Ok(entries)
    }

    fn check(&mut self, key: &[u8], value: &[u8]) -> Result<(), StoreError> {
        let expected = self.last.map(LogId::next_index);
        let found = keys::entry_index(key);
        let index = found.or(expected).unwrap_or_default();
        if found.is_none() || expected.is_some_and(|expected| expected != index) {
            let index = expected.unwrap_or(index);
            return Err(StoreError::LogBroken { index, detail: "an entry is missing" });
        }
        let entry = codec::decode_entry(index, &Bytes::copy_from_slice(value))
            .map_err(StoreError::damaged(format!("log entry {index}")))?;
        self.last = Some(entry.id);
        Ok(())
    }
}
