//! Checks a cluster after a restore or a recovery.

use crate::fleet::{Fleet, sign_in};
use crate::record::Record;
use crate::{RunError, checks, country, log_checks, violation};

/// Distance between the first indexes of consecutive epochs.
const EPOCH_DISTANCE: u64 = 1_000_000_000;

/// Checks that a restored or recovered cluster has exactly the writes up to `index`, and that new writes get indexes in
/// a later epoch. Returns the number of writes that the cluster kept.
pub(super) async fn check(fleet: &Fleet, record: &Record, index: u64) -> Result<u64, RunError> {
    let officers = fleet.officers(0);
    sign_in(&officers).await?;
    let kept = checks::exact_writes(fleet, record, 0, index).await?;
    // No officer has written to this station.
    let (station, body) = (country::station(0), country::body(record.next_form())?);
    let answer = officers.put_tally((country::CONTEST, &station), 0, uuid::Uuid::new_v4(), &body).await;
    let answer =
        answer.map_err(|error| violation(format!("the resulting cluster accepts no forms: {error}")))?;
    let at = answer.value.receipt.index;
    if at < EPOCH_DISTANCE {
        return Err(violation(format!("a new receipt has index {at}, which an old one may have")));
    }
    log_checks::succeeds(fleet, record, index).await?;
    checks::equal_states(fleet).await?;
    Ok(kept)
}
