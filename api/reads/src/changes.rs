//! A page of the change feed.

use std::collections::BTreeMap;
use std::sync::Arc;

use api_contract::dto::changes::{Change, Changes};
use api_contract::dto::form::Form;
use api_contract::dto::text::time;
use tally::contest::Contest;
use tally::ids::{ContestId, hex};

use crate::ports::{ChangePage, ReadError, StateView};

/// Converts a page of the feed to its wire type.
pub fn render(view: &dyn StateView, page: ChangePage) -> Result<Changes, ReadError> {
    let mut contests: BTreeMap<ContestId, Arc<Contest>> = BTreeMap::new();
    let mut changes = Vec::with_capacity(page.changes.len());
    let ledger = view.ledger()?;
    // Omit a rehearsal's events: its forms are removed later, and the feed cannot retract an event.
    let is_real = |index| ledger.master_data.rehearsal.is_none_or(|rehearsal| index < rehearsal.index);
    for entry in page.changes.into_iter().filter(|entry| is_real(entry.event.index)) {
        let contest = match contests.get(&entry.contest) {
            Some(contest) => Arc::clone(contest),
            None => match view.contest(&entry.contest)? {
                Some(contest) => Arc::clone(contests.entry(entry.contest).or_insert(contest)),
                None => return Err(ReadError::Store(format!("no contest {} for an event", entry.contest))),
            },
        };
        changes.push(Change {
            index: entry.event.index,
            at: time(entry.event.at),
            contest: entry.contest.to_string(),
            station: entry.station.to_string(),
            revision: entry.event.revision,
            kind: entry.event.kind.name().to_owned(),
            form: Form::of(&entry.form, &contest),
            digest: hex(&entry.event.digest.0),
            held: !entry.event.state.counted(),
        });
    }
    Ok(Changes {
        epoch: ledger.epoch,
        changes,
        next_after: page.next_after,
        demo: api_contract::demo::notice(&ledger),
    })
}
