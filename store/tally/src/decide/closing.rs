//! Keeps a closed contest as it was.
//!
//! Invariant: no command changes the forms or the definition of a retired contest. The first change of a region or station
//! after a closing stores what the row was, so the contest's register can still be read.

use alloc::vec::Vec;

use crate::amendment::Obstacle;
use crate::contest::Contest;
use crate::phases::PHASES_LEVEL;
use crate::row::{Row, RowKey};
use crate::state::RowError;

use super::draft::{Case, Draft};

pub(super) const fn is_frozen(case: &Case<'_>, contest: &Contest) -> bool {
    contest.status.retired && case.ledger.level >= PHASES_LEVEL
}

pub(super) const fn check_open(case: &Case<'_>, contest: &Contest) -> Result<(), Obstacle> {
    if is_frozen(case, contest) { Err(Obstacle::Retired) } else { Ok(()) }
}

/// Stores the old values of the regions and stations that the draft changes, unless an earlier change has stored them.
pub(super) fn keep_register(case: &Case<'_>, draft: &mut Draft) -> Result<(), RowError> {
    let closing = case.ledger.master_data.phases.closings;
    if closing == 0 {
        return Ok(());
    }
    let mut past = Vec::new();
    for key in draft.keys() {
        if let RowKey::Region(code) = *key {
            past.push((RowKey::PastRegion(code, closing), Row::PastRegion(case.rows.region(code)?.cloned())));
        } else if let RowKey::Station(code) = *key {
            past.push((
                RowKey::PastStation(code, closing),
                Row::PastStation(case.rows.station(code)?.cloned()),
            ));
        }
    }
    for (key, row) in past {
        if case.rows.get(&key)?.is_none() {
            draft.put(key, row);
        }
    }
    Ok(())
}
