//! Checks the Raft log: every entry, the absence of gaps, the vote, the stored positions and the `SYNCED` mark.

use std::ops::ControlFlow;

use bytes::Bytes;

use super::report::{Findings, Report};
use crate::engine::Engine;
use crate::entry::{LogId, Payload, Vote};
use crate::error::StoreError;
use crate::log::{MarkFile, StoredLog};
use crate::{codec, keys};

#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Ends {
    pub(super) purged: Option<LogId>,
    pub(super) last: Option<LogId>,
}

pub(super) fn check<E: Engine>(disk: &E::Disk, log: &StoredLog<E>, report: &mut Report) -> Ends {
    let mut marks = Findings::default();
    let vote = mark(log.vote(), &mut marks);
    let committed = mark(log.committed(), &mut marks);
    let purged = mark(log.purged(), &mut marks);
    let last = entries(log, purged, report).or(purged);
    report.last = last.map(|last| last.index);
    if let Some(committed) = committed.filter(|committed| Some(*committed) > last) {
        marks.wrong(format!("entry {} was committed, the log ends at {:?}", committed.index, report.last));
    }
    report.add("log marks", marks);
    synced(disk, log, vote, last, report);
    Ends { purged, last }
}

fn mark<T>(read: Result<Option<T>, StoreError>, findings: &mut Findings) -> Option<T> {
    let read = read.transpose()?;
    findings.count();
    read.inspect_err(|error| findings.wrong(error.to_string())).ok()
}

/// Checks every unpurged entry: checksum, index, term, and whether this release can read it.
fn entries<E: Engine>(log: &StoredLog<E>, purged: Option<LogId>, report: &mut Report) -> Option<LogId> {
    let mut findings = Findings::default();
    let mut before = purged;
    let first = purged.map_or(0, LogId::next_index);
    let scanned = log.entries(first, &mut |key, value| {
        findings.count();
        let Some(index) = keys::entry_index(key) else {
            findings.wrong(format!("the key {key:02x?} is not the key of a log entry"));
            return ControlFlow::Continue(());
        };
        // A log that was never purged may begin anywhere.
        if let Some(before) = before.filter(|before| before.index.checked_add(1) != Some(index)) {
            findings.wrong(format!("entries are missing between {} and {index}", before.index));
        }
        let term = match codec::decode_entry(index, &Bytes::copy_from_slice(value)) {
            Ok(entry) => {
                if let Payload::Proposal(frame) = &entry.payload
                    && let Err(error) = codec::decode_proposal(frame)
                {
                    findings.wrong(format!("entry {index} cannot be read by this release: {error}"));
                }
                if let Some(before) = before.filter(|before| before.term > entry.id.term) {
                    findings.wrong(format!("entry {index} has a lower term than entry {}", before.index));
                }
                entry.id.term
            }
            Err(error) => {
                findings.wrong(format!("entry {index}: {error}"));
                before.map_or(0, |before| before.term)
            }
        };
        before = Some(LogId { term, index });
        ControlFlow::Continue(())
    });
    if let Err(error) = scanned {
        let after = before.map_or(0, |before| before.index);
        findings.wrong(format!("nothing can be read after entry {after}: {error}"));
    }
    report.add("log entries", findings);
    before
}

/// Checks that the log still holds everything that the `SYNCED` file records as flushed.
fn synced<E: Engine>(
    disk: &E::Disk,
    log: &StoredLog<E>,
    vote: Option<Vote>,
    last: Option<LogId>,
    report: &mut Report,
) {
    let mut findings = Findings::default();
    match MarkFile::open(disk) {
        Err(error) => findings.wrong(format!("SYNCED: {error}")),
        Ok((_, None)) => {
            if last.is_some() {
                findings.wrong("SYNCED is missing or holds no intact mark".to_owned());
            }
        }
        Ok((_, Some(mark))) => {
            findings.count();
            if let Some(detail) = log.missing(mark, vote, last) {
                findings.wrong(format!("flushed data was lost: {detail}"));
            }
        }
    }
    report.add("SYNCED mark", findings);
}
