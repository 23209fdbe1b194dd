//! Checks every row of the state, and compares all derived data with a recount.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::ops::ControlFlow;

use tally::ids::ContestId;
use tally::model::invariants::{Check, Source, Violation};
use tally::row::{Row, RowKey};

use super::log::Ends;
use super::report::{Findings, Report};
use crate::engine::{Direction, Engine, Reader, walk as walk_rows};
use crate::machine::{StateSums, SumsBuilder, differing_parts, read_applied, read_points, read_sums};
use crate::read_ahead::ReadAhead;
use crate::{codec, keys};

/// Row lookup by key. Contests are cached, because every form needs its contest.
struct Rows<'a, E: Engine> {
    engine: &'a E,
    ahead: ReadAhead,
    contests: BTreeMap<ContestId, Row>,
}

impl<E: Engine> Rows<'_, E> {
    fn load(&self, key: &RowKey) -> Option<Row> {
        let bytes = self.ahead.of(self.engine).get(&keys::row(key)).ok()??;
        codec::decode_row(key, &bytes).ok()
    }
}

impl<E: Engine> Source for Rows<'_, E> {
    fn row(&self, key: &RowKey) -> Option<Cow<'_, Row>> {
        if let RowKey::Contest(contest) = key {
            return self.contests.get(contest).map(Cow::Borrowed);
        }
        self.load(key).map(Cow::Owned)
    }
}

#[derive(Default)]
struct FindingsByKind {
    rows: Findings,
    sums: Findings,
    history: Findings,
    requests: Findings,
    accounts: Findings,
}

impl FindingsByKind {
    fn count(&mut self, key: &RowKey) {
        self.rows.count();
        match key {
            RowKey::Region(_) | RowKey::Aggregate(..) | RowKey::Neighbourhood(..) => self.sums.count(),
            RowKey::Tally(..)
            | RowKey::SetAside(..)
            | RowKey::Amendment(..)
            | RowKey::Event(..)
            | RowKey::Change(..)
            | RowKey::Import(..)
            | RowKey::Complaint(..)
            | RowKey::Complaints(..) => self.history.count(),
            RowKey::Request(..) | RowKey::RequestQueue(_) => self.requests.count(),
            RowKey::Account(_) | RowKey::Username(_) | RowKey::Contact(..) | RowKey::Session(_) => {
                self.accounts.count();
            }
            RowKey::Ledger
            | RowKey::Station(_)
            | RowKey::Contest(_)
            | RowKey::Attachment(_)
            | RowKey::Withdrawn(_)
            | RowKey::Audit(..)
            | RowKey::Epoch(_)
            | RowKey::Resent(_)
            | RowKey::SeatPlan(_)
            | RowKey::EarlierResult(..)
            | RowKey::Log
            | RowKey::LogNode(..)
            | RowKey::Signatures
            | RowKey::Storage
            | RowKey::Sites
            | RowKey::Followers
            | RowKey::Organiser
            | RowKey::Profiles(_)
            | RowKey::PastRegion(..)
            | RowKey::PastStation(..)
            | RowKey::Removed(_)
            | RowKey::Confirmers(..)
            | RowKey::Confirmation(..)
            | RowKey::Node(_) => {}
        }
    }

    fn take(&mut self, found: Vec<Violation>) {
        for violation in found {
            let text = violation.to_string();
            match violation {
                Violation::Kind(_) => self.rows.wrong(text),
                Violation::Sums(..)
                | Violation::Children(..)
                | Violation::Region(_)
                | Violation::RegionMissing(_)
                | Violation::Neighbourhood(..)
                | Violation::Neighbours => self.sums.wrong(text),
                Violation::NotHeld(..)
                | Violation::History(..)
                | Violation::Digest(..)
                | Violation::Change(..)
                | Violation::Log
                | Violation::Attachment(_)
                | Violation::Complaints(..)
                | Violation::Ledger("leaves") => self.history.wrong(text),
                Violation::Request(_) | Violation::Ledger("requests") => self.requests.wrong(text),
                Violation::Account(_) | Violation::Session(_) | Violation::Ledger(_) => {
                    self.accounts.wrong(text);
                }
            }
        }
    }
}

pub(super) fn check<E: Engine>(engine: &E, log: Option<Ends>, report: &mut Report) {
    let mut contests = BTreeMap::new();
    // Ignore errors here: the full scan below reports unreadable rows.
    drop(engine.scan(&keys::CONTESTS_FIRST, &keys::CONTESTS_END, Direction::Forward, &mut |key, value| {
        if let Some(key @ RowKey::Contest(id)) = keys::parse_row(key)
            && let Ok(row) = codec::decode_row(&key, value)
        {
            contests.insert(id, row);
        }
        ControlFlow::Continue(())
    }));
    let rows = Rows { engine, ahead: ReadAhead::default(), contests };
    let mut kinds = FindingsByKind::default();
    let found = walk(&rows, &mut kinds);
    let FindingsByKind { rows, sums, history, requests, accounts } = kinds;
    report.add("rows", rows);
    report.add("sums", sums);
    report.add("history", history);
    report.add("requests", requests);
    report.add("accounts", accounts);
    position(engine, found.as_ref(), log, report);
}

/// Checks every row against the invariants. Returns the hash sums, unless a row was unreadable.
fn walk<E: Engine>(rows: &Rows<'_, E>, kinds: &mut FindingsByKind) -> Option<StateSums> {
    let mut check = Check::new(rows);
    let mut builder = SumsBuilder::default();
    let mut last = Vec::new();
    // Use a snapshot, because the check looks up rows during the scan.
    let snapshot = rows.engine.snapshot();
    let scanned = walk_rows(&snapshot, &keys::ROWS_FIRST, &keys::ROWS_END, &mut |key, value| {
        builder.add(key, value);
        last.clear();
        last.extend_from_slice(key);
        let Some(parsed) = keys::parse_row(key) else {
            kinds.rows.wrong(format!("the key {key:02x?} is not valid in this data format"));
            return ControlFlow::Continue(());
        };
        kinds.count(&parsed);
        match codec::decode_row(&parsed, value) {
            Ok(row) => check.row(&parsed, &row),
            Err(error) => kinds.rows.wrong(format!("row {parsed:?}: {error}")),
        }
        kinds.take(check.take_violations());
        ControlFlow::Continue(())
    });
    if let Err(error) = scanned {
        let after = keys::parse_row(&last);
        kinds.rows.wrong(format!("nothing can be read after row {after:?}: {error}"));
        return None;
    }
    kinds.take(check.finish());
    Some(builder.finish())
}

/// Checks the state hash and the hashes stored for earlier indexes (hash points). Also checks that the state's applied
/// index is within the log's bounds.
fn position<R: Reader>(reader: &R, found: Option<&StateSums>, log: Option<Ends>, report: &mut Report) {
    let mut hash = Findings::default();
    let mut points = Findings::default();
    let mut place = Findings::default();
    report.hash = found.map(|found| found.hash);
    match read_applied(reader) {
        Err(error) => hash.wrong(error.to_string()),
        Ok(applied) => {
            let index = applied.id.map_or(0, |id| id.index);
            report.applied = Some(index);
            hash.count();
            match (read_sums(reader, &applied), found) {
                (Err(error), _) => hash.wrong(error.to_string()),
                (Ok(_), None) => {
                    hash.wrong("it cannot be recomputed because some rows are unreadable".to_owned());
                }
                (Ok(kept), Some(found)) if kept != *found => {
                    hash.wrong(format!("rows and stored hash differ in: {}", differing_parts(&kept, found)));
                }
                (Ok(_), Some(_)) => {}
            }
            check_hash_points(reader, index, &mut points);
            place.count();
            let purged = log.and_then(|log| log.purged).map_or(0, |purged| purged.index);
            let last = log.and_then(|log| log.last).map_or(0, |last| last.index);
            if purged > index {
                place.wrong(format!("the state ends at {index}, the log begins after {purged}"));
            }
            if log.is_some() && last < index {
                place.wrong(format!("the state is at {index}, the log ends at {last}"));
            }
        }
    }
    report.add("state hash", hash);
    report.add("hash points", points);
    report.add("log and state", place);
}

fn check_hash_points<R: Reader>(reader: &R, applied: u64, findings: &mut Findings) {
    match read_points(reader) {
        Err(error) => findings.wrong(error.to_string()),
        Ok(points) => {
            for point in points {
                findings.count();
                if point.index > applied || !point.sums.is_consistent() {
                    findings.wrong(format!("the hash point at {} is invalid", point.index));
                }
            }
        }
    }
}
