//! The amendments of a contest, region or station.

use api_contract::dto::amendments::{AmendmentHistory, AmendmentLine, ChangedValue};
use api_contract::dto::text::time;
use tally::amendment::Subject;
use tally::row::{Row, RowKey};

use crate::ports::{ReadError, StateView};

/// Maximum number of amendments returned for one contest, region or station. Further amendments are omitted, but the
/// audit log lists every amendment for which a reason was given.
const HISTORY_MAX: usize = 1_000;

pub fn history(view: &dyn StateView, subject: Subject) -> Result<AmendmentHistory, ReadError> {
    let (first, last) = (RowKey::Amendment(subject, 0, 0), RowKey::Amendment(subject, u64::MAX, u16::MAX));
    let line = |entry| {
        let (RowKey::Amendment(_, index, _), Row::Amendment(record)) = entry else { return None };
        let changes = record.changes.into_iter();
        let changes = changes.map(|change| ChangedValue {
            field: change.field,
            before: change.before,
            after: change.after,
        });
        Some(AmendmentLine { index, at: time(record.at), reason: record.reason, changes: changes.collect() })
    };
    Ok(AmendmentHistory {
        amendments: view.range(&first, &last, HISTORY_MAX)?.into_iter().filter_map(line).collect(),
    })
}
